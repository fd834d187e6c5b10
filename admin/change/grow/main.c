/*
 * All commands that give an order share these parts: their options, --watch, and the result of --json.
 */
#include <string.h>

#include "admin/change/grow/run.h"
#include "admin/change/nodes/facts.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/inspect/status/order.h"
#include "lib/base/assert.h"

enum { LOOK_INTERVAL_MS = 200, OPTIONS_MAX = 24 };

static int watch(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    FILE *out = admin_out();
    run->order = view->map.order;
    run->is_done = !cluster_order_is_under_way(&run->order);
    if (run->order.number != 0)
        fprintf(out, "The order \"%s\" is %s.\n",
                admin_status_order_title(view->status.map, &run->order).text,
                cluster_order_state_name(run->order.state));
    if (run->is_done) {
        fputs("No order is under way.\n", out);
        return 0;
    }
    return admin_resize_set_throttle(run) != 0 ? 1 : admin_resize_follow(run);
}

/* Only the leader's map is sure to have the last order, and the last moves. */
static int wait_for_leader(struct admin_order *command)
{
    struct admin_wait wait = admin_wait_for(command->patience_ms, LOOK_INTERVAL_MS);
    while (!admin_view_is_led(&command->view, CLUSTER_PLACEMENT_GROUP)) {
        admin_wait_say(&wait, "waiting for a leader of shard 0");
        if (!admin_wait_next(&wait))
            return admin_fail("shard 0 has no leader that answers, so the cluster's order is "
                              "unknown; %s says what is wrong",
                              ADMIN_COMMAND("status"));
        if (admin_order_refresh(command) != 0)
            return 1;
    }
    return 0;
}

/* The previous release's level stores no order for a removal. "No order is under way" would pass for its end. */
static int refuse_unordered_work(const struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    if (map->feature_level >= CLUSTER_LEVEL_SAFE || cluster_order_is_under_way(&map->order))
        return 0;
    for (uint32_t i = 0; run->asked.kind == CLUSTER_ORDER_REMOVE_SHARD && i < map->group_count;
         i++) {
        if (map->groups[i].closing)
            return admin_fail("shard %u is being removed, and at feature level %u that is no "
                              "order. %s waits for it",
                              map->groups[i].id, map->feature_level,
                              ADMIN_COMMAND("shard remove %u", map->groups[i].id));
    }
    for (uint32_t i = 0; run->way->is_single && i < map->node_count; i++) {
        const uint32_t id = map->nodes[i].id;
        if (map->nodes[i].state != CLUSTER_NODE_ACTIVE && cluster_map_has_replicas_on(map, id))
            return admin_fail("node %u gives its replicas up, and at feature level %u that is no "
                              "order. %s waits for it, and %s stops it",
                              id, map->feature_level, ADMIN_COMMAND("node remove %u", id),
                              ADMIN_COMMAND("node drain %u --cancel", id));
    }
    return 0;
}

static int act(struct admin_resize *run)
{
    if (!run->watch && !run->cancel)
        return run->way->give(run);
    if (!cluster_order_is_under_way(&run->command.view.map.order) &&
        wait_for_leader(&run->command) != 0)
        return 1;
    if (refuse_unordered_work(run) != 0)
        return 1;
    if (run->cancel)
        return admin_resize_cancel(run);
    return run->way->watch != NULL ? run->way->watch(run) : watch(run);
}

static void print_result(const struct admin_resize *run, int code, uint64_t elapsed_ms)
{
    json_t *result =
        ADMIN_JSON("done", run->is_done, "plan", admin_json_shared(run->plan_json), "order",
                   admin_status_order_json(&run->command.view.status), "elapsed_ms", elapsed_ms,
                   "error", admin_json_error(code), "exit_status", json_integer(code));
    if (admin_is_dry_run && code == 0)
        ADMIN_JSON_SET(result, "dry_run", json_true());
    if (run->way->add_fields != NULL)
        run->way->add_fields(run, code, result);
    admin_json_print(result);
}

void admin_resize_close(struct admin_resize *run)
{
    json_decref(run->plan_json);
    order_plan_clear(&run->plan);
    admin_plan_free(&run->vnodes);
    admin_usage_free(&run->usage);
    admin_discovery_free(&run->joiners.discovery);
    admin_view_close(&run->command.view);
}

static int open_and_act(struct admin_resize *run, const struct admin_target_options *where)
{
    uint64_t began_ms = admin_now_ms();
    int code = admin_order_open(&run->command, where);
    bool is_open = code == 0;
    const uint32_t seeds = admin_seeds_with_nodes(&run->command.view.map);
    if (is_open)
        code = act(run);
    if (run->is_done)
        admin_seeds_renew(&run->command.view.map, seeds);
    admin_interrupt_release();
    if (is_open && admin_is_json && !run->is_direct)
        print_result(run, admin_dry_run_has_stopped() ? 0 : code, admin_now_ms() - began_ms);
    admin_resize_close(run);
    return code;
}

/* ---- Options ---- */

int admin_resize_read_options(struct admin_resize *run)
{
    if (run->throttle != NULL && admin_rate_read(run->throttle, &run->bytes_max) != 0)
        return 2;
    return run->by == NULL ? 0 : admin_facts_read_by(run->by, &run->asked.by);
}

static int check_options(struct admin_resize *run)
{
    const struct admin_resize_way *way = run->way;
    const bool gives = !run->watch && !run->cancel;
    run->has_timeout = run->command.patience_ms != 0;
    if (run->watch && (run->cancel || admin_is_dry_run || run->command.detach))
        return admin_refuse(
            "--watch only shows the order, and takes no --cancel, --dry-run or --detach");
    if (gives && way->argument != NULL && run->command.argument_count == 0)
        return admin_refuse("%s is missing; usage: %s", way->argument, way->usage.synopsis);
    if ((way->check != NULL && way->check(run) != 0) || admin_resize_read_options(run) != 0)
        return 2;
    if (run->force && !run->cancel)
        return admin_refuse("--force needs --cancel");
    if (run->command.patience_ms == 0)
        run->command.patience_ms = ADMIN_ORDER_PATIENCE_MS;
    if (gives && (way->adds || run->with.count > 0))
        admin_keys_need_cluster_key();
    return 0;
}

static size_t add_options(struct admin_option *all, size_t count, const struct admin_option *more,
                          size_t more_count)
{
    for (const struct admin_option *option = more; option < more + more_count; option++) {
        bool is_new = option->name != NULL;
        for (size_t i = 0; i < count && is_new; i++)
            is_new = strcmp(all[i].name, option->name) != 0;
        TORC_ASSERT(count < OPTIONS_MAX);
        if (is_new)
            all[count++] = *option;
    }
    return count;
}

int admin_resize_main(struct admin_resize *run, const struct admin_resize_way *way,
                      const struct admin_option *own, size_t own_count, int argc, char **argv)
{
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option common[] = {
        ADMIN_FLAG_OPTION("--detach", "return when the cluster has the order",
                          &run->command.detach),
        ADMIN_FLAG_OPTION("--watch", "show the order that is under way, until it ends",
                          &run->watch),
        ADMIN_FLAG_OPTION("--cancel", "take that order back, unless it is done", &run->cancel),
        ADMIN_FLAG_OPTION("--force", "with --cancel: end the order as it stands", &run->force),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_PATIENCE_OPTION(run->command),
    };
    struct admin_option options[OPTIONS_MAX];
    const size_t count =
        add_options(options, add_options(options, 0, own, own_count), ADMIN_OPTIONS(common));
    memset(run, 0, sizeof(*run));
    run->way = way;
    run->asked.kind = way->kind;
    run->command.arguments = argv + 1;
    int code =
        admin_options_read(&way->usage, options, count, argc, argv, &run->command.argument_count);
    if (code >= 0)
        return code;
    code = check_options(run);
    return code != 0 ? code : open_and_act(run, &where);
}
