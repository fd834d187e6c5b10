#include "shard/node/pace/lag.h"

#include <criterion/criterion.h>

#include "lib/monitor/pacing.h"

/* Rates are in KB per step of 100 ms. */
enum { KB = 1000, STEP_MS = 100, SLOTS_MAX = 1 << 20 };

static struct shard_lag_marks marks; /* Each test is a process. */
static struct shard_lag lag;
static struct shard_lag_facts facts = {.now_ms = 1, .is_heard = true, .paced_from_ms = 2000};
static uint64_t sizes[SLOTS_MAX]; /* The bytes up to each slot. */
static uint64_t slot_size = KB, credit, longest_ms;
static bool is_paced;

static uint64_t missing_size(void)
{
    return sizes[facts.last] - sizes[facts.durable];
}

static void write_slots(uint64_t count)
{
    for (uint64_t i = 0; i < count; i++, facts.last++)
        sizes[facts.last + 1] = sizes[facts.last] + slot_size;
    facts.majority_floor = facts.last;
}

static void look(void)
{
    facts.now_ms += STEP_MS;
    shard_lag_mark(&marks, (struct shard_lag_mark){facts.last, sizes[facts.last]});
    shard_lag_update(&lag, &marks, &facts);
    longest_ms = lag.catch_up_ms > longest_ms ? lag.catch_up_ms : longest_ms;
}

static void run(unsigned steps, uint64_t demand, uint64_t speed)
{
    for (unsigned i = 0; i < steps; i++) {
        uint64_t size = demand * KB, allowed = lag.rate_max * STEP_MS / 1000 * 100 / 107;
        write_slots((is_paced && allowed > 0 && allowed < size ? allowed : size) / slot_size);
        for (credit += speed * KB; facts.durable < facts.last; facts.durable++) {
            uint64_t next = sizes[facts.durable + 1] - sizes[facts.durable];
            if (credit < next)
                break;
            credit -= next;
        }
        credit = facts.durable < facts.last ? credit : 0;
        facts.decided = facts.durable;
        look();
    }
}

static void stay_away(unsigned steps, uint64_t demand)
{
    facts.is_heard = false;
    run(steps, demand, 0);
    facts.is_heard = true;
}

static void assert_catches_up_at(uint64_t speed)
{
    uint64_t wanted_ms = missing_size() * STEP_MS / (speed * KB);
    cr_assert(lag.catch_up_ms >= wanted_ms * 8 / 10 && lag.catch_up_ms <= wanted_ms * 12 / 10,
              "%d ms, not %d", (int)lag.catch_up_ms, (int)wanted_ms);
}

/* The same backlog takes a slow follower longer, and does not shrink by itself under full load. */
Test(lag, is_the_time_to_catch_up)
{
    run(50, 100, 100);
    cr_assert_eq(longest_ms, 0);
    stay_away(300, 100);
    run(1, 100, 0);
    cr_assert_geq(lag.catch_up_ms, 29000);
    run(100, 100, 100);
    assert_catches_up_at(100);
    run(100, 0, 20);
    assert_catches_up_at(20);
    run(300, 0, 100);
    cr_assert(lag.catch_up_ms == 0 && lag.rate_max == 0);
}

Test(lag, counts_bytes_and_not_entries)
{
    run(10, 100, 100);
    stay_away(100, 100);
    slot_size = UINT64_C(100) * KB;
    stay_away(300, 100);
    run(20, 0, 100);
    assert_catches_up_at(100);
}

Test(lag, a_long_absence_under_light_load_is_a_short_lag)
{
    run(10, 1, 100);
    stay_away(1000, 1);
    run(3, 1, 100);
    cr_assert(lag.catch_up_ms < 1000 && lag.rate_max == 0);
}

/* It must count as behind all the same, or another node might be stopped. */
Test(lag, a_follower_that_has_just_returned_does_not_need_as_long_as_it_was_away)
{
    run(10, 1, 100);
    stay_away(400, 1);
    run(5, 1, 0);
    cr_assert(lag.catch_up_ms >= MONITOR_BEHIND_MS && lag.catch_up_ms < MONITOR_BEHIND_MS + 1000);
    run(200, 1, 0);
    cr_assert_geq(lag.catch_up_ms, 20000);
}

/* The follower catches up with entries from before this leadership. */
Test(lag, a_new_leader_sees_an_inherited_lag)
{
    write_slots(30000);
    run(15, 100, 100);
    assert_catches_up_at(100);
}

/* The follower's disk is only as fast as the others. It needs three times its absence. */
Test(lag, shrinks_under_overload_until_it_is_gone)
{
    is_paced = true;
    run(10, 100, 100);
    stay_away(300, 100);
    run(400, 100, 100);
    cr_assert_gt(lag.catch_up_ms, MONITOR_BEHIND_MS);
    run(800, 100, 100);
    cr_assert(lag.catch_up_ms < SHARD_LAG_KEEPS_UP_MS && lag.rate_max == 0);
}

Test(lag, a_slower_follower_is_followed_and_never_behind)
{
    is_paced = true;
    run(3000, 100, 60);
    cr_assert_lt(longest_ms, MONITOR_BEHIND_MS);
    cr_assert_gt(sizes[facts.last], UINT64_C(3000) * 58 * KB);
}

/* A failover stops the writes for as long as the follower needs for all that it lacks. */
Test(lag, a_growing_lag_slows_the_writers_before_it_is_three_seconds)
{
    run(10, 50, 60);
    while (lag.rate_max == 0)
        run(1, 100, 60);
    cr_assert_lt(missing_size(), UINT64_C(30) * 60 * KB);
}

/* The follower's first step after each stall is small, and its speed under the light load was only the demand. */
Test(lag, a_stall_or_a_burst_is_no_long_lag)
{
    run(300, 1, 200);
    for (int i = 0; i < 10; i++) {
        run(25, 100, 0);
        run(2, 100, 1);
        run(50, 100, 200);
    }
    cr_assert(longest_ms >= 2000 && longest_ms < MONITOR_BEHIND_MS, "%d", (int)longest_ms);
}

Test(lag, a_hung_follower_is_behind_and_slows_nobody)
{
    run(10, 100, 100);
    for (int i = 0; i < 60; i++) {
        run(1, 100, 0);
        cr_assert_eq(lag.rate_max, 0);
    }
    cr_assert(!lag.is_live && lag.catch_up_ms >= MONITOR_BEHIND_MS);
    run(20, 100, 200);
    cr_assert(lag.is_live && lag.rate_max > UINT64_C(1000) * KB);
}

/* Only the first long batch looks like a hang. */
Test(lag, a_follower_with_long_batches_is_not_hung)
{
    run(10, 4, 4);
    for (unsigned steps = 60; steps <= 100; steps += 10) {
        run(steps - 1, 4, 0);
        cr_assert_eq(lag.is_live, steps > 60);
        run(1, 4, UINT64_C(3) * steps);
    }
    cr_assert_gt(lag.rate_max, 0);
}

static void stand_still(unsigned steps, uint64_t slots_per_step)
{
    for (unsigned i = 0; i < steps; i++) {
        write_slots(slots_per_step);
        facts.decided = facts.last;
        look();
    }
}

/* The follower has all entries, and would store that the last ones are decided only with the next entry. */
Test(lag, an_idle_shard_has_none)
{
    run(10, 4, 4);
    write_slots(2);
    stand_still(100, 0);
    cr_assert_eq(longest_ms, 0);
    write_slots(100);
    stand_still(50, 0);
    cr_assert_lt(longest_ms, MONITOR_BEHIND_MS);
    longest_ms = 0;
    stand_still(100, 0);
    cr_assert_eq(longest_ms, 0);
}

/* The follower knows all entries, but they wait for its disk. */
Test(lag, a_hung_log_shows_under_light_load)
{
    run(10, 4, 4);
    for (int i = 0; i < 40; i++) {
        stand_still(1, 1);
        stand_still(1, 0);
    }
    cr_assert_geq(lag.catch_up_ms, MONITOR_BEHIND_MS);
}
