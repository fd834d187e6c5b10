/*
 * The commands `leader transfer`, `leader balance` and `leader prefer`.
 */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/change/nodes/commands.h"
#include "admin/change/nodes/facts.h"
#include "admin/change/nodes/leaders.h"
#include "admin/client/changes.h"
#include "admin/client/names.h"
#include "ring/order/tolerance.h"

enum { BALANCE_ROUNDS_MAX = 3 };

#define LEADER_HELP                                                                                \
    "Requests of a shard wait for a moment while its leader changes, and none fails.\n"            \
    "\n"                                                                                           \
    "Exit status: 0, the wanted nodes lead; 1, some do not; 2, the command line is wrong.\n"       \
    "Fields of --json:\n"                                                                          \
    "  moved       the number of shards that got another leader\n"

static void print_done(uint32_t count)
{
    printf("Done: %u %s another leader.\n", count, count == 1 ? "shard has" : "shards have");
}

/* ---- leader transfer ---- */

static int transfer(struct admin_view *view, char **arguments, bool json)
{
    const struct cluster_map_group *group = admin_view_named_group(view, arguments[0]);
    const struct cluster_map_node *node =
        group == NULL ? NULL : admin_names_one(&view->map, arguments[1]);
    if (node == NULL)
        return 2;
    const char *obstacle = admin_facts_obstacle(view, cluster_map_replica_on(group, node->id));
    if (obstacle != NULL)
        return admin_fail("node %u cannot lead shard %u: it %s. %s shows the others", node->id,
                          group->id, obstacle, ADMIN_COMMAND("replica list"));
    bool has_moved;
    int code = admin_leaders_transfer(view, group->id, node->id, &has_moved);
    if (code == 0 && json)
        admin_json_print(ADMIN_JSON("moved", json_integer(has_moved)));
    else if (code == 0)
        print_done(has_moved);
    return code;
}

int admin_leader_transfer_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader transfer SHARD NODE [OPTIONS]",
        "Lets NODE lead SHARD, until the next election or `leader balance`.\n"
        "NODE is a number, an address or a host. Shard 0 keeps the cluster map.\n" LEADER_HELP,
        "  torc-admin leader transfer 3 db2\n", 2, 2};
    return admin_view_main(&usage, &(struct admin_view_command){admin_view_open, .run = transfer},
                           argc, argv);
}

/* ---- leader balance ---- */

static int balance(struct admin_view *view, enum cluster_measure by, bool json)
{
    static struct admin_facts facts;
    static struct cluster_leader_plan plan;
    const struct cluster_plan_options options = order_tolerance_of_nodes(by);
    int code = admin_facts_gather(view, by, &facts);
    if (code != 0)
        return code;
    cluster_leader_plan(&facts.facts, &options, CLUSTER_FROM_PRESENT, &plan);
    uint32_t count = plan.figures.count;
    /* The figures have the order of this map's nodes, and the view is about to get newer maps. */
    json_t *fields = admin_facts_json(&view->map, &plan.figures);
    if (!json)
        admin_facts_print(stdout, &view->map, &plan.figures, by, "leaders");
    if (!admin_is_dry_run)
        code = admin_leaders_balance(view, &facts.facts, &plan);
    /* The nodes count leaders too. A hand-over that a node began while the command looked is missing
     * in the plan, and can leave the numbers uneven. So the command plans again from the result. */
    for (unsigned round = 1; round < BALANCE_ROUNDS_MAX && !admin_is_dry_run && code == 0 &&
                             by == CLUSTER_BY_VNODES && plan.figures.count > 0;
         round++) {
        code = admin_facts_gather(view, by, &facts);
        if (code != 0)
            break;
        cluster_leader_plan(&facts.facts, &options, CLUSTER_FROM_PRESENT, &plan);
        count += plan.figures.count;
        if (plan.figures.count > 0)
            code = admin_leaders_balance(view, &facts.facts, &plan);
    }
    ADMIN_JSON_SET(fields, "moved", count);
    if (code == 0 && json)
        admin_json_print(json_incref(fields));
    else if (code == 0 && admin_is_dry_run)
        printf("%u %s would get another leader.\n", count, count == 1 ? "shard" : "shards");
    else if (code == 0)
        print_done(count);
    json_decref(fields);
    return code;
}

int admin_leader_balance_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader balance [--by size|load|vnodes] [--dry-run] [OPTIONS]",
        "Spreads the leaders of the shards evenly over the nodes, at once. No data moves.\n"
        "By vnodes it counts leaders. Nodes do that by themselves too, but not while a node is "
        "down.\n"
        "By size or load it weighs them, and the nodes keep to the result until the next balance.\n"
        "If a zone is preferred, its nodes lead all shards that they can.\n" LEADER_HELP
            ADMIN_FACTS_FIELDS_HELP,
        "  torc-admin leader balance --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin leader balance --by load --dry-run\n",
        0, 0};
    static struct admin_view view;
    struct admin_target_options where = {NULL, NULL};
    const char *by_text = NULL;
    const struct admin_option options[] = {
        ADMIN_FACTS_BY_OPTION(&by_text),
        ADMIN_TARGET_OPTIONS(where),
    };
    enum cluster_measure by;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = admin_view_open(&view, &where);
    if (code == 0)
        code = admin_facts_read_by(by_text, &view.map, &by);
    if (code == 0)
        code = balance(&view, by, admin_is_json);
    admin_view_close(&view);
    return code;
}

/* ---- leader prefer ---- */

/* Returns 0 once the view has a map that prefers the zone. */
static int prefer(struct admin_view *view, char *zone, FILE *out)
{
    if (admin_outcome_check(admin_change_send(view->status.map, admin_change_prefer_zone(zone))) !=
        0)
        return 1;
    if (zone[0] == '\0')
        fputs("No zone is preferred.\n", out);
    else
        fprintf(out, "Zone %s is preferred.\n", zone);
    admin_view_refresh(view);
    if (strcmp(view->map.preferred_zone, zone) == 0)
        return 0;
    return admin_fail("the nodes that answer do not have that in their maps, so no leader has "
                      "moved. %s moves them",
                      ADMIN_COMMAND("leader balance"));
}

int admin_leader_prefer_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader prefer ZONE|--none [OPTIONS]",
        "Lets the nodes of ZONE lead all shards that have a replica there, such as the zone of "
        "the\n"
        "clients. The leaders move at once, and return by themselves after a failure. While the "
        "zone\n"
        "is down, other nodes lead. `leader transfer` still overrides it for a "
        "shard.\n" LEADER_HELP ADMIN_FACTS_FIELDS_HELP,
        "  torc-admin leader prefer rack-a --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin leader prefer --none\n",
        0, 1};
    static struct admin_view view;
    struct admin_target_options where = {NULL, NULL};
    bool none = false, json = false;
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--none", "prefer no zone any more", &none),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
    };
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    char *zone = count == 1 ? argv[1] : "";
    if (none == (zone[0] != '\0'))
        return admin_refuse("give either the name of a zone, or --none");
    code = admin_view_open(&view, &where);
    if (code == 0)
        code = prefer(&view, zone, json ? stderr : stdout);
    if (code == 0)
        code = balance(&view, view.map.balancing.by, json);
    admin_view_close(&view);
    return code;
}
