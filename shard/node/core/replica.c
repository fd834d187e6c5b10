#include "shard/node/core/replica.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "shard/node/core/core.h"

/* ---- The table of replicas ---- */

static size_t replica_position(const struct node_core *node, uint32_t group)
{
    return BASE_LOWER_BOUND(i, node->replica_count, node->replicas[i]->group < group);
}

struct node_replica *node_find_replica(const struct node_core *node, uint32_t group)
{
    size_t at = replica_position(node, group);
    return at < node->replica_count && node->replicas[at]->group == group ? node->replicas[at]
                                                                          : NULL;
}

struct node_replica *node_add_replica(struct node_core *node, uint32_t group, uint64_t replica)
{
    size_t at = replica_position(node, group);
    TORC_ASSERT(at == node->replica_count || node->replicas[at]->group != group);
    node->replicas = base_array_reserve(node->allocator, node->replicas, &node->replicas_capacity,
                                        node->replica_count + 1, sizeof(struct node_replica *));
    memmove(&node->replicas[at + 1], &node->replicas[at],
            (node->replica_count - at) * sizeof(struct node_replica *));
    node->replica_count++;
    struct node_replica *added = base_alloc_zero(node->allocator, sizeof(*added));
    added->group = group;
    added->replica = replica;
    added->birth.allocator = node->allocator;
    node->replicas[at] = added;
    return added;
}

/* ---- States ---- */

enum { NODE_REPLICA_STATES = NODE_REPLICA_ENDED + 1 };

/* The arrows of the diagram in replica.h, and those of a start. */
static const bool may_follow[NODE_REPLICA_STATES][NODE_REPLICA_STATES] = {
    [NODE_REPLICA_NEW] = {[NODE_REPLICA_BORN] = true,
                          [NODE_REPLICA_UNMARKED] = true,
                          [NODE_REPLICA_RUNNING] = true,
                          [NODE_REPLICA_INSTALLING] = true},
    [NODE_REPLICA_BORN] = {[NODE_REPLICA_UNMARKED] = true,
                           [NODE_REPLICA_RUNNING] = true,
                           [NODE_REPLICA_ENDED] = true},
    [NODE_REPLICA_UNMARKED] = {[NODE_REPLICA_RUNNING] = true,
                               [NODE_REPLICA_INSTALLING] = true,
                               [NODE_REPLICA_LOST] = true,
                               [NODE_REPLICA_ENDED] = true},
    [NODE_REPLICA_RUNNING] = {[NODE_REPLICA_INSTALLING] = true, [NODE_REPLICA_ENDED] = true},
    [NODE_REPLICA_INSTALLING] = {[NODE_REPLICA_RUNNING] = true, [NODE_REPLICA_ENDED] = true},
    [NODE_REPLICA_LOST] = {[NODE_REPLICA_ENDED] = true},
};

void node_replica_enter(struct node_replica *replica, enum node_replica_state state)
{
    TORC_ASSERT(may_follow[replica->state][state]);
    replica->state = state;
}

/* ---- Troubles ---- */

void node_set_trouble(struct node_core *node, struct node_replica *replica,
                      enum wire_trouble trouble)
{
    if (replica->trouble_stays)
        return;
    replica->trouble = trouble;
    replica->trouble_since_ms = node->wall_ms;
    replica->trouble_stays = true;
}

void node_set_passing_trouble(struct node_core *node, struct node_replica *replica,
                              enum wire_trouble trouble)
{
    if (replica->trouble_stays || replica->trouble == trouble)
        return;
    replica->trouble = trouble;
    replica->trouble_since_ms = trouble == WIRE_TROUBLE_NONE ? 0 : node->wall_ms;
}

void node_mark_damaged(struct node_core *node, uint32_t group)
{
    struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->state != NODE_REPLICA_RUNNING || replica->trouble_stays)
        return;
    node_set_trouble(node, replica, WIRE_TROUBLE_ROWS_DAMAGED);
    replica->is_damaged = true;
    node->counters.damaged++;
    node->counters.damaged_group = group;
}

void node_set_stopped(struct node_core *node, struct node_replica *replica, bool is_stopped)
{
    replica->is_stopped = is_stopped;
    node_set_passing_trouble(node, replica,
                             is_stopped ? WIRE_TROUBLE_STOPPED_BY_RECOVERY : WIRE_TROUBLE_NONE);
    node_wake_replica(replica);
}

/* ---- Consensus ---- */

void node_wake_replica(struct node_replica *replica)
{
    replica->dirty = true;
}

void node_wake_replicas(struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++)
        node_wake_replica(node->replicas[i]);
}

void node_replica_runs(struct node_replica *replica)
{
    replica->dirty = false;
}

void node_tell_replica(struct node_core *node, struct node_replica *replica,
                       struct consensus_event event)
{
    event.now_ms = node->now_ms;
    enum torc_status status = shard_group_step(replica->consensus, &event);
    TORC_ASSERT(status == TORC_OK || status == TORC_DAMAGED);
    replica->dirty = true;
}

uint64_t node_replica_flushed(const struct node_replica *replica)
{
    return replica->service != NULL ? shard_service_flushed(replica->service)
                                    : shard_placement_flushed(replica->placement);
}

void node_note_lags(struct node_replica *replica, const struct node_lag *lags, uint32_t count)
{
    TORC_ASSERT(count <= CONSENSUS_MEMBERS_MAX);
    replica->lag_count = count;
    for (uint32_t i = 0; i < count; i++)
        replica->lags[i] = lags[i];
}

struct node_lag node_lag_on(const struct node_replica *replica, uint32_t node)
{
    const struct consensus_member *member = shard_group_member_on(replica->consensus, node);
    for (uint32_t i = 0; member != NULL && i < replica->lag_count; i++) {
        if (replica->lags[i].replica == member->replica)
            return replica->lags[i];
    }
    return (struct node_lag){0};
}

/* The shard takes no writes until the target has all entries, and has stored its vote behind them. */
bool node_lags_for_handover(const struct node_replica *replica, uint32_t node)
{
    enum { PAUSE_MS_MAX = 1000 };
    return node_lag_on(replica, node).catch_up_ms >= PAUSE_MS_MAX;
}

/* Returns the voter that catches up soonest, or 0 if no voter lags, so that consensus chooses. Consensus knows only
 * which entries a voter has in memory, and not for how long they wait for its disk. */
static uint64_t least_lagging(const struct node_replica *replica)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    uint64_t best = 0, least_ms = UINT64_MAX;
    bool has_lag = false;
    shard_group_progress(replica->consensus, progress);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct consensus_member *member = &members->list[i];
        if (!member->voter || member->replica == replica->replica || !progress[i].answers ||
            progress[i].installing)
            continue;
        uint64_t ms = node_lag_on(replica, member->node).catch_up_ms;
        has_lag |= ms > 0;
        if (ms < least_ms) {
            least_ms = ms;
            best = member->replica;
        }
    }
    return has_lag ? best : 0;
}

enum torc_status node_hand_over_to(struct node_core *node, struct node_replica *replica,
                                   uint32_t to_node, const char *why)
{
    const struct consensus_member *to = shard_group_member_on(replica->consensus, to_node);
    if (to == NULL && to_node != 0)
        return TORC_NOT_FOUND;
    if (to != NULL && node_lags_for_handover(replica, to_node))
        return TORC_CONDITION;
    struct consensus_event event = {.type = CONSENSUS_TRANSFER,
                                    .now_ms = node->now_ms,
                                    .u.transfer_to =
                                        to == NULL ? least_lagging(replica) : to->replica};
    enum torc_status status = shard_group_step(replica->consensus, &event);
    if (status == TORC_OK) {
        replica->dirty = true;
        replica->hand_over_why = why;
        replica->hand_over_ms = node->now_ms;
    }
    return status;
}

bool node_hears_a_member(const struct node_core *node, const struct node_replica *replica)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer = &node->peers[i];
        if (node->now_ms - peer->heard_ms < node->config.timing.election_timeout_ms &&
            shard_group_member_on(replica->consensus, peer->id) != NULL)
            return true;
    }
    return false;
}

bool node_replica_info(const struct node_core *node, uint32_t group,
                       struct consensus_info *ret_info)
{
    const struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->consensus == NULL)
        return false;
    shard_group_info(replica->consensus, ret_info);
    return true;
}

/* ---- The end ---- */

static void free_replica(struct node_core *node, struct node_replica *replica)
{
    TORC_ASSERT(replica->health == NULL && replica->lifecycle == NULL && replica->repair == NULL);
    shard_group_free(replica->consensus);
    shard_service_free(replica->service);
    shard_placement_free(replica->placement);
    cluster_birth_fini(&replica->birth);
    base_free(node->allocator, replica, sizeof(*replica));
}

void node_free_ended_replicas(struct node_core *node)
{
    size_t kept = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->state == NODE_REPLICA_ENDED)
            free_replica(node, node->replicas[i]);
        else
            node->replicas[kept++] = node->replicas[i];
    }
    node->replica_count = kept;
}

void node_free_replicas(struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++)
        free_replica(node, node->replicas[i]);
    base_array_free(node->allocator, node->replicas, &node->replicas_capacity,
                    sizeof(struct node_replica *));
}
