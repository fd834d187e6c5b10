/* The command `router forget`. */

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/level.h"
#include "admin/client/map.h"
#include "admin/client/routers.h"
#include "admin/change/routers/commands.h"
#include "admin/change/routers/tell.h"

struct plan {
    const struct admin_router *routers[WIRE_ROUTERS_MAX];
    uint32_t instances[WIRE_ROUTERS_MAX];
    size_t count;
    bool expects_none;
};

/* `name` NULL: all routers that do not serve. Returns an exit status. */
static int plan_make(const struct admin_routers *routers, const char *name, struct plan *plan)
{
    bool names_any = false;
    for (size_t i = 0; i < routers->count && plan->count < WIRE_ROUTERS_MAX; i++) {
        const struct admin_router *router = &routers->list[i];
        if (name != NULL && !admin_router_has_name(router, name))
            continue;
        names_any = true;
        if (router->state == WIRE_ROUTER_SERVING)
            continue;
        plan->routers[plan->count] = router;
        plan->instances[plan->count++] = router->instance;
    }
    if (name != NULL && !names_any)
        return admin_fail("no router is known as '%s': %s lists their addresses", name,
                          ADMIN_COMMAND("status --verbose"));
    if (name != NULL && plan->count == 0)
        return admin_fail("the router '%s' serves, and would be listed again within a second: stop "
                          "it first",
                          name);
    plan->expects_none =
        name == NULL && routers->is_expected && routers->counts[WIRE_ROUTER_SERVING] == 0;
    return 0;
}

static bool keeps_list(const struct admin_status *status, const struct admin_status_node *node)
{
    const struct cluster_map_group *group = admin_map_group(status->map, 0);
    if (node->report != NULL)
        return node->report->routers != NULL;
    return group != NULL && cluster_map_replica_on(group, node->id) != NULL;
}

/* Tells every node that it can, also after a failure. Returns an exit status. */
static int nodes_tell(const struct admin_status *status, struct plan *plan)
{
    struct admin_caller *caller = admin_caller_new(&status->cluster);
    int code = 0;
    for (size_t i = 0; i < status->count; i++) {
        const struct admin_status_node *node = &status->nodes[i];
        if (!keeps_list(status, node))
            continue;
        const char *failure =
            node->report == NULL
                ? node->reason
                : admin_routers_tell(caller, node,
                                     admin_change_forget_routers(plan->instances, plan->count,
                                                                 plan->expects_none));
        if (failure != NULL)
            code = admin_fail("node %u %s, so it may still remember the routers: run the command "
                              "again when that is fixed",
                              admin_status_node_id(node), failure);
    }
    admin_caller_free(caller);
    return code;
}

static void plan_print(const struct plan *plan)
{
    if (admin_is_json) {
        json_t *routers = json_array();
        for (size_t i = 0; i < plan->count; i++)
            json_array_append_new(routers, admin_router_json(plan->routers[i]));
        admin_json_print(ADMIN_JSON("routers", routers, "expects_none", plan->expects_none,
                                    "dry_run", admin_is_dry_run));
        return;
    }
    for (size_t i = 0; i < plan->count; i++)
        printf("%s the %s router at %s.\n", admin_is_dry_run ? "Would forget" : "Forgot",
               wire_router_state_name(plan->routers[i]->state), plan->routers[i]->address);
    if (plan->count == 0 && !plan->expects_none)
        puts("There is no router to forget.");
}

static int forget(const struct admin_status *status, const char *name)
{
    static struct plan plan;
    struct admin_routers routers;
    if (status->map == NULL)
        return admin_fail("no node of a cluster answers: %s says more", ADMIN_COMMAND("status"));
    plan.count = 0;
    admin_routers_join(status, &routers);
    int code = plan_make(&routers, name, &plan);
    if (code == 0 && plan.expects_none)
        admin_harm(
            ADMIN_ENDS_PROTECTION,
            "No router serves. That is then no longer a problem, until a router has run again.");
    if (code == 0 && !admin_is_dry_run && !admin_agree("Forget the routers?"))
        code = 1;
    if (code == 0 && !admin_is_dry_run && (plan.count > 0 || plan.expects_none))
        code = nodes_tell(status, &plan);
    if (code == 0)
        plan_print(&plan);
    admin_routers_free(&routers);
    return code;
}

int admin_router_forget_main(int argc, char **argv)
{
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
    };
    static const struct admin_usage usage = {
        "torc-admin router forget [ROUTER] [OPTIONS]",
        "Removes routers that are gone for good from `torc-admin status`, with their problems.\n"
        "ROUTER is an address as `status` shows it, a host name, an IP address or an instance.\n"
        "Without ROUTER it forgets all routers that do not serve. If none serves, that is then no\n"
        "longer a problem, which suits a cluster that only libtorc programs use.\n"
        "The command stops no process and revokes no key. A router that reports is listed again.\n"
        "\n"
        "Exit status: 0, the routers are forgotten; 1, ROUTER is unknown or serves, or a node of\n"
        "shard 0 did not answer.\n"
        "\n"
        "Fields of --json: routers[] (as in `status --json`), expects_none (the lack of routers\n"
        "is no longer a problem), dry_run\n",
        "  torc-admin router forget 10.0.1.4:7379 --nodes tcp://10.0.1.1:7380\n"
        "  torc-admin router forget --dry-run\n",
        0, 1};
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    static struct admin_target target;
    static struct admin_status status;
    code = admin_target_find(&where, &target);
    if (code != 0)
        return code;
    admin_status_discover(&target, &status);
    code = admin_level_check(status.map);
    if (code == 0)
        code = forget(&status, count == 1 ? argv[1] : NULL);
    admin_status_free(&status);
    return code;
}
