#include "shard/leader/listeners.h"

struct shard_listeners shard_listeners_empty(const struct base_allocator *allocator)
{
    return (struct shard_listeners){.newer = base_hash_table_empty(allocator),
                                    .older = base_hash_table_empty(allocator)};
}

void shard_listeners_clear(struct shard_listeners *listeners)
{
    base_hash_table_fini(&listeners->newer);
    base_hash_table_fini(&listeners->older);
}

void shard_listeners_add(struct shard_listeners *listeners, uint64_t token, uint64_t route,
                         uint64_t now_ms)
{
    if (now_ms >= listeners->period_ends_ms) {
        base_hash_table_fini(&listeners->older);
        listeners->older = listeners->newer;
        listeners->newer = base_hash_table_empty(listeners->older.allocator);
        listeners->period_ends_ms = now_ms + SHARD_LISTENERS_PERIOD_MS;
    }
    (void)base_hash_table_remove(&listeners->older, token, base_hash_number(route));
    (void)base_hash_table_remove(&listeners->newer, token, base_hash_number(route));
    if (listeners->newer.count < SHARD_LISTENERS_MAX)
        base_hash_table_add(&listeners->newer, token, base_hash_number(route));
}

static bool table_take(struct base_hash_table *table, uint64_t token, uint64_t *ret_route)
{
    struct base_hash_search search = base_hash_table_search(table, token);
    if (!base_hash_search_next(&search))
        return false;
    *ret_route = search.item.number;
    return base_hash_table_remove(table, token, search.item);
}

bool shard_listeners_take(struct shard_listeners *listeners, uint64_t token, uint64_t *ret_route)
{
    return table_take(&listeners->newer, token, ret_route) ||
           table_take(&listeners->older, token, ret_route);
}
