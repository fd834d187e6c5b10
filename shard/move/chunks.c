/*
 * Puts the rows of a copy into chunks: those of its snapshot, the keys that clients write meanwhile, and
 * after the seal the last keys and the records of requests. source.c decides when, and sends the chunks.
 */
#include "lib/base/hash.h"

#include "shard/move/mover_int.h"

enum {
    /* The bits for keys that were sent early take this part of changes_bytes_max. */
    EARLY_BITS_SHARE = 32,
    /* Rounds do not wait for the pace. If all of them counted for it, a copy that never catches up
     * would stop all other copies, and its debt would stop them for long afterwards. */
    PAID_ROUNDS = 16,
    MISSING_MAX = 1024, /* Rows of written keys that one copy has fetched at once. */
};

/* ---- Chunks ---- */

static struct mover_chunk *chunk_new(struct move_mover *mover, enum move_entry_kind kind)
{
    struct mover_chunk *chunk = base_alloc_zero(mover->allocator, sizeof(*chunk));
    const struct move_entry empty = {.kind = kind};
    chunk->size = move_entry_size(&empty);
    return chunk;
}

static void chunk_free(struct move_mover *mover, struct mover_chunk *chunk)
{
    base_array_free(mover->allocator, chunk->bytes, &chunk->capacity, 1);
    base_free(mover->allocator, chunk, sizeof(*chunk));
}

static uint8_t *chunk_reserve(struct move_mover *mover, struct mover_chunk *chunk, size_t size)
{
    chunk->bytes =
        base_array_reserve(mover->allocator, chunk->bytes, &chunk->capacity, chunk->size + size, 1);
    uint8_t *at = chunk->bytes + chunk->size;
    chunk->size += size;
    return at;
}

/* Returns false if the entry would become too large. */
static bool chunk_fits(const struct move_mover *mover, const struct mover_chunk *chunk, size_t size)
{
    return chunk->size + size <= mover->config.entry_bytes_max;
}

static void chunk_row(struct move_mover *mover, struct mover_chunk *chunk,
                      const struct move_row *row)
{
    move_row_write(row, chunk_reserve(mover, chunk, move_row_size(row)));
}

/* Writes the head of a chunk before its rows (`rows_size` bytes) and records, and adds the chunk to
 * those that are to be sent. */
static void chunk_add(struct move_mover *mover, struct mover_copy *copy, struct mover_chunk *chunk,
                      struct move_entry entry, size_t rows_size)
{
    size_t head = move_entry_size(&entry);
    entry.vnode = copy->vnode;
    entry.copy = copy->name;
    entry.sender = mover->generation;
    entry.number = copy->next_number;
    if (entry.kind != MOVE_ENTRY_CHUNK)
        entry.expired_ms = mover->group.expired_ms(mover->group.context, copy->vnode);
    (void)chunk_reserve(mover, chunk, 0);
    entry.rows = base_bytes_of(chunk->bytes + head, rows_size);
    entry.records = base_bytes_of(entry.rows.data + rows_size, chunk->size - head - rows_size);
    move_entry_write(&entry, chunk->bytes);
    chunk->number = copy->next_number++;
    if (copy->last == NULL)
        copy->first = chunk;
    else
        copy->last->next = chunk;
    copy->last = chunk;
    copy->bytes += chunk->size;
    mover->copied_bytes += chunk->size;
}

bool mover_chunks_taken(struct move_mover *mover, struct mover_copy *copy, uint64_t count)
{
    bool any = false;
    while (copy->first != NULL && copy->first->number < count) {
        struct mover_chunk *chunk = copy->first;
        copy->first = chunk->next;
        copy->bytes -= chunk->size;
        chunk_free(mover, chunk);
        any = true;
    }
    if (copy->first == NULL)
        copy->last = NULL;
    return any;
}

/* ---- The snapshot, and written keys ---- */

static size_t sent_early_size(const struct move_mover *mover)
{
    return mover->config.changes_bytes_max / EARLY_BITS_SHARE + 1;
}

static void sent_early_add(struct move_mover *mover, struct mover_copy *copy, struct base_bytes key)
{
    uint64_t hash = base_hash(key);
    if (copy->sent_early == NULL)
        copy->sent_early = base_alloc_zero(mover->allocator, sent_early_size(mover));
    copy->sent_early[hash / 8 % sent_early_size(mover)] |= (uint8_t)(1U << hash % 8);
}

/* May also be true of other keys. */
static bool was_sent_early(const struct move_mover *mover, const struct mover_copy *copy,
                           struct base_bytes key)
{
    if (copy->sent_early == NULL)
        return false;
    uint64_t hash = base_hash(key);
    return (copy->sent_early[hash / 8 % sent_early_size(mover)] & 1U << hash % 8) != 0;
}

void mover_rows_begin(struct move_mover *mover, struct mover_copy *copy)
{
    copy->stage = MOVER_COPY;
    copy->obstacle = WIRE_TROUBLE_NONE;
    copy->next_number = 1;
    copy->changes = move_changes_new(mover->allocator, mover->config.changes_bytes_max);
    copy->scan = mover->group.scan(mover->group.context, copy->vnode);
    mover->group.watch(mover->group.context, copy->vnode, true);
}

void mover_rows_release(struct move_mover *mover, struct mover_copy *copy)
{
    if (copy->hold != NULL)
        mover->group.hold_end(copy->hold);
    copy->hold = NULL;
    copy->held_keys = 0;
}

void mover_rows_end(struct move_mover *mover, struct mover_copy *copy)
{
    mover_rows_release(mover, copy);
    if (copy->scan != NULL)
        mover->group.scan_end(copy->scan);
    if (copy->changes != NULL)
        mover->group.watch(mover->group.context, copy->vnode, false);
    if (copy->sent_early != NULL)
        base_free(mover->allocator, copy->sent_early, sent_early_size(mover));
    copy->sent_early = NULL;
    move_changes_free(copy->changes);
    copy->scan = NULL;
    copy->changes = NULL;
    copy->has_row = copy->is_locked = false;
}

static enum torc_status next_row(struct move_mover *mover, struct mover_copy *copy)
{
    if (copy->has_row)
        return TORC_OK;
    enum torc_status status = mover->group.scan_next(copy->scan, &copy->row);
    copy->has_row = status == TORC_OK;
    copy->lacks_row = status == TORC_IO;
    return status;
}

bool mover_changes_fill(const struct move_mover *mover, const struct mover_copy *copy, size_t share)
{
    return move_changes_bytes(copy->changes) > mover->config.changes_bytes_max / share;
}

/* A key that was sent early must not get the older row of the snapshot. If its present row is not in
 * memory, it is treated as written again, so that the loop need not wait for the disk. Returns true then. */
static bool is_left_for_later(struct move_mover *mover, struct mover_copy *copy, void *hold,
                              struct base_bytes key)
{
    return !mover_changes_fill(mover, copy, MOVER_HOLD_SHARE) && mover->group.ask(hold, key) == 0 &&
           move_changes_written(copy->changes, key);
}

enum torc_status mover_chunk_of_snapshot(struct move_mover *mover, struct mover_copy *copy)
{
    struct mover_chunk *chunk = chunk_new(mover, MOVE_ENTRY_CHUNK);
    size_t head = chunk->size, left_size = 0;
    void *hold = mover->group.hold(mover->group.context);
    enum torc_status status = TORC_OK;
    while (chunk->size + left_size < mover->config.chunk_bytes &&
           (status = next_row(mover, copy)) == TORC_OK) {
        struct move_row row = copy->row;
        bool was_sent = was_sent_early(mover, copy, row.key);
        /* The first row is never left, so each call makes a chunk, and written keys get their turn. */
        if (was_sent && chunk->size > head && is_left_for_later(mover, copy, hold, row.key)) {
            left_size += move_row_size(&row);
        } else {
            if (was_sent)
                status = mover->group.row(mover->group.context, copy->row.key, &row);
            if (status != TORC_OK || !chunk_fits(mover, chunk, move_row_size(&row)))
                break;
            chunk_row(mover, chunk, &row);
            copy->sent_rows++;
        }
        copy->has_row = false;
        copy->snapshot_keys++;
        copy->snapshot_bytes += copy->row.key.size + copy->row.value.size;
    }
    mover->group.hold_end(hold);
    size_t rows_size = chunk->size - head;
    if (rows_size > 0) {
        mover->scanned_bytes += chunk->size;
        move_pace_spend(&mover->pace, chunk->size);
        chunk_add(mover, copy, chunk, (struct move_entry){.kind = MOVE_ENTRY_CHUNK}, rows_size);
    } else {
        chunk_free(mover, chunk);
    }
    return status == TORC_OK && rows_size == 0 ? TORC_TOO_LARGE : status;
}

bool mover_written_rows_have_come(struct move_mover *mover, struct mover_copy *copy,
                                  size_t bytes_max)
{
    if (copy->hold == NULL) {
        const struct move_change *cursor = NULL;
        struct base_bytes key;
        copy->hold = mover->group.hold(mover->group.context);
        for (size_t bytes = 0, missing = 0; bytes < bytes_max && missing < MISSING_MAX &&
                                            move_changes_walk_unsent(copy->changes, &cursor, &key);
             copy->held_keys++) {
            size_t size = mover->group.ask(copy->hold, key);
            bytes += size;
            missing += size == 0;
        }
    }
    return mover->group.has_come(copy->hold);
}

enum torc_status mover_chunk_of_written(struct move_mover *mover, struct mover_copy *copy)
{
    struct mover_chunk *chunk = chunk_new(mover, MOVE_ENTRY_CHUNK);
    size_t head = chunk->size;
    enum torc_status status = TORC_OK;
    struct base_bytes key;
    while (status == TORC_OK && chunk->size < mover->config.chunk_bytes && copy->held_keys > 0 &&
           move_changes_next(copy->changes, &key)) {
        struct move_row row;
        status = mover->group.row(mover->group.context, key, &row);
        if (status != TORC_OK || !chunk_fits(mover, chunk, move_row_size(&row)))
            break;
        chunk_row(mover, chunk, &row);
        if (copy->scan != NULL)
            sent_early_add(mover, copy, key);
        move_changes_sent(copy->changes, copy->next_number);
        copy->held_keys--;
        copy->sent_rows++;
    }
    size_t rows_size = chunk->size - head;
    copy->round_bytes += rows_size;
    if (rows_size > 0) {
        if (copy->scan == NULL && copy->rounds <= PAID_ROUNDS)
            move_pace_spend(&mover->pace, chunk->size);
        chunk_add(mover, copy, chunk, (struct move_entry){.kind = MOVE_ENTRY_CHUNK}, rows_size);
    } else {
        chunk_free(mover, chunk);
    }
    return status == TORC_OK && rows_size == 0 ? TORC_TOO_LARGE : status;
}

/* ---- The seal, and final chunks ---- */

bool mover_seal_propose(struct move_mover *mover, struct mover_copy *copy,
                        const struct move_turn *turn)
{
    struct mover_chunk *entry = chunk_new(mover, MOVE_ENTRY_SEAL);
    size_t head = entry->size;
    const struct move_change *cursor = NULL;
    struct move_row open = {.present = false};
    while (move_changes_walk(copy->changes, &cursor, &open.key))
        chunk_row(mover, entry, &open);
    (void)chunk_reserve(mover, entry, 0);
    const struct move_entry seal = {
        .kind = MOVE_ENTRY_SEAL,
        .vnode = copy->vnode,
        .copy = copy->name,
        .to = copy->to,
        .rows = base_bytes_of(entry->bytes + head, entry->size - head),
    };
    move_entry_write(&seal, entry->bytes);
    bool proposed = turn->propose_next(turn->context, base_bytes_of(entry->bytes, entry->size));
    chunk_free(mover, entry);
    if (proposed)
        mover_proposed_add(mover, copy->vnode);
    return proposed;
}

struct finals { /* The final chunk that is being filled. */
    struct mover_chunk *chunk;
    size_t head, rows_size;
};

static void final_end(struct move_mover *mover, struct mover_copy *copy, struct finals *finals)
{
    const struct move_entry final = {.kind = MOVE_ENTRY_FINAL};
    chunk_add(mover, copy, finals->chunk, final, finals->rows_size);
    finals->chunk = chunk_new(mover, MOVE_ENTRY_FINAL);
    finals->rows_size = 0;
}

static bool final_is_full(const struct move_mover *mover, const struct finals *finals, size_t size)
{
    return finals->chunk->size > finals->head &&
           (finals->chunk->size >= mover->config.chunk_bytes ||
            !chunk_fits(mover, finals->chunk, size));
}

/* Makes the final chunks: the keys that SEAL has named, with their present values, and the records of
 * requests. Returns TORC_OK or TORC_DAMAGED. */
static enum torc_status finals_fill(struct move_mover *mover, struct mover_copy *copy,
                                    struct finals *finals)
{
    const struct move_group *group = &mover->group;
    struct base_bytes open;
    struct move_row named, row;
    struct move_record record;
    enum torc_status status = group->open_keys(group->context, copy->vnode, &open);
    if (status != TORC_OK)
        return status;
    for (size_t cursor = 0; move_row_next(open, &cursor, &named);) {
        status = group->row(group->context, named.key, &row);
        if (status != TORC_OK)
            return status;
        if (final_is_full(mover, finals, move_row_size(&row)))
            final_end(mover, copy, finals);
        chunk_row(mover, finals->chunk, &row);
        finals->rows_size = finals->chunk->size - finals->head;
        copy->sent_rows++;
    }
    for (size_t cursor = 0; group->record(group->context, copy->vnode, &cursor, &record);) {
        size_t size = move_record_size(&record);
        if (final_is_full(mover, finals, size))
            final_end(mover, copy, finals);
        move_record_write(&record, chunk_reserve(mover, finals->chunk, size));
    }
    return TORC_OK;
}

bool mover_chunks_finish(struct move_mover *mover, struct mover_copy *copy)
{
    struct finals finals = {.chunk = chunk_new(mover, MOVE_ENTRY_FINAL)};
    finals.head = finals.chunk->size;
    if (finals_fill(mover, copy, &finals) != TORC_OK) {
        chunk_free(mover, finals.chunk);
        return false;
    }
    final_end(mover, copy, &finals);
    chunk_free(mover, finals.chunk);
    const struct move_entry activate = {
        .kind = MOVE_ENTRY_ACTIVATE,
        .clock = mover->group.clock(mover->group.context),
        .deleted = mover->group.deleted(mover->group.context, copy->vnode),
    };
    chunk_add(mover, copy, chunk_new(mover, MOVE_ENTRY_ACTIVATE), activate, 0);
    return true;
}
