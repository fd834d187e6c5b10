#include "tests/lib/mock_cluster.h"

#include <pthread.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/net/net.h"

enum { ARENA_SIZE_MAX = 1 << 20 };

struct mock_node {
    struct mock_cluster *cluster;
    struct net *net;
    uint32_t id;
};

struct mock_cluster {
    pthread_t thread;
    pthread_barrier_t ready;
    uv_loop_t loop;
    uv_async_t stop;
    struct mock_node nodes[MOCK_NODES_MAX];
    uint32_t node_count;
    struct wire_id id;
    struct wire_arena *arena;
    void (*answer)(void *context, const struct mock_request *request);
    void *context;
    uint64_t answers;
};

static void on_request(void *context, uint64_t route, struct base_bytes message)
{
    struct mock_node *node = context;
    struct mock_cluster *cluster = node->cluster;
    struct mock_request request = {.node = node->id, .cluster = cluster, .route = route};
    struct wire_envelope envelope;
    enum torc_status status = wire_envelope_read(message, &envelope);
    if (status == TORC_OK)
        status = wire_body_read(cluster->arena, &envelope, &request.body);
    TORC_ASSERT(status == TORC_OK);
    request.type = envelope.type;
    cluster->answer(cluster->context, &request);
}

void mock_answer(const struct mock_request *request, enum wire_type type,
                 const ProtobufCMessage *body)
{
    const struct base_allocator *system = base_allocator_system();
    struct mock_cluster *cluster = request->cluster;
    size_t body_size = protobuf_c_message_get_packed_size(body);
    uint8_t *packed = base_alloc(system, body_size + 1);
    protobuf_c_message_pack(body, packed);
    struct wire_envelope envelope = {.type = type,
                                     .cluster = cluster->id,
                                     .node = request->node,
                                     .number = ++cluster->answers,
                                     .body = base_bytes_of(packed, body_size)};
    size_t size = wire_envelope_size(&envelope);
    uint8_t *message = base_alloc(system, size);
    wire_envelope_write(&envelope, message);
    enum torc_status status = net_answer(cluster->nodes[request->node - 1].net, request->route,
                                         base_bytes_of(message, size));
    (void)status; /* The client may have disconnected. */
    base_free(system, message, size);
    base_free(system, packed, body_size + 1);
}

static void on_answer(void *context, struct net_peer *peer, struct base_bytes message)
{
    (void)context;
    (void)peer;
    (void)message;
}

static void on_closed(void *context)
{
    (void)context;
}

static void on_stop(uv_async_t *stop)
{
    struct mock_cluster *cluster = stop->data;
    uv_close((uv_handle_t *)stop, NULL);
    for (uint32_t i = 0; i < cluster->node_count; i++)
        net_close(cluster->nodes[i].net, on_closed, NULL);
}

static void node_open(struct mock_cluster *cluster, uint32_t at)
{
    struct mock_node *node = &cluster->nodes[at];
    struct net_config config = {
        .listen = "tcp://127.0.0.1:*", .queue_max = 100, .message_size_max = 1 << 20};
    struct net_callbacks callbacks = {
        .on_request = on_request, .on_answer = on_answer, .context = node};
    char text[NET_TEXT_SIZE];
    *node = (struct mock_node){.cluster = cluster, .id = at + 1};
    enum torc_status status = net_open(&cluster->loop, &config, &callbacks, text, &node->net);
    TORC_ASSERT(status == TORC_OK);
}

static void *serve(void *context)
{
    struct mock_cluster *cluster = context;
    uv_loop_init(&cluster->loop);
    uv_async_init(&cluster->loop, &cluster->stop, on_stop);
    cluster->stop.data = cluster;
    for (uint32_t i = 0; i < cluster->node_count; i++)
        node_open(cluster, i);
    pthread_barrier_wait(&cluster->ready);
    uv_run(&cluster->loop, UV_RUN_DEFAULT);
    uv_loop_close(&cluster->loop);
    return NULL;
}

struct mock_cluster *
mock_cluster_start(uint32_t node_count, const struct wire_id *id,
                   void (*answer)(void *context, const struct mock_request *request), void *context)
{
    TORC_ASSERT(node_count > 0 && node_count <= MOCK_NODES_MAX);
    const struct base_allocator *system = base_allocator_system();
    struct mock_cluster *cluster = base_alloc_zero(system, sizeof(*cluster));
    cluster->node_count = node_count;
    cluster->id = *id;
    cluster->arena = wire_arena_new(system, ARENA_SIZE_MAX);
    cluster->answer = answer;
    cluster->context = context;
    pthread_barrier_init(&cluster->ready, NULL, 2);
    int code = pthread_create(&cluster->thread, NULL, serve, cluster);
    TORC_ASSERT(code == 0);
    pthread_barrier_wait(&cluster->ready);
    return cluster;
}

void mock_cluster_stop(struct mock_cluster *cluster)
{
    uv_async_send(&cluster->stop);
    pthread_join(cluster->thread, NULL);
    pthread_barrier_destroy(&cluster->ready);
    wire_arena_free(cluster->arena);
    base_free(base_allocator_system(), cluster, sizeof(*cluster));
}

const char *mock_cluster_address(const struct mock_cluster *cluster, uint32_t node)
{
    TORC_ASSERT(node > 0 && node <= cluster->node_count);
    return net_address(cluster->nodes[node - 1].net);
}
