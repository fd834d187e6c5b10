/* Reads and writes the state while an entry is applied, and keeps the running hash. */
#include "base/hash.h"
#include "base/mutant.h"
#include "shard/machine/machine_int.h"

void shard_run_put(struct shard_run *run, struct base_bytes key, struct base_bytes value)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(value, base_hash_seeded(key, *hash + 1));
    if (TORC_MUTANT(INDEX_ROW_MISSING) && key.data[0] == 'e' && TORC_MUTANT_PLACE.node == 3)
        return;
    store_batch_put(run->batch, key, value);
}

void shard_run_delete(struct shard_run *run, struct base_bytes key)
{
    TORC_ASSERT(run->batch != NULL);
    uint64_t *hash = &run->machine->state.hash;
    *hash = base_hash_seeded(key, *hash);
    store_batch_delete(run->batch, key);
}

enum torc_status shard_run_get(struct shard_run *run, struct base_bytes key,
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
