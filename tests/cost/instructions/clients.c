#include "tests/cost/instructions/clients.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "router/resp/reply.h"
#include "tests/cost/instructions/count.h"

enum {
    CLIENT_COUNT = 64,
    /* Clients that began together would stay in step, and their batches would be larger than real ones. */
    STAGGER_MS = 6,
    AFTER_MS = 10,
    RUN_MS_MAX = 60000,
    COMMAND_SIZE_MAX = 32 << 10,
};

struct client {
    struct operation operation;
    size_t received; /* Bytes of the operation's replies. */
};

struct clients {
    struct traffic_cluster *cluster;
    struct client list[CLIENT_COUNT];
};

static void take_replies(void *context, uint32_t index, struct base_bytes bytes)
{
    struct client *client = &((struct clients *)context)->list[index];
    const struct base_builder *wanted = &client->operation.replies;
    if (bytes.size > wanted->size - client->received ||
        memcmp(bytes.data, wanted->data + client->received, bytes.size) != 0) {
        fprintf(stderr, "instructions: a client has got\n%.*sinstead of\n%.*s", (int)bytes.size,
                bytes.data, (int)wanted->size, wanted->data);
        exit(1);
    }
    client->received += bytes.size;
}

struct clients *clients_new(uint32_t node_count, uint32_t shard_count)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct clients *clients = base_alloc_zero(allocator, sizeof(*clients));
    const struct traffic_setup setup = {.node_count = node_count,
                                        .shard_count = shard_count,
                                        .clients_per_router =
                                            CLIENT_COUNT / (node_count / TRAFFIC_NODES_PER_ROUTER),
                                        .spreads_leaders = true,
                                        .sink = {.write = take_replies, .context = clients},
                                        .disk_new = count_disk_new,
                                        .party_runs = count_party_runs};
    clients->cluster = traffic_cluster_new(&setup);
    for (size_t i = 0; i < CLIENT_COUNT; i++)
        clients->list[i].operation = (struct operation){.cluster = clients->cluster,
                                                        .commands = base_builder_empty(allocator),
                                                        .replies = base_builder_empty(allocator)};
    return clients;
}

struct traffic_cluster *clients_cluster(const struct clients *clients)
{
    return clients->cluster;
}

void clients_run(struct clients *clients, operation_make *make, uint32_t first, uint32_t count)
{
    uint32_t begun = 0;
    for (uint32_t ms = 0, idle_ms = 0; idle_ms < AFTER_MS; ms++) {
        TORC_ASSERT(ms < RUN_MS_MAX);
        bool is_idle = begun == count;
        for (uint32_t i = 0; i < CLIENT_COUNT; i++) {
            struct client *client = &clients->list[i];
            struct operation *operation = &client->operation;
            if (client->received < operation->replies.size) {
                is_idle = false;
            } else if (begun < count && ms >= i % STAGGER_MS) {
                client->received = operation->commands.size = operation->replies.size = 0;
                operation->number = first + begun++;
                make(operation);
                traffic_cluster_send(clients->cluster, i, base_builder_bytes(&operation->commands));
            }
        }
        traffic_cluster_step(clients->cluster);
        idle_ms += is_idle;
    }
}

void operation_command(struct operation *operation, const char *format, ...)
{
    char line[COMMAND_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    TORC_ASSERT(size > 0 && (size_t)size < sizeof(line));
    size_t count = 1;
    for (const char *at = strchr(line, ' '); at != NULL; at = strchr(at + 1, ' '))
        count++;
    router_reply_array(&operation->commands, count);
    for (char *rest = line; rest != NULL;)
        router_reply_bulk_text(&operation->commands, strsep(&rest, " "));
}
