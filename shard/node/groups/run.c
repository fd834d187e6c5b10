/*
 * Starts the consensus and the state of a replica, runs their turns, and ends them.
 */
#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "ring/cluster/recovery.h"
#include "shard/machine/state/first_count.h"
#include "shard/node/groups/groups_int.h"

enum { NODE_ROUNDS_MAX = 4 }; /* A group with more work than this in one turn waits for the next. */
enum {
    STOPPED_RETRY_MS = 5
}; /* A stopped replica has no timers, and looks so often until it is at rest. */
/* The replay may wait for a slow read of the store, and must not keep the node awake meanwhile. */
enum { REPLAY_INTERVAL_MS = 5 };

/* A replica keeps its buffers between turns, so that a steady load allocates nothing. Each kind of
 * buffer may keep so many bytes in all replicas together. */
enum { NODE_BUFFERS_KEPT_SIZE = 4 << 20 };

/* ---- The start ---- */

static struct shard_group_config group_config(const struct node_core *node,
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
        .members_swap = members->swap,
        .timing = timing,
        .apply_bytes_max = node->config.apply_bytes_max,
        .seed = node->config.seed ^ replica->replica * UINT64_C(0x9E3779B97F4A7C15)};
}

static void give_settings(const struct shard_node_config *from, struct shard_machine_config *to)
{
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY, BASE_SETTING_SKIP)
}

static enum torc_status open_state(struct node_core *node, struct node_replica *replica)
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
                    .records_budget = &node->records_budget,
                    .lookahead_count = &node->lookahead_count,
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
        .hold = &node->fence.hold,
        .publisher = node->publisher,
        .seed = node->config.seed ^ replica->replica};
    give_settings(&node->config, &config.machine);
    enum torc_status status =
        shard_service_new(&config, &replica->birth, node->kv, node->config.leader_pool,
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
static enum torc_status read_start(const struct node_core *node, const struct node_replica *replica,
                                   struct consensus_boot *boot,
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
    /* The log of a forced replica may have no record with the round of its barrier. */
    if (boot->barrier.round >= cluster_recovery_base(1) && boot->round_min < boot->barrier.round)
        boot->round_min = boot->barrier.round;
    add_first_term(replica, boot);
    if (boot->compacted < start.installed && !TORC_MUTANT(SNAPSHOT_OLD_LOG_SERVED))
        boot->compacted = start.installed;
    *ret_members = start.members;
    return TORC_OK;
}

enum torc_status node_start_replica(struct node_groups *groups, struct node_replica *replica,
                                    const struct consensus_boot *boot)
{
    struct node_core *node = groups->node;
    struct consensus_boot whole = *boot;
    struct consensus_members members;
    const struct cluster_map_replica *born =
        cluster_map_replica_on(&replica->birth.group, node->config.id);
    if (born == NULL || born->id != replica->replica)
        return TORC_DAMAGED;
    whole.round_min = groups->round_min;
    enum torc_status status = read_start(node, replica, &whole, &members);
    if (status != TORC_OK)
        return status;
    replica->groups = base_alloc_zero(node->allocator, sizeof(*replica->groups));
    struct shard_group_config config = group_config(node, replica, &members);
    status = shard_group_new(&config, &whole, node->kv, node->allocator, node->now_ms,
                             &replica->consensus);
    if (status == TORC_OK && !whole.installing)
        status = open_state(node, replica);
    if (status != TORC_OK)
        return status;
    if (whole.amnesiac)
        node_set_trouble(node, replica, WIRE_TROUBLE_LOG_DAMAGED);
    node_replica_enter(replica, whole.installing ? NODE_REPLICA_INSTALLING : NODE_REPLICA_RUNNING);
    node_wake_replica(replica);
    return TORC_OK;
}

/* ---- A turn ---- */

/* Does the leader's part; on a replica that does not lead, answers what it can no longer do. */
static void lead(struct node_core *node, struct node_replica *replica)
{
    if (replica->service != NULL)
        shard_service_lead(replica->service, &node->clocks, &node->turn);
    else if (replica->placement != NULL)
        shard_placement_lead(replica->placement);
}

static void send_placement_results(struct node_core *node, struct shard_placement *placement)
{
    struct shard_placement_result result;
    while (shard_placement_next_result(placement, &result)) {
        if ((result.users_version | result.urgent_version) != 0 &&
            node->map.feature_level >= CLUSTER_LEVEL_SAFE)
            node_leases_hold_result(node, &result);
        else
            node_send_sentence(node, result.route, result.id, result.status,
                               (struct wire_sentence){result.text, result.trouble},
                               shard_placement_leader_node(placement));
    }
}

static void run_group(struct node_core *node, struct node_replica *replica)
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

static void mark_if_sums_differ(struct node_core *node, struct node_replica *replica)
{
    if (replica->service != NULL &&
        shard_sums_have_mismatch(shard_machine_sums(shard_service_machine(replica->service))))
        node_mark_damaged(node, replica->group);
}

static void trim(const struct node_core *node, struct node_replica *replica)
{
    size_t keep_max = NODE_BUFFERS_KEPT_SIZE / node->replica_count;
    shard_group_trim(replica->consensus, keep_max);
    if (replica->service != NULL)
        shard_service_trim(replica->service, keep_max);
}

static void step(struct node_core *node, struct node_replica *replica)
{
    bool may_rest = node_serves(node) && node->replica_count > node->config.restless_groups_max;
    if (may_rest != replica->groups->may_rest)
        node_tell_replica(node, replica,
                          (struct consensus_event){.type = CONSENSUS_REST, .u.may_rest = may_rest});
    replica->groups->may_rest = may_rest;
    uint32_t stretch_ms = shard_stretch_ms(&node->stretch, node->now_ms);
    if (stretch_ms != replica->groups->stretch_ms)
        node_tell_replica(
            node, replica,
            (struct consensus_event){.type = CONSENSUS_STRETCH, .u.stretch_ms = stretch_ms});
    replica->groups->stretch_ms = stretch_ms;
    /* Without a tick, not even the only voter of a group elects itself. */
    if (!replica->is_stopped && node_runs_group(node, replica->group))
        node_tell_replica(node, replica, (struct consensus_event){.type = CONSENSUS_TICK});
    node_replica_runs(replica);
    replica->groups->ran_ms = node->now_ms;
    for (int round = 0; round < NODE_ROUNDS_MAX; round++) {
        lead(node, replica);
        run_group(node, replica);
        if (replica->service == NULL || !shard_service_has_work(replica->service))
            break;
    }
    mark_if_sums_differ(node, replica);
    if (shard_group_trouble(replica->consensus) == TORC_OK) {
        trim(node, replica);
        return;
    }
    lead(node, replica); /* Gives up what is pending. */
    node_set_trouble(node, replica, WIRE_TROUBLE_ENTRY_UNREADABLE);
}

static void take_access(struct node_core *node, const struct shard_placement *placement)
{
    const struct access_record *record = shard_placement_access(placement);
    if (record->version <= node->access.record.version)
        return;
    node_take_access(node, record);
    if (shard_placement_leader_node(placement) == node->config.id)
        node_announce_access(node);
}

static bool follows_nobody(const struct node_replica *replica)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    return info.role == CONSENSUS_FOLLOWER && info.leader == 0;
}

uint64_t node_replica_serving_ms(const struct node_core *node, const struct node_replica *replica)
{
    return node->now_ms - replica->groups->unserving_ms;
}

bool node_replica_is_at_rest(const struct node_replica *replica)
{
    return !replica->dirty && shard_group_is_idle(replica->consensus) && follows_nobody(replica);
}

/* Without ticks a leader would never step down, and a follower would name its leader for ever. So the replica
 * starts anew, as soon as it loses nothing by that. */
static void bring_to_rest(struct node_core *node, struct node_replica *replica)
{
    bool may_work = replica->state == NODE_REPLICA_RUNNING && !replica->trouble_stays;
    bool is_idle = shard_group_is_idle(replica->consensus);
    if (may_work && is_idle && !follows_nobody(replica))
        node_restart_replica(node, replica, 0 /* no further entry is decided */);
    replica->groups->rests = true;
    replica->groups->rests_until_ms =
        may_work && !is_idle ? node->now_ms + STOPPED_RETRY_MS : BASE_NEVER;
}

void node_run_replica(struct node_core *node, struct node_replica *replica,
                      struct consensus_info *ret_info)
{
    step(node, replica);
    if (replica->placement != NULL) {
        send_placement_results(node, replica->placement);
        take_access(node, replica->placement);
        const struct cluster_map *map = shard_placement_map(replica->placement);
        if (map->version > node->map.version)
            node_take_map(node, map);
    }
    replica->groups->rests = false;
    if (replica->is_stopped)
        bring_to_rest(node, replica);
    shard_group_info(replica->consensus, ret_info);
    shard_group_note_holdup(replica->consensus, ret_info, node->now_ms);
    if (!ret_info->serving)
        replica->groups->unserving_ms = node->now_ms;
    if (replica->is_stopped || !ret_info->resting ||
        (replica->service != NULL && shard_service_awaits_rows(replica->service)))
        return;
    replica->groups->rests_until_ms = node_replica_wake_at(node, replica);
    replica->groups->rests = true;
}

uint64_t node_replica_wake_at(const struct node_core *node, const struct node_replica *replica)
{
    if (replica->consensus == NULL || replica->state == NODE_REPLICA_ENDED)
        return BASE_NEVER;
    if (replica->dirty)
        return node->now_ms;
    /* The timers of consensus would be due all the time. The replay takes as many turns as it needs. */
    if (!node_runs_group(node, replica->group))
        return shard_group_is_idle(replica->consensus) || replica->trouble_stays
                   ? BASE_NEVER
                   : replica->groups->ran_ms + REPLAY_INTERVAL_MS;
    if (replica->groups->rests)
        return replica->groups->rests_until_ms;
    uint64_t wake_at = shard_group_wake_at(replica->consensus);
    if (replica->service == NULL)
        return wake_at;
    uint64_t expiry_at = shard_service_wake_at(replica->service, &node->clocks, node->now_ms);
    return base_earlier(expiry_at, wake_at);
}

/* ---- Another state ---- */

static void close_state(struct node_core *node, struct node_replica *replica)
{
    if (replica->placement != NULL)
        send_placement_results(node, replica->placement);
    node_send_collected(node); /* Answers to clients need the state. */
    shard_service_free(replica->service);
    shard_placement_free(replica->placement);
    replica->service = NULL;
    replica->placement = NULL;
    node_replica_enter(replica, NODE_REPLICA_INSTALLING);
}

bool node_give_up_state(struct node_core *node, struct node_replica *replica)
{
    struct consensus_event event = {.type = CONSENSUS_INSTALL, .now_ms = node->now_ms};
    if (shard_group_step(replica->consensus, &event) != TORC_OK)
        return false;
    step(node, replica); /* Answers what an earlier leadership has left. */
    close_state(node, replica);
    node_wake_replica(replica);
    return true;
}

void node_take_installed_state(struct node_core *node, struct node_replica *replica,
                               const struct snapshot_start *start)
{
    if (open_state(node, replica) != TORC_OK) {
        node_set_trouble(node, replica, WIRE_TROUBLE_SNAPSHOT_UNREADABLE);
        return;
    }
    node_tell_replica(
        node, replica,
        (struct consensus_event){
            .type = CONSENSUS_INSTALLED,
            .u.installed = {start->state.slot, start->state.barrier, &start->members}});
    node_trim_replica(node, replica, start->state.slot);
    node_replica_enter(replica, NODE_REPLICA_RUNNING);
}

/* Makes a group from the rows in the store, and from the entries that the replica's old group has above them. */
static enum torc_status renew_group(struct node_core *node, const struct node_replica *replica,
                                    uint64_t decided, struct shard_group **ret_group)
{
    struct consensus_info info;
    struct consensus_members members;
    shard_group_info(replica->consensus, &info);
    struct consensus_boot boot = {.generation = info.generation,
                                  .decided = decided,
                                  .compacted = info.compacted,
                                  .round_min = info.round_max,
                                  .stands_at_once = true};
    enum torc_status status = read_start(node, replica, &boot, &members);
    if (status != TORC_OK)
        return status;
    uint64_t last = decided != 0 ? decided : info.last;
    size_t size = (last > boot.applied ? last - boot.applied : 1) * sizeof(struct consensus_entry);
    struct consensus_entry *entries = base_alloc(node->allocator, size);
    for (uint64_t slot = boot.applied + 1; slot <= last; slot++) {
        const struct consensus_entry *entry = shard_group_entry_at(replica->consensus, slot);
        if (entry != NULL)
            entries[boot.entry_count++] = *entry;
    }
    boot.entries = entries;
    struct shard_group_config config = group_config(node, replica, &members);
    status = boot.installing ? TORC_DAMAGED
                             : shard_group_new(&config, &boot, node->kv, node->allocator,
                                               node->now_ms, ret_group);
    base_free(node->allocator, entries, size);
    return status;
}

/* The new group gets no tick before it is the only voter, and the tool has waited for all leases. */
void node_restart_replica(struct node_core *node, struct node_replica *replica, uint64_t decided)
{
    struct shard_group *group = NULL;
    TORC_ASSERT(replica->is_stopped && shard_group_is_idle(replica->consensus));
    enum torc_status status = renew_group(node, replica, decided, &group);
    shard_group_end(replica->consensus);
    lead(node, replica); /* Finds that consensus has ended, and answers what is pending. */
    if (replica->state == NODE_REPLICA_RUNNING)
        close_state(node, replica);
    if (status == TORC_OK) {
        shard_group_free(replica->consensus);
        replica->consensus = group;
        *replica->groups = (struct node_replica_groups){0};
        status = open_state(node, replica);
    }
    if (status == TORC_OK) {
        node_replica_enter(replica, NODE_REPLICA_RUNNING);
    } else {
        shard_group_end(replica->consensus);
        node_set_trouble(node, replica, WIRE_TROUBLE_STATE_UNREADABLE);
    }
    node_wake_replica(replica);
}

/* ---- The end ---- */

void node_end_replica(struct node_groups *groups, struct node_replica *replica)
{
    struct consensus_info info;
    node_replica_enter(replica, NODE_REPLICA_ENDED);
    if (replica->consensus == NULL)
        return;
    /* A successor has the same node and incarnation, so only rounds tell generations apart. */
    shard_group_info(replica->consensus, &info);
    if (info.generation.round > groups->round_min)
        groups->round_min = info.generation.round;
    shard_group_end(replica->consensus);
    lead(groups->node, replica); /* Finds that consensus has ended, and answers what is pending. */
}
