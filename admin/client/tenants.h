/*
 * admin/client/tenants -- adds up what each database stores, and what each user uses (docs/run/tenants.md).
 */
#ifndef TORC_ADMIN_CLIENT_TENANTS_H
#define TORC_ADMIN_CLIENT_TENANTS_H

#include "admin/client/routers.h"

struct admin_databases {
    uint64_t bytes[BASE_DATABASES_MAX];
    uint32_t missing_count; /* Shards without a leader, or whose leader still counts. */
};

struct admin_databases admin_databases_of(const struct admin_status *status);

/* Returns the object of `usage --json`, which the console shows too. `quotas` are those of the map. */
json_t *admin_tenants_json(const struct admin_status *status, const struct cluster_quotas *quotas);

#endif /* TORC_ADMIN_CLIENT_TENANTS_H */
