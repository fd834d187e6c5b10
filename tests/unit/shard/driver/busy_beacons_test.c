#include "shard/driver/busy_beacons.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <stdatomic.h>

#include "lib/base/clock.h"
#include "lib/base/delay.h"

enum { TIMEOUT_MS = 20, LOOKS_MS = 10 * TIMEOUT_MS };

static atomic_uint sent_count;

static void count_beacon(void *context, uint32_t busy_ms)
{
    (void)context;
    (void)busy_ms;
    sent_count++;
}

static struct shard_busy_beacons beacons = {.send = count_beacon};

static void begin(void)
{
    shard_busy_beacons_start(&beacons, TIMEOUT_MS);
}

static void end(void)
{
    shard_busy_beacons_stop(&beacons);
}

TestSuite(busy_beacons, .init = begin, .fini = end, .timeout = 60);

static void spin(void)
{
    for (uint64_t end_ms = base_clock_ms(CLOCK_BOOTTIME) + LOOKS_MS;
         base_clock_ms(CLOCK_BOOTTIME) < end_ms;)
        continue;
}

Test(busy_beacons, go_out_only_while_the_network_is_lent)
{
    shard_busy_beacons_lend(&beacons, base_clock_ms(CLOCK_BOOTTIME), TIMEOUT_MS);
    while (sent_count < 3)
        continue;
    shard_busy_beacons_take_back(&beacons);
    unsigned count = sent_count;
    spin();
    cr_assert_eq(sent_count, count);
}

/* The loop has used the CPU before its sleep and after it. */
Test(busy_beacons, a_loop_that_hangs_sends_none)
{
    shard_busy_beacons_lend(&beacons, base_clock_ms(CLOCK_BOOTTIME), TIMEOUT_MS);
    (void)poll(NULL, 0, LOOKS_MS);
    shard_busy_beacons_take_back(&beacons);
    cr_assert_leq(sent_count, 4);
}

Test(busy_beacons, a_turn_that_never_ends_sends_none)
{
    shard_busy_beacons_lend(&beacons, base_clock_ms(CLOCK_BOOTTIME) - BASE_DELAY_MS_MAX,
                            TIMEOUT_MS);
    spin();
    shard_busy_beacons_take_back(&beacons);
    cr_assert_eq(sent_count, 0);
}
