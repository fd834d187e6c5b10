#include "admin/change/rebalance/move_compare.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "ring/token.h"
#include "tests/unit/admin/mock.h"

enum { ROWS = 6, TEXT_SIZE = 8192, MOCK_VNODE_BITS = 6 };

static Torc__Wire__VnodeRow row_of(const char *key, uint64_t version, uint64_t hash)
{
    Torc__Wire__VnodeRow row = TORC__WIRE__VNODE_ROW__INIT;
    row.key = (ProtobufCBinaryData){strlen(key), (uint8_t *)(uintptr_t)key};
    row.version = version;
    row.hash = hash;
    return row;
}

static uint64_t token_of(const Torc__Wire__VnodeRow *row)
{
    return ring_token(base_bytes_of(row->key.data, row->key.len), MOCK_VNODE_BITS);
}

static int token_compare(const void *a, const void *b)
{
    uint64_t x = token_of(a), y = token_of(b);
    return x < y ? -1 : x > y;
}

/* Everything in a row must be as it was, unless a client has written the key since. */
Test(move_compare, rows_are_judged)
{
    struct admin_vnode_row old_row = {base_bytes_text("key"), .version = 5, .hash = 1},
                           new_row = old_row;
    cr_assert_null(admin_move_row_flaw(&old_row, &new_row, 1000));
    cr_assert_str_eq(admin_move_row_flaw(&old_row, NULL, 1000),
                     "is missing there: it was lost, or a client has deleted it since");
    new_row.hash = 2;
    cr_assert_str_eq(admin_move_row_flaw(&old_row, &new_row, 1000), "has another value there");
    new_row.version = 6;
    cr_assert_null(admin_move_row_flaw(&old_row, &new_row, 1000));
    new_row.version = 4;
    cr_assert_str_eq(admin_move_row_flaw(&old_row, &new_row, 1000), "is older there");
    new_row = old_row;
    old_row.expiry_ms = 1001;
    cr_assert_str_eq(admin_move_row_flaw(&old_row, &new_row, 1000),
                     "expires at another time there");
    cr_assert_null(admin_move_row_flaw(&old_row, NULL, 1001));
}

/* The command reads both copies page by page, and lists exactly the keys that differ. */
Test(move_compare, differing_keys_are_listed, .timeout = 60)
{
    static struct mock mock;
    char text[TEXT_SIZE];
    Torc__Wire__VnodeRow old_rows[ROWS] = {row_of("{a}same", 1, 1),  row_of("{a}lost", 2, 1),
                                           row_of("{a}newer", 3, 1), row_of("{a}other", 4, 1),
                                           row_of("{a}1", 5, 1),     row_of("{a}2", 6, 1)};
    Torc__Wire__VnodeRow new_rows[ROWS] = {row_of("{a}same", 1, 1),  row_of("{a}added", 9, 1),
                                           row_of("{a}newer", 8, 2), row_of("{a}other", 4, 2),
                                           row_of("{a}1", 5, 1),     row_of("{a}2", 6, 1)};
    qsort(old_rows, ROWS, sizeof(old_rows[0]), token_compare);
    qsort(new_rows, ROWS, sizeof(new_rows[0]), token_compare);
    const struct mock_options options = {.shards = 2,
                                         .obstacle = "rows were lost or changed on the way",
                                         .differs = true,
                                         .old_rows = {old_rows, ROWS},
                                         .new_rows = {new_rows, ROWS}};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, admin_move_compare_main, text, sizeof(text), NULL), 1);
    cr_assert_not_null(strstr(text, "vnode 0 moved from shard 1 to 2: 2 of 6 keys differ\n"), "%s",
                       text);
    cr_assert_not_null(strstr(text, "  {a}lost is missing there"), "%s", text);
    cr_assert_not_null(strstr(text, "  {a}other has another value there\n"), "%s", text);
    cr_assert_eq(mock_run(&mock, admin_move_compare_main, text, sizeof(text), "--json", NULL), 1);
    cr_assert_not_null(strstr(text, "\"keys\":6,\"differing\":2,\"differences\":[{\"key\":"), "%s",
                       text);
    mock_stop(&mock);
}

/* Without a kept copy there is nothing to compare. */
Test(move_compare, a_cluster_at_rest, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    static struct mock mock;
    char text[TEXT_SIZE];
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, admin_move_compare_main, text, sizeof(text), NULL), 0);
    cr_assert_str_eq(text, "no old copy of a moved vnode is kept\n");
    cr_assert_eq(mock_run(&mock, admin_move_compare_main, text, sizeof(text), "--json", NULL), 0);
    cr_assert_str_eq(text, "{\"vnodes\":[]}\n");
    mock_stop(&mock);
}
