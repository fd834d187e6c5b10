/* A router has more large writes than the only leader can queue. The tests decide when the leader answers. */
#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "router/courier/lane.h"
#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"

enum { KIB = 1 << 10, VALUE_SIZE = 32 * KIB, QUEUE_SIZE = 4 << 20, REQUESTS_MAX = 4096 };

static struct counting counting;
static struct router_courier *courier;
static uint64_t now_us, owner;
static size_t answered;
static struct { /* The leader. */
    uint64_t queued[REQUESTS_MAX], refused[REQUESTS_MAX];
    size_t queued_count, refused_count, queued_size, large_copies, small_copies;
} leader;

static void done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    (void)context, (void)call, (void)part;
    cr_assert_eq(outcome->type, ROUTER_ANSWERED);
    answered++;
}

static void receive(enum wire_type type, const ProtobufCMessage *body, struct base_bytes payload)
{
    uint8_t packed[1024];
    cr_assert_leq(protobuf_c_message_get_packed_size(body), sizeof(packed));
    struct wire_envelope envelope = {.type = type,
                                     .cluster = {{7}},
                                     .storage = {{1}},
                                     .node = 1,
                                     .incarnation = 1,
                                     .payload = payload};
    envelope.body = base_bytes_of(packed, protobuf_c_message_pack(body, packed));
    router_courier_receive(courier, &envelope);
}

static void answer_all(const uint64_t *numbers, size_t count, enum wire_answer_status status)
{
    for (size_t i = 0; i < count; i++) {
        uint8_t payload[128];
        size_t size = wire_answer_begin(payload, sizeof(payload), status, numbers[i], 0, 0);
        if (status == WIRE_DONE)
            size += wire_result_write(payload + size, sizeof(payload) - size,
                                      &(struct wire_result){.kind = WIRE_RESULT_NIL});
        wire_answer_end(payload, size, status == WIRE_DONE);
        Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
        reply.group = reply.answer_count = reply.leader_node = 1;
        reply.map_version = 1;
        reply.clock = reply.stamp = base_hlc_from_ms(1000000);
        receive(WIRE_TYPE_REPLY, &reply.base, base_bytes_of(payload, size));
    }
}

static void requests_take(struct base_bytes rest)
{
    static const struct wire_limits limits = {100, VALUE_SIZE, 2 * VALUE_SIZE};
    while (rest.size > 0) {
        struct wire_request request;
        cr_assert_eq(wire_request_read(rest, &limits, &request), TORC_OK);
        size_t size = request.encoded.size;
        rest = base_bytes_of(rest.data + size, rest.size - size);
        ++*(size > KIB ? &leader.large_copies : &leader.small_copies);
        if (size > KIB && leader.queued_size + size > QUEUE_SIZE) {
            leader.refused[leader.refused_count++] = request.number;
            continue;
        }
        leader.queued[leader.queued_count++] = request.number;
        leader.queued_size += size;
    }
}

/* The leader queues what fits, and refuses the rest. */
static void turn(uint64_t passed_ms)
{
    const struct router_message *messages;
    now_us += passed_ms * 1000;
    router_courier_turn(courier, now_us);
    size_t count = router_courier_messages(courier, &messages);
    for (size_t i = 0; i < count; i++) {
        if (messages[i].type == WIRE_TYPE_REQUEST)
            requests_take(messages[i].payload);
    }
    answer_all(leader.refused, leader.refused_count, WIRE_BUSY);
    leader.refused_count = 0;
    router_courier_check(courier);
}

static void decide(void)
{
    answer_all(leader.queued, leader.queued_count, WIRE_DONE);
    leader.queued_count = leader.queued_size = 0;
}

static void add(enum wire_op_type type, size_t size, size_t count)
{
    static uint8_t value[VALUE_SIZE];
    const struct wire_op op = {
        .type = type, .key = base_bytes_text("k"), .value = base_bytes_of(value, size)};
    for (size_t i = 0; i < count; i++)
        router_courier_add(courier, ++owner, &op, &answered, 0 /* part */);
}

static void begin(void)
{
    static const char *const seeds[] = {"tcp://127.0.0.1:1"};
    const struct router_courier_config config = {.cluster = {{7}},
                                                 .client = {1, 2},
                                                 .seeds = seeds,
                                                 .seed_count = 1,
                                                 .request_timeout_ms = 5000,
                                                 .silence_ms = 150,
                                                 .probe_ms = 50,
                                                 .probe_max_ms = 1000,
                                                 .resend_ms = 4000,
                                                 .inflight_max = REQUESTS_MAX,
                                                 .inflight_size_max = 256 << 20,
                                                 .message_size_max = 1 << 20};
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    courier = router_courier_new(counting_init(&counting), &config,
                                 (struct router_courier_sink){.done = done});
    turn(1);
    simple_map_init(&map, 1 /* nodes */, 1 /* shards */, 1 /* vnode bits */);
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    receive(WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
    welcome.group = welcome.leader_node = 1;
    welcome.map_version = 1;
    welcome.clock = welcome.stamp = base_hlc_from_ms(1000000);
    welcome.credit = 1000000;
    receive(WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
}

static void end(size_t count)
{
    while (answered < count) {
        decide();
        turn(20);
    }
    router_courier_free(courier);
    counting_fini(&counting);
}

/* The writes are eight times the leader's queue. */
Test(router_window, each_write_is_sent_only_once)
{
    enum { COUNT = 1024 };
    begin();
    add(WIRE_OP_PUT, VALUE_SIZE, COUNT);
    end(COUNT);
    cr_assert_eq(leader.large_copies, COUNT);
}

Test(router_window, reads_and_small_writes_pass_the_writes_that_wait)
{
    begin();
    add(WIRE_OP_PUT, VALUE_SIZE, 300);
    turn(1);
    for (size_t round = 1; round <= 3; round++) {
        add(WIRE_OP_GET, 0, 2);
        add(WIRE_OP_PUT, VALUE_SIZE, 1);
        add(WIRE_OP_PUT, 100, 1);
        turn(20);
        cr_assert_eq(leader.small_copies, 3 * round);
        cr_assert_eq(leader.large_copies, ROUTER_WINDOW_FIRST / VALUE_SIZE);
    }
    end(300 + 3 * 4);
}

Test(router_window, a_burst_of_small_writes_passes_without_starving_the_large_ones)
{
    begin();
    add(WIRE_OP_PUT, VALUE_SIZE, 1000);
    add(WIRE_OP_PUT, 100, 3000);
    while (leader.small_copies < 3000) {
        size_t before = leader.large_copies;
        turn(20);
        cr_assert_gt(leader.large_copies, before);
        decide();
    }
    cr_assert_lt(leader.large_copies, 200);
    end(4000);
}

/* The first writes get no answer, as if they waited for locks. They take no room in the leader's queue. */
Test(router_window, writes_without_an_answer_hold_others_back_only_for_a_second)
{
    begin();
    add(WIRE_OP_PUT, VALUE_SIZE, 200);
    turn(1);
    const uint64_t locked[] = {1, 2, 3, 4};
    cr_assert_eq(leader.queued_count, 4);
    leader.queued_count = leader.queued_size = 0;
    for (int ms = 0; ms < 1000; ms += 20) {
        decide();
        turn(20);
    }
    cr_assert_eq(answered, 200 - 4);
    answer_all(locked, 4, WIRE_DONE);
    end(200);
}
