/*
 * admin/client/pacing -- says which nodes and routers slow their clients down, why, and what would help
 * (docs/run/troubleshooting.md#overload).
 */
#ifndef TORC_ADMIN_CLIENT_PACING_H
#define TORC_ADMIN_CLIENT_PACING_H

#include <jansson.h>
#include <stdint.h>

#include "admin/client/status.h"

/* Returns the array that ADMIN_PACING_JSON_HELP describes. */
json_t *admin_pacing_json(const struct admin_status *status);
/* The same, but only with the nodes whose limit concerns this shard. */
json_t *admin_pacing_json_of_group(const struct admin_status *status, uint32_t group);

#define ADMIN_PACING_JSON_HELP                                                                     \
    "  pacing[]    processes that slow clients down, which leaves the health as it is: node or\n"  \
    "              router (its address), limit (disk, compactions, follower, rebuild, loop or\n"   \
    "              router_loop), follower (its node), group, for_ms, bytes_per_s, idle_cpus\n"     \
    "              (beside a saturated loop), summary, and text (also with figures and what\n"     \
    "              would help). What does not apply is null\n"

#endif /* TORC_ADMIN_CLIENT_PACING_H */
