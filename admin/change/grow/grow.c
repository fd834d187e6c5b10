/*
 * The commands `grow` and `shrink`: they read the command line, look at the cluster, show the plan and ask.
 */
#include "admin/cli/agree.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/names.h"
#include "admin/client/size.h"
#include "admin/change/grow/choice.h"
#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/measure.h"
#include "admin/change/rebalance/oversized.h"
#include "admin/change/rebalance/ring_plan.h"
#include "admin/change/shards/shard.h"
#include "ring/cluster/settings.h"

enum {
    JOINER_PATIENCE_MS =
        10000, /* Another `grow` may just have restarted the node for its number. */
    USAGE_WAIT_MS = 5000,
    LOAD_INTERVAL_MS = 1000,
    LOAD_INTERVALS = 4, /* Clients that pause for less than so many intervals still count. */
};

/* ---- Looking ---- */

static int find_joiners(struct admin_resize *run)
{
    struct admin_joiners *joiners = &run->joiners;
    joiners->addresses = (const char *const *)run->order.arguments;
    joiners->address_count = run->order.argument_count;
    joiners->whole_machines = true;
    joiners->patience_ms = JOINER_PATIENCE_MS;
    run->request.joiners = &joiners->discovery;
    int code = admin_joiners_find(joiners, &run->order.view);
    return code != 0 ? code : admin_joiners_check(joiners, &run->order.view.map);
}

/* Keeps each node once. Nodes that have left are left out. */
static int find_leavers(struct admin_resize *run)
{
    const struct admin_view *view = &run->order.view;
    bool is_named[CLUSTER_MAP_NODES_MAX] = {false};
    for (size_t i = 0; i < run->order.argument_count; i++) {
        const char *name = run->order.arguments[i];
        if (!admin_view_names_former_node(view, name) &&
            admin_names_mark(&view->map, name, is_named) != 0)
            return 2;
    }
    run->request.leavers = run->leavers;
    for (uint32_t at = 0; at < view->map.node_count; at++) {
        if (is_named[at])
            run->leavers[run->request.leaver_count++] = view->map.nodes[at].id;
    }
    return 0;
}

/* Returns the measure whose figures the plan cannot do without. */
static enum cluster_measure needed_measure(const struct admin_resize *run)
{
    if (admin_resize_chooses_measure(&run->request))
        return CLUSTER_BY_SIZE;
    return run->request.has_by ? run->request.by : run->order.view.map.balancing.by;
}

/* Leaders of earlier versions tell no sizes of vnodes. A plan by vnodes needs none, but the check of the disks does.
 * So each vnode gets an equal part of its shard's estimated size. */
static void estimate_sizes(const struct admin_view *view, struct admin_ring_usage *usage)
{
    const Torc__Wire__Map *map = view->status.map;
    usage->knows_bytes = true;
    for (size_t g = 1; g < map->n_groups; g++) {
        uint32_t shard = map->groups[g]->id, owned = admin_shard_vnodes_of(map, shard).owned;
        if (owned == 0)
            continue;
        const struct admin_size size = admin_size_ask(&view->status, shard);
        usage->knows_bytes &= size.known;
        for (uint32_t vnode = 0; vnode < usage->vnode_count; vnode++) {
            if (map->ring->owners[vnode] != shard)
                continue;
            usage->vnodes[vnode].usage.bytes = size.bytes / owned;
            usage->vnodes[vnode].usage.keys = size.keys / owned;
        }
    }
}

static int measure(struct admin_resize *run)
{
    const struct admin_view *view = &run->order.view;
    enum cluster_measure by = needed_measure(run);
    if (view->status.map == NULL)
        return admin_fail("the nodes do not answer any more; `torc-admin status` may say more");
    if (by == CLUSTER_BY_VNODES) {
        admin_usage_ask(&view->status, &run->usage);
        if (!run->usage.knows_bytes)
            estimate_sizes(view, &run->usage);
        return 0;
    }
    bool needs_load = by == CLUSTER_BY_LOAD || admin_resize_chooses_measure(&run->request);
    if (admin_usage_wait(&view->status, needs_load, USAGE_WAIT_MS, &run->usage))
        return 0;
    admin_usage_free(&run->usage);
    admin_view_refresh(&run->order.view);
    int code = view->status.map == NULL ? admin_resize_wait_for_nodes(run) : 0;
    return code != 0 ? code : admin_plan_usage_ask(&view->status, needed_measure(run), &run->usage);
}

/* Measures again until the uneven load shows in new requests. Returns true if it never does. */
static bool has_load_ended(const struct admin_view *view)
{
    struct admin_ring_usage earlier, later;
    bool lasts = false;
    admin_usage_ask(&view->status, &earlier);
    for (unsigned i = 0; i < LOAD_INTERVALS && !lasts && admin_wait_delay(LOAD_INTERVAL_MS); i++) {
        admin_usage_ask(&view->status, &later);
        lasts = admin_uneven_load_lasts(&view->map, &earlier, &later, LOAD_INTERVAL_MS);
        admin_usage_free(&earlier);
        earlier = later;
    }
    admin_usage_free(&earlier);
    return !lasts;
}

/* A command that has ended has nothing to do, also while a node is down. Any other plan needs all nodes. */
static int make_first_plan(struct admin_resize *run)
{
    int code = measure(run);
    if (code != 0)
        return code;
    if (admin_resize_chooses_measure(&run->request) &&
        admin_choose_measure(&run->order.view.map, &run->usage) == CLUSTER_BY_LOAD)
        run->request.load_has_ended = has_load_ended(&run->order.view);
    if (!admin_resize_nodes_answer(run)) {
        if (admin_resize_plan_make(&run->request, &run->plan) == 0 && run->plan.is_finished)
            return 0;
        code = admin_resize_wait_for_nodes(run);
    }
    return code != 0 ? code : admin_resize_plan(run);
}

/* ---- Asking ---- */

static int check_cluster(const struct admin_resize *run)
{
    const struct cluster_map *map = &run->order.view.map;
    if (cluster_map_is_loading(map))
        return admin_fail("%s", cluster_loading_text(map));
    if (map->moves.paused && run->plan.vnodes.moves > 0)
        return admin_fail("moves of vnodes are paused, so nothing was changed; `torc-admin "
                          "rebalance --resume` lets them continue");
    return 0;
}

static void forecast(struct admin_resize *run)
{
    const struct admin_view *view = &run->order.view;
    run->forecast = (struct admin_plan_forecast){.size_known = true, .time_known = true};
    if (run->plan.vnodes.moves == 0)
        return;
    admin_oversized_name(&view->status, &run->plan.vnodes);
    admin_measure(&view->target, &run->plan.vnodes);
    run->forecast = admin_plan_forecast(
        &run->plan.vnodes, run->throttle != NULL ? run->bytes_max : view->map.moves.bytes_max);
}

static void print_done(const struct admin_resize *run, uint64_t elapsed_ms)
{
    char took[ADMIN_NUMBER_SIZE];
    FILE *out = admin_order_out(&run->order);
    fprintf(out, "Done in %s. ", admin_duration(elapsed_ms, took));
    if (run->plan.cause == CLUSTER_CAUSE_GROW)
        admin_print(out, "`torc-admin node list` shows the nodes.\n");
    else
        fputs("Stop the nodes that have left, and take them out of the routers' seeds.\n", out);
}

/* Sets *ret_plan if there is a plan to show. */
static int resize(struct admin_resize *run, bool grows, json_t **ret_plan)
{
    FILE *out = admin_order_out(&run->order);
    int code = grows ? find_joiners(run) : find_leavers(run);
    if (code != 0)
        return code;
    bool has_left = !grows && admin_resize_leavers_have_left(&run->request);
    code = has_left ? 0 : make_first_plan(run);
    if (code != 0)
        return code;
    if (has_left || run->plan.is_finished) {
        fprintf(out, "Nothing is left to do: the nodes %s.\n",
                grows ? "are in the cluster, and have got their share" : "have left the cluster");
        return 0;
    }
    forecast(run);
    admin_resize_print(run, out);
    *ret_plan = admin_resize_json(run);
    code = check_cluster(run);
    if (code != 0 || run->dry_run)
        return code;
    if (!admin_agree(run->order.agreed, "Continue?"))
        return 1;
    uint64_t began_ms = admin_now_ms();
    admin_view_refresh(&run->order.view); /* The operator may have taken long to agree. */
    code = admin_resize_carry_out(run);
    if (code == 0)
        print_done(run, admin_now_ms() - began_ms);
    return code;
}

static int open_and_resize(struct admin_resize *run, bool grows)
{
    uint64_t began_ms = admin_now_ms();
    json_t *plan = json_null();
    int code = admin_order_open(&run->order, &run->where);
    bool is_open = code == 0;
    run->request.view = &run->order.view;
    run->request.usage = &run->usage;
    if (is_open)
        code = resize(run, grows, &plan);
    bool is_done = code == 0 && (!run->dry_run || json_is_null(plan));
    if (is_open && run->order.json)
        admin_json_print(json_pack("{s:b, s:O, s:I, s:o, s:i}", "done", is_done, "plan", plan,
                                   "elapsed_ms", (json_int_t)(admin_now_ms() - began_ms), "error",
                                   admin_json_error(code), "exit_status", code));
    json_decref(plan);
    admin_resize_plan_free(&run->plan);
    admin_usage_free(&run->usage);
    admin_discovery_free(&run->joiners.discovery);
    admin_view_close(&run->order.view);
    return code;
}

/* ---- The command lines ---- */

static int run_command(const struct admin_usage *usage, bool grows, int argc, char **argv)
{
    static struct admin_resize run;
    static struct admin_plan_wish wish;
    const char *by = NULL;
    uint64_t shards = 0;
    const struct admin_option options[] = {
        {"--shards", ADMIN_OPTION_NUMBER, "N",
         "how many shards the cluster has afterwards (a multiple of its nodes)", &shards, 1,
         CLUSTER_GROUPS_MAX - 1},
        {"--by", ADMIN_OPTION_TEXT, "MEASURE",
         "size, load or vnodes; the cluster remembers it (the last choice; at first load if the "
         "shards differ most in that, else size)",
         &by, 0, 0},
        {"--throttle", ADMIN_OPTION_TEXT, "RATE",
         "for the vnodes, as in `rebalance`: auto, gentle, off, or such as 50MiB. It stays until "
         "it "
         "is changed",
         &run.throttle, 0, 0},
        {"--dry-run", ADMIN_OPTION_FLAG, NULL, "only show the plan", &run.dry_run, 0, 0},
        ADMIN_TARGET_OPTIONS(run.where),
        ADMIN_YES_OPTION(run.order.agreed),
        ADMIN_PATIENCE_OPTION(run.order),
        {"--json", ADMIN_OPTION_FLAG, NULL, "the result for programs; the rest on standard error",
         &run.order.json, 0, 0},
    };
    run.order.patience_ms = ADMIN_ORDER_PATIENCE_MS;
    int code = admin_options_read(usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &run.order.argument_count);
    if (code >= 0)
        return code;
    if (run.throttle != NULL && admin_rate_read(run.throttle, &run.bytes_max) != 0)
        return 2;
    code = admin_wish_read(by, NULL /* weights */, &wish);
    if (code != 0)
        return code;
    run.order.arguments = argv + 1;
    run.request.shard_count = (uint32_t)shards;
    run.request.has_by = wish.has_by;
    run.request.by = wish.by;
    return open_and_resize(&run, grows);
}

#define RESIZE_HELP                                                                                \
    "It shows one plan, and asks once. Clients continue. After Ctrl-C the cluster finishes the\n"  \
    "present step, and the same command does the rest. After the end it does nothing.\n"           \
    "\n"                                                                                           \
    "Exit status:\n"                                                                               \
    "  0  it is done (with --dry-run: it can be done)\n"                                           \
    "  1  it cannot be done, something did not work, or the answer was not yes\n"                  \
    "  2  the command line is wrong, and nothing was done\n"                                       \
    "  3  a step is ordered, and is blocked or was interrupted; repeat the command\n"              \
    "\n" ADMIN_RESIZE_FIELDS

int admin_grow_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin grow MACHINE... [--shards N] [--by MEASURE] [OPTIONS]",
        "Adds the new nodes of the machines, adds shards, and moves vnodes, replicas and leaders\n"
        "until the new nodes have their share. A MACHINE is a host name or an address, as in\n"
        "`node add`; its nodes must run, newly formatted with the cluster's id.\n" RESIZE_HELP,
        "  torc-admin grow db4 db5 --profile prod\n"
        "  torc-admin grow db4 db5 --dry-run\n"
        "  torc-admin grow tcp://10.0.0.4:7380 --shards 12 --by size --yes\n",
        1, CLUSTER_MAP_NODES_MAX};
    admin_keys_need_cluster_key();
    return run_command(&usage, true /* grows */, argc, argv);
}

int admin_shrink_main(int argc, char **argv)
{
    static const struct admin_usage usage = {
        "torc-admin shrink NODE... [--shards N] [--by MEASURE] [OPTIONS]",
        "Moves all data off the nodes, removes shards, and takes the nodes out of the cluster. A\n"
        "NODE is a number, an address, or a host with all its nodes. The command refuses to leave\n"
        "too few nodes, hosts or zones, or too little room on the disks.\n" RESIZE_HELP,
        "  torc-admin shrink db4 db5 --profile prod\n"
        "  torc-admin shrink 4 --shards 6 --dry-run\n",
        1, CLUSTER_MAP_NODES_MAX};
    return run_command(&usage, false /* grows */, argc, argv);
}
