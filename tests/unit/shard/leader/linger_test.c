#include "shard/leader/linger.h"

#include <criterion/criterion.h>

enum { START_MS = 1000, MANY = 10, BUSY = 100 };

/* Returns how long writes of this size wait after an entry that took so long. */
static uint64_t wait_ms(uint32_t requests, uint32_t busy_percent, uint64_t took_ms, size_t size)
{
    struct shard_linger linger = {0};
    uint64_t now_ms = START_MS + took_ms;
    shard_linger_proposed(&linger, requests, busy_percent, START_MS);
    while (shard_linger_waits(&linger, size, now_ms))
        cr_assert_lt(now_ms++, linger.until_ms);
    cr_assert(linger.until_ms == 0 && !shard_linger_waits(&linger, size, now_ms));
    return now_ms - START_MS - took_ms;
}

Test(linger, writes_wait_as_long_as_the_last_entry_took)
{
    cr_assert_eq(wait_ms(MANY, BUSY, 0, 100), 0);
    cr_assert_eq(wait_ms(MANY, BUSY, 2, 100), 2);
    cr_assert_eq(wait_ms(MANY, BUSY, 5000, 100), SHARD_LINGER_MS_MAX);
}

Test(linger, no_write_waits_in_vain)
{
    cr_assert_eq(wait_ms(MANY, SHARD_LINGER_BUSY_PERCENT - 1, 2, 100), 0);
    cr_assert_eq(wait_ms(SHARD_LINGER_REQUESTS_MIN - 1, BUSY, 2, 100), 0);
    cr_assert_eq(wait_ms(MANY, BUSY, 2, SHARD_LINGER_SIZE_ENOUGH), 0);
}
