/*
 * admin/inspect/stop/check -- asks a cluster whether some nodes and routers may stop, waits until they may, and reserves
 * the stop. For `torc-admin ok-to-stop` and `torc-setup restart`.
 */
#ifndef TORC_ADMIN_INSPECT_STOP_CHECK_H
#define TORC_ADMIN_INSPECT_STOP_CHECK_H

#include "admin/inspect/stop/verdict.h"

enum {
    /* A router finds a restarted node within 5 s, even at a new IP address (lib/net/README.md). */
    ADMIN_STOP_SETTLE_MS = 10000,
    ADMIN_STOP_TIMEOUT_MS = 600000,
    ADMIN_STOP_RESERVED_S = 60,
};

struct admin_stop_manner {
    uint64_t wait_ms; /* 0: asks once. BASE_NEVER: waits without a limit. */
    /* After a yes, other checks count the nodes as stopped, until they restart or ADMIN_STOP_RESERVED_S have
     * passed. It needs the cluster key or the role admin. */
    bool reserves;
};

/*
 * Takes an open view, and refreshes it. While it waits, it prints the reason to standard error. It does not
 * wait after ADMIN_STOP_NEVER.
 */
void admin_stop_check(struct admin_view *view, const struct admin_stop_subject *subject,
                      struct admin_stop_manner manner, struct admin_stop_verdict *ret_verdict);

#endif /* TORC_ADMIN_INSPECT_STOP_CHECK_H */
