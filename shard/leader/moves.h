/*
 * shard/leader/moves -- moves vnodes between the leader's group and other groups. Connects the
 * mover (shard/move/mover.h) with the group's state, its log, and the leaders of other groups.
 *
 * At most one group owns a vnode, and only entries of the groups' logs change the owner (shard/move/vnode.h). So the
 * mover exists only while this replica leads, and a change of leader loses nothing but the progress of a copy.
 */
#ifndef TORC_SHARD_LEADER_MOVES_H
#define TORC_SHARD_LEADER_MOVES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/move/mover.h"
#include "shard/leader/leader.h"
#include "shard/leader/throttle.h"
#include "shard/machine/machine.h"
#include "ring/cluster/map.h"

struct shard_moves; /* Opaque. */

/* Borrows machine, map and allocator for its life. `entry_bytes_max`: largest size of the requests
 * in one entry. `chunk_bytes`: size of the rows that travel in one message, at least 128. 0: the
 * default of move_mover_preset. */
struct shard_moves *shard_moves_new(uint32_t group, size_t entry_bytes_max, size_t chunk_bytes,
                                    struct shard_machine *machine, const struct cluster_map *map,
                                    const struct base_allocator *allocator);
void shard_moves_free(struct shard_moves *moves); /* NULL is a no-op. */

/* This replica now leads, and has applied and written all decided entries of earlier leaders.
 * Creates the mover. */
void shard_moves_lead(struct shard_moves *moves, struct base_generation generation,
                      uint64_t now_ms);
/* The replica no longer leads: frees the mover. A no-op if it did not lead. */
void shard_moves_retire(struct shard_moves *moves);
/* Queued requests of this leader were dropped before they were proposed. Moves propose theirs
 * again. */
void shard_moves_dropped(struct shard_moves *moves);

/* Takes a message to this group. Ignores it if this replica does not lead. TORC_MALFORMED: no
 * correct leader sends such a message. */
enum torc_status shard_moves_receive(struct shard_moves *moves,
                                     const struct move_message *message) TORC_MUST_CHECK;
/* A transaction has released its locks. */
void shard_moves_unlocked(struct shard_moves *moves);
/* An entry about the vnode was applied. */
void shard_moves_applied(struct shard_moves *moves, uint32_t vnode);
/* Reports how long clients' writes took from proposal to apply. Moves slow down if that rises. */
void shard_moves_wrote(struct shard_moves *moves, uint64_t ms);

struct shard_moves_turn {
    uint64_t now_ms;
    uint64_t unix_ms;        /* The nodes' time. 0: unknown. */
    bool quiet;              /* All proposed entries are applied. */
    bool disk_full;          /* The disk of a member has no room for vnodes. */
    bool clock_is_ahead;     /* See service_outruns_other_groups. */
    bool defers_seals;       /* See shard_transactions_want_all. */
    uint64_t request_ms;     /* As in struct shard_turn. */
    struct base_delay delay; /* The same. */
    struct move_processors processors;
    struct shard_throttle *throttle; /* Decides on the chunks that come. NULL: all pass. */
};
/* Sends and proposes everything that is due. Call it only on the leader, when all applied changes
 * are written. */
void shard_moves_turn(struct shard_moves *moves, const struct shard_moves_turn *turn,
                      const struct shard_leader_sink *sink);
/* Latest time for the next turn. 0: at once. BASE_NEVER: no timer is running. */
uint64_t shard_moves_wake_at(const struct shard_moves *moves);
/* Whether rows are on their way from the disk. Then shard_moves_wake_at changes when they come. */
bool shard_moves_await_rows(const struct shard_moves *moves);

/* Whether a copy has lost or changed data. Then the operator must allow further moves
 * (move_mover_wants_pause). */
bool shard_moves_want_pause(const struct shard_moves *moves);
/* Whether the leader must propose nothing for now: it wants quiet, or a copy has to catch up with
 * clients' writes. */
bool shard_moves_hold_writes(const struct shard_moves *moves);
/* Whether the leader must propose nothing until a turn with `quiet` set. A vnode can be sealed only
 * when no write to it is under way. */
bool shard_moves_wants_quiet(const struct shard_moves *moves);
/* Whether a key of the request is in a vnode that this group is about to own. The request must wait
 * for it. */
bool shard_moves_await(const struct shard_moves *moves, const struct wire_request *request);
/* Whether a key of the request is in a vnode that transactions must not lock now. */
bool shard_moves_keep_locks_off(const struct shard_moves *moves,
                                const struct wire_request *request);

/* As move_mover_status. */
bool shard_moves_status(const struct shard_moves *moves, struct move_cursor *cursor,
                        struct move_status *ret_status);
/* The counts stay when leadership changes, and end with the process. */
const struct move_mover_counters *shard_moves_counters(const struct shard_moves *moves);
/* Gets the age of a transaction that has locked a key of the vnode. False: there is none. */
bool shard_moves_locked_by(const struct shard_moves *moves, uint32_t vnode,
                           struct txn_age *ret_age);
/* Aborts if an invariant is broken. Linear cost. */
void shard_moves_check(const struct shard_moves *moves);

#endif /* TORC_SHARD_LEADER_MOVES_H */
