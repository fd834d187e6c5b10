/*
 * Checks that each head of a split value has all its pieces, and that each piece belongs to a head.
 * Otherwise a value is lost, or its disk space is. shard/machine/state/run.c and split_rows.c keep this rule.
 */
#include "shard/machine/format/pieces.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

/* Only feature level 15 splits values below this share of an entry's work, or below this size. */
enum { LARGE_SHARE = 2048, LARGE_SIZE_MIN = 16 };

void check_row_read(const struct sim *sim, const struct sim_host *host, struct base_bytes state_key,
                    struct base_bytes row, struct shard_data *ret_data,
                    struct store_value *ret_value)
{
    uint32_t group = base_get_be32(state_key.data + 1);
    if (shard_data_read(row, ret_data) != TORC_OK)
        sim_fail(sim, "agreement", "group %u: node %u has a row that does not decode", group,
                 host->id);
    if (ret_data->piece_size == 0)
        memcpy(shard_pieces_room(sim->allocator, ret_data->value.size, ret_value),
               ret_data->value.data, ret_data->value.size);
    else if (shard_pieces_join(sim->allocator, host->gather, NULL, state_key, ret_data,
                               ret_value) != TORC_OK)
        sim_fail(sim, "pieces", "group %u: node %u has the head of key %.*s without its pieces",
                 group, host->id, (int)(state_key.size - SHARD_KEY_DATA_SIZE),
                 (const char *)state_key.data + SHARD_KEY_DATA_SIZE);
}

void check_pieces(struct sim *sim, const struct sim_host *host, uint32_t group)
{
    struct base_bytes key, row;
    uint64_t named = 0, stored = 0;
    uint64_t large_size_min = shard_work_max(sim->options.node.work_max) / LARGE_SHARE;
    struct store_iterator *rows = check_rows_iterate(host, 'd', group);
    while (store_iterator_next(rows, &key, &row) == TORC_OK) {
        struct shard_data data;
        struct store_value value;
        check_row_read(sim, host, key, row, &data, &value);
        store_value_release(&value);
        named += shard_piece_count(&data);
        sim->coverage->split_values_checked += data.piece_size != 0;
        sim->coverage->small_split_values_checked +=
            data.piece_size != 0 &&
            (data.value.size < large_size_min || data.value.size < LARGE_SIZE_MIN);
    }
    store_iterator_free(rows);
    rows = check_rows_iterate(host, SHARD_PIECE_SPACE, group);
    while (store_iterator_next(rows, &key, &row) == TORC_OK)
        stored++;
    store_iterator_free(rows);
    if (stored != named)
        sim_fail(sim, "pieces", "group %u: node %u has %llu pieces, and its heads name only %llu",
                 group, host->id, (unsigned long long)stored, (unsigned long long)named);
}
