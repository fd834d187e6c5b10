/*
 * router/command/key/pfadd -- PFADD. The router hashes the elements, and the key's shard raises the registers.
 */
#ifndef TORC_ROUTER_COMMAND_KEY_PFADD_H
#define TORC_ROUTER_COMMAND_KEY_PFADD_H

#include <stdbool.h>

#include "router/command/key/plan.h"

/* Whether all nodes are known to have PFADD's operation. */
bool router_pfadd_runs_on_shards(const struct router *router);

#endif /* TORC_ROUTER_COMMAND_KEY_PFADD_H */
