#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

/* Each script makes a value of 3 MiB and then waits for a node. No node answers. */
Test(pool, workspaces_together_are_bounded_and_each_client_gets_an_error)
{
    enum { CLIENTS = 100, POOL_SIZE = 16 << 20 };
    struct counting counting;
    struct router_config config = small_config();
    config.clients_max = CLIENTS;
    config.courier.inflight_max = 4 * CLIENTS;
    config.clients_size_max = 4 * POOL_SIZE;
    config.transaction_size_max = POOL_SIZE;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    size_t errors = 0, for_memory = 0;
    for (size_t i = 0; i < CLIENTS; i++)
        small_send(router, small_open(router),
                   "EVAL \"redis.call('SET', 'a', '') redis.call('SETRANGE', 'a', 3145728, 'x') "
                   "return redis.call('GET', 'b')\" 0\r\n");
    for (uint64_t now_us = 1; now_us < 5000000 && errors < CLIENTS; now_us += 1000) {
        struct router_ready ready;
        router_turn(router, now_us, now_us);
        router_ready(router, &ready);
        router_check(router);
        for (size_t i = 0; i < ready.action_count; i++) {
            struct base_bytes reply = ready.actions[i].bytes;
            cr_assert_neq(ready.actions[i].type, ROUTER_CLOSE);
            if (ready.actions[i].type != ROUTER_WRITE)
                continue;
            errors += memmem(reply.data, reply.size, "-TIMEOUT nothing was done", 25) != NULL;
            for_memory += memmem(reply.data, reply.size, "transaction_size_max", 20) != NULL;
            (void)router_connection_written(router, ready.actions[i].connection);
        }
    }
    cr_assert_eq(errors, CLIENTS);
    cr_assert_gt(for_memory, CLIENTS / 2);
    cr_assert_lt(counting.bytes_peak, 3 * POOL_SIZE);
    router_free(router);
}
