/* The nodes of a run, with their disks and the network between them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/presets/node.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/simple_map.h"
#include "tests/sim/lockstep/lockstep_int.h"

enum {
    CLIENT_ROUTE = 1000,
    WALL_OFFSET_MS = 1000000,
    TURNS_MAX = 16, /* In one millisecond. */
};

const char *world_key(uint32_t shard)
{
    return shard == 0 ? "alice" : "bob";
}

static uint64_t token_of(uint32_t shard)
{
    return ring_token(base_bytes_text(world_key(shard)), WORLD_VNODE_BITS);
}

static void make_map(struct world *world)
{
    struct cluster_map *map = &world->map;
    simple_map_init(map, world->node_count, world->shard_count, WORLD_VNODE_BITS);
    map->feature_level = TORC_LEVEL_MAX;
    if (world->plan.commit == LOCKSTEP_THREE_PHASE)
        map->commit = CLUSTER_COMMIT_THREE_PHASE;
    map->groups[0].replicas[0] = map->groups[0].replicas[world->node_count - 1];
    map->groups[0].replica_count = 1;
    for (uint32_t shard = 0; shard < world->shard_count; shard++) {
        struct cluster_map_group *group = &map->groups[1 + shard];
        if (world->plan.consensus == LOCKSTEP_RAFT)
            group->consensus = CLUSTER_CONSENSUS_RAFT;
        group->replica_count = LOCKSTEP_REPLICAS;
        for (uint32_t i = 0; i < LOCKSTEP_REPLICAS; i++)
            group->replicas[i] = group->replicas[shard * LOCKSTEP_REPLICAS + i];
        uint32_t vnode = ring_vnode(token_of(shard), WORLD_VNODE_BITS);
        map->owners[vnode] = map->targets[vnode] = group->id;
    }
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

static struct shard_node_config config_of(const struct world *world, uint32_t id)
{
    struct shard_node_config config = presets_node(PRESETS_MEMORY_SIZE);
    TORC_ASSERT(config.timing.heartbeat_interval_ms == WORLD_HEARTBEAT_MS);
    config.cluster = world->map.cluster;
    config.storage = world->map.nodes[id - 1].storage;
    config.id = id;
    config.incarnation = 1;
    config.seed = id;
    /* One operation needs little room. */
    config.timing.window_entries_max = 64;
    config.timing.window_bytes_max = 1 << 20;
    config.timing.cache_bytes_max = 1 << 20;
    config.timing.message_bytes_max = 1 << 16;
    config.timing.reads_max = 16;
    config.apply_bytes_max = 1 << 16;
    config.records_bytes_max = 1 << 20;
    config.credit = 64;
    config.pending_max = 64;
    config.read_batches_max = 16;
    config.entry_bytes_max = 1 << 16;
    config.log_size_max = 1 << 30;
    config.flush_bytes = 1 << 20;
    /* Off, so that a run shows only the steps of the protocol. */
    config.leader_balance = false;
    config.slow_handover = false;
    config.replace_after_ms = 0;
    config.greeting_timeout_ms = 0;
    config.timing.rest_interval_ms = 0;
    return config;
}

static void start(struct world *world, uint32_t id)
{
    struct world_host *host = &world->hosts[id];
    const struct shard_node_config config = config_of(world, id);
    const char *text = "";
    base_pool_init(&host->pool, world->allocator, 1 << 24);
    host->kv = store_sim_kv_new(world->allocator, id);
    struct shard_recovery *empty = shard_recovery_new(host->kv, &host->pool, world->allocator);
    enum torc_status status =
        shard_node_new(&config, empty, host->kv, &host->pool, world->allocator, world->now_ms,
                       world->now_ms + WALL_OFFSET_MS, &text, &host->node);
    TORC_ASSERT(status == TORC_OK);
    shard_recovery_free(empty);
}

void world_nodes_start(struct world *world)
{
    make_map(world);
    for (uint32_t id = 1; id <= world->node_count; id++)
        start(world, id);
}

void world_kill(struct world *world, uint32_t node)
{
    struct world_host *host = &world->hosts[node];
    if (host->syncing != NULL) {
        shard_log_batch_free(host->syncing, world->allocator);
        base_free(world->allocator, host->syncing, sizeof(*host->syncing));
    }
    shard_node_free(host->node);
    host->node = NULL;
    host->syncing = NULL;
}

static void queue_free(struct world *world, struct world_queue *queue)
{
    for (size_t i = 0; i < queue->count; i++)
        base_free(world->allocator, queue->messages[i].bytes, queue->messages[i].size);
    base_array_free(world->allocator, queue->messages, &queue->capacity, sizeof(*queue->messages));
}

void world_nodes_free(struct world *world)
{
    for (uint32_t id = 1; id <= world->node_count; id++) {
        world_kill(world, id);
        store_kv_close(world->hosts[id].kv);
        base_pool_fini(&world->hosts[id].pool);
    }
    queue_free(world, &world->queue);
    cluster_map_fini(&world->map);
}

/* ---- The network ---- */

bool world_separates(const struct world *world, uint32_t from, uint32_t to)
{
    if (from == LOCKSTEP_CLIENT || to == LOCKSTEP_CLIENT)
        return false;
    return world->is_silent || (world->cut_off >> from & 1) != (world->cut_off >> to & 1);
}

void world_post(struct world *world, struct world_message message, struct base_bytes bytes)
{
    struct world_queue *queue = &world->queue;
    message.bytes = base_alloc(world->allocator, bytes.size);
    message.size = bytes.size;
    memcpy(message.bytes, bytes.data, bytes.size);
    if (!world_note_message(world, &message) || world_separates(world, message.from, message.to)) {
        base_free(world->allocator, message.bytes, message.size);
        return;
    }
    queue->messages = base_array_reserve(world->allocator, queue->messages, &queue->capacity,
                                         queue->count + 1, sizeof(*queue->messages));
    queue->messages[queue->count++] = message;
}

static bool lives(const struct world *world, uint32_t place)
{
    return place == LOCKSTEP_CLIENT || world->hosts[place].node != NULL;
}

static void deliver(struct world *world, const struct world_message *message)
{
    struct wire_envelope envelope;
    if (!lives(world, message->from) || !lives(world, message->to) ||
        world_separates(world, message->from, message->to))
        return;
    enum torc_status status =
        wire_envelope_read(base_bytes_of(message->bytes, message->size), &envelope);
    TORC_ASSERT(status == TORC_OK);
    if (message->to == LOCKSTEP_CLIENT) {
        router_courier_receive(world->courier, &envelope);
        return;
    }
    struct world_host *host = &world->hosts[message->to];
    uint64_t route = message->from == LOCKSTEP_CLIENT ? CLIENT_ROUTE : message->from;
    status =
        shard_node_receive(host->node, NULL, route, message->is_answer, &envelope, world->now_ms);
    TORC_ASSERT(status != TORC_MALFORMED);
    host->wake_at_ms = 0;
}

/* ---- Time ---- */

void world_sync(struct world *world)
{
    world->now_ms++;
    for (uint32_t id = 1; id <= world->node_count; id++) {
        struct world_host *host = &world->hosts[id];
        if (host->syncing == NULL)
            continue;
        world_note_sync(world, id, host->syncing);
        shard_node_stored(host->node, host->syncing, ++host->batches, world->now_ms);
        host->syncing = NULL;
        host->wake_at_ms = 0;
    }
}

static void node_turn(struct world *world, uint32_t id)
{
    struct world_host *host = &world->hosts[id];
    struct shard_node_ready ready;
    shard_node_turn(host->node, world->now_ms, world->now_ms + WALL_OFFSET_MS, &ready);
    TORC_ASSERT(ready.fatal == NULL);
    TORC_ASSERT(ready.load_count == 0); /* The cache holds all entries of a run. */
    world_note_turn(world, id);
    for (size_t i = 0; i < ready.send_count; i++) {
        const struct shard_send *send = &ready.sends[i];
        struct world_message message = {.from = id, .to = send->node, .is_answer = send->node == 0};
        if (message.is_answer && send->route != CLIENT_ROUTE)
            message.to = (uint32_t)send->route;
        world_post(world, message, send->message);
    }
    host->syncing = ready.log;
    host->wake_at_ms = ready.wake_at_ms;
    if (ready.level != 0) {
        shard_node_level_stored(host->node, ready.level, world->now_ms);
        host->wake_at_ms = 0;
    }
    shard_node_check(host->node);
}

void world_turn(struct world *world)
{
    struct world_queue arrived = world->queue;
    world->queue = (struct world_queue){0};
    router_courier_turn(world->courier, world->now_ms * 1000);
    for (size_t i = 0; i < arrived.count; i++)
        deliver(world, &arrived.messages[i]);
    queue_free(world, &arrived);
    for (uint32_t id = 1; id <= world->node_count; id++) {
        const struct world_host *host = &world->hosts[id];
        for (unsigned turns = 0;
             host->node != NULL && host->syncing == NULL && host->wake_at_ms <= world->now_ms;
             turns++) {
            TORC_ASSERT(turns < TURNS_MAX);
            node_turn(world, id);
        }
    }
    world_client_turn(world);
}

/* ---- The state of a node ---- */

bool world_replica(const struct world *world, uint32_t node, struct consensus_info *ret_info)
{
    const struct shard_node *running = world->hosts[node].node;
    return running != NULL && shard_node_replica_info(running, 1 + world_shard_of(node), ret_info);
}

bool world_has_locks(const struct world *world, uint32_t node)
{
    struct shard_machine_info info;
    return shard_node_machine_info(world->hosts[node].node, 1 + world_shard_of(node), &info) &&
           info.txn_prepared > 0;
}

int64_t world_value(const struct world *world, uint32_t node)
{
    uint32_t shard = world_shard_of(node);
    struct base_bytes name = base_bytes_text(world_key(shard));
    uint8_t key[SHARD_KEY_DATA_SIZE + 8];
    struct store_value row;
    struct shard_data data;
    char digits[24];
    shard_key_data_write(key, 1 + shard, token_of(shard), name);
    if (store_kv_get(world->hosts[node].kv, NULL,
                     base_bytes_of(key, SHARD_KEY_DATA_SIZE + name.size), &row) != TORC_OK)
        return 0;
    enum torc_status status = shard_data_read(row.bytes, &data);
    TORC_ASSERT(status == TORC_OK);
    snprintf(digits, sizeof(digits), "%.*s", (int)data.value.size, (const char *)data.value.data);
    store_value_release(&row);
    return strtoll(digits, NULL, 10);
}
