/*
 * Tests what an operator of a dev cluster sees: refusals, a drain that is blocked, `dev replace`, and a dead node
 * whose replicas get successors without any command. An argument names the consensus protocol.
 */
#include <signal.h>
#include <string.h>

#include "tests/cluster/change/repair/shell.h"

static struct cluster cluster;

static void mistakes_change_nothing(void)
{
    SHELL_SAYS(shell_admin(2, "node drain 9"), "no node '9'");
    SHELL_SAYS(shell_admin(2, "node drain 4294967297"), "no node");
    SHELL_SAYS(shell_admin(2, "node replace 1"), "--with ADDRESS is missing");
    SHELL_SAYS(shell_admin(2, "node add 127.0.0.1:0"), "not an address");
    SHELL_SAYS(shell_admin(2, "leader transfer 7 1"), "no shard '7'");
    SHELL_SAYS(shell_admin(1, "node drain 1"), "--yes");
    SHELL_SAYS(shell_admin(1, "node remove 1 --dead --yes"), "is not dead");
    SHELL_SAYS(shell_admin(1, "node replace 1 --with tcp://127.0.0.1:%u --yes", cluster.port + 2),
               "has no new node");
    CLUSTER_CHECK(strstr(shell_admin(0, "replica list"), "leaves") == NULL);
}

static void a_dead_node_loses_its_replicas(void)
{
    cluster_signal(&cluster, "s4", SIGKILL);
    shell_await("status", "does not answer, and has no replicas");
}

static void a_blocked_drain_says_what_helps(void)
{
    SHELL_SAYS(shell_admin(3, "node drain 1 --yes --timeout 1"), "`torc-admin node add ADDRESS");
    cluster_wait_problem(&cluster, "group_misplaced", 1, CLUSTER_NULL);
    cluster_wait_problem(&cluster, "replacement_blocked", 1, CLUSTER_ANY);
    cluster_restart(&cluster, "s4");
    cluster_wait_problem_ends(&cluster, "replacement_blocked");
    SHELL_SAYS(shell_admin(0, "node remove 1 --yes"), "it runs on without work");
    cluster_wait_problem_ends(&cluster, "group_misplaced");
    SHELL_SAYS(shell_admin(0, "node remove 1 --json"), "\"done\":true");
    SHELL_SAYS(shell_admin(1, "node drain 2 --yes"), "would have only 2");
}

static void read_keys(void)
{
    shell(0, "test \"$(redis-cli -p %u mget $(seq 1 2 200))\" = \"$(seq 2 2 200)\"", cluster.port);
}

static void read_from(unsigned leader)
{
    shell_admin(0, "leader transfer 1 %u", leader);
    read_keys();
}

static void wiped_nodes_are_replaced(void)
{
    shell_admin(0, "replica replace 0 3 --yes");
    /* The router has heard the second life of node 4 at this address, and must listen to the new node. */
    read_from(4);
    shell_admin(0, "dev replace s4 --yes");
    read_from(5);
    cluster_down(&cluster);
    shell(0, "rm -r '%s/s3'", cluster.dir);
    SHELL_SAYS(shell_admin(1, "dev up --detach --no-load"), "dev replace s3");
    shell_admin(0, "dev replace 3 --yes");
    shell_await("status", "is healthy");
    cluster_signal(&cluster, "s2", SIGKILL); /* Only the two new nodes are left. */
}

int main(int argc, char **argv)
{
    cluster_start(&cluster, &(struct cluster_options){.nodes = 4,
                                                      .consensus = argc > 1 ? argv[1] : NULL,
                                                      .sets = {"replace_after=3s"}});
    shell_aim("--dir", cluster.dir);
    shell(0, "redis-cli -p %u mset $(seq 200)", cluster.port);
    mistakes_change_nothing();
    a_dead_node_loses_its_replicas();
    a_blocked_drain_says_what_helps();
    wiped_nodes_are_replaced();
    read_keys();
    cluster_stop(&cluster);
    return 0;
}
