#include "admin/rebalance/rebalance.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/look.h"
#include "admin/client/read.h"
#include "admin/rebalance/past_moves.h"
#include "admin/rebalance/ring_plan.h"
#include "admin/rebalance/watch.h"
#include "base/assert.h"

enum { LEVEL_MOVES = 2, ORDER_TRIES_MAX = 20 };

struct options {
    struct admin_target_options where;
    bool yes, json, dry_run, watch, detach, pause, resume, cancel;
    const char *throttle; /* NULL: keep the present limit. */
    struct admin_texts weight_texts;
    struct admin_weights weights;
    uint64_t bytes_max; /* The limit that `throttle` gives. */
};

struct rebalance {
    struct options options;
    struct admin_target target;
    struct admin_status status;
    FILE *out;              /* Text for people. With --json it goes to standard error. */
    struct admin_plan plan; /* All zero: no plan was made. */
    struct admin_plan_forecast forecast, measured;
    struct admin_past_moves past; /* Vnodes that moved while this command watched. */
    uint32_t left;                /* Vnodes that are still to move. */
};

static int level_check(const struct rebalance *run)
{
    if (run->status.map->feature_level >= LEVEL_MOVES)
        return 0;
    return admin_fail("the cluster runs at feature level %u, and vnodes move from level %d on; "
                      "`torc-admin upgrade` raises it. Nothing was changed",
                      run->status.map->feature_level, LEVEL_MOVES);
}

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
        for (size_t r = 0; node != NULL && node->disk_full && r < node->n_replicas; r++) {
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
    const Torc__Wire__MoveSettings *now = run->status.map->moves;
    uint64_t bytes_max = now == NULL ? 0 : now->bytes_max;
    if (run->options.throttle != NULL)
        bytes_max = run->options.bytes_max;
    fprintf(run->out, "Clients go on reading and writing, and no request fails. %s\n",
            cost_text(bytes_max));
    full_disks_print(run);
    if (now != NULL && now->paused)
        admin_print(run->out,
                    "Moves are paused: nothing moves before `torc-admin rebalance --resume`.\n");
}

/* Finds out how much data has moved. The leaders' counts do not fit the plan if a node has restarted
 * meanwhile or is too old to count, or if other moves ran. Then the shards that got vnodes give an
 * estimate. */
static struct admin_plan_forecast data_measure(const struct rebalance *run,
                                               const struct admin_status *after)
{
    if (run->past.counted_vnodes == run->plan.moves)
        return (struct admin_plan_forecast){.size_known = true,
                                            .size_counted = true,
                                            .keys = run->past.keys,
                                            .bytes = run->past.bytes};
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
    char number[ADMIN_NUMBER_SIZE];
    if (past->vnodes > 0)
        fprintf(
            out,
            "each vnode was unavailable while it changed hands: %u ms (median), %u ms (worst)\n",
            admin_past_moves_median_ms(past), admin_past_moves_worst_ms(past));
    if (past->uncompared > 0)
        fprintf(out, "%s old %s deleted without a comparison\n",
                admin_count(past->uncompared, number),
                past->uncompared == 1 ? "copy was" : "copies were");
}

/* ---- Changing the map ---- */

/* Orders all targets that the map does not have yet, in one change. TORC_STALE: the map is newer
 * than the plan. */
static enum torc_status targets_send(const struct rebalance *run, char *ret_text)
{
    const struct admin_plan *plan = &run->plan;
    Torc__Wire__SetTargets change = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.map_version = plan->map_version;
    change.vnodes = calloc(2 * (size_t)plan->changes, sizeof(*change.vnodes));
    TORC_ASSERT(change.vnodes != NULL);
    change.targets = change.vnodes + plan->changes;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        if (plan->targets[v] == plan->places[v].target)
            continue;
        change.vnodes[change.n_vnodes++] = v;
        change.targets[change.n_targets++] = plan->targets[v];
    }
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &change;
    enum torc_status status =
        admin_place(run->status.map, &place, ADMIN_PLACE_TIMEOUT_MS, ret_text);
    free(change.vnodes);
    return status;
}

static int settings_send(const struct rebalance *run, bool paused, uint64_t bytes_max)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    settings.paused = paused;
    settings.bytes_max = bytes_max;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    place.set_moves = &settings;
    return admin_place(run->status.map, &place, ADMIN_PLACE_TIMEOUT_MS, text) == TORC_OK
               ? 0
               : admin_fail("%s", text);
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
        flaw = admin_plan_make(run->status.map, &run->options.weights, &plan, text);
    if (flaw != NULL)
        return admin_refuse("%s", flaw);
    admin_plan_free(&run->plan);
    run->plan = plan;
    return 0;
}

/* Gets the newest map from the leader of the placement group. Other nodes may lag behind it, and an
 * order for an older map is refused. While vnodes move, the map changes many times a second. */
static int map_renew(struct rebalance *run)
{
    uint32_t node;
    const char *address = admin_read_leader(&run->status, run->status.map, 0, &node);
    struct admin_caller *caller = admin_caller_new(&run->target.cluster);
    Torc__Wire__Map *map = address == NULL ? NULL : admin_target_map_of(caller, address);
    admin_caller_free(caller);
    if (map != NULL) {
        torc__wire__map__free_unpacked(run->status.map, NULL);
        run->status.map = map;
        return 0;
    }
    admin_status_free(&run->status);
    return admin_look(&run->options.where, &run->target, &run->status);
}

/* Orders the moves. If the map has changed since it was planned for, plans again for the new
 * map. */
static int order(struct rebalance *run)
{
    char text[ADMIN_PLACE_TEXT_SIZE];
    for (unsigned i = 0; i < ORDER_TRIES_MAX; i++) {
        enum torc_status status = run->plan.changes == 0 ? TORC_OK : targets_send(run, text);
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
    json_t *json = json_pack("{s:I, s:o, s:I}", "ms", (json_int_t)measured->ms, "unavailable",
                             admin_past_moves_json(&run->past), "uncompared",
                             (json_int_t)run->past.uncompared);
    if (measured->size_known) {
        json_object_set_new(json, "keys", json_integer((json_int_t)measured->keys));
        json_object_set_new(json, "bytes", json_integer((json_int_t)measured->bytes));
        json_object_set_new(json, "counted", json_boolean(measured->size_counted));
    }
    return json;
}

static void result_print_json(const struct rebalance *run, int code)
{
    json_t *plan =
        run->plan.shards == NULL ? json_null() : admin_plan_json(&run->plan, &run->forecast);
    admin_json_print(json_pack("{s:b, s:I, s:o, s:o, s:o, s:i}", "done",
                               code == 0 && run->left == 0, "left", (json_int_t)run->left, "plan",
                               plan, "measured", measured_json(run), "error",
                               admin_json_error(code), "exit_status", code));
}

/* Counts the vnodes that are not in the shard that was wanted when this command began. Somebody has
 * cancelled their moves meanwhile, or ordered other ones. */
static uint32_t misplaced_count(const struct admin_status *after, const uint32_t *wanted,
                                size_t count)
{
    uint32_t others = 0;
    if (after->map != NULL && after->map->ring->n_owners == count) {
        for (size_t v = 0; v < count; v++)
            others += after->map->ring->owners[v] != wanted[v];
    }
    return others;
}

/* Copies the targets of all vnodes, from the plan or else from the map. The caller frees the
 * copy. */
static uint32_t *wanted_copy(const struct rebalance *run, size_t *ret_count)
{
    const Torc__Wire__Ring *ring = run->status.map->ring;
    const uint32_t *wanted = run->plan.targets != NULL ? run->plan.targets
                             : ring->n_targets > 0     ? ring->targets
                                                       : ring->owners;
    *ret_count = ring->n_owners;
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
    char number[ADMIN_NUMBER_SIZE];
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
                              admin_count(run->left, number));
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
    admin_print(
        run->out,
        "Of %u moved vnodes the old copy is kept, because what arrived is not what left. It is "
        "deleted when moves go on.\n`torc-admin move compare` shows the keys, and \"A moved "
        "vnode that differs\" in docs/run/repair.md says what to do first.\n",
        differing);
    return admin_agree(run->options.yes, "Delete the old copies, and let moves go on?");
}

/* Changes only whether moves are paused, and their rate. The moves stay ordered. */
static int settings_change(struct rebalance *run)
{
    run->left = admin_ring_moves_left(run->status.map->ring);
    const struct options *options = &run->options;
    const Torc__Wire__MoveSettings *now = run->status.map->moves;
    char rate[ADMIN_RATE_TEXT_SIZE];
    bool paused = now != NULL && now->paused;
    uint64_t bytes_max = now == NULL ? 0 : now->bytes_max;
    if (options->pause || options->resume)
        paused = options->pause;
    if (options->throttle != NULL)
        bytes_max = options->bytes_max;
    int code = level_check(run);
    if (code == 0 && options->resume && !may_resume(run))
        code = 1;
    if (code == 0)
        code = settings_send(run, paused, bytes_max);
    if (code != 0)
        return code;
    if (options->pause)
        admin_print(run->out,
                    "moves are paused; `torc-admin rebalance --resume` lets them go on\n");
    if (options->resume)
        admin_print(run->out, "moves go on; `torc-admin rebalance --watch` shows them\n");
    if (options->throttle != NULL)
        fprintf(run->out, "%s\n", admin_rate_text(bytes_max, rate));
    return 0;
}

static int cancel(struct rebalance *run)
{
    char changes[ADMIN_NUMBER_SIZE];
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
            admin_count(run->plan.changes, changes));
    code = admin_agree(run->options.yes, "Cancel their moves?") ? order(run) : 1;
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
    admin_weights_remark(&run->options.weights, run->out);
    effects_print(run);
    if (run->options.dry_run)
        return 0;
    int code = level_check(run);
    if (code != 0)
        return code;
    if (!admin_agree(run->options.yes, "Move them?"))
        return 1;
    if (run->options.throttle != NULL)
        code = settings_change(run);
    if (code == 0)
        code = order(run);
    return code;
}

static int rebalance(struct rebalance *run)
{
    char moves[ADMIN_NUMBER_SIZE];
    const struct options *options = &run->options;
    int code =
        admin_ring_plan(&run->target, &run->status, &options->weights, &run->plan, &run->forecast);
    if (code != 0)
        return code;
    run->left = run->plan.moves;
    if (options->throttle != NULL)
        run->forecast = admin_plan_forecast(&run->plan, options->bytes_max);
    if (run->plan.changes > 0) {
        code = propose(run);
    } else if (run->plan.moves == 0 && admin_moves_may_be_missing(&run->status)) {
        code = admin_fail(ADMIN_MOVES_MISSING_TEXT);
    } else {
        if (run->plan.moves == 0) {
            fprintf(run->out, "nothing to do: every shard has its share of the vnodes\n");
            emptied_print(run);
        } else {
            fprintf(run->out, "%s vnodes are on their way already, and nothing else is to move\n",
                    admin_count(run->plan.moves, moves));
            if (options->throttle == NULL)
                admin_throttle_remark(run->status.map, run->out);
        }
        if (options->throttle != NULL && !options->dry_run)
            code = settings_change(run);
    }
    run->left = run->plan.moves;
    if (code != 0 || options->dry_run || run->plan.moves == 0)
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
    if (options->dry_run + options->watch + options->pause + options->resume + options->cancel > 1)
        return admin_refuse("--dry-run, --watch, --pause, --resume and --cancel do different "
                            "things; give one of them");
    if (options->throttle != NULL && !admin_rate_read(options->throttle, &options->bytes_max))
        return admin_refuse(
            "--throttle is '%s'; it must be auto, gentle, off, or what a shard may send in a "
            "second, such as 50MiB (KiB, MiB, GiB, kB, MB, GB)",
            options->throttle);
    return admin_weights_read(&options->weight_texts, &options->weights);
}

static int rebalance_run(struct rebalance *run)
{
    int code = admin_look(&run->options.where, &run->target, &run->status);
    if (code != 0)
        return code;
    run->out = run->options.json ? stderr : stdout;
    code = options_follow(run);
    if (run->options.json)
        result_print_json(run, code);
    admin_plan_free(&run->plan);
    admin_status_free(&run->status);
    return code;
}

int admin_rebalance_main(int argc, char **argv)
{
    static struct rebalance run;
    struct options *to = &run.options;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(to->where),
        ADMIN_YES_OPTION(to->yes),
        {"--dry-run", ADMIN_OPTION_FLAG, NULL, "show what would move, and change nothing",
         &to->dry_run, 0, 0},
        {"--detach", ADMIN_OPTION_FLAG, NULL, "return when the moves are ordered", &to->detach, 0,
         0},
        {"--watch", ADMIN_OPTION_FLAG, NULL, "show the moves that are under way", &to->watch, 0, 0},
        {"--pause", ADMIN_OPTION_FLAG, NULL, "let no further vnode begin to move", &to->pause, 0,
         0},
        {"--resume", ADMIN_OPTION_FLAG, NULL, "let them go on", &to->resume, 0, 0},
        {"--cancel", ADMIN_OPTION_FLAG, NULL, "leave every vnode where it is now", &to->cancel, 0,
         0},
        {"--throttle", ADMIN_OPTION_TEXT, "RATE",
         "auto: a share of a busy node, and all of an idle one; gentle: so slowly that clients "
         "hardly notice; off: as fast as possible; or bytes a second that a shard may send, such "
         "as "
         "50MiB. It stays until it is changed (auto)",
         &to->throttle, 0, 0},
        ADMIN_WEIGHT_OPTION(to->weight_texts),
        {"--json", ADMIN_OPTION_FLAG, NULL, "the result for programs; the rest on standard error",
         &to->json, 0, 0},
    };
    static const struct admin_usage usage = {
        "torc-admin rebalance [OPTIONS]",
        "Moves vnodes between shards until each has its share, with as few moves as possible, "
        "while\n"
        "clients go on. Shows what will move and asks; then shows how far it is. The shards move\n"
        "the vnodes by themselves: Ctrl-C or a lost terminal changes nothing. It may be repeated.\n"
        "\n"
        "Exit status:\n"
        "  0  every vnode is where it should be, or what the options ask for has happened\n"
        "  1  something did not work, or you did not agree; the text says what was changed\n"
        "  2  the command line is wrong, and nothing was changed\n"
        "  3  the command was ended while vnodes moved; they go on, unless moves are paused\n"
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
        "  torc-admin rebalance --yes --detach --throttle 20MiB\n"
        "  torc-admin rebalance --watch\n"
        "  torc-admin rebalance --weight 4=2 --dry-run\n",
        0, 0};
    size_t none;
    memset(&run, 0, sizeof(run));
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &none);
    if (code >= 0)
        return code;
    code = options_check(to);
    return code == 0 ? rebalance_run(&run) : code;
}
