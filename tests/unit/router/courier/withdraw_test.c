#include "router/connection/connection.h"
#include "tests/lib/forget_leader.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(withdraw, name, with_shard_begin, with_shard_end)

/* The commands go to a leader that dies with them. Their client leaves before the next leader is found. */
static void send_to_dying_leader(const char *lines)
{
    with_shard_expect(0, "RPUSH l a b|", ":2|");
    with_shard_expect(1, "GET k|GET k|GET k|GET k|", "..."); /* Now it may pipeline. */
    with_shard_send(1, lines);
    router_ready(with_shard.router, &(struct router_ready){0});
    with_shard.holds_answers = true;
    for (uint32_t i = 0; i < router_courier_peer_count(with_shard.router->courier); i++)
        forget_leader(router_courier(with_shard.router), i);
    with_shard_wait(300);
    router_connection_ended(with_shard.router, 1);
    with_shard.holds_answers = false;
    for (int i = 0; i < 20; i++)
        with_shard_wait(50);
}

TEST(a_pop_in_doubt_is_not_sent_again)
{
    send_to_dying_leader("LPOP l|");
    with_shard_expect(1, "", "-UNKNOWN ...");
    with_shard_expect(0, "LLEN l|", ":2|");
}

/* The first copy may still run, so the request cannot change. */
TEST(a_pop_in_doubt_is_sent_again_with_a_wanted_write)
{
    send_to_dying_leader("LPOP l|RPUSH l c|");
    with_shard_expect(1, "", "$1|a|:2|");
}
