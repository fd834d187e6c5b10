/* Tests the answers that the nodes of faults_test.c never give. */
#include "admin/services/standby/feeder.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/deadline.h"
#include "lib/base/hlc.h"
#include "tests/lib/trio.h"

enum { CLOCK_MS = 5000000, PATIENCE_MS = 30000 };

static struct trio *trio; /* Only for its map. */
static struct admin_feeder *feeder;
static struct wire_request request; /* The last one. */
static uint32_t node;
static uint64_t now_ms = 1;
static bool is_connected = true;

static bool on_send(void *context, const struct cluster_map_node *to, struct admin_message message)
{
    (void)context;
    node = to->id;
    request = wire_request_reread(message.payload);
    return is_connected;
}

static void tick(uint64_t after_ms)
{
    now_ms += after_ms;
    (void)admin_feeder_tick(feeder, true /* flushes */, now_ms);
}

static void answer(enum wire_answer_status status, uint64_t detail)
{
    uint8_t bytes[WIRE_ANSWER_HEADER_SIZE];
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = reply.answer_count = 1;
    wire_answer_end(bytes,
                    wire_answer_begin(bytes, sizeof(bytes), status, request.number,
                                      base_hlc_from_ms(CLOCK_MS), detail),
                    0);
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_REPLY, .node = node, .payload = base_bytes_of(bytes, sizeof(bytes))};
    admin_feeder_receive(feeder, &envelope, &reply.base, now_ms);
}

static void start(void)
{
    trio = trio_new(1 /* shard */);
    feeder = admin_feeder_new(&(struct admin_feeder_config){
        .allocator = base_allocator_system(), .map = trio_map(trio), .send = on_send});
    cr_assert_not(admin_feeder_add(feeder, 0, &(struct shard_load_item){.kind = SHARD_LOAD_EMPTY}));
    tick(0);
    answer(WIRE_TOO_LATE, 0);
    tick(0);
}

static void finish(void)
{
    admin_feeder_free(feeder);
    trio_free(trio);
}

TestSuite(standby_feeder, .init = start, .fini = finish);

Test(standby_feeder, a_request_keeps_its_number_while_a_copy_may_run)
{
    const enum wire_answer_status statuses[] = {WIRE_NO_ANSWER, WIRE_BUSY, WIRE_NOT_LEADER,
                                                WIRE_TOO_EARLY};
    const struct wire_request first = request;
    for (size_t i = 0; i < sizeof(statuses) / sizeof(statuses[0]); i++) {
        answer(statuses[i], 0);
        request.number = 0;
        tick(100);
        cr_assert(request.number == first.number && request.last_time == first.last_time);
    }
    /* Since TOO_EARLY the feeder asks for less than the shortest time that a node can be set to allow. */
    answer(WIRE_TOO_LATE, 0);
    tick(0);
    cr_assert_neq(request.number, first.number);
    cr_assert_lt(base_hlc_to_ms(request.last_time), CLOCK_MS + now_ms + 1000);
}

Test(standby_feeder, a_full_disk_ends_the_load_with_its_reason)
{
    answer(WIRE_REFUSED, TORC_FULL);
    struct admin_feeder_failure failure = admin_feeder_failure(feeder, PATIENCE_MS, now_ms);
    cr_assert(failure.status == ADMIN_FEEDER_REFUSED &&
              strstr(wire_trouble_text(failure.why), "disk") != NULL);
    cr_assert_eq(failure.why, WIRE_TROUBLE_STANDBY_DISK_FULL);
    cr_assert_eq(admin_feeder_tick(feeder, true /* flushes */, now_ms + PATIENCE_MS), BASE_NEVER);
}

Test(standby_feeder, silent_voters_are_tried_in_turn_and_a_stall_is_explained)
{
    unsigned tried = 0;
    for (int i = 0; i < TRIO_NODES; i++, tick(2000))
        tried |= 1U << node;
    cr_assert_eq(tried, 0xE);
    answer(WIRE_BUSY, WIRE_BUSY_STUCK);
    cr_assert_eq(admin_feeder_failure(feeder, PATIENCE_MS, now_ms).status, ADMIN_FEEDER_OK);
    cr_assert_not_null(strstr(
        wire_trouble_text(admin_feeder_failure(feeder, PATIENCE_MS, now_ms + PATIENCE_MS).why),
        "locked"));
}

/* A command's first request comes before its connections stand. */
Test(standby_feeder, no_answer_is_awaited_for_a_request_that_was_not_sent)
{
    is_connected = false;
    tick(2000);
    node = 0;
    tick(100);
    cr_assert_neq(node, 0);
}

Test(standby_feeder, a_busy_leader_is_waited_for_as_long_as_it_answers)
{
    for (int second = 0; second < 3 * PATIENCE_MS / 1000; second++) {
        answer(WIRE_BUSY, 0);
        tick(1000);
        cr_assert_eq(admin_feeder_failure(feeder, PATIENCE_MS, now_ms).status, ADMIN_FEEDER_OK);
    }
    cr_assert_eq(admin_feeder_failure(feeder, PATIENCE_MS, now_ms + PATIENCE_MS).status,
                 ADMIN_FEEDER_REFUSED);
}
