/*
 * shard/move/mover_int -- shared by the files of the mover. README.md has their jobs and their order.
 */
#ifndef TORC_SHARD_MOVE_MOVER_INT_H
#define TORC_SHARD_MOVE_MOVER_INT_H

#include "shard/move/changes.h"
#include "shard/move/mover.h"
#include "shard/move/pace.h"

enum { MOVER_NO_VNODE = UINT32_MAX };

/* An entry for the destination's log. Kept until the destination acknowledges it. */
struct mover_chunk {
    struct mover_chunk *next;
    uint64_t number;
    bool sent;
    uint8_t *bytes;
    size_t size, capacity;
};

/* The stages of a copy, in their order (shard/move/mover.h). */
enum mover_stage {
    MOVER_OFFER = 1,
    MOVER_COPY,
    MOVER_SEAL, /* SEAL is proposed, and not applied yet. */
    MOVER_FINISH,
    MOVER_COMPARE,
    MOVER_END,
    MOVER_PAUSE, /* The copy has failed. After a pause, another one begins. */
};

/* A vnode that moves to another group. */
struct mover_copy {
    struct mover_copy *next;
    uint32_t vnode, to;
    struct move_copy name;
    enum mover_stage stage;
    uint64_t since_ms;
    uint64_t sent_bytes, sent_rows;
    uint64_t snapshot_keys, snapshot_bytes; /* The keys and values that were read so far. */
    enum wire_trouble obstacle;             /* Why the copy does not go on. */
    uint32_t repeats;     /* How often it was sent again since the destination's last answer. */
    bool meets_full_disk; /* The destination has refused the offer for that reason. */

    /* OFFER */
    bool accepted; /* The destination has taken chunk 0. */
    bool failed;   /* The destination has refused this copy. */

    /* COPY */
    void *scan; /* NULL: all rows were put into chunks. */
    /* The next row of the scan, if `has_row`: it did not fit into the last chunk. */
    struct move_row row;
    bool has_row;
    bool lacks_row; /* That row was on its way from the disk at the last attempt. */
    struct move_changes *changes;
    /* The hold has the rows of the next `held_keys` keys of `changes`. NULL: none were asked for. */
    void *hold;
    size_t held_keys;
    bool overflowed; /* Too many keys were written, so `changes` lacks some. */
    /* A bit for the hash of each written key that was sent before the snapshot ended, or NULL. The
     * snapshot has older values of such keys, so they are read again from the present state. */
    uint8_t *sent_early;
    bool has_held_writes;
    uint64_t keys_allowed; /* In late rounds, writes wait while `changes` has more keys. */
    uint32_t rounds;       /* How often the keys written meanwhile were sent. */
    size_t round_bytes;    /* Size of the last of these rounds. */
    /* When the attempt to seal gives up. During an attempt, transactions take no locks in the vnode.
     * BASE_NEVER: there is no attempt. */
    uint64_t seal_deadline_ms;
    uint64_t locks_on_until_ms; /* Until then transactions may take locks again. */
    bool is_locked;

    /* COPY, FINISH: chunks without an acknowledgement, the oldest first. */
    struct mover_chunk *first, *last;
    size_t bytes;
    uint64_t next_number;
    bool heard;            /* The destination has answered since the last turn. */
    uint64_t waits_ms;     /* When the wait for an answer began. */
    uint64_t resend_at_ms; /* In the stage PAUSE: the time when the pause ends. */

    /* SEAL, FINISH */
    bool seal_is_ours;  /* This leader proposed SEAL, so it knows when SEAL was applied. */
    uint64_t sealed_ms; /* When SEAL was applied. 0: it was not, or the outage is over. */

    /* COMPARE */
    bool counted;   /* The destination has counted the rows as they arrived: `theirs`. */
    bool uncounted; /* The destination has no such count, and never will. */
    /* Clients may have changed the destination's rows since, so it cannot count them again. */
    struct move_tally theirs;
    bool differs;
    bool pause_seen; /* Moves were paused after the difference was found. */
    uint64_t silent_from_ms;

    enum move_answer answer; /* END */
};

/* Counts the rows of a vnode that has moved. The destination counts them as they were when it got
 * the vnode. The source counts its own, which do not change any more. */
struct mover_count {
    struct mover_count *next, *previous; /* In the list of all counts. */
    struct mover_count *next_of_vnode;   /* A vnode that moves to and fro has several. */
    uint32_t vnode;
    struct move_copy name;
    uint32_t source; /* The group that is told the result. 0: this group is the source. */
    void *scan;      /* NULL before the count begins and after it has ended. */
    bool done;
    struct move_tally tally;
};

/* A vnode that moves to this group. Has only what the log does not say yet. */
struct mover_take {
    struct mover_take *next;
    uint32_t vnode, from;
    struct move_copy name;
    uint64_t chunks, finals; /* Chunks that were proposed or applied. */
    struct base_generation sender;
    bool activates;
    bool is_watched;  /* From the proposal of ACTIVATE until its batch is applied. */
    bool has_changed; /* An entry after ACTIVATE has written or deleted a row. */
    bool owned;       /* ACTIVATE was applied. */
    bool answer_due;
    enum move_obstacle obstacle;
};

/* A group to which no copy begins now. */
struct mover_stall {
    uint32_t group;
    bool has_snapshot; /* A copy to it holds one. */
};

struct mover_received { /* A received message, kept for the next turn. */
    struct mover_received *next;
    struct move_message message;
    size_t size;
    bool may_wait;
    uint8_t entry[];
};

struct move_mover {
    const struct base_allocator *allocator;
    struct move_mover_config config;
    struct move_group group;
    struct move_mover_history *history;
    struct base_generation generation; /* Part of the name of each copy. */
    uint64_t copy_number;              /* Number of the last copy under this generation. */
    uint64_t wake_at_ms;

    /* Vnodes to look at in the next turn: those in `touched`, or all if `look_at_all`. */
    uint32_t *touched;
    size_t touched_count, touched_capacity;
    bool look_at_all;
    /* There may be room or budget for more copies. This look ends at the first vnode that must wait. */
    bool look_for_copies;
    bool begins_no_more; /* One vnode had to wait for room or budget, so the next ones wait too. */
    struct mover_stall *stalled; /* Ascending by group. */
    size_t stalled_count, stalled_capacity;
    uint32_t snapshots_left; /* Accepted offers that may still take a snapshot in this turn. */

    /* For each vnode, the entries that are proposed and not applied yet. NULL before the first. */
    uint32_t *proposed;

    /* The list of all copies, and the copy of each vnode or NULL. Those that have not arrived are in
     * the order in which they began. `copy_of` exists only while there are copies, because a node may lead 1,000 idle groups. */
    struct mover_copy *copies, **copy_of;
    /* This copy and all before it wait for a postponed comparison; or NULL. They may be thousands, and
     * turns pass over them. */
    struct mover_copy *postponed_last;
    /* Read from snapshots in this turn. A read may wait for the disk, and the node can neither log
     * nor apply meanwhile. So all copies together read about one chunk in a turn. */
    size_t scanned_bytes;
    struct move_pace pace;
    bool postpones; /* Comparisons and deletions wait until copies are done. */
    /* Copies have gone on since copied_from_ms, with pauses of less than MOVER_REST_MS. They count as
     * ended at copied_until_ms. */
    uint64_t copied_from_ms, copied_until_ms;
    uint64_t copied_bytes; /* The size of the chunks sent or taken since copied_from_ms. */
    /* Until then another group waits for a count or a deletion here, so neither is postponed. */
    uint64_t awaited_until_ms;
    bool wants_quiet;  /* For a seal. */
    bool holds_writes; /* For a copy that is behind, but no longer than holds_until_ms. */
    uint64_t holds_until_ms;
    bool has_differed; /* While false, no turn searches the copies for one that differs. */

    struct mover_take *takes;
    /* All counts, in the order in which the vnodes moved, and those of each vnode. After postponed
     * comparisons there may be a count for every vnode, so nothing searches the whole list. */
    struct mover_count *counts, *counts_last, **counts_of; /* counts_of: NULL before the first. */
    uint32_t counts_open, counts_kept; /* Counts for other groups that go on, and that are done. */
    struct mover_received *received, *received_last;
    size_t received_bytes;
    bool holds_chunks; /* The last turn has left chunks in `received`. */

    uint32_t leaving; /* The vnode whose rows are being deleted, or MOVER_NO_VNODE. */
    uint64_t delete_at_ms, deleted_from_ms;

    uint8_t *scratch;
    size_t scratch_capacity;
};

static inline void mover_wake(struct move_mover *mover, uint64_t at_ms)
{
    if (at_ms < mover->wake_at_ms)
        mover->wake_at_ms = at_ms;
}

/* proposals.c */
/* Proposes an entry, from this group or from the leader of a source. Returns false if the log has
 * no room now. */
bool mover_propose(struct move_mover *mover, const struct move_turn *turn, uint32_t vnode,
                   struct base_bytes entry);
bool mover_propose_own(struct move_mover *mover, const struct move_turn *turn,
                       const struct move_entry *entry);
/* Notes that an entry about the vnode was proposed. */
void mover_proposed_add(struct move_mover *mover, uint32_t vnode);
/* Returns how many entries about the vnode are proposed and not applied yet. */
uint32_t mover_proposed_of(const struct move_mover *mover, uint32_t vnode);

/* source.c */
void mover_source_look(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                       const struct move_turn *turn);
void mover_source_answered(struct move_mover *mover, const struct move_message *message);
void mover_source_turn(struct move_mover *mover, const struct move_turn *turn);
void mover_source_fini(struct move_mover *mover);
/* Returns why a copy does not end. */
enum wire_trouble mover_source_obstacle(const struct move_mover *mover,
                                        const struct mover_copy *copy);

/* copies.c */
struct mover_copy *mover_copy_add(struct move_mover *mover, uint32_t vnode, uint32_t to,
                                  const struct move_copy *name, uint64_t now_ms);
/* Frees the snapshot and the chunks of a copy. */
void mover_copy_clear(struct move_mover *mover, struct mover_copy *copy);
void mover_copy_end(struct move_mover *mover, struct mover_copy *copy);
/* Frees the snapshot and the chunks of a copy that is not sealed, and offers it under a new name. */
void mover_copy_offer_again(struct move_mover *mover, struct mover_copy *copy);
struct mover_copy *mover_copy_of(const struct move_mover *mover, uint32_t vnode);
/* Return the rest of the list after `postponed_last`, and the pointer that leads to it. */
struct mover_copy *mover_copies_at_work(const struct move_mover *mover);
struct mover_copy **mover_copies_at_work_link(struct move_mover *mover);

/* chunks.c */
enum {
    /* If written keys fill this part of changes_bytes_max, they are sent before the snapshot ends, */
    MOVER_EARLY_SHARE = 8,
    MOVER_HOLD_SHARE = 2, /* and if they fill this part, clients must slow down. */
};
/* Frees the chunks below number `count`, which the destination has. Returns false if it has told that
 * before. */
bool mover_chunks_taken(struct move_mover *mover, struct mover_copy *copy, uint64_t count);
/* Takes a snapshot of the rows, and begins to remember which keys are written from now on. */
void mover_rows_begin(struct move_mover *mover, struct mover_copy *copy);
void mover_rows_end(struct move_mover *mover, struct mover_copy *copy);
/* Lets go of the rows that mover_written_rows_have_come has asked for. */
void mover_rows_release(struct move_mover *mover, struct mover_copy *copy);
/* True if written keys take more than changes_bytes_max / share. */
bool mover_changes_fill(const struct move_mover *mover, const struct mover_copy *copy,
                        size_t share);
/* Makes the next chunk from the snapshot. TORC_NOT_FOUND: there are no more rows. TORC_TOO_LARGE,
 * TORC_DAMAGED: the copy fails. */
enum torc_status mover_chunk_of_snapshot(struct move_mover *mover, struct mover_copy *copy);
/* Asks for the rows of the next written keys, for about `bytes_max` bytes of chunks, unless the copy
 * waits for such rows already. Returns true when they are in memory. */
bool mover_written_rows_have_come(struct move_mover *mover, struct mover_copy *copy,
                                  size_t bytes_max);
/* Makes a chunk of keys that were written since the snapshot, with their present values. It takes only
 * keys whose rows the copy holds. Returns the same statuses as mover_chunk_of_snapshot. */
enum torc_status mover_chunk_of_written(struct move_mover *mover, struct mover_copy *copy);
/* Proposes SEAL with the written keys that are left. False: the log has no room. */
bool mover_seal_propose(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn);
/* Makes the final chunks of a sealed vnode, and ACTIVATE after them. False: a row does not decode. */
bool mover_chunks_finish(struct move_mover *mover, struct mover_copy *copy);

/* stalls.c */
/* True if the copy's destination has a full disk, or has taken nothing for about a second. */
bool mover_is_stalled(const struct mover_copy *copy);
/* The copy was sent again for lack of an answer. */
void mover_stall_repeated(struct move_mover *mover, struct mover_copy *copy);
void mover_stall_answered(struct move_mover *mover, struct mover_copy *copy,
                          const struct move_message *answer);
/* Finds the destinations of stalled copies, for mover_stalls_include. */
void mover_stalls_find(struct move_mover *mover);
/* True if the group is one of them. No copy to it may begin then. */
bool mover_stalls_include(const struct move_mover *mover, uint32_t group);
/* Bounds the snapshots that copies hold, and finds comparisons without an answer. Call it before
 * mover_source_turn. */
void mover_stalls_turn(struct move_mover *mover, uint64_t now_ms);
/* True if an accepted offer may take its snapshot now, which then counts. */
bool mover_stalls_grant_snapshot(struct move_mover *mover);

/* sink.c */
void mover_sink_look(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                     const struct move_turn *turn);
/* False: the next entry of the log has no room for it yet. */
bool mover_sink_take(struct move_mover *mover, const struct move_message *message,
                     const struct move_turn *turn);
/* An entry that is being applied writes or deletes a row of a watched vnode. */
void mover_sink_written(struct move_mover *mover, uint32_t vnode);
/* An entry about the vnode was applied. */
void mover_sink_applied(struct move_mover *mover, struct mover_take *take);
/* Tells the source of a copy the state of the vnode in the log. */
void mover_sink_answer(struct move_mover *mover, uint32_t vnode, uint32_t to,
                       const struct move_copy *copy, enum move_obstacle obstacle,
                       const struct move_turn *turn);
/* Answers the sources whose entries were applied. */
void mover_sink_turn(struct move_mover *mover, const struct move_turn *turn);
void mover_sink_fini(struct move_mover *mover);
struct mover_take *mover_take_of(const struct move_mover *mover, uint32_t vnode);

/* count.c */
/* Returns NULL if the rows of that copy are not counted here. */
struct mover_count *mover_count_of(const struct move_mover *mover, uint32_t vnode,
                                   const struct move_copy *name);
/* Begins to count the rows as they are now. `source` is the group that is told the result, or 0 if
 * this group is the source. */
void mover_count_begin(struct move_mover *mover, uint32_t vnode, const struct move_copy *name,
                       uint32_t source);
void mover_count_end(struct move_mover *mover, struct mover_count *count); /* NULL is a no-op. */
/* Counts further rows, up to the end of the vnode or about `bytes_max` bytes. Returns the bytes
 * that were read. Sets *ret_waits if the next row is on its way from the disk. */
size_t mover_count_rows(struct move_mover *mover, struct mover_count *count, size_t bytes_max,
                        bool *ret_waits);
void mover_counts_fini(struct move_mover *mover);
void mover_counts_check(const struct move_mover *mover);

/* compare.c */
/* Begins the comparison, when the destination owns the vnode. */
void mover_compare_begin(struct move_mover *mover, struct mover_copy *copy);
void mover_compare_heard(struct mover_copy *copy, const struct move_message *message);
void mover_compare_turn(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn);

#endif /* TORC_SHARD_MOVE_MOVER_INT_H */
