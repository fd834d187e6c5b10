/*
 * admin/data/cut/cut -- makes the leaders of all shards keep the states that they had at one instant, and reads rows of
 * these states. It drives admin/data/cut/instant, and each function returns when its work is done.
 *
 * One object takes any number of cuts, one after the other, over the same connections.
 */
#ifndef TORC_ADMIN_DATA_CUT_CUT_H
#define TORC_ADMIN_DATA_CUT_CUT_H

#include "admin/data/cut/instant.h"

struct admin_cut; /* Opaque. */

/* Copies the map. NULL: it has printed what is wrong. */
struct admin_cut *admin_cut_new(const struct cluster_map *map);
/* Ends the last cut. NULL is a no-op. */
void admin_cut_free(struct admin_cut *cut);

/* Ends the last cut, and tries a new one. The result is valid until the next try. */
const struct admin_cut_result *admin_cut_take(struct admin_cut *cut, struct admin_cut_wish wish);
/* The newest map that a try has seen. */
const struct cluster_map *admin_cut_map(const struct admin_cut *cut);

/* Gives each row of the range to its `take`, in order. A `take` may itself read a range of pieces. */
bool admin_cut_read(struct admin_cut *cut, const struct admin_row_range *range);
/* Tells the nodes from time to time to keep their states. Call it often while no rows are read. */
bool admin_cut_keep(struct admin_cut *cut);
/* Why the try has failed, or a function has returned false since. "": the taker of the rows has ended it. */
const char *admin_cut_failure(const struct admin_cut *cut);
/* Lets the nodes drop the states. They keep overwritten values until then. */
void admin_cut_end(struct admin_cut *cut);

/* CLOCK_MONOTONIC, for admin/data/cut/budget. */
uint64_t admin_cut_now_us(void);
/* Waits between two cuts, and looks after the connections meanwhile. */
void admin_cut_idle(struct admin_cut *cut, uint64_t until_us);

#endif /* TORC_ADMIN_DATA_CUT_CUT_H */
