/*
 * admin/cli/table -- prints rows in columns that are as wide as their cells. Tabs separate the cells.
 *
 *     struct admin_table table = admin_table(">node\taddress\t?zone");
 *     for (...)
 *         admin_table_row(&table, "%u\t%s\t%s", node->id, node->address, node->zone);
 *     admin_table_print(&table, stdout);
 *
 * A '>' before a heading aligns its column to the right. A '?' leaves the column out if all its cells are empty,
 * and otherwise shows "-" for an empty cell. If a row has fewer cells than there are headings, its last cell is a
 * remark, which runs across the remaining columns.
 */
#ifndef TORC_ADMIN_CLI_TABLE_H
#define TORC_ADMIN_CLI_TABLE_H

#include <stdio.h>

#include "admin/cli/json.h"
#include "lib/base/builder.h"

struct admin_table {
    size_t row_count;
    struct base_builder
        lines; /* The headings, then the rows. A zero ends each line but the last. */
};

struct admin_table admin_table(const char *headings);
void admin_table_row(struct admin_table *table, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Continues the last row, or the headings if there is no row yet. */
void admin_table_add(struct admin_table *table, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Prints nothing if there is no row. Frees the table. */
void admin_table_print(struct admin_table *table, FILE *out);

/* A command adds each item to both forms of its listing, and admin_listing_print shows the one that is asked for. */
struct admin_listing {
    struct admin_table table;
    json_t *items;
};

struct admin_listing admin_listing(const char *headings);
/* Prints the table, or with `is_json` an object whose `field` has the items. Frees the listing, and returns 0. */
int admin_listing_print(struct admin_listing *listing, bool is_json, const char *field);
/* For a command that prints one of the forms itself. */
void admin_listing_free(struct admin_listing *listing);

#endif /* TORC_ADMIN_CLI_TABLE_H */
