#include "admin/client/tenants.h"

#include <stdlib.h>

#include "admin/cli/json.h"
#include "lib/base/assert.h"

struct admin_databases admin_databases_of(const struct admin_status *status)
{
    struct admin_databases sums = {0};
    for (struct admin_shard shard = {0}; admin_status_visit_shard(status, &shard);) {
        const struct admin_node_report *report = shard.leader_report;
        size_t at = 0;
        while (report != NULL && at < report->database_count &&
               report->databases[at].group != shard.id)
            at++;
        if (report == NULL || at == report->database_count) {
            sums.missing_count += shard.id != CLUSTER_PLACEMENT_GROUP;
            continue;
        }
        for (size_t i = 0; i < report->databases[at].count && i < BASE_DATABASES_MAX; i++)
            sums.bytes[i] += report->databases[at].bytes[i];
    }
    return sums;
}

struct users_use {                  /* Over all routers that serve. */
    struct admin_user_report *list; /* The most commands first. The names belong to the status. */
    size_t count;
    bool is_cut; /* Some router had no room for the users that use least. */
};

static int names_compare(const void *a, const void *b)
{
    return base_bytes_compare(((const struct admin_user_report *)a)->name,
                              ((const struct admin_user_report *)b)->name);
}

static int commands_compare(const void *a, const void *b)
{
    const struct admin_user_report *one = a, *other = b;
    return one->commands != other->commands ? (one->commands > other->commands ? -1 : 1)
                                            : names_compare(a, b);
}

static struct users_use users_use_of(const struct admin_routers *routers)
{
    size_t count = 0;
    for (size_t i = 0; i < routers->count; i++)
        count += routers->list[i].report->user_count;
    struct users_use use = {.list = calloc(count + 1, sizeof(*use.list))};
    TORC_ASSERT(use.list != NULL);
    count = 0;
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router_report *report = routers->list[i].report;
        if (routers->list[i].state != WIRE_ROUTER_SERVING)
            continue;
        use.is_cut |= report->unlisted_users > 0;
        for (size_t k = 0; k < report->user_count; k++)
            use.list[count++] = report->users[k];
    }
    qsort(use.list, count, sizeof(*use.list), names_compare);
    for (size_t i = 0; i < count; i++) {
        const struct admin_user_report more = use.list[i];
        if (use.count == 0 || names_compare(&use.list[use.count - 1], &more) != 0)
            use.list[use.count++] = (struct admin_user_report){.name = more.name};
        struct admin_user_report *sum = &use.list[use.count - 1];
        sum->clients += more.clients;
        sum->commands += more.commands;
        sum->bytes_in += more.bytes_in;
        sum->bytes_out += more.bytes_out;
        sum->waits |= more.waits;
    }
    qsort(use.list, use.count, sizeof(*use.list), commands_compare);
    return use;
}

json_t *admin_tenants_json(const struct admin_status *status, const struct cluster_quotas *quotas)
{
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    const struct admin_databases stored = admin_databases_of(status);
    const struct users_use use = users_use_of(&routers);
    json_t *databases = json_array(), *users = json_array();
    for (uint32_t i = 0; i < BASE_DATABASES_MAX; i++) {
        if (i == 0 || stored.bytes[i] != 0 || quotas->bytes[i] != 0)
            ADMIN_JSON_APPEND(databases, "database", i, "bytes", stored.bytes[i], "quota_bytes",
                              admin_json_number(quotas->bytes[i] != 0, quotas->bytes[i]), "full",
                              json_boolean(quotas->states[i] != CLUSTER_QUOTA_HAS_ROOM));
    }
    for (const struct admin_user_report *at = use.list; at < use.list + use.count; at++)
        ADMIN_JSON_APPEND(users, "user", admin_json_escaped(at->name), "clients", at->clients,
                          "commands_per_s", at->commands, "bytes_in_per_s", at->bytes_in,
                          "bytes_out_per_s", at->bytes_out, "waits", at->waits);
    free(use.list);
    admin_routers_free(&routers);
    return ADMIN_JSON("databases", databases, "missing_shards", stored.missing_count, "users",
                      users, "users_left_out", use.is_cut);
}
