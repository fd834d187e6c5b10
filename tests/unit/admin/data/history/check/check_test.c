#include "admin/data/history/check/check.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_check, .init = fixture_start, .fini = fixture_finish);

/* Each object is flipped, cut short and deleted in turn. A restore gives the right keys or names the object, and the
 * check lists exactly the points that can be restored. */
Test(admin_history_check, damage_is_always_named)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    unsigned lost = 0, cases = 0;
    archive_begin(5, 0);
    for (int i = 0; i < 30; i++) {
        struct model_wish wish = model_random_wish(&model);
        wish.fails_first = false;
        wish.lists |= i == 29;
        model_step(&model, wish);
    }
    for (size_t i = 0, count = names_list(""); i < count; i++) {
        const char *name = names.at[i].text;
        cr_assert_eq(admin_objects_get(model.objects, name, &bytes), ADMIN_OBJECTS_OK);
        for (int kind = 0; kind < 3; kind++, cases++) {
            size_t at = base_prng_range(&model.prng, 0, bytes.size - 1);
            bytes.data[at] ^= kind == 0;
            cr_assert_eq(admin_objects_put(model.objects, name,
                                           base_bytes_of(bytes.data, kind == 1 ? at : bytes.size)),
                         ADMIN_OBJECTS_OK);
            bytes.data[at] ^= kind == 0;
            if (kind == 2)
                object_delete(name);
            /* Without its newest point, an archive is just an earlier one. */
            if (kind != 2 || strcmp(name, admin_history_point_name(model.newest).text) != 0)
                lost += damage_judge(name);
        }
        cr_assert_eq(admin_objects_put(model.objects, name, base_builder_bytes(&bytes)),
                     ADMIN_OBJECTS_OK);
    }
    cr_assert(cases > 120 && lost > cases, "%u, %u", cases, lost);
    base_builder_fini(&bytes);
}

/* Damage to one object of an image or of a point's changes does not hide that to the next. */
Test(admin_history_check, the_check_names_every_missing_object)
{
    archive_begin(1, 0);
    for (int i = 0; i < 6; i++)
        model_step(&model, (struct model_wish){.writes = 200, .reads = ALL, .lists = true});
    size_t count = names_list("rows/");
    for (size_t i = 0; i < count; i++)
        object_delete(names.at[i].text);
    struct admin_history_check check = check_run();
    for (size_t i = 0; i < count; i++)
        cr_assert_not_null(strstr(problems.texts, names.at[i].text), "%s", names.at[i].text);
    cr_assert(count > 20 && problems.count == count && check.restorable.count == 0);
}
