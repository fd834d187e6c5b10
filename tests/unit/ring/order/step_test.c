#include "ring/order/step.h"

#include <criterion/criterion.h>
#include <string.h>
#include <time.h>

#include "lib/base/prng.h"
#include "tests/lib/long.h"
#include "tests/unit/ring/order/rig.h"

TestSuite(order_step, .fini = rig_fini);

static void give(struct rig_wish wish)
{
    cr_assert_eq(rig_give(wish), TORC_OK);
}

static void run_to(enum cluster_step step)
{
    cr_assert(rig_run_to(step), "%s", rig.verdict.reason.text);
}

static void expect_wait(enum order_wait wait, uint32_t subject)
{
    cr_assert_not(rig_run_to(CLUSTER_STEP_END));
    cr_assert(rig.verdict.wait == wait && rig.verdict.subject == subject, "%s",
              rig.verdict.reason.text);
}

static void expect_replicas(uint32_t least, uint32_t most)
{
    for (uint32_t at = 0; at < rig.map.node_count; at++) {
        uint32_t node = rig.map.nodes[at].id, count = rig_replicas_on(node);
        count -= cluster_map_replica_on(&rig.map.groups[0], node) != NULL;
        cr_assert(count >= least && count <= most, "node %u has %u", node, count);
    }
}

/* The cancel follows each single change and copy in turn. */
Test(order_step, a_cancel_takes_a_shrink_back_at_any_moment)
{
    for (unsigned moment = 0;; moment++) {
        rig_init((struct rig_shape){4, 2, 8, 6});
        give((struct rig_wish){.leaves = 8, .by = CLUSTER_BY_SIZE});
        for (unsigned i = 0; i < moment; i++) {
            if (!rig_step())
                rig_work(1);
        }
        if (rig_cancel() != TORC_OK)
            break;
        run_to(CLUSTER_STEP_END);
        cr_assert(rig.map.order.state == CLUSTER_ORDER_CANCELLED && rig.map.node_count == 8 &&
                  rig.map.group_count == 9);
        for (uint32_t g = 1; g <= 8; g++)
            cr_assert(rig_vnodes_of(rig.map.groups[g].id) == 8 && !rig.map.groups[g].has_weight);
        expect_replicas(3, 3);
        rig_fini();
    }
    cr_assert_eq(rig.map.node_count, 7);
}

Test(order_step, a_cancel_gives_up_copies_that_have_not_ended)
{
    rig_init((struct rig_shape){4, 1, 8, 6});
    give((struct rig_wish){.leaves = 8, .by = CLUSTER_BY_SIZE});
    run_to(CLUSTER_STEP_VNODES);
    cr_assert(!rig_step() && rig.verdict.step == CLUSTER_STEP_EARLY_REPLICAS);
    cr_assert_eq(rig.verdict.bytes_left, (4 * 8 + 16) * MIB);
    cr_assert_eq(rig_cancel(), TORC_OK);
    run_to(CLUSTER_STEP_END);
    cr_assert_eq(rig.copied, 0);
}

Test(order_step, a_cancelled_grow_removes_its_own_shards_and_nodes)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    give((struct rig_wish){.joins = 1 | rig_add_machine(2)});
    run_to(CLUSTER_STEP_LEADERS);
    cr_assert(rig.map.group_count == 6 && rig_cancel() == TORC_OK);
    run_to(CLUSTER_STEP_END);
    cr_assert(rig.map.node_count == 3 && rig.map.group_count == 4 && rig.map.groups[3].id == 3);
}

Test(order_step, the_new_machine_gets_the_replicas_of_a_dead_one_with_other_nodes)
{
    rig_init((struct rig_shape){3, 4, 12, 6});
    uint32_t heir = rig_add_machine(3);
    rig_set_liveness(2 | heir, CLUSTER_SILENT);
    give((struct rig_wish){.joins = heir, .dead = 2});
    expect_wait(ORDER_WAIT_NODE, 13);
    rig_set_liveness(heir, CLUSTER_ALIVE);
    run_to(CLUSTER_STEP_END);
    cr_assert(rig.map.node_count == 11 && rig.map.group_count == 13 && rig.copied == 64 * MIB);
    expect_replicas(3, 4);
}

Test(order_step, a_second_grow_gets_its_share_too)
{
    rig_init((struct rig_shape){3, 1, 30, 8});
    give((struct rig_wish){.joins = rig_add_machine(1)});
    run_to(CLUSTER_STEP_LEADERS);
    give((struct rig_wish){.joins = rig_add_machine(1)});
    run_to(CLUSTER_STEP_END);
    expect_replicas(17, 19);
}

Test(order_step, each_wait_has_its_reason_and_ends_with_it)
{
    rig_init((struct rig_shape){4, 1, 4, 6});
    give((struct rig_wish){.leaves = 8, .by = CLUSTER_BY_SIZE});
    rig_set_liveness(1 | 2, CLUSTER_SILENT);
    expect_wait(ORDER_WAIT_MAJORITY, 0);
    rig_set_liveness(1, CLUSTER_ALIVE);
    expect_wait(ORDER_WAIT_NODE, 2);
    rig_set_liveness(2, CLUSTER_FULL);
    expect_wait(ORDER_WAIT_NO_PLAN, 0);
    cr_assert_not_null(strstr(rig.verdict.reason.text, "room"));
    rig_set_liveness(2, CLUSTER_ALIVE);
    rig.map.moves.paused = true;
    expect_wait(ORDER_WAIT_PAUSED, 0);
    rig_set_liveness(2, CLUSTER_FULL);
    expect_wait(ORDER_WAIT_ROOM, 2);
    rig_set_liveness(2, CLUSTER_ALIVE);
    rig.map.moves.paused = false;
    run_to(CLUSTER_STEP_END);
    rig_set_liveness(4, CLUSTER_SILENT);
    give((struct rig_wish){.dead = 4});
    expect_wait(ORDER_WAIT_SUCCESSOR, 3);
    give((struct rig_wish){.joins = rig_add_machine(1), .dead = 4});
    run_to(CLUSTER_STEP_END);
}

/* The disk fills up after the shard was added. */
Test(order_step, a_grow_does_not_end_with_an_empty_shard)
{
    rig_init((struct rig_shape){3, 1, 3, 6});
    give((struct rig_wish){.joins = rig_add_machine(1), .by = CLUSTER_BY_SIZE});
    run_to(CLUSTER_STEP_VNODES);
    rig_set_liveness(8, CLUSTER_FULL);
    expect_wait(ORDER_WAIT_NO_PLAN, 0);
    rig_set_liveness(8, CLUSTER_ALIVE);
    run_to(CLUSTER_STEP_END);
    cr_assert_eq(rig_vnodes_of(4), 16);
}

Test(order_step, a_standby_loses_a_machine_and_keeps_its_shards)
{
    rig_init((struct rig_shape){4, 1, 4, 6});
    memcpy(rig.map.settings.loading, "archive", sizeof("archive"));
    give((struct rig_wish){.leaves = 8, .by = CLUSTER_BY_SIZE});
    run_to(CLUSTER_STEP_END);
    cr_assert(rig.map.node_count == 3 && rig.map.group_count == 5);
}

/* ---- Random clusters ---- */

static struct base_prng prng;

static uint32_t draw(uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(&prng, min, max);
}

static void draw_usage(void)
{
    for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++) {
        rig_vnodes[v].usage.bytes = draw(0, draw(0, 30) == 0 ? 8 * MIB : MIB);
        rig_vnodes[v].usage.traffic.reads = draw(0, draw(0, 30) == 0 ? 80000 : 10000);
    }
}

/* Returns NULL if the cluster has just these machines and shards, and is at rest. */
static const char *flaw_of_end(uint32_t machines, uint32_t shards)
{
    const struct cluster_map *map = &rig.map;
    for (uint32_t id = 1; id <= rig.last_node; id++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, id);
        if ((node != NULL) != ((rig.machines[id] & machines) != 0) ||
            (node != NULL && node->state != CLUSTER_NODE_ACTIVE))
            return "a wrong node has stayed or left";
    }
    for (const struct cluster_map_group *group = map->groups;
         group < map->groups + map->group_count; group++) {
        uint32_t used = 0;
        for (uint32_t i = 0; i < group->replica_count; i++)
            used |= rig.machines[group->replicas[i].node];
        if (group->replica_count != 3 || __builtin_popcount(used) != 3)
            return "a shard is not on three machines";
        if (group->closing || group->has_weight ||
            (group->id != 0 && rig_vnodes_of(group->id) == 0))
            return "a shard is empty or half removed";
    }
    if (memcmp(map->owners, map->targets, sizeof(*map->owners) << map->vnode_bits) != 0)
        return "vnodes still move";
    return map->group_count - 1 == shards ? NULL : "the number of shards is wrong";
}

static uint32_t kill_machine(void)
{
    uint32_t dead = 1U << draw(0, rig.machine_count - 1);
    rig_set_liveness(dead, draw(0, 1) == 0 ? CLUSTER_SILENT : CLUSTER_DEAD);
    give((struct rig_wish){.dead = dead});
    return dead;
}

static const char *play(void)
{
    const struct rig_shape shape = {draw(5, 6), draw(1, 4), draw(2, 20), 7};
    struct rig_wish wish = {.by = (enum cluster_measure)draw(0, 2), .shards = shape.shards};
    uint32_t kind = draw(CLUSTER_ORDER_GROW, CLUSTER_ORDER_REPLACE), dead = 0;
    uint32_t cancel_at = draw(0, 30), death_at = draw(0, 50);
    rig_init(shape);
    wish.joins = kind == CLUSTER_ORDER_SHRINK ? 0 : rig_add_machine(draw(1, 4));
    wish.leaves = kind == CLUSTER_ORDER_GROW ? 0 : 1U << draw(0, 4);
    wish.shards = kind == CLUSTER_ORDER_GROW ? shape.shards + draw(0, 4) : draw(1, shape.shards);
    give(wish);
    bool is_cancelled = false;
    for (uint32_t i = 0; cluster_order_is_under_way(&rig.map.order); i++) {
        if (i == 2000)
            return rig.verdict.reason.text;
        draw_usage();
        if (i == cancel_at)
            is_cancelled = rig_cancel() == TORC_OK;
        if (i == death_at && rig.map.order.step != CLUSTER_STEP_REMOVE_NODES)
            dead = kill_machine();
        if (!rig_step() || draw(0, 3) == 0)
            rig_work(draw(1, 20));
    }
    uint32_t gone = dead | (!is_cancelled ? wish.leaves : dead == 0 ? wish.joins : 0);
    return flaw_of_end(~gone, is_cancelled ? shape.shards : wish.shards);
}

/* Sizes and loads are different at each step, machines die, and orders are cancelled. */
Test(order_step, every_order_ends_as_it_was_wanted)
{
    for (unsigned seed = 1; seed <= (test_is_long() ? 1000 : 100); seed++) {
        prng = base_prng_seeded(seed);
        const char *flaw = play();
        if (flaw != NULL)
            cr_assert_fail("seed %u: %s", seed, flaw);
        rig_fini();
    }
}

/* The limits on the planners' work cut plans of this size short. */
Test(order_step, a_cluster_grows_to_256_nodes_in_short_steps)
{
    clock_t longest = 0;
    prng = base_prng_seeded(1);
    rig_init((struct rig_shape){6, 32, test_is_long() ? 960 : 192, test_is_long() ? 16 : 12});
    draw_usage();
    uint32_t joins = rig_add_machine(32);
    give((struct rig_wish){.joins = joins | rig_add_machine(32), .by = CLUSTER_BY_LOAD});
    for (unsigned i = 0; i < 1000 && cluster_order_is_under_way(&rig.map.order); i++) {
        clock_t began = clock();
        bool has_changed = rig_step();
        longest = clock() - began > longest ? clock() - began : longest;
        if (!has_changed)
            rig_work(UINT32_MAX);
    }
    cr_log_info("the longest step took %ld ms of CPU", longest / (CLOCKS_PER_SEC / 1000));
    cr_assert_null(flaw_of_end(UINT32_MAX, test_is_long() ? 1024 : 256));
    expect_replicas(test_is_long() ? 11 : 2, test_is_long() ? 13 : 4);
}
