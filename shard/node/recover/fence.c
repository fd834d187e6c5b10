/*
 * Step 1 of a recovery: notes the run, and stops the replicas of the groups that it will force.
 */
#include <string.h>

#include "ring/cluster/recovery.h"
#include "shard/machine/format/flushed.h"
#include "shard/node/recover/recover_int.h"

/* ---- A new run ---- */

/* Whether an earlier run has left out the node with this storage id. */
static bool was_left_out(const struct node_core *node, const struct wire_id *storage)
{
    if (node_holds(node))
        return !node_note_has_survivor(&node->fence.note, storage);
    for (uint32_t i = 0; i < node->map.node_count; i++) {
        const struct cluster_map_node *known = &node->map.nodes[i];
        if (known->lost && memcmp(&known->storage, storage, sizeof(*storage)) == 0)
            return true;
    }
    return false;
}

static struct node_outcome check_survivors(const struct node_core *node,
                                           const Torc__Wire__Recover *request)
{
    bool has_self = false;
    if (request->n_survivors > CLUSTER_MAP_NODES_MAX)
        return (struct node_outcome){TORC_INVALID, "it was told of too many survivors"};
    for (size_t i = 0; i < request->n_survivors; i++) {
        struct wire_id storage;
        if (request->survivors[i].len != WIRE_ID_SIZE)
            return (struct node_outcome){TORC_INVALID, "it was told a malformed storage id"};
        memcpy(storage.bytes, request->survivors[i].data, WIRE_ID_SIZE);
        if (was_left_out(node, &storage))
            return (struct node_outcome){TORC_CONDITION,
                                         "it never hears a node again that an earlier run has left "
                                         "out: name that node in --lost"};
        has_self |= memcmp(&storage, &node->config.storage, sizeof(storage)) == 0;
    }
    return has_self ? NODE_DONE
                    : (struct node_outcome){TORC_INVALID, "it is not among the survivors"};
}

/* A start tells a forced replica from a stopped one by its slot, so the base must be above all slots. */
static bool is_below_base(const struct node_core *node, const Torc__Wire__Recover *request)
{
    uint64_t base = cluster_recovery_base(request->number);
    for (size_t i = 0; i < request->n_groups; i++) {
        struct consensus_info info;
        if (node_replica_info(node, request->groups[i], &info) &&
            (info.last >= base || info.decided >= base || info.round_max >= base))
            return false;
    }
    return true;
}

static struct node_outcome check_run(const struct node_core *node,
                                     const Torc__Wire__Recover *request)
{
    if (request->number == 0 || request->number > CLUSTER_RECOVERIES_MAX)
        return (struct node_outcome){TORC_INVALID, "it was told a number that no run can have"};
    if (!node_serves(node))
        return (struct node_outcome){TORC_UNSUPPORTED,
                                     "it has no map, or waits for `torc-admin upgrade`"};
    if (request->number <= node->fence.note.number || request->number <= node->map.recovery.begun)
        return (struct node_outcome){TORC_STALE,
                                     "it has noted another run of `torc-admin recover`"};
    if (!is_below_base(node, request))
        return (struct node_outcome){TORC_STALE,
                                     "it has a log that needs a higher number of the run"};
    return check_survivors(node, request);
}

static void stop(struct node_core *node, struct node_replica *replica)
{
    const struct node_stopped *earlier = node_stopped_of(node, replica);
    struct node_stopped stopped = {.group = replica->group, .replica = replica->replica};
    if (earlier != NULL)
        stopped = *earlier;
    if (!replica->is_stopped)
        stopped.kept = 0; /* An earlier run has forced it, and its log has gone on since. */
    stopped.number = node->fence.note.number;
    node_note_stopped(node, &stopped);
    node_set_stopped(node, replica, true);
}

/* ---- The answer ---- */

/* The tool compares the replicas by their decided slots, which no crash may lower afterwards. */
static struct node_outcome flush_stopped(struct node_core *node)
{
    bool is_flushed = true;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        struct consensus_info info;
        if (!replica->is_stopped || !node_replica_is_usable(replica))
            continue;
        if (!node_replica_is_at_rest(replica))
            return (struct node_outcome){TORC_BUSY, "its stopped replicas still apply entries"};
        shard_group_info(replica->consensus, &info);
        /* The rows are ahead of the replica if an earlier run has stopped within FORCE. */
        is_flushed =
            is_flushed && shard_state_flushed_slot(node->kv, replica->group) >= info.applied;
    }
    if (is_flushed)
        return NODE_DONE;
    store_kv_flush(node->kv);
    return (struct node_outcome){TORC_BUSY, "it flushes its state"};
}

struct node_outcome node_fence(struct node_core *node, const Torc__Wire__Recover *request)
{
    if (!node_holds(node) || request->number != node->fence.note.number ||
        request->run != node->fence.note.run) {
        struct node_outcome outcome = check_run(node, request);
        if (outcome.status != TORC_OK)
            return outcome;
        node_note_run(node, request);
        for (size_t i = 0; i < request->n_groups; i++) {
            struct node_replica *replica = node_find_replica(node, request->groups[i]);
            if (replica != NULL)
                stop(node, replica);
        }
    }
    return flush_stopped(node);
}
