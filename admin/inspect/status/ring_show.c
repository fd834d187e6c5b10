/*
 * admin/inspect/status/ring_show -- `ring show`: the vnodes, bytes and load of each shard, and the last decisions.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/command.h"
#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/table.h"
#include "admin/client/figures_show.h"
#include "admin/client/map.h"
#include "admin/client/redundancy.h"
#include "admin/inspect/status/inspect.h"

enum { LIMIT = 5, LIMIT_MAX = 100000 };

struct ring_facts {
    const struct admin_status *status;
    const struct cluster_map *map;
    uint32_t *counts; /* The number of vnodes of each of the map's groups. */
    struct admin_figures figures;
};

/* ---- For people ---- */

static void redundancy_add(struct admin_redundancy redundancy, struct admin_table *table)
{
    if (redundancy.state > ADMIN_REDUNDANCY_FULL)
        admin_table_add(table, "  (%u of %u replicas work%s)", redundancy.working,
                        redundancy.wanted,
                        redundancy.state == ADMIN_REDUNDANCY_LOST   ? ": no majority"
                        : redundancy.state == ADMIN_REDUNDANCY_NONE ? ": it could not lose another"
                                                                    : "");
}

static void owners_print(const struct ring_facts *facts)
{
    const struct cluster_map *map = facts->map;
    printf("map version %" PRIu64 ", %u vnodes\n\n", map->version, admin_map_vnode_count(map));
    struct admin_table table = admin_table(">shard\t>vnodes\t>share\tnodes");
    for (size_t i = 0; i < map->group_count; i++) {
        const struct cluster_map_group *group = &map->groups[i];
        if (group->id == 0)
            continue;
        admin_table_row(&table, "%u\t%u\t%5.1f%%\t", group->id, facts->counts[i],
                        100.0 * facts->counts[i] / (double)admin_map_vnode_count(map));
        for (size_t j = 0; j < group->replica_count; j++)
            admin_table_add(&table, "%s%u", j == 0 ? "" : " ", group->replicas[j].node);
        redundancy_add(admin_redundancy_of(facts->status, group->id), &table);
    }
    admin_table_print(&table, stdout);
    uint32_t moves = admin_map_moves_left(map);
    if (moves > 0)
        printf("\n"
               "%u %s to move; %s shows them\n",
               moves, moves == 1 ? "vnode is" : "vnodes are", ADMIN_COMMAND("move list"));
}

static void excess_print(const struct admin_figures *figures)
{
    const struct admin_figure *fullest = figures->shards, *busiest = figures->shards;
    for (size_t i = 1; i < figures->shard_count; i++) {
        const struct admin_figure *shard = &figures->shards[i];
        fullest = shard->size_ratio > fullest->size_ratio ? shard : fullest;
        busiest = shard->load_ratio > busiest->load_ratio ? shard : busiest;
    }
    if (fullest->size_ratio > 0)
        printf("the fullest is shard %u, with %.2f times its share of the data\n", fullest->shard,
               fullest->size_ratio);
    if (busiest->load_ratio > 0)
        printf("the busiest is shard %u, with %.2f times its share of the load\n", busiest->shard,
               busiest->load_ratio);
}

static void figures_print(const struct admin_figures *figures, size_t limit)
{
    if (figures->knows_any) {
        admin_figures_print(figures, "size and load", figures->shards, figures->shard_count,
                            stdout);
        excess_print(figures);
        admin_figures_print_top(figures, "largest vnodes", figures->vnodes, figures->vnode_count,
                                CLUSTER_BY_SIZE, limit, stdout);
        admin_figures_print_top(figures, "busiest vnodes", figures->vnodes, figures->vnode_count,
                                CLUSTER_BY_LOAD, limit, stdout);
    }
    admin_figures_print_missing(figures, stdout);
}

static void decisions_print(const struct cluster_map *map, size_t limit)
{
    size_t count = map->balancing.decision_count, first = count > limit ? count - limit : 0;
    for (size_t i = first; i < count; i++)
        printf("%s%s\n", i == first ? "\n" : "",
               admin_decision_text(&map->balancing.decisions[i]).text);
}

/* ---- For programs ---- */

static json_t *groups_json(const struct ring_facts *facts)
{
    const struct cluster_map *map = facts->map;
    json_t *groups = json_array();
    for (size_t i = 0; i < map->group_count; i++) {
        const struct cluster_map_group *group = &map->groups[i];
        if (group->id == 0)
            continue;
        json_t *nodes = json_array();
        for (size_t j = 0; j < group->replica_count; j++)
            json_array_append_new(nodes, json_integer(group->replicas[j].node));
        ADMIN_JSON_APPEND(groups, "group", group->id, "vnodes", facts->counts[i], "share",
                          facts->counts[i] / (double)admin_map_vnode_count(map), "nodes", nodes,
                          "usage",
                          admin_figure_json(admin_figures_shard(&facts->figures, group->id)));
        admin_redundancy_json_add(json_array_get(groups, json_array_size(groups) - 1),
                                  facts->status, group->id);
    }
    return groups;
}

static void ring_print_json(const struct ring_facts *facts)
{
    const struct cluster_map *map = facts->map;

    json_t *owners = json_array(), *decisions = json_array(), *decided_by = json_array();
    for (uint32_t v = 0; v < admin_map_vnode_count(map); v++) {
        json_array_append_new(owners, json_integer(map->owners[v]));
        json_array_append_new(
            decided_by, admin_json_number(admin_map_decision(map, v) != NULL, map->decided_by[v]));
    }
    for (size_t i = 0; i < map->balancing.decision_count; i++)
        json_array_append_new(decisions, admin_decision_json(&map->balancing.decisions[i]));
    admin_json_print(ADMIN_JSON("map_version", map->version, "vnodes", admin_map_vnode_count(map),
                                "moves", admin_map_moves_left(map), "groups", groups_json(facts),
                                "owners", owners, "vnode_usage",
                                admin_figures_columns_json(&facts->figures), "usage_missing",
                                admin_json_label(facts->figures.missing.text), "decisions",
                                decisions, "decided_by", decided_by));
}

/* ---- The command ---- */

static void ring_show(const struct admin_target *target, const struct cluster_map *map, bool json,
                      size_t limit)
{
    static struct admin_status status;
    struct ring_facts facts = {.status = &status,
                               .map = map,
                               .counts = admin_array(map->group_count + 1, sizeof(uint32_t))};
    for (size_t vnode = 0; vnode < admin_map_vnode_count(map); vnode++) {
        for (size_t i = 0; i < map->group_count; i++)
            facts.counts[i] += map->groups[i].id == map->owners[vnode];
    }
    admin_status_discover(target, &status);
    admin_figures_ask(&status, map, &facts.figures);
    if (json) {
        ring_print_json(&facts);
    } else {
        owners_print(&facts);
        figures_print(&facts.figures, limit);
        decisions_print(map, limit);
    }
    admin_figures_free(&facts.figures);
    admin_status_free(&status);
    free(facts.counts);
}

static const struct admin_usage usage = {
    "torc-admin ring show [--nodes ADDRESSES | --dir DIR] [--limit N] [--json]",
    "Shows each shard's vnodes, nodes, size and load, the largest and the busiest vnodes, and\n"
    "the last decisions to move something. The load counts reads, writes and their bytes, as the\n"
    "number of small reads that cost as much.\n"
    "A shard that lacks a replica says so, and whether it could lose another.\n" ADMIN_EXIT_HELP
    "\nFields of --json:\n"
    "  map_version, vnodes  version of the cluster map; how many vnodes there are\n"
    "  moves                how many of them are to move to another shard\n"
    "  groups[]             of each shard: group (its id), vnodes, share (0 to 1), nodes, "
    "and:\n" ADMIN_REDUNDANCY_JSON_HELP
    "                       Its usage has:\n" ADMIN_FIGURE_FIELDS_HELP ADMIN_FIGURE_RATIOS_HELP
    "  owners[]             the shard of each vnode, from vnode 0 on\n"
    "  vnode_usage          the fields of usage, each an array like owners; null: none is known\n"
    "  usage_missing        why some sizes or loads are not known, or null\n"
    "  decided_by[]         like owners: the number of the vnode's last decision, or null\n"
    "  decisions[]          the last 64, the oldest first:\n" ADMIN_DECISION_FIELDS_HELP,
    "  torc-admin ring show\n"
    "  torc-admin ring show --json | jq '.groups'\n",
    0, 0};

int admin_ring_main(int argc, char **argv)
{
    static struct admin_target target;
    bool json = false;
    uint64_t limit = LIMIT;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list at most so many vnodes and decisions (5)",
         &limit, 0, LIMIT_MAX},
        ADMIN_FLAG_OPTION("--json", "for programs, with every vnode", &json),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    struct cluster_map *map;
    code = admin_target_open(&where, &target, &map);
    if (code != 0)
        return code;
    ring_show(&target, map, json, (size_t)limit);
    admin_map_free(map);
    return 0;
}
