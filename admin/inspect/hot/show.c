/*
 * admin/inspect/hot/show -- `hot`. It adds the sizes and loads of shards and vnodes to the sampled operations.
 */
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/client/figures_show.h"
#include "admin/client/view.h"
#include "admin/inspect/hot/commands.h"
#include "admin/client/hot.h"

enum { EXIT_INCOMPLETE = 3, LIMIT = 10, LIMIT_MAX = 100000 };

static struct admin_text count_text(const json_t *row, const char *name)
{
    return admin_count((uint64_t)admin_json_get_number(row, name));
}

#define COLUMNS ">shard\tleader\t>share\t>ops/s\t>reads/s\t>writes/s"

/* Begins a row with the COLUMNS, which keys and shards have alike. */
static void row_begin(const json_t *row, long long total, struct admin_table *table)
{
    struct admin_text leader = {"none"};
    if (!json_is_null(json_object_get(row, "leader")))
        leader = admin_text("node %lld", admin_json_get_number(row, "leader"));
    double operations = (double)admin_json_get_number(row, "operations_per_second");
    admin_table_row(
        table, "%lld\t%s\t%.1f %%\t%s\t%s\t%s", admin_json_get_number(row, "shard"), leader.text,
        operations < (double)total ? 100 * operations / (double)total : 100,
        count_text(row, "operations_per_second").text, count_text(row, "reads_per_second").text,
        count_text(row, "writes_per_second").text);
}

static void rest_print(long long count, size_t listed)
{
    if (count > (long long)listed)
        printf("and %lld more; --limit lists them\n", count - (long long)listed);
}

static void keys_print(const json_t *result, long long total)
{
    const json_t *keys = json_object_get(result, "keys");
    struct admin_table table = admin_table(COLUMNS "\t>error/s\t>db\tkey");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        row_begin(key, total, &table);
        admin_table_add(&table, "\t%s\t%lld\t\"%s\"", count_text(key, "error_per_second").text,
                        admin_json_get_number(key, "database"), admin_json_get_text(key, "key"));
        if (admin_json_get_truth(key, "cut"))
            admin_table_add(&table, "... (%lld bytes)", admin_json_get_number(key, "size"));
    }
    puts(table.row_count == 0 ? "\nno key stands out" : "");
    admin_table_print(&table, stdout);
    rest_print(admin_json_get_number(result, "key_count"), json_array_size(keys));
}

static void result_print(const json_t *result)
{
    long long total = admin_json_get_number(result, "operations_per_second");
    const json_t *shards = json_object_get(result, "shards");
    if (total == 0) {
        printf("no recent operations were found\n");
        return;
    }
    printf("about %s operations per second, mostly of the last 20 s\n\n",
           admin_count((uint64_t)total).text);
    struct admin_table table = admin_table(COLUMNS);
    for (size_t i = 0; i < json_array_size(shards); i++)
        row_begin(json_array_get(shards, i), total, &table);
    admin_table_print(&table, stdout);
    rest_print(admin_json_get_number(result, "shard_count"), json_array_size(shards));
    keys_print(result, total);
}

static void figures_print(const struct admin_figures *figures, size_t limit)
{
    admin_figures_print_top(figures, "shards by load", figures->shards, figures->shard_count,
                            CLUSTER_BY_LOAD, limit, stdout);
    admin_figures_print_top(figures, "vnodes by load", figures->vnodes, figures->vnode_count,
                            CLUSTER_BY_LOAD, limit, stdout);
    admin_figures_print_missing(figures, stdout);
}

static void figures_add(json_t *result, const struct admin_figures *figures, size_t limit)
{
    size_t i, count;
    json_t *shard, *vnodes = json_array();
    json_array_foreach(json_object_get(result, "shards"), i, shard)
    {
        /* A node may still count the operations of a shard that was removed. */
        const struct admin_figure *figure =
            admin_figures_shard(figures, (uint32_t)admin_json_get_number(shard, "shard"));
        ADMIN_JSON_SET(shard, "usage", figure == NULL ? json_null() : admin_figure_json(figure));
    }
    struct admin_figure *top =
        admin_figures_top(figures->vnodes, figures->vnode_count, CLUSTER_BY_LOAD, limit, &count);
    for (i = 0; i < count; i++)
        ADMIN_JSON_APPEND(vnodes, "vnode", top[i].vnode, "shard", top[i].shard, "usage",
                          admin_figure_json(&top[i]));
    free(top);
    ADMIN_JSON_SET(result, "vnodes", vnodes, "usage_missing",
                   admin_json_label(figures->missing.text));
}

static void missing_print(const json_t *missing)
{
    fflush(stdout);
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *node = json_array_get(missing, i);
        struct admin_text name = {"the node"};
        if (admin_json_get_number(node, "node") != 0)
            name = admin_text("node %lld", admin_json_get_number(node, "node"));
        fprintf(stderr, "%s at %s %s, so its operations are missing\n", name.text,
                admin_json_get_text(node, "address"), admin_json_get_text(node, "why"));
    }
}

static const struct admin_usage usage = {
    "torc-admin hot [--nodes ADDRESSES | --dir DIR] [--limit N] [--json]",
    "Lists the shards and keys that get the most operations. Leaders always sample one operation "
    "in\n"
    "64, and halve their counts every 10 s, so the rates are estimates of the recent past. A key "
    "is\n"
    "listed only if it stands out on its node. docs/run/troubleshooting.md says what to do about "
    "it.\n"
    "Two more tables have the shards and vnodes with the highest load, which also counts bytes.\n"
    "\n"
    "Exit status: 0, all nodes answered; 3, some did not, and are named; 1, no node\n"
    "answers; 2, the command line is wrong.\n"
    "\n"
    "Fields of --json:\n" ADMIN_HOT_FIELDS_HELP
    "  vnodes[]               the highest load first: vnode, shard, usage\n"
    "  usage_missing          why some sizes or loads are not known, or null\n"
    "  usage                  in shards[] and vnodes[]:\n" ADMIN_FIGURE_FIELDS_HELP
        ADMIN_FIGURE_RATIOS_HELP,
    "  torc-admin hot\n"
    "  torc-admin hot --limit 1 --json | jq '.keys[0].key'\n",
    0, 0};

int admin_hot_main(int argc, char **argv)
{
    static struct admin_view view;
    bool json = false;
    uint64_t limit = LIMIT;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list at most so many shards, vnodes and keys (10)",
         &limit, 1, LIMIT_MAX},
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_view_open_to_read(&view, &where);
    if (code != 0)
        return code;
    json_t *result = admin_hot_gather(&view.status, (size_t)limit);
    struct admin_figures figures;
    admin_figures_ask(&view.status, view.status.map, &figures);
    admin_view_close(&view);
    if (json) {
        figures_add(result, &figures, (size_t)limit);
        admin_json_print(json_incref(result));
    } else {
        result_print(result);
        figures_print(&figures, (size_t)limit);
    }
    admin_figures_free(&figures);
    const json_t *missing = json_object_get(result, "missing");
    missing_print(missing);
    code = json_array_size(missing) > 0 ? EXIT_INCOMPLETE : 0;
    json_decref(result);
    return code;
}
