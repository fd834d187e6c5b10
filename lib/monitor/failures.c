#include "lib/monitor/failures.h"

#include "lib/base/assert.h"

enum monitor_failure monitor_failure_kind(const Torc__Wire__ShardFailures *failures)
{
    uint64_t count = (uint64_t)failures->reads + failures->writes;
    if (failures->unanswered_s > 0)
        return MONITOR_FAILURE_UNREACHABLE;
    return failures->overloaded > count / 2 ? MONITOR_FAILURE_OVERLOAD : MONITOR_FAILURE_TIMEOUTS;
}

static bool awaits_leader(const Torc__Wire__ShardFailures *failures, struct monitor_leaders leaders)
{
    return failures->unanswered_s > 0 && !leaders.is_settled(leaders.context, failures->group);
}

enum monitor_failure monitor_failure_judge(const Torc__Wire__RouterReport *report, size_t index,
                                           struct monitor_leaders leaders)
{
    TORC_ASSERT(index < report->n_failures);
    enum monitor_failure kind = monitor_failure_kind(report->failures[index]);
    /* Transactions that need a shard without a leader time out on the other shards too. */
    for (size_t i = 0; i < report->n_failures; i++) {
        if ((i == index || kind == MONITOR_FAILURE_TIMEOUTS) &&
            awaits_leader(report->failures[i], leaders))
            return MONITOR_FAILURE_NONE;
    }
    return kind;
}
