/*
 * ring/cluster/settings -- the changes of the cluster map that every shard copies into its log: the
 * limits of sizes, the loading mark, the history, and the indexes of names. They are changes of ring/cluster/change.h, which has the
 * statuses, and need CLUSTER_LEVEL_GUARDS.
 */
#ifndef TORC_RING_CLUSTER_SETTINGS_H
#define TORC_RING_CLUSTER_SETTINGS_H

#include "lib/base/status.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"
#include "lib/wire/troubles.h"

/* The ranges in which an operator may set the limits. */
enum {
    CLUSTER_KEY_LIMIT_MIN = 64,
    CLUSTER_KEY_LIMIT_MAX = 32 << 10, /* An entry that removes expired keys has 64 KiB. */
    CLUSTER_VALUE_LIMIT_MIN = 1 << 10,
    CLUSTER_VALUE_LIMIT_MAX = 14 << 20,
    /* A request has this much room beside the largest value. SWAPDB needs it too. */
    CLUSTER_REQUEST_ROOM = 1 << 20,
    /* An entry has 16 MiB, and a transaction's entry has more in it than the request. */
    CLUSTER_REQUEST_LIMIT_MAX = CLUSTER_VALUE_LIMIT_MAX + CLUSTER_REQUEST_ROOM,
    CLUSTER_JOURNAL_LIMIT_MIN = 4 << 10,
};

/* Returns NULL if an operator may set these limits. Else says which are possible (static memory). */
const char *cluster_limits_flaw(const struct wire_limits *limits);

/* Whether no limit is below the same one of `others`. */
bool cluster_limits_cover(const struct wire_limits *limits, const struct wire_limits *others);

/* The source in a standby's loading mark. It must not depend on the history, since a switch sets the mark before the
 * next history exists. */
#define CLUSTER_STANDBY_SOURCE "standby"

/* Paused or not. */
static inline bool cluster_map_is_standby(const struct cluster_map *map)
{
    return map->settings.mark == WIRE_MARK_STANDBY || map->settings.mark == WIRE_MARK_PAUSED;
}

/* Whether the recorder has closed the cluster, because its standby was promoted. That ends when a loader takes it. */
bool cluster_map_is_superseded(const struct cluster_map *map);

/* Says why the map's loading mark is in the way, and what helps. */
enum wire_trouble cluster_loading_trouble(const struct cluster_map *map);

enum torc_status cluster_settings_set_limits(struct cluster_map *map,
                                             const Torc__Wire__Limits *change,
                                             struct wire_sentence *ret_why) TORC_MUST_CHECK;
enum torc_status cluster_settings_set_loading(struct cluster_map *map,
                                              const Torc__Wire__SetLoading *change,
                                              struct wire_sentence *ret_why) TORC_MUST_CHECK;
/* Needs CLUSTER_LEVEL_HISTORY. */
enum torc_status cluster_settings_set_history(struct cluster_map *map,
                                              const Torc__Wire__SetHistory *change,
                                              struct wire_sentence *ret_why) TORC_MUST_CHECK;
/* Needs CLUSTER_LEVEL_COSTS. */
enum torc_status cluster_settings_set_index(struct cluster_map *map,
                                            const Torc__Wire__SetIndex *change,
                                            struct wire_sentence *ret_why) TORC_MUST_CHECK;

#endif /* TORC_RING_CLUSTER_SETTINGS_H */
