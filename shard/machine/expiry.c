#include "base/key.h"
#include "base/mutant.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/pages.h"

/*
 * Finds and removes expired keys. The expiry index has a row for each key with an expiry, in the
 * order of the expiries. The row holds the version of the key's row.
 *
 * A blind write replaces a row without reading it. So it cannot delete the index row of the old
 * expiry. That one stays until its time comes, and is then deleted as outdated.
 *
 * The leader searches the index and proposes REMOVE_EXPIRED, whose value lists the index rows that
 * it found: u64 version, u64 expiry, u16 key size, key for each. Every replica checks them again
 * when it applies the entry, because the keys may have been written in between.
 */
enum {
    REMOVAL_HEAD_SIZE = 18,
    REMOVAL_ROWS_MAX = 4096, /* Index rows that one search reads. */
};

/* A row of the index. */
struct removal {
    uint64_t version, expiry_ms;
    struct base_bytes key;
};

/* A search of the index. It lasts over several turns if the disk is slow, and sees the index as it was at
 * its beginning. That is safe, because the entry checks each row again. */
struct shard_removal_search {
    struct store_iterator *iterator;
    struct base_builder items; /* The value of the entry so far. */
    uint32_t count, rows;      /* Items, and index rows that were read. */
    uint64_t first_ms;         /* Expiry of the first row that is not blocked. 0: none yet. */
    uint64_t last_ms;          /* Expiry of the last row. */
    /* The earliest expiry that was added or unblocked since the beginning. 0: none. */
    uint64_t unseen_ms;
};

/* ---- When keys expire ---- */

uint64_t shard_expiry_clock(const struct shard_run *run, struct base_bytes key, uint64_t clock)
{
    const struct txn_locks *locks = txn_participant_locks(run->machine->participant);
    uint64_t since;
    return txn_locks_since(locks, key, &since) && since < clock ? since : clock;
}

_Static_assert(WIRE_OPS_MAX <= 1 << BASE_HLC_COUNTER_BITS, "a request fits into a millisecond");

uint64_t shard_request_clock(const struct shard_run *run, uint16_t op_count)
{
    uint64_t clock = run->machine->state.clock, last_ms = base_hlc_to_ms(clock + op_count);
    if (run->batch == NULL || !shard_is_guarded(run->machine) ||
        base_hlc_to_ms(clock + 1) == last_ms)
        return clock;
    return base_hlc_from_ms(last_ms) - 1;
}

/* ---- The index ---- */

static struct base_bytes index_key(struct shard_machine *machine, uint64_t expiry_ms,
                                   uint64_t token, struct base_bytes key)
{
    size_t size = SHARD_KEY_INDEX_SIZE + key.size;
    uint8_t *at = base_builder_resize(&machine->key, size);
    shard_key_index_write(at, machine->config.group, expiry_ms, token, key);
    return base_bytes_of(at, size);
}

/* Moves the start of the next search back to this expiry, unless it is earlier already. */
static void search_rewind(struct shard_machine *machine, uint64_t expiry_ms)
{
    struct shard_index_search *search = &machine->search;
    if (machine->next_expiry_ms == 0 || expiry_ms < machine->next_expiry_ms)
        machine->next_expiry_ms = expiry_ms;
    struct shard_removal_search *running = search->running;
    if (running != NULL && (running->unseen_ms == 0 || expiry_ms < running->unseen_ms))
        running->unseen_ms = expiry_ms;
    if (search->from_size == 0 ||
        expiry_ms > base_get_be64(search->from.data + SHARD_KEY_SPACE_SIZE))
        return;
    base_put_be64(search->from.data + SHARD_KEY_SPACE_SIZE, expiry_ms);
    search->from_size = SHARD_KEY_SPACE_SIZE + sizeof(expiry_ms);
}

/* Starts the next search after this row, unless the running one has missed an earlier row. */
static void search_skip(struct shard_machine *machine, const struct removal *row, uint64_t token)
{
    struct shard_index_search *search = &machine->search;
    if (search->running->unseen_ms != 0 && search->running->unseen_ms <= row->expiry_ms)
        return;
    size_t size = SHARD_KEY_INDEX_SIZE + row->key.size;
    uint8_t *at = base_builder_resize(&search->from, size + 1);
    shard_key_index_write(at, machine->config.group, row->expiry_ms, token, row->key);
    at[size] = 0; /* Nothing sorts between a key and the same key with a zero byte appended. */
    search->from_size = size + 1;
}

/* Notes that a key with this expiry is blocked. shard_index_unblock then goes back to it. */
static void blocked_note(struct shard_machine *machine, enum shard_blocker blocker,
                         uint64_t expiry_ms)
{
    uint64_t *blocked_ms = &machine->search.blocked_ms[blocker];
    if (*blocked_ms == 0 || expiry_ms < *blocked_ms)
        *blocked_ms = expiry_ms;
}

void shard_index_unblock(struct shard_machine *machine, enum shard_blocker blocker)
{
    uint64_t blocked_ms = machine->search.blocked_ms[blocker];
    machine->search.blocked_ms[blocker] = 0;
    if (blocked_ms != 0)
        search_rewind(machine, blocked_ms);
}

void shard_index_put(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                     struct base_bytes key)
{
    TORC_ASSERT(expiry_ms > 0);
    struct shard_machine *machine = run->machine;
    uint8_t version[SHARD_INDEX_SIZE];
    base_put_le64(version, run->clock);
    shard_run_put(run, index_key(machine, expiry_ms, token, key),
                  base_bytes_of(version, sizeof(version)));
    if (shard_vnode_is_in_transit(machine, ring_vnode(token, machine->config.vnode_bits)))
        blocked_note(machine, SHARD_BLOCKER_MOVE, expiry_ms);
    else
        search_rewind(machine, expiry_ms);
}

void shard_index_delete(struct shard_run *run, uint64_t expiry_ms, uint64_t token,
                        struct base_bytes key)
{
    shard_run_delete(run, index_key(run->machine, expiry_ms, token, key));
}

/* Iterates over the index, from the place where the next search begins. */
static struct store_iterator *index_iterate(struct shard_machine *machine)
{
    uint8_t head[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(head, 'e', machine->config.group);
    shard_key_space_end_write(end, 'e', machine->config.group);
    struct base_bytes first = base_bytes_of(machine->search.from.data, machine->search.from_size);
    return store_kv_iterate(machine->kv, NULL,
                            first.size > 0 ? first : base_bytes_of(head, sizeof(head)),
                            base_bytes_of(end, sizeof(end)));
}

/* Reads the next row. TORC_OK, TORC_NOT_FOUND, TORC_DAMAGED. */
static enum torc_status index_next(struct store_iterator *iterator, uint64_t *ret_token,
                                   struct removal *ret_row)
{
    struct base_bytes key, value;
    enum torc_status status = store_iterator_next(iterator, &key, &value);
    if (status == TORC_OK)
        status = shard_key_index_read(key, &ret_row->expiry_ms, ret_token, &ret_row->key);
    if (status == TORC_OK)
        status = shard_index_read(value, &ret_row->version);
    return status;
}

enum torc_status shard_index_open(struct shard_machine *machine)
{
    struct removal row;
    uint64_t token;
    struct store_iterator *iterator = index_iterate(machine);
    enum torc_status status = index_next(iterator, &token, &row);
    store_iterator_free(iterator);
    if (status == TORC_OK)
        machine->next_expiry_ms = row.expiry_ms;
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

/* ---- Applying REMOVE_EXPIRED ---- */

/* Reads the item at *cursor. Returns false at the end, and if the rest is not a whole item. */
static bool removal_next(struct base_bytes value, size_t *cursor, struct removal *ret_item)
{
    size_t rest = value.size - *cursor;
    if (rest < REMOVAL_HEAD_SIZE)
        return false;
    const uint8_t *at = value.data + *cursor;
    size_t key_size = base_get_le16(at + 16);
    if (key_size > rest - REMOVAL_HEAD_SIZE)
        return false;
    *ret_item = (struct removal){
        .version = base_get_le64(at),
        .expiry_ms = base_get_le64(at + 8),
        .key = base_bytes_of(at + REMOVAL_HEAD_SIZE, key_size),
    };
    *cursor += REMOVAL_HEAD_SIZE + key_size;
    return true;
}

bool shard_removal_key_next(struct base_bytes value, size_t *cursor, struct base_bytes *ret_key,
                            uint64_t *ret_expiry_ms)
{
    struct removal item;
    if (!removal_next(value, cursor, &item))
        return false;
    *ret_key = item.key;
    *ret_expiry_ms = item.expiry_ms;
    return true;
}

bool shard_removal_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct removal item;
    size_t cursor = 0;
    while (removal_next(op->value, &cursor, &item)) {
        if (item.key.size == 0 || item.expiry_ms == 0)
            return false;
    }
    return cursor == op->value.size;
}

static bool is_locked(const struct shard_machine *machine, struct base_bytes key)
{
    return txn_locks_conflict(txn_participant_locks(machine->participant), key, TXN_LOCK_EXCLUSIVE);
}

/* Returns true if an expired key must not be removed now. */
static bool is_blocked(const struct shard_machine *machine, uint64_t token, struct base_bytes key,
                       enum shard_blocker *ret_blocker)
{
    if (shard_vnode_is_in_transit(machine, ring_vnode(token, machine->config.vnode_bits)))
        *ret_blocker = SHARD_BLOCKER_MOVE;
    else if (is_locked(machine, key))
        *ret_blocker = SHARD_BLOCKER_LOCK;
    else
        return false;
    return true;
}

static enum torc_status removal_run(struct shard_run *run, const struct removal *item)
{
    unsigned vnode_bits = run->machine->config.vnode_bits;
    uint64_t token = ring_token(item->key, vnode_bits);
    enum shard_blocker blocker;
    if (is_blocked(run->machine, token, item->key, &blocker))
        return TORC_OK;
    if (!shard_vnode_owned(run->machine, ring_vnode(token, vnode_bits))) {
        /* The vnode has left, or its rows are being deleted. These are compared with the new
         * owner's before, so they must not change here: only the index row goes. */
        shard_index_delete(run, item->expiry_ms, token, item->key);
        return TORC_OK;
    }
    if (base_key_is_page(item->key))
        return shard_garbage_free(run, item->key, item->expiry_ms);
    struct shard_row row;
    enum torc_status status = shard_row_read(run, token, item->key, &row);
    if (status != TORC_OK)
        return status;
    /* The index row is outdated if the key has another expiry now, or no row. If the key was
     * written again with the same expiry, the index row belongs to the new row, and both stay until
     * an entry names the new version. */
    bool is_outdated =
        !row.stored || (row.expiry_ms != item->expiry_ms && !TORC_MUTANT(REMOVAL_BLIND));
    if (is_outdated && !TORC_MUTANT(INDEX_ROW_KEPT)) {
        shard_index_delete(run, item->expiry_ms, token, item->key);
    } else if ((!row.live && row.stored_version == item->version) || TORC_MUTANT(REMOVAL_BLIND)) {
        struct shard_discard discard = shard_discard_note(run, token, &row);
        shard_row_expire(run, token, item->key, &row);
        shard_discard_end(run, &discard, true /* is_replaced */);
    }
    shard_row_release(&row);
    return TORC_OK;
}

enum torc_status shard_removal_run(struct shard_run *run, const struct wire_op *op)
{
    struct removal item;
    /* The leader finds the keys that a full entry leaves, and names them in its next one. */
    for (size_t cursor = 0; !shard_entry_is_full(run) && removal_next(op->value, &cursor, &item);) {
        enum torc_status status = removal_run(run, &item);
        if (status != TORC_OK)
            return status;
    }
    return TORC_OK;
}

/* ---- Finding expired keys, for the leader ---- */

static void removal_append(struct base_builder *items, const struct removal *row)
{
    uint8_t *at = base_builder_grow(items, REMOVAL_HEAD_SIZE + row->key.size);
    base_put_le64(at, row->version);
    base_put_le64(at + 8, row->expiry_ms);
    base_put_le16(at + 16, (uint16_t)row->key.size);
    memcpy(at + REMOVAL_HEAD_SIZE, row->key.data, row->key.size);
}

/* Collects the expired keys that are not blocked, until there are no more or a limit is reached. The
 * next search skips the blocked rows at the beginning. Otherwise thousands of them would use up the limit
 * of rows, and no other key would ever be removed.
 * TORC_OK: the index has more rows. TORC_NOT_FOUND: it has none. TORC_IO, TORC_DAMAGED. */
static enum torc_status removal_collect(struct shard_machine *machine, uint32_t keys_max,
                                        size_t capacity)
{
    struct shard_removal_search *search = machine->search.running;
    for (; search->count < keys_max && search->rows < REMOVAL_ROWS_MAX; search->rows++) {
        struct removal row;
        uint64_t token;
        enum shard_blocker blocker;
        if (!store_iterator_is_ready(search->iterator))
            return TORC_IO;
        enum torc_status status = index_next(search->iterator, &token, &row);
        if (status != TORC_OK)
            return status;
        search->last_ms = row.expiry_ms;
        bool expired = shard_expired(row.expiry_ms, machine->state.clock);
        bool blocked = expired && is_blocked(machine, token, row.key, &blocker);
        if (blocked)
            blocked_note(machine, blocker, row.expiry_ms);
        if (search->first_ms == 0 && blocked && !TORC_MUTANT(LOCKED_EXPIRY_DUE))
            search_skip(machine, &row, token);
        else if (search->first_ms == 0)
            search->first_ms = row.expiry_ms;
        if (blocked)
            continue;
        if (!expired || capacity - search->items.size < REMOVAL_HEAD_SIZE + row.key.size)
            break;
        removal_append(&search->items, &row);
        search->count++;
    }
    return TORC_OK;
}

/* Returns when the leader searches again: at the earliest row that is not blocked. If blocked rows counted,
 * the leader would search for them again and again in vain. `status` is that of removal_collect. */
static uint64_t next_search_ms(const struct shard_removal_search *search, enum torc_status status)
{
    /* After damage, the leader tries again only when a key gets an expiry. */
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return 0;
    /* If all rows were blocked, the index may have more. */
    uint64_t first_ms =
        search->first_ms == 0 && status == TORC_OK ? search->last_ms : search->first_ms;
    bool unseen_is_first =
        search->unseen_ms != 0 && (first_ms == 0 || search->unseen_ms < first_ms);
    return unseen_is_first ? search->unseen_ms : first_ms;
}

bool shard_removal_is_waiting(const struct shard_machine *machine)
{
    const struct shard_removal_search *search = machine->search.running;
    return search != NULL && !store_iterator_is_ready(search->iterator);
}

bool shard_removal_is_running(const struct shard_machine *machine)
{
    return machine->search.running != NULL;
}

void shard_removal_end(struct shard_machine *machine)
{
    struct shard_removal_search *search = machine->search.running;
    if (search == NULL)
        return;
    store_iterator_free(search->iterator);
    base_builder_fini(&search->items);
    base_free(machine->allocator, search, sizeof(*search));
    machine->search.running = NULL;
}

enum torc_status shard_removal_write(struct shard_machine *machine, uint32_t keys_max, uint8_t *at,
                                     size_t capacity, size_t *ret_size)
{
    TORC_ASSERT(keys_max > 0);
    size_t head_size = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    *ret_size = 0;
    if (machine->unwritten || capacity < head_size)
        return TORC_OK;
    struct shard_removal_search *search = machine->search.running;
    if (search == NULL) {
        search = machine->search.running = base_alloc(machine->allocator, sizeof(*search));
        *search = (struct shard_removal_search){.iterator = index_iterate(machine),
                                                .items = base_builder_empty(machine->allocator)};
    }
    TORC_ASSERT(search->items.size <= capacity - head_size);
    enum torc_status status = removal_collect(machine, keys_max, capacity - head_size);
    if (status == TORC_IO)
        return status;
    machine->next_expiry_ms = next_search_ms(search, status);
    size_t size = search->items.size;
    if (size > 0)
        memcpy(at + head_size, search->items.data, size);
    shard_removal_end(machine);
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        return status;
    if (size == 0)
        return TORC_OK;
    struct wire_op op = {
        .type = WIRE_OP_REMOVE_EXPIRED,
        .value = base_bytes_of(at + head_size, size),
    };
    *ret_size = shard_internal_write(&op, at, capacity);
    return TORC_OK;
}
