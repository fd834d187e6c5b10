#include "admin/cli/table.h"

#include <string.h>

#include "admin/cli/report.h"
#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum { COLUMNS_MAX = 16 };

struct layout {
    size_t count;
    struct column {
        size_t width; /* 0: the column is left out. */
        bool is_right, is_optional;
    } columns[COLUMNS_MAX];
};

struct admin_table admin_table(const char *headings)
{
    struct admin_table table = {.lines = base_builder_empty(base_allocator_system())};
    base_builder_text(&table.lines, headings);
    return table;
}

static void line_end(struct admin_table *table)
{
    *base_builder_grow(&table->lines, 1) = '\0';
}

void admin_table_row(struct admin_table *table, const char *format, ...)
{
    struct admin_text row;
    ADMIN_FORMAT(row.text, format);
    line_end(table);
    base_builder_text(&table->lines, row.text);
    table->row_count++;
}

void admin_table_add(struct admin_table *table, const char *format, ...)
{
    struct admin_text more;
    ADMIN_FORMAT(more.text, format);
    base_builder_text(&table->lines, more.text);
}

/* Splits a line into at most `count_max` cells, and returns their count. The last cell takes all the rest. */
static size_t cells_of(const char *line, size_t count_max, struct base_bytes ret_cells[COLUMNS_MAX])
{
    for (size_t count = 0;; line++) {
        size_t size = strcspn(line, count + 1 < count_max ? "\t" : "");
        ret_cells[count++] = base_bytes_of(line, size);
        line += size;
        if (*line == '\0')
            return count;
    }
}

static void line_print(const struct layout *layout, const struct base_bytes *cells, size_t count,
                       FILE *out)
{
    struct admin_text line = {""};
    for (size_t i = 0; i < count; i++) {
        const struct column *column = &layout->columns[i];
        const bool is_remark = i + 1 == count && count < layout->count;
        const int width = is_remark ? 0 : (int)column->width;
        const struct base_bytes cell =
            cells[i].size == 0 && column->is_optional ? base_bytes_text("-") : cells[i];
        if (is_remark || width > 0)
            admin_text_add(&line, "%*.*s  ", column->is_right ? width : -width, (int)cell.size,
                           cell.data);
    }
    int size = (int)strlen(line.text);
    while (size > 0 && line.text[size - 1] == ' ')
        size--;
    fprintf(out, "%.*s\n", size, line.text);
}

void admin_table_print(struct admin_table *table, FILE *out)
{
    line_end(table);
    struct base_bytes headings[COLUMNS_MAX], cells[COLUMNS_MAX];
    const char *text = (const char *)table->lines.data, *end = text + table->lines.size;
    const char *rows = text + strlen(text) + 1;
    struct layout layout = {.count = cells_of(text, COLUMNS_MAX, headings)};
    TORC_ASSERT(layout.count < COLUMNS_MAX);
    for (const char *row = rows; row < end; row += strlen(row) + 1) {
        const size_t count = cells_of(row, layout.count, cells);
        for (size_t i = 0; i + (count < layout.count) < count; i++)
            layout.columns[i].width = base_max(layout.columns[i].width, cells[i].size);
    }
    for (size_t i = 0; i < layout.count; i++) {
        struct column *column = &layout.columns[i];
        column->is_right = headings[i].data[0] == '>';
        column->is_optional = headings[i].data[0] == '?';
        if (column->is_right || column->is_optional)
            headings[i] = base_bytes_of(headings[i].data + 1, headings[i].size - 1);
        if (!column->is_optional || column->width > 0)
            column->width = base_max(column->width, headings[i].size);
    }
    if (table->row_count > 0)
        line_print(&layout, headings, layout.count, out);
    for (const char *row = rows; row < end; row += strlen(row) + 1)
        line_print(&layout, cells, cells_of(row, layout.count, cells), out);
    base_builder_fini(&table->lines);
}

struct admin_listing admin_listing(const char *headings)
{
    return (struct admin_listing){admin_table(headings), json_array()};
}

void admin_listing_free(struct admin_listing *listing)
{
    base_builder_fini(&listing->table.lines);
    json_decref(listing->items);
}

int admin_listing_print(struct admin_listing *listing, bool is_json, const char *field)
{
    if (is_json)
        admin_json_print(ADMIN_JSON(field, json_incref(listing->items)));
    else
        admin_table_print(&listing->table, stdout);
    admin_listing_free(listing);
    return 0;
}
