#include "admin/inspect/status/logins.h"

#include <criterion/criterion.h>

/* Takes the rules of the users `app` and `default`. NULL: `default` is not stored. */
static bool locks(const char *app, const char *default_rules)
{
    struct access_user users[] = {
        {base_bytes_text("app"), base_bytes_text(app)},
        {base_bytes_text("default"), base_bytes_text(default_rules != NULL ? default_rules : "")}};
    const struct access_record record = {.users = users,
                                         .user_count = default_rules != NULL ? 2 : 1};
    return admin_logins_lock_all_out(&record);
}

Test(logins, one_working_user_is_enough)
{
    cr_assert_not(locks("off", NULL));
    cr_assert_not(locks("off", "on nopass ~* +@all"));
    cr_assert_not(locks("on nopass ~* +get", "off"));
    cr_assert_not(locks("on nopass -@all (~* +get)", "off"));
}

Test(logins, a_user_needs_a_login_and_a_command)
{
    cr_assert(locks("off nopass ~* +@all", "off nopass ~* +@all"));
    cr_assert(locks("on ~* +@all", "off"));
    cr_assert(locks("on nopass ~* -@all", "off"));
}

Test(logins, a_user_of_a_later_version_may_work)
{
    cr_assert_not(locks("on nopass later-rule", "off"));
}
