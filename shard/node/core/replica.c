#include "shard/node/core/replica.h"

#include <string.h>

#include "base/advice.h"
#include "base/assert.h"
#include "base/mutant.h"
#include "shard/node/node_int.h"

/* ---- The table of replicas ---- */

static size_t replica_position(const struct shard_node *node, uint32_t group)
{
    size_t low = 0, high = node->replica_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (node->replicas[middle]->group < group)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct node_replica *node_find_replica(const struct shard_node *node, uint32_t group)
{
    size_t at = replica_position(node, group);
    return at < node->replica_count && node->replicas[at]->group == group ? node->replicas[at]
                                                                          : NULL;
}

struct node_replica *node_add_replica(struct shard_node *node, uint32_t group, uint64_t replica)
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

void node_set_trouble(struct shard_node *node, struct node_replica *replica, const char *text)
{
    if (replica->trouble_stays)
        return;
    replica->trouble = text;
    replica->trouble_since_ms = node->wall_ms;
    replica->trouble_stays = true;
}

/* Returns what keeps the replica from voting or applying now, and may end by itself; or NULL. */
static const char *passing_trouble(const struct shard_node *node,
                                   const struct node_replica *replica,
                                   const struct consensus_info *info)
{
    if (replica->rebuild.is_needed && node->room.full)
        return "it needs a snapshot, and waits until its disk has room";
    if (replica->rebuild.is_needed)
        return "it is being rebuilt from a snapshot";
    if (info->behind_compaction)
        return "the entries that it lacks are no longer in the leader's log: it needs a rebuild, "
               "which begins when `torc-admin upgrade` has raised the feature level";
    if (shard_group_stall(replica->consensus) == TORC_FULL)
        return "the disk has no room for its state: it applies nothing until there is some";
    return NULL;
}

static void update_passing_trouble(struct shard_node *node, struct node_replica *replica,
                                   const struct consensus_info *info)
{
    const char *text = passing_trouble(node, replica, info);
    if (replica->trouble_stays || replica->trouble == text)
        return;
    replica->trouble = text;
    replica->trouble_since_ms = text == NULL ? 0 : node->wall_ms;
}

/* ---- The start ---- */

static struct shard_group_config group_config(const struct shard_node *node,
                                              const struct node_replica *replica,
                                              const struct consensus_members *members)
{
    struct shard_timing timing = node->config.timing;
    timing.lease_ms = replica->birth.lease_ms;
    /* Peers refuse votes while a lease may be valid, so an earlier election would be in vain. */
    if (timing.election_timeout_ms <= timing.lease_ms)
        timing.election_timeout_ms = timing.lease_ms + 1;
    return (struct shard_group_config){
        .id = replica->group,
        .protocol = shard_group_protocol(replica->birth.group.consensus),
        .replica = replica->replica,
        .node = node->config.id,
        .incarnation = node->config.incarnation,
        .members = members->list,
        .member_count = members->count,
        .members_order = members->order,
        .timing = timing,
        .apply_bytes_max = node->config.apply_bytes_max,
        .seed = node->config.seed ^ replica->replica * UINT64_C(0x9E3779B97F4A7C15)};
}

static void give_settings(const struct shard_node_config *from, struct shard_machine_config *to)
{
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP)
}

static enum torc_status open_state(struct shard_node *node, struct node_replica *replica)
{
    if (replica->group == CLUSTER_PLACEMENT_GROUP) {
        enum torc_status status =
            shard_placement_new(node->kv, node->pool, node->allocator, &replica->placement);
        if (status == TORC_OK)
            shard_placement_attach(replica->placement, replica->consensus);
        return status;
    }
    struct shard_service_config config = {
        .machine = {.group = replica->group,
                    .vnode_bits = replica->birth.vnode_bits,
                    .limits = replica->birth.limits,
                    .work_max = node->config.work_max},
        .credit = node->config.credit,
        .pending_max = node->config.pending_max,
        .read_batches_max = node->config.read_batches_max,
        .read_mode = replica->birth.lease_ms > 0 ? CONSENSUS_READ_LEASE : CONSENSUS_READ_QUORUM,
        .entries_max = node->config.entries_max,
        .entry_bytes_max = node->config.entry_bytes_max,
        .waiting_bytes_max = node->config.waiting_bytes_max,
        .move_chunk_bytes = node->config.move_chunk_bytes,
        .map = &node->map,
        .seed = node->config.seed ^ replica->replica};
    give_settings(&node->config, &config.machine);
    enum torc_status status = shard_service_new(&config, &replica->birth, node->kv, node->pool,
                                                node->allocator, &replica->service);
    if (status == TORC_OK)
        shard_service_attach(replica->service, replica->consensus);
    return status;
}

/* Raft takes the term of the applied slot from the newest barrier. The placement group's first entry
 * has no barrier before it, so a replica that had only applied that entry would forget its term, and
 * refuse the entries of every leader. */
static void add_first_term(const struct node_replica *replica, struct consensus_boot *boot)
{
    if (replica->group != CLUSTER_PLACEMENT_GROUP || !base_generation_is_none(boot->barrier) ||
        replica->birth.group.consensus != CLUSTER_CONSENSUS_RAFT)
        return;
    boot->barrier = (struct base_generation){.round = NODE_FIRST_ROUND};
    if (boot->round_min < NODE_FIRST_ROUND)
        boot->round_min = NODE_FIRST_ROUND;
}

/* Adds what the state store knows to what the log has. */
static enum torc_status read_start(const struct shard_node *node,
                                   const struct node_replica *replica, struct consensus_boot *boot,
                                   struct consensus_members *ret_members)
{
    struct snapshot_start start;
    enum torc_status status = snapshot_start_read(node->kv, replica->group, &start);
    if (status != TORC_OK)
        return status;
    /* Once members have changed, the map no longer tells with which ones the log began. */
    bool joins = replica->birth.group.order > 0 && !TORC_MUTANT(MEMBERS_FROM_BIRTH);
    if (start.members.count == 0 && !joins)
        start.members.count = cluster_map_members(&replica->birth.group, start.members.list);
    boot->installing = start.state.installing || (joins && start.state.slot == 0);
    if (start.members.count == 0 && !boot->installing)
        return TORC_DAMAGED;
    boot->applied = start.state.slot;
    boot->barrier = start.state.barrier;
    boot->round_min = node->round_min;
    add_first_term(replica, boot);
    if (boot->compacted < start.installed && !TORC_MUTANT(SNAPSHOT_OLD_LOG_SERVED))
        boot->compacted = start.installed;
    *ret_members = start.members;
    return TORC_OK;
}

enum torc_status node_start_replica(struct shard_node *node, struct node_replica *replica,
                                    const struct consensus_boot *boot)
{
    struct consensus_boot whole = *boot;
    struct consensus_members members;
    const struct cluster_map_replica *born =
        cluster_map_replica_on(&replica->birth.group, node->config.id);
    if (born == NULL || born->id != replica->replica)
        return TORC_DAMAGED;
    enum torc_status status = read_start(node, replica, &whole, &members);
    if (status != TORC_OK)
        return status;
    struct shard_group_config config = group_config(node, replica, &members);
    status = shard_group_new(&config, &whole, node->kv, node->allocator, node->now_ms,
                             &replica->consensus);
    if (status == TORC_OK && !whole.installing)
        status = open_state(node, replica);
    if (status != TORC_OK)
        return status;
    if (whole.amnesiac)
        node_set_trouble(
            node, replica,
            "its log is damaged: it never votes again under this replica id; " BASE_ADVICE_REPLICA);
    node_replica_enter(replica, whole.installing ? NODE_REPLICA_INSTALLING : NODE_REPLICA_RUNNING);
    replica->dirty = true;
    return TORC_OK;
}

enum torc_status node_recover_replica(struct shard_node *node,
                                      const struct shard_recovered *recovered)
{
    struct node_replica *replica = node_add_replica(node, recovered->group, recovered->replica);
    enum torc_status status =
        cluster_birth_decode(recovered->birth, node->allocator, &replica->birth);
    if (status != TORC_OK)
        return TORC_DAMAGED;
    struct consensus_boot boot = {.generation = recovered->promised,
                                  .decided = recovered->decided,
                                  .compacted = recovered->compacted,
                                  .entries = recovered->entries,
                                  .entry_count = (uint32_t)recovered->entry_count,
                                  .amnesiac = recovered->damaged,
                                  .lease_wait_ms = replica->birth.lease_ms};
    if (boot.lease_wait_ms < node->config.lease_max_ms)
        boot.lease_wait_ms = (uint32_t)node->config.lease_max_ms;
    if (!node_birth_was_marked(node, replica, recovered)) {
        node_replica_enter(replica, NODE_REPLICA_UNMARKED);
        return TORC_OK;
    }
    replica->trimmed = recovered->compacted;
    /* Entries that this start replays count towards the next flush. Otherwise a process that dies
     * early again and again would never flush, and would replay more at each start. */
    for (size_t i = 0; i < recovered->entry_count; i++) {
        const struct base_buffer *value = recovered->entries[i].value;
        node->unflushed_bytes += STORE_RECORD_HEADER_SIZE + (value == NULL ? 0 : value->size);
    }
    return node_start_replica(node, replica, &boot);
}

uint64_t node_replica_flushed(const struct node_replica *replica)
{
    return replica->service != NULL ? shard_service_flushed(replica->service)
                                    : shard_placement_flushed(replica->placement);
}

/* ---- A turn ---- */

/* Does the leader's part; on a replica that does not lead, answers what it can no longer do. */
static void lead(struct shard_node *node, struct node_replica *replica)
{
    if (replica->service != NULL)
        shard_service_lead(replica->service, &node->clocks, &node->turn);
    else if (replica->placement != NULL)
        shard_placement_lead(replica->placement);
}

static void send_placement_results(struct shard_node *node, struct shard_placement *placement)
{
    struct shard_placement_result result;
    while (shard_placement_next_result(placement, &result))
        node_send_result(node, result.route, result.id, result.status, result.text,
                         shard_placement_leader_node(placement));
}

static void run_group(struct shard_node *node, struct node_replica *replica)
{
    if (replica->service != NULL) {
        shard_service_run_group(replica->service, &node->turn);
    } else if (replica->placement != NULL) {
        shard_placement_run_group(replica->placement, &node->turn);
    } else {
        struct shard_group_output output;
        enum shard_group_event event = shard_group_turn(replica->consensus, &node->turn, &output);
        TORC_ASSERT(event == SHARD_GROUP_IDLE); /* A replica without a state only votes. */
    }
}

void node_tell_replica(struct shard_node *node, struct node_replica *replica,
                       struct consensus_event event)
{
    event.now_ms = node->now_ms;
    enum torc_status status = shard_group_step(replica->consensus, &event);
    TORC_ASSERT(status == TORC_OK || status == TORC_DAMAGED);
    replica->dirty = true;
}

static void step(struct shard_node *node, struct node_replica *replica)
{
    bool may_rest = node->map.feature_level >= CLUSTER_LEVEL_MEMBERS &&
                    node->replica_count > node->config.restless_groups_max;
    if (may_rest != replica->may_rest)
        node_tell_replica(node, replica,
                          (struct consensus_event){.type = CONSENSUS_REST, .u.may_rest = may_rest});
    replica->may_rest = may_rest;
    node_tell_replica(node, replica, (struct consensus_event){.type = CONSENSUS_TICK});
    replica->dirty = false;
    for (int round = 0; round < NODE_ROUNDS_MAX; round++) {
        lead(node, replica);
        run_group(node, replica);
        if (replica->service == NULL || !shard_service_has_work(replica->service))
            break;
    }
    node_mark_if_sums_differ(node, replica);
    if (shard_group_trouble(replica->consensus) == TORC_OK)
        return;
    lead(node, replica); /* Gives up what is pending. */
    node_set_trouble(
        node, replica,
        "its state or a chosen entry does not decode: it has stopped; " BASE_ADVICE_REPLICA);
}

void node_run_replica(struct shard_node *node, struct node_replica *replica)
{
    struct consensus_info info;
    step(node, replica);
    if (replica->placement != NULL) {
        send_placement_results(node, replica->placement);
        const struct cluster_map *map = shard_placement_map(replica->placement);
        if (map->version > node->map.version)
            node_take_map(node, map);
    }
    shard_group_info(replica->consensus, &info);
    bool needed = (info.installing || info.behind_compaction) && node_needs_snapshot(node, replica);
    if (needed && !replica->rebuild.is_needed)
        node->in.at_ms = node->now_ms;
    replica->rebuild.is_needed = needed;
    update_passing_trouble(node, replica, &info);
    replica->rests_until_ms = 0;
    if (info.resting)
        replica->rests_until_ms = node_replica_wake_at(node, replica);
}

uint64_t node_replica_wake_at(const struct shard_node *node, const struct node_replica *replica)
{
    if (replica->consensus == NULL || replica->state == NODE_REPLICA_ENDED)
        return UINT64_MAX;
    if (replica->dirty)
        return node->now_ms;
    if (replica->rests_until_ms != 0)
        return replica->rests_until_ms;
    uint64_t wake_at = shard_group_wake_at(replica->consensus);
    if (replica->service == NULL)
        return wake_at;
    uint64_t expiry_at = shard_service_wake_at(replica->service, &node->clocks, node->now_ms);
    return expiry_at < wake_at ? expiry_at : wake_at;
}

/* ---- Another state ---- */

bool node_give_up_state(struct shard_node *node, struct node_replica *replica)
{
    struct consensus_event event = {.type = CONSENSUS_INSTALL, .now_ms = node->now_ms};
    if (shard_group_step(replica->consensus, &event) != TORC_OK)
        return false;
    step(node, replica); /* Answers what an earlier leadership has left. */
    if (replica->placement != NULL)
        send_placement_results(node, replica->placement);
    node_send_collected(node); /* Answers to clients need the state. */
    shard_service_free(replica->service);
    shard_placement_free(replica->placement);
    replica->service = NULL;
    replica->placement = NULL;
    replica->published = 0;
    node_replica_enter(replica, NODE_REPLICA_INSTALLING);
    replica->dirty = true;
    return true;
}

void node_take_installed_state(struct shard_node *node, struct node_replica *replica,
                               const struct snapshot_start *start)
{
    if (open_state(node, replica) != TORC_OK) {
        node_set_trouble(node, replica,
                         "its snapshot does not decode: it has stopped; " BASE_ADVICE_REPLICA);
        return;
    }
    node_tell_replica(
        node, replica,
        (struct consensus_event){
            .type = CONSENSUS_INSTALLED,
            .u.installed = {start->state.slot, start->state.barrier, &start->members}});
    replica->trimmed = start->state.slot;
    node_trim(node, replica->group, replica->trimmed);
    node_replica_enter(replica, NODE_REPLICA_RUNNING);
}

/* ---- The end ---- */

static void free_replica(struct shard_node *node, struct node_replica *replica)
{
    node_snapshots_out_end(node, replica);
    snapshot_install_free(replica->rebuild.install);
    shard_group_free(replica->consensus);
    shard_service_free(replica->service);
    shard_placement_free(replica->placement);
    base_buffer_unref(replica->first_entry);
    cluster_birth_fini(&replica->birth);
    base_free(node->allocator, replica, sizeof(*replica));
}

void node_end_replica(struct shard_node *node, struct node_replica *replica)
{
    struct consensus_info info;
    node_replica_enter(replica, NODE_REPLICA_ENDED);
    if (replica->consensus == NULL)
        return;
    /* A successor has the same node and incarnation, so only rounds tell generations apart. */
    shard_group_info(replica->consensus, &info);
    if (info.generation.round > node->round_min)
        node->round_min = info.generation.round;
    shard_group_end(replica->consensus);
    lead(node, replica); /* Finds that consensus has ended, and answers what is pending. */
}

void node_free_ended_replicas(struct shard_node *node)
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

void node_free_replicas(struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++)
        free_replica(node, node->replicas[i]);
    base_array_free(node->allocator, node->replicas, &node->replicas_capacity,
                    sizeof(struct node_replica *));
}
