#include "tests/cost/traffic/cuts.h"

#include <criterion/criterion.h>

enum { SET_MS_MAX = 8 }; /* Without cuts. */

/* All nodes are asked at once, so the pause is one round trip, and each node gets five small questions. */
Test(traffic_cuts, the_pause_does_not_grow_with_the_cluster)
{
    for (uint32_t nodes = 3; nodes <= 24; nodes *= 8) {
        struct traffic_cuts found = traffic_cuts_measure(
            &(struct traffic_cuts_setup){.node_count = nodes, .seconds = 2, .interval_ms = 1000});
        cr_assert(found.tries == 2 && found.taken == 2);
        cr_assert_eq(found.pause_ms_max, 2);
        cr_assert_leq(found.messages, found.taken * nodes * 5 * 2);
        cr_assert_leq(found.bytes, found.taken * nodes * 2500);
        cr_assert_leq(found.max_ms, SET_MS_MAX + 2);
    }
}

/* The first try has five intervals' savings, and may use them up. Later ones have what comes in. */
Test(traffic_cuts, a_slow_node_costs_cuts_and_not_more_time)
{
    struct traffic_cuts found = traffic_cuts_measure(&(struct traffic_cuts_setup){
        .node_count = 3, .seconds = 4, .interval_ms = 1000, .delay_ms = 100});
    cr_assert(found.tries >= 3 && found.taken == 0);
    cr_assert_leq(found.paused_ms, 50 + 40);
    cr_assert_leq(found.max_ms, SET_MS_MAX + 50);
}
