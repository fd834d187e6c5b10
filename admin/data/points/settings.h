/*
 * admin/data/points/settings -- the limits and stored settings of a cluster, as a point or a backup saves them. Pure.
 *
 * A point has the limits in its head, and the settings in its notes, behind the recorder's own facts. Versions
 * before 0.20 ignore that part of the notes.
 */
#ifndef TORC_ADMIN_DATA_POINTS_SETTINGS_H
#define TORC_ADMIN_DATA_POINTS_SETTINGS_H

#include "admin/data/points/state.h"
#include "ring/cluster/map.h"

enum { ADMIN_HISTORY_SETTINGS_AT = 24 }; /* Where the settings begin in a point's notes. */

struct admin_saved_list {
    uint32_t count;
    struct cluster_stored_setting settings[CLUSTER_CONFIG_SETTINGS_MAX];
};

struct admin_saved_settings {  /* All zero: nothing was saved. */
    struct wire_limits limits; /* All zero: unknown. */
    uint32_t string_size_max;  /* 0: unknown. In a backup it may also be the default. */
    bool has_stored;           /* False: the fields below are unknown. */
    uint32_t keyspace_events;
    struct admin_saved_list lists[CLUSTER_PROGRAMS];
    struct wire_indexes indexes;
    uint64_t quotas[BASE_DATABASES_MAX]; /* In bytes. 0: the database has none. */
};

/* False: the list is full, or no cluster could store such a name or value. */
bool admin_saved_list_add(struct admin_saved_list *list, const char *name, const char *value);
/* Returns NULL if the list lacks the setting. */
const char *admin_saved_list_get(const struct admin_saved_list *list, const char *name);

void admin_saved_settings_of_map(const struct cluster_map *map,
                                 struct admin_saved_settings *ret_saved);
/* Notes that do not decode count as notes without settings, since the point's keys are good all the same. */
void admin_saved_settings_of_point(const struct admin_history_state *state,
                                   struct admin_saved_settings *ret_saved);
/* Appends the map's settings to notes that have the recorder's own facts. */
void admin_history_settings_write(const struct cluster_map *map, struct base_builder *notes);
/* Returns the part of the notes behind the settings, which versions before 0.20.2 ignore. It may be empty. */
struct base_bytes admin_history_settings_skip(struct base_bytes notes);

enum { ADMIN_HISTORY_CAUSE_SIZE = 400 };

/* Behind the settings come a u32 count of closed shards and a u32 for each, which the caller appends. This appends the
 * rest: the indexes of names, why a long time before this point has none (or ""), the longest string, and any quotas
 * after their count. The notes of older recorders may end before any of these. */
void admin_history_notes_end(const struct cluster_map *map, const char *cause,
                             struct base_builder *notes);
/* Copies the cause, with `?` for bytes that are not printable. "": the point has none. */
void admin_history_cause_read(const struct admin_history_state *state,
                              char cause[ADMIN_HISTORY_CAUSE_SIZE]);

#endif /* TORC_ADMIN_DATA_POINTS_SETTINGS_H */
