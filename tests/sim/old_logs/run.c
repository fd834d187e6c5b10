/* The time before the raise: the old release serves, all nodes stop, and the present release starts. */
#include "lib/base/version.h"
#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    OLD_US_MIN = 1000000,
    OLD_US_MAX = 12000000,
    STEP_US = 1000,
    BUSY_MOMENT_US_MAX = 3000000, /* So long the stop waits for work that it could interrupt. */
    WAITING_US_MAX = 3000000,     /* From the stop to `upgrade`. */
    LEFT_OUT_US_MAX = 10000000,
    RAISE_US_MAX = 20000000,
};

/* Half of the levels are next to one at which a migration or a rule of the shards begins. */
static uint32_t draw_level(struct sim *sim, uint32_t least)
{
    static const uint32_t thresholds[] = {
        CLUSTER_LEVEL_MOVES, CLUSTER_LEVEL_GUARDS,  CLUSTER_LEVEL_PIECES,  CLUSTER_LEVEL_STEADY,
        CLUSTER_LEVEL_SPEED, CLUSTER_LEVEL_BALANCE, CLUSTER_LEVEL_HISTORY, CLUSTER_LEVEL_COSTS};
    uint32_t level = thresholds[sim_draw(sim, 0, sizeof(thresholds) / sizeof(thresholds[0]) - 1)];
    level -= (uint32_t)sim_draw(sim, 0, 1);
    if (level >= least && level < TORC_LEVEL_SERVED && sim_chance(sim, 500))
        return level;
    return (uint32_t)sim_draw(sim, least, TORC_LEVEL_SERVED - 1);
}

void old_logs_draw(struct sim *sim)
{
    struct sim_old_logs *old = &sim->old_logs;
    const struct sim_narrowing *narrowing = &sim->options.narrowing;
    if (narrowing->old_logs) {
        uint32_t least =
            narrowing->consensus == SIM_RAFT ? CLUSTER_LEVEL_PROTOCOLS : CLUSTER_LEVEL_FIRST;
        if (narrowing->collections)
            least = CLUSTER_LEVEL_COLLECTIONS;
        old->first_level = old->last_level = draw_level(sim, least);
        if (sim_chance(sim, 400))
            old->last_level = draw_level(sim, old->first_level);
    }
    old->level = narrowing->old_logs ? old->first_level : TORC_LEVEL_MAX;
    old_logs_set_release(sim, narrowing->old_logs ? SIM_OLD_RELEASE : SIM_PRESENT_RELEASE);
}

/* ---- The stop ---- */

static bool has_prepared_transaction(const struct sim *sim)
{
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        struct shard_machine_info info;
        for (uint32_t g = 1; host->node != NULL && g <= sim->group_last; g++) {
            if (shard_node_machine_info(host->node, g, &info) && info.txn_prepared > 0)
                return true;
        }
    }
    return false;
}

static bool has_move(const struct sim *sim)
{
    struct sim_move move;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++) {
            if (check_moves_find(sim, g, vnode, &move))
                return true;
        }
    }
    return false;
}

/* A node that is finding out that its disk is an old copy must not be stopped (sim->guard). */
static bool may_stop(const struct sim *sim)
{
    return sim->now_us > sim->quiet_until_us && sim->now_us > sim->guard.until_us;
}

/* Few moments have a prepared transaction or a move, so most stops wait for one. */
static void await_stop(struct sim *sim)
{
    bool wants_move = sim_has(sim, SIM_FAULT_moves) && sim_chance(sim, 600);
    uint64_t until_us = sim->now_us + (sim_chance(sim, 800) ? BUSY_MOMENT_US_MAX : 0);
    if (wants_move)
        moves_order_any(sim);
    while (!may_stop(sim) || (sim->now_us < until_us &&
                              !(wants_move ? has_move(sim) : has_prepared_transaction(sim))))
        sim_run_until(sim, sim->now_us + STEP_US);
}

/* The nodes end under load, at once or one by one. So they stop at different slots, and amid rounds of consensus. */
static void stop_nodes(struct sim *sim)
{
    static const uint64_t gaps_us[] = {0, 2000, 20000, 200000};
    uint64_t gap_us = gaps_us[sim_draw(sim, 0, 3)], first = sim_draw(sim, 1, sim->options.nodes);
    bool had_transaction = false;
    old_logs_set_release(sim, SIM_OLD_RELEASE_STOPS);
    sim->quiet_until_us = sim->now_us + sim->options.nodes * gap_us + 1;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        struct sim_host *host = &sim->hosts[(first + i) % sim->options.nodes];
        sim_run_until(sim, sim->now_us + sim_draw(sim, 0, gap_us));
        if (host->node == NULL)
            continue;
        had_transaction = has_prepared_transaction(sim);
        host_crash(sim, host, sim_has(sim, SIM_FAULT_power) && sim_chance(sim, 500));
    }
    sim->coverage->old_transactions_prepared += had_transaction;
    sim->coverage->old_moves_under_way += has_move(sim);
}

static void count_logs(struct sim *sim)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        const struct ledger_group *group = &sim->ledger->groups[g];
        for (uint32_t i = 0; i < sim->options.nodes; i++) {
            const struct ledger_replica *replica = &group->replicas[i];
            sim->coverage->old_replicas_behind +=
                replica->has_begun && replica->last < group->decided;
            sim->coverage->old_tails_undecided +=
                replica->last > group->decided && group->slots[replica->last].synced[i] != 0;
        }
    }
}

/* ---- The present release ---- */

/* A router that the operator forgets to stop keeps its old map, and goes on sending requests. */
static void start_present_release(struct sim *sim)
{
    struct sim_old_logs *old = &sim->old_logs;
    old_logs_set_release(sim, SIM_PRESENT_RELEASE);
    old->stopped_us = sim->now_us;
    old->awaits_raise = true;
    old->left_out = sim_chance(sim, 300) ? (uint32_t)sim_draw(sim, 1, sim->options.nodes) : 0;
    sim_trace(sim, "present release", SIM_EVERYWHERE, old->first_level, old->last_level,
              old->left_out);
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++)
        fault_start_in(sim, host,
                       host->id == old->left_out ? sim_draw(sim, WAITING_US_MAX, LEFT_OUT_US_MAX)
                                                 : fault_while_us(sim));
    for (uint32_t i = 0; i < sim->options.routers; i++) {
        if (sim_chance(sim, 600))
            sim_router_kill(sim, &sim->routers[i]);
    }
}

void old_logs_run(struct sim *sim)
{
    struct sim_old_logs *old = &sim->old_logs;
    uint64_t old_us = sim_draw(sim, OLD_US_MIN, OLD_US_MAX);
    if (old->last_level > old->first_level)
        upgrade_begin_in(sim, sim_draw(sim, 0, old_us), old->last_level);
    sim_run_until(sim, sim->now_us + old_us);
    await_stop(sim);
    upgrade_give_up(sim);
    stop_nodes(sim);
    count_logs(sim);
    start_present_release(sim);
    upgrade_begin_in(sim, sim_draw(sim, 0, WAITING_US_MAX), TORC_LEVEL_MAX);
    /* The rest of the run should have a cluster that serves, but the faults may prevent that until they end. */
    while (old->awaits_raise && sim->now_us < old->stopped_us + RAISE_US_MAX)
        sim_run_until(sim, sim->now_us + STEP_US);
}
