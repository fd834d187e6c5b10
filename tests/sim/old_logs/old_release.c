/*
 * Lets the present cores stand in for an old release, so that the product needs no code that writes old logs.
 *
 * The map has an old level, so shards apply their entries by the rules of that level. The wrappers here
 * (tests/sim/planted/wrap.h) open the gates, and keep nodes from proposing what the level does not have.
 * None of them may change how an entry is applied: the present release replays the same entries without them.
 */
#include "lib/base/version.h"
#include "router/courier/map.h"
#include "shard/machine/machine.h"
#include "shard/machine/state/counts.h"
#include "shard/machine/state/empty_ranges.h"
#include "shard/machine/state/first_count.h"
#include "shard/node/core/core.h"
#include "shard/txn/coordinator.h"
#include "tests/sim/planted/wrap.h"
#include "tests/sim/sim.h"

/* A process has one run at a time. */
static bool is_old;
static const struct sim *run;

void old_logs_set_release(struct sim *sim, enum sim_release release)
{
    sim->old_logs.release = release;
    run = sim;
    is_old = release != SIM_PRESENT_RELEASE;
}

/* ---- The gates are open ---- */

WRAP(node_serves);
bool wrapped_node_serves(const struct node_core *node)
{
    return is_old ? node->map.version > 0 : real_node_serves(node);
}

WRAP(node_awaits_upgrade);
bool wrapped_node_awaits_upgrade(const struct node_core *node)
{
    return !is_old && real_node_awaits_upgrade(node);
}

WRAP(node_runs_group);
bool wrapped_node_runs_group(const struct node_core *node, uint32_t group)
{
    return is_old || real_node_runs_group(node, group);
}

WRAP(node_gates_pass);
bool wrapped_node_gates_pass(const struct node_core *node, enum wire_type type)
{
    return is_old || real_node_gates_pass(node, type);
}

/* Routers then take the cluster for one that is served. The clients keep to its real level (jobs/jobs.c). */
WRAP(router_map_read);
enum torc_status wrapped_router_map_read(const struct base_allocator *allocator,
                                         const Torc__Wire__Map *message,
                                         const struct wire_id *cluster,
                                         const struct router_map *known,
                                         struct router_map **ret_map)
{
    enum torc_status status = real_router_map_read(allocator, message, cluster, known, ret_map);
    if (status == TORC_OK && is_old)
        (*ret_map)->feature_level = TORC_LEVEL_SERVED;
    return status;
}

/* ---- Leaders see no migration that their level does not have ---- */

WRAP(shard_counts_are_filled);
bool wrapped_shard_counts_are_filled(const struct shard_machine *machine)
{
    return is_old || real_shard_counts_are_filled(machine);
}

/* Old leaders went by their node's map. That may lag behind the level of an earlier leader's entries. */
static bool map_lacks_guards(const struct shard_machine *machine)
{
    for (const struct sim_host *host = run->hosts; host < run->hosts + SIM_NODES_MAX; host++) {
        for (uint32_t group = 1; host->node != NULL && group <= run->group_last; group++) {
            if (shard_node_machine(host->node, group) == machine)
                return shard_node_map(host->node)->feature_level < CLUSTER_LEVEL_GUARDS;
        }
    }
    return false;
}

WRAP(shard_first_count_is_settled);
bool wrapped_shard_first_count_is_settled(const struct shard_machine *machine)
{
    if (real_shard_first_count_is_settled(machine))
        return true;
    if (!is_old)
        return false;
    struct shard_machine_info info;
    shard_machine_info(machine, &info);
    return info.level < CLUSTER_LEVEL_GUARDS || map_lacks_guards(machine);
}

/* This caller must know the truth, or it would take a shard without sums for empty. */
WRAP(shard_empty_ranges_note);
void wrapped_shard_empty_ranges_note(struct shard_machine *machine)
{
    if (real_shard_first_count_is_settled(machine))
        real_shard_empty_ranges_note(machine);
}

/* ---- Old forms of what nodes propose ---- */

WRAP(txn_coordinator_begin);
enum torc_status wrapped_txn_coordinator_begin(struct txn_coordinator *coordinator,
                                               const struct txn_begin *begin)
{
    struct txn_begin old = *begin;
    /* TXN_DECIDE. */
    old.own_part_last &= !is_old || run->old_logs.first_level >= CLUSTER_LEVEL_DATABASES;
    return real_txn_coordinator_begin(coordinator, &old);
}

WRAP(node_place);
void wrapped_node_place(struct node_core *node, uint32_t to, const Torc__Wire__Place *place)
{
    if (!is_old || node->map.feature_level >= CLUSTER_LEVEL_MEMBERS ||
        place->change_case != TORC__WIRE__PLACE__CHANGE_MARK_ALL_USED) {
        real_node_place(node, to, place);
        return;
    }
    for (size_t i = 0; i < place->mark_all_used->n_marks; i++) {
        Torc__Wire__Place one = TORC__WIRE__PLACE__INIT;
        one.change_case = TORC__WIRE__PLACE__CHANGE_MARK_USED;
        one.mark_used = place->mark_all_used->marks[i];
        one.id = one.mark_used->replica;
        real_node_place(node, to, &one);
    }
}
