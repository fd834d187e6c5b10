/*
 * admin/client/routers -- joins what the nodes know of routers into one list (docs/understand/routers.md).
 */
#ifndef TORC_ADMIN_CLIENT_ROUTERS_H
#define TORC_ADMIN_CLIENT_ROUTERS_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "lib/monitor/failures.h"
#include "lib/wire/routers.h"

struct admin_routers {
    /* By address. While a router serves, those that stopped over WIRE_ROUTER_MISSED_MS ago are left out. */
    struct admin_router *list;
    size_t count;
    size_t counts[WIRE_ROUTER_STATE_COUNT]; /* The list's routers by state. */
    uint64_t clients, commands_per_s;       /* Totals of those that serve. */
    /* False: routers may be missing, because the nodes of shard 0 are down or have only just started. */
    bool is_complete;
    bool is_expected; /* The cluster has had a router, and nobody has said that it needs none. */
    bool is_full;     /* A node has no room for all routers. */
    const char
        *refused_peer; /* A node has just refused a key from this IP address. "": none has. */
};

/* The result borrows reports and texts from `status`. */
void admin_routers_join(const struct admin_status *status, struct admin_routers *ret_routers);
void admin_routers_free(struct admin_routers *routers);

struct admin_failing { /* A shard on which a router's commands keep failing. */
    uint32_t group, reads, writes, seconds;
    enum monitor_failure kind; /* As monitor_failure_judge finds it. */
};
/* `index` is below the failure_count of the router's report. */
struct admin_failing admin_router_failing(const struct admin_router *router, size_t index,
                                          const struct monitor_leaders *leaders);

/* Returns the instance as people and --json see it. */
struct admin_text admin_router_instance(const struct admin_router *router);

/* Whether it runs, and does not say that it reaches no shard. */
bool admin_router_is_ready(const struct admin_router *router);

/* The Unix time at which its certificate expires. 0: it has none. */
uint64_t admin_router_expiry_ms(const struct admin_router *router);

/* Return the array `routers` of `status --json` and of the console, and one item of it. */
json_t *admin_routers_json(const struct admin_routers *routers);
json_t *admin_router_json(const struct admin_router *router);

#define ADMIN_ROUTERS_JSON_HELP                                                                    \
    "  routers[]   address (where clients connect), tls (whether that port has TLS), state\n"      \
    "              (serving, refused, unreachable or stopped), silent_ms, id, instance (new at\n"  \
    "              each start), host, peer (its IP address as nodes see it), zone, key, listen,\n" \
    "              tls_listen, cluster_address (for cluster and Sentinel clients), version,\n"     \
    "              uptime_ms, clients, commands_per_s and certificate_expires_ms (Unix time).\n"   \
    "              throttled_clients are held back by overload. cut_off: it reaches no shard.\n"   \
    "              What is not known is null\n"

/* Whether an argument names the router: by its address or its instance. A host or an IP address names all routers of
 * that machine. */
bool admin_router_has_name(const struct admin_router *router, const char *name);

#endif /* TORC_ADMIN_CLIENT_ROUTERS_H */
