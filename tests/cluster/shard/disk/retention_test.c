/*
 * Tests with real processes for how long the log keeps entries. The log and the replay at a start
 * stay bounded under load. A node that was down catches up from the leader's log, and votes again.
 * A node that was down while the log went past log_size_max does not hold up the others,
 * and comes back by a snapshot.
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    MIB = 1 << 20,
    SEGMENT_MIB = 20,
    FLUSH_MIB = 4,
    LOG_MIB = 8 * SEGMENT_MIB + 4 * FLUSH_MIB, /* The smallest size that torc-shard accepts. */
    VALUE_SIZE = 64 << 10,
    VALUES_PER_MIB = MIB / VALUE_SIZE,
    KEYS = 64, /* Few keys are overwritten again and again, so the state stays small. */
    WRITERS = 4,
    CLIENT_MS = 10000,
    WAIT_MS = 30000,
};

struct writer {
    const struct cluster *cluster;
    pthread_t thread;
    unsigned count;
};

static void *write_values(void *context)
{
    struct writer *writer = context;
    struct client *client = client_open(writer->cluster->port, CLIENT_MS);
    char *value = malloc(VALUE_SIZE + 1), key[32];
    CLUSTER_CHECK(value != NULL);
    memset(value, 'v', VALUE_SIZE);
    value[VALUE_SIZE] = '\0';
    for (unsigned i = 0; i < writer->count; i++) {
        snprintf(key, sizeof(key), "key%u", i % KEYS);
        struct client_answer answer = client_command(client, "SET", key, value, NULL);
        if (answer.outcome != CLIENT_OK)
            cluster_fail("SET: outcome %d %.*s", (int)answer.outcome, (int)answer.bytes.size,
                         (const char *)answer.bytes.data);
    }
    free(value);
    client_close(client);
    return NULL;
}

/* Writes this much data. Every write must be acknowledged. */
static void write_mib(const struct cluster *cluster, unsigned mib)
{
    struct writer writers[WRITERS];
    uint64_t began_ms = cluster_now_ms();
    for (size_t i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){.cluster = cluster, .count = mib * VALUES_PER_MIB / WRITERS};
        CLUSTER_CHECK(pthread_create(&writers[i].thread, NULL, write_values, &writers[i]) == 0);
    }
    for (size_t i = 0; i < WRITERS; i++)
        CLUSTER_CHECK(pthread_join(writers[i].thread, NULL) == 0);
    printf("%u MiB written in %lu ms\n", mib, (unsigned long)(cluster_now_ms() - began_ms));
}

/* ---- Reading the status ---- */

static uint64_t largest_log(const struct cluster *cluster)
{
    json_t *status = cluster_status(cluster), *node;
    uint64_t most = 0;
    size_t i;
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        uint64_t bytes = (uint64_t)json_integer_value(json_object_get(node, "log_bytes"));
        most = bytes > most ? bytes : most;
    }
    json_decref(status);
    return most;
}

/* Reads the trouble that a node's replica of the only shard reports, or "". */
static void trouble_of(const struct cluster *cluster, uint32_t node, char text[256])
{
    json_t *status = cluster_status(cluster), *group, *replica;
    size_t i, j;
    text[0] = '\0';
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        json_array_foreach(json_object_get(group, "replicas"), j, replica)
        {
            if (json_integer_value(json_object_get(replica, "node")) != node ||
                json_integer_value(json_object_get(replica, "group")) != 1)
                continue;
            snprintf(text, 256, "%s", json_string_value(json_object_get(replica, "trouble")));
        }
    }
    json_decref(status);
}

/* Reads the numbers in the newest "recovered" line of a node's log. */
static void recovered(const struct cluster *cluster, const char *id, unsigned long *ret_entries,
                      unsigned long *ret_bytes)
{
    struct cluster_process process = cluster_process(cluster, id);
    FILE *in = fopen(process.log, "re");
    CLUSTER_CHECK(in != NULL);
    char line[1024];
    bool found = false;
    while (fgets(line, sizeof(line), in) != NULL) {
        const char *at = strstr(line, " entries=");
        if (strstr(line, "event=recovered") != NULL && at != NULL)
            found = sscanf(at, " entries=%lu bytes=%lu", ret_entries, ret_bytes) == 2;
    }
    fclose(in);
    CLUSTER_CHECK(found);
}

/* ---- The test ---- */

/*
 * Segments are recycled as fast as they fill. A start replays the entries since the last flush:
 * twice flush_bytes (one buffer is being written, another one fills), and the entries that were in
 * flight.
 */
static void log_and_replay_are_bounded(struct cluster *cluster)
{
    uint64_t most = 0;
    for (int round = 0; round < 4; round++) {
        write_mib(cluster, 40);
        uint64_t bytes = largest_log(cluster);
        most = bytes > most ? bytes : most;
    }
    printf("the largest log had %lu MiB\n", (unsigned long)(most / MIB));
    CLUSTER_CHECK(most > 0 && most <= (uint64_t)LOG_MIB * MIB);
    cluster_kill_all(cluster);
    uint64_t began_ms = cluster_now_ms();
    cluster_up(cluster);
    printf("up again in %lu ms\n", (unsigned long)(cluster_now_ms() - began_ms));
    for (uint32_t node = 1; node <= 3; node++) {
        unsigned long entries, bytes;
        char id[CLUSTER_ID_SIZE];
        snprintf(id, sizeof(id), "s%u", node % 10);
        recovered(cluster, id, &entries, &bytes);
        printf("%s replayed %lu entries, %lu KiB\n", id, entries, bytes / 1024);
        CLUSTER_CHECK(bytes <= (3 * FLUSH_MIB + 4) * (unsigned long)MIB);
    }
}

/* The node has missed far more than the leader keeps in memory, but all of it is still in the
 * leader's log. Writes go on while the node catches up. */
static void lagging_node_catches_up_and_votes(struct cluster *cluster)
{
    char text[256];
    cluster_signal(cluster, "s3", SIGKILL);
    write_mib(cluster, 60);
    uint64_t began_ms = cluster_now_ms();
    cluster_restart(cluster, "s3");
    write_mib(cluster, 40);
    cluster_wait_converged(cluster, WAIT_MS);
    printf("caught up 60 MiB and 40 more in %lu ms\n",
           (unsigned long)(cluster_now_ms() - began_ms));
    trouble_of(cluster, 3, text);
    CLUSTER_CHECK(text[0] == '\0');
    cluster_signal(cluster, "s2", SIGKILL); /* From now on, no entry is decided without s3. */
    write_mib(cluster, 1);
    cluster_restart(cluster, "s2");
    cluster_wait_converged(cluster, WAIT_MS);
}

static void node_without_log_entries_comes_back(struct cluster *cluster)
{
    cluster_signal(cluster, "s3", SIGKILL);
    for (int round = 0; round < 6; round++) {
        write_mib(cluster, 40);
        CLUSTER_CHECK(largest_log(cluster) <= (uint64_t)(LOG_MIB + 3 * SEGMENT_MIB) * MIB);
    }
    cluster_restart(cluster, "s3");
    write_mib(cluster, 8);
    cluster_wait_converged(cluster, WAIT_MS);
    cluster_signal(cluster, "s2", SIGKILL);
    write_mib(cluster, 1);
}

int main(void)
{
    static struct cluster cluster;
    static char segment_size[32], log_size[32], flush[32];
    snprintf(segment_size, sizeof(segment_size), "%d", SEGMENT_MIB * MIB);
    snprintf(log_size, sizeof(log_size), "log_size_max=%dMiB", LOG_MIB);
    snprintf(flush, sizeof(flush), "flush_bytes=%dMiB", FLUSH_MIB);
    struct cluster_options options = {
        .nodes = 3, .shards = 1, .segment_size = segment_size, .sets = {log_size, flush}};
    cluster_start(&cluster, &options);
    log_and_replay_are_bounded(&cluster);
    lagging_node_catches_up_and_votes(&cluster);
    node_without_log_entries_comes_back(&cluster);
    cluster_stop(&cluster);
    return 0;
}
