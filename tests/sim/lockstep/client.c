/* The client of a run: the courier of torc-router, which finds leaders and repeats requests. */
#include <string.h>

#include "lib/base/assert.h"
#include "tests/lib/forget_leader.h"
#include "tests/lib/presets/courier.h"
#include "tests/lib/simple_map.h"
#include "tests/sim/lockstep/lockstep_int.h"

enum {
    MESSAGE_SIZE_MAX = 4096,
    REQUEST_TIMEOUT_MS = 2 * LOCKSTEP_PARTITION_MS, /* The client outwaits a partition. */
};

static void on_outcome(void *context, void *call, uint32_t part,
                       const struct router_outcome *outcome)
{
    struct world *world = context;
    bool done = outcome->type == ROUTER_ANSWERED;
    struct lockstep_event event = {
        .kind = LOCKSTEP_HAS_REPLY, .from = 1u << LOCKSTEP_CLIENT, .name = done ? "done" : "error"};
    (void)call;
    (void)part;
    world->client_waits = false;
    lockstep_append(event.text, "has its reply: %s", done ? "done" : outcome->reason);
    world_record(world, event);
    world->run->is_acknowledged = done;
    world->run->reply_ms = world_elapsed_ms(world);
}

void world_client_start(struct world *world)
{
    world->seed = world->map.nodes[world->node_count - 1].address;
    struct router_courier_config config = presets_courier();
    config.cluster = world->map.cluster;
    config.client = (struct wire_client_id){1, 1};
    config.seeds = &world->seed;
    config.seed_count = 1;
    config.request_timeout_ms = REQUEST_TIMEOUT_MS;
    config.inflight_max = 16;
    config.inflight_size_max = MESSAGE_SIZE_MAX;
    config.message_size_max = MESSAGE_SIZE_MAX;
    /* Off, so that a run shows only the steps of the protocol. */
    config.fetches_users = false;
    config.confirm_reads = ROUTER_CONFIRM_NEVER;
    config.read_linger_us = 0;
    world->courier =
        router_courier_new(world->allocator, &config,
                           (struct router_courier_sink){.done = on_outcome, .context = world});
}

static void send_to(struct world *world, uint32_t node, const struct router_message *message)
{
    uint8_t bytes[MESSAGE_SIZE_MAX];
    const struct wire_envelope envelope = {.type = message->type,
                                           .cluster = world->map.cluster,
                                           .incarnation = 1,
                                           .to_node = message->node,
                                           .to_incarnation = message->incarnation,
                                           .number = ++world->client_messages,
                                           .body = message->body,
                                           .payload = message->payload};
    size_t size = wire_envelope_size(&envelope);
    TORC_ASSERT(size <= sizeof(bytes));
    wire_envelope_write(&envelope, bytes);
    world_post(world, (struct world_message){.from = LOCKSTEP_CLIENT, .to = node},
               base_bytes_of(bytes, size));
}

bool world_client_init(struct world *world)
{
    uint8_t body[MESSAGE_SIZE_MAX];
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = simple_map_message(&world->map);
    TORC_ASSERT(torc__wire__init__get_packed_size(&init) <= sizeof(body));
    const struct router_message message = {
        .type = WIRE_TYPE_INIT, .body = base_bytes_of(body, torc__wire__init__pack(&init, body))};
    torc__wire__map__free_unpacked(init.map, NULL);
    bool sent = false;
    for (uint32_t id = 1; id <= world->node_count; id++) {
        if (shard_node_map(world->hosts[id].node)->version > 0)
            continue;
        send_to(world, id, &message);
        sent = true;
    }
    return sent;
}

void world_client_add(struct world *world, const int64_t deltas[LOCKSTEP_SHARDS_MAX])
{
    uint8_t ops[MESSAGE_SIZE_MAX];
    size_t size = 0;
    for (uint32_t shard = 0; shard < world->shard_count; shard++) {
        const struct wire_op op = {.type = WIRE_OP_ADD,
                                   .key = base_bytes_text(world_key(shard)),
                                   .a = (uint64_t)deltas[shard]};
        size += wire_op_write(ops + size, sizeof(ops) - size, &op);
    }
    world->client_waits = true;
    world->run->is_acknowledged = false;
    router_courier_add_request(
        world->courier,
        &(struct router_courier_request){.ops = base_bytes_of(ops, size),
                                         .op_count = (uint16_t)world->shard_count,
                                         .deadline_us = (world->now_ms + REQUEST_TIMEOUT_MS) * 1000,
                                         .call = world});
}

static uint32_t node_of(const struct world *world, uint32_t peer)
{
    const char *address = router_courier_peer_address(world->courier, peer);
    uint32_t id = 1;
    while (id < world->node_count && strcmp(world->map.nodes[id - 1].address, address) != 0)
        id++;
    return id;
}

void world_client_turn(struct world *world)
{
    const struct router_message *messages;
    size_t count = router_courier_messages(world->courier, &messages);
    for (size_t i = 0; i < count; i++)
        send_to(world, node_of(world, messages[i].peer), &messages[i]);
}

void world_client_disconnect(struct world *world, uint32_t node)
{
    for (uint32_t peer = 0; peer < router_courier_peer_count(world->courier); peer++) {
        if (node_of(world, peer) == node)
            forget_leader(world->courier, peer);
    }
}
