#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/mutant.h"
#include "shard/machine/rows/rows_int.h"

/*
 * Remembers which keys the group has deleted lately. A deleted key has no row, so only this list
 * tells a watched key that was written and deleted from one whose neighbours were (watched.c).
 *
 * The list is replicated state, from level 7 on. It is a queue of hashes and clocks, numbered from 0,
 * and stored in pages. Memory has a copy with a hash table. The `floor` is the newest clock of all
 * deletions that the list lacks: those from before it began, and those that it has dropped. So a
 * full list, or two keys with one hash, can fail a watch without need, but never let one pass.
 *
 * A page: u8 version, u8 number of items, 6 zero, u64 floor, then u64 hash and u64 clock for each of
 * PAGE_ITEMS. Unused items are zero, so that a batch can overwrite the newest page in place.
 */
enum {
    ITEMS_MAX = 65536,
    PAGE_ITEMS = 8,
    PAGE_HEAD_SIZE = 16,
    PAGE_ITEM_SIZE = 16,
    PAGE_SIZE = PAGE_HEAD_SIZE + PAGE_ITEMS * PAGE_ITEM_SIZE,
    PAGE_KEY_SIZE = SHARD_KEY_STATE_SIZE + 8,
    PAGE_LETTER = 'w',
};

struct place {
    uint64_t hash, clock;
};

/* Invariants: `first` begins a page. The table has only the newest item of each hash. */
struct shard_deleted_keys {
    struct place *places; /* Item n is at n modulo the capacity. */
    size_t capacity;      /* A power of two. */
    uint64_t first, end;  /* Numbers of the oldest item, and of the next one. */
    uint64_t floor;
    struct base_hash_table table; /* Numbers of items. */
};

static uint64_t vnode_hash(uint32_t vnode)
{
    uint8_t bytes[4];
    base_put_le32(bytes, vnode);
    return base_hash_seeded(base_bytes_of(bytes, sizeof(bytes)), PAGE_LETTER);
}

/* ---- Memory ---- */

static struct place *place_of(const struct shard_deleted_keys *keys, uint64_t number)
{
    return &keys->places[number & (keys->capacity - 1)];
}

static struct shard_deleted_keys *keys_new(const struct base_allocator *allocator)
{
    struct shard_deleted_keys *keys = base_alloc_zero(allocator, sizeof(*keys));
    keys->table = base_hash_table_empty(allocator);
    return keys;
}

/* Finds the number of the newest item with this hash. */
static bool item_find(const struct shard_deleted_keys *keys, uint64_t hash, uint64_t *ret_number)
{
    struct base_hash_search search = base_hash_table_search(&keys->table, hash);
    while (base_hash_search_next(&search)) {
        if (place_of(keys, search.item.number)->hash == hash) {
            *ret_number = search.item.number;
            return true;
        }
    }
    return false;
}

static uint64_t clock_find(const struct shard_deleted_keys *keys, uint64_t hash)
{
    uint64_t number;
    return item_find(keys, hash, &number) ? place_of(keys, number)->clock : 0;
}

/* The new item takes over from an older one with its hash. */
static void item_append(const struct base_allocator *allocator, struct shard_deleted_keys *keys,
                        uint64_t hash, uint64_t clock)
{
    if (keys->end - keys->first == keys->capacity) {
        struct shard_deleted_keys old = *keys;
        keys->capacity = old.capacity == 0 ? PAGE_ITEMS : 2 * old.capacity;
        keys->places = base_alloc_zero(allocator, keys->capacity * sizeof(struct place));
        for (uint64_t number = old.first; number < old.end; number++)
            *place_of(keys, number) = *place_of(&old, number);
        base_free(allocator, old.places, old.capacity * sizeof(struct place));
    }
    uint64_t older;
    if (item_find(keys, hash, &older)) {
        if (place_of(keys, older)->clock > clock)
            clock = place_of(keys, older)->clock;
        base_hash_table_remove(&keys->table, hash, base_hash_number(older));
    }
    *place_of(keys, keys->end) = (struct place){.hash = hash, .clock = clock};
    base_hash_table_add(&keys->table, hash, base_hash_number(keys->end++));
}

static void oldest_drop(struct shard_deleted_keys *keys)
{
    const struct place *place = place_of(keys, keys->first);
    /* The table lacks the item if a newer one has taken over. */
    base_hash_table_remove(&keys->table, place->hash, base_hash_number(keys->first++));
    if (place->clock > keys->floor)
        keys->floor = place->clock;
}

void shard_deleted_keys_close(struct shard_machine *machine)
{
    struct shard_deleted_keys *keys = machine->deleted_keys;
    if (keys == NULL)
        return;
    base_free(machine->allocator, keys->places, keys->capacity * sizeof(struct place));
    base_hash_table_fini(&keys->table);
    base_free(machine->allocator, keys, sizeof(*keys));
}

uint64_t shard_deleted_keys_last(const struct shard_machine *machine, uint32_t vnode,
                                 struct base_bytes key)
{
    const struct shard_deleted_keys *keys = machine->deleted_keys;
    uint64_t of_any_key = shard_vnode_state(machine, vnode)->deleted;
    if (keys == NULL)
        return of_any_key;
    uint64_t own = clock_find(keys, base_hash(key));
    uint64_t elsewhere = clock_find(keys, vnode_hash(vnode));
    uint64_t last = own > elsewhere && !TORC_MUTANT(DELETED_KEY_FORGOTTEN) ? own : elsewhere;
    if (keys->floor > last)
        last = keys->floor;
    return last < of_any_key ? last : of_any_key;
}

/* ---- Applying ---- */

/* The key of the page that has the item with this number. */
static struct base_bytes page_key(const struct shard_machine *machine, uint64_t number,
                                  uint8_t key[PAGE_KEY_SIZE])
{
    uint8_t end[SHARD_KEY_STATE_SIZE];
    shard_key_letter_write(key, end, machine->config.group, PAGE_LETTER);
    base_put_be64(key + SHARD_KEY_STATE_SIZE, number / PAGE_ITEMS);
    return base_bytes_of(key, PAGE_KEY_SIZE);
}

static void newest_page_put(struct shard_run *run)
{
    const struct shard_deleted_keys *keys = run->machine->deleted_keys;
    uint64_t first = (keys->end - 1) / PAGE_ITEMS * PAGE_ITEMS;
    uint8_t key[PAGE_KEY_SIZE], page[PAGE_SIZE] = {SHARD_STATE_VERSION};
    page[1] = (uint8_t)(keys->end - first);
    base_put_le64(page + 8, keys->floor);
    for (uint64_t number = first; number < keys->end; number++) {
        uint8_t *at = page + PAGE_HEAD_SIZE + (number - first) * PAGE_ITEM_SIZE;
        base_put_le64(at, place_of(keys, number)->hash);
        base_put_le64(at + 8, place_of(keys, number)->clock);
    }
    shard_run_put(run, page_key(run->machine, first, key), base_bytes_of(page, sizeof(page)));
}

static void hash_add(struct shard_run *run, uint64_t hash, uint64_t clock)
{
    struct shard_deleted_keys *keys = run->machine->deleted_keys;
    if (keys->end - keys->first == ITEMS_MAX) {
        uint8_t key[PAGE_KEY_SIZE];
        shard_run_delete(run, page_key(run->machine, keys->first, key));
        for (int i = 0; i < PAGE_ITEMS; i++)
            oldest_drop(keys);
    }
    item_append(run->machine->allocator, keys, hash, clock);
    newest_page_put(run);
}

static void list_begin(struct shard_machine *machine)
{
    struct shard_deleted_keys *keys = keys_new(machine->allocator);
    for (uint32_t vnode = 0; vnode >> machine->config.vnode_bits == 0; vnode++) {
        uint64_t deleted = shard_vnode_state(machine, vnode)->deleted;
        keys->floor = deleted > keys->floor ? deleted : keys->floor;
    }
    machine->deleted_keys = keys;
}

void shard_deleted_keys_add(struct shard_run *run, struct base_bytes key, uint64_t clock)
{
    if (!shard_is_guarded(run->machine))
        return;
    if (run->machine->deleted_keys == NULL)
        list_begin(run->machine);
    hash_add(run, base_hash(key), clock);
}

void shard_deleted_keys_add_vnode(struct shard_run *run, uint32_t vnode)
{
    /* A list that begins later has the vnode's clock in its floor. */
    if (run->machine->deleted_keys != NULL)
        hash_add(run, vnode_hash(vnode), shard_vnode_state(run->machine, vnode)->deleted);
}

void shard_deleted_keys_name(struct shard_needs *needs)
{
    const struct shard_deleted_keys *keys = needs->machine->deleted_keys;
    uint64_t earlier_count = needs->deletion_count++;
    uint64_t number = (keys == NULL ? 0 : keys->end) + earlier_count;
    bool begins_page = number % PAGE_ITEMS == 0;
    uint8_t key[PAGE_KEY_SIZE];
    if (!shard_is_guarded(needs->machine) || (earlier_count > 0 && !begins_page))
        return;
    shard_needs_row(needs, page_key(needs->machine, number, key));
    if (begins_page && number >= ITEMS_MAX)
        shard_needs_row(needs, page_key(needs->machine, number - ITEMS_MAX, key));
}

/* ---- Loading after a restart ---- */

static enum torc_status page_load(struct shard_machine *machine, struct base_bytes key,
                                  struct base_bytes page)
{
    if (page.size > 0 && page.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (key.size != PAGE_KEY_SIZE || page.size != PAGE_SIZE ||
        page.data[0] != SHARD_STATE_VERSION || page.data[1] == 0 || page.data[1] > PAGE_ITEMS)
        return TORC_DAMAGED;
    uint64_t number = base_get_be64(key.data + SHARD_KEY_STATE_SIZE);
    if (number >= UINT64_MAX / 2 / PAGE_ITEMS)
        return TORC_DAMAGED;
    struct shard_deleted_keys *keys = machine->deleted_keys;
    if (keys == NULL) {
        keys = machine->deleted_keys = keys_new(machine->allocator);
        keys->first = keys->end = number * PAGE_ITEMS;
    }
    if (keys->end != number * PAGE_ITEMS || keys->end - keys->first == ITEMS_MAX)
        return TORC_DAMAGED;
    keys->floor = base_get_le64(page.data + 8);
    for (size_t i = 0; i < page.data[1]; i++) {
        const uint8_t *at = page.data + PAGE_HEAD_SIZE + i * PAGE_ITEM_SIZE;
        item_append(machine->allocator, keys, base_get_le64(at), base_get_le64(at + 8));
    }
    return TORC_OK;
}

enum torc_status shard_deleted_keys_open(struct shard_machine *machine)
{
    return shard_state_rows_load(machine, PAGE_LETTER, page_load);
}
