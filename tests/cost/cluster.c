#include "tests/cost/cluster.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/deadline.h"
#include "lib/base/version.h"
#include "lib/collection/words.h"
#include "shard/store/state/cache.h"
#include "tests/cost/disk.h"
#include "tests/cost/meters.h"
#include "tests/lib/presets/measured.h"
#include "lib/wire/bundle.h"

enum {
    NODE = 1,
    TOOL_ROUTE = 1,
    ROUTER_ROUTE = 2,
    CLIENT = 0, /* The measured one. */
    CACHE_SIZE = 2 << 20,
    READ_SIZE = 64 << 10, /* As the driver reads a socket. */
    PATIENCE_MS = 200000,
};

#define ADDRESS        "tcp://127.0.0.1:1"
#define MEMORY         (UINT64_C(4) << 30)
#define WALL_OFFSET_MS UINT64_C(1700000000000)
/* The reply to this PING follows all others, also after SUBSCRIBE. */
#define LAST_COMMAND "PING the-end\r\n"
#define LAST_REPLY   "the-end\r\n"

static const struct wire_id cluster_id = {{7}}, storage_id = {{1}};

static struct {
    uint64_t now_ms;

    struct shard_node *node;
    struct base_pool pool, leader_pool;
    struct store_kv *disk, *cache;
    uint64_t batches, node_due_ms;

    struct router *router;
    uint64_t message_number, router_due_us;
    struct base_builder to_node, to_router; /* Lists of words, each a whole message. */
    struct base_builder replies[COST_CLIENTS_MAX];
    bool is_closed;
} cluster = {.now_ms = 1000};

/* ---- Messages ---- */

static void post(struct wire_envelope envelope)
{
    envelope.cluster = cluster_id;
    envelope.incarnation = 1;
    size_t size = wire_envelope_size(&envelope);
    uint8_t *at = base_builder_grow(&cluster.to_node, COLLECTION_WORD_HEAD_SIZE + size);
    base_put_le32(at, (uint32_t)size);
    wire_envelope_write(&envelope, at + COLLECTION_WORD_HEAD_SIZE);
}

static bool message_next(const struct base_builder *mail, size_t *at,
                         struct wire_envelope *ret_envelope)
{
    struct base_bytes bytes;
    if (!collection_word_next(base_builder_bytes(mail), at, &bytes))
        return false;
    enum torc_status status = wire_envelope_read(bytes, ret_envelope);
    TORC_ASSERT(status == TORC_OK);
    cost_counts.of[COST_BYTES] += bytes.size;
    cost_counts.message_bytes += bytes.size;
    return true;
}

/* ---- The node ---- */

static bool keeps_row(void *context, struct base_bytes state_key)
{
    return shard_node_keeps_row(context, state_key);
}

static void node_start(const struct base_allocator *allocator)
{
    struct shard_node_config config = presets_measured_node(MEMORY, NODE);
    const char *text = "";
    config.cluster = cluster_id;
    config.storage = storage_id;
    config.leader_pool = &cluster.leader_pool;
    base_pool_init(&cluster.pool, allocator, config.memory.memory_entries / 2);
    base_pool_init(&cluster.leader_pool, allocator, config.memory.memory_entries / 2);
    cluster.disk = cost_disk_new(allocator);
    cluster.cache = store_cache_new(
        allocator, store_fetcher_new(allocator, cluster.disk, STORE_FETCH_SIZE_MAX, 1 /* seed */),
        CACHE_SIZE, 1 /* seed */);
    cost_rows_come_from(cluster.cache);
    struct shard_recovery *recovery = shard_recovery_new(cluster.cache, &cluster.pool, allocator);
    enum torc_status status =
        shard_node_new(&config, recovery, cluster.cache, &cluster.pool, allocator, cluster.now_ms,
                       cluster.now_ms + WALL_OFFSET_MS, &text, &cluster.node);
    TORC_ASSERT(status == TORC_OK);
    shard_recovery_free(recovery);
    store_cache_keep_written(cluster.cache, keeps_row, cluster.node);
}

static void first_map_post(const struct base_allocator *allocator)
{
    static struct admin_map_spec spec = {.nodes = {{.id = NODE, .address = ADDRESS}},
                                         .node_count = 1,
                                         .shard_count = 2,
                                         .replica_count = 1,
                                         .vnode_count = 16,
                                         .feature_level = TORC_LEVEL_MAX,
                                         .made_ms = WALL_OFFSET_MS};
    struct base_builder body = base_builder_empty(allocator);
    spec.cluster = cluster_id;
    spec.nodes[0].storage = storage_id;
    presets_init_append(&spec, &body);
    post((struct wire_envelope){
        .type = WIRE_TYPE_INIT, .number = 1, .body = base_builder_bytes(&body)});
    base_builder_fini(&body);
}

/* Returns true if another turn is due. A sync takes no time. */
static bool node_turn(void)
{
    struct shard_node_ready ready;
    shard_node_turn(cluster.node, cluster.now_ms, cluster.now_ms + WALL_OFFSET_MS, &ready);
    TORC_ASSERT(ready.fatal == NULL && ready.level == 0 && ready.load_count == 0);
    for (size_t i = 0; i < ready.send_count; i++) {
        TORC_ASSERT(ready.sends[i].node == 0);
        if (ready.sends[i].route == ROUTER_ROUTE)
            collection_word_append(&cluster.to_router, ready.sends[i].message);
    }
    cluster.node_due_ms = ready.wake_at_ms;
    if (ready.log != NULL)
        shard_node_stored(cluster.node, ready.log, ++cluster.batches, cluster.now_ms);
    if (ready.log != NULL || ready.wake_at_ms <= cluster.now_ms)
        return true;
    if (!cost_disk_is_reading())
        return false;
    cost_counts.of[COST_DISK_ROUNDS]++;
    uint32_t ms = cost_disk_read();
    cluster.now_ms += ms;
    cost_counts.disk_ms += ms;
    return true;
}

/* No client waits for the turns after the last answer, which free garbage for example. They do not count. */
static void node_run(void)
{
    struct wire_envelope envelope;
    cost_work_goes_to(COST_NODE_WORK);
    for (size_t at = 0; message_next(&cluster.to_node, &at, &envelope);)
        (void)shard_node_receive(cluster.node, NULL,
                                 envelope.type == WIRE_TYPE_INIT ? TOOL_ROUTE : ROUTER_ROUTE,
                                 false /* on_dealer */, &envelope, cluster.now_ms);
    cluster.to_node.size = 0;
    struct cost_counts answered = cost_counts;
    for (bool is_due = true; is_due;) {
        size_t size = cluster.to_router.size;
        is_due = node_turn();
        cost_work_goes_to(is_due ? COST_NODE_WORK : COST_METER_COUNT);
        if (cluster.to_router.size > size)
            answered = cost_counts;
    }
    cost_counts = answered;
}

/* ---- The router ---- */

static void router_start(const struct base_allocator *allocator)
{
    static const char *const seeds[] = {ADDRESS};
    struct router_config config = presets_measured_router(MEMORY, seeds);
    config.courier.cluster = cluster_id;
    config.courier.client.high = config.courier.client.low = 1;
    cluster.router = router_new(allocator, &config, cluster.now_ms * 1000);
}

uint32_t cost_cluster_connect(void)
{
    static const struct router_peer peer = {"127.0.0.1:40000", "127.0.0.1:7379"};
    uint32_t client;
    enum torc_status status = router_connection_opened(cluster.router, &peer, &client);
    TORC_ASSERT(status == TORC_OK);
    return client;
}

static void turn_begin(void)
{
    cost_work_goes_to(COST_ROUTER_WORK);
    router_turn(cluster.router, cluster.now_ms * 1000, (cluster.now_ms + WALL_OFFSET_MS) * 1000);
}

static void turn_end(void)
{
    struct router_ready ready;
    bool has_requests = false;
    router_ready(cluster.router, &ready);
    cost_work_goes_to(COST_METER_COUNT);
    cluster.router_due_us = ready.wake_at_us;
    for (const struct router_message *message = ready.messages;
         message < ready.messages + ready.message_count; message++) {
        has_requests |= wire_type_has_requests(message->type);
        post((struct wire_envelope){.type = message->type,
                                    .to_node = message->node,
                                    .to_incarnation = message->incarnation,
                                    .number = ++cluster.message_number,
                                    .body = message->body,
                                    .payload = message->payload});
    }
    cost_counts.of[COST_ROUNDS] += has_requests;
    for (const struct router_action *action = ready.actions;
         action < ready.actions + ready.action_count; action++) {
        cluster.is_closed |= action->type == ROUTER_CLOSE && action->connection == CLIENT;
        if (action->type != ROUTER_WRITE)
            continue;
        if (action->connection < COST_CLIENTS_MAX)
            base_builder_append(&cluster.replies[action->connection], action->bytes);
        if (router_connection_written(cluster.router, action->connection))
            cluster.router_due_us = 0;
    }
}

static void router_run(void)
{
    struct wire_envelope envelope;
    turn_begin();
    for (size_t at = 0; message_next(&cluster.to_router, &at, &envelope);)
        router_receive(cluster.router, &envelope);
    cluster.to_router.size = 0;
    turn_end();
}

/* ---- The cluster ---- */

static void settle(void)
{
    for (;;) {
        if (cluster.to_node.size > 0 || cluster.node_due_ms <= cluster.now_ms)
            node_run();
        else if (cluster.router != NULL &&
                 (cluster.to_router.size > 0 || cluster.router_due_us <= cluster.now_ms * 1000))
            router_run();
        else
            return;
    }
}

static void clock_advance(uint64_t until_ms)
{
    uint64_t router_ms = cluster.router == NULL ? until_ms : (cluster.router_due_us - 1) / 1000 + 1;
    cluster.now_ms = base_earlier(until_ms, base_earlier(router_ms, cluster.node_due_ms));
    if (router_ms == cluster.now_ms && cluster.router != NULL) {
        /* Timers fire whether or not a command waits, so their work does not count. */
        uint64_t work = cost_counts.of[COST_ROUTER_WORK];
        router_run();
        cost_counts.of[COST_ROUTER_WORK] = work;
    }
    settle();
}

void cost_cluster_wait(uint64_t ms)
{
    settle();
    for (uint64_t until_ms = cluster.now_ms + ms; cluster.now_ms < until_ms;)
        clock_advance(until_ms);
}

void cost_cluster_step(uint64_t ms)
{
    node_run();
    cluster.now_ms += ms;
    router_run();
}

struct base_bytes cost_cluster_replies(uint32_t client)
{
    TORC_ASSERT(client < COST_CLIENTS_MAX);
    const struct base_builder *replies = &cluster.replies[client];
    size_t size = strlen(LAST_REPLY);
    bool has_all = replies->size >= size &&
                   memcmp(replies->data + replies->size - size, LAST_REPLY, size) == 0;
    return base_bytes_of(replies->data, has_all ? replies->size : 0);
}

void cost_cluster_send(uint32_t client, struct base_bytes commands)
{
    TORC_ASSERT(client < COST_CLIENTS_MAX);
    cluster.replies[client].size = 0;
    turn_begin();
    for (size_t at = 0; at < commands.size; at += READ_SIZE)
        router_connection_bytes(
            cluster.router, client,
            base_bytes_of(commands.data + at, base_earlier(commands.size - at, READ_SIZE)));
    router_connection_bytes(cluster.router, client, base_bytes_text(LAST_COMMAND));
    turn_end();
}

struct base_bytes cost_cluster_ask(struct base_bytes commands)
{
    uint64_t until_ms = cluster.now_ms + PATIENCE_MS;
    cost_cluster_send(CLIENT, commands);
    for (settle(); !cluster.is_closed && cost_cluster_replies(CLIENT).size == 0;
         clock_advance(until_ms))
        TORC_ASSERT(cluster.now_ms < until_ms);
    cost_counts.client_bytes += commands.size + cluster.replies[CLIENT].size;
    return base_builder_bytes(&cluster.replies[CLIENT]);
}

void cost_cluster_add_bystander(struct base_bytes commands)
{
    turn_begin();
    router_connection_bytes(cluster.router, cost_cluster_connect(), commands);
    turn_end();
    settle();
}

void cost_cluster_start(void)
{
    enum { ELECTION_MS = 5000, GREETING_MS = 100 };
    const struct base_allocator *allocator = base_allocator_system();
    cluster.to_node = cluster.to_router = base_builder_empty(allocator);
    for (size_t i = 0; i < COST_CLIENTS_MAX; i++)
        cluster.replies[i] = base_builder_empty(allocator);
    node_start(allocator);
    first_map_post(allocator);
    cost_cluster_wait(ELECTION_MS);
    router_start(allocator);
    cost_cluster_wait(GREETING_MS);
    uint32_t client = cost_cluster_connect();
    TORC_ASSERT(client == CLIENT);
}

/* The cache drops its oldest rows first. So rows that the node does not know push all others out. */
void cost_cluster_evict(void)
{
    enum { FILLER_SIZE = 32 << 10 };
    static const uint8_t filler[FILLER_SIZE];
    static uint32_t number;
    uint8_t bytes[] = {0xff, 0xff, 0, 0, 0, 0};
    const struct base_bytes key = base_bytes_of(bytes, sizeof(bytes));
    struct store_batch *put = store_batch_new(base_allocator_system());
    struct store_batch *deletion = store_batch_new(base_allocator_system());
    struct store_value value;
    for (int i = 0; i <= CACHE_SIZE / FILLER_SIZE; i++) {
        base_put_be32(bytes + 2, number++);
        store_batch_put(put, key, base_bytes_of(filler, sizeof(filler)));
        store_batch_delete(deletion, key);
        bool is_read = store_kv_write(cluster.disk, put) == TORC_OK &&
                       store_kv_get(cluster.cache, NULL, key, &value) == TORC_OK;
        TORC_ASSERT(is_read);
        store_value_release(&value);
        store_batch_clear(put);
    }
    enum torc_status status = store_kv_write(cluster.disk, deletion);
    TORC_ASSERT(status == TORC_OK);
    store_kv_flush(cluster.disk); /* It frees old versions, which would slow each fork down. */
    store_batch_free(put);
    store_batch_free(deletion);
}
