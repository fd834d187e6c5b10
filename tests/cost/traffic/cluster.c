#include "tests/cost/traffic/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "lib/monitor/page.h"
#include "ring/plan/nodes/leaders.h"
#include "ring/token.h"
#include "shard/store/state/cache.h"
#include "shard/store/state/filter.h"
#include "shard/store/state/gather.h"
#include "tests/lib/presets/measured.h"
#include "tests/sim/store/sim_kv.h"

enum {
    WALL_OFFSET_MS = 1000000,
    START_MS_MAX = 30000,
    GATHERED_MAX = 512 << 10, /* As in torc-shard. */
};

#define MEMORY         (UINT64_C(512) << 20)
#define ADDRESS_PREFIX "tcp://127.0.0.1:" /* The port is the node's id. */

static const struct wire_id cluster_id = {{7}};

struct node_host {
    struct shard_node *node;
    struct base_pool pool, leader_pool;
    struct store_kv *kv;                              /* The node's store. */
    struct store_kv *cache, *filter, *fetcher, *disk; /* The stores below it, or NULL. */
    struct shard_log_batch *syncing; /* Durable in the next step. The log keeps nothing. */
    uint64_t batches, wake_at_ms;
    bool is_dead;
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
    struct traffic_setup setup;
    struct node_host nodes[CLUSTER_MAP_NODES_MAX];
    struct router_host routers[CLUSTER_MAP_NODES_MAX / TRAFFIC_NODES_PER_ROUTER];
    uint32_t node_count, router_count;
    uint64_t now_us, now_ms, tool_message_number;
    uint32_t step_us;
    bool syncs_at_once;
    struct queue sent, arriving;
    struct traffic_counts counts;
};

static void party_runs(const struct traffic_cluster *cluster, enum traffic_party party)
{
    if (cluster->setup.party_runs != NULL)
        cluster->setup.party_runs(party);
}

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
    cluster->counts.router_messages += message.from > cluster->node_count;
    if (message.from > cluster->node_count || message.to > cluster->node_count)
        cluster->counts.router_bytes += message.size;
    if (message.from == 0 || message.to == 0) {
        cluster->counts.tool_messages++;
        cluster->counts.tool_bytes += message.size;
    }
    return queue->bytes + message.offset;
}

static void post_envelope(struct traffic_cluster *cluster, uint32_t from, uint32_t to,
                          struct wire_envelope envelope)
{
    envelope.cluster = cluster_id;
    envelope.incarnation = 1;
    struct message message = {.from = from, .to = to, .size = wire_envelope_size(&envelope)};
    uint8_t *at = post(cluster, message);
    party_runs(cluster, from == 0 ? TRAFFIC_HARNESS : TRAFFIC_ROUTERS);
    wire_envelope_write(&envelope, at);
    party_runs(cluster, TRAFFIC_HARNESS);
}

static void deliver(struct traffic_cluster *cluster, const struct message *message)
{
    struct wire_envelope envelope;
    struct base_bytes bytes =
        base_bytes_of(cluster->arriving.bytes + message->offset, message->size);
    if (message->to == 0) {
        const struct traffic_tool *tool = &cluster->setup.tool;
        if (tool->receive != NULL && wire_envelope_read(bytes, &envelope) == TORC_OK)
            tool->receive(tool->context, &envelope);
        return;
    }
    if (is_node(cluster, message->to) && cluster->nodes[message->to - 1].is_dead)
        return;
    party_runs(cluster, is_node(cluster, message->to) ? TRAFFIC_NODES : TRAFFIC_ROUTERS);
    enum torc_status status = wire_envelope_read(bytes, &envelope);
    TORC_ASSERT(status == TORC_OK);
    if (is_node(cluster, message->to)) {
        struct node_host *host = &cluster->nodes[message->to - 1];
        (void)shard_node_receive(host->node, NULL, message->from + 1, message->is_answer, &envelope,
                                 cluster->now_ms);
        host->wake_at_ms = 0;
    } else {
        router_receive(cluster->routers[message->to - cluster->node_count - 1].router, &envelope);
    }
    party_runs(cluster, TRAFFIC_HARNESS);
    TORC_ASSERT((int)envelope.type < TRAFFIC_TYPES);
    cluster->counts.arrived[envelope.type]++;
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

static bool keeps_row(void *context, struct base_bytes state_key)
{
    return shard_node_keeps_row(context, state_key);
}

static void stores_open(const struct traffic_cluster *cluster, struct node_host *host,
                        const struct shard_node_config *config)
{
    const struct base_allocator *allocator = cluster->allocator;
    if (cluster->setup.disk_new == NULL) {
        host->kv = store_sim_kv_new(allocator, config->seed);
        return;
    }
    host->disk = cluster->setup.disk_new(allocator, config->seed);
    host->fetcher =
        store_fetcher_new(allocator, host->disk, config->memory.memory_readers, config->seed);
    const struct store_filter_config filter =
        store_filter_config_for(config->memory.memory_filter, config->seed);
    host->filter = store_filter_new(allocator, host->fetcher, &filter);
    host->cache =
        store_cache_new(allocator, host->filter, config->memory.row_cache_size, config->seed);
    host->kv = store_gather_new(allocator, host->cache, GATHERED_MAX);
}

static void node_start(struct traffic_cluster *cluster, uint32_t id)
{
    struct node_host *host = &cluster->nodes[id - 1];
    struct shard_node_config config = presets_measured_node(MEMORY, id);
    config.cluster = cluster_id;
    config.storage = storage_of(id);
    config.leader_pool = &host->leader_pool;
    base_pool_init(&host->pool, cluster->allocator, config.memory.memory_entries / 2);
    base_pool_init(&host->leader_pool, cluster->allocator, config.memory.memory_entries / 2);
    stores_open(cluster, host, &config);
    struct shard_recovery *recovery = shard_recovery_new(host->kv, &host->pool, cluster->allocator);
    const char *text = "";
    enum torc_status status =
        shard_node_new(&config, recovery, host->kv, &host->pool, cluster->allocator,
                       cluster->now_ms, cluster->now_ms + WALL_OFFSET_MS, &text, &host->node);
    TORC_ASSERT(status == TORC_OK);
    shard_recovery_free(recovery);
    if (host->cache != NULL)
        store_cache_keep_written(host->cache, keeps_row, host->node);
}

static void node_end_sync(struct traffic_cluster *cluster, struct node_host *host)
{
    if (host->syncing == NULL)
        return;
    party_runs(cluster, TRAFFIC_NODES);
    shard_node_stored(host->node, host->syncing, ++host->batches, cluster->now_ms);
    party_runs(cluster, TRAFFIC_HARNESS);
    host->syncing = NULL;
    host->wake_at_ms = 0;
}

static void entries_show(const struct traffic_logs *logs, const struct shard_log_batch *batch)
{
    for (size_t i = 0; i < batch->record_count; i++) {
        const struct store_record *record = &batch->records[i];
        if (record->kind == STORE_RECORD_ENTRY)
            logs->entry(logs->context, record->group, record->payload);
    }
}

static void node_turn(struct traffic_cluster *cluster, uint32_t id)
{
    struct node_host *host = &cluster->nodes[id - 1];
    struct shard_node_ready ready;
    node_end_sync(cluster, host);
    if (host->is_dead || host->wake_at_ms > cluster->now_ms)
        return;
    party_runs(cluster, TRAFFIC_NODES);
    shard_node_turn(host->node, cluster->now_ms, cluster->now_ms + WALL_OFFSET_MS, &ready);
    party_runs(cluster, TRAFFIC_HARNESS);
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
    cluster->counts.syncs += ready.log != NULL;
    if (ready.log != NULL && cluster->setup.logs.entry != NULL)
        entries_show(&cluster->setup.logs, ready.log);
    host->syncing = ready.log;
    host->wake_at_ms = ready.wake_at_ms;
}

/* ---- The first map and the leaders ---- */

static void tool_post(struct traffic_cluster *cluster, uint32_t to, enum wire_type type,
                      struct base_bytes body)
{
    post_envelope(cluster, 0 /* from */, to,
                  (struct wire_envelope){
                      .type = type, .number = ++cluster->tool_message_number, .body = body});
}

void traffic_cluster_ask(struct traffic_cluster *cluster, uint32_t node, enum wire_type type,
                         const ProtobufCMessage *body)
{
    uint8_t packed[64];
    TORC_ASSERT(protobuf_c_message_get_packed_size(body) <= sizeof(packed));
    tool_post(cluster, node, type, base_bytes_of(packed, protobuf_c_message_pack(body, packed)));
}

static void send_first_map(struct traffic_cluster *cluster)
{
    struct admin_map_spec spec = {.cluster = cluster_id,
                                  .node_count = cluster->node_count,
                                  .shard_count = cluster->setup.shard_count,
                                  .replica_count = 3,
                                  .vnode_count = 4096,
                                  .feature_level = TORC_LEVEL_MAX,
                                  .made_ms = WALL_OFFSET_MS};
    for (uint32_t id = 1; id <= spec.node_count; id++) {
        spec.nodes[id - 1] = (struct cluster_map_node){.id = id, .storage = storage_of(id)};
        snprintf(spec.nodes[id - 1].address, CLUSTER_ADDRESS_SIZE, ADDRESS_PREFIX "%u", id);
    }
    struct base_builder body = base_builder_empty(cluster->allocator);
    presets_init_append(&spec, &body);
    for (uint32_t id = 1; id <= spec.node_count; id++)
        tool_post(cluster, id, WIRE_TYPE_INIT, base_builder_bytes(&body));
    base_builder_fini(&body);
}

static bool leads(const struct traffic_cluster *cluster, uint32_t id, uint32_t shard)
{
    struct consensus_info info;
    return shard_node_replica_info(cluster->nodes[id - 1].node, shard, &info) &&
           info.role == CONSENSUS_LEADER;
}

static void ask_for_transfer(struct traffic_cluster *cluster, uint32_t from, uint32_t shard,
                             uint32_t to)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.n_groups = transfer.n_nodes = 1;
    transfer.groups = &shard;
    transfer.nodes = &to;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    traffic_cluster_ask(cluster, from, WIRE_TYPE_PLACE, &place.base);
}

/* Returns true if each shard has the leader that the setup wants, and asks for transfers otherwise. Shards with
 * one leader share their messages and syncs, so without spreading the counts depend on the first elections. */
static bool settle_leaders(struct traffic_cluster *cluster)
{
    const struct cluster_map *map = shard_node_map(cluster->nodes[0].node);
    uint32_t preferred[CLUSTER_GROUPS_MAX], count = 0;
    if (map->version == 0)
        return false;
    cluster_leaders_prefer(cluster->allocator, map, preferred);
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            uint32_t id = map->groups[g].replicas[i].node;
            if (!leads(cluster, id, map->groups[g].id))
                continue;
            if (id == preferred[g] || !cluster->setup.spreads_leaders)
                count++;
            else
                ask_for_transfer(cluster, id, map->groups[g].id, preferred[g]);
        }
    }
    return count == cluster->setup.shard_count;
}

/* ---- Routers ---- */

static void router_start(struct traffic_cluster *cluster, uint32_t index)
{
    static const char *const seeds[] = {ADDRESS_PREFIX "1"};
    struct router_config config = presets_measured_router(MEMORY, seeds);
    config.courier.cluster = cluster_id;
    config.courier.client.high = 1;
    config.courier.client.low = config.courier.seed = index;
    config.clients_max = cluster->setup.clients_per_router;
    config.pipeline_order = (int)cluster->setup.pipeline_order;
    struct router *router = router_new(cluster->allocator, &config, cluster->now_us);
    cluster->routers[index].router = router;
    for (uint32_t i = 0; i < cluster->setup.clients_per_router; i++) {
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
    party_runs(cluster, TRAFFIC_ROUTERS);
    router_turn(cluster->routers[index].router, cluster->now_us,
                cluster->now_us + WALL_OFFSET_MS * UINT64_C(1000));
    party_runs(cluster, TRAFFIC_HARNESS);
}

/* Returns true if the router has more to do. Clients ignore ROUTER_PAUSE, since they send little. */
static bool router_end_turn(struct traffic_cluster *cluster, uint32_t index)
{
    struct router *router = cluster->routers[index].router;
    struct router_ready ready;
    bool again = false;
    party_runs(cluster, TRAFFIC_ROUTERS);
    router_ready(router, &ready);
    party_runs(cluster, TRAFFIC_HARNESS);
    for (size_t i = 0; i < ready.message_count; i++)
        router_post(cluster, index, &ready.messages[i]);
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct router_action *action = &ready.actions[i];
        TORC_ASSERT(action->type != ROUTER_CLOSE);
        if (action->type != ROUTER_WRITE)
            continue;
        cluster->setup.sink.write(cluster->setup.sink.context,
                                  index * cluster->setup.clients_per_router + action->connection,
                                  action->bytes);
        party_runs(cluster, TRAFFIC_ROUTERS);
        again |= router_connection_written(router, action->connection);
        party_runs(cluster, TRAFFIC_HARNESS);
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
    cluster->now_us += cluster->step_us;
    cluster->now_ms = cluster->now_us / 1000;
    for (uint32_t i = 0; i < cluster->router_count; i++)
        router_begin_turn(cluster, i);
    for (size_t i = 0; i < cluster->arriving.count; i++)
        deliver(cluster, &cluster->arriving.messages[i]);
    for (uint32_t id = 1; id <= cluster->node_count; id++) {
        do
            node_turn(cluster, id);
        while (cluster->syncs_at_once && cluster->nodes[id - 1].syncing != NULL);
    }
    for (uint32_t i = 0; i < cluster->router_count; i++) {
        while (router_end_turn(cluster, i))
            router_begin_turn(cluster, i);
    }
}

void traffic_cluster_set_pace(struct traffic_cluster *cluster, uint32_t step_us, bool syncs_at_once)
{
    cluster->step_us = step_us;
    cluster->syncs_at_once = syncs_at_once;
}

struct traffic_cluster *traffic_cluster_new(const struct traffic_setup *setup)
{
    uint32_t node_count = setup->node_count;
    TORC_ASSERT(node_count >= TRAFFIC_NODES_MIN && node_count <= CLUSTER_MAP_NODES_MAX);
    struct traffic_cluster *cluster = base_alloc_zero(base_allocator_system(), sizeof(*cluster));
    cluster->allocator = base_allocator_system();
    cluster->setup = *setup;
    cluster->node_count = node_count;
    cluster->now_ms = 1000;
    cluster->now_us = cluster->now_ms * 1000;
    cluster->step_us = 1000;
    for (uint32_t id = 1; id <= node_count; id++)
        node_start(cluster, id);
    send_first_map(cluster);
    do {
        TORC_ASSERT(cluster->now_ms < START_MS_MAX);
        for (int i = 0; i < 100; i++)
            traffic_cluster_step(cluster);
    } while (!settle_leaders(cluster));
    TORC_ASSERT(setup->router_count <= node_count / TRAFFIC_NODES_PER_ROUTER);
    cluster->router_count =
        setup->router_count != 0 ? setup->router_count : node_count / TRAFFIC_NODES_PER_ROUTER;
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
        store_kv_close(host->cache);
        store_kv_close(host->filter);
        store_kv_close(host->fetcher);
        store_kv_close(host->disk);
        base_pool_fini(&host->leader_pool);
        base_pool_fini(&host->pool);
    }
    queue_fini(&cluster->sent, cluster->allocator);
    queue_fini(&cluster->arriving, cluster->allocator);
    base_free(cluster->allocator, cluster, sizeof(*cluster));
}

uint32_t traffic_cluster_client_count(const struct traffic_cluster *cluster)
{
    return cluster->router_count * cluster->setup.clients_per_router;
}

uint32_t traffic_cluster_shard_of(const struct traffic_cluster *cluster, struct base_bytes key)
{
    const struct cluster_map *map = shard_node_map(cluster->nodes[0].node);
    return map->owners[ring_vnode(ring_token(key, map->vnode_bits), map->vnode_bits)];
}

const struct cluster_map *traffic_cluster_map(const struct traffic_cluster *cluster)
{
    return shard_node_map(cluster->nodes[0].node);
}

uint64_t traffic_cluster_now_ms(const struct traffic_cluster *cluster)
{
    return cluster->now_ms;
}

uint32_t traffic_cluster_leader(const struct traffic_cluster *cluster, uint32_t shard)
{
    for (uint32_t id = 1; id <= cluster->node_count; id++) {
        if (!cluster->nodes[id - 1].is_dead && leads(cluster, id, shard))
            return id;
    }
    return 0;
}

uint64_t traffic_cluster_requests(const struct traffic_cluster *cluster)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < cluster->router_count; i++)
        count += router_courier_counters(router_courier(cluster->routers[i].router))->requests;
    return count;
}

uint64_t traffic_cluster_commits(struct traffic_cluster *cluster)
{
    static const char series[] = "\ntorc_transactions_total{outcome=\"committed\"} ";
    uint64_t count = 0;
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        struct monitor_page page;
        struct base_builder text = base_builder_empty(cluster->allocator);
        monitor_page_init(&page, cluster->allocator);
        shard_node_metrics(cluster->nodes[i].node, &page);
        monitor_page_finish(&page, &text);
        *base_builder_grow(&text, 1) = '\0';
        const char *line = strstr((const char *)text.data, series);
        TORC_ASSERT(line != NULL);
        count += strtoull(line + strlen(series), NULL, 10);
        base_builder_fini(&text);
    }
    return count;
}

void traffic_cluster_transfer(struct traffic_cluster *cluster, uint32_t shard, uint32_t to)
{
    ask_for_transfer(cluster, traffic_cluster_leader(cluster, shard), shard, to);
}

void traffic_cluster_kill(struct traffic_cluster *cluster, uint32_t node)
{
    TORC_ASSERT(is_node(cluster, node));
    cluster->nodes[node - 1].is_dead = true;
}

void traffic_cluster_send(struct traffic_cluster *cluster, uint32_t client, struct base_bytes bytes)
{
    TORC_ASSERT(client < traffic_cluster_client_count(cluster));
    struct router *router = cluster->routers[client / cluster->setup.clients_per_router].router;
    uint32_t connection = client % cluster->setup.clients_per_router;
    party_runs(cluster, TRAFFIC_ROUTERS);
    router_connection_bytes(router, connection, bytes);
    party_runs(cluster, TRAFFIC_HARNESS);
}

void traffic_cluster_drain(struct traffic_cluster *cluster)
{
    TORC_ASSERT(cluster->setup.disk_new != NULL);
    party_runs(cluster, TRAFFIC_NODES);
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        enum torc_status status = store_gather_drain(cluster->nodes[i].kv);
        TORC_ASSERT(status == TORC_OK);
    }
    party_runs(cluster, TRAFFIC_HARNESS);
}

struct traffic_counts traffic_cluster_take_counts(struct traffic_cluster *cluster)
{
    struct traffic_counts counts = cluster->counts;
    cluster->counts = (struct traffic_counts){0};
    return counts;
}
