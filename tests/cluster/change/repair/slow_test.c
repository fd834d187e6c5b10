/*
 * slow_test LIBRARY -- a leader with a slow disk or a slow link hands its groups over within five seconds. When
 * all disks are slow, no leader changes. The election timeout is so long that no follower takes a group by itself.
 */
#include <limits.h>
#include <string.h>

#include "tests/cluster/lib/workload.h"
#include "tests/cluster/change/repair/hosts.h"

enum { SHARDS = 3, HANDOVER_MS_MAX = 5000, WAIT_MS = 60000 };

struct leaders {
    json_int_t of_node[4], rounds;
};

static struct leaders read_leaders(void)
{
    struct leaders leaders = {{0}, 0};
    json_t *status = json_loads(shell_admin(SHELL_ANY, "status --json"), 0, NULL);
    for (size_t shard = 1; shard <= SHARDS; shard++) {
        json_t *group = json_array_get(json_object_get(status, "groups"), shard);
        json_t *ballot =
            json_object_get(json_array_get(json_object_get(group, "replicas"), 0), "ballot");
        leaders.of_node[json_integer_value(json_object_get(group, "leader"))]++;
        leaders.rounds += json_integer_value(json_object_get(ballot, "round"));
    }
    json_decref(status);
    return leaders;
}

static bool others_lead(void *context)
{
    struct leaders leaders = read_leaders();
    return leaders.of_node[0] == 0 && leaders.of_node[*(unsigned *)context] == 0;
}

static void expect_handover(unsigned node, const char *slowdown)
{
    shell_admin(0, "leader transfer 1 %u", node);
    shell(0, "cd '%s'; %s", hosts_dir(), slowdown);
    uint64_t began_ms = cluster_now_ms();
    cluster_wait(others_lead, &node, HANDOVER_MS_MAX, "the slow node hands its groups over");
    printf("node %u has handed over after %u ms\n", node, (unsigned)(cluster_now_ms() - began_ms));
}

int main(int argc, char **argv)
{
    char library[PATH_MAX];
    CLUSTER_CHECK(argc == 2 && realpath(argv[1], library) != NULL &&
                  setenv("LD_PRELOAD", library, 1) == 0);
    /* The test says which disk is slow. A real disk that other programs share stalls further nodes, and a leader then
     * rightly stays or leaves. So the data is in the tmpfs that hosts_begin mounts for this test alone. */
    CLUSTER_CHECK(setenv("TEST_TMPDIR", "/run", 1) == 0);
    hosts_begin("election_timeout_ms: 1500ms\n");
    struct workload *workload = workload_start(&(struct workload_options){.port = HOSTS_RESP_PORT,
                                                                          .threads = 8,
                                                                          .registers = 32,
                                                                          .counters = 8,
                                                                          .timeout_ms = 20000,
                                                                          .pause_us = 2000,
                                                                          .ops_per_key_max = 20000,
                                                                          .seed = 1});

    json_int_t rounds = read_leaders().rounds;
    shell(0, "cd '%s'; touch s1.slow s2.slow s3.slow; sleep 5", hosts_dir());
    shell_admin(0, "node list");
    CLUSTER_CHECK(rounds > 0 && read_leaders().rounds == rounds);
    shell(0, "cd '%s'; rm s?.slow", hosts_dir());

    expect_handover(1, "touch s1.slow");
    shell_await("status", "node 1 is slow");
    hosts_await_log(1, "event=node_slow .* sync_ms=[1-9]");
    hosts_await_log(1, "event=leads_no_more .* why=.this node is slow");
    shell_await_problem("node_slow", 1, true);
    shell(0, "cd '%s'; rm s1.slow", hosts_dir());

    /* The clients' own traffic fills the queue of the narrow link. Questions would wait in it too, so the
     * test looks once, when the time is up. */
    shell_admin(0, "leader transfer 1 2");
    shell(0, "tc -n host2 qdisc add dev eth0 root tbf rate 400kbit burst 2k latency 2s; sleep 4.9; "
             "tc -n host2 qdisc del dev eth0 root");
    CLUSTER_CHECK(others_lead(&(unsigned){2}));
    shell_await_problem("node_slow", 1, false);

    hosts_await_log(1, "event=node_keeps_up");

    workload_wait(workload, 100, WAIT_MS);
    workload_end(workload);
    CLUSTER_CHECK(workload_counts(workload).refused + workload_counts(workload).unknown == 0);
    workload_check(workload);
    workload_free(workload);
    hosts_end();
    return 0;
}
