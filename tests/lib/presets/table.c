#include "tests/lib/presets/table.h"

#include <string.h>

#include "lib/base/assert.h"

void presets_table_read(const struct base_settings_item *items, size_t count, void *target)
{
    base_settings_free(base_settings_new(items, count, target));
    for (const struct base_settings_item *item = items; item < items + count; item++) {
        TORC_ASSERT(item->type != BASE_SETTINGS_STRING && item->type != BASE_SETTINGS_LIST);
        TORC_ASSERT(item->preset != NULL);
        if (item->type != BASE_SETTINGS_SIZE || strcmp(item->preset, "auto") != 0)
            continue;
        TORC_ASSERT(item->size == sizeof(item->min));
        memcpy((char *)target + item->offset, &item->min, sizeof(item->min));
    }
}
