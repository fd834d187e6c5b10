/*
 * shard/move/vnode -- the state of one vnode in a group's log: the group owns the vnode, gets it from
 * another group, or gives it to one. Only the logs decide which group owns a vnode. The cluster map
 * says which group should own it, and learns afterwards which one does.
 *
 *                chunk 0          activate            seal
 *      AWAY ---------------> RECEIVING ------> OWNED <------> SEALED
 *        ^                       |                    refused    |
 *        |        deleted        v  give_up                      |
 *        +-------------------- LEAVING <-------------------------+
 *                                             activated
 *
 * Each function that changes a vnode is one entry of the group's log, which every replica applies.
 * The entry may be old, repeated or about another copy. If the vnode is not in the state that the
 * entry needs, the function changes nothing and returns false. The caller writes and deletes the
 * vnode's rows.
 */
#ifndef TORC_SHARD_MOVE_VNODE_H
#define TORC_SHARD_MOVE_VNODE_H

#include <stdint.h>

#include "shard/move/copy.h"

enum move_state {
    MOVE_AWAY = 0,  /* The group has no rows of the vnode. */
    MOVE_RECEIVING, /* `copy` is on its way to this group. */
    MOVE_OWNED,     /* Clients read and write the vnode in this group. */
    MOVE_SEALED,    /* Given away. It is not known yet whether the other group has it. */
    MOVE_LEAVING,   /* The group deletes its rows of the vnode. */
};

struct move_vnode {
    enum move_state state;
    uint64_t epoch;        /* Epoch of this group's last ownership. 0: none. Never falls. */
    struct move_copy copy; /* The highest copy that this group has begun to take. Never falls. */
    /* Only in RECEIVING: */
    uint64_t chunks;               /* Number of chunks taken, without the final ones. */
    uint64_t finals;               /* Number of final chunks taken. */
    struct base_generation sender; /* The source's leader that sent the final chunks. */
    /* From SEALED on: */
    struct move_copy sealed; /* The copy that takes the vnode away. Only in SEALED. */
    /* The destination. Kept until this group owns the vnode again: clients that still ask here are
     * sent there. */
    uint32_t to;
    uint64_t to_epoch; /* Epoch at which the destination owns the vnode. */
};

/* ---- Entries of the destination ---- */

/*
 * Takes chunk `number` of a copy, from 0. Returns true if the caller must write the chunk's rows.
 * Chunk 0 begins a copy if the copy is higher than any before. If a lower copy is still on its way,
 * chunk 0 only gives that one up, and has to come again when the vnode is AWAY.
 */
bool move_vnode_chunk(struct move_vnode *vnode, const struct move_copy *copy, uint64_t number);
/*
 * Does the same for the final chunks, which a leader of the source sends after the seal, from 0. A
 * later leader begins again at 0. After the first final chunk, the group takes no other chunk of
 * the copy.
 */
bool move_vnode_final(struct move_vnode *vnode, const struct move_copy *copy,
                      struct base_generation sender, uint64_t number);
/* Makes the group the owner, if it has all `count` final chunks (at least one) of that leader. */
bool move_vnode_activate(struct move_vnode *vnode, const struct move_copy *copy,
                         struct base_generation sender, uint64_t count);
/* Gives up a copy: the map wants something else by now, or the group cannot finish the copy. */
bool move_vnode_give_up(struct move_vnode *vnode, const struct move_copy *copy);

/* ---- Entries of the source ---- */

/* Ends the group's ownership. The leader proposes this only when the destination has the whole
 * snapshot, no write is in progress, and no key is locked. */
bool move_vnode_seal(struct move_vnode *vnode, const struct move_copy *copy, uint32_t to);
/*
 * End SEALED, after the destination has answered about the copy, or the map has named the owner. If
 * the copy was activated, the group deletes its rows. If it was refused, the group owns the vnode
 * again.
 */
bool move_vnode_activated(struct move_vnode *vnode, const struct move_copy *copy);
bool move_vnode_refused(struct move_vnode *vnode, const struct move_copy *copy);

/* ---- Both ---- */

/* Notes that the last rows of a leaving vnode are deleted. */
bool move_vnode_deleted(struct move_vnode *vnode);
/* Ends any move of the vnode in a recovery from a lost majority. If `owner_epoch` is not 0, the group
 * owns the vnode at that epoch, with the rows that it has. Otherwise it deletes these, and keeps its
 * epoch as evidence for a later run. */
bool move_vnode_settle(struct move_vnode *vnode, uint64_t owner_epoch);

/* A destination's answer to a source about a copy. It follows from the destination's log alone, so
 * it stays true. */
enum move_answer {
    MOVE_ANSWER_UNKNOWN, /* The group has not taken chunk 0 yet. */
    MOVE_ANSWER_TAKING,  /* The copy is on its way. */
    MOVE_ANSWER_ACTIVATED,
    MOVE_ANSWER_REFUSED,
};
enum move_answer move_vnode_answer(const struct move_vnode *vnode, const struct move_copy *copy);

/* Returns true if the functions above can produce this state. Call it for stored vnodes. */
bool move_vnode_holds(const struct move_vnode *vnode);
/* Aborts if they cannot. */
void move_vnode_check(const struct move_vnode *vnode);

#endif /* TORC_SHARD_MOVE_VNODE_H */
