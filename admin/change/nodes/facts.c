#include "admin/change/nodes/facts.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "ring/cluster/decision.h"

int admin_facts_read_by(const char *text, enum cluster_measure *ret_by)
{
    for (enum cluster_measure by = CLUSTER_BY_VNODES; by <= CLUSTER_BY_LOAD; by++) {
        if (strcmp(text, cluster_measure_name(by)) == 0) {
            *ret_by = by;
            return 0;
        }
    }
    return admin_refuse("--by takes size, load or vnodes, not '%s'", text);
}

static struct admin_text amount_text(enum cluster_measure by, uint64_t amount)
{
    return by == CLUSTER_BY_SIZE ? admin_bytes(amount) : admin_count((amount + 30) / 60);
}

void admin_facts_print(FILE *out, const struct cluster_map *map,
                       const struct cluster_plan_figures *figures, enum cluster_measure asked,
                       const char *things)
{
    enum cluster_measure by = figures->by;
    if (by != asked)
        fprintf(out, "The shards are nearly %s, so the plan goes by the numbers of %s.\n",
                asked == CLUSTER_BY_SIZE ? "empty" : "idle", things);
    struct admin_table table = admin_table(">node");
    if (by == CLUSTER_BY_VNODES)
        admin_table_add(&table, "\t>%s\t>afterwards", things);
    else
        admin_table_add(&table, "\t>%s\t>afterwards\t>share",
                        by == CLUSTER_BY_SIZE ? "data" : "load");
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct cluster_node_figures *node = &figures->nodes[at];
        if (by == CLUSTER_BY_VNODES)
            admin_table_row(&table, "%u\t%u\t%u", map->nodes[at].id, (unsigned)node->before,
                            (unsigned)node->after);
        else
            admin_table_row(&table, "%u\t%s\t%s\t%s", map->nodes[at].id,
                            amount_text(by, node->before).text, amount_text(by, node->after).text,
                            amount_text(by, node->share).text);
    }
    admin_table_print(&table, out);
    if (by == CLUSTER_BY_LOAD)
        fputs("Load is in reads per second; writes and large values count as several.\n", out);
}

void admin_facts_advise(FILE *out, const struct cluster_map *map)
{
    if (map->balancing.by != CLUSTER_BY_VNODES)
        fprintf(out, "This command counts replicas. Afterwards, %s evens the nodes out by %s.\n",
                ADMIN_COMMAND("replica balance"), cluster_measure_name(map->balancing.by));
}

json_t *admin_facts_json(const struct cluster_map *map, const struct cluster_plan_figures *figures)
{
    json_t *nodes = json_array();
    for (uint32_t at = 0; at < map->node_count; at++) {
        const struct cluster_node_figures *node = &figures->nodes[at];
        ADMIN_JSON_APPEND(nodes, "node", map->nodes[at].id, "before", node->before, "after",
                          node->after, "share", node->share);
    }
    return ADMIN_JSON("by", cluster_measure_name(figures->by), "nodes", nodes);
}
