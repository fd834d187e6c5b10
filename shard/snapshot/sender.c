#include "shard/snapshot/sender.h"

#include <string.h>

#include "base/assert.h"
#include "base/mutant.h"
#include "shard/snapshot/rows.h"

enum { ITERATOR_BYTES_MAX = 64 << 20 }; /* See snapshot_walk_pause. */

struct snapshot_sender {
    struct store_snapshot *view;
    struct snapshot_walk walk;
    uint64_t slot;
    uint64_t offset; /* Where the next chunk begins. */
    uint64_t limit;
    bool ended; /* The last chunk was sent. */
    uint8_t offer[SHARD_STATE_SIZE + CONSENSUS_MEMBERS_SIZE_MAX];
    size_t offer_size;
    uint8_t *chunk;
    size_t chunk_capacity;
};

struct snapshot_sender *snapshot_sender_new(const struct base_allocator *allocator,
                                            struct store_kv *kv, uint32_t group,
                                            const struct snapshot_start *start)
{
    TORC_ASSERT(!start->state.installing);
    TORC_ASSERT(start->members.count > 0);
    struct snapshot_sender *sender = base_alloc_zero(allocator, sizeof(*sender));
    sender->view = store_kv_snapshot(kv);
    sender->walk =
        (struct snapshot_walk){.allocator = allocator,
                               .kv = kv,
                               .view = TORC_MUTANT(SNAPSHOT_WITHOUT_VIEW) ? NULL : sender->view,
                               .group = group};
    sender->slot = start->state.slot;
    shard_state_write(sender->offer, &start->state);
    sender->offer_size = SHARD_STATE_SIZE +
                         consensus_members_write(&start->members, sender->offer + SHARD_STATE_SIZE);
    return sender;
}

void snapshot_sender_free(struct snapshot_sender *sender)
{
    const struct base_allocator *allocator = sender->walk.allocator;
    snapshot_walk_fini(&sender->walk);
    store_snapshot_release(sender->walk.kv, sender->view);
    base_array_free(allocator, sender->chunk, &sender->chunk_capacity, 1);
    base_free(allocator, sender, sizeof(*sender));
}

struct snapshot_message snapshot_sender_offer(const struct snapshot_sender *sender)
{
    return (struct snapshot_message){.type = SNAPSHOT_OFFER,
                                     .slot = sender->slot,
                                     .bytes = base_bytes_of(sender->offer, sender->offer_size)};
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
    if (message->offset == 0 ? message->bytes.size > 0
                             : !snapshot_key_is_of(message->bytes, sender->walk.group))
        return TORC_MALFORMED;
    if (message->offset != sender->offset)
        snapshot_walk_seek(&sender->walk, message->bytes);
    sender->offset = message->offset;
    sender->limit = message->limit;
    sender->ended = false;
    return TORC_OK;
}

bool snapshot_sender_has_chunk(const struct snapshot_sender *sender)
{
    return !sender->ended && sender->offset < sender->limit;
}

static bool is_left_out(struct base_bytes key)
{
    int letter =
        key.data[0] == 'g' && key.size > SHARD_KEY_SPACE_SIZE ? key.data[SHARD_KEY_SPACE_SIZE] : 0;
    return snapshot_key_is_start(key) || (TORC_MUTANT(SNAPSHOT_WITHOUT_RECORDS) && letter == 'r') ||
           (TORC_MUTANT(SNAPSHOT_WITHOUT_LOCKS) && letter == SHARD_ATTEMPT_PREPARED) ||
           (TORC_MUTANT(SNAPSHOT_WITHOUT_EXPIRY) && key.data[0] == 'e');
}

/* Appends a row to a chunk of `used` bytes, and returns the new size. */
static size_t append(struct snapshot_sender *sender, size_t used, struct base_bytes key,
                     struct base_bytes value)
{
    size_t size = used + SNAPSHOT_ROW_HEAD_SIZE + key.size + value.size;
    sender->chunk =
        base_array_reserve(sender->walk.allocator, sender->chunk, &sender->chunk_capacity, size, 1);
    uint8_t *at = sender->chunk + used;
    base_put_le32(at, (uint32_t)key.size);
    base_put_le32(at + 4, (uint32_t)value.size);
    memcpy(at + SNAPSHOT_ROW_HEAD_SIZE, key.data, key.size);
    if (value.size > 0)
        memcpy(at + SNAPSHOT_ROW_HEAD_SIZE + key.size, value.data, value.size);
    return size;
}

enum torc_status snapshot_sender_chunk(struct snapshot_sender *sender, size_t size,
                                       struct snapshot_message *ret_message)
{
    TORC_ASSERT(snapshot_sender_has_chunk(sender));
    struct base_bytes key, value;
    size_t used = 0;
    enum torc_status status = TORC_OK;
    while (used < size && (status = snapshot_walk_next(&sender->walk, &key, &value)) == TORC_OK) {
        if (!is_left_out(key))
            used = append(sender, used, key, value);
    }
    if (status == TORC_DAMAGED)
        return status;
    sender->ended = status == TORC_NOT_FOUND;
    *ret_message =
        (struct snapshot_message){.type = sender->ended ? SNAPSHOT_LAST_ROWS : SNAPSHOT_ROWS,
                                  .slot = sender->slot,
                                  .offset = sender->offset,
                                  .bytes = base_bytes_of(sender->chunk, used)};
    if (sender->offset % ITERATOR_BYTES_MAX + used >= ITERATOR_BYTES_MAX)
        snapshot_walk_pause(&sender->walk);
    sender->offset += used;
    return TORC_OK;
}
