#include "shard/node/repair/write_cap.h"

#include <criterion/criterion.h>

#define MB UINT64_C(1000000)

Test(write_cap, a_copy_with_room_slows_nobody)
{
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){.room_bytes = MB, .left_ms = 9000}), 0);
}

/* The copy takes 44 minutes, clients want 100 MB/s, and 20 GB are left. The room lasts although the estimate is missing
 * or far too early, and although a byte costs more or less than the cap assumes. Over half of it is used. */
Test(write_cap, the_room_lasts_until_the_copy_ends)
{
    enum { COPY_MS = 44 * 60000, STEP_MS = 250 };
    static const uint64_t estimate_percents[] = {0, 30, 100};
    for (unsigned round = 0; round < 9; round++) {
        uint64_t cost = 1 + round % 3, percent = estimate_percents[round / 3];
        struct rebuild_facts facts = {.is_short = true, .room_bytes = 20000 * MB};
        for (facts.running_ms = 200000; facts.running_ms < COPY_MS; facts.running_ms += STEP_MS) {
            facts.left_ms = (COPY_MS - facts.running_ms) * percent / 100;
            uint64_t taken = cost * rebuild_write_cap(&facts) * STEP_MS / 1000;
            cr_assert(taken > 0 && taken < facts.room_bytes, "round %u", round);
            facts.room_bytes -= taken;
        }
        cr_assert_lt(facts.room_bytes, 10000 * MB);
    }
}

Test(write_cap, writers_are_slowed_only_for_a_replica_that_can_gain)
{
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){.speed = 30 * MB}), 20 * MB);
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){.speed = 30 * MB, .stalled_ms = 3000}),
                 0);
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){.speed = REBUILD_CAP_MIN}), 0);
}

Test(write_cap, no_report_stops_the_writes)
{
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){.is_short = true}), REBUILD_CAP_MIN);
    cr_assert_eq(rebuild_write_cap(&(struct rebuild_facts){
                     .is_short = true, .room_bytes = 9000 * MB, .left_ms = UINT64_MAX}),
                 REBUILD_CAP_MIN);
}

/* 100 MB are missing, and the writes during the last 10 s of the copy. */
Test(write_cap, the_catch_up_takes_the_backlog_divided_by_the_gain)
{
    struct rebuild_catch_up facts = {
        .behind_bytes = 100 * MB, .write_rate = 10 * MB, .copy_left_ms = 10000, .speed = 30 * MB};
    cr_assert_eq(rebuild_catch_up_ms(facts), 10000);
    facts.write_rate = 50 * MB; /* The cap will leave a gain of 10 MB/s. */
    cr_assert_eq(rebuild_catch_up_ms(facts), 60000);
}

Test(write_cap, a_meter_is_right_at_once_and_follows_a_change)
{
    struct rebuild_meter meter = {.total = 7, .at_ms = 500};
    rebuild_meter_note(&meter, 7 + MB, 750);
    cr_assert_eq(meter.rate, 4 * MB);
    for (int i = 0; i < 40; i++)
        rebuild_meter_note(&meter, meter.total + MB / 4, meter.at_ms + 250);
    cr_assert(meter.rate >= MB && meter.rate < MB + MB / 20);
}
