#include "admin/client/size.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/mock.h"

/* The part of the group's vnodes in which the keys were found gives the total number of keys. */
Test(size, keys_are_extrapolated)
{
    static uint32_t owners[8] = {1, 2, 1, 2, 1, 2, 1, 2};
    const struct cluster_map map = {.vnode_bits = 3, .owners = owners};
    const uint64_t vnode = UINT64_C(1) << 61;
    cr_assert_eq(admin_size_keys(&map, 1, 1000, 0), 1000); /* The leader has listed all keys. */
    cr_assert_eq(admin_size_keys(&map, 1, 1000, 2 * vnode), 4000);
    cr_assert_eq(admin_size_keys(&map, 1, 1000, vnode / 2), 8000);
    cr_assert_eq(admin_size_keys(&map, 1, 1000, 2 * vnode + vnode / 2), 2667);
    cr_assert_eq(admin_size_keys(&map, 2, 1000, 2 * vnode), 4000);
    cr_assert_eq(admin_size_keys(&map, 2, 0, 2 * vnode), 0);
    cr_assert_eq(admin_size_keys(&map, 2, 5, 1), 5); /* All keys have the same tag. */
}

/* A leader reports keys and sizes. Without a leader, the size is unknown. */
Test(size, leaders_are_asked, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    static struct mock mock;
    static struct admin_status status;
    static struct admin_target target = {.count = 1};
    mock_start(&mock, &options);
    snprintf(target.addresses[0], sizeof(target.addresses[0]), "%s", mock.address);
    admin_status_discover(&target, &status);
    struct admin_size size = admin_size_ask(&status, 2);
    cr_assert(size.known);
    cr_assert_eq(size.keys, MOCK_VNODES / 2);
    cr_assert_eq(size.bytes, MOCK_VNODES / 2 * (MOCK_VALUE_SIZE + 5)); /* "a key" */
    cr_assert_not(admin_size_ask(&status, 3).known);
    admin_status_free(&status);
    mock_stop(&mock);
}

/* A shard is not taken for empty if its first SCAN ends before its first vnode. */
Test(size, an_empty_first_step_is_not_an_empty_shard, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2, .short_scans = true};
    static struct mock mock;
    static struct admin_status status;
    static struct admin_target target = {.count = 1};
    mock_start(&mock, &options);
    snprintf(target.addresses[0], sizeof(target.addresses[0]), "%s", mock.address);
    admin_status_discover(&target, &status);
    for (uint32_t shard = 1; shard <= 2; shard++)
        cr_assert_eq(admin_size_ask(&status, shard).keys, MOCK_VNODES / 2);
    admin_status_free(&status);
    mock_stop(&mock);
}
