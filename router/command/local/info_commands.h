/*
 * router/command/local/info_commands -- the sections of INFO that have a line for each command or error code.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_INFO_COMMANDS_H
#define TORC_ROUTER_COMMAND_LOCAL_INFO_COMMANDS_H

#include "lib/base/builder.h"
#include "router/router.h"

void router_info_commandstats(const struct router *router, struct base_builder *text);
void router_info_errorstats(const struct router *router, struct base_builder *text);
void router_info_latencystats(const struct router *router, struct base_builder *text);

#endif /* TORC_ROUTER_COMMAND_LOCAL_INFO_COMMANDS_H */
