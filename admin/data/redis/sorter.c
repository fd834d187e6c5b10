/*
 *     a run     u64 size of its items, u64 size of the largest one, the items
 *     an item   u32 size of the key, u32 size of the value, key, value
 */
#include "admin/data/redis/sorter.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "admin/data/backup/spool.h"
#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/sift.h"

enum { RUN_HEAD_SIZE = 16, ITEM_HEAD_SIZE = 8, WAYS_MAX = 128 };

/* Most comparisons need only the first bytes of the keys, and so do not touch the items. */
struct admin_sorter_place {
    uint64_t prefix;
    size_t offset;
};

bool admin_workspace_fail(const struct admin_workspace *space)
{
    admin_fail("a temporary file in %s has failed: %s; --temp-dir names another directory",
               space->dir, strerror(errno));
    return false;
}

static size_t item_size(struct collection_item item)
{
    return ITEM_HEAD_SIZE + item.key.size + item.value.size;
}

static struct collection_item item_at(const uint8_t *at)
{
    struct base_bytes key = base_bytes_of(at + ITEM_HEAD_SIZE, base_get_le32(at));
    return (struct collection_item){key, base_bytes_of(key.data + key.size, base_get_le32(at + 4))};
}

static uint64_t prefix_of(struct base_bytes key)
{
    uint8_t bytes[sizeof(uint64_t)] = {0};
    if (key.size >= sizeof(bytes))
        return base_get_be64(key.data);
    if (key.size > 0)
        memcpy(bytes, key.data, key.size);
    return base_get_be64(bytes);
}

/* ---- Items in memory ---- */

static int places_compare(const void *first, const void *second, void *items)
{
    const struct admin_sorter_place *a = first, *b = second;
    if (a->prefix != b->prefix)
        return a->prefix < b->prefix ? -1 : 1;
    int order = base_bytes_compare(item_at((const uint8_t *)items + a->offset).key,
                                   item_at((const uint8_t *)items + b->offset).key);
    return order != 0 ? order : (a->offset > b->offset) - (a->offset < b->offset);
}

static bool memory_drain(struct admin_sorter *sorter, admin_item_taker take, void *context)
{
    bool good = true;
    if (sorter->is_shuffled)
        qsort_r(sorter->places, sorter->count, sizeof(*sorter->places), places_compare,
                sorter->items.data);
    for (size_t i = 0; i < sorter->count && good; i++)
        good = take(context, item_at(sorter->items.data + sorter->places[i].offset));
    sorter->items.size = sorter->count = sorter->largest = 0;
    sorter->is_shuffled = false;
    return good;
}

static void memory_free(struct admin_sorter *sorter)
{
    if (sorter->places == NULL)
        return;
    base_builder_fini(&sorter->items);
    base_array_free(sorter->space->allocator, sorter->places, &sorter->capacity,
                    sizeof(*sorter->places));
    sorter->places = NULL;
}

/* ---- Writing runs ---- */

static bool run_begin(struct admin_sorter *sorter, uint64_t size, uint64_t largest)
{
    uint8_t head[RUN_HEAD_SIZE];
    base_put_le64(head, size);
    base_put_le64(head + 8, largest);
    if (sorter->runs == NULL)
        sorter->runs = admin_spool_file_make(sorter->space->dir);
    sorter->runs_size += sizeof(head) + size;
    return (sorter->runs != NULL && fwrite(head, sizeof(head), 1, sorter->runs) == 1) ||
           admin_workspace_fail(sorter->space);
}

/* The item must be one of item_at, so that its head stands before its key. */
static bool run_add(void *context, struct collection_item item)
{
    const struct admin_sorter *sorter = context;
    return fwrite_unlocked(item.key.data - ITEM_HEAD_SIZE, item_size(item), 1, sorter->runs) == 1 ||
           admin_workspace_fail(sorter->space);
}

static bool run_write(struct admin_sorter *sorter)
{
    return run_begin(sorter, sorter->items.size, sorter->largest) &&
           memory_drain(sorter, run_add, sorter);
}

bool admin_sorter_has_room(const struct admin_sorter *sorter, struct collection_item item)
{
    size_t places_size = 2 * sizeof(*sorter->places) * sorter->count; /* qsort_r copies them. */
    return sorter->count == 0 ||
           sorter->items.size + item_size(item) + places_size <= sorter->space->memory_max;
}

bool admin_sorter_add(struct admin_sorter *sorter, struct collection_item item)
{
    const struct base_allocator *allocator = sorter->space->allocator;
    size_t size = item_size(item);
    TORC_ASSERT(size <= UINT32_MAX);
    if (!admin_sorter_has_room(sorter, item) && !run_write(sorter))
        return false;
    sorter->items.allocator = allocator;
    sorter->places = base_array_reserve(allocator, sorter->places, &sorter->capacity,
                                        sorter->count + 1, sizeof(*sorter->places));
    struct admin_sorter_place *place = &sorter->places[sorter->count++];
    *place = (struct admin_sorter_place){prefix_of(item.key), sorter->items.size};
    uint8_t *head = base_builder_grow(&sorter->items, ITEM_HEAD_SIZE);
    base_put_le32(head, (uint32_t)item.key.size);
    base_put_le32(head + 4, (uint32_t)item.value.size);
    base_builder_append(&sorter->items, item.key);
    base_builder_append(&sorter->items, item.value);
    sorter->largest = size > sorter->largest ? size : sorter->largest;
    sorter->is_shuffled =
        sorter->is_shuffled ||
        (sorter->count > 1 && places_compare(place - 1, place, sorter->items.data) > 0);
    return true;
}

/* ---- Merging runs ---- */

/* A walk over one run. */
struct way {
    struct base_builder buffer; /* Its capacity holds any item of the run. */
    size_t at;                  /* The present item begins here in the buffer. */
    uint64_t offset, end;       /* The part of the file that is not read yet. */
    struct collection_item item;
    uint64_t prefix;
};

struct merge {
    const struct admin_sorter *sorter;
    struct way ways[WAYS_MAX], *heap[WAYS_MAX];
    size_t count;
    uint64_t size, largest; /* These describe the items of all ways. */
};

static bool way_has_item(const struct way *way)
{
    size_t rest = way->buffer.size - way->at;
    return rest >= ITEM_HEAD_SIZE && rest >= item_size(item_at(way->buffer.data + way->at));
}

/* Makes the item at way->at the present one. The run must have one. */
static bool way_load(const struct admin_sorter *sorter, struct way *way)
{
    struct base_builder *buffer = &way->buffer;
    if (!way_has_item(way)) {
        size_t kept = buffer->size - way->at, size = buffer->capacity - kept;
        size = size < way->end - way->offset ? size : (size_t)(way->end - way->offset);
        memmove(buffer->data, buffer->data + way->at, kept);
        if (!admin_spool_file_read(sorter->runs, way->offset, buffer->data + kept, size))
            return admin_workspace_fail(sorter->space);
        buffer->size = kept + size;
        way->offset += size;
        way->at = 0;
    }
    if (!way_has_item(way)) { /* The disk has returned other bytes than it got. */
        errno = EIO;
        return admin_workspace_fail(sorter->space);
    }
    way->item = item_at(buffer->data + way->at);
    way->prefix = prefix_of(way->item.key);
    return true;
}

static bool way_is_before(const struct way *a, const struct way *b)
{
    if (a->prefix != b->prefix)
        return a->prefix < b->prefix;
    int order = base_bytes_compare(a->item.key, b->item.key);
    return order != 0 ? order < 0 : a < b;
}

/* Opens the runs from *offset on that fit into the memory, and moves the offset behind them. */
static bool merge_open(struct merge *merge, uint64_t *offset)
{
    const struct admin_sorter *sorter = merge->sorter;
    const struct admin_workspace *space = sorter->space;
    for (uint64_t used = 0; *offset < sorter->runs_size && merge->count < WAYS_MAX;) {
        uint8_t head[RUN_HEAD_SIZE];
        if (!admin_spool_file_read(sorter->runs, *offset, head, sizeof(head)))
            return admin_workspace_fail(space);
        uint64_t size = base_get_le64(head), largest = base_get_le64(head + 8);
        size_t capacity = space->memory_max / WAYS_MAX;
        capacity = largest > capacity ? (size_t)largest : capacity;
        used += capacity;
        if (used > space->memory_max && merge->count >= 2)
            break;
        struct way *way = &merge->ways[merge->count];
        *way = (struct way){.buffer = base_builder_empty(space->allocator),
                            .offset = *offset + sizeof(head),
                            .end = *offset + sizeof(head) + size};
        base_builder_reserve(&way->buffer, capacity);
        merge->heap[merge->count++] = way;
        merge->size += size;
        merge->largest = largest > merge->largest ? largest : merge->largest;
        *offset = way->end;
        if (!way_load(sorter, way))
            return false;
    }
    return true;
}

static bool merge_run(struct merge *merge, admin_item_taker take, void *context)
{
    size_t count = merge->count;
    for (size_t i = count / 2; i > 0; i--)
        BASE_SIFT_DOWN(merge->heap, count, i - 1, way_is_before, BASE_SIFT_UNTRACKED);
    while (count > 0) {
        struct way *way = merge->heap[0];
        if (!take(context, way->item))
            return false;
        way->at += item_size(way->item);
        if (way->at == way->buffer.size && way->offset == way->end)
            merge->heap[0] = merge->heap[--count];
        else if (!way_load(merge->sorter, way))
            return false;
        BASE_SIFT_DOWN(merge->heap, count, 0, way_is_before, BASE_SIFT_UNTRACKED);
    }
    return true;
}

/* Gives the items to `take` if one merge covers all runs. Otherwise leaves fewer and longer runs. */
static bool runs_merge(struct admin_sorter *sorter, admin_item_taker take, void *context)
{
    struct admin_sorter longer = {.space = sorter->space};
    bool good = true;
    for (uint64_t offset = 0; good && offset < sorter->runs_size;) {
        struct merge merge = {.sorter = sorter};
        good = merge_open(&merge, &offset);
        if (good && longer.runs == NULL && offset == sorter->runs_size)
            good = merge_run(&merge, take, context);
        else if (good)
            good = run_begin(&longer, merge.size, merge.largest) &&
                   merge_run(&merge, run_add, &longer);
        for (size_t i = 0; i < merge.count; i++)
            base_builder_fini(&merge.ways[i].buffer);
    }
    admin_sorter_clear(sorter);
    *sorter = longer;
    return good;
}

bool admin_sorter_drain(struct admin_sorter *sorter, admin_item_taker take, void *context)
{
    bool good = sorter->runs == NULL ? memory_drain(sorter, take, context)
                                     : sorter->count == 0 || run_write(sorter);
    memory_free(sorter);
    while (good && sorter->runs != NULL)
        good = runs_merge(sorter, take, context);
    admin_sorter_clear(sorter);
    return good;
}

void admin_sorter_clear(struct admin_sorter *sorter)
{
    memory_free(sorter);
    if (sorter->runs != NULL)
        fclose(sorter->runs);
    *sorter = (struct admin_sorter){.space = sorter->space};
}
