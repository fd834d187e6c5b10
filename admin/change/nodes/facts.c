#include "admin/change/nodes/facts.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "ring/cluster/decision.h"

enum { USAGE_WAIT_MS = 15000 };

int admin_facts_read_by(const char *text, const struct cluster_map *map,
                        enum cluster_measure *ret_by)
{
    for (enum cluster_measure by = CLUSTER_BY_VNODES; by <= CLUSTER_BY_LOAD; by++) {
        if (text == NULL ? by == map->balancing.by : strcmp(text, cluster_measure_name(by)) == 0) {
            *ret_by = by;
            return 0;
        }
    }
    return admin_refuse("--by takes size, load or vnodes, not '%s'", text == NULL ? "" : text);
}

/* ---- Gathering ---- */

int admin_facts_gather(const struct admin_view *view, enum cluster_measure by,
                       struct admin_facts *ret_facts)
{
    static const char advice[] = "Try again later, or balance by numbers with --by vnodes";
    struct admin_ring_usage usage;
    if (by == CLUSTER_BY_VNODES) {
        admin_facts_of(view, NULL /* usage */, ret_facts);
        return 0;
    }
    if (view->status.map == NULL)
        return admin_fail("%s", ADMIN_NO_MORE_ANSWERS);
    /* A shard without a leader tells no usage, and must not keep the others from being balanced. */
    bool waits = admin_view_count_leaderless(view) == 0, by_load = by == CLUSTER_BY_LOAD;
    if (waits)
        (void)admin_usage_wait(&view->status, by_load, USAGE_WAIT_MS, &usage);
    else
        admin_usage_ask(&view->status, &usage);
    admin_facts_of(view, &usage, ret_facts);
    int code = 0;
    if (by_load && !usage.knows_load && waits)
        code = admin_fail("the load is not known: %s. %s", usage.why_no_load.text, advice);
    else if (ret_facts->unsized != 0)
        code = admin_fail("no node knows the size of shard %u yet. %s", ret_facts->unsized, advice);
    admin_usage_free(&usage);
    return code;
}

/* ---- Showing ---- */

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
