/*
 * Checks that the histories which the other tests judge would reveal a stale read. Runs a
 * torc-shard that answers reads from a follower's state (follower_reads.sed) under load. One
 * replica is down while the others take writes. Then the others are stopped, so the router finds
 * only the old replica. The judge must report the stale reads.
 *
 *   follower_reads_test TORC-SHARD
 */
#include <signal.h>
#include <stdio.h>

#include "tests/cluster/lib/cluster.h"
#include "tests/cluster/lib/workload.h"

enum { NODES = 3, OPS = 400, STALE_OPS = 4, WAIT_MS = 30000, TEXT_SIZE = 16384 };

static const char *node_id(uint32_t node, char id[CLUSTER_ID_SIZE])
{
    snprintf(id, CLUSTER_ID_SIZE, "s%u", node % 100);
    return id;
}

/* Stops all replicas but one that has missed some writes. So clients can read only old data. */
static void old_state_is_shown(const struct cluster *cluster, struct workload *workload)
{
    char leader[CLUSTER_ID_SIZE], old[CLUSTER_ID_SIZE], third[CLUSTER_ID_SIZE];
    uint32_t node = cluster_wait_leader(cluster, 1);
    CLUSTER_CHECK(node >= 1 && node <= NODES);
    node_id(node, leader);
    node_id(node % NODES + 1, old);
    node_id((node + 1) % NODES + 1, third);
    /* With SIGSTOP, it would find the missed messages in its sockets. */
    cluster_signal(cluster, old, SIGKILL);
    workload_wait(workload, OPS, WAIT_MS);
    cluster_signal(cluster, leader, SIGSTOP);
    cluster_signal(cluster, third, SIGSTOP);
    cluster_restart(cluster, old);
    cluster_restart(cluster, "r1"); /* The running router knows how new the answers must be. */
    workload_wait(workload, STALE_OPS, WAIT_MS);
    cluster_signal(cluster, leader, SIGCONT);
    cluster_signal(cluster, third, SIGCONT);
}

int main(int argc, char **argv)
{
    static struct cluster cluster;
    char text[TEXT_SIZE];
    CLUSTER_CHECK(argc == 2);
    struct cluster_options options = {.nodes = NODES, .shards = 1, .shard_binary = argv[1]};
    cluster_start(&cluster, &options);
    struct workload_options load = {.port = cluster.port,
                                    .threads = 12,
                                    .registers = 4,
                                    .timeout_ms = 10000,
                                    .pause_us = 1000,
                                    .ops_per_key_max = 5000,
                                    .seed = 4};
    struct workload *workload = workload_start(&load);
    workload_wait(workload, OPS, WAIT_MS);
    old_state_is_shown(&cluster, workload);
    workload_end(workload);
    bool good = workload_judge(workload, text, sizeof(text));
    printf("%s\n", good ? "no stale read was seen" : text);
    workload_free(workload);
    cluster_stop(&cluster);
    return good ? 1 : 0;
}
