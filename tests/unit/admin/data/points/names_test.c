#include "admin/data/points/names.h"

#include <criterion/criterion.h>

/* Pruning deletes by names, so it must not take another file for an object. */
Test(admin_history_names, only_exact_names_are_read)
{
    static const char *const others[] = {
        "points/000000081/000000081234.tmp", "points/000000080/000000081234",
        "points/000000000/000000000000",     "points/000000081/00000008123",
        "points/000000081/00000008123a",     "point"};
    const struct admin_history_object object = {81234, UINT64_MAX, 3, 1 << 24, 0, 0};
    struct admin_history_object read;
    struct admin_history_kept kept;
    uint64_t number;
    cr_assert_str_eq(admin_history_point_name(81234).text, "points/000000081/000000081234");
    cr_assert(admin_history_point_name_read(admin_history_point_name(81234).text, &number));
    cr_assert_eq(number, 81234);
    cr_assert(admin_history_object_name_read(admin_history_object_name(&object).text, &read));
    cr_assert_arr_eq(&read, &object, sizeof(read));
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        cr_assert_not(admin_history_point_name_read(others[i], &number), "%s", others[i]);
    cr_assert_not(admin_history_kept_name_read("kept/000000000005-000000000006", &kept));
}
