/*
 * ring/cluster/order_change -- how an order begins, advances and ends. The statuses and texts are those of
 * ring/cluster/change.h. The order is an argument of its own, so that a tool can try one out, or keep one in its
 * memory for a cluster whose level cannot store it.
 */
#ifndef TORC_RING_CLUSTER_ORDER_CHANGE_H
#define TORC_RING_CLUSTER_ORDER_CHANGE_H

#include "lib/wire/torc.pb-c.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"

/* Counts the shards that are not closing. A grow also leaves out those with the weight 0, which do no work. */
uint32_t cluster_order_count_shards(const struct cluster_map *map, enum cluster_order_kind kind);

/* Whether the map's feature level can store the order. */
bool cluster_order_fits_level(const struct cluster_order *order, const struct cluster_map *map);

/*
 * Makes `order` the order that `wish` asks for. New nodes need not be in the map yet. If `order` is exclusive:
 *   - a wish that the order covers already changes nothing;
 *   - a wish whose leaving nodes are all dead extends the order, which may be waiting for just these nodes;
 *   - a grow extends an order that is not cancelled and removes no living node;
 *   - any other wish is TORC_CONDITION.
 * An order of one step neither extends another nor is extended, and gives way to a wish with dead nodes at any time.
 * A wish for new shards names the first of them, and is TORC_STALE if that id is taken.
 */
enum torc_status cluster_order_give(struct cluster_order *order, const struct cluster_map *map,
                                    const struct cluster_order *wish,
                                    struct wire_sentence *ret_why) TORC_MUST_CHECK;
/* Turns the order around. TORC_CONDITION: it has ended, or its living nodes or its shard have begun to leave the map. */
enum torc_status cluster_order_cancel(struct cluster_order *order,
                                      struct wire_sentence *ret_why) TORC_MUST_CHECK;
/* Applies an operator's change to the map's own order. */
enum torc_status cluster_order_change(struct cluster_map *map,
                                      const Torc__Wire__ChangeOrder *change,
                                      struct wire_sentence *ret_why) TORC_MUST_CHECK;

/* Both take a change that has an OrderStep. Call the second when the map has taken that change. */
enum torc_status cluster_order_check_step(const struct cluster_order *order,
                                          const Torc__Wire__Place *place,
                                          struct wire_sentence *ret_why) TORC_MUST_CHECK;
void cluster_order_advance(struct cluster_order *order, const Torc__Wire__Place *place);

/* Says why an order that is under way keeps other commands from changing shards and vnodes. */
enum wire_trouble cluster_order_busy_trouble(const struct cluster_order *order);

#endif /* TORC_RING_CLUSTER_ORDER_CHANGE_H */
