/*
 * While clients work, a cluster grows from three nodes to five and shrinks to three, and then a wiped node is
 * replaced. Nodes are killed and links drop packets meanwhile, but every group keeps a majority. So no request
 * may fail. In the end none of the first nodes is left, and all histories must be linearizable.
 */
#include <string.h>

#include "tests/cluster/lib/workload.h"
#include "tests/cluster/change/repair/hosts.h"

enum { WAIT_MS = 60000, SOME_OPS = 300 };

static struct workload *workload;

static void expect_no_failure(void)
{
    workload_wait(workload, SOME_OPS, WAIT_MS);
    struct workload_counts counts = workload_counts(workload);
    if (counts.refused + counts.unknown > 0)
        cluster_fail("%u requests were refused, and %u have an unknown outcome",
                     (unsigned)counts.refused, (unsigned)counts.unknown);
}

static void restart_during_a_copy(unsigned host)
{
    shell_await("replica list", "copying");
    hosts_kill(host);
    expect_no_failure();
    hosts_start(host);
}

static void grow(void)
{
    hosts_format(4, 4);
    hosts_format(5, 5);
    shell_admin(0, "node add " HOSTS_ADDRESS(4) " --yes --detach");
    restart_during_a_copy(4);
    shell_admin(0, "node add " HOSTS_ADDRESS(4) " --yes");
    hosts_drop(1, 2);
    shell_admin(0, "node add " HOSTS_ADDRESS(5) " --yes --detach");
    shell_await("status --verbose", "node 2 has not heard node 1");
    shell_await_problem("link_down", 1, true);
    expect_no_failure();
    hosts_heal();
    shell_await_problem("link_down", 1, false);
    shell_admin(0, "node add " HOSTS_ADDRESS(5) " --yes");
    shell_await("status", "is healthy");
    shell_admin(0, "leader balance");
    CLUSTER_CHECK(strstr(shell_admin(0, "node list --json"), "\"replicas\":0") == NULL);
}

static void shrink(void)
{
    shell_admin(0, "node drain 1 --yes --detach");
    restart_during_a_copy(1);
    shell_admin(0, "node drain 1");
    SHELL_SAYS(shell_admin(0, "node list"), "drained");
    shell_admin(0, "node remove 1 --yes");
    hosts_kill(1);
    hosts_kill(2);
    shell_admin(0, "node remove 2 --dead --yes");
    expect_no_failure();
}

static void replace_a_wiped_node(void)
{
    shell_aim("--nodes", HOSTS_ADDRESS(4));
    hosts_kill(3);
    hosts_format(3, 3);
    SHELL_SAYS(shell_admin(1, "node replace 3 --with " HOSTS_ADDRESS(3) " --yes"), "--node 6");
    hosts_kill(3);
    hosts_format(3, 6);
    /* No copy may end before the kill. Node 6 would then be a voter beside the dead node 3, and two of four voters
     * are no majority. */
    shell_admin(0, "config set rebuild_rate_max=256KiB --yes");
    shell_admin(0, "node replace 3 --with " HOSTS_ADDRESS(3) " --yes --detach");
    restart_during_a_copy(3);
    shell_await_problem("node_copying", 6, true);
    shell_admin(0, "config set rebuild_rate_max=1MiB --yes");
    shell_await("status", " left");
    shell_admin(0, "config set rebuild_rate_max=4MiB --yes");
    shell_admin(0, "node replace 3 --with " HOSTS_ADDRESS(3));
    shell_await_problem("node_copying", 6, false);
    shell_await("status", "is healthy");
}

/* The new node has to vote while node 5 is away. */
static void move_a_node(void)
{
    hosts_kill(5);
    expect_no_failure();
    shell(0, "cd '%s'; sed s/10.77.5/10.77.1/ s5.yaml > s1.yaml", hosts_dir());
    hosts_start(1);
    shell_admin(0, "node address 5 " HOSTS_ADDRESS(1) " --yes");
    shell_admin(0, "leader transfer 1 5");
    expect_no_failure();
}

int main(void)
{
    hosts_begin("");
    /* So a copy lasts long enough for a kill. */
    shell_admin(0, "config set rebuild_rate_max=4MiB --yes");
    shell(0, "redis-benchmark -p %d -t set -n 2000 -r 1000000 -d 4000 --csv", HOSTS_RESP_PORT);
    workload = workload_start(&(struct workload_options){.port = HOSTS_RESP_PORT,
                                                         .threads = 4,
                                                         .registers = 32,
                                                         .counters = 8,
                                                         .deleted = 4,
                                                         .once_percent = 10,
                                                         .timeout_ms = 20000,
                                                         .pause_us = 2000,
                                                         .ops_per_key_max = 20000,
                                                         .seed = 1});
    grow();
    shrink();
    replace_a_wiped_node();
    move_a_node();
    workload_end(workload);
    workload_check(workload);
    workload_free(workload);
    shell_admin(0, "verify");
    shell_admin(0, "replica list");
    hosts_end();
    return 0;
}
