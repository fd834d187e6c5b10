/*
 * The operator adds, drains and replaces nodes and replicas, while nodes stay away for long, die for
 * good, and crash at the steps of all that.
 *
 * The cluster begins with three of five nodes. One node may leave and one may be lost, so three are
 * always left. With --lost-disks two may be lost, so no living node leaves.
 */
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { RETRY_US = 500000, PAUSE_US_MAX = 3000000, AWAY_US_MAX = 9000000, CRASH_PER_MILLE = 40 };

bool repairs_are_wanted(const struct sim *sim)
{
    return sim_has(sim, SIM_FAULT_repairs) && sim->options.nodes == SIM_NODES_MAX &&
           sim->options.replicas == 3;
}

uint32_t repairs_first_nodes(const struct sim *sim)
{
    if (sim->options.narrowing.orders)
        return resize_first_nodes(sim);
    if (recover_is_wanted(sim)) /* With more nodes, only some groups lose their majority. */
        return sim->options.replicas + (uint32_t)(sim->options.seed / 5 % 3);
    return repairs_are_wanted(sim) ? sim->options.replicas : sim->options.nodes;
}

bool repairs_may_leave(const struct sim *sim, const struct sim_host *host)
{
    if (sim->options.narrowing.lost_disks)
        return host->lost;
    return repairs_are_wanted(sim) && host->index == sim->options.seed % sim->options.nodes;
}

/* ---- The operator ---- */

void repairs_add_node(struct sim *sim, struct sim_host *host, uint32_t replaces)
{
    Torc__Wire__Node node = TORC__WIRE__NODE__INIT;
    Torc__Wire__AddNode add = TORC__WIRE__ADD_NODE__INIT;
    add.replaces = replaces;
    node.id = host->id;
    node.storage = (ProtobufCBinaryData){WIRE_ID_SIZE, host->superblock.storage_id};
    node.address = sim->addresses[host->index];
    struct cluster_map_node labels = {0};
    zones_label(sim, node.id - 1, labels.host, labels.zone);
    node.host = labels.host;
    node.zone = labels.zone;
    add.node = &node;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE;
    place.add_node = &add;
    sim->coverage->node_replacements += add.replaces != 0;
    sim_trace(sim, "add node", SIM_TOOL, node.id, add.replaces, 0);
    map_change(sim, &place);
}

/* Adds a node that the cluster has not had, in place of a lost one if there is one. */
static void add_node(struct sim *sim, const struct cluster_map *map)
{
    struct sim_host *added = NULL;
    uint32_t replaces = 0;
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (host->lost && cluster_map_find_node(map, host->id) != NULL && sim_chance(sim, 700))
            replaces = host->id;
        if (host->node == NULL || host->identity != SIM_GENUINE ||
            cluster_map_had_node(map, host->id))
            continue;
        added = host;
    }
    /* Half of the runs with a recovery keep their new nodes for the time after the loss. */
    bool keeps = recover_is_wanted(sim) && sim->recovery.lost_us == 0 && sim->options.seed % 2 == 0;
    if (added != NULL && !keeps)
        repairs_add_node(sim, added, replaces);
}

void repairs_set_state(struct sim *sim, uint32_t node, enum cluster_node_state state)
{
    Torc__Wire__SetNodeState set = TORC__WIRE__SET_NODE_STATE__INIT;
    set.node = node;
    set.state = state;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE;
    place.set_node_state = &set;
    sim_trace(sim, "node state", SIM_TOOL, set.node, set.state, 0);
    map_change(sim, &place);
}

static void set_any_state(struct sim *sim)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (repairs_may_leave(sim, host))
            repairs_set_state(
                sim, host->id,
                (enum cluster_node_state)sim_draw(sim, CLUSTER_NODE_ACTIVE, CLUSTER_NODE_REMOVED));
    }
}

void repairs_replace(struct sim *sim, uint32_t group, uint64_t replica, uint32_t node)
{
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = &replica;
    replace.nodes = &node;
    replace.n_replicas = replace.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    check_spread_excuse(sim, replica); /* As with --force. */
    sim_trace(sim, "replace replica", SIM_TOOL, group, replica, node);
    map_change(sim, &place);
}

static void replace_replica(struct sim *sim, const struct cluster_map *map)
{
    const struct cluster_map_group *group = &map->groups[sim_draw(sim, 0, map->group_count - 1)];
    struct cluster_map_replica old = group->replicas[sim_draw(sim, 0, group->replica_count - 1)];
    uint32_t node = map->nodes[sim_draw(sim, 0, map->node_count - 1)].id;
    const struct cluster_map_replica *there = cluster_map_replica_on(group, node);
    if (there != NULL && there->fate == CLUSTER_STAYS)
        old = *there;
    /* A rebuild in place gives up a copy first, so it counts as the loss of one. */
    if (old.node == node &&
        (messages_are_planned(sim) || !faults_may_forget(sim, &sim->hosts[node - 1])))
        return;
    if (old.node == node)
        sim->lost_disks.rebuilt[node - 1][group->id] = old.id;
    repairs_replace(sim, group->id, old.id, node);
}

/* A backup makes a node hold its state, and dies. */
static void hold_node(struct sim *sim)
{
    Torc__Wire__Backup hold = TORC__WIRE__BACKUP__INIT;
    hold.cut = sim->now_us;
    hold.step = TORC__WIRE__BACKUP__STEP__HOLD;
    if (sim->now_us >= sim->quiet_until_us)
        map_tool_send(sim, fault_any_host(sim)->index, WIRE_TYPE_BACKUP, &hold.base);
}

static bool may_crash(struct sim *sim, const struct sim_host *host)
{
    return sim->born && !sim->healed && sim->now_us >= sim->quiet_until_us &&
           !messages_are_planned(sim) && fault_is_crashable(sim, host) &&
           !fault_is_guarded(sim, host);
}

/* Stops a node for good, or for long enough that the logs go on without it. */
static void stop_node(struct sim *sim, bool for_good)
{
    struct sim_host *host = fault_any_host(sim);
    if (!may_crash(sim, host) || (for_good && !faults_may_forget(sim, host)))
        return;
    host_crash(sim, host, false /* power */);
    host->lost = for_good;
    fault_start_in(sim, host, sim_draw(sim, PAUSE_US_MAX, AWAY_US_MAX));
}

void repairs_continue(struct sim *sim)
{
    if (sim->options.narrowing.orders)
        resize_continue(sim);
    if (!repairs_are_wanted(sim) || sim->options.narrowing.orders)
        return;
    const struct cluster_map *map = moves_map(sim);
    if (map != NULL) {
        uint64_t kind = sim->healed ? 0 : sim_draw(sim, 0, 19);
        if (kind < 4)
            add_node(sim, map);
        else if (kind < 6)
            set_any_state(sim);
        else if (kind < 9)
            stop_node(sim, kind == 6);
        else if (kind == 9)
            hold_node(sim);
        else
            replace_replica(sim, map);
        sim_happened(sim, SIM_FAULT_repairs);
        if (zones_are_wanted(sim) &&
            moves_map(sim) != NULL) /* The node with `map` may have stopped. */
            zones_continue(sim, moves_map(sim));
    }
    uint64_t pause_us = sim->healed
                            ? RETRY_US
                            : sim_draw(sim, 1, sim_chance(sim, 300) ? RETRY_US / 5 : PAUSE_US_MAX);
    if (recover_is_ahead(sim))
        pause_us = 1 + pause_us / RECOVER_HASTE;
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + pause_us, .type = SIM_REPAIRS});
}

/* ---- Crashes at each step ---- */

enum step {
    STEP_NONE = 0,
    STEP_ORDERED,
    STEP_PROPOSED,
    STEP_LEARNING,
    STEP_SWAPPING,
    STEP_PROMOTED,
    STEP_REMOVED
};

/* Returns how far a change has come, as this replica sees it. */
static enum step step_of(const struct sim *sim, const struct sim_host *host, uint32_t g,
                         const struct consensus_info *info)
{
    const struct cluster_map_group *group = &sim->groups[g];
    const struct consensus_members *members = shard_node_members(host->node, g);
    enum step step = STEP_NONE;
    if (info->changing)
        return STEP_PROPOSED;
    if (consensus_members_are_joint(members))
        return STEP_SWAPPING;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct consensus_member *member =
            consensus_members_find(members, group->replicas[i].id);
        if (group->replicas[i].fate != CLUSTER_STAYS)
            step = member == NULL ? STEP_REMOVED : STEP_PROMOTED;
        else if (member == NULL || !member->voter)
            return member == NULL ? STEP_ORDERED : STEP_LEARNING;
    }
    return step;
}

bool repairs_note_steps(struct sim *sim, struct sim_host *host)
{
    bool has_stepped = false;
    /* A small log or a corrupt entry causes snapshots without any repair. */
    bool may_install = repairs_are_wanted(sim) || sim->options.small_log_size != 0 ||
                       sim->options.partial.kind == PARTIAL_REPAIR;
    for (uint32_t g = 0; g <= sim->group_last; g++)
        may_install |= sim->ledger->groups[g].unreadable != 0;
    for (uint32_t g = 0; g <= sim->group_last && may_install && host->identity == SIM_GENUINE;
         g++) {
        struct consensus_info info = {0};
        enum step step = shard_node_replica_info(host->node, g, &info)
                             ? step_of(sim, host, g, &info)
                             : STEP_NONE;
        enum snapshot_stage stage =
            info.installing ? shard_node_install_stage(host->node, g) : SNAPSHOT_NO_STAGE;
        if (info.role != 0 && ledger_follows(sim, g)) {
            check_rounds(sim, host, g, &info);
            check_snapshot_hides_log(sim, host, g, &info);
        }
        if (stage != host->stages[g])
            check_snapshot_stage(sim, host, g, stage);
        has_stepped |= stage != host->stages[g] || (step != host->steps[g] && sim_chance(sim, 300));
        sim->coverage->resting_turns += info.resting;
        host->stages[g] = stage;
        host->steps[g] = step;
    }
    return has_stepped && repairs_are_wanted(sim);
}

void repairs_crash_at_step(struct sim *sim, struct sim_host *host)
{
    if (sim->options.narrowing.orders && resize_disturb_swap(sim, host))
        return;
    struct sim_host *victim = sim_chance(sim, 700) ? host : fault_some_host(sim);
    bool marks = false; /* This stage outlasts a turn only if the store is busy, which is rare. */
    for (uint32_t g = 0; g <= sim->group_last; g++)
        marks |= host->stages[g] == SNAPSHOT_MARKING;
    if (sim_chance(sim, marks ? 700 : CRASH_PER_MILLE) && may_crash(sim, victim))
        (void)fault_crash(sim, victim, sim_has(sim, SIM_FAULT_power) && sim_chance(sim, 500));
}

void repairs_note_death(struct sim *sim, struct sim_host *host)
{
    check_snapshot_last_turn(sim, host);
    struct sim_coverage *rows = sim->coverage;
    uint64_t *const by_step[][2] = {
        [STEP_ORDERED] = {&rows->member_died_ordered, &rows->leader_died_ordered},
        [STEP_PROPOSED] = {&rows->member_died_proposed, &rows->leader_died_proposed},
        [STEP_LEARNING] = {&rows->member_died_learning, &rows->leader_died_learning},
        [STEP_SWAPPING] = {&rows->member_died_swapping, &rows->leader_died_swapping},
        [STEP_PROMOTED] = {&rows->member_died_promoted, &rows->leader_died_promoted},
        [STEP_REMOVED] = {&rows->member_died_removed, &rows->leader_died_removed}};
    uint64_t *const by_stage[][2] = {
        [SNAPSHOT_MARKING] = {&rows->member_died_marking, &rows->leader_died_marking},
        [SNAPSHOT_CLEARING] = {&rows->member_died_clearing, &rows->leader_died_clearing},
        [SNAPSHOT_RECEIVING] = {&rows->member_died_pulling, &rows->leader_died_pulling},
        [SNAPSHOT_FLUSHING] = {&rows->member_died_flushing, &rows->leader_died_flushing}};
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        bool leads = sim->leaders[g] == host->id;
        if (host->steps[g] != STEP_NONE)
            ++*by_step[host->steps[g]][leads];
        for (const struct sim_host *other = sim->hosts; other < sim->hosts + sim->options.nodes;
             other++) {
            if (other->stages[g] != SNAPSHOT_NO_STAGE && (other == host || leads))
                ++*by_stage[other->stages[g]][other != host];
        }
        host->own_rounds[g] = 0;
        host->steps[g] = STEP_NONE;
        host->stages[g] = SNAPSHOT_NO_STAGE;
    }
}
