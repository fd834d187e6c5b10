#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "router/connection/connection.h"
#include "tests/unit/router/small_router.h"

/* There is room for two commands only. */
Test(admission, every_connection_gets_room_in_turn)
{
    struct counting counting;
    struct router_config config = small_config();
    config.pipeline_order = ROUTER_ORDER_KEYS; /* The test counts single operations. */
    config.courier.inflight_max = 2;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    uint32_t clients[4];
    bool closed = false;
    size_t replies = 0;
    for (size_t i = 0; i < 4; i++) {
        clients[i] = small_open(router);
        small_send(router, clients[i], "GET a\r\nGET b\r\nGET c\r\n");
    }
    /* No node answers, so every deadline makes room for two more. */
    for (uint64_t round = 1; round <= 10; round++) {
        small_end_turn(router, &closed);
        router_turn(router, round * 1000000 + 1, 1);
        replies += small_end_turn(router, &closed) > 0;
    }
    cr_assert_not(closed);
    cr_assert_eq(router_courier_counters(router_courier(router))->nothing_done, 12);
    cr_assert_geq(replies, 6);
    router_free(router);
    counting_fini(&counting);
}

static size_t inflight_at(struct router *router, uint64_t time_us)
{
    bool closed = false;
    router_turn(router, time_us, 1);
    (void)small_end_turn(router, &closed);
    cr_assert_not(closed);
    return router_courier_inflight(router_courier(router));
}

/* Smaller commands of other clients wait behind a command that needs much room. */
Test(admission, a_command_that_needs_much_room_gets_it)
{
    enum { SIZE = 900 };
    struct counting counting;
    struct router_config config = small_config();
    char large[SIZE + 16];
    config.pipeline_order = ROUTER_ORDER_KEYS; /* The test counts single operations. */
    config.courier.inflight_size_max =
        SIZE + 2 * (WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE) - 1;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    uint32_t clients[3];
    for (size_t i = 0; i < 3; i++)
        clients[i] = small_open(router);
    snprintf(large, sizeof(large), "SET a %0*d\r\n", SIZE - 1, 0);
    small_send(router, clients[0], "GET a\r\nGET b\r\n");
    cr_assert_eq(inflight_at(router, 500000), 2);
    small_send(router, clients[1], "GET a\r\nGET b\r\nGET c\r\n");
    small_send(router, clients[2], large);
    cr_assert_eq(inflight_at(router, 600000), 5);
    small_send(router, clients[0], "GET e\r\nGET f\r\n");
    /* The first deadlines have passed, and there is not enough room yet. */
    cr_assert_eq(inflight_at(router, 1200000), 3);
    cr_assert_eq(inflight_at(router, 1700000), 1); /* The command has begun, */
    cr_assert_eq(inflight_at(router, 2800000), 2); /* and then those behind it. */
    router_free(router);
    counting_fini(&counting);
}

/* So other clients do not wait for all large commands. The next turn comes at once. */
Test(admission, one_large_command_begins_in_a_turn)
{
    enum { CLIENTS = 3, SIZE = 300000 };
    static char command[SIZE + 64];
    struct counting counting;
    struct router_config config = small_config();
    config.courier.inflight_size_max = 4 << 20;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    struct router_ready ready;
    uint32_t client;
    int head = snprintf(command, sizeof(command), "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$%d\r\n", SIZE);
    memset(command + head, 'v', SIZE);
    snprintf(command + head + SIZE, 3, "\r\n");
    for (size_t i = 0; i < CLIENTS; i++) {
        client = small_open(router);
        small_send(router, client, command);
    }
    for (size_t begun = 1; begun <= CLIENTS; begun++) {
        router_ready(router, &ready);
        router_check(router);
        cr_assert_eq(router_courier_inflight(router_courier(router)), begun);
        cr_assert_eq(ready.wake_at_us == 1, begun < CLIENTS);
        router_turn(router, 1, 1);
    }
    router_free(router);
    counting_fini(&counting);
}

/* The values may be large, so fewer commands are under way than client_inflight_max allows.
 * tests/cluster/router/limits:large_test has real large values. */
Test(admission, reads_are_limited_by_the_size_of_their_replies)
{
    struct counting counting;
    struct router_config config = small_config();
    config.pipeline_order = ROUTER_ORDER_KEYS; /* The test counts single operations. */
    config.courier.inflight_max = config.client_inflight_max = 64;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    uint32_t client;
    client = small_open(router);
    for (char key[] = "GET a\r\n"; key[4] < 'z'; key[4]++)
        small_send(router, client, key);
    cr_assert_eq(inflight_at(router, 2), 16);
    router_free(router);
    counting_fini(&counting);
}

Test(admission, pipelined_commands_take_room_before_the_courier_has_them)
{
    struct counting counting;
    struct router_config config = small_config();
    config.courier.inflight_max = 5;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    bool closed = false;
    for (size_t i = 0; i < 4; i++)
        small_send(router, small_open(router), "GET a\r\nGET b\r\nGET c\r\n");
    small_end_turn(router, &closed);
    cr_assert_eq(router->stats.commands, 5);
    for (uint64_t round = 1; round <= 20; round++) {
        router_turn(router, round * 1000000 + 1, 1);
        small_end_turn(router, &closed);
    }
    cr_assert_eq(router->stats.errors_timeout, 12);
    cr_assert_eq(router->pipelined_count + router->pipelined_size, 0);
    router_free(router);
    counting_fini(&counting);
}
