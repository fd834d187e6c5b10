/*
 * Each object ends with the u64 hash of its other bytes. A part has only items. "target" has items, a position, and
 * then u64 id, u64 number of parts and u32 size of the position.
 */
#include "admin/services/standby/spool.h"

#include <inttypes.h>

#include "admin/cli/text.h"
#include "lib/base/hash.h"

#define TARGET_NAME "target"
#define PART_PREFIX "items-"

enum { HASH_SIZE = 8, TAIL_SIZE = 20 };

void admin_standby_spool_init(struct admin_standby_spool *spool,
                              const struct base_allocator *allocator, struct admin_objects *objects,
                              uint64_t id)
{
    *spool = (struct admin_standby_spool){.objects = objects,
                                          .part_size = ADMIN_SPOOL_PART_SIZE,
                                          .id = id,
                                          .last = base_builder_empty(allocator),
                                          .part = base_builder_empty(allocator)};
}

void admin_standby_spool_fini(struct admin_standby_spool *spool)
{
    base_builder_fini(&spool->last);
    base_builder_fini(&spool->part);
}

static struct admin_text part_name(uint64_t part)
{
    return admin_text(PART_PREFIX "%" PRIu64, part + 1);
}

static bool put(struct admin_standby_spool *spool, const char *name, uint64_t seed)
{
    uint64_t hash = base_hash_seeded(base_builder_bytes(&spool->last), seed);
    base_put_le64(base_builder_grow(&spool->last, HASH_SIZE), hash);
    return admin_objects_put(spool->objects, name, base_builder_bytes(&spool->last)) ==
           ADMIN_OBJECTS_OK;
}

static bool damaged(struct admin_standby_spool *spool, const char *name)
{
    return ADMIN_FAIL_INTO(&spool->objects->failure, "%s is damaged, or belongs to another point",
                           admin_object_path(spool->objects, name).text);
}

/* Leaves the bytes without their hash. */
static bool get(struct admin_standby_spool *spool, const char *name, uint64_t seed,
                struct base_builder *bytes)
{
    if (admin_objects_get(spool->objects, name, bytes) != ADMIN_OBJECTS_OK)
        return false;
    if (bytes->size < HASH_SIZE)
        return damaged(spool, name);
    bytes->size -= HASH_SIZE;
    return base_hash_seeded(base_builder_bytes(bytes), seed) ==
               base_get_le64(bytes->data + bytes->size) ||
           damaged(spool, name);
}

bool admin_standby_spool_add(struct admin_standby_spool *spool, const struct shard_load_item *item)
{
    size_t size = spool->last.size;
    shard_load_item_append(&spool->last, item);
    spool->size += spool->last.size - size;
    if (spool->last.size < spool->part_size)
        return true;
    bool is_stored = put(spool, part_name(spool->part_count).text, spool->id + spool->part_count);
    spool->part_count++;
    spool->last.size = 0;
    return is_stored;
}

bool admin_standby_spool_finish(struct admin_standby_spool *spool,
                                const struct admin_position *position)
{
    size_t items_size = spool->last.size;
    admin_position_write(position, &spool->last);
    uint32_t position_size = (uint32_t)(spool->last.size - items_size);
    uint8_t *tail = base_builder_grow(&spool->last, TAIL_SIZE);
    base_put_le64(tail, spool->id);
    base_put_le64(tail + 8, spool->part_count);
    base_put_le32(tail + 16, position_size);
    bool is_stored = put(spool, TARGET_NAME, 0 /* seed */);
    spool->last.size = items_size;
    return is_stored;
}

bool admin_standby_spool_open(struct admin_standby_spool *spool,
                              struct admin_position *ret_position)
{
    struct base_builder *last = &spool->last;
    if (!get(spool, TARGET_NAME, 0 /* seed */, last))
        return false;
    if (last->size < TAIL_SIZE)
        return damaged(spool, TARGET_NAME);
    const uint8_t *tail = last->data + last->size - TAIL_SIZE;
    size_t size = base_get_le32(tail + 16);
    if (size > last->size - TAIL_SIZE ||
        admin_position_read(base_bytes_of(tail - size, size), ret_position) != TORC_OK)
        return damaged(spool, TARGET_NAME);
    spool->id = base_get_le64(tail);
    spool->part_count = base_get_le64(tail + 8);
    last->size -= TAIL_SIZE + size;
    return true;
}

bool admin_standby_spool_read(struct admin_standby_spool *spool, uint64_t part,
                              struct base_bytes *ret_items)
{
    bool is_last = part == spool->part_count;
    if (!is_last && !get(spool, part_name(part).text, spool->id + part, &spool->part))
        return false;
    *ret_items = base_builder_bytes(is_last ? &spool->last : &spool->part);
    return true;
}

static bool part_delete(void *objects, const char *name, uint64_t)
{
    return admin_objects_delete(objects, name) == ADMIN_OBJECTS_OK;
}

void admin_standby_spool_delete(struct admin_objects *objects)
{
    const struct admin_objects_query parts = {.prefix = PART_PREFIX};
    if (admin_objects_list(objects, parts, part_delete, objects) == ADMIN_OBJECTS_OK)
        (void)part_delete(objects, TARGET_NAME, 0 /* size */);
}
