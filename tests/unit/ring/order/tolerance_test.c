#include "ring/order/tolerance.h"

#include <criterion/criterion.h>

/* Each of two shards has 10,000 reads per minute, whose root is 100. */
Test(order_tolerance, a_quarter_of_the_time_doubles_the_noise_of_a_load)
{
    const struct ring_balance_vnode vnodes[] = {{.amount = 15000}, {.amount = 5000}};
    struct ring_balance_request request = {
        .by_load = true, .vnodes = vnodes, .vnode_count = 2, .shard_count = 2};
    order_tolerance_of_vnodes(&request, 60000 - 1);
    cr_assert_eq(request.noise, 600 + 4 * 100);
    order_tolerance_of_vnodes(&request, 15000 - 1);
    cr_assert_eq(request.noise, 600 + 4 * 200);
}
