/*
 * admin/client/level -- the one check of a cluster's feature level.
 *
 * admin_target_map and admin_view_open refuse a cluster below TORC_LEVEL_SERVED, so the commands behind them rely on
 * that level.
 */
#ifndef TORC_ADMIN_CLIENT_LEVEL_H
#define TORC_ADMIN_CLIENT_LEVEL_H

#include "admin/cli/command.h"
#include "lib/base/version.h"
#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/map.h"

/* The advice for an old cluster. */
#define ADMIN_LEVEL_ADVICE(upgrade)                                                                \
    "If all nodes run this version, " upgrade                                                      \
    " raises the level. Otherwise do not restart them one by one: stop all routers, services and " \
    "nodes, start the new programs, and then run that command. To avoid this stop, first raise "   \
    "the level with torc 0.%d (docs/run/upgrading.md#clusters-older-than-023)"
#define ADMIN_LEVEL_HELP                                                                           \
    admin_text(ADMIN_LEVEL_ADVICE("%s"), ADMIN_COMMAND("upgrade"), TORC_LEVEL_SERVED).text

/* Whether the map is below TORC_LEVEL_SERVED. NULL is not. */
bool admin_level_is_old(const struct cluster_map *map);

/* Returns 0, or 1 after it has printed that the map is old, and what to do. `map` may be NULL. */
int admin_level_check(const struct cluster_map *map);

/* Lets every map pass that check from now on. It is for the commands that get an old cluster raised. */
void admin_level_accept_old(void);

#endif /* TORC_ADMIN_CLIENT_LEVEL_H */
