#include "admin/client/figures.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "tests/unit/admin/client/figures_fixture.h"

static struct admin_figures figures;

static void end(void)
{
    admin_figures_free(&figures);
}

TestSuite(figures, .fini = end);

Test(figures, a_shard_has_the_sum_of_its_vnodes_and_a_share_by_its_weight)
{
    admin_figures_make(&usage, &map, &figures);
    const struct admin_figure *first = admin_figures_shard(&figures, 1);
    cr_assert_eq(first->usage.bytes, 6144);
    cr_assert_float_eq(first->size_ratio, 2.25, 1e-9);
    cr_assert(admin_figures_shard(&figures, 5)->knows_bytes);
    cr_assert_null(admin_figures_shard(&figures, 3));
    admin_figures_free(&figures);

    groups[1].has_weight = groups[3].has_weight = true;
    groups[1].weight = 3;
    admin_figures_make(&usage, &map, &figures);
    cr_assert_float_eq(figures.shards[0].size_ratio, 1, 1e-9);
    cr_assert_float_eq(figures.shards[1].size_ratio, 1, 1e-9);
    cr_assert_lt(figures.shards[2].size_ratio, 0);
}

Test(figures, a_vnode_that_has_just_come_leaves_the_load_of_its_shard_known)
{
    told[0].load_span_ms = 1;
    admin_figures_make(&usage, &map, &figures);
    cr_assert_not(figures.vnodes[0].knows_load);
    cr_assert(figures.shards[0].knows_load);
    cr_assert_eq(figures.total.traffic.reads, 30);
}

/* Shard 2 has no leader, and shard 1 has got one of its vnodes already. */
Test(figures, a_shard_without_a_leader_has_no_sum_and_no_shard_has_a_ratio)
{
    told[1].group = 1;
    told[3] = (struct cluster_vnode_usage){0};
    admin_figures_make(&usage, &map, &figures);
    cr_assert(figures.shards[0].knows_bytes);
    cr_assert_not(figures.shards[1].knows_bytes || figures.shards[1].knows_load);
    cr_assert_lt(figures.shards[0].size_ratio, 0);
    cr_assert_lt(figures.shards[0].load_ratio, 0);
}

Test(figures, without_a_table_nothing_is_known)
{
    admin_figures_make(&(struct admin_ring_usage){0}, &map, &figures);
    cr_assert_not(figures.knows_any);
    cr_assert_str_eq(figures.missing.text, "no node with the cluster map answers");
}

Test(figures, the_top_has_the_highest_first_and_no_empty_vnode)
{
    size_t count;
    admin_figures_make(&usage, &map, &figures);
    struct admin_figure *top = admin_figures_top(figures.vnodes, 4, CLUSTER_BY_SIZE, 9, &count);
    cr_assert_eq(count, 3);
    cr_assert(top[0].vnode == 2 && top[1].vnode == 1 && top[2].vnode == 0);
    free(top);
    top = admin_figures_top(figures.vnodes, 4, CLUSTER_BY_LOAD, 1, &count);
    cr_assert(count == 1 && top[0].vnode == 0);
    free(top);
}
