#include "admin/inspect/largest/tally.h"

#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"

struct admin_tally admin_tally_new(size_t limit, uint64_t depth)
{
    const struct admin_tally tally = {
        .limit = limit,
        .depth = depth,
        .keys = calloc(2 * limit, sizeof(*tally.keys)),
        .prefixes = calloc(ADMIN_TALLY_PREFIXES_MAX + BASE_DATABASES_MAX, sizeof(*tally.prefixes)),
        .index = base_hash_table_empty(base_allocator_system())};
    TORC_ASSERT(limit > 0 && tally.keys != NULL && tally.prefixes != NULL);
    return tally;
}

void admin_tally_free(struct admin_tally *tally)
{
    free(tally->keys);
    free(tally->prefixes);
    base_hash_table_fini(&tally->index);
}

static struct base_bytes name_of(const struct admin_tally_item *item)
{
    return base_bytes_of(item->name, item->size);
}

static int item_compare(const void *left, const void *right)
{
    const struct admin_tally_item *a = left, *b = right;
    if (a->bytes != b->bytes)
        return a->bytes > b->bytes ? -1 : 1;
    return a->database != b->database ? a->database - b->database
                                      : base_bytes_compare(name_of(a), name_of(b));
}

static size_t largest_keep(struct admin_tally_item *list, size_t count, size_t limit)
{
    qsort(list, count, sizeof(*list), item_compare);
    return count < limit ? count : limit;
}

static struct admin_tally_item item_of(struct base_key key, size_t size)
{
    struct admin_tally_item item = {.database = key.database,
                                    .is_cut = size > ADMIN_TALLY_NAME_MAX};
    item.size = (uint8_t)(item.is_cut ? ADMIN_TALLY_NAME_MAX : size);
    memcpy(item.name, key.name.data, item.size);
    return item;
}

static size_t prefix_size(struct base_bytes name, uint64_t depth)
{
    size_t size = 0;
    for (size_t i = 0; i < name.size && depth > 0; i++) {
        if (name.data[i] == ':' || name.data[i] == '/') {
            size = i + 1;
            depth--;
        }
    }
    return size;
}

/* Returns NULL if the prefix is new, and there is no room for it. The empty ones always have room. */
static struct admin_tally_item *prefix_find(struct admin_tally *tally, struct base_key key,
                                            size_t size)
{
    const struct admin_tally_item wanted = item_of(key, size);
    const uint64_t hash = base_hash(name_of(&wanted)) + key.database;
    for (struct base_hash_search search = base_hash_table_search(&tally->index, hash);
         base_hash_search_next(&search);) {
        struct admin_tally_item *item = search.item.pointer;
        if (item->database == key.database && base_bytes_equal(name_of(item), name_of(&wanted)))
            return item;
    }
    if (size > 0 && tally->prefix_count >= ADMIN_TALLY_PREFIXES_MAX)
        return NULL;
    struct admin_tally_item *added = &tally->prefixes[tally->prefix_count++];
    *added = wanted;
    base_hash_table_add(&tally->index, hash, base_hash_pointer(added));
    return added;
}

void admin_tally_add(struct admin_tally *tally, const struct admin_sized_key *sized,
                     bool is_sampled)
{
    const struct base_key key = base_key_read(sized->key);
    const uint64_t bytes = sized->key.size + sized->size;
    struct admin_tally_item *prefix = prefix_find(tally, key, prefix_size(key.name, tally->depth));
    if (prefix == NULL)
        prefix = prefix_find(tally, key, 0);
    prefix->bytes += bytes;
    prefix->keys++;
    prefix->sampled_bytes += is_sampled ? bytes : 0;
    prefix->sampled_keys += is_sampled;

    if (bytes <= tally->bytes_min)
        return;
    struct admin_tally_item *item = &tally->keys[tally->key_count++];
    *item = item_of(key, key.name.size);
    item->bytes = bytes;
    item->type = sized->type;
    if (tally->key_count == 2 * tally->limit) {
        tally->key_count = largest_keep(tally->keys, tally->key_count, tally->limit);
        tally->bytes_min = tally->keys[tally->limit - 1].bytes;
    }
}

void admin_tally_finish(struct admin_tally *tally, double unread)
{
    for (struct admin_tally_item *at = tally->prefixes; at < tally->prefixes + tally->prefix_count;
         at++) {
        at->bytes += (uint64_t)(unread * (double)at->sampled_bytes);
        at->keys += (uint64_t)(unread * (double)at->sampled_keys);
    }
    tally->key_count = largest_keep(tally->keys, tally->key_count, tally->limit);
    tally->prefix_count = largest_keep(tally->prefixes, tally->prefix_count, tally->limit);
}
