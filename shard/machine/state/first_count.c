#include "shard/machine/state/first_count.h"

#include "shard/machine/memory/merge.h"
#include "shard/machine/state/state_int.h"

/* The most that one entry counts. All replicas must use the same limits, so these never change. */
enum { STEP_ROWS_MAX = 2048, STEP_BYTES_MAX = 512 << 10 };

struct step {
    struct shard_machine *machine;
    struct shard_merge merge;       /* Not opened: each key space gets a copy. */
    struct shard_first_count count; /* Its key is in `last`, with a zero byte behind it. */
    struct base_builder last;
    size_t rows, bytes;
    /* The sums of the rows that were read. They go into the batch only when no merge reads it.
     * NULL: the step only reads ahead. */
    struct store_batch *sums;
};

static void last_key_set(struct step *step, struct base_bytes key)
{
    uint8_t *at = base_builder_resize(&step->last, key.size + 1);
    if (key.size > 0)
        memcpy(at, key.data, key.size);
    at[key.size] = 0; /* This makes the next higher key, where the count goes on. */
    step->count.last_key = base_bytes_of(at, key.size);
}

static void row_count(struct step *step, struct base_bytes key, struct base_bytes value)
{
    struct shard_machine *machine = step->machine;
    if (shard_part_of(key, machine->config.vnode_bits) == SHARD_PART_NONE)
        return; /* Replicas differ in such rows, so they must not count for the limits either. */
    if (step->sums != NULL) {
        struct shard_sum sum = shard_sum_of_row(key, value);
        shard_sums_change(machine->sums, step->sums, key, sum);
        shard_sum_add(&step->count.found, sum);
    }
    last_key_set(step, key);
    step->rows++;
    step->bytes += key.size + value.size;
}

/* Counts the next rows of a key space. TORC_NOT_FOUND: it has no more. TORC_OK: the step has reached a limit.
 * TORC_IO, TORC_DAMAGED. */
static enum torc_status space_count(struct step *step, char space)
{
    struct shard_machine *machine = step->machine;
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, space, machine->config.group);
    shard_key_space_end_write(end, space, machine->config.group);
    struct base_bytes last = step->count.last_key, key, value;
    if (last.size > 0 && last.data[0] > first[0])
        return TORC_NOT_FOUND;
    struct shard_merge merge = step->merge;
    merge.end = base_bytes_of(end, sizeof(end));
    shard_merge_seek(&merge, last.size > 0 && last.data[0] == first[0]
                                 ? base_bytes_of(last.data, last.size + 1)
                                 : base_bytes_of(first, sizeof(first)));
    enum torc_status status = TORC_OK;
    while (step->rows < STEP_ROWS_MAX && step->bytes < STEP_BYTES_MAX &&
           (status = shard_merge_next(&merge, &key, &value)) == TORC_OK)
        row_count(step, key, value);
    shard_merge_close(&merge);
    return status;
}

/* Returns the same statuses for all key spaces. */
static enum torc_status spaces_count(struct step *step)
{
    enum torc_status status = TORC_NOT_FOUND;
    for (const char *space = "cdeg"; *space != '\0' && status == TORC_NOT_FOUND; space++)
        status = space_count(step, *space);
    return status;
}

void shard_first_count_name(struct shard_needs *needs)
{
    struct shard_machine *machine = needs->machine;
    struct step step = {.machine = machine,
                        .count = *shard_sums_first_count(machine->sums),
                        .last = base_builder_empty(machine->allocator)};
    if (step.count.is_done || !shard_needs_merge(needs, &step.merge))
        return;
    last_key_set(&step, step.count.last_key);
    needs->is_missing |= spaces_count(&step) == TORC_IO;
    base_builder_fini(&step.last);
}

static void count_set(struct shard_run *run, const struct shard_first_count *count)
{
    shard_sums_set_first_count(run->machine->sums, run->batch, run->machine->config.vnode_bits,
                               count);
}

static enum torc_status step_run(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    struct step step = {.machine = machine,
                        .merge = shard_run_merge(run),
                        .count = *shard_sums_first_count(machine->sums),
                        .last = base_builder_empty(machine->allocator)};
    if (step.count.is_done)
        return TORC_OK;
    last_key_set(&step, step.count.last_key);
    count_set(run, &step.count); /* The first step makes the sums. */
    step.sums = store_batch_new(machine->allocator);
    enum torc_status status = spaces_count(&step);
    step.count.is_done = status == TORC_NOT_FOUND;
    count_set(run, &step.count);
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(step.sums, &cursor, &key, &value);) {
        if (value.data == NULL)
            store_batch_delete(run->batch, key);
        else
            store_batch_put(run->batch, key, value);
    }
    store_batch_free(step.sums);
    base_builder_fini(&step.last);
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

static void leaders_set(struct shard_run *run, struct shard_sum leaders)
{
    struct shard_first_count count = *shard_sums_first_count(run->machine->sums);
    count.has_leaders = true;
    count.leaders = leaders;
    count_set(run, &count);
}

enum torc_status shard_first_count_run(struct shard_run *run, const struct wire_op *op)
{
    if (!shard_is_guarded(run->machine))
        return TORC_OK;
    if (op->type == WIRE_OP_COUNT_ROWS)
        return step_run(run);
    leaders_set(run, (struct shard_sum){op->a, op->b});
    return TORC_OK;
}

enum torc_status shard_first_count_at_birth(struct shard_run *run)
{
    if (!shard_is_guarded(run->machine))
        return TORC_OK;
    enum torc_status status = step_run(run);
    /* No replica can have lost a key yet, so there is nothing to compare. */
    const struct shard_first_count *count = shard_sums_first_count(run->machine->sums);
    if (count->is_done)
        leaders_set(run, count->found);
    return status;
}

/* ---- For the leader, and for the status ---- */

const struct shard_sums *shard_machine_sums(const struct shard_machine *machine)
{
    return machine->sums;
}

bool shard_first_count_is_settled(const struct shard_machine *machine)
{
    const struct shard_first_count *count = shard_sums_first_count(machine->sums);
    return count->is_done && count->has_leaders && shard_sum_equal(count->found, count->leaders);
}

bool shard_first_count_differs(const struct shard_machine *machine)
{
    return shard_sums_first_count(machine->sums)->has_leaders &&
           !shard_first_count_is_settled(machine);
}

size_t shard_first_count_write(const struct shard_machine *machine, uint8_t *at, size_t capacity)
{
    const struct shard_first_count *count = shard_sums_first_count(machine->sums);
    struct wire_op op = {.type = WIRE_OP_COUNT_ROWS};
    if (count->is_done)
        op = (struct wire_op){
            .type = WIRE_OP_ROWS_COUNTED, .a = count->found.rows, .b = count->found.hash};
    return shard_internal_write(&op, at, capacity);
}
