#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

/* All clients have incomplete commands. CLIENT NO-EVICT protects the one that has the most. */
Test(memory, past_clients_size_max_the_largest_client_is_closed)
{
    enum { PIECE = 16 * 1024, SIZE_MAX_OF_ALL = 256 * 1024 };
    static char piece[PIECE + 1];
    struct counting counting;
    struct router_config config = small_config();
    config.clients_size_max = SIZE_MAX_OF_ALL;
    struct router *router = router_new(counting_init(&counting), &config, 1);
    uint32_t clients[3];
    bool closed = false;
    memset(piece, 'x', PIECE);
    for (size_t i = 0; i < 3; i++)
        clients[i] = small_open(router);
    small_send(router, clients[0], "CLIENT NO-EVICT ON\r\n");
    for (size_t i = 0; i < 3; i++)
        small_send(router, clients[i], "*2\r\n$4\r\nECHO\r\n$1000000\r\n");
    /* Client 0 sends twice as much as client 1, and client 2 hardly anything. */
    for (size_t i = 0; i < 40 && !closed; i++) {
        small_send(router, clients[0], piece);
        if (i % 2 == 0)
            small_send(router, clients[1], piece);
        if (i == 0)
            small_send(router, clients[2], piece);
        struct router_ready ready;
        router_ready(router, &ready);
        router_check(router);
        for (size_t j = 0; j < ready.action_count; j++) {
            if (ready.actions[j].type == ROUTER_CLOSE) {
                cr_assert_eq(ready.actions[j].connection, clients[1]);
                closed = true;
            } else if (ready.actions[j].type == ROUTER_WRITE) {
                (void)router_connection_written(router, ready.actions[j].connection);
            }
        }
    }
    cr_assert(closed);
    cr_assert_lt(counting.bytes_peak, 4 * SIZE_MAX_OF_ALL);
    router_free(router);
    counting_fini(&counting);
}

Test(memory, memory_stats_counts_incomplete_commands)
{
    struct counting counting;
    struct router_config config = small_config();
    struct router *router = router_new(counting_init(&counting), &config, 1);
    struct router_ready ready;
    static const char head[] = "*6\r\n$15\r\ntotal.allocated\r\n:";
    uint32_t asking, other;
    asking = small_open(router);
    other = small_open(router);
    long long sizes[2];
    for (size_t i = 0; i < 2; i++) {
        small_send(router, asking, "MEMORY STATS\r\n");
        router_ready(router, &ready);
        cr_assert_eq(ready.action_count, 1);
        struct base_bytes reply = ready.actions[0].bytes;
        cr_assert_gt(reply.size, sizeof(head));
        cr_assert_eq(memcmp(reply.data, head, sizeof(head) - 1), 0);
        sizes[i] = strtoll((const char *)reply.data + sizeof(head) - 1, NULL, 10);
        (void)router_connection_written(router, asking);
        small_send(router, other, "SET a 12345678901234567890123456789012345678901234567890");
        router_ready(router, &ready);
    }
    cr_assert_geq(sizes[1], sizes[0] + 50);
    router_free(router);
    counting_fini(&counting);
}
