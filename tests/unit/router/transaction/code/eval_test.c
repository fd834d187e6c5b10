#include <criterion/criterion.h>

#include "tests/unit/router/small_router.h"

/* No node answers, so each script that reads a key waits until its deadline. */
Test(eval, scripts_that_wait_long_leave_their_places_to_others)
{
    enum { WAITERS = 1024 };
    struct counting counting;
    struct router_config config = small_config();
    config.clients_max = WAITERS + 1;
    config.courier.inflight_max = 4 * WAITERS;
    config.clients_size_max = 64 << 20;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    bool closed = false;
    for (size_t i = 0; i < WAITERS; i++)
        small_send(router, small_open(router), "EVAL \"return redis.call('GET', 'k')\" 0\r\n");
    cr_assert_eq(small_end_turn(router, &closed), 0);
    router_turn(router, 200000, 200000);
    small_send(router, small_open(router), "EVAL \"return 1\" 0\r\n");
    cr_assert_eq(small_end_turn(router, &closed), sizeof(":1\r\n") - 1);
    cr_assert(!closed);
    router_free(router);
}
