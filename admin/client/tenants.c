#include "admin/client/tenants.h"

#include <stdlib.h>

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

struct admin_users_use admin_users_use_of(const struct admin_routers *routers)
{
    size_t count = 0;
    for (size_t i = 0; i < routers->count; i++)
        count += routers->list[i].report->user_count;
    struct admin_users_use use = {.list = calloc(count + 1, sizeof(*use.list))};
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
