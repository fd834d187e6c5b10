/*
 * admin/inspect/status/rebuilds -- adds up the replicas that nodes rebuild, and estimates when they end.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_REBUILDS_H
#define TORC_ADMIN_INSPECT_STATUS_REBUILDS_H

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"
#include "lib/base/counters.h"
#include "admin/client/reports.h"

/* clang-format off */
#define ADMIN_REBUILDS_COUNTERS(X)                                                                 \
    X(count, "rebuilds", GAUGE, "replicas",                                                        \
      "Replicas that receive a snapshot, wait for one, or catch up after one.")                    \
    X(left_ms, "rebuilds_left_ms", GAUGE, "ms", "An estimate of when they end. 0: not known.")
/* clang-format on */

struct admin_rebuilds {
    ADMIN_REBUILDS_COUNTERS(BASE_COUNTER_FIELD)
    uint64_t bytes, bytes_per_second;
    uint64_t missing_bytes; /* The room that snapshots wait for. */
    uint64_t stalled_ms;    /* A snapshot has not advanced for so long. 0: all advance. */
    uint64_t catching_up;   /* So many of `count` have their snapshot, */
    uint64_t behind_bytes;  /* and lack entries of this size. */
    uint32_t copies,
        copies_group; /* The most snapshots that one rebuild has begun, and its shard. */
};

/* Adds those of a node. NULL is a no-op. */
void admin_rebuilds_add(struct admin_rebuilds *rebuilds, const struct admin_node_report *report);

/* Returns "copying 3 replicas at 40 MiB/s, about 20 s left", or "" if there are none. */
struct admin_text admin_rebuilds_text(const struct admin_rebuilds *rebuilds);

/* Adds a note if shards are so large that their rebuilds take long. */
void admin_rebuilds_note_large(const struct admin_status *status, struct admin_health *health);

#endif /* TORC_ADMIN_INSPECT_STATUS_REBUILDS_H */
