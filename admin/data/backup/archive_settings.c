#include "admin/data/backup/archive_settings.h"

#include <inttypes.h>
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/text.h"
#include "admin/client/indexes.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"

/* The checksum also covers fields that a later version adds. */
static json_t *checksum_of(const json_t *settings)
{
    char *text = json_dumps(settings, JSON_COMPACT | JSON_SORT_KEYS);
    TORC_ASSERT(text != NULL);
    json_t *checksum = json_sprintf("%016" PRIx64, base_hash(base_bytes_text(text)));
    free(text);
    return checksum;
}

static json_t *list_json(const struct admin_saved_list *list)
{
    json_t *json = json_object();
    for (uint32_t i = 0; i < list->count; i++)
        ADMIN_JSON_SET(json, list->settings[i].name, list->settings[i].value);
    return json;
}

static json_t *indexes_json(const struct wire_indexes *indexes)
{
    json_t *json = json_array();
    for (uint32_t i = 0; i < indexes->count; i++)
        json_array_append_new(json, admin_index_json(&indexes->list[i]));
    return json;
}

void admin_archive_settings_write(const struct admin_saved_settings *saved, json_t *manifest)
{
    const struct wire_limits *limits = &saved->limits;
    if (limits->key_size_max == 0)
        return;
    json_t *settings = ADMIN_JSON(
        "limits", ADMIN_JSON("key_size_max", limits->key_size_max, "value_size_max",
                             limits->value_size_max, "request_size_max", limits->request_size_max));
    if (saved->string_size_max != 0)
        ADMIN_JSON_SET(json_object_get(settings, "limits"), "string_size_max",
                       saved->string_size_max);
    if (saved->has_stored) {
        ADMIN_JSON_SET(settings, "nodes", list_json(&saved->lists[CLUSTER_FOR_NODES]), "routers",
                       list_json(&saved->lists[CLUSTER_FOR_ROUTERS]), "keyspace_events",
                       saved->keyspace_events);
    }
    if (saved->indexes.count > 0)
        ADMIN_JSON_SET(settings, "indexes", indexes_json(&saved->indexes));
    for (uint32_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (saved->quotas[i] != 0)
            ADMIN_JSON_SET(settings, admin_text("quota_%u", i).text, saved->quotas[i]);
    }
    ADMIN_JSON_SET(manifest, "settings", settings, "settings_checksum", checksum_of(settings));
}

static bool list_read(json_t *json, struct admin_saved_list *list)
{
    for (void *at = json_object_iter(json); at != NULL; at = json_object_iter_next(json, at)) {
        const char *value = json_string_value(json_object_iter_value(at));
        if (value == NULL || !admin_saved_list_add(list, json_object_iter_key(at), value))
            return false;
    }
    return true;
}

static bool indexes_read(const json_t *json, struct wire_indexes *indexes)
{
    for (; indexes->count < json_array_size(json); indexes->count++) {
        if (indexes->count == WIRE_INDEXES_MAX ||
            !admin_index_json_read(json_array_get(json, indexes->count),
                                   &indexes->list[indexes->count]))
            return false;
    }
    return true;
}

static uint32_t number_read(const json_t *object, const char *name)
{
    return (uint32_t)admin_json_get_number(object, name);
}

bool admin_archive_settings_read(const json_t *manifest, struct admin_saved_settings *saved)
{
    const json_t *settings = json_object_get(manifest, "settings");
    const json_t *stored_checksum = json_object_get(manifest, "settings_checksum");
    const json_t *limits = json_object_get(settings, "limits");
    *saved = (struct admin_saved_settings){
        .limits = {.key_size_max = number_read(limits, "key_size_max"),
                   .value_size_max = number_read(limits, "value_size_max"),
                   .request_size_max = number_read(limits, "request_size_max")},
        .string_size_max = number_read(limits, "string_size_max"),
        .has_stored = json_object_get(settings, "nodes") != NULL,
        .keyspace_events = number_read(settings, "keyspace_events")};
    if (!json_is_object(settings))
        return settings == NULL && stored_checksum == NULL;
    for (uint32_t i = 0; i < BASE_DATABASES_MAX; i++)
        saved->quotas[i] =
            (uint64_t)admin_json_get_number(settings, admin_text("quota_%u", i).text);
    json_t *checksum = checksum_of(settings);
    bool is_whole = json_equal(checksum, stored_checksum);
    json_decref(checksum);
    return is_whole && indexes_read(json_object_get(settings, "indexes"), &saved->indexes) &&
           list_read(json_object_get(settings, "nodes"), &saved->lists[CLUSTER_FOR_NODES]) &&
           list_read(json_object_get(settings, "routers"), &saved->lists[CLUSTER_FOR_ROUTERS]);
}
