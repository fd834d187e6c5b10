#include "lib/wire/waits.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

/* Also for the largest times that a node can name. */
Test(wire_waits, a_share_is_exact_and_keeps_the_proportions)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < 2000; round++) {
        struct wire_waits from = {0}, to = {0};
        for (int i = 0; i < 4; i++)
            from.us[base_prng_range(&prng, 0, WIRE_CAUSE_COUNT - 1)] =
                base_prng_range(&prng, 1, UINT64_C(1) << round % 44);
        uint64_t total_us = wire_waits_total_us(&from), us = base_prng_range(&prng, 1, total_us);
        wire_waits_add_share(&to, &from, total_us, us);
        cr_assert_eq(wire_waits_total_us(&to), us);
        for (size_t i = 0; i < WIRE_CAUSE_COUNT; i++) {
            double wanted = (double)from.us[i] * (double)us / (double)total_us;
            cr_assert_float_eq((double)to.us[i], wanted, 4 + (double)total_us / 1e8);
        }
    }
}

/* The bytes are those of the first version with causes. */
Test(wire_waits, runs_keep_their_format)
{
    static const uint8_t bytes[] = {1, 0, 0, 0, 2, 1, 0, 0, 3, 0, 2, 8, 4, 0, 0, 0, 16, 0, 0, 1, 0};
    const struct wire_run run = {
        1, 258, 3, {[WIRE_CAUSE_SYNC] = 4, [WIRE_CAUSE_OTHER_SHARDS] = 65536}};
    uint8_t written[WIRE_RUN_SIZE_MAX];
    struct wire_run read;
    cr_assert_eq(wire_run_write(&run, written), sizeof(bytes));
    cr_assert_arr_eq(written, bytes, sizeof(bytes));
    for (size_t size = 0; size < sizeof(bytes); size++)
        cr_assert_not(wire_run_next(&(struct base_bytes){bytes, size}, &read));
    written[11] = 200; /* A cause of a later version. */
    cr_assert(wire_run_next(&(struct base_bytes){written, sizeof(bytes)}, &read));
    cr_assert(read.first == 1 && read.end == 258 && read.unread_ms == 3);
    cr_assert(read.ms[WIRE_CAUSE_QUEUE] == 4 && read.ms[WIRE_CAUSE_OTHER_SHARDS] == 65536);
}

Test(wire_waits, exceptions_are_bounded)
{
    struct wire_present present;
    uint64_t count = 0;
    wire_present_begin(&present, WIRE_CAUSE_SYNC, WIRE_CAUSE_FOLLOWERS);
    while (wire_present_add(&present, count + 1, WIRE_CAUSE_LOCK))
        count++;
    struct base_bytes bytes = base_bytes_of(present.bytes, present.size);
    cr_assert_eq(count, WIRE_PRESENT_EXCEPTIONS_MAX);
    cr_assert_eq(wire_present_cause(bytes, count, true), WIRE_CAUSE_LOCK);
    cr_assert_eq(wire_present_cause(bytes, count + 1, true), WIRE_CAUSE_SYNC);
    bytes.size--;
    cr_assert_eq(wire_present_cause(bytes, count, false), WIRE_CAUSE_FOLLOWERS);
}
