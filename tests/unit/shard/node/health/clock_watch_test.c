#include "shard/node/health/clock_watch.h"

#include <criterion/criterion.h>

enum { WALL = 1000000 }; /* Time of a wall clock when our monotonic clock shows 0. */

static struct shard_clock_watch watch;

/* Our clocks stood still for 3 s. The first message of another node shows it. */
Test(clock_watch, other_clocks_show_a_stop)
{
    for (uint64_t now = 1; now <= 1000; now += 50)
        cr_assert_not(shard_clock_watch(&watch, 2, WALL + now, now));
    cr_assert_eq(shard_clock_watch(&watch, 2, WALL + 1000 + 3000, 1000), 3000);
    cr_assert_not(shard_clock_watch(&watch, 2, WALL + 1050 + 3000, 1050));
}

/* Messages with varying delays do not look like a stop. */
Test(clock_watch, delays_are_no_stop)
{
    for (uint64_t now = 1200; now <= 60000; now += 50) {
        uint64_t delay = now % 400 == 0 ? 0 : now % 700;
        cr_assert_not(shard_clock_watch(&watch, 2, WALL + now - delay, now), "%lu", now);
    }
}

/* A process that continues after SIGSTOP first sends or reads messages with old times, and then fresh ones. */
Test(clock_watch, a_stopped_process_is_no_stop)
{
    uint64_t now = 1000;
    for (uint64_t stop_ms = 500; stop_ms <= 60000; stop_ms += 3500) {
        /* The fastest message is the first, so it is nearly forgotten when the stop begins. */
        for (const uint64_t first = now; now < first + 9900; now += 50)
            cr_assert_not(shard_clock_watch(&watch, 2, WALL + now - (now > first), now), "%lu",
                          now);
        /* It is stopped again before it has sent a fresh message. */
        for (int again = 0; again < 2; again++, now += stop_ms) {
            for (uint64_t i = 0; i < 100; i++)
                cr_assert_not(shard_clock_watch(&watch, 2, WALL + now + i, now + stop_ms), "%lu",
                              now);
        }
    }
}

/* The allowance for drift grows during a silence, and must shrink soon after it. */
Test(clock_watch, a_clock_is_watched_closely_again_after_a_silence)
{
    uint64_t now = 3600000;
    cr_assert_not(shard_clock_watch(&watch, 2, WALL + 1000, 1000));
    for (const uint64_t first = now; now < first + 4000; now += 50)
        cr_assert_not(shard_clock_watch(&watch, 2, WALL + now - 100, now));
    cr_assert_eq(shard_clock_watch(&watch, 2, WALL + now + 200, now), 300);
}

/* A clock that runs faster, within the drift that leases allow for, does not look like a stop
 * either, even after a long silence. */
Test(clock_watch, drift_is_no_stop)
{
    for (uint64_t now = 1; now <= 600000; now += now % 7 == 0 ? 30000 : 50)
        cr_assert_not(shard_clock_watch(&watch, 2, WALL + now + now * 4 / 100, now), "%lu", now);
}

/* A clock that was set back is compared with its new time from then on. */
Test(clock_watch, a_clock_that_was_set_back_is_watched_again)
{
    cr_assert_not(shard_clock_watch(&watch, 2, WALL + 1000, 1000));
    uint64_t back = WALL - 100000;
    for (uint64_t now = 1050; now <= 1050 + SHARD_CLOCK_WATCH_KEPT_MS + 100; now += 50)
        cr_assert_not(shard_clock_watch(&watch, 2, back + now, now));
    cr_assert_eq(shard_clock_watch(&watch, 2, back + 12000 + 500, 12000), 500);
}

Test(clock_watch, the_own_clock_shows_a_stop_right_after_it_was_set_back)
{
    cr_assert_not(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, WALL + 1000, 1000));
    uint64_t back = WALL - 1000;
    cr_assert_not(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, back + 1050, 1050));
    cr_assert_eq(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, back + 1100 + 300, 1100), 300);
}

/* The thread lost its CPU between the readings of the two clocks. That must not widen the allowance for drift. */
Test(clock_watch, one_late_reading_of_the_own_clock_hides_no_stop)
{
    cr_assert_not(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, WALL + 1000 + 2, 1000));
    for (uint64_t now = 1050; now <= 9000; now += 50)
        cr_assert_not(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, WALL + now, now));
    cr_assert_eq(shard_clock_watch(&watch, SHARD_CLOCK_WATCH_OWN, WALL + 9050 + 300, 9050), 300);
}

/* Impossible times, and more nodes than the table has room for, have no effect. */
Test(clock_watch, impossible_times_and_many_nodes_have_no_effect)
{
    cr_assert_not(shard_clock_watch(&watch, 1, 5, 10));
    cr_assert_not(shard_clock_watch(&watch, 1, UINT64_MAX, 10));
    for (uint32_t node = 1; node <= SHARD_CLOCK_WATCH_NODES_MAX + 5; node++)
        cr_assert_not(shard_clock_watch(&watch, node, WALL, 10) && node > 1);
    cr_assert_eq(watch.count, SHARD_CLOCK_WATCH_NODES_MAX);
}
