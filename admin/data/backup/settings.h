/*
 * admin/data/backup/settings -- shows how the limits and stored settings of a cluster differ from those of the source
 * of its keys, after settings_copy has done its part. It also names the commands that apply the source's values.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SETTINGS_H
#define TORC_ADMIN_DATA_BACKUP_SETTINGS_H

#include <jansson.h>
#include <stdio.h>

#include "admin/data/backup/settings_copy.h"

#define ADMIN_SETTINGS_FIELD_HELP                                                                  \
    "settings has known (false: the source's stored settings are not), differences[] (name, "      \
    "for,\n"                                                                                       \
    "source, here; null: not stored), and commands[], which apply the source's values. Its\n"      \
    "copied[] has the differences that the command itself removes.\n"

struct admin_cluster_name {
    const char *option, *value; /* "--profile", "dr" */
};

/* Returns the value of the field `settings`, as described above. `name` NULL: the commands name the cluster as
 * this command line does. */
json_t *admin_settings_compare(const struct admin_saved_settings *source,
                               const struct cluster_map *map, enum admin_settings_way way,
                               const struct admin_cluster_name *name);
/* Prints such a value for people, or nothing if the settings are known to be the same. */
void admin_settings_print(const json_t *comparison, FILE *out);

#endif /* TORC_ADMIN_DATA_BACKUP_SETTINGS_H */
