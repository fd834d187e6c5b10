/*
 * tests/unit/router/small_router -- a router with small limits and without nodes, and a driver for
 * it. All clients read every reply at once.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_SMALL_ROUTER_H
#define TORC_TESTS_UNIT_ROUTER_SMALL_ROUTER_H

#include <stddef.h>
#include <stdint.h>

#include "router/router.h"
#include "tests/lib/counting.h"

struct router_config small_config(void);
/* Connects a client. */
uint32_t small_open(struct router *router);
void small_send(struct router *router, uint32_t client, const char *text);
/* Ends the turn, and carries out all writes. Returns the size of all of them. Sets *closed if the
 * router closes a client. */
size_t small_end_turn(struct router *router, bool *closed);

#endif /* TORC_TESTS_UNIT_ROUTER_SMALL_ROUTER_H */
