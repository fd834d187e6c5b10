/* The messages and the time of a GET. A message takes a millisecond. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/cost/traffic/cluster.h"

enum { CLIENTS = 64, GREETING_MS = 100, ROUND_TRIP_MS = 2 };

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

/* Returns the milliseconds from the step in which the router sends the GET. */
static uint32_t time_get(void)
{
    uint32_t ms = 0;
    get(0, 0);
    for (traffic_cluster_step(cluster); waits[0]; ms++) {
        cr_assert_lt(ms, 1000);
        traffic_cluster_step(cluster);
    }
    return ms;
}

/* The first GET takes the leader's round, since the router does not know the voters' distances yet. */
Test(traffic_reads, a_lone_get_takes_one_round_trip)
{
    start(3);
    cr_assert_eq(time_get(), 2 * ROUND_TRIP_MS);
    for (int i = 0; i < 500; i++)
        cr_assert_eq(time_get(), ROUND_TRIP_MS);
}
