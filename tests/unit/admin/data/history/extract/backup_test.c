#include "admin/data/history/extract/backup.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_backup, .init = fixture_start, .fini = fixture_finish);

static bool record_take(void *context, const struct admin_record *record)
{
    const uint64_t *versions = context;
    for (unsigned key = 0; key < MODEL_KEYS; key++) {
        struct model_row made;
        model_row_make(key, versions[key], &made);
        if (base_bytes_equal(made.row.key, record->key))
            return made.row.present && made.row.expiry_ms == record->expiry_ms &&
                   base_bytes_equal(made.row.value, record->value);
    }
    return false;
}

Test(admin_history_backup, the_backup_has_the_values_expiries_and_time_of_the_point)
{
    static struct admin_archive backup;
    struct admin_manifest manifest;
    archive_begin(1, 0);
    for (int i = 0; i < 3; i++)
        model_step(&model, (struct model_wish){.step_ms = 1900,
                                               .writes = 20,
                                               .deletions = 4,
                                               .reads = i == 0 ? ALL : 0,
                                               .lists = true});
    cr_assert(admin_archive_create(&backup, space.dir));
    cr_assert_eq(admin_history_backup_write(reader, &model.state, &space, NULL /* salvage */,
                                            &(struct admin_history_losses){.tell = NULL}, &backup),
                 TORC_OK);
    admin_archive_close(&backup);
    cr_assert(admin_archive_manifest(space.dir, &manifest) &&
              manifest.keys == model.state.head.keys);
    cr_assert_str_eq(manifest.taken, "2026-01-12T14:00:05Z");
    cr_assert(
        admin_archive_read(space.dir, &manifest, "reading", record_take, model.points[3].versions));
}
