#include "shard/node/state_facts.h"

#include <criterion/criterion.h>

#include "tests/lib/trio_map.h"

/* Each fact of the store becomes its own counter. */
Test(shard_state_facts, facts_become_counters)
{
    struct trio *trio = trio_new(1 /* groups */);
    struct shard_node *node = trio_node(trio, 1);
    shard_node_state_facts(
        node, 1, (struct store_filter_stats){.absent = 2, .overflows = 3, .used_percent = 4});
    const struct shard_node_counters *counters = shard_node_counters(node);
    cr_assert(counters->state_gets == 1 && counters->filter_absent == 2);
    cr_assert(counters->filter_overflows == 3 && counters->filter_used_percent == 4);
    shard_node_store_facts(node, &(struct store_intake_facts){.are_calls_unseen = true},
                           trio_now_ms(trio));
    cr_assert_eq(counters->state_calls_unseen, 1);
    trio_free(trio);
}
