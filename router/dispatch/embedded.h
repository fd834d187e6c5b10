/*
 * router/dispatch/embedded -- a router inside libtorc (docs/understand/clients.md#libtorc).
 *
 * It borrows the library's courier and relay, so it has no connections to nodes of its own. It runs only
 * commands on keys, so it needs neither users nor Lua. The library drives it by router/router.h, with
 * connections that have no sockets.
 */
#ifndef TORC_ROUTER_DISPATCH_EMBEDDED_H
#define TORC_ROUTER_DISPATCH_EMBEDDED_H

#include "router/courier/relay.h"
#include "router/router.h"

/* ---- Commands. Any thread may ask. ---- */

enum router_embedded_traits {
    ROUTER_EMBEDDED_WRITES = 1,
    ROUTER_EMBEDDED_BLOCKS = 2,
    ROUTER_EMBEDDED_WATCHES = 4,
};

/*
 * Whether an embedded router runs the command. There must be at least one word. TORC_INVALID: the command is
 * unknown, or the number of its words is wrong. TORC_UNSUPPORTED: it is no command on keys. The error was then
 * appended to `error`. No other command may reach the router, but MULTI and EXEC, and a loader's SELECT
 * and FUNCTION.
 */
enum torc_status router_embedded_check(const struct base_bytes *words, size_t word_count,
                                       struct base_builder *error,
                                       unsigned *ret_traits) TORC_MUST_CHECK;

/* ---- The router ---- */

/* Makes a router within a turn of the courier. Borrows the allocator, the courier and the relay for its life.
 * config->script_memory_max must be 0, except for a loader. The owner of the courier hands the router's outcomes to the sink. */
struct router *router_embedded_new(const struct base_allocator *allocator,
                                   const struct router_config *config,
                                   struct router_courier *courier, struct router_relay *relay,
                                   uint64_t unix_us, struct router_courier_sink *ret_sink);
/* The sink must get nothing afterwards. */
void router_embedded_free(struct router *router);

struct router_embedded_session {
    uint8_t database;
    bool writes;               /* The router does not close the connection to save memory. */
    struct base_bytes watches; /* From router_embedded_watches, a loader's guard, or empty. */
};

/* Makes an idle connection ready for the next commands, which get replies of RESP3. */
void router_embedded_begin(struct router *router, uint32_t slot,
                           const struct router_embedded_session *session);
/* Whether the connection's commands have ended, and ROUTER_WRITE has had all their replies. */
bool router_embedded_is_idle(const struct router *router, uint32_t slot);
/* Returns the versions that WATCH has noted. Valid until the next call that changes the router. */
struct base_bytes router_embedded_watches(const struct router *router, uint32_t slot);
/* Why nodes have refused the connection's last command. TORC_OK: they have not. */
enum torc_status router_embedded_refusal(const struct router *router, uint32_t slot);
/* Like CLIENT UNBLOCK with ERROR. False: the command does not wait for a key, or not yet. */
bool router_embedded_unblock(struct router *router, uint32_t slot);

#endif /* TORC_ROUTER_DISPATCH_EMBEDDED_H */
