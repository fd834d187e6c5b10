#include "admin/configure/access/admission.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/scratch.h"

Test(admission, one_change_has_the_keys_and_the_password)
{
    const struct net_key router = {{1}}, other = {{2}};
    const char *text;
    struct access_record record;
    struct admin_admission plan;
    access_record_init(&record, base_allocator_system());
    admin_admission_init(&plan, &record);
    cr_assert_str_eq(admin_admission_add_key(&plan, &router, ACCESS_ROLE_ROUTER), "router");
    cr_assert_eq(admin_admission_set_password(&plan, "secret"), 0);
    cr_assert_eq(admin_change_access_copy(&record, &plan.edit, &text), TORC_OK, "%s", text);
    cr_assert(record.version == 1 && record.user_count == 1);
    cr_assert_null(memmem(plan.rules.data, plan.rules.size, "secret", 6));
    cr_assert_null(memmem(plan.rules.data, plan.rules.size, "nopass", 6));
    admin_admission_fini(&plan);

    admin_admission_init(&plan, &record);
    cr_assert_null(admin_admission_add_key(&plan, &router, ACCESS_ROLE_ROUTER));
    cr_assert_str_eq(admin_admission_add_key(&plan, &other, ACCESS_ROLE_ROUTER), "router-2");
    admin_admission_fini(&plan);
    access_record_fini(&record);
}

Test(admission, an_editor_does_not_change_the_password)
{
    char dir[SCRATCH_PATH_SIZE], path[SCRATCH_PATH_SIZE + 16], password[ADMIN_PASSWORD_SIZE];
    snprintf(path, sizeof(path), "%s/password", scratch_make(dir));
    cr_assert_not(admin_password_read(path, password));
    scratch_write(dir, "password", "\xef\xbb\xbfsecret\r\n");
    cr_assert(admin_password_read(path, password));
    cr_assert_str_eq(password, "secret");
    scratch_write(dir, "password", "\n");
    cr_assert_not(admin_password_read(path, password));
    cr_assert_eq(admin_password_check(path), 0);
    scratch_write(dir, "password",
                  "s\xe9"
                  "cret\n");
    cr_assert_not(admin_password_read(path, password));
    cr_assert_eq(admin_password_check(path), 2);
    scratch_remove(dir);
}
