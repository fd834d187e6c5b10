/*
 * ring/cluster/order_codec -- converts between the message Order and struct cluster_order.
 */
#ifndef TORC_RING_CLUSTER_ORDER_CODEC_H
#define TORC_RING_CLUSTER_ORDER_CODEC_H

#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/order.h"

/* The message points into the order, and to `ret_part`. */
Torc__Wire__Order cluster_order_message(const struct cluster_order *order,
                                        Torc__Wire__ShardWish *ret_part);

/* Both return false if a field is out of range or a node is named twice. The first reads only the fields that an
 * operator gives. */
bool cluster_order_read_wish(const Torc__Wire__Order *message, struct cluster_order *ret_wish);
bool cluster_order_read(const Torc__Wire__Order *message, struct cluster_order *ret_order);

#endif /* TORC_RING_CLUSTER_ORDER_CODEC_H */
