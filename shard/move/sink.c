#include "lib/base/assert.h"
#include "shard/move/mover_int.h"

/* How long nothing is postponed after a source has asked for a count, or for a vnode whose old rows are
 * still here. Longer than the source waits before it asks again. */
enum { SINK_AWAITED_MS = 1000 };

struct mover_take *mover_take_of(const struct move_mover *mover, uint32_t vnode)
{
    struct mover_take *take = mover->takes;
    while (take != NULL && take->vnode != vnode)
        take = take->next;
    return take;
}

static void unwatch(struct move_mover *mover, struct mover_take *take)
{
    const struct mover_copy *onward = mover_copy_of(mover, take->vnode);
    /* A copy that sends the vnode on must still hear of every write. */
    if (take->is_watched && (onward == NULL || onward->changes == NULL))
        mover->group.watch(mover->group.context, take->vnode, false);
    take->is_watched = false;
}

static void take_end(struct move_mover *mover, struct mover_take *take)
{
    unwatch(mover, take);
    struct mover_take **at = &mover->takes;
    while (*at != take)
        at = &(*at)->next;
    *at = take->next;
    base_free(mover->allocator, take, sizeof(*take));
}

void mover_sink_fini(struct move_mover *mover)
{
    while (mover->takes != NULL)
        take_end(mover, mover->takes);
}

static const struct move_vnode *log_of(const struct move_mover *mover, uint32_t vnode)
{
    return mover->group.vnode(mover->group.context, vnode);
}

/* ---- Answers to the source ---- */

void mover_sink_answer(struct move_mover *mover, uint32_t vnode, uint32_t to,
                       const struct move_copy *copy, enum move_obstacle obstacle,
                       const struct move_turn *turn)
{
    const struct move_vnode *log = log_of(mover, vnode);
    struct move_message message = {
        .from = mover->config.group,
        .to = to,
        .vnode = vnode,
        .copy = *copy,
        .is_answer = true,
        .answer = move_vnode_answer(log, copy),
    };
    if (message.answer == MOVE_ANSWER_TAKING) {
        message.chunks = log->chunks;
        message.finals = log->finals;
        message.sender = log->sender;
        if (turn->clock_is_ahead && log->finals == 0) /* It went ahead during the copy. */
            message.obstacle = MOVE_OBSTACLE_CLOCK;
        else if (obstacle == MOVE_OBSTACLE_DISK_FULL && log->finals == 0)
            message.obstacle = obstacle;
    } else if (message.answer == MOVE_ANSWER_UNKNOWN) {
        message.obstacle = log->state == MOVE_LEAVING ? MOVE_OBSTACLE_LEAVING : obstacle;
    } else if (message.answer == MOVE_ANSWER_ACTIVATED) {
        const struct mover_count *count = mover_count_of(mover, vnode, copy);
        if (count != NULL) {
            message.counting = count->done ? MOVE_COUNTING_DONE : MOVE_COUNTING_ON;
            message.tally = count->tally;
        }
    }
    turn->send(turn->context, &message);
}

void mover_sink_turn(struct move_mover *mover, const struct move_turn *turn)
{
    struct mover_take *next;
    for (struct mover_take *take = mover->takes; take != NULL; take = next) {
        next = take->next;
        if (!take->answer_due)
            continue;
        take->answer_due = false;
        mover_sink_answer(mover, take->vnode, take->from, &take->name, take->obstacle, turn);
        if (mover_proposed_of(mover, take->vnode) == 0 &&
            log_of(mover, take->vnode)->state != MOVE_RECEIVING)
            take_end(mover, take);
    }
}

void mover_sink_written(struct move_mover *mover, uint32_t vnode)
{
    struct mover_take *take = mover_take_of(mover, vnode);
    /* Before ACTIVATE, only the copy itself writes rows. */
    if (take != NULL && log_of(mover, vnode)->state == MOVE_OWNED)
        take->has_changed = true;
}

/* After ACTIVATE, begins to count the rows that arrived. The count must not include later changes, but
 * its snapshot is taken only after the whole batch of entries. Most writes to the vnode wait until then.
 * A flush does not, nor does a write that was admitted before the final chunks came. So the vnode is
 * watched, and nothing is counted if a row has changed since ACTIVATE. */
void mover_sink_applied(struct move_mover *mover, struct mover_take *take)
{
    const struct move_vnode *log = log_of(mover, take->vnode);
    take->answer_due = true;
    if (take->owned || log->state != MOVE_OWNED || log->epoch != take->name.order)
        return;
    take->owned = true;
    if (take->is_watched && !take->has_changed)
        mover_count_begin(mover, take->vnode, &take->name, take->from);
    unwatch(mover, take);
}

/* ---- Messages of a source ---- */

/* Finds or adds the state of the copy that a message is about. If no proposed entry about the vnode
 * waits to be applied, the state is read from the log. Returns NULL for an old copy. */
static struct mover_take *take_update(struct move_mover *mover, const struct move_message *message)
{
    const struct move_vnode *log = log_of(mover, message->vnode);
    struct mover_take *take = mover_take_of(mover, message->vnode);
    if (take == NULL) {
        take = base_alloc_zero(mover->allocator, sizeof(*take));
        take->vnode = message->vnode;
        take->next = mover->takes;
        mover->takes = take;
    } else if (move_copy_compare(&message->copy, &take->name) < 0) {
        return NULL; /* A newer copy has replaced this one. */
    }
    bool other = !move_copy_equal(&message->copy, &take->name);
    take->owned &= !other;
    take->from = message->from;
    take->name = message->copy;
    if (mover_proposed_of(mover, message->vnode) == 0) {
        bool receives = log->state == MOVE_RECEIVING && move_copy_equal(&log->copy, &take->name);
        take->chunks = receives ? log->chunks : 0;
        take->finals = receives ? log->finals : 0;
        take->sender = log->sender;
        take->activates = false;
    } else if (other) {
        take->chunks = take->finals = 0;
        take->activates = false;
    }
    return take;
}

/* Returns true if a new copy may begin. Otherwise, *ret_obstacle may say why not. */
static bool may_begin(const struct move_mover *mover, const struct mover_take *take,
                      const struct move_turn *turn, enum move_obstacle *ret_obstacle)
{
    const struct move_vnode *log = log_of(mover, take->vnode);
    uint32_t taking = mover->postpones ? 0 : mover->counts_open;
    for (const struct mover_take *other = mover->takes; other != NULL; other = other->next)
        taking += other != take && other->chunks > 0 && other->finals == 0;
    *ret_obstacle = MOVE_OBSTACLE_NONE;
    if (mover->group.wish(mover->group.context, take->vnode).order > take->name.order)
        return false; /* The map has changed since. The source's map will too. */
    if (log->state == MOVE_LEAVING || log->state == MOVE_SEALED)
        *ret_obstacle = MOVE_OBSTACLE_LEAVING;
    else if (turn->clock_is_ahead)
        *ret_obstacle = MOVE_OBSTACLE_CLOCK;
    else if (turn->disk_full)
        *ret_obstacle = MOVE_OBSTACLE_DISK_FULL;
    else if (taking >= mover->config.takes_max)
        *ret_obstacle = MOVE_OBSTACLE_BUSY;
    return *ret_obstacle == MOVE_OBSTACLE_NONE &&
           (log->state == MOVE_AWAY || log->state == MOVE_RECEIVING);
}

/* Returns true if the entry is the next one of its copy. Others are repeated, or came too early. */
static bool is_next(const struct move_mover *mover, struct mover_take *take,
                    const struct move_entry *entry, const struct move_turn *turn)
{
    int newer = take->finals == 0 ? 1 : base_generation_compare(entry->sender, take->sender);
    switch (entry->kind) {
    case MOVE_ENTRY_CHUNK:
        if (entry->number == 0 && take->chunks == 0)
            return may_begin(mover, take, turn, &take->obstacle);
        /* One vnode may be larger than the room. Final chunks never wait: their vnode has no owner. */
        take->obstacle = turn->disk_full ? MOVE_OBSTACLE_DISK_FULL : MOVE_OBSTACLE_NONE;
        return !turn->disk_full && entry->number == take->chunks && take->finals == 0;
    case MOVE_ENTRY_FINAL:
        return take->chunks > 0 && newer >= 0 && entry->number == (newer > 0 ? 0 : take->finals);
    case MOVE_ENTRY_ACTIVATE:
        return take->finals > 0 && newer == 0 && entry->number == take->finals && !take->activates;
    default:
        return false;
    }
}

static void note_proposed(struct move_mover *mover, struct mover_take *take,
                          const struct move_entry *entry)
{
    if (entry->kind == MOVE_ENTRY_CHUNK)
        take->chunks = entry->number + 1;
    if (entry->kind == MOVE_ENTRY_FINAL) {
        take->activates &= base_generation_equal(take->sender, entry->sender);
        take->sender = entry->sender;
        take->finals = entry->number + 1;
    }
    if (entry->kind == MOVE_ENTRY_ACTIVATE) {
        take->activates = take->is_watched = true;
        take->has_changed = false;
        mover->group.watch(mover->group.context, take->vnode, true);
    }
}

bool mover_sink_take(struct move_mover *mover, const struct move_message *message,
                     const struct move_turn *turn)
{
    const struct move_vnode *log = log_of(mover, message->vnode);
    enum move_answer said = move_vnode_answer(log, &message->copy);
    /* A source that does not postpone its comparisons begins few copies until they have ended. */
    if (message->entry.size == 0 && mover->postpones) {
        mover->awaited_until_ms = turn->now_ms + SINK_AWAITED_MS;
        mover_wake(mover, 0);
    }
    if (message->entry.size == 0 || said == MOVE_ANSWER_ACTIVATED || said == MOVE_ANSWER_REFUSED) {
        mover_sink_answer(mover, message->vnode, message->from, &message->copy, MOVE_OBSTACLE_NONE,
                          turn);
        return true;
    }
    struct move_entry entry;
    enum torc_status status = move_entry_read(message->entry, &entry);
    TORC_ASSERT(status == TORC_OK); /* move_mover_receive has checked it. */
    struct mover_take *take = take_update(mover, message);
    if (take == NULL)
        return true;
    if (!is_next(mover, take, &entry, turn)) {
        /* If proposed entries about the vnode are not applied yet, the answer follows after
         * them. */
        take->answer_due |= mover_proposed_of(mover, take->vnode) == 0;
        if (take->obstacle == MOVE_OBSTACLE_LEAVING)
            mover->awaited_until_ms = turn->now_ms + SINK_AWAITED_MS;
        return true;
    }
    if (!mover_propose(mover, turn, take->vnode, message->entry))
        return false;
    note_proposed(mover, take, &entry);
    mover->copied_bytes += message->entry.size;
    mover->history->counters.taken += entry.kind == MOVE_ENTRY_CHUNK && entry.number == 0;
    return true;
}

/* ---- The log and the map ---- */

void mover_sink_look(struct move_mover *mover, uint32_t vnode, const struct move_vnode *log,
                     const struct move_turn *turn)
{
    if (log->state != MOVE_RECEIVING || log->finals > 0 || mover_proposed_of(mover, vnode) > 0)
        return;
    /* Gives up a copy that the map does not want any more. But final chunks come only after the
     * seal (`finals` above). Then no group owns the vnode, and this copy must be finished. */
    if (mover->group.wish(mover->group.context, vnode).order <= log->copy.order)
        return;
    const struct move_entry entry = {.kind = MOVE_ENTRY_GIVE_UP, .vnode = vnode, .copy = log->copy};
    if (!mover_propose_own(mover, turn, &entry))
        mover->look_at_all = true;
}

bool move_mover_takes(const struct move_mover *mover)
{
    return mover->takes != NULL;
}

bool move_mover_awaits(const struct move_mover *mover, uint32_t vnode)
{
    const struct mover_take *take = mover_take_of(mover, vnode);
    return take != NULL && take->finals > 0 && log_of(mover, vnode)->state == MOVE_RECEIVING;
}
