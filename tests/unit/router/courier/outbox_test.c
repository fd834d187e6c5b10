#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

enum { SHARDS = 24 };

static struct rig rig;

static void start(uint32_t shard_count)
{
    rig_start(&rig, (struct rig_setup){.shard_count = shard_count});
}

static void end(void)
{
    rig_end(&rig);
}

TestSuite(outbox, .fini = end);

static void get_from_all(uint32_t shard_count)
{
    for (uint32_t shard = 1; shard <= shard_count; shard++)
        rig_get(&rig, shard);
}

static void put(uint32_t shard, size_t size)
{
    static const uint8_t value[1 << 20];
    rig_add(&rig, shard,
            (struct wire_op){.type = WIRE_OP_PUT, .value = base_bytes_of(value, size)});
}

Test(outbox, a_node_gets_one_message_for_all_its_shards)
{
    static const struct wire_limits limits = {100, 100, 1000};
    start(SHARDS);
    uint64_t sent_before = router_courier_counters(rig.courier)->messages_sent;
    get_from_all(SHARDS);
    cr_assert_eq(rig_send(&rig), RIG_NODES);
    cr_assert_eq(router_courier_counters(rig.courier)->messages_sent - sent_before, RIG_NODES);
    for (size_t i = 0; i < RIG_NODES; i++) {
        struct wire_bundle bundle = rig_parts(&rig, i);
        struct base_bytes payload;
        struct wire_request request;
        cr_assert_eq(bundle.count, SHARDS / RIG_NODES);
        for (const Torc__Wire__Request *part;
             (part = wire_bundle_next_request(&bundle, &payload));) {
            cr_assert_eq(rig_leader(part->group), rig.sent[i].node);
            cr_assert(part->sequence == 1 && part->request_count == 1);
            cr_assert_eq(wire_request_read(payload, &limits, &request), TORC_OK);
            cr_assert(request.number == part->group && request.encoded.size == payload.size);
        }
    }
}

/* The answers to writes of several turns may be ready together. */
Test(outbox, a_lone_request_asks_for_bundles_too)
{
    struct base_bytes payload;
    start(SHARDS);
    put(1, 10);
    cr_assert(rig_send(&rig) == 1 && rig.sent[0].type == WIRE_TYPE_REQUEST);
    struct wire_bundle bundle = rig_parts(&rig, 0);
    cr_assert(wire_bundle_next_request(&bundle, &payload)->takes_bundles);
}

Test(outbox, small_requests_do_not_wait_for_a_large_one_behind_them)
{
    start(SHARDS);
    put(1, 10);
    put(4, 10);
    put(7, WIRE_BUNDLE_SIZE_MAX);
    put(10, 1 << 20);
    put(13, 10);
    rig_turn(&rig, 0); /* The turn that has copied a large request sends none. */
    cr_assert_eq(rig_send(&rig), 4);
    cr_assert_eq(rig_parts(&rig, 0).count, 2);
    cr_assert_gt(rig.sent[1].payload.size, WIRE_BUNDLE_SIZE_MAX);
    cr_assert_gt(rig.sent[2].payload.size, 1 << 20);
    cr_assert_lt(rig.sent[3].payload.size, 100);
}

Test(outbox, a_bundle_has_no_more_parts_than_a_node_takes)
{
    enum { MANY = RIG_NODES * (WIRE_BUNDLE_PARTS_MAX + 1) };
    start(MANY);
    get_from_all(MANY);
    cr_assert_eq(rig_send(&rig), 2 * RIG_NODES);
    cr_assert_eq(rig_parts(&rig, 0).count, WIRE_BUNDLE_PARTS_MAX);
}

/* The node would drop the whole message for the sake of the shard that has not heard of the restart. */
Test(outbox, a_message_is_for_one_start_of_a_node)
{
    start(SHARDS);
    rig.incarnations[1] = 2;
    rig_welcome(&rig, 4);
    rig_get(&rig, 1);
    rig_get(&rig, 4);
    cr_assert_eq(rig_send(&rig), 2);
    cr_assert(rig.sent[0].incarnation == 1 && rig.sent[1].incarnation == 2);
}

Test(outbox, a_hello_does_not_overtake_requests)
{
    start(SHARDS);
    rig_get(&rig, 1);
    cr_assert_eq(rig_send(&rig), 1);
    rig_turn(&rig, 200000); /* The leader is silent, so the courier asks all replicas. */
    rig_get(&rig, 1);
    cr_assert_eq(rig_send(&rig), 1 + RIG_NODES);
    cr_assert(rig.sent[0].type == WIRE_TYPE_REQUEST && rig.sent[1].type == WIRE_TYPE_HELLO);
}

Test(outbox, each_part_of_a_reply_reaches_its_shard)
{
    struct base_builder payload = base_builder_empty(base_allocator_system());
    Torc__Wire__Reply first = rig_reply(1), gone = rig_reply(SHARDS + 1), last = rig_reply(4);
    Torc__Wire__Reply *parts[] = {&first, &gone, &last};
    Torc__Wire__Replies replies = TORC__WIRE__REPLIES__INIT;
    start(SHARDS);
    rig_answer(&payload, WIRE_DONE, rig_get(&rig, 1));
    first.payload_size = (uint32_t)payload.size;
    rig_answer(&payload, WIRE_DONE, rig_get(&rig, 4));
    cr_assert_eq(rig_send(&rig), 1);
    replies.parts = parts;
    replies.n_parts = 3;
    rig_receive(&rig, 1, WIRE_TYPE_REPLIES, &replies.base, base_builder_bytes(&payload));
    cr_assert_eq(rig.answered_count, 0, "the sizes do not add up");
    last.payload_size = first.payload_size;
    rig_receive(&rig, 1, WIRE_TYPE_REPLIES, &replies.base, base_builder_bytes(&payload));
    cr_assert_eq(rig.answered_count, 2);
    cr_assert_eq(router_courier_counters(rig.courier)->messages_rejected, 2);
    base_builder_fini(&payload);
}
