#include "lib/monitor/driver/pacing_log.h"

#include <criterion/criterion.h>
#include <time.h>

#include "tests/lib/logged.h"

Test(pacing_log, waves_get_one_line_per_minute_and_one_at_their_end)
{
    struct monitor_pacing_log log = {.compaction_bytes = 7, .compaction_bytes_max = 9};
    struct monitor_pacing_facts facts = {.held_by = {.limit = MONITOR_LIMIT_COMPACTIONS}};
    logged_begin();
    for (uint64_t second = 0; second < 300; second++) {
        facts.now_ms += 1000;
        facts.logged_bytes += 5000;
        facts.held_ms += second < 150 && second % 10 < 6 ? 900 : 0;
        monitor_pacing_log_look(&log, "node=1", &facts);
    }
    LOGGED_EXPECT(1, "level=warn event=pacing node=1 limit=compactions for_s=5 bytes_per_s=5000 ");
    LOGGED_EXPECT(3, "event=pacing ");
    LOGGED_EXPECT(3, "event=state_behind node=1 compaction_bytes=7 bytes_max=9 ");
    LOGGED_EXPECT(1, "event=pacing_ended node=1 after_s=155");
    LOGGED_EXPECT(7, "event=");
    monitor_pacing_log_fini(&log);
}

Test(pacing_log, a_thread_that_computes_is_busy)
{
    uint64_t before_ms = monitor_thread_times().ran_ms;
    struct timespec began, now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &began);
    do
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    while ((now.tv_sec - began.tv_sec) * 1000000000 + now.tv_nsec - began.tv_nsec < 20000000);
    cr_assert_geq(monitor_thread_times().ran_ms, before_ms + 20);
}
