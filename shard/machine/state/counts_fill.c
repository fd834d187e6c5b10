/*
 * Counts the rows that were stored below feature level 23 (counts.h). Each entry FILL_COUNTS takes the next rows in
 * the order of their tokens. Writes keep the counts of the tokens that the fill has passed.
 */
#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/counts_int.h"

/* The most that one entry reads. All replicas must use the same limits, so these never change. */
enum { STEP_ROWS_MAX = 4096, STEP_BYTES_MAX = 1 << 20 };

struct found {
    uint32_t vnode;
    uint16_t kind;
};

static void found_add(struct base_builder *found, uint32_t vnode, uint16_t kind)
{
    const struct found item = {vnode, kind};
    memcpy(base_builder_grow(found, sizeof(item)), &item, sizeof(item));
}

static void row_count(struct base_builder *found, uint32_t vnode, struct base_bytes stored,
                      struct base_bytes row)
{
    const struct base_key key = base_key_read(stored);
    if (key.kind != BASE_KEY_NAMED && key.kind != BASE_KEY_FLUSH)
        found_add(found, vnode, SHARD_COUNT_NO_KEYS);
    else if (key.database != 0 && !TORC_MUTANT(OLD_LOGS_DATABASES_UNCOUNTED))
        found_add(found, vnode, key.database);
    if (shard_counted_row_of(row).is_timed)
        found_add(found, vnode, SHARD_COUNT_TIMED);
}

/* Lists a struct found for each row that a count must get. TORC_OK: the next step begins at *ret_token.
 * TORC_NOT_FOUND: no row is left. TORC_IO, TORC_DAMAGED. */
static enum torc_status rows_find(const struct shard_machine *machine, struct shard_merge merge,
                                  struct base_builder *found, uint64_t *ret_token)
{
    uint8_t first[SHARD_KEY_DATA_SIZE], end[SHARD_KEY_SPACE_SIZE];
    uint64_t last = machine->counts.head.fill_token;
    shard_key_space_write(first, 'd', machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, last);
    shard_key_space_end_write(end, 'd', machine->config.group);
    merge.end = base_bytes_of(end, sizeof(end));
    shard_merge_seek(&merge, base_bytes_of(first, sizeof(first)));
    enum torc_status status;
    for (size_t rows = 0, bytes = 0;; rows++) {
        struct base_bytes state_key, row, key;
        status = shard_merge_next(&merge, &state_key, &row);
        if (status == TORC_OK)
            status = shard_key_data_read(state_key, ret_token, &key);
        if (status != TORC_OK ||
            (*ret_token != last && (rows >= STEP_ROWS_MAX || bytes >= STEP_BYTES_MAX)))
            break;
        last = *ret_token;
        bytes += state_key.size + row.size;
        row_count(found, ring_vnode(last, machine->config.vnode_bits), key, row);
    }
    shard_merge_close(&merge);
    return status;
}

static bool may_fill(const struct shard_machine *machine)
{
    return !shard_counts_are_filled(machine) && shard_sums_first_count(machine->sums)->is_done;
}

void shard_counts_fill_name(struct shard_needs *needs)
{
    struct base_builder found = base_builder_empty(needs->machine->allocator);
    struct shard_merge merge;
    uint64_t token;
    if (may_fill(needs->machine) && shard_needs_merge(needs, &merge))
        needs->is_missing |= rows_find(needs->machine, merge, &found, &token) == TORC_IO;
    base_builder_fini(&found);
}

static void head_set(struct shard_run *run, bool is_filled, uint64_t token)
{
    struct shard_counts_head *head = &run->machine->counts.head;
    const struct shard_counts_head before = *head;
    head->is_filled = is_filled;
    head->fill_token = is_filled ? 0 : token;
    shard_counts_head_store(run, &before);
}

enum torc_status shard_counts_fill_run(struct shard_run *run, const struct wire_op *op)
{
    (void)op;
    if (!may_fill(run->machine))
        return TORC_OK;
    struct base_builder found = base_builder_empty(run->machine->allocator);
    uint64_t token = 0;
    enum torc_status status = rows_find(run->machine, shard_run_merge(run), &found, &token);
    if (status != TORC_DAMAGED) {
        for (size_t at = 0; at < found.size; at += sizeof(struct found)) {
            struct found item;
            memcpy(&item, found.data + at, sizeof(item));
            shard_counts_add(run, item.vnode, item.kind, 1);
        }
        head_set(run, status == TORC_NOT_FOUND, token);
    }
    base_builder_fini(&found);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

void shard_counts_at_birth(struct shard_run *run)
{
    if (run->machine->state.level >= CLUSTER_LEVEL_COSTS && may_fill(run->machine))
        head_set(run, true /* is_filled */, 0);
}

size_t shard_counts_fill_write(uint8_t *at, size_t capacity)
{
    return shard_internal_write(&(struct wire_op){.type = WIRE_OP_FILL_COUNTS}, at, capacity);
}
