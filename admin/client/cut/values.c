#include "admin/client/cut/values.h"

#include "admin/client/cut/unix_time.h"
#include "ring/token.h"

enum { VALUE_SIZE_MAX = 64 << 20 }; /* Above every limit that an operator can set. */

struct head { /* In `heads`, its key in the state and its stored row follow. */
    struct shard_data stored;
    struct shard_change change;
    bool has_change;
    struct admin_shard_clock clock;
    size_t key_size, row_size;
};

void cut_values_init(struct cut_values *values, struct cut_reader *reader, struct cut_taker taker)
{
    struct base_builder empty = base_builder_empty(reader->client->allocator);
    *values = (struct cut_values){
        .reader = reader, .taker = taker, .heads = empty, .changed = empty, .shifted = empty};
}

void cut_values_fini(struct cut_values *values)
{
    if (values->is_joining)
        store_value_release(&values->join.whole);
    base_builder_fini(&values->heads);
    base_builder_fini(&values->changed);
    base_builder_fini(&values->shifted);
    cut_values_init(values, values->reader, values->taker);
}

static enum admin_step fail_damaged(const struct cut_values *values)
{
    ADMIN_TROUBLE_INTO(admin_if_first(values->reader->failure), CUT_ROW_DAMAGED,
                       values->reader->node);
    return ADMIN_FAILED;
}

static struct base_bytes name_of(struct base_bytes state_key)
{
    return base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE,
                         state_key.size - SHARD_KEY_DATA_SIZE);
}

static enum admin_step give(const struct cut_values *values, struct base_bytes state_key,
                            const struct move_row *row)
{
    uint32_t vnode = ring_vnode(base_get_be64(state_key.data + SHARD_KEY_SPACE_SIZE),
                                values->reader->client->map->vnode_bits);
    return values->taker.take(values->taker.context, vnode, row) ? ADMIN_GOES_ON : ADMIN_FAILED;
}

static enum admin_step value_give(struct cut_values *values, const struct head *head,
                                  struct base_bytes state_key, struct base_bytes value)
{
    const struct shard_data *data = head->has_change ? &head->change.data : &head->stored;
    struct move_row row = {.key = name_of(state_key),
                           .present = true,
                           .is_head = data->is_head,
                           .version = data->version,
                           .expiry_ms = data->expiry_ms,
                           .value = value};
    admin_row_to_unix(&head->clock, !head->has_change, &row, &values->shifted);
    return give(values, state_key, &row);
}

enum admin_step cut_values_add(struct cut_values *values, const struct cut_row *row)
{
    struct head head = {.has_change = row->change != NULL,
                        .clock = row->clock,
                        .key_size = row->state_key.size,
                        .row_size = row->stored.size};
    if (row->stored.data != NULL && shard_data_read(row->stored, &head.stored) != TORC_OK)
        return fail_damaged(values);
    if (head.has_change ? row->change->deleted : row->stored.data == NULL)
        return give(values, row->state_key, &(struct move_row){.key = name_of(row->state_key)});
    if (head.has_change)
        head.change = *row->change;
    const struct shard_data *data = head.has_change ? &head.change.data : &head.stored;
    if (data->version == 0 || data->value.size > VALUE_SIZE_MAX)
        return fail_damaged(values);
    if (data->piece_size == 0)
        return value_give(values, &head, row->state_key, data->value);
    /* The key's lock keeps the stored pieces as the change has seen them. */
    if (row->state_key.data[0] != 'd' || shard_piece_count(&head.stored) == 0 ||
        head.stored.value.size > data->value.size ||
        shard_pieces_hash(&head.stored) != shard_pieces_hash(data))
        return fail_damaged(values);
    base_builder_append(&values->heads, base_bytes_of(&head, sizeof(head)));
    base_builder_append(&values->heads, row->state_key);
    base_builder_append(&values->heads, row->stored);
    return ADMIN_GOES_ON;
}

/* Returns the head's key. */
static struct base_bytes head_at(const struct cut_values *values, size_t at, struct head *ret_head)
{
    memcpy(ret_head, values->heads.data + at, sizeof(*ret_head));
    return base_bytes_of(values->heads.data + at + sizeof(*ret_head), ret_head->key_size);
}

/* The pieces of two keys with one token may be in another order than their heads. So a question ends there. */
static void pieces_ask(struct cut_values *values)
{
    struct cut_reader *reader = values->reader;
    struct base_bytes last = {0};
    while (values->asked_at < values->heads.size && !cut_reader_is_full(reader)) {
        struct head head;
        struct base_bytes key = head_at(values, values->asked_at, &head);
        if (last.size > 0 && memcmp(last.data, key.data, SHARD_KEY_DATA_SIZE) >= 0)
            return;
        last = key;
        struct shard_piece_keys keys = shard_piece_keys_new(values->heads.allocator, key);
        uint32_t count = shard_piece_count(&head.stored);
        while (values->asked_index < count && !cut_reader_is_full(reader))
            memcpy(cut_reader_add_key(reader, keys.size),
                   shard_piece_key(&keys, values->asked_index++).data, keys.size);
        shard_piece_keys_free(&keys);
        if (values->asked_index == count) {
            values->asked_at += sizeof(head) + key.size + head.row_size;
            values->asked_index = 0;
        }
    }
}

/* Lays the changed pieces over the stored value. False: they leave a hole. */
static bool change_apply(const struct shard_change *change, struct base_bytes stored,
                         struct base_builder *value)
{
    struct base_bytes piece;
    uint32_t index;
    value->size = 0;
    base_builder_append(value, stored);
    for (size_t cursor = 0;
         shard_changed_piece_next(&change->data, change->pieces, &cursor, &index, &piece);) {
        size_t at = (size_t)index * change->data.piece_size;
        if (at > value->size)
            return false;
        if (at + piece.size > value->size)
            (void)base_builder_resize(value, at + piece.size);
        memcpy(value->data + at, piece.data, piece.size);
    }
    return value->size == change->data.value.size;
}

static enum admin_step piece_take(struct cut_values *values, struct base_bytes piece_key,
                                  struct base_bytes piece)
{
    struct head head;
    struct base_bytes key = head_at(values, values->joined_at, &head);
    if (!values->is_joining) {
        values->join = shard_join_begin(values->heads.allocator, &head.stored);
        shard_join_pending(&values->join, base_bytes_of(key.data + key.size, head.row_size));
        values->is_joining = true;
    }
    if (piece.data == NULL || !shard_join_add(&values->join, piece_key, piece))
        return fail_damaged(values);
    if (values->join.count < shard_piece_count(&head.stored))
        return ADMIN_GOES_ON;
    struct base_bytes stored = values->join.whole.bytes;
    if (!shard_join_is_whole(&values->join) ||
        (head.has_change && !change_apply(&head.change, stored, &values->changed)))
        return fail_damaged(values);
    enum admin_step step = value_give(
        values, &head, key, head.has_change ? base_builder_bytes(&values->changed) : stored);
    base_builder_clear(&values->changed);
    store_value_release(&values->join.whole);
    values->is_joining = false;
    values->joined_at += sizeof(head) + key.size + head.row_size;
    return step;
}

enum admin_step cut_values_join(struct cut_values *values)
{
    struct base_bytes key, piece;
    enum admin_step step = cut_reader_next(values->reader, &key, &piece);
    if (step == ADMIN_GOES_ON)
        return piece_take(values, key, piece);
    if (step != ADMIN_DONE)
        return step;
    if (values->joined_at == values->heads.size) {
        values->heads.size = values->joined_at = values->asked_at = 0;
        return ADMIN_DONE;
    }
    pieces_ask(values);
    return ADMIN_GOES_ON;
}
