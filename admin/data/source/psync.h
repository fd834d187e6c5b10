/*
 * admin/data/source/psync -- a replica's part of Redis's replication protocol. After a failure, the link has the
 * error. TORC_DENIED, TORC_UNSUPPORTED and TORC_MALFORMED will not pass by themselves.
 *
 * The tool announces no port. So Sentinel cannot reach it, and never makes it a primary.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_PSYNC_H
#define TORC_ADMIN_DATA_SOURCE_PSYNC_H

#include "admin/data/source/link.h"
#include "admin/data/source/position.h"

struct admin_source_request {
    struct base_bytes info; /* The server's INFO. It may be the link's last reply. */
    const struct admin_source_position *from; /* NULL: asks for a snapshot. */
    bool wants_no_stream;                     /* The server then buffers no writes for the tool. */
};

struct admin_source_answer {
    bool has_snapshot;                     /* It comes before the stream. */
    struct admin_source_position position; /* Where the stream begins. The id may be a new one. */
};

enum torc_status admin_source_psync(struct admin_source_link *link,
                                    const struct admin_source_request *request,
                                    struct admin_source_answer *ret_answer) TORC_MUST_CHECK;

/* Finds out whether the server would take a PSYNC from this user, without starting a snapshot. */
enum torc_status admin_source_psync_probe(struct admin_source_link *link,
                                          struct base_bytes info) TORC_MUST_CHECK;

/* Gets a piece of the RDB file, and the size of the whole file, or 0 if that is unknown. */
typedef bool (*admin_source_taker)(void *context, struct base_bytes piece, uint64_t size);

/* Receives the snapshot, in either of its forms. The stream's first bytes stay in the link's input.
 * TORC_FULL: `take` has returned false. */
enum torc_status admin_source_psync_snapshot(struct admin_source_link *link,
                                             admin_source_taker take,
                                             void *context) TORC_MUST_CHECK;

/* Tells the server that the tool has the stream up to this offset. It never names the exact offset, since FAILOVER
 * chooses the first replica that does. WAIT is still satisfied: the server's own GETACK follows the awaited write. */
enum torc_status admin_source_psync_ack(struct admin_source_link *link,
                                        uint64_t offset) TORC_MUST_CHECK;

/* Returns the first number of the server's version, or 0. Valkey reports 7 here, as the Redis that it equals. */
uint64_t admin_source_major_version(struct base_bytes info);

/* Returns the database in which the stream begins, from the first bytes of the snapshot. A primary selects a
 * database before its next write, but a server that has just become a replica does not. */
uint64_t admin_source_psync_database(struct base_bytes start);

#endif /* TORC_ADMIN_DATA_SOURCE_PSYNC_H */
