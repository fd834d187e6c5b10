/* Looks for one row that an entry will read, and has it fetched if it is not in memory (shard/machine/needs.c). */
#include "shard/machine/state/state_int.h"

bool shard_needs_find(struct shard_needs *needs, struct base_bytes key, struct store_value *ret_row)
{
    *ret_row = (struct store_value){0};
    enum torc_status status =
        needs->batch == NULL ? TORC_STALE : store_batch_find(needs->batch, key, &ret_row->bytes);
    if (status == TORC_STALE &&
        shard_lookahead_find(needs->machine->lookahead, key, &ret_row->bytes))
        return true;
    if (status == TORC_STALE)
        status = store_kv_try_get(needs->machine->kv, needs->hold, key, ret_row);
    needs->is_missing |= status == TORC_IO;
    return status == TORC_OK;
}

void shard_needs_row(struct shard_needs *needs, struct base_bytes state_key)
{
    struct store_value row;
    if (shard_needs_find(needs, state_key, &row))
        shard_needs_release(&row);
}

/* Each round names a request from its beginning. So a round may ask for as many bytes as it has found: the
 * rounds of a large request then double in size, and all of them cost a few times as much as the last.
 * The requests behind a full entry are deferred, so their pages are not needed yet. */
bool shard_needs_have_room(const struct shard_needs *needs)
{
    enum { FIRST_ROUND_SHARE = 4 };
    uint64_t work_max = shard_work_max(needs->machine->config.work_max);
    uint64_t own_size = needs->found_size + needs->missing_size - needs->earlier_size;
    return needs->earlier_size < work_max && own_size <= WIRE_REQUEST_TOUCHED_MAX &&
           needs->missing_size < needs->found_size + work_max / FIRST_ROUND_SHARE;
}
