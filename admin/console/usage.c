#include "admin/console/usage.h"

#include "admin/client/figures_show.h"
#include "admin/console/state.h"
#include "base/assert.h"

enum { INTERVAL_MS_MIN = 3000, VNODES_PER_MS = 4 };

uint64_t admin_console_usage_interval_ms(size_t vnode_count)
{
    uint64_t ms = vnode_count / VNODES_PER_MS;
    return ms > INTERVAL_MS_MIN ? ms : INTERVAL_MS_MIN;
}

char *admin_console_usage(const struct admin_figures *figures)
{
    json_t *shards = json_array();
    for (size_t i = 0; figures->knows_any && i < figures->shard_count; i++) {
        json_t *shard = admin_figure_json(&figures->shards[i]);
        json_object_set_new(shard, "shard", json_integer(figures->shards[i].shard));
        json_array_append_new(shards, shard);
    }
    json_t *json = json_pack("{s:o, s:o, s:o}", "missing", admin_console_text(figures->missing),
                             "shards", shards, "vnodes", admin_figures_columns_json(figures));
    char *text = json_dumps(json, JSON_COMPACT);
    TORC_ASSERT(text != NULL);
    json_decref(json);
    return text;
}
