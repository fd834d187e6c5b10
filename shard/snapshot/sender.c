#include "shard/snapshot/sender.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/snapshot/rows.h"

struct snapshot_sender {
    struct store_snapshot *view;
    struct snapshot_walk walk;
    uint64_t slot;
    uint64_t offset; /* Where the next chunk begins. */
    uint64_t limit;
    bool ended; /* The last chunk was sent. */
    uint8_t offer[SHARD_STATE_SIZE + CONSENSUS_MEMBERS_SIZE_MAX];
    size_t offer_size;
    struct shard_sum stream_sum; /* For the offer. */
    uint8_t *chunk;
    size_t chunk_capacity;
    size_t whole_size_max;

    /* The row at `offset`, if it was read already. It is borrowed from the walk. */
    bool has_row;
    struct base_bytes key, value;
    uint64_t row_offset; /* So many bytes of that row are before `offset`. */

    struct shard_sums *sums; /* The sums of the view. */
    struct shard_sum read;   /* The rows that the sums cover, up to `read_until` in the stream. */
    uint64_t read_until;
    bool has_skipped;
};

struct snapshot_sender *snapshot_sender_new(const struct base_allocator *allocator,
                                            struct store_kv *kv, uint32_t group,
                                            const struct snapshot_start *start,
                                            size_t whole_size_max)
{
    TORC_ASSERT(!start->state.installing);
    TORC_ASSERT(start->members.count > 0);
    struct snapshot_sender *sender = base_alloc_zero(allocator, sizeof(*sender));
    sender->view = store_kv_snapshot(kv);
    sender->walk = (struct snapshot_walk){.allocator = allocator, .kv = kv, .group = group};
    if (!TORC_MUTANT(SNAPSHOT_WITHOUT_VIEW))
        sender->walk.view = sender->view;
    sender->slot = start->state.slot;
    shard_state_write(sender->offer, &start->state);
    sender->offer_size = SHARD_STATE_SIZE +
                         consensus_members_write(&start->members, sender->offer + SHARD_STATE_SIZE);
    sender->whole_size_max = whole_size_max;
    if (shard_sums_load(allocator, kv, sender->view, group, &sender->sums) != TORC_OK) {
        snapshot_sender_free(sender);
        return NULL;
    }
    if (shard_sums_first_count(sender->sums)->is_done) {
        sender->stream_sum = shard_sums_of_parts(sender->sums, 0, SHARD_PART_NONE);
        shard_sum_add(&sender->stream_sum, shard_sums_of_loaded_rows(sender->sums));
    }
    return sender;
}

void snapshot_sender_free(struct snapshot_sender *sender)
{
    const struct base_allocator *allocator = sender->walk.allocator;
    snapshot_walk_fini(&sender->walk);
    shard_sums_free(sender->sums);
    store_snapshot_release(sender->walk.kv, sender->view);
    base_array_free(allocator, sender->chunk, &sender->chunk_capacity, 1);
    base_free(allocator, sender, sizeof(*sender));
}

struct snapshot_message snapshot_sender_offer(const struct snapshot_sender *sender)
{
    return (struct snapshot_message){.type = SNAPSHOT_OFFER,
                                     .slot = sender->slot,
                                     .bytes = base_bytes_of(sender->offer, sender->offer_size),
                                     .sum = sender->stream_sum};
}

/* Goes back, or forward, to the place that a RESEND names. */
static void seek(struct snapshot_sender *sender, const struct snapshot_message *resend)
{
    /* Reading a large row again would take long, so a loss within that row keeps it. */
    if (resend->offset - resend->row_offset != sender->offset - sender->row_offset) {
        snapshot_walk_seek(&sender->walk, resend->bytes);
        sender->has_row = false;
    }
    sender->offset = resend->offset;
    sender->row_offset = resend->row_offset;
}

enum torc_status snapshot_sender_receive(struct snapshot_sender *sender,
                                         const struct snapshot_message *message)
{
    TORC_ASSERT(message->slot == sender->slot);
    if (message->type == SNAPSHOT_PULL) {
        if (message->limit > sender->limit)
            sender->limit = message->limit;
        return TORC_OK;
    }
    TORC_ASSERT(message->type == SNAPSHOT_RESEND);
    if (message->row_offset > message->offset ||
        (message->offset == message->row_offset
             ? message->bytes.size > 0
             : !snapshot_key_is_of(message->bytes, sender->walk.group)))
        return TORC_MALFORMED;
    /* Rows that this sender has not read are missing in its check. It can be asked for such a place if an
     * earlier sender of the same slot has sent them. The receiver's check still covers them. */
    sender->has_skipped |= message->offset - message->row_offset > sender->read_until;
    seek(sender, message);
    sender->limit = message->limit;
    sender->ended = false;
    return TORC_OK;
}

bool snapshot_sender_has_chunk(const struct snapshot_sender *sender)
{
    return !sender->ended && sender->offset < sender->limit &&
           (sender->has_row || !snapshot_walk_is_waiting(&sender->walk));
}

static size_t row_size(const struct snapshot_sender *sender)
{
    return SNAPSHOT_ROW_HEAD_SIZE + sender->key.size + sender->value.size;
}

/* Reads the row at `offset`, unless the sender has it. TORC_NOT_FOUND: the stream ends. TORC_IO,
 * TORC_DAMAGED. */
static enum torc_status read_row(struct snapshot_sender *sender)
{
    while (!sender->has_row) {
        enum torc_status status = snapshot_walk_next(&sender->walk, &sender->key, &sender->value);
        if (status == TORC_NOT_FOUND && !sender->has_skipped &&
            !shard_sum_equal(sender->read, shard_sums_of_parts(sender->sums, 0, SHARD_PART_NONE)))
            return TORC_DAMAGED;
        if (status != TORC_OK)
            return status;
        sender->has_row =
            !snapshot_key_is_start(sender->key) && !shard_key_is_of_bytes(sender->key);
    }
    uint64_t begins = sender->offset - sender->row_offset;
    if (begins >= sender->read_until) { /* A row that is sent again counts only once. */
        if (shard_sums_cover(sender->sums, sender->key))
            shard_sum_add(&sender->read, shard_sum_of_row(sender->key, sender->value));
        sender->read_until = begins + row_size(sender);
    }
    return TORC_OK;
}

/* Appends up to `size_max` more bytes of the row to a chunk of `used` bytes, and returns the new size. */
static size_t append(struct snapshot_sender *sender, size_t used, size_t size_max)
{
    size_t rest = row_size(sender) - sender->row_offset, size = rest < size_max ? rest : size_max;
    sender->chunk = base_array_reserve(sender->walk.allocator, sender->chunk,
                                       &sender->chunk_capacity, used + size, 1);
    snapshot_row_pack(sender->key, sender->value, sender->row_offset, size, sender->chunk + used);
    sender->offset += size;
    sender->has_row = size < rest;
    sender->row_offset = sender->has_row ? sender->row_offset + size : 0;
    return used + size;
}

enum torc_status snapshot_sender_chunk(struct snapshot_sender *sender, size_t size,
                                       struct snapshot_message *ret_message)
{
    TORC_ASSERT(snapshot_sender_has_chunk(sender));
    struct snapshot_message chunk = {.slot = sender->slot, .offset = sender->offset};
    size_t used = 0;
    enum torc_status status = TORC_OK;
    while (used < size && (status = read_row(sender)) == TORC_OK) {
        if (sender->row_offset >= row_size(sender))
            return TORC_MALFORMED;
        if (row_size(sender) <= sender->whole_size_max && sender->row_offset == 0) {
            used = append(sender, used, SIZE_MAX);
            continue;
        }
        if (used == 0) {
            chunk.row_size = row_size(sender);
            used = append(sender, used, size);
        }
        break;
    }
    if (status == TORC_DAMAGED || (status == TORC_IO && used == 0))
        return status;
    sender->ended = status == TORC_NOT_FOUND;
    chunk.type = sender->ended ? SNAPSHOT_LAST_ROWS : SNAPSHOT_ROWS;
    chunk.bytes = base_bytes_of(sender->chunk, used);
    *ret_message = chunk;
    return TORC_OK;
}
