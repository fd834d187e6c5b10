/* Many routers and libtorc programs use node 1. The tests drive that node themselves, to see what it
 * sends along their routes. */
#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio.h"

enum { FIRST = 100, END = FIRST + SHARD_NODE_REQUESTERS_MAX };

static struct trio *trio;
static struct shard_node *node;
static uint64_t now_ms;

static void start(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    node = trio_node(trio, 1);
    now_ms = node->core.now_ms;
}

static enum torc_status receive(uint64_t route, enum wire_type type, const ProtobufCMessage *body)
{
    uint8_t packed[64];
    struct wire_envelope envelope = {
        .type = type, .cluster = trio_map(trio)->cluster, .incarnation = 1, .number = 1};
    envelope.body = base_bytes_of(packed, protobuf_c_message_pack(body, packed));
    return shard_node_receive(node, NULL, route, false, &envelope, now_ms);
}

/* Each route sends the same message every time. */
static enum torc_status request(uint64_t route)
{
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = 1;
    return receive(route, WIRE_TYPE_REQUEST, &body.base);
}

static uint32_t welcome_status;

/* Runs a turn. Returns how many messages of the type go to requesters. */
static size_t turn(enum wire_type type)
{
    struct shard_node_ready ready;
    size_t count = 0;
    shard_node_turn(node, now_ms, node->core.wall_ms, &ready);
    if (ready.log != NULL)
        shard_node_stored(node, ready.log, node->core.log.durable_batch + 1, now_ms);
    for (size_t i = 0; i < ready.send_count; i++) {
        struct wire_envelope envelope;
        const ProtobufCMessage *body;
        cr_assert_eq(wire_envelope_read(ready.sends[i].message, &envelope), TORC_OK);
        if (ready.sends[i].node != 0 || ready.sends[i].route < FIRST || envelope.type != type)
            continue;
        count++;
        cr_assert_eq(wire_body_read(node->arena, &envelope, &body), TORC_OK);
        if (type == WIRE_TYPE_WELCOME)
            welcome_status = ((const Torc__Wire__Welcome *)body)->status;
    }
    return count;
}

static uint32_t greet(uint64_t route)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.group = 1;
    cr_assert_eq(receive(route, WIRE_TYPE_HELLO, &hello.base), TORC_OK);
    cr_assert_eq(turn(WIRE_TYPE_WELCOME), 1);
    return welcome_status;
}

static void fill(void)
{
    for (uint64_t route = FIRST; route < END; route++)
        cr_assert_eq(request(route), TORC_OK);
}

Test(requesters, the_next_one_is_refused_and_evicts_no_window)
{
    start();
    fill();
    cr_assert_eq(request(END), TORC_OK);
    cr_assert_eq(turn(WIRE_TYPE_REPLY), 1);
    cr_assert_eq(greet(END), TORC_FULL);
    cr_assert_eq(greet(FIRST), TORC_OK);
    for (uint64_t route = FIRST; route < END; route++)
        cr_assert_eq(request(route), TORC_STALE);
    trio_free(trio);
}

/* The node sends to the silent requesters, and the driver reports the connections that have ended. */
Test(requesters, an_ended_connection_frees_its_place)
{
    start();
    fill();
    now_ms += 1000;
    cr_assert_eq(request(END), TORC_OK);
    cr_assert_eq(turn(WIRE_TYPE_MAP), SHARD_NODE_REQUESTERS_MAX);
    shard_node_route_closed(node, FIRST + 7);
    cr_assert_eq(greet(END), TORC_OK);
    cr_assert_eq(greet(END + 1), TORC_FULL);
    trio_free(trio);
}

Test(requesters, a_full_node_takes_the_places_of_long_silent_ones)
{
    start();
    fill();
    now_ms += 60000;
    cr_assert_eq(greet(END), TORC_FULL);
    cr_assert_eq(request(FIRST), TORC_STALE);
    now_ms += 1000;
    cr_assert_eq(greet(END), TORC_OK);
    cr_assert_eq(request(FIRST), TORC_STALE);
    trio_free(trio);
}

Test(requesters, all_subscribers_get_a_new_map_in_several_turns)
{
    start();
    Torc__Wire__MapRequest subscription = TORC__WIRE__MAP_REQUEST__INIT;
    subscription.subscribe = true;
    subscription.known_version = node->core.map.version;
    for (uint64_t route = FIRST; route < END; route++)
        cr_assert_eq(receive(route, WIRE_TYPE_MAP_REQUEST, &subscription.base), TORC_OK);
    cr_assert_eq(turn(WIRE_TYPE_MAP), SHARD_NODE_REQUESTERS_MAX);
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, &node->core.map);
    map.version++;
    node_take_map(&node->core, &map);
    node_hand_on_map(node);
    cluster_map_fini(&map);
    size_t all = 0;
    for (unsigned ms = 0; ms < 1000; ms++, now_ms++) {
        size_t count = turn(WIRE_TYPE_MAP);
        cr_assert_leq(count, 256);
        all += count;
    }
    cr_assert_eq(all, SHARD_NODE_REQUESTERS_MAX);
    trio_free(trio);
}
