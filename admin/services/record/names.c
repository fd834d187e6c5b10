#include "admin/services/record/names.h"

#include <stdlib.h>

#include "lib/base/hash.h"
#include "lib/base/search.h"
#include "ring/token.h"

enum {
    SAMPLES = 256,
    /* Beside its bytes, a name takes its place in the list, and two to four slots of the table. */
    NAME_COST = sizeof(struct recorder_name) + 3 * sizeof(struct base_hash_slot),
    RANK_KEYS = 1 << 15,
    RANK_NODE_SHIFT = 16,
};

static_assert((int)CLUSTER_GROUPS_MAX <= (int)RANK_KEYS, "a rank has room for each shard");

void recorder_names_init(struct recorder_names *names, const struct cut_snapshot *snapshot,
                         size_t size_max)
{
    *names = (struct recorder_names){.snapshot = snapshot,
                                     .size_max = size_max,
                                     .last = UINT64_MAX,
                                     .bytes = base_builder_empty(snapshot->allocator),
                                     .table = base_hash_table_empty(snapshot->allocator)};
}

void recorder_names_fini(struct recorder_names *names)
{
    base_array_free(names->snapshot->allocator, names->list, &names->capacity,
                    sizeof(*names->list));
    base_builder_fini(&names->bytes);
    base_hash_table_fini(&names->table);
}

static int positions_compare(const void *first, const void *second)
{
    uint64_t a = *(const uint64_t *)first, b = *(const uint64_t *)second;
    return (a > b) - (a < b);
}

/* Drops about a quarter of the names. The range keeps at least one, so each pass gets further. */
static void range_narrow(struct recorder_names *names)
{
    uint64_t samples[SAMPLES];
    size_t count = names->count, sample_count = count < SAMPLES ? count : SAMPLES;
    for (size_t i = 0; i < sample_count; i++)
        samples[i] = names->list[i * count / sample_count].position;
    qsort(samples, sample_count, sizeof(*samples), positions_compare);
    names->last = samples[(sample_count - 1) * 3 / 4];
    names->count = names->bytes.size = 0;
    base_hash_table_clear(&names->table);
    for (size_t i = 0; i < count; i++) {
        struct recorder_name name = names->list[i];
        if (name.position > names->last)
            continue;
        memmove(names->bytes.data + names->bytes.size, names->bytes.data + name.at, name.size);
        name.at = names->bytes.size;
        names->bytes.size += name.size;
        base_hash_table_add(&names->table, name.position, base_hash_number(names->count));
        names->list[names->count++] = name;
    }
}

static struct recorder_name *find_or_add(struct recorder_names *names, struct base_bytes name,
                                         uint64_t token, uint64_t position)
{
    const struct cut_snapshot *snapshot = names->snapshot;
    struct base_hash_search search = base_hash_table_search(&names->table, position);
    while (base_hash_search_next(&search)) {
        struct recorder_name *found = &names->list[search.item.number];
        if (base_bytes_equal(name, base_bytes_of(names->bytes.data + found->at, found->size)))
            return found;
    }
    uint32_t shard_at = snapshot->vnodes[ring_vnode(token, snapshot->vnode_bits)].shard_at;
    names->list = base_array_reserve(snapshot->allocator, names->list, &names->capacity,
                                     names->count + 1, sizeof(*names->list));
    names->list[names->count] =
        (struct recorder_name){.position = position,
                               .token = token,
                               .at = names->bytes.size,
                               .rank = snapshot->shards[shard_at].node_at << RANK_NODE_SHIFT |
                                       (base_key_is_page(name) ? 0U : RANK_KEYS) | shard_at,
                               .size = (uint16_t)name.size};
    base_builder_append(&names->bytes, name);
    base_hash_table_add(&names->table, position, base_hash_number(names->count));
    return &names->list[names->count++];
}

void recorder_names_add(struct recorder_names *names, struct base_bytes name, uint64_t token,
                        const struct shard_sum *replaced)
{
    unsigned bits = names->snapshot->vnode_bits;
    /* The seed is random, so that clients cannot choose keys that collide. */
    uint64_t position = (token & ~(UINT64_MAX >> bits)) |
                        base_hash_seeded(name, names->snapshot->views.cut) >> bits;
    /* A standby and the feed rely on a vnode's marks of flushes coming before its keys, also with several passes. */
    if (base_key_is_flush(name))
        position = token;
    if (position < names->first || position > names->last)
        return;
    struct recorder_name *entry = find_or_add(names, name, token, position);
    if (replaced != NULL && !entry->has_record) {
        entry->has_record = true;
        entry->had_row = replaced->rows != 0;
        entry->old_hash = replaced->hash;
    }
    if (names->bytes.size + names->count * NAME_COST > names->size_max && names->count > 1)
        range_narrow(names);
}

static int names_compare(const void *first, const void *second)
{
    const struct recorder_name *a = first, *b = second;
    if (a->rank != b->rank)
        return a->rank < b->rank ? -1 : 1;
    if (a->token != b->token)
        return a->token < b->token ? -1 : 1;
    return base_bytes_compare(base_bytes_of(a->data, a->size), base_bytes_of(b->data, b->size));
}

void recorder_names_sort(struct recorder_names *names)
{
    base_hash_table_fini(&names->table);
    for (size_t i = 0; i < names->count; i++)
        names->list[i].data = names->bytes.data + names->list[i].at;
    if (names->count > 0)
        qsort(names->list, names->count, sizeof(*names->list), names_compare);
}

size_t recorder_names_of_node(const struct recorder_names *names, uint32_t node_at)
{
    return BASE_LOWER_BOUND(i, names->count, names->list[i].rank >> RANK_NODE_SHIFT < node_at);
}

bool recorder_names_next_range(struct recorder_names *names)
{
    if (names->last == UINT64_MAX)
        return false;
    names->first = names->last + 1;
    names->last = UINT64_MAX;
    names->count = names->bytes.size = 0;
    return true;
}
