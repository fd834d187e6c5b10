#include "admin/client/figures_show.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/table.h"

/* ---- JSON ---- */

enum { SIZE_FIELDS = 2, FIELDS = 7 };

static const char *const field_names[FIELDS] = {"bytes",
                                                "keys",
                                                "load_per_minute",
                                                "reads_per_minute",
                                                "writes_per_minute",
                                                "read_bytes_per_minute",
                                                "written_bytes_per_minute"};

static json_t *field_json(const struct admin_figure *figure, size_t field)
{
    const struct ring_usage *usage = &figure->usage;
    const uint64_t numbers[FIELDS] = {usage->bytes,
                                      usage->keys,
                                      ring_usage_load(usage),
                                      usage->traffic.reads,
                                      usage->traffic.writes,
                                      usage->traffic.read_bytes,
                                      usage->traffic.written_bytes};
    return admin_json_number(field < SIZE_FIELDS ? figure->knows_bytes : figure->knows_load,
                             numbers[field]);
}

static json_t *ratio_json(double ratio)
{
    return ratio < 0 ? json_null() : json_real(ratio);
}

json_t *admin_figure_json(const struct admin_figure *figure)
{
    json_t *json = json_object();
    for (size_t field = 0; field < FIELDS; field++)
        ADMIN_JSON_SET(json, field_names[field], field_json(figure, field));
    if (figure->vnode == ADMIN_FIGURE_SHARD) {
        ADMIN_JSON_SET(json, "size_ratio", ratio_json(figure->size_ratio), "load_ratio",
                       ratio_json(figure->load_ratio));
    }
    return json;
}

json_t *admin_figures_columns_json(const struct admin_figures *figures)
{
    if (!figures->knows_any)
        return json_null();
    json_t *json = json_object();
    for (size_t field = 0; field < FIELDS; field++) {
        json_t *column = json_array();
        for (size_t v = 0; v < figures->vnode_count; v++)
            json_array_append_new(column, field_json(&figures->vnodes[v], field));
        ADMIN_JSON_SET(json, field_names[field], column);
    }
    return json;
}

/* ---- Tables ---- */

struct admin_text admin_figure_rate(uint64_t per_minute)
{
    if (per_minute == 0 || per_minute >= 10 * 60)
        return admin_count((per_minute + 30) / 60);
    return admin_text(per_minute < 6 ? "%.2f" : "%.1f", (double)per_minute / 60);
}

static struct admin_text percent(uint64_t part, uint64_t whole)
{
    return admin_text("%.1f%%", whole == 0 ? 0 : 100 * (double)part / (double)whole);
}

static void row_add(const struct admin_figure *figure, const struct ring_usage *total,
                    struct admin_table *table)
{
    const struct ring_traffic *traffic = &figure->usage.traffic;
    uint64_t load = ring_usage_load(&figure->usage);
    if (figure->vnode == ADMIN_FIGURE_SHARD)
        admin_table_row(table, "shard %u", figure->shard);
    else
        admin_table_row(table, "vnode %u of shard %u", figure->vnode, figure->shard);
    if (figure->knows_bytes)
        admin_table_add(table, "\t%s\t%s", admin_bytes(figure->usage.bytes).text,
                        percent(figure->usage.bytes, total->bytes).text);
    else
        admin_table_add(table, "\t-\t-");
    if (figure->knows_load)
        admin_table_add(
            table, "\t%s\t%s\t%s\t%s\t%s\t%s", admin_figure_rate(load).text,
            percent(load, ring_usage_load(total)).text, admin_figure_rate(traffic->reads).text,
            admin_figure_rate(traffic->writes).text, admin_bytes(traffic->read_bytes / 60).text,
            admin_bytes(traffic->written_bytes / 60).text);
    else
        admin_table_add(table, "\t-\t-\t-\t-\t-\t-");
}

void admin_figures_print(const struct admin_figures *figures, const char *title,
                         const struct admin_figure *list, size_t count, FILE *out)
{
    struct admin_table table = admin_table(title);
    admin_table_add(&table,
                    "\t>data\t>share\t>load/s\t>share\t>reads/s\t>writes/s\t>read/s\t>written/s");
    for (size_t i = 0; i < count; i++)
        row_add(&list[i], &figures->total, &table);
    if (count > 0)
        fputc('\n', out);
    admin_table_print(&table, out);
}

void admin_figures_print_top(const struct admin_figures *figures, const char *title,
                             const struct admin_figure *list, size_t count, enum cluster_measure by,
                             size_t limit, FILE *out)
{
    struct admin_figure *top = admin_figures_top(list, count, by, limit, &count);
    admin_figures_print(figures, title, top, count, out);
    free(top);
}

void admin_figures_print_missing(const struct admin_figures *figures, FILE *out)
{
    if (figures->missing.text[0] != '\0')
        fprintf(out, "\n%s: %s\n",
                figures->knows_any ? "some sizes or loads are not known"
                                   : "sizes and loads are not known",
                figures->missing.text);
}
