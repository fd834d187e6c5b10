/*
 * After a rolling restart the leaders become even by themselves, and no request fails. The shard that an
 * operator has given to a node stays there.
 */
#include <signal.h>
#include <stdio.h>

#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/workload.h"

enum { NODES = 3, SHARDS = 6, WAIT_MS = 120000, OUTPUT_SIZE = 4096 };

static struct cluster cluster;

#define ADMIN(...)                                                                                 \
    CLUSTER_CHECK(cluster_ask(&cluster, (char[OUTPUT_SIZE]){0}, OUTPUT_SIZE,                       \
                              (const char *[]){__VA_ARGS__, NULL}, (const char *[]){NULL}) == 0)

/* `most`: how many shards a node may lead. Each must lead one. */
static bool is_spread(void *most)
{
    unsigned counts[NODES + 1] = {0};
    for (uint32_t group = 1; group <= SHARDS; group++)
        counts[cluster_leader(&cluster, group)]++;
    for (uint32_t node = 1; node <= NODES; node++) {
        if (counts[node] == 0 || counts[node] > *(unsigned *)most)
            return false;
    }
    return counts[0] == 0;
}

int main(void)
{
    cluster_start(&cluster, &(struct cluster_options){.nodes = NODES,
                                                      .shards = SHARDS,
                                                      .sets = {"state.free_size_min=64MiB"}});
    struct workload *workload = workload_start(&(struct workload_options){.port = cluster.port,
                                                                          .threads = 2,
                                                                          .registers = 32,
                                                                          .counters = 8,
                                                                          .timeout_ms = 20000,
                                                                          .pause_us = 20000,
                                                                          .ops_per_key_max = 20000,
                                                                          .seed = 1});
    for (char id[] = "s1"; id[1] <= '0' + NODES; id[1]++) {
        cluster_signal(&cluster, id, SIGTERM);
        cluster_wait_ended(&cluster, id, WAIT_MS);
        cluster_restart(&cluster, id);
        cluster_wait_served(&cluster, WAIT_MS);
    }
    CLUSTER_CHECK(!is_spread(&(unsigned){SHARDS}));
    /* Shard 1 prefers node 1. Without the pin, it would be the first that node 2 hands over. */
    ADMIN("leader", "transfer", "1", "2");
    cluster_wait(is_spread, &(unsigned){3}, WAIT_MS, "the leaders are spread");
    CLUSTER_CHECK(!cluster_log_says(&cluster, "s2", "group=1 why=\"this node leads more"));
    ADMIN("leader", "balance");
    CLUSTER_CHECK(is_spread(&(unsigned){2}));
    workload_end(workload);
    workload_check(workload);
    struct workload_counts counts = workload_counts(workload);
    CLUSTER_CHECK(counts.refused + counts.unknown == 0);
    workload_free(workload);
    cluster_stop(&cluster);
    return 0;
}
