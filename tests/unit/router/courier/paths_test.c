/* Node 1 leads the only shard, and gets none of the courier's direct messages. Node 2 forwards. */
#include <criterion/criterion.h>

#include "lib/wire/forward.h"
#include "lib/wire/paths.h"
#include "lib/wire/topic_sync.h"
#include "router/courier/relay.h"
#include "tests/unit/router/courier/courier_rig.h"

static struct rig rig;
static const struct base_bytes none;

static void set_up(void)
{
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    rig_start(&rig, (struct rig_setup){.shard_count = 1});
    welcome.group = welcome.leader_node = 1;
    welcome.forwards = true;
    rig_receive(&rig, 2, WIRE_TYPE_WELCOME, &welcome.base, none);
}

static void tear_down(void)
{
    rig_end(&rig);
}

TestSuite(courier_paths, .init = set_up, .fini = tear_down);

/* Returns whether the courier takes this answer of node 1 from the proxy. */
static bool answer_through(uint32_t proxy, enum wire_type type, const ProtobufCMessage *body,
                           struct base_bytes payload)
{
    uint8_t packed[128], wrapped[256];
    struct wire_envelope inner = {.type = type,
                                  .storage = {{1}},
                                  .node = 1,
                                  .incarnation = rig.incarnations[1],
                                  .body =
                                      base_bytes_of(packed, protobuf_c_message_pack(body, packed))};
    const Torc__Wire__Forward forward = wire_forward_wrap(WIRE_LEG_TO_ORIGIN, &inner);
    const struct wire_envelope outer = {
        .type = WIRE_TYPE_FORWARD,
        .cluster = {{7}},
        .storage = {{(uint8_t)proxy}},
        .node = proxy,
        .body = base_bytes_of(wrapped, torc__wire__forward__pack(&forward, wrapped)),
        .payload = payload};
    if (!router_courier_unwrap(rig.courier, &outer, &inner))
        return false;
    router_courier_receive(rig.courier, &inner);
    return true;
}

/* Ends the turn, and returns whether a message of this type goes to node 1 through node 2. */
static bool forwards(enum wire_type type)
{
    bool found = false;
    for (size_t i = rig_send(&rig); i-- > 0;) {
        const struct wire_envelope outer = {.type = rig.sent[i].type, .body = rig.sent[i].body};
        struct wire_forwarded got;
        if (outer.type != WIRE_TYPE_FORWARD)
            continue;
        cr_assert(rig.sent[i].node == 2 && rig.sent[i].incarnation == 0);
        cr_assert_eq(wire_forward_read(rig.arena, &outer, &got), TORC_OK);
        found |= got.inner.type == type && got.inner.to_node == 1;
    }
    return found;
}

Test(courier_paths, a_request_takes_a_proxy_although_reports_of_changes_still_arrive)
{
    struct base_builder payload = base_builder_empty(base_allocator_system());
    const Torc__Wire__Reply reply = rig_reply(1);
    Torc__Wire__Welcome echo = TORC__WIRE__WELCOME__INIT;
    uint64_t number = rig_get(&rig, 1);
    cr_assert_not(forwards(WIRE_TYPE_REQUEST));
    rig_answer(&payload, WIRE_DONE, 0 /* number */);
    for (echo.echo_us = 1; echo.echo_us <= 3; echo.echo_us++) {
        rig_turn(&rig, WIRE_PATH_ROUND_MS * UINT64_C(1000));
        rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload));
        cr_assert_eq(forwards(WIRE_TYPE_HELLO), echo.echo_us > 1);
        rig_turn(&rig, 0);
        if (echo.echo_us > 1)
            cr_assert(answer_through(2, WIRE_TYPE_WELCOME, &echo.base, none));
    }
    cr_assert(forwards(WIRE_TYPE_REQUEST));
    payload.size = 0;
    rig_answer(&payload, WIRE_DONE, number);
    cr_assert_not(
        answer_through(RIG_NODES + 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload)));
    cr_assert(answer_through(2, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload)));
    cr_assert_eq(rig.answered_count, 1);
    base_builder_fini(&payload);
}

/* A value of 1 MiB is answered after `took_ms`, and then the link breaks. Returns the rounds until a proxy is used. */
static uint64_t rounds_after_large_value(uint64_t took_ms)
{
    static const uint8_t value[1 << 20];
    struct base_builder payload = base_builder_empty(base_allocator_system());
    const Torc__Wire__Reply reply = rig_reply(1);
    Torc__Wire__Welcome echo = TORC__WIRE__WELCOME__INIT;
    const struct wire_op put = {.type = WIRE_OP_PUT, .value = base_bytes_of(value, sizeof(value))};
    rig_answer(&payload, WIRE_DONE, rig_add(&rig, 1, put));
    rig_turn(&rig, 0); /* A large request does not leave in the turn that has copied it. */
    rig_send(&rig);
    rig_turn(&rig, took_ms * 1000);
    rig_receive(&rig, 1, WIRE_TYPE_REPLY, &reply.base, base_builder_bytes(&payload));
    base_builder_fini(&payload);
    cr_assert_eq(rig.answered_count, 1);
    rig_get(&rig, 1);
    while (!forwards(WIRE_TYPE_REQUEST)) {
        rig_turn(&rig, WIRE_PATH_ROUND_MS * UINT64_C(1000));
        echo.echo_us++;
        if (forwards(WIRE_TYPE_HELLO))
            cr_assert(answer_through(2, WIRE_TYPE_WELCOME, &echo.base, none));
        rig_turn(&rig, 0);
    }
    return echo.echo_us;
}

Test(courier_paths, a_slow_link_gets_time_for_large_values)
{
    cr_assert_geq(rounds_after_large_value(1000), 13);
}

Test(courier_paths, a_fast_link_gets_little)
{
    cr_assert_leq(rounds_after_large_value(20), 5);
}

/* ---- Relays ---- */

enum { DIRECTLY = 1, BY_PROXY = 2 };

/* Returns the paths on which the next LISTEN goes to node 1. */
static unsigned listen_paths(struct router_relay *relay)
{
    rig_turn(&rig, WIRE_RELAY_RENEW_MS * UINT64_C(1000));
    (void)router_relay_send(relay);
    unsigned paths = forwards(WIRE_TYPE_RELAY) ? BY_PROXY : 0;
    for (size_t i = 0; i < rig.sent_count; i++)
        paths |= rig.sent[i].type == WIRE_TYPE_RELAY && rig.sent[i].node == 1 ? DIRECTLY : 0;
    rig_turn(&rig, 0);
    return paths;
}

static void listening_through_proxy(struct router_relay *relay, bool is_warming)
{
    uint8_t packed[64];
    struct base_builder payload = base_builder_empty(base_allocator_system());
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__LISTENING;
    wire_sync_write((struct wire_sync){.is_warming = is_warming}, (struct wire_sync_source){0},
                    &payload);
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_RELAY,
        .cluster = {{7}},
        .storage = {{1}},
        .node = 1,
        .proxy = 2,
        .body = base_bytes_of(packed, torc__wire__relay__pack(&body, packed)),
        .payload = base_builder_bytes(&payload)};
    (void)router_relay_receive(relay, &envelope);
    base_builder_fini(&payload);
}

/* Node 2 has connected to the restarted node 1 before the router has. If the relay knew only the route through node 2,
 * the router would miss messages as soon as node 2 restarts too. */
Test(courier_paths_relay, a_restarted_relay_learns_the_direct_route_too, .fini = tear_down)
{
    Torc__Wire__Welcome echo = TORC__WIRE__WELCOME__INIT;
    set_up();
    struct router_relay *relay = router_relay_new(rig.courier);
    (void)router_relay_join(relay);
    cr_assert_eq(listen_paths(relay), DIRECTLY);
    for (echo.echo_us = 1; echo.echo_us <= 3; echo.echo_us++) {
        rig_turn(&rig, WIRE_PATH_ROUND_MS * UINT64_C(1000));
        if (forwards(WIRE_TYPE_HELLO))
            cr_assert(answer_through(2, WIRE_TYPE_WELCOME, &echo.base, none));
    }
    cr_assert_eq(listen_paths(relay), DIRECTLY | BY_PROXY);
    listening_through_proxy(relay, true /* is_warming */);
    cr_assert_eq(listen_paths(relay), DIRECTLY | BY_PROXY);
    listening_through_proxy(relay, false /* is_warming */);
    cr_assert_eq(listen_paths(relay), BY_PROXY);
    router_relay_free(relay);
}
