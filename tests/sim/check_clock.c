/*
 * Checks that a group's clock is not ahead of all but one of its voters' wall clocks: one wrong
 * clock must not move it. Keys would expire too early, and clocks cannot be turned back.
 * shard/leader/clock.c keeps this rule.
 *
 * Runs in which clocks jump or drift are left out, since the true limit is unknown there.
 */
#include "base/hlc.h"
#include "shard/leader/clock.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* A leader uses samples of other clocks that are up to SHARD_CLOCK_AGE_MAX_MS old. Rates differ by
 * less than a fifth, so a sample is wrong by at most that much. */
enum { CLOCK_SLACK_MS = SHARD_CLOCK_AGE_MAX_MS / 5 + 100 };

/* Returns the second-fastest clock of the voters, the highest that a leader may take. A single
 * voter takes its own. */
static uint64_t second_fastest_ms(const struct sim *sim, uint32_t group)
{
    const struct cluster_map_group *members = &sim->groups[group];
    uint64_t fastest = 0, next = 0;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (members->order == 0 && cluster_map_replica_on(members, i + 1) == NULL)
            continue; /* Once members have changed, any node may have had a voter. */
        uint64_t ms = host_wall_ms(sim, &sim->hosts[i]);
        if (ms > fastest) {
            next = fastest;
            fastest = ms;
        } else if (ms > next) {
            next = ms;
        }
    }
    return members->replica_count == 1 ? fastest : next;
}

/* Returns the limit for a group. A vnode brings the clock of its former group along, so where
 * vnodes move the clocks of all groups count. */
static uint64_t limit_ms(const struct sim *sim, uint32_t group)
{
    uint64_t most = second_fastest_ms(sim, group);
    for (uint32_t g = 1; sim_has(sim, SIM_FAULT_moves) && g <= sim->group_last; g++)
        most = second_fastest_ms(sim, g) > most ? second_fastest_ms(sim, g) : most;
    return most;
}

void check_clock(struct sim *sim, uint32_t group, uint64_t clock)
{
    if (group == CLUSTER_PLACEMENT_GROUP || sim_has(sim, SIM_FAULT_jumps) ||
        sim_has(sim, SIM_FAULT_drift))
        return;
    uint64_t most = limit_ms(sim, group) + CLOCK_SLACK_MS;
    sim->coverage->clocks_judged++;
    if (base_hlc_to_ms(clock) > most)
        sim_fail(sim, "clock",
                 "group %u: its clock shows %llu ms, %llu more than all but one of its voters",
                 group, (unsigned long long)base_hlc_to_ms(clock),
                 (unsigned long long)(base_hlc_to_ms(clock) - most + CLOCK_SLACK_MS));
}
