/*
 * router/command/slowest -- keeps the slowest recent call of each command for the router's report, and so for the console.
 *
 * SLOWLOG cannot serve for that. The commands that waited behind a slow one take as long as it does, and they soon fill
 * the ring. Here they share one place for each name.
 *
 * Whoever may read the nodes' status sees these calls. So they have only a command's first two words, and never a value.
 */
#ifndef TORC_ROUTER_COMMAND_SLOWEST_H
#define TORC_ROUTER_COMMAND_SLOWEST_H

#include "lib/wire/routers.h"
#include "router/command/slowlog.h"

enum { ROUTER_SLOWEST_MAX = 12, ROUTER_SLOWEST_WORD_SIZE_MAX = 64 };

/* All zero: empty. It points into itself, so it must not be moved. */
struct router_slowest {
    struct router_slow_call {
        Torc__Wire__SlowCommand reported;
        uint64_t unix_us;
        uint8_t words[4][ROUTER_SLOWEST_WORD_SIZE_MAX + 1]; /* The name ends with a zero. */
    } calls[ROUTER_SLOWEST_MAX];
    size_t count;
    Torc__Wire__SlowCommand *recent[ROUTER_SLOWEST_MAX];
};

/* Takes a new entry of SLOWLOG, unless slower calls hold the places that it could have. */
void router_slowest_add(struct router_slowest *slowest, const struct router_slowlog_entry *entry);
/* The report then borrows from `slowest`. It gets no calls if it is large already. */
void router_slowest_report(struct router_slowest *slowest, uint64_t unix_us,
                           Torc__Wire__RouterReport *report);

#endif /* TORC_ROUTER_COMMAND_SLOWEST_H */
