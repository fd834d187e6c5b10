/*
 * The operator moves vnodes, adds groups and removes them while everything else goes on: vnodes go
 * to other groups, back again before the first move has ended, or stay after all; moves are paused
 * and continue. The groups' leaders do the rest. In some runs the operator leaves the moves to
 * automatic balancing after a while.
 *
 * All of it is drawn from a random generator of its own (sim->moves.prng).
 */
#include "lib/base/assert.h"
#include "ring/token.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    MOVES_RETRY_US = 500000,
    COLLECTIONS_HASTE = 8, /* Pages must change while their vnode is being copied. */
    BALANCER_SEEDS = 5,    /* One run in so many has automatic balancing. */
    BALANCER_RUN_US_MIN = 25000000,
};

const struct cluster_map *moves_map(const struct sim *sim)
{
    const struct cluster_map *newest = NULL;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        const struct sim_host *host = &sim->hosts[i];
        if (host->node == NULL || host->identity != SIM_GENUINE)
            continue;
        const struct cluster_map *map = shard_node_map(host->node);
        if (map->version > (newest == NULL ? 0 : newest->version))
            newest = map;
    }
    return newest;
}

static uint64_t draw(struct sim *sim, uint64_t min, uint64_t max)
{
    return base_prng_range(&sim->moves.prng, min, max);
}

static void continue_after(struct sim *sim, uint64_t us)
{
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + us, .type = SIM_MOVES});
}

void moves_begin(struct sim *sim)
{
    if (!sim_has(sim, SIM_FAULT_moves))
        return;
    sim->moves.prng = base_prng_seeded(sim->options.seed ^ UINT64_C(0x6F726465727300));
    sim->moves.disturbed = (uint32_t)draw(sim, 50, draw(sim, 0, 3) == 0 ? 100 : 500);
    continue_after(sim, 1);
}

/* ---- Vnodes ---- */

struct orders {
    uint32_t vnodes[SIM_VNODES_MAX], targets[SIM_VNODES_MAX];
    size_t count;
};

static void add_order(struct orders *orders, uint32_t vnode, uint32_t target)
{
    orders->vnodes[orders->count] = vnode;
    orders->targets[orders->count++] = target;
}

/* Returns a group that is not about to be removed. */
static uint32_t choose_group(struct sim *sim, const struct cluster_map *map)
{
    uint32_t at = (uint32_t)draw(sim, 1, map->group_count - 1);
    if (map->groups[at].id == sim->moves.removed_group && map->group_count > 2)
        at = at == 1 ? 2 : at - 1;
    return map->groups[at].id;
}

static void send_orders(struct sim *sim, struct orders *orders)
{
    if (orders->count == 0)
        return;
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    change.vnodes = orders->vnodes;
    change.targets = orders->targets;
    change.n_vnodes = change.n_targets = orders->count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &change;
    sim_trace(sim, "targets", SIM_TOOL, orders->count, orders->vnodes[0], orders->targets[0]);
    map_change(sim, &place);
}

void moves_order(struct sim *sim, uint32_t vnode, uint32_t target)
{
    struct orders orders = {.count = 0};
    add_order(&orders, vnode, target);
    send_orders(sim, &orders);
}

/* Usually returns a vnode that holds a key, since there are fewer keys than vnodes. */
static uint32_t choose_vnode(struct sim *sim)
{
    uint32_t vnode = (uint32_t)draw(sim, 0, (1u << sim->options.vnode_bits) - 1);
    const char *name = sim->keys[draw(sim, 0, sim->key_count - 1)].name;
    if (draw(sim, 0, 3) == 0)
        return vnode;
    return ring_vnode(ring_token(base_bytes_text(name), sim->options.vnode_bits),
                      sim->options.vnode_bits);
}

/* Orders some moving vnodes to stay with their owner. */
static void cancel_orders(struct sim *sim, const struct cluster_map *map, struct orders *orders)
{
    for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++) {
        if (map->targets[vnode] != map->owners[vnode] && draw(sim, 0, 1) == 0)
            add_order(orders, vnode, map->owners[vnode]);
    }
}

static void set_targets(struct sim *sim, const struct cluster_map *map)
{
    struct orders orders = {.count = 0};
    uint32_t vnodes = 1u << map->vnode_bits;
    uint64_t kind = draw(sim, 0, 9);
    if (kind < 2) {
        cancel_orders(sim, map, &orders);
    } else if (kind < 7) {
        uint32_t group = choose_group(sim, map);
        add_order(&orders, choose_vnode(sim), group);
    } else {
        uint32_t all_to = kind == 9 ? choose_group(sim, map) : 0;
        for (uint32_t vnode = 0; vnode < vnodes; vnode++) {
            if (draw(sim, 0, 3) == 0)
                add_order(&orders, vnode, all_to != 0 ? all_to : choose_group(sim, map));
        }
    }
    send_orders(sim, &orders);
}

static void pause(struct sim *sim, bool paused)
{
    Torc__Wire__MoveSettings change = TORC__WIRE__MOVE_SETTINGS__INIT;
    change.paused = paused;
    change.bytes_max = sim->healed || draw(sim, 0, 3) > 0 ? 0 : draw(sim, 1000, 1000000);
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &change;
    sim->coverage->moves_paused += paused;
    sim_trace(sim, paused ? "moves pause" : "moves go on", SIM_TOOL, 0, 0, 0);
    map_change(sim, &place);
}

/* ---- Groups ---- */

void moves_note_group(struct sim *sim, const struct sim_host *host)
{
    const struct cluster_map *map = shard_node_map(host->node);
    if (map->version <= sim->groups_version || host->identity != SIM_GENUINE)
        return;
    sim->groups_version = map->version;
    for (uint32_t i = 0; i < map->group_count; i++)
        sim->groups[map->groups[i].id] = map->groups[i];
    const struct cluster_map_group *newest = &map->groups[map->group_count - 1];
    if (newest->id <= sim->group_last)
        return;
    TORC_ASSERT(newest->id == sim->group_last + 1 && newest->id < SIM_GROUPS_MAX);
    sim->group_last = newest->id;
    ledger_add_group(sim, newest->id);
    sim->coverage->groups_added++;
    sim_trace(sim, "new group", host->index, newest->id, 0, 0);
}

static void add_group(struct sim *sim, const struct cluster_map *map)
{
    uint32_t nodes[SIM_NODES_MAX];
    Torc__Wire__AddGroup change = TORC__WIRE__ADD_GROUP__INIT;
    if (map->next_group >= SIM_PLAIN_GROUPS_MAX)
        return; /* Also after a recovery, whose ids are too large for the simulator's tables. */
    if (sim->options.narrowing.lost_disks)
        return; /* The order may arrive late, and two of its nodes may be lost by then. */
    for (uint32_t i = 0; i < sim->options.replicas; i++)
        nodes[i] = map->nodes[(map->next_group + i) % map->node_count].id;
    change.id = map->next_group;
    /* The change names a protocol only if that is not the default. */
    uint32_t consensus = map_consensus(sim, change.id);
    change.consensus = consensus == map->groups[0].consensus ? 0 : consensus;
    change.nodes = nodes;
    change.n_nodes = sim->options.replicas;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &change;
    sim_trace(sim, "add group", SIM_TOOL, change.id, 0, 0);
    map_change(sim, &place);
}

/* Returns true if the map names the group as the owner or target of a vnode. */
static bool is_in_map(const struct cluster_map *map, uint32_t group)
{
    for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++) {
        if (map->owners[vnode] == group || map->targets[vnode] == group)
            return true;
    }
    return false;
}

/* Works like `torc-admin shard remove`: first moves the group's vnodes away, then asks for its
 * removal. The group itself confirms that it owns nothing. */
static void remove_group(struct sim *sim, const struct cluster_map *map)
{
    uint32_t group = sim->moves.removed_group;
    if (cluster_map_find_group(map, group) == NULL) {
        sim->coverage->groups_removed++;
        sim->coverage->orderers_removed += group < map->groups[1].id;
        sim->moves.removed_group = 0;
        return;
    }
    if (is_in_map(map, group)) {
        struct orders orders = {.count = 0};
        for (uint32_t vnode = 0; vnode < 1u << map->vnode_bits; vnode++) {
            if (map->targets[vnode] == group)
                add_order(&orders, vnode, choose_group(sim, map));
        }
        send_orders(sim, &orders);
        return;
    }
    if (map->feature_level < CLUSTER_LEVEL_CLOSES)
        return; /* No release has removed a group without closing it. */
    Torc__Wire__RemoveGroup change = TORC__WIRE__REMOVE_GROUP__INIT;
    change.id = group;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP;
    place.remove_group = &change;
    sim_trace(sim, "remove group", SIM_TOOL, group, 0, 0);
    map_change(sim, &place);
}

/* ---- Automatic balancing ---- */

static bool has_balancer(const struct sim *sim, const struct cluster_map *map)
{
    return map != NULL && sim->options.seed % BALANCER_SEEDS == 1;
}

/* The balancer may move replicas too, which the checkers expect only in runs with repairs. The runs have too
 * few bytes for any other measure than vnodes. */
static void steer_balancer(struct sim *sim, const struct cluster_map *map)
{
    bool may_order = repairs_are_wanted(sim) || sim->options.replicas == sim->options.nodes;
    Torc__Wire__AutoBalance settings = TORC__WIRE__AUTO_BALANCE__INIT;
    Torc__Wire__BalanceChoice choice = TORC__WIRE__BALANCE_CHOICE__INIT;
    Torc__Wire__SetTargets targets = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    settings.mode = sim->healed ? CLUSTER_AUTO_OFF
                    : may_order ? CLUSTER_AUTO_ON
                                : CLUSTER_AUTO_RECOMMEND;
    settings.after_ms = 1000;
    if (settings.mode == map->balancing.automatic.mode)
        return;
    if (map->balancing.is_chosen) {
        place.change_case = TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE;
        place.set_auto_balance = &settings;
    } else {
        choice.by = CLUSTER_BY_VNODES;
        targets.choice = &choice;
        place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
        place.set_targets = &targets;
    }
    sim_trace(sim, "balancer", SIM_TOOL, settings.mode, 0, 0);
    map_change(sim, &place);
}

/* The balancer yields to the operator, who therefore stops early in a run that is long enough for an order. */
static bool leaves_moves_to_balancer(const struct sim *sim, const struct cluster_map *map)
{
    return has_balancer(sim, map) && sim->options.chaos_us >= BALANCER_RUN_US_MIN &&
           sim->now_us > sim->options.chaos_us / 3 && !map->moves.paused &&
           sim->moves.removed_group == 0;
}

/* ---- Changes at random times ---- */

static void change_map(struct sim *sim, const struct cluster_map *map)
{
    uint64_t kind = draw(sim, 0, 19);
    bool removes_orderer = sim->options.narrowing.rounds && sim->options.seed % 2 == 0;
    if (map->group_count == 2 || kind == 0)
        add_group(sim, map);
    else if (removes_orderer && sim->moves.removed_group == 0 && map->group_count > 3)
        sim->moves.removed_group = map->groups[1].id;
    else if (kind == 1 && sim->moves.removed_group == 0 && map->group_count > 3)
        sim->moves.removed_group = map->groups[draw(sim, 1, map->group_count - 1)].id;
    else if (kind < 4 || (map->moves.paused && kind < 9))
        pause(sim, !map->moves.paused);
    else if (sim->moves.removed_group != 0 && kind < 14)
        remove_group(sim, map);
    else
        set_targets(sim, map);
}

void moves_order_any(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    if (map != NULL)
        set_targets(sim, map);
}

void moves_continue(struct sim *sim)
{
    const struct cluster_map *map = moves_map(sim);
    if (has_balancer(sim, map))
        steer_balancer(sim, map);
    if (sim->healed) {
        /* Pending orders are still carried out. */
        if (map != NULL && (map->moves.paused || map->moves.bytes_max != 0))
            pause(sim, false);
        continue_after(sim, MOVES_RETRY_US);
        return;
    }
    if (map != NULL && !sim->options.narrowing.orders && !leaves_moves_to_balancer(sim, map))
        change_map(sim, map);
    uint64_t most_us = draw(sim, 0, 3) == 0 ? 200000 : 5000000;
    if (sim->options.narrowing.collections || sim->options.narrowing.rounds)
        most_us /= COLLECTIONS_HASTE;
    continue_after(sim, draw(sim, 1, recover_is_wanted(sim) ? most_us / RECOVER_HASTE : most_us));
}
