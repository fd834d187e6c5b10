/*
 * Answers the questions of the driver and of tests about a node. Nothing here changes the node.
 */
#include "ring/balancer/moves.h"
#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/vnodes/vnodes.h"
#include "lib/monitor/pacing.h"
#include "shard/node/node_int.h"

bool shard_node_disk_is_full(const struct shard_node *node)
{
    return node_room(node->health)->full;
}

bool shard_node_awaits_upgrade(const struct shard_node *node)
{
    return node_awaits_upgrade(&node->core);
}

const struct access_record *shard_node_access(const struct shard_node *node)
{
    return &node->core.access.record;
}

struct shard_pacing shard_node_pacing(const struct shard_node *node)
{
    return node->core.limits.pacing;
}

struct shard_speed shard_node_speed(const struct shard_node *node)
{
    return node_speed(node->health);
}

int64_t shard_node_clock_error_ms(const struct shard_node *node)
{
    return shard_clocks_error_ms(&node->core.clocks, node->core.config.id);
}

/* Only nodes that serve exchange pulses, and without those, silence means nothing. */
uint64_t shard_node_silence_ms(const struct shard_node *node, uint32_t peer)
{
    const struct node_core *core = &node->core;
    size_t at = BASE_LOWER_BOUND(i, core->peer_count, core->peers[i].id < peer);
    if (at == core->peer_count || core->peers[at].id != peer || !node_serves(core))
        return 0;
    return core->now_ms - core->peers[at].heard_ms;
}

bool shard_node_shares_group(const struct shard_node *node, uint32_t peer)
{
    const struct node_core *core = &node->core;
    size_t at = BASE_LOWER_BOUND(i, core->peer_count, core->peers[i].id < peer);
    return at < core->peer_count && core->peers[at].id == peer && core->peers[at].shares_group;
}

static bool is_degraded(const struct cluster_map_group *group, const struct node_replica *leader)
{
    const struct consensus_members *members = shard_group_members(leader->consensus);
    struct consensus_progress progress[CONSENSUS_MEMBERS_MAX];
    uint32_t wanted = 0, answering = 0;
    shard_group_progress(leader->consensus, progress);
    for (uint32_t i = 0; i < group->replica_count; i++)
        wanted += group->replicas[i].fate != CLUSTER_LEAVES;
    for (uint32_t i = 0; i < members->count; i++)
        answering |=
            (uint32_t)(progress[i].answers && !progress[i].installing &&
                       node_lag_on(leader, members->list[i].node).catch_up_ms < MONITOR_BEHIND_MS)
            << i;
    return consensus_members_tally(members, answering).present < wanted;
}

bool shard_node_replica_facts(const struct shard_node *node, uint32_t group,
                              struct shard_replica_facts *ret_facts)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    if (replica == NULL || replica->consensus == NULL)
        return false;
    *ret_facts =
        (struct shard_replica_facts){.hand_over_why = replica->hand_over_why,
                                     .hand_over_age_ms = node->core.now_ms - replica->hand_over_ms,
                                     .snapshots = node_snapshot_counts(replica)};
    shard_group_info(replica->consensus, &ret_facts->info);
    const struct cluster_map_group *wanted =
        ret_facts->info.serving ? cluster_map_find_group(&node->core.map, group) : NULL;
    ret_facts->is_degraded = wanted != NULL && is_degraded(wanted, replica);
    return true;
}

const struct shard_replacement_facts *shard_node_replacement_facts(const struct shard_node *node)
{
    return node_replacement_facts(node->repair);
}

const struct shard_balancer_facts *shard_node_balancer_facts(const struct shard_node *node)
{
    return node_balancer_facts(node->balancer);
}

const char *shard_node_address_of(const struct shard_node *node, const struct cluster_map_node *of)
{
    return node_address_of(&node->core, of);
}

uint64_t shard_node_addresses_version(const struct shard_node *node)
{
    return node->core.addresses.version;
}

bool shard_node_replica_info(const struct shard_node *node, uint32_t group,
                             struct consensus_info *ret_info)
{
    return node_replica_info(&node->core, group, ret_info);
}

enum snapshot_stage shard_node_install_stage(const struct shard_node *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    if (replica == NULL || node_rebuild(replica)->install == NULL)
        return SNAPSHOT_NO_STAGE;
    return snapshot_install_progress(node_rebuild(replica)->install)->stage;
}

bool shard_node_kept_copy(const struct shard_node *node, size_t i, struct shard_kept_copy *ret_copy)
{
    return node_kept_copy(&node->core, i, ret_copy);
}

bool shard_node_is_drained(const struct shard_node *node)
{
    for (size_t i = 0; i < node->core.replica_count; i++) {
        const struct node_replica *replica = node->core.replicas[i];
        if (replica->state != NODE_REPLICA_RUNNING)
            continue;
        struct consensus_info info;
        shard_group_info(replica->consensus, &info);
        if (info.transferring || node_stop_awaits(node->health, replica))
            return false;
    }
    return node_pubsub_is_drained(node->pubsub);
}

const struct cluster_map *shard_node_map(const struct shard_node *node)
{
    return &node->core.map;
}

const struct consensus_counters *shard_node_replica_counters(const struct shard_node *node,
                                                             uint32_t group)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    return replica == NULL || replica->consensus == NULL ? NULL
                                                         : shard_group_counters(replica->consensus);
}

const struct consensus_members *shard_node_members(const struct shard_node *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    return replica == NULL || replica->consensus == NULL ? NULL
                                                         : shard_group_members(replica->consensus);
}

const struct shard_machine *shard_node_machine(const struct shard_node *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    return replica == NULL || replica->service == NULL ? NULL
                                                       : shard_service_machine(replica->service);
}

bool shard_node_machine_info(const struct shard_node *node, uint32_t group,
                             struct shard_machine_info *ret_info)
{
    const struct shard_machine *machine = shard_node_machine(node, group);
    if (machine == NULL)
        return false;
    shard_machine_info(machine, ret_info);
    return true;
}

bool shard_node_lease_holds(const struct shard_node *node, uint32_t group, uint64_t now_ms)
{
    const struct node_replica *replica = node_find_replica(&node->core, group);
    return replica != NULL && replica->state == NODE_REPLICA_RUNNING &&
           shard_group_lease_holds(replica->consensus, now_ms);
}

bool shard_node_takes_bulk(const struct shard_node *node)
{
    const struct cluster_map *map = &node->core.map;
    for (uint32_t g = 1; g < map->group_count && !shard_node_disk_is_full(node); g++) {
        const struct cluster_map_replica *here =
            cluster_map_replica_on(&map->groups[g], node->core.config.id);
        if (here != NULL && !here->voter)
            return true;
    }
    bool are_automatic = balancer_moves_are_automatic(map);
    uint64_t limit = are_automatic ? balancer_moves_bytes_max(map) : map->moves.bytes_max;
    bool has_budget = move_pace_rate(limit, (struct move_load){0}) != 0;
    bool waits = are_automatic && balancer_moves_wait_ms(map, node->core.wall_ms) > 0;
    if (map->moves.paused || waits || has_budget || shard_node_disk_is_full(node))
        return false;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        if (map->targets[v] != map->owners[v] &&
            node_find_replica(&node->core, map->targets[v]) != NULL)
            return true;
    }
    return false;
}

bool shard_node_keeps_row(const struct shard_node *node, struct base_bytes state_key)
{
    uint32_t group;
    if (!shard_key_is_data(state_key, &group))
        return false;
    const struct node_replica *replica = node_find_replica(&node->core, group);
    uint64_t token;
    struct base_bytes key;
    if (replica == NULL || replica->service == NULL ||
        shard_key_data_read(state_key, &token, &key) != TORC_OK)
        return false;
    /* Rows of a vnode that is still arriving would push those that clients read out of the cache. */
    uint32_t vnode = ring_vnode(token, replica->birth.vnode_bits);
    return shard_vnode_at(shard_service_machine(replica->service), vnode)->state != MOVE_RECEIVING;
}

bool shard_node_is_held_up(const struct shard_node *node)
{
    for (size_t i = 0; i < node->core.replica_count; i++) {
        const struct node_replica *replica = node->core.replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING && replica->service != NULL && !replica->dirty &&
            shard_service_is_held_up(replica->service))
            return true;
    }
    return false;
}

bool shard_node_is_full(const struct shard_node *node)
{
    for (size_t i = 0; i < node->core.replica_count; i++) {
        const struct node_replica *replica = node->core.replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING &&
            shard_group_stall(replica->consensus) == TORC_FULL)
            return true;
    }
    return false;
}

bool shard_node_router(const struct shard_node *node, size_t i,
                       struct shard_router_facts *ret_facts)
{
    const struct node_router_table *table = node_routers_table(node->routers);
    if (i >= table->count)
        return false;
    const struct node_router *router = &table->list[i];
    *ret_facts =
        (struct shard_router_facts){.instance = router->instance,
                                    .state = node_router_state(router, node->core.now_ms),
                                    .silent_ms = node_router_silent_ms(router, node->core.now_ms),
                                    .has_reported = router->report != NULL,
                                    .id = router->id,
                                    .peer = router->peer};
    return true;
}

const struct shard_node_counters *shard_node_counters(const struct shard_node *node)
{
    return &node->core.counters;
}

void shard_node_check(const struct shard_node *node)
{
    for (size_t i = 0; i < node->core.replica_count; i++) {
        const struct node_replica *replica = node->core.replicas[i];
        TORC_ASSERT(i == 0 || node->core.replicas[i - 1]->group < replica->group);
        bool runs = replica->state == NODE_REPLICA_RUNNING,
             installs = replica->state == NODE_REPLICA_INSTALLING;
        TORC_ASSERT((replica->consensus != NULL) == (runs || installs));
        TORC_ASSERT((replica->service != NULL || replica->placement != NULL) == runs);
        TORC_ASSERT(node_rebuild(replica)->install == NULL || installs);
        if (replica->service != NULL && replica->consensus != NULL)
            shard_service_check(replica->service);
    }
}
