/*
 * lib/net/routes -- gives each sender on a ROUTER socket a number, and finds the sender's identity by
 * that number. With more than `count_max` senders, the one that was silent for longest is
 * forgotten.
 */
#ifndef TORC_LIB_NET_ROUTES_H
#define TORC_LIB_NET_ROUTES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct net_backlog;
struct net_caller;
struct net_routes; /* Opaque. */

struct net_routes *net_routes_new(size_t count_max);
void net_routes_free(struct net_routes *routes); /* NULL is a no-op. */

/* The longest identity that libzmq allows for its own sockets. */
enum { NET_IDENTITY_SIZE_MAX = 255 };

/* Returns the sender's number, giving it one if necessary. Numbers are never reused. 0: the
 * identity is too long, so the sender is not a torc process (libzmq accepts any length from a
 * peer). */
uint64_t net_routes_of(struct net_routes *routes, struct base_bytes identity);
/* The identity with this number. Valid until the next net_routes_of. Size 0: unknown, or
 * forgotten. */
struct base_bytes net_routes_identity(const struct net_routes *routes, uint64_t number);
/* Return the backlog of the answers to one sender, whose number must be known, and that of the answers to all. */
struct net_backlog *net_routes_backlog(const struct net_routes *routes, uint64_t number);
const struct net_backlog *net_routes_total_backlog(const struct net_routes *routes);
/* Memory for the facts of one sender, whose number must be known. It begins as zeros, and lasts as long as the number. */
struct net_caller *net_routes_caller(struct net_routes *routes, uint64_t number);
/* Walks over those of all senders. *cursor begins as 0. NULL: there are no more. */
const struct net_caller *net_routes_next_caller(const struct net_routes *routes, size_t *cursor);
size_t net_routes_count(const struct net_routes *routes);

#endif /* TORC_LIB_NET_ROUTES_H */
