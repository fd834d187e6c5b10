/*
 * router/dispatch/commands -- the table of commands, made from router/command/commands.def.
 *
 * The rows point to functions of all other folders. So the table lies above those folders, and they
 * get a pointer to it.
 */
#ifndef TORC_ROUTER_DISPATCH_COMMANDS_H
#define TORC_ROUTER_DISPATCH_COMMANDS_H

#include "router/command/command.h"

extern const struct router_command_table router_commands;

#endif /* TORC_ROUTER_DISPATCH_COMMANDS_H */
