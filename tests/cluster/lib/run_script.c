/* Starts a cluster, and runs a Python script that finds it through the environment (running.py). */
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/cluster/lib/cluster.h"

int main(int argc, char **argv)
{
    static struct cluster cluster;
    static char python[] = "/usr/bin/python3";
    char port[8];
    pid_t pid;
    int status;
    CLUSTER_CHECK(argc >= 2);
    struct cluster_options options = {.commit = strcmp(argv[argc - 1], "3pc") == 0 ? "3pc" : NULL};
    /* On a slow machine, heartbeats wait behind large writes for longer than the usual timeout. */
    if (strcmp(argv[argc - 1], "long_timeouts") == 0) {
        options.sets[0] = "election_timeout_ms=2000";
        options.sets[1] = "retransmit_timeout_ms=2000";
        options.sets[2] = "request_timeout_ms=15000";
    }
    if (strcmp(argv[argc - 1], "small_limits") == 0) {
        options.sets[0] = "transaction_size_max=16MiB";
        options.sets[1] = "script_memory_max=16MiB";
    }
    if (strcmp(argv[argc - 1], "with_users") == 0)
        options.sets[0] = "insecure=true"; /* The cluster has no keys. */
    cluster_start(&cluster, &options);
    snprintf(port, sizeof(port), "%u", cluster.port);
    setenv("CLUSTER_PORT", port, 1);
    setenv("CLUSTER_DIR", cluster.dir, 1);
    setenv("CLUSTER_ADMIN", cluster_admin_binary(), 1);
    setenv("PYTHONPATH", ".", 1);
    setenv("PYTHONDONTWRITEBYTECODE", "1", 1);
    argv[0] = python;
    CLUSTER_CHECK(posix_spawn(&pid, python, NULL, NULL, argv, environ) == 0);
    CLUSTER_CHECK(waitpid(pid, &status, 0) == pid && status == 0);
    cluster_wait_converged(&cluster, 30000);
    cluster_stop(&cluster);
    return 0;
}
