#include "admin/services/console/usage.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/client/figures_show.h"
#include "admin/services/console/state.h"
#include "admin/change/rebalance/oversized.h"
#include "lib/base/assert.h"

enum { INTERVAL_MS_MIN = 3000, VNODES_PER_MS = 4, NAMED_MAX = 15 };

uint64_t admin_console_usage_interval_ms(size_t vnode_count)
{
    uint64_t ms = vnode_count / VNODES_PER_MS;
    return ms > INTERVAL_MS_MIN ? ms : INTERVAL_MS_MIN;
}

json_t *admin_console_usage_names(const struct admin_status *status,
                                  const struct admin_figures *figures)
{
    json_t *names = json_object();
    size_t count;
    struct admin_figure *largest = admin_figures_top(figures->vnodes, figures->vnode_count,
                                                     CLUSTER_BY_SIZE, NAMED_MAX, &count);
    for (size_t i = 0; i < count; i++) {
        struct admin_text name = {""};
        const struct admin_name_question question = {.vnode = largest[i].vnode,
                                                     .shard = largest[i].shard,
                                                     .by = CLUSTER_BY_SIZE,
                                                     .keys = largest[i].usage.keys,
                                                     .bytes = largest[i].usage.bytes,
                                                     .pages_max = 1};
        /* Each further question to a silent node would hold the reports up. */
        if (!admin_vnode_name(status, &question, &name))
            break;
        if (name.text[0] != '\0')
            ADMIN_JSON_SET(names, admin_text("%u", question.vnode).text,
                           admin_console_text(name.text));
    }
    free(largest);
    return names;
}

char *admin_console_usage(const struct admin_figures *figures, json_t *names)
{
    json_t *shards = json_array();
    for (size_t i = 0; figures->knows_any && i < figures->shard_count; i++) {
        json_t *shard = admin_figure_json(&figures->shards[i]);
        ADMIN_JSON_SET(shard, "shard", figures->shards[i].shard);
        json_array_append_new(shards, shard);
    }
    json_t *json =
        ADMIN_JSON("missing", admin_console_text(figures->missing.text), "shards", shards, "vnodes",
                   admin_figures_columns_json(figures), "names", admin_json_shared(names));
    char *text = json_dumps(json, JSON_COMPACT);
    TORC_ASSERT(text != NULL);
    json_decref(json);
    return text;
}
