/*
 * The commands `leader transfer`, `leader balance` and `leader prefer`. The map does not say who leads, so
 * they ask the present leaders directly, and look whether the wanted ones have taken over.
 */
#include <string.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "admin/nodes/commands.h"
#include "admin/nodes/rule.h"
#include "cluster/leaders.h"

enum { TRANSFER_MS_MAX = 15000, LOOK_INTERVAL_MS = 200 };

#define LEADER_HELP                                                                                \
    "Requests of a shard wait for a moment while its leader changes, and none fails.\n"            \
    "\n"                                                                                           \
    "Exit status: 0, the wanted nodes lead; 1, some do not; 2, the command line is wrong.\n"       \
    "Field of --json: moved, the number of shards that got another leader.\n"

struct transfers {
    uint32_t groups[CLUSTER_GROUPS_MAX], nodes[CLUSTER_GROUPS_MAX];
    size_t count;
};

static void add(struct transfers *transfers, uint32_t group, uint32_t node)
{
    transfers->groups[transfers->count] = group;
    transfers->nodes[transfers->count++] = node;
}

/* Returns the node that leads the group, or 0. */
static uint32_t leader_of(const struct admin_view *view, uint32_t id)
{
    const struct cluster_map_group *group = cluster_map_find_group(&view->map, id);
    const struct cluster_map_replica *leader =
        group == NULL ? NULL : admin_view_leader(view, group);
    return leader == NULL ? 0 : leader->node;
}

/* Returns why the replica should not lead, or NULL. */
static const char *obstacle_of(const struct admin_view *view,
                               const struct cluster_map_replica *replica)
{
    if (replica == NULL)
        return "has no replica of the group";
    const Torc__Wire__StatusReply *node = admin_view_node(view, replica->node);
    const Torc__Wire__ReplicaStatus *status = admin_view_replica(view, replica);
    if (node == NULL)
        return "does not answer";
    if (status == NULL || !replica->voter || status->trouble[0] != '\0' || status->rebuild != NULL)
        return "has a replica that is not ready";
    if (replica->fate != CLUSTER_STAYS ||
        cluster_map_find_node(&view->map, replica->node)->state != CLUSTER_NODE_ACTIVE)
        return "gives its replica up";
    return node->slow ? "is slow" : node->disk_full ? "has a full disk" : NULL;
}

/* ---- The plan of a balance ---- */

static uint32_t position(const struct cluster_map *map, uint32_t node)
{
    return (uint32_t)(cluster_map_find_node(map, node) - map->nodes);
}

static struct cluster_leader_choice
choice_of(const struct admin_view *view, const struct cluster_map_group *group, uint32_t leader)
{
    struct cluster_leader_choice choice = {.leader = position(&view->map, leader)};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (obstacle_of(view, &group->replicas[i]) == NULL)
            choice.candidates[choice.candidate_count++] =
                position(&view->map, group->replicas[i].node);
    }
    cluster_leaders_keep_to_zone(&view->map, &choice);
    return choice;
}

/* Leaves out group 0, which has little work, and shards without a leader. */
static void plan_balance(const struct admin_view *view, struct transfers *plan)
{
    static struct cluster_leader_choice choices[CLUSTER_GROUPS_MAX];
    static struct transfers present;
    const struct cluster_map *map = &view->map;
    present.count = 0;
    for (uint32_t g = 1; g < map->group_count; g++) {
        uint32_t leader = leader_of(view, map->groups[g].id);
        if (leader == 0)
            continue;
        choices[present.count] = choice_of(view, &map->groups[g], leader);
        add(&present, map->groups[g].id, leader);
    }
    cluster_leaders_plan(choices, present.count);
    for (size_t i = 0; i < present.count; i++) {
        if (map->nodes[choices[i].leader].id != present.nodes[i])
            add(plan, present.groups[i], map->nodes[choices[i].leader].id);
    }
}

/* ---- Carrying a plan out ---- */

static void tell(const struct admin_view *view, const struct cluster_map_node *node,
                 Torc__Wire__TransferLeaders *transfer)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = transfer;
    const struct admin_question question = {.address = node->address,
                                            .node = node->id,
                                            .type = WIRE_TYPE_PLACE,
                                            .body = &place.base,
                                            .answer_type = WIRE_TYPE_RESULT,
                                            .timeout_ms = ADMIN_STATUS_TIMEOUT_MS};
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    struct wire_envelope answer;
    if (admin_caller_ask(caller, &question, &answer) != TORC_OK)
        fprintf(stderr, "node %u does not answer\n", node->id);
    admin_caller_free(caller);
}

/* Asks a node to hand over the groups of the plan that it leads. `leaders` has the order of the plan. */
static void ask(const struct admin_view *view, const struct cluster_map_node *node,
                const struct transfers *plan, const uint32_t *leaders)
{
    static struct transfers own;
    own.count = 0;
    for (size_t i = 0; i < plan->count; i++) {
        if (leaders[i] == node->id && plan->nodes[i] != node->id)
            add(&own, plan->groups[i], plan->nodes[i]);
    }
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    transfer.groups = own.groups;
    transfer.nodes = own.nodes;
    transfer.n_groups = transfer.n_nodes = own.count;
    if (own.count > 0)
        tell(view, node, &transfer);
}

/* Keeps the node from handing the group on to balance the leaders. */
static void pin(const struct admin_view *view, uint32_t group, uint32_t node)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    transfer.pins = &group;
    transfer.n_pins = 1;
    const struct cluster_map_node *found = cluster_map_find_node(&view->map, node);
    if (found != NULL)
        tell(view, found, &transfer);
}

static void unpin_all(const struct admin_view *view)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    transfer.unpins = true;
    for (uint32_t i = 0; i < view->map.node_count; i++) {
        if (admin_view_node(view, view->map.nodes[i].id) != NULL)
            tell(view, &view->map.nodes[i], &transfer);
    }
}

static int carry_out(struct admin_view *view, const struct transfers *plan)
{
    static uint32_t leaders[CLUSTER_GROUPS_MAX];
    uint64_t deadline_ms = admin_now_ms() + TRANSFER_MS_MAX;
    /* A leader takes no writes while it tries to hand over, so the pauses between the tries grow. */
    for (unsigned pause_ms = LOOK_INTERVAL_MS;; pause_ms *= 2) {
        size_t open = plan->count;
        for (size_t i = 0; i < plan->count; i++) {
            leaders[i] = leader_of(view, plan->groups[i]);
            open = leaders[i] == plan->nodes[i] ? open : i;
        }
        if (open == plan->count)
            return 0;
        if (admin_now_ms() + pause_ms >= deadline_ms)
            return admin_fail("node %u has not taken group %u over; `torc-admin status` shows "
                              "whether it lags or is cut off",
                              plan->nodes[open], plan->groups[open]);
        for (uint32_t i = 0; i < view->map.node_count; i++)
            ask(view, &view->map.nodes[i], plan, leaders);
        admin_sleep_ms(pause_ms);
        admin_view_refresh(view);
    }
}

/* A balance that leaves shards without a leader has not reached its goal. */
static int check_all_are_led(const struct admin_view *view)
{
    uint32_t count = 0;
    for (uint32_t g = 1; g < view->map.group_count; g++)
        count += admin_view_leader(view, &view->map.groups[g]) == NULL;
    if (count == 0)
        return 0;
    return admin_fail("%u %s no leader, so the command balanced only the other shards; "
                      "`torc-admin status` says what is wrong",
                      count, count == 1 ? "shard has" : "shards have");
}

/* ---- The commands ---- */

static int transfer(struct admin_view *view, char **arguments, struct transfers *plan)
{
    const struct cluster_map_group *group = admin_view_named_group(view, arguments[0]);
    const struct cluster_map_node *node =
        group == NULL ? NULL : admin_view_named_node(view, arguments[1]);
    if (node == NULL)
        return 2;
    const char *obstacle = obstacle_of(view, cluster_map_replica_on(group, node->id));
    if (obstacle != NULL)
        return admin_fail(
            "node %u cannot lead group %u: it %s. `torc-admin replica list` shows the others",
            node->id, group->id, obstacle);
    uint32_t group_id = group->id, node_id = node->id; /* The view gets newer maps. */
    if (leader_of(view, group_id) != node_id)
        add(plan, group_id, node_id);
    int code = carry_out(view, plan);
    if (code == 0)
        pin(view, group_id, node_id);
    return code;
}

static int balance(struct admin_view *view, struct transfers *plan)
{
    unpin_all(view);
    plan_balance(view, plan);
    int code = carry_out(view, plan);
    return code != 0 ? code : check_all_are_led(view);
}

static void print_result(const struct transfers *plan, bool json)
{
    if (json)
        admin_json_print(json_pack("{s:I}", "moved", (json_int_t)plan->count));
    else
        printf("Done: %zu %s another leader.\n", plan->count,
               plan->count == 1 ? "shard has" : "shards have");
}

static int run(const struct admin_usage *usage, int argc, char **argv)
{
    static struct admin_view view;
    static struct transfers plan;
    struct admin_command_line line;
    int code = admin_command_line_read(usage, NULL /* json_help */, argc, argv, &line);
    if (code >= 0)
        return code;
    code = admin_view_open(&view, &line.where);
    if (code == 0)
        code =
            line.positional_count == 0 ? balance(&view, &plan) : transfer(&view, argv + 1, &plan);
    if (code == 0)
        print_result(&plan, line.json);
    admin_view_close(&view);
    return code;
}

int admin_leader_transfer_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader transfer GROUP NODE [OPTIONS]",
        "Lets NODE lead SHARD, until the next election or `leader balance`.\n"
        "Shard 0 keeps the cluster map.\n" LEADER_HELP,
        "  torc-admin leader transfer 3 2\n", 2, 2};
    return run(&usage, argc, argv);
}

int admin_leader_balance_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin leader balance [OPTIONS]",
        "Spreads the leaders of the shards evenly over the nodes, at once. No data moves.\n"
        "Nodes do that by themselves too, but not while a node is down. If a zone is preferred,\n"
        "its nodes lead all shards that they can.\n" LEADER_HELP,
        "  torc-admin leader balance --nodes tcp://10.0.0.1:7380\n", 0, 0};
    return run(&usage, argc, argv);
}

/* Returns 0 once the view has a map that prefers the zone. */
static int prefer(struct admin_view *view, char *zone, FILE *out)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    if (admin_rule_check_level(&view->map) != 0)
        return 1;
    Torc__Wire__PreferZone change = TORC__WIRE__PREFER_ZONE__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.zone = zone;
    place.id = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_PREFER_ZONE;
    place.prefer_zone = &change;
    if (admin_place(view->status.map, &place, ADMIN_PLACE_TIMEOUT_MS, text) != TORC_OK)
        return admin_fail("%s", text);
    if (zone[0] == '\0')
        fputs("No zone is preferred.\n", out);
    else
        fprintf(out, "Zone %s is preferred.\n", zone);
    admin_view_refresh(view);
    if (strcmp(view->map.preferred_zone, zone) == 0)
        return 0;
    return admin_fail(
        "the nodes that answer do not have that in their maps, so no leader has moved. "
        "`torc-admin leader balance` moves them");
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
        "shard.\n" LEADER_HELP,
        "  torc-admin leader prefer rack-a --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin leader prefer --none\n",
        0, 1};
    static struct admin_view view;
    static struct transfers plan;
    struct admin_target_options where = {NULL, NULL};
    bool none = false, json = false;
    const struct admin_option options[] = {
        {"--none", ADMIN_OPTION_FLAG, NULL, "prefer no zone any more", &none, 0, 0},
        ADMIN_TARGET_OPTIONS(where),
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs", &json, 0, 0},
    };
    size_t count;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &count);
    if (code >= 0)
        return code;
    char *zone = count == 1 ? argv[1] : "";
    if (none == (zone[0] != '\0'))
        return admin_refuse("give either the name of a zone, or --none");
    code = admin_view_open(&view, &where);
    if (code == 0)
        code = prefer(&view, zone, json ? stderr : stdout);
    if (code == 0)
        code = balance(&view, &plan);
    if (code == 0)
        print_result(&plan, json);
    admin_view_close(&view);
    return code;
}
