/*
 * The setting `memory`, with real processes. A node replays what it logged with a larger budget, and
 * stays within its budget with more data than that, also with many shards. A router stays within its
 * budget when clients ask for more than that at once.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    TIMEOUT_MS = 120000,
    BUDGET_MIB = 256,
    VALUE_SIZE = 15 << 10, /* Reading them fills the row cache with pieces. */
    KEYS_AT_ONCE = 30,
    REPLAYED_COMMANDS = 110, /* More than the pool of the small budget holds. */
    COMMANDS = 700,          /* 300 MiB. */
    MANY_SHARDS = 64,
    TRANSACTION_VALUE_SIZE = 120 << 10,
    TRANSACTIONS = 150,
    LARGE_SIZE = 512 << 10,
    LARGE_KEYS = 8,
    READERS = 128, /* Each asks for all large keys, which makes 512 MiB. */
};

static struct cluster cluster;
static uint8_t value[TRANSACTION_VALUE_SIZE];

/* Sends commands with KEYS_AT_ONCE keys each. MSET also gets values. */
static void call_all(const char *name, unsigned command_count, size_t value_size)
{
    struct client *client = client_open(cluster.port, TIMEOUT_MS);
    for (unsigned command = 0; command < command_count; command++) {
        char keys[KEYS_AT_ONCE][32];
        struct base_bytes words[1 + 2 * KEYS_AT_ONCE] = {base_bytes_text(name)};
        size_t count = 1;
        for (unsigned i = 0; i < KEYS_AT_ONCE; i++) {
            snprintf(keys[i], sizeof(keys[i]), "%u:%u", command, i);
            words[count++] = base_bytes_text(keys[i]);
            if (strcmp(name, "MSET") == 0)
                words[count++] = base_bytes_of(value, value_size);
        }
        struct client_answer answer = client_call(client, count, words);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK);
        CLUSTER_CHECK(answer.kind == CLIENT_TEXT || answer.integer == KEYS_AT_ONCE);
    }
    client_close(client);
}

static void check_peak(const char *process)
{
    char path[64], line[256];
    long kib = -1;
    snprintf(path, sizeof(path), "/proc/%d/status", (int)cluster_process(&cluster, process).pid);
    FILE *file = fopen(path, "re");
    CLUSTER_CHECK(file != NULL);
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, "VmHWM:", strlen("VmHWM:")) == 0)
            kib = strtol(line + strlen("VmHWM:"), NULL, 10);
    }
    fclose(file);
    printf("peak of %s: %ld MiB\n", process, kib >> 10);
    CLUSTER_CHECK(kib > 0 && kib >> 10 <= BUDGET_MIB + BUDGET_MIB / 10);
}

static void check_budget_is_shown(void)
{
    json_t *status = cluster_status(&cluster);
    json_t *node = json_array_get(json_object_get(status, "nodes"), 0);
    CLUSTER_CHECK(json_integer_value(json_object_get(node, "memory_budget")) == BUDGET_MIB << 20);
    json_decref(status);
    CLUSTER_CHECK(cluster_log_says(&cluster, "s1", "budget=256MiB blocks="));
    CLUSTER_CHECK(cluster_log_says(&cluster, "r1", "budget=256MiB clients="));
}

static void check_a_node(void)
{
    cluster_start(&cluster,
                  &(struct cluster_options){
                      .nodes = 1, .shards = 1, .sets = {"memory=4GiB", "request_timeout_ms=50s"}});
    call_all("MSET", REPLAYED_COMMANDS, VALUE_SIZE);
    cluster_kill_all(&cluster);
    cluster.options.sets[0] = "memory=256MiB";
    cluster_up(&cluster);
    check_budget_is_shown();
    call_all("EXISTS", REPLAYED_COMMANDS, VALUE_SIZE);

    call_all("MSET", COMMANDS, VALUE_SIZE);
    call_all("MGET", COMMANDS, VALUE_SIZE);
    check_peak("s1");
    cluster_stop(&cluster);
}

/* Each MSET is a transaction, and most shards coordinate one. No shard may keep the buffers that it needed for that. */
static void check_many_shards(void)
{
    cluster = (struct cluster){0};
    cluster_start(&cluster,
                  &(struct cluster_options){.nodes = 1,
                                            .shards = MANY_SHARDS,
                                            .sets = {"memory=256MiB", "request_timeout_ms=50s"}});
    call_all("MSET", TRANSACTIONS, TRANSACTION_VALUE_SIZE);
    check_peak("s1");
    cluster_stop(&cluster);
}

static void *read_large_keys(void *client)
{
    struct client_answer answer =
        client_command(client, "MGET", "0", "1", "2", "3", "4", "5", "6", "7", NULL);
    CLUSTER_CHECK(answer.outcome == CLIENT_OK && answer.integer == LARGE_KEYS);
    client_close(client);
    return NULL;
}

/* The keys are in several shards, so the router keeps their values until it has compared versions. */
static void check_a_router(void)
{
    static uint8_t large[LARGE_SIZE];
    pthread_t readers[READERS];
    cluster = (struct cluster){0};
    cluster_start(&cluster,
                  &(struct cluster_options){.nodes = 1,
                                            .shards = 3,
                                            .sets = {"memory=256MiB", "request_timeout_ms=50s"}});
    struct client *client = client_open(cluster.port, TIMEOUT_MS);
    for (unsigned i = 0; i < LARGE_KEYS; i++) {
        const char key = (char)('0' + i);
        const struct base_bytes words[] = {base_bytes_text("SET"), base_bytes_of(&key, 1),
                                           base_bytes_of(large, sizeof(large))};
        CLUSTER_CHECK(client_call(client, 3, words).outcome == CLIENT_OK);
    }
    client_close(client);
    for (size_t i = 0; i < READERS; i++)
        CLUSTER_CHECK(pthread_create(&readers[i], NULL, read_large_keys,
                                     client_open(cluster.port, TIMEOUT_MS)) == 0);
    for (size_t i = 0; i < READERS; i++)
        CLUSTER_CHECK(pthread_join(readers[i], NULL) == 0);
    check_peak("r1");
    cluster_stop(&cluster);
}

int main(void)
{
    check_a_node();
    check_many_shards();
    check_a_router();
    return 0;
}
