#include "router/courier/overdue.h"

#include <criterion/criterion.h>

enum { SENT_MS = 1000, RESEND_MS = 500, BULKY_SIZE = 16 << 10 };

/* Returns how long a request waits, if the leader has reported this delay a second after it was sent. */
static uint64_t wait_ms(size_t size, uint32_t delay_ms, uint64_t timeout_ms)
{
    const struct router_group group = {.delay = {SENT_MS + 1000, delay_ms},
                                       .resend_us = RESEND_MS * UINT64_C(1000)};
    const struct router_request request = {.bytes.size = size,
                                           .sent_at_us = SENT_MS * UINT64_C(1000),
                                           .deadline_us = (SENT_MS + timeout_ms) * 1000};
    return router_overdue_at_us(&group, &request) / 1000 - SENT_MS;
}

/* A bulky request may pass the queues of a whole transaction. If it is lost, its repeat still comes in time. */
Test(overdue, a_bulky_request_waits_for_half_of_its_time)
{
    cr_assert_eq(wait_ms(BULKY_SIZE - 1, 200, 5000), RESEND_MS + 600);
    cr_assert_eq(wait_ms(BULKY_SIZE, 0, 5000), RESEND_MS);
    cr_assert_eq(wait_ms(BULKY_SIZE, 200, 5000), RESEND_MS + 2500);
    cr_assert_eq(wait_ms(BULKY_SIZE, 200, 60000), RESEND_MS + BASE_DELAY_MS_MAX);
}
