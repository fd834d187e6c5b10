/*
 * router/command/local/time -- TIME and LASTSAVE. They tell the nodes' time, since the clock of one router may be wrong.
 * The answer to any request brings that time, so a router that has sent none of late reads a key first.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_TIME_H
#define TORC_ROUTER_COMMAND_LOCAL_TIME_H

#include "lib/base/number.h"
#include "lib/wire/replies.h"
#include "router/command/command_int.h"
#include "router/command/handlers.h"

#define ROUTER_TIME_UNKNOWN "no leader tells this router the time" WIRE_ENDING_TRY_AGAIN

static inline bool router_time_is_told_by(const struct router_command *command)
{
    return command->local == router_local_time || command->local == router_local_lastsave;
}

/* Whether a command that has begun at this moment may tell the time. */
bool router_time_is_known(const struct router *router, uint64_t since_us);

/* The name of a key of database 0 whose shard has a leader, if the router knows one. */
struct base_bytes router_time_key(struct router *router, char text[BASE_NUMBER_SIZE_MAX]);

/* Call it before such a command runs or is queued. True: its connection must wait with ROUTER_WAIT_TIME. */
bool router_time_asks(struct router *router);

/* For what cannot wait: the nodes' time, or the machine's until a leader has answered. */
uint64_t router_time_us(const struct router *router);

#endif /* TORC_ROUTER_COMMAND_LOCAL_TIME_H */
