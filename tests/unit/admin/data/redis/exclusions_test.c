#include "admin/data/redis/exclusions.h"

#include <string.h>

#include <criterion/criterion.h>

Test(exclusions, rules_match_and_read_back)
{
    static struct admin_exclusions rules, fewer, read;
    cr_assert(admin_exclusions_add(&rules, ADMIN_EXCLUDE_KEYS, "big:*"));
    fewer = rules;
    cr_assert(admin_exclusions_add(&rules, ADMIN_EXCLUDE_DATABASE, "300"));
    cr_assert_not(admin_exclusions_add(&rules, ADMIN_EXCLUDE_DATABASE, "1,2"));
    cr_assert_not(admin_exclusions_read(base_bytes_of(rules.rules, rules.size - 1), &read));
    cr_assert(admin_exclusions_read(base_bytes_of(rules.rules, rules.size), &read));
    cr_assert(admin_exclusions_have_key(&read, 0, base_bytes_text("big:1")));
    cr_assert(admin_exclusions_have_key(&read, 300, base_bytes_text("small")));
    cr_assert_not(admin_exclusions_have_key(&read, 0, base_bytes_text("300")));
    cr_assert(admin_exclusions_cover(&read, &fewer) && !admin_exclusions_cover(&fewer, &read));
    while (admin_exclusions_add(&rules, ADMIN_EXCLUDE_KEYS, "ab"))
        cr_assert_leq(rules.size, ADMIN_EXCLUSIONS_SIZE_MAX);
}

Test(exclusions, the_list_is_bounded_and_has_each_key_once)
{
    static struct admin_excluded excluded;
    for (uint64_t i = 0; i < 1000; i++)
        admin_excluded_add(&excluded, i / 2, base_bytes_text("key"));
    cr_assert(excluded.count == 1000 && excluded.listed_count == ADMIN_EXCLUDED_LISTED_MAX);
    cr_assert_eq(excluded.listed[99].database, 99);
}
