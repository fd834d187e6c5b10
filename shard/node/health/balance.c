/*
 * Evens the leaders out over the nodes (docs/understand/balancing.md#leaders).
 *
 * The map gives each shard a preferred leader, and so each node a share. A node that leads more than its
 * share hands a shard over to that shard's preferred leader. A preferred leader never hands its shard on
 * for this reason, so the hand-overs end.
 *
 * A shard with a wanted leader in the map belongs to no share. It always goes to that leader, and stays there.
 */
#include "lib/base/hash.h"
#include "ring/plan/nodes/leaders.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/health/health_int.h"

enum {
    BALANCE_INTERVAL_MS = 1000,
    CALM_MS = 30000, /* Longer than the pause between two nodes of a rolling restart. */
    /* A leadership counts only after this time, in which `torc-admin leader transfer` has pinned it. */
    YOUNG_MS = 15000,
    /* A node hands one shard over each second, and one more for so many that it leads too many. */
    EXCESS_FOR_ANOTHER = 32,
};

/* ---- Calm ---- */

static bool is_troubled(const struct node_health *health, const struct node_peer *peer)
{
    const struct node_peer_health *state = node_peer_health(health, peer);
    return peer->shares_group &&
           (health->node->now_ms - peer->reached_ms >= BALANCE_INTERVAL_MS || state->room.full ||
            health->node->now_ms < state->progress.slowness.peer_slow_until_ms);
}

static bool members_change(const struct cluster_map *map)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (cluster_repair_is_under_way(map, &map->groups[g]))
            return true;
    }
    return false;
}

/* The shares assume that every node can lead. So nothing is balanced while one cannot. */
static bool is_calm(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_balance *balance = &health->balance;
    bool has_trouble = health->progress.is_slow || health->room.full || members_change(&node->map);
    uint64_t starts = 0;
    for (size_t i = 0; i < node->peer_count; i++) {
        has_trouble |= is_troubled(health, &node->peers[i]);
        starts += node->peers[i].shares_group ? node->peers[i].incarnation : 0;
    }
    if (has_trouble || starts != balance->starts)
        balance->troubled_ms = node->now_ms;
    balance->starts = starts;
    return node->now_ms - balance->troubled_ms >= CALM_MS;
}

/* ---- Preferred leaders ---- */

/* Every moved vnode makes a new map, but only these parts of it change the preferred leaders. */
static uint64_t places_hash(const struct cluster_map *map)
{
    uint64_t hash = 1;
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            const struct cluster_map_replica *replica = &map->groups[g].replicas[i];
            const struct cluster_map_node *node = cluster_map_find_node(map, replica->node);
            const uint64_t words[] = {hash, replica->id, node->state, map->groups[g].wanted_leader,
                                      cluster_leaders_are_wanted_on(map, node)};
            hash = base_hash(base_bytes_of(words, sizeof(words)));
        }
    }
    return hash;
}

void node_balance_fini(struct node_health *health)
{
    base_array_free(health->node->allocator, health->balance.preferred, &health->balance.capacity,
                    sizeof(*health->balance.preferred));
}

static void preferred_update(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_balance *balance = &health->balance;
    uint64_t hash = places_hash(&node->map);
    if (hash == balance->places_hash)
        return;
    balance->places_hash = hash;
    balance->preferred = base_array_reserve(node->allocator, balance->preferred, &balance->capacity,
                                            node->map.group_count, sizeof(*balance->preferred));
    cluster_leaders_prefer(node->allocator, &node->map, balance->preferred);
}

/* ---- Leaderships here ---- */

static void note_leaderships(struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        struct consensus_info info = {.serving = false};
        if (replica->state == NODE_REPLICA_RUNNING)
            shard_group_info(replica->consensus, &info);
        struct node_replica_health *state = node_replica_health(node, replica);
        uint64_t round = info.serving ? info.generation.round : 0;
        if (round != state->led_round)
            state->settled_ms = node->now_ms + YOUNG_MS;
        state->led_round = round;
    }
}

/* Returns the replica here if it has led the group for a while. Otherwise NULL. */
static struct node_replica *settled_leader(const struct node_core *node, uint32_t group)
{
    struct node_replica *replica = node_find_replica(node, group);
    return replica != NULL && replica->health->led_round != 0 &&
                   node->now_ms >= replica->health->settled_ms
               ? replica
               : NULL;
}

static bool is_pinned(const struct node_replica *replica)
{
    return replica->health->pinned_round == replica->health->led_round;
}

void node_balance_pin(struct node_core *node, const Torc__Wire__TransferLeaders *transfer)
{
    for (size_t i = 0; transfer->unpins && i < node->replica_count; i++)
        node_replica_health(node, node->replicas[i])->pinned_round = 0;
    for (size_t i = 0; i < transfer->n_pins; i++) {
        struct consensus_info info;
        if (node_replica_info(node, transfer->pins[i], &info) && info.role == CONSENSUS_LEADER)
            node_replica_health(node, node_find_replica(node, transfer->pins[i]))->pinned_round =
                info.generation.round;
    }
}

/* Returns by how many shards this node leads more than its share. Pinned ones are on top of it. */
static uint32_t excess_of(const struct node_health *health)
{
    const struct node_core *node = health->node;
    uint32_t share = 0, led = 0;
    for (uint32_t g = 1; g < node->map.group_count; g++) {
        if (cluster_leaders_wanted(&node->map, &node->map.groups[g]) != 0)
            continue;
        const struct node_replica *replica = settled_leader(node, node->map.groups[g].id);
        bool is_own = health->balance.preferred[g] == node->config.id;
        share += is_own;
        led += replica != NULL && (is_own || !is_pinned(replica));
    }
    return led > share ? led - share : 0;
}

/* Returns the number of shards that this node leads, and should hand to their wanted leaders. */
static uint32_t count_unwanted(const struct node_core *node)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g < node->map.group_count; g++) {
        uint32_t wanted = cluster_leaders_wanted(&node->map, &node->map.groups[g]);
        if (wanted == 0 || wanted == node->config.id)
            continue;
        const struct node_replica *replica = settled_leader(node, node->map.groups[g].id);
        count += replica != NULL && !is_pinned(replica);
    }
    return count;
}

/* ---- Hand-overs ---- */

/* A balance can wait. So its target must catch up before the leader would give the handover up. */
static bool has_caught_up(const struct node_core *node, const struct node_replica *replica,
                          uint32_t on_node)
{
    return node_lag_on(replica, on_node).catch_up_ms < node->config.timing.election_timeout_ms;
}

/* A new leader would begin the copies of moving vnodes again. Sets an item for each group of the map. */
static void find_copying(const struct cluster_map *map, bool ret_copies[CLUSTER_GROUPS_MAX])
{
    for (uint32_t v = 0; !map->moves.paused && v < UINT32_C(1) << map->vnode_bits; v++) {
        if (map->targets[v] == map->owners[v])
            continue;
        const struct cluster_map_group *ends[] = {cluster_map_find_group(map, map->owners[v]),
                                                  cluster_map_find_group(map, map->targets[v])};
        for (size_t i = 0; i < 2; i++) {
            if (ends[i] != NULL)
                ret_copies[ends[i] - map->groups] = true;
        }
    }
}

/* Hands over some of the `due` shards, among those with a wanted leader or those without one. */
static void hand_over(struct node_health *health, uint32_t due, bool to_wanted)
{
    struct node_core *node = health->node;
    const char *why =
        to_wanted ? "the map wants that node to lead" : "this node leads more than its share";
    bool copies[CLUSTER_GROUPS_MAX] = {false};
    uint32_t count = 1 + due / EXCESS_FOR_ANOTHER;
    find_copying(&node->map, copies);
    for (uint32_t g = 1; g < node->map.group_count && count > 0; g++) {
        struct node_replica *replica = settled_leader(node, node->map.groups[g].id);
        uint32_t to = health->balance.preferred[g];
        if (replica == NULL || to == 0 || to == node->config.id || is_pinned(replica) ||
            (cluster_leaders_wanted(&node->map, &node->map.groups[g]) != 0) != to_wanted ||
            copies[g] || !has_caught_up(node, replica, to) ||
            node_hand_over_to(node, replica, to, why) != TORC_OK)
            continue;
        /* The shard takes no writes during a try. If this one fails, the next one is far off. */
        replica->health->settled_ms = node->now_ms + CALM_MS;
        count--;
    }
}

void node_balance_turn(struct node_health *health)
{
    struct node_core *node = health->node;
    if (!node->config.leader_balance || node->now_ms < health->balance.at_ms)
        return;
    if (health->balance.at_ms == 0)
        health->balance.troubled_ms = node->now_ms;
    health->balance.at_ms = node_next_tick(node, BALANCE_INTERVAL_MS);
    note_leaderships(node);
    if (!is_calm(health))
        return;
    preferred_update(health);
    uint32_t unwanted = count_unwanted(node), excess = excess_of(health);
    if (unwanted > 0)
        hand_over(health, unwanted, true /* to_wanted */);
    if (excess > 0)
        hand_over(health, excess, false /* to_wanted */);
}
