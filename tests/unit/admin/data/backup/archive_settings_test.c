#include "admin/data/backup/archive_settings.h"

#include <criterion/criterion.h>
#include <stdlib.h>

static struct admin_saved_settings saved = {.limits = {100, 2000, 30000}}, found;

static bool is_read(const char *text)
{
    json_t *manifest = json_loads(text, 0, NULL);
    bool good = manifest != NULL && admin_archive_settings_read(manifest, &found);
    json_decref(manifest);
    return good;
}

static char *written(void)
{
    json_t *manifest = json_object();
    admin_archive_settings_write(&saved, manifest);
    char *text = json_dumps(manifest, JSON_COMPACT);
    json_decref(manifest);
    return text;
}

Test(admin_archive_settings, settings_come_back_and_any_change_is_found)
{
    saved.has_stored = true;
    saved.keyspace_events = 7;
    saved.quotas[255] = UINT64_C(1) << 40;
    cr_assert(admin_saved_list_add(&saved.lists[CLUSTER_FOR_ROUTERS], "timeout", "30"));
    char *text = written();
    cr_assert(is_read(text) && found.has_stored && found.keyspace_events == 7);
    cr_assert_arr_eq(&found.limits, &saved.limits, sizeof(saved.limits));
    cr_assert_arr_eq(found.lists, saved.lists, sizeof(saved.lists));
    cr_assert_arr_eq(found.quotas, saved.quotas, sizeof(saved.quotas));
    for (char *at = text; *at != '\0'; at++) {
        *at ^= 1;
        cr_assert_not(is_read(text), "%s", text);
        *at ^= 1;
    }
    free(text);
}

/* An older backup has no settings, and the extract of an older point has only limits. */
Test(admin_archive_settings, unknown_settings_stay_unknown)
{
    cr_assert(is_read("{}") && !found.has_stored && found.limits.key_size_max == 0);
    char *text = written();
    cr_assert(is_read(text) && !found.has_stored && found.limits.key_size_max == 100);
    free(text);
}
