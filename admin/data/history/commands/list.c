/*
 * The command `history list`.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "admin/cli/table.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/history/commands/incidents.h"
#include "admin/data/history/commands/periods.h"
#include "admin/data/history/commands/source.h"
#include "admin/data/points/difference.h"
#include "admin/data/points/settings.h"

enum {
    PERIODS_MAX = 15,
    QUICK_POINTS = 20000, /* So few need no progress bar. */
    GAPS_SHOWN_MAX = 5,
    DELETIONS_SHOWN_MAX = 3,
    DAY_MS = 24 * 60 * 60 * 1000,
    /* So many earlier points are read too, since a deletion may have begun before --since. */
    EARLIER_POINTS = ADMIN_HISTORY_WHOLE_EVERY,
};

struct listing {
    struct admin_history_source source;
    bool shows_all, json;
    uint64_t first, last; /* The points to show. */
    struct admin_history_summary oldest;
    struct admin_history_head newest; /* The last good point. */
    struct admin_history_periods periods;
    struct admin_history_incidents incidents;
    struct base_builder gaps, deletions; /* Arrays of their structs. */
    uint64_t damaged_points, read_points;
    struct admin_progress progress;
};

/* ---- Reading ---- */

static void gap_take(void *context, const struct admin_history_gap *gap)
{
    struct listing *list = context;
    if (gap->after.number == 0 || gap->after.number >= list->first)
        base_builder_append(&list->gaps, base_bytes_of(gap, sizeof(*gap)));
}

static void deletion_take(void *context, const struct admin_history_deletion *deletion)
{
    struct listing *list = context;
    if (deletion->last.number >= list->first)
        base_builder_append(&list->deletions, base_bytes_of(deletion, sizeof(*deletion)));
}

static bool summary_take(void *context, uint64_t number,
                         const struct admin_history_summary *summary)
{
    struct listing *list = context;
    if (list->progress.total > 0)
        admin_progress_show(&list->progress, list->read_points++);
    admin_history_incidents_add(&list->incidents, summary);
    if (summary != NULL && number >= list->first)
        admin_history_periods_add(&list->periods, summary);
    if (summary == NULL && list->damaged_points++ < GAPS_SHOWN_MAX) {
        admin_progress_break(&list->progress);
        fprintf(stderr, "warning: %s.\n", admin_history_reader_failure(list->source.reader));
    }
    return true;
}

/* Gets the last good point up to `number`. It gives up after a few bad ones. */
static enum torc_status good_head_read(struct listing *list, uint64_t number,
                                       struct admin_history_head *ret_head)
{
    enum torc_status status = admin_history_read_head(list->source.reader, number, ret_head);
    for (int i = 0; admin_history_is_damage(status) && i < ADMIN_HISTORY_WHOLE_EVERY &&
                    number > list->source.span.kept.oldest;
         i++)
        status = admin_history_read_head(list->source.reader, --number, ret_head);
    return status;
}

/* Damage must not hide the rest of the list. So here the damaged point stands for the time that it may have. */
static enum torc_status bound_find(struct listing *list, const struct admin_history_moment *moment,
                                   bool is_first, uint64_t *ret_number)
{
    const struct admin_history_span *span = &list->source.span;
    struct admin_history_head before, after;
    if (moment->kind != ADMIN_MOMENT_TIME) {
        *ret_number = moment->kind == ADMIN_MOMENT_POINT ? moment->point : span->newest;
        return TORC_OK;
    }
    uint64_t time_ms = moment->time_ms - (is_first && moment->time_ms > 0);
    enum torc_status status =
        admin_history_find_time(list->source.reader, span, time_ms, &before, &after);
    if (status == TORC_OK)
        *ret_number = before.number + is_first;
    if (!admin_history_is_damage(status))
        return status;
    *ret_number = admin_history_reader_culprit(list->source.reader).point;
    return TORC_OK;
}

static enum torc_status window_find(struct listing *list, const struct admin_history_moment *since,
                                    const struct admin_history_moment *until)
{
    const struct admin_history_span *span = &list->source.span;
    struct admin_history_moment usual = {.kind = ADMIN_MOMENT_TIME};
    struct admin_history_head head;
    enum torc_status status = bound_find(list, until, false /* is_first */, &list->last);
    list->last = list->last < span->newest ? list->last : span->newest;
    if (status == TORC_OK && since == NULL && !list->shows_all && list->last >= span->kept.oldest) {
        status = good_head_read(list, list->last, &head);
        if (status == TORC_OK && head.time_ms > DAY_MS)
            usual.time_ms = head.time_ms - DAY_MS;
    }
    if (status == TORC_OK)
        status =
            bound_find(list, since != NULL ? since : &usual, true /* is_first */, &list->first);
    list->first = list->first > span->kept.oldest ? list->first : span->kept.oldest;
    return status;
}

static enum torc_status points_read(struct listing *list)
{
    const struct admin_history_span *span = &list->source.span;
    enum torc_status status = good_head_read(list, span->newest, &list->newest);
    if (status == TORC_OK)
        status = admin_history_next_complete(&list->source, 0, &list->oldest);
    if (status != TORC_OK || list->first > list->last)
        return status;
    uint64_t first = list->first - span->kept.oldest > EARLIER_POINTS ? list->first - EARLIER_POINTS
                                                                      : span->kept.oldest;
    list->incidents = (struct admin_history_incidents){
        .take_gap = gap_take, .take_deletion = deletion_take, .context = list};
    uint64_t count = list->last + 1 - first;
    admin_progress_start(&list->progress, stderr, "reading", "points",
                         count > QUICK_POINTS ? count : 0);
    status = admin_history_read_summaries(list->source.reader, span, first, list->last,
                                          summary_take, list);
    admin_progress_end(&list->progress, list->read_points);
    admin_history_incidents_end(&list->incidents);
    return status;
}

static const struct admin_history_gap *gaps_of(const struct listing *list, size_t *ret_count)
{
    *ret_count = list->gaps.size / sizeof(struct admin_history_gap);
    return (const void *)list->gaps.data;
}

static struct admin_history_deletion *deletions_of(const struct listing *list, size_t *ret_count)
{
    *ret_count = list->deletions.size / sizeof(struct admin_history_deletion);
    return (void *)list->deletions.data;
}

/* ---- For people ---- */

static struct admin_text text_of(const struct admin_history_summary *summary)
{
    return admin_history_point_text(summary->number, summary->time_ms);
}

static void end_print(const char *label, uint64_t number, uint64_t time_ms)
{
    uint64_t now_ms = admin_unix_ms(),
             age_ms = now_ms > time_ms ? now_ms - time_ms : time_ms - now_ms;
    const struct admin_text age = age_ms < 2 * (uint64_t)DAY_MS
                                      ? admin_duration(age_ms)
                                      : admin_text("%.1f days", (double)age_ms / DAY_MS);
    printf("  %s %s, %s %s\n", label, admin_history_point_text(number, time_ms).text, age.text,
           now_ms >= time_ms ? "ago" : "ahead of this machine's clock");
}

static void reach_print(const struct listing *list)
{
    const struct admin_history_head *newest = &list->newest;
    uint64_t now_ms = admin_unix_ms();
    printf("%s has the history of cluster %s, with a point every %s.\n", list->source.location,
           admin_id_text(newest->cluster, sizeof(newest->cluster)).text,
           admin_duration(newest->interval_ms).text);
    if (list->oldest.number != 0 && newest->last_complete != 0) {
        puts("The cluster can be restored");
        end_print("from", list->oldest.number, list->oldest.time_ms);
        end_print("to  ", newest->last_complete, newest->last_complete_ms);
    }
    if (newest->vnodes_missing > 0)
        printf("The newest point is not complete: the recorder has still to copy %s vnodes.\n",
               admin_count(newest->vnodes_missing).text);
    if (now_ms > newest->time_ms &&
        admin_history_is_pause(now_ms - newest->time_ms, newest->interval_ms))
        puts("No points come at present. If the cluster runs, its `status` says why.");
}

static bool has_deletion(const struct listing *list, const struct admin_history_period *period)
{
    size_t count;
    const struct admin_history_deletion *deletions = deletions_of(list, &count);
    for (size_t i = 0; i < count; i++) {
        if (deletions[i].first.number <= period->last.number &&
            deletions[i].last.number >= period->first)
            return true;
    }
    return false;
}

static void period_row(const struct listing *list, const struct admin_history_period *period,
                       struct admin_table *table)
{
    const struct admin_history_summary *last = &period->last;
    struct admin_text start =
        admin_history_utc_text(admin_history_period_start(&list->periods, period));
    *strchr(start.text, 'T') = ' ';
    *strchr(start.text, list->periods.length_ms == 0 ? 'Z' : '.') = '\0';
    struct admin_text points = admin_text("%" PRIu64, period->first);
    if (last->number != period->first)
        admin_text_add(&points, "-%" PRIu64, last->number);
    admin_table_row(
        table, "%s\t%s\t%s\t%s\t%s\t%s%s", start.text, points.text, admin_count(last->keys).text,
        admin_count(last->changed_keys - last->deleted_keys).text,
        admin_count(last->deleted_keys).text, period->incomplete_points > 0 ? "incomplete  " : "",
        has_deletion(list, period) ? "<- mass deletion" : "");
}

static void periods_print(const struct listing *list)
{
    const struct admin_history_periods *periods = &list->periods;
    if (periods->count == 0) {
        puts("\nNo point lies between --since and --until.");
        return;
    }
    struct admin_table table =
        admin_table(periods->length_ms > 0 ? "FROM\t>POINTS" : "TIME\t>POINT");
    admin_table_add(&table, "\t>KEYS\t>WRITTEN\t>DELETED\t");
    for (size_t i = 0; i < periods->count; i++)
        period_row(list, &periods->at[i], &table);
    putchar('\n');
    admin_table_print(&table, stdout);
    if (periods->length_ms > 0 || list->first > list->source.span.kept.oldest)
        puts("--since and --until show other times, and --all shows every point.");
}

static const char *const causes[][2] = {
    [ADMIN_GAP_PAUSE] = {"pause", "no point was stored; the recorder's log may say why"},
    [ADMIN_GAP_INCOMPLETE] = {"incomplete", "changes were lost, and vnodes had to be copied again"},
    [ADMIN_GAP_DAMAGE] = {"damage", "points are damaged, and later ones may need them"},
};

struct cause {
    uint64_t point; /* The point that has this cause. */
    char text[ADMIN_HISTORY_CAUSE_SIZE];
};

/* Notes that have not changed are not stored again. The point then has the cause of the point before. */
static bool cause_take(void *context, const struct admin_history_point *point)
{
    struct cause *cause = context;
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    if (admin_history_difference_notes(point->difference, &state.notes))
        admin_history_cause_read(&state, cause->text);
    else if (cause->point + 1 != point->head.number)
        cause->text[0] = '\0';
    cause->point = point->head.number;
    admin_history_state_fini(&state);
    return true;
}

/* The point behind a pause has its cause, unless an older recorder has stored that point. This reads only that point.
 * Give the gaps in their order, with the same `cause`. */
static const char *reason_of(const struct listing *list, const struct admin_history_gap *gap,
                             struct cause *cause)
{
    const struct admin_history_visitor visitor = {.begin = cause_take, .context = cause};
    const uint64_t number = gap->after.number;
    bool is_read =
        gap->cause == ADMIN_GAP_PAUSE && number != 0 &&
        admin_history_read_changes(list->source.reader, number, number, &visitor) == TORC_OK;
    return is_read && cause->text[0] != '\0' ? cause->text : causes[gap->cause][1];
}

static void gaps_print(const struct listing *list)
{
    struct cause cause = {.point = 0};
    size_t count;
    const struct admin_history_gap *gaps = gaps_of(list, &count);
    size_t first = count > GAPS_SHOWN_MAX && !list->shows_all ? count - GAPS_SHOWN_MAX : 0;
    if (count > 0)
        printf("\nGaps%s:\n", first > 0 ? ", only the last ones" : "");
    for (size_t i = first; i < count; i++) {
        const struct admin_history_gap *gap = &gaps[i];
        printf("  %s after %s: %s\n",
               gap->after.number == 0
                   ? "all"
                   : admin_duration(gap->after.time_ms - gap->before.time_ms).text,
               text_of(&gap->before).text, reason_of(list, gap, &cause));
    }
    if (list->damaged_points > 0)
        printf("%s lists the times that can be restored.\n",
               ADMIN_COMMAND("history check %s", list->source.word));
}

static void deletion_print(const struct listing *list,
                           const struct admin_history_deletion *deletion)
{
    const struct admin_history_summary *before = &deletion->before;
    printf("\nMass deletion: %s of %s keys were deleted or expired, from %s on.\n",
           admin_count(admin_history_deletion_size(deletion)).text,
           admin_count(deletion->keys_before).text, text_of(&deletion->first).text);
    if (before->number == 0) {
        puts("No complete point lies shortly before it.");
        return;
    }
    printf("The last complete point before it is %s. This brings the keys back:\n",
           text_of(before).text);
    printf("  %s\n", ADMIN_COMMAND("restore %s --point %" PRIu64 " --missing", list->source.word,
                                   before->number));
    if (before->deleted_keys > 0 && deletion->earlier.number != 0)
        printf("That point has %s deletions too. If they belong to this one, then also restore "
               "--point %" PRIu64 ".\n",
               admin_count(before->deleted_keys).text, deletion->earlier.number);
}

static int larger_first(const void *a, const void *b)
{
    uint64_t size_a = admin_history_deletion_size(a), size_b = admin_history_deletion_size(b);
    return (size_a < size_b) - (size_a > size_b);
}

static int earlier_first(const void *first, const void *second)
{
    const struct admin_history_deletion *a = first, *b = second;
    return (a->first.number > b->first.number) - (a->first.number < b->first.number);
}

static void deletions_print(struct listing *list)
{
    size_t count;
    struct admin_history_deletion *deletions = deletions_of(list, &count);
    if (count > DELETIONS_SHOWN_MAX && !list->shows_all) {
        printf("\nThese are the largest of %zu mass deletions.\n", count);
        qsort(deletions, count, sizeof(*deletions), larger_first);
        count = DELETIONS_SHOWN_MAX;
        qsort(deletions, count, sizeof(*deletions), earlier_first);
    }
    for (size_t i = 0; i < count; i++)
        deletion_print(list, &deletions[i]);
}

/* ---- For programs ---- */

static json_t *json_of(const struct admin_history_summary *summary)
{
    return admin_history_point_json(summary->number, summary->time_ms);
}

static json_t *period_json(const struct listing *list, const struct admin_history_period *period)
{
    const struct admin_history_summary *last = &period->last;
    json_t *json =
        list->shows_all
            ? json_of(last)
            : ADMIN_JSON("from", admin_history_point_json(period->first, period->first_ms), "to",
                         json_of(last));
    return ADMIN_JSON_SET(json, "complete", json_boolean(period->incomplete_points == 0), "keys",
                          last->keys, "written_keys", last->changed_keys - last->deleted_keys,
                          "deleted_keys", last->deleted_keys, "bytes", last->changes_size);
}

static json_t *overview_json(const struct listing *list)
{
    struct cause cause = {.point = 0};
    const struct admin_history_head *newest = &list->newest;
    json_t *gaps = json_array(), *deletions = json_array();
    size_t gap_count, deletion_count;
    const struct admin_history_gap *gap = gaps_of(list, &gap_count);
    const struct admin_history_deletion *deletion = deletions_of(list, &deletion_count);
    for (size_t i = 0; i < gap_count; i++)
        ADMIN_JSON_APPEND(gaps, "before", json_of(&gap[i].before), "after", json_of(&gap[i].after),
                          "cause", causes[gap[i].cause][0], "reason",
                          reason_of(list, &gap[i], &cause));
    for (size_t i = 0; i < deletion_count; i++)
        ADMIN_JSON_APPEND(deletions, "before", json_of(&deletion[i].before), "from",
                          json_of(&deletion[i].first), "to", json_of(&deletion[i].last),
                          "keys_before", deletion[i].keys_before, "keys_after",
                          deletion[i].last.keys);
    return ADMIN_JSON("cluster", admin_id_text(newest->cluster, sizeof(newest->cluster)).text,
                      "interval_ms", newest->interval_ms, "oldest", json_of(&list->oldest),
                      "newest",
                      admin_history_point_json(newest->last_complete, newest->last_complete_ms),
                      "vnodes_missing", newest->vnodes_missing, "damaged_points",
                      list->damaged_points, "gaps", gaps, "mass_deletions", deletions);
}

/* A week has 600,000 points, so the array is never in memory as JSON. */
static void json_print(const struct listing *list)
{
    json_t *overview = overview_json(list);
    putchar('{');
    json_dumpf(overview, stdout, JSON_COMPACT | JSON_EMBED);
    json_decref(overview);
    printf(",\"%s\":[", list->shows_all ? "points" : "periods");
    for (size_t i = 0; i < list->periods.count; i++) {
        json_t *period = period_json(list, &list->periods.at[i]);
        fputs(i > 0 ? "," : "", stdout);
        json_dumpf(period, stdout, JSON_COMPACT);
        json_decref(period);
    }
    puts("]}");
}

static int show(struct listing *list, const struct admin_history_moment *since,
                const struct admin_history_moment *until)
{
    list->periods.count_max = list->shows_all ? SIZE_MAX : PERIODS_MAX;
    list->gaps = list->deletions = base_builder_empty(base_allocator_system());
    enum torc_status status = window_find(list, since, until);
    if (status == TORC_OK)
        status = points_read(list);
    if (status == TORC_OK && list->json) {
        json_print(list);
    } else if (status == TORC_OK) {
        reach_print(list);
        periods_print(list);
        gaps_print(list);
        deletions_print(list);
    }
    admin_history_periods_free(&list->periods);
    base_builder_fini(&list->gaps);
    base_builder_fini(&list->deletions);
    return status == TORC_OK ? 0 : admin_history_source_fail(&list->source, status);
}

static const struct admin_usage usage = {
    "torc-admin history list ARCHIVE [OPTIONS]",
    "Shows how far back and how recently the cluster can be restored, and how many keys were\n"
    "written and deleted over time. It names gaps and mass deletions. For a mass deletion it\n"
    "prints the command that brings the keys back. It needs no cluster.\n"
    "\n"
    "Times are in this machine's zone, and TIME is as for `history extract`. KEYS is the number\n"
    "at the end of a period, with stored scripts. A key counts once for each point that changes "
    "it.\n" ADMIN_EXIT_HELP
    "\nFields of --json. Each point in them has point, time (UTC) and time_ms, or is null.\n"
    "  cluster, interval_ms, vnodes_missing (in the newest point), damaged_points\n"
    "  oldest, newest  the complete points at both ends\n"
    "  gaps            before, after, cause (pause, incomplete or damage), reason (for people)\n"
    "  mass_deletions  before (the point to restore), from, to, keys_before, keys_after\n"
    "  periods         from, to, complete, keys, written_keys, deleted_keys, bytes\n"
    "  points          with --all, in the place of periods: each point with those counts\n",
    "  torc-admin history list /archive\n"
    "  torc-admin history list s3://bucket/prod --since 14:00 --until 14:05\n"
    "  torc-admin history list /archive --since '2m ago' --all\n",
    1, 1};

int admin_history_list_main(int argc, char **argv)
{
    struct listing list = {.json = false};
    const char *since_text = NULL, *until_text = "latest", *cluster;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--since", "TIME", "begin here (a day before the end)", &since_text),
        ADMIN_TEXT_OPTION("--until", "TIME", "end here (latest)", &until_text),
        ADMIN_FLAG_OPTION("--all", "every point, from the oldest on unless --since is given",
                          &list.shows_all),
        ADMIN_FLAG_OPTION("--json", "for programs", &list.json),
        ADMIN_HISTORY_CLUSTER_OPTIONS(cluster),
    };
    struct admin_history_moment since, until;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if ((since_text != NULL && admin_history_option_read("--since", since_text, &since) != 0) ||
        admin_history_option_read("--until", until_text, &until) != 0)
        return 2;
    code = admin_history_source_open(&list.source, argv[1], false /* may_be_empty */);
    if (code == 0)
        code = show(&list, since_text != NULL ? &since : NULL, &until);
    admin_history_source_close(&list.source);
    return code;
}
