/* The setting `timeout`, on simulated time. */
#include "router/router.h"

#include <criterion/criterion.h>

#include "lib/base/deadline.h"
#include "tests/unit/router/small_router.h"

static struct counting counting;
static struct router *router;
static uint32_t client;
static uint64_t now_us;
static bool closed;
static bool reads;     /* The client's socket takes every write at once. */
static size_t unread;  /* Else: what the driver reports, */
static size_t reading; /* and by how much that shrinks with each report. */

static void begin(void)
{
    struct router_config config = small_config();
    config.idle_timeout_s = 3;
    config.courier.request_timeout_ms = 20000;
    now_us = 1;
    reads = true;
    router = router_new(counting_init(&counting), &config, now_us);
    client = small_open(router);
}

static void end(void)
{
    router_free(router);
    counting_fini(&counting);
}

TestSuite(router_idle, .init = begin, .fini = end);

/* Takes turns for so long, only at the times that the router asks for. Returns `closed`. */
static bool closes_within(uint64_t ms)
{
    for (uint64_t until_us = now_us + ms * 1000; !closed && now_us < until_us;) {
        struct router_ready ready;
        bool again = false;
        router_ready(router, &ready);
        router_check(router);
        for (size_t i = 0; i < ready.action_count; i++) {
            closed |= ready.actions[i].type == ROUTER_CLOSE;
            if (ready.actions[i].type == ROUTER_WRITE && reads)
                again |= router_connection_written(router, client);
        }
        for (size_t i = 0; i < ready.slow_reader_count; i++)
            again |= router_connection_unread(router, client, unread -= reading);
        if (!again)
            now_us = ready.wake_at_us < until_us ? ready.wake_at_us : until_us;
        router_turn(router, now_us, 1);
    }
    return closed;
}

Test(router_idle, a_silent_client_is_closed_within_a_second_after_the_timeout)
{
    for (int i = 0; i < 5; i++) {
        small_send(router, client, "P");
        cr_assert_not(closes_within(2999));
    }
    cr_assert(closes_within(1100));
}

Test(router_idle, config_set_changes_the_timeout)
{
    small_send(router, client, "CONFIG SET timeout 0\r\n");
    cr_assert_not(closes_within(60000));
    small_send(router, client, "CONFIG SET timeout 10\r\nMULTI\r\n");
    cr_assert_not(closes_within(9999));
    cr_assert(closes_within(1100));
}

/* No node answers, so the GET ends after 20 s. */
Test(router_idle, a_client_that_waits_for_a_command_stays)
{
    small_send(router, client, "GET a\r\n");
    cr_assert_not(closes_within(22000));
    cr_assert(closes_within(3000));
}

Test(router_idle, a_paused_client_stays)
{
    small_send(router, client, "CLIENT PAUSE 20000\r\nPING\r\n");
    cr_assert_not(closes_within(22000));
    cr_assert(closes_within(3000));
}

Test(router_idle, a_slow_reader_stays_until_it_stops)
{
    reads = false;
    unread = 1000;
    reading = 1;
    small_send(router, client, "PING\r\n");
    cr_assert_not(closes_within(60000));
    reading = 0;
    cr_assert(closes_within(4100));
}
