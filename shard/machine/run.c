/* Reads and writes the state while an entry is applied, and keeps the running hash and the sums. */
#include "base/hash.h"
#include "base/mutant.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/sums.h"

/* Returns the sum of the row that a write is about to replace or delete. */
static struct shard_sum replaced_sum(struct shard_run *run, struct base_bytes key, bool deletes)
{
    struct store_value old;
    /* A row of request records is written once and deleted once. So the store need not be asked. */
    if (shard_sum_ignores_value(key))
        return deletes ? shard_sum_of_row(key, base_bytes_of(NULL, 0)) : (struct shard_sum){0};
    if ((TORC_MUTANT(SUM_KEEPS_OLD_ROW) && !deletes) || shard_run_get(run, key, &old) != TORC_OK)
        return (struct shard_sum){0};
    struct shard_sum sum = shard_sum_of_row(key, old.bytes);
    if (old.handle != NULL)
        store_value_release(&old);
    return sum;
}

/* Call it before the batch gets the write. `value` NULL: the row is deleted. */
static void sums_update(struct shard_run *run, struct base_bytes key,
                        const struct base_bytes *value)
{
    if (!shard_sums_cover(run->machine->sums, key))
        return;
    struct shard_sum change = value == NULL ? (struct shard_sum){0} : shard_sum_of_row(key, *value);
    shard_sum_subtract(&change, replaced_sum(run, key, value == NULL));
    shard_sums_change(run->machine->sums, run->batch, key, change);
}

void shard_run_put(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(value, base_hash_seeded(key, *hash + 1));
    sums_update(run, key, &value);
    run->machine->work += value.size;
    if (TORC_MUTANT(INDEX_ROW_MISSING) && key.data[0] == 'e')
        return;
    store_batch_put(run->batch, key, value);
}

void shard_run_delete(struct shard_run *run, struct base_bytes key)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(key, *hash);
    sums_update(run, key, NULL);
    store_batch_delete(run->batch, key);
}

static enum torc_status state_get(struct shard_run *run, struct base_bytes key,
                                  struct store_value *ret_value)
{
    if (run->batch != NULL) {
        struct base_bytes bytes;
        enum torc_status status = store_batch_find(run->batch, key, &bytes);
        if (status == TORC_OK)
            *ret_value = (struct store_value){.bytes = bytes};
        if (status == TORC_NOT_FOUND && TORC_MUTANT(DELETE_IN_BATCH_UNSEEN))
            status = TORC_STALE;
        if (status != TORC_STALE)
            return status;
    }
    return store_kv_get(run->machine->kv, NULL, key, ret_value);
}

enum torc_status shard_run_get(struct shard_run *run, struct base_bytes key,
                               struct store_value *ret_value)
{
    enum torc_status status = state_get(run, key, ret_value);
    if (status == TORC_OK)
        run->machine->work += ret_value->bytes.size;
    return status;
}
