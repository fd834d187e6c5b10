#include "ring/cluster/settings.h"

#include <string.h>

#include "lib/wire/superseded.h"
#include "ring/cluster/codec.h"

const char *cluster_limits_flaw(const struct wire_limits *limits)
{
    if (limits->key_size_max < CLUSTER_KEY_LIMIT_MIN ||
        limits->key_size_max > CLUSTER_KEY_LIMIT_MAX)
        return "key_size_max must be from 64 bytes to 32 KiB";
    if (limits->value_size_max < CLUSTER_VALUE_LIMIT_MIN ||
        limits->value_size_max > CLUSTER_VALUE_LIMIT_MAX)
        return "value_size_max must be from 1 KiB to 14 MiB";
    if (limits->request_size_max < limits->value_size_max + CLUSTER_REQUEST_ROOM ||
        limits->request_size_max > CLUSTER_REQUEST_LIMIT_MAX)
        return "request_size_max must be at least 1 MiB more than value_size_max, and at most "
               "15 MiB";
    return NULL;
}

bool cluster_limits_cover(const struct wire_limits *limits, const struct wire_limits *others)
{
    return limits->key_size_max >= others->key_size_max &&
           limits->value_size_max >= others->value_size_max &&
           limits->request_size_max >= others->request_size_max;
}

bool cluster_map_is_superseded(const struct cluster_map *map)
{
    return map->feature_level >= CLUSTER_LEVEL_SAFE &&
           strcmp(map->settings.loading, WIRE_SUPERSEDED_SOURCE) == 0;
}

enum wire_trouble cluster_loading_trouble(const struct cluster_map *map)
{
    if (cluster_map_is_superseded(map))
        return WIRE_TROUBLE_SUPERSEDED;
    return cluster_map_is_standby(map) ? WIRE_TROUBLE_STANDBY : WIRE_TROUBLE_LOADING;
}

/* Call it before the map gets other settings. */
static void begin_change(struct cluster_map *map)
{
    map->settings.first_limits = *cluster_map_first_limits(map);
    map->settings.version++;
    map->version++;
}

enum torc_status cluster_settings_set_limits(struct cluster_map *map,
                                             const Torc__Wire__Limits *change,
                                             struct wire_sentence *ret_why)
{
    const struct wire_limits limits = cluster_limits_read(change);
    const char *flaw = change->string_size_max > WIRE_STRING_SIZE_MAX
                           ? "string_size_max must be at most 512 MiB"
                           : cluster_limits_flaw(&limits);
    if (flaw != NULL)
        return WIRE_REFUSE(ret_why, TORC_INVALID, flaw);
    if (change->string_size_max != 0 && map->feature_level < CLUSTER_LEVEL_COSTS)
        return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    uint32_t chosen =
        change->string_size_max != 0 ? change->string_size_max : map->settings.string_size_max;
    if (memcmp(&limits, &map->limits, sizeof(limits)) == 0 &&
        chosen == map->settings.string_size_max)
        return TORC_OK;
    /* A loader has checked its data against the limits. A cluster that follows a source must keep up with that. */
    bool follows = cluster_map_is_standby(map) || map->settings.mark == WIRE_MARK_FOLLOWS;
    bool rises = cluster_limits_cover(&limits, &map->limits) &&
                 wire_string_size_max(&limits, chosen, map->feature_level) >=
                     cluster_map_string_size_max(map);
    if (cluster_map_is_loading(map) && !follows)
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, WIRE_TROUBLE_LOADING);
    if (cluster_map_is_loading(map) && !rises)
        return WIRE_REFUSE(ret_why, TORC_CONDITION,
                           cluster_map_is_standby(map)
                               ? "the limits of a standby may only rise"
                               : "the limits may only rise while the cluster follows a Redis");
    begin_change(map);
    map->limits = limits;
    map->settings.string_size_max = chosen;
    return TORC_OK;
}

/* Only the source of the mark can end it, and a change that was made for older settings is refused.
 * So neither a second tool nor a late copy of a message opens or closes the cluster. */
enum torc_status cluster_settings_set_loading(struct cluster_map *map,
                                              const Torc__Wire__SetLoading *change,
                                              struct wire_sentence *ret_why)
{
    if (!cluster_source_fits(change->source) || change->source[0] == '\0')
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "the source of a load has 1 to 127 printable ASCII characters");
    if ((change->mark != 0 || change->renews) &&
        (map->feature_level < CLUSTER_LEVEL_HISTORY || change->mark >= WIRE_MARK_COUNT))
        return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    bool is_loading = cluster_map_is_loading(map);
    bool takes_over =
        cluster_map_is_superseded(map) && strcmp(change->source, CLUSTER_STANDBY_SOURCE) == 0;
    if (is_loading && !takes_over && strcmp(map->settings.loading, change->source) != 0)
        return WIRE_REFUSE_FOR(ret_why, TORC_EXISTS, WIRE_TROUBLE_OTHER_SOURCE);
    /* The `loading end` of version 0.18.0 takes a standby for an unfinished restore. It would open the standby between
     * two points, with parts of transactions and of collections. */
    if (cluster_map_is_standby(map) && change->mark == WIRE_MARK_RESTORE)
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, WIRE_TROUBLE_STANDBY_STAYS_CLOSED);
    if (change->begins ? is_loading && change->mark == map->settings.mark && !change->renews
                       : !is_loading)
        return TORC_OK;
    if (change->settings_version != map->settings.version)
        return WIRE_REFUSE_FOR(ret_why, TORC_STALE, WIRE_TROUBLE_SETTINGS_CHANGED);
    begin_change(map);
    memset(map->settings.loading, 0, sizeof(map->settings.loading));
    map->settings.mark = change->begins ? (enum wire_mark)change->mark : WIRE_MARK_RESTORE;
    if (change->begins)
        memcpy(map->settings.loading, change->source, strlen(change->source));
    return TORC_OK;
}

/* A cluster has one history, because a recorder trims the journals that another one would need. */
enum torc_status cluster_settings_set_history(struct cluster_map *map,
                                              const Torc__Wire__SetHistory *change,
                                              struct wire_sentence *ret_why)
{
    struct cluster_map_settings *settings = &map->settings;
    if (change->id == 0 ||
        (!change->ends && (change->journal_size_max < CLUSTER_JOURNAL_LIMIT_MIN ||
                           !cluster_source_fits(change->archive) || change->archive[0] == '\0')))
        return WIRE_REFUSE(
            ret_why, TORC_INVALID,
            "a history needs an id, journals of at least 4 KiB, and the name of its archive "
            "in 1 to 127 printable ASCII characters");
    if (settings->history.id != 0 && settings->history.id != change->id)
        return WIRE_REFUSE_FOR(ret_why, TORC_EXISTS, WIRE_TROUBLE_OTHER_HISTORY);
    if (change->ends ? settings->history.id == 0
                     : settings->history.journal_size_max == change->journal_size_max &&
                           strcmp(settings->archive, change->archive) == 0)
        return TORC_OK;
    if (change->settings_version != settings->version)
        return WIRE_REFUSE_FOR(ret_why, TORC_STALE, WIRE_TROUBLE_SETTINGS_CHANGED);
    begin_change(map);
    memset(settings->archive, 0, sizeof(settings->archive));
    settings->history = (struct wire_history){0};
    if (!change->ends) {
        settings->history = (struct wire_history){change->id, change->journal_size_max};
        memcpy(settings->archive, change->archive, strlen(change->archive));
    }
    return TORC_OK;
}

/* This leaves the version of the settings alone. The loaders of a standby and of an import go by that version, and no
 * index concerns them. */
enum torc_status cluster_settings_set_index(struct cluster_map *map,
                                            const Torc__Wire__SetIndex *change,
                                            struct wire_sentence *ret_why)
{
    struct wire_indexes given, *indexes = &map->indexes;
    if (!wire_indexes_read(base_bytes_of(change->index.data, change->index.len), &given) ||
        given.count != 1)
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "an index has a prefix of at most 128 bytes, and one database or all");
    uint32_t at = wire_indexes_find(indexes, &given.list[0]);
    if (change->removes ? at == indexes->count : at < indexes->count)
        return TORC_OK;
    if (at == WIRE_INDEXES_MAX)
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, WIRE_TROUBLE_TOO_MANY_INDEXES);
    if (change->removes)
        memmove(&indexes->list[at], &indexes->list[at + 1],
                (--indexes->count - at) * sizeof(indexes->list[0]));
    else
        indexes->list[indexes->count++] = given.list[0];
    map->indexes_version = ++map->version;
    return TORC_OK;
}
