#include "router/acl/newer.h"

#include <criterion/criterion.h>

#include "router/acl/command.h"

/* A rule on a newer category is dropped, so a known category among them would lose its rules. */
Test(acl_newer, no_known_name_is_newer)
{
    for (size_t i = 0; i < ACL_CATEGORY_COUNT; i++)
        cr_assert_not(acl_newer_has_category(base_bytes_text(acl_category_name(i))));
    for (size_t i = 0; i < ACL_COMMAND_COUNT; i++)
        cr_assert_not(acl_newer_has_command(base_bytes_text(acl_command_name(i))));
    cr_assert(acl_newer_has_category(base_bytes_text("JSON")));
    cr_assert(acl_newer_has_command(base_bytes_text("VADD")));
}
