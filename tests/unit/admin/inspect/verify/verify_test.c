#include "admin/inspect/verify/verify.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 4096 };

static struct mock mock;
static char text[TEXT_SIZE];

/* Every key is in the shard that owns it, even while vnodes move. */
Test(verify, a_sound_cluster_passes, .timeout = 60)
{
    static const struct mock_options options = {.shards = 3, .moved_per_status = 2};
    mock_start(&mock, &options);
    for (uint32_t v = 0; v < MOCK_VNODES; v += 3)
        mock.map->ring->targets[v] = 3;
    cr_assert_eq(mock_run(&mock, admin_verify_main, text, sizeof(text), NULL), 0, "%s", text);
    cr_assert_str_eq(text,
                     "64 keys read in 3 shards\n"
                     "vnodes are moving, so some keys may have been read twice or not at all\n"
                     "each is in the one shard that owns it\n"
                     "rows not compared: shard 1: node 1 has no rows\n"
                     "rows not compared: shard 2: node 1 has no rows\n"
                     "rows not compared: shard 3: node 1 has no rows\n");
    mock_stop(&mock);
}

/* The output names a vnode that has keys in two shards. */
Test(verify, two_owners_are_found, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .double_vnode = 5};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, admin_verify_main, text, sizeof(text), NULL), 1);
    cr_assert_not_null(strstr(text, "WRONG: vnode 5 has keys in shard 1 and in shard 2\n"), "%s",
                       text);
    cr_assert_eq(mock_run(&mock, admin_verify_main, text, sizeof(text), "--json", NULL), 1);
    cr_assert_not_null(strstr(text, "{\"keys\":65,\"flaws\":["), "%s", text);
    mock_stop(&mock);
}
