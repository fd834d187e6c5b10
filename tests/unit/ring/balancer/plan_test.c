#include "ring/balancer/plan.h"

#include <criterion/criterion.h>
#include <time.h>

#include "tests/lib/simple_map.h"
#include "tests/lib/slowdown.h"
#include "tests/unit/ring/balancer/rig.h"

static struct rig rig;

static void order_and_settle(enum cluster_moved moves)
{
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_ORDERS);
    cr_assert_eq(rig.verdict.decision.moves, moves);
    rig_apply(&rig);
    rig_settle(&rig);
}

static uint32_t vnodes_of(uint32_t shard)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < RIG_VNODES; v++)
        count += rig.map.owners[v] == shard;
    return count;
}

/* Shares follow the weights. A shard with the weight 0 gets nothing, and only an operator empties it. */
Test(balancer, keeps_to_the_weights)
{
    rig_init(&rig, CLUSTER_BY_VNODES);
    rig.map.groups[1].has_weight = rig.map.groups[2].has_weight = true;
    rig.map.groups[1].weight = 2;
    order_and_settle(CLUSTER_MOVES_VNODES);
    cr_assert_eq(vnodes_of(1), 24);
    cr_assert_eq(vnodes_of(2), 16);
    cr_assert_eq(vnodes_of(3), 12);
    cr_assert_eq(rig.map.groups[1].weight, 2);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_BALANCED);
    rig_fini(&rig);
}

/* Sizes do not matter to a cluster that has chosen load or vnodes. */
Test(balancer, keeps_to_the_measure)
{
    for (int by_load = 0; by_load < 2; by_load++) {
        rig_init(&rig, by_load ? CLUSTER_BY_LOAD : CLUSTER_BY_VNODES);
        for (uint32_t v = 0; v < RIG_VNODES; v += RIG_SHARDS)
            rig.vnodes[v].bytes *= 10;
        rig_run(&rig, 5 * RIG_AFTER_S);
        cr_assert_null(rig.order);
        rig_fini(&rig);
    }
}

/* Two equally hot vnodes on one shard are parted, and then stay. */
Test(balancer, parts_two_hot_vnodes)
{
    rig_init(&rig, CLUSTER_BY_LOAD);
    rig.vnodes[0].traffic.reads = rig.vnodes[4].traffic.reads = 6000000;
    order_and_settle(CLUSTER_MOVES_VNODES);
    uint32_t first = rig.map.owners[0], second = rig.map.owners[4];
    cr_assert_neq(first, second);
    rig.leaders[first] = 1;
    rig.leaders[second] = 2;
    for (uint32_t i = 0; i < 10; i++) {
        rig.vnodes[i % 2 * 4].traffic.reads += 100000;
        cr_assert_neq(rig_run(&rig, 2 * RIG_AFTER_S), BALANCER_ORDERS);
    }
    cr_assert_eq(rig.verdict.state, BALANCER_NO_BETTER);
    rig_fini(&rig);
}

/* A node that leads all shards hands some over, and no data moves. */
Test(balancer, moves_leaders_for_load)
{
    rig_init(&rig, CLUSTER_BY_LOAD);
    rig.leaders[2] = rig.leaders[3] = 1;
    order_and_settle(CLUSTER_MOVES_LEADERS);
    uint32_t led[RIG_NODES + 1] = {0};
    for (uint32_t g = 1; g <= RIG_SHARDS; g++)
        led[rig.map.groups[g].wanted_leader]++;
    cr_assert(led[1] == 2 && led[2] == 1 && led[3] == 1);
    /* The leaders have not changed yet, and are not ordered again. */
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_NO_BETTER);
    rig_fini(&rig);
}

/* A new node gets replicas. Under a throttle, each order waits until the one before would have been copied. */
Test(balancer, moves_replicas_within_the_throttle)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig_add_node(&rig);
    order_and_settle(CLUSTER_MOVES_REPLICAS);
    cr_assert_eq(rig.verdict.decision.count, 3);
    cr_assert_eq(rig.verdict.decision.bytes, 480 * RIG_MIB);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_BALANCED);
    rig_fini(&rig);

    rig_init(&rig, CLUSTER_BY_SIZE);
    rig.map.balancing.automatic.bytes_max = 64 << 10;
    rig_add_node(&rig);
    order_and_settle(CLUSTER_MOVES_REPLICAS);
    cr_assert_eq(rig.verdict.decision.count, 1);
    cr_assert_eq(rig_run(&rig, 160 * 16 - 1), BALANCER_THROTTLE);
    cr_assert_eq(rig_run(&rig, 1), BALANCER_ORDERS);
    rig_fini(&rig);
}

/* Leaves each shard one replica. Shard 1 is on node 1, with `weight` times the data of each other shard. */
static void place_single_replicas(uint32_t weight, uint32_t node_of_others)
{
    for (uint32_t g = 1; g <= RIG_SHARDS; g++) {
        rig.map.groups[g].replica_count = 1;
        rig.map.groups[g].replicas[0].node = rig.leaders[g] = g == 1 ? 1 : node_of_others;
    }
    rig.map.groups[1].has_weight = true;
    rig.map.groups[1].weight = weight;
    for (uint32_t v = 0; v < RIG_VNODES; v += RIG_SHARDS)
        rig.vnodes[v].bytes *= weight;
}

/* The one replica of node 1 would make node 2 nearly as full, so it stays. Node 3 still gets help. */
Test(balancer, a_useless_move_blocks_no_other)
{
    const uint64_t disk_mib[RIG_NODES] = {100000, 120000, 33000};
    rig_init(&rig, CLUSTER_BY_SIZE);
    place_single_replicas(10, 3);
    for (uint32_t at = 0; at < RIG_NODES; at++)
        rig.nodes[at].disk_size = rig.nodes[at].disk_free = disk_mib[at] * RIG_MIB;
    order_and_settle(CLUSTER_MOVES_REPLICAS);
    cr_assert_eq(rig.map.groups[1].replicas[0].node, 1);
    cr_assert_geq(rig.verdict.decision.count, 2); /* One move would leave 1.18 shares. */
    rig_fini(&rig);
}

/* The throttle allows one small replica in an order. Three of them are worth moving if each has 2 % of the node's
 * data, and are not if each has 1 %. */
Test(balancer, a_throttled_order_counts_as_its_whole_plan)
{
    for (int is_worth = 0; is_worth < 2; is_worth++) {
        rig_init(&rig, CLUSTER_BY_SIZE);
        rig.map.balancing.automatic.bytes_max = 64 << 10;
        place_single_replicas(is_worth ? 47 : 97, 1);
        cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S),
                     is_worth ? BALANCER_ORDERS : BALANCER_NO_BETTER);
        if (is_worth) {
            cr_assert_eq(rig.order->replace_replicas->n_replicas, 1);
            cr_assert_eq(rig.verdict.decision.bytes, 160 * RIG_MIB);
        }
        rig_fini(&rig);
    }
}

/* A disk that is 80 % full takes vnodes for the sake of size, and none for the sake of load. */
Test(balancer, fills_no_disk_for_load)
{
    for (int by_load = 0; by_load < 2; by_load++) {
        rig_init(&rig, by_load ? CLUSTER_BY_LOAD : CLUSTER_BY_SIZE);
        for (uint32_t at = 0; at < RIG_NODES; at++)
            rig.nodes[at].disk_free = rig.nodes[at].disk_size / 5;
        rig_skew(&rig, 2);
        rig_run(&rig, 5 * RIG_AFTER_S);
        cr_assert_eq(rig.order != NULL && rig.verdict.decision.moves == CLUSTER_MOVES_VNODES,
                     !by_load);
        rig_fini(&rig);
    }
}

/* Even shards are not worth the last tenth of a disk. */
Test(balancer, fills_no_disk_with_vnodes)
{
    rig_init(&rig, CLUSTER_BY_SIZE);
    rig.nodes[0].disk_free = rig.nodes[0].disk_size / 10;
    rig_skew(&rig, 2);
    cr_assert_eq(rig_run(&rig, 5 * RIG_AFTER_S), BALANCER_NO_BETTER);
    rig_fini(&rig);
}

/* ---- The largest ring ---- */

enum { LARGE_BITS = 16, LARGE_SHARDS = 1024, PER_SHARD = (1 << LARGE_BITS) / LARGE_SHARDS };

static uint64_t cpu_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static void report_large(uint32_t shard)
{
    uint32_t steps[PER_SHARD];
    uint64_t amounts[PER_SHARD];
    for (uint32_t i = 0; i < PER_SHARD; i++) {
        steps[i] = i == 0 ? shard - 1 : LARGE_SHARDS;
        amounts[i] = 1000 + 100000000 / (1 + (i * LARGE_SHARDS + shard) * 40503 % 65536);
    }
    Torc__Wire__GroupUsage message = TORC__WIRE__GROUP_USAGE__INIT;
    message.group = shard;
    message.knows_bytes = true;
    message.vnode_steps = steps;
    message.bytes = message.reads = message.load_spans_ms = amounts;
    message.n_vnode_steps = message.n_bytes = message.n_reads = message.n_load_spans_ms = PER_SHARD;
    balancer_take_report(rig.balancer, &rig.map, rig.facts.now_ms, 1 + shard % RIG_NODES, &message);
}

/* With 65,536 vnodes and 1,024 shards, the step that plans is far shorter than an election's timeout. */
Test(balancer, a_step_is_short)
{
    rig_init(&rig, CLUSTER_BY_LOAD);
    const struct cluster_balancing balancing = rig.map.balancing;
    cluster_map_fini(&rig.map);
    simple_map_init(&rig.map, RIG_NODES, LARGE_SHARDS, LARGE_BITS);
    rig.map.balancing = balancing;
    rig.map.balancing.automatic.after_ms = 6000;
    uint64_t longest_ms = 0, last_ms = 0;
    for (int i = 0; i < 10 && rig.order == NULL; i++) {
        rig.facts.now_ms += RIG_AGE_MS;
        for (uint32_t shard = 1; shard <= LARGE_SHARDS; shard++)
            report_large(shard);
        uint64_t began_ms = cpu_ms();
        rig.order = balancer_step(rig.balancer, &rig.facts, &rig.verdict);
        longest_ms = last_ms > longest_ms ? last_ms : longest_ms;
        last_ms = cpu_ms() - began_ms;
    }
    cr_log_info("%llu ms with the plan, %llu ms without; %zu MiB", (unsigned long long)last_ms,
                (unsigned long long)longest_ms, rig.counting.bytes_peak >> 20);
    cr_assert_eq(rig.verdict.state, BALANCER_ORDERS);
    cr_assert_lt(last_ms, 500 * TEST_SLOWDOWN);
    cr_assert_lt(rig.counting.bytes_peak, 64 * RIG_MIB);
    rig_fini(&rig);
}
