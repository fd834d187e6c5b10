/* The planted bugs of shard/move/ that need code of their own. lib/base/mutant.h says what each does. */
#include "lib/base/mutant.h"
#include "shard/move/entry.h"
#include "shard/move/mover_int.h"
#include "shard/move/vnode.h"
#include "tests/sim/planted/wrap.h"

WRAP(move_entry_read);
enum torc_status wrapped_move_entry_read(struct base_bytes bytes, struct move_entry *ret_entry)
{
    enum torc_status status = real_move_entry_read(bytes, ret_entry);
    if (TORC_MUTANT(MOVE_OPEN_UNNAMED) && status == TORC_OK && ret_entry->kind == MOVE_ENTRY_SEAL)
        ret_entry->rows.size = 0;
    return status;
}

static const struct mover_copy *scanned; /* The copy for which a chunk is being made. */

WRAP(mover_chunk_of_snapshot);
enum torc_status wrapped_mover_chunk_of_snapshot(struct move_mover *mover, struct mover_copy *copy)
{
    scanned = copy;
    enum torc_status status = real_mover_chunk_of_snapshot(mover, copy);
    scanned = NULL;
    return status;
}

static bool loses_row(void)
{
    return TORC_MUTANT(MOVE_ROW_LOST) && scanned != NULL && scanned->sent_rows == 0;
}

WRAP(move_row_size);
size_t wrapped_move_row_size(const struct move_row *row)
{
    return loses_row() ? 0 : real_move_row_size(row);
}

WRAP(move_row_write);
void wrapped_move_row_write(const struct move_row *row, uint8_t *at)
{
    if (!loses_row())
        real_move_row_write(row, at);
}

WRAP(move_vnode_chunk);
bool wrapped_move_vnode_chunk(struct move_vnode *vnode, const struct move_copy *copy,
                              uint64_t number)
{
    bool begins =
        number == 0 && copy->order > vnode->epoch && move_copy_compare(copy, &vnode->copy) > 0;
    if (TORC_MUTANT(MOVE_ON_REMAINS) && begins && vnode->state == MOVE_RECEIVING)
        vnode->state = MOVE_AWAY; /* As if the rows of the earlier copy were deleted. */
    return real_move_vnode_chunk(vnode, copy, number);
}

WRAP(move_vnode_deleted);
bool wrapped_move_vnode_deleted(struct move_vnode *vnode)
{
    bool is_deleted = real_move_vnode_deleted(vnode);
    if (TORC_MUTANT(MOVE_EPOCH_FORGOTTEN) && is_deleted)
        vnode->epoch = 0;
    return is_deleted;
}

WRAP(move_vnode_settle);
bool wrapped_move_vnode_settle(struct move_vnode *vnode, uint64_t owner_epoch)
{
    return !(TORC_MUTANT(RECOVER_CLAIM_STAYS) && owner_epoch == 0) &&
           real_move_vnode_settle(vnode, owner_epoch);
}

WRAP(move_vnode_seal);
bool wrapped_move_vnode_seal(struct move_vnode *vnode, const struct move_copy *copy, uint32_t to)
{
    bool is_sealed = real_move_vnode_seal(vnode, copy, to);
    if (TORC_MUTANT(MOVE_CLEANED_EARLY) && is_sealed)
        (void)move_vnode_activated(vnode, copy);
    return is_sealed;
}

WRAP(move_vnode_answer);
enum move_answer wrapped_move_vnode_answer(const struct move_vnode *vnode,
                                           const struct move_copy *copy)
{
    enum move_answer answer = real_move_vnode_answer(vnode, copy);
    if (TORC_MUTANT(MOVE_REFUSED_EARLY) && answer == MOVE_ANSWER_TAKING && vnode->finals > 0)
        return MOVE_ANSWER_REFUSED;
    if (TORC_MUTANT(MOVE_ACTIVATED_GUESSED) && answer == MOVE_ANSWER_REFUSED)
        return MOVE_ANSWER_ACTIVATED;
    if (TORC_MUTANT(MOVE_OLD_COPY_UNANSWERED) && answer == MOVE_ANSWER_REFUSED &&
        !move_copy_equal(copy, &vnode->copy))
        return MOVE_ANSWER_UNKNOWN;
    return answer;
}
