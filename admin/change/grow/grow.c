/*
 * The command lines of `grow`, `shrink` and `replace`.
 */
#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/ring_plan.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/inspect/status/order.h"

enum { LOOK_INTERVAL_MS = 200 };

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

/* Only the leader's map is sure to have the last order. */
static int wait_for_leader(struct admin_order *command)
{
    struct admin_wait wait = admin_wait_for(command->patience_ms, LOOK_INTERVAL_MS);
    while (admin_view_leader(&command->view, &command->view.map.groups[0]) == NULL) {
        admin_wait_say(&wait, "waiting for a leader of shard 0");
        if (!admin_wait_next(&wait))
            return admin_fail("shard 0 has no leader that answers, so the cluster's order is "
                              "unknown; `torc-admin status` says what is wrong");
        if (admin_order_refresh(command) != 0)
            return 1;
    }
    return 0;
}

static int act(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    if (!run->watch && !run->cancel)
        return admin_resize_give(run);
    if (!cluster_order_is_under_way(&map->order) && wait_for_leader(&run->command) != 0)
        return 1;
    return run->watch ? watch(run) : admin_resize_cancel(run);
}

static int open_and_act(struct admin_resize *run, const struct admin_target_options *where)
{
    uint64_t began_ms = admin_now_ms();
    int code = admin_order_open(&run->command, where);
    bool is_open = code == 0;
    if (is_open)
        code = act(run);
    admin_interrupt_release();
    if (is_open && admin_is_json)
        admin_json_print(ADMIN_JSON("done", run->is_done, "plan", admin_json_shared(run->plan_json),
                                    "order", admin_status_order_json(&run->command.view.status),
                                    "elapsed_ms", admin_now_ms() - began_ms, "error",
                                    admin_json_error(code), "exit_status", json_integer(code)));
    json_decref(run->plan_json);
    order_plan_clear(&run->plan);
    admin_plan_free(&run->vnodes);
    admin_usage_free(&run->usage);
    admin_discovery_free(&run->joiners.discovery);
    admin_view_close(&run->command.view);
    return code;
}

/* ---- Options ---- */

static int check_options(struct admin_resize *run, const struct admin_usage *usage, const char *by)
{
    static struct admin_plan_wish wish;
    const bool gives = !run->watch && !run->cancel;
    if (run->watch && (run->cancel || admin_is_dry_run || run->command.detach))
        return admin_refuse(
            "--watch only shows the order, and takes no --cancel, --dry-run or --detach");
    if (run->force && !run->cancel)
        return admin_refuse("--force needs --cancel");
    if (gives && run->command.argument_count == 0)
        return admin_refuse("a MACHINE is missing; usage: %s", usage->synopsis);
    if (gives && run->leavers.kind == CLUSTER_ORDER_REPLACE && run->with.count == 0)
        return admin_refuse(
            "--with MACHINE is missing: the host name or address of the new machine");
    if ((run->throttle != NULL && admin_rate_read(run->throttle, &run->bytes_max) != 0) ||
        admin_wish_read(by, NULL /* weights */, &wish) != 0)
        return 2;
    run->has_by = wish.has_by;
    run->leavers.by = wish.by;
    run->has_timeout = run->command.patience_ms != 0;
    if (!run->has_timeout)
        run->command.patience_ms = ADMIN_ORDER_PATIENCE_MS;
    if (gives && run->leavers.kind != CLUSTER_ORDER_SHRINK)
        admin_keys_need_cluster_key();
    return 0;
}

static int run_command(const struct admin_usage *usage, enum cluster_order_kind kind, int argc,
                       char **argv)
{
    static struct admin_resize run;
    struct admin_target_options where = {NULL, NULL};
    const char *by = NULL;
    uint64_t shards = 0;
    const bool replaces = kind == CLUSTER_ORDER_REPLACE;
    struct admin_option options[] = {
        /* Options without a name belong to another of the commands. */
        {replaces ? "--with" : NULL, ADMIN_OPTION_TEXTS, "MACHINE",
         "the new machine, or the old one with empty disks", &run.with, 0, 0},
        {kind == CLUSTER_ORDER_SHRINK ? "--dead" : NULL, ADMIN_OPTION_FLAG, NULL,
         "the nodes that do not answer will not come back", &run.dead, 0, 0},
        {replaces ? NULL : "--shards", ADMIN_OPTION_NUMBER, "N",
         "how many shards the cluster has afterwards (a multiple of its nodes)", &shards, 1,
         CLUSTER_GROUPS_MAX - 1},
        {replaces ? NULL : "--by", ADMIN_OPTION_TEXT, "MEASURE",
         "size, load or vnodes; the cluster remembers it (the last choice; at first load if the "
         "shards differ most in that, else size)",
         &by, 0, 0},
        {replaces ? NULL : "--throttle", ADMIN_OPTION_TEXT, "RATE",
         "for the vnodes, as in `rebalance`: auto, gentle, off, or such as 50MiB. It stays until "
         "it is changed",
         &run.throttle, 0, 0},
        ADMIN_FLAG_OPTION("--detach", "return when the cluster has the order", &run.command.detach),
        ADMIN_FLAG_OPTION("--watch", "show the order that is under way, until it ends", &run.watch),
        ADMIN_FLAG_OPTION("--cancel", "take that order back, unless it is done", &run.cancel),
        ADMIN_FLAG_OPTION("--force", "with --cancel: end the order as it stands", &run.force),
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_PATIENCE_OPTION(run.command),
    };
    size_t count = 0;
    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (options[i].name != NULL)
            options[count++] = options[i];
    }
    int code = admin_options_read(usage, options, count, argc, argv, &run.command.argument_count);
    if (code >= 0)
        return code;
    run.command.arguments = argv + 1;
    run.leavers.kind = kind;
    run.leavers.shards = (uint32_t)shards;
    code = check_options(&run, usage, by);
    return code != 0 ? code : open_and_act(&run, &where);
}

#define RESIZE_HELP                                                                                \
    "\n"                                                                                           \
    "The command shows one plan, asks once, and stores the order in the cluster. Clients\n"        \
    "continue. Ctrl-C or a closed terminal ends only the watching: `torc-admin status` shows\n"    \
    "the order, and --watch or the same command follows it again.\n"                               \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  it is done (with --detach: it is ordered; with --dry-run: it can be done)\n"             \
    "  1  it cannot be done, it failed or was cancelled, or the answer was not yes\n"              \
    "  2  the command line is wrong, and nothing was done\n"                                       \
    "  3  it is ordered, and the order is blocked or the command was interrupted\n"                \
    "\n" ADMIN_RESIZE_FIELDS

int admin_grow_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin grow MACHINE... [--shards N] [--by MEASURE] [OPTIONS]",
        "Adds all new nodes of the machines, adds shards, and moves vnodes, replicas and leaders\n"
        "until the new nodes have their share. A MACHINE is a host name or an address. Its nodes\n"
        "must run with empty data directories, as `torc-setup` starts them. By size, shares\n"
        "follow the disks: nodes on one disk divide its share.\n" RESIZE_HELP,
        "  torc-admin grow db4 db5 --profile prod\n"
        "  torc-admin grow db4 db5 --dry-run\n"
        "  torc-admin grow tcp://10.0.0.4:7380 --shards 12 --by size --yes --detach\n"
        "  torc-admin grow --watch\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_GROW, argc, argv);
}

#define MACHINE_HELP                                                                               \
    "A host name or IP address means all nodes of a machine; a number or HOST:PORT means one.\n"

int admin_shrink_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin shrink MACHINE... [--dead] [--shards N] [--by MEASURE] [OPTIONS]",
        "Moves all data off the machines, removes shards, and takes the machines out. The command\n"
        "refuses to leave too few nodes, hosts or zones, or too little room on the "
        "disks.\n" MACHINE_HELP RESIZE_HELP,
        "  torc-admin shrink db4 db5 --profile prod\n"
        "  torc-admin shrink --cancel\n"
        "  torc-admin shrink db3 --dead\n"
        "  torc-admin shrink 4 --shards 6 --dry-run\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_SHRINK, argc, argv);
}

int admin_replace_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin replace MACHINE... --with MACHINE [OPTIONS]",
        "Puts a new machine in the place of a running, dead or wiped one. The new nodes must run\n"
        "as for `grow`, and may be more or fewer than the old ones. Old nodes that do not answer\n"
        "count as dead, and no cancel brings them back. The shards and their keys "
        "stay.\n" MACHINE_HELP RESIZE_HELP,
        "  torc-admin replace db2 --with db4 --profile prod\n"
        "  torc-admin replace db2 --with db2\n"
        "  torc-admin replace 2 --with tcp://10.0.0.4:7380 --dry-run\n",
        0, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, CLUSTER_ORDER_REPLACE, argc, argv);
}
