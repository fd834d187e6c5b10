/*
 * full_moves_test LIBRARY -- the disk of one node is nearly full. No vnode moves to a shard with a replica
 * there, the commands say why, and clients go on writing. The moves end when the disk has room.
 */
#include <string.h>

#include "tests/cluster/shard/disk/disks.h"
#include "tests/cluster/change/repair/shell.h"

enum { PLENTY_MIB = 5000, SCARCE_MIB = 1700, LOW_MIB = 900, SAID_MS = 10000 };

int main(int argc, char **argv)
{
    static const char disk[] = "the disk of node 2 is full";
    struct cluster cluster;
    CLUSTER_CHECK(argc == 2);
    (void)disks_cluster_start(&cluster, 1 /* shard */, argv[1]);
    shell_aim("--dir", cluster.dir);
    shell_admin(0, "shard add --yes");
    disks_set_free(&cluster, 2, SCARCE_MIB);
    cluster_wait_problem(&cluster, "disk_low", 2, CLUSTER_NULL);
    disks_set_free(&cluster, 2, LOW_MIB);
    cluster_wait_problem(&cluster, "disk_full", 2, CLUSTER_NULL);
    shell_await("status --verbose", "the disk of node 2");

    SHELL_SAYS(shell_admin(0, "rebalance --weight 1=0 --throttle off --yes --detach"),
               "shard 2 gets nothing until node 2 has room");
    uint64_t ordered_ms = cluster_now_ms();
    shell_await("move list", "a disk of the shard that is to get it is nearly full");
    SHELL_SAYS(shell_admin(0, "move list"), disk);
    /* The source has not offered this vnode yet. It waits behind those that were offered. */
    const char *explained = shell_admin(0, "explain vim");
    SHELL_SAYS(explained, "waits for its turn");
    SHELL_SAYS(explained, disk);
    CLUSTER_CHECK(cluster_now_ms() - ordered_ms < SAID_MS);
    SHELL_SAYS(shell(124, "timeout 16 '%s' rebalance --watch --dir '%s'", cluster_admin_binary(),
                     cluster.dir),
               disk);
    SHELL_SAYS(shell(0, "redis-cli -p %u set vim editor", cluster.port), "OK");
    SHELL_SAYS(shell_admin(0, "move list"), "4,096 vnodes are to move");

    disks_set_free(&cluster, 2, PLENTY_MIB);
    cluster_wait_problem_ends(&cluster, "disk_full");
    cluster_wait_problem_ends(&cluster, "disk_low");
    shell_admin(0, "rebalance --watch");
    SHELL_SAYS(shell(0, "redis-cli -p %u get vim", cluster.port), "editor");
    CLUSTER_CHECK(strstr(shell_admin(0, "move list"), "has moved") == NULL);

    /* Leaders that refuse writes still run. */
    for (uint32_t node = 1; node <= cluster.nodes; node++)
        disks_set_free(&cluster, node, LOW_MIB);
    shell_await("status", "refuses writes");
    CLUSTER_CHECK(strstr(shell_admin(0, "shard list"), "replicas run") == NULL);
    cluster_wait_problem(&cluster, "writes_refused", CLUSTER_ANY, 2);
    for (uint32_t node = 1; node <= cluster.nodes; node++)
        disks_set_free(&cluster, node, PLENTY_MIB);
    cluster_wait_problem_ends(&cluster, "writes_refused");
    shell_await("status", "is healthy");
    cluster_stop(&cluster);
    return 0;
}
