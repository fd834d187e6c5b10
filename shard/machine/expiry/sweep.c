/*
 * Deletes the outdated index rows that blind writes have left below feature level 14. Without the sweep,
 * each would stay until its expiry, which may be years away.
 *
 * The first entry that names the level begins the sweep. The leader then lists the index rows from before
 * that entry, a few hundred at a time, and every replica deletes those whose key has another expiry. The row
 * 'g' group32 'y' exists until the sweep is done, so a new leader goes on where the last one has stopped:
 *
 *     u8 format, 7 zero, u64 the clock at the beginning, then the index key at which the sweep goes on
 */
#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/requests/requests_int.h"

enum { SWEEP_LETTER = 'y', SWEEP_HEAD_SIZE = 16 };

static void sweep_put(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct base_bytes from = base_builder_bytes(&machine->queues[SHARD_REMOVAL_SWEEP].from);
    uint8_t key[SHARD_KEY_STATE_SIZE];
    uint8_t *at = base_builder_resize(&machine->value, SWEEP_HEAD_SIZE + from.size);
    base_put_le64(at, SHARD_STATE_VERSION);
    base_put_le64(at + 8, machine->sweep_clock);
    memcpy(at + SWEEP_HEAD_SIZE, from.data, from.size);
    shard_run_put(run, shard_state_row_key(machine, SWEEP_LETTER, key),
                  base_bytes_of(at, SWEEP_HEAD_SIZE + from.size));
}

static enum torc_status sweep_load(struct shard_machine *machine, struct base_bytes row)
{
    struct shard_removal_queue *queue = &machine->queues[SHARD_REMOVAL_SWEEP];
    if (row.size > 0 && row.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    /* The queue is still at the start of the group's index. */
    if (row.size < SWEEP_HEAD_SIZE + queue->from.size ||
        base_get_le64(row.data) != SHARD_STATE_VERSION ||
        memcmp(row.data + SWEEP_HEAD_SIZE, queue->from.data, SHARD_KEY_SPACE_SIZE) != 0)
        return TORC_DAMAGED;
    machine->sweep_clock = base_get_le64(row.data + 8);
    queue->next_ms = 1;
    queue->from.size = 0;
    base_builder_append(&queue->from,
                        base_bytes_of(row.data + SWEEP_HEAD_SIZE, row.size - SWEEP_HEAD_SIZE));
    return TORC_OK;
}

enum torc_status shard_sweep_open(struct shard_machine *machine)
{
    return shard_state_row_load(machine, SWEEP_LETTER, sweep_load);
}

void shard_sweep_name(struct shard_needs *needs)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    shard_needs_row(needs, shard_state_row_key(needs->machine, SWEEP_LETTER, key));
}

void shard_sweep_begin(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    machine->sweep_clock = machine->state.clock;
    machine->queues[SHARD_REMOVAL_SWEEP].next_ms = 1;
    sweep_put(run);
}

/* Locks and moves do not matter here: neither cares about an index row that belongs to no row. */
static enum torc_status row_check(struct shard_run *run, const struct shard_index_row *item)
{
    uint64_t token = ring_token(item->key, run->machine->config.vnode_bits);
    struct shard_row row;
    enum torc_status status = shard_row_read(run, token, item->key, &row);
    if (status != TORC_OK)
        return status;
    bool is_outdated = !row.stored || shard_row_due_ms(&row) != item->expiry_ms;
    shard_row_release(&row);
    if (is_outdated && !TORC_MUTANT(OLD_LOGS_SWEEP_KEEPS_ROWS))
        shard_index_delete(run, item->expiry_ms, token, item->key);
    return TORC_OK;
}

enum torc_status shard_sweep_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct shard_index_row item;
    size_t cursor = 0;
    uint8_t key[SHARD_KEY_STATE_SIZE];
    if (machine->queues[SHARD_REMOVAL_SWEEP].next_ms == 0)
        return TORC_OK;
    while (!shard_entry_is_full(run) && shard_removal_item_next(op->value, &cursor, &item)) {
        enum torc_status status = row_check(run, &item);
        if (status != TORC_OK)
            return status;
        shard_removal_seek_row(machine, SHARD_REMOVAL_SWEEP, &item, true /* is_after */);
    }
    if (op->b == SHARD_SWEEP_END && cursor == op->value.size) {
        machine->queues[SHARD_REMOVAL_SWEEP].next_ms = 0;
        shard_run_delete(run, shard_state_row_key(machine, SWEEP_LETTER, key));
    } else {
        sweep_put(run);
    }
    return TORC_OK;
}
