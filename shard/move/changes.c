#include "shard/move/changes.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"

struct move_change {
    struct move_change *next, *previous; /* In the list `unsent` or `sent`. */
    uint64_t hash;
    uint64_t chunk; /* If sent: the chunk that has the key. */
    bool sent;
    size_t size;
    uint8_t key[];
};

/* In the order in which they were added. */
struct list {
    struct move_change *first, *last;
};

struct move_changes {
    const struct base_allocator *allocator;
    size_t bytes, bytes_max;
    struct list unsent, sent;
    struct base_hash_table table; /* The changes of both lists. */
};

static void list_add(struct list *list, struct move_change *change)
{
    change->next = NULL;
    change->previous = list->last;
    if (list->last == NULL)
        list->first = change;
    else
        list->last->next = change;
    list->last = change;
}

static void list_remove(struct list *list, struct move_change *change)
{
    if (change->previous == NULL)
        list->first = change->next;
    else
        change->previous->next = change->next;
    if (change->next == NULL)
        list->last = change->previous;
    else
        change->next->previous = change->previous;
}

/* The bytes that a key counts for: its struct, itself, and its item in the table. */
static size_t change_cost(size_t key_size)
{
    return sizeof(struct move_change) + key_size + sizeof(union base_hash_item);
}

struct move_changes *move_changes_new(const struct base_allocator *allocator, size_t bytes_max)
{
    struct move_changes *changes = base_alloc_zero(allocator, sizeof(*changes));
    changes->allocator = allocator;
    changes->bytes_max = bytes_max;
    changes->table = base_hash_table_empty(allocator);
    return changes;
}

static void forget(struct move_changes *changes, struct list *list, struct move_change *change)
{
    bool removed = base_hash_table_remove(&changes->table, change->hash, base_hash_pointer(change));
    TORC_ASSERT(removed);
    list_remove(list, change);
    changes->bytes -= change_cost(change->size);
    base_free(changes->allocator, change, sizeof(*change) + change->size);
}

void move_changes_free(struct move_changes *changes)
{
    if (changes == NULL)
        return;
    while (changes->unsent.first != NULL)
        forget(changes, &changes->unsent, changes->unsent.first);
    while (changes->sent.first != NULL)
        forget(changes, &changes->sent, changes->sent.first);
    base_hash_table_fini(&changes->table);
    base_free(changes->allocator, changes, sizeof(*changes));
}

static struct move_change *find(const struct move_changes *changes, uint64_t hash,
                                struct base_bytes key)
{
    struct base_hash_search search = base_hash_table_search(&changes->table, hash);
    while (base_hash_search_next(&search)) {
        struct move_change *change = search.item.pointer;
        if (base_bytes_equal(base_bytes_of(change->key, change->size), key))
            return change;
    }
    return NULL;
}

bool move_changes_written(struct move_changes *changes, struct base_bytes key)
{
    uint64_t hash = base_hash(key);
    struct move_change *change = find(changes, hash, key);
    if (change != NULL) {
        if (change->sent && !TORC_MUTANT(MOVE_CHANGE_FORGOTTEN)) {
            /* The chunk has an old version now, so the key must be sent again. */
            list_remove(&changes->sent, change);
            list_add(&changes->unsent, change);
            change->sent = false;
        }
        return true;
    }
    if (changes->bytes + change_cost(key.size) > changes->bytes_max)
        return false;
    change = base_alloc_zero(changes->allocator, sizeof(*change) + key.size);
    change->hash = hash;
    change->size = key.size;
    memcpy(change->key, key.data, key.size);
    base_hash_table_add(&changes->table, hash, base_hash_pointer(change));
    list_add(&changes->unsent, change);
    changes->bytes += change_cost(key.size);
    return true;
}

bool move_changes_next(const struct move_changes *changes, struct base_bytes *ret_key)
{
    const struct move_change *change = changes->unsent.first;
    if (change != NULL)
        *ret_key = base_bytes_of(change->key, change->size);
    return change != NULL;
}

void move_changes_sent(struct move_changes *changes, uint64_t chunk)
{
    struct move_change *change = changes->unsent.first;
    TORC_ASSERT(change != NULL);
    TORC_ASSERT(changes->sent.last == NULL || changes->sent.last->chunk <= chunk);
    list_remove(&changes->unsent, change);
    list_add(&changes->sent, change);
    change->sent = true;
    change->chunk = chunk;
}

void move_changes_taken(struct move_changes *changes, uint64_t count)
{
    while (changes->sent.first != NULL && changes->sent.first->chunk < count)
        forget(changes, &changes->sent, changes->sent.first);
}

size_t move_changes_count(const struct move_changes *changes)
{
    return changes->table.count;
}

size_t move_changes_bytes(const struct move_changes *changes)
{
    return changes->bytes;
}

bool move_changes_walk(const struct move_changes *changes, const struct move_change **cursor,
                       struct base_bytes *ret_key)
{
    const struct move_change *change = *cursor;
    if (change == NULL)
        change = changes->sent.first != NULL ? changes->sent.first : changes->unsent.first;
    else
        change = change->next == NULL && change->sent ? changes->unsent.first : change->next;
    *cursor = change;
    if (change != NULL)
        *ret_key = base_bytes_of(change->key, change->size);
    return change != NULL;
}

bool move_changes_walk_unsent(const struct move_changes *changes, const struct move_change **cursor,
                              struct base_bytes *ret_key)
{
    const struct move_change *change = *cursor == NULL ? changes->unsent.first : (*cursor)->next;
    *cursor = change;
    if (change != NULL)
        *ret_key = base_bytes_of(change->key, change->size);
    return change != NULL;
}

void move_changes_check(const struct move_changes *changes)
{
    const struct move_change *cursor = NULL;
    struct base_bytes key;
    size_t count = 0, bytes = 0;
    while (move_changes_walk(changes, &cursor, &key)) {
        TORC_ASSERT(cursor->hash == base_hash(key));
        count++;
        bytes += change_cost(key.size);
    }
    TORC_ASSERT(count == changes->table.count);
    TORC_ASSERT(bytes == changes->bytes && bytes <= changes->bytes_max);
}
