#include "admin/data/points/settings.h"

#include <string.h>

#include "admin/data/points/numbers.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

bool admin_saved_list_add(struct admin_saved_list *list, const char *name, const char *value)
{
    if (list->count == CLUSTER_CONFIG_SETTINGS_MAX || !cluster_config_fits(name, value))
        return false;
    struct cluster_stored_setting *setting = &list->settings[list->count++];
    memcpy(setting->name, name, strlen(name) + 1);
    memcpy(setting->value, value, strlen(value) + 1);
    return true;
}

const char *admin_saved_list_get(const struct admin_saved_list *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (strcmp(list->settings[i].name, name) == 0)
            return list->settings[i].value;
    }
    return NULL;
}

void admin_saved_settings_of_map(const struct cluster_map *map,
                                 struct admin_saved_settings *ret_saved)
{
    *ret_saved = (struct admin_saved_settings){.limits = map->limits,
                                               .string_size_max = map->settings.string_size_max,
                                               .has_stored = true,
                                               .keyspace_events = map->keyspace_events,
                                               .indexes = map->indexes};
    memcpy(ret_saved->quotas, map->quotas.bytes, sizeof(ret_saved->quotas));
    for (size_t program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct cluster_stored_list *list = &map->config.lists[program];
        TORC_ASSERT(list->count <= CLUSTER_CONFIG_SETTINGS_MAX);
        ret_saved->lists[program].count = list->count;
        for (uint32_t i = 0; i < list->count; i++)
            ret_saved->lists[program].settings[i] = list->settings[i];
    }
}

static void text_put(struct base_builder *out, const char *text)
{
    admin_history_number_put(out, strlen(text));
    base_builder_text(out, text);
}

void admin_history_settings_write(const struct cluster_map *map, struct base_builder *notes)
{
    TORC_ASSERT(notes->size == ADMIN_HISTORY_SETTINGS_AT);
    admin_history_number_put(notes, map->keyspace_events);
    for (size_t program = 0; program < CLUSTER_PROGRAMS; program++) {
        const struct cluster_stored_list *list = &map->config.lists[program];
        admin_history_number_put(notes, list->count);
        for (uint32_t i = 0; i < list->count; i++) {
            text_put(notes, list->settings[i].name);
            text_put(notes, list->settings[i].value);
        }
    }
}

/* `text` is all zero. */
static bool text_get(struct admin_history_input *input, char *text, size_t text_size)
{
    struct base_bytes bytes = admin_history_bytes_get(input, admin_history_number_get(input));
    if (input->has_failed || bytes.size >= text_size)
        return false;
    if (bytes.size > 0)
        memcpy(text, bytes.data, bytes.size);
    return true;
}

static bool list_get(struct admin_history_input *input, struct admin_saved_list *list)
{
    for (uint64_t left = admin_history_number_get(input); left > 0; left--) {
        struct cluster_stored_setting setting = {.name = ""};
        if (!text_get(input, setting.name, sizeof(setting.name)) ||
            !text_get(input, setting.value, sizeof(setting.value)) ||
            !admin_saved_list_add(list, setting.name, setting.value))
            return false;
    }
    return !input->has_failed;
}

/* Reads what follows the stored settings, as far as the notes go. */
static bool end_get(struct admin_history_input *input, struct admin_saved_settings *saved,
                    char cause[ADMIN_HISTORY_CAUSE_SIZE])
{
    if (!admin_history_input_has_more(input))
        return true;
    struct base_bytes count = admin_history_bytes_get(input, sizeof(uint32_t));
    if (count.size > 0)
        (void)admin_history_bytes_get(input,
                                      sizeof(uint32_t) * (uint64_t)base_get_le32(count.data));
    if (!admin_history_input_has_more(input))
        return true;
    struct base_bytes bytes = admin_history_bytes_get(input, admin_history_number_get(input));
    if (input->has_failed || !wire_indexes_read(bytes, &saved->indexes))
        return false;
    if (admin_history_input_has_more(input) && text_get(input, cause, ADMIN_HISTORY_CAUSE_SIZE) &&
        admin_history_input_has_more(input)) {
        uint64_t size = admin_history_number_get(input);
        saved->string_size_max =
            size <= WIRE_STRING_SIZE_MAX && !input->has_failed ? (uint32_t)size : 0;
        size = base_earlier(admin_history_number_get(input), BASE_DATABASES_MAX);
        admin_history_fields_get(input, saved->quotas, size * sizeof(uint64_t));
    }
    return true;
}

static void notes_get(const struct admin_history_state *state,
                      struct admin_saved_settings *ret_saved, char cause[ADMIN_HISTORY_CAUSE_SIZE])
{
    struct admin_history_input input = {.bytes = base_builder_bytes(&state->notes),
                                        .at = ADMIN_HISTORY_SETTINGS_AT};
    *ret_saved = (struct admin_saved_settings){.limits = state->head.limits};
    memset(cause, 0, ADMIN_HISTORY_CAUSE_SIZE);
    if (!admin_history_input_has_more(&input))
        return;
    ret_saved->keyspace_events = (uint32_t)admin_history_number_get(&input);
    ret_saved->has_stored = list_get(&input, &ret_saved->lists[CLUSTER_FOR_NODES]) &&
                            list_get(&input, &ret_saved->lists[CLUSTER_FOR_ROUTERS]) &&
                            end_get(&input, ret_saved, cause);
}

void admin_saved_settings_of_point(const struct admin_history_state *state,
                                   struct admin_saved_settings *ret_saved)
{
    char cause[ADMIN_HISTORY_CAUSE_SIZE];
    notes_get(state, ret_saved, cause);
}

struct base_bytes admin_history_settings_skip(struct base_bytes notes)
{
    struct admin_history_input input = {.bytes = notes, .at = ADMIN_HISTORY_SETTINGS_AT};
    (void)admin_history_number_get(&input);
    for (size_t program = 0; program < CLUSTER_PROGRAMS; program++) {
        struct admin_saved_list list = {0};
        if (!list_get(&input, &list))
            return base_bytes_of(NULL, 0);
    }
    return admin_history_bytes_get(&input, notes.size - input.at);
}

void admin_history_notes_end(const struct cluster_map *map, const char *cause,
                             struct base_builder *notes)
{
    TORC_ASSERT(strlen(cause) < ADMIN_HISTORY_CAUSE_SIZE);
    uint8_t bytes[WIRE_INDEXES_SIZE_MAX];
    size_t size = wire_indexes_write(bytes, &map->indexes);
    admin_history_number_put(notes, size);
    base_builder_append(notes, base_bytes_of(bytes, size));
    text_put(notes, cause);
    admin_history_number_put(notes, cluster_map_string_size_max(map));
    if (map->quotas.count > 0)
        admin_history_number_put(notes, map->quotas.count);
    admin_history_fields_put(notes, map->quotas.bytes, map->quotas.count * sizeof(uint64_t));
}

void admin_history_cause_read(const struct admin_history_state *state,
                              char cause[ADMIN_HISTORY_CAUSE_SIZE])
{
    struct admin_saved_settings saved;
    notes_get(state, &saved, cause);
    for (char *at = cause; *at != '\0'; at++)
        *at = (char)(*at >= ' ' && *at <= '~' ? *at : '?');
}
