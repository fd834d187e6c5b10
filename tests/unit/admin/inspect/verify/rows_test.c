#include "admin/inspect/verify/rows.h"

#include <criterion/criterion.h>

enum { VNODES = 4 };

static const char *difference(const uint64_t one[2 + 2 * VNODES],
                              const uint64_t other[2 + 2 * VNODES])
{
    static char text[256];
    uint8_t bytes[2][(1 + VNODES) * 16];
    for (size_t i = 0; i < 2 + 2 * VNODES; i++) {
        base_put_le64(bytes[0] + 8 * i, one[i]);
        base_put_le64(bytes[1] + 8 * i, other[i]);
    }
    const struct admin_stored_rows rows[] = {{1, base_bytes_of(bytes[0], sizeof(bytes[0]))},
                                             {3, base_bytes_of(bytes[1], sizeof(bytes[1]))}};
    json_t *json = admin_rows_difference(7, rows[0], rows[1]);
    snprintf(text, sizeof(text), "%s", json == NULL ? "" : json_string_value(json));
    json_decref(json);
    return text;
}

/* Lost keys, other values in as many keys, and other rows than keys all show. */
Test(admin_verify_rows, differences_are_named)
{
    const uint64_t whole[] = {9, 90, 1000, 1, 1000, 2, 1000, 3, 1000, 4},
                   holed[] = {9, 90, 1000, 1, 500, 7, 0, 0, 1000, 4},
                   older[] = {9, 90, 1000, 1, 1000, 2, 1000, 3, 1000, 8},
                   unindexed[] = {8, 80, 1000, 1, 1000, 2, 1000, 3, 1000, 4};
    cr_assert_str_empty(difference(whole, whole));
    cr_assert_str_eq(difference(whole, holed),
                     "shard 7: node 1 has 4,000 keys and node 3 has 2,500; their rows differ in 2 "
                     "vnodes, from vnode 1 on");
    cr_assert_str_eq(difference(whole, older),
                     "shard 7: node 1 has 4,000 keys and node 3 has 4,000; their rows differ in 1 "
                     "vnodes, from vnode 3 on");
    cr_assert_str_eq(
        difference(whole, unindexed),
        "shard 7: nodes 1 and 3 have the same keys, but another expiry index, or other "
        "request records or transactions");
}
