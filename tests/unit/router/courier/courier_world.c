#include "tests/unit/router/courier/courier_world.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "lib/wire/bundle.h"
#include "lib/base/hlc.h"
#include "ring/token.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"

static char seed_address[] = "tcp://127.0.0.1:1";
static const char *const seeds[] = {seed_address};

static void hash_in(struct world *world, uint64_t number)
{
    world->hash = (world->hash ^ number) * UINT64_C(0x9e3779b97f4a7c15);
    world->hash ^= world->hash >> 29;
}

/* Checks an answer: the first result is that of the check, and the others are those of the
 * increments. */
static void batch_answered(struct world *world, const struct batch *batch,
                           const struct wire_answer *answer)
{
    if (batch->keys == 0)
        return; /* It only reads. */
    struct wire_result result;
    size_t cursor = 0;
    cr_assert_eq(answer->status, batch->fails ? WIRE_CHECK_FAILED : WIRE_DONE);
    if (batch->fails) {
        cr_assert_eq(answer->detail, 0);
        return;
    }
    cr_assert(wire_result_next(answer, &cursor, &result));
    for (uint32_t key = 0; key < KEYS; key++) {
        if ((batch->keys >> key & 1) == 0)
            continue;
        cr_assert(wire_result_next(answer, &cursor, &result));
        cr_assert_eq(result.kind, WIRE_RESULT_INTEGER);
        world->acknowledged[key]++;
    }
    cr_assert_not(wire_result_next(answer, &cursor, &result));
}

static void batch_done(struct world *world, struct batch *batch,
                       const struct router_outcome *outcome)
{
    world->ended++;
    hash_in(world, (uint64_t)outcome->type << 32 | batch->keys);
    cr_assert_eq(batch->outcome, 0, "one outcome each");
    batch->outcome = outcome->type;
    batch->status = outcome->status;
    cr_assert_null(outcome->result);
    if (outcome->type == ROUTER_ANSWERED)
        batch_answered(world, batch, outcome->answer);
    for (uint32_t key = 0; key < KEYS && outcome->type == ROUTER_UNKNOWN; key++)
        world->unknown[key] += !batch->fails && (batch->keys >> key & 1) != 0;
}

/* `call` is a batch, or the world. Then `part` says which owner and key it is. */
static void done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    struct world *world = context;
    if (call != world) {
        batch_done(world, call, outcome);
        return;
    }
    uint32_t owner = part / KEYS, key = part % KEYS;
    cr_assert_eq(call, world);
    world->ended++;
    hash_in(world, (uint64_t)outcome->type << 32 | part);
    switch (outcome->type) {
    case ROUTER_ANSWERED:
        cr_assert_eq(outcome->result->kind, WIRE_RESULT_INTEGER);
        cr_assert_gt((int64_t)outcome->result->number, world->last_seen[owner][key],
                     "an owner sees its commands on a key out of order");
        world->last_seen[owner][key] = (int64_t)outcome->result->number;
        world->acknowledged[key]++;
        break;
    case ROUTER_UNKNOWN:
        world->unknown[key]++;
        break;
    case ROUTER_NOTHING_DONE:
        break;
    case ROUTER_REFUSED:
        cr_assert_fail("no node refuses requests in this test");
    }
}

static void send_message(struct world *world, uint32_t node, bool to_node, enum wire_type type,
                         struct base_bytes body, struct base_bytes payload)
{
    unsigned copies = world->calm ? 1 : (unsigned)base_prng_range(&world->prng, 0, 9);
    copies = copies == 0 ? 0 : copies == 9 && !to_node ? 2 : 1;
    for (; copies > 0; copies--) {
        cr_assert_lt(world->queue_count, QUEUE_MAX);
        struct message *message = &world->queue[world->queue_count++];
        uint64_t delay_us = base_prng_range(&world->prng, 100, world->calm ? 200 : 40000);
        *message = (struct message){.at_us = world->now_us + delay_us,
                                    .node = node,
                                    .to_node = to_node,
                                    .type = type,
                                    .body = base_builder_empty(&world->counting.allocator),
                                    .payload = base_builder_empty(&world->counting.allocator)};
        base_builder_append(&message->body, body);
        base_builder_append(&message->payload, payload);
    }
}

static void answer(struct world *world, uint32_t node, enum wire_type type,
                   const ProtobufCMessage *body, struct base_bytes payload)
{
    uint8_t packed[4096];
    cr_assert_leq(protobuf_c_message_get_packed_size(body), sizeof(packed));
    size_t size = protobuf_c_message_pack(body, packed);
    send_message(world, node, false, type, base_bytes_of(packed, size), payload);
}

static uint64_t clock_now(const struct world *world)
{
    return base_hlc_from_ms(1000000 + world->now_us / 1000);
}

static uint64_t map_version(const struct world *world)
{
    return world->group_2_owns || world->was_upgraded ? 2 : 1;
}

/* The map has a ring of one vnode or two. Key "a" always belongs to group 1. */
static void answer_map(struct world *world, uint32_t node)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    uint32_t count = world->group_2_owns || world->has_group_2 || world->moving ? 2 : 1;
    simple_map_init(&map, NODES, count, count - 1 /* vnode bits */);
    for (uint32_t vnode = 0; vnode < count; vnode++)
        map.owners[vnode] = 1; /* The map does not show moves. */
    if (world->group_2_owns) {
        uint32_t other = 1 - ring_vnode(ring_token(base_bytes_text("a"), 1), 1);
        map.owners[other] = 2;
        map.epochs[other] = 2;
    }
    map.limits = (struct wire_limits){.key_size_max = 100,
                                      .value_size_max = world->large ? 10000 : 100,
                                      .request_size_max = world->large ? 20000 : 200};
    map.version = map_version(world);
    map.feature_level = world->needs_upgrade ? TORC_LEVEL_SERVED - 1 : TORC_LEVEL_MAX;
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    answer(world, node, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

/* Writes an answer without results. */
static size_t answer_status(struct world *world, const struct wire_request *request, uint8_t *out,
                            size_t capacity, enum wire_answer_status status)
{
    uint64_t detail = status == WIRE_CHECK_FAILED ? 0 : world->leader;
    size_t size =
        wire_answer_begin(out, capacity, status, request->number, clock_now(world), detail);
    wire_answer_end(out, size, 0);
    return size;
}

/* In this test TORC_IF_PRESENT never holds, and all other checks do. */
static void run(struct world *world, const struct wire_request *request, size_t record)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_CHECK && op.condition == WIRE_IF_PRESENT) {
            world->records[record].check_failed = true;
            return;
        }
        int64_t *counter = &world->counters[op.key.data[0] - 'a'];
        *counter += op.type != WIRE_OP_CHECK;
        world->records[record].results[world->records[record].count++] = *counter;
    }
}

/* Answers a stale read of one key. */
static size_t read_one(struct world *world, const struct wire_request *request, uint8_t *out,
                       size_t capacity)
{
    struct wire_op op;
    size_t cursor = 0;
    cr_assert(wire_op_next(request, &cursor, &op) && op.type == WIRE_OP_GET);
    cr_assert_eq(request->last_time, 7000, "the greatest age");
    struct wire_result result = {.kind = WIRE_RESULT_INTEGER,
                                 .number = (uint64_t)world->counters[op.key.data[0] - 'a']};
    size_t size = wire_answer_begin(out, capacity, WIRE_DONE, request->number, 1, 0);
    size += wire_result_write(out + size, capacity - size, &result);
    wire_answer_end(out, size, 1);
    return size;
}

/* Runs a request, or answers from its record. */
static size_t execute(struct world *world, const struct wire_request *request, uint8_t *out,
                      size_t capacity)
{
    size_t i = 0;
    while (i < world->record_count && world->records[i].number != request->number)
        i++;
    bool late = request->last_time < clock_now(world);
    if (i == world->record_count && late) {
        size_t size =
            wire_answer_begin(out, capacity, WIRE_TOO_LATE, request->number, clock_now(world), 0);
        wire_answer_end(out, size, 0);
        return size;
    }
    if (i == world->record_count) {
        cr_assert_lt(i, RECORDS_MAX);
        cr_assert_leq(request->op_count, 64);
        world->records[i].number = request->number;
        run(world, request, i);
        world->record_count++;
    }
    if (world->records[i].check_failed)
        return answer_status(world, request, out, capacity, WIRE_CHECK_FAILED);
    size_t size = wire_answer_begin(out, capacity, WIRE_DONE, request->number, clock_now(world), 0);
    for (uint16_t j = 0; j < world->records[i].count; j++) {
        struct wire_result result = {.kind = WIRE_RESULT_INTEGER,
                                     .number = (uint64_t)world->records[i].results[j],
                                     .version = 1};
        size += wire_result_write(out + size, capacity - size, &result);
    }
    wire_answer_end(out, size, world->records[i].count);
    return size;
}

void world_vnode_leave(struct world *world, uint32_t vnode)
{
    cr_assert_neq(world->vnodes[vnode].owner, 0);
    world->vnodes[vnode].owner = 0;
    world->vnodes[vnode].next = 3 - world->vnodes[vnode].next;
    world->vnodes[vnode].epoch += 2;
}

void world_vnode_arrive(struct world *world, uint32_t vnode)
{
    world->vnodes[vnode].owner = world->vnodes[vnode].next;
}

/* Whether a group does not own the first key that a request writes. Then `owner` gets the new
 * owner, if the group knows it. A group that waits for the vnode does not. */
static bool has_moved(const struct world *world, uint32_t group, const struct wire_request *request,
                      Torc__Wire__VnodeOwner *owner)
{
    struct wire_op op;
    size_t cursor = 0;
    do {
        cr_assert(wire_op_next(request, &cursor, &op));
    } while (op.type == WIRE_OP_CHECK);
    owner->vnode = ring_vnode(ring_token(op.key, 1), 1);
    if (!world->moving || world->vnodes[owner->vnode].owner == group)
        return false;
    if (world->vnodes[owner->vnode].next != group) {
        owner->group = world->vnodes[owner->vnode].next;
        owner->epoch = world->vnodes[owner->vnode].epoch;
    }
    return true;
}

static void take_request(struct world *world, uint32_t node, const Torc__Wire__Request *message,
                         struct base_bytes rest)
{
    Torc__Wire__VnodeOwner owners[WINDOW + 1], *moved[WINDOW + 1];
    size_t moved_count = 0;
    static const struct wire_limits limits = {100, 10000, 1 << 20};
    static uint8_t payload[1 << 16];
    size_t size = 0;
    uint32_t answers = 0;
    bool leads = world->leader == node;
    for (uint32_t i = 0; i < message->request_count; i++) {
        struct wire_request request;
        cr_assert_eq(wire_request_read(rest, &limits, &request), TORC_OK);
        world->last_time = request.last_time;
        rest = base_bytes_of(rest.data + request.encoded.size, rest.size - request.encoded.size);
        if (request.number == world->unanswered[0] || request.number == world->unanswered[1])
            continue;
        answers++;
        Torc__Wire__VnodeOwner owner = TORC__WIRE__VNODE_OWNER__INIT;
        uint8_t *at = payload + size;
        size_t capacity = sizeof(payload) - size;
        if (request.flags == WIRE_REQUEST_STALE && world->replicas_fresh)
            size += read_one(world, &request, at, capacity);
        else if (!leads)
            size += answer_status(world, &request, at, capacity, WIRE_NOT_LEADER);
        else if (has_moved(world, message->group, &request, &owner)) {
            size += answer_status(world, &request, at, capacity, WIRE_MOVED);
            cr_assert_leq(moved_count, WINDOW);
            owners[moved_count] = owner;
            moved[moved_count] = &owners[moved_count];
            moved_count++;
        } else if (!world->calm && base_prng_chance(&world->prng, 1, 20))
            size +=
                answer_status(world, &request, at, capacity,
                              base_prng_chance(&world->prng, 1, 2) ? WIRE_BUSY : WIRE_TOO_EARLY);
        else if (!world->calm && base_prng_chance(&world->prng, 1, 20) &&
                 execute(world, &request, at, capacity) > 0)
            size += answer_status(world, &request, at, capacity, WIRE_NO_ANSWER);
        else
            size += execute(world, &request, at, capacity);
    }
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = message->group;
    reply.moved = moved;
    reply.n_moved = moved_count;
    reply.answer_count = answers;
    reply.clock = clock_now(world);
    reply.stamp = reply.clock;
    reply.credit = message->sequence + message->request_count - 1 + WINDOW;
    reply.map_version = map_version(world);
    reply.leader_node = world->leader;
    answer(world, node, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(payload, size));
}

static void take(struct world *world, const struct message *message)
{
    struct wire_envelope envelope = {.type = message->type,
                                     .cluster = {{7}},
                                     .storage = {{(uint8_t)message->node}},
                                     .node = message->node,
                                     .incarnation = 1,
                                     .body = base_builder_bytes(&message->body),
                                     .payload = base_builder_bytes(&message->payload)};
    if (!message->to_node) {
        router_courier_receive(world->courier, &envelope);
        return;
    }
    const ProtobufCMessage *body;
    if (message->node == world->unreachable)
        return;
    cr_assert_eq(wire_body_read(world->arena, &envelope, &body), TORC_OK);
    if (message->type == WIRE_TYPE_MAP_REQUEST) {
        answer_map(world, message->node);
    } else if (message->type == WIRE_TYPE_HELLO) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        welcome.group = ((const Torc__Wire__Hello *)body)->group;
        welcome.clock = clock_now(world);
        welcome.stamp = welcome.clock;
        welcome.request_time_max_ms = world->request_time_max_ms;
        welcome.credit = ((const Torc__Wire__Hello *)body)->sequence + WINDOW;
        welcome.map_version = map_version(world);
        welcome.leader_node = world->leader;
        answer(world, message->node, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    } else {
        struct wire_bundle bundle;
        struct base_bytes payload;
        cr_assert_eq(wire_bundle_read(&envelope, body, &bundle), TORC_OK);
        for (const Torc__Wire__Request *part;
             (part = wire_bundle_next_request(&bundle, &payload)) != NULL;)
            take_request(world, message->node, part, payload);
    }
}

void world_turn(struct world *world)
{
    const struct router_message *messages;
    router_courier_turn(world->courier, world->now_us);
    for (size_t i = 0; i < world->queue_count;) {
        struct message message = world->queue[i];
        if (message.at_us > world->now_us) {
            i++;
            continue;
        }
        world->queue[i] = world->queue[--world->queue_count];
        take(world, &message);
        base_builder_fini(&message.body);
        base_builder_fini(&message.payload);
    }
    size_t count = router_courier_messages(world->courier, &messages);
    router_courier_check(world->courier);
    world->wake_at_us = router_courier_wake_at_us(world->courier);
    for (size_t i = 0; i < count; i++) {
        hash_in(world, (uint64_t)messages[i].type << 8 | messages[i].node);
        send_message(world, messages[i].peer + 1, true, messages[i].type, messages[i].body,
                     messages[i].payload);
    }
}

void world_init_seeds(struct world *world, uint64_t seed, const char *const *addresses,
                      size_t count)
{
    *world = (struct world){.prng = base_prng_seeded(seed), .now_us = 1, .leader = 1};
    for (uint32_t i = 0; i < 2; i++) {
        world->vnodes[i].owner = world->vnodes[i].next = 1;
        world->vnodes[i].epoch = 2;
    }
    const struct base_allocator *allocator = counting_init(&world->counting);
    struct router_courier_config config = {
        .cluster = {{7}},
        .client = {1, 2},
        .seed = seed,
        .seeds = addresses,
        .seed_count = count,
        .request_timeout_ms = 2000,
        .silence_ms = 150,
        .probe_ms = 50,
        .probe_max_ms = 400,
        .resend_ms = 200,
        .inflight_max = 100,
        .inflight_size_max = 1 << 20,
        .message_size_max = 200,
    };
    world->courier = router_courier_new(
        allocator, &config, (struct router_courier_sink){.done = done, .context = world});
    world->arena = wire_arena_new(allocator, 1 << 20);
}

void world_init(struct world *world, uint64_t seed)
{
    world_init_seeds(world, seed, seeds, 1);
}

void world_fini(struct world *world)
{
    for (size_t i = 0; i < world->queue_count; i++) {
        base_builder_fini(&world->queue[i].body);
        base_builder_fini(&world->queue[i].payload);
    }
    router_courier_free(world->courier);
    wire_arena_free(world->arena);
    counting_fini(&world->counting);
}

void world_add_batch(struct world *world, struct batch *batch)
{
    uint8_t ops[512], name = 'a';
    uint16_t count = 1;
    struct wire_op check = {.type = WIRE_OP_CHECK,
                            .condition = batch->fails ? WIRE_IF_PRESENT : WIRE_IF_ABSENT,
                            .key = base_bytes_of(&name, 1)};
    size_t size = wire_op_write(ops, sizeof(ops), &check);
    for (uint32_t key = 0; key < KEYS; key++) {
        name = (uint8_t)('a' + key);
        struct wire_op op = {.type = WIRE_OP_ADD, .a = 1, .key = base_bytes_of(&name, 1)};
        if ((batch->keys >> key & 1) == 0)
            continue;
        size += wire_op_write(ops + size, sizeof(ops) - size, &op);
        count++;
    }
    struct router_courier_request request = {.ops = base_bytes_of(ops, size),
                                             .op_count = count,
                                             .deadline_us = batch->deadline_us,
                                             .call = batch};
    world->added++;
    router_courier_add_request(world->courier, &request);
}

void world_add(struct world *world, uint32_t owner, uint32_t key, struct wire_op op)
{
    uint8_t name = (uint8_t)('a' + key);
    op.key = base_bytes_of(&name, 1);
    world->added++;
    router_courier_add(world->courier, owner + 1, &op, world, owner * KEYS + key);
}

void world_turn_until(struct world *world, size_t left)
{
    for (int i = 0; i < 10000 && router_courier_inflight(world->courier) > left; i++) {
        world->now_us += 100;
        world_turn(world);
    }
    cr_assert_leq(router_courier_inflight(world->courier), left);
}

void world_add_stale(struct world *world, struct batch *batch)
{
    uint8_t ops[64];
    struct wire_op op = {.type = WIRE_OP_GET, .key = base_bytes_text("a")};
    struct router_courier_request request = {
        .ops = base_bytes_of(ops, wire_op_write(ops, sizeof(ops), &op)),
        .op_count = 1,
        .flags = WIRE_REQUEST_STALE,
        .staleness_ms = 7000,
        .deadline_us = batch->deadline_us,
        .call = batch};
    router_courier_add_request(world->courier, &request);
}
