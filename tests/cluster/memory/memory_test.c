/*
 * The setting `memory`, with real processes. A node replays what it logged with a larger budget, and
 * stays within its budget with more data than that.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/cluster/lib/client.h"
#include "tests/cluster/lib/cluster.h"

enum {
    TIMEOUT_MS = 120000,
    BUDGET_MIB = 256,
    VALUE_SIZE = 15 << 10, /* Larger values are split, and bypass the row cache. */
    KEYS_AT_ONCE = 30,
    REPLAYED_COMMANDS = 110, /* More than the pool of the small budget holds. */
    COMMANDS = 700,          /* 300 MiB. */
};

static struct cluster cluster;
static uint8_t value[VALUE_SIZE];

/* Sends commands with KEYS_AT_ONCE keys each. MSET also gets values. */
static void call_all(const char *name, unsigned command_count)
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
                words[count++] = base_bytes_of(value, sizeof(value));
        }
        struct client_answer answer = client_call(client, count, words);
        CLUSTER_CHECK(answer.outcome == CLIENT_OK);
        CLUSTER_CHECK(answer.kind == CLIENT_TEXT || answer.integer == KEYS_AT_ONCE);
    }
    client_close(client);
}

/* Reads a size of the node from /proc, such as "VmHWM:". */
static long node_mib(const char *name)
{
    char path[64], line[256];
    long kib = -1;
    snprintf(path, sizeof(path), "/proc/%d/status", (int)cluster_process(&cluster, "s1").pid);
    FILE *file = fopen(path, "re");
    CLUSTER_CHECK(file != NULL);
    while (fgets(line, sizeof(line), file) != NULL) {
        if (strncmp(line, name, strlen(name)) == 0)
            kib = strtol(line + strlen(name), NULL, 10);
    }
    fclose(file);
    CLUSTER_CHECK(kib > 0);
    return kib >> 10;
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

int main(void)
{
    cluster_start(&cluster,
                  &(struct cluster_options){
                      .nodes = 1, .shards = 1, .sets = {"memory=4GiB", "request_timeout_ms=50s"}});
    call_all("MSET", REPLAYED_COMMANDS);
    cluster_kill_all(&cluster);
    cluster.options.sets[0] = "memory=256MiB";
    cluster_up(&cluster);
    check_budget_is_shown();
    call_all("EXISTS", REPLAYED_COMMANDS);

    call_all("MSET", COMMANDS);
    call_all("MGET", COMMANDS);
    long peak_mib = node_mib("VmHWM:");
    printf("peak: %ld MiB\n", peak_mib);
    CLUSTER_CHECK(peak_mib <= BUDGET_MIB + BUDGET_MIB / 10);
    cluster_stop(&cluster);
    return 0;
}
