/* The command `balance`. */
#include "admin/change/balance/commands.h"
#include "admin/change/balance/wish.h"
#include "admin/cli/frame.h"
#include "admin/cli/decision.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/call.h"
#include "admin/client/changes.h"
#include "admin/client/view.h"
#include "admin/change/rebalance/pace.h"
#include "admin/inspect/status/balancer.h"
#include "ring/balancer/moves.h"
#include "ring/balancer/settings.h"

enum { DECISIONS_SHOWN = 10 };

struct options {
    struct admin_target_options where;
    struct admin_balance_wish wish;
    uint64_t limit;
};

/* ---- Showing ---- */

static void settings_print(const struct cluster_map *map, const struct cluster_balancing *balancing,
                           FILE *out)
{
    const struct cluster_auto_balance settings = balancer_settings(balancing);
    const struct admin_text window = admin_window_text(&settings);
    fprintf(out, "mode       %s\n", cluster_auto_mode_name(settings.mode));
    fprintf(out, "by         %s\n", cluster_measure_name(balancer_measure(balancing)));
    fprintf(out, "tolerance  %u %% above the share\n", settings.tolerance_percent);
    fprintf(out, "after      %s\n", admin_duration(settings.after_ms).text);
    fprintf(out, "throttle   %s\n", admin_rate_text(settings.bytes_max).text);
    fprintf(out, window.text[0] == '\0' ? "window     always\n" : "window     %s UTC\n",
            window.text);
    if (map->moves.bytes_max != MOVE_PACE_AUTO)
        fprintf(out,
                "The throttle of `rebalance` wins over this one: %s.\n"
                "%s removes that throttle.\n",
                admin_rate_text(map->moves.bytes_max).text,
                ADMIN_COMMAND("rebalance --watch --throttle auto"));
}

/* Returns the position of the first decision that is listed. */
static uint32_t first_listed(const struct cluster_balancing *balancing, uint64_t limit)
{
    return balancing->decision_count > limit ? balancing->decision_count - (uint32_t)limit : 0;
}

static void show(const struct admin_view *view, uint64_t limit)
{
    const struct cluster_balancing *balancing = &view->map.balancing;
    settings_print(&view->map, balancing, stdout);
    putchar('\n');
    if (balancing->automatic.mode == CLUSTER_AUTO_OFF)
        printf("automatic balancing is off; with %s it says what it would move\n",
               ADMIN_COMMAND("balance recommend"));
    else
        admin_balancer_print(&view->status, stdout);
    uint32_t first = first_listed(balancing, limit);
    if (balancing->decision_count > 0)
        putchar('\n');
    if (first > 0)
        printf("the map keeps %u earlier %s; --limit lists more\n", first,
               first == 1 ? "decision" : "decisions");
    for (uint32_t i = first; i < balancing->decision_count; i++)
        puts(admin_decision_text(&balancing->decisions[i]).text);
}

static void show_json(const struct admin_view *view, const struct options *options)
{
    const struct cluster_balancing *balancing = &view->map.balancing;
    json_t *json = admin_balancer_json(&view->status), *decisions = json_array();
    for (uint32_t i = first_listed(balancing, options->limit); i < balancing->decision_count; i++)
        json_array_append_new(decisions, admin_decision_json(&balancing->decisions[i]));
    ADMIN_JSON_SET(json, "decisions", decisions);
    if (admin_is_dry_run) {
        struct cluster_balancing wanted = *balancing;
        admin_balance_wish_apply(&options->wish, &wanted);
        ADMIN_JSON_SET(json, "plan", admin_balancer_settings_json(&wanted));
    }
    admin_json_print(json);
}

/* Says what becomes of the orders that the balancer has given already. */
static void leftovers_print(const struct admin_view *view, FILE *out)
{
    const struct cluster_map *map = &view->map;
    const struct cluster_balancing *balancing = &map->balancing;
    bool is_last =
        balancing->decision_count > 0 &&
        balancing->decisions[balancing->decision_count - 1].cause == CLUSTER_CAUSE_AUTOMATIC;
    uint32_t replicas = 0;
    for (uint32_t g = 0; g < map->group_count; g++)
        replicas += cluster_repair_is_under_way(map, &map->groups[g]);
    if (balancer_moves_are_automatic(map))
        fprintf(out,
                "The moves of %s are ordered already. They continue, within the throttle and the "
                "window.\n"
                "%s leaves the vnodes where they are.\n",
                admin_counted(admin_map_moves_left(map), "vnode").text,
                ADMIN_COMMAND("rebalance --cancel"));
    else if (is_last && replicas > 0)
        fprintf(out, "Replicas that are on their way still arrive; %s shows them.\n",
                ADMIN_COMMAND("replica list"));
    else
        fputs("No automatic move is under way.\n", out);
}

/* ---- Changing ---- */

static int refresh(struct admin_view *view, const char *remark)
{
    admin_view_refresh(view);
    return view->status.map != NULL ? 0 : admin_fail("%s%s", remark, ADMIN_NO_MORE_ANSWERS);
}

/* The measure comes first, so that the balancer never runs with the old one. */
static int wish_send(struct admin_view *view, const struct admin_balance_wish *wish)
{
    /* The question may have been open for long, and the settings that stay must be the newest. */
    int code = refresh(view, "nothing was changed: ");
    if (code == 0 && wish->by != NULL)
        code = admin_outcome_check(
            admin_change_send(view->status.map, admin_change_measure(&view->map, wish->measure)));
    if (code != 0)
        return code;
    struct cluster_balancing wanted = view->map.balancing;
    admin_balance_wish_apply(wish, &wanted);
    const struct admin_outcome outcome =
        admin_change_send(view->status.map, admin_change_balancer(&wanted.automatic));
    if (outcome.status != TORC_OK)
        return admin_fail("%s%s", outcome.why.text,
                          wish->by != NULL ? "; --by has taken effect" : "");
    return refresh(view, "the settings are changed, but ");
}

static int change(struct admin_view *view, const struct options *options, FILE *out)
{
    const struct admin_balance_wish *wish = &options->wish;
    enum cluster_auto_mode before = view->map.balancing.automatic.mode;
    struct cluster_balancing wanted = view->map.balancing;
    admin_balance_wish_apply(wish, &wanted);
    settings_print(&view->map, &wanted, out);
    if (wish->by != NULL)
        fprintf(out, "From now on %s goes by %s too.\n", ADMIN_COMMAND("rebalance"), wish->by);
    bool is_on = wanted.automatic.mode == CLUSTER_AUTO_ON;
    if (is_on && (before != CLUSTER_AUTO_ON || wish->by != NULL))
        admin_harm_of_moves();
    if (admin_is_dry_run)
        return 0;
    if (!admin_agree("Let the cluster move data by itself, with these settings?"))
        return 1;
    /* Even without a difference: the nodes that have answered may have an old map. */
    int code = wish_send(view, wish);
    if (code != 0)
        return code;
    if (wanted.automatic.mode == CLUSTER_AUTO_OFF)
        fputs("Automatic balancing is off.\n", out);
    else
        fprintf(out, "Automatic balancing %s; %s shows its state.\n",
                is_on ? "is on" : "only recommends", ADMIN_COMMAND("balance"));
    if (!is_on && wish->sets_mode && before != CLUSTER_AUTO_OFF)
        leftovers_print(view, out);
    return 0;
}

/* ---- The command ---- */

static int run(const struct options *options)
{
    static struct admin_view view;
    int code = admin_view_open(&view, &options->where);
    if (code == 0 && admin_balance_wish_changes(&options->wish))
        code = change(&view, options, admin_out());
    else if (code == 0 && !admin_is_json)
        show(&view, options->limit);
    if (code == 0 && admin_is_json)
        show_json(&view, options);
    admin_view_close(&view);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin balance [show|on|recommend|off] [OPTIONS]",
    "Shows what automatic balancing does or why it waits, and the last decisions to move "
    "something.\n"
    "With `on`, the cluster moves vnodes, replicas and leaders by itself when an imbalance has "
    "lasted.\n"
    "With `recommend`, it only says what it would move. With `off`, it orders nothing more, and "
    "moves\n"
    "that it has ordered continue. Settings that are not given stay as they are.\n"
    "\n"
    "Exit status:\n"
    "  0  the state is shown, or the cluster has the new settings\n"
    "  1  something did not work, or the answer was not yes\n"
    "  2  the command line is wrong, and nothing was done\n"
    "\n"
    "Fields of --json, which describes the cluster after the command:\n" ADMIN_BALANCER_FIELDS_HELP
    "  plan               only with --dry-run: mode to window, as they would be\n"
    "  decisions[]        the last ones, oldest first, also those of "
    "operators:\n" ADMIN_DECISION_FIELDS_HELP,
    "  torc-admin balance\n"
    "  torc-admin balance recommend --by load\n"
    "  torc-admin balance on --throttle 20MiB --window 22:00-06:00\n"
    "  torc-admin balance off\n",
    0, 1};

int admin_balance_main(int argc, char **argv)
{
    struct options given = {.limit = DECISIONS_SHOWN};
    struct admin_balance_wish *wish = &given.wish;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION(
            "--by", "MEASURE",
            "size, load or vnodes. `rebalance` has the same setting (size, if none was chosen)",
            &wish->by),
        {"--tolerance", ADMIN_OPTION_NUMBER, "PERCENT",
         "a shard or node that is at most so far above its share is balanced (15)",
         &wish->tolerance_percent, 1, CLUSTER_TOLERANCE_PERCENT_MAX},
        {"--after", ADMIN_OPTION_DURATION, "DURATION",
         "an imbalance must have lasted so long (30m)", &wish->after_ms, BASE_SECOND_MS,
         7 * BASE_DAY_MS},
        ADMIN_TEXT_OPTION("--throttle", "RATE",
                          "as that of `rebalance`, but only for automatic moves: auto, gentle, "
                          "off, or bytes per second and shard, such as 20MiB (auto)",
                          &wish->throttle),
        ADMIN_TEXT_OPTION(
            "--window", "FROM-TO",
            "moves begin only in this time of the day, in UTC, such as 22:00-06:00 (always)",
            &wish->window),
        {"--limit", ADMIN_OPTION_NUMBER, "N", "list so many decisions (10)", &given.limit, 1,
         CLUSTER_DECISIONS_MAX},
        ADMIN_TARGET_OPTIONS(given.where),
    };
    size_t count;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &count);
    if (code >= 0)
        return code;
    wish->action = count > 0 ? argv[1] : NULL;
    code = admin_balance_wish_read(wish);
    return code == 0 ? run(&given) : code;
}
