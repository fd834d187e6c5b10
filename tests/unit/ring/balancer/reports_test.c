#include "ring/balancer/reports.h"

#include <criterion/criterion.h>

#include "tests/lib/simple_map.h"

static struct cluster_map map;
static struct balancer_reports reports = {.age_max_ms = 100};

static void start(void)
{
    simple_map_init(&map, 3, 1 /* shard */, 6);
    for (uint32_t v = 0; v < 64; v++)
        map.owners[v] = v == 0 ? 1 : 2;
}

static void stop(void)
{
    balancer_reports_clear(&reports, map.allocator);
    cluster_map_fini(&map);
}

struct told {
    uint32_t group;
    uint64_t round, amount, span_ms;
};

/* The shard reports all vnodes, whichever it owns. */
static void tell(uint64_t now_ms, struct told told)
{
    uint32_t steps[64];
    uint64_t amounts[64], spans[64];
    for (uint32_t v = 0; v < 64; v++) {
        steps[v] = v > 0;
        amounts[v] = told.amount;
        spans[v] = told.span_ms;
    }
    Torc__Wire__GroupUsage message = TORC__WIRE__GROUP_USAGE__INIT;
    message.group = told.group;
    message.round = told.round;
    message.knows_bytes = true;
    message.vnode_steps = steps;
    message.bytes = message.reads = amounts;
    message.load_spans_ms = spans;
    message.n_vnode_steps = message.n_bytes = message.n_reads = message.n_load_spans_ms = 64;
    balancer_reports_take(&reports, map.allocator, &map, now_ms, 1 /* node */, &message);
}

/* Only the owner's report counts for a vnode, and only for a while. */
Test(balancer, reports_come_from_owners_and_expire, .init = start, .fini = stop)
{
    cr_assert_eq(balancer_reports_missing(&reports, &map, 0, CLUSTER_BY_SIZE), 1);
    tell(0, (struct told){1, 1, 10, 1});
    cr_assert_eq(balancer_reports_missing(&reports, &map, 0, CLUSTER_BY_SIZE), 2);
    tell(50, (struct told){2, 1, 20, 1});
    cr_assert_eq(reports.vnodes[0].bytes, 10);
    cr_assert_eq(balancer_reports_missing(&reports, &map, 100, CLUSTER_BY_LOAD), 0);
    cr_assert_eq(balancer_reports_missing(&reports, &map, 101, CLUSTER_BY_LOAD), 1);
}

/* A vnode that has just moved is not taken for idle. */
Test(balancer, an_unknown_load_is_not_zero, .init = start, .fini = stop)
{
    tell(0, (struct told){1, 1, 10, 1});
    map.owners[0] = 2;
    tell(50, (struct told){2, 1, 0, 0});
    cr_assert_eq(reports.vnodes[0].leader_load, 10);
    cr_assert_eq(balancer_reports_missing(&reports, &map, 50, CLUSTER_BY_SIZE), 0);
    cr_assert_eq(balancer_reports_missing(&reports, &map, 50, CLUSTER_BY_LOAD), 2);
}

/* A replaced leader is ignored while its successor reports. A malformed report is always ignored. */
Test(balancer, reports_of_replaced_leaders_are_ignored, .init = start, .fini = stop)
{
    tell(0, (struct told){1, 5, 10, 1});
    tell(50, (struct told){1, 4, 20, 1});
    tell(60, (struct told){1, 5, UINT64_MAX, 1});
    cr_assert_eq(reports.vnodes[0].bytes, 10);
    tell(200, (struct told){1, 4, 20, 1});
    cr_assert_eq(reports.vnodes[0].bytes, 20);
}
