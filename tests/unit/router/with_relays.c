#include "tests/unit/router/with_relays.h"

#include <criterion/criterion.h>
#include <stdarg.h>
#include <stdio.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/router/small_router.h"

#define STEP(name) TORC__WIRE__RELAY__STEP__##name

struct with_relays with_relays;

/* The packed body and the payload follow it in `mail`. */
struct packet {
    size_t node, router, body_size, size;
    bool is_for_node;
    Torc__Wire__Relay__Step step;
};

static struct counting counting;
static const struct base_allocator *allocator;
static struct base_builder mail, replies[WITH_RELAYS_CLIENTS], taken;
static uint64_t wake_at_us[WITH_RELAYS_ROUTERS];
static uint32_t incarnation;

static void post(struct packet packet, const Torc__Wire__Relay *body, struct base_bytes payload)
{
    packet.step = body->step;
    packet.body_size = torc__wire__relay__get_packed_size(body);
    packet.size = payload.size;
    with_relays.message_size += payload.size;
    base_builder_append(&mail, base_bytes_of(&packet, sizeof(packet)));
    torc__wire__relay__pack(body, base_builder_grow(&mail, packet.body_size));
    base_builder_append(&mail, payload);
}

static void node_sends(void *context, uint64_t route, const Torc__Wire__Relay *body,
                       struct base_bytes payload)
{
    size_t node = (size_t)((struct lone_sequencer *)context - with_relays.nodes);
    post((struct packet){.node = node, .router = route}, body, payload);
}

static void router_gets(size_t router, size_t node, enum wire_type type, struct base_bytes body,
                        struct base_bytes payload)
{
    wake_at_us[router] = 0;
    router_receive(with_relays.routers[router],
                   &(struct wire_envelope){.type = type,
                                           .cluster = {{7}},
                                           .storage = {{(uint8_t)(node + 1)}},
                                           .node = (uint32_t)node + 1,
                                           .body = body,
                                           .payload = payload});
}

static void arrive(const struct packet *packet, struct base_bytes body, struct base_bytes payload)
{
    bool delivers = !packet->is_for_node && packet->step != STEP(LISTENING) && payload.size > 0;
    if (with_relays.is_dead[packet->node] || with_relays.is_cut_off[packet->router] ||
        with_relays.is_stalled[packet->router] || (delivers && with_relays.loses_batches) ||
        (packet->step == STEP(LISTENING) && with_relays.loses_listenings[packet->node]))
        return;
    with_relays.delivered[packet->router] += delivers ? payload.size : 0;
    with_relays.published[packet->node] +=
        packet->is_for_node && packet->step != STEP(LISTEN) && payload.size > 0;
    if (packet->is_for_node)
        lone_sequencer_receive(&with_relays.nodes[packet->node], packet->router, body, payload,
                               with_relays.now_ms);
    else
        router_gets(packet->router, packet->node, WIRE_TYPE_RELAY, body, payload);
}

static void action_take(size_t router, const struct router_action *action)
{
    size_t client = (size_t)action->connection * WITH_RELAYS_ROUTERS + router;
    with_relays.is_closed[client] |= action->type == ROUTER_CLOSE;
    if (action->type != ROUTER_WRITE)
        return;
    for (size_t i = 0; i < action->bytes.size; i++) {
        uint8_t byte = action->bytes.data[i];
        if (byte != '\r')
            *base_builder_grow(&replies[client], 1) = byte == '\n' ? '|' : byte;
    }
    if (router_connection_written(with_relays.routers[router], action->connection))
        wake_at_us[router] = 0;
}

/* A router runs only when it has input, or has asked for it. */
static void turn_end(size_t router)
{
    struct router_ready ready;
    if (with_relays.now_ms * 1000 < wake_at_us[router])
        return;
    router_ready(with_relays.routers[router], &ready);
    router_check(with_relays.routers[router]);
    wake_at_us[router] = ready.wake_at_us;
    for (size_t i = 0; i < ready.message_count; i++) {
        const struct router_message *message = &ready.messages[i];
        if (message->type != WIRE_TYPE_RELAY)
            continue;
        Torc__Wire__Relay *body =
            torc__wire__relay__unpack(NULL, message->body.size, message->body.data);
        post((struct packet){message->node - 1, router, .is_for_node = true}, body,
             message->payload);
        torc__wire__relay__free_unpacked(body, NULL);
    }
    for (size_t i = 0; i < ready.action_count; i++)
        action_take(router, &ready.actions[i]);
}

void with_relays_run(uint64_t ms)
{
    for (; ms > 0; ms--) {
        struct base_builder arrived = mail;
        struct packet packet;
        mail = base_builder_empty(allocator);
        for (size_t at = 0; at < arrived.size;
             at += sizeof(packet) + packet.body_size + packet.size) {
            memcpy(&packet, arrived.data + at, sizeof(packet));
            const uint8_t *body = arrived.data + at + sizeof(packet);
            arrive(&packet, base_bytes_of(body, packet.body_size),
                   base_bytes_of(body + packet.body_size, packet.size));
        }
        base_builder_fini(&arrived);
        with_relays.now_ms++;
        for (size_t i = 0; i < WITH_RELAYS_ROUTERS; i++) {
            if (with_relays.is_stalled[i])
                continue;
            router_turn(with_relays.routers[i], with_relays.now_ms * 1000,
                        with_relays.now_ms * 1000);
            turn_end(i);
        }
    }
}

/* ---- Clients ---- */

void with_relays_send(size_t client, const char *format, ...)
{
    char line[256];
    va_list args;
    va_start(args, format);
    cr_assert_lt(vsnprintf(line, sizeof(line), format, args), (int)sizeof(line));
    va_end(args);
    struct router *router = with_relays.routers[client % WITH_RELAYS_ROUTERS];
    small_send(router, (uint32_t)(client / WITH_RELAYS_ROUTERS), line);
    small_send(router, (uint32_t)(client / WITH_RELAYS_ROUTERS), "\r\n");
    wake_at_us[client % WITH_RELAYS_ROUTERS] = 0;
}

const char *with_relays_take(size_t client)
{
    taken.size = 0;
    base_builder_append(&taken, base_builder_bytes(&replies[client]));
    *base_builder_grow(&taken, 1) = '\0';
    replies[client].size = 0;
    return (const char *)taken.data;
}

const char *with_relays_await(size_t client)
{
    for (size_t ms = 0; replies[client].size == 0; ms++) {
        cr_assert_lt(ms, 5000, "client %zu gets nothing", client);
        with_relays_run(1);
    }
    return with_relays_take(client);
}

uint64_t with_relays_expect(size_t client, const char *line, const char *reply)
{
    uint64_t began_ms = with_relays.now_ms;
    with_relays_send(client, "%s", line);
    const char *got = with_relays_await(client);
    cr_assert_str_eq(got, reply, "%s: got %s, wanted %s", line, got, reply);
    return with_relays.now_ms - began_ms;
}

/* ---- The cluster ---- */

static void node_start(size_t node)
{
    with_relays.nodes[node] = (struct lone_sequencer){
        .relay = {.allocator = allocator, .send = node_sends, .context = &with_relays.nodes[node]},
        .leader = node > 0};
    lone_sequencer_init(&with_relays.nodes[node], ++incarnation);
}

void with_relays_restart_node(size_t node)
{
    lone_sequencer_fini(&with_relays.nodes[node]);
    node_start(node);
    with_relays.nodes[node].relay.serves_at_ms = with_relays.now_ms + SHARD_RELAY_WARM_UP_MS;
}

static void router_start(size_t index, size_t number)
{
    static const char *const names[] = {"r0", "r1", "r2"};
    struct router_config config = small_config();
    struct cluster_map map;
    uint8_t bytes[4096];
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    config.courier.client.low = number;
    config.name = with_relays.has_names ? names[index] : NULL;
    config.client_id_before = (number + 1) * UINT64_C(10000000000000);
    config.client_output_pause = config.client_output_max = 32 << 20;
    config.clients_size_max = 1 << 30;
    with_relays.routers[index] = router_new(allocator, &config, with_relays.now_ms * 1000);
    simple_map_init(&map, WITH_RELAYS_NODES, 1 /* shard */, 4 /* vnode bits */);
    map.groups[0].replica_count = map.groups[1].replica_count = 3;
    memmove(map.groups[1].replicas, map.groups[1].replicas + 3, 3 * sizeof(*map.groups->replicas));
    if (with_relays.feature_level != 0)
        map.feature_level = with_relays.feature_level;
    reply.map = simple_map_message(&map);
    router_gets(index, 0, WIRE_TYPE_MAP,
                base_bytes_of(bytes, protobuf_c_message_pack(&reply.base, bytes)),
                base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
}

void with_relays_restart_router(size_t router)
{
    static size_t number = WITH_RELAYS_ROUTERS;
    router_free(with_relays.routers[router]);
    router_start(router, number++);
    for (size_t i = router; i < WITH_RELAYS_CLIENTS; i += WITH_RELAYS_ROUTERS)
        cr_assert_eq(small_open(with_relays.routers[router]), i / WITH_RELAYS_ROUTERS);
}

void with_relays_begin(void)
{
    allocator = counting_init(&counting);
    mail = taken = base_builder_empty(allocator);
    with_relays.now_ms = 1000;
    for (size_t i = 0; i < WITH_RELAYS_NODES; i++)
        node_start(i);
    for (size_t i = 0; i < WITH_RELAYS_ROUTERS; i++)
        router_start(i, i);
    for (size_t i = 0; i < WITH_RELAYS_CLIENTS; i++) {
        replies[i] = base_builder_empty(allocator);
        cr_assert_eq(small_open(with_relays.routers[i % WITH_RELAYS_ROUTERS]),
                     i / WITH_RELAYS_ROUTERS);
    }
}

void with_relays_end(void)
{
    for (size_t i = 0; i < WITH_RELAYS_ROUTERS; i++)
        router_free(with_relays.routers[i]);
    for (size_t i = 0; i < WITH_RELAYS_NODES; i++)
        lone_sequencer_fini(&with_relays.nodes[i]);
    for (size_t i = 0; i < WITH_RELAYS_CLIENTS; i++)
        base_builder_fini(&replies[i]);
    base_builder_fini(&mail);
    base_builder_fini(&taken);
    counting_fini(&counting);
}
