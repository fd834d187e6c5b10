#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

static void begin(void)
{
    two_begin();
    two_make_hot();
}

TestSuite(router_returns, .init = begin, .fini = two_end);

Test(router_returns, the_clients_of_both_routers_share_each_batch)
{
    uint64_t batches = two_home->router->stats.batches;
    uint64_t count = two_load(TWO_CLIENTS, TWO_INCR, 500 /* ms */);
    batches = two_home->router->stats.batches - batches;
    cr_assert_gt(count, batches * (2 * TWO_CLIENTS - 2), "%d in %d", (int)count, (int)batches);
}

Test(router_returns, an_origin_that_does_not_return_holds_up_one_batch_briefly)
{
    for (uint32_t i = 0; i < TWO_CLIENTS; i++)
        two_send(two_origin, i, TWO_INCR);
    while (two_home->router->stats.guests < TWO_CLIENTS)
        two_run(1);
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_ask(two_home, 0, TWO_INCR), ":9\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + 15);
}
