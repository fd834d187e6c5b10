#include "admin/client/figures_show.h"

#include <stdlib.h>

#include "admin/cli/json.h"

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
        json_object_set_new(json, field_names[field], field_json(figure, field));
    if (figure->vnode == ADMIN_FIGURE_SHARD) {
        json_object_set_new(json, "size_ratio", ratio_json(figure->size_ratio));
        json_object_set_new(json, "load_ratio", ratio_json(figure->load_ratio));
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
        json_object_set_new(json, field_names[field], column);
    }
    return json;
}

/* ---- Tables ---- */

#define SIZE_COLUMNS "%-23s  %10s  %6s"
#define LOAD_COLUMNS "  %9s  %6s  %9s  %9s  %10s  %10s\n"

const char *admin_figure_rate(uint64_t per_minute, char buffer[ADMIN_NUMBER_SIZE])
{
    if (per_minute == 0 || per_minute >= 10 * 60)
        return admin_count((per_minute + 30) / 60, buffer);
    snprintf(buffer, ADMIN_NUMBER_SIZE, per_minute < 6 ? "%.2f" : "%.1f", (double)per_minute / 60);
    return buffer;
}

static const char *percent(uint64_t part, uint64_t whole, char buffer[ADMIN_NUMBER_SIZE])
{
    snprintf(buffer, ADMIN_NUMBER_SIZE, "%.1f%%",
             whole == 0 ? 0 : 100 * (double)part / (double)whole);
    return buffer;
}

static void row_print(const struct admin_figure *figure, const struct ring_usage *total, FILE *out)
{
    char name[2 * ADMIN_NUMBER_SIZE], texts[6][ADMIN_NUMBER_SIZE];
    const struct ring_traffic *traffic = &figure->usage.traffic;
    uint64_t load = ring_usage_load(&figure->usage);
    if (figure->vnode == ADMIN_FIGURE_SHARD)
        snprintf(name, sizeof(name), "shard %u", figure->shard);
    else
        snprintf(name, sizeof(name), "vnode %u of shard %u", figure->vnode, figure->shard);
    if (figure->knows_bytes)
        fprintf(out, SIZE_COLUMNS, name, admin_bytes(figure->usage.bytes, texts[0]),
                percent(figure->usage.bytes, total->bytes, texts[1]));
    else
        fprintf(out, SIZE_COLUMNS, name, "-", "-");
    if (figure->knows_load)
        fprintf(out, LOAD_COLUMNS, admin_figure_rate(load, texts[0]),
                percent(load, ring_usage_load(total), texts[1]),
                admin_figure_rate(traffic->reads, texts[2]),
                admin_figure_rate(traffic->writes, texts[3]),
                admin_bytes(traffic->read_bytes / 60, texts[4]),
                admin_bytes(traffic->written_bytes / 60, texts[5]));
    else
        fprintf(out, LOAD_COLUMNS, "-", "-", "-", "-", "-", "-");
}

void admin_figures_print(const struct admin_figures *figures, const char *title,
                         const struct admin_figure *list, size_t count, FILE *out)
{
    if (count > 0)
        fprintf(out, "\n" SIZE_COLUMNS LOAD_COLUMNS, title, "data", "share", "load/s", "share",
                "reads/s", "writes/s", "read/s", "written/s");
    for (size_t i = 0; i < count; i++)
        row_print(&list[i], &figures->total, out);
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
    if (figures->missing[0] != '\0')
        admin_print(out, "\n%s: %s\n",
                    figures->knows_any ? "some sizes or loads are not known"
                                       : "sizes and loads are not known",
                    figures->missing);
}
