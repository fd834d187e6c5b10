#include "tests/cost/traffic/cuts.h"

#include <criterion/criterion.h>

enum { SET_MS_MAX = 8 }; /* Without cuts. */

/* All nodes are asked at once, so the pause is one round trip, and each node gets six small questions. */
Test(traffic_cuts, the_pause_does_not_grow_with_the_cluster)
{
    for (uint32_t nodes = 3; nodes <= 24; nodes *= 8) {
        struct traffic_cuts found = traffic_cuts_measure(
            &(struct traffic_cuts_setup){.node_count = nodes, .seconds = 2, .interval_ms = 1000});
        cr_assert(found.tries == 2 && found.taken == 2);
        cr_assert_eq(found.pause_ms_max, 2);
        cr_assert_leq(found.messages, found.taken * nodes * 6 * 2);
        cr_assert_leq(found.bytes, found.taken * nodes * 2500);
        cr_assert_leq(found.max_ms, SET_MS_MAX + 2);
    }
}

/* The first two tries hold the other nodes in vain, but only briefly. The third is late, and waits for the slow node. */
Test(traffic_cuts, a_slow_node_makes_cuts_late)
{
    struct traffic_cuts found = traffic_cuts_measure(&(struct traffic_cuts_setup){
        .node_count = 3, .seconds = 4, .interval_ms = 1000, .delay_ms = 100});
    cr_assert(found.tries == 3 && found.taken == 1);
    cr_assert_leq(found.paused_ms, 50 + 50 + 102);
    cr_assert_leq(found.max_ms, SET_MS_MAX + 102);
}
