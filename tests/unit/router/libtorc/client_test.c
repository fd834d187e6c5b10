#include "router/libtorc/client.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "lib/wire/bundle.h"
#include "lib/base/hlc.h"
#include "ring/token.h"
#include "router/libtorc/request.h"
#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"
#include "lib/wire/cover.h"

/*
 * The tests connect the client with a simple cluster: one node leads two groups, which have a few
 * keys. It answers at once, or not at all while `silent` is set.
 */
enum { GROUPS = 2, KEYS = 40, PAGE_MAX = 3, MESSAGES_MAX = 64 };

struct key {
    uint64_t token;
    uint8_t name;
};

struct world {
    struct counting counting;
    struct libtorc_client *client;
    struct wire_arena *arena;
    uint64_t now_us;
    bool mapless, silent; /* mapless: the node sends no map. silent: it answers no requests. */
    bool needs_upgrade;
    bool moved;            /* Both vnodes belong to group 2, but the map is older. */
    struct key keys[KEYS]; /* Sorted by token. */
    size_t key_count;
    uint64_t sequence;
    struct { /* Messages from the node that the client has not received yet. */
        enum wire_type type;
        struct base_builder body, payload;
    } queue[MESSAGES_MAX];
    size_t queue_count;
};

static const char *const seeds[] = {"tcp://127.0.0.1:1"};

static uint32_t owner_of(const struct world *world, uint32_t vnode)
{
    return world->moved ? 2 : 1 + vnode;
}

static uint32_t group_of(const struct world *world, uint64_t token)
{
    return owner_of(world, ring_vnode(token, 1));
}

static void queue_message(struct world *world, enum wire_type type, const ProtobufCMessage *body,
                          struct base_bytes payload)
{
    uint8_t packed[1024];
    size_t size = protobuf_c_message_pack(body, packed);
    cr_assert_lt(world->queue_count, MESSAGES_MAX);
    size_t at = world->queue_count++;
    world->queue[at].type = type;
    world->queue[at].body = base_builder_empty(&world->counting.allocator);
    world->queue[at].payload = base_builder_empty(&world->counting.allocator);
    base_builder_append(&world->queue[at].body, base_bytes_of(packed, size));
    base_builder_append(&world->queue[at].payload, payload);
}

static void queue_map(struct world *world)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, 1 /* nodes */, GROUPS, 1 /* vnode bits */);
    map.feature_level = world->needs_upgrade ? TORC_LEVEL_SERVED - 1 : TORC_LEVEL_MAX;
    map.version = 2 - world->needs_upgrade;
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    queue_message(world, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

/* Writes the vnodes that an answer covers behind its keys, or in place of its number. */
static void write_cover(const struct world *world, uint32_t group, const struct wire_op *op,
                        const uint32_t counts[2], uint8_t *bytes, size_t size,
                        struct wire_result *result)
{
    uint32_t first = ring_vnode(op->a, 1);
    uint32_t end = result->number == 0 ? 2 : ring_vnode(result->number - 1, 1) + 1;
    size = op->type == WIRE_OP_SCAN ? size : 0;
    for (uint32_t i = first; i < end && op->type != WIRE_OP_SCAN; i++) {
        if (owner_of(world, i) != group)
            continue;
        base_put_le32(bytes + size, counts[i]);
        size += 4;
    }
    wire_cover_write(bytes + size, op->a, end - first);
    for (uint32_t i = first; i < end; i++) {
        if (owner_of(world, i) == group)
            wire_cover_add(bytes + size, i - first);
    }
    result->bytes = base_bytes_of(bytes, size + wire_cover_size(end - first));
}

/* Answers with keys of a group, beginning with token `op->a`: at most `op->b`, and PAGE_MAX. */
static size_t answer_walk(const struct world *world, uint32_t group, const struct wire_op *op,
                          uint8_t *at, size_t capacity)
{
    uint8_t rows[1024];
    uint32_t counts[2] = {0};
    size_t size = 0, count = 0, i = 0;
    uint64_t most = op->b < PAGE_MAX ? op->b : PAGE_MAX;
    for (; i < world->key_count; i++) {
        const struct key *key = &world->keys[i];
        if (key->token < op->a || group_of(world, key->token) != group)
            continue;
        if (count == most)
            break;
        count++;
        counts[ring_vnode(key->token, 1)]++;
        size += wire_key_write(rows + size, sizeof(rows) - size, key->token,
                               base_bytes_of(&key->name, 1));
    }
    struct wire_result result = {.kind = WIRE_RESULT_KEYS,
                                 .number = i < world->key_count ? world->keys[i].token : 0,
                                 .bytes = base_bytes_of(rows, size)};
    write_cover(world, group, op, counts, rows, size, &result);
    return wire_result_write(at, capacity, &result);
}

static size_t execute(const struct world *world, uint32_t group, const struct wire_request *request,
                      uint8_t *out, size_t capacity)
{
    struct wire_op op;
    size_t first = 0;
    cr_assert(wire_op_next(request, &first, &op));
    if (op.flags == WIRE_OP_COVER && group_of(world, op.a) != group) {
        size_t moved = wire_answer_begin(out, capacity, WIRE_MOVED, request->number, 5, 0);
        wire_answer_end(out, moved, 0);
        return moved;
    }
    size_t size = wire_answer_begin(out, capacity, WIRE_DONE, request->number, 5, 0);
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        struct wire_result result = {.kind = WIRE_RESULT_INTEGER, .number = op.a, .version = 1};
        if (op.key.size == 0)
            size += answer_walk(world, group, &op, out + size, capacity - size);
        else
            size += wire_result_write(out + size, capacity - size, &result);
    }
    wire_answer_end(out, size, request->op_count);
    return size;
}

static void answer_request(struct world *world, const Torc__Wire__Request *message,
                           struct base_bytes rest)
{
    static const struct wire_limits limits = {100, 100, 1000};
    uint8_t payload[8192];
    size_t size = 0;
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    for (uint32_t i = 0; i < message->request_count; i++) {
        struct wire_request request;
        cr_assert_eq(wire_request_read(rest, &limits, &request), TORC_OK);
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        size += execute(world, message->group, &request, payload + size, sizeof(payload) - size);
    }
    Torc__Wire__VnodeOwner owner = TORC__WIRE__VNODE_OWNER__INIT, *owners[] = {&owner};
    owner.group = 2;
    owner.epoch = 2;
    reply.moved = owners;
    reply.n_moved = world->moved && message->group == 1;
    reply.group = message->group;
    reply.answer_count = message->request_count;
    reply.clock = reply.stamp = base_hlc_from_ms(1000000);
    reply.credit = message->sequence + 100;
    reply.map_version = 1;
    reply.leader_node = 1;
    queue_message(world, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(payload, size));
}

static void answer_message(struct world *world, const struct router_message *message)
{
    const ProtobufCMessage *body;
    struct wire_envelope envelope = {
        .type = message->type, .body = message->body, .payload = message->payload};
    cr_assert_eq(wire_body_read(world->arena, &envelope, &body), TORC_OK);
    if (message->type == WIRE_TYPE_MAP_REQUEST && !world->mapless) {
        queue_map(world);
    } else if (message->type == WIRE_TYPE_HELLO) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        const Torc__Wire__Hello *hello = (const Torc__Wire__Hello *)body;
        cr_assert(hello->level_min == TORC_LEVEL_SERVED && hello->level_max == TORC_LEVEL_MAX);
        welcome.group = hello->group;
        welcome.clock = welcome.stamp = base_hlc_from_ms(1000000);
        welcome.credit = 100;
        welcome.map_version = 1;
        welcome.leader_node = 1;
        queue_message(world, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    } else if (wire_type_has_requests(message->type) && !world->silent) {
        struct wire_bundle bundle;
        struct base_bytes payload;
        cr_assert_eq(wire_bundle_read(&envelope, body, &bundle), TORC_OK);
        for (const Torc__Wire__Request *part;
             (part = wire_bundle_next_request(&bundle, &payload)) != NULL;)
            answer_request(world, part, payload);
    }
}

static void turn(struct world *world)
{
    const struct router_message *messages;
    struct router_courier *courier = libtorc_client_courier(world->client);
    for (size_t i = 0; i < world->queue_count; i++) {
        struct wire_envelope envelope = {.type = world->queue[i].type,
                                         .cluster = {{7}},
                                         .storage = {{1}},
                                         .node = 1,
                                         .incarnation = 1,
                                         .body = base_builder_bytes(&world->queue[i].body),
                                         .payload = base_builder_bytes(&world->queue[i].payload)};
        router_courier_receive(courier, &envelope);
        base_builder_fini(&world->queue[i].body);
        base_builder_fini(&world->queue[i].payload);
    }
    world->queue_count = 0;
    size_t count = libtorc_client_messages(world->client, &messages);
    for (size_t i = 0; i < count; i++)
        answer_message(world, &messages[i]);
    router_courier_check(courier);
}

static void world_init(struct world *world)
{
    struct router_courier_config config = {
        .cluster = {{7}},
        .client = {1, 2},
        .seeds = seeds,
        .seed_count = 1,
        .request_timeout_ms = 2000,
        .silence_ms = 150,
        .probe_ms = 50,
        .probe_max_ms = 400,
        .resend_ms = 200,
        .inflight_max = 100,
        .inflight_size_max = 1 << 20,
        .message_size_max = 1000,
    };
    *world = (struct world){.now_us = 1};
    world->client = libtorc_client_new(counting_init(&world->counting), &config);
    world->arena = wire_arena_new(&world->counting.allocator, 1 << 20);
    for (uint64_t i = 0; i < KEYS; i++) /* In pairs with the same position. */
        world->keys[i] =
            (struct key){(i / 2) * 2 * UINT64_C(0x0640000000000001) + i % 2, (uint8_t)('0' + i)};
    world->key_count = KEYS;
    router_courier_turn(libtorc_client_courier(world->client), world->now_us);
}

static void world_fini(struct world *world)
{
    for (size_t i = 0; i < world->queue_count; i++) {
        base_builder_fini(&world->queue[i].body);
        base_builder_fini(&world->queue[i].payload);
    }
    libtorc_client_free(world->client);
    wire_arena_free(world->arena);
    counting_fini(&world->counting);
}

/* Runs turns until a call has its reply, or until a time. */
static struct libtorc_call *await(struct world *world, uint64_t until_us)
{
    struct libtorc_call *call;
    turn(world);
    while ((call = libtorc_client_done(world->client)) == NULL && world->now_us < until_us) {
        world->now_us += 1000;
        router_courier_turn(libtorc_client_courier(world->client), world->now_us);
        turn(world);
    }
    return call;
}

static struct libtorc_call *add_call(struct world *world, uint64_t deadline_us)
{
    struct torc_request *request = torc_request_new();
    torc_request_add(request, torc_text("k"), 5);
    struct libtorc_call *call =
        libtorc_call_new(base_builder_bytes(&request->ops), request->op_count);
    torc_request_free(request);
    call->deadline_us = deadline_us;
    libtorc_client_add(world->client, call);
    return call;
}

static struct libtorc_call *add_walk(struct world *world, struct libtorc_walk *walk,
                                     uint64_t deadline_us)
{
    struct libtorc_call *call = libtorc_call_new(base_bytes_of(NULL, 0), 0);
    walk->timeout_us = 100000;
    walk->rows = base_builder_empty(&world->counting.allocator);
    call->walk = walk;
    call->deadline_us = deadline_us;
    libtorc_client_add(world->client, call);
    return call;
}

Test(libtorc_client, a_call_gets_its_reply)
{
    static struct world world;
    world_init(&world);
    struct libtorc_call *call = add_call(&world, 1000000);
    cr_assert_eq(await(&world, 500000), call);
    cr_assert_eq(torc_reply_outcome(call->reply), TORC_HAPPENED);
    cr_assert_eq(torc_reply_result(call->reply, 0)->number, 5);
    libtorc_call_free(call);
    world_fini(&world);
}

/* A call that was not sent did not happen; one that was sent has an unknown outcome. */
Test(libtorc_client, a_deadline_ends_a_call_with_a_true_outcome)
{
    static struct world world;
    world_init(&world);
    world.mapless = true;
    struct libtorc_call *call = add_call(&world, 20000);
    cr_assert_leq(libtorc_client_wake_at_us(world.client), 20000);
    cr_assert_eq(await(&world, 500000), call);
    cr_assert_leq(world.now_us, 21000);
    cr_assert_eq(torc_reply_status(call->reply), TORC_TIMEOUT);
    libtorc_call_free(call);

    world.mapless = false;
    world.silent = true;
    call = add_call(&world, world.now_us + 900000);
    cr_assert_eq(await(&world, world.now_us + 2000000), call);
    cr_assert_eq(torc_reply_outcome(call->reply), TORC_OUTCOME_UNKNOWN, "it was sent");
    libtorc_call_free(call);
    world_fini(&world);
}

Test(libtorc_client, a_call_that_waits_past_its_deadline_is_not_sent)
{
    static struct world world;
    world_init(&world);
    add_call(&world, 1000000);
    libtorc_call_free(await(&world, 500000));
    uint64_t copies = router_courier_counters(libtorc_client_courier(world.client))->copies;
    struct libtorc_call *call = add_call(&world, world.now_us - 1);
    cr_assert_eq(await(&world, world.now_us), call);
    cr_assert_eq(torc_reply_outcome(call->reply), TORC_DID_NOT_HAPPEN);
    cr_assert_eq(torc_reply_status(call->reply), TORC_TIMEOUT);
    cr_assert_str_eq(torc_reply_text(call->reply), "its deadline came before it could be sent");
    cr_assert_eq(router_courier_counters(libtorc_client_courier(world.client))->copies, copies);
    libtorc_call_free(call);
    world_fini(&world);
}

Test(libtorc_client, walks_wait_for_the_map_until_their_deadline)
{
    static struct world world;
    struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = 100};
    world_init(&world);
    world.mapless = true;
    struct libtorc_call *call = add_walk(&world, &walk, 30000);
    turn(&world);
    cr_assert_leq(libtorc_client_wake_at_us(world.client), 30000);
    cr_assert_eq(await(&world, 100000), call);
    cr_assert(walk.status == TORC_TIMEOUT && torc_reply_status(call->reply) == TORC_TIMEOUT);
    libtorc_call_free(call);

    walk.status = TORC_OK;
    call = add_walk(&world, &walk, world.now_us + 900000);
    cr_assert_null(await(&world, world.now_us + 10000));
    world.mapless = false;
    cr_assert_eq(await(&world, world.now_us + 800000), call);
    cr_assert(walk.status == TORC_OK && walk.sum == KEYS);
    libtorc_call_free(call);
    world_fini(&world);
}

/* The first call waits when the old map comes, and the second one is added later. */
Test(libtorc_client, an_old_cluster_fails_calls_at_once_until_it_is_raised)
{
    static struct world world;
    struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = 100};
    world_init(&world);
    world.needs_upgrade = true;
    for (int i = 0; i < 3; i++) {
        struct libtorc_call *call =
            i < 2 ? add_call(&world, 5000000) : add_walk(&world, &walk, 5000000);
        cr_assert_eq(await(&world, world.now_us + 10000), call);
        cr_assert_eq(torc_reply_outcome(call->reply), TORC_DID_NOT_HAPPEN);
        cr_assert_eq(torc_reply_status(call->reply), TORC_UNSUPPORTED);
        cr_assert_not_null(strstr(torc_reply_text(call->reply), "`torc-admin upgrade`"));
        libtorc_call_free(call);
    }
    cr_assert_eq(router_courier_counters(libtorc_client_courier(world.client))->probes, 0);
    world.needs_upgrade = false;
    cr_assert_null(await(&world, world.now_us + 300000));
    struct libtorc_call *call = add_call(&world, 5000000);
    cr_assert_eq(await(&world, world.now_us + 100000), call);
    cr_assert_eq(torc_reply_status(call->reply), TORC_OK);
    libtorc_call_free(call);
    world_fini(&world);
}

Test(libtorc_client, a_count_counts_keys_of_a_moved_vnode_once)
{
    for (int moved = 0; moved < 2; moved++) {
        static struct world world;
        struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = 100};
        world_init(&world);
        world.moved = moved == 1;
        struct libtorc_call *call = add_walk(&world, &walk, 1000000);
        cr_assert_eq(await(&world, 800000), call);
        cr_assert(walk.status == TORC_OK && walk.sum == KEYS, "%lu", walk.sum);
        cr_assert_eq(router_courier_counters(libtorc_client_courier(world.client))->moved,
                     (uint64_t)moved);
        libtorc_call_free(call);
        world_fini(&world);
    }
}

/* The bound of a step is the first token that some group has not reached. */
Test(libtorc_client, a_scan_step_ends_where_the_first_group_ends)
{
    static struct world world;
    struct libtorc_walk walk = {.type = WIRE_OP_SCAN, .count = 100};
    world_init(&world);
    struct libtorc_call *call = add_walk(&world, &walk, 1000000);
    cr_assert_eq(await(&world, 800000), call);
    cr_assert(walk.status == TORC_OK && walk.bounded);
    cr_assert_eq(walk.bound, world.keys[PAGE_MAX].token, "the first group has the lower tokens");
    uint64_t token;
    struct base_bytes key;
    size_t cursor = 0, count = 0;
    while (wire_key_next(base_builder_bytes(&walk.rows), &cursor, &token, &key) == TORC_OK)
        count++;
    cr_assert_eq(count, GROUPS * PAGE_MAX);
    base_builder_fini(&walk.rows);
    libtorc_call_free(call);
    world_fini(&world);
}

/* The timeout of a step begins with the step. */
Test(libtorc_client, each_step_of_a_walk_has_the_whole_timeout)
{
    static struct world world;
    struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = 100};
    world_init(&world);
    add_call(&world, 1000000);
    libtorc_call_free(await(&world, 500000)); /* From here on the client knows the leaders. */
    struct libtorc_call *call = add_walk(&world, &walk, 1000000), *done;
    do { /* Each step has a timeout of 100 ms, and its answer takes 90 ms. */
        turn(&world);
        done = libtorc_client_done(world.client);
        world.now_us += 90000;
        router_courier_turn(libtorc_client_courier(world.client), world.now_us);
    } while (done == NULL);
    cr_assert_eq(done, call);
    cr_assert(walk.status == TORC_OK && walk.sum == KEYS);
    libtorc_call_free(call);
    world_fini(&world);
}

/* A count without answers did not happen. */
Test(libtorc_client, walks_end_when_a_group_does_not_answer)
{
    static struct world world;
    struct libtorc_walk count = {.type = WIRE_OP_COUNT, .count = 100};
    world_init(&world);
    world.silent = true;
    struct libtorc_call *call = add_walk(&world, &count, 1000000);
    cr_assert_eq(await(&world, 2000000), call);
    cr_assert_eq(torc_reply_outcome(call->reply), TORC_DID_NOT_HAPPEN);
    cr_assert_eq(torc_reply_status(call->reply), TORC_TIMEOUT);
    libtorc_call_free(call);
    world_fini(&world);
}

/* A call that was sent has an unknown outcome; the others did not happen. */
Test(libtorc_client, closing_ends_every_call)
{
    static struct world world;
    struct libtorc_walk walk = {.type = WIRE_OP_COUNT, .count = 100};
    struct libtorc_walk late = {.type = WIRE_OP_COUNT, .count = 100};
    world_init(&world);
    world.silent = true;
    struct libtorc_call *sent = add_call(&world, 1000000);
    add_walk(&world, &walk, 1000000);
    cr_assert_null(await(&world, 50000));
    struct libtorc_call *unsent = add_call(&world, 1000000);
    add_walk(&world, &late, 1000000);
    libtorc_client_close(world.client);
    size_t count = 0;
    for (struct libtorc_call *call; (call = libtorc_client_done(world.client)) != NULL; count++) {
        cr_assert_eq(torc_reply_status(call->reply), TORC_CLOSED);
        cr_assert_eq(torc_reply_outcome(call->reply),
                     call == sent ? TORC_OUTCOME_UNKNOWN : TORC_DID_NOT_HAPPEN);
        cr_assert(call != unsent || torc_reply_count(call->reply) == 0);
        libtorc_call_free(call);
    }
    cr_assert_eq(count, 4);
    world_fini(&world);
}
