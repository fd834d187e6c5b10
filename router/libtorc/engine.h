/*
 * router/libtorc/engine -- runs the calls that have commands, on an embedded router
 * (router/dispatch/embedded.h). Each call has a connection of that router to itself, so no call waits behind
 * another. Connections are used again.
 *
 * The client knows only this table of functions, which it finds in the first such call.
 */
#ifndef TORC_ROUTER_LIBTORC_ENGINE_H
#define TORC_ROUTER_LIBTORC_ENGINE_H

#include "router/courier/relay.h"
#include "router/libtorc/call.h"

struct libtorc_engine; /* Opaque. */

/* The engine borrows all but `courier_config` for its life. */
struct libtorc_engine_config {
    const struct base_allocator *allocator;
    const struct router_courier_config *courier_config;
    struct router_courier *courier;
    struct router_relay *relay;
    uint64_t unix_us;
    struct libtorc_list *done; /* Gets the calls that have their replies. */
};

struct libtorc_engine_type {
    /* The sink takes the outcomes of the engine's requests. */
    struct libtorc_engine *(*make)(const struct libtorc_engine_config *config,
                                   struct router_courier_sink *ret_sink);
    /* No call may be under way. */
    void (*free)(struct libtorc_engine *engine);
    /* In place of router_courier_turn. */
    void (*turn)(struct libtorc_engine *engine, uint64_t now_us, uint64_t unix_us);
    /* The courier must have a map. */
    void (*add)(struct libtorc_engine *engine, struct libtorc_call *call);
    /* As torc_unblock. `tag` NULL: any. */
    void (*unblock)(struct libtorc_engine *engine, const uint64_t *tag);
    /* Ends the turn, in place of router_relay_send and router_courier_messages. */
    size_t (*messages)(struct libtorc_engine *engine, const struct router_message **ret_messages,
                       uint64_t *ret_wake_at_us);
};

extern const struct libtorc_engine_type libtorc_engine_type;

/* localize.sh puts this in the place of the router's functions that libtorc lacks. */
void libtorc_unreachable(void);

#endif /* TORC_ROUTER_LIBTORC_ENGINE_H */
