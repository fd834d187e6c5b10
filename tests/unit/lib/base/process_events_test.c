#include "lib/base/process_events.h"

#include <criterion/criterion.h>

#include "tests/lib/logged.h"

static struct base_process_events events = {.name = "node=1"};

Test(process_events, a_stall_is_logged_and_skips_one_look)
{
    logged_begin();
    cr_assert(base_process_events_look(&events, 50000));
    cr_assert(base_process_events_look(&events, 52900));
    cr_assert_not(base_process_events_look(&events, 60000));
    cr_assert(base_process_events_look(&events, 61000));
    LOGGED_EXPECT(1, "event=");
    LOGGED_EXPECT(1, "event=process_stalled node=1 for_s=7 ");
}

Test(process_events, refused_messages_are_summed_by_reason)
{
    logged_begin();
    for (uint64_t second = 1; second <= 65; second++) {
        base_process_events_refused(&events, TORC_FOREIGN, 7);
        base_process_events_refused(&events, TORC_STALE, 2);
        (void)base_process_events_look(&events, second * 1000);
    }
    LOGGED_EXPECT(2, "event=");
    LOGGED_EXPECT(1, "event=messages_refused node=1 reason=foreign count=5 last_from=7 ");
    LOGGED_EXPECT(1, "reason=foreign count=60 ");
}

Test(process_events, a_new_node_that_is_refused_for_a_moment_is_not_logged)
{
    logged_begin();
    for (uint64_t second = 1; second <= 100; second++) {
        if (second % 20 < 2)
            base_process_events_refused(&events, TORC_FOREIGN, 4);
        (void)base_process_events_look(&events, second * 1000);
    }
    LOGGED_EXPECT(0, "event=");
}
