/*
 * ring/balancer/moves -- the throttle and the window of automatic balancing, for the leaders that move vnodes.
 *
 * Both hold until the ordered vnodes have moved, whatever the mode is by then. Otherwise turning the balancer
 * off would start at full speed the moves that the window has held back.
 */
#ifndef TORC_RING_BALANCER_MOVES_H
#define TORC_RING_BALANCER_MOVES_H

#include "ring/cluster/map.h"

/* Returns true if vnodes move, and all of them only because automatic balancing wants it. A later order of an
 * operator takes them over: its plan counts on them, and its command waits for them. Linear in the number of
 * vnodes. */
bool balancer_moves_are_automatic(const struct cluster_map *map);

/* Returns the throttle for such moves, as a limit of shard/move/pace.h. The map's own throttle wins, unless it is the
 * default. */
uint64_t balancer_moves_bytes_max(const struct cluster_map *map);

/* Returns for how long no such move may begin. 0: they may now. A `unix_ms` of 0: the time is unknown. */
uint64_t balancer_moves_wait_ms(const struct cluster_map *map, uint64_t unix_ms);

#endif /* TORC_RING_BALANCER_MOVES_H */
