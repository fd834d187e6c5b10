#include "admin/change/nodes/order.h"

#include <string.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/name_wait.h"
#include "admin/inspect/status/rebuilds.h"

enum {
    LOOK_INTERVAL_MS = 200,
    LINE_INTERVAL_MS = 5000,
    BLOCKER_AGE_MS = 3000, /* Elections and restarts block for less, and need no operator. */
    STALL_MS = 20000,
};

int admin_order_open(struct admin_order *order, const struct admin_target_options *where)
{
    admin_name_wait_allow(order->patience_ms);
    int code = admin_view_open(&order->view, where);
    order->began_ms = admin_now_ms();
    return code;
}

int admin_order_refresh(struct admin_order *order)
{
    struct admin_wait wait = admin_wait_for(order->patience_ms, LOOK_INTERVAL_MS);
    do {
        admin_view_refresh(&order->view);
    } while (order->view.status.map == NULL && admin_wait_next(&wait));
    if (order->view.status.map != NULL)
        return 0;
    return admin_fail("%s", ADMIN_NO_MORE_ANSWERS);
}

int admin_order_main(const struct admin_usage *usage, const struct admin_option *own,
                     int (*run)(struct admin_order *order), int argc, char **argv)
{
    return admin_order_main_with_two(usage, NULL, own, run, argc, argv);
}

int admin_order_main_with_two(const struct admin_usage *usage, const struct admin_option *first,
                              const struct admin_option *second,
                              int (*run)(struct admin_order *order), int argc, char **argv)
{
    static struct admin_order order = {.patience_ms = ADMIN_ORDER_PATIENCE_MS};
    struct admin_target_options where = {NULL, NULL};
    struct admin_option options[] = {
        first == NULL ? (struct admin_option){0} : *first,
        second == NULL ? (struct admin_option){0} : *second,
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_FLAG_OPTION("--detach", "do not wait until it is done", &order.detach),
        ADMIN_PATIENCE_OPTION(order),
    };
    size_t absent = (size_t)(first == NULL) + (second == NULL);
    for (size_t i = absent; i < 2; i++)
        options[i].target =
            options[i].type == ADMIN_OPTION_FLAG ? (void *)&order.flag : (void *)&order.text;
    int code =
        admin_options_read(usage, options + absent, sizeof(options) / sizeof(options[0]) - absent,
                           argc, argv, &order.argument_count);
    if (code >= 0)
        return code;
    order.arguments = argv + 1;
    code = admin_order_open(&order, &where);
    if (code == 0)
        code = run(&order);
    admin_view_close(&order.view);
    return code;
}

struct admin_outcome admin_order_try_place(struct admin_order *order, struct admin_change change)
{
    order->began_ms = admin_now_ms();
    const struct admin_outcome outcome = admin_change_send(order->view.status.map, change);
    if (outcome.status != TORC_TIMEOUT)
        admin_view_refresh(&order->view);
    return outcome;
}

int admin_order_place(struct admin_order *order, struct admin_change change)
{
    return admin_outcome_check(admin_order_try_place(order, change));
}

void admin_order_tell(const struct admin_view *view, uint32_t node, struct admin_change change)
{
    if (admin_view_node(view, node) == NULL)
        return;
    const char *address = cluster_map_find_node(&view->map, node)->address;
    struct admin_caller *caller = admin_caller_new(&view->map.cluster);
    if (!admin_change_tell(caller, address, node, change, ADMIN_STATUS_TIMEOUT_MS).has_answer)
        fprintf(stderr, "node %u does not answer\n", node);
    admin_caller_free(caller);
}

int admin_order_steps(struct admin_order *order, const struct admin_goal *goal)
{
    return goal->step_count == 0
               ? 0
               : admin_order_place(order, admin_change_replicas(goal->steps, goal->step_count));
}

/* ---- Waiting ---- */

struct watch {
    uint64_t line_ms, said_ms;
    uint64_t free_ms; /* When last no group was blocked. */
    uint32_t groups;  /* So many were left at `advanced_ms`. */
    uint64_t bytes, behind_bytes, advanced_ms;
    struct admin_error said;
};

static void clear_line(void)
{
    if (isatty(STDERR_FILENO))
        fputs("\r\033[K", stderr);
}

static void show(struct watch *watch, const struct admin_view *view,
                 const struct admin_goal_rest *rest, uint64_t now_ms)
{
    struct admin_rebuilds rebuilds = {0};
    for (uint32_t i = 0; i < view->map.node_count; i++)
        admin_rebuilds_add(&rebuilds, view->reports[i]);
    /* A copy that begins again and again never gets further than before. */
    if (rest->groups != watch->groups || rebuilds.bytes > watch->bytes) {
        watch->groups = rest->groups;
        watch->bytes = rebuilds.bytes;
        watch->advanced_ms = now_ms;
    }
    if (rebuilds.behind_bytes < watch->behind_bytes)
        watch->advanced_ms = now_ms;
    watch->behind_bytes = rebuilds.behind_bytes;
    clear_line();
    /* The missing room in a text changes with every look while clients write. */
    if (now_ms - watch->free_ms >= BLOCKER_AGE_MS && now_ms - watch->said_ms >= LINE_INTERVAL_MS &&
        strcmp(watch->said.text, rest->why.text) != 0) {
        watch->said_ms = now_ms;
        fprintf(stderr, "blocked: %s\n", rest->why.text);
        watch->said = rest->why;
    } else if (rest->blocked == 0 && now_ms - watch->advanced_ms >= STALL_MS) {
        fprintf(stderr,
                "no progress for %d s%s%s. %s shows nodes that do not hear each other. If a copy "
                "begins again and again, a disk lacks room for the writes during it: free space, "
                "or raise the setting rebuild_rate_max if it is set\n",
                STALL_MS / 1000, rest->why.text[0] == '\0' ? "" : "; ", rest->why.text,
                ADMIN_COMMAND("status"));
        watch->advanced_ms = now_ms;
    }
    if (!isatty(STDERR_FILENO) && now_ms - watch->line_ms < LINE_INTERVAL_MS)
        return;
    watch->line_ms = now_ms;
    fprintf(stderr, "shards left: %u%s%s%s", rest->groups, rebuilds.count == 0 ? "" : "; ",
            admin_rebuilds_text(&rebuilds).text, isatty(STDERR_FILENO) ? "" : "\n");
}

int admin_order_wait(struct admin_order *order, const struct admin_goal *goal)
{
    uint64_t now_ms = admin_now_ms();
    struct watch watch = {.line_ms = now_ms, .free_ms = now_ms};
    struct admin_wait wait = admin_wait_for(order->patience_ms, LOOK_INTERVAL_MS);
    struct admin_goal_rest rest;
    for (;; now_ms = admin_now_ms()) {
        admin_goal_rest(&order->view, goal, &rest);
        watch.free_ms = rest.blocked == 0 ? now_ms : watch.free_ms;
        if (rest.groups == 0)
            break;
        show(&watch, &order->view, &rest, now_ms);
        /* The patience runs only while all groups are blocked. */
        wait.deadline_ms = rest.blocked < rest.groups
                               ? BASE_NEVER
                               : base_earlier(wait.deadline_ms, now_ms + order->patience_ms);
        if (!admin_wait_next(&wait))
            break;
        admin_view_refresh(&order->view);
    }
    clear_line();
    if (rest.groups == 0)
        return 0;
    admin_fail(
        "blocked: %s%s", rest.why.text,
        rest.is_called_off ? "" : ". The order stays, and the cluster continues as soon as it can");
    return ADMIN_EXIT_BLOCKED;
}

bool admin_order_stops_dry(const char *plan)
{
    if (admin_is_dry_run)
        fprintf(admin_out(), "%s\n", plan);
    return admin_dry_run_stops();
}

int admin_order_finish(struct admin_order *order, const struct admin_goal *goal, const char *result)
{
    if (admin_order_stops_dry("This is ordered or done already."))
        return 1;
    int code = order->detach ? 0 : admin_order_wait(order, goal);
    return code != 0 ? code : admin_order_report(order, result);
}

int admin_order_report(const struct admin_order *order, const char *result)
{
    uint64_t elapsed_ms = admin_now_ms() - order->began_ms;
    if (admin_is_json)
        admin_json_print(
            ADMIN_JSON("done", json_boolean(!order->detach), "elapsed_ms", elapsed_ms));
    else if (order->detach)
        printf("Ordered. %s shows how far it is.\n", ADMIN_COMMAND("replica list"));
    else
        printf("Done in %s. %s\n", admin_duration(elapsed_ms).text, result);
    return 0;
}
