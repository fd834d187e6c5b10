/* Changes the settings in the map, and waits for the shards. */
#include "admin/cli/error.h"
#include "admin/cli/wait.h"
#include "admin/configure/settings/commands.h"

enum { LOOK_INTERVAL_MS = 20, LOOK_INTERVAL_MAX_MS = 500, PATIENCE_MS = 30000 };

/* Whether a replica has applied the map's settings. Then their entry is decided, and every later
 * request comes behind it. */
static bool has_settings(const struct admin_view *view, const struct cluster_map_group *group)
{
    const struct admin_replica_report *leader = admin_view_shard(view, group->id).leader;
    return leader != NULL && leader->settings_version >= view->map.settings.version;
}

/* Returns a group that keeps the settings from being in force, or NULL. */
static const struct cluster_map_group *group_behind(const struct admin_view *view)
{
    /* Without the leader of the placement group, the view may lack the changed map. */
    if (!admin_view_is_led(view, CLUSTER_PLACEMENT_GROUP))
        return &view->map.groups[0];
    for (uint32_t i = 1; i < view->map.group_count; i++) {
        if (!has_settings(view, &view->map.groups[i]))
            return &view->map.groups[i];
    }
    return NULL;
}

struct admin_outcome admin_settings_send(struct admin_view *view, struct admin_change change)
{
    if (!view->is_hurried || view->status.map == NULL) /* Else the last step has just looked. */
        admin_view_refresh_patiently(view);
    change.leader = admin_view_shard(view, CLUSTER_PLACEMENT_GROUP).leader_node;
    struct admin_outcome outcome = admin_change_send(view->status.map, change);
    if (outcome.status != TORC_OK)
        return outcome;
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, LOOK_INTERVAL_MS);
    wait.pause_max_ms = LOOK_INTERVAL_MAX_MS;
    for (;;) {
        admin_view_refresh(view);
        const struct cluster_map_group *group = group_behind(view);
        if (group == NULL)
            return outcome;
        if (!admin_wait_next(&wait)) {
            outcome.status = TORC_TIMEOUT;
            ADMIN_TROUBLE_INTO(&outcome.why, UNCONFIRMED, group->id);
            return outcome;
        }
    }
}
