/* The messages and the time of a commit over two shards, in a cluster where most nodes lack most shards. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/cost/traffic/cluster.h"

enum {
    NODES = 12,
    STEPS = 4, /* PREPARE, VOTE, COMMIT and ACKNOWLEDGE. */
    NEAR = 4,  /* The coordinating shard. */
    REPEAT_MS = 100,
    AFTER_MS = 30,
    KEY_SIZE = 16,
};

struct cost {
    uint64_t ms, messages;
};

static struct traffic_cluster *cluster;
static bool waits;
static uint32_t far; /* A shard that shares no node with NEAR. */
static struct cost calm;

static void take_reply(void *context, uint32_t client, struct base_bytes bytes)
{
    (void)context;
    (void)client;
    cr_assert(base_bytes_equal(bytes, base_bytes_text("+OK\r\n")));
    waits = false;
}

static void idle(uint32_t ms)
{
    while (ms-- > 0)
        traffic_cluster_step(cluster);
}

static const struct cluster_map_group *group_of(uint32_t shard)
{
    return cluster_map_find_group(traffic_cluster_map(cluster), shard);
}

static uint32_t follower_of(uint32_t shard)
{
    const struct cluster_map_group *group = group_of(shard);
    return group->replicas[group->replicas[0].node == traffic_cluster_leader(cluster, shard)].node;
}

static bool is_far(uint32_t shard)
{
    for (uint32_t i = 0; i < group_of(shard)->replica_count; i++) {
        if (cluster_map_replica_on(group_of(NEAR), group_of(shard)->replicas[i].node) != NULL)
            return false;
    }
    return true;
}

static const char *key_in(uint32_t shard, char key[KEY_SIZE])
{
    for (uint32_t i = 0;; i++) {
        snprintf(key, KEY_SIZE, "key%u", i);
        if (traffic_cluster_shard_of(cluster, base_bytes_text(key)) == shard)
            return key;
    }
}

static struct cost commit_with(uint32_t shard)
{
    char one[KEY_SIZE], other[KEY_SIZE], command[64];
    struct cost cost = {0};
    snprintf(command, sizeof(command), "MSET %s 1 %s 2\r\n", key_in(NEAR, one),
             key_in(shard, other));
    (void)traffic_cluster_take_counts(cluster);
    traffic_cluster_send(cluster, 0 /* client */, base_bytes_text(command));
    for (waits = true; waits && cost.ms < 5000; cost.ms++)
        traffic_cluster_step(cluster);
    cr_assert_not(waits);
    idle(AFTER_MS);
    cost.messages = traffic_cluster_take_counts(cluster).arrived[WIRE_TYPE_TRANSACTION];
    return cost;
}

static void start(uint32_t shard_count)
{
    cluster = traffic_cluster_new(&(struct traffic_setup){.node_count = NODES,
                                                          .shard_count = shard_count,
                                                          .clients_per_router = 1,
                                                          .spreads_leaders = true,
                                                          .sink.write = take_reply});
    for (far = NEAR; !is_far(far);)
        far++;
    cr_assert_eq(commit_with(far).messages, STEPS + 2, "the first PREPARE goes to all replicas");
    calm = commit_with(far);
    cr_assert_eq(calm.messages, STEPS);
}

static void end(void)
{
    traffic_cluster_free(cluster);
}

TestSuite(traffic_steps, .fini = end);

Test(traffic_steps, a_node_remembers_the_leaders_of_all_shards)
{
    enum { SHARDS = 96 };
    start(SHARDS);
    for (uint32_t shard = SHARDS; shard > 0; shard--)
        (void)commit_with(shard);
    for (uint32_t shard = SHARDS; shard > 0; shard--)
        cr_assert_leq(commit_with(shard).messages, STEPS);
}

Test(traffic_steps, a_former_leader_passes_a_step_on)
{
    start(NODES);
    traffic_cluster_transfer(cluster, far, follower_of(far));
    idle(AFTER_MS);
    struct cost cost = commit_with(far);
    cr_assert_eq(cost.messages, STEPS + 1);
    cr_assert_leq(cost.ms, calm.ms + 1);
    cr_assert_eq(commit_with(far).messages, STEPS);
}

/* The worst moment: the others have just elected, and the dead node's heartbeat is not overdue yet. */
Test(traffic_steps, the_first_repeat_reaches_the_successor_of_a_dead_leader)
{
    start(NODES);
    traffic_cluster_kill(cluster, traffic_cluster_leader(cluster, far));
    for (uint32_t ms = 0; ms < 1000 && traffic_cluster_leader(cluster, far) == 0; ms++)
        traffic_cluster_step(cluster);
    cr_assert_leq(commit_with(far).ms, calm.ms + REPEAT_MS);
    cr_assert_eq(commit_with(far).messages, STEPS);
}

Test(traffic_steps, no_step_waits_for_a_node_that_died_long_ago)
{
    start(NODES);
    traffic_cluster_kill(cluster, traffic_cluster_leader(cluster, far));
    idle(1200);
    cr_assert_lt(commit_with(far).ms, REPEAT_MS / 2);
}
