#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

static struct rig rig;

/* The outcome of a write whose last copy gets this answer. */
static const struct refusal {
    enum wire_answer_status status;
    uint64_t detail;
    struct end {
        enum router_outcome_type outcome;
        bool is_at_once; /* Otherwise the write lasts until its deadline. */
    } only_copy, after_lost_copy;
} refusals[] = {
    {WIRE_NOT_LEADER, 2, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_NO_ANSWER, 0, {ROUTER_UNKNOWN, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_MOVED, 0, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_BUSY, 0, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_BUSY, WIRE_BUSY_KEY, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_BUSY, WIRE_BUSY_STUCK, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_TOO_EARLY, 0, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_TOO_EARLY, WIRE_NO_TIME, {ROUTER_NOTHING_DONE, false}, {ROUTER_UNKNOWN, false}},
    {WIRE_TOO_LATE, 0, {ROUTER_NOTHING_DONE, true}, {ROUTER_UNKNOWN, false}},
    {WIRE_TOO_LATE, WIRE_LATE_NEVER_RAN, {ROUTER_NOTHING_DONE, true}, {ROUTER_NOTHING_DONE, true}},
    {WIRE_TOO_LATE, WIRE_LATE_FORGOTTEN, {ROUTER_NOTHING_DONE, true}, {ROUTER_UNKNOWN, true}},
    {WIRE_REFUSED, WIRE_REFUSED_COSTLY, {ROUTER_REFUSED, true}, {ROUTER_REFUSED, true}},
    {WIRE_REFUSED, TORC_TOO_LARGE, {ROUTER_REFUSED, true}, {ROUTER_UNKNOWN, true}},
    {WIRE_REFUSED, TORC_FULL, {ROUTER_REFUSED, true}, {ROUTER_UNKNOWN, false}},
    {WIRE_CHECK_FAILED, 0, {ROUTER_UNKNOWN, false}, {ROUTER_UNKNOWN, false}},
};

static void send_and_refuse(enum wire_answer_status status, uint64_t detail)
{
    uint8_t answer[WIRE_ANSWER_HEADER_SIZE];
    Torc__Wire__Reply reply = rig_reply(1);
    cr_assert_eq(rig_send(&rig), 1);
    rig_turn(&rig, 1000);
    wire_answer_begin(answer, sizeof(answer), status, rig.number, reply.clock, detail);
    wire_answer_end(answer, sizeof(answer), 0);
    rig_receive(&rig, rig_leader(1), WIRE_TYPE_REPLY, &reply.base,
                base_bytes_of(answer, sizeof(answer)));
}

static void refusals_check(bool has_lost_copy)
{
    for (size_t i = 0; i < sizeof(refusals) / sizeof(*refusals); i++) {
        struct end end = has_lost_copy ? refusals[i].after_lost_copy : refusals[i].only_copy;
        rig_start(&rig, (struct rig_setup){.shard_count = 1, .allows_failures = true});
        (void)rig_add(&rig, 1, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        if (has_lost_copy)
            send_and_refuse(WIRE_NO_ANSWER, 0);
        send_and_refuse(refusals[i].status, refusals[i].detail);
        cr_expect_eq(rig.outcome != 0, end.is_at_once, "row %zu", i);
        rig_turn(&rig, ROUTER_TIMEOUT_MS_MAX * 1000);
        cr_expect_eq(rig.outcome, end.outcome, "row %zu", i);
        rig_end(&rig);
    }
}

Test(courier_refusal, a_write_whose_only_copy_is_refused_has_done_nothing)
{
    refusals_check(false /* has_lost_copy */);
}

Test(courier_refusal, only_a_recorded_refusal_rules_out_an_earlier_copy)
{
    refusals_check(true /* has_lost_copy */);
}

/* Operations on one key that wait for an earlier one go together as one request. */
Test(courier_refusal, a_read_beside_an_unknown_write_has_done_nothing)
{
    const struct wire_op add = {.type = WIRE_OP_ADD, .key = base_bytes_text("k"), .a = 1};
    const struct wire_op get = {.type = WIRE_OP_GET, .key = add.key};
    rig_start(&rig, (struct rig_setup){.shard_count = 1, .allows_failures = true});
    router_courier_add(rig.courier, ++rig.number /* owner */, &add, &rig, 0);
    router_courier_add(rig.courier, rig.number, &get, &rig, 1);
    send_and_refuse(WIRE_NO_ANSWER, 0);
    rig_turn(&rig, ROUTER_TIMEOUT_MS_MAX * 1000);
    cr_assert_eq(rig.outcome, ROUTER_NOTHING_DONE, "the read is told as unknown");
    rig_end(&rig);
}
