#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"

#include "shard/move/mover_int.h"

enum {
    SOURCE_OFFER_MS =
        5000, /* If the destination has not taken a vnode by then, another one has its turn. */
    SOURCE_PAUSE_MS = 300,    /* Pause after a copy that failed. */
    SOURCE_SEAL_MS = 2,       /* Pause after the log had no room for SEAL. */
    SOURCE_DEFERRED_MS = 10,  /* Pause while SEAL is deferred. */
    SOURCE_RESERVE_MS = 50,   /* For this time, budget is reserved for an offered copy. */
    SOURCE_HOLD_MS = 500,     /* The longest time for which clients' writes wait for a copy. */
    SOURCE_OPEN_MAX = 64,     /* Keys that SEAL may name at first. They are sent while nobody
                                 owns the vnode. */
    SOURCE_OPEN_DOUBLES = 16, /* After so many rounds, SEAL may name twice as many, */
    SOURCE_OPEN_MOST = 4096,  /* but never more than this. */
    /* By this round SEAL has been allowed the most keys for a while, and clients must slow down. */
    SOURCE_BEHIND_ROUNDS = 7 * SOURCE_OPEN_DOUBLES,
};

static_assert((int)MOVE_PACE_ROW_COST == (int)MOVE_ROW_HEAD_SIZE,
              "forecasts know the size of rows");

/* ---- Copies ---- */

static void copy_fail(struct move_mover *mover, struct mover_copy *copy, uint64_t now_ms,
                      enum wire_trouble obstacle)
{
    mover_copy_clear(mover, copy);
    copy->stage = MOVER_PAUSE;
    copy->obstacle = obstacle;
    copy->resend_at_ms = now_ms + SOURCE_PAUSE_MS;
    mover_wake(mover, copy->resend_at_ms);
}

void mover_source_fini(struct move_mover *mover)
{
    while (mover->copies != NULL)
        mover_copy_end(mover, mover->copies);
}

/* Returns true if another copy may begin. Copies that the destination does not take yet do not count,
 * nor do those to a stalled group, nor those that are sealed or have arrived: their snapshots are sent. */
static bool has_room(const struct move_mover *mover)
{
    uint32_t count = 0, active = 0;
    for (const struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL;
         copy = copy->next) {
        bool arrived = copy->stage == MOVER_COMPARE;
        if (mover_stalls_include(mover, copy->to))
            continue;
        count += !arrived || !mover->postpones;
        active += !arrived && copy->stage != MOVER_FINISH &&
                  (copy->stage != MOVER_OFFER || copy->obstacle == WIRE_TROUBLE_NONE);
    }
    uint32_t divisor = mover->pace.narrows ? MOVE_PACE_COPIES_DIVISOR : 1;
    return count < MOVE_OFFERS_MAX && active * divisor < mover->config.copies_max;
}

/* Returns true if the copy may send more rows of its snapshot. All copies to one group also share a
 * window. More chunks would only wait there, and be dropped when its queue is full. The rounds after a
 * snapshot do not count, because they may never end. */
static bool snapshot_has_window(const struct move_mover *mover, const struct mover_copy *copy)
{
    size_t bytes = 0;
    if (copy->bytes >= mover->config.window_bytes)
        return false;
    for (const struct mover_copy *other = mover_copies_at_work(mover); other != NULL;
         other = other->next) {
        if (other->to == copy->to && other->stage == MOVER_COPY && other->rounds == 0)
            bytes += other->bytes;
    }
    size_t divisor = mover->pace.narrows ? MOVE_PACE_WINDOW_DIVISOR : 1;
    return bytes * divisor < mover->config.group_window_bytes;
}

/* Returns true if a copy could send more rows than the pace has allowed. It gets the budget before a
 * new copy does: the longer a copy takes, the more keys are written meanwhile and sent twice. */
static bool rows_wait_for_pace(const struct move_mover *mover)
{
    if (mover->pace.rate == 0)
        return false;
    const struct mover_copy *copy = mover_copies_at_work(mover);
    while (copy != NULL &&
           (copy->scan == NULL || copy->lacks_row || !snapshot_has_window(mover, copy)))
        copy = copy->next;
    return copy != NULL;
}

/* Returns true if the first chunks of copies that were just offered will use up the budget. Older
 * offers do not count, so that a silent destination does not hold up the others. */
static bool offers_need_budget(const struct move_mover *mover, uint64_t now_ms)
{
    if (mover->pace.rate == 0)
        return false;
    size_t offers = 0;
    for (const struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL;
         copy = copy->next)
        offers += copy->stage == MOVER_OFFER && now_ms - copy->since_ms < SOURCE_RESERVE_MS;
    return (int64_t)(offers * mover->config.chunk_bytes) >= mover->pace.bytes;
}

/* Returns true if there are room and budget for another copy. Without budget, it has the mover look
 * again later. */
static bool copy_may_begin(struct move_mover *mover, uint64_t now_ms)
{
    if (!has_room(mover))
        return false;
    if (!move_pace_allows(&mover->pace) || rows_wait_for_pace(mover))
        mover_wake(mover, move_pace_wake_at(&mover->pace));
    else if (offers_need_budget(mover, now_ms))
        mover_wake(mover, now_ms + SOURCE_RESERVE_MS);
    else
        return true;
    mover->look_for_copies = true;
    return false;
}

static void copy_begin(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                       const struct move_wish *wish, uint64_t now_ms)
{
    const struct move_copy name = {
        .order = wish->order,
        .epoch = log->epoch,
        .generation = mover->generation,
        .number = ++mover->copy_number,
    };
    struct mover_copy *copy = mover_copy_add(mover, vnode, wish->target, &name, now_ms);
    copy->stage = MOVER_OFFER;
    move_pace_spend(&mover->pace, MOVE_PACE_VNODE_COST);
    mover->history->look_from = vnode + 1 < mover->config.vnode_count ? vnode + 1 : 0;
    mover->history->counters.copies++;
}

/* ---- Sending ---- */

static void chunk_send(struct move_mover *mover, struct mover_copy *copy, struct base_bytes entry,
                       const struct move_turn *turn)
{
    const struct move_message message = {
        .from = mover->config.group,
        .to = copy->to,
        .vnode = copy->vnode,
        .copy = copy->name,
        .entry = entry,
    };
    turn->send(turn->context, &message);
}

static void wait_begin(const struct move_mover *mover, struct mover_copy *copy, uint64_t now_ms)
{
    copy->waits_ms = now_ms;
    copy->resend_at_ms = now_ms + mover->config.resend_ms;
}

/* Whether the timeout has passed, without the time for which the message or its answer may be queued. */
static bool is_overdue(const struct move_mover *mover, struct mover_copy *copy,
                       const struct move_turn *turn)
{
    if (copy->resend_at_ms != 0) {
        size_t size = copy->first != NULL ? copy->first->size : 0;
        copy->resend_at_ms = base_delay_start(turn->delay, copy->waits_ms, BASE_DELAY_ROUND_TRIP) +
                             mover->config.resend_ms + base_delay_of_size(size);
    }
    return turn->now_ms >= copy->resend_at_ms;
}

/* Sends chunks up to the size of the window. Sends all of them again if the destination has not
 * answered for too long. */
static void chunks_send(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn)
{
    if (copy->heard) /* The destination is alive, so the timeout starts again. */
        wait_begin(mover, copy, turn->now_ms);
    copy->heard = false;
    bool again = is_overdue(mover, copy, turn);
    if (again && copy->first != NULL && copy->first->sent)
        mover_stall_repeated(mover, copy);
    size_t bytes = 0;
    for (struct mover_chunk *chunk = copy->first; chunk != NULL; chunk = chunk->next) {
        if (bytes >= mover->config.window_bytes)
            break;
        bytes += chunk->size;
        if (chunk->sent && !again)
            continue;
        mover->history->counters.sent_again += chunk->sent;
        copy->sent_bytes += chunk->sent ? 0 : chunk->size; /* Repeats are no progress. */
        chunk->sent = true;
        wait_begin(mover, copy, turn->now_ms);
        chunk_send(mover, copy, base_bytes_of(chunk->bytes, chunk->size), turn);
    }
    if (copy->first != NULL)
        mover_wake(mover, copy->resend_at_ms);
}

/* ---- OFFER ---- */

static void offer(struct move_mover *mover, struct mover_copy *copy, const struct move_turn *turn)
{
    const struct move_entry first = {
        .kind = MOVE_ENTRY_CHUNK, .vnode = copy->vnode, .copy = copy->name, .number = 0};
    uint8_t bytes[256];
    /* No other vnode would fare better at a stalled group, and new offers would use up the pace. */
    bool stays = mover_is_stalled(copy) && !turn->paused;
    if (copy->obstacle != WIRE_TROUBLE_NONE && !stays &&
        turn->now_ms - copy->since_ms > SOURCE_OFFER_MS) {
        mover_copy_end(mover, copy);
        return;
    }
    if (is_overdue(mover, copy, turn)) {
        size_t size = move_entry_size(&first);
        TORC_ASSERT(size <= sizeof(bytes));
        move_entry_write(&first, bytes);
        if (copy->resend_at_ms != 0)
            mover_stall_repeated(mover, copy);
        chunk_send(mover, copy, base_bytes_of(bytes, size), turn);
        wait_begin(mover, copy, turn->now_ms);
    }
    mover_wake(mover, copy->resend_at_ms);
}

/* ---- COPY ---- */

/* Returns true if so few keys are left that they can be sent while nobody owns the vnode. The size of
 * the last round tells how fast clients write. For a vnode that is written all the time, more and more
 * keys are allowed, so that its copy ends. */
static bool is_nearly_done(const struct move_mover *mover, const struct mover_copy *copy)
{
    size_t left = move_changes_count(copy->changes), most = SOURCE_OPEN_MAX;
    for (uint32_t i = copy->rounds / SOURCE_OPEN_DOUBLES; i > 0 && most < SOURCE_OPEN_MOST; i--)
        most *= 2;
    bool small =
        copy->round_bytes <= mover->config.chunk_bytes || copy->rounds >= 2 * SOURCE_OPEN_DOUBLES;
    return left == 0 || (copy->rounds > 0 && left <= most && small &&
                         move_changes_bytes(copy->changes) <= mover->config.entry_bytes_max);
}

/* Returns true if the copy can end only if clients write less. Clients do not wait for a destination
 * that has stopped to acknowledge chunks. */
static bool must_hold_writes(const struct move_mover *mover, const struct mover_copy *copy)
{
    if (copy->first == NULL || copy->repeats > 0)
        return false;
    return mover_changes_fill(mover, copy, MOVER_HOLD_SHARE) ||
           (copy->rounds >= SOURCE_BEHIND_ROUNDS &&
            move_changes_count(copy->changes) > copy->keys_allowed);
}

enum wire_trouble mover_source_obstacle(const struct move_mover *mover,
                                        const struct mover_copy *copy)
{
    /* A copy that waits for the shared window has sent nothing that could go unanswered. */
    bool waits = copy->scan != NULL && mover_stalls_include(mover, copy->to) &&
                 !snapshot_has_window(mover, copy);
    if ((mover_is_stalled(copy) || waits) && copy->obstacle == WIRE_TROUBLE_NONE)
        return WIRE_TROUBLE_SINK_DOWN;
    if (copy->stage != MOVER_COPY || copy->is_locked)
        return copy->obstacle;
    if (copy->has_held_writes && !is_nearly_done(mover, copy))
        return WIRE_TROUBLE_VNODE_OUTRUNS;
    return copy->obstacle;
}

/* Keeps transactions off the vnode, and other entries out of the log, until SEAL can be proposed. Gives
 * up after lock_wait_ms, so that clients can go on, and tries again after the same time. */
static void try_to_seal(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn)
{
    if (turn->defers_seals) {
        copy->seal_deadline_ms = BASE_NEVER;
        copy->is_locked = false;
        mover_wake(mover, turn->now_ms + SOURCE_DEFERRED_MS);
        return;
    }
    if (turn->now_ms < copy->locks_on_until_ms) {
        mover_wake(mover, copy->locks_on_until_ms);
        return;
    }
    if (copy->seal_deadline_ms == BASE_NEVER)
        copy->seal_deadline_ms = turn->now_ms + mover->config.lock_wait_ms;
    copy->is_locked = mover->group.is_locked(mover->group.context, copy->vnode);
    /* The mover has an earlier turn as soon as locks are released, or the log is quiet. */
    mover_wake(mover, copy->seal_deadline_ms);
    if (copy->is_locked)
        return;
    mover->wants_quiet = true;
    if (!turn->quiet && !TORC_MUTANT(MOVE_SEALED_AMID_WRITES))
        return;
    if (!mover_seal_propose(mover, copy, turn)) {
        mover_wake(mover, turn->now_ms + SOURCE_SEAL_MS);
        return;
    }
    copy->stage = MOVER_SEAL;
    mover->wants_quiet = false;
}

/* Returns true if written keys should go into a chunk although the snapshot has not ended. The
 * snapshot of a large vnode takes so long that the leader could not remember them all. */
static bool changes_are_due_early(const struct move_mover *mover, const struct mover_copy *copy)
{
    struct base_bytes key;
    return copy->bytes < mover->config.window_bytes &&
           mover_changes_fill(mover, copy, MOVER_EARLY_SHARE) &&
           move_changes_next(copy->changes, &key);
}

/* Makes chunks while the snapshot lasts. Its rows and written keys take turns, so that both go on. */
static enum torc_status snapshot_chunks(struct move_mover *mover, struct mover_copy *copy,
                                        uint64_t now_ms)
{
    enum torc_status status = TORC_OK;
    while (status == TORC_OK) {
        bool may_scan = snapshot_has_window(mover, copy) && move_pace_allows(&mover->pace);
        if ((!may_scan || copy->next_number % 2 == 0) && changes_are_due_early(mover, copy)) {
            if (!mover_written_rows_have_come(mover, copy, mover->config.chunk_bytes))
                return TORC_IO;
            status = mover_chunk_of_written(mover, copy);
            mover_rows_release(mover, copy);
        } else if (may_scan && mover->scanned_bytes < mover->config.chunk_bytes) {
            status = mover_chunk_of_snapshot(mover, copy);
        } else {
            if (may_scan)
                mover_wake(mover, now_ms);
            break;
        }
    }
    if (status != TORC_NOT_FOUND)
        return status;
    mover->group.scan_end(copy->scan);
    copy->scan = NULL;
    return TORC_OK;
}

/* Makes the chunks of the next round of written keys. From SOURCE_BEHIND_ROUNDS on, clients may write
 * one key for every two that are sent, so the copy catches up. */
static enum torc_status round_chunks(struct move_mover *mover, struct mover_copy *copy)
{
    enum torc_status status = TORC_OK;
    uint64_t rows_before = copy->sent_rows;
    if (!mover_written_rows_have_come(mover, copy,
                                      mover->config.window_bytes + mover->config.chunk_bytes))
        return TORC_IO;
    if (++copy->rounds <= SOURCE_BEHIND_ROUNDS)
        copy->keys_allowed = move_changes_count(copy->changes);
    copy->round_bytes = 0;
    while (status == TORC_OK && copy->bytes < mover->config.window_bytes && copy->held_keys > 0)
        status = mover_chunk_of_written(mover, copy);
    mover_rows_release(mover, copy);
    uint64_t fewer = (copy->sent_rows - rows_before + 1) / 2;
    copy->keys_allowed -= fewer < copy->keys_allowed ? fewer : copy->keys_allowed;
    return status;
}

/* Sends the rows of the snapshot, then the keys that were written since. Returns false if the copy has
 * failed. */
static bool copy_rows(struct move_mover *mover, struct mover_copy *copy,
                      const struct move_turn *turn)
{
    enum torc_status status = TORC_OK;
    if (copy->scan != NULL)
        status = snapshot_chunks(mover, copy, turn->now_ms);
    /* A round begins when the destination has everything that was sent. */
    if (copy->scan == NULL && copy->first == NULL && !is_nearly_done(mover, copy))
        status = round_chunks(mover, copy);
    if (status != TORC_OK && status != TORC_IO) {
        copy_fail(mover, copy, turn->now_ms,
                  status == TORC_TOO_LARGE ? WIRE_TROUBLE_VALUE_TOO_LARGE
                                           : WIRE_TROUBLE_VNODE_DAMAGED);
        return false;
    }
    if (copy->scan != NULL && !move_pace_allows(&mover->pace))
        mover_wake(mover, move_pace_wake_at(&mover->pace));
    chunks_send(mover, copy, turn);
    return true;
}

static void copy_turn(struct move_mover *mover, struct mover_copy *copy,
                      const struct move_turn *turn)
{
    if (copy->overflowed) {
        mover->history->counters.overflows++;
        copy_fail(mover, copy, turn->now_ms, WIRE_TROUBLE_VNODE_OVERFLOWS);
        return;
    }
    if (!copy_rows(mover, copy, turn))
        return;
    if (must_hold_writes(mover, copy))
        mover->holds_writes = copy->has_held_writes = true;
    if (turn->now_ms >= copy->seal_deadline_ms) {
        mover->history->counters.locked += copy->is_locked;
        copy->seal_deadline_ms = BASE_NEVER;
        copy->locks_on_until_ms = turn->now_ms + mover->config.lock_wait_ms;
    }
    if (copy->scan == NULL && copy->first == NULL && is_nearly_done(mover, copy))
        try_to_seal(mover, copy, turn);
    else
        copy->is_locked = false;
}

void move_mover_unlocked(struct move_mover *mover)
{
    for (const struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL;
         copy = copy->next) {
        if (copy->is_locked)
            mover_wake(mover, 0);
    }
}

void move_mover_written(struct move_mover *mover, uint32_t vnode, struct base_bytes key)
{
    struct mover_copy *copy = mover_copy_of(mover, vnode);
    mover_sink_written(mover, vnode);
    if (copy == NULL || copy->changes == NULL)
        return;
    copy->overflowed |= !move_changes_written(copy->changes, key);
    if ((copy->scan == NULL ? copy->first == NULL : changes_are_due_early(mover, copy)) ||
        (!mover->holds_writes && must_hold_writes(mover, copy)))
        mover_wake(mover, 0);
}

/* ---- FINISH ---- */

static void finish_begin(struct move_mover *mover, struct mover_copy *copy, uint64_t now_ms)
{
    mover_copy_clear(mover, copy);
    copy->stage = MOVER_FINISH;
    copy->obstacle = WIRE_TROUBLE_NONE;
    copy->next_number = 0;
    copy->resend_at_ms = 0;
    if (!mover_chunks_finish(mover, copy))
        copy_fail(mover, copy, now_ms, WIRE_TROUBLE_VNODE_UNREADABLE);
}

/* ---- What becomes of it ---- */

static void sealed_look(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                        const struct move_wish *wish, const struct move_turn *turn)
{
    struct mover_copy *copy = mover_copy_of(mover, vnode);
    if (copy != NULL && !move_copy_equal(&copy->name, &log->sealed)) {
        mover_copy_end(mover, copy);
        copy = NULL;
    }
    if (copy == NULL)
        copy = mover_copy_add(mover, vnode, log->to, &log->sealed, turn->now_ms);
    if (copy->stage == MOVER_SEAL) {
        mover->history->counters.moved_vnodes++;
        mover->history->counters.moved_keys += copy->snapshot_keys;
        mover->history->counters.moved_bytes += copy->snapshot_bytes;
    }
    if (copy->stage < MOVER_FINISH) {
        mover->history->counters.sealed++;
        mover->look_for_copies = true;
        finish_begin(mover, copy, turn->now_ms);
    }
    if (wish->epoch >= copy->name.order && copy->stage != MOVER_COMPARE &&
        copy->stage != MOVER_END) {
        mover_copy_clear(mover, copy);
        mover_compare_begin(mover, copy);
    }
}

/* Returns true if the copy is of no use any more, because of the log or the map. */
static bool is_past(const struct move_mover *mover, const struct mover_copy *copy,
                    const struct move_vnode *log, const struct move_wish *wish)
{
    if (log->state != MOVE_OWNED || copy->stage == MOVER_FINISH || copy->stage == MOVER_COMPARE ||
        copy->stage == MOVER_END)
        return true;
    if (copy->stage ==
        MOVER_SEAL) /* If SEAL was applied and the vnode is still owned, SEAL had no effect. */
        return mover_proposed_of(mover, copy->vnode) == 0;
    return wish->order != copy->name.order || wish->target != copy->to ||
           log->epoch != copy->name.epoch;
}

void mover_source_look(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                       const struct move_turn *turn)
{
    struct mover_copy *copy = mover_copy_of(mover, vnode);
    bool may_begin =
        log->state == MOVE_OWNED && !turn->paused && !turn->defers_copies && !mover->begins_no_more;
    if (copy == NULL && log->state != MOVE_SEALED && !may_begin)
        return;
    struct move_wish wish = mover->group.wish(mover->group.context, vnode);
    if (log->state == MOVE_SEALED) {
        sealed_look(mover, vnode, log, &wish, turn);
        return;
    }
    if (copy != NULL && is_past(mover, copy, log, &wish)) {
        mover_copy_end(mover, copy);
        copy = NULL;
    }
    if (copy != NULL || !may_begin || wish.target == 0 || wish.target == mover->config.group ||
        wish.order <= log->epoch || mover_stalls_include(mover, wish.target))
        return;
    if (copy_may_begin(mover, turn->now_ms))
        copy_begin(mover, vnode, log, &wish, turn->now_ms);
    else
        mover->begins_no_more = true;
}

/* Returns why the destination does not take a vnode. */
static enum wire_trouble obstacle_there(enum move_obstacle obstacle)
{
    switch (obstacle) {
    case MOVE_OBSTACLE_NONE:
        break;
    case MOVE_OBSTACLE_DISK_FULL:
        return WIRE_TROUBLE_SINK_FULL;
    case MOVE_OBSTACLE_LEAVING:
        return WIRE_TROUBLE_SINK_DELETES;
    case MOVE_OBSTACLE_BUSY:
        return WIRE_TROUBLE_SINK_BUSY;
    case MOVE_OBSTACLE_CLOCK:
        return WIRE_TROUBLE_SINK_AHEAD;
    }
    return WIRE_TROUBLE_NONE;
}

static void taking_heard(struct move_mover *mover, struct mover_copy *copy,
                         const struct move_message *message)
{
    if (copy->stage == MOVER_OFFER) {
        copy->accepted = message->chunks > 0;
    } else if (copy->stage == MOVER_COPY) {
        copy->heard |= mover_chunks_taken(mover, copy, message->chunks);
        move_changes_taken(copy->changes, message->chunks);
    } else if (copy->stage == MOVER_FINISH &&
               base_generation_equal(message->sender, mover->generation)) {
        copy->heard |= mover_chunks_taken(mover, copy, message->finals);
    }
}

static void finished(struct move_mover *mover, struct mover_copy *copy, enum move_answer answer)
{
    mover_copy_clear(mover, copy);
    if (answer == MOVE_ANSWER_ACTIVATED) {
        mover_compare_begin(mover, copy);
        return;
    }
    copy->stage = MOVER_END;
    copy->answer = answer;
}

void mover_source_answered(struct move_mover *mover, const struct move_message *message)
{
    struct mover_copy *copy = mover_copy_of(mover, message->vnode);
    if (copy == NULL || message->from != copy->to ||
        (!move_copy_equal(&copy->name, &message->copy) && !TORC_MUTANT(MOVE_OLD_ANSWER_COUNTS)))
        return;
    mover_stall_answered(mover, copy, message);
    bool over = message->answer == MOVE_ANSWER_ACTIVATED || message->answer == MOVE_ANSWER_REFUSED;
    if (copy->stage == MOVER_OFFER)
        copy->obstacle = obstacle_there(message->obstacle);
    if (message->answer == MOVE_ANSWER_TAKING && message->obstacle == MOVE_OBSTACLE_CLOCK &&
        copy->stage < MOVER_SEAL)
        copy->failed = true; /* The answer to the next offer shows the obstacle. */
    else if (message->answer == MOVE_ANSWER_TAKING)
        taking_heard(mover, copy, message);
    else if (over && copy->stage == MOVER_FINISH)
        finished(mover, copy, message->answer);
    else if (over && copy->stage < MOVER_SEAL)
        copy->failed = true;
    if (copy->stage == MOVER_COMPARE && message->answer == MOVE_ANSWER_ACTIVATED)
        mover_compare_heard(copy, message);
}

/* Proposes an entry with the destination's answer. */
static void end_propose(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn)
{
    bool activated = copy->answer == MOVE_ANSWER_ACTIVATED;
    const struct move_entry entry = {
        .kind = activated ? MOVE_ENTRY_ACTIVATED : MOVE_ENTRY_REFUSED,
        .vnode = copy->vnode,
        .copy = copy->name,
    };
    if (mover_proposed_of(mover, copy->vnode) > 0 || !mover_propose_own(mover, turn, &entry))
        return;
    mover->history->counters.activated += activated;
    mover->history->counters.refused += !activated;
}

static void one_turn(struct move_mover *mover, struct mover_copy *copy,
                     const struct move_turn *turn)
{
    if (copy->failed && copy->stage < MOVER_SEAL)
        copy_fail(mover, copy, turn->now_ms, WIRE_TROUBLE_SINK_REFUSED);
    if (turn->clock_is_ahead && (copy->stage == MOVER_OFFER || copy->stage == MOVER_COPY))
        copy_fail(mover, copy, turn->now_ms, WIRE_TROUBLE_SOURCE_AHEAD);
    if (copy->stage == MOVER_OFFER && copy->accepted && mover_stalls_grant_snapshot(mover))
        mover_rows_begin(mover, copy);
    /* The copy's snapshot keeps deleted rows on the disks, and the destination may wait for that very space. */
    if (copy->stage == MOVER_COPY && copy->meets_full_disk && copy->first != NULL &&
        mover_is_stalled(copy))
        mover_copy_offer_again(mover, copy);
    switch (copy->stage) {
    case MOVER_OFFER:
        offer(mover, copy, turn);
        break;
    case MOVER_COPY:
        copy_turn(mover, copy, turn);
        break;
    case MOVER_SEAL:
        break;
    case MOVER_FINISH:
        chunks_send(mover, copy, turn);
        break;
    case MOVER_COMPARE:
        if (!mover->postpones)
            mover_compare_turn(mover, copy, turn);
        break;
    case MOVER_END:
        end_propose(mover, copy, turn);
        break;
    case MOVER_PAUSE:
        if (turn->now_ms >= copy->resend_at_ms)
            mover_copy_end(mover, copy);
        else
            mover_wake(mover, copy->resend_at_ms);
        break;
    }
}

void mover_source_turn(struct move_mover *mover, const struct move_turn *turn)
{
    struct mover_copy *next;
    bool held = mover->holds_writes;
    mover->holds_writes = false;
    mover->scanned_bytes = 0;
    for (struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL; copy = next) {
        next = copy->next;
        one_turn(mover, copy, turn);
    }
    /* No request may run into its timeout, so the waiting ones are let through now and then. */
    if (!held)
        mover->holds_until_ms = turn->now_ms + SOURCE_HOLD_MS;
    mover->holds_writes &= turn->now_ms < mover->holds_until_ms;
    if (mover->holds_writes)
        mover_wake(mover, mover->holds_until_ms);
}

bool move_mover_keeps_locks_off(const struct move_mover *mover, uint32_t vnode)
{
    const struct mover_copy *copy = mover_copy_of(mover, vnode);
    return copy != NULL && copy->stage == MOVER_COPY && copy->seal_deadline_ms != BASE_NEVER;
}
