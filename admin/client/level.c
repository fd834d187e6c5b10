#include "admin/client/level.h"

#include "admin/cli/report.h"

static bool accepts_old;

bool admin_level_is_old(const struct cluster_map *map)
{
    return map != NULL && map->feature_level < TORC_LEVEL_SERVED;
}

int admin_level_check(const struct cluster_map *map)
{
    if (accepts_old || !admin_level_is_old(map))
        return 0;
    return admin_fail("the cluster has feature level %u, and this version needs level %d. %s",
                      map->feature_level, TORC_LEVEL_SERVED, ADMIN_LEVEL_HELP);
}

void admin_level_accept_old(void)
{
    accepts_old = true;
}
