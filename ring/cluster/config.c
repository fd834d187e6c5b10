#include "ring/cluster/config.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"

void cluster_config_fini(struct cluster_config *config, const struct base_allocator *allocator)
{
    for (size_t i = 0; i < CLUSTER_PROGRAMS; i++) {
        const struct cluster_stored_list *list = &config->lists[i];
        base_free(allocator, list->settings, list->count * sizeof(*list->settings));
    }
    *config = (struct cluster_config){0};
}

void cluster_config_copy(struct cluster_config *config, const struct cluster_config *from,
                         const struct base_allocator *allocator)
{
    TORC_ASSERT(config != from);
    cluster_config_fini(config, allocator);
    *config = *from;
    for (size_t i = 0; i < CLUSTER_PROGRAMS; i++) {
        struct cluster_stored_list *list = &config->lists[i];
        size_t size = list->count * sizeof(*list->settings);
        if (size > 0)
            list->settings = memcpy(base_alloc(allocator, size), list->settings, size);
    }
}

/* cluster_config_put fills the rest of each text with zeroes, so bytes can be compared. */
bool cluster_config_equal(const struct cluster_config *a, const struct cluster_config *b)
{
    for (size_t i = 0; i < CLUSTER_PROGRAMS; i++) {
        size_t size = a->lists[i].count * sizeof(*a->lists[i].settings);
        if (a->lists[i].count != b->lists[i].count ||
            (size > 0 && memcmp(a->lists[i].settings, b->lists[i].settings, size) != 0))
            return false;
    }
    return a->version == b->version;
}

static bool is_name_byte(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '-' || c == '_';
}

bool cluster_config_fits(const char *name, const char *value)
{
    size_t name_size = 0, value_size = 0;
    while (is_name_byte(name[name_size]))
        name_size++;
    while (value[value_size] >= ' ' && value[value_size] <= '~')
        value_size++;
    return name[name_size] == '\0' && name_size > 0 && name_size < CLUSTER_CONFIG_NAME_SIZE &&
           value[value_size] == '\0' && value_size < CLUSTER_CONFIG_VALUE_SIZE;
}

static size_t position_of(const struct cluster_stored_list *list, const char *name)
{
    return BASE_LOWER_BOUND(i, list->count, strcmp(list->settings[i].name, name) < 0);
}

const char *cluster_config_get(const struct cluster_stored_list *list, const char *name)
{
    size_t at = position_of(list, name);
    return at < list->count && strcmp(list->settings[at].name, name) == 0 ? list->settings[at].value
                                                                          : NULL;
}

bool cluster_config_put(struct cluster_stored_list *list, const char *name, const char *value,
                        const struct base_allocator *allocator)
{
    TORC_ASSERT(value == NULL || cluster_config_fits(name, value));
    size_t at = position_of(list, name), size = sizeof(*list->settings);
    uint32_t removed = cluster_config_get(list, name) != NULL, added = value != NULL;
    struct cluster_stored_list next = {.count = list->count - removed + added};
    if (next.count > CLUSTER_CONFIG_SETTINGS_MAX)
        return false;
    if (next.count > 0)
        next.settings = base_alloc_zero(allocator, next.count * size);
    for (size_t i = 0; i < next.count; i++) {
        if (i == at && value != NULL) {
            memcpy(next.settings[i].name, name, strlen(name));
            memcpy(next.settings[i].value, value, strlen(value));
        } else {
            next.settings[i] = list->settings[i < at ? i : i + removed - added];
        }
    }
    base_free(allocator, list->settings, list->count * size);
    *list = next;
    return true;
}
