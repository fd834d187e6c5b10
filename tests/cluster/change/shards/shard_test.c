/*
 * Shards are added to a running cluster while clients write, and also while a node is down. Every
 * replica of a new shard is built, and all keys stay readable and writable. tests/cluster/change/grow
 * removes shards.
 */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "admin/client/call.h"
#include "admin/client/changes.h"
#include "admin/client/messages.h"
#include "admin/client/target.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/workload.h"

enum { WAIT_MS = 30000, CLIENT_MS = 10000, KEYS = 300, STEP_OPS = 1000, OUTPUT_SIZE = 65536 };

static struct cluster cluster;
static char output[OUTPUT_SIZE];

/* ---- The commands ---- */

static int ask(const char *verb, const char *first, const char *second)
{
    const char *words[] = {"shard", verb, NULL}, *arguments[] = {first, second, NULL};
    return cluster_ask(&cluster, output, sizeof(output), words, arguments);
}

static void ask_successfully(const char *verb, const char *first, const char *second)
{
    int code = ask(verb, first, second);
    if (code != 0)
        cluster_fail("shard %s: exit status %d\n%s", verb, code, output);
}

struct wanted {
    uint32_t shard, replicas;
};

/* Returns true if `shard list` shows the shard without a problem and with all its replicas. */
static bool is_whole(void *context)
{
    const struct wanted *wanted = context;
    bool whole = false;
    size_t i;
    ask("list", "--json", NULL);
    json_t *list = json_loads(output, 0, NULL), *shard;
    json_array_foreach(json_object_get(list, "shards"), i, shard)
    {
        if (json_integer_value(json_object_get(shard, "shard")) == wanted->shard)
            whole = json_is_null(json_object_get(shard, "problem")) &&
                    json_array_size(json_object_get(shard, "replicas")) == wanted->replicas;
    }
    json_decref(list);
    return whole;
}

static void wait_whole(uint32_t shard, uint32_t replicas)
{
    struct wanted wanted = {shard, replicas};
    cluster_wait(is_whole, &wanted, WAIT_MS, "all replicas of the new shard run");
}

/* Changes the map directly, because `shard add` refuses this change. */
static void change_map(Torc__Wire__Place *place)
{
    static struct admin_target target;
    const struct admin_target_options where = {.dir = cluster.dir};
    struct cluster_map *map;
    CLUSTER_CHECK(admin_target_find(&where, &target) == 0);
    CLUSTER_CHECK(admin_target_map(&target, &map) == 0);
    const struct admin_outcome outcome = admin_change_send(map, admin_change_of(place));
    if (outcome.status != TORC_OK)
        cluster_fail("%s", outcome.why.text);
    admin_map_free(map);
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

/* ---- The test ---- */

static void add_shard(struct workload *workload)
{
    ask_successfully("add", "--dry-run", NULL);
    ask_successfully("add", "--yes", NULL);
    CLUSTER_CHECK(strstr(output, "torc-admin rebalance") != NULL);
    struct wanted wanted = {4, 3};
    CLUSTER_CHECK(is_whole(&wanted));
    workload_wait(workload, STEP_OPS, WAIT_MS);
    keys_check();
}

/* `shard add` gives no replica to a node that is down. So the test adds the group itself, with a
 * replica on the killed node, which must build it after its restart. */
static void build_replica_after_restart(struct workload *workload)
{
    uint32_t nodes[] = {1, 2, 3};
    Torc__Wire__AddGroup group = TORC__WIRE__ADD_GROUP__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    cluster_signal(&cluster, "s3", SIGKILL);
    CLUSTER_CHECK(ask("add", "--yes", NULL) == 1);
    CLUSTER_CHECK(strstr(output, "node 3 takes no replica") != NULL);
    group.id = 5;
    group.nodes = nodes;
    group.n_nodes = 3;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &group;
    change_map(&place);
    workload_wait(workload, STEP_OPS, WAIT_MS);
    cluster_restart(&cluster, "s3");
    wait_whole(5, 3);
    workload_wait(workload, STEP_OPS, WAIT_MS);
    keys_check();
}

/* After all processes were killed, the new shards and all keys are still there. */
static void restart_after_crash(void)
{
    cluster_kill_all(&cluster);
    cluster_up(&cluster);
    wait_whole(4, 3);
    wait_whole(5, 3);
    keys_check();
}

int main(void)
{
    struct cluster_options options = {.nodes = 3, .shards = 3};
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
    add_shard(workload);
    build_replica_after_restart(workload);
    workload_end(workload);
    workload_check(workload);
    workload_free(workload);
    restart_after_crash();
    cluster_stop(&cluster);
    return 0;
}
