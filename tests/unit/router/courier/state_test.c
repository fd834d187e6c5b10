#include "router/courier/state.h"

#include <criterion/criterion.h>
#include <signal.h>

static struct router_courier courier;
static struct router_group group, other;

Test(courier_state, lists_and_the_window_follow_the_state)
{
    struct router_request request = {.writes = true, .stamped = true, .work = 5000};
    size_t work = 0;
    router_request_enter(&courier, &request, ROUTER_REQUEST_UNROUTED, NULL);
    cr_assert_eq(courier.unrouted.first, &request);
    router_request_enter(&courier, &request, ROUTER_REQUEST_WAITING, &group);
    cr_assert(courier.unrouted.count == 0 && group.waiting.first == &request);
    router_request_count(&request, &work);
    router_request_enter(&courier, &request, ROUTER_REQUEST_SENT, &group);
    cr_assert(group.waiting.count == 0 && group.sent.first == &request);
    cr_assert_eq(work, 5000);
    router_request_enter(&courier, &request, ROUTER_REQUEST_WAITING, &other);
    cr_assert(group.sent.count == 0 && other.waiting.first == &request);
    router_request_enter(&courier, &request, ROUTER_REQUEST_ENDED, &other);
    cr_assert_eq(other.waiting.count, 0);
    cr_assert_eq(work, 0);
}

/* Such a request would pass the earlier one on its key. */
Test(courier_state, a_held_request_cannot_be_sent, .signal = SIGABRT)
{
    struct router_request request = {.state = ROUTER_REQUEST_HELD, .stamped = true};
    router_request_enter(&courier, &request, ROUTER_REQUEST_SENT, &group);
}

Test(courier_state, a_request_cannot_end_twice, .signal = SIGABRT)
{
    struct router_request request = {.state = ROUTER_REQUEST_ENDED};
    router_request_enter(&courier, &request, ROUTER_REQUEST_ENDED, NULL);
}
