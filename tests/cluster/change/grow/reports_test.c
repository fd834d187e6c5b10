/*
 * Tests what the commands report about moves: the data that has really moved, a copy that has ended with its
 * leader, and a lost majority as the reason why nothing moves.
 */
#include <signal.h>
#include <string.h>

#include "tests/cluster/change/repair/shell.h"

static struct cluster cluster;

/* A sample of the keys would miss the large value. */
static void moved_data_is_counted(void)
{
    shell(0, "redis-cli -p %u mset $(seq 1000 2999)", cluster.port);
    shell(0, "redis-cli -p %u setrange large 999999 x", cluster.port);
    shell_admin(0, "shard add --yes");
    SHELL_SAYS(shell_admin(0, "rebalance --weight 1=0 --throttle off --yes --json"),
               "\"keys\":1001,\"bytes\":1008005,\"counted\":true");
}

/* The throttle makes the first copy last half a minute. While moves are paused, the source's next leader
 * does not begin it again, and only the destination remembers it. */
static void an_abandoned_copy_waits(void)
{
    shell_await("move list --json", "\"moves\":[]"); /* Shard 1 has deleted its old copies. */
    shell_admin(0, "leader transfer 2 1");
    shell_admin(0, "rebalance --weight 1=1 --weight 2=0 --throttle 1KiB --yes --detach");
    shell_await("move list", "is copied");
    shell_admin(0, "rebalance --pause");
    shell_admin(0, "leader transfer 2 2");
    CLUSTER_CHECK(strstr(shell_admin(0, "move list"), "is copied") == NULL);
}

static void a_lost_majority_is_named(void)
{
    static const char reason[] = "shards 1, 2 have no leader that serves";
    cluster_signal(&cluster, "s2", SIGKILL);
    cluster_signal(&cluster, "s3", SIGKILL);
    shell_await("move list --yes", reason);
    SHELL_SAYS(shell_admin(0, "move list --json"), reason);
    SHELL_SAYS(shell_admin(0, "explain large"), reason);
    SHELL_SAYS(shell_admin(1, "leader balance"), "2 shards have no leader");
}

int main(void)
{
    cluster_start(&cluster, &(struct cluster_options){.nodes = 3, .shards = 1});
    shell_aim("--dir", cluster.dir);
    moved_data_is_counted();
    an_abandoned_copy_waits();
    a_lost_majority_is_named();
    cluster_restart(&cluster, "s2");
    cluster_restart(&cluster, "s3");
    cluster_stop(&cluster);
    return 0;
}
