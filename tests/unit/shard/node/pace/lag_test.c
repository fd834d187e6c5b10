#include "shard/node/pace/lag.h"

#include <criterion/criterion.h>

enum { SLOT_SIZE = 1000, SPAN_SIZE = 640 * SLOT_SIZE };

static struct shard_lag_marks marks; /* Each test is a process. */
static struct shard_lag lag;
static uint64_t now_ms, slot, durable;

/* In each step of 100 ms the leader logs four slots, and the follower stores `speed` slots. */
static void run(unsigned steps, uint64_t speed)
{
    for (unsigned i = 0; i < steps; i++) {
        now_ms += 100;
        slot += 4;
        durable = durable + speed < slot ? durable + speed : slot;
        shard_lag_mark(&marks, (struct shard_lag_mark){slot, slot * SLOT_SIZE}, SPAN_SIZE);
        shard_lag_update(&lag, &marks, durable, now_ms);
    }
}

/* The measurement is exact to the distance of two marks. */
Test(lag, grows_and_shrinks_with_the_speed_of_the_follower)
{
    run(500, 4);
    run(200, 3);
    cr_assert(lag.is_live && lag.grown_size / SLOT_SIZE >= 188 &&
              lag.grown_size / SLOT_SIZE <= 200);
    run(200, 5);
    cr_assert_eq(lag.grown_size, 0);
}

/* Neither while it hangs, nor while it catches up. */
Test(lag, a_hung_follower_is_not_slow)
{
    run(10, 4);
    run(30, 0);
    cr_assert_eq(lag.grown_size, 0);
    run(30, 0);
    cr_assert_not(lag.is_live);
    run(30, 6);
    cr_assert(lag.is_live && lag.grown_size / SLOT_SIZE < 12);
}

/* The follower catches up with entries from before this leadership. */
Test(lag, an_inherited_lag_has_not_grown)
{
    slot = 5000;
    run(100, 20);
    cr_assert_eq(lag.grown_size, 0);
}

/* Only the first long batch looks like a hang. */
Test(lag, a_follower_with_long_batches_is_not_hung)
{
    run(10, 4);
    for (unsigned steps = 60; steps <= 100; steps += 10) {
        run(steps - 1, 0);
        cr_assert_eq(lag.is_live, steps > 60);
        run(1, UINT64_C(3) * steps);
    }
    cr_assert_gt(lag.grown_size / SLOT_SIZE, 300);
}

/* The follower returns during overload, and its disk is only as fast as the others. */
Test(lag, a_lag_that_stays_loses_its_excuse)
{
    run(10, 4);
    run(60, 0);
    run(50, 4);
    cr_assert(lag.grown_size / SLOT_SIZE > 80 && lag.grown_size / SLOT_SIZE <= 100);
}
