/*
 * tests/cost/lone/main -- prints the messages, syncs and round trips of one client's operations (README.md).
 *
 * The cluster has a virtual clock on which a message takes one step, so the time of an operation counts what it waits
 * for in a row. Each operation runs with syncs that take no time, and with syncs that take a step. The first time is
 * that of its messages, and the difference is that of its syncs.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "tests/cost/traffic/cluster.h"

enum {
    NODE_COUNT = 3,
    KEY_COUNT = 30,
    MGET_KEY_COUNT = 10,
    KEY_SIZE = 16,
    TEXT_SIZE = 256,
    GREETING_STEPS = 100,
    STEPS_MAX = 10000,
    /* Heartbeats and probes fall into some operations, so a figure is the median of many. */
    SAMPLE_COUNT = 3 * KEY_COUNT + 1,
};

#define LIMITER                                                                                    \
    "local n = redis.call('INCR', KEYS[1]) "                                                       \
    "if n == 1 then redis.call('PEXPIRE', KEYS[1], 3600000) end return n"

struct client {
    struct traffic_cluster *cluster;
    char keys[KEY_COUNT][KEY_SIZE]; /* Neighbours are in different shards. */
    uint32_t counters[KEY_COUNT];
    const char *awaited; /* The rest of the reply. */
    uint64_t steps;      /* The time in which the client has waited for replies. */
};

static void take_reply(void *context, uint32_t index, struct base_bytes bytes)
{
    struct client *client = context;
    (void)index;
    if (bytes.size > strlen(client->awaited) ||
        memcmp(bytes.data, client->awaited, bytes.size) != 0) {
        fprintf(stderr, "lone: the client has got\n%.*sinstead of\n%s", (int)bytes.size, bytes.data,
                client->awaited);
        exit(1);
    }
    client->awaited += bytes.size;
}

struct exchange {
    char commands[TEXT_SIZE], replies[TEXT_SIZE];
};

/* The router sends its messages at the end of the first step, so that step does not count. */
static void run_exchange(struct client *client, const struct exchange *exchange)
{
    client->awaited = exchange->replies;
    traffic_cluster_send(client->cluster, 0, base_bytes_text(exchange->commands));
    for (traffic_cluster_step(client->cluster); *client->awaited != '\0'; client->steps++) {
        TORC_ASSERT(client->steps < STEPS_MAX);
        traffic_cluster_step(client->cluster);
    }
    client->awaited = "";
}

/* ---- The operations. Each key always has the value v. ---- */

static void get(struct client *client, uint32_t key)
{
    struct exchange exchange = {.replies = "$1\r\nv\r\n"};
    snprintf(exchange.commands, TEXT_SIZE, "GET %s\r\n", client->keys[key]);
    run_exchange(client, &exchange);
}

static void append(char text[TEXT_SIZE], const char *more)
{
    size_t size = strlen(text);
    TORC_ASSERT(size + strlen(more) < TEXT_SIZE);
    memcpy(text + size, more, strlen(more) + 1);
}

static void mget(struct client *client, uint32_t key)
{
    struct exchange exchange = {.commands = "MGET"};
    snprintf(exchange.replies, TEXT_SIZE, "*%d\r\n", MGET_KEY_COUNT);
    for (uint32_t i = 0; i < MGET_KEY_COUNT; i++) {
        append(exchange.commands, " ");
        append(exchange.commands, client->keys[(key + i) % KEY_COUNT]);
        append(exchange.replies, "$1\r\nv\r\n");
    }
    append(exchange.commands, "\r\n");
    run_exchange(client, &exchange);
}

static void set(struct client *client, uint32_t key)
{
    struct exchange exchange = {.replies = "+OK\r\n"};
    snprintf(exchange.commands, TEXT_SIZE, "SET %s v\r\n", client->keys[key]);
    run_exchange(client, &exchange);
}

static void script(struct client *client, uint32_t key)
{
    struct exchange exchange;
    snprintf(exchange.commands, TEXT_SIZE, "EVAL \"" LIMITER "\" 1 {%s}\r\n", client->keys[key]);
    snprintf(exchange.replies, TEXT_SIZE, ":%u\r\n", ++client->counters[key]);
    run_exchange(client, &exchange);
}

static void watch(struct client *client, uint32_t key)
{
    struct exchange first = {.replies = "+OK\r\n"};
    struct exchange last = {.replies = "+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n"};
    snprintf(first.commands, TEXT_SIZE, "WATCH %s\r\n", client->keys[key]);
    snprintf(last.commands, TEXT_SIZE, "MULTI\r\nSET %s v\r\nEXEC\r\n", client->keys[key]);
    run_exchange(client, &first);
    get(client, key);
    run_exchange(client, &last);
}

static const struct operation {
    const char *name;
    void (*run)(struct client *client, uint32_t key);
} operations[] = {{"get", get}, {"mget", mget}, {"set", set}, {"script", script}, {"watch", watch}};

/* A router may choose other ways if the nodes are far. */
static const struct network {
    const char *name;
    uint32_t message_us;
} networks[] = {{"near", 50}, {"far", 500}};

/* ---- Counting ---- */

struct figures {
    uint64_t messages, syncs, steps;
};

static int compare(const void *one, const void *other)
{
    uint64_t a = *(const uint64_t *)one, b = *(const uint64_t *)other;
    return (a > b) - (a < b);
}

static uint64_t median(uint64_t samples[SAMPLE_COUNT])
{
    qsort(samples, SAMPLE_COUNT, sizeof(*samples), compare);
    return samples[SAMPLE_COUNT / 2];
}

/* Returns with all keys stored. */
static void client_start(struct client *client, const struct network *network, bool syncs_at_once)
{
    *client = (struct client){.awaited = ""};
    client->cluster = traffic_cluster_new(&(struct traffic_setup){.node_count = NODE_COUNT,
                                                                  .shard_count = NODE_COUNT,
                                                                  .clients_per_router = 1,
                                                                  .spreads_leaders = true,
                                                                  .sink = {take_reply, client}});
    traffic_cluster_set_pace(client->cluster, network->message_us, syncs_at_once);
    for (int i = 0; i < GREETING_STEPS; i++)
        traffic_cluster_step(client->cluster);
    for (uint32_t key = 0, number = 0; key < KEY_COUNT; key++) {
        do
            snprintf(client->keys[key], KEY_SIZE, "key%u", number++);
        while (traffic_cluster_shard_of(client->cluster, base_bytes_text(client->keys[key])) !=
               1 + key % NODE_COUNT);
        set(client, key);
    }
}

/* The client does not pause. So messages that follow a reply count for the next operation, as those of the one
 * before count for this one. */
static struct figures measure(const struct operation *operation, const struct network *network,
                              bool syncs_at_once)
{
    struct client client;
    uint64_t messages[SAMPLE_COUNT], syncs[SAMPLE_COUNT], steps[SAMPLE_COUNT];
    client_start(&client, network, syncs_at_once);
    for (uint32_t key = 0; key < KEY_COUNT; key++)
        operation->run(&client, key);
    (void)traffic_cluster_take_counts(client.cluster);
    for (uint32_t i = 0; i < SAMPLE_COUNT; i++) {
        client.steps = 0;
        operation->run(&client, i % KEY_COUNT);
        struct traffic_counts counts = traffic_cluster_take_counts(client.cluster);
        messages[i] = counts.messages;
        syncs[i] = counts.syncs;
        steps[i] = client.steps;
    }
    traffic_cluster_free(client.cluster);
    return (struct figures){median(messages), median(syncs), median(steps)};
}

static void print_row(const struct operation *operation, const struct network *network)
{
    struct figures usual = measure(operation, network, false /* syncs_at_once */);
    uint64_t message_steps = measure(operation, network, true /* syncs_at_once */).steps;
    printf("%-9s  %-7s  %8d  %5d  %20.1f  %14d\n", operation->name, network->name,
           (int)usual.messages, (int)usual.syncs, (double)message_steps / 2,
           (int)usual.steps - (int)message_steps);
}

int main(void)
{
    puts("operation  network  messages  syncs  round_trips_in_a_row  syncs_in_a_row");
    for (size_t n = 0; n < sizeof(networks) / sizeof(networks[0]); n++) {
        for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
            print_row(&operations[i], &networks[n]);
    }
    return 0;
}
