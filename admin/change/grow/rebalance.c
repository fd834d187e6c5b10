/*
 * The command `rebalance`, which gives an order of one step, and `ring plan`, which only shows the plan of that order.
 */
#include <string.h>

#include "admin/change/grow/commands.h"
#include "admin/change/grow/run.h"
#include "admin/change/rebalance/moves.h"
#include "admin/change/rebalance/past_moves.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "admin/client/size.h"
#include "lib/base/number.h"
#include "ring/cluster/decision.h"

static_assert((int)ADMIN_TEXTS_MAX <= CLUSTER_ORDER_WEIGHTS_MAX);

static struct {
    bool pause, resume;
    struct admin_texts weights;
    struct admin_plan_forecast measured;
    struct admin_past_moves past; /* Vnodes that moved while this command watched. */
    bool has_moves;               /* The map has got the moves of the plan. */
    uint32_t misplaced;
} own;

/* ---- The plan ---- */

static bool read_number(const char *text, size_t size, uint32_t *ret_number)
{
    uint64_t number;
    if (!base_number_read_unsigned(base_bytes_of(text, size), &number) ||
        number >= CLUSTER_WEIGHT_MAX)
        return false;
    *ret_number = (uint32_t)number;
    return true;
}

static int read_weights(struct cluster_shard_wish *wish)
{
    for (; wish->weight_count < own.weights.count; wish->weight_count++) {
        const char *text = own.weights.items[wish->weight_count], *sign = strchr(text, '=');
        if (sign == NULL ||
            !read_number(text, (size_t)(sign - text), &wish->weighted[wish->weight_count]) ||
            !read_number(sign + 1, strlen(sign + 1), &wish->weights[wish->weight_count]))
            return admin_refuse("--weight is '%s'; it must be SHARD=N, such as 3=2 for twice the "
                                "share of a shard with weight 1",
                                text);
    }
    return 0;
}

static int make_plan(struct admin_resize *run)
{
    const struct cluster_map *map = &run->command.view.map;
    struct cluster_shard_wish *wish = &run->asked.wish;
    for (uint32_t i = 0; i < wish->weight_count; i++) {
        if (wish->weighted[i] == 0 || cluster_map_find_group(map, wish->weighted[i]) == NULL)
            return admin_refuse("there is no shard %u; %s shows them", wish->weighted[i],
                                ADMIN_COMMAND("shard list"));
    }
    wish->chooses = run->by != NULL || map->balancing.is_chosen;
    const int code = admin_resize_plan_step(run);
    if (code != 0)
        return code;
    admin_resize_forecast(run);
    run->plan_json = admin_plan_json(&run->vnodes, &run->forecast);
    return 0;
}

/* Prints where the plan's measure comes from, and whether the cluster keeps it and the weights. Prints nothing
 * for a plain `rebalance` of a cluster that has never chosen. */
static void remark_choice(const struct admin_resize *run)
{
    const struct cluster_shard_wish *wish = &run->asked.wish;
    const char *by = cluster_measure_name(run->order.by);
    FILE *out = admin_out();
    if (run->plan.vnodes.changes_choice)
        fprintf(out,
                "Once this is ordered, the cluster keeps the measure (%s) and the weights for "
                "later plans.\n",
                by);
    else if (wish->chooses && run->by == NULL)
        fprintf(out,
                "The plan is by %s, with the weights that were chosen; --by and --weight change "
                "that.\n",
                by);
    else if (!wish->chooses && wish->weight_count > 0)
        fprintf(out, "Weights are not kept: give the same --weight whenever you rebalance, or all "
                     "shards get equal\nshares again. With --by, the cluster keeps them.\n");
}

static const char *cost_text(uint64_t bytes_max)
{
    if (bytes_max == MOVE_PACE_AUTO)
        return "Clients that keep the machines busy\nlose a third to over half of their "
               "throughput. The times hold for the present load.";
    if (bytes_max == MOVE_PACE_UNLIMITED)
        return "Without a throttle, requests can take\nseveral times as long. The times hold for "
               "the present load.";
    return "The times hold for the present load.";
}

static void warn_of_full_disks(const struct admin_resize *run)
{
    const struct admin_status *status = &run->command.view.status;
    for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);) {
        const struct admin_plan_shard *shard = admin_plan_shard(&run->vnodes, at.replica->group);
        if ((at.report->disk_full || at.report->moves_missing_bytes > 0) && shard != NULL &&
            shard->gets > 0)
            fprintf(admin_out(),
                    "WARNING: shard %u gets nothing until node %u has room on its disk\n",
                    shard->id, at.report->node);
    }
}

/* Names the command that removes an emptied shard, since most operators want that next. */
static void print_emptied(const struct admin_plan *plan)
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        if (plan->shards[i].weight == 0)
            fprintf(admin_out(), "shard %u owns nothing; %s removes it\n", plan->shards[i].id,
                    ADMIN_COMMAND("shard remove %u", plan->shards[i].id));
    }
}

/* ---- The outcome ---- */

/* Sums up what the moved vnodes have now. */
static struct admin_plan_forecast moved_weigh(const struct admin_plan *plan,
                                              const struct admin_status *after)
{
    struct admin_ring_usage usage;
    admin_usage_ask(after, &usage);
    struct admin_plan_forecast measured = {.size_known = usage.knows_bytes &&
                                                         usage.vnode_count == plan->vnode_count};
    for (uint32_t v = 0; v < plan->vnode_count && measured.size_known; v++) {
        if (plan->targets[v] != plan->places[v].owner) {
            measured.keys += usage.vnodes[v].usage.keys;
            measured.bytes += usage.vnodes[v].usage.bytes;
        }
    }
    admin_usage_free(&usage);
    return measured;
}

/* Finds out how much data has moved. The leaders' counts do not fit the plan if a node has restarted
 * meanwhile, or if other moves ran. Then the shards that got vnodes give an
 * estimate. */
static struct admin_plan_forecast data_measure(const struct admin_plan *plan,
                                               const struct admin_status *after)
{
    if (own.past.counted_vnodes == plan->moves)
        return (struct admin_plan_forecast){.size_known = true,
                                            .size_counted = true,
                                            .keys = own.past.keys,
                                            .bytes = own.past.bytes};
    if (plan->knows_bytes && after->map != NULL)
        return moved_weigh(plan, after);
    struct admin_plan_forecast measured = {.size_known = true};
    for (size_t i = 0; i < plan->shard_count && measured.size_known; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        if (shard->gets == 0)
            continue;
        struct admin_size size = {.known = false};
        if (after->map != NULL)
            size = admin_size_ask(after, shard->id);
        double part = (double)shard->gets / (shard->owns + shard->gets);
        measured.size_known = size.known;
        measured.keys += (uint64_t)(part * (double)size.keys);
        measured.bytes += (uint64_t)(part * (double)size.bytes);
    }
    return measured;
}

static void past_print(const struct admin_past_moves *past, FILE *out)
{
    if (past->vnodes > 0)
        fprintf(
            out,
            "each vnode was unavailable while it was handed over: %u ms (median), %u ms (worst)\n",
            admin_past_moves_median_ms(past), admin_past_moves_worst_ms(past));
    if (past->uncompared > 0)
        fprintf(out, "%s old %s deleted without a comparison\n", admin_count(past->uncompared).text,
                past->uncompared == 1 ? "copy was" : "copies were");
}

/* Counts the vnodes that are not in the shard that was wanted when this command began. Somebody has
 * cancelled their moves meanwhile, or ordered other ones. Automatic balancing waits for an operator's moves,
 * so what it has ordered came after them, and does not count. */
static uint32_t misplaced_count(const struct admin_status *after, const uint32_t *wanted,
                                size_t count)
{
    uint32_t others = 0;
    if (after->map == NULL || admin_map_vnode_count(after->map) != count)
        return 0;
    for (uint32_t v = 0; v < count; v++) {
        const struct cluster_decision *last = admin_map_decision(after->map, v);
        if (after->map->owners[v] != wanted[v])
            others += last == NULL || last->cause != CLUSTER_CAUSE_AUTOMATIC;
    }
    return others;
}

/* Shows what was measured, beside what was expected. */
static void print_outcome(const struct admin_resize *run, const struct admin_status *before)
{
    const struct admin_status *after = &run->command.view.status;
    FILE *out = admin_out();
    const uint64_t ms = admin_now_ms() - run->command.began_ms;
    fprintf(out, "every vnode is where it should be\n");
    print_emptied(&run->vnodes);
    admin_past_moves_read(after, before, 0 /* all shards */, &own.past);
    if (run->vnodes.moves > 0)
        own.measured = data_measure(&run->vnodes, after);
    own.measured.time_known = true;
    own.measured.ms = ms;
    if (run->vnodes.moves > 0)
        admin_plan_print_outcome(&run->forecast, &own.measured, out);
    past_print(&own.past, out);
}

/* Follows the moves that the map has now. `before` has the nodes' counts from before them. */
static int follow(struct admin_resize *run, const struct admin_status *before)
{
    static uint32_t wanted[1 << CLUSTER_VNODE_BITS_MAX];
    const struct admin_view *view = &run->command.view;
    const size_t count = admin_map_vnode_count(&view->map);
    own.has_moves = true;
    memcpy(wanted, view->map.targets, count * sizeof(*wanted));
    const int code = admin_resize_follow(run);
    if (code != 0 || run->command.detach)
        return code;
    own.misplaced = misplaced_count(&view->status, wanted, count);
    run->is_done = own.misplaced == 0;
    if (own.misplaced > 0)
        return admin_fail("%s vnodes did not move as ordered: somebody cancelled or changed that "
                          "meanwhile. %s shows what is left to do",
                          admin_count(own.misplaced).text, ADMIN_COMMAND("rebalance --dry-run"));
    print_outcome(run, before);
    return 0;
}

/* Gives the order, or with `gives` false takes the moves that are under way, and follows them. */
static int move_and_measure(struct admin_resize *run, bool gives)
{
    static struct admin_status before;
    int code = 0;
    if (!run->command.detach)
        admin_status_discover(&run->command.view.target, &before);
    if (gives)
        code = admin_resize_give_step(run);
    else
        admin_resize_adopt_moves(run);
    if (code == 0)
        code = follow(run, &before);
    if (!run->command.detach)
        admin_status_free(&before);
    return code;
}

static void add_fields(const struct admin_resize *run, int code, json_t *result)
{
    const struct admin_plan_forecast *measured = &own.measured;
    const bool is_planned = run->plan_json != NULL && !own.has_moves;
    const uint32_t left = own.misplaced > 0 ? own.misplaced
                          : is_planned      ? run->vnodes.moves
                          : run->is_done    ? 0
                                            : admin_map_moves_left(&run->command.view.map);
    json_t *json = json_null();
    if (measured->time_known)
        json = ADMIN_JSON("ms", measured->ms, "unavailable", admin_past_moves_json(&own.past),
                          "uncompared", own.past.uncompared);
    if (measured->size_known)
        ADMIN_JSON_SET(json, "keys", measured->keys, "bytes", measured->bytes, "counted",
                       measured->size_counted);
    ADMIN_JSON_SET(result, "done", json_boolean(code == 0 && left == 0), "left", left, "measured",
                   json);
}

/* ---- What the options ask for ---- */

/* Resuming moves deletes old copies that differ from the new ones, so asks first if there are
 * any. */
static bool may_resume(const struct admin_status *status)
{
    struct admin_moves moves;
    admin_moves_read(status, &moves);
    uint32_t differing = moves.differing;
    admin_moves_free(&moves);
    if (differing == 0)
        return true;
    admin_harm(ADMIN_DELETES_DATA,
               "Of %u moved vnodes the old copy is kept, because what arrived is not what left. It "
               "is deleted when moves continue.\n"
               "%s shows the keys, and \"A moved vnode that differs\" in docs/run/repair.md says "
               "what to do first.",
               differing, ADMIN_COMMAND("move compare"));
    return admin_agree("Delete the old copies, and let moves continue?");
}

/* Changes only whether moves are paused, and their rate. The moves stay ordered. */
static int change_settings(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    FILE *out = admin_out();
    if ((own.resume && !may_resume(&view->status)) || admin_dry_run_stops() ||
        admin_resize_set_moves(run, own.pause || (view->map.moves.paused && !own.resume)) != 0)
        return 1;
    if (own.pause)
        fprintf(out, "moves are paused; %s lets them continue\n",
                ADMIN_COMMAND("rebalance --resume"));
    if (own.resume)
        fprintf(out, "moves continue; %s shows them\n", ADMIN_COMMAND("rebalance --watch"));
    if (run->throttle != NULL)
        fprintf(out, "%s\n", admin_rate_text(run->bytes_max).text);
    return 0;
}

static int propose(struct admin_resize *run)
{
    const struct cluster_map_moves *now = &run->command.view.map.moves;
    FILE *out = admin_out();
    admin_plan_print(&run->vnodes, &run->forecast, out);
    admin_resize_remark_throttle(run);
    remark_choice(run);
    fprintf(out, "Clients continue reading and writing, and no request fails. %s\n",
            cost_text(run->throttle != NULL ? run->bytes_max : now->bytes_max));
    warn_of_full_disks(run);
    if (now->paused)
        fprintf(out, "Moves are paused: nothing moves before %s.\n",
                ADMIN_COMMAND("rebalance --resume"));
    admin_harm_of_moves();
    if (admin_is_dry_run)
        return 0;
    return admin_agree("Move them?") ? move_and_measure(run, true /* gives */) : 1;
}

/* Returns the moving vnode with the fewest bytes, or UINT32_MAX. */
static uint32_t smallest_moving(const struct cluster_map *map, const struct admin_ring_usage *usage)
{
    uint32_t vnode = UINT32_MAX;
    uint64_t least = UINT64_MAX;
    for (uint32_t v = 0; v < admin_map_vnode_count(map); v++) {
        uint64_t bytes = v < usage->vnode_count ? usage->vnodes[v].usage.bytes : 0;
        if (map->targets[v] != map->owners[v] && bytes <= least) {
            vnode = v;
            least = bytes;
        }
    }
    return vnode;
}

/* Automatic moves wait for their window, and have their own throttle. An operator who asks for the same moves does not
 * want to wait for that. The map notes a decision only if a target changes. So one change orders a vnode to stay, and
 * then to move again. Its copy may begin anew, which costs least for the smallest. */
static int take_automatic_over(struct admin_resize *run)
{
    const struct admin_view *view = &run->command.view;
    const uint32_t vnode = smallest_moving(&view->map, &run->usage);
    if (vnode == UINT32_MAX || view->status.map == NULL ||
        !admin_moves_are_restrained(&view->status))
        return 0;
    fputs("automatic balancing has ordered them, with its own throttle and window\n", admin_out());
    admin_harm_of_moves();
    if (!admin_agree("Move them now, without these?"))
        return 1;
    uint32_t vnodes[] = {vnode, vnode};
    uint32_t targets[] = {view->map.owners[vnode], view->map.targets[vnode]};
    const struct cluster_decision decision = {
        .cause = CLUSTER_CAUSE_OPERATOR, .by = run->order.by, .time_ms = admin_unix_ms()};
    return admin_order_place(&run->command, admin_change_targets(vnodes, targets, 2, &decision));
}

static const char *nothing_text(const struct admin_plan *plan)
{
    if (plan->by == CLUSTER_BY_VNODES)
        return "every shard has its share of the vnodes";
    return plan->by == CLUSTER_BY_SIZE ? "no move would make the shards' sizes clearly more even"
                                       : "no move would make the shards' loads clearly more even";
}

/* The plan orders no move. Its choice and a throttle may still be new. */
static int rest(struct admin_resize *run)
{
    const struct admin_plan *plan = &run->vnodes;
    FILE *out = admin_out();
    if (plan->moves == 0 && admin_moves_may_be_missing(&run->command.view.status))
        return admin_fail("%s", ADMIN_MOVES_MISSING_TEXT);
    if (plan->by != CLUSTER_BY_VNODES)
        admin_plan_print(plan, &run->forecast, out);
    if (plan->moves == 0) {
        fprintf(out, "nothing to do: %s\n", nothing_text(plan));
        print_emptied(plan);
    } else {
        fprintf(out, "%s vnodes are on their way already, and nothing else is to move\n",
                admin_count(plan->moves).text);
        admin_resize_remark_throttle(run);
    }
    if (admin_is_dry_run)
        return 0;
    int code = run->throttle == NULL ? 0 : change_settings(run);
    if (code == 0 && run->plan.vnodes.changes_choice) {
        /* The leader would plan with newer figures, and nobody has agreed to moves that such a plan might have. */
        run->is_local = true;
        code = admin_resize_give_step(run);
        run->is_local = false;
        if (code == 0)
            fprintf(out, "the cluster keeps the measure (%s) and the weights for later plans\n",
                    cluster_measure_name(plan->by));
    }
    if (code != 0 || plan->moves == 0)
        return code;
    return take_automatic_over(run) != 0 ? 1 : move_and_measure(run, false /* gives */);
}

static int rebalance(struct admin_resize *run)
{
    if (own.pause || own.resume)
        return change_settings(run);
    const int code = make_plan(run);
    if (code != 0)
        return code;
    return run->vnodes.changes > 0 ? propose(run) : rest(run);
}

static int watch(struct admin_resize *run)
{
    if (run->throttle != NULL && change_settings(run) != 0)
        return 1;
    return move_and_measure(run, false /* gives */);
}

/* ---- The commands ---- */

static int check(struct admin_resize *run)
{
    const int actions = run->watch + own.pause + own.resume + run->cancel;
    if (actions > 1)
        return admin_refuse("--watch, --pause, --resume and --cancel do different "
                            "things; give one of them");
    if (run->by != NULL && actions > 0)
        return admin_refuse(
            "--by chooses a plan, and --watch, --pause, --resume and --cancel make none");
    return read_weights(&run->asked.wish);
}

#define BY_OPTION(text)                                                                            \
    {                                                                                              \
        "--by", ADMIN_OPTION_TEXT, "MEASURE",                                                      \
            "size, load or vnodes: what each shard gets its share of (the last choice, at first "  \
            "vnodes)",                                                                             \
            &(text), 0, 0                                                                          \
    }
#define WEIGHT_OPTION(texts)                                                                       \
    {                                                                                              \
        "--weight", ADMIN_OPTION_TEXTS, "SHARD=N",                                                 \
            "the shard gets N times the share of one with weight 1; 0 empties it (each has 1)",    \
            &(texts), 0, 0                                                                         \
    }
/* Help lines about the fields of admin_plan_json. */
#define PLAN_FIELDS                                                                                \
    "  map_version, vnodes  version of the cluster map; how many vnodes there are\n"               \
    "  by                   size, load or vnodes\n"                                                \
    "  moves, changes       vnodes that are to move, and vnodes whose order is new\n"              \
    "  keys, bytes, ms      about how much moves, and how long that takes; null: not known\n"      \
    "  ms_by_throttle       auto, gentle, off: ms with each of these throttles\n"                  \
    "  shards[]             shard (its id), weight, vnodes, gives and gets (vnodes), emptied,\n"   \
    "                       keys, bytes and load (what it has now), bytes_then and load_then\n"    \
    "                       (after the moves); null: not known. Load is in small reads per "       \
    "minute\n"                                                                                     \
    "  oversized[]          vnodes that alone exceed a share: vnode, shard (after the moves),\n"   \
    "                       bytes, load, name (its hash tag or key; null: not known)\n"            \
    "  lacks_room           whether a disk had no room for a vnode that should have moved\n"       \
    "  moving[]             vnode, from, to (shards), bytes (null: not known)\n"

static const struct admin_resize_way way = {
    .name = "rebalance",
    .kind = CLUSTER_ORDER_REBALANCE,
    .check = check,
    .give = rebalance,
    .watch = watch,
    .add_fields = add_fields,
    .usage = {
        "torc-admin rebalance [OPTIONS]",
        "Moves vnodes between shards until each has its share of the vnodes, the data or the "
        "load.\n"
        "Moves as little as it can. The cluster keeps the choice of --by, with the weights. The\n"
        "command may be repeated, also with other weights while vnodes move.\n" ADMIN_RESIZE_HELP
        "  left                 how many vnodes are not where they should be\n"
        "  measured             ms, keys and bytes that moved, as far as known; null: not "
        "watched;\n"
        "                       counted is false if keys and bytes are only estimates;\n"
        "                       unavailable (how long vnodes had no owner) and uncompared are as\n"
        "                       in `torc-admin move list`, for the vnodes that moved meanwhile\n"
        "  plan                 null when nothing was planned, else an object with:\n" PLAN_FIELDS,
        "  torc-admin rebalance\n"
        "  torc-admin rebalance --by size\n"
        "  torc-admin rebalance --yes --detach --throttle 20MiB\n"
        "  torc-admin rebalance --watch\n"
        "  torc-admin rebalance --weight 4=2 --dry-run\n",
        0, 0}};

int admin_rebalance_main(int argc, char **argv)
{
    static struct admin_resize run;
    const struct admin_option options[] = {
        BY_OPTION(run.by),
        WEIGHT_OPTION(own.weights),
        ADMIN_TEXT_OPTION(
            "--throttle", "RATE",
            "auto: a share of a busy node, and all of an idle one; gentle: so slowly that clients "
            "hardly notice; off: as fast as possible; or bytes per second that a shard may send, "
            "such as 50MiB. It stays until it is changed (auto)",
            &run.throttle),
        ADMIN_FLAG_OPTION("--pause", "let no further vnode begin to move", &own.pause),
        ADMIN_FLAG_OPTION("--resume", "let them continue", &own.resume),
        ADMIN_FLAG_OPTION("--watch", "show the moves that are under way", &run.watch),
        ADMIN_FLAG_OPTION("--cancel", "leave every vnode where it is now", &run.cancel),
        {"--timeout", ADMIN_OPTION_DURATION_OR_SECONDS, "DURATION",
         "how long to wait while it is blocked (30s; no limit once vnodes move)",
         &run.command.patience_ms, 1, BASE_DAY_MS},
    };
    memset(&own, 0, sizeof(own));
    return admin_resize_main(&run, &way, ADMIN_OPTIONS(options), argc, argv);
}

int admin_ring_plan_main(int argc, char **argv)
{
    static struct admin_resize run;
    bool json = false;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        BY_OPTION(run.by),
        WEIGHT_OPTION(own.weights),
        ADMIN_FLAG_OPTION("--json", "for programs, with every vnode that would move", &json),
    };
    static const struct admin_usage usage = {
        "torc-admin ring plan [--by MEASURE] [--weight SHARD=N]... [OPTIONS]",
        "Shows what `torc-admin rebalance` would do now, and changes nothing: what each shard has\n"
        "and would have, and how much data would move.\n" ADMIN_EXIT_HELP
        "\nFields of --json:\n" PLAN_FIELDS,
        "  torc-admin ring plan\n"
        "  torc-admin ring plan --by size\n"
        "  torc-admin ring plan --weight 4=2\n"
        "  torc-admin ring plan --json | jq .moves\n",
        0, 0};
    memset(&own, 0, sizeof(own));
    memset(&run, 0, sizeof(run));
    run.way = &way;
    run.asked.kind = way.kind;
    run.is_local = true; /* It also plans beside another order. */
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (admin_resize_read_options(&run) != 0 || read_weights(&run.asked.wish) != 0)
        return 2;
    code = admin_view_open(&run.command.view, &where);
    if (code == 0)
        code = make_plan(&run);
    if (code == 0 && json) {
        admin_json_print(admin_json_shared(run.plan_json));
    } else if (code == 0) {
        admin_plan_print(&run.vnodes, &run.forecast, stdout);
        if (run.vnodes.moves > 0)
            admin_resize_remark_throttle(&run);
        remark_choice(&run);
    }
    admin_resize_close(&run);
    return code;
}
