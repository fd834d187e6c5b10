/*
 * Checks that one wrong clock does no harm: no group's clock is ahead of the true time, and no time
 * to live counts from before its write. So none ends early. shard/leader/clock.c keeps this rule.
 *
 * Runs in which several clocks are wrong, or in which the monotonic clock of any node may drift, are left out.
 */
#include "lib/base/hlc.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

enum {
    CLOCK_SLACK_MS = 150,       /* Right clocks differ a little, and messages take time. */
    CLOCK_LATE_SLACK_MS = 2500, /* With faults that delay messages, which make clocks look slow. */
    /* A node cannot tell a small gain of its monotonic clock from late messages (docs/run/repair.md#wrong-clocks). */
    CLOCK_GAIN_MS = 4000,
};

static uint64_t gain_ms_of(const struct sim *sim)
{
    uint32_t wrong = sim->options.wrong_clock_node;
    return wrong != 0 && sim->hosts[wrong - 1].has_gained_time ? CLOCK_GAIN_MS : 0;
}

bool check_clock_is_judged(const struct sim *sim)
{
    bool has_errors = sim_has(sim, SIM_FAULT_clocks) || sim_has(sim, SIM_FAULT_jumps);
    return (!has_errors || sim->options.wrong_clock_node != 0) && !sim_has(sim, SIM_FAULT_drift);
}

void check_clock(struct sim *sim, uint32_t group, uint64_t clock)
{
    if (group == CLUSTER_PLACEMENT_GROUP || !check_clock_is_judged(sim) || clock == 0)
        return;
    uint64_t clock_ms = base_hlc_to_ms(clock);
    sim->coverage->clocks_judged++;
    if (clock_ms > host_true_ms(sim) + CLOCK_SLACK_MS + gain_ms_of(sim))
        sim_fail(sim, "clock", "group %u: its clock is %llu ms ahead of the true time", group,
                 (unsigned long long)(clock_ms - host_true_ms(sim)));
}

static bool delays_messages(const struct sim *sim)
{
    return sim_has(sim, SIM_FAULT_slow_links) || sim_has(sim, SIM_FAULT_stragglers) ||
           sim_has(sim, SIM_FAULT_slow_nodes) || sim_has(sim, SIM_FAULT_pauses) ||
           sim_has(sim, SIM_FAULT_long_pauses);
}

/*
 * A time to live is exact only "up to the skew of the right clocks and the delay of messages" (docs/understand/time.md).
 * The switch holds all messages, beacons too, so every right clock of a peer looks slow by that time. If the wrong clock
 * is slow too, a starting node finds such a late reading as the median. The error outlasts the queue while the right
 * clocks that the node hears are no majority of all machines. So the longest hold so far counts, and counts once.
 * The fault `handovers` holds single messages of moves. Such a message may be the only reading of a dead node's clock.
 *
 * The queue of a single link earns no slack: beacons overtake it, and nodes ignore the wall clocks of overtaken messages.
 * No delay makes a clock look fast, so check_clock allows nothing for delays.
 */
void check_clock_held(struct sim *sim, uint64_t held_us)
{
    if (held_us > sim->held_us_max)
        sim->held_us_max = held_us;
}

static uint64_t slack_ms_of(const struct sim *sim)
{
    return delays_messages(sim) ? CLOCK_LATE_SLACK_MS : CLOCK_SLACK_MS + sim->held_us_max / 1000;
}

void check_clock_gone(struct sim *sim, const char *key, uint64_t end_us)
{
    if (check_clock_is_judged(sim) &&
        sim->now_us + 1000 * (slack_ms_of(sim) + gain_ms_of(sim)) < end_us)
        sim_fail(sim, "clock", "key %s is gone %llu ms before its time to live ends", key,
                 (unsigned long long)((end_us - sim->now_us) / 1000));
}

void check_clock_ttl(struct sim *sim, const char *key, uint64_t clock, uint64_t asked_us)
{
    uint64_t asked_ms = host_true_ms(sim) - (sim->now_us - asked_us) / 1000;
    if (check_clock_is_judged(sim) && base_hlc_to_ms(clock) + slack_ms_of(sim) < asked_ms)
        sim_fail(sim, "clock", "the time to live of key %s counts from %llu ms before its write",
                 key, (unsigned long long)(asked_ms - base_hlc_to_ms(clock)));
}

void check_clock_refused(struct sim *sim, const struct sim_task *task)
{
    if (task->op.expiry_mode < WIRE_EXPIRY_RELATIVE)
        sim_fail(sim, "clock",
                 "operation %d on %s sets no expiry, and is refused for lack of the time",
                 (int)task->op.type, sim->keys[task->key].name);
}
