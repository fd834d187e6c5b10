/*
 * admin/inspect/status/history -- shows and judges the history of a cluster, and a cluster that is a standby or follows a
 * Redis. The map says whether there is one. The tool of each reports its progress to all nodes, and the newest
 * report counts.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_HISTORY_H
#define TORC_ADMIN_INSPECT_STATUS_HISTORY_H

#include <jansson.h>

#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"
#include "admin/inspect/status/screen.h"
#include "ring/cluster/map.h"

/* For --help. */
#define ADMIN_HISTORY_JSON_HELP                                                                    \
    "  history     null if no history is on. Else archive, oldest_ms (Unix time of the oldest\n"   \
    "              complete point), journal_bytes (of the fullest replica), journal_size_max,\n"   \
    "              verified_age_ms (since all of the archive was read back), damaged_objects,\n"   \
    "              keep_ms (the archive's retention; -1: for ever)\n"                              \
    "  standby     null if the cluster is no standby. Else paused, promotion_obstacle,\n"          \
    "              promotable (null: not known)\n"                                                 \
    "    Both also have what the recorder or the standby's loader has last reported, or null:\n"   \
    "    point, point_ms     the newest complete point, or the standby's; and its Unix time\n"     \
    "    lag_ms              the age of that point\n"                                              \
    "    report_age_ms, interval_ms, vnodes_missing (they need an image), phase, trouble\n"        \
    "  import      null if the cluster follows no Redis. Else source, phase, lag_bytes, lag_ms,\n" \
    "              catches_up, report_age_ms, trouble\n"

/* `map` may be NULL. A paused standby is a standby too. */
bool admin_map_has_history(const struct cluster_map *map);
bool admin_map_is_standby(const struct cluster_map *map);
bool admin_map_follows_redis(const struct cluster_map *map);
/* The Unix time of the newest complete point that the recorder has reported. 0: there is none. */
uint64_t admin_history_point_ms(const struct admin_status *status);

/* Prints a line each about the history, the standby and the import, if the cluster has them. */
void admin_history_show(const struct admin_status *status, uint64_t unix_ms,
                        struct admin_screen *screen);
/* Sets the fields "history", "standby" and "import" of `json`. */
void admin_history_json_add(json_t *json, const struct admin_status *status, uint64_t unix_ms);
void admin_history_judge(const struct admin_status *status, uint64_t unix_ms,
                         struct admin_health *health);

#endif /* TORC_ADMIN_INSPECT_STATUS_HISTORY_H */
