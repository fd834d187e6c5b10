#include "admin/configure/config/catalog.h"

#include <criterion/criterion.h>
#include <string.h>

/* A router gets the stored settings only when it runs. */
Test(catalog, no_setting_of_routers_waits_for_a_restart)
{
    const struct base_settings *table = admin_config_table(CLUSTER_FOR_ROUTERS);
    for (size_t i = 0; i < base_settings_count(table); i++)
        cr_assert_neq(base_settings_item(table, i)->storage, BASE_SETTINGS_AT_RESTART);
}

Test(catalog, settings_of_one_machine_are_never_stored)
{
    const char *const parts[] = {"listen",   "file",   "dir",  "key_",     "cluster",
                                 "insecure", "memory", "zone", "advertise"};
    for (enum cluster_program program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct base_settings *table = admin_config_table(program);
        for (size_t i = 0; i < base_settings_count(table); i++) {
            const struct base_settings_item *item = base_settings_item(table, i);
            for (size_t j = 0; j < sizeof(parts) / sizeof(parts[0]); j++)
                cr_assert(item->storage == BASE_SETTINGS_LOCAL ||
                              strstr(item->name, parts[j]) == NULL,
                          "%s", item->name);
        }
    }
}
