#include "admin/change/nodes/rule.h"

#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "ring/order/guard.h"

static void print_spoiler(FILE *out, const struct cluster_map_node *node)
{
    if (node->zone[0] == '\0')
        fprintf(out, "node %u has no zone. %s gives it one.\n", node->id,
                ADMIN_COMMAND("node zone %u NAME", node->id));
    else
        fprintf(out, "node %u is in zone %s, and another node of its host %s is not.\n", node->id,
                node->zone, node->host);
}

static void copy_without_zones(const struct cluster_map *map, struct cluster_map *ret_copy)
{
    cluster_map_init(ret_copy, map->allocator);
    cluster_map_copy(ret_copy, map);
    for (uint32_t at = 0; at < map->node_count; at++)
        ret_copy->nodes[at].zone[0] = '\0';
}

/* The guard names one risk, and that of zones first. An operator who may accept the risks must learn of hosts too. */
void admin_rule_warn(const struct cluster_map *map, const struct cluster_map *later)
{
    struct wire_reason first, second;
    struct cluster_map before, after;
    if (order_guard_spread(map, later, &first))
        return;
    admin_harm(ADMIN_ENDS_PROTECTION, "%s.", first.text);
    copy_without_zones(map, &before);
    copy_without_zones(later, &after);
    if (!order_guard_spread(&before, &after, &second) && second.code != first.code)
        admin_harm(ADMIN_ENDS_PROTECTION, "%s.", second.text);
    cluster_map_fini(&before);
    cluster_map_fini(&after);
}

void admin_rule_warn_of_zone(const struct cluster_map *map, const struct cluster_map_node *node,
                             const char *zone)
{
    struct cluster_map later;
    cluster_map_init(&later, map->allocator);
    cluster_map_copy(&later, map);
    admin_store(later.nodes[node - map->nodes].zone, CLUSTER_ZONE_SIZE, "%s", zone);
    admin_rule_warn(map, &later);
    cluster_map_fini(&later);
}

uint32_t admin_rule_violations(const struct cluster_map *map)
{
    struct cluster_spread spread;
    uint32_t count = 0;
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_spread_set set = cluster_spread_set_of(map, &map->groups[g]);
        count += cluster_spread_is_violated(&spread, &set);
    }
    return count;
}

void admin_rule_advise(FILE *out, const struct cluster_map *map)
{
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    if (spread.zone_spoiler != 0) {
        fputs("Zones do not count, because ", out);
        print_spoiler(out, cluster_map_find_node(map, spread.zone_spoiler));
    }
    uint32_t count = admin_rule_violations(map);
    if (count > 0)
        fprintf(out, "%u %s too many replicas on one host or in one zone. %s moves them.\n", count,
                count == 1 ? "shard has" : "shards have", ADMIN_COMMAND("replica balance"));
}
