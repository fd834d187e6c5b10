#include "shard/machine/format/flush_marks.h"

#include "lib/base/mutant.h"
#include "lib/base/search.h"

void shard_flush_marks_fini(struct shard_flush_marks *marks)
{
    base_array_free(marks->allocator, marks->list, &marks->capacity, sizeof(*marks->list));
    *marks = (struct shard_flush_marks){.allocator = marks->allocator};
}

/* Returns the place of the first mark that is not before the wanted one. */
static size_t place_of(const struct shard_flush_marks *marks, uint32_t vnode, uint16_t database)
{
    const struct shard_flush_mark *list = marks->list;
    return BASE_LOWER_BOUND(i, marks->count,
                            list[i].vnode < vnode ||
                                (list[i].vnode == vnode && list[i].database < database));
}

static bool is_at(const struct shard_flush_marks *marks, size_t at, uint32_t vnode,
                  uint16_t database)
{
    return at < marks->count && marks->list[at].vnode == vnode &&
           marks->list[at].database == database;
}

void shard_flush_marks_add(struct shard_flush_marks *marks, struct shard_flush_mark mark)
{
    size_t at = place_of(marks, mark.vnode, mark.database);
    if (is_at(marks, at, mark.vnode, mark.database)) {
        if (mark.version > marks->list[at].version)
            marks->list[at].version = mark.version;
        return;
    }
    marks->list = base_array_reserve(marks->allocator, marks->list, &marks->capacity,
                                     marks->count + 1, sizeof(*marks->list));
    memmove(marks->list + at + 1, marks->list + at, (marks->count - at) * sizeof(*marks->list));
    marks->list[at] = mark;
    marks->count++;
}

uint64_t shard_flush_marks_find(const struct shard_flush_marks *marks, uint32_t vnode,
                                uint16_t database)
{
    size_t at = place_of(marks, vnode, database);
    return is_at(marks, at, vnode, database) ? marks->list[at].version : 0;
}

bool shard_flush_marks_hide(const struct shard_flush_marks *marks, uint32_t vnode,
                            struct base_bytes key, uint64_t version)
{
    if (marks->count == 0 || TORC_MUTANT(FLUSHED_ROW_LISTED))
        return false;
    const struct base_key read = base_key_read(key);
    return read.kind == BASE_KEY_NAMED &&
           (version < shard_flush_marks_find(marks, vnode, read.database) ||
            version < shard_flush_marks_find(marks, vnode, BASE_ALL_DATABASES));
}

bool shard_flush_marks_take(struct shard_flush_marks *marks, uint32_t vnode, struct base_bytes key,
                            uint64_t version)
{
    if (!base_key_is_flush(key))
        return shard_flush_marks_hide(marks, vnode, key, version);
    shard_flush_marks_add(marks,
                          (struct shard_flush_mark){vnode, base_key_flush_database(key), version});
    return true;
}
