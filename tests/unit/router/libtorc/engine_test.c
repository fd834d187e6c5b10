/* The tests drive the engine through the client. One node leads the only group, in which every key is absent. */
#include "router/libtorc/engine.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "router/libtorc/client.h"
#include "router/libtorc/commands.h"
#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"

enum { CALLS = 300, SENT_MAX = 64, TIMEOUT_MS = 2000 };

static struct {
    struct counting counting;
    struct libtorc_client *client;
    struct wire_arena *arena;
    uint64_t now_us;
    bool is_silent; /* The node answers no requests. */
    struct {
        enum wire_type type;
        struct base_builder body, payload;
    } sent[SENT_MAX]; /* The node's messages for the next turn. */
    size_t sent_count;
    size_t ended[TORC_DENIED + 1]; /* Calls by their status. */
} world;

static struct base_builder *node_send(enum wire_type type, const ProtobufCMessage *message)
{
    struct base_builder body = base_builder_empty(base_allocator_system());
    cr_assert_lt(world.sent_count, SENT_MAX);
    world.sent[world.sent_count].type = type;
    world.sent[world.sent_count].payload = body;
    protobuf_c_message_pack(message,
                            base_builder_grow(&body, protobuf_c_message_get_packed_size(message)));
    world.sent[world.sent_count].body = body;
    return &world.sent[world.sent_count++].payload;
}

static void requests_answer(const Torc__Wire__Request *message, struct base_bytes rest)
{
    static const struct wire_limits limits = {100, 100, 100000};
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = reply.leader_node = 1;
    reply.answer_count = message->request_count;
    reply.clock = reply.stamp = base_hlc_from_ms(1000000);
    reply.credit = message->sequence + 1000;
    struct base_builder *payload = node_send(WIRE_TYPE_REPLY, &reply.base);
    for (uint32_t i = 0; i < message->request_count; i++) {
        struct wire_request request;
        uint8_t out[1024];
        cr_assert_eq(wire_request_read(rest, &limits, &request), TORC_OK);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        size_t size =
            wire_answer_begin(out, sizeof(out), WIRE_DONE, request.number, reply.clock, 0);
        for (size_t op = 0; op < request.op_count; op++)
            size += wire_result_write(out + size, sizeof(out) - size,
                                      &(struct wire_result){.kind = WIRE_RESULT_NIL});
        wire_answer_end(out, size, request.op_count);
        base_builder_append(payload, base_bytes_of(out, size));
    }
}

static void node_take(const struct router_message *message)
{
    const ProtobufCMessage *body;
    const struct wire_envelope envelope = {.type = message->type, .body = message->body};
    cr_assert_eq(wire_body_read(world.arena, &envelope, &body), TORC_OK);
    if (message->type == WIRE_TYPE_MAP_REQUEST) {
        struct cluster_map map;
        Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
        simple_map_init(&map, 1 /* nodes */, 1 /* groups */, 1 /* vnode bits */);
        reply.map = simple_map_message(&map);
        node_send(WIRE_TYPE_MAP, &reply.base);
        torc__wire__map__free_unpacked(reply.map, NULL);
        cluster_map_fini(&map);
    } else if (message->type == WIRE_TYPE_HELLO) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        welcome.group = welcome.leader_node = 1;
        welcome.clock = welcome.stamp = base_hlc_from_ms(1000000);
        welcome.credit = 1000;
        node_send(WIRE_TYPE_WELCOME, &welcome.base);
    } else {
        cr_assert_eq(message->type, WIRE_TYPE_REQUEST); /* A router would also send reports. */
        if (!world.is_silent)
            requests_answer((const Torc__Wire__Request *)body, message->payload);
    }
}

static void run(unsigned ms)
{
    const struct router_message *messages;
    for (; ms > 0; ms--) {
        size_t count = libtorc_client_messages(world.client, &messages);
        for (size_t i = 0; i < count; i++)
            node_take(&messages[i]);
        for (struct libtorc_call *call; (call = libtorc_client_done(world.client)) != NULL;) {
            world.ended[torc_reply_status(call->reply)]++;
            libtorc_call_free(call);
        }
        world.now_us += 1000;
        libtorc_client_turn(world.client, world.now_us, world.now_us);
        for (size_t i = 0; i < world.sent_count; i++) {
            libtorc_client_receive(
                world.client,
                &(struct wire_envelope){.type = world.sent[i].type,
                                        .cluster = {{7}},
                                        .storage = {{1}},
                                        .node = 1,
                                        .incarnation = 1,
                                        .body = base_builder_bytes(&world.sent[i].body),
                                        .payload = base_builder_bytes(&world.sent[i].payload)});
            base_builder_fini(&world.sent[i].body);
            base_builder_fini(&world.sent[i].payload);
        }
        world.sent_count = 0;
    }
}

static void add(const char *name, const char *last)
{
    const struct torc_bytes words[] = {torc_text(name), torc_text("key"), torc_text(last)};
    struct libtorc_call *call;
    cr_assert_eq(libtorc_commands_call(&(struct torc_words){words, 3}, 1, false, NULL, NULL, &call),
                 TORC_OK);
    call->deadline_us = BASE_NEVER;
    libtorc_client_add(world.client, call);
}

static void world_init(void)
{
    static const char *const seeds[] = {"tcp://127.0.0.1:1"};
    const struct router_courier_config config = {.cluster = {{7}},
                                                 .client = {1, 2},
                                                 .seeds = seeds,
                                                 .seed_count = 1,
                                                 .request_timeout_ms = TIMEOUT_MS,
                                                 .silence_ms = 150,
                                                 .probe_ms = 50,
                                                 .probe_max_ms = 400,
                                                 .resend_ms = 200,
                                                 .inflight_max = 1000,
                                                 .inflight_size_max = 1 << 20,
                                                 .message_size_max = 1 << 20};
    world.client = libtorc_client_new(counting_init(&world.counting), &config);
    world.arena = wire_arena_new(&world.counting.allocator, 1 << 20);
    run(500);
}

static void world_close(void)
{
    for (unsigned ms = 0; !libtorc_client_drain(world.client); ms++) {
        cr_assert_leq(ms, TIMEOUT_MS + 10);
        run(1);
    }
    libtorc_client_close(world.client);
    libtorc_client_free(world.client);
    wire_arena_free(world.arena);
    counting_fini(&world.counting);
}

/* Pops wait beyond the handle's timeout, and other calls pass them. Closing frees all, also the LISTEN under way. */
Test(libtorc_engine, blocked_pops_end_with_the_handle)
{
    world_init();
    for (size_t i = 0; i < CALLS; i++)
        add("blpop", "0");
    add("mget", "other");
    run(TIMEOUT_MS + 500);
    cr_assert(world.ended[TORC_OK] == 1 && world.ended[TORC_TIMEOUT] == 0);
    world.is_silent = true;
    run(1100);
    world_close();
    cr_assert_eq(world.ended[TORC_CLOSED], CALLS);
}

/* Closing does not abandon a write that was sent. Without an answer its outcome is unknown. */
Test(libtorc_engine, closing_waits_for_commands)
{
    world_init();
    world.is_silent = true;
    add("set", "value");
    add("hget", "field");
    run(100);
    cr_assert(!libtorc_client_drain(world.client));
    world_close();
    cr_assert(world.ended[TORC_UNKNOWN] == 1 && world.ended[TORC_TIMEOUT] == 1);
}

/* Later calls use the connections of earlier ones, or close their own. */
Test(libtorc_engine, memory_does_not_grow_with_calls)
{
    size_t blocks = 0;
    world_init();
    for (size_t round = 1; round <= 6; round++) {
        for (size_t i = 0; i < CALLS; i++)
            add("mget", "other");
        run(400);
        cr_assert_eq(world.ended[TORC_OK], round * CALLS);
        cr_assert(round <= 3 || world.counting.blocks <= blocks);
        blocks = round == 3 ? world.counting.blocks : blocks;
    }
    world_close();
}
