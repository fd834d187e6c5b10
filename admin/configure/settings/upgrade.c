#include "admin/configure/settings/upgrade.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/cli/wait.h"
#include "admin/client/changes.h"
#include "admin/client/level.h"
#include "admin/client/name_wait.h"
#include "admin/client/names.h"
#include "admin/client/routers.h"
#include "admin/client/view.h"
#include "lib/base/version.h"

enum { ASK_MS = 2000, PAUSE_MS = 100, TIMEOUT_MS_DEFAULT = 30000 };

/* ---- The levels of the nodes ---- */

static uint32_t level_of(const struct cluster_map *map)
{
    return map->feature_level == 0 ? TORC_LEVEL_MIN : map->feature_level;
}

static bool is_left_out(const struct admin_upgrade_options *options, uint32_t node)
{
    size_t i = 0;
    while (i < options->without_count && options->without[i] != node)
        i++;
    return i < options->without_count;
}

/* Returns the highest level that any node of the map supports, and at least the lowest one that serves. */
static uint32_t highest_level(const struct admin_status *status)
{
    uint32_t highest =
        admin_level_is_old(status->map) ? TORC_LEVEL_SERVED : status->map->feature_level;
    for (size_t i = 0; i < status->map->node_count; i++) {
        const struct admin_status_node *node =
            admin_status_listed(status, status->map->nodes[i].id);
        if (node != NULL && node->report != NULL && node->report->level_max > highest)
            highest = node->report->level_max;
    }
    return highest;
}

/* Returns the highest level that the cluster can have with this node. If that is below `highest`,
 * adds a line to the obstacles. */
static uint32_t node_judge(const struct admin_status *status, const struct cluster_map_node *named,
                           uint32_t highest, struct base_builder *obstacles)
{
    const struct admin_status_node *node = admin_status_listed(status, named->id);
    const char *line = obstacles->size == 0 ? "" : "\n";
    uint32_t from = level_of(status->map);
    if (node == NULL || node->report == NULL) {
        base_builder_format(
            obstacles,
            "%snode %u at %s %s: start it, with a torc of this version. If its data is "
            "lost, --without %u continues without it",
            line, named->id, named->address, node == NULL ? "does not answer" : node->reason,
            named->id);
        return from;
    }
    if (admin_report_is_in_trouble(node->report)) {
        base_builder_format(
            obstacles,
            "%snode %u at %s takes part in nothing: %s. --without %u continues without it", line,
            named->id, named->address, node->report->trouble, named->id);
        return from;
    }
    if (node->report->level_max < highest)
        base_builder_format(
            obstacles,
            "%snode %u at %s runs torc %s, which knows feature levels up to %u, and not "
            "level %u: stop it, install the newer torc there, and start it again",
            line, named->id, named->address, node->report->version, node->report->level_max,
            highest);
    return node->report->level_max;
}

/* The same for the routers that serve. An older one would go on serving, but without what the level promises. For
 * example, it would grant a right after its revocation was acknowledged. */
static uint32_t routers_judge(const struct admin_status *status, uint32_t highest,
                              struct base_builder *obstacles)
{
    struct admin_routers routers;
    uint32_t lowest = highest;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count; i++) {
        const struct admin_router *router = &routers.list[i];
        if (router->state != WIRE_ROUTER_SERVING || strncmp(router->report->version, "0.", 2) != 0)
            continue;
        unsigned long level = strtoul(router->report->version + 2, NULL, 10);
        if (level >= highest)
            continue;
        lowest = level < lowest ? (uint32_t)level : lowest;
        base_builder_format(
            obstacles,
            "%sthe router at %s runs torc %s, and nodes run level %u: install the newer "
            "torc there, and restart the router",
            obstacles->size == 0 ? "" : "\n", router->address, router->report->version, highest);
    }
    admin_routers_free(&routers);
    return lowest;
}

struct admin_upgrade_plan admin_upgrade_judge(const struct admin_status *status,
                                              const struct admin_upgrade_options *options,
                                              struct base_builder *obstacles)
{
    uint32_t from = level_of(status->map), highest = highest_level(status);
    struct admin_upgrade_plan plan = {.from = from, .to = highest};
    obstacles->size = 0;
    if (highest == from) /* Nothing would change, so no node has to answer. */
        return plan;
    for (size_t i = 0; i < status->map->node_count; i++) {
        const struct cluster_map_node *named = &status->map->nodes[i];
        if (is_left_out(options, named->id))
            continue;
        uint32_t level = node_judge(status, named, highest, obstacles);
        if (level < plan.to)
            plan.to = level;
    }
    uint32_t routers_level = routers_judge(status, highest, obstacles);
    if (routers_level < plan.to)
        plan.to = routers_level;
    if (plan.to < from || plan.to < TORC_LEVEL_SERVED) /* Below that, shard 0 elects no leader. */
        plan.to = from;
    plan.held_up = plan.to < highest;
    return plan;
}

/* ---- Raising it ---- */

struct raising {
    struct admin_caller *caller;
    const struct admin_status *status;
    const struct admin_upgrade_options *options;
    struct admin_error *error;
    /* The first map that was seen with the new level, or 0. Moves may make newer maps faster than the nodes are asked. */
    uint64_t raised_version;
};

/* Has each node mark its stored data. */
static bool mark_all(struct raising *raising, uint32_t level)
{
    const struct cluster_map *map = raising->status->map;
    struct admin_wait wait = admin_wait_until(raising->options->deadline_ms, PAUSE_MS);
    for (size_t i = 0; i < map->node_count; i++) {
        const struct cluster_map_node *node = &map->nodes[i];
        struct admin_outcome outcome;
        if (is_left_out(raising->options, node->id))
            continue;
        do {
            outcome =
                admin_change_tell(raising->caller, node->address, node->id,
                                  admin_change_level(level, true /* of_stored_data */), ASK_MS);
        } while ((outcome.status == TORC_BUSY || outcome.status == TORC_TIMEOUT) &&
                 admin_wait_next(&wait));
        if (outcome.status != TORC_OK)
            return ADMIN_FAIL_INTO(raising->error, "node %u at %s: %s", node->id, node->address,
                                   outcome.why.text);
    }
    return true;
}

/* The placement group raises the level of the map only after all nodes have marked their data. */
static bool raise_to(struct raising *raising, uint32_t level)
{
    if (!mark_all(raising, level))
        return false;
    const uint64_t now_ms = admin_now_ms(), deadline_ms = raising->options->deadline_ms;
    struct admin_change change = admin_change_level(level, false /* of_stored_data */);
    change.timeout_ms = now_ms < deadline_ms ? (unsigned)(deadline_ms - now_ms) : 1;
    const struct admin_outcome outcome = admin_change_send(raising->status->map, change);
    return outcome.status == TORC_OK || ADMIN_FAIL_INTO(raising->error, "%s", outcome.why.text);
}

/* Returns true if all nodes, except those left out, have a map of this level. */
static bool all_have(struct raising *raising, uint32_t level)
{
    static struct admin_target target;
    static struct admin_status now;
    const struct cluster_map *map = raising->status->map;
    memset(&target, 0, sizeof(target));
    target.cluster = raising->status->cluster;
    for (size_t i = 0; i < map->node_count; i++) {
        target.ids[target.count] = map->nodes[i].id;
        admin_store(target.addresses[target.count++], ADMIN_TARGET_ADDRESS_SIZE, "%s",
                    map->nodes[i].address);
    }
    admin_status_discover(&target, &now);
    bool all = now.map != NULL && now.map->feature_level >= level;
    if (!all)
        ADMIN_FAIL_INTO(
            raising->error,
            "the cluster has feature level %u, and no node answers with a map of that level yet",
            level);
    else if (raising->raised_version == 0)
        raising->raised_version = now.map->version;
    for (size_t i = 0; all && i < map->node_count; i++) {
        const struct admin_status_node *node = admin_status_listed(&now, map->nodes[i].id);
        if (is_left_out(raising->options, map->nodes[i].id))
            continue;
        all = node != NULL && node->report != NULL && node->report->level >= level &&
              node->report->map_version >= raising->raised_version;
        if (!all)
            ADMIN_FAIL_INTO(
                raising->error,
                "the cluster has feature level %u, and node %u at %s has not heard of it yet",
                level, map->nodes[i].id, map->nodes[i].address);
    }
    admin_status_free(&now);
    return all;
}

bool admin_upgrade_raise(const struct admin_status *status, uint32_t level,
                         const struct admin_upgrade_options *options, struct admin_error *error)
{
    struct raising raising = {.caller = admin_caller_new(&status->cluster),
                              .status = status,
                              .options = options,
                              .error = error};
    /* Shard 0 of an old cluster may turn out to have no majority, and this version cannot recover it. So the first
     * marks leave the data to the previous release, which can. */
    bool raised = (!admin_level_is_old(status->map) || level == TORC_LEVEL_SERVED ||
                   raise_to(&raising, TORC_LEVEL_SERVED)) &&
                  raise_to(&raising, level);
    admin_caller_free(raising.caller);
    struct admin_wait wait = admin_wait_until(options->deadline_ms, PAUSE_MS);
    while (raised && !all_have(&raising, level))
        raised = admin_wait_next(&wait);
    return raised;
}

/* ---- The command ---- */

struct upgrade {
    struct admin_upgrade_options options;
    struct admin_upgrade_plan plan;
    struct admin_view view;
    struct base_builder obstacles; /* Reasons why the level cannot be higher. */
};

static void nodes_print(const struct upgrade *upgrade)
{
    const struct admin_status *status = &upgrade->view.status;
    struct admin_table table = admin_table(">node\taddress\tversion\t>levels\t>stored");
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (node->report == NULL) {
            admin_table_row(&table, "%u\t%s\t%s", node->id, node->address, node->reason);
            continue;
        }
        struct admin_text range =
            admin_text(node->report->level_min == node->report->level_max ? "%u" : "%u-%u",
                       node->report->level_min, node->report->level_max);
        admin_table_row(&table, "%u\t%s\t%s\t%s\t%u", node->report->node, node->address,
                        node->report->version, range.text, node->report->level);
    }
    admin_table_print(&table, stdout);
    printf("\nthe cluster has feature level %u\n", upgrade->plan.from);
}

static json_t *nodes_json(const struct admin_status *status)
{
    json_t *list = json_array();
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        json_t *json = ADMIN_JSON("node", admin_status_node_id(node), "address", node->address,
                                  "answers", json_boolean(node->report != NULL));
        if (node->report != NULL)
            ADMIN_JSON_SET(json, "version", node->report->version, "level_min",
                           node->report->level_min, "level_max", node->report->level_max, "level",
                           node->report->level);
        json_array_append_new(list, json);
    }
    return list;
}

/* Returns the lines of the text as a JSON array. */
static json_t *problems_json(const char *text)
{
    json_t *list = json_array();
    while (*text != '\0') {
        size_t size = strcspn(text, "\n");
        json_t *line = json_stringn(text, size);
        json_array_append_new(list, line != NULL ? line : json_string("(not UTF-8)"));
        text += size + (text[size] == '\n');
    }
    return list;
}

static void json_print(const struct upgrade *upgrade, uint32_t level, const char *problems)
{
    json_t *json =
        ADMIN_JSON("level", level, "possible", upgrade->plan.to, "nodes",
                   nodes_json(&upgrade->view.status), "problems", problems_json(problems));
    admin_json_write(json, JSON_INDENT(2), stdout);
}

/* Scripts use --json without --yes to look at the levels, also on a terminal. */
static bool is_agreed(const struct upgrade *upgrade)
{
    const struct admin_upgrade_plan *plan = &upgrade->plan;
    if (admin_is_dry_run ? plan->held_up : admin_is_json && !admin_has_yes)
        return false;
    admin_agree_name_cluster(NULL /* where */, upgrade->view.status.cluster.bytes);
    admin_json_plan(ADMIN_JSON("level", plan->from, "possible", plan->to));
    admin_harm(ADMIN_ENDS_PROTECTION,
               "The level rises to %u. From then on no older torc can start on the nodes' data.",
               plan->to);
    return admin_agree("Raise the level?");
}

/* Returns the exit status: 0 if the cluster has the highest level that any of its nodes
 * supports. */
static int upgrade_run(struct upgrade *upgrade)
{
    struct admin_error why = {};
    upgrade->plan =
        admin_upgrade_judge(&upgrade->view.status, &upgrade->options, &upgrade->obstacles);
    const char *obstacles = admin_long_text(&upgrade->obstacles);
    if (!admin_is_json)
        nodes_print(upgrade);
    const struct admin_upgrade_plan *plan = &upgrade->plan;
    bool wanted = plan->to > plan->from, agreed = wanted && is_agreed(upgrade);
    if (admin_dry_run_has_stopped())
        return 1;
    bool raised =
        agreed && admin_upgrade_raise(&upgrade->view.status, plan->to, &upgrade->options, &why);
    if (admin_is_json) {
        const char *problems = why.text[0] != '\0' && !raised ? why.text : obstacles;
        json_print(upgrade, raised ? plan->to : plan->from, problems);
        return (wanted && !raised) || plan->held_up;
    }
    if (plan->held_up)
        admin_fail("these processes are in the way of a higher level:\n%s", obstacles);
    if (agreed && !raised)
        return admin_fail("the level is not raised everywhere: %s; run the same command again, "
                          "which continues from there",
                          why.text);
    if (wanted && !agreed)
        return 1;
    if (raised)
        printf("it has feature level %u now, on all nodes\n", plan->to);
    else if (!plan->held_up)
        printf("no node runs a higher one: there is nothing to do\n");
    return plan->held_up;
}

static int without_add(struct admin_upgrade_options *options, uint32_t id)
{
    if (options->without_count == ADMIN_UPGRADE_WITHOUT_MAX)
        return admin_refuse("--without takes at most %d nodes", ADMIN_UPGRADE_WITHOUT_MAX);
    options->without[options->without_count++] = id;
    return 0;
}

/* Finds the nodes of --without. Returns 0, or 2 after it has printed what is wrong. */
static int without_read(const struct admin_texts *names, struct upgrade *upgrade)
{
    const struct cluster_map *map = upgrade->view.status.map;
    bool named[CLUSTER_MAP_NODES_MAX] = {false};
    int code = 0;

    for (size_t i = 0; i < names->count && code == 0; i++) {
        if (!admin_names_former_node(map, names->items[i]))
            code = admin_names_mark(map, names->items[i], named);
    }
    for (uint32_t at = 0; at < map->node_count && code == 0; at++)
        code = named[at] ? without_add(&upgrade->options, map->nodes[at].id) : 0;

    return code;
}

int admin_upgrade_main(int argc, char **argv)
{
    static struct upgrade upgrade;
    upgrade.obstacles = base_builder_empty(base_allocator_system());
    struct admin_target_options where = {NULL, NULL};
    struct admin_texts without = {.count = 0};
    uint64_t timeout_ms = TIMEOUT_MS_DEFAULT;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_TEXTS_OPTION("--without", "NODE",
                           "do not wait for this node or host, whose data is lost; no older torc "
                           "may ever start on it again",
                           &without),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION", "how long to try (30s)",
         &timeout_ms, 1, BASE_HOUR_MS},
    };
    static const struct admin_usage usage = {
        "torc-admin upgrade [--nodes ADDRESSES | --dir DIR] [--yes] [--json]",
        "Raises the cluster's feature level, after a newer torc was installed everywhere.\n"
        "The level says what nodes store and send: until it is raised, new functions stay off, "
        "and\n"
        "each node can go back to the older torc. Afterwards none can. Shows which levels each\n"
        "node runs, and which node or router is in the way. The same command again is harmless.\n"
        "With --json and without --yes, the command only shows the levels.\n"
        "A cluster below the level of the previous release serves nobody until it is raised.\n"
        "\n"
        "Exit status:\n"
        "  0  the cluster has the highest level that any of its nodes runs\n"
        "  1  it has not: a node or router is in the way, or nobody agreed\n"
        "  2  the command line or a file is wrong, and nothing was asked\n"
        "\n"
        "Fields of --json:\n"
        "  level, possible  the cluster's level now, and the highest that it could have\n"
        "  problems[]       what is in the way, a text each\n"
        "  nodes[]          node, address, answers; when it answers also its version, level (what\n"
        "                   its data has), level_min and level_max (what it runs)\n",
        "  torc-admin upgrade --nodes tcp://10.0.0.1:7380\n"
        "  torc-admin upgrade --nodes tcp://10.0.0.1:7380 --yes --without 3\n"
        "  torc-admin upgrade --json\n",
        0, 0};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    admin_name_wait_allow(timeout_ms);
    admin_level_accept_old();
    code = admin_view_open_to_read(&upgrade.view, &where);
    upgrade.options.deadline_ms = admin_now_ms() + timeout_ms;
    if (code == 0 && without_read(&without, &upgrade) != 0)
        code = 2;
    if (code == 0)
        code = upgrade_run(&upgrade);
    base_builder_fini(&upgrade.obstacles);
    admin_view_close(&upgrade.view);
    return code;
}
