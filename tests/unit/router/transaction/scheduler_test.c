#include "router/transaction/scheduler.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

/* Each client sends its commands in the same turn. Returns the number of batches that begin. No node
 * answers, so none of them ends. */
static uint64_t batches_of(const char *first, const char *second, const char *third)
{
    struct counting counting;
    struct router_config config = small_config();
    struct router *router = router_new(counting_init(&counting), &config, 1);
    bool closed = false;
    small_send(router, small_open(router), first);
    small_send(router, small_open(router), second);
    small_send(router, small_open(router), third);
    cr_assert_eq(small_end_turn(router, &closed), 0);
    uint64_t batches = router->stats.batches;
    router_free(router);
    counting_fini(&counting);
    return batches;
}

Test(scheduler, transactions_on_common_keys_share_a_batch)
{
    cr_assert_eq(batches_of("RENAME a b\r\n", "RENAME c d\r\n", "RENAME e f\r\n"), 3);
    cr_assert_eq(batches_of("RENAME a b\r\n", "RENAME b c\r\n", "RENAME e f\r\n"), 2);
}

Test(scheduler, a_transaction_merges_the_batches_that_have_its_keys)
{
    cr_assert_eq(batches_of("RENAME a b\r\n", "RENAME c d\r\n", "RENAME b c\r\n"), 1);
}

Test(scheduler, a_pipeline_shares_a_batch)
{
    cr_assert_eq(batches_of("RENAME a b\r\nRENAME c d\r\n", "RENAME e f\r\n", "RENAME g h\r\n"), 3);
}
