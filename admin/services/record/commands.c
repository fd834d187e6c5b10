#include "admin/services/record/commands.h"

#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/configure/settings/commands.h"
#include "admin/client/cut/budget.h"
#include "admin/data/history/check/scrub.h"
#include "admin/data/objects/open.h"
#include "admin/data/history/prune/retention.h"
#include "admin/services/frame/log.h"
#include "admin/services/frame/nodes.h"
#include "admin/services/frame/service.h"
#include "admin/services/record/service.h"
#include "ring/cluster/settings.h"

enum {
    INTERVAL_MS = 1000,
    INTERVAL_MS_MAX = 3600000,
    KEEP_MS_MIN = 1000,
    VERIFY_RATE_MIN = 64 << 10
};

#define VERIFY_RATE_MAX  (UINT64_C(1) << 40)
#define JOURNAL_SIZE     (UINT64_C(4) << 30)
#define JOURNAL_SIZE_MAX (UINT64_C(1) << 40)

/* ---- history record ---- */

static void wait_log(const char *text)
{
    admin_service_log(BASE_LOG_WARN, "history_waits", "%s", text);
}

static void exit_log(void)
{
    admin_service_log(BASE_LOG_INFO, "history_exiting",
                      "the history stays on, and the shards keep their journals for the next "
                      "recorder. %s ends it",
                      ADMIN_COMMAND("history stop"));
}

static int record(struct recorder_order *order, const struct admin_target_options *where)
{
    static const struct admin_service service = {.name = "recorder", .log_exit = exit_log};
    static struct admin_view view;
    int code = admin_target_find(where, &view.target);
    if (code != 0)
        return code;
    struct admin_error failure = {0};
    order->objects = admin_objects_open(order->location, true /* may_create */, &failure);
    if (order->objects == NULL)
        return admin_refuse("%s", failure.text);
    code = admin_service_begin(&service);
    if (code == 0) {
        admin_service_ready();
        admin_service_log(BASE_LOG_INFO, "history_starting", "recording a point every %s into %s",
                          admin_duration(order->interval_ms).text, order->objects->location);
        admin_service_await_cluster(&view.target, wait_log);
        code = admin_view_open(&view, where);
        if (code == 0)
            code = recorder_service_run(order, &view.map);
        admin_view_close(&view);
    }
    admin_objects_close(order->objects);
    return admin_service_end(code);
}

static int record_preview(const struct recorder_order *order,
                          const struct admin_target_options *where)
{
    static struct admin_view view;
    uint64_t now_ms = admin_unix_ms();
    int code = admin_view_open(&view, where);
    if (code == 0 && view.map.settings.history.id != 0)
        printf("The cluster has a history in %s.\n", view.map.settings.archive);
    admin_view_close(&view);
    if (code != 0)
        return code;
    printf("The recorder adds a point to %s every %s. A dry run does not check that archive.\n",
           order->location, admin_duration(order->interval_ms).text);
    if (order->keep_ms == 0)
        puts("The recorder deletes the points that are older than the archive's retention, or else "
             "7 days.");
    else if (order->keep_ms < now_ms && !order->may_shorten)
        printf("The recorder begins to delete the points before %s, unless the archive has a "
               "longer retention.\n",
               admin_date(now_ms - order->keep_ms, "").text);
    return admin_dry_run_stops();
}

/* Returns whether the archive has a longer retention than the order, and names that harm. */
static bool shortening_warn(const struct recorder_order *order)
{
    struct admin_history_retention stored;
    struct admin_objects *objects = admin_objects_try(order->location);
    bool shortens = objects != NULL && admin_history_retention_read(objects, &stored) &&
                    stored.keep_ms > order->keep_ms && order->keep_ms < admin_unix_ms();
    admin_objects_close(objects);
    if (shortens)
        admin_harm(ADMIN_DELETES_DATA,
                   "The recorder begins to delete the points before %s, although %s has a longer "
                   "retention.",
                   admin_date(admin_unix_ms() - order->keep_ms, "").text, order->location);
    return shortens;
}

static const struct admin_usage record_usage = {
    "torc-admin history record ARCHIVE [OPTIONS]",
    "Records the cluster's history: it adds a point to the archive again and again, and the\n"
    "cluster can later be restored to each point. ARCHIVE is a directory, or s3://BUCKET/PREFIX.\n"
    "\n"
    "Run it as a service. It begins the history if the cluster has none, and continues it after\n"
    "a restart. It waits while the nodes or the archive are unreachable, or the archive is full.\n"
    "A second recorder on the same archive stands by, and takes over when the first one stops.\n"
    "No write of a client waits for the recorder.\n"
    "\n"
    "The archive stores --keep, and all its recorders obey the longest time that any was given.\n"
    "The recorder also reads the archive back, and takes new images where objects are damaged.\n"
    "\n"
    "Exit status: 0, SIGTERM or SIGINT, or the history was stopped; 1, this cluster cannot be\n"
    "recorded into this archive; 2, the command line is wrong.\n",
    "  torc-admin history record /var/lib/torc/history --profile prod\n"
    "  torc-admin history record s3://backups/prod --every 10s --keep 30d --profile prod\n",
    1, 1};

int admin_history_record_main(int argc, char **argv)
{
    struct admin_target_options where = {NULL, NULL};
    struct recorder_order order = {
        .interval_ms = INTERVAL_MS, .journal_size = JOURNAL_SIZE, .verify_rate = ADMIN_SCRUB_RATE};
    const char *keep = NULL;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--every", ADMIN_OPTION_DURATION, "DURATION", "between two points, from 100ms to 1h (1s)",
         &order.interval_ms, ADMIN_CUT_INTERVAL_MS_MIN, INTERVAL_MS_MAX},
        ADMIN_TEXT_OPTION("--keep", "DURATION",
                          "delete older points, unless it is `forever` (as before, or 7d)", &keep),
        ADMIN_FLAG_OPTION("--shorten-keep",
                          "let --keep shorten the time that the archive has stored",
                          &order.may_shorten),
        {"--verify-rate", ADMIN_OPTION_RATE, "RATE",
         "read the archive back at most so fast (16MiB/s)", &order.verify_rate, VERIFY_RATE_MIN,
         VERIFY_RATE_MAX},
        {"--journal-size", ADMIN_OPTION_SIZE, "SIZE",
         "disk space on each node for changes that are not recorded yet (4GiB)",
         &order.journal_size, CLUSTER_JOURNAL_LIMIT_MIN, JOURNAL_SIZE_MAX},
    };
    int code = admin_options_read(&record_usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    const struct admin_option keep_option = {.name = "--keep",
                                             .type = ADMIN_OPTION_DURATION,
                                             .target = &order.keep_ms,
                                             .min = KEEP_MS_MIN,
                                             .max = ADMIN_DURATION_MS_MAX};
    if (keep == NULL && order.may_shorten)
        return admin_refuse("--shorten-keep needs --keep, which names the new time");
    order.keep_ms = keep != NULL ? UINT64_MAX : 0;
    if (keep != NULL && strcmp(keep, "forever") != 0 &&
        admin_option_read_amount(&keep_option, "forever", keep) != 0)
        return 2;
    order.location = argv[1];
    /* An archive that cannot be read now may have a longer retention, which nobody has agreed to shorten. */
    if (order.may_shorten && !shortening_warn(&order))
        order.may_shorten = admin_has_yes;
    if (admin_is_dry_run)
        return record_preview(&order, &where);
    return admin_agree("Shorten the retention?") ? record(&order, &where) : 1;
}

int admin_history_record_once(struct admin_view *view, const char *archive,
                              struct admin_history_head *ret_head)
{
    struct admin_error failure = {0};
    const struct recorder_order order = {
        .objects = admin_objects_open(archive, true /* may_create */, &failure),
        .location = archive,
        .interval_ms = ADMIN_CUT_INTERVAL_MS,
        .journal_size = JOURNAL_SIZE,
        .ret_single = ret_head};
    if (order.objects == NULL)
        return admin_fail("%s", failure.text);
    int code = recorder_service_run(&order, &view->map);
    admin_objects_close(order.objects);
    admin_view_refresh(view);
    return code;
}

/* ---- history stop ---- */

int admin_history_end(struct admin_view *view)
{
    if (view->map.settings.history.id == 0)
        return 0;
    return admin_outcome_check(
        admin_settings_send(view, admin_change_end_history(&view->map.settings)));
}

static int stop(struct admin_view *view)
{
    char archive[CLUSTER_SOURCE_SIZE];
    bool was_on = view->map.settings.history.id != 0;
    memcpy(archive, view->map.settings.archive, sizeof(archive));
    admin_json_plan(ADMIN_JSON("archive", was_on ? archive : NULL));
    if (was_on) {
        admin_harm(ADMIN_ENDS_PROTECTION,
                   "The history in %s ends, and the shards drop their journals. The archive stays, "
                   "but later writes cannot be restored from it, and no standby gets them. A new "
                   "history must read all keys again.",
                   archive);
        if (!admin_agree("Stop the history?"))
            return 1;
    } else if (admin_dry_run_stops()) {
        fputs("The cluster has no history.\n", admin_out());
        return 1;
    }
    int code = admin_history_end(view);
    if (code != 0)
        return code;
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("stopped", was_on, "archive", was_on ? archive : NULL));
    else if (was_on)
        printf("The history is stopped: the shards drop their journals, and the recorder "
               "exits.\nThe points in %s can still be restored.\n",
               archive);
    else
        puts("The cluster has no history.");
    return 0;
}

int admin_history_stop_main(int argc, char **argv)
{
    static struct admin_view view;
    static const struct admin_usage usage = {
        "torc-admin history stop [OPTIONS]",
        "Ends the cluster's history. The shards drop their journals, and a running recorder "
        "exits.\n"
        "The archive stays as it is. `history record` begins a new history, also in the same\n"
        "archive, and then reads all keys again.\n"
        "\n"
        "Exit status: 0, the cluster has no history now; 1, something did not work.\n"
        "\n"
        "Fields of --json: stopped (false: no history was on), archive\n",
        "  torc-admin history stop --profile prod\n", 0, 0};
    struct admin_command_line line = {0};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(line.where),
    };
    int code =
        admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, &line.positional_count);
    if (code >= 0)
        return code;
    code = admin_view_open(&view, &line.where);
    if (code == 0)
        code = stop(&view);
    admin_view_close(&view);
    return code;
}
