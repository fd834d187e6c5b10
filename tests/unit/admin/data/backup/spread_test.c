#include "admin/data/backup/spread.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "ring/token.h"

/* Makes numbered keys, and leaves out those in the first `lost` of 1,024 parts of the ring. */
static uint64_t missing(const char *prefix, unsigned count, uint32_t lost)
{
    static struct admin_spread spread;
    spread = (struct admin_spread){0};
    for (unsigned i = 0; i < count; i++) {
        char text[32];
        snprintf(text, sizeof(text), "%s%u", prefix, i);
        if (ring_vnode(ring_token(base_bytes_text(text), 10), 10) >= lost)
            admin_spread_add(&spread, base_bytes_text(text));
    }
    return admin_spread_missing(&spread);
}

Test(admin_spread, whole_sets_of_keys_have_no_hole)
{
    for (unsigned count = 1; count < 300000; count += count / 4 + 1)
        cr_assert_eq(missing("key:", count, 0), 0, "%u keys", count);
    cr_assert_eq(missing("{tag}", 30000, 0), 0);
}

Test(admin_spread, a_hole_is_found_with_its_size)
{
    uint64_t half = missing("key:", 30000, 512), few = missing("key:", 1024000, 1);
    cr_assert(half > 14000 && half < 16000, "%llu", (unsigned long long)half);
    cr_assert(few > 700 && few < 1300, "%llu", (unsigned long long)few);
}
