/*
 * admin/client/patience -- decides how long a command that writes in bulk repeats its requests.
 *
 * libtorc sends only as much as a shard can take, and gives up requests that have waited too long. So on a paced
 * cluster, timeouts are no sign of a fault. A command gives up only if the cluster has acknowledged nothing for a
 * minute, and pacing does not explain that.
 */
#ifndef TORC_ADMIN_CLIENT_PATIENCE_H
#define TORC_ADMIN_CLIENT_PATIENCE_H

#include <stdint.h>

#include "admin/client/status.h"

enum {
    ADMIN_PATIENCE_MS = 60000,
    ADMIN_PATIENCE_PAUSE_MS = 200, /* Before a request is repeated. A refusal may come at once. */
    /* Shards keep a request's results until its deadline, so the first try has a short timeout. */
    ADMIN_PATIENCE_TIMEOUT_MS_MIN = 10000,
    ADMIN_PATIENCE_TIMEOUT_MS_MAX = 50000,
};

struct admin_patience {
    const struct admin_target *target; /* Borrowed. */
    uint64_t since_ms; /* The caller sets it when a wait begins, and at each acknowledgement. */
};

/* Whether the command should continue. Once a minute this asks the nodes, and then prints why the command waits. */
bool admin_patience_lasts(struct admin_patience *patience, uint64_t now_ms);
/* Whether every shard has a leader, and a node paces its clients. */
bool admin_patience_is_explained(const struct admin_status *status);
/* The timeout of a request after so many failed tries. It grows, since a slow disk may need long for one value. */
uint32_t admin_patience_timeout_ms(uint32_t failures);

#endif /* TORC_ADMIN_CLIENT_PATIENCE_H */
