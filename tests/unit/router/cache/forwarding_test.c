/* Client 0 of router 0 redirects to client 1 of router 1. */
#include "router/cache/forwarding.h"

#include <criterion/criterion.h>

#include "tests/unit/router/with_relays.h"

#define INVALIDATION "*3|$7|message|$20|__redis__:invalidate|"
#define KEY          INVALIDATION "*1|$1|k|"
#define ALL          INVALIDATION "$-1|"

static void begin(void)
{
    with_relays_begin();
    with_relays_expect(1, "SUBSCRIBE a", "*3|$9|subscribe|$1|a|:1|");
    with_relays_expect(0, "CLIENT TRACKING ON REDIRECT 20000000000009",
                       "-ERR The client ID you want redirect to does not exist|");
    with_relays_expect(0, "CLIENT TRACKING ON REDIRECT 20000000000001", "+OK|");
}

TestSuite(forwarding, .init = begin, .fini = with_relays_end);

static bool key_changes(void)
{
    const struct base_bytes words = base_bytes_of("\1\0\0\0k", 5);
    bool is_sent = router_forwarding_send(with_relays.routers[0], 20000000000001, &words);
    with_relays_expect(3, "PING", "+PONG|");
    with_relays_run(10);
    return is_sent;
}

/* Neither a quiet time nor the end of tracking makes the client forget everything. */
Test(forwarding, only_keys_are_told_while_nothing_fails)
{
    with_relays_run(5000);
    cr_assert(key_changes());
    with_relays_expect(0, "CLIENT TRACKING OFF", "+OK|");
    with_relays_run(1000);
    size_t delivered = with_relays.delivered[1];
    with_relays_run(5000);
    cr_assert_str_eq(with_relays_take(1), KEY);
    cr_assert_eq(with_relays.delivered[1], delivered);
}

Test(forwarding, a_lost_invalidation_is_noticed)
{
    with_relays.loses_batches = true;
    cr_assert(key_changes());
    with_relays.loses_batches = false;
    with_relays_run(500);
    cr_assert(key_changes());
    cr_assert_str_eq(with_relays_take(1), ALL KEY);
}

/* The client keeps reading through the other router meanwhile. A subscriber would lose its connection. */
Test(forwarding, a_router_that_is_cut_off_says_so_every_two_seconds)
{
    with_relays_expect(1, "UNSUBSCRIBE", "*3|$11|unsubscribe|$1|a|:0|");
    with_relays_send(1, "HELLO 3");
    (void)with_relays_await(1);
    with_relays.is_cut_off[1] = true;
    for (int i = 0; i < 10; i++) {
        with_relays_run(2000);
        cr_assert(strstr(with_relays_take(1), ">2|$10|invalidate|_|"));
    }
    cr_assert_not(key_changes());
    with_relays.is_cut_off[1] = false;
    with_relays_run(2000);
    (void)with_relays_take(1);
    cr_assert(key_changes());
    cr_assert_str_eq(with_relays_take(1), ">2|$10|invalidate|*1|$1|k|");
}

Test(forwarding, a_dead_sender_is_forgotten)
{
    with_relays.is_cut_off[0] = true;
    with_relays_run(12000);
    cr_assert(strstr(with_relays_take(1), ALL));
    with_relays_run(5000);
    cr_assert_str_empty(with_relays_take(1));
}

Test(forwarding, a_closed_receiver_breaks_the_redirection)
{
    with_relays_expect(1, "QUIT", "+OK|");
    with_relays_run(1000);
    cr_assert_not(key_changes());
}
