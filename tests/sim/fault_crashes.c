/* Crashes of processes and machines: at any moment, at a chosen step, alone or together. */
#include "lib/base/assert.h"
#include "tests/sim/faults.h"
#include "tests/sim/sim.h"

enum {
    CRASH_OPERATIONS_MAX = 40, /* Disk operations before a trap at the disk strikes. */
    /* How often a node passes one of the other points before it dies there. */
    CRASH_PASSES_MAX = 20,
    CRASH_LONG_OUTAGE_MS = 4000,
};

bool fault_is_crashable(const struct sim *sim, const struct sim_host *host)
{
    return host->node != NULL && host->identity == SIM_GENUINE && !fault_is_guarded(sim, host);
}

static bool crash_for(struct sim *sim, struct sim_host *host, bool power, uint64_t least_us)
{
    if (!fault_is_crashable(sim, host))
        return false;
    host_crash(sim, host, power);
    if (sim_has(sim, SIM_FAULT_old_copies) &&
        (host->old_disk.device == NULL || sim_chance(sim, 300)))
        disk_copy(sim, host, &host->old_disk);
    fault_start_in(sim, host, least_us + fault_while_us(sim));
    return true;
}

bool fault_crash(struct sim *sim, struct sim_host *host, bool power)
{
    return crash_for(sim, host, power, 0 /* least_us */);
}

void fault_crashes(struct sim *sim)
{
    if (fault_crash(sim, fault_some_host(sim), false))
        sim_happened(sim, SIM_FAULT_crashes);
}

void fault_power(struct sim *sim)
{
    if (fault_crash(sim, fault_some_host(sim), true))
        sim_happened(sim, SIM_FAULT_power);
}

/* All nodes crash, and the one with the wrong clock comes back with just one other. Its clock is slow by
 * about as long as they were down, so no entry proves it wrong. Returns how many have crashed. */
static uint32_t come_back_in_doubt(struct sim *sim, bool power)
{
    uint32_t wrong = sim->options.wrong_clock_node - 1, died = 0;
    sim->hosts[wrong].wall_error_ms = -(int64_t)sim_draw(sim, 3000, CRASH_LONG_OUTAGE_MS + 1500);
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        uint64_t down_ms = i < 2 ? CRASH_LONG_OUTAGE_MS : 2 * CRASH_LONG_OUTAGE_MS;
        died +=
            crash_for(sim, &sim->hosts[(wrong + i) % sim->options.nodes], power, 1000 * down_ms);
    }
    return died;
}

/* Several nodes crash at once, or all. Often the power fails everywhere at the same time. */
void fault_outages(struct sim *sim)
{
    bool all = sim_chance(sim, 500), power = sim_chance(sim, 700);
    bool in_doubt = all && sim->options.wrong_clock_node != 0 && sim_has(sim, SIM_FAULT_clocks) &&
                    sim_chance(sim, 300);
    uint32_t died = in_doubt ? come_back_in_doubt(sim, power) : 0;
    for (uint32_t i = 0; i < sim->options.nodes && !in_doubt; i++) {
        if (all || sim_chance(sim, 600))
            died += fault_crash(sim, &sim->hosts[i], power);
    }
    if (died > 1)
        sim_happened(sim, SIM_FAULT_outages);
}

/* One node restarts and may forget what it may forget, while the leader, which knows what is
 * decided, is cut off. */
void fault_ambush(struct sim *sim)
{
    struct sim_host *leader = host_leader(sim, (uint32_t)sim_draw(sim, 0, sim->group_last));
    struct sim_host *other = fault_any_host(sim);
    if (leader == NULL || leader == other || !fault_crash(sim, other, sim_chance(sim, 500)))
        return;
    network_heal(sim);
    fault_cut_around(sim, leader->index, true, true);
    sim_happened(sim, SIM_FAULT_ambush);
    sim_trace(sim, "ambush", leader->index, other->id, 0, sim_cuts(sim));
}

/* ---- Traps ---- */

static void set_trap(struct sim *sim, struct sim_host *host)
{
    host->trap = (struct sim_trap){
        .point = (enum sim_point)sim_draw(sim, SIM_POINT_DISK, SIM_POINT_SENDING),
        .power = sim_chance(sim, 600),
    };
    if (host->trap.point == SIM_POINT_DISK)
        store_sim_device_inject(host->device, STORE_SIM_STOP,
                                sim_draw(sim, 0, CRASH_OPERATIONS_MAX));
    else
        host->trap.left = sim_draw(sim, 0, CRASH_PASSES_MAX);
    sim_trace(sim, "trap", host->index, host->trap.point, host->trap.left, host->trap.power);
}

void fault_traps(struct sim *sim)
{
    struct sim_host *host = fault_some_host(sim);
    if (host->node == NULL || host->identity != SIM_GENUINE || host->trap.point != SIM_POINT_NONE ||
        host->disk_fault != SIM_FAULT_COUNT)
        return;
    set_trap(sim, host);
}

/* Any node may die at any step of the cluster's birth. The next life continues it. */
void faults_at_birth(struct sim *sim, struct sim_host *host)
{
    if (sim_has(sim, SIM_FAULT_birth) && sim_chance(sim, 600))
        set_trap(sim, host);
}

/* Only the last node starts late, and only if it has no replica of the placement group. With one
 * replica in each group none does: a group on that node would have no leader before. */
bool faults_starts_late(struct sim *sim, struct sim_host *host)
{
    host->starts_late = sim->options.replicas > 1 && host->index >= sim->options.replicas &&
                        host->index + 1 == sim->options.nodes && sim_has(sim, SIM_FAULT_latecomers);
    return host->starts_late;
}

void faults_start_late(struct sim *sim, struct sim_host *host)
{
    sim_happened(sim, SIM_FAULT_latecomers);
    fault_start_in(sim, host, sim_draw(sim, 0, sim->options.chaos_us / 2));
}

bool faults_trip(struct sim *sim, struct sim_host *host, enum sim_point point)
{
    if (host->trap.point != point || host->trap.left-- > 0)
        return false;
    bool power = host->trap.power;
    uint64_t *const counters[] = {
        [SIM_POINT_DISK] = &sim->coverage->crashes_at_a_disk_step,
        [SIM_POINT_SYNCED] = &sim->coverage->crashes_when_synced,
        [SIM_POINT_TOLD] = &sim->coverage->crashes_when_told,
        [SIM_POINT_APPLIED] = &sim->coverage->crashes_when_applied,
        [SIM_POINT_SENDING] = &sim->coverage->crashes_when_sending,
    };
    if (!fault_crash(sim, host, power)) {
        host->trap = (struct sim_trap){0};
        return false;
    }
    (*counters[point])++;
    sim_happened(sim, sim->born ? SIM_FAULT_traps : SIM_FAULT_birth);
    return true;
}
