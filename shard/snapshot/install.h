/*
 * shard/snapshot/install -- writes one snapshot over a group's rows in the store.
 *
 *     MARKING ──▶ CLEARING ──▶ RECEIVING ──▶ FLUSHING ──▶ INSTALLED
 *        └───────────┴────────────┴──▶ FAILED: no sender, no space or wrong rows; begin again with another offer
 *
 * A crash leaves the store with its first batches up to some point. The first batch replaces the
 * state row by a marker, and the last one writes the new state row. So a start finds the old state,
 * the marker, or the whole new state. Loads (shard/store/state/kv.h) keep their place between these two batches.
 */
#ifndef TORC_SHARD_SNAPSHOT_INSTALL_H
#define TORC_SHARD_SNAPSHOT_INSTALL_H

#include "lib/base/delay.h"
#include "shard/snapshot/message.h"
#include "shard/snapshot/start.h"

struct snapshot_install; /* Opaque. */

enum { SNAPSHOT_SILENCE_MS = 5000 }; /* Either side gives up if it hears nothing for so long. */

enum snapshot_stage {
    SNAPSHOT_NO_STAGE = 0,
    SNAPSHOT_MARKING,
    SNAPSHOT_CLEARING, /* Deletes the old rows. */
    SNAPSHOT_RECEIVING,
    SNAPSHOT_FLUSHING, /* All is written. The caller must have the store flushed. */
    SNAPSHOT_INSTALLED,
    SNAPSHOT_FAILED,
};

struct snapshot_install_config {
    uint32_t group;
    uint64_t applied; /* The slot of the old state. */
    /* The newest barrier up to that slot. The marker keeps it: Raft votes by the term of its log. */
    struct base_generation barrier;
    size_t window_bytes; /* How far the sender may be ahead of the rows that are written. */
    uint32_t resend_ms;
    size_t load_after_bytes; /* Rows up to here are written in batches, later ones as a load. */
};

struct snapshot_progress {
    enum snapshot_stage stage;
    struct snapshot_start start; /* Where consensus goes on afterwards. */
    uint64_t began_ms;
    uint64_t advanced_ms; /* Rows were last deleted or taken then. */
    uint64_t bytes;       /* Size of the rows that are written, and of the pieces of the next. */
    struct base_bytes last_key; /* Empty: no row is written. */
    bool has_pieces;            /* The rows began with pieces of split values. */
    bool has_pages;             /* `last_key` is or was that of a collection's page. */
    bool is_abandoned;
    uint64_t wake_at_ms;
    bool
        waits_for_rows; /* Old rows are being read. Any turn before wake_at_ms may find them ready. */
};

/* Takes an OFFER, and writes nothing before the first turn. Borrows kv and allocator.
 * TORC_MALFORMED. TORC_STALE: the snapshot is not newer than the old state. */
enum torc_status snapshot_install_new(const struct snapshot_install_config *config,
                                      const struct snapshot_message *offer, struct store_kv *kv,
                                      const struct base_allocator *allocator, uint64_t now_ms,
                                      struct snapshot_install **ret_install) TORC_MUST_CHECK;
void snapshot_install_free(struct snapshot_install *install); /* NULL is a no-op. */

/* Takes a message of the replica that made the offer. TORC_MALFORMED: nothing of it was written.
 * TORC_DAMAGED: the rows do not have the sum that was offered, and the installation has failed. */
enum torc_status snapshot_install_receive(struct snapshot_install *install,
                                          const struct snapshot_message *message,
                                          uint64_t now_ms) TORC_MUST_CHECK;
/* Releases the sender, deletes all rows of the group, and then fails. Call it before SNAPSHOT_FLUSHING. */
void snapshot_install_abandon(struct snapshot_install *install);
/* Tells how long messages are queued on the node's links, so that queued chunks are not asked for again. */
void snapshot_install_delayed(struct snapshot_install *install, struct base_delay delay);
/* Does the next step. True: send *ret_message, which is valid until the next call. */
bool snapshot_install_turn(struct snapshot_install *install, uint64_t now_ms,
                           struct snapshot_message *ret_message);
/* Valid until the installation is freed. */
const struct snapshot_progress *snapshot_install_progress(const struct snapshot_install *install);

#endif /* TORC_SHARD_SNAPSHOT_INSTALL_H */
