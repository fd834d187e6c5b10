#include "tests/lib/history/cycles.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/lib/test_body.h"

/* Words of a history: "(" begins the next transaction, "0)" ends transaction 0, "0rx1" and "0wx1" say that
 * it read or wrote version 1 of x, and "0<1" that it precedes transaction 1. Returns a bit for each
 * transaction of the cycle. */
static unsigned cycle_in(const char *at)
{
    struct history_graph *graph = history_graph_new(base_allocator_system());
    struct history_cycle cycle = {.count = 0};
    unsigned members = 0;
    for (; *at != '\0'; at += strspn(at, " ")) {
        uint32_t transaction = (uint32_t)(at[0] - '0');
        if (at[0] == '(')
            history_graph_begin(graph);
        else if (at[1] == ')')
            history_graph_end(graph, transaction);
        else if (at[1] == '<')
            history_graph_order(graph, transaction, (uint32_t)(at[2] - '0'));
        else
            history_graph_access(graph,
                                 (struct history_access){transaction, (uint32_t)at[2],
                                                         (uint32_t)(at[3] - '0'), at[1] == 'w'});
        at += strcspn(at, " ");
    }
    bool found = history_graph_find_cycle(graph, &cycle);
    cr_assert_eq(found, cycle.count > 0);
    for (size_t i = 0; i < cycle.count; i++)
        members |= 1U << cycle.transactions[i];
    history_graph_free(graph);
    return members;
}

/* Transactions that overlap may take effect in any order, and may read their own writes. */
Test(cycles, serial_histories_have_none)
{
    cr_assert_eq(cycle_in(""), 0);
    cr_assert_eq(cycle_in("( 0rx0 0wx1 0rx1 0wx2 0) ( 1rx2 1)"), 0);
    cr_assert_eq(cycle_in("( ( ( 2wx1 2wy1 1rx1 1ry1 0rx1 0wy2 0) 1) 2)"), 0);
}

/* Each anomaly of isolation is a cycle of the transactions that take part in it. */
Test(cycles, anomalies_are_found)
{
    cr_assert_eq(cycle_in("( ( 0wx1 1wx2 1wy1 0wy2"), 0x3, "crossed writes");
    cr_assert_eq(cycle_in("( ( 0wx1 1rx1 0wx2"), 0x3, "intermediate read");
    cr_assert_eq(cycle_in("( ( 0wx1 1wx1"), 0x3, "lost update");
    cr_assert_eq(cycle_in("( ( 0wx1 0wy1 1rx1 1ry0"), 0x3, "read skew");
    cr_assert_eq(cycle_in("( ( ( 0rx0 1rx0 1wy1 2ry0 2wx1"), 0x6, "write skew");
    cr_assert_eq(cycle_in("( ( ( ( 0wx1 1wy1 2rx1 2ry0 3rx0 3ry1"), 0xf, "long fork");
}

/* These histories are serializable, but not in the order that their clients saw. */
Test(cycles, real_time_and_pipelines_count)
{
    cr_assert_eq(cycle_in("( 0wx1 0) ( ( 2rx0"), 0x5, "stale read");
    cr_assert_eq(cycle_in("( ( 1wx1 1) ( 2wy1 2) 0rx0 0ry1"), 0x7, "only the later write is seen");
    cr_assert_eq(cycle_in("( 0rx3 0) ( 1rx1"), 0x3, "the writers are not known");
    cr_assert_eq(cycle_in("( ( 0<1 0wx2 1wx1"), 0x3, "pipeline");
}

/* A transaction without an end may take effect at any time after its beginning. */
Test(cycles, unknown_outcomes_may_come_late)
{
    cr_assert_eq(cycle_in("( 0wx1 ( 1rx0 1) ( 2rx1 2)"), 0);
    cr_assert_eq(cycle_in("( 0rx1 0) ( 1wx1"), 0x3);
}

/* The search has no limit on its depth, and finds one stale read behind a long, good history. */
Test(cycles, long_history)
{
    enum { KEYS = 5, TRANSACTIONS = 50000 };
    struct history_graph *graph = history_graph_new(base_allocator_system());
    struct base_prng prng = base_prng_seeded(1);
    struct history_cycle cycle;
    uint32_t versions[KEYS] = {0};
    for (uint32_t i = 0; i < TRANSACTIONS; i++) {
        uint32_t key = (uint32_t)base_prng_range(&prng, 0, KEYS - 1);
        bool writes = base_prng_chance(&prng, 1, 2);
        versions[key] += writes;
        history_graph_access(
            graph, (struct history_access){history_graph_begin(graph), key, versions[key], writes});
        history_graph_end(graph, i);
    }
    cr_assert_not(history_graph_find_cycle(graph, &cycle));
    history_graph_access(graph, (struct history_access){.transaction = history_graph_begin(graph)});
    cr_assert(history_graph_find_cycle(graph, &cycle));
    cr_assert_leq(cycle.count, HISTORY_CYCLE_MAX);
    history_graph_free(graph);
}
