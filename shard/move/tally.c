#include "shard/move/tally.h"

#include "lib/base/hash.h"

void move_tally_add(struct move_tally *tally, const struct move_row *row)
{
    if (tally->rows == UINT64_MAX)
        return;
    uint64_t sum = base_hash_seeded(row->key, tally->sum + row->version);
    tally->sum = base_hash_seeded(row->value, sum + row->expiry_ms + row->is_head);
    tally->rows++;
}

void move_tally_spoil(struct move_tally *tally)
{
    tally->rows = UINT64_MAX;
}

bool move_tally_equal(const struct move_tally *a, const struct move_tally *b)
{
    return a->rows == b->rows && a->sum == b->sum && a->rows != UINT64_MAX;
}
