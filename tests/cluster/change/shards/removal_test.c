/*
 * A shard is removed while clients write, and the node that led it is killed right after the
 * removal. Then no node has a replica of the shard, and the cluster starts again without it.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/workload.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000, KEYS = 300, STEP_OPS = 1000, OUTPUT_SIZE = 65536 };

static struct cluster cluster;
static char output[OUTPUT_SIZE];

static int ask(const char *verb, const char *noun, const char *first, const char *second)
{
    const char *words[] = {verb, noun, NULL}, *arguments[] = {first, second, NULL};
    return cluster_ask(&cluster, output, sizeof(output), words, arguments);
}

/* ---- Keys that no client changes ---- */

static void keys_write(void)
{
    struct client *client = client_open(cluster.port, CLIENT_MS);
    for (int i = 0; i < KEYS; i++) {
        char key[32];
        snprintf(key, sizeof(key), "old%d", i);
        CLUSTER_CHECK(client_command(client, "SET", key, key, NULL).outcome == CLIENT_OK);
    }
    client_close(client);
}

static void keys_check(void)
{
    struct client *client = client_open(cluster.port, CLIENT_MS);
    for (int i = 0; i < KEYS; i++) {
        char key[32];
        snprintf(key, sizeof(key), "old%d", i);
        struct client_answer answer = client_command(client, "GET", key, NULL);
        if (!client_answer_is(&answer, key))
            cluster_fail("key %s: %.*s", key, (int)answer.bytes.size,
                         (const char *)answer.bytes.data);
    }
    client_close(client);
}

/* ---- The shard ---- */

/* Finds the process of the shard's leader. */
static void leader_of(uint32_t shard, char ret_id[CLUSTER_ID_SIZE])
{
    size_t i;
    json_t *entry;
    ret_id[0] = '\0';
    ask("shard", "list", "--json", NULL);
    json_t *list = json_loads(output, 0, NULL);
    json_array_foreach(json_object_get(list, "shards"), i, entry)
    {
        if (json_integer_value(json_object_get(entry, "shard")) == shard)
            snprintf(ret_id, CLUSTER_ID_SIZE, "s%d",
                     (int)json_integer_value(json_object_get(entry, "leader")));
    }
    json_decref(list);
    CLUSTER_CHECK(ret_id[0] != '\0');
}

static void remove_and_kill_the_leader(uint32_t shard)
{
    char leader[CLUSTER_ID_SIZE], number[8];
    snprintf(number, sizeof(number), "%u", shard);
    leader_of(shard, leader);
    /* Returns once the cluster map has no such shard. Nodes may still be deleting its rows. */
    if (ask("shard", "remove", number, "--yes") != 0)
        cluster_fail("shard remove: %s", output);
    cluster_signal(&cluster, leader, SIGKILL);
    cluster_restart(&cluster, leader);
    cluster_wait_removed(&cluster, shard, WAIT_MS);
}

int main(void)
{
    struct cluster_options options = {.nodes = 3, .shards = 3};
    uint32_t removed = 3;
    cluster_start(&cluster, &options);
    struct workload_options load = {.port = cluster.port,
                                    .threads = 4,
                                    .registers = 24,
                                    .counters = 8,
                                    .timeout_ms = CLIENT_MS,
                                    .pause_us = 1000,
                                    .ops_per_key_max = 5000,
                                    .seed = 1};
    keys_write();
    struct workload *workload = workload_start(&load);
    workload_wait(workload, STEP_OPS, WAIT_MS);
    /* Refused, because the shard has keys. */
    CLUSTER_CHECK(ask("shard", "remove", "3", "--yes") == 1);
    const char *words[] = {"rebalance", NULL},
               *arguments[] = {"--yes", "--weight", "3=0", "--throttle=off", NULL};
    if (cluster_ask(&cluster, output, sizeof(output), words, arguments) != 0)
        cluster_fail("rebalance: %s", output);
    remove_and_kill_the_leader(removed);
    workload_wait(workload, STEP_OPS, WAIT_MS);
    workload_end(workload);
    workload_check(workload);
    workload_free(workload);
    keys_check();

    /* The new start must not wait for the removed shard, nor find a part of it. */
    cluster_kill_all(&cluster);
    cluster_up(&cluster);
    cluster_wait_removed(&cluster, removed, WAIT_MS);
    keys_check();
    cluster_stop(&cluster);
    return 0;
}
