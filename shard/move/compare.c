/*
 * Compares the rows of a vnode that has left with those that arrived, before they are deleted here.
 * Both groups count their rows. If the counts differ, the copy has lost or changed something, and
 * only the source still has the correct rows.
 *
 * Then the mover asks to pause moves in the cluster map. While they are paused, rows that differ or
 * cannot be compared are kept. The pause is in the map, so the rows also survive a change of
 * leader. They are deleted when an operator ends the pause.
 */
#include "shard/move/mover_int.h"

/* A new owner that is silent may have lost its majority, and then the old copy may be the only whole one. So the
 * rows are kept. Only where the group may have been removed without a trace, they count as not comparable after
 * this time. */
enum { COMPARE_SILENCE_MS = 60000 };

void mover_compare_begin(struct move_mover *mover, struct mover_copy *copy)
{
    copy->stage = MOVER_COMPARE;
    copy->resend_at_ms = copy->silent_from_ms = 0;
    copy->heard = true;
    mover->look_for_copies = true; /* The copy has arrived, which makes room for another one. */
    mover_wake(mover, 0);
}

void mover_compare_heard(struct mover_copy *copy, const struct move_message *message)
{
    copy->heard = true;
    if (copy->counted)
        return;
    copy->counted = message->counting == MOVE_COUNTING_DONE;
    copy->uncounted = message->counting == MOVE_COUNTING_NONE;
    copy->theirs = message->tally;
}

static void ask(struct move_mover *mover, struct mover_copy *copy, const struct move_turn *turn)
{
    const struct move_message message = {
        .from = mover->config.group, .to = copy->to, .vnode = copy->vnode, .copy = copy->name};
    if (turn->now_ms >= copy->resend_at_ms) {
        copy->resend_at_ms = turn->now_ms + mover->config.resend_ms;
        turn->send(turn->context, &message);
    }
    mover_wake(mover, copy->resend_at_ms);
}

/* Ends a comparison: the old rows may be deleted. */
static void compare_end(struct move_mover *mover, struct mover_copy *copy)
{
    copy->stage = MOVER_END;
    copy->answer = MOVE_ANSWER_ACTIVATED;
    copy->obstacle = WIRE_TROUBLE_NONE;
    mover_wake(mover, 0);
}

/* Ends a comparison for which the destination has no count. */
static void end_uncompared(struct move_mover *mover, struct mover_copy *copy,
                           const struct move_turn *turn)
{
    if (turn->paused) {
        copy->obstacle = WIRE_TROUBLE_COPY_UNCOMPARED;
        return;
    }
    mover->history->counters.uncompared++;
    compare_end(mover, copy);
}

/* Compares the counts of both groups. */
static void compare(struct move_mover *mover, struct mover_copy *copy,
                    const struct move_tally *ours, const struct move_turn *turn)
{
    if (move_tally_equal(ours, &copy->theirs)) {
        mover->history->counters.compared++;
        compare_end(mover, copy);
        return;
    }
    mover->history->counters.differing++;
    copy->differs = mover->has_differed = true;
    copy->pause_seen = turn->paused;
    copy->obstacle = WIRE_TROUBLE_COPY_DIFFERS;
}

bool move_mover_wants_pause(const struct move_mover *mover)
{
    const struct mover_copy *copy = mover->has_differed ? mover->copies : NULL;
    while (copy != NULL && (!copy->differs || copy->pause_seen))
        copy = copy->next;
    return copy != NULL;
}

void mover_compare_turn(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn)
{
    const struct mover_count *ours = mover_count_of(mover, copy->vnode, &copy->name);
    if (copy->heard)
        copy->silent_from_ms = turn->now_ms;
    copy->heard = false;
    bool silent = !copy->counted && !turn->removed_groups_answer &&
                  turn->now_ms - copy->silent_from_ms >= COMPARE_SILENCE_MS;
    if (copy->differs) {
        copy->pause_seen |= turn->paused;
        if (copy->pause_seen && !turn->paused)
            compare_end(mover, copy);
    } else if (copy->uncounted || silent) {
        end_uncompared(mover, copy, turn);
    } else if (copy->counted && ours != NULL && ours->done) {
        compare(mover, copy, &ours->tally, turn);
    } else {
        if (ours == NULL)
            mover_count_begin(mover, copy->vnode, &copy->name, 0 /* source */);
        if (!copy->counted)
            ask(mover, copy, turn);
    }
}
