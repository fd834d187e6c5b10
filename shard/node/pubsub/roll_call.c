/*
 * shard/node/pubsub/roll_call -- finds out whether all losses that only the nodes know of are in the stream
 * (docs/understand/pubsub.md#roll-calls).
 *
 * A node answers behind its reports, in the same queue. So when a call is complete, the stream has the losses of all
 * writes that could be read when the call began.
 */
#include "shard/node/pubsub/sequencer.h"

#include "lib/base/deadline.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/wire/publisher.h"

enum {
    INTERVAL_MS = 1000,
    REPEAT_MS = 250,                          /* A node may have been elected since its answer. */
    LIMIT_MS = WIRE_SESSION_SILENT_MS + 1000, /* The session of a silent node ends first. */
};

void shard_sequencer_doubt(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    sequencer->doubt_until_ms = now_ms + sequencer->late_ms + 1;
    sequencer->call.may_end_doubt = false;
}

static bool is_needed(const struct shard_sequencer *sequencer)
{
    return sequencer->keyspace_events != 0 || sequencer->doubt_until_ms != 0;
}

/* ---- Answers ---- */

void shard_roll_call_take(struct shard_sequencer *sequencer, struct shard_session *session,
                          uint64_t id, struct base_bytes attendances)
{
    const struct cluster_map *map = sequencer->map;
    if (id == 0 || id != sequencer->call.id || session->state.node == 0 ||
        shard_absence_find(sequencer, session->state.node) != NULL)
        return;
    session->answered_call = id;
    for (size_t at = 0; at + WIRE_ATTENDANCE_SIZE <= attendances.size; at += WIRE_ATTENDANCE_SIZE) {
        const struct cluster_map_group *group =
            cluster_map_find_group(map, base_get_le32(attendances.data + at));
        for (size_t k = 0; group != NULL && k < group->replica_count; k++) {
            if (group->replicas[k].node == session->state.node)
                sequencer->call.answers[group - map->groups][k] = (struct shard_attendance){
                    (uint32_t)group->replicas[k].id, base_get_le32(attendances.data + at + 4)};
        }
    }
}

/* A change of the map may have given the place to another replica. Its node will answer again. */
static uint32_t attendance_of(const struct cluster_map_group *group,
                              const struct shard_attendance *answers, size_t k)
{
    return answers[k].replica == (uint32_t)group->replicas[k].id ? answers[k].attendance : 0;
}

/* A leader may not know that it is deposed. But while a majority of the voters is bound to it, there is no later one. */
static bool has_leader_answered(const struct cluster_map_group *group,
                                const struct shard_attendance *answers)
{
    for (size_t i = 0; i < group->replica_count; i++) {
        const uint32_t candidate = attendance_of(group, answers, i);
        int balance = 0;
        for (size_t k = 0; k < group->replica_count; k++) {
            if (group->replicas[k].voter)
                balance += (attendance_of(group, answers, k) | WIRE_ATTENDS_AS_LEADER) == candidate
                               ? 1
                               : -1;
        }
        if (balance > 0)
            return true;
    }
    return false;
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

static bool may_have_keys(const struct cluster_map *map, uint32_t group)
{
    for (size_t i = 0; i < (size_t)1 << map->vnode_bits; i++) {
        if (map->owners[i] == group || map->targets[i] == group)
            return true;
    }
    return false;
}

/* A node that does not answer may be dead or cut off. That matters only if it may lead a shard. In doubt, only the leader's
 * answer will do, since nobody else reports late commits. A shard without keys has no such commits, so the call need not
 * wait for a new shard's first election. */
static bool is_complete(struct shard_sequencer *sequencer)
{
    if (!is_needed(sequencer) || TORC_MUTANT(ROLL_CALL_SKIPPED))
        return true;
    for (size_t i = 0; i < sequencer->count; i++) {
        const struct shard_session *session = &sequencer->sessions[i];
        if (session->state.node != 0 && session->state.is_bound &&
            session->answered_call != sequencer->call.id)
            return false;
    }
    for (size_t i = 0; i < sequencer->map->group_count; i++) {
        const struct cluster_map_group *group = &sequencer->map->groups[i];
        if (group->id == CLUSTER_PLACEMENT_GROUP ||
            has_leader_answered(group, sequencer->call.answers[i]))
            continue;
        if (sequencer->doubt_until_ms != 0 && may_have_keys(sequencer->map, group->id))
            return false;
        for (size_t k = 0; k < group->replica_count; k++) {
            if (!is_accounted_for(sequencer, group, group->replicas[k].node))
                return false;
        }
    }
    return true;
}

/* ---- Calls ---- */

/* In doubt, any subscriber may have missed a message. Otherwise only those of notifications wait for a call. */
static uint64_t wanted_us(const struct shard_sequencer *sequencer,
                          const struct shard_session *session)
{
    return base_max(session->roll_call.wanted_us,
                    sequencer->doubt_until_ms != 0 ? session->tickets.wanted_us : 0);
}

static void call_begin(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    struct shard_roll_call *call = &sequencer->call;
    call->id = base_prng_next(&sequencer->prng) | 1;
    call->began_ms = call->repeat_at_ms = now_ms;
    call->may_end_doubt = sequencer->doubt_until_ms != 0 && now_ms >= sequencer->doubt_until_ms;
    memset(call->answers, 0, sequencer->map->group_count * sizeof(call->answers[0]));
    for (size_t i = 0; i < sequencer->count; i++)
        sequencer->sessions[i].roll_call.begun_us = wanted_us(sequencer, &sequencer->sessions[i]);
}

static void call_end_if_complete(struct shard_sequencer *sequencer)
{
    if (sequencer->call.id == 0 || !is_complete(sequencer))
        return;
    const bool ends_doubt = sequencer->call.may_end_doubt;
    if (ends_doubt)
        sequencer->doubt_until_ms = 0;
    sequencer->call.id = 0;
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *session = &sequencer->sessions[i];
        session->has_news |=
            ends_doubt || session->roll_call.served_us != session->roll_call.begun_us;
        session->roll_call.served_us = session->roll_call.begun_us;
    }
}

static void call_send(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__CALL;
    body.number = sequencer->call.id;
    sequencer->call.repeat_at_ms = now_ms + REPEAT_MS;
    for (size_t i = 0; i < sequencer->map->node_count; i++)
        sequencer->send(sequencer->context,
                        (struct shard_publisher_address){.node = sequencer->map->nodes[i].id},
                        &body, base_bytes_of(NULL, 0));
}

uint64_t shard_roll_call_turn(struct shard_sequencer *sequencer, uint64_t now_ms)
{
    struct shard_roll_call *call = &sequencer->call;
    call_end_if_complete(sequencer);
    bool is_due = is_needed(sequencer) && now_ms >= call->began_ms + INTERVAL_MS;
    for (size_t i = 0; i < sequencer->count; i++)
        is_due |= wanted_us(sequencer, &sequencer->sessions[i]) >
                  sequencer->sessions[i].roll_call.served_us;
    if (call->id == 0 && is_due) {
        call_begin(sequencer, now_ms);
        call_end_if_complete(sequencer);
    }
    if (call->id == 0)
        return is_needed(sequencer) ? call->began_ms + INTERVAL_MS : BASE_NEVER;
    if (now_ms >= call->repeat_at_ms)
        call_send(sequencer, now_ms);
    if (now_ms >= call->began_ms + LIMIT_MS) {
        const struct wire_published loss = sequencer->doubt_until_ms != 0
                                               ? (struct wire_published){.kind = WIRE_LOST_ALL}
                                               : wire_lost_events();
        wire_published_append(&sequencer->stream, &loss);
        call->began_ms = now_ms;
    }
    return base_earlier(call->repeat_at_ms, call->began_ms + LIMIT_MS);
}
