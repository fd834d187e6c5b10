#include "admin/change/rebalance/rebalance.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/client/map.h"
#include "admin/client/read.h"
#include "admin/client/size.h"
#include "admin/change/rebalance/order.h"
#include "admin/change/rebalance/past_moves.h"
#include "admin/change/rebalance/ring_plan.h"
#include "admin/change/rebalance/watch.h"
#include "admin/inspect/status/order.h"
#include "lib/base/assert.h"
#include "ring/cluster/map.h"

enum {
    ORDER_TRIES_MAX = 20,
    POLITE_TRIES = 3, /* After so many, the order wins over whatever else changes the map. */
};

struct options {
    struct admin_target_options where;
    bool watch, detach, pause, resume, cancel;
    const char *throttle; /* NULL: keep the present limit. */
    const char *by;
    struct admin_texts weight_texts;
    struct admin_plan_wish wish;
    uint64_t bytes_max; /* The limit that `throttle` gives. */
};

struct rebalance {
    struct options options;
    struct admin_target target;
    struct admin_status status;
    struct admin_ring_usage usage;
    FILE *out;              /* Text for people. With --json it goes to standard error. */
    struct admin_plan plan; /* All zero: no plan was made. */
    struct admin_plan_forecast forecast, measured;
    struct admin_past_moves past; /* Vnodes that moved while this command watched. */
    uint32_t left;                /* Vnodes that are still to move. */
};

/* ---- Saying ---- */

static const char *cost_text(uint64_t bytes_max)
{
    if (bytes_max == MOVE_PACE_AUTO)
        return "Clients that keep the machines busy\nlose a third to over half of their "
               "throughput. "
               "The times hold for the present load.";
    if (bytes_max == MOVE_PACE_UNLIMITED)
        return "Without a throttle, requests can take\nseveral times as long. The times hold for "
               "the present load.";
    return "The times hold for the present load.";
}

static void full_disks_print(const struct rebalance *run)
{
    for (size_t i = 0; i < run->status.count; i++) {
        const Torc__Wire__StatusReply *node = run->status.nodes[i].reply;
        bool lacks_room = node != NULL && (node->disk_full ||
                                           admin_status_counter(node, "moves_missing_bytes") > 0);
        for (size_t r = 0; lacks_room && r < node->n_replicas; r++) {
            for (size_t s = 0; s < run->plan.shard_count; s++) {
                const struct admin_plan_shard *shard = &run->plan.shards[s];
                if (shard->id == node->replicas[r]->group && shard->gets > 0)
                    fprintf(run->out,
                            "WARNING: shard %u gets nothing until node %u has room on its disk\n",
                            shard->id, node->node);
            }
        }
    }
}

static void effects_print(const struct rebalance *run)
{
    const struct cluster_map_moves *now = &run->status.map->moves;
    uint64_t bytes_max = run->options.throttle != NULL ? run->options.bytes_max : now->bytes_max;
    fprintf(run->out, "Clients continue reading and writing, and no request fails. %s\n",
            cost_text(bytes_max));
    full_disks_print(run);
    if (now->paused)
        admin_print(run->out,
                    "Moves are paused: nothing moves before `torc-admin rebalance --resume`.\n");
}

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
static struct admin_plan_forecast data_measure(const struct rebalance *run,
                                               const struct admin_status *after)
{
    if (run->past.counted_vnodes == run->plan.moves)
        return (struct admin_plan_forecast){.size_known = true,
                                            .size_counted = true,
                                            .keys = run->past.keys,
                                            .bytes = run->past.bytes};
    if (run->plan.knows_bytes && after->map != NULL)
        return moved_weigh(&run->plan, after);
    struct admin_plan_forecast measured = {.size_known = true};
    for (size_t i = 0; i < run->plan.shard_count && measured.size_known; i++) {
        const struct admin_plan_shard *shard = &run->plan.shards[i];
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

/* ---- Planning and ordering ---- */

/* Makes the plan again for a newer map. Keeps the forecast. */
static int plan_make(struct rebalance *run)
{
    char text[ADMIN_PLAN_TEXT_SIZE];
    struct admin_plan plan;
    const char *flaw = NULL;
    if (run->options.cancel)
        admin_plan_stay(run->status.map, &plan);
    else
        flaw = admin_plan_make(run->status.map, &run->options.wish,
                               (struct admin_plan_facts){&run->usage, &run->status}, &plan, text);
    if (flaw != NULL)
        return admin_plan_refuse(flaw);
    if (memcmp(plan.balance.oversized, run->plan.balance.oversized,
               sizeof(plan.balance.oversized)) == 0)
        memcpy(plan.oversized_names, run->plan.oversized_names, sizeof(plan.oversized_names));
    admin_plan_free(&run->plan);
    run->plan = plan;
    return 0;
}

/* Gets the newest map from the leader of the placement group. Other nodes may lag behind it, and an
 * order for an older map is refused. While vnodes move, the map changes many times a second. */
static int map_renew(struct rebalance *run)
{
    const char *address = admin_status_leader(&run->status, 0).address;
    struct admin_caller *caller = admin_caller_new(&run->target.cluster);
    struct cluster_map *map = address == NULL ? NULL : admin_target_map_of(caller, address);
    admin_caller_free(caller);
    if (map != NULL) {
        admin_map_free(run->status.map);
        run->status.map = map;
        return 0;
    }
    admin_status_free(&run->status);
    return admin_look(&run->options.where, &run->target, &run->status);
}

/* Orders the moves. If the map has changed since it was planned for, plans again for the new
 * map. Automatic balancing may keep vnodes moving for hours, and an operator must not wait for that. */
static int order(struct rebalance *run)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    enum cluster_cause cause = run->options.cancel ? CLUSTER_CAUSE_CANCEL : CLUSTER_CAUSE_OPERATOR;
    for (unsigned i = 0; i < ORDER_TRIES_MAX; i++) {
        const struct cluster_map *map = run->status.map;
        if (!admin_order_is_needed(&run->plan))
            return 0;
        enum torc_status status = i >= POLITE_TRIES
                                      ? admin_order_insist(map, &run->plan, cause, text)
                                      : admin_order_send(map, &run->plan, cause, text);
        if (status == TORC_OK)
            return 0;
        if (status != TORC_STALE)
            return admin_fail("%s", text);
        int code = map_renew(run);
        if (code == 0)
            code = plan_make(run);
        if (code != 0)
            return code;
    }
    return admin_fail("the cluster map changed %d times while this was planned, and nothing was "
                      "ordered; try again",
                      ORDER_TRIES_MAX);
}

/* ---- What the options ask for ---- */

static json_t *measured_json(const struct rebalance *run)
{
    const struct admin_plan_forecast *measured = &run->measured;
    if (!measured->time_known)
        return json_null();
    json_t *json = ADMIN_JSON("ms", measured->ms, "unavailable", admin_past_moves_json(&run->past),
                              "uncompared", run->past.uncompared);
    if (measured->size_known) {
        ADMIN_JSON_SET(json, "keys", measured->keys, "bytes", measured->bytes, "counted",
                       measured->size_counted);
    }
    return json;
}

static void result_print_json(const struct rebalance *run, int code)
{
    json_t *plan =
        run->plan.shards == NULL ? json_null() : admin_plan_json(&run->plan, &run->forecast);
    admin_json_print(ADMIN_JSON("done", json_boolean(code == 0 && run->left == 0), "left",
                                run->left, "plan", plan, "measured", measured_json(run), "error",
                                admin_json_error(code), "exit_status", json_integer(code)));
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

/* Copies the targets of all vnodes, from the plan or else from the map. The caller frees the
 * copy. */
static uint32_t *wanted_copy(const struct rebalance *run, size_t *ret_count)
{
    const struct cluster_map *map = run->status.map;
    const uint32_t *wanted = run->plan.targets != NULL ? run->plan.targets : map->targets;
    *ret_count = admin_map_vnode_count(map);
    uint32_t *copy = malloc(*ret_count * sizeof(*copy));
    TORC_ASSERT(copy != NULL);
    memcpy(copy, wanted, *ret_count * sizeof(*copy));
    return copy;
}

/* Names the command that removes an emptied shard, since most operators want that next. */
static void emptied_print(const struct rebalance *run)
{
    for (size_t i = 0; i < run->plan.shard_count; i++) {
        const struct admin_plan_shard *shard = &run->plan.shards[i];
        if (shard->weight == 0)
            admin_print(run->out,
                        "shard %u owns nothing; `torc-admin shard remove %u` removes it\n",
                        shard->id, shard->id);
    }
}

/* Shows what was measured, beside what was expected. */
static void outcome_print(struct rebalance *run, const struct admin_status *after,
                          const struct admin_pace *pace)
{
    fprintf(run->out, "every vnode is where it should be\n");
    emptied_print(run);
    admin_past_moves_read(after, &run->status, 0 /* all shards */, &run->past);
    if (run->plan.moves > 0)
        run->measured = data_measure(run, after);
    run->measured.time_known = true;
    run->measured.ms = pace->changed_ms - pace->start_ms;
    if (run->plan.moves > 0)
        admin_plan_print_outcome(&run->forecast, &run->measured, run->out);
    past_print(&run->past, run->out);
}

static int watch(struct rebalance *run)
{
    static struct admin_status after;
    struct admin_pace pace;
    size_t count;
    uint32_t *wanted = wanted_copy(run, &count);
    /* A node may still have the map from before the order. */
    uint64_t map_version = run->plan.map_version + (run->plan.changes > 0);
    int code = admin_watch(&run->target, map_version, run->out, &pace);
    run->left = pace.left;
    if (code == 0) {
        admin_status_discover(&run->target, &after);
        run->left = misplaced_count(&after, wanted, count);
        if (run->left == 0)
            outcome_print(run, &after, &pace);
        else
            code = admin_fail("%s vnodes did not move as ordered: somebody cancelled or changed "
                              "that meanwhile. `torc-admin rebalance --dry-run` shows what is left "
                              "to do",
                              admin_count(run->left).text);
        admin_status_free(&after);
    }
    free(wanted);
    return code;
}

/* Resuming moves deletes old copies that differ from the new ones, so asks first if there are
 * any. */
static bool may_resume(const struct rebalance *run)
{
    struct admin_moves moves;
    admin_moves_read(&run->status, &moves);
    uint32_t differing = moves.differing;
    admin_moves_free(&moves);
    if (differing == 0)
        return true;
    admin_harm(ADMIN_DELETES_DATA,
               "Of %u moved vnodes the old copy is kept, because what arrived is not what left. "
               "It is deleted when moves continue.\n`torc-admin move compare` shows the keys, and "
               "\"A moved vnode that differs\" in docs/run/repair.md says what to do first.",
               differing);
    return admin_agree("Delete the old copies, and let moves continue?");
}

/* Changes only whether moves are paused, and their rate. The moves stay ordered. */
static int settings_change(struct rebalance *run)
{
    run->left = admin_map_moves_left(run->status.map);
    const struct options *options = &run->options;
    const struct cluster_map_moves *now = &run->status.map->moves;
    const bool paused = options->pause || options->resume ? options->pause : now->paused;
    const uint64_t bytes_max = options->throttle != NULL ? options->bytes_max : now->bytes_max;
    if ((options->resume && !may_resume(run)) || admin_dry_run_stops())
        return 1;
    int code = admin_order_settings(run->status.map, paused, bytes_max);
    if (code != 0)
        return code;
    if (options->pause)
        admin_print(run->out,
                    "moves are paused; `torc-admin rebalance --resume` lets them continue\n");
    if (options->resume)
        admin_print(run->out, "moves continue; `torc-admin rebalance --watch` shows them\n");
    if (options->throttle != NULL)
        fprintf(run->out, "%s\n", admin_rate_text(bytes_max).text);
    return 0;
}

static int cancel(struct rebalance *run)
{
    int code = plan_make(run);
    if (code != 0)
        return code;
    if (run->plan.changes == 0 && admin_moves_may_be_missing(&run->status))
        return admin_fail(ADMIN_MOVES_MISSING_TEXT);
    if (run->plan.changes == 0) {
        fprintf(run->out, "nothing moves, so there is nothing to cancel\n");
        return 0;
    }
    fprintf(run->out, "%s vnodes are to move, and would stay where they are now\n",
            admin_count(run->plan.changes).text);
    code = admin_dry_run_stops() ? 1 : order(run);
    if (code == 0)
        admin_print(run->out, "cancelled; `torc-admin rebalance` plans anew\n");
    return code;
}

/* Shows the plan, and orders the moves if the operator agrees. */
static int propose(struct rebalance *run)
{
    admin_plan_print(&run->plan, &run->forecast, run->out);
    if (run->options.throttle == NULL)
        admin_throttle_remark(run->status.map, run->out);
    admin_choice_remark(&run->plan, &run->options.wish, run->out);
    effects_print(run);
    admin_harm_of_moves();
    if (admin_is_dry_run)
        return 0;
    if (!admin_agree("Move them?"))
        return 1;
    int code = run->options.throttle != NULL ? settings_change(run) : 0;
    return code != 0 ? code : order(run);
}

static const char *nothing_text(const struct admin_plan *plan)
{
    if (plan->by == CLUSTER_BY_VNODES)
        return "every shard has its share of the vnodes";
    return plan->by == CLUSTER_BY_SIZE ? "no move would make the shards' sizes clearly more even"
                                       : "no move would make the shards' loads clearly more even";
}

/* Sends the choice alone. It holds for any map, and nobody has agreed to moves that a new plan might have. */
static int choice_order(const struct rebalance *run)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    if (admin_order_choice(run->status.map, &run->plan, text) != TORC_OK)
        return admin_fail("%s", text);
    fprintf(run->out, "the cluster keeps the measure (%s) and the weights for later plans\n",
            cluster_measure_name(run->plan.by));
    return 0;
}

/* Automatic moves wait for their window, and have their own throttle. An operator who asks for the same moves
 * does not want to wait for that. */
static int automatic_take_over(const struct rebalance *run)
{
    if (!admin_moves_are_restrained(&run->status))
        return 0;
    fprintf(run->out, "automatic balancing has ordered them, with its own throttle and window\n");
    admin_harm_of_moves();
    if (!admin_agree("Move them now, without these?"))
        return 1;
    return admin_order_take_over(run->status.map, &run->usage);
}

/* The plan orders no move. Its choice and a throttle may still be new. */
static int rest(struct rebalance *run)
{
    const struct options *options = &run->options;
    if (run->plan.by != CLUSTER_BY_VNODES)
        admin_plan_print(&run->plan, &run->forecast, run->out);
    if (run->plan.moves == 0) {
        fprintf(run->out, "nothing to do: %s\n", nothing_text(&run->plan));
        emptied_print(run);
    } else {
        fprintf(run->out, "%s vnodes are on their way already, and nothing else is to move\n",
                admin_count(run->plan.moves).text);
        if (options->throttle == NULL)
            admin_throttle_remark(run->status.map, run->out);
    }
    if (options->wish.has_by && !run->plan.chooses)
        admin_choice_remark(&run->plan, &options->wish, run->out);
    if (admin_is_dry_run)
        return 0;
    int code = options->throttle == NULL ? 0 : settings_change(run);
    if (code == 0 && run->plan.changes_choice)
        code = choice_order(run);
    return code == 0 && run->plan.moves > 0 ? automatic_take_over(run) : code;
}

static int rebalance(struct rebalance *run)
{
    const struct options *options = &run->options;
    int code = admin_ring_plan(&run->target, &run->status, &options->wish, &run->usage, &run->plan,
                               &run->forecast);
    if (code != 0)
        return code;
    run->left = run->plan.moves;
    if (options->throttle != NULL)
        run->forecast = admin_plan_forecast(&run->plan, options->bytes_max);
    if (run->plan.changes > 0)
        code = propose(run);
    else if (run->plan.moves == 0 && admin_moves_may_be_missing(&run->status))
        code = admin_fail(ADMIN_MOVES_MISSING_TEXT);
    else
        code = rest(run);
    run->left = run->plan.moves;
    if (code != 0 || admin_is_dry_run || run->plan.moves == 0)
        return code;
    if (!options->detach)
        return watch(run);
    admin_print(run->out, "%s`torc-admin rebalance --watch` shows how far it is\n",
                run->plan.changes > 0 ? "ordered; " : "");
    return 0;
}

static int options_follow(struct rebalance *run)
{
    const struct options *options = &run->options;
    bool plans = !options->pause && !options->resume && !options->watch;
    if (plans && admin_status_order_refuse(run->status.map) != 0)
        return 1;
    if (options->cancel)
        return cancel(run);
    if (options->pause || options->resume)
        return settings_change(run);
    if (!options->watch)
        return rebalance(run);
    int code = options->throttle == NULL ? 0 : settings_change(run);
    return code == 0 ? watch(run) : code;
}

/* ---- The command ---- */

/* Returns 0, or 2 after it has printed what is wrong. */
static int options_check(struct options *options)
{
    if (options->watch && admin_is_dry_run)
        return admin_refuse("--watch only shows the moves, and takes no --dry-run");
    if (options->watch + options->pause + options->resume + options->cancel > 1)
        return admin_refuse("--watch, --pause, --resume and --cancel do different "
                            "things; give one of them");
    if (options->throttle != NULL && admin_rate_read(options->throttle, &options->bytes_max) != 0)
        return 2;
    if (options->by != NULL &&
        (options->watch || options->pause || options->resume || options->cancel))
        return admin_refuse(
            "--by chooses a plan, and --watch, --pause, --resume and --cancel make none");
    return admin_wish_read(options->by, &options->weight_texts, &options->wish);
}

static int rebalance_run(struct rebalance *run)
{
    int code = admin_look(&run->options.where, &run->target, &run->status);
    if (code != 0)
        return code;
    run->out = admin_out();
    code = options_follow(run);
    if (admin_is_json)
        result_print_json(run, admin_dry_run_has_stopped() ? 0 : code);
    admin_plan_free(&run->plan);
    admin_usage_free(&run->usage);
    admin_status_free(&run->status);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin rebalance [OPTIONS]",
    "Moves vnodes between shards until each has its share of the vnodes, the data or the load,\n"
    "while clients continue. Moves as little as it can. The cluster keeps the choice of --by, "
    "with\n"
    "the weights. Shows what will move and asks; then shows how far it is. The shards move the\n"
    "vnodes by themselves: Ctrl-C or a lost terminal changes nothing. It may be repeated.\n"
    "\n"
    "Exit status:\n"
    "  0  every vnode is where it should be, or what the options ask for has happened\n"
    "  1  something did not work, or you did not agree; the text says what was changed\n"
    "  2  the command line is wrong, and nothing was changed\n"
    "  3  the command was interrupted while vnodes moved; they continue, unless moves are paused\n"
    "\n"
    "Fields of --json, when the cluster answers:\n"
    "  done, left           whether all vnodes are where they should be, and how many are not\n"
    "  error, exit_status   what did not work, or null; the exit status\n"
    "  measured             ms, keys and bytes that moved, as far as known; null: not "
    "watched;\n"
    "                       counted is false if keys and bytes are only estimates;\n"
    "                       unavailable (how long vnodes had no owner) and uncompared are as\n"
    "                       in `torc-admin move list`, for the vnodes that moved meanwhile\n"
    "  plan                 null when nothing was planned, else an object "
    "with:\n" ADMIN_PLAN_FIELDS,
    "  torc-admin rebalance\n"
    "  torc-admin rebalance --by size\n"
    "  torc-admin rebalance --yes --detach --throttle 20MiB\n"
    "  torc-admin rebalance --watch\n"
    "  torc-admin rebalance --weight 4=2 --dry-run\n",
    0, 0};

int admin_rebalance_main(int argc, char **argv)
{
    static struct rebalance run;
    struct options *to = &run.options;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(to->where),
        ADMIN_BY_OPTION(to->by),
        ADMIN_FLAG_OPTION("--detach", "return when the moves are ordered", &to->detach),
        ADMIN_FLAG_OPTION("--watch", "show the moves that are under way", &to->watch),
        ADMIN_FLAG_OPTION("--pause", "let no further vnode begin to move", &to->pause),
        ADMIN_FLAG_OPTION("--resume", "let them continue", &to->resume),
        ADMIN_FLAG_OPTION("--cancel", "leave every vnode where it is now", &to->cancel),
        ADMIN_TEXT_OPTION(
            "--throttle", "RATE",
            "auto: a share of a busy node, and all of an idle one; gentle: so slowly that clients "
            "hardly notice; off: as fast as possible; or bytes per second that a shard may send, "
            "such "
            "as 50MiB. It stays until it is changed (auto)",
            &to->throttle),
        ADMIN_WEIGHT_OPTION(to->weight_texts),
    };
    memset(&run, 0, sizeof(run));
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    code = options_check(to);
    return code == 0 ? rebalance_run(&run) : code;
}
