#include "router/courier/lane.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/wire/waits.h"
#include "tests/unit/router/courier/courier_rig.h"

enum { LARGE = 16 << 10, IN_WINDOW = ROUTER_WINDOW_FIRST / LARGE };

static struct rig rig;

static void start(void)
{
    rig_start(&rig, (struct rig_setup){.shard_count = 1, .allows_failures = true});
}

static void end(void)
{
    rig_end(&rig);
}

TestSuite(lane, .init = start, .fini = end);

static void put(size_t count, size_t size)
{
    static const uint8_t value[LARGE];
    while (count-- > 0)
        rig_add(&rig, 1, (struct wire_op){.type = WIRE_OP_PUT, .value = {value, size}});
}

/* Ends the turn, begins the next one after so long, and returns the number of requests that were sent. */
static uint64_t sent(uint64_t then_ms)
{
    uint64_t before = router_courier_counters(rig.courier)->copies;
    (void)rig_send(&rig);
    rig_turn(&rig, then_ms * 1000);
    return router_courier_counters(rig.courier)->copies - before;
}

static void answer(enum wire_answer_status status, uint64_t number)
{
    struct base_builder payload = base_builder_empty(base_allocator_system());
    Torc__Wire__Reply reply = rig_reply(1);
    rig_answer(&payload, status, number);
    rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload));
    base_builder_fini(&payload);
}

static void expect_that_others_pass(size_t held_size)
{
    put(1, held_size);
    cr_assert_eq(sent(0), 0);
    rig_get(&rig, 1);
    rig_add(&rig, 1, (struct wire_op){.type = WIRE_OP_DELETE});
    router_lanes_set_light(rig.courier, true);
    put(1, 1);
    cr_assert_eq(sent(0), 3);
}

Test(lane, others_pass_a_full_window)
{
    put(100, LARGE);
    cr_assert_eq(sent(1), IN_WINDOW);
    expect_that_others_pass(LARGE);
}

Test(lane, others_pass_the_pause_after_busy)
{
    put(1, 1);
    cr_assert_eq(sent(1), 1);
    answer(WIRE_BUSY, 1);
    expect_that_others_pass(1);
}

Test(lane, others_pass_writes_that_lack_credit)
{
    put(RIG_CREDIT, 1);
    for (uint64_t number = sent(1); number > 0; number--)
        answer(WIRE_DONE, number);
    cr_assert_gt(sent(1), 0);
    expect_that_others_pass(1);
}

Test(lane, writes_use_the_reserve_if_the_credit_does_not_rise)
{
    put(RIG_CREDIT, 1);
    for (uint64_t count; (count = sent(1)) > 0;) {
        while (count-- > 0)
            answer(WIRE_DONE, rig.answered_count + 1);
    }
    cr_assert_eq(rig.answered_count, RIG_CREDIT);
}

Test(lane, writes_that_wait_for_a_lock_leave_the_window)
{
    put(IN_WINDOW, LARGE);
    put(100, 1);
    cr_assert_eq(sent(100), IN_WINDOW);
    cr_assert_eq(sent(1), 1);
    answer(WIRE_DONE, IN_WINDOW + 1);
    uint64_t count = sent(100);
    cr_assert_eq(count + sent(0), 99);
}

/* Adds the commit of a transaction that began a second ago. */
static void commit(uint64_t left_ms, bool has_reservations)
{
    struct base_builder ops = base_builder_empty(base_allocator_system());
    router_ops_append(&ops, &(struct wire_op){.type = WIRE_OP_PUT, .key = base_bytes_text("k")});
    const struct router_courier_request request = {.ops = base_builder_bytes(&ops),
                                                   .op_count = 1,
                                                   .has_reservations = has_reservations,
                                                   .deadline_us = rig.now_us + left_ms * 1000,
                                                   .spent_us = 1000000};
    router_courier_add_request(rig.courier, &request);
    base_builder_fini(&ops);
}

Test(lane, a_commit_passes_the_writes_that_wait_for_its_reservation)
{
    put(IN_WINDOW, LARGE);
    commit(4000, false /* has_reservations */);
    cr_assert_eq(sent(1), IN_WINDOW);
    commit(4000, true /* has_reservations */);
    cr_assert_eq(sent(0), 1);
}

Test(lane, a_commit_is_not_sent_in_the_last_moment_of_its_transaction)
{
    put(IN_WINDOW, LARGE);
    for (uint64_t number = sent(400); number > 0; number--)
        answer(WIRE_DONE, number);
    commit(70, false /* has_reservations */);
    commit(70, true /* has_reservations */);
    cr_assert_eq(sent(0), 0);
    cr_assert_eq(rig.outcome, ROUTER_NOTHING_DONE);
    cr_assert_eq(router_courier_counters(rig.courier)->overload_refusals, 2);
}

/* The leader does ten writes per second, so it would need 20 seconds. */
Test(lane, an_overloaded_leader_gets_no_repeats_and_nothing_too_late)
{
    const struct router_courier_counters *counters = router_courier_counters(rig.courier);
    put(200, LARGE);
    while (router_courier_inflight(rig.courier) > 0) {
        (void)sent(100);
        if (rig.answered_count < counters->copies)
            answer(WIRE_DONE, rig.answered_count + 1);
    }
    cr_assert_eq(counters->unknown, 0);
    cr_assert_eq(counters->copies, rig.answered_count);
    cr_assert_geq(rig.answered_count, 35);
    cr_assert_eq(counters->overload_refusals, 200 - rig.answered_count);
}

Test(lane, a_write_with_a_hard_deadline_is_sent_only_in_the_first_half_of_its_time)
{
    rig_end(&rig);
    rig_start(&rig, (struct rig_setup){
                        .shard_count = 1, .allows_failures = true, .has_hard_deadlines = true});
    const struct router_courier_counters *counters = router_courier_counters(rig.courier);
    put(200, LARGE);
    for (uint64_t ms = 0; router_courier_inflight(rig.courier) > 0; ms += 100) {
        cr_assert(sent(100) == 0 || ms <= 2500, "a write was sent after %d ms", (int)ms);
        if (rig.answered_count < counters->copies)
            answer(WIRE_DONE, rig.answered_count + 1);
    }
    cr_assert_eq(counters->unknown, 0);
    cr_assert_geq(rig.answered_count, 20);
}

/* Sends a write with a hard deadline at once. Returns for how long the write may run. */
static uint64_t hard_write_ms(void)
{
    struct base_bytes payload;
    rig_end(&rig);
    rig_start(&rig, (struct rig_setup){
                        .shard_count = 1, .allows_failures = true, .has_hard_deadlines = true});
    put(1, 1);
    cr_assert_eq(rig_send(&rig), 1);
    struct wire_bundle bundle = rig_parts(&rig, 0);
    cr_assert_not_null(wire_bundle_next_request(&bundle, &payload));
    rig_turn(&rig, 1000);
    return base_hlc_to_ms(wire_request_reread(payload).last_time - rig_reply(1).clock);
}

static void refuse(uint64_t number, enum wire_answer_status status, uint64_t detail,
                   uint64_t after_ms)
{
    uint8_t bytes[WIRE_ANSWER_HEADER_SIZE];
    Torc__Wire__Reply reply = rig_reply(1);
    reply.stamp += base_hlc_from_ms(after_ms);
    if (status != WIRE_BUSY) /* A busy leader has not applied its latest entries. */
        reply.clock = reply.stamp;
    wire_answer_begin(bytes, sizeof(bytes), status, number, reply.clock, detail);
    wire_answer_end(bytes, sizeof(bytes), 0);
    rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(bytes, sizeof(bytes)));
}

/* The first copy cannot know of the overload, and after a lost copy the last time is fixed. */
Test(lane, a_write_with_a_hard_deadline_learns_its_outcome_if_the_overload_comes_later)
{
    cr_assert_eq(hard_write_ms(), 3750);
    refuse(1, WIRE_NO_ANSWER, 0, 1);
    cr_assert_eq(sent(1), 1);
    refuse(1, WIRE_BUSY, WIRE_BUSY_PACED, 2);
    rig_turn(&rig, 3800000);
    cr_assert_eq(sent(1), 1);
    refuse(1, WIRE_TOO_LATE, WIRE_LATE_NEVER_RAN, 3803);
    cr_assert_eq(rig.outcome, ROUTER_NOTHING_DONE);
}

Test(lane, without_an_overload_a_write_with_a_hard_deadline_uses_the_time_that_it_has_saved)
{
    (void)hard_write_ms();
    refuse(1, WIRE_NO_ANSWER, 0, 1);
    cr_assert_eq(sent(3800), 1);
    refuse(1, WIRE_TOO_LATE, WIRE_LATE_NEVER_RAN, 3801);
    cr_assert(rig.outcome == 0 && sent(1) == 1);
    answer(WIRE_DONE, 2);
    cr_assert_eq(rig.outcome, ROUTER_ANSWERED);
}

Test(lane, a_write_with_a_hard_deadline_is_not_given_up_early_if_one_leader_has_forgotten_it)
{
    (void)hard_write_ms();
    refuse(1, WIRE_NO_ANSWER, 0, 1);
    cr_assert_eq(sent(3800), 1);
    refuse(1, WIRE_TOO_LATE, WIRE_LATE_FORGOTTEN, 3801);
    cr_assert_eq(rig.outcome, 0);
    uint64_t count = sent(50);
    cr_assert_eq(count + sent(1), 1);
    answer(WIRE_DONE, 1);
    cr_assert_eq(rig.outcome, ROUTER_ANSWERED);
}

/* The leader says BUSY until it has applied an entry from after the last time. */
Test(lane, a_write_that_only_asks_for_its_outcome_does_not_pause_for_longer_and_longer)
{
    (void)hard_write_ms();
    refuse(1, WIRE_NO_ANSWER, 0, 1);
    cr_assert_eq(sent(3800), 1);
    for (uint64_t i = 0; i < 10; i++) {
        refuse(1, WIRE_BUSY, WIRE_BUSY_PACED, 3801 + 51 * i);
        uint64_t count = sent(50);
        cr_assert_eq(count + sent(1), 1);
    }
    refuse(1, WIRE_TOO_LATE, WIRE_LATE_NEVER_RAN, 4311);
    cr_assert_neq(rig.outcome, ROUTER_UNKNOWN);
}

Test(lane, a_write_that_only_asks_for_its_outcome_passes_a_full_window)
{
    (void)hard_write_ms();
    refuse(1, WIRE_NO_ANSWER, 0, 1);
    cr_assert_eq(sent(3800), 1);
    put(IN_WINDOW + 1, LARGE);
    refuse(1, WIRE_TOO_LATE, 0, 3801);
    cr_assert_eq(sent(50), IN_WINDOW);
    cr_assert_eq(sent(1), 1);
    answer(WIRE_DONE, 1);
    cr_assert_eq(rig.outcome, ROUTER_ANSWERED);
}
