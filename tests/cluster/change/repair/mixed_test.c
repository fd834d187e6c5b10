/*
 * A cluster of Multi-Paxos gets a shard of Raft. While clients work, vnodes move there and back, a
 * node is replaced, and all processes are killed. Every key keeps a linearizable history, and every
 * group its protocol.
 */
#include <signal.h>
#include <string.h>

#include "tests/cluster/lib/workload.h"
#include "tests/cluster/change/repair/shell.h"

enum { STEP_OPS = 300, WAIT_MS = 30000 };

static struct cluster cluster;

/* Writes 100 keys in one transaction. They are in shards of both protocols. */
static void write_keys(unsigned first_value)
{
    shell(0, "test \"$(redis-cli -p %u mset $(seq 100 | awk '{ print $1, $1 + %u }'))\" = OK",
          cluster.port, first_value - 1);
}

static void read_keys(unsigned first_value)
{
    shell(0, "test \"$(redis-cli -p %u mget $(seq 100))\" = \"$(seq %u %u)\"", cluster.port,
          first_value, first_value + 99);
}

static void protocols_are_shown(void)
{
    const char *consensus[3];
    json_t *status = cluster_status(&cluster);
    CLUSTER_CHECK(json_unpack(status, "{s:[{s:s}, {s:s}, {s:s}!]}", "groups", "consensus",
                              &consensus[0], "consensus", &consensus[1], "consensus",
                              &consensus[2]) == 0);
    CLUSTER_CHECK(strcmp(consensus[1], "paxos") == 0 && strcmp(consensus[2], "raft") == 0);
    json_decref(status);
    SHELL_SAYS(shell_admin(0, "status --verbose"),
               "consensus: paxos, but raft in shard 2; commit: 2pc\n");
    SHELL_SAYS(shell_admin(0, "shard list"), "  raft  ");
    SHELL_SAYS(shell_admin(0, "shard list --json"), "\"consensus\": \"raft\"");
}

int main(void)
{
    cluster_start(&cluster, &(struct cluster_options){.shards = 1});
    shell_aim("--dir", cluster.dir);
    write_keys(1000);
    SHELL_SAYS(shell_admin(2, "shard add --consensus zab --yes"), "must be paxos or raft");
    SHELL_SAYS(shell_admin(2, "dev up --consensus raft"), "made with --consensus paxos");
    SHELL_SAYS(shell_admin(0, "shard add --consensus raft --yes"), "(raft)");
    shell_admin(
        0, "rebalance --yes --weight 1=3"); /* Before the load, since moves give way to clients. */
    struct workload *workload = workload_start(&(struct workload_options){.port = cluster.port,
                                                                          .threads = 4,
                                                                          .registers = 24,
                                                                          .counters = 8,
                                                                          .timeout_ms = 10000,
                                                                          .pause_us = 5000,
                                                                          .ops_per_key_max = 5000,
                                                                          .seed = 1});
    shell_admin(0, "rebalance --yes --weight 1=29 --weight 2=10");
    read_keys(1000);
    write_keys(2000);

    /* The new node gets its replicas by snapshots, and then a majority needs them. */
    shell_admin(0, "dev replace s3 --yes");
    cluster_signal(&cluster, "s1", SIGKILL);
    workload_wait(workload, STEP_OPS, WAIT_MS);
    read_keys(2000);
    write_keys(3000);

    cluster_kill_all(&cluster);
    cluster_up(&cluster);
    read_keys(3000);
    protocols_are_shown();
    shell_admin(0, "rebalance --yes --weight 1=3");
    workload_wait(workload, STEP_OPS, WAIT_MS);
    workload_end(workload);
    workload_check(workload);
    read_keys(3000);
    shell_admin(0, "verify");
    cluster_wait_converged(&cluster, WAIT_MS);
    workload_free(workload);
    cluster_stop(&cluster);
    return 0;
}
