#include "tests/traffic/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/init/map.h"
#include "base/assert.h"
#include "base/version.h"
#include "shard/driver/config.h"
#include "shard/node/node.h"
#include "tests/sim/store/sim_kv.h"

enum { WALL_OFFSET_MS = 1000000, START_MS_MAX = 30000, AMPLE_SIZE = 256 << 20 };

#define ADDRESS_PREFIX "tcp://127.0.0.1:" /* The port is the node's id. */

static const struct wire_id cluster_id = {{7}};

struct node_host {
    struct shard_node *node;
    struct base_pool pool;
    struct store_kv *kv;
    struct shard_log_batch *syncing; /* Durable in the next step. The log keeps nothing. */
    uint64_t batches, wake_at_ms;
};

struct router_host {
    struct router *router;
    uint64_t message_number;
};

/* A place is a node's id. The routers' places follow, and place 0 is `torc-admin init`. A node
 * answers along the route with the sender's place + 1. */
struct message {
    uint32_t from, to;
    bool is_answer;
    size_t offset, size; /* In the bytes of its queue. */
};

struct queue {
    struct message *messages;
    uint8_t *bytes;
    size_t count, capacity, size, bytes_capacity;
};

struct traffic_cluster {
    const struct base_allocator *allocator;
    struct traffic_sink sink;
    struct node_host nodes[CLUSTER_MAP_NODES_MAX];
    struct router_host routers[CLUSTER_MAP_NODES_MAX / TRAFFIC_NODES_PER_ROUTER];
    uint32_t node_count, router_count;
    uint64_t now_ms;
    struct queue sent, arriving;
    struct traffic_counts counts;
};

/* ---- The network ---- */

static bool is_node(const struct traffic_cluster *cluster, uint32_t place)
{
    return place >= 1 && place <= cluster->node_count;
}

/* Counts a message, and returns the memory for its bytes. */
static uint8_t *post(struct traffic_cluster *cluster, struct message message)
{
    struct queue *queue = &cluster->sent;
    queue->messages = base_array_reserve(cluster->allocator, queue->messages, &queue->capacity,
                                         queue->count + 1, sizeof(*queue->messages));
    queue->bytes = base_array_reserve(cluster->allocator, queue->bytes, &queue->bytes_capacity,
                                      queue->size + message.size, 1);
    message.offset = queue->size;
    queue->messages[queue->count++] = message;
    queue->size += message.size;
    cluster->counts.messages++;
    cluster->counts.bytes += message.size;
    cluster->counts.peer_messages += is_node(cluster, message.from) && is_node(cluster, message.to);
    return queue->bytes + message.offset;
}

static void post_envelope(struct traffic_cluster *cluster, uint32_t from, uint32_t to,
                          struct wire_envelope envelope)
{
    envelope.cluster = cluster_id;
    envelope.incarnation = 1;
    struct message message = {.from = from, .to = to, .size = wire_envelope_size(&envelope)};
    wire_envelope_write(&envelope, post(cluster, message));
}

static void deliver(struct traffic_cluster *cluster, const struct message *message)
{
    struct wire_envelope envelope;
    struct base_bytes bytes =
        base_bytes_of(cluster->arriving.bytes + message->offset, message->size);
    enum torc_status status = wire_envelope_read(bytes, &envelope);
    TORC_ASSERT(status == TORC_OK);
    if (is_node(cluster, message->to)) {
        struct node_host *host = &cluster->nodes[message->to - 1];
        (void)shard_node_receive(host->node, NULL, message->from + 1, message->is_answer, &envelope,
                                 cluster->now_ms);
        host->wake_at_ms = 0;
    } else if (message->to != 0) {
        router_receive(cluster->routers[message->to - cluster->node_count - 1].router, &envelope);
    }
}

static void queue_fini(struct queue *queue, const struct base_allocator *allocator)
{
    base_array_free(allocator, queue->messages, &queue->capacity, sizeof(*queue->messages));
    base_array_free(allocator, queue->bytes, &queue->bytes_capacity, 1);
}

/* ---- Nodes ---- */

static struct wire_id storage_of(uint32_t id)
{
    return (struct wire_id){{1, (uint8_t)id, (uint8_t)(id >> 8)}};
}

/* Idle traffic depends on the timing, so the timing has the presets of torc-shard. */
static void take_preset_timing(struct shard_timing *to)
{
    struct shard_driver_config presets = {0}, *from = &presets;
    struct base_settings *settings = shard_driver_settings(&presets);
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
    base_settings_free(settings);
}

static void node_start(struct traffic_cluster *cluster, uint32_t id)
{
    struct node_host *host = &cluster->nodes[id - 1];
    /* As in torc-shard, a shard has one entry in flight, and a node with few groups lets none rest.
     * The load stays below all other limits. */
    struct shard_node_config config = {.cluster = cluster_id,
                                       .storage = storage_of(id),
                                       .id = id,
                                       .incarnation = 1,
                                       .level = TORC_LEVEL_MAX,
                                       .seed = id,
                                       .entries_max = 1,
                                       .restless_groups_max = 32,
                                       .timing = {.window_entries_max = 1024,
                                                  .window_bytes_max = 16 << 20,
                                                  .cache_bytes_max = 2 << 20,
                                                  .message_bytes_max = 1 << 20,
                                                  .reads_max = 4096},
                                       .apply_bytes_max = 256 << 10,
                                       .credit = 4096,
                                       .pending_max = 16384,
                                       .read_batches_max = 2048,
                                       .entry_bytes_max = SHARD_LOG_BATCH_SIZE_MAX,
                                       .request_time_max_ms = 60000,
                                       .records_bytes_max = AMPLE_SIZE,
                                       .log_size_max = AMPLE_SIZE,
                                       .flush_bytes = 1 << 20};
    take_preset_timing(&config.timing);
    base_pool_init(&host->pool, cluster->allocator, AMPLE_SIZE);
    host->kv = store_sim_kv_new(cluster->allocator, id);
    struct shard_recovery *recovery = shard_recovery_new(host->kv, &host->pool, cluster->allocator);
    const char *text = "";
    enum torc_status status =
        shard_node_new(&config, recovery, host->kv, &host->pool, cluster->allocator,
                       cluster->now_ms, cluster->now_ms + WALL_OFFSET_MS, &text, &host->node);
    TORC_ASSERT(status == TORC_OK);
    shard_recovery_free(recovery);
}

static void node_end_sync(struct traffic_cluster *cluster, struct node_host *host)
{
    if (host->syncing == NULL)
        return;
    shard_node_stored(host->node, host->syncing, ++host->batches, cluster->now_ms);
    host->syncing = NULL;
    host->wake_at_ms = 0;
}

static void node_turn(struct traffic_cluster *cluster, uint32_t id)
{
    struct node_host *host = &cluster->nodes[id - 1];
    struct shard_node_ready ready;
    node_end_sync(cluster, host);
    if (host->wake_at_ms > cluster->now_ms)
        return;
    shard_node_turn(host->node, cluster->now_ms, cluster->now_ms + WALL_OFFSET_MS, &ready);
    TORC_ASSERT(ready.fatal == NULL && ready.level == 0);
    TORC_ASSERT(ready.load_count == 0); /* Without faults no replica lags so far. */
    for (size_t i = 0; i < ready.send_count; i++) {
        const struct shard_send *send = &ready.sends[i];
        struct message message = {.from = id,
                                  .to = send->node != 0 ? send->node : (uint32_t)send->route - 1,
                                  .is_answer = send->node == 0,
                                  .size = send->message.size};
        memcpy(post(cluster, message), send->message.data, message.size);
    }
    host->syncing = ready.log;
    host->wake_at_ms = ready.wake_at_ms;
}

static void send_first_map(struct traffic_cluster *cluster)
{
    struct admin_map_spec spec = {.cluster = cluster_id,
                                  .node_count = cluster->node_count,
                                  .shard_count = cluster->node_count,
                                  .replica_count = 3,
                                  .vnode_count = 4096,
                                  .feature_level = TORC_LEVEL_MAX};
    for (uint32_t id = 1; id <= spec.node_count; id++) {
        spec.nodes[id - 1] = (struct cluster_map_node){.id = id, .storage = storage_of(id)};
        snprintf(spec.nodes[id - 1].address, CLUSTER_ADDRESS_SIZE, ADDRESS_PREFIX "%u", id);
    }
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    const char *flaw = admin_map_make(&spec, &init.map);
    TORC_ASSERT(flaw == NULL);
    size_t size = protobuf_c_message_get_packed_size(&init.base);
    uint8_t *body = base_alloc(cluster->allocator, size);
    protobuf_c_message_pack(&init.base, body);
    struct wire_envelope envelope = {
        .type = WIRE_TYPE_INIT, .number = 1, .body = base_bytes_of(body, size)};
    for (uint32_t id = 1; id <= spec.node_count; id++)
        post_envelope(cluster, 0 /* from */, id, envelope);
    base_free(cluster->allocator, body, size);
    admin_map_free(init.map);
}

static bool all_shards_are_led(const struct traffic_cluster *cluster)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        for (uint32_t shard = 1; shard <= cluster->node_count; shard++) {
            struct consensus_info info;
            count += shard_node_replica_info(cluster->nodes[i].node, shard, &info) &&
                     info.role == CONSENSUS_LEADER;
        }
    }
    return count == cluster->node_count;
}

/* ---- Routers ---- */

static void router_start(struct traffic_cluster *cluster, uint32_t index)
{
    static const char *const seeds[] = {ADDRESS_PREFIX "1"};
    const struct router_config config = {.courier = {.cluster = cluster_id,
                                                     .client = {.high = 1, .low = index},
                                                     .seed = index,
                                                     .seeds = seeds,
                                                     .seed_count = 1,
                                                     .request_timeout_ms = 5000,
                                                     .silence_ms = 150,
                                                     .probe_ms = 50,
                                                     .probe_max_ms = 1000,
                                                     .resend_ms = 500,
                                                     .inflight_max = 4096,
                                                     .inflight_size_max = AMPLE_SIZE,
                                                     .message_size_max = 1 << 20},
                                         .clients_max = TRAFFIC_CLIENTS_PER_ROUTER,
                                         .client_inflight_max = 1024,
                                         .client_output_pause = 1 << 20,
                                         .client_output_max = AMPLE_SIZE,
                                         .client_input_max = AMPLE_SIZE,
                                         .clients_size_max = AMPLE_SIZE,
                                         .atomic_keys_max = WIRE_OPS_MAX - 1,
                                         .transaction_size_max = AMPLE_SIZE,
                                         .script_memory_max = AMPLE_SIZE,
                                         .databases = 1,
                                         .script_time_max_ms = 5000,
                                         .slowlog_slower_than_us = -1,
                                         .version = TORC_VERSION,
                                         .run_id = "",
                                         .resp_address = ""};
    struct router *router = router_new(cluster->allocator, &config, cluster->now_ms * 1000);
    cluster->routers[index].router = router;
    for (uint32_t i = 0; i < TRAFFIC_CLIENTS_PER_ROUTER; i++) {
        const struct router_peer peer = {.address = "127.0.0.1:40000", .local = "127.0.0.1:7379"};
        uint32_t connection;
        enum torc_status status = router_connection_opened(router, &peer, &connection);
        TORC_ASSERT(status == TORC_OK && connection == i);
    }
}

static void router_post(struct traffic_cluster *cluster, uint32_t index,
                        const struct router_message *message)
{
    struct router_host *host = &cluster->routers[index];
    const char *address = router_courier_peer_address(router_courier(host->router), message->peer);
    uint32_t to = (uint32_t)strtoul(address + strlen(ADDRESS_PREFIX), NULL, 10);
    post_envelope(cluster, cluster->node_count + 1 + index, to,
                  (struct wire_envelope){.type = message->type,
                                         .to_node = message->node,
                                         .to_incarnation = message->incarnation,
                                         .number = ++host->message_number,
                                         .body = message->body,
                                         .payload = message->payload});
}

static void router_begin_turn(const struct traffic_cluster *cluster, uint32_t index)
{
    router_turn(cluster->routers[index].router, cluster->now_ms * 1000,
                (cluster->now_ms + WALL_OFFSET_MS) * 1000);
}

/* Returns true if the router has more to do. Clients ignore ROUTER_PAUSE, since they send little. */
static bool router_end_turn(struct traffic_cluster *cluster, uint32_t index)
{
    struct router *router = cluster->routers[index].router;
    struct router_ready ready;
    bool again = false;
    router_ready(router, &ready);
    for (size_t i = 0; i < ready.message_count; i++)
        router_post(cluster, index, &ready.messages[i]);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        TORC_ASSERT(action->type != ROUTER_CLOSE);
        if (action->type != ROUTER_WRITE)
            continue;
        cluster->sink.write(cluster->sink.context,
                            index * TRAFFIC_CLIENTS_PER_ROUTER + action->connection, action->bytes);
        again |= router_connection_written(router, action->connection);
    }
    return again;
}

/* ---- The cluster ---- */

void traffic_cluster_step(struct traffic_cluster *cluster)
{
    struct queue emptied = cluster->arriving;
    emptied.count = emptied.size = 0;
    cluster->arriving = cluster->sent;
    cluster->sent = emptied;
    cluster->now_ms++;
    for (uint32_t i = 0; i < cluster->router_count; i++)
        router_begin_turn(cluster, i);
    for (size_t i = 0; i < cluster->arriving.count; i++)
        deliver(cluster, &cluster->arriving.messages[i]);
    for (uint32_t id = 1; id <= cluster->node_count; id++)
        node_turn(cluster, id);
    for (uint32_t i = 0; i < cluster->router_count; i++) {
        while (router_end_turn(cluster, i))
            router_begin_turn(cluster, i);
    }
}

struct traffic_cluster *traffic_cluster_new(uint32_t node_count, struct traffic_sink sink)
{
    TORC_ASSERT(node_count >= TRAFFIC_NODES_MIN && node_count <= CLUSTER_MAP_NODES_MAX);
    struct traffic_cluster *cluster = base_alloc_zero(base_allocator_system(), sizeof(*cluster));
    cluster->allocator = base_allocator_system();
    cluster->sink = sink;
    cluster->node_count = node_count;
    cluster->now_ms = 1000;
    for (uint32_t id = 1; id <= node_count; id++)
        node_start(cluster, id);
    send_first_map(cluster);
    do {
        TORC_ASSERT(cluster->now_ms < START_MS_MAX);
        for (int i = 0; i < 100; i++)
            traffic_cluster_step(cluster);
    } while (!all_shards_are_led(cluster));
    cluster->router_count = node_count / TRAFFIC_NODES_PER_ROUTER;
    for (uint32_t i = 0; i < cluster->router_count; i++)
        router_start(cluster, i);
    return cluster;
}

void traffic_cluster_free(struct traffic_cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->router_count; i++)
        router_free(cluster->routers[i].router);
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        struct node_host *host = &cluster->nodes[i];
        node_end_sync(cluster, host);
        shard_node_free(host->node);
        store_kv_close(host->kv);
        base_pool_fini(&host->pool);
    }
    queue_fini(&cluster->sent, cluster->allocator);
    queue_fini(&cluster->arriving, cluster->allocator);
    base_free(cluster->allocator, cluster, sizeof(*cluster));
}

uint32_t traffic_cluster_client_count(const struct traffic_cluster *cluster)
{
    return cluster->router_count * TRAFFIC_CLIENTS_PER_ROUTER;
}

void traffic_cluster_send(struct traffic_cluster *cluster, uint32_t client, struct base_bytes bytes)
{
    TORC_ASSERT(client < traffic_cluster_client_count(cluster));
    router_connection_bytes(cluster->routers[client / TRAFFIC_CLIENTS_PER_ROUTER].router,
                            client % TRAFFIC_CLIENTS_PER_ROUTER, bytes);
}

struct traffic_counts traffic_cluster_take_counts(struct traffic_cluster *cluster)
{
    struct traffic_counts counts = cluster->counts;
    cluster->counts = (struct traffic_counts){0};
    return counts;
}
