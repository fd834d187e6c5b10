/*
 * admin/data/source/replica -- plays a replica of the source. A thread of its own receives the snapshot and then the
 * stream of writes into the spool, and connects again when the connection is lost. The caller reads both from
 * the spool, at its own pace.
 *
 * An offset is the number of bytes in the source's stream, as master_repl_offset of INFO counts them. Offsets
 * continue over restarts of the tool and failovers of the source. All functions but admin_source_replica_state
 * belong to one thread, and only the watcher (watcher.h) prints.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_REPLICA_H
#define TORC_ADMIN_DATA_SOURCE_REPLICA_H

#include "admin/cli/error.h"
#include "admin/data/source/address.h"
#include "admin/data/source/position.h"
#include "admin/data/source/stream.h"
#include "lib/base/status.h"

struct admin_source_replica; /* Opaque. */

enum admin_source_phase {
    ADMIN_SOURCE_WAITING, /* For the connection, or for the first byte of the snapshot. */
    ADMIN_SOURCE_SNAPSHOT, /* The snapshot arrives. If the connection breaks, another one is fetched. */
    ADMIN_SOURCE_STREAMING, /* The snapshot is whole and synced. Only a reset ends this phase. */
};

struct admin_source_state {
    enum admin_source_phase phase;
    uint64_t snapshot_received, snapshot_size; /* Bytes. The size is 0 while it is unknown. */

    /* These are known from STREAMING on. */
    uint64_t spool_id; /* Random, and never 0. Names the snapshot and the stream that follows it. */
    uint64_t snapshot_offset;   /* The stream begins here, */
    uint64_t snapshot_database; /* in this database. */
    bool has_snapshot;          /* False after admin_source_replica_drop_snapshot. */
    uint64_t first_offset;      /* The spool has the stream from here */
    uint64_t synced_offset;     /* to here, which may be in the middle of a command. */
    uint64_t
        source_offset; /* The source's own offset, at most about a second old if it is connected. */
    char replication_id[ADMIN_SOURCE_ID_SIZE];

    uint64_t spool_size; /* Bytes on disk. */
    bool is_connected;
    uint64_t reconnects;
    /* The server that the thread talks to. After a failover it may be another than the given one, so other
     * connections should use admin_source_move with this host and port. */
    char host[ADMIN_SOURCE_HOST_SIZE];
    uint16_t port;
    struct admin_source_peer
        promoted; /* A replica of that server that is now a primary too. Port 0: none. */

    /* The thread has given up, and `trouble` says why and what to do. What is synced can still be read. */
    bool has_failed;
    bool needs_snapshot; /* The reason is that no server can continue the stream. */
    /* Without a failure, this says why the thread is not connected, or is empty. */
    struct admin_error trouble;
};

struct admin_source_replica_config {
    const struct admin_source *source; /* Borrowed until the replica is closed. */
    const char *dir;         /* Is made if it is missing. Other files in it are left alone. */
    uint64_t spool_size_max; /* Bytes. 0: only the disk limits the spool. */
};

/* Locks the directory, and reads the spool in it, if there is one. Does not connect: the state is now STREAMING
 * if the spool can be continued, and otherwise WAITING. TORC_LOCKED: another process uses the directory. */
enum torc_status
admin_source_replica_open(const struct admin_source_replica_config *config,
                          struct admin_error *error,
                          struct admin_source_replica **ret_replica) TORC_MUST_CHECK;
/* Starts the thread, which must not be running. A failure shows in the state. */
void admin_source_replica_start(struct admin_source_replica *replica);
/* Stops the thread, and forgets its failure. The next start begins with this server. If `removes` is set, empties the
 * spool, so that the next start fetches a snapshot. */
void admin_source_replica_reset(struct admin_source_replica *replica,
                                const struct admin_source_peer *server, bool removes);
/* Stops the thread and unlocks the directory. If `removes` is set, deletes the spool's files first. NULL is a
 * no-op. */
void admin_source_replica_close(struct admin_source_replica *replica, bool removes);

/* Any thread may call this. */
void admin_source_replica_state(struct admin_source_replica *replica,
                                struct admin_source_state *ret_state);

/* ---- From STREAMING on ---- */

/* The RDB file. The text lives as long as the replica. */
const char *admin_source_replica_snapshot_path(const struct admin_source_replica *replica);
/* Deletes that file, when the cluster has all of it. */
void admin_source_replica_drop_snapshot(struct admin_source_replica *replica);

/* Makes the next read begin at the snapshot's offset, or at the end of a command. TORC_NOT_FOUND: the spool
 * does not have that offset. */
enum torc_status admin_source_replica_seek(struct admin_source_replica *replica, uint64_t offset,
                                           struct admin_error *error) TORC_MUST_CHECK;
/* Reads the next synced command, be it PING, SELECT, MULTI or REPLCONF. TORC_TIMEOUT: none has come in this
 * time, which may be 0. After any other failure `error` says what to do: the spool is damaged, or the thread has
 * given up and all commands are read. */
enum torc_status
admin_source_replica_read(struct admin_source_replica *replica, uint64_t timeout_ms,
                          struct admin_error *error,
                          struct admin_source_command *ret_command) TORC_MUST_CHECK;
/* Says that no seek will go below this offset, because the cluster has applied the stream up to it. Cheap
 * enough for each batch. */
void admin_source_replica_release(struct admin_source_replica *replica, uint64_t offset);

#endif /* TORC_ADMIN_DATA_SOURCE_REPLICA_H */
