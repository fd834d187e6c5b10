/* A node bounds what it sends to a peer whose loop may hang. */
#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { VALUE_SIZE = 60000, VALUES = 700, UNANSWERED_SIZE_MAX = 33 << 20 };

static uint64_t applied_on(struct trio *trio, uint32_t node)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, node), 1, &info));
    return info.applied;
}

Test(node_send, a_peer_that_answers_nothing_gets_a_bounded_amount_and_catches_up_later)
{
    static const uint8_t value[VALUE_SIZE];
    const struct wire_op op = {.type = WIRE_OP_PUT,
                               .key = base_bytes_text("k"),
                               .value = base_bytes_of(value, VALUE_SIZE)};
    struct trio *trio = trio_new(1);
    trio_check_rarely(trio);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    trio_txn_lead(trio, 1, 1);
    uint64_t before = applied_on(trio, 3);
    trio_cut(trio, 3, 1, true);
    for (uint64_t number = 1; number <= VALUES; number++)
        trio_txn_ask(trio, number, &op, 1, "k");
    cr_assert_leq((applied_on(trio, 3) - before) * VALUE_SIZE, UNANSWERED_SIZE_MAX);
    cr_assert_gt(trio_node(trio, 1)->core.counters.dropped_unanswered, 0);
    trio_cut(trio, 3, 1, false);
    trio_run(trio, 5000);
    cr_assert_eq(applied_on(trio, 3), applied_on(trio, 1));
    trio_free(trio);
}
