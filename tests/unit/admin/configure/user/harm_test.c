#include "admin/configure/user/harm.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#define ONE " #1111111111111111111111111111111111111111111111111111111111111111"
#define TWO " #2222222222222222222222222222222222222222222222222222222222222222"
#define ALL " ~* &* +@all"

static const char *harm(const char *before, const char *after)
{
    static char text[256];
    struct base_builder out = base_builder_empty(base_allocator_system());
    admin_user_harm(base_bytes_text("shop\033"), base_bytes_text(before), base_bytes_text(after),
                    &out);
    (void)snprintf(text, sizeof(text), "%.*s", (int)out.size,
                   out.size > 0 ? (const char *)out.data : "");
    base_builder_fini(&out);
    return text;
}

Test(user_harm, each_way_to_lock_clients_out_is_named)
{
    cr_assert_str_eq(
        harm("on" ONE ALL, ""),
        "Clients of the user 'shop\\x1b' are disconnected, since the user is deleted.");
    cr_assert_not_null(strstr(harm("on" ONE ALL, "off" ONE ALL), "turned off"));
    cr_assert_not_null(strstr(harm("on nopass" ALL, "on" ONE ALL), "need a password"));
    cr_assert_not_null(strstr(harm("on" ONE TWO ALL, "on" TWO ALL), "old password"));
    cr_assert_not_null(strstr(harm("on" ONE ALL, "on" ONE ALL " -get"), "may lose"));
    cr_assert_not_null(strstr(harm("on" ONE ALL, "on" ONE " ~shop:* &* +@all"), "may lose"));
}

Test(user_harm, a_change_that_only_gives_is_harmless)
{
    cr_assert_str_empty(harm("", "on" ONE ALL));
    cr_assert_str_empty(harm("on" ONE ALL, "on" ONE ALL));
    cr_assert_str_empty(harm("on" ONE ALL, "on" ONE TWO ALL));
    cr_assert_str_empty(harm("on" ONE ALL, "on nopass" ALL));
    cr_assert_str_empty(harm("off" ONE ALL, "on" TWO ALL));
    cr_assert_str_empty(harm("on" ONE " ~a +get", "on" ONE " ~a ~b +get +set"));
}
