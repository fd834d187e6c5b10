#include "admin/inspect/largest/tally.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/key.h"

static void add(struct admin_tally *tally, uint8_t database, const char *name, uint64_t size,
                bool is_sampled)
{
    uint8_t key[400];
    admin_tally_add(tally,
                    &(struct admin_sized_key){base_key_write(key, database, base_bytes_text(name)),
                                              BASE_TYPE_STRING, 0, size},
                    is_sampled);
}

static bool is_named(const struct admin_tally_item *item, const char *name)
{
    return base_bytes_equal(base_bytes_of(item->name, item->size), base_bytes_text(name));
}

Test(tally, the_largest_keys_stay_in_any_order)
{
    struct admin_tally tally = admin_tally_new(3, 1);
    for (unsigned i = 0; i < 101; i++)
        add(&tally, 0, "key", i * 37 % 101, false);
    admin_tally_finish(&tally, 0);
    cr_assert_eq(tally.key_count, 3);
    for (unsigned i = 0; i < 3; i++)
        cr_assert_eq(tally.keys[i].bytes, 103 - i);
    admin_tally_free(&tally);
}

Test(tally, prefixes_end_at_their_depth_and_belong_to_a_database)
{
    struct admin_tally tally = admin_tally_new(10, 2);
    add(&tally, 0, "a:b/c:1", 4000, false);
    add(&tally, 0, "a:b/d", 4000, false);
    add(&tally, 7, "a:b/c", 3000, false);
    add(&tally, 0, "a:1", 2000, false);
    add(&tally, 0, "plain", 1000, false);
    admin_tally_finish(&tally, 0);
    const struct admin_tally_item *list = tally.prefixes;
    cr_assert_eq(tally.prefix_count, 4);
    cr_assert(is_named(&list[0], "a:b/") && list[0].keys == 2 && list[0].bytes == 8012);
    cr_assert(is_named(&list[1], "a:b/") && list[1].database == 7);
    cr_assert(is_named(&list[2], "a:") && is_named(&list[3], ""));
    admin_tally_free(&tally);
}

/* A huge key in the fullest vnode must not be multiplied. */
Test(tally, only_sampled_keys_stand_for_unread_ones)
{
    struct admin_tally tally = admin_tally_new(10, 1);
    add(&tally, 0, "huge:", 995, false);
    add(&tally, 0, "tiny:", 95, true);
    admin_tally_finish(&tally, 19);
    cr_assert(is_named(&tally.prefixes[0], "tiny:") && tally.prefixes[0].bytes == 2000 &&
              tally.prefixes[0].keys == 20);
    cr_assert(tally.prefixes[1].bytes == 1000 && tally.keys[0].bytes == 1000 &&
              tally.keys[1].bytes == 100);
    admin_tally_free(&tally);
}

Test(tally, prefixes_beyond_the_limit_count_for_the_empty_one)
{
    struct admin_tally tally = admin_tally_new(1, 1);
    char name[16];
    for (unsigned i = 0; i < ADMIN_TALLY_PREFIXES_MAX + 50; i++) {
        snprintf(name, sizeof(name), "%u:", i);
        add(&tally, 0, name, 0, false);
    }
    admin_tally_finish(&tally, 0);
    cr_assert(is_named(&tally.prefixes[0], "") && tally.prefixes[0].keys == 50);
    admin_tally_free(&tally);
}
