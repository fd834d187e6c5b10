/*
 * clock_stop_test LIBRARY -- pauses the leader of a cluster with leases together with its clocks,
 * as a hypervisor does. Meanwhile another leader takes a write. Measures for how long the first
 * leader, once it goes on, answers without that write. This must not be longer than its lease.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/client/target.h"
#include "lib/base/alloc.h"
#include "lib/net/call.h"
#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"
#include "lib/wire/op.h"

#define LEASE_TEXT "2000"

enum { LEASE_MS = 2000, WAIT_MS = 30000, ASK_MS = 100, CLIENT_MS = 20000 };

struct asker {
    struct net_client *client;
    uint64_t number;
};

/* Asks one node for the version of "key". Returns 0 if the node gives no answer. */
static uint64_t version_ask(struct asker *asker)
{
    uint8_t bytes[256];
    struct wire_client_id id = {.high = 1, .low = 1};
    struct wire_op op = {.type = WIRE_OP_STAT, .key = base_bytes_text("key")};
    size_t size = wire_request_begin(bytes, sizeof(bytes), id, ++asker->number, 0, 0);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &op);
    wire_request_end(bytes, size, 1);
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    request.group = 1;
    request.request_count = 1;
    request.sequence = 1;
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    struct wire_answer answer;
    struct wire_result result;
    size_t cursor = 0;
    if (net_client_call(asker->client, WIRE_TYPE_REQUEST, &request.base, base_bytes_of(bytes, size),
                        WIRE_TYPE_REPLY, ASK_MS, &envelope, &body) != TORC_OK ||
        wire_answer_read(envelope.payload, &answer) != TORC_OK || answer.status != WIRE_DONE ||
        !wire_result_next(&answer, &cursor, &result))
        return 0;
    return result.version;
}

struct noticed {
    const struct cluster *cluster;
    const char *name;
};

static void write_key(const struct cluster *cluster, const char *value)
{
    struct client *client = client_open(cluster->port, CLIENT_MS);
    struct client_answer answer = client_command(client, "SET", "key", value, NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK);
    client_close(client);
}

/* Writes a script that runs torc-shard with the library. */
static void wrapper_write(const char *path, const char *library, const char *clocks)
{
    char found[SCRATCH_PATH_SIZE * 8], shard[SCRATCH_PATH_SIZE * 8];
    CLUSTER_CHECK(realpath(library, found) != NULL);
    CLUSTER_CHECK(realpath(cluster_shard_binary(), shard) != NULL);
    FILE *out = fopen(path, "we");
    CLUSTER_CHECK(out != NULL);
    fprintf(out, "#!/bin/sh\nexport TORC_TEST_CLOCKS='%s'\nLD_PRELOAD='%s' exec '%s' \"$@\"\n",
            clocks, found, shard);
    CLUSTER_CHECK(fclose(out) == 0 && chmod(path, 0700) == 0);
}

/* Lets all clocks of the process lag by `ms` from now on. */
static void clocks_set_back(const char *clocks, pid_t pid, uint64_t ms)
{
    char path[SCRATCH_PATH_SIZE + 64];
    snprintf(path, sizeof(path), "%s/%ld", clocks, (long)pid);
    FILE *file = fopen(path, "r+be");
    CLUSTER_CHECK(file != NULL && fwrite(&ms, sizeof(ms), 1, file) == 1 && fclose(file) == 0);
}

static bool stop_is_noticed(void *context)
{
    const struct noticed *noticed = context;
    return cluster_log_says(noticed->cluster, noticed->name, "event=clock_stood");
}

/* Asks the former leader from the moment when it goes on. Returns for how long it answered with the
 * old version. */
static uint64_t old_answers(struct asker *asker, uint64_t old, uint64_t since_ms)
{
    uint64_t last_ms = 0, count = 0;
    while (cluster_now_ms() < since_ms + 2 * LEASE_MS) {
        if (version_ask(asker) != old)
            continue;
        count++;
        last_ms = cluster_now_ms() - since_ms;
    }
    printf("%lu old answers, the last after %lu ms\n", (unsigned long)count,
           (unsigned long)last_ms);
    return last_ms;
}

int main(int argc, char **argv)
{
    static struct cluster cluster;
    char wrapper[SCRATCH_PATH_SIZE + 16], clocks[SCRATCH_PATH_SIZE + 16], name[CLUSTER_ID_SIZE];
    char id[CLUSTER_ID_DIGITS + 1];
    struct wire_id cluster_bytes;
    struct asker asker = {NULL, 0};
    struct cluster_options options = {.nodes = 3, .shards = 1, .lease_ms = LEASE_TEXT};
    CLUSTER_CHECK(argc == 2);
    cluster_prepare(&cluster, &options);
    snprintf(wrapper, sizeof(wrapper), "%s/torc-shard", cluster.scratch);
    snprintf(clocks, sizeof(clocks), "%s/clocks", cluster.scratch);
    CLUSTER_CHECK(mkdir(clocks, 0700) == 0);
    wrapper_write(wrapper, argv[1], clocks);
    cluster.options.shard_binary = wrapper;
    cluster_up(&cluster);
    write_key(&cluster, "old");
    snprintf(name, sizeof(name), "s%u", cluster_wait_leader(&cluster, 1) % 100);
    struct cluster_process leader = cluster_process(&cluster, name);
    cluster_id(&cluster, id);
    CLUSTER_CHECK(admin_id_read(id, strlen(id), &cluster_bytes));
    CLUSTER_CHECK(net_client_open(leader.addr, &cluster_bytes, &asker.client) == TORC_OK);
    uint64_t old = version_ask(&asker);
    CLUSTER_CHECK(old != 0);
    cluster_signal(&cluster, name, SIGSTOP);
    /* Read the time after the signal. If the clocks lagged by more than the pause, they would go
     * back, which no real clock does. */
    uint64_t stopped_ms = cluster_now_ms();
    write_key(&cluster, "new"); /* Another leader acknowledges this write. */
    uint64_t missing_ms = cluster_now_ms() - stopped_ms;
    printf("paused for %lu ms\n", (unsigned long)missing_ms);
    clocks_set_back(clocks, leader.pid, missing_ms);
    uint64_t since_ms = cluster_now_ms();
    cluster_signal(&cluster, name, SIGCONT);
    CLUSTER_CHECK(old_answers(&asker, old, since_ms) <= LEASE_MS);
    struct noticed noticed = {&cluster, name};
    cluster_wait(stop_is_noticed, &noticed, WAIT_MS,
                 "the paused node notices that time is missing");
    net_client_close(asker.client);
    cluster_stop(&cluster);
    return 0;
}
