#include "admin/data/backup/settings_copy.h"

#include <string.h>

#include "admin/cli/limit_options.h"
#include "admin/configure/config/catalog.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/version.h"

/* ---- The plan ---- */

uint32_t admin_settings_string_size_max(const struct admin_saved_settings *settings)
{
    return wire_string_size_max(&settings->limits, settings->string_size_max, TORC_LEVEL_SERVED);
}

static uint32_t limit_plan(uint32_t source, uint32_t own, enum admin_settings_way way)
{
    return source > own || (source != 0 && way == ADMIN_SETTINGS_MIRROR) ? source : own;
}

static void limits_plan(const struct admin_saved_settings *source, enum admin_settings_way way,
                        struct admin_saved_settings *own)
{
    struct wire_limits *limits = &own->limits;
    limits->key_size_max = limit_plan(source->limits.key_size_max, limits->key_size_max, way);
    limits->value_size_max = limit_plan(source->limits.value_size_max, limits->value_size_max, way);
    limits->request_size_max =
        limit_plan(source->limits.request_size_max, limits->request_size_max, way);
    /* A default that gives the right length stays, since it follows later changes of value_size_max. */
    uint32_t string = admin_settings_string_size_max(own);
    if (source->string_size_max != 0 &&
        limit_plan(admin_settings_string_size_max(source), string, way) != string)
        own->string_size_max = source->string_size_max;
}

static bool travels(const char *name)
{
    return admin_config_item(CLUSTER_FOR_NODES, name) == NULL;
}

static void list_plan(const struct admin_saved_list *source, bool replaces,
                      struct admin_saved_list *own)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < own->count; i++) {
        if (!replaces || !travels(own->settings[i].name))
            own->settings[count++] = own->settings[i];
    }
    own->count = count;
    for (uint32_t i = 0; i < source->count; i++) {
        const struct cluster_stored_setting *setting = &source->settings[i];
        if (travels(setting->name) && admin_saved_list_get(own, setting->name) == NULL)
            (void)admin_saved_list_add(own, setting->name, setting->value);
    }
}

void admin_settings_plan(const struct admin_saved_settings *source, const struct cluster_map *map,
                         enum admin_settings_way way, struct admin_saved_settings *ret_planned)
{
    struct wire_indexes *indexes = &ret_planned->indexes;
    bool replaces = way != ADMIN_SETTINGS_ADD;
    admin_saved_settings_of_map(map, ret_planned);
    bool has_chosen_limits = map->settings.string_size_max != 0 ||
                             memcmp(&map->limits, &admin_limits_preset, sizeof(map->limits)) != 0;
    if (way != ADMIN_SETTINGS_KEEP && (replaces || !has_chosen_limits))
        limits_plan(source, way, ret_planned);
    if (way == ADMIN_SETTINGS_KEEP || !source->has_stored)
        return;
    list_plan(&source->lists[CLUSTER_FOR_ROUTERS], replaces,
              &ret_planned->lists[CLUSTER_FOR_ROUTERS]);
    if (replaces || map->keyspace_events == 0)
        ret_planned->keyspace_events = source->keyspace_events;
    for (size_t i = 0; i < BASE_DATABASES_MAX && map->feature_level >= CLUSTER_LEVEL_SAFE; i++) {
        if (replaces || ret_planned->quotas[i] == 0)
            ret_planned->quotas[i] = source->quotas[i];
    }
    if (replaces)
        indexes->count = 0;
    for (uint32_t i = 0; i < source->indexes.count && indexes->count < WIRE_INDEXES_MAX; i++) {
        if (wire_indexes_find(indexes, &source->indexes.list[i]) == indexes->count)
            indexes->list[indexes->count++] = source->indexes.list[i];
    }
}

/* ---- The changes of the map ---- */

static bool store(struct admin_view *view, struct admin_change change, struct admin_error *error)
{
    const struct admin_outcome outcome = admin_settings_send(view, change);
    return outcome.status == TORC_OK || ADMIN_FAIL_LIKE(error, &outcome.why);
}

/* Stores the routers' settings that `others` lacks or has with another value, or unsets those that it lacks. */
static bool list_store(struct admin_saved_list *list, const struct admin_saved_list *others,
                       bool unsets, struct admin_view *view, struct admin_error *error)
{
    struct admin_config_edit edits[CLUSTER_CONFIG_SETTINGS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < list->count; i++) {
        const char *other = admin_saved_list_get(others, list->settings[i].name);
        if (other == NULL || (!unsets && strcmp(other, list->settings[i].value) != 0))
            edits[count++] =
                (struct admin_config_edit){CLUSTER_FOR_ROUTERS, list->settings[i], unsets};
    }
    return count == 0 ||
           store(view, admin_change_config(edits, count, view->map.config.version), error);
}

/* Adds or removes the indexes that `others` lacks. */
static bool indexes_store(const struct wire_indexes *indexes, const struct wire_indexes *others,
                          bool removes, struct admin_view *view, struct admin_error *error)
{
    for (uint32_t i = 0; i < indexes->count; i++) {
        if (wire_indexes_find(others, &indexes->list[i]) == others->count &&
            !store(view, admin_change_index(&indexes->list[i], removes), error))
            return false;
    }
    return true;
}

/* Removals come first, since a list may be full. */
bool admin_settings_copy(const struct admin_saved_settings *source, struct admin_view *view,
                         enum admin_settings_way way, struct admin_error *error)
{
    static struct admin_saved_settings own, planned;
    struct admin_saved_list *before = &own.lists[CLUSTER_FOR_ROUTERS];
    struct admin_saved_list *after = &planned.lists[CLUSTER_FOR_ROUTERS];
    admin_saved_settings_of_map(&view->map, &own);
    admin_settings_plan(source, &view->map, way, &planned);
    for (size_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (planned.quotas[i] != own.quotas[i] &&
            !store(view, admin_change_quota((uint8_t)i, planned.quotas[i]), error))
            return false;
    }
    bool has_limits = memcmp(&planned.limits, &own.limits, sizeof(own.limits)) == 0 &&
                      planned.string_size_max == view->map.settings.string_size_max;
    return (has_limits ||
            store(view, admin_change_limits(&planned.limits, planned.string_size_max), error)) &&
           (planned.keyspace_events == view->map.keyspace_events ||
            store(view, admin_change_keyspace_events(planned.keyspace_events), error)) &&
           list_store(before, after, true /* unsets */, view, error) &&
           list_store(after, before, false /* unsets */, view, error) &&
           indexes_store(&own.indexes, &planned.indexes, true /* removes */, view, error) &&
           indexes_store(&planned.indexes, &own.indexes, false /* removes */, view, error);
}
