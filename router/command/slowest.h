/*
 * router/command/slowest -- puts the slowest recent entries of SLOWLOG into the router's report, for the console.
 *
 * Whoever may read the nodes' status sees them. So they have only a command's first two words, and never a value.
 */
#ifndef TORC_ROUTER_COMMAND_SLOWEST_H
#define TORC_ROUTER_COMMAND_SLOWEST_H

#include "lib/wire/routers.h"
#include "router/command/slowlog.h"

enum { ROUTER_SLOWEST_MAX = 4 };

struct router_slowest {
    Torc__Wire__SlowCommand list[ROUTER_SLOWEST_MAX], *pointers[ROUTER_SLOWEST_MAX];
};

/* The report then borrows from `room` and from the log. It gets none if it is large already. */
void router_slowest_report(const struct router_slowlog *slowlog, uint64_t unix_us,
                           struct router_slowest *room, Torc__Wire__RouterReport *report);

#endif /* TORC_ROUTER_COMMAND_SLOWEST_H */
