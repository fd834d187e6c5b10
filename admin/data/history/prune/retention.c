#include "admin/data/history/prune/retention.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/data/points/names.h"
#include "lib/base/assert.h"

#define FOLDER "retention/"

static struct admin_history_name name_of(uint64_t change, uint64_t keep_ms)
{
    struct admin_history_name name;
    snprintf(name.text, sizeof(name.text), FOLDER "%012" PRIu64 "-%020" PRIu64, change, keep_ms);
    return name;
}

static bool name_take(void *context, const char *name, uint64_t)
{
    struct admin_history_retention *found = context;
    char *end;
    uint64_t change = strtoull(name + strlen(FOLDER), &end, 10);
    uint64_t keep_ms = *end == '-' ? strtoull(end + 1, NULL, 10) : 0;
    if (keep_ms != 0 && change < ADMIN_HISTORY_NUMBER_MAX &&
        strcmp(name, name_of(change, keep_ms).text) == 0)
        *found = (struct admin_history_retention){.keep_ms = keep_ms, .change = change};
    return true;
}

bool admin_history_retention_read(struct admin_objects *objects,
                                  struct admin_history_retention *retention)
{
    struct admin_history_retention found = {.keep_ms = 0};
    if (admin_objects_list(objects, (struct admin_objects_query){.prefix = FOLDER}, name_take,
                           &found) != ADMIN_OBJECTS_OK)
        return false;
    retention->keep_ms = found.keep_ms;
    retention->change = found.change;
    return true;
}

uint64_t admin_history_retention_choose(const struct admin_history_retention *retention)
{
    if (retention->wish_ms > retention->keep_ms ||
        (retention->wish_ms != 0 && retention->may_shorten))
        return retention->wish_ms;
    return retention->keep_ms != 0 ? retention->keep_ms : ADMIN_HISTORY_KEEP_MS;
}

enum admin_retention_outcome
admin_history_retention_settle(struct admin_objects *objects,
                               struct admin_history_retention *retention)
{
    struct admin_history_retention stored;
    if (!admin_history_retention_read(objects, &stored))
        return ADMIN_RETENTION_UNREAD;
    if (stored.change >= retention->change) {
        retention->keep_ms = stored.keep_ms;
        retention->change = stored.change;
    }
    retention->keep_ms = admin_history_retention_choose(retention);
    TORC_ASSERT(retention->keep_ms > 0);
    if (retention->keep_ms != stored.keep_ms) {
        if (admin_objects_put(objects, name_of(retention->change + 1, retention->keep_ms).text,
                              base_bytes_of(NULL, 0)) != ADMIN_OBJECTS_OK)
            return ADMIN_RETENTION_UNSTORED;
        retention->change++;
    }
    retention->wish_ms = 0;
    return ADMIN_RETENTION_STORED;
}
