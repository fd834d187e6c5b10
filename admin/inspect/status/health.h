/*
 * admin/inspect/status/health -- judges the health of a cluster by the answers of its nodes, and says what an
 * operator can do.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_HEALTH_H
#define TORC_ADMIN_INSPECT_STATUS_HEALTH_H

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"
#include "ring/cluster/map.h"

/* If no node has answered, the cluster is judged unavailable, because programs have to assume that. */
void admin_health_judge(const struct admin_status *status, struct admin_health *ret_health);
/* Says why clients get LOADING. Empty: they do not, or there is no map. */
struct admin_text admin_loading_text(const struct cluster_map *map);
/* Returns "healthy", "degraded" or "unavailable". */
const char *admin_health_name(enum admin_health_state state);

#endif /* TORC_ADMIN_INSPECT_STATUS_HEALTH_H */
