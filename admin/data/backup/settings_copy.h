/*
 * admin/data/backup/settings_copy -- gives a cluster the settings of the source of its keys.
 *
 * All that clients can observe is copied: the limits, quotas, notifications, indexes of names, and each stored setting
 * that only routers have. A setting that nodes have, such as `metrics` or a rate, belongs to a site's machines.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SETTINGS_COPY_H
#define TORC_ADMIN_DATA_BACKUP_SETTINGS_COPY_H

#include "admin/cli/error.h"
#include "admin/client/view.h"
#include "admin/data/points/settings.h"

enum admin_settings_way {
    ADMIN_SETTINGS_KEEP, /* Nothing is copied. */
    ADMIN_SETTINGS_ADD,  /* The cluster's own choices stay, and limits only rise. */
    ADMIN_SETTINGS_FOLLOW, /* The source's choices replace them, but limits only rise, as those of a standby must. */
    ADMIN_SETTINGS_MIRROR, /* The limits are the source's too. */
};

/* Gets the settings that the map would have after a copy. */
void admin_settings_plan(const struct admin_saved_settings *source, const struct cluster_map *map,
                         enum admin_settings_way way, struct admin_saved_settings *ret_planned);
/* Sends nothing if the view's map has these settings already. It prints nothing. False: error says what is wrong,
 * and some settings may be copied. */
bool admin_settings_copy(const struct admin_saved_settings *source, struct admin_view *view,
                         enum admin_settings_way way, struct admin_error *error) TORC_MUST_CHECK;

/* Returns the length up to which strings may grow under these settings. */
uint32_t admin_settings_string_size_max(const struct admin_saved_settings *settings);

#endif /* TORC_ADMIN_DATA_BACKUP_SETTINGS_COPY_H */
