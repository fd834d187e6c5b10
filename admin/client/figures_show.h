/*
 * admin/client/figures_show -- writes figures (admin/client/figures.h) as tables and as JSON.
 */
#ifndef TORC_ADMIN_CLIENT_FIGURES_SHOW_H
#define TORC_ADMIN_CLIENT_FIGURES_SHOW_H

#include <jansson.h>
#include <stdio.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/client/figures.h"

/* For --help, below the line that names the field. */
#define ADMIN_FIGURE_FIELDS_HELP                                                                   \
    "    bytes, keys      in one replica, before compression; null: not known\n"                   \
    "    reads_per_minute, writes_per_minute, read_bytes_per_minute,\n"                            \
    "    written_bytes_per_minute  recent means; null: not known\n"                                \
    "    load_per_minute  all four together, as the number of small reads that cost as much\n"
#define ADMIN_FIGURE_RATIOS_HELP                                                                   \
    "    size_ratio, load_ratio  only of shards: the multiple of the shard's share, or null\n"

/* Returns an object with these fields. */
json_t *admin_figure_json(const struct admin_figure *figure);
/* Returns an object with the same fields, each an array with one number for each vnode. Null: none is known. */
json_t *admin_figures_columns_json(const struct admin_figures *figures);

/* Prints a table after an empty line, unless `count` is 0. `title` heads its first column. No row begins with a
 * number, so scripts that pick the rows of older tables by that find none of these. */
void admin_figures_print(const struct admin_figures *figures, const char *title,
                         const struct admin_figure *list, size_t count, FILE *out);
/* Prints the table of what admin_figures_top returns. */
void admin_figures_print_top(const struct admin_figures *figures, const char *title,
                             const struct admin_figure *list, size_t count, enum cluster_measure by,
                             size_t limit, FILE *out);
/* Says after an empty line why figures are unknown, if any are. */
void admin_figures_print_missing(const struct admin_figures *figures, FILE *out);

/* Returns a rate per minute as one per second, "1,234" or "0.3". */
struct admin_text admin_figure_rate(uint64_t per_minute);

#endif /* TORC_ADMIN_CLIENT_FIGURES_SHOW_H */
