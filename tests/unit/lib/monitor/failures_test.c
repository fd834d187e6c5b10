#include "lib/monitor/failures.h"

#include <criterion/criterion.h>

static bool is_settled(const void *unsettled, uint32_t group)
{
    return group != *(const uint32_t *)unsettled;
}

/* Shard 1 is unreachable, commands on shard 2 time out, shard 3 is overloaded, and shard 4 is unreachable. */
static enum monitor_failure judge(uint32_t group, uint32_t unsettled)
{
    Torc__Wire__ShardFailures rows[] = {{.group = 1, .unanswered_s = 5},
                                        {.group = 2, .reads = 2, .writes = 2, .overloaded = 2},
                                        {.group = 3, .reads = 2, .writes = 2, .overloaded = 3},
                                        {.group = 4, .unanswered_s = 2, .writes = 9}};
    Torc__Wire__ShardFailures *pointers[] = {&rows[0], &rows[1], &rows[2], &rows[3]};
    const Torc__Wire__RouterReport report = {.failures = pointers, .n_failures = 4};
    return monitor_failure_judge(&report, group - 1,
                                 (struct monitor_leaders){is_settled, &unsettled});
}

Test(monitor_failures, a_missing_leader_explains_its_own_shard_and_all_timeouts)
{
    cr_assert_eq(judge(1, 0 /* unsettled */), MONITOR_FAILURE_UNREACHABLE);
    cr_assert_eq(judge(1, 1 /* unsettled */), MONITOR_FAILURE_NONE);
    cr_assert_eq(judge(2, 1 /* unsettled */), MONITOR_FAILURE_NONE);
    cr_assert_eq(judge(3, 1 /* unsettled */), MONITOR_FAILURE_OVERLOAD);
    cr_assert_eq(judge(4, 1 /* unsettled */), MONITOR_FAILURE_UNREACHABLE);
}

/* Otherwise a shard whose leaders keep changing would look healthy. */
Test(monitor_failures, a_new_leader_that_answers_explains_nothing)
{
    cr_assert_eq(judge(2, 2 /* unsettled */), MONITOR_FAILURE_TIMEOUTS);
}
