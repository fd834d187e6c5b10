#include "shard/machine/vnodes/vnodes.h"

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/locks/locks_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

const struct move_vnode *shard_vnode_at(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode >> machine->config.vnode_bits == 0);
    return &shard_vnode_state(machine, vnode)->move;
}

bool shard_vnode_next_held(const struct shard_machine *machine, uint32_t vnode, uint32_t *ret_vnode)
{
    for (; shard_vnode_next_in_memory(machine, &vnode); vnode++) {
        enum move_state state = shard_vnode_state(machine, vnode)->move.state;
        if (state == MOVE_OWNED || state == MOVE_SEALED) {
            *ret_vnode = vnode;
            return true;
        }
    }
    return false;
}

uint64_t shard_vnode_deleted_at(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode >> machine->config.vnode_bits == 0);
    return shard_vnode_state(machine, vnode)->deleted;
}

bool shard_vnode_is_locked(const struct shard_machine *machine, uint32_t vnode)
{
    return shard_txn_locks_vnode(machine, vnode) && !TORC_MUTANT(MOVE_LOCK_SEALED);
}

uint64_t shard_vnodes_version(const struct shard_machine *machine)
{
    return machine->vnodes_version;
}

size_t shard_move_op_write(size_t entry_size, uint8_t *at, size_t capacity)
{
    TORC_ASSERT(capacity >= SHARD_MOVE_VALUE_AT + entry_size);
    struct wire_op op = {
        .type = WIRE_OP_MOVE,
        .value = base_bytes_of(at + SHARD_MOVE_VALUE_AT, entry_size),
    };
    return shard_internal_write(&op, at, capacity);
}

/* ---- Rows ---- */

struct shard_vnode_scan {
    const struct shard_machine *machine;
    /* The machine's. With them a scan can be freed after its machine. */
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct store_snapshot *snapshot;
    /* The pages of collections come first. `range` is theirs until they have ended, and then `keys`. */
    struct shard_vnode_range range, keys;
    /* NULL before the first row is read. An iterator keeps RocksDB's memtables and files alive, and a
     * leader may hold hundreds of scans that it reads later. */
    struct store_iterator *iterator;
    bool is_checked;
    struct shard_sum unread; /* The vnode's sum, minus the rows that were read. */
    struct move_row row;     /* The last row that was read. It borrows from `iterator`. */
    /* Groups give each other whole values, and each splits them by its own feature level. So a split
     * value is joined here. */
    struct shard_join join;
    bool is_joining; /* Pieces of `row` are still to be read. */
    struct shard_piece_keys piece_keys;
    /* Goes on from one value to the next, since a new iterator costs far more than a small value. It is
     * NULL before the first split value. */
    struct store_iterator *pieces;
    bool has_sought; /* `pieces` was opened for the value of `row`. */
};

static void scan_seek(struct shard_vnode_scan *scan, struct base_bytes first)
{
    scan->iterator = store_kv_iterate(scan->kv, scan->snapshot, first,
                                      base_bytes_of(scan->range.end, scan->range.end_size));
}

struct shard_vnode_scan *shard_vnode_scan_new(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(!machine->unwritten);
    struct shard_vnode_scan *scan = base_alloc_zero(machine->allocator, sizeof(*scan));
    scan->machine = machine;
    scan->allocator = machine->allocator;
    scan->kv = machine->kv;
    scan->snapshot = store_kv_snapshot(machine->kv);
    shard_vnode_range(machine, vnode, 0 /* token */, &scan->keys);
    scan->is_checked = shard_sums_first_count(machine->sums)->is_done;
    scan->unread = shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode);
    struct shard_sum pages =
        shard_sums_of_part(machine->sums, shard_part_of_pages(vnode, machine->config.vnode_bits));
    scan->range = scan->keys;
    if ((pages.rows > 0 ||
         (!scan->is_checked && machine->state.level >= CLUSTER_LEVEL_COLLECTIONS)) &&
        !TORC_MUTANT(MOVE_SKIPS_PAGES)) {
        shard_vnode_page_range(machine, vnode, &scan->range);
        shard_sum_add(&scan->unread, pages);
    }
    return scan;
}

struct shard_vnode_scan *shard_vnode_scan_after(const struct shard_machine *machine,
                                                struct base_bytes key)
{
    unsigned vnode_bits = machine->config.vnode_bits;
    uint64_t token = ring_token(key, vnode_bits);
    size_t size = SHARD_KEY_DATA_SIZE + key.size + 1;
    uint8_t *first = base_alloc(machine->allocator, size);
    shard_key_data_write(first, machine->config.group, token, key);
    first[size - 1] = 0; /* `key` with a zero byte is the first one that can follow `key`. */
    struct shard_vnode_scan *scan = shard_vnode_scan_new(machine, ring_vnode(token, vnode_bits));
    scan->is_checked = false;
    if (base_key_is_page(key))
        shard_vnode_page_range(machine, ring_vnode(token, vnode_bits), &scan->range);
    else
        scan->range = scan->keys;
    scan_seek(scan, base_bytes_of(first, size));
    base_free(machine->allocator, first, size);
    return scan;
}

/* If the value is split, *ret_row has only its size. */
static enum torc_status row_decode(struct base_bytes state_key, struct base_bytes value,
                                   struct shard_data *ret_data, struct move_row *ret_row)
{
    struct base_bytes key;
    uint64_t token;
    if (shard_key_data_read(state_key, &token, &key) != TORC_OK ||
        shard_data_read(value, ret_data) != TORC_OK)
        return TORC_DAMAGED;
    *ret_row = (struct move_row){
        .key = key,
        .present = true,
        .is_head = ret_data->is_head,
        .version = ret_data->version,
        .value = ret_data->value,
    };
    if (!TORC_MUTANT(MOVE_TTL_LEFT))
        ret_row->expiry_ms = ret_data->expiry_ms;
    return TORC_OK;
}

static void join_release(struct shard_vnode_scan *scan)
{
    if (scan->join.whole.handle != NULL)
        store_value_release(&scan->join.whole);
    if (scan->piece_keys.at != NULL)
        shard_piece_keys_free(&scan->piece_keys);
}

/* Opens an iterator from the next piece of `row` to the end of the vnode's pieces. */
static void pieces_seek(struct shard_vnode_scan *scan)
{
    struct shard_vnode_range range = scan->keys;
    range.end[0] = (uint8_t)(range.end[0] - 'd' + SHARD_PIECE_SPACE);
    store_iterator_free(scan->pieces);
    scan->pieces = store_kv_iterate(scan->kv, scan->snapshot,
                                    shard_piece_key(&scan->piece_keys, scan->join.count),
                                    base_bytes_of(range.end, range.end_size));
    scan->has_sought = true;
}

static void join_begin(struct shard_vnode_scan *scan, struct base_bytes head_key,
                       const struct shard_data *head, struct base_bytes row)
{
    scan->join = shard_join_begin(scan->allocator, head);
    shard_join_pending(&scan->join, row);
    scan->piece_keys = shard_piece_keys_new(scan->allocator, head_key);
    scan->is_joining = true;
    scan->has_sought = false;
    if (scan->pieces == NULL)
        pieces_seek(scan);
}

/* Gives `row` its whole value. TORC_OK, TORC_IO, TORC_DAMAGED. */
static enum torc_status pieces_read(struct shard_vnode_scan *scan, bool may_wait)
{
    enum torc_status status = TORC_OK;
    while (scan->join.count < shard_piece_count(&scan->join.head)) {
        struct base_bytes key, piece;
        if (!may_wait && !store_iterator_is_ready(scan->pieces))
            return TORC_IO;
        status = store_iterator_next(scan->pieces, &key, &piece);
        if (status == TORC_OK &&
            base_bytes_equal(key, shard_piece_key(&scan->piece_keys, scan->join.count)) &&
            shard_join_add(&scan->join, key, piece))
            continue;
        if (status == TORC_DAMAGED || scan->has_sought)
            break;
        /* Among keys with one token, the pieces may have another order than the heads. */
        pieces_seek(scan);
    }
    scan->is_joining = false;
    if (status == TORC_DAMAGED)
        return status;
    if (!shard_join_is_whole(&scan->join)) {
        shard_sums_note_mismatch(scan->machine->sums);
        return TORC_DAMAGED;
    }
    scan->row.value = scan->join.whole.bytes;
    return TORC_OK;
}

/* Gets the next row of the pages, and after them of the keys. */
static enum torc_status stored_next(struct shard_vnode_scan *scan, bool may_wait,
                                    struct base_bytes *ret_key, struct base_bytes *ret_value)
{
    for (;;) {
        if (scan->iterator == NULL)
            scan_seek(scan, base_bytes_of(scan->range.first, sizeof(scan->range.first)));
        if (!may_wait && !store_iterator_is_ready(scan->iterator))
            return TORC_IO;
        enum torc_status status = store_iterator_next(scan->iterator, ret_key, ret_value);
        if (status != TORC_NOT_FOUND || scan->range.first[0] != SHARD_PAGE_SPACE)
            return status;
        store_iterator_free(scan->iterator);
        scan->iterator = NULL;
        scan->range = scan->keys;
    }
}

/* Reads the next row into `row`, without its pieces. */
static enum torc_status row_read(struct shard_vnode_scan *scan, bool may_wait)
{
    struct base_bytes state_key, value;
    struct shard_data data;
    join_release(scan);
    enum torc_status status = stored_next(scan, may_wait, &state_key, &value);
    if (status == TORC_OK && scan->is_checked)
        shard_sum_subtract(&scan->unread, shard_sum_of_row(state_key, value));
    if (status == TORC_NOT_FOUND && scan->is_checked &&
        !shard_sum_equal(scan->unread, (struct shard_sum){0})) {
        shard_sums_note_mismatch(scan->machine->sums);
        return TORC_DAMAGED;
    }
    if (status == TORC_OK)
        status = row_decode(state_key, value, &data, &scan->row);
    if (status == TORC_OK && data.piece_size != 0)
        join_begin(scan, state_key, &data, value);
    return status;
}

static enum torc_status scan_step(struct shard_vnode_scan *scan, bool may_wait,
                                  struct move_row *ret_row)
{
    enum torc_status status = scan->is_joining ? TORC_OK : row_read(scan, may_wait);
    if (scan->is_joining)
        status = pieces_read(scan, may_wait);
    if (status == TORC_OK)
        *ret_row = scan->row;
    return status;
}

enum torc_status shard_vnode_scan_next(struct shard_vnode_scan *scan, struct move_row *ret_row)
{
    return scan_step(scan, true /* may_wait */, ret_row);
}

enum torc_status shard_vnode_scan_try(struct shard_vnode_scan *scan, struct move_row *ret_row)
{
    return scan_step(scan, false /* may_wait */, ret_row);
}

bool shard_vnode_scan_is_ready(const struct shard_vnode_scan *scan)
{
    return store_iterator_is_ready(scan->is_joining ? scan->pieces : scan->iterator);
}

void shard_vnode_scan_free(struct shard_vnode_scan *scan)
{
    if (scan == NULL)
        return;
    join_release(scan);
    store_iterator_free(scan->pieces);
    store_iterator_free(scan->iterator);
    store_snapshot_release(scan->kv, scan->snapshot);
    base_free(scan->allocator, scan, sizeof(*scan));
}

/* Lets the caller release the value of an absent key like any other. */
static void nothing_release(void *handle)
{
    (void)handle;
}

/* Valid until the machine makes another key. */
static struct base_bytes state_key_of(struct shard_machine *machine, struct base_bytes key)
{
    size_t size = SHARD_KEY_DATA_SIZE + key.size;
    uint8_t *at = base_builder_resize(&machine->key, size);
    shard_key_data_write(at, machine->config.group, ring_token(key, machine->config.vnode_bits),
                         key);
    return base_bytes_of(at, size);
}

size_t shard_vnode_row_ask(struct shard_machine *machine, struct base_bytes key,
                           struct store_hold *hold)
{
    struct store_value held;
    struct shard_data data = {0};
    struct move_row row = {.key = key, .present = true};
    struct base_bytes state_key = state_key_of(machine, key);
    enum torc_status status = store_kv_try_get(machine->kv, hold, state_key, &held);
    if (status == TORC_OK) {
        if (shard_data_read(held.bytes, &data) ==
            TORC_OK) /* Otherwise shard_vnode_row reports it. */
            row.value.size = data.value.size;
        store_value_release(&held);
    }
    if (shard_piece_count(&data) == 1) {
        struct shard_piece_keys keys = shard_piece_keys_new(machine->allocator, state_key);
        status = store_kv_try_get(machine->kv, hold, shard_piece_key(&keys, 0), &held);
        if (status == TORC_OK)
            store_value_release(&held);
        shard_piece_keys_free(&keys);
    }
    return status == TORC_IO ? 0 : move_row_size(&row);
}

enum torc_status shard_vnode_row(struct shard_machine *machine, struct base_bytes key,
                                 struct move_row *ret_row, struct store_value *ret_held)
{
    TORC_ASSERT(!machine->unwritten);
    struct base_bytes state_key = state_key_of(machine, key);
    struct store_value held, joined = {0};
    enum torc_status status = store_kv_get(machine->kv, NULL, state_key, &held);
    if (status == TORC_NOT_FOUND) {
        *ret_row = (struct move_row){.key = key};
        *ret_held = (struct store_value){.release = nothing_release};
        return TORC_OK;
    }
    struct shard_data data;
    status = row_decode(state_key, held.bytes, &data, ret_row);
    if (status == TORC_OK && data.piece_size != 0) {
        status =
            shard_pieces_join(machine->allocator, machine->kv, NULL, state_key, &data, &joined);
        if (status != TORC_OK)
            shard_sums_note_mismatch(machine->sums);
        ret_row->value = joined.bytes;
    }
    if (status != TORC_OK || joined.handle != NULL)
        store_value_release(&held);
    if (status != TORC_OK)
        return status;
    ret_row->key = key;
    *ret_held = joined.handle != NULL ? joined : held;
    return TORC_OK;
}

enum torc_status shard_vnode_open_keys(struct shard_machine *machine, uint32_t vnode,
                                       struct store_value *ret_rows)
{
    TORC_ASSERT(!machine->unwritten);
    if (shard_vnode_at(machine, vnode)->state != MOVE_SEALED)
        return TORC_NOT_FOUND;
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    struct store_value held;
    struct base_bytes rows;
    shard_key_open_write(key, machine->config.group, vnode);
    if (store_kv_get(machine->kv, NULL, base_bytes_of(key, sizeof(key)), &held) != TORC_OK)
        return TORC_DAMAGED;
    if (shard_open_read(held.bytes, &rows) != TORC_OK) {
        store_value_release(&held);
        return TORC_DAMAGED;
    }
    held.bytes = rows;
    *ret_rows = held;
    return TORC_OK;
}

uint16_t shard_vnode_expired_ms(const struct shard_machine *machine, uint32_t vnode)
{
    /* Senders ask within 2 s. But a slow log applies the entries of many seconds at once, so a number of entries counts
     * too. More records would lengthen the pause in which no group owns the vnode. */
    enum { EXPIRED_MS_MIN = 2000, EXPIRED_ENTRIES = 1024, EXPIRED_MS_MAX = 60000 };
    uint64_t clock = machine->state.clock;
    uint64_t from = base_min(shard_records_recent_time(&machine->records, EXPIRED_ENTRIES),
                             clock - base_min(clock, base_hlc_from_ms(EXPIRED_MS_MIN) + 1));
    uint64_t lost = base_max(machine->records.forgotten_time, shard_vnode_arrival(machine, vnode));
    from = base_max(from, lost);
    if (machine->state.level < CLUSTER_LEVEL_SAFE || from >= clock)
        return 0;
    return (uint16_t)base_min(base_hlc_to_ms(clock - from - 1), EXPIRED_MS_MAX);
}

bool shard_vnode_record(const struct shard_machine *machine, uint32_t vnode, size_t *cursor,
                        struct move_record *ret_record)
{
    struct shard_record record;
    uint64_t from = machine->state.clock - base_hlc_from_ms(shard_vnode_expired_ms(machine, vnode));
    if (!shard_records_next_of(&machine->records, vnode, from, cursor, &record))
        return false;
    *ret_record = (struct move_record){
        .client_high = record.client.high,
        .client_low = record.client.low,
        .number = record.number,
        .last_time = record.last_time,
        .answer = record.answer,
    };
    return true;
}

/* ---- Writes ---- */

void shard_vnodes_close(struct shard_machine *machine)
{
    if (machine->watch.vnodes != NULL)
        base_free(machine->allocator, machine->watch.vnodes,
                  sizeof(bool) << machine->config.vnode_bits);
    machine->watch = (struct shard_vnodes_watch){0};
}

void shard_vnodes_set_watcher(struct shard_machine *machine,
                              const struct shard_vnode_watcher *watcher)
{
    shard_vnodes_close(machine);
    if (watcher != NULL)
        machine->watch.watcher = *watcher;
}

void shard_vnode_watch(struct shard_machine *machine, uint32_t vnode, bool watched)
{
    struct shard_vnodes_watch *watch = &machine->watch;
    TORC_ASSERT(vnode >> machine->config.vnode_bits == 0);
    TORC_ASSERT(!watched || watch->watcher.written != NULL);
    if (watch->vnodes == NULL)
        watch->vnodes =
            base_alloc_zero(machine->allocator, sizeof(bool) << machine->config.vnode_bits);
    watch->count += watched;
    watch->count -= watch->vnodes[vnode];
    watch->vnodes[vnode] = watched;
}
