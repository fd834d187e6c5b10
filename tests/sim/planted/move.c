/* The planted bugs of shard/move/ that need code of their own. lib/base/mutant.h says what each does. */
#include "lib/base/mutant.h"
#include "shard/move/entry.h"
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
