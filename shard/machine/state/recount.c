/*
 * Counts the bytes of a replica's vnodes from its rows (bytes.h). All numbers begin at zero when the snapshot is
 * taken. Writes go on adding their changes, and the rows of the snapshot add the rest. The head of a split value
 * has its size, so no piece is read.
 */
#include "shard/machine/format/sums.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/state_int.h"

enum {
    STEP_ROWS_MAX = 1024, /* The node does nothing else during a step. */
    STEP_BYTES_MAX = 256 << 10,
    /* An iterator keeps old files and memory of the store alive, so it is renewed after so many bytes. */
    ITERATOR_BYTES_MAX = 64 << 20,
};

struct shard_recount {
    struct store_snapshot *view;
    struct store_iterator *rows;
    char space; /* First that of pages, then that of keys. */
    size_t iterator_bytes;
};

bool shard_bytes_need_recount(const struct shard_machine *machine)
{
    return machine->bytes.stage == SHARD_BYTES_UNKNOWN &&
           shard_sums_first_count(machine->sums)->is_done;
}

/* `first` may borrow from the old iterator. */
static void seek(struct shard_machine *machine, struct base_bytes first)
{
    struct shard_recount *recount = machine->bytes.recount;
    uint8_t end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_end_write(end, recount->space, machine->config.group);
    struct store_iterator *rows =
        store_kv_iterate(machine->kv, recount->view, first, base_bytes_of(end, sizeof(end)));
    store_iterator_free(recount->rows);
    recount->rows = rows;
    recount->iterator_bytes = 0;
}

static void space_begin(struct shard_machine *machine, char space)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, space, machine->config.group);
    machine->bytes.recount->space = space;
    seek(machine, base_bytes_of(first, sizeof(first)));
}

static void recount_begin(struct shard_machine *machine)
{
    for (uint32_t vnode = 0; shard_vnode_next_in_memory(machine, &vnode); vnode++)
        shard_vnode_usage_to_change(machine, vnode)->bytes = 0;
    machine->bytes.recount = base_alloc_zero(machine->allocator, sizeof(struct shard_recount));
    machine->bytes.recount->view = store_kv_snapshot(machine->kv);
    space_begin(machine, SHARD_PAGE_SPACE);
}

void shard_recount_close(struct shard_machine *machine)
{
    struct shard_recount *recount = machine->bytes.recount;
    if (recount == NULL)
        return;
    store_iterator_free(recount->rows);
    store_snapshot_release(machine->kv, recount->view);
    base_free(machine->allocator, recount, sizeof(*recount));
    machine->bytes.recount = NULL;
}

/* TORC_OK: more rows may follow. TORC_NOT_FOUND: the key space has ended. TORC_DAMAGED. */
static enum torc_status rows_count(struct shard_machine *machine)
{
    struct shard_recount *recount = machine->bytes.recount;
    size_t bytes = 0;
    for (size_t rows = 0; rows < STEP_ROWS_MAX && bytes < STEP_BYTES_MAX; rows++) {
        struct base_bytes key, value;
        if (!store_iterator_is_ready(recount->rows))
            break;
        enum torc_status status = store_iterator_next(recount->rows, &key, &value);
        if (status != TORC_OK)
            return status;
        if (recount->iterator_bytes >= ITERATOR_BYTES_MAX) {
            seek(machine, key); /* The new iterator returns this row again. */
            break;
        }
        uint64_t size = shard_data_size(key, value);
        if (size != 0)
            shard_vnode_usage_to_change(machine, shard_vnode_of_row(machine, key))->bytes += size;
        bytes += key.size + value.size;
        recount->iterator_bytes += key.size + value.size;
    }
    return TORC_OK;
}

void shard_bytes_recount_step(struct shard_machine *machine)
{
    TORC_ASSERT(shard_bytes_need_recount(machine));
    if (machine->bytes.recount == NULL && machine->unwritten)
        return; /* A snapshot would lack changes that were counted already. */
    if (machine->bytes.recount == NULL)
        recount_begin(machine);
    enum torc_status status = rows_count(machine);
    if (status == TORC_NOT_FOUND && machine->bytes.recount->space == SHARD_PAGE_SPACE) {
        space_begin(machine, 'd');
        status = rows_count(machine);
    }
    if (status == TORC_OK)
        return;
    /* Advice is no reason to stop a replica. The background read of all files finds such damage too. */
    machine->bytes.stage = status == TORC_NOT_FOUND ? SHARD_BYTES_KNOWN : SHARD_BYTES_UNREADABLE;
    shard_recount_close(machine);
}
