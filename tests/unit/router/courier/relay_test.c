/* One router publishes rising numbers and another listens, over three nodes and a simulated network. */
#include "router/courier/relay.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "lib/base/version.h"
#include "shard/node/pubsub/relay.h"
#include "tests/lib/simple_map.h"
#include "tests/unit/router/small_router.h"

enum { NODES = 3, PUBLISHER = 0, LISTENER = 1, PACKETS_MAX = 128 };

static struct packet {
    uint64_t at_ms; /* 0: the place is free. */
    size_t node, router;
    bool to_node;
    Torc__Wire__Relay body;
    uint8_t payload[8192];
    size_t size;
} packets[PACKETS_MAX];

static struct counting counting;
static struct router_courier *couriers[2];
static struct router_relay *relays[2];
static struct shard_relay nodes[NODES];
static struct base_prng prng;
static bool dead[NODES], faults, first_is_busy;
static uint64_t now_ms, packet_count, published, received, newest;

static void post(struct packet *packet, struct base_bytes payload)
{
    packet_count++;
    packet->size = payload.size;
    cr_assert_leq(payload.size, sizeof(packet->payload));
    if (payload.size > 0)
        memcpy(packet->payload, payload.data, payload.size);
    for (uint64_t copies = faults ? base_prng_next(&prng) % 3 : 1, i = 0; copies > 0; i++) {
        cr_assert_lt(i, PACKETS_MAX);
        if (packets[i].at_ms != 0)
            continue;
        packet->at_ms = now_ms + 1 + (faults ? base_prng_next(&prng) % 300 : 0);
        packets[i] = *packet;
        copies--;
    }
}

static void node_sends(void *context, uint64_t route, const Torc__Wire__Relay *body,
                       struct base_bytes payload)
{
    size_t node = (size_t)((struct shard_relay *)context - nodes);
    post(&(struct packet){.node = node, .router = route, .body = *body}, payload);
}

static struct wire_envelope envelope_of(size_t node, enum wire_type type,
                                        const ProtobufCMessage *body)
{
    static uint8_t bytes[4096];
    return (struct wire_envelope){.type = type,
                                  .cluster = {{7}},
                                  .storage = {{(uint8_t)(node + 1)}},
                                  .node = (uint32_t)node + 1,
                                  .body =
                                      base_bytes_of(bytes, protobuf_c_message_pack(body, bytes))};
}

static void arrive(const struct packet *packet)
{
    struct base_bytes payload = base_bytes_of(packet->payload, packet->size);
    if (first_is_busy && packet->node == 0 &&
        packet->body.step == TORC__WIRE__RELAY__STEP__PUBLISH) {
        Torc__Wire__Relay answer = packet->body;
        answer.step = TORC__WIRE__RELAY__STEP__BUSY;
        node_sends(&nodes[0], packet->router, &answer, base_bytes_of(NULL, 0));
        return;
    }
    if (packet->to_node) {
        cr_assert_eq(shard_relay_receive(&nodes[packet->node], packet->router, &packet->body,
                                         payload, now_ms),
                     TORC_OK);
        return;
    }
    struct wire_envelope envelope = envelope_of(packet->node, WIRE_TYPE_RELAY, &packet->body.base);
    struct wire_published message;
    envelope.payload = payload;
    struct base_bytes batch = router_relay_receive(relays[packet->router], &envelope);
    for (; wire_published_next(&batch, &message); received++) {
        cr_assert_gt(base_get_le64(message.text.data), newest);
        newest = base_get_le64(message.text.data);
    }
}

static void router_sends(size_t router)
{
    const struct router_message *message;
    cr_assert_gt(router_relay_send(relays[router]), now_ms * 1000);
    for (size_t left = router_courier_messages(couriers[router], &message); left > 0;
         left--, message++) {
        if (message->type != WIRE_TYPE_RELAY)
            continue;
        Torc__Wire__Relay *body =
            torc__wire__relay__unpack(NULL, message->body.size, message->body.data);
        post(
            &(struct packet){
                .node = message->node - 1, .router = router, .to_node = true, .body = *body},
            message->payload);
        torc__wire__relay__free_unpacked(body, NULL);
    }
}

/* Takes a turn every 10 ms. */
static void run(uint64_t time_ms)
{
    for (uint64_t end_ms = now_ms + time_ms; now_ms < end_ms; now_ms += 10) {
        router_courier_turn(couriers[PUBLISHER], now_ms * 1000);
        router_courier_turn(couriers[LISTENER], now_ms * 1000);
        for (size_t i = 0; i < PACKETS_MAX; i++) {
            if (packets[i].at_ms == 0 || packets[i].at_ms > now_ms)
                continue;
            if (!dead[packets[i].node])
                arrive(&packets[i]);
            packets[i].at_ms = 0;
        }
        router_sends(PUBLISHER);
        router_sends(LISTENER);
    }
}

static void publish(size_t count)
{
    for (size_t i = 0; i < count; i++) {
        uint8_t text[8];
        base_put_le64(text, ++published);
        router_relay_publish(relays[PUBLISHER],
                             &(struct wire_published){.text = {text, sizeof(text)}});
        run(10);
    }
}

static void begin(void)
{
    const struct base_allocator *allocator = counting_init(&counting);
    struct router_courier_config config = small_config().courier;
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, NODES, 1 /* shard */, 4 /* vnode bits */);
    map.feature_level = TORC_LEVEL_SERVED; /* It has no sequencer. */
    reply.map = simple_map_message(&map);
    struct wire_envelope envelope = envelope_of(0, WIRE_TYPE_MAP, &reply.base);
    for (size_t i = 0; i < 2; i++) {
        config.client.low = i;
        couriers[i] = router_courier_new(allocator, &config, (struct router_courier_sink){0});
        relays[i] = router_relay_new(couriers[i]);
        router_courier_receive(couriers[i], &envelope);
    }
    for (size_t i = 0; i < NODES; i++) {
        nodes[i] =
            (struct shard_relay){.allocator = allocator, .send = node_sends, .context = &nodes[i]};
        shard_relay_init(&nodes[i], 0 /* seed */, 1 /* incarnation */);
    }
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
    prng = base_prng_seeded(1);
    run(1000);
    cr_assert_eq(packet_count, 0);
    struct wire_topics *topics = router_relay_join(relays[LISTENER]);
    wire_topics_set(topics, WIRE_TOPIC_CHANNEL, base_bytes_text(""), 1);
    wire_topics_set(topics, WIRE_TOPIC_SHARD_CHANNEL, base_bytes_text(""), 1);
}

static void end(void)
{
    for (size_t i = 0; i < 2; i++) {
        router_relay_free(relays[i]);
        router_courier_free(couriers[i]);
    }
    for (size_t i = 0; i < NODES; i++)
        shard_relay_fini(&nodes[i]);
    counting_fini(&counting);
}

/* All messages arrive once the router listens, and all traffic ends once it has left. */
Test(router_relay, traffic_ends_with_its_use)
{
    begin();
    run(20);
    cr_assert_not(router_relay_is_listening(relays[LISTENER]));
    run(10);
    cr_assert(router_relay_is_listening(relays[LISTENER]));
    publish(1500);
    run(100);
    router_relay_leave(relays[LISTENER]);
    run(3000);
    cr_assert_eq(received, published);
    cr_assert_eq(nodes[0].count, 0);
    packet_count = 0;
    run(3000);
    cr_assert_eq(packet_count, 0);
    end();
}

/* One relay of three is enough. Without any, the publisher drops and counts its messages. */
Test(router_relay, dead_relays_are_passed_over)
{
    begin();
    dead[0] = dead[1] = true;
    run(400);
    cr_assert_not(router_relay_is_listening(relays[LISTENER]));
    run(200);
    cr_assert(router_relay_is_listening(relays[LISTENER]));
    publish(100);
    run(100);
    cr_assert_eq(received, 100);
    dead[2] = true;
    publish(10);
    run(1000);
    cr_assert(router_relay_is_drained(relays[PUBLISHER]));
    cr_assert_eq(router_relay_counters(relays[PUBLISHER])->messages_dropped, 10);
    end();
}

/* The publisher neither turns to another relay, nor gives up at its deadline. */
Test(router_relay, a_busy_relay_is_kept)
{
    begin();
    first_is_busy = true;
    publish(200);
    cr_assert_eq(received, 0);
    first_is_busy = false;
    run(100);
    cr_assert_eq(received, 200);
    end();
}

/* The numbers only rise although the network loses, doubles and reorders. `arrive` checks that. */
Test(router_relay, faults_bring_no_duplicates)
{
    begin();
    faults = true;
    publish(10000);
    cr_assert_gt(received, published / 4);
    cr_assert_gt(router_relay_counters(relays[LISTENER])->batches_missed, 0);
    end();
}

/* Kinds that alternate keep their order, which `arrive` checks, and share a batch. */
Test(router_relay, all_kinds_share_a_batch)
{
    begin();
    run(100);
    packet_count = 0;
    for (size_t i = 0; i < 100; i++) {
        uint8_t text[8];
        base_put_le64(text, ++published);
        router_relay_publish(
            relays[PUBLISHER],
            &(struct wire_published){.text = {text, sizeof(text)}, .is_sharded = i % 2 == 0});
    }
    run(100);
    cr_assert_eq(received, 100);
    cr_assert_eq(packet_count, 3);
    end();
}
