/*
 * admin/client/lag -- reads from a leader's status how long its members need to catch up. `status`, `ok-to-stop` and
 * the plans for leaders all take their judgement from here.
 */
#ifndef TORC_ADMIN_CLIENT_LAG_H
#define TORC_ADMIN_CLIENT_LAG_H

#include <stdint.h>

#include "admin/client/reports.h"

struct admin_lag {
    bool is_known;  /* False without a leader, and for a replica that is no member. */
    bool is_behind; /* The replica votes, and needs MONITOR_BEHIND_MS or more. */
    uint64_t catch_up_ms;
};

/* `leader` may be NULL. */
struct admin_lag admin_lag_of(const struct admin_replica_report *leader, uint64_t replica);

#endif /* TORC_ADMIN_CLIENT_LAG_H */
