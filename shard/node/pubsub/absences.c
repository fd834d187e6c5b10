/*
 * shard/node/pubsub/absences -- keeps track of the nodes whose keyspace notifications the sequencer may be missing
 * (docs/understand/pubsub.md#absent-nodes).
 */
#include "shard/node/pubsub/sequencer.h"

#include "lib/wire/keyspace.h"
#include "lib/wire/publisher.h"

static uint32_t incarnation_of(const struct shard_session *session)
{
    return (uint32_t)session->state.publisher_low;
}

static bool may_have_events(const struct shard_sequencer *sequencer, uint32_t node)
{
    const struct cluster_map *map = sequencer->map;
    for (size_t i = 0; sequencer->keyspace_events != 0 && i < map->group_count; i++) {
        const struct cluster_map_group *group = &map->groups[i];
        for (size_t k = 0; group->id != CLUSTER_PLACEMENT_GROUP && k < group->replica_count; k++) {
            if (group->replicas[k].node == node)
                return true;
        }
    }
    return false;
}

struct shard_absence *shard_absence_find(struct shard_sequencer *sequencer, uint32_t node)
{
    for (size_t i = 0; i < sequencer->absence_count; i++) {
        if (sequencer->absences[i].node == node)
            return &sequencer->absences[i];
    }
    return NULL;
}

/* A node that is absent already keeps its time, but loses its excuse. */
static void absence_add(struct shard_sequencer *sequencer, struct shard_absence added)
{
    struct shard_absence *known = shard_absence_find(sequencer, added.node);
    if (known != NULL && known->excused_incarnation != 0)
        *known = added;
    else if (known == NULL && may_have_events(sequencer, added.node) &&
             sequencer->absence_count < CLUSTER_MAP_NODES_MAX)
        sequencer->absences[sequencer->absence_count++] = added;
}

void shard_absence_report(struct shard_sequencer *sequencer, uint32_t node, uint64_t now_ms)
{
    const struct shard_absence *absence = shard_absence_find(sequencer, node);
    const struct wire_published loss = wire_lost_events();
    if (absence != NULL && now_ms >= absence->grace_until_ms)
        wire_published_append(&sequencer->stream, &loss);
}

static void absence_remove(struct shard_sequencer *sequencer, struct shard_absence *absence,
                           bool is_excused, uint64_t now_ms)
{
    if (!is_excused)
        shard_absence_report(sequencer, absence->node, now_ms);
    *absence = sequencer->absences[--sequencer->absence_count];
    sequencer->due_ms = 0;
}

void shard_absence_begin(struct shard_sequencer *sequencer, const struct shard_session *ended)
{
    const uint32_t node = ended->state.node;
    for (size_t i = 0; i < sequencer->count; i++) {
        if (sequencer->sessions[i].state.node == node) /* It has restarted. */
            return;
    }
    if (node != 0)
        absence_add(sequencer, (struct shard_absence){
                                   .node = node,
                                   .excused_incarnation =
                                       ended->state.is_bound ? 0 : incarnation_of(ended) + 1});
}

void shard_absence_end(struct shard_sequencer *sequencer, const struct shard_session *session,
                       const Torc__Wire__Submit *submit)
{
    struct shard_absence *absence = shard_absence_find(sequencer, session->state.node);
    if (absence != NULL &&
        !wire_keyspace_exceeds(sequencer->keyspace_events, submit->keyspace_events))
        absence_remove(sequencer, absence, absence->excused_incarnation == incarnation_of(session),
                       session->heard_ms);
}

void shard_sequencer_follow_map(struct shard_sequencer *sequencer, uint32_t keyspace_events,
                                uint64_t now_ms)
{
    const struct cluster_map *map = sequencer->map;
    bool has_gained = wire_keyspace_exceeds(keyspace_events, sequencer->keyspace_events);
    sequencer->keyspace_events = keyspace_events;
    for (size_t i = sequencer->absence_count; i-- > 0;) {
        struct shard_absence *absence = &sequencer->absences[i];
        if (!may_have_events(sequencer, absence->node))
            absence_remove(sequencer, absence, absence->excused_incarnation != 0, now_ms);
    }
    for (size_t i = 0; has_gained && i < map->node_count; i++)
        absence_add(sequencer,
                    (struct shard_absence){.node = map->nodes[i].id,
                                           .grace_until_ms = now_ms + WIRE_KEYSPACE_NODE_GRACE_MS});
    /* A node that has just left the map alive owes nothing, but nobody hears it say so any more. */
    for (size_t i = 0; i < sequencer->count; i++) {
        struct shard_session *at = &sequencer->sessions[i];
        if (at->state.node != 0 && cluster_map_find_node(map, at->state.node) == NULL &&
            now_ms < at->heard_ms + WIRE_TICKET_SILENT_MS)
            at->state.is_bound = false;
    }
}
