/*
 * admin/client/cut/cut -- makes the leaders of all shards keep the states that they had at one instant, and reads rows of
 * these states. It drives `instant` and `walk`, and each function returns when its work is done.
 *
 * One object takes any number of cuts, one after the other, over the same connections.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_CUT_H
#define TORC_ADMIN_CLIENT_CUT_CUT_H

#include "admin/client/cut/walk.h"

struct admin_cut; /* Opaque. */

/* Copies the map. NULL: it has printed what is wrong. */
struct admin_cut *admin_cut_new(const struct cluster_map *map);
/* Ends the last cut. NULL is a no-op. */
void admin_cut_free(struct admin_cut *cut);

/* Ends the last cut, and tries a new one. The result is valid until the next try. */
const struct admin_cut_result *admin_cut_take(struct admin_cut *cut, struct admin_cut_wish wish);
/* The newest map that a try has seen. */
const struct cluster_map *admin_cut_map(const struct admin_cut *cut);

/* Gives all rows of the cut to the taker, as walk.h says. The nodes send at most so many bytes per second, unless that
 * is 0. If it fails, `failure` says why, or is "" if the taker or a signal has ended it. */
bool admin_cut_read(struct admin_cut *cut, struct cut_taker taker, uint64_t bytes_per_second,
                    struct admin_error *failure);
/* Tells the nodes from time to time to keep their states. A taker that takes long calls it often. */
void admin_cut_keep(struct admin_cut *cut);
/* Lets the nodes drop the states. They keep overwritten values until then. */
void admin_cut_end(struct admin_cut *cut);

/* CLOCK_MONOTONIC, for admin/client/cut/budget. */
uint64_t admin_cut_now_us(void);
/* Waits between two cuts, and looks after the connections meanwhile. */
void admin_cut_idle(struct admin_cut *cut, uint64_t until_us);

#endif /* TORC_ADMIN_CLIENT_CUT_CUT_H */
