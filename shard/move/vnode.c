#include "shard/move/vnode.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"

static bool is_receiving(const struct move_vnode *vnode, const struct move_copy *copy)
{
    return vnode->state == MOVE_RECEIVING && move_copy_equal(&vnode->copy, copy);
}

static bool is_sealed_for(const struct move_vnode *vnode, const struct move_copy *copy)
{
    return vnode->state == MOVE_SEALED && move_copy_equal(&vnode->sealed, copy);
}

/* Changes the state and forgets what only the one before needed. */
static void enter(struct move_vnode *vnode, enum move_state state)
{
    struct move_vnode next = {.state = state, .epoch = vnode->epoch, .copy = vnode->copy};
    if (state != MOVE_OWNED) {
        next.to = vnode->to;
        next.to_epoch = vnode->to_epoch;
    }
    *vnode = next;
}

/* ---- The destination ---- */

bool move_vnode_chunk(struct move_vnode *vnode, const struct move_copy *copy, uint64_t number)
{
    if (copy->order <= vnode->epoch)
        return false;
    if (number == 0 && move_copy_compare(copy, &vnode->copy) > 0) {
        if (vnode->state == MOVE_RECEIVING)
            enter(vnode, MOVE_LEAVING);
        if (vnode->state != MOVE_AWAY)
            return false;
        enter(vnode, MOVE_RECEIVING);
        vnode->copy = *copy;
        vnode->chunks = 1;
        return true;
    }
    if (!is_receiving(vnode, copy) || vnode->finals > 0 || number != vnode->chunks)
        return false;
    vnode->chunks++;
    return true;
}

bool move_vnode_final(struct move_vnode *vnode, const struct move_copy *copy,
                      struct base_generation sender, uint64_t number)
{
    if (!is_receiving(vnode, copy))
        return false;
    int order = vnode->finals == 0 ? 1 : base_generation_compare(sender, vnode->sender);
    if (order < 0 || number != (order > 0 ? 0 : vnode->finals))
        return false;
    vnode->sender = sender;
    if (order > 0 && !TORC_MUTANT(MOVE_FINALS_MIXED))
        vnode->finals = 0;
    vnode->finals++;
    return true;
}

bool move_vnode_activate(struct move_vnode *vnode, const struct move_copy *copy,
                         struct base_generation sender, uint64_t count)
{
    if (!is_receiving(vnode, copy) || count == 0 || vnode->finals != count ||
        !base_generation_equal(vnode->sender, sender))
        return false;
    TORC_ASSERT(copy->order > vnode->epoch);
    enter(vnode, MOVE_OWNED);
    vnode->epoch = copy->order;
    return true;
}

bool move_vnode_give_up(struct move_vnode *vnode, const struct move_copy *copy)
{
    if (!is_receiving(vnode, copy))
        return false;
    enter(vnode, MOVE_LEAVING);
    return true;
}

/* ---- The source ---- */

bool move_vnode_seal(struct move_vnode *vnode, const struct move_copy *copy, uint32_t to)
{
    if (vnode->state != MOVE_OWNED || copy->epoch != vnode->epoch || copy->order <= vnode->epoch)
        return false;
    enter(vnode, MOVE_SEALED);
    vnode->sealed = *copy;
    vnode->to = to;
    vnode->to_epoch = copy->order;
    return true;
}

bool move_vnode_activated(struct move_vnode *vnode, const struct move_copy *copy)
{
    if (!is_sealed_for(vnode, copy))
        return false;
    enter(vnode, MOVE_LEAVING);
    return true;
}

bool move_vnode_refused(struct move_vnode *vnode, const struct move_copy *copy)
{
    if (!is_sealed_for(vnode, copy))
        return false;
    enter(vnode, MOVE_OWNED);
    /* Above the epoch at which the destination would have owned it, so that everybody learns of it;
     * orders are even, so no destination ever gets this epoch. */
    if (!TORC_MUTANT(MOVE_REFUSED_EPOCH_KEPT))
        vnode->epoch = copy->order + 1;
    return true;
}

/* ---- Both ---- */

bool move_vnode_deleted(struct move_vnode *vnode)
{
    if (vnode->state != MOVE_LEAVING)
        return false;
    enter(vnode, MOVE_AWAY);
    return true;
}

bool move_vnode_settle(struct move_vnode *vnode, uint64_t owner_epoch)
{
    if (owner_epoch == 0 ? vnode->state == MOVE_AWAY || vnode->state == MOVE_LEAVING
                         : owner_epoch <= vnode->epoch)
        return false;
    enter(vnode, owner_epoch == 0 ? MOVE_LEAVING : MOVE_OWNED);
    if (owner_epoch != 0)
        vnode->epoch = owner_epoch;
    return true;
}

enum move_answer move_vnode_answer(const struct move_vnode *vnode, const struct move_copy *copy)
{
    if (vnode->epoch >= copy->order)
        return MOVE_ANSWER_ACTIVATED;
    if (is_receiving(vnode, copy))
        return MOVE_ANSWER_TAKING;
    int order = move_copy_compare(copy, &vnode->copy);
    return order > 0 ? MOVE_ANSWER_UNKNOWN : MOVE_ANSWER_REFUSED;
}

bool move_vnode_holds(const struct move_vnode *vnode)
{
    bool receiving = vnode->state == MOVE_RECEIVING, sealed = vnode->state == MOVE_SEALED;
    return vnode->state <= MOVE_LEAVING && (vnode->state != MOVE_OWNED || vnode->epoch > 0) &&
           receiving == (vnode->chunks > 0) && (!receiving || vnode->copy.order > vnode->epoch) &&
           (receiving || vnode->finals == 0) &&
           (vnode->finals > 0) == !base_generation_is_none(vnode->sender) &&
           sealed == (vnode->sealed.order > 0) && (!sealed || vnode->sealed.order > vnode->epoch);
}

void move_vnode_check(const struct move_vnode *vnode)
{
    TORC_ASSERT(move_vnode_holds(vnode));
}
