#include "admin/configure/config/survey.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/configure/config/sample.h"

static struct sample sample;
static struct admin_config_notes notes;

Test(survey, local_values_get_a_note_only_if_they_differ)
{
    struct admin_setting_report row = sample_row("debug", "file");
    sample_init(&sample);
    for (uint32_t node = 1; node < SAMPLE_NODES; node++)
        sample_report(&sample, node, 1, &row);
    admin_config_notes_find(&sample.status, &notes);
    cr_assert_eq(notes.count, 1);
    cr_assert_str_eq(notes.texts[0].text,
                     "log.level: debug from a local file only on nodes 1, 2, 3 and 1 more");
    sample_report(&sample, SAMPLE_NODES, 1, &row);
    admin_config_notes_find(&sample.status, &notes);
    cr_assert_eq(notes.count, 0);
}

Test(survey, a_process_with_older_settings_gets_no_note)
{
    static char pending[] = "warn";
    struct admin_setting_report row = sample_row("info", "default");
    row.pending = pending;
    sample_init(&sample);
    sample.map.config.version = 2;
    sample_report(&sample, 1, 1, &row);
    sample_report(&sample, 2, 2, &row);
    admin_config_notes_find(&sample.status, &notes);
    cr_assert_eq(notes.count, 1);
    cr_assert_str_eq(notes.texts[0].text, "log.level: warn awaits a restart of node 2");
}

Test(survey, a_status_without_a_map_has_json)
{
    json_t *json = admin_config_json(&sample.status);
    cr_assert(json_is_array(json_object_get(json, "processes")));
    json_decref(json);
}
