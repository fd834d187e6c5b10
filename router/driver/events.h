/*
 * router/driver/events -- looks at the router once a second, and logs what has changed: which nodes are
 * silent, which shards it cannot reach, and how many requests have timed out.
 */
#ifndef TORC_ROUTER_DRIVER_EVENTS_H
#define TORC_ROUTER_DRIVER_EVENTS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/conditions.h"
#include "lib/base/process_events.h"
#include "router/courier/courier.h"

struct router_events { /* Only the first two fields are for the owner to use. */
    struct base_process_events process;
    size_t unreachable_count; /* Shards, as of the last look. The log tells of them 3 s later. */
    struct base_conditions no_map, old_level, silent, unreachable;
    struct router_logged_timeouts *logged; /* Groups that have had some, ascending. */
    size_t logged_count, logged_capacity;
    uint64_t timeouts_at_ms; /* Timeouts are logged again then. */
};

/* Returns how long a peer of the courier has not answered, although it is asked. */
typedef uint64_t router_events_silence(void *context, uint32_t peer);

/* `id` is the router's setting. */
void router_events_init(struct router_events *events, const char *id);
void router_events_fini(struct router_events *events);
/* Call it every BASE_LOOK_INTERVAL_MS. */
void router_events_look(struct router_events *events, const struct router_courier *courier,
                        router_events_silence *silence_ms, void *context, uint64_t now_ms);

#endif /* TORC_ROUTER_DRIVER_EVENTS_H */
