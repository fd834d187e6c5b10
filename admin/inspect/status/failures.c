#include "admin/inspect/status/failures.h"

#include <stdlib.h>

#include "lib/base/assert.h"
#include "lib/monitor/failures.h"

struct sum { /* One kind of failures of one shard, over all routers. */
    const struct admin_router *first;
    size_t routers;
    uint64_t reads, writes;
    uint32_t seconds;
};

struct shard {
    uint32_t id, leader_node;
    struct sum sums[MONITOR_FAILURE_COUNT];
};

struct shards { /* The shards that a router has named. */
    struct shard *list;
    size_t count;
};

static struct shard *shard_find(const struct shards *shards, uint32_t id)
{
    for (size_t i = 0; i < shards->count; i++) {
        if (shards->list[i].id == id)
            return &shards->list[i];
    }
    return NULL;
}

/* Adds only shards with a leader: the others have a problem already, or do not exist. */
static void shard_add(struct shards *shards, const struct admin_status *status, uint32_t id)
{
    if (shard_find(shards, id) != NULL)
        return;
    const struct admin_shard seen = admin_status_shard(status, id);
    if (seen.leader == NULL)
        return;
    struct shard *list = realloc(shards->list, (shards->count + 1) * sizeof(*list));
    TORC_ASSERT(list != NULL);
    shards->list = list;
    list[shards->count++] = (struct shard){.id = id, .leader_node = seen.leader_node};
}

static bool is_settled(const void *status, uint32_t id)
{
    const struct admin_replica_report *leader = admin_status_shard(status, id).leader;
    return leader != NULL && !leader->is_new_leader;
}

/* Returns whether a shard serves that the router does not reach. A router that serves nothing is in no sum. */
static bool sums_add(struct shards *shards, const struct admin_status *status,
                     const struct admin_router *router)
{
    const struct admin_router_report *report = router->report;
    bool misses_shard = false;
    for (size_t i = 0; i < report->failure_count; i++) {
        const struct admin_failing failing =
            admin_router_failing(router, i, &(struct monitor_leaders){is_settled, status});
        shard_add(shards, status, failing.group);
        struct shard *shard = shard_find(shards, failing.group);
        misses_shard |= failing.kind == MONITOR_FAILURE_UNREACHABLE;
        if (shard == NULL || report->serves_nothing)
            continue;
        struct sum *sum = &shard->sums[failing.kind];
        sum->first = sum->routers++ == 0 ? router : sum->first;
        sum->reads += failing.reads;
        sum->writes += failing.writes;
        sum->seconds = failing.seconds > sum->seconds ? failing.seconds : sum->seconds;
    }
    return misses_shard;
}

/* ---- Texts ---- */

static struct admin_text routers_text(const struct sum *sum)
{
    struct admin_text text = admin_text("the router at %s", sum->first->address);
    if (sum->routers > 1)
        admin_text_add(&text, " and %zu more", sum->routers - 1);
    return text;
}

static struct admin_text commands_text(const struct sum *sum)
{
    return admin_text("%s and %s in %s", admin_counted(sum->reads, "read").text,
                      admin_counted(sum->writes, "write").text,
                      admin_duration(sum->seconds * UINT64_C(1000)).text);
}

/* ---- Problems ---- */

static struct admin_problem timeouts_problem(const struct shard *shard, const struct sum *sum,
                                             const struct admin_health *health)
{
#define TIMEOUTS(name)                                                                             \
    ADMIN_PROBLEM(name, shard->id, shard->leader_node, routers_text(sum).text,                     \
                  commands_text(sum).text)
    bool has_locks = false;
    for (const struct admin_problem *at = health->problems; at < health->problems + health->count;
         at++) {
        if (at->code == ADMIN_LINK_DOWN || at->code == ADMIN_ROUTER_LINK_DOWN)
            return TIMEOUTS(TIMEOUTS_OF_LINK);
        if (at->code == ADMIN_NODE_SLOW && at->node == shard->leader_node)
            return TIMEOUTS(TIMEOUTS_OF_LEADER);
        has_locks |= at->code == ADMIN_TRANSACTION_OLD && at->group == shard->id;
    }
    return has_locks ? TIMEOUTS(TIMEOUTS_OF_LOCKS) : TIMEOUTS(TIMEOUTS_UNEXPLAINED);
}

static void shard_judge(const struct shard *shard, struct admin_health *health)
{
    const struct admin_about about = {.group = shard->id};
    const struct sum *sum = &shard->sums[MONITOR_FAILURE_UNREACHABLE];
    if (sum->routers > 0)
        ADMIN_HEALTH_ADD(health, admin_about_outage(about), GROUP_UNREACHABLE, shard->id,
                         routers_text(sum).text, admin_duration(sum->seconds * UINT64_C(1000)).text,
                         shard->leader_node);
    sum = &shard->sums[MONITOR_FAILURE_TIMEOUTS];
    if (sum->routers > 0)
        admin_health_add(health, admin_about_outage(about), timeouts_problem(shard, sum, health));
    sum = &shard->sums[MONITOR_FAILURE_OVERLOAD];
    if (sum->routers > 0)
        ADMIN_HEALTH_ADD(health, about, GROUP_OVERLOADED, shard->id, routers_text(sum).text,
                         commands_text(sum).text);
}

/* A node that is down, or has only just started, explains why the router does not reach it. */
static void links_judge(const struct admin_routers *routers, const struct admin_status_node *node,
                        struct admin_health *health)
{
    struct sum sum = {0};
    if (node->report == NULL || node->report->uptime_ms < MONITOR_NEW_LEADER_MS)
        return;
    for (size_t r = 0; r < routers->count; r++) {
        const struct admin_router *at = &routers->list[r];
        for (size_t i = 0; at->state == WIRE_ROUTER_SERVING && i < at->report->proxied_count; i++) {
            if (at->report->proxied_nodes[i] == node->report->node && sum.routers++ == 0)
                sum.first = at;
        }
    }
    if (sum.first != NULL)
        ADMIN_HEALTH_ADD(health, admin_about_node(node->report->node), ROUTER_LINK_DOWN,
                         node->report->node, routers_text(&sum).text, node->address);
}

void admin_failures_judge(const struct admin_status *status, const struct admin_routers *routers,
                          struct admin_health *health)
{
    struct shards shards = {0};
    /* Load balancers avoid a router that is not ready, so the cluster is available while another one is. */
    struct admin_about cut_off = admin_about_outage(admin_about_cluster());
    for (size_t i = 0; i < routers->count; i++)
        cut_off.is_outage &= !admin_router_is_ready(&routers->list[i]);
    for (size_t i = 0; i < status->count; i++)
        links_judge(routers, &status->nodes[i], health);
    for (size_t i = 0; i < routers->count; i++) {
        const struct admin_router *router = &routers->list[i];
        if (router->state == WIRE_ROUTER_SERVING && sums_add(&shards, status, router) &&
            router->report->serves_nothing)
            ADMIN_HEALTH_ADD(health, cut_off, ROUTER_CUT_OFF, router->address);
    }
    for (size_t i = 0; i < shards.count; i++)
        shard_judge(&shards.list[i], health);
    free(shards.list);
}
