#include "shard/machine/requests/kept_counts.h"

#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/rows/rows_int.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/settings.h"

/* With more due rows, the COUNT walks over the keys instead. */
enum { INDEX_ROWS_MAX = 16384 };

static size_t vnode_count(const struct shard_kept_counts *counts)
{
    return shard_vnode_count(counts->machine) - counts->first_vnode;
}

/* Returns a time before which no row of the index is due. 0: the index has no rows for keys. */
static uint64_t first_due_ms(const struct shard_machine *machine)
{
    const struct shard_removal_queue *queue = &machine->queues[SHARD_REMOVAL_KEYS];
    uint64_t due_ms = queue->next_ms;
    for (int blocker = 0; blocker < SHARD_BLOCKER_COUNT; blocker++)
        due_ms = shard_earlier_ms(due_ms, queue->blocked_ms[blocker]);
    return due_ms;
}

static void index_open(struct shard_kept_counts *counts, uint64_t due_ms)
{
    struct shard_machine *machine = counts->machine;
    uint8_t first[SHARD_INDEX_POSITION_SIZE], end[SHARD_INDEX_POSITION_SIZE];
    counts->index = store_kv_iterate(
        machine->kv, NULL, shard_index_position_write(first, machine, due_ms),
        shard_index_position_write(end, machine, base_hlc_to_ms(counts->time.clock) + 1));
    counts->is_timed = base_alloc_zero(machine->allocator, vnode_count(counts));
    for (uint32_t vnode = counts->first_vnode; vnode < counts->end_vnode; vnode++)
        counts->is_timed[vnode - counts->first_vnode] =
            shard_counts_rows(machine, vnode, SHARD_COUNT_TIMED) != 0;
}

void shard_kept_counts_begin(struct shard_kept_counts *counts)
{
    const struct shard_machine *machine = counts->machine;
    uint64_t due_ms = shard_settings_keep_expired(&machine->settings) ? 0 : first_due_ms(machine);
    bool has_due = shard_expired(due_ms, counts->time.clock) && !TORC_MUTANT(EXPIRED_KEY_COUNTED);
    uint32_t vnode = counts->first_vnode;
    counts->end_vnode = vnode;
    if (has_due && machine->queues[SHARD_REMOVAL_SWEEP].next_ms != 0)
        return; /* The index may still have outdated rows. */
    counts->end_vnode = shard_vnode_count(machine);
    for (; vnode < counts->end_vnode && shard_vnode_next_owned(machine, vnode, &vnode); vnode++) {
        uint64_t keys = shard_counts_keys(machine, vnode, counts->database);
        if (keys > UINT32_MAX)
            counts->end_vnode = vnode;
        else
            counts->keys[vnode - counts->first_vnode] = (uint32_t)keys;
    }
    if (has_due && counts->end_vnode > counts->first_vnode)
        index_open(counts, due_ms);
}

void shard_kept_counts_close(struct shard_kept_counts *counts)
{
    if (counts->index == NULL)
        return;
    store_iterator_free(counts->index);
    base_free(counts->machine->allocator, counts->is_timed, vnode_count(counts));
    counts->index = NULL;
}

/* The index row of a hash may be due only for one field. Only the key's row tells that, so its vnode needs a walk. */
static void row_take(struct shard_kept_counts *counts, uint32_t vnode,
                     const struct shard_index_row *row)
{
    const struct base_key key = base_key_read(row->key);
    uint32_t index = vnode - counts->first_vnode;
    if (vnode < counts->first_vnode || vnode >= counts->end_vnode || counts->keys[index] == 0 ||
        key.kind != BASE_KEY_NAMED ||
        (counts->database != BASE_ALL_DATABASES && counts->database != key.database) ||
        shard_flush_marks_hide(counts->marks, vnode, row->key, row->version) ||
        !shard_expired(row->expiry_ms,
                       shard_walk_expiry_clock(counts->machine, &counts->time, row->key)))
        return;
    if (counts->is_timed[index])
        counts->end_vnode = vnode;
    else
        counts->keys[index]--;
}

/* TORC_NOT_FOUND: all due rows are read. TORC_OK: there are too many. TORC_IO, TORC_DAMAGED. */
static enum torc_status index_read(struct shard_kept_counts *counts)
{
    for (; counts->index_rows < INDEX_ROWS_MAX; counts->index_rows++) {
        struct base_bytes key, value;
        struct shard_index_row row;
        uint64_t token;
        if (!store_iterator_is_ready(counts->index))
            return TORC_IO;
        enum torc_status status = store_iterator_next(counts->index, &key, &value);
        if (status == TORC_OK)
            status = shard_key_index_read(key, &row.expiry_ms, &token, &row.key);
        if (status == TORC_OK)
            status = shard_index_read(value, &row.version);
        if (status != TORC_OK)
            return status;
        counts->machine->rows_walked++;
        row_take(counts, ring_vnode(token, counts->machine->config.vnode_bits), &row);
    }
    return TORC_OK;
}

enum torc_status shard_kept_counts_step(struct shard_kept_counts *counts, bool gives_up)
{
    enum torc_status status = counts->index == NULL ? TORC_NOT_FOUND : index_read(counts);
    if (status == TORC_DAMAGED || (status == TORC_IO && !gives_up))
        return status;
    if (status != TORC_NOT_FOUND)
        counts->end_vnode = counts->first_vnode;
    size_t known = counts->end_vnode - counts->first_vnode;
    memset(counts->keys + known, 0, (vnode_count(counts) - known) * sizeof(*counts->keys));
    shard_kept_counts_close(counts);
    return TORC_OK;
}

/* The counts may be later than the caller's rows. A key that they lack has then been absent at some time
 * during the walk, so the walk may leave it out. */
uint32_t shard_kept_counts_next_vnode(const struct shard_machine *machine, uint16_t database,
                                      uint32_t vnode, bool (*was_owned)(const void *, uint32_t),
                                      const void *context, uint64_t *ret_rows)
{
    for (*ret_rows = 0; vnode < shard_vnode_count(machine); vnode++) {
        if (!was_owned(context, vnode))
            continue;
        if (!shard_vnode_owned(machine, vnode) || shard_counts_keys(machine, vnode, database) != 0)
            break;
        *ret_rows += shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows;
    }
    return vnode;
}
