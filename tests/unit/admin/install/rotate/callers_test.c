/* tests/cluster/install/lost/procedures.py rotates the keys beside a real recorder. */
#include "admin/install/rotate/callers.h"

#include <criterion/criterion.h>

/* A process without a notice may be of any age, so it must not pass for one that has the new file. */
Test(callers, only_a_notice_shows_that_a_key_is_trusted)
{
    const struct net_key key = {{1}}, other = {{2}};
    struct net_caller facts = {.key = key, .trusted = {key}};
    const struct admin_rotate_caller caller = {.facts = &facts};
    cr_assert_not(admin_rotate_trusts(&caller, &key));
    facts.trusted_count = 1;
    cr_assert(admin_rotate_trusts(&caller, &key) && !admin_rotate_trusts(&caller, &other));
}

Test(callers, a_key_is_left_out_only_by_its_whole_name)
{
    static struct admin_rotate rotation = {.without = {{"admin"}, 1}};
    cr_assert(admin_rotate_leaves_out(&rotation, &(struct access_key){.name = "admin"}));
    cr_assert_not(admin_rotate_leaves_out(&rotation, &(struct access_key){.name = "admin-2"}));
}
