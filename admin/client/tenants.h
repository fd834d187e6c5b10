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

struct admin_users_use { /* Over all routers that serve. */
    struct admin_user_report
        *list; /* The most commands first. Free it. The names belong to the status. */
    size_t count;
    bool is_cut; /* Some router had no room for the users that use least. */
};

struct admin_users_use admin_users_use_of(const struct admin_routers *routers);

#endif /* TORC_ADMIN_CLIENT_TENANTS_H */
