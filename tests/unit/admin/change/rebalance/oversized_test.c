#include "admin/change/rebalance/oversized.h"

#include <criterion/criterion.h>
#include <string.h>

static struct admin_text name;

static struct admin_weighed_key key(const char *text, uint64_t weight)
{
    return (struct admin_weighed_key){base_bytes_text(text), weight};
}

/* The keys of a hash tag count together, and a key without one counts alone. */
Test(oversized, the_heaviest_tag_or_key_is_named)
{
    struct admin_weighed_key keys[] = {key("alone", 30), key("a{t}", 20), key("{u}", 5),
                                       key("{t}b", 20)};
    cr_assert(admin_oversized_pick(keys, 4, 1, &name));
    cr_assert_str_eq(name.text, "{t}");
    keys[0].weight = 50;
    cr_assert(admin_oversized_pick(keys, 4, 1, &name));
    cr_assert_str_eq(name.text, "alone");
}

/* No name is better than a wrong one. */
Test(oversized, a_light_key_is_not_named)
{
    struct admin_weighed_key keys[] = {key("a", 10), key("b", 10), key("c", 10)};
    cr_assert_not(admin_oversized_pick(keys, 3, 1, &name));
    cr_assert_not(admin_oversized_pick(keys, 1, 11, &name));
    cr_assert_not(admin_oversized_pick(keys, 0, 0, &name));
}

/* Keys may have any bytes and any length. */
Test(oversized, names_are_safe_to_print)
{
    char long_key[300] = "{";
    struct admin_weighed_key keys[] = {key("a\x1b\"", 1)};
    cr_assert(admin_oversized_pick(keys, 1, 1, &name));
    cr_assert_str_eq(name.text, "a\\x1b\\x22");
    memset(long_key + 1, 0xff, 200);
    long_key[201] = '}';
    keys[0] = key(long_key, 1);
    cr_assert(admin_oversized_pick(keys, 1, 1, &name));
    cr_assert_str_eq(name.text + strlen(name.text) - 4, "...}");
}
