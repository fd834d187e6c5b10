/* Changes the settings in the map, and waits for the shards. */
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/call.h"
#include "admin/configure/settings/commands.h"

enum { LOOK_INTERVAL_MS = 20, LOOK_INTERVAL_MAX_MS = 500, PATIENCE_MS = 30000 };

/* Whether a replica has applied the map's settings. Then their entry is decided, and every later
 * request comes behind it. */
static bool has_settings(const struct admin_view *view, const struct cluster_map_group *group)
{
    const struct cluster_map_replica *leader = admin_view_leader(view, group);
    return leader != NULL &&
           admin_view_replica(view, leader)->settings_version >= view->map.settings.version;
}

/* Returns a group that keeps the settings from being in force, or NULL. */
static const struct cluster_map_group *group_behind(const struct admin_view *view)
{
    /* Without the leader of the placement group, the view may lack the changed map. */
    if (admin_view_leader(view, &view->map.groups[0]) == NULL)
        return &view->map.groups[0];
    for (uint32_t i = 1; i < view->map.group_count; i++) {
        if (!has_settings(view, &view->map.groups[i]))
            return &view->map.groups[i];
    }
    return NULL;
}

bool admin_settings_try(struct admin_view *view, Torc__Wire__Place *place,
                        char ret_text[ADMIN_PLACE_TEXT_SIZE])
{
    admin_view_refresh_patiently(view);
    if (view->status.map == NULL) {
        admin_store(ret_text, ADMIN_PLACE_TEXT_SIZE, ADMIN_NO_MORE_ANSWERS);
        return false;
    }
    place->id = 1;
    const struct cluster_map_replica *leader = admin_view_leader(view, &view->map.groups[0]);
    if (admin_place_at(leader != NULL ? leader->node : 0, view->status.map, place, ret_text) !=
        TORC_OK)
        return false;
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, LOOK_INTERVAL_MS);
    wait.pause_max_ms = LOOK_INTERVAL_MAX_MS;
    for (;;) {
        admin_view_refresh(view);
        const struct cluster_map_group *group = group_behind(view);
        if (group == NULL)
            return true;
        if (!admin_wait_next(&wait)) {
            admin_store(ret_text, ADMIN_PLACE_TEXT_SIZE,
                        "the map has the change, but shard %u has not confirmed it. The shard "
                        "takes the change as soon as it has a leader; `torc-admin status` says "
                        "what is wrong",
                        group->id);
            return false;
        }
    }
}

int admin_settings_change(struct admin_view *view, Torc__Wire__Place *place)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    return admin_settings_try(view, place, text) ? 0 : admin_fail("%s", text);
}
