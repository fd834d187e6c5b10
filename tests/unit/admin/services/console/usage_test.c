#include "admin/services/console/usage.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "admin/services/console/fields.h"

Test(usage, larger_rings_are_asked_less_often)
{
    cr_assert_eq(admin_console_usage_interval_ms(4096), 3000);
    cr_assert_eq(admin_console_usage_interval_ms(65536), 16384);
}

Test(usage, it_has_the_shards_by_number_and_the_vnodes_in_columns)
{
    struct admin_figure vnode = {.shard = 7, .usage.bytes = 99, .knows_bytes = true}, shard = vnode;
    shard.vnode = ADMIN_FIGURE_SHARD;
    const struct admin_figures figures = {
        .vnodes = &vnode, .shards = &shard, .vnode_count = 1, .shard_count = 1, .knows_any = true};
    char *text = admin_console_usage(&figures, NULL /* names */);
    json_t *json = json_loads(text, 0, NULL);
    cr_assert_eq(admin_json_get_number(field_find(json, "shards", "shard", 7), "bytes"), 99);
    cr_assert_not_null(strstr(text, "\"vnodes\":{\"bytes\":[99],"), "%s", text);
    json_decref(json);
    free(text);
}
