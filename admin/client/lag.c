#include "admin/client/lag.h"

#include "lib/monitor/pacing.h"

struct admin_lag admin_lag_of(const struct admin_replica_report *leader, uint64_t replica)
{
    for (size_t i = 0; leader != NULL && i < leader->catch_up_count; i++) {
        const struct consensus_member *member = &leader->members.list[i];
        const uint64_t ms = leader->catch_up_ms[i];
        if (member->replica == replica)
            return (struct admin_lag){true, member->voter && ms >= MONITOR_BEHIND_MS, ms};
    }
    return (struct admin_lag){0};
}
