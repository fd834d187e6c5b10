#include "admin/data/backup/spread.h"

#include "lib/base/key.h"
#include "ring/token.h"

enum {
    PARTS = 1 << ADMIN_SPREAD_BITS,
    KEYS_MIN = 1000,
    /* For keys that fall at random, Pearson's chi-squared has the mean PARTS - 1 and a standard deviation of
     * 90.5. This is six deviations more. */
    CHI_SQUARED_MAX = PARTS - 1 + 543,
};

void admin_spread_add(struct admin_spread *spread, struct base_bytes key)
{
    if (base_key_is_marked(key) || ring_tag(key).size != key.size)
        return;
    spread->counts[ring_vnode(ring_token(key, ADMIN_SPREAD_BITS), ADMIN_SPREAD_BITS)]++;
    spread->keys++;
}

uint64_t admin_spread_missing(const struct admin_spread *spread)
{
    if (spread->keys < KEYS_MIN)
        return 0;
    double mean = (double)spread->keys / PARTS, chi_squared = 0;
    for (size_t i = 0; i < PARTS; i++) {
        double deviation = (double)spread->counts[i] - mean;
        chi_squared += deviation * deviation / mean;
    }
    /* Parts that have lost all their keys raise chi-squared by the number of these keys. */
    return chi_squared > CHI_SQUARED_MAX ? (uint64_t)chi_squared - (PARTS - 1) : 0;
}
