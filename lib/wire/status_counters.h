/*
 * lib/wire/status_counters -- the counters that have fields of their own in the messages of STATUS.
 * lib/base/counters.h describes the rows; here `field` is a field of the message. `torc-admin status
 * --json`, its --help and the manual are made from these lists.
 *
 * The lists are closed, and remain because released tools read these fields. A new counter of a node
 * needs no field: it travels by its name in StatusReply.counters (shard/node/core/counters.h).
 */
#ifndef TORC_LIB_WIRE_STATUS_COUNTERS_H
#define TORC_LIB_WIRE_STATUS_COUNTERS_H

/* clang-format off */

/* Fields of StatusReply that a node also sends by name. */
#define WIRE_NODE_LISTED_COUNTERS(X)                                                               \
    X(log_bytes, "log_bytes", GAUGE, "bytes", "Size of the log.")                                  \
    X(log_batches, "log_batches", TOTAL, "batches", "Batches that were written to the log.")       \
    X(log_syncs, "log_syncs", TOTAL, "syncs", "Syncs of the log.")                                 \
    X(uptime_ms, "uptime_ms", TOTAL, "ms", "Time since the node started.")                         \
    X(disk_free_bytes, "disk_free_bytes", GAUGE, "bytes",                                          \
      "Free on the data directory's disk, less what is about to be written.")                      \
    X(disk_needed_bytes, "disk_needed_bytes", GAUGE, "bytes",                                      \
      "With less free space the disk counts as full. 0: this is not checked.")                     \
    X(scrub_left_bytes, "scrub_left_bytes", GAUGE, "bytes",                                        \
      "Bytes of the state's files that the background pass has yet to read.")

/* Fields of StatusReply that --json shows. */
#define WIRE_NODE_COUNTERS(X)                                                                      \
    WIRE_NODE_LISTED_COUNTERS(X)                                                                   \
    X(disk_ms, "disk_ms", GAUGE, "ms", "How long the log takes to sync.")                          \
    X(link_ms, "link_ms", GAUGE, "ms", "How long a round trip to the nearest other nodes takes.")  \
    X(clock_ahead_ms, "clock_ahead_ms", GAUGE, "ms",                                               \
      "The node's clock minus the nodes' common time. It may be negative.")

/* Fields of StatusReply from which tools only draw conclusions. */
#define WIRE_NODE_UNNAMED_COUNTERS(X)                                                              \
    X(processors, NULL, GAUGE, "CPUs", "CPUs that the node can use. 0: unknown.")                  \
    X(processors_busy_percent, NULL, GAUGE, "percent", "How busy they were in the last seconds.")  \
    X(requesters, NULL, GAUGE, "requesters",                                                       \
      "Routers and libtorc programs that have a place on the node.")

/* Fields of ReplicaStatus that --json shows. */
#define WIRE_REPLICA_COUNTERS(X)                                                                   \
    X(decided, "chosen", GAUGE, "position", "The log is decided up to this entry.")                \
    X(applied, "applied", GAUGE, "position", "The replica has applied the log up to this entry.")  \
    X(durable, "durable", GAUGE, "position", "The replica's disk has the log up to this entry.")   \
    X(floor, "floor", GAUGE, "position", "All replicas have the log on disk up to this entry.")    \
    X(records_bytes, "records_bytes", GAUGE, "bytes",                                              \
      "Memory for the outcomes of requests that may be sent again.")                               \
    X(journal_bytes, "journal_bytes", GAUGE, "bytes", "Size of the journal of changed keys.")      \
    X(inflight, "inflight", GAUGE, "entries", "Entries that are proposed and not yet decided.")

/* Fields of ReplicaStatus from which tools only draw conclusions. Only leaders set them. */
#define WIRE_REPLICA_UNNAMED_COUNTERS(X)                                                           \
    X(clock_ahead_ms, NULL, GAUGE, "ms",                                                           \
      "How far the shard's clock is ahead of the nodes' common time. 0: at most 2 seconds.")

/* clang-format on */

#endif /* TORC_LIB_WIRE_STATUS_COUNTERS_H */
