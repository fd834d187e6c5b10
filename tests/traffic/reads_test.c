/* The messages and the time of a GET. A message takes a millisecond. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/traffic/cluster.h"

enum { CLIENTS = 64, GREETING_MS = 100 };

static struct traffic_cluster *cluster;
static bool waits[CLIENTS];
static uint32_t sent_count;

static void take_reply(void *context, uint32_t client, struct base_bytes bytes)
{
    (void)context;
    cr_assert(base_bytes_equal(bytes, base_bytes_text("$-1\r\n")));
    waits[client] = false;
}

static void start(uint32_t shard_count)
{
    cluster = traffic_cluster_new(&(struct traffic_setup){.node_count = 3,
                                                          .shard_count = shard_count,
                                                          .clients_per_router = CLIENTS,
                                                          .sink.write = take_reply});
    for (int ms = 0; ms < GREETING_MS; ms++)
        traffic_cluster_step(cluster);
    (void)traffic_cluster_take_counts(cluster);
}

static void end(void)
{
    traffic_cluster_free(cluster);
}

TestSuite(traffic_reads, .fini = end);

static void get(uint32_t client, uint32_t key)
{
    char command[32];
    snprintf(command, sizeof(command), "GET key%u\r\n", key);
    traffic_cluster_send(cluster, client, base_bytes_text(command));
    waits[client] = true;
    sent_count++;
}

/* The clients begin one after the other, or they would stay in step and fill fewer turns than real ones do. */
Test(traffic_reads, many_shards_need_few_messages)
{
    start(24);
    for (uint32_t ms = 0; ms < 500; ms++) {
        for (uint32_t client = 0; client < CLIENTS && client <= ms; client++) {
            if (!waits[client])
                get(client, sent_count);
        }
        traffic_cluster_step(cluster);
    }
    double messages = (double)traffic_cluster_take_counts(cluster).router_messages / sent_count;
    cr_assert_leq(messages, 0.25, "%.3f messages for a GET", messages);
}
