/*
 * shard/move/mover -- moves vnodes between groups, for the leader of one group. It copies those away that
 * the cluster map wants elsewhere, takes those that come from other groups, and deletes the old
 * copies of those that have left.
 *
 * The groups' logs alone decide who owns a vnode (shard/move/vnode.h). So a mover lives only as long as
 * one leadership. The next leader finishes the vnodes that are sealed, since the log has the name
 * of the copy and the open keys, and begins all other copies again.
 *
 * The stages of a copy at its source:
 *
 *     OFFER    sends chunk 0, which is empty, until the destination takes it
 *     COPY     sends the rows as they were when the copy began. Then sends the keys that were
 *              written meanwhile, again and again until few are left
 *     SEAL     proposes SEAL with the names of those keys, when everything that was proposed
 *              before is applied. So no write can come between the list and SEAL
 *     FINISH   sends these keys and the records of requests as final chunks, then ACTIVATE
 *     COMPARE  both groups count their rows, and the source compares the counts
 *     END      writes the destination's answer into the log. If the destination owns the vnode, the
 *              rows here are deleted
 *
 * Pure. Borrows all arguments for the call. What a function returns is valid until the next call.
 */
#ifndef TORC_SHARD_MOVE_MOVER_H
#define TORC_SHARD_MOVE_MOVER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/base/counters.h"
#include "lib/base/status.h"
#include "lib/wire/troubles.h"
#include "shard/move/entry.h"
#include "shard/move/message.h"
#include "shard/move/outage.h"
#include "shard/move/pace.h"

struct move_mover; /* Opaque. */

/* ---- Access to the group and the map ---- */

struct move_wish {   /* The cluster map's entry for a vnode. */
    uint32_t target; /* The group that should own the vnode. 0: there is no map. */
    uint64_t order;  /* Number of the map's latest order to move the vnode. */
    uint64_t epoch;  /* The newest epoch that the map has. */
};

/* Access to the group's state and to the cluster map. Everything is as of the last applied
 * entry. */
struct move_group {
    const struct move_vnode *(*vnode)(void *context, uint32_t vnode);
    struct move_wish (*wish)(void *context, uint32_t vnode);
    /* Iterates over a vnode's rows as they are now, even if entries are applied meanwhile.
     * scan_next returns TORC_NOT_FOUND after the last row, or TORC_DAMAGED. TORC_IO: the row is on
     * its way from the disk, and the mover gets a turn when it has come. */
    void *(*scan)(void *context, uint32_t vnode);
    enum torc_status (*scan_next)(void *scan, struct move_row *ret_row);
    void (*scan_end)(void *scan);
    /* Gets the current row of a key, borrowed until the next call. TORC_OK, TORC_DAMAGED. */
    enum torc_status (*row)(void *context, struct base_bytes key, struct move_row *ret_row);
    /* `row` waits for the disk. So the mover first asks for the rows that it will get, and a hold keeps
     * them in memory. `ask` returns the size of the row in a chunk, or 0 if the row is on its way. After
     * has_come has returned false, the mover gets a turn when all rows of the hold have come. */
    void *(*hold)(void *context);
    size_t (*ask)(void *hold, struct base_bytes key);
    bool (*has_come)(void *hold);
    void (*hold_end)(void *hold);
    /* Gets the keys that SEAL has named, as rows without values, borrowed until the next call.
     * TORC_OK, TORC_DAMAGED. */
    enum torc_status (*open_keys)(void *context, uint32_t vnode, struct base_bytes *ret_rows);
    /* Iterates over the records of requests that wrote to the vnode. *cursor starts at 0. Returns
     * false at the end. */
    bool (*record)(void *context, uint32_t vnode, size_t *cursor, struct move_record *ret_record);
    uint16_t (*expired_ms)(void *context, uint32_t vnode); /* As in struct move_entry. */
    uint64_t (*clock)(void *context);
    /* Returns the version of the vnode's absent keys. */
    uint64_t (*deleted)(void *context, uint32_t vnode);
    bool (*is_locked)(void *context, uint32_t vnode); /* A transaction holds a lock in the vnode. */
    /* While a vnode is watched, the group calls move_mover_written for each of its keys that is
     * written. */
    void (*watch)(void *context, uint32_t vnode, bool watched);
    void *context;
};

/* One turn of the leader: its state, and calls for what the mover wants done. */
struct move_turn {
    uint64_t now_ms;
    bool quiet;     /* Every entry that was ever proposed is applied. */
    bool disk_full; /* Take no new copies, and no further rows before a seal. */
    /* Give and take no vnode that is not sealed yet. After a move the faster of the two groups'
     * clocks judges the expiries of both, so keys of the other group would end early. */
    bool clock_is_ahead;
    /* Begin no new copies. Keep the old copy of a moved vnode if the new one differs, or if the two
     * cannot be compared. */
    bool paused;
    bool defers_copies; /* Only begin no new copies. Call move_mover_mapped when that ends. */
    bool defers_seals;  /* Copies go on, but no vnode is handed over, or keeps locks off. */
    /* The node answers for every group that was removed. So a silent group still exists. */
    bool removed_groups_answer;
    uint64_t bytes_max; /* The limit of shard/move/pace.h, for all copies that the group sends. */
    struct move_processors processors;
    uint64_t request_ms;     /* When the node last got a request, for any group. 0: not yet. */
    struct base_delay delay; /* The longest on the links between the nodes. */
    /* Proposes an entry (shard/move/entry.h) for the group's log. Returns false if the log has no room
     * now. */
    bool (*propose)(void *context, struct base_bytes entry);
    /* Proposes an entry that comes before all others that wait for the log. Call it only if the log
     * is quiet. Several entries of one turn keep their order. */
    bool (*propose_next)(void *context, struct base_bytes entry);
    /* Whether the group's rate of writes allows a chunk of rows now. NULL: always. */
    bool (*takes_chunk)(void *context, size_t size);
    void (*send)(void *context, const struct move_message *message);
    void *context;
};

/* ---- Lifecycle ---- */

struct move_mover_config {
    uint32_t group;
    uint32_t vnode_count;
    /* Copies that the group sends at once. An offer that the destination does not accept yet does
     * not count, nor does a sealed vnode, but there are at most MOVE_OFFERS_MAX copies in all.
     * Copies to a stalled group count for neither limit (shard/move/stalls.c). */
    uint32_t copies_max;
    uint32_t takes_max;  /* Copies that the group takes at once, without the sealed ones. */
    size_t chunk_bytes;  /* Size of a chunk, unless a single row is larger. */
    size_t window_bytes; /* Size of the chunks of one copy that are sent and not acknowledged. */
    size_t group_window_bytes; /* The same for the snapshots of all copies to one group. */
    size_t changes_bytes_max;  /* Total size of the keys that are written during one copy. */
    size_t entry_bytes_max;    /* The largest entry that the destination's log takes. */
    uint32_t resend_ms; /* Time after which a chunk without an acknowledgement is sent again. */
    /* Longest time for which a vnode refuses locks, so that it can be sealed. */
    uint32_t lock_wait_ms;
};

enum { MOVE_OFFERS_MAX = 32 };

/* Returns the configuration that nodes use. */
struct move_mover_config move_mover_preset(uint32_t group, uint32_t vnode_count,
                                           size_t entry_bytes_max);

/* clang-format off */
#define MOVE_MOVER_COUNTERS(X)                                                                     \
    X(copies, NULL, TOTAL, "moves", "Moves away from this shard whose copy began.")                \
    X(sealed, NULL, TOTAL, "moves", "Moves away from this shard that were sealed.")                \
    X(activated, NULL, TOTAL, "moves", "Sealed moves that the destination took.")                  \
    X(refused, NULL, TOTAL, "moves", "Sealed moves that the destination refused.")                 \
    X(compared, NULL, TOTAL, "vnodes", "Moved vnodes whose old and new copies were equal.")        \
    X(differing, NULL, TOTAL, "vnodes", "Moved vnodes whose copies differed.")                     \
    X(taken, NULL, TOTAL, "moves", "Moves to this shard.")                                         \
    X(sent_again, NULL, TOTAL, "chunks", "Chunks that were sent again.")                           \
    X(overflows, NULL, TOTAL, "moves",                                                             \
      "Copies that began again because too many keys were written meanwhile.")                     \
    X(locked, NULL, TOTAL, "attempts",                                                             \
      "Attempts to seal a vnode that failed because a transaction held a lock for too long.")      \
    MOVE_MOVER_REPORTED_COUNTERS(X)

/* STATUS sends these in the fields of ReplicaStatus that have the same names. */
#define MOVE_MOVER_REPORTED_COUNTERS(X)                                                            \
    X(uncompared, NULL, TOTAL, "vnodes",                                                           \
      "Moved vnodes whose copies could not be compared. The old copy was deleted all the same.")   \
    X(moved_vnodes, NULL, TOTAL, "vnodes", "Vnodes that this leader has copied and sealed.")       \
    X(moved_keys, NULL, TOTAL, "keys", "Keys that the snapshots of these vnodes had.")             \
    X(moved_bytes, NULL, TOTAL, "bytes", "Size of these keys and their values.")                   \
    X(writing_ms, NULL, TOTAL, "ms", "The sum of the times given to move_mover_wrote.")
/* clang-format on */

struct move_mover_counters {
    MOVE_MOVER_COUNTERS(BASE_COUNTER_FIELD)
    /* How long vnodes had no owner when they moved away: from the turn after SEAL was applied until
     * this leader knows that the destination owns the vnode. Vnodes that another leader had sealed
     * are missing. */
    struct move_outages outages;
};

/* Each mover of a replica leaves this to the next one. Starts as all zero. */
struct move_mover_history {
    struct move_mover_counters counters;
    /* The search for vnodes to copy starts here, after the last copy that began. So every vnode has
     * its turn. */
    uint32_t look_from;
};

/* Creates the mover of one leadership. Call it when the replica leads at `generation` and has
 * applied everything that was decided before. The names of copies contain the generation, so no two
 * movers of a group may get the same one. Copies `config` and `group`. Borrows the group's context,
 * `history` and the allocator until move_mover_free. */
struct move_mover *move_mover_new(const struct move_mover_config *config,
                                  const struct move_group *group,
                                  struct move_mover_history *history,
                                  struct base_generation generation, uint64_t now_ms,
                                  const struct base_allocator *allocator);
/* Call this when the leadership ends. NULL is a no-op. */
void move_mover_free(struct move_mover *mover);

/* Call this if the replica still leads, but entries that it proposed were dropped and will never be
 * applied. */
void move_mover_dropped(struct move_mover *mover);

/* ---- Events ---- */

/* Returns false if no correct leader sends such a message to this group. */
bool move_mover_is_valid_message(const struct move_mover_config *config,
                                 const struct move_message *message);
/* Takes a message to this group. TORC_MALFORMED: the message is not valid. */
enum torc_status move_mover_receive(struct move_mover *mover,
                                    const struct move_message *message) TORC_MUST_CHECK;
/* Call this once for each applied entry about a vnode, even if the entry had no effect. */
void move_mover_applied(struct move_mover *mover, uint32_t vnode);
/* Call this when an entry that is being applied writes or deletes a key of a watched vnode. Of
 * struct move_group it calls only `vnode`, which must already show the earlier entries of the batch. */
void move_mover_written(struct move_mover *mover, uint32_t vnode, struct base_bytes key);
/* Call this when a transaction has released its locks. */
void move_mover_unlocked(struct move_mover *mover);
/* Call this when the cluster map has changed. */
void move_mover_mapped(struct move_mover *mover);
/* Reports how long an entry with clients' writes took from its proposal until it was applied. */
void move_mover_wrote(struct move_mover *mover, uint64_t ms);

/* Does everything that is due. Call it after the applied changes are written to the store. */
void move_mover_turn(struct move_mover *mover, const struct move_turn *turn);
/* Returns when the next turn is due. 0: at once. BASE_NEVER: only after another event. */
uint64_t move_mover_wake_at(const struct move_mover *mover);

/* ---- Requests to the leader ---- */

/* Returns true while the mover waits for a turn in which the log is quiet, to seal a vnode. */
bool move_mover_wants_quiet(const struct move_mover *mover);
/* Returns true while the leader should propose nothing: the mover wants quiet, or a copy has to catch
 * up with clients' writes. */
bool move_mover_holds_writes(const struct move_mover *mover);
/* Returns true if transactions should take no new locks in the vnode now. */
bool move_mover_keeps_locks_off(const struct move_mover *mover, uint32_t vnode);
/* Returns true if the vnode will soon belong to this group. Requests for it should then wait here,
 * because the old owner would only send them back. */
bool move_mover_awaits(const struct move_mover *mover, uint32_t vnode);
/* A cheap test: if it returns false, move_mover_awaits returns false for every vnode. */
bool move_mover_takes(const struct move_mover *mover);

/* Returns true if a copy has lost or changed something. Then all moves should be paused until an
 * operator resumes them. Returns false again after a turn in which they were paused. */
bool move_mover_wants_pause(const struct move_mover *mover);

/* ---- Status ---- */

struct move_status {
    uint32_t vnode;
    enum move_state state; /* MOVE_LEAVING as soon as the rows are compared. */
    uint32_t from, to;
    uint64_t sent_bytes, sent_rows; /* Progress of the copy. Only its source knows it. */
    uint64_t since_ms;              /* Time when the copy began. 0: unknown here. */
    bool is_locked;                 /* The move waits for a transaction. */
    bool differs; /* The new copy differs from the rows here, which are kept (see `paused`). */
    enum wire_trouble obstacle; /* Why the move does not go on. */
};
struct move_cursor { /* All zero at first. It is valid until the mover changes. */
    bool begun;
    const struct mover_copy *copy;
    const struct mover_take *take;
};
/* Gets the status of the next vnode that is moving from or to the group. Returns false if there are
 * no more. */
bool move_mover_status(const struct move_mover *mover, struct move_cursor *cursor,
                       struct move_status *ret_status);
/* Aborts if an invariant is broken. */
void move_mover_check(const struct move_mover *mover);

#endif /* TORC_SHARD_MOVE_MOVER_H */
