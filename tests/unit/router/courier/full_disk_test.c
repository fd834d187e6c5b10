/* Leaders refuse requests, because the disk of a node is nearly full or a key is locked; or they are slow. One node
 * leads two groups, and the tests decide what it answers. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "ring/ring.h"
#include "ring/token.h"
#include "lib/base/builder.h"
#include "router/courier/courier.h"
#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"
#include "lib/wire/body.h"

enum { PARTS = 4, GROUPS = 2, TEXT_SIZE = 256 };

struct world {
    struct counting counting;
    struct router_courier *courier;
    struct wire_arena *arena;
    uint64_t now_us;
    uint64_t number;           /* The number of the last request that was sent. */
    char sent[TEXT_SIZE];      /* The request of the last turn, with its group: "1: PUT GET". */
    char outcomes[PARTS][128]; /* The outcome of each part; "": none yet. */
};

static uint32_t group_of(struct base_bytes key)
{
    return 1 + ring_vnode(ring_token(key, 1), 1);
}

/* A key of the group, of one letter. */
static struct base_bytes key_of(uint32_t group)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    size_t i = 0;
    while (group_of(base_bytes_of(&letters[i], 1)) != group)
        i++;
    return base_bytes_of(&letters[i], 1);
}

static void done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    struct world *world = context;
    cr_assert_eq(call, world);
    cr_assert_str_empty(world->outcomes[part], "a second outcome");
    const char *text = outcome->type == ROUTER_ANSWERED ? "answered" : outcome->reason;
    if (text == NULL)
        text = torc_status_text(outcome->status);
    snprintf(world->outcomes[part], sizeof(world->outcomes[part]), "%s", text);
}

static void receive(struct world *world, enum wire_type type, const ProtobufCMessage *body,
                    struct base_bytes payload)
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
    router_courier_receive(world->courier, &envelope);
    router_courier_check(world->courier);
}

static void receive_map(struct world *world)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, 1 /* nodes */, GROUPS, 1 /* vnode bits */);
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    receive(world, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

/* Writes group and operations of a REQUEST message to world->sent. */
static void describe(struct world *world, const struct router_message *message)
{
    static const struct wire_limits limits = {100, 100, 1000};
    static const char *const names[] = {
        [WIRE_OP_GET] = "GET", [WIRE_OP_STAT] = "STAT", [WIRE_OP_PUT] = "PUT"};
    struct wire_envelope envelope = {.type = message->type, .body = message->body};
    const ProtobufCMessage *body;
    struct wire_request request;
    struct wire_op op;
    cr_assert_eq(wire_body_read(world->arena, &envelope, &body), TORC_OK);
    const Torc__Wire__Request *head = (const Torc__Wire__Request *)body;
    cr_assert_eq(head->request_count, 1);
    cr_assert_eq(wire_request_read(message->payload, &limits, &request), TORC_OK);
    size_t size = strlen(world->sent);
    size += (size_t)snprintf(world->sent + size, TEXT_SIZE - size, "%u:", head->group);
    for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);)
        size += (size_t)snprintf(world->sent + size, TEXT_SIZE - size, " %s", names[op.type]);
    world->number = request.number;
}

static void turn(struct world *world, uint64_t passed_us)
{
    const struct router_message *messages;
    world->now_us += passed_us;
    world->sent[0] = '\0';
    router_courier_turn(world->courier, world->now_us);
    size_t count = router_courier_messages(world->courier, &messages);
    for (size_t i = 0; i < count; i++) {
        if (messages[i].type == WIRE_TYPE_REQUEST)
            describe(world, &messages[i]);
    }
    router_courier_check(world->courier);
}

/* Answers the last request like the leader of a group. `disk_node` has the full disk; 0: there is
 * none. */
static void answer_with(struct world *world, uint32_t group, enum wire_answer_status status,
                        uint64_t detail, uint32_t disk_node)
{
    bool refuses = status != WIRE_DONE;
    uint8_t payload[128];
    struct wire_result nothing = {.kind = WIRE_RESULT_NIL};
    size_t size = wire_answer_begin(payload, sizeof(payload), status, world->number, 0, detail);
    if (!refuses)
        size += wire_result_write(payload + size, sizeof(payload) - size, &nothing);
    wire_answer_end(payload, size, refuses ? 0 : 1);
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = group;
    reply.answer_count = 1;
    reply.clock = reply.stamp = base_hlc_from_ms(1000000);
    reply.credit = 100 + world->number;
    reply.map_version = reply.leader_node = 1;
    reply.disk_node = disk_node;
    reply.disk_free_bytes = disk_node == 0 ? 0 : 3 << 20;
    reply.disk_needed_bytes = disk_node == 0 ? 0 : 5 << 20;
    receive(world, WIRE_TYPE_REPLY, &reply.base, base_bytes_of(payload, size));
    turn(world, 0);
}

static void answer(struct world *world, uint32_t group, bool refuses, uint32_t disk_node)
{
    answer_with(world, group, refuses ? WIRE_REFUSED : WIRE_DONE, refuses ? TORC_FULL : 0,
                disk_node);
}

static void world_init(struct world *world)
{
    static const char *const seeds[] = {"tcp://127.0.0.1:1"};
    const struct router_courier_config config = {.cluster = {{7}},
                                                 .client = {1, 2},
                                                 .seeds = seeds,
                                                 .seed_count = 1,
                                                 .request_timeout_ms = 1000,
                                                 .silence_ms = 150,
                                                 .probe_ms = 50,
                                                 .probe_max_ms = 1000,
                                                 .resend_ms = 500,
                                                 .inflight_max = 100,
                                                 .inflight_size_max = 100000,
                                                 .message_size_max = 10000};
    memset(world, 0, sizeof(*world));
    const struct base_allocator *allocator = counting_init(&world->counting);
    world->arena = wire_arena_new(allocator, 1 << 20);
    world->courier = router_courier_new(
        allocator, &config, (struct router_courier_sink){.done = done, .context = world});
    turn(world, 1000);
    receive_map(world);
    for (uint32_t group = 1; group <= GROUPS; group++) {
        Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
        welcome.group = group;
        welcome.clock = welcome.stamp = base_hlc_from_ms(1000000);
        welcome.credit = 100;
        welcome.map_version = welcome.leader_node = 1;
        receive(world, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    }
}

static void world_fini(struct world *world)
{
    cr_assert_eq(router_courier_inflight(world->courier), 0);
    cr_assert_eq(router_courier_inflight_size(world->courier), 0);
    router_courier_free(world->courier);
    wire_arena_free(world->arena);
    counting_fini(&world->counting);
}

static void add(struct world *world, enum wire_op_type type, uint32_t part)
{
    const struct wire_op op = {.type = type, .key = key_of(1)};
    router_courier_add(world->courier, 1 /* owner */, &op, world, part);
}

/* Operations of one connection on one key share a request. If it is refused, the courier sends each
 * operation alone, in their order. */
Test(full_disk, reads_that_share_a_refused_request_are_answered)
{
    struct world world;
    world_init(&world);
    add(&world, WIRE_OP_GET, 0);
    add(&world, WIRE_OP_PUT, 1);
    add(&world, WIRE_OP_GET, 2);
    turn(&world, 1000);
    cr_assert_str_eq(world.sent, "1: GET PUT GET");
    uint64_t shared = world.number;
    answer(&world, 1, true, 2);
    cr_assert_str_eq(world.sent, "1: GET");
    cr_assert_neq(world.number, shared, "a request with other bytes needs a new id");
    add(&world, WIRE_OP_GET, 3); /* It waits behind the others. */
    answer(&world, 1, false, 2);
    cr_assert_str_eq(world.outcomes[0], "answered");
    cr_assert_str_eq(world.sent, "1: PUT");
    answer(&world, 1, true, 2);
    cr_assert_str_eq(world.outcomes[1], "shard 1 is read-only: the disk of node 2 is nearly full "
                                        "(3.0 MiB free, 5.0 MiB needed)");
    cr_assert_str_eq(world.sent, "1: GET");
    cr_assert_str_empty(world.outcomes[2]);
    answer(&world, 1, false, 2);
    cr_assert_str_eq(world.outcomes[2], "answered");
    cr_assert_str_eq(world.sent, "1: GET");
    answer(&world, 1, false, 2);
    cr_assert_str_eq(world.outcomes[3], "answered");
    world_fini(&world);
}

/* Every operation still ends at the deadline of the shared request. */
Test(full_disk, separated_operations_keep_their_deadline)
{
    struct world world;
    world_init(&world);
    add(&world, WIRE_OP_PUT, 0);
    add(&world, WIRE_OP_GET, 1);
    turn(&world, 1000);
    turn(&world, 400000);
    answer(&world, 1, true, 2);
    turn(&world, 598000);
    cr_assert_str_empty(world.outcomes[0]);
    turn(&world, 1000);
    cr_assert_str_eq(world.outcomes[0], "the leader did not answer");
    cr_assert_not(world.outcomes[1][0] == '\0');
    world_fini(&world);
}

static void add_transaction(struct world *world)
{
    uint8_t ops[256];
    size_t size = 0;
    for (uint32_t group = 1; group <= GROUPS; group++) {
        const struct wire_op put = {.type = WIRE_OP_PUT, .key = key_of(group)};
        wire_op_write(ops + size, sizeof(ops) - size, &put);
        size += wire_op_size(&put);
    }
    const struct router_courier_request request = {.ops = base_bytes_of(ops, size),
                                                   .op_count = GROUPS,
                                                   .deadline_us = world->now_us + 1000000,
                                                   .call = world};
    router_courier_add_request(world->courier, &request);
    turn(world, 1000);
    cr_assert_str_eq(world->sent, "1: PUT PUT");
}

/* The group that refuses the transaction has room itself. So the courier asks the leader of the
 * other group, and that names the disk. */
Test(full_disk, a_transaction_names_the_disk_of_another_shard)
{
    struct world world;
    world_init(&world);
    add_transaction(&world);
    answer(&world, 1, true, 0);
    cr_assert_str_eq(world.sent, "2: STAT");
    answer(&world, 2, false, 3);
    cr_assert_str_eq(world.sent, "1: PUT PUT");
    answer(&world, 1, true, 0);
    cr_assert_str_eq(world.outcomes[0], "shard 2 is read-only: the disk of node 3 is nearly full "
                                        "(3.0 MiB free, 5.0 MiB needed)");
    world_fini(&world);
}

/* The group that refuses the transaction names the disk, so the courier does not ask the other
 * group. */
Test(full_disk, a_transaction_names_the_disk_of_its_own_shard)
{
    struct world world;
    world_init(&world);
    add_transaction(&world);
    answer(&world, 1, true, 2);
    cr_assert_not_null(strstr(world.outcomes[0], "shard 1 is read-only: the disk of node 2"));
    world_fini(&world);
}

/* The group records that a request costs too much, so no earlier copy can have run. */
Test(costly_requests, a_refusal_holds_for_all_copies)
{
    struct world world;
    world_init(&world);
    add_transaction(&world);
    turn(&world, 600000);
    cr_assert_str_eq(world.sent, "1: PUT PUT");
    answer_with(&world, 1, WIRE_REFUSED, WIRE_REFUSED_COSTLY, 0);
    cr_assert_str_eq(world.outcomes[0], torc_status_text(TORC_TOO_LARGE));
    world_fini(&world);
}

/* After 150 ms the courier sends the transaction again, since there may be room now. */
Test(full_disk, a_silent_shard_is_not_waited_for)
{
    struct world world;
    world_init(&world);
    add_transaction(&world);
    answer(&world, 1, true, 0);
    cr_assert_str_eq(world.sent, "2: STAT");
    turn(&world, 149000);
    cr_assert_str_empty(world.sent);
    turn(&world, 1000);
    cr_assert_str_eq(world.sent, "1: PUT PUT");
    answer(&world, 1, true, 0);
    cr_assert_str_eq(world.outcomes[0],
                     "a shard is read-only: the disk of one of its nodes is nearly full");
    world_fini(&world);
}

/* A request that may not wait for its key in the leader waits alone, and says so at its deadline. */
Test(locked_keys, other_requests_pass_a_refused_waiter)
{
    struct world world;
    world_init(&world);
    add(&world, WIRE_OP_PUT, 0);
    turn(&world, 1000);
    answer_with(&world, 1, WIRE_BUSY, WIRE_BUSY_STUCK, 0);
    cr_assert_str_empty(world.sent);
    router_courier_add(world.courier, 2 /* owner */,
                       &(struct wire_op){.type = WIRE_OP_GET, .key = key_of(1)}, &world, 1);
    turn(&world, 0);
    cr_assert_str_eq(world.sent, "1: GET");
    answer(&world, 1, false, 0);
    unsigned copies = 0;
    while (world.outcomes[0][0] == '\0') {
        turn(&world, 1000);
        copies += world.sent[0] != '\0';
        if (world.sent[0] != '\0')
            answer_with(&world, 1, WIRE_BUSY, WIRE_BUSY_STUCK, 0);
    }
    cr_assert(copies >= 4 && copies <= 8, "%u copies", copies);
    cr_assert_not_null(strstr(world.outcomes[0], "keeps a key locked"));
    world_fini(&world);
}

/* Once requests on keys that stay locked have their share of the courier, further ones fail. */
Test(locked_keys, waiters_have_a_share_of_the_courier)
{
    static const uint8_t value[90];
    const struct wire_op put = {
        .type = WIRE_OP_PUT, .key = key_of(1), .value = base_bytes_of(value, sizeof(value))};
    struct world world;
    world_init(&world);
    uint64_t owner = 0;
    while (world.outcomes[0][0] == '\0') {
        cr_assert_lt(router_courier_inflight_size(world.courier), 30000);
        router_courier_add(world.courier, ++owner, &put, &world, 0);
        turn(&world, 0);
        answer_with(&world, 1, WIRE_BUSY, WIRE_BUSY_STUCK, 0);
    }
    cr_assert_gt(router_courier_inflight_size(world.courier), 20000);
    cr_assert_not_null(strstr(world.outcomes[0], "too many commands wait for it"));
    router_courier_free(world.courier);
    wire_arena_free(world.arena);
    counting_fini(&world.counting);
}

/* Answers a HELLO that was sent so long ago. */
static void echo(struct world *world, uint64_t age_us, uint32_t delay_ms)
{
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    welcome.map_version = welcome.group = welcome.leader_node = 1;
    welcome.clock = welcome.stamp = base_hlc_from_ms(1000000);
    welcome.echo_us = world->now_us - age_us;
    welcome.delay_ms = delay_ms;
    receive(world, WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
    turn(world, 0);
}

static void send_put(struct world *world)
{
    world_init(world);
    echo(world, 0, 0);
    add(world, WIRE_OP_PUT, 0);
    turn(world, 0);
    cr_assert_str_eq(world->sent, "1: PUT");
}

/* While no HELLO gets through, the request may only be queued. Once one does, the request is lost. */
Test(slow_link, a_request_is_repeated_only_after_an_echo)
{
    struct world world;
    send_put(&world);
    turn(&world, 700000);
    cr_assert_str_empty(world.sent);
    echo(&world, 0, 0);
    cr_assert_str_eq(world.sent, "1: PUT");
    answer(&world, 1, false, 0);
    world_fini(&world);
}

/* The leader needs time for a request that has just left the queue, or whose entry is queued. */
Test(slow_link, a_delay_moves_the_timeout)
{
    for (uint32_t is_between_nodes = 0; is_between_nodes < 2; is_between_nodes++) {
        struct world world;
        send_put(&world);
        turn(&world, 400000);
        echo(&world, is_between_nodes ? 0 : 250000, is_between_nodes ? 250 : 0);
        turn(&world, 499000);
        echo(&world, 0, 0);
        cr_assert_str_empty(world.sent);
        turn(&world, 1000);
        echo(&world, 0, 0);
        cr_assert_str_eq(world.sent, "1: PUT");
        answer(&world, 1, false, 0);
        world_fini(&world);
    }
}
