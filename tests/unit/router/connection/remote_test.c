#include "router/connection/remote.h"

#include <criterion/criterion.h>

#include "tests/unit/router/with_relays.h"

static void begin(void)
{
    with_relays_begin();
    with_relays_run(100);
}

TestSuite(remote, .init = begin, .fini = with_relays_end);

/* The ids of a router pass the end of its first block. */
Test(remote, further_blocks_are_known_in_time)
{
    with_relays.routers[1]->connection_last_id += 100000000;
    with_relays_expect(1, "PING", "+PONG|");
    with_relays_run(10);
    uint64_t next_id = with_relays.routers[1]->connection_last_id + 1;
    cr_assert_eq(router_remote_owners(with_relays.routers[0], next_id + 1000000), 1);
    cr_assert_eq(router_remote_owners(with_relays.routers[1], next_id), 0);
}

/* A cut or unknown message has no effect. */
Test(remote, malformed_messages_are_dropped)
{
    struct router *router = with_relays.routers[0];
    const struct router_remote messages[] = {
        {.type = ROUTER_REMOTE_TYPES},
        {.type = ROUTER_REMOTE_COMMAND, .words = base_bytes_of("\5\0\0\0four", 8)},
        {.type = ROUTER_REMOTE_COMMAND, .words = base_bytes_of("\4\0\0\0kill", 8)},
        {.type = ROUTER_REMOTE_COMMAND,
         .words = base_bytes_of("\0\0\0\0\4\0\0\0kill\2\0\0\0db\1\0\0\0000", 23)},
        {.type = ROUTER_REMOTE_ANSWER},
        {.type = ROUTER_REMOTE_GONE},
    };
    for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++) {
        struct router_remote message = messages[i];
        message.to = with_relays.routers[1]->first_id;
        router_remote_send(router, message);
    }
    with_relays_expect(0, "PING", "+PONG|");
    with_relays_run(10);
    cr_assert_gt(with_relays.delivered[1], 0);
    with_relays_expect(1, "PING", "+PONG|");
}
