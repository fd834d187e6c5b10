/*
 * A cluster must serve while a link or a disk stays faulty. The cluster gets SETTLE_US after the fault begins, and again
 * after the fault ends. At all other times these checkers judge whatever the fault spares:
 *
 *   served    No request fails or waits longer than PAUSE_US_MAX, and moves end. A key that is locked in doubt excuses that.
 *   prompt    No client spends much of its time in slow requests.
 *   flapping  Each group changes its leader only a few times. This checker has a bound for the time of settling too.
 */
#include "tests/sim/partial/run.h"

#include "tests/sim/operator.h"
#include "tests/sim/partial/canaries.h"
#include "tests/sim/sim.h"

enum {
    SECOND_US = 1000000,
    STEP_US = 20000,
    CALM_US = 3000000,
    REPAIRED_US = 5000000,
    REPAIRED_US_MAX = 60000000,   /* The checker `verdict` fails earlier if a problem stays. */
    MOVE_PAUSE_US_MAX = 10000000, /* Leaders are balanced only between moves. */

    /* A stalled connection ends after 5 s, and a request that was sent just before then has another 5 s. */
    SETTLE_US = 10000000,
    PAUSE_US_MAX = 3000000,
    MOVE_US_MAX = 10000000,
    SLOW_PERCENT_MAX = 20,
    /* An election, a hand-over if the winner has the fault too, and one to spare. */
    SETTLING_CHANGES_MAX = 3,
    /* When the mark of a faulty node expires, a group may go back to that node once, and leave it again. */
    SETTLED_CHANGES_MAX = 2,
};

struct phase {
    const char *name;
    bool has_fault, is_settled;
    uint64_t from_us;
    uint64_t failures_before; /* The usual clients had so many at from_us. */
    uint32_t changes[SIM_GROUPS_MAX];
};

struct run {
    struct sim *sim;
    struct phase phase;
    uint64_t rounds[SIM_GROUPS_MAX]; /* The newest generation that has served. */
    uint32_t leaders[SIM_GROUPS_MAX];
    struct {
        uint32_t vnode, target; /* Target 0: no move is under way. */
        uint64_t ordered_us, next_us;
    } move;
    uint64_t second_wait_us, longest_wait_us; /* Only canaries that the fault spares count. */
};

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static const char *fault_name(const struct run *run)
{
    return partial_plan_name(&run->sim->options.partial);
}

/* ---- Requests ---- */

static bool is_spared(const struct run *run, const struct canary *canary)
{
    const struct sim *sim = run->sim;
    if (!run->phase.has_fault)
        return true;
    if (canary->kind >= CANARY_TRACKING &&
        !partial_fault_spares(sim, 1 - canary->router, canary->groups[0]))
        return false;
    return partial_fault_spares(sim, canary->router, canary->groups[0]) &&
           partial_fault_spares(sim, canary->router, canary->groups[1]) &&
           !canary_is_held_up(run->sim, canary);
}

static bool must_serve_all(const struct run *run)
{
    enum partial_kind kind = run->sim->options.partial.kind;
    return run->phase.is_settled &&
           (!run->phase.has_fault || kind < PARTIAL_MINORITY || kind == PARTIAL_REPAIR);
}

static uint64_t usual_failures(const struct sim *sim)
{
    return sim->coverage->nothing_done + sim->coverage->unknown;
}

static void check_served(struct run *run)
{
    struct sim *sim = run->sim;
    const struct phase *phase = &run->phase;
    for (uint32_t i = 0; i < sim->canaries->count; i++) {
        const struct canary *canary = &sim->canaries->list[i];
        /* It must wait for the first command of its pipeline, but it must not fail with that. */
        if (phase->is_settled && canary->second_failed_us > phase->from_us &&
            partial_fault_spares(sim, canary->router, canary->groups[1]) &&
            !canary_is_held_up(sim, canary))
            sim_miss(sim, "served", "%s, phase %s: the second SET of %s gets -%s", fault_name(run),
                     phase->name, canary->name, canary->error);
        if (!is_spared(run, canary))
            continue;
        run->second_wait_us =
            greater(run->second_wait_us, canary_wait_us(sim, canary, 0 /* from_us */));
        if (phase->is_settled && canary->failed_us > phase->from_us)
            sim_miss(sim, "served", "%s, phase %s: %s gets -%s", fault_name(run), phase->name,
                     canary->name, canary->error);
        if (phase->is_settled && canary_wait_us(sim, canary, phase->from_us) > PAUSE_US_MAX)
            sim_miss(sim, "served", "%s, phase %s: %s has waited since %llu us", fault_name(run),
                     phase->name, canary->name, (unsigned long long)canary->waits_since_us);
    }
    if (must_serve_all(run) && usual_failures(sim) > phase->failures_before)
        sim_miss(sim, "served", "%s, phase %s: a request of the usual clients times out",
                 fault_name(run), phase->name);
}

/* A lossy link that still carries all messages may stay in use, although its retransmissions are slow. */
static void check_prompt(const struct run *run)
{
    struct sim *sim = run->sim;
    for (uint32_t i = 0; i < sim->canaries->count && sim->options.partial.kind != PARTIAL_LOSS;
         i++) {
        const struct canary *canary = &sim->canaries->list[i];
        uint64_t percent = 100 * canary->slow_us / (sim->now_us - run->phase.from_us);
        if (is_spared(run, canary) && percent > SLOW_PERCENT_MAX)
            sim_miss(sim, "prompt", "%s: %s spends %u %% of its time in slow requests",
                     fault_name(run), canary->name, (unsigned)percent);
    }
}

/* ---- Moves ---- */

static void move_step(struct run *run)
{
    struct sim *sim = run->sim;
    const struct cluster_map *map = moves_map(sim);
    if (map->owners[run->move.vnode] == run->move.target) {
        run->move.target = 0;
        run->move.next_us = sim->now_us + sim_draw(sim, 0, MOVE_PAUSE_US_MAX);
    }
    if (sim->now_us < run->move.next_us)
        return;
    if (run->move.target == 0) {
        run->move.vnode = (uint32_t)sim_draw(sim, CANARY_VNODES, (1u << map->vnode_bits) - 1);
        run->move.target =
            1 + (map->owners[run->move.vnode] + (uint32_t)sim_draw(sim, 0, sim->group_last - 2)) %
                    sim->group_last;
        run->move.ordered_us = sim->now_us;
    }
    /* Group 0 refuses an order while its leader changes, so the operator repeats it, as torc-admin does. */
    if (map->targets[run->move.vnode] != run->move.target)
        moves_order(sim, run->move.vnode, run->move.target);
    run->move.next_us = sim->now_us + SECOND_US / 2;
    if (must_serve_all(run) &&
        sim->now_us > greater(run->move.ordered_us, run->phase.from_us) + MOVE_US_MAX)
        sim_miss(sim, "served",
                 "%s, phase %s: vnode %u has not moved from group %u to group %u since %llu us",
                 fault_name(run), run->phase.name, run->move.vnode, map->owners[run->move.vnode],
                 run->move.target, (unsigned long long)run->move.ordered_us);
}

/* ---- Leaders ---- */

/* A deposed leader may not know its successor yet, so only a newer generation counts as a change. */
static void check_leader(struct run *run, uint32_t group)
{
    struct sim *sim = run->sim;
    struct phase *phase = &run->phase;
    const struct sim_host *host = &sim->hosts[sim->leaders[group] - 1];
    struct consensus_info info;
    if (!shard_node_replica_info(host->node, group, &info) || !info.serving ||
        info.generation.round <= run->rounds[group])
        return;
    run->rounds[group] = info.generation.round;
    run->leaders[group] = host->id;
    if (++phase->changes[group] > (phase->is_settled ? SETTLED_CHANGES_MAX : SETTLING_CHANGES_MAX))
        sim_miss(sim, "flapping", "%s, phase %s: group %u has had %u new leaders", fault_name(run),
                 phase->name, group, phase->changes[group]);
}

/* ---- The run ---- */

static void print_second(const struct run *run)
{
    const struct sim *sim = run->sim;
    printf("%4u s %-9s wait_ms=%-6u leaders=", (unsigned)(sim->now_us / SECOND_US), run->phase.name,
           (unsigned)(run->second_wait_us / 1000));
    for (uint32_t g = 0; g <= sim->group_last; g++)
        printf("%u%c", run->leaders[g], g < sim->group_last ? '/' : ' ');
    puts(sim->verdict.problem != NULL ? sim->verdict.problem : "healthy");
}

static void step(struct run *run)
{
    struct sim *sim = run->sim;
    canaries_step(sim);
    if (sim->options.partial.has_moves)
        move_step(run);
    if (sim->options.partial.kind == PARTIAL_REPAIR && run->phase.has_fault)
        partial_repair_step(sim, run->phase.is_settled);
    bool ends_second = (sim->now_us + STEP_US) % SECOND_US < STEP_US;
    if (ends_second)
        partial_verdict_check(sim, STEP_US);
    else
        sim_run_until(sim, sim->now_us + STEP_US);
    check_served(run);
    for (uint32_t g = 0; g <= sim->group_last; g++)
        check_leader(run, g);
    if (run->phase.has_fault)
        run->longest_wait_us = greater(run->longest_wait_us, run->second_wait_us);
    if (!ends_second)
        return;
    if (sim->is_alone)
        print_second(run);
    run->second_wait_us = 0;
}

static void run_phase(struct run *run, struct phase phase, uint64_t us)
{
    struct sim *sim = run->sim;
    run->phase = phase;
    run->phase.from_us = sim->now_us;
    run->phase.failures_before = usual_failures(sim);
    for (uint32_t i = 0; i < sim->canaries->count; i++)
        sim->canaries->list[i].slow_us = 0;
    while (sim->now_us < run->phase.from_us + us)
        step(run);
}

void partial_run(struct sim *sim)
{
    struct run run = {.sim = sim};
    if (sim->options.chaos_us <= SETTLE_US)
        sim_fail(sim, "setup", "the fault must last longer than %d s", SETTLE_US / SECOND_US);
    sim_run_until(sim, sim->now_us + SECOND_US); /* The routers find the leaders. */
    canaries_begin(sim);
    run_phase(&run, (struct phase){.name = "calm", .is_settled = true},
              CALM_US + sim_draw(sim, 0, SECOND_US));
    partial_fault_begin(sim);
    if (sim->is_alone)
        printf("the victim is node %u, and the other node is %u\n", sim->partial.victim + 1,
               sim->partial.other + 1);
    run_phase(&run, (struct phase){.name = "onset", .has_fault = true}, SETTLE_US);
    run_phase(&run, (struct phase){.name = "fault", .has_fault = true, .is_settled = true},
              sim->options.chaos_us - SETTLE_US);
    check_prompt(&run);
    if (sim->is_alone)
        printf("%s: the longest pause is %u ms\n", fault_name(&run),
               (unsigned)(run.longest_wait_us / 1000));
    partial_fault_end(sim);
    run_phase(&run, (struct phase){.name = "repair"}, SETTLE_US);
    run_phase(&run, (struct phase){.name = "repaired", .is_settled = true}, REPAIRED_US);
    while (sim->verdict.problem != NULL && sim->now_us < sim->partial.until_us + REPAIRED_US_MAX)
        step(&run);
    canaries_end(sim);
    sim_run_until(sim, sim->now_us + SECOND_US); /* The usual clients notice the restarts. */
}
