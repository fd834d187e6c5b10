/* Node 1 leads three groups. The tests drive that node themselves, to see what it sends to requesters. */
#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_txn.h"
#include "lib/wire/bundle.h"

enum { GROUPS = TRIO_TXN_GROUPS, ROUTE = 100, SENT_MAX = 8 };

static struct trio *trio;
static struct shard_node *node;
static struct trio_txn_keys keys;
static struct base_builder body, payload;
static struct wire_envelope sent[SENT_MAX];

static void start(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    for (uint32_t group = 2; group <= GROUPS; group++)
        trio_txn_lead(trio, group, 1);
    trio_run(trio, 200);
    node = trio_node(trio, 1);
    keys = trio_txn_keys(trio, "k");
    body = payload = base_builder_empty(base_allocator_system());
}

static void end(void)
{
    base_builder_fini(&body);
    base_builder_fini(&payload);
    trio_free(trio);
}

TestSuite(replies, .init = start, .fini = end);

/* Adds a read that needs no other node, and returns its head. The group is the request's number. */
static Torc__Wire__Request add_read(uint32_t group)
{
    const struct wire_op op = {.type = WIRE_OP_GET,
                               .key = base_bytes_text(keys.names[(group - 1) % GROUPS])};
    size_t size = WIRE_REQUEST_HEADER_SIZE + wire_op_size(&op);
    uint8_t *at = base_builder_grow(&payload, size);
    size_t head = wire_request_begin(at, size, (struct wire_client_id){1, 1}, group,
                                     10000 /* age */, WIRE_REQUEST_STALE);
    wire_request_end(at, head + wire_op_write(at + head, size - head, &op), 1);
    Torc__Wire__Request part = TORC__WIRE__REQUEST__INIT;
    part.group = group;
    part.request_count = 1;
    part.payload_size = (uint32_t)size;
    return part;
}

static enum torc_status receive(uint64_t route, enum wire_type type, uint64_t number)
{
    const struct wire_envelope envelope = {.type = type,
                                           .cluster = trio_map(trio)->cluster,
                                           .incarnation = 1,
                                           .number = number,
                                           .body = base_builder_bytes(&body),
                                           .payload = base_builder_bytes(&payload)};
    body.size = payload.size = 0;
    return shard_node_receive(node, NULL, route, false, &envelope, node->core.now_ms);
}

static enum torc_status read_bundled(uint32_t group_count, uint64_t number)
{
    for (uint32_t group = 1; group <= group_count; group++) {
        Torc__Wire__Request part = add_read(group);
        wire_bundle_add_part(&body, &part.base);
    }
    return receive(ROUTE, WIRE_TYPE_REQUESTS, number);
}

static void read_singly(uint64_t route, bool takes_bundles)
{
    for (uint32_t group = 1; group <= GROUPS; group++) {
        Torc__Wire__Request request = add_read(group);
        request.takes_bundles = takes_bundles;
        wire_bundle_append(&body, &request.base);
        cr_assert_eq(receive(route, WIRE_TYPE_REQUEST, group), TORC_OK);
    }
}

/* Runs a turn. Returns the number of messages along the route, which `sent` then has. */
static size_t turn(uint64_t route)
{
    struct shard_node_ready ready;
    size_t count = 0;
    shard_node_turn(node, node->core.now_ms, node->core.wall_ms, &ready);
    if (ready.log != NULL)
        shard_node_stored(node, ready.log, node->core.log.durable_batch + 1, node->core.now_ms);
    for (size_t i = 0; i < ready.send_count; i++) {
        if (ready.sends[i].node != 0 || ready.sends[i].route != route)
            continue;
        cr_assert_lt(count, SENT_MAX);
        cr_assert_eq(wire_envelope_read(ready.sends[i].message, &sent[count++]), TORC_OK);
    }
    return count;
}

static void expect_answers(const struct wire_envelope *envelope, uint32_t first, uint32_t last)
{
    const ProtobufCMessage *message;
    struct wire_bundle bundle;
    struct base_bytes answers;
    struct wire_answer answer;
    cr_assert_eq(wire_body_read(node->arena, envelope, &message), TORC_OK);
    cr_assert_eq(wire_bundle_read(envelope, message, &bundle), TORC_OK);
    cr_assert_eq(bundle.count, last - first + 1);
    for (uint32_t group = first; group <= last; group++) {
        const Torc__Wire__Reply *reply = wire_bundle_next_reply(&bundle, &answers);
        cr_assert(reply->group == group && reply->answer_count == 1 && reply->credit > 0);
        cr_assert_eq(wire_answer_read(answers, &answer), TORC_OK);
        cr_assert(answer.status == WIRE_DONE && answer.number == group);
    }
}

Test(replies, a_bundle_is_taken_once_and_answered_with_one)
{
    cr_assert_eq(read_bundled(GROUPS, 1), TORC_OK);
    cr_assert_eq(read_bundled(GROUPS, 1), TORC_STALE);
    cr_assert_eq(turn(ROUTE), 1);
    expect_answers(&sent[0], 1, GROUPS);
}

Test(replies, only_a_requester_that_asks_for_bundles_gets_them)
{
    read_singly(ROUTE, true);
    cr_assert_eq(turn(ROUTE), 1);
    cr_assert_eq(read_bundled(GROUPS, 10), TORC_OK);
    read_singly(ROUTE + 1, false);
    cr_assert_eq(turn(ROUTE + 1), GROUPS);
    for (uint32_t i = 0; i < GROUPS; i++) {
        cr_assert_eq(sent[i].type, WIRE_TYPE_REPLY);
        expect_answers(&sent[i], i + 1, i + 1);
    }
}

Test(replies, a_part_for_an_unknown_group_is_refused_alone)
{
    cr_assert_eq(read_bundled(GROUPS + 1, 1), TORC_OK);
    cr_assert_eq(turn(ROUTE), 2);
    cr_assert(sent[0].type == WIRE_TYPE_REPLY && sent[0].payload.size == 0);
    expect_answers(&sent[1], 1, GROUPS);
}

Test(replies, a_large_answer_has_a_message_of_its_own)
{
    static const uint8_t value[WIRE_BUNDLE_SIZE_MAX - 100];
    const struct wire_op put = {.type = WIRE_OP_PUT,
                                .key = base_bytes_text(keys.names[GROUPS - 1]),
                                .value = base_bytes_of(value, sizeof(value))};
    struct trio_answer answer;
    cr_assert(trio_request(trio, 1, 1, &put, 1000, &answer) && answer.status == WIRE_DONE);
    cr_assert_eq(read_bundled(GROUPS, 1), TORC_OK);
    cr_assert_eq(turn(ROUTE), 2);
    expect_answers(&sent[0], 1, GROUPS - 1);
    expect_answers(&sent[1], GROUPS, GROUPS);
}

Test(replies, a_bundle_with_wrong_sizes_is_refused_whole)
{
    *base_builder_grow(&payload, 1) = 0;
    cr_assert_eq(read_bundled(GROUPS, 1), TORC_MALFORMED);
    cr_assert_eq(turn(ROUTE), 0);
}
