/* Reads and writes the state while an entry is applied, and keeps the running hash, the sums, the bytes
 * and the records of the key journal. */
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/state/names_int.h"

static inline void put_count(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(value, base_hash_seeded(key, *hash + 1));
    run->machine->work += value.size;
}

static void batch_put(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    put_count(run, key, value);
    store_batch_put(run->batch, key, value);
}

static void batch_delete(struct shard_run *run, struct base_bytes key)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(key, *hash);
    store_batch_delete(run->batch, key);
}

/* Counts a row that is written, or with `sign` -1 one that goes, in the load of its removal (removal.h). A
 * share of a removal takes 256 rows, or keys of 64 KiB, or pages of 1 MiB. */
static void load_count(struct shard_machine *machine, struct base_bytes key, size_t value_size,
                       int64_t sign)
{
    enum { KEY_BYTES_PER_UNIT = 256, PAGE_BYTES_PER_UNIT = 4096 };
    if (key.data[0] == SHARD_PAGE_SPACE)
        machine->queues[SHARD_REMOVAL_GARBAGE].load +=
            (uint64_t)sign * (1 + value_size / PAGE_BYTES_PER_UNIT);
    else if (key.data[0] == 'e' &&
             base_get_be64(key.data + SHARD_KEY_SPACE_SIZE) < SHARD_GARBAGE_MS)
        machine->queues[SHARD_REMOVAL_KEYS].load +=
            (uint64_t)sign * (1 + key.size / KEY_BYTES_PER_UNIT);
}

/* Returns the sum of the row that a write is about to replace or delete. If that row is the head of a
 * split value, also sets *ret_head. If there is such a row, subtracts its shard_data_size from *growth,
 * and for a key sets *ret_counted. */
static struct shard_sum replaced_sum(struct shard_run *run, struct base_bytes key, bool deletes,
                                     uint64_t *growth, struct shard_data *ret_head,
                                     struct shard_counted_row *ret_counted)
{
    struct store_value old;
    /* A row of request records or of the key journal is written once and deleted once. So the store need not be asked. */
    if (shard_sum_ignores_value(key))
        return deletes ? shard_sum_of_row(key, base_bytes_of(NULL, 0)) : (struct shard_sum){0};
    if (run->key_is_new && key.data[0] == 'd')
        return (struct shard_sum){0};
    if (TORC_MUTANT(SUM_KEEPS_OLD_ROW) || shard_run_get(run, key, &old) != TORC_OK)
        return (struct shard_sum){0};
    struct shard_sum sum = shard_sum_of_row(key, old.bytes);
    load_count(run->machine, key, old.bytes.size, -1);
    *growth -= shard_data_size(key, old.bytes);
    if (key.data[0] == 'd')
        *ret_counted = shard_counted_row_of(old.bytes);
    if (key.data[0] == 'd' && shard_data_is_split(old.bytes) &&
        shard_data_read(old.bytes, ret_head) != TORC_OK)
        shard_sums_note_mismatch(run->machine->sums);
    if (old.handle != NULL)
        store_value_release(&old);
    return sum;
}

/* Notes a change of a key or page for the key journal (journal.h). Rows that arrive or leave with their vnode do
 * not change for clients. A piece needs no record, since its head changes too. */
static void journal_note(struct shard_run *run, struct base_bytes key, bool deletes,
                         struct shard_sum replaced)
{
    struct shard_machine *machine = run->machine;
    if ((key.data[0] != 'd' && key.data[0] != SHARD_PAGE_SPACE) ||
        !shard_vnode_owned(machine, shard_vnode_of_row(machine, key)) ||
        (deletes && (replaced.rows == 0 || TORC_MUTANT(HISTORY_JOURNAL_MISSES_WRITE))))
        return;
    const struct shard_journal_record record = {
        .name = base_bytes_of(key.data + SHARD_KEY_DATA_SIZE, key.size - SHARD_KEY_DATA_SIZE),
        .replaced = replaced};
    shard_journal_record_write(base_builder_grow(&machine->journal.records,
                                                 SHARD_JOURNAL_RECORD_HEAD_SIZE + record.name.size),
                               &record);
}

void shard_run_name(struct shard_run *run, struct base_bytes key, bool exists)
{
    const struct base_bytes empty = base_bytes_text("");
    struct shard_sum change = {0};
    if (exists) {
        change = shard_sum_of_row(key, empty);
        put_count(run, key, empty);
        store_batch_put_new(run->batch, key, empty);
    } else {
        shard_sum_subtract(&change, shard_sum_of_row(key, empty));
        batch_delete(run, key);
    }
    shard_sums_change(run->machine->sums, run->batch, key, change);
}

/* Keeps the indexes of names (names.h) when a key gains or loses its row. */
static void names_update(struct shard_run *run, struct base_bytes key, bool exists)
{
    struct shard_names *names = run->machine->names;
    struct shard_name name;
    for (uint32_t i = 0; i < names->stored.definitions.count; i++) {
        bool has_passed = shard_index_has_passed(&names->stored.states[i], key) ||
                          TORC_MUTANT(INDEX_AHEAD_OF_FILL);
        if (has_passed &&
            shard_name_of_row(&names->stored, i, run->machine->config.vnode_bits, key, &name))
            shard_run_name(run, shard_name_key_write(&names->key, &name), exists);
    }
}

/* Call it before the batch gets the write. `value` NULL: the row is deleted. Returns the change of the
 * sums' hash. */
static uint64_t sums_update(struct shard_run *run, struct base_bytes key,
                            const struct base_bytes *value, struct shard_data *ret_head)
{
    struct shard_counted_row old = {0}, counted = {0};
    bool is_counted = key.data[0] == 'd';
    if (is_counted && value != NULL)
        counted = shard_counted_row_of(*value);
    if (!shard_sums_cover(run->machine->sums, key)) {
        if (is_counted) /* A move may bring the mark of a flush. */
            shard_counts_note(run, key, old, counted);
        return 0;
    }
    struct shard_sum change = value == NULL ? (struct shard_sum){0} : shard_sum_of_row(key, *value);
    uint64_t growth = value == NULL ? 0 : shard_data_size(key, *value);
    if (value != NULL)
        load_count(run->machine, key, value->size, 1);
    struct shard_sum replaced = replaced_sum(run, key, value == NULL, &growth, ret_head, &old);
    if (is_counted)
        shard_counts_note(run, key, old, counted);
    shard_sum_subtract(&change, replaced);
    if (run->machine->journal.span.history != 0)
        journal_note(run, key, value == NULL, replaced);
    shard_sums_change(run->machine->sums, run->batch, key, change);
    if (run->machine->names != NULL && change.rows != 0 && key.data[0] == 'd' &&
        !TORC_MUTANT(INDEX_MISSES_WRITES))
        names_update(run, key, value != NULL);
    if (growth != 0 || counted.surplus != old.surplus)
        shard_bytes_change(run, key, growth, counted.surplus - old.surplus);
    return change.hash;
}

/* Deletes the pieces without reading them: their head has their sum. */
static void pieces_delete(struct shard_run *run, struct base_bytes head_key,
                          const struct shard_data *head)
{
    struct shard_machine *machine = run->machine;
    struct shard_piece_keys keys = shard_piece_keys_new(machine->allocator, head_key);
    struct shard_sum change = {0};
    for (uint32_t i = 0; i < shard_piece_count(head); i++)
        batch_delete(run, shard_piece_key(&keys, i));
    shard_sum_subtract(&change,
                       (struct shard_sum){shard_piece_count(head), shard_pieces_hash(head)});
    shard_sums_change(machine->sums, run->batch, shard_piece_key(&keys, 0), change);
    shard_piece_keys_free(&keys);
    machine->work += shard_pieces_deletion_work(head, head_key.size);
}

void shard_run_put(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    struct shard_data replaced = {0};
    (void)sums_update(run, key, &value, &replaced);
    batch_put(run, key, value);
    if (replaced.piece_size != 0 && !TORC_MUTANT(PIECES_OUTLIVE_HEAD))
        pieces_delete(run, key, &replaced);
}

void shard_run_delete(struct shard_run *run, struct base_bytes key)
{
    struct shard_data replaced = {0};
    (void)sums_update(run, key, NULL, &replaced);
    batch_delete(run, key);
    if (replaced.piece_size != 0)
        pieces_delete(run, key, &replaced);
}

void shard_run_put_new(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    TORC_ASSERT(key.data[0] == 'g');
    if (shard_sums_cover(run->machine->sums, key))
        shard_sums_change(run->machine->sums, run->batch, key, shard_sum_of_row(key, value));
    put_count(run, key, value);
    store_batch_put_new(run->batch, key, value);
}

uint64_t shard_run_put_split(struct shard_run *run, struct base_bytes key, struct base_bytes value,
                             bool is_new)
{
    struct shard_data replaced;
    struct shard_sum change = {0};
    TORC_ASSERT(shard_sums_cover(run->machine->sums, key));
    if (is_new) {
        TORC_ASSERT(key.data[0] == SHARD_PIECE_SPACE); /* Its bytes count with its head. */
        change = shard_sum_of_row(key, value);
        shard_sums_change(run->machine->sums, run->batch, key, change);
    } else {
        change.hash = sums_update(run, key, &value, &replaced);
    }
    batch_put(run, key, value);
    return change.hash;
}

void shard_run_replace(struct shard_run *run, struct base_bytes key, struct base_bytes value,
                       struct shard_sum *sum)
{
    TORC_ASSERT(key.data[0] == 'g' && shard_sums_cover(run->machine->sums, key));
    struct shard_sum change = shard_sum_of_row(key, value), replaced = *sum;
    *sum = change;
    shard_sum_subtract(&change, replaced);
    shard_sums_change(run->machine->sums, run->batch, key, change);
    batch_put(run, key, value);
}

void shard_run_change(struct shard_run *run, struct base_bytes key, struct base_bytes old,
                      struct base_bytes value)
{
    struct shard_sum change = {0};
    TORC_ASSERT(key.data[0] == 'g');
    if (base_bytes_equal(old, value))
        return;
    if (value.size > 0)
        change = shard_sum_of_row(key, value);
    if (old.size > 0)
        shard_sum_subtract(&change, shard_sum_of_row(key, old));
    if (shard_sums_cover(run->machine->sums, key))
        shard_sums_change(run->machine->sums, run->batch, key, change);
    if (value.size > 0)
        batch_put(run, key, value);
    else
        batch_delete(run, key);
}

static enum torc_status state_get(struct shard_run *run, struct base_bytes key,
                                  struct store_value *ret_value)
{
    if (run->batch != NULL) {
        struct base_bytes bytes;
        enum torc_status status = store_batch_find(run->batch, key, &bytes);
        if (status == TORC_OK)
            *ret_value = (struct store_value){.bytes = bytes};
        if (status != TORC_STALE)
            return status;
    }
    struct base_bytes read;
    if (shard_lookahead_find(run->machine->lookahead, key, &read)) {
        *ret_value = (struct store_value){.bytes = read};
        return TORC_OK;
    }
    return store_kv_try_get(run->machine->kv, run->hold, key, ret_value);
}

enum torc_status shard_run_get(struct shard_run *run, struct base_bytes key,
                               struct store_value *ret_value)
{
    enum torc_status status = state_get(run, key, ret_value);
    if (status == TORC_OK)
        run->machine->work += ret_value->bytes.size;
    return status;
}

void shard_state_put(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    uint8_t key[SHARD_KEY_STATE_SIZE], value[SHARD_STATE_SIZE];
    shard_key_state_write(key, machine->config.group);
    /* The new hash covers this row, which still has the old one. */
    shard_state_write(value, &machine->state);
    machine->state.hash = base_hash(base_bytes_of(value, sizeof(value)));
    shard_state_write(value, &machine->state);
    store_batch_put(run->batch, base_bytes_of(key, sizeof(key)),
                    base_bytes_of(value, sizeof(value)));
}
