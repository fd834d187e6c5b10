/*
 * admin/inspect/status/rebuilds -- adds up the snapshots that nodes receive, and estimates when they end.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_REBUILDS_H
#define TORC_ADMIN_INSPECT_STATUS_REBUILDS_H

#include "lib/base/counters.h"
#include "lib/wire/torc.pb-c.h"

/* clang-format off */
#define ADMIN_REBUILDS_COUNTERS(X)                                                                 \
    X(count, "rebuilds", GAUGE, "replicas", "Replicas that receive a snapshot, or wait for one.")  \
    X(left_ms, "rebuilds_left_ms", GAUGE, "ms", "An estimate of when they end. 0: not known.")
/* clang-format on */

struct admin_rebuilds {
    ADMIN_REBUILDS_COUNTERS(BASE_COUNTER_FIELD)
    uint64_t bytes, bytes_per_second;
    uint64_t missing_bytes; /* The room that snapshots wait for. */
    uint64_t stalled_ms;    /* A snapshot has not advanced for so long. 0: all advance. */
};

/* Adds those of a node. NULL is a no-op. */
void admin_rebuilds_add(struct admin_rebuilds *rebuilds, const Torc__Wire__StatusReply *reply);

enum { ADMIN_REBUILDS_TEXT_SIZE = 160 };
/* Writes "copying 3 replicas at 40 MiB/s, about 20 s left", or "" if there are none. Returns `text`. */
const char *admin_rebuilds_text(const struct admin_rebuilds *rebuilds,
                                char text[ADMIN_REBUILDS_TEXT_SIZE]);

#endif /* TORC_ADMIN_INSPECT_STATUS_REBUILDS_H */
