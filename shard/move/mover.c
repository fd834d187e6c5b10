#include "shard/move/mover.h"

#include <string.h>

#include "lib/base/assert.h"
#include "shard/move/mover_int.h"

enum {
    MOVER_RECEIVED_BYTES_MAX = 16 << 20,
    MOVER_HELD_RETRY_MS = 10,
    MOVER_POSTPONE_MS = 30000,
    MOVER_REST_MS = 3000, /* Postponed work begins if no copy has gone on for this time. */
    MOVER_BULK_BYTES = 2 << 20,
    /* Finding a vnode's first row takes time too, so one turn counts no more vnodes than this. */
    COUNTS_IN_TURN_MAX = 64,
    COUNTS_READING_MAX = 8, /* Counts that wait for the disk at once. Each has rows in memory. */
};

/* ---- Lifecycle ---- */

struct move_mover_config move_mover_preset(uint32_t group, uint32_t vnode_count,
                                           size_t entry_bytes_max)
{
    enum { CHUNK_BYTES = 256 << 10 };
    return (struct move_mover_config){
        .group = group,
        .vnode_count = vnode_count,
        .copies_max = 8,
        .takes_max = 32,
        .chunk_bytes = entry_bytes_max < CHUNK_BYTES ? entry_bytes_max : CHUNK_BYTES,
        .window_bytes = 512 << 10,
        .group_window_bytes = 2 << 20,
        .changes_bytes_max = 32 << 20,
        .entry_bytes_max = entry_bytes_max,
        .resend_ms = 300,
        .lock_wait_ms = 500,
    };
}

struct move_mover *move_mover_new(const struct move_mover_config *config,
                                  const struct move_group *group,
                                  struct move_mover_history *history,
                                  struct base_generation generation, uint64_t now_ms,
                                  const struct base_allocator *allocator)
{
    struct move_mover *mover = base_alloc_zero(allocator, sizeof(*mover));
    TORC_ASSERT(config->chunk_bytes <= config->entry_bytes_max);
    mover->allocator = allocator;
    mover->config = *config;
    mover->group = *group;
    mover->history = history;
    mover->generation = generation;
    mover->pace = move_pace_begin(now_ms);
    /* The last leader may have postponed many comparisons. They must not keep this one from copying,
     * because the destination does not count before its unfinished copies have ended. */
    mover->copied_from_ms = now_ms;
    mover->copied_until_ms = now_ms + MOVER_REST_MS;
    mover->look_at_all = true;
    mover->leaving = MOVER_NO_VNODE;
    return mover;
}

static void received_drop(struct move_mover *mover, struct mover_received **link)
{
    struct mover_received *received = *link;
    *link = received->next;
    mover->received_bytes -= received->size;
    base_free(mover->allocator, received, received->size);
}

static void proposed_forget(struct move_mover *mover)
{
    if (mover->proposed != NULL)
        base_free(mover->allocator, mover->proposed,
                  mover->config.vnode_count * sizeof(*mover->proposed));
    mover->proposed = NULL;
}

void move_mover_free(struct move_mover *mover)
{
    if (mover == NULL)
        return;
    const struct base_allocator *allocator = mover->allocator;
    mover_source_fini(mover);
    mover_sink_fini(mover);
    mover_counts_fini(mover);
    while (mover->received != NULL)
        received_drop(mover, &mover->received);
    base_array_free(allocator, mover->touched, &mover->touched_capacity, sizeof(*mover->touched));
    base_array_free(allocator, mover->stalled, &mover->stalled_capacity, sizeof(*mover->stalled));
    proposed_forget(mover);
    base_array_free(allocator, mover->scratch, &mover->scratch_capacity, 1);
    base_free(allocator, mover, sizeof(*mover));
}

/* The mover does not know which entries were dropped, so it may propose some of them twice. The
 * second one has no effect. */
void move_mover_dropped(struct move_mover *mover)
{
    proposed_forget(mover);
    mover->look_at_all = true;
    mover->wake_at_ms = 0;
}

/* ---- Events ---- */

/* Returns true for the entries that a source sends for the destination's log. */
static bool is_for_destination(enum move_entry_kind kind)
{
    return kind == MOVE_ENTRY_CHUNK || kind == MOVE_ENTRY_FINAL || kind == MOVE_ENTRY_ACTIVATE;
}

bool move_mover_is_valid_message(const struct move_mover_config *config,
                                 const struct move_message *message)
{
    struct move_entry entry;
    if (message->to != config->group || message->from == message->to ||
        message->vnode >= config->vnode_count)
        return false;
    return message->entry.size == 0 ||
           (move_entry_read(message->entry, &entry) == TORC_OK && is_for_destination(entry.kind) &&
            entry.vnode == message->vnode && move_copy_equal(&entry.copy, &message->copy));
}

/* Returns true for a chunk with rows that the group has not proposed yet. Only such chunks may wait: offers have no
 * rows, and the vnode of a final chunk has no owner. */
static bool is_new_chunk(const struct move_mover *mover, const struct move_message *message)
{
    struct move_entry entry;
    const struct mover_take *take = mover_take_of(mover, message->vnode);
    return message->entry.size > 0 && move_entry_read(message->entry, &entry) == TORC_OK &&
           entry.kind == MOVE_ENTRY_CHUNK && entry.number > 0 &&
           (take == NULL || entry.number >= take->chunks);
}

/* Sources repeat the chunks that wait here. Those must not take the room of the final chunks. */
static bool is_surplus(const struct move_mover *mover, const struct move_message *message)
{
    if (!mover->holds_chunks)
        return false;
    const struct mover_received *held = mover->received;
    while (held != NULL && !base_bytes_equal(held->message.entry, message->entry))
        held = held->next;
    return held != NULL || mover->received_bytes > MOVER_RECEIVED_BYTES_MAX / 2;
}

enum torc_status move_mover_receive(struct move_mover *mover, const struct move_message *message)
{
    if (!move_mover_is_valid_message(&mover->config, message))
        return TORC_MALFORMED;
    mover->wake_at_ms = 0;
    if (message->is_answer) {
        mover_source_answered(mover, message);
        return TORC_OK;
    }
    bool may_wait = is_new_chunk(mover, message);
    size_t size = sizeof(struct mover_received) + message->entry.size;
    if ((mover->received_bytes + size > MOVER_RECEIVED_BYTES_MAX && mover->received != NULL) ||
        (may_wait && is_surplus(mover, message)))
        return TORC_OK; /* The sender repeats the message. */
    struct mover_received *received = base_alloc(mover->allocator, size);
    received->next = NULL;
    received->message = *message;
    received->size = size;
    received->may_wait = may_wait;
    if (message->entry.size > 0)
        memcpy(received->entry, message->entry.data, message->entry.size);
    received->message.entry.data = received->entry;
    if (mover->received_last == NULL)
        mover->received = received;
    else
        mover->received_last->next = received;
    mover->received_last = received;
    mover->received_bytes += size;
    return TORC_OK;
}

void move_mover_applied(struct move_mover *mover, uint32_t vnode)
{
    if (mover_proposed_of(mover, vnode) > 0)
        mover->proposed[vnode]--;
    struct mover_take *take = mover_take_of(mover, vnode);
    if (take != NULL)
        mover_sink_applied(mover, take);
    mover->wake_at_ms = 0;
    if (mover->touched_count > 0 && mover->touched[mover->touched_count - 1] == vnode)
        return;
    mover->touched = base_array_reserve(mover->allocator, mover->touched, &mover->touched_capacity,
                                        mover->touched_count + 1, sizeof(*mover->touched));
    mover->touched[mover->touched_count++] = vnode;
}

void move_mover_mapped(struct move_mover *mover)
{
    mover->look_at_all = true;
    mover->wake_at_ms = 0;
}

void move_mover_wrote(struct move_mover *mover, uint64_t ms)
{
    move_pace_wrote(&mover->pace, ms);
    mover->history->counters.writing_ms += ms;
}

/* ---- The turn ---- */

/* Decides what to do about a vnode, from its state in the log and in the map. */
static void mover_look(struct move_mover *mover, uint32_t vnode, const struct move_turn *turn)
{
    const struct move_vnode *log = mover->group.vnode(mover->group.context, vnode);
    mover_source_look(mover, vnode, log, turn);
    mover_sink_look(mover, vnode, log, turn);
    if (log->state == MOVE_LEAVING && mover->leaving == MOVER_NO_VNODE)
        mover->leaving = vnode;
}

static void look(struct move_mover *mover, const struct move_turn *turn)
{
    if (mover->touched_count > 0 || mover->look_at_all || mover->look_for_copies)
        mover_stalls_find(mover);
    for (size_t i = 0; i < mover->touched_count; i++)
        mover_look(mover, mover->touched[i], turn);
    mover->touched_count = 0;
    bool at_all = mover->look_at_all;
    if (!at_all && !mover->look_for_copies)
        return;
    mover->look_at_all = mover->look_for_copies = false;
    mover->begins_no_more = false;
    uint32_t first = mover->history->look_from;
    for (uint32_t i = 0; i < mover->config.vnode_count && (at_all || !mover->begins_no_more); i++)
        mover_look(mover, (first + i) % mover->config.vnode_count, turn);
}

/* Counting runs in the loop that also serves clients. So each turn reads only a few rows, and the pace
 * of copies limits how many are read per second. */
static void counts_turn(struct move_mover *mover, const struct move_turn *turn)
{
    size_t left = mover->config.chunk_bytes, waiting = 0;
    if (mover->postpones)
        return;
    for (struct mover_count *count = mover->counts; count != NULL; count = count->next) {
        if (count->done)
            continue;
        if (left == 0 || !move_pace_allows(&mover->pace)) {
            mover_wake(mover, left == 0 ? turn->now_ms : move_pace_wake_at(&mover->pace));
            return;
        }
        bool waits = false;
        size_t bytes = mover_count_rows(mover, count, left, &waits);
        move_pace_spend(&mover->pace, bytes / MOVE_PACE_COUNT_SHARE);
        bytes += mover->config.chunk_bytes / COUNTS_IN_TURN_MAX;
        left -= bytes < left ? bytes : left;
        if (count->done && count->source != 0)
            mover_sink_answer(mover, count->vnode, count->source, &count->name, MOVE_OBSTACLE_NONE,
                              turn);
        else if (!count->done && !waits)
            mover_wake(mover, turn->now_ms);
        if (waits && ++waiting == COUNTS_READING_MAX)
            return;
    }
}

/* Deletes the rows of vnodes that have moved away, one entry at a time. Between two entries it
 * waits for as long as the last one took, so that clients' writes are not held up for long. But if a
 * copy from another group waits for a deletion, neither that wait nor the rests of the pace hold it back. */
static void delete_rows(struct move_mover *mover, const struct move_turn *turn)
{
    uint32_t vnode = mover->leaving;
    if (vnode == MOVER_NO_VNODE || mover_proposed_of(mover, vnode) > 0 || mover->postpones)
        return;
    if (mover->group.vnode(mover->group.context, vnode)->state != MOVE_LEAVING) {
        mover->leaving = MOVER_NO_VNODE;
        mover->look_at_all = true;
        mover->deleted_from_ms = 0;
        mover_wake(mover, 0);
        return;
    }
    if (mover->deleted_from_ms > 0) {
        mover->delete_at_ms = 2 * turn->now_ms - mover->deleted_from_ms;
        mover->deleted_from_ms = 0;
    }
    const struct move_entry entry = {.kind = MOVE_ENTRY_DELETE, .vnode = vnode};
    bool is_awaited = turn->now_ms < mover->awaited_until_ms;
    if (mover->pace.rests && !is_awaited)
        mover_wake(mover, move_pace_wake_at(&mover->pace));
    else if (turn->now_ms < mover->delete_at_ms && !is_awaited)
        mover_wake(mover, mover->delete_at_ms);
    else if (mover_propose_own(mover, turn, &entry))
        mover->deleted_from_ms = turn->now_ms;
}

/* Measures how long clients can neither read nor write a vnode: from the seal until the destination
 * owns it. */
static void measure_outages(struct move_mover *mover, uint64_t now_ms)
{
    for (struct mover_copy *copy = mover_copies_at_work(mover); copy != NULL; copy = copy->next) {
        copy->seal_is_ours |= copy->stage == MOVER_SEAL;
        if (copy->stage == MOVER_FINISH && copy->seal_is_ours && copy->sealed_ms == 0)
            copy->sealed_ms = now_ms;
        bool activated = copy->stage == MOVER_COMPARE ||
                         (copy->stage == MOVER_END && copy->answer == MOVE_ANSWER_ACTIVATED);
        if (!activated || copy->sealed_ms == 0)
            continue;
        move_outages_add(&mover->history->counters.outages, now_ms - copy->sealed_ms);
        copy->sealed_ms = 0;
    }
}

/* Returns true if rows are being copied to or from this group. Copies that wait for their
 * destination, or are only compared, do not count. */
static bool copies_go_on(const struct move_mover *mover)
{
    const struct mover_copy *copy = mover_copies_at_work(mover);
    while (copy != NULL && (copy->stage > MOVER_FINISH || copy->obstacle != WIRE_TROUBLE_NONE))
        copy = copy->next;
    return copy != NULL || mover->takes != NULL;
}

/*
 * At full speed, copies have disks and processors for themselves, and what has moved is
 * compared and deleted a little later. RocksDB then has fewer deletes between new rows, for which
 * it would compact the same files again and again. Other groups may still copy when this one has
 * ended, so both wait for a moment more. But old rows need space, so nothing waits for longer
 * than MOVER_POSTPONE_MS. By default the first MOVER_BULK_BYTES do not wait: a small move gains
 * nothing, and a fault that spoils all copies shows at once.
 */
static void postpone(struct move_mover *mover, const struct move_turn *turn)
{
    if (copies_go_on(mover)) {
        mover->copied_until_ms = turn->now_ms + MOVER_REST_MS;
    } else if (turn->now_ms >= mover->copied_until_ms) {
        mover->copied_from_ms = turn->now_ms;
        mover->copied_bytes = 0;
    }
    bool is_bulk = turn->bytes_max == MOVE_PACE_UNLIMITED || mover->copied_bytes > MOVER_BULK_BYTES;
    bool may_wait = is_bulk && move_pace_is_full_speed(&mover->pace) && !turn->disk_full &&
                    turn->now_ms >= mover->awaited_until_ms;
    uint64_t until_ms = mover->copied_from_ms + MOVER_POSTPONE_MS;
    if (mover->copied_until_ms < until_ms)
        until_ms = mover->copied_until_ms;
    mover->postpones = may_wait && turn->now_ms < until_ms;
    if (mover->postpones)
        mover_wake(mover, until_ms);
    else
        mover->postponed_last = NULL;
}

/* Moves copies that only wait for their comparison to the front of the list, where later turns pass
 * over them. */
static void pass_over_postponed(struct move_mover *mover)
{
    struct mover_copy **front = mover_copies_at_work_link(mover), **at = front;
    while (mover->postpones && *at != NULL) {
        struct mover_copy *copy = *at;
        if (copy->stage != MOVER_COMPARE) {
            at = &copy->next;
            continue;
        }
        bool is_in_place = at == front;
        *at = copy->next;
        copy->next = *front;
        *front = mover->postponed_last = copy;
        front = &copy->next;
        at = is_in_place ? front : at;
    }
}

/* A chunk that waits is not acknowledged, so the window of its source stops the copy. If the log has no room for a message,
 * all later ones wait too. They would otherwise be out of order, and the source would repeat them only after a timeout. */
static void take_received(struct move_mover *mover, const struct move_turn *turn)
{
    bool has_room = true;
    mover->holds_chunks = false;
    mover->received_last = NULL;
    for (struct mover_received **link = &mover->received; *link != NULL;) {
        struct mover_received *received = *link;
        const struct move_message *message = &received->message;
        bool is_paced =
            received->may_wait && turn->takes_chunk != NULL &&
            (mover->holds_chunks || !turn->takes_chunk(turn->context, message->entry.size));
        has_room = has_room && (is_paced || mover_sink_take(mover, message, turn));
        if (is_paced || !has_room) {
            mover->holds_chunks = true;
            mover->received_last = received;
            link = &received->next;
        } else {
            received_drop(mover, link);
        }
    }
    if (mover->holds_chunks)
        mover_wake(mover, turn->now_ms + MOVER_HELD_RETRY_MS);
}

void move_mover_turn(struct move_mover *mover, const struct move_turn *turn)
{
    mover->wake_at_ms = BASE_NEVER;
    mover->wants_quiet = false;
    mover->begins_no_more = false;
    move_pace_network(&mover->pace, turn->now_ms, turn->delay);
    move_pace_turn(&mover->pace, turn->now_ms, turn->bytes_max, turn->processors, turn->request_ms);
    postpone(mover, turn);
    /* Counts come first, because new copies may use up what the pace allows. */
    counts_turn(mover, turn);
    look(mover, turn);
    take_received(mover, turn);
    mover_stalls_turn(mover, turn->now_ms);
    mover_source_turn(mover, turn);
    measure_outages(mover, turn->now_ms);
    pass_over_postponed(mover);
    mover_sink_turn(mover, turn);
    delete_rows(mover, turn);
}

uint64_t move_mover_wake_at(const struct move_mover *mover)
{
    return mover->wake_at_ms;
}

/* ---- Status ---- */

bool move_mover_wants_quiet(const struct move_mover *mover)
{
    return mover->wants_quiet;
}

bool move_mover_holds_writes(const struct move_mover *mover)
{
    return mover->wants_quiet || mover->holds_writes;
}

bool move_mover_status(const struct move_mover *mover, struct move_cursor *cursor,
                       struct move_status *ret_status)
{
    if (!cursor->begun)
        *cursor = (struct move_cursor){.begun = true, .copy = mover->copies, .take = mover->takes};
    const struct mover_copy *copy = cursor->copy;
    const struct mover_take *take = cursor->take;
    if (copy != NULL) {
        enum move_state state = mover->group.vnode(mover->group.context, copy->vnode)->state;
        *ret_status = (struct move_status){
            .vnode = copy->vnode,
            .state = copy->stage == MOVER_COMPARE ? MOVE_LEAVING : state,
            .from = mover->config.group,
            .to = copy->to,
            .sent_bytes = copy->sent_bytes,
            .sent_rows = copy->sent_rows,
            .since_ms = copy->since_ms,
            .is_locked = copy->is_locked,
            .differs = copy->differs,
            .obstacle = mover_source_obstacle(mover, copy),
        };
        cursor->copy = copy->next;
        return true;
    }
    if (take == NULL)
        return false;
    cursor->take = take->next;
    *ret_status = (struct move_status){
        .vnode = take->vnode,
        .state = mover->group.vnode(mover->group.context, take->vnode)->state,
        .from = take->from,
        .to = mover->config.group,
    };
    return true;
}

void move_mover_check(const struct move_mover *mover)
{
    TORC_ASSERT((mover->received == NULL) == (mover->received_bytes == 0));
    mover_counts_check(mover);
    bool passed_over = mover->postponed_last != NULL;
    for (const struct mover_copy *copy = mover->copies; copy != NULL; copy = copy->next) {
        TORC_ASSERT(!passed_over || (mover->postpones && copy->stage == MOVER_COMPARE));
        passed_over &= copy != mover->postponed_last;
        size_t bytes = 0;
        for (const struct mover_chunk *chunk = copy->first; chunk != NULL; chunk = chunk->next)
            bytes += chunk->size;
        TORC_ASSERT(bytes == copy->bytes);
        TORC_ASSERT(copy->scan == NULL || copy->stage == MOVER_COPY);
        TORC_ASSERT((copy->changes != NULL) ==
                    (copy->stage == MOVER_COPY || copy->stage == MOVER_SEAL));
        if (copy->changes != NULL)
            move_changes_check(copy->changes);
    }
}
