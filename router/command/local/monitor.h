/*
 * router/command/local/monitor -- MONITOR: shows commands to the clients that have asked for them.
 *
 * Callers test router_is_monitored first, so that commands cost nothing more while nobody watches. A monitor never
 * holds anything up: lines are cut, and a monitor that reads too slowly is closed (router_push_fits).
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_MONITOR_H
#define TORC_ROUTER_COMMAND_LOCAL_MONITOR_H

#include "router/command/command_int.h"

struct router_monitored {
    const struct router_command *command;
    const struct base_bytes *args;
    size_t arg_count;
    uint8_t database;
};

static inline bool router_is_monitored(const struct router *router)
{
    return router->monitors.count > 0 || router->is_watched;
}

/* Once a turn has so many bytes of lines for other routers, it drops further ones. */
enum { ROUTER_WATCHED_SIZE_MAX = 512 << 10 };

void router_monitor_begin(struct router *router, struct router_connection *connection);

/* Shows a client's command. Overwrites router->scratch. */
void router_monitor_show(struct router *router, const struct router_connection *connection,
                         const struct router_monitored *shown);
/* Appends the line of a script's command to `lines`, up to a limit. A script may run several times, and only the
 * lines of its last run go to router_monitor_send. */
void router_monitor_keep(const struct router *router, const struct router_monitored *shown,
                         struct base_builder *lines);
void router_monitor_send(struct router *router, struct base_bytes lines);

/* Both are about another router, so they leave out the monitors of the cluster port. */
void router_monitor_send_remote(struct router *router, struct base_bytes lines);
void router_monitor_tell_gap(struct router *router, const char *router_name);

#endif /* TORC_ROUTER_COMMAND_LOCAL_MONITOR_H */
