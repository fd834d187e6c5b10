#include "admin/client/figures_show.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "tests/unit/admin/client/figures_fixture.h"

static struct admin_figures figures;

static void begin(void)
{
    told[2].load_span_ms = 0;
    usage.why_no_load = admin_text("vnode 2 has just moved");
    admin_figures_make(&usage, &map, &figures);
}

static void end(void)
{
    admin_figures_free(&figures);
}

TestSuite(figures_show, .init = begin, .fini = end);

Test(figures_show, a_table_has_rates_per_second_and_dashes_for_unknown_ones)
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    admin_figures_print_top(&figures, "largest", figures.vnodes, 4, CLUSTER_BY_SIZE, 9, out);
    admin_figures_print(&figures, "none", figures.shards, 0, out);
    admin_figures_print_missing(&figures, out);
    fclose(out);
    /* clang-format off */
    cr_assert_str_eq(text, "\n"
"largest                data  share  load/s  share  reads/s  writes/s  read/s  written/s\n"
"vnode 2 of shard 1  5.0 KiB  62.5%       -      -        -         -       -          -\n"
"vnode 1 of shard 2  2.0 KiB  25.0%     0.5   0.5%      0.5         0     0 B        0 B\n"
"vnode 0 of shard 1  1.0 KiB  12.5%     100  99.5%      100         0     0 B        0 B\n"
"\nsome sizes or loads are not known: vnode 2 has just moved\n", "%s", text);
    /* clang-format on */
    free(text);
}

static void expect_field(json_t *json, const char *name, const char *wanted)
{
    char *text = json_dumps(json_object_get(json, name), JSON_COMPACT | JSON_ENCODE_ANY);
    cr_assert_str_eq(text, wanted);
    free(text);
    json_decref(json);
}

Test(figures_show, json_has_null_for_unknown_numbers)
{
    expect_field(admin_figures_columns_json(&figures), "bytes", "[1024,2048,5120,0]");
    expect_field(admin_figures_columns_json(&figures), "reads_per_minute", "[6000,30,null,0]");
    expect_field(admin_figure_json(&figures.vnodes[2]), "load_per_minute", "null");
    expect_field(admin_figure_json(&figures.shards[1]), "keys", "2");
    expect_field(admin_figure_json(&figures.shards[2]), "size_ratio", "0.0");
}
