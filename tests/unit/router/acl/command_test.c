#include "router/acl/command.h"

#include <criterion/criterion.h>

static size_t find(const char *name)
{
    return acl_command_find(base_bytes_text(name));
}

/* A row that is out of order would not be found. */
Test(acl_command, every_row_is_found_by_its_name)
{
    for (size_t i = 0; i < ACL_COMMAND_COUNT; i++)
        cr_assert_eq(find(acl_command_name(i)), i, "%s", acl_command_name(i));
    cr_assert_str_eq(acl_command_name(find("CLIENT|Id")), "client|id");
    cr_assert_eq(find("ge"), ACL_COMMAND_COUNT);
    cr_assert_eq(find("client|"), ACL_COMMAND_COUNT);
    cr_assert_eq(find(""), ACL_COMMAND_COUNT);
}

Test(acl_command, subcommands_follow_their_container)
{
    size_t subs = 0, counted = 0;
    for (size_t i = 0; i < ACL_COMMAND_COUNT; i++) {
        subs += strchr(acl_command_name(i), '|') != NULL;
        counted += acl_command_sub_count(i);
    }
    cr_assert_eq(counted, subs);
    cr_assert_eq(acl_command_sub_count(find("slowlog")), 4);
    cr_assert_eq(acl_command_sub_count(find("get")), 0);
}

Test(acl_command, a_command_is_either_fast_or_slow)
{
    size_t fast = acl_category_find(base_bytes_text("FAST"));
    size_t slow = acl_category_find(base_bytes_text("slow"));
    for (size_t i = 0; i < ACL_COMMAND_COUNT; i++)
        cr_assert_neq(acl_command_is_in(i, fast), acl_command_is_in(i, slow));
    cr_assert_eq(acl_category_find(base_bytes_text("all")), ACL_CATEGORY_COUNT);
}
