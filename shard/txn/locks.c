#include "shard/txn/locks.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"
#include "lib/base/key.h"
#include "lib/base/mutant.h"

/* Each lock is in two lists: that of its hold, and that of its key. All patterns share one list. A hold has at most one
 * lock on a key. If the part of a round has locked a key, all locks in that key's list belong to parts with the same
 * ordering group, since only that group's list says which of them runs first. */
struct txn_lock {
    struct txn_hold *hold;
    struct txn_lock *next_of_hold, *next_of_key;
    uint64_t hash;
    enum txn_lock_mode mode;
    bool is_pattern;
    bool writes; /* The lock of a part is exclusive even without this. */
    size_t key_size;
    uint8_t key[];
};

struct txn_locks {
    const struct base_allocator *allocator;
    struct base_hash_table table; /* The first lock of each key. */
    struct txn_lock *patterns;
    size_t count;
};

struct txn_locks *txn_locks_new(const struct base_allocator *allocator)
{
    struct txn_locks *locks = base_alloc_zero(allocator, sizeof(*locks));
    locks->allocator = allocator;
    locks->table = base_hash_table_empty(allocator);
    return locks;
}

static void lock_free(const struct txn_locks *locks, struct txn_lock *lock)
{
    base_free(locks->allocator, lock, sizeof(*lock) + lock->key_size);
}

static void list_free(const struct txn_locks *locks, struct txn_lock *first)
{
    for (struct txn_lock *at = first, *next; at != NULL; at = next) {
        next = at->next_of_key;
        lock_free(locks, at);
    }
}

void txn_locks_free(struct txn_locks *locks)
{
    if (locks == NULL)
        return;
    union base_hash_item first;
    for (size_t cursor = 0; base_hash_table_next(&locks->table, &cursor, &first);)
        list_free(locks, first.pointer);
    list_free(locks, locks->patterns);
    base_hash_table_fini(&locks->table);
    base_free(locks->allocator, locks, sizeof(*locks));
}

/* ---- The table ---- */

static struct base_bytes key_of(const struct txn_lock *lock)
{
    return base_bytes_of(lock->key, lock->key_size);
}

static struct txn_lock *table_find(const struct txn_locks *locks, uint64_t hash,
                                   struct base_bytes key)
{
    struct base_hash_search search = base_hash_table_search(&locks->table, hash);
    while (base_hash_search_next(&search)) {
        if (base_bytes_equal(key_of(search.item.pointer), key))
            return search.item.pointer;
    }
    return NULL;
}

static struct txn_lock *find_first(const struct txn_locks *locks, struct base_bytes key)
{
    return locks->count == 0 ? NULL : table_find(locks, base_hash(key), key);
}

/* Returns the first of the patterns from `at` on that matches the key, or NULL. */
static const struct txn_lock *pattern_find(const struct txn_lock *at, struct base_bytes key)
{
    while (at != NULL && !base_pattern_meets(base_key_pattern(key_of(at)), key))
        at = at->next_of_key;
    return at;
}

/* Iterates over the locks that count for a key: its own, and then those of patterns. `at` NULL: the first. */
static const struct txn_lock *next_on(const struct txn_locks *locks, struct base_bytes key,
                                      const struct txn_lock *at)
{
    if (at != NULL && at->is_pattern)
        return pattern_find(at->next_of_key, key);
    at = at == NULL ? find_first(locks, key) : at->next_of_key;
    return at != NULL || TORC_MUTANT(PATTERN_LETS_WRITE) ? at : pattern_find(locks->patterns, key);
}

static void table_add(struct txn_locks *locks, struct txn_lock *lock)
{
    locks->count++;
    if (lock->is_pattern) {
        lock->next_of_key = locks->patterns;
        locks->patterns = lock;
        return;
    }
    lock->next_of_key = table_find(locks, lock->hash, key_of(lock));
    if (lock->next_of_key != NULL)
        base_hash_table_remove(&locks->table, lock->hash, base_hash_pointer(lock->next_of_key));
    base_hash_table_add(&locks->table, lock->hash, base_hash_pointer(lock));
}

static void table_remove(struct txn_locks *locks, struct txn_lock *lock)
{
    locks->count--;
    if (lock == locks->patterns) {
        locks->patterns = lock->next_of_key;
        return;
    }
    if (base_hash_table_remove(&locks->table, lock->hash, base_hash_pointer(lock))) {
        if (lock->next_of_key != NULL)
            base_hash_table_add(&locks->table, lock->hash, base_hash_pointer(lock->next_of_key));
        return;
    }
    struct txn_lock *before =
        lock->is_pattern ? locks->patterns : table_find(locks, lock->hash, key_of(lock));
    while (before != NULL && before->next_of_key != lock)
        before = before->next_of_key;
    TORC_ASSERT(before != NULL);
    before->next_of_key = lock->next_of_key;
}

/* ---- Conflicts ---- */

static bool excludes(enum txn_lock_mode a, enum txn_lock_mode b)
{
    return a == TXN_LOCK_EXCLUSIVE || b == TXN_LOCK_EXCLUSIVE;
}

enum txn_lock_verdict txn_locks_decide(const struct txn_locks *locks, const struct txn_age *age,
                                       const struct txn_lock_want *wants, size_t count)
{
    return txn_locks_decide_knowing(locks, age, wants, count, NULL, NULL);
}

enum txn_lock_verdict txn_locks_decide_knowing(const struct txn_locks *locks,
                                               const struct txn_age *age,
                                               const struct txn_lock_want *wants, size_t count,
                                               txn_hold_test *is_ending, const void *context)
{
    enum txn_lock_verdict verdict = TXN_LOCK_FREE;
    for (size_t i = 0; i < count && locks->count > 0; i++) {
        for (const struct txn_lock *at = NULL; (at = next_on(locks, wants[i].key, at)) != NULL;) {
            if (!excludes(at->mode, wants[i].mode))
                continue;
            if (age != NULL && at->hold->orderer == 0 && txn_age_compare(&at->hold->age, age) < 0 &&
                (is_ending == NULL || !is_ending(context, at->hold)))
                return TXN_LOCK_YIELD;
            verdict = TXN_LOCK_WAIT;
        }
    }
    return verdict;
}

bool txn_locks_conflict(const struct txn_locks *locks, struct base_bytes key,
                        enum txn_lock_mode mode)
{
    const struct txn_lock *lock = next_on(locks, key, NULL);
    /* Only the parts of one long transaction have locks of both modes on a key. */
    while (lock != NULL && lock->hold->is_staged && !excludes(lock->mode, mode))
        lock = next_on(locks, key, lock);
    return lock != NULL && excludes(lock->mode, mode);
}

bool txn_locks_conflict_by(const struct txn_locks *locks, struct base_bytes key,
                           enum txn_lock_mode mode, uint64_t clock)
{
    for (const struct txn_lock *at = NULL; (at = next_on(locks, key, at)) != NULL;) {
        if (excludes(at->mode, mode) && (at->hold->orderer == 0 || at->hold->since <= clock))
            return true;
    }
    return false;
}

bool txn_locks_conflict_with_part(const struct txn_locks *locks, struct base_bytes key,
                                  enum txn_lock_mode mode)
{
    for (const struct txn_lock *at = NULL; (at = next_on(locks, key, at)) != NULL;) {
        if (at->hold->orderer != 0 && (at->writes || mode == TXN_LOCK_EXCLUSIVE))
            return true;
    }
    return false;
}

bool txn_locks_admit_part(const struct txn_locks *locks, struct base_bytes key, uint32_t orderer)
{
    for (const struct txn_lock *at = NULL; (at = next_on(locks, key, at)) != NULL;) {
        if (at->hold->orderer == 0 ||
            (at->hold->orderer != orderer && !TORC_MUTANT(ROUND_SHARES_ANY_LOCK)))
            return false;
    }
    return true;
}

bool txn_locks_since(const struct txn_locks *locks, struct base_bytes key, uint64_t *ret_since)
{
    const struct txn_lock *first = find_first(locks, key);
    for (const struct txn_lock *at = first; at != NULL; at = at->next_of_key) {
        if (at->hold->since < first->hold->since)
            first = at;
    }
    if (first != NULL)
        *ret_since = first->hold->since;
    return first != NULL;
}

bool txn_locks_pattern_since(const struct txn_locks *locks, struct base_bytes key, uint32_t vnode,
                             uint64_t *ret_since)
{
    const struct txn_hold *first = NULL;
    for (const struct txn_lock *at = pattern_find(locks->patterns, key); at != NULL;
         at = pattern_find(at->next_of_key, key)) {
        if (at->hold->vnodes[vnode] && (first == NULL || at->hold->since < first->since))
            first = at->hold;
    }
    if (first != NULL)
        *ret_since = first->since;
    return first != NULL;
}

bool txn_locks_have_patterns(const struct txn_locks *locks)
{
    return locks->patterns != NULL;
}

const struct txn_hold *txn_locks_holder(const struct txn_locks *locks, struct base_bytes key)
{
    return txn_locks_blocker(locks, &(struct txn_lock_want){key, TXN_LOCK_EXCLUSIVE});
}

const struct txn_hold *txn_locks_other_holder(const struct txn_locks *locks, struct base_bytes key,
                                              const struct txn_age *age)
{
    const struct txn_hold *oldest = NULL;
    for (const struct txn_lock *at = NULL; (at = next_on(locks, key, at)) != NULL;) {
        if (txn_age_compare(&at->hold->age, age) != 0 &&
            (oldest == NULL || txn_age_compare(&at->hold->age, &oldest->age) < 0))
            oldest = at->hold;
    }
    return oldest;
}

const struct txn_hold *txn_locks_blocker(const struct txn_locks *locks,
                                         const struct txn_lock_want *want)
{
    const struct txn_hold *oldest = NULL;
    for (const struct txn_lock *at = NULL; (at = next_on(locks, want->key, at)) != NULL;) {
        if (excludes(at->mode, want->mode) &&
            (oldest == NULL || txn_age_compare(&at->hold->age, &oldest->age) < 0))
            oldest = at->hold;
    }
    return oldest;
}

/* ---- Taking and releasing ---- */

static struct txn_lock *own_lock(const struct txn_locks *locks, const struct txn_hold *hold,
                                 struct base_bytes key)
{
    struct txn_lock *at = find_first(locks, key);
    while (at != NULL && at->hold != hold)
        at = at->next_of_key;
    return at;
}

static void take_lock(struct txn_locks *locks, struct txn_hold *hold,
                      const struct txn_lock_want *want)
{
    struct txn_lock *lock = own_lock(locks, hold, want->key);
    bool writes = want->mode == TXN_LOCK_EXCLUSIVE;
    if (lock != NULL) {
        if (writes)
            lock->mode = TXN_LOCK_EXCLUSIVE;
        lock->writes |= writes;
        return;
    }
    lock = base_alloc(locks->allocator, sizeof(*lock) + want->key.size);
    *lock = (struct txn_lock){.hold = hold,
                              .next_of_hold = hold->first,
                              .hash = base_hash(want->key),
                              .mode = hold->orderer != 0 ? TXN_LOCK_EXCLUSIVE : want->mode,
                              .is_pattern = hold->vnodes != NULL,
                              .writes = writes,
                              .key_size = want->key.size};
    memcpy(lock->key, want->key.data, want->key.size);
    table_add(locks, lock);
    hold->first = lock;
    hold->count++;
}

void txn_locks_take(struct txn_locks *locks, struct txn_hold *hold,
                    const struct txn_lock_want *wants, size_t count)
{
    TORC_ASSERT(hold->first == NULL);
    TORC_ASSERT(hold->vnodes == NULL || (count == 1 && wants[0].mode == TXN_LOCK_SHARED));
    for (size_t i = 0; i < count; i++)
        take_lock(locks, hold, &wants[i]);
}

void txn_locks_release(struct txn_locks *locks, struct txn_hold *hold)
{
    for (struct txn_lock *at = hold->first; at != NULL;) {
        struct txn_lock *next = at->next_of_hold;
        TORC_ASSERT(at->hold == hold);
        table_remove(locks, at);
        lock_free(locks, at);
        at = next;
    }
    hold->first = NULL;
    hold->count = 0;
}

bool txn_hold_next(const struct txn_hold *hold, const struct txn_lock **cursor,
                   struct txn_lock_want *ret_lock)
{
    const struct txn_lock *lock = *cursor == NULL ? hold->first : (*cursor)->next_of_hold;
    if (lock == NULL)
        return false;
    *cursor = lock;
    *ret_lock = (struct txn_lock_want){base_bytes_of(lock->key, lock->key_size), lock->mode};
    return true;
}

/* ---- Queries ---- */

size_t txn_locks_count(const struct txn_locks *locks)
{
    return locks->count;
}

static void check_lock(const struct txn_locks *locks, const struct txn_lock *lock)
{
    TORC_ASSERT(lock->hash == base_hash(base_bytes_of(lock->key, lock->key_size)));
    TORC_ASSERT(own_lock(locks, lock->hold, base_bytes_of(lock->key, lock->key_size)) == lock);
    for (const struct txn_lock *at = lock->next_of_key; at != NULL; at = at->next_of_key) {
        TORC_ASSERT(at->hold != lock->hold);
        TORC_ASSERT(at->hold->orderer == lock->hold->orderer || TORC_MUTANT(ROUND_SHARES_ANY_LOCK));
    }
}

void txn_locks_check(const struct txn_locks *locks)
{
    size_t count = 0;
    union base_hash_item first;
    for (size_t cursor = 0; base_hash_table_next(&locks->table, &cursor, &first);) {
        for (const struct txn_lock *at = first.pointer; at != NULL; at = at->next_of_key) {
            check_lock(locks, at);
            count++;
        }
    }
    for (const struct txn_lock *at = locks->patterns; at != NULL; at = at->next_of_key) {
        TORC_ASSERT(base_key_is_pattern(key_of(at)) && at->hold->is_staged);
        count++;
    }
    TORC_ASSERT(count == locks->count);
}
