#include "shard/machine/state/names.h"

#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/names_int.h"

enum {
    /* A step reads or writes about so many bytes at most. All replicas must agree, so this never changes. */
    STEP_BYTES_MAX = 512 << 10,
    /* The leader names the rows of a step: 1,024 with the usual limit of work. */
    WORK_PER_STEP_ROW = SHARD_WORK_MAX / 1024,
    STEP_ROWS_MIN = 2,
};

/* ---- The group's row ---- */

static void names_make(struct shard_machine *machine)
{
    machine->names = base_alloc_zero(machine->allocator, sizeof(*machine->names));
    machine->names->stored.next_number = 1;
    machine->names->key = machine->names->removed = base_builder_empty(machine->allocator);
}

void shard_names_close(struct shard_machine *machine)
{
    if (machine->names == NULL)
        return;
    base_builder_fini(&machine->names->key);
    base_builder_fini(&machine->names->removed);
    base_free(machine->allocator, machine->names, sizeof(*machine->names));
    machine->names = NULL;
}

enum torc_status shard_names_open(struct shard_machine *machine)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct store_value row;
    enum torc_status status = store_kv_get(
        machine->kv, NULL, shard_state_row_key(machine, SHARD_INDEXES_LETTER, key), &row);
    if (status != TORC_OK)
        return status == TORC_NOT_FOUND ? TORC_OK : status;
    names_make(machine);
    status = shard_indexes_read(row.bytes, &machine->names->stored);
    store_value_release(&row);
    return status;
}

/* When the last row of the last index has gone, the group is as if it never had one. */
static void indexes_store(struct shard_run *run)
{
    const struct shard_indexes *indexes = &run->machine->names->stored;
    uint8_t key[SHARD_KEY_STATE_SIZE], value[SHARD_INDEXES_SIZE_MAX];
    if (indexes->definitions.count > 0 || indexes->removal != 0) {
        shard_run_put(run, shard_state_row_key(run->machine, SHARD_INDEXES_LETTER, key),
                      base_bytes_of(value, shard_indexes_write(value, indexes)));
        return;
    }
    shard_run_delete(run, shard_state_row_key(run->machine, SHARD_INDEXES_LETTER, key));
    shard_names_close(run->machine);
}

/* ---- INDEXES ---- */

bool shard_names_define_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct wire_indexes wanted;
    (void)machine;
    return wire_indexes_read(op->value, &wanted);
}

static void unwanted_drop(struct shard_names *names, const struct wire_indexes *wanted)
{
    struct shard_indexes *indexes = &names->stored;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        if (wire_indexes_find(wanted, &indexes->definitions.list[i]) < wanted->count) {
            indexes->definitions.list[kept] = indexes->definitions.list[i];
            indexes->states[kept++] = indexes->states[i];
        } else if (indexes->removal == 0 || (indexes->states[i].number < indexes->removal &&
                                             !TORC_MUTANT(INDEX_REMOVAL_NEVER_RETURNS))) {
            indexes->removal = indexes->states[i].number;
            names->removed.size = 0;
        }
    }
    indexes->definitions.count = kept;
}

/* An index that comes back gets a new number, so its old rows, which no write has kept, do not count. */
enum torc_status shard_names_define_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct wire_indexes wanted;
    /* Only the sums tell a write whether its key is new. */
    if (!shard_sums_first_count(machine->sums)->is_done || !wire_indexes_read(op->value, &wanted))
        return TORC_OK;
    if (machine->names == NULL)
        names_make(machine);
    struct shard_indexes *indexes = &machine->names->stored;
    struct wire_indexes *definitions = &indexes->definitions;
    if (op->a < indexes->version)
        return TORC_OK;
    indexes->version = op->a;
    unwanted_drop(machine->names, &wanted);
    for (uint32_t i = 0; i < wanted.count; i++) {
        if (wire_indexes_find(definitions, &wanted.list[i]) < definitions->count)
            continue;
        indexes->states[definitions->count] =
            (struct shard_index_state){.number = indexes->next_number++};
        definitions->list[definitions->count++] = wanted.list[i];
    }
    indexes_store(run);
    return TORC_OK;
}

/* ---- INDEX_STEP ---- */

/* Finds the rows that an entry will write or delete. The search changes nothing, so it can run on trial. */
struct step {
    struct shard_machine *machine;
    struct shard_merge merge;
    uint64_t rows_left;
    size_t bytes;
    /* The keys that were found. They go into the entry's batch only when no merge reads it. */
    struct store_batch *found;
    uint64_t
        next; /* The token at which the fill goes on, or the number at which the removal does. */
};

static bool step_is_full(const struct step *step)
{
    return step->rows_left == 0 || step->bytes >= STEP_BYTES_MAX;
}

static void step_count(struct step *step, size_t size)
{
    step->rows_left -= step->rows_left > 0;
    step->bytes += size;
}

/* Returns false if all indexes are filled. */
static bool fill_begins_at(const struct shard_indexes *indexes, uint64_t *ret_token)
{
    bool is_due = false;
    *ret_token = UINT64_MAX;
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        const struct shard_index_state *state = &indexes->states[i];
        is_due |= !state->is_filled;
        if (!state->is_filled && state->token < *ret_token)
            *ret_token = state->token;
    }
    return is_due;
}

static void fill_take(struct step *step, struct base_bytes state_key)
{
    struct shard_names *names = step->machine->names;
    struct shard_name name;
    for (uint32_t i = 0; i < names->stored.definitions.count; i++) {
        if (shard_index_has_passed(&names->stored.states[i], state_key) ||
            !shard_name_of_row(&names->stored, i, step->machine->config.vnode_bits, state_key,
                               &name))
            continue;
        store_batch_delete(step->found, shard_name_key_write(&names->key, &name));
        step->bytes += names->key.size;
    }
}

/* One pass over the keys serves all indexes that lack them. TORC_OK: the step is full. TORC_NOT_FOUND: no key is left.
 * TORC_IO, TORC_DAMAGED. */
static enum torc_status fill_search(struct step *step)
{
    uint8_t first[SHARD_KEY_DATA_SIZE], end[SHARD_KEY_SPACE_SIZE];
    struct base_bytes state_key, value, key;
    uint64_t last_token;
    enum torc_status status;
    (void)fill_begins_at(&step->machine->names->stored, &last_token);
    shard_key_space_write(first, 'd', step->machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, last_token);
    shard_key_space_end_write(end, 'd', step->machine->config.group);
    struct shard_merge merge = step->merge;
    merge.end = base_bytes_of(end, sizeof(end));
    shard_merge_seek(&merge, base_bytes_of(first, sizeof(first)));
    while ((status = shard_merge_next(&merge, &state_key, &value)) == TORC_OK &&
           (status = shard_key_data_read(state_key, &step->next, &key)) == TORC_OK) {
        /* A name has one token in all databases, and the fill cannot stop between such keys. */
        if (step_is_full(step) &&
            (step->next != last_token || TORC_MUTANT(INDEX_FILL_SPLITS_TOKEN)))
            break;
        last_token = step->next;
        step_count(step, state_key.size + value.size);
        fill_take(step, state_key);
    }
    shard_merge_close(&merge);
    return status;
}

/* Returns the first number from `number` on that no present index has. */
static uint64_t next_dropped(const struct shard_indexes *indexes, uint64_t number)
{
    for (uint32_t i = 0; i < indexes->definitions.count; i++)
        number += indexes->states[i].number == number;
    return number;
}

/* Searches up to the rows of the next present index. Statuses as above. */
static enum torc_status removal_search(struct step *step)
{
    const struct shard_names *names = step->machine->names;
    const struct shard_indexes *indexes = &names->stored;
    uint8_t first[SHARD_NAME_NUMBER_SIZE], end[SHARD_NAME_NUMBER_SIZE];
    struct base_bytes key, value;
    enum torc_status status = TORC_OK;
    step->next = indexes->next_number;
    for (uint32_t i = indexes->definitions.count;
         i > 0 && indexes->states[i - 1].number > indexes->removal; i--)
        step->next = indexes->states[i - 1].number;
    shard_key_space_write(first, SHARD_NAME_SPACE, step->machine->config.group);
    shard_key_space_write(end, SHARD_NAME_SPACE, step->machine->config.group);
    base_put_be64(first + SHARD_KEY_SPACE_SIZE, indexes->removal);
    base_put_be64(end + SHARD_KEY_SPACE_SIZE, step->next);
    struct shard_merge merge = step->merge;
    merge.end = base_bytes_of(end, sizeof(end));
    shard_merge_seek(&merge, names->removed.size > 0 ? base_builder_bytes(&names->removed)
                                                     : base_bytes_of(first, sizeof(first)));
    while (!step_is_full(step) && (status = shard_merge_next(&merge, &key, &value)) == TORC_OK) {
        step_count(step, key.size);
        store_batch_delete(step->found, key);
    }
    shard_merge_close(&merge);
    return status;
}

static bool step_is_due(const struct shard_machine *machine, const struct wire_op *op)
{
    return op->b != 0 ? shard_names_need_removal(machine) : shard_names_need_fill(machine);
}

/* The caller frees `found`. */
static enum torc_status step_search(struct step *step, const struct wire_op *op)
{
    step->rows_left = op->a;
    step->found = store_batch_new(step->machine->allocator);
    return op->b != 0 ? removal_search(step) : fill_search(step);
}

void shard_names_name(struct shard_needs *needs, const struct wire_op *op)
{
    uint8_t key[SHARD_KEY_STATE_SIZE];
    struct step step = {.machine = needs->machine};
    shard_needs_row(needs, shard_state_row_key(needs->machine, SHARD_INDEXES_LETTER, key));
    if (op->type != WIRE_OP_INDEX_STEP || !step_is_due(needs->machine, op) ||
        !shard_needs_merge(needs, &step.merge))
        return;
    needs->is_missing |= step_search(&step, op) == TORC_IO;
    store_batch_free(step.found);
}

static void fill_advance(struct shard_indexes *indexes, uint64_t token, bool is_done)
{
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        struct shard_index_state *state = &indexes->states[i];
        state->is_filled |= is_done;
        if (state->is_filled)
            state->token = 0;
        else if (state->token < token)
            state->token = token;
    }
}

static void removal_advance(struct shard_names *names, struct base_bytes last_key, uint64_t number,
                            bool is_done)
{
    names->removed.size = 0;
    if (!is_done) {
        base_builder_append(&names->removed, last_key);
        return;
    }
    number = next_dropped(&names->stored, number);
    names->stored.removal = number < names->stored.next_number ? number : 0;
}

enum torc_status shard_names_step_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct step step = {.machine = machine, .merge = shard_run_merge(run)};
    struct base_bytes key = {0}, none;
    if (!step_is_due(machine, op))
        return TORC_OK;
    enum torc_status status = step_search(&step, op);
    if (status != TORC_DAMAGED) {
        for (size_t cursor = 0; store_batch_next(step.found, &cursor, &key, &none);)
            shard_run_name(run, key, op->b == 0 /* exists */);
        if (op->b != 0)
            removal_advance(machine->names, key, step.next, status == TORC_NOT_FOUND);
        else
            fill_advance(&machine->names->stored, step.next, status == TORC_NOT_FOUND);
        machine->work += step.bytes;
        indexes_store(run);
        status = TORC_OK;
    }
    store_batch_free(step.found);
    return status;
}

/* ---- For the leader, and for the status ---- */

static struct wire_index stored_of(const struct shard_machine *machine,
                                   const struct wire_index *index)
{
    struct wire_index stored = *index;
    if (index->database != WIRE_INDEX_ALL_DATABASES)
        stored.database = shard_database_stored(&machine->databases, (uint8_t)index->database);
    return stored;
}

/* Returns NULL if the group lacks this index of the map. */
static const struct shard_index_state *state_of(const struct shard_machine *machine,
                                                const struct wire_index *index)
{
    if (machine->names == NULL)
        return NULL;
    const struct shard_indexes *indexes = &machine->names->stored;
    const struct wire_index stored = stored_of(machine, index);
    uint32_t at = wire_indexes_find(&indexes->definitions, &stored);
    return at < indexes->definitions.count ? &indexes->states[at] : NULL;
}

bool shard_names_differ(const struct shard_machine *machine, const struct wire_indexes *wanted,
                        uint64_t map_version)
{
    if (machine->names == NULL)
        return wanted->count > 0 && shard_sums_first_count(machine->sums)->is_done;
    bool differ = wanted->count != machine->names->stored.definitions.count;
    for (uint32_t i = 0; i < wanted->count && !differ; i++)
        differ = state_of(machine, &wanted->list[i]) == NULL;
    return differ && map_version >= machine->names->stored.version;
}

size_t shard_names_define_write(const struct shard_machine *machine,
                                const struct wire_indexes *wanted, uint64_t map_version,
                                uint8_t at[SHARD_NAMES_REQUEST_SIZE])
{
    uint8_t value[WIRE_INDEXES_SIZE_MAX];
    size_t size = 0;
    for (uint32_t i = 0; i < wanted->count; i++) {
        const struct wire_index stored = stored_of(machine, &wanted->list[i]);
        size += wire_index_write(value + size, &stored);
    }
    const struct wire_op op = {
        .type = WIRE_OP_INDEXES, .a = map_version, .value = base_bytes_of(value, size)};
    return shard_internal_write(&op, at, SHARD_NAMES_REQUEST_SIZE);
}

bool shard_names_need_fill(const struct shard_machine *machine)
{
    uint64_t token;
    return machine->names != NULL && fill_begins_at(&machine->names->stored, &token);
}

bool shard_names_need_removal(const struct shard_machine *machine)
{
    return machine->names != NULL && machine->names->stored.removal != 0;
}

size_t shard_names_step_write(const struct shard_machine *machine, bool removes,
                              uint8_t at[SHARD_NAMES_REQUEST_SIZE])
{
    uint64_t rows = shard_work_max(machine->config.work_max) / WORK_PER_STEP_ROW;
    const struct wire_op op = {
        .type = WIRE_OP_INDEX_STEP, .a = rows > STEP_ROWS_MIN ? rows : STEP_ROWS_MIN, .b = removes};
    return shard_internal_write(&op, at, SHARD_NAMES_REQUEST_SIZE);
}

uint32_t shard_names_per_mille(const struct shard_machine *machine, const struct wire_index *index)
{
    const struct shard_index_state *state = state_of(machine, index);
    if (state == NULL || state->is_filled)
        return state == NULL ? 0 : SHARD_NAMES_FILLED;
    uint32_t part = SHARD_PART_VNODES + ring_vnode(state->token, machine->config.vnode_bits);
    uint64_t passed = shard_sums_of_parts(machine->sums, SHARD_PART_VNODES, part).rows;
    uint64_t left =
        shard_sums_of_parts(machine->sums, part, shard_sums_first_page_part(machine->sums)).rows;
    return (uint32_t)(passed * SHARD_NAMES_FILLED / (passed + left + 1));
}

uint64_t shard_names_row_count(const struct shard_machine *machine)
{
    return shard_sums_of_part(machine->sums, SHARD_PART_NAMES).rows;
}
