/*
 * Counts the bytes of a replica's vnodes from its rows (bytes.h). The numbers begin at zero when a snapshot is
 * taken. Writes go on adding their changes, and the rows of the snapshot add the rest. The head of a split value
 * has its size, so no piece is read.
 *
 * While a snapshot lives, deletes free no disk space. So the count reads keys and pages side by side, vnode by
 * vnode, and from time to time takes a new snapshot for the vnodes that are left.
 */
#include "shard/machine/format/sums.h"
#include "shard/machine/state/bytes.h"
#include "shard/machine/state/counts_int.h"

enum {
    STEP_ROWS_MAX = 1024, /* The node does nothing else during a step. */
    STEP_BYTES_MAX = 256 << 10,
    /* After the work of so many full steps, a snapshot ends with the present vnode. */
    VIEW_STEPS = 64,
    /* An iterator keeps old files and memory of the store alive, so it is renewed after so many bytes. */
    ITERATOR_BYTES_MAX = 64 << 20,
};

struct space { /* The keys, or the pages. */
    char letter;
    struct store_iterator *rows;
    size_t iterator_bytes;
    uint32_t vnode; /* All rows of lower vnodes are counted. */
};

struct work {
    size_t rows, bytes;
};

struct shard_recount {
    struct store_snapshot *view;
    struct work of_view;
    struct space pages, keys;
};

bool shard_bytes_need_recount(const struct shard_machine *machine)
{
    return machine->bytes.stage == SHARD_BYTES_UNKNOWN &&
           shard_sums_first_count(machine->sums)->is_done;
}

/* `first` may borrow from the old iterator. */
static void seek(struct shard_machine *machine, struct space *space, struct base_bytes first)
{
    uint8_t end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_end_write(end, space->letter, machine->config.group);
    struct store_iterator *rows = store_kv_iterate(machine->kv, machine->bytes.recount->view, first,
                                                   base_bytes_of(end, sizeof(end)));
    store_iterator_free(space->rows);
    space->rows = rows;
    space->iterator_bytes = 0;
}

static void space_begin(struct shard_machine *machine, struct space *space, char letter,
                        uint32_t vnode)
{
    uint8_t first[SHARD_KEY_DATA_SIZE];
    shard_key_space_write(first, letter, machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, shard_vnode_first_token(machine, vnode));
    *space = (struct space){.letter = letter, .vnode = vnode};
    seek(machine, space, base_bytes_of(first, sizeof(first)));
}

void shard_recount_close(struct shard_machine *machine)
{
    struct shard_recount *recount = machine->bytes.recount;
    if (recount == NULL)
        return;
    store_iterator_free(recount->pages.rows);
    store_iterator_free(recount->keys.rows);
    store_snapshot_release(machine->kv, recount->view);
    base_free(machine->allocator, recount, sizeof(*recount));
    machine->bytes.recount = NULL;
}

/* Takes a new snapshot, for the vnodes from `first` on. */
static void view_begin(struct shard_machine *machine, uint32_t first)
{
    TORC_ASSERT(!machine->unwritten); /* The snapshot would lack changes that were counted. */
    shard_recount_close(machine);
    shard_bytes_clear(machine, first);
    struct shard_recount *recount = base_alloc_zero(machine->allocator, sizeof(*recount));
    machine->bytes.recount = recount;
    recount->view = store_kv_snapshot(machine->kv);
    space_begin(machine, &recount->pages, SHARD_PAGE_SPACE, first);
    space_begin(machine, &recount->keys, 'd', first);
}

static struct space *lagging_space(struct shard_recount *recount)
{
    return recount->pages.vnode <= recount->keys.vnode ? &recount->pages : &recount->keys;
}

/* Returns false if the row cannot be read. */
static bool row_count(struct shard_machine *machine, struct space *space, struct work *step)
{
    struct base_bytes key, value;
    enum torc_status status = store_iterator_next(space->rows, &key, &value);
    if (status == TORC_NOT_FOUND)
        space->vnode = shard_vnode_count(machine);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND;
    if (space->iterator_bytes >= ITERATOR_BYTES_MAX) {
        seek(machine, space, key); /* The new iterator returns this row again. */
        return true;
    }
    uint64_t size = shard_data_size(key, value);
    if (size != 0)
        space->vnode =
            shard_bytes_add(machine, key, size,
                            space->letter == 'd' ? shard_counted_row_of(value).surplus : 0)
                .vnode;
    step->rows++;
    step->bytes += key.size + value.size;
    space->iterator_bytes += key.size + value.size;
    return true;
}

static bool fills_steps(struct work work, size_t steps)
{
    return work.rows >= steps * STEP_ROWS_MAX || work.bytes >= steps * STEP_BYTES_MAX;
}

/* TORC_OK: more rows may follow. TORC_NOT_FOUND: all are counted. TORC_DAMAGED. */
static enum torc_status rows_count(struct shard_machine *machine)
{
    struct shard_recount *recount = machine->bytes.recount;
    bool may_end_view = fills_steps(recount->of_view, VIEW_STEPS) && !machine->unwritten;
    struct space *space = lagging_space(recount);
    struct work step = {0};
    while (!fills_steps(step, 1) && store_iterator_is_ready(space->rows)) {
        uint32_t vnode = space->vnode;
        if (!row_count(machine, space, &step))
            return TORC_DAMAGED;
        space = lagging_space(recount);
        if (space->vnode == shard_vnode_count(machine))
            return TORC_NOT_FOUND;
        if (may_end_view && space->vnode > vnode) {
            view_begin(machine, space->vnode);
            return TORC_OK;
        }
    }
    recount->of_view.rows += step.rows;
    recount->of_view.bytes += step.bytes;
    return TORC_OK;
}

void shard_bytes_recount_step(struct shard_machine *machine)
{
    TORC_ASSERT(shard_bytes_need_recount(machine));
    if (machine->bytes.recount == NULL && machine->unwritten)
        return;
    if (machine->bytes.recount == NULL)
        view_begin(machine, 0 /* first vnode */);
    enum torc_status status = rows_count(machine);
    if (status == TORC_OK)
        return;
    /* Advice is no reason to stop a replica. The background read of all files finds such damage too. */
    machine->bytes.stage = status == TORC_NOT_FOUND ? SHARD_BYTES_KNOWN : SHARD_BYTES_UNREADABLE;
    shard_recount_close(machine);
}
