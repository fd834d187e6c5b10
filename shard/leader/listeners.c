#include "shard/leader/listeners.h"

#include "lib/base/deadline.h"
#include "lib/base/minmax.h"
#include "lib/wire/op.h"

struct listener {
    struct shard_listen listen;
    uint64_t came_ms;
    uint64_t offered_ms; /* When the key first had something for its waiter. BASE_NEVER: not yet. */
    bool has_heard;
};

/* A walk over the listeners of a token. */
struct walk {
    struct shard_listeners *listeners;
    uint64_t token;
    size_t table;
    struct base_hash_search search;
};

static struct walk walk_begin(struct shard_listeners *listeners, uint64_t token)
{
    return (struct walk){listeners, token, 0, base_hash_table_search(&listeners->tables[0], token)};
}

static struct listener *walk_next(struct walk *walk)
{
    while (!base_hash_search_next(&walk->search)) {
        if (walk->table == 1)
            return NULL;
        walk->search = base_hash_table_search(&walk->listeners->tables[++walk->table], walk->token);
    }
    return walk->search.item.pointer;
}

/* Removes the listener that the walk has found last. The walk then begins again. */
static void walk_remove(struct walk *walk)
{
    struct base_hash_table *table = &walk->listeners->tables[walk->table];
    (void)base_hash_table_remove(table, walk->token, walk->search.item);
    base_free(table->allocator, walk->search.item.pointer, sizeof(struct listener));
    *walk = walk_begin(walk->listeners, walk->token);
}

struct shard_listeners shard_listeners_empty(const struct base_allocator *allocator)
{
    return (struct shard_listeners){
        .tables = {base_hash_table_empty(allocator), base_hash_table_empty(allocator)}};
}

static void table_clear(struct base_hash_table *table)
{
    union base_hash_item item;
    for (size_t at = 0; base_hash_table_next(table, &at, &item);)
        base_free(table->allocator, item.pointer, sizeof(struct listener));
    base_hash_table_fini(table);
}

void shard_listeners_clear(struct shard_listeners *listeners)
{
    table_clear(&listeners->tables[0]);
    table_clear(&listeners->tables[1]);
}

/* The key has something now. Returns the listener's wait. That grows no further, since its router will not report the
 * end of a short one. */
static uint64_t offer(struct listener *listener, uint64_t now_ms)
{
    listener->offered_ms = base_min(listener->offered_ms, now_ms);
    if (!listener->listen.has_waiter || now_ms - listener->offered_ms >= SHARD_LISTENERS_TURN_MS)
        return 0;
    return base_min(listener->listen.waited_ms + listener->offered_ms - listener->came_ms,
                    UINT32_MAX);
}

uint64_t shard_listeners_add(struct shard_listeners *listeners, const struct shard_listen *listen,
                             uint64_t now_ms)
{
    struct base_hash_table *newer = &listeners->tables[0];
    uint64_t longest_ms = 0;
    if (now_ms >= listeners->period_ends_ms) {
        table_clear(&listeners->tables[1]);
        listeners->tables[1] = *newer;
        *newer = base_hash_table_empty(newer->allocator);
        listeners->period_ends_ms = now_ms + SHARD_LISTENERS_PERIOD_MS;
    }
    struct walk walk = walk_begin(listeners, listen->token);
    for (const struct listener *at; (at = walk_next(&walk)) != NULL;) {
        if (at->listen.route == listen->route && at->listen.key_hash == listen->key_hash)
            walk_remove(&walk);
    }
    if (!listen->ends && newer->count < SHARD_LISTENERS_MAX) {
        struct listener *added = base_alloc(newer->allocator, sizeof(*added));
        *added = (struct listener){.listen = *listen, .came_ms = now_ms, .offered_ms = BASE_NEVER};
        base_hash_table_add(newer, listen->token, base_hash_pointer(added));
    }
    walk = walk_begin(listeners, listen->token);
    for (struct listener *at; listen->key_exists && (at = walk_next(&walk)) != NULL;) {
        if (at->listen.key_hash == listen->key_hash)
            longest_ms = base_max(longest_ms, offer(at, now_ms));
    }
    return longest_ms;
}

void shard_listeners_wake(struct shard_listeners *listeners, uint64_t token, uint64_t now_ms,
                          void (*wake)(void *context, uint64_t route, uint64_t waited_ms),
                          void *context)
{
    uint64_t longest_ms = 0;
    struct walk walk = walk_begin(listeners, token);
    for (struct listener *at; (at = walk_next(&walk)) != NULL;)
        longest_ms = base_max(longest_ms, offer(at, now_ms));
    walk = walk_begin(listeners, token);
    for (struct listener *at; (at = walk_next(&walk)) != NULL;) {
        if (!at->has_heard)
            wake(context, at->listen.route, longest_ms);
        at->has_heard = true;
        if (offer(at, now_ms) < WIRE_LONG_WAIT_MS)
            walk_remove(&walk);
    }
}
