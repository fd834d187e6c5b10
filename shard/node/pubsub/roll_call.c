/*
 * shard/node/pubsub/roll_call -- finds out whether all losses of keyspace notifications are in the stream
 * (docs/understand/pubsub.md#roll-calls).
 *
 * A node answers behind its reports, in the same queue. So when a call is complete, the stream has the losses of all
 * writes that had replied when the call began.
 */
#include "shard/node/pubsub/sequencer.h"

#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "lib/wire/publisher.h"

enum {
    INTERVAL_MS = 1000,
    LIMIT_MS = WIRE_SESSION_SILENT_MS + 1000, /* The session of a silent node ends first. */
};

void shard_roll_call_take(struct shard_sequencer *sequencer, struct shard_session *session,
                          uint64_t id, struct base_bytes groups)
{
    const struct cluster_map *map = sequencer->map;
    if (id == 0 || id != sequencer->call.id || session->state.node == 0 ||
        shard_absence_find(sequencer, session->state.node) != NULL)
        return;
    session->answered_call = id;
    for (size_t at = 0; at + sizeof(uint32_t) <= groups.size; at += sizeof(uint32_t)) {
        const struct cluster_map_group *group =
            cluster_map_find_group(map, base_get_le32(groups.data + at));
        if (group != NULL)
            sequencer->call.led[group - map->groups] = group->id;
    }
}

/* A shard with fewer than three replicas has no leader during a planned stop, which must close nobody. */
static bool is_accounted_for(struct shard_sequencer *sequencer,
                             const struct cluster_map_group *group, uint32_t node)
{
    const bool may_sign_off = group->replica_count < 3;
    for (size_t i = 0; i < sequencer->count; i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        if (session->state.node == node && (session->answered_call == sequencer->call.id ||
                                            (may_sign_off && !session->state.is_bound)))
            return true;
    }
    const struct shard_absence *absence = shard_absence_find(sequencer, node);
    return may_sign_off && absence != NULL && absence->excused_incarnation != 0;
}

/* A node that does not answer may be dead or cut off. That matters only if it may lead a shard. */
static bool is_complete(struct shard_sequencer *sequencer)
{
    if (sequencer->keyspace_events == 0 || TORC_MUTANT(ROLL_CALL_SKIPPED))
        return true;
    for (size_t i = 0; i < sequencer->count; i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        if (session->state.node != 0 && session->state.is_bound &&
            session->answered_call != sequencer->call.id)
            return false;
    }
    for (size_t i = 0; i < sequencer->map->group_count; i++) {
        const struct cluster_map_group *group = &sequencer->map->groups[i];
        if (group->id == CLUSTER_PLACEMENT_GROUP || sequencer->call.led[i] == group->id)
            continue;
        for (size_t k = 0; k < group->replica_count; k++) {
            if (!is_accounted_for(sequencer, group, group->replicas[k].node))
                return false;
        }
    }
    return true;
}

static void call_begin(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    struct shard_roll_call *call = &sequencer->call;
    call->id = base_prng_next(&sequencer->prng) | 1;
    call->began_ms = now_ms;
    memset(call->led, 0, sizeof(call->led));
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        session->roll_call.begun_us = session->roll_call.wanted_us;
        session->has_news |= session->state.node != 0 && sequencer->keyspace_events != 0;
    }
}

static void call_end_if_complete(struct shard_sequencer *sequencer)
{
    if (sequencer->call.id == 0 || !is_complete(sequencer))
        return;
    sequencer->call.id = 0;
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        session->has_news |= session->roll_call.served_us != session->roll_call.begun_us;
        session->roll_call.served_us = session->roll_call.begun_us;
    }
}

uint64_t shard_roll_call_turn(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    struct shard_roll_call *call = &sequencer->call;
    call_end_if_complete(sequencer);
    bool is_due = sequencer->keyspace_events != 0 && now_ms >= call->began_ms + INTERVAL_MS;
    for (size_t i = 0; i < sequencer->count; i++)
        is_due |=
            sequencer->sessions[i].roll_call.wanted_us > sequencer->sessions[i].roll_call.served_us;
    if (call->id == 0 && is_due) {
        call_begin(sequencer, now_ms);
        call_end_if_complete(sequencer);
    }
    if (call->id != 0 && now_ms >= call->began_ms + LIMIT_MS) {
        const struct wire_published loss = wire_lost_events();
        wire_published_append(&sequencer->stream, &loss);
        call->began_ms = now_ms;
    }
    return sequencer->keyspace_events == 0
               ? BASE_NEVER
               : call->began_ms + (call->id != 0 ? LIMIT_MS : INTERVAL_MS);
}
