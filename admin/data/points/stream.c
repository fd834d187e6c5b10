#include "admin/data/points/stream.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"

bool admin_history_object_matches(const struct admin_history_object *object,
                                  struct base_bytes bytes)
{
    return bytes.size == object->size && base_hash(bytes) == object->checksum;
}

/* ---- Writing ---- */

void admin_history_packer_init(struct admin_history_packer *packer,
                               const struct base_allocator *allocator, uint64_t point, uint64_t cut,
                               uint64_t stream)
{
    *packer = (struct admin_history_packer){.point = point,
                                            .cut = cut,
                                            .stream = stream,
                                            .object_size = ADMIN_HISTORY_OBJECT_SIZE,
                                            .held = base_builder_empty(allocator)};
}

void admin_history_packer_fini(struct admin_history_packer *packer)
{
    base_array_free(packer->held.allocator, packer->objects.at, &packer->objects.capacity,
                    sizeof(*packer->objects.at));
    packer->objects = (struct admin_history_objects){.at = NULL};
    base_builder_fini(&packer->held);
    packer->held_at = 0;
}

void admin_history_packer_add(struct admin_history_packer *packer, const struct move_row *row)
{
    size_t size = move_row_size(row);
    bool is_named = base_key_read(row->key).kind == BASE_KEY_NAMED;
    TORC_ASSERT(!row->present || (row->version != 0 && row->expiry_ms <= INT64_MAX));
    if (packer->held_at > 0)
        base_builder_consume(&packer->held, packer->held_at);
    packer->held_at = 0;
    move_row_write(row, base_builder_grow(&packer->held, size));
    packer->size += size;
    packer->rows++;
    packer->changed_keys += is_named;
    packer->deleted_keys += is_named && !row->present;
}

bool admin_history_packer_take(struct admin_history_packer *packer, size_t keep_size,
                               struct admin_history_object *ret_object,
                               struct base_bytes *ret_bytes)
{
    struct admin_history_objects *objects = &packer->objects;
    size_t size = packer->held.size - packer->held_at;
    TORC_ASSERT(packer->object_size > 0 && packer->object_size <= ADMIN_HISTORY_OBJECT_SIZE_MAX);
    if (size <= keep_size)
        return false;
    size = size < packer->object_size ? size : packer->object_size;
    *ret_bytes = base_bytes_of(packer->held.data + packer->held_at, size);
    *ret_object = (struct admin_history_object){.point = packer->point,
                                                .cut = packer->cut,
                                                .stream = packer->stream,
                                                .offset = packer->taken_size,
                                                .size = size,
                                                .checksum = base_hash(*ret_bytes)};
    objects->at = base_array_reserve(packer->held.allocator, objects->at, &objects->capacity,
                                     objects->count + 1, sizeof(*objects->at));
    objects->at[objects->count++] = *ret_object;
    packer->held_at += size;
    packer->taken_size += size;
    return true;
}

/* ---- Reading ---- */

void admin_history_unpacker_init(struct admin_history_unpacker *unpacker,
                                 const struct base_allocator *allocator)
{
    *unpacker = (struct admin_history_unpacker){.begun = base_builder_empty(allocator)};
}

void admin_history_unpacker_fini(struct admin_history_unpacker *unpacker)
{
    base_builder_fini(&unpacker->begun);
    admin_history_unpacker_init(unpacker, unpacker->begun.allocator);
}

void admin_history_unpacker_feed(struct admin_history_unpacker *unpacker, struct base_bytes bytes)
{
    TORC_ASSERT(unpacker->at == unpacker->bytes.size);
    unpacker->bytes = bytes;
    unpacker->at = 0;
}

/* Returns the size of the row that begins the bytes, or that of a row's head if they have less. */
static uint64_t size_wanted(struct base_bytes bytes)
{
    if (bytes.size < MOVE_ROW_HEAD_SIZE)
        return MOVE_ROW_HEAD_SIZE;
    return (uint64_t)MOVE_ROW_HEAD_SIZE + base_get_le16(bytes.data + 2) +
           base_get_le32(bytes.data + 4);
}

static enum torc_status row_read(struct base_bytes bytes, struct move_row *ret_row)
{
    size_t cursor = 0;
    if (!move_row_next(bytes, &cursor, ret_row))
        return TORC_DAMAGED;
    enum base_key_kind kind = base_key_read(ret_row->key).kind;
    bool fits = kind == BASE_KEY_NAMED || (base_key_kind_is_stored(kind) && !ret_row->is_head);
    return fits ? TORC_OK : TORC_DAMAGED;
}

enum torc_status admin_history_unpacker_next(struct admin_history_unpacker *unpacker,
                                             struct move_row *ret_row)
{
    struct base_builder *begun = &unpacker->begun;
    if (unpacker->is_begun_taken)
        base_builder_clear(begun);
    unpacker->is_begun_taken = false;
    while (unpacker->at < unpacker->bytes.size) {
        struct base_bytes rest =
            base_bytes_of(unpacker->bytes.data + unpacker->at, unpacker->bytes.size - unpacker->at);
        if (begun->size == 0 && size_wanted(rest) <= rest.size) {
            unpacker->at += (size_t)size_wanted(rest);
            return row_read(rest, ret_row);
        }
        uint64_t lacking = size_wanted(base_builder_bytes(begun)) - begun->size;
        rest.size = lacking < rest.size ? (size_t)lacking : rest.size;
        base_builder_append(begun, rest);
        unpacker->at += rest.size;
        if (size_wanted(base_builder_bytes(begun)) == begun->size) {
            unpacker->is_begun_taken = true;
            return row_read(base_builder_bytes(begun), ret_row);
        }
    }
    return TORC_NOT_FOUND;
}

bool admin_history_unpacker_is_between_rows(const struct admin_history_unpacker *unpacker)
{
    return unpacker->begun.size == 0;
}
