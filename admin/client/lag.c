#include "admin/client/lag.h"

#include "lib/monitor/pacing.h"

struct admin_lag admin_lag_of(const Torc__Wire__ReplicaStatus *leader, uint64_t replica)
{
    for (size_t i = 0; leader != NULL && i < leader->n_members && i < leader->n_catch_up_ms; i++) {
        uint64_t ms = leader->catch_up_ms[i];
        if (leader->members[i]->id == replica)
            return (struct admin_lag){.is_known = true,
                                      .is_behind =
                                          leader->members[i]->voter && ms >= MONITOR_BEHIND_MS,
                                      .catch_up_ms = ms};
    }
    return (struct admin_lag){0};
}
