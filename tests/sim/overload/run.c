/*
 * Under any load the cluster must slow down and never stop (docs/understand/overload.md). These checkers say what
 * that means:
 *
 *   goodput   Under overload, 0.7 of the calm rate is acknowledged.
 *   rebound   So it is soon after a failover or a slowdown of the disks, and after the overload.
 *   unknown   No write ends with an unknown outcome, or few if a node has crashed or the disks have slowed down.
 *   debt      Level 0 stays within its bound on every node, and a slow follower stays within the log.
 *   reader    A light client's reads wait only briefly, ...
 *   deleter   ... and so do its deletes.
 *   copy      A move or a rebuild ends during the overload, and a rebuild needs one snapshot. A slow follower needs none.
 *
 * With --random-faults, these bounds do not hold while faults happen, and until the replicas have caught up. They hold
 * again afterwards, although the writers have never paused. A cluster that stays stuck after the faults fails `liveness`.
 */
#include "tests/sim/overload/run.h"

#include "tests/sim/checks.h"
#include "tests/sim/faults.h"
#include "tests/sim/ledger.h"
#include "tests/sim/operator.h"
#include "tests/sim/overload/load.h"

enum {
    SECOND_US = 1000000,
    CALM_WRITES =
        48, /* Under way in the calm. They keep a disk busy, and none comes near its timeout. */
    CALM_SECONDS = 3,
    SETTLE_SECONDS = 6, /* Longer than a request's timeout, so that a collapse has begun by then. */
    TROUBLE_SECONDS = 3,
    WAIT_SECONDS_MAX = 180,
    STUCK_SECONDS_MAX = 30,
    FOLLOWER_PERCENT = 60, /* Above the half down to which a leader follows. */

    RATE_PERCENT_MIN = 70,
    UNKNOWN_PER_MILLE_MAX = 5,
    READ_US_MAX = 250000,
    DELETE_US_MAX = 1000000,
    /* Every control needs some round trips to follow a sudden change, and the work under way has to pass first. */
    CHANGE_US_MAX = 4000000,
    CHANGE_UNKNOWN_MAX = 100,
};

struct run {
    struct sim *sim;
    struct load_offer offer;
    /* Writes per second: as measured in the calm, and what the volumes can keep up of that. */
    uint64_t brief_rate, calm_rate;
    bool is_changing; /* The load or the cluster has just changed. */
    bool has_faults;  /* Random faults happen, or a replica has not caught up since. */
    uint64_t acknowledged, unknown;
    struct cluster_map_replica follower; /* The replica of group 1 that is slow, or is rebuilt. */
    uint64_t rebuilt;                    /* Its id, once a rebuild is ordered. */
    uint32_t snapshots;                  /* That its node has begun to receive. */
    uint64_t snapshot_slot;
    uint32_t orders;
};

struct phase {
    const char *name;
    uint64_t seconds, files_most;
    uint64_t debt_before_us, debt_after_us; /* Both 0: only the seconds count. */
    struct load_counts counts;
};

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- Time passes ---- */

static void watch_nodes(struct run *run, struct phase *phase)
{
    struct sim *sim = run->sim;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        phase->files_most = greater(phase->files_most, volume_level0_files(&host->volume));
        if (host->id != run->follower.node)
            continue;
        run->snapshots += host->snapshot_slots[1] != run->snapshot_slot;
        run->snapshot_slot = host->snapshot_slots[1];
    }
}

static void print_second(const struct sim *sim, const char *name, const struct load_counts *counts)
{
    printf("%4u s %-9s acknowledged=%-4u nothing_done=%-4u unknown=%-4u waiting=%-5u read_ms=%-4u "
           "delete_ms=%-4u level0=",
           (unsigned)(sim->now_us / SECOND_US), name, (unsigned)counts->acknowledged,
           (unsigned)counts->nothing_done, (unsigned)counts->unknown, load_writes_under_way(sim),
           (unsigned)(counts->longest_us[LOAD_READER] / 1000),
           (unsigned)(counts->longest_us[LOAD_DELETER] / 1000));
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        printf("%u%c", (unsigned)volume_level0_files(&sim->hosts[i].volume),
               i + 1 < sim->options.nodes ? '/' : '\n');
}

/* In runs with a slow follower every node has every shard, so all logs get the same bytes. */
static void check_lag(const struct run *run)
{
    struct sim *sim = run->sim;
    uint64_t ahead = volume_durable_bytes(&sim->hosts[sim->leaders[1] - 1].volume, sim->now_us);
    uint64_t own = volume_durable_bytes(&sim->hosts[run->follower.node - 1].volume, sim->now_us);
    if (ahead > own + sim->options.small_log_size)
        sim_miss(sim, "debt", "the log of node %u is %u bytes behind", run->follower.node,
                 (unsigned)(ahead - own));
}

static void check_second(const struct run *run, const struct phase *phase,
                         const struct load_counts *counts)
{
    struct sim *sim = run->sim;
    unsigned read_us = (unsigned)counts->longest_us[LOAD_READER];
    unsigned delete_us = (unsigned)counts->longest_us[LOAD_DELETER];
    if (run->has_faults)
        return;
    if (phase->files_most >= STORE_INTAKE_FILES_MAX)
        sim_miss(sim, "debt", "level 0 has %u files", (unsigned)phase->files_most);
    /* After a snapshot or a new leader's repeats, the logs have got different bytes. */
    if (sim->options.overload.limit == OVERLOAD_FOLLOWER && run->rebuilt == 0 &&
        !sim->options.narrowing.random_faults)
        check_lag(run);
    if (run->snapshots > (run->rebuilt != 0 ? 1 : 0))
        sim_miss(sim, "copy", "node %u needs snapshot number %u", run->follower.node,
                 run->snapshots);
    if (read_us > (run->is_changing ? CHANGE_US_MAX : READ_US_MAX))
        sim_miss(sim, "reader", "a read waits %u us in phase %s", read_us, phase->name);
    if (delete_us > (run->is_changing ? CHANGE_US_MAX : DELETE_US_MAX))
        sim_miss(sim, "deleter", "a delete waits %u us in phase %s", delete_us, phase->name);
}

static void run_second(struct run *run, struct phase *phase)
{
    struct sim *sim = run->sim;
    for (uint32_t i = 0; i < SECOND_US / LOAD_STEP_US; i++) {
        load_step(sim, run->offer);
        sim_run_until(sim, sim->now_us + LOAD_STEP_US);
        watch_nodes(run, phase);
    }
    struct load_counts counts = load_take_counts(sim);
    if (sim->is_alone)
        print_second(sim, phase->name, &counts);
    run->acknowledged += counts.acknowledged;
    run->unknown += counts.unknown;
    check_second(run, phase, &counts);
    phase->seconds++;
    phase->counts.acknowledged += counts.acknowledged;
    for (enum load_role role = 0; role < LOAD_WRITER; role++)
        phase->counts.longest_us[role] =
            greater(phase->counts.longest_us[role], counts.longest_us[role]);
}

static struct phase run_phase(struct run *run, const char *name, uint64_t seconds)
{
    struct phase phase = {.name = name};
    while (phase.seconds < seconds)
        run_second(run, &phase);
    return phase;
}

/* Returns the bytes of the decided entries that the node has yet to apply. */
static uint64_t unapplied_size(const struct sim *sim, const struct sim_host *host)
{
    uint64_t size = 0;
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        if (cluster_map_replica_on(&sim->groups[g], host->id) == NULL)
            continue;
        for (uint64_t s = host->applied[g] + 1; s <= sim->ledger->groups[g].decided; s++) {
            const struct ledger_slot *slot = ledger_slot(sim->ledger, g, s);
            size +=
                ledger_proposal(sim->ledger, ledger_find_value(sim->ledger, slot, slot->decided))
                    ->size;
        }
    }
    return size;
}

/* A follower with full memtables applies nothing for seconds. The writes that wait for it are acknowledged, so their
 * compactions belong to the debt already. */
static uint64_t debt_us(const struct sim *sim)
{
    uint64_t most_us = 0;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        struct volume volume = host->volume;
        if (volume.config.amplification != 0)
            volume.unflushed_bytes += unapplied_size(sim, host);
        most_us = greater(most_us, volume_debt_us(&volume));
    }
    return most_us;
}

/* As in the calm, the time of a compaction counts for the phase whose writes have caused it. */
static void check_rate(const struct run *run, const struct phase *phase, uint64_t calm_rate,
                       const char *checker)
{
    uint64_t all_us = phase->seconds * SECOND_US + phase->debt_after_us;
    /* Paying off debt excuses at most half of the phase, since writers must not stop for it. */
    uint64_t least_us = phase->seconds * SECOND_US / 2;
    uint64_t own_us = greater(all_us, phase->debt_before_us + least_us) - phase->debt_before_us;
    unsigned percent =
        (unsigned)(100 * phase->counts.acknowledged * SECOND_US / own_us / calm_rate);
    if (run->sim->is_alone)
        printf("phase %s: %u %% of %u writes per second, unknown=%u read_ms=%u delete_ms=%u "
               "level0=%u debt_s=%u..%u\n",
               phase->name, percent, (unsigned)calm_rate, (unsigned)run->unknown,
               (unsigned)(phase->counts.longest_us[LOAD_READER] / 1000),
               (unsigned)(phase->counts.longest_us[LOAD_DELETER] / 1000),
               (unsigned)phase->files_most, (unsigned)(phase->debt_before_us / SECOND_US),
               (unsigned)(phase->debt_after_us / SECOND_US));
    if (percent < RATE_PERCENT_MIN)
        sim_miss(run->sim, checker, "phase %s has %u %% of the calm rate", phase->name, percent);
}

/* ---- The calm ---- */

static bool leads_data(const struct sim *sim, uint32_t node)
{
    for (uint32_t g = 1; g <= sim->group_last; g++) {
        if (sim->leaders[g] == node)
            return true;
    }
    return false;
}

/* Returns a replica of group 1, if possible on a node that leads no data group. */
static struct cluster_map_replica choose_follower(const struct sim *sim)
{
    const struct cluster_map_group *group = &sim->groups[1];
    struct cluster_map_replica chosen = group->replicas[0];
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (!leads_data(sim, group->replicas[i].node) || chosen.node == sim->leaders[1])
            chosen = group->replicas[i];
    }
    return chosen;
}

static void mount_volumes(struct sim *sim, uint32_t follower)
{
    const struct overload_plan *plan = &sim->options.overload;
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        uint64_t percent =
            plan->limit == OVERLOAD_FOLLOWER && host->id == follower ? FOLLOWER_PERCENT : 100;
        host->volume.config =
            (struct volume_config){.disk_rate = plan->volume.disk_rate * percent / 100,
                                   .compaction_rate = plan->volume.compaction_rate * percent / 100,
                                   .amplification = plan->volume.amplification};
    }
}

/* A short calm leaves work for later compactions. So its writes count for as long as the busiest volume
 * needs for them in all. A node with a slow disk, or with more shards than its peers, may have fallen behind meanwhile,
 * which it must not do for long. So the records that wait for its log count too, with the rows that they will write. */
static void measure_calm(struct run *run)
{
    struct sim *sim = run->sim;
    run->offer = (struct load_offer){.under_way = CALM_WRITES};
    struct phase calm = run_phase(run, "calm", CALM_SECONDS);
    uint64_t cost_us = calm.seconds * SECOND_US;
    const struct volume *leader = &sim->hosts[sim->leaders[1] - 1].volume;
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        uint64_t logged = host->volume.logged_bytes + disk_waiting_size(host);
        uint64_t written = logged * leader->written_bytes / greater(leader->logged_bytes, 1);
        cost_us = greater(cost_us, volume_cost_us(&host->volume.config, logged, written));
    }
    run->brief_rate = greater(calm.counts.acknowledged / calm.seconds, 1);
    run->calm_rate = greater(calm.counts.acknowledged * SECOND_US / cost_us, 1);
}

/* ---- Events during the overload ---- */

static void fail_over(struct run *run)
{
    struct sim *sim = run->sim;
    struct sim_host *leader = &sim->hosts[sim->leaders[1] - 1];
    host_crash(sim, leader, false /* power */);
    run_phase(run, "failover", TROUBLE_SECONDS);
    host_start(sim, leader);
}

static void slow_volumes(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->options.nodes; i++)
        sim->hosts[i].volume.slow_until_us = sim->now_us + (uint64_t)TROUBLE_SECONDS * SECOND_US;
}

static void slow_down(struct run *run)
{
    slow_volumes(run->sim);
    run_phase(run, "slowdown", TROUBLE_SECONDS);
}

/* Group 0 refuses an order while its leader changes, so the operator repeats it, as torc-admin does. */
static void await_order(struct run *run)
{
    if (++run->orders > SETTLE_SECONDS)
        sim_fail(run->sim, "liveness", "group 0 takes no order during the overload");
    run_phase(run, "order", 1);
}

static void order_rebuild(struct run *run)
{
    struct sim *sim = run->sim;
    run->rebuilt = run->follower.id;
    for (uint64_t next = moves_map(sim)->next_replica; moves_map(sim)->next_replica == next;) {
        repairs_replace(sim, 1 /* group */, run->rebuilt, run->follower.node);
        await_order(run);
    }
}

static void order_move(struct run *run)
{
    struct sim *sim = run->sim;
    while (moves_map(sim)->targets[0] != sim->group_last) {
        moves_order(sim, 0 /* vnode */, sim->group_last);
        await_order(run);
    }
}

static bool is_copying(const struct run *run)
{
    const struct cluster_map_group *group = &run->sim->groups[1];
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].id == run->rebuilt || !group->replicas[i].voter)
            return true;
    }
    return !check_moves_at_rest(run->sim);
}

/* ---- Random faults ---- */

/* Stores the slot up to which each group has decided. Returns false if a group has no leader. */
static bool note_decided(struct sim *sim, uint64_t ret_slots[SIM_GROUPS_MAX])
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        const struct sim_host *leader = host_leader(sim, g);
        struct consensus_info info;
        if (leader == NULL || !shard_node_replica_info(leader->node, g, &info))
            return false;
        ret_slots[g] = info.decided;
    }
    return true;
}

static bool have_all_applied(const struct sim *sim, const uint64_t slots[SIM_GROUPS_MAX])
{
    for (uint32_t g = 0; g <= sim->group_last; g++) {
        for (uint32_t i = 0; i < sim->groups[g].replica_count; i++) {
            const struct sim_host *host = &sim->hosts[sim->groups[g].replicas[i].node - 1];
            if (host->node == NULL || host->applied[g] < slots[g])
                return false;
        }
    }
    return true;
}

/* Waits until no replica lags by more than TROUBLE_SECONDS, which pacing allows. */
static void catch_up(struct run *run)
{
    struct sim *sim = run->sim;
    uint64_t slots[SIM_GROUPS_MAX], stuck_seconds = 0;
    for (uint64_t seconds = 0; seconds < WAIT_SECONDS_MAX; seconds += TROUBLE_SECONDS) {
        bool has_leaders = note_decided(sim, slots);
        struct phase phase = run_phase(run, "catch-up", TROUBLE_SECONDS);
        stuck_seconds = phase.counts.acknowledged > 0 ? 0 : stuck_seconds + TROUBLE_SECONDS;
        if (stuck_seconds >= STUCK_SECONDS_MAX)
            sim_fail(sim, "liveness", "the faults have ended, and no write succeeds for %d s",
                     STUCK_SECONDS_MAX);
        if (has_leaders && stuck_seconds == 0 && have_all_applied(sim, slots) && !is_copying(run))
            return;
    }
    sim_miss(sim, "copy", "a replica has not caught up %d s after the faults", WAIT_SECONDS_MAX);
}

/* The faults take the place of the failover, and meet the other events. */
static void suffer_faults(struct run *run)
{
    struct sim *sim = run->sim;
    const struct overload_plan *plan = &sim->options.overload;
    run_phase(run, "onset", plan->onset_seconds);
    if (plan->event == OVERLOAD_SLOWDOWN)
        slow_volumes(sim);
    else if (plan->event == OVERLOAD_MOVE)
        order_move(run);
    run->has_faults = true;
    sim->quiet_until_us = sim->now_us;
    run_phase(run, "faults", plan->fault_seconds);
    fault_quiet(sim, BASE_NEVER);
    for (uint32_t i = 0; i < sim->options.routers; i++)
        sim_router_heal(sim, &sim->routers[i]);
    catch_up(run);
    run_phase(run, "settling", SETTLE_SECONDS);
    run->has_faults = false;
    run->snapshots = run->rebuilt != 0; /* A fault may have made any replica need one. */
}

/* ---- The run ---- */

static bool has_trouble(const struct sim *sim)
{
    enum overload_event event = sim->options.overload.event;
    return event == OVERLOAD_FAILOVER || event == OVERLOAD_SLOWDOWN ||
           sim->options.narrowing.random_faults;
}

static void suffer_event(struct run *run)
{
    struct sim *sim = run->sim;
    enum overload_event event = sim->options.overload.event;
    run_phase(run, "onset", SETTLE_SECONDS);
    if (event == OVERLOAD_FAILOVER)
        fail_over(run);
    else if (event == OVERLOAD_SLOWDOWN)
        slow_down(run);
    else if (event == OVERLOAD_MOVE)
        order_move(run);
    if (has_trouble(sim))
        run_phase(run, "settling", TROUBLE_SECONDS);
    if (run->unknown > (has_trouble(sim) ? CHANGE_UNKNOWN_MAX : 0))
        sim_miss(sim, "unknown", "%u writes have an unknown outcome before the load is steady",
                 (unsigned)run->unknown);
}

static void overload(struct run *run)
{
    struct sim *sim = run->sim;
    enum overload_event event = sim->options.overload.event;
    run->offer = (struct load_offer){.rate = run->calm_rate * sim->options.overload.factor};
    if (event == OVERLOAD_REBUILD)
        order_rebuild(run); /* Now, while the plan knows the size of the shard. */
    if (sim->options.narrowing.random_faults)
        suffer_faults(run);
    else
        suffer_event(run);
    run->is_changing = false;
    run->acknowledged = run->unknown = 0;
    uint64_t debt_before_us = debt_us(sim);
    struct phase phase = run_phase(run, "overload", sim->options.chaos_us / SECOND_US);
    while (is_copying(run) && run->snapshots <= 1 && phase.seconds < WAIT_SECONDS_MAX)
        run_second(run, &phase);
    if (event != OVERLOAD_REBUILD) { /* A new replica's debt comes from older writes too. */
        phase.debt_before_us = debt_before_us;
        phase.debt_after_us = debt_us(sim);
    }
    check_rate(run, &phase, run->calm_rate, has_trouble(sim) ? "rebound" : "goodput");
    if (run->rebuilt != 0 && run->snapshots == 0)
        sim_fail(sim, "setup", "the rebuild has had no snapshot");
    if (is_copying(run))
        sim_miss(sim, "copy", "a move or rebuild has not ended in %d s", WAIT_SECONDS_MAX);
}

static void drain(struct run *run)
{
    struct phase phase = {.name = "drain"};
    run->offer = (struct load_offer){0};
    while (load_writes_under_way(run->sim) > 0) {
        if (phase.seconds == WAIT_SECONDS_MAX)
            sim_fail(run->sim, "liveness", "%u writes have no outcome after %d s",
                     load_writes_under_way(run->sim), WAIT_SECONDS_MAX);
        run_second(run, &phase);
    }
}

/* The first calm was so short that a node with a slow log could fall behind. If a failover has made that node a leader,
 * every write waits for its disk, and not even a short load can be faster than that disk. */
static uint64_t present_brief_rate(const struct run *run)
{
    const struct overload_plan *plan = &run->sim->options.overload;
    bool has_failover =
        plan->event == OVERLOAD_FAILOVER || run->sim->options.narrowing.random_faults;
    if (plan->limit != OVERLOAD_FOLLOWER || !has_failover || plan->volume.amplification != 0 ||
        !leads_data(run->sim, run->follower.node))
        return run->brief_rate;
    return greater(run->calm_rate, run->brief_rate * FOLLOWER_PERCENT / 100);
}

/* Once the stores have no debt and the logs have caught up, no limit may be left of the overload. */
static void calm_again(struct run *run)
{
    enum { CALM_BATCHES_MAX = 4 }; /* The light clients keep writing. */
    struct sim *sim = run->sim;
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        while (host->volume.free_us > sim->now_us + SECOND_US / 10 ||
               host->next_job.write_count > CALM_BATCHES_MAX)
            run_phase(run, "idle", 1);
        volume_drop_debt(&host->volume);
    }
    run_phase(run, "idle", 1);
    run->offer = (struct load_offer){.under_way = CALM_WRITES};
    run->is_changing = true;
    uint64_t rate_before =
        present_brief_rate(run); /* A slow leader may hand over late in the phase. */
    struct phase after = run_phase(run, "after", CALM_SECONDS);
    check_rate(run, &after, base_earlier(rate_before, present_brief_rate(run)), "rebound");
}

/* A costly command keeps the loop of a leader's node busy for several election timeouts. */
static void take_long_turn(struct sim *sim)
{
    struct sim_host *host = &sim->hosts[sim->leaders[1] - 1];
    uint64_t before = sim->coverage->leader_changes;
    host_take_long_turn(sim, host, (uint32_t)sim_draw(sim, 400, 3000));
    sim_run_until(sim, sim->now_us + SECOND_US);
    if (sim->coverage->leader_changes != before)
        sim_miss(sim, "flapping", "a long turn of node %u has changed a leader", host->id);
}

void overload_run(struct sim *sim)
{
    struct run run = {.sim = sim, .is_changing = true};
    sim->quiet_until_us = sim->options.narrowing.random_faults ? BASE_NEVER : 0;
    sim_run_until(sim, sim->now_us + SECOND_US); /* The routers find the leaders. */
    run.follower = choose_follower(sim);
    mount_volumes(sim, run.follower.node);
    load_begin(sim);
    measure_calm(&run);
    overload(&run);
    drain(&run);
    calm_again(&run);
    drain(&run);
    take_long_turn(sim);
    if (run.unknown * 1000 > run.acknowledged * (has_trouble(sim) ? UNKNOWN_PER_MILLE_MAX : 0))
        sim_miss(sim, "unknown", "%u writes have an unknown outcome, and %u are acknowledged",
                 (unsigned)run.unknown, (unsigned)run.acknowledged);
}
