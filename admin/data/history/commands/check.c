/*
 * The command `history check`.
 */
#include "admin/cli/directory.h"
#include "admin/data/history/check/check.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/history/commands/copy.h"
#include "admin/data/history/extract/backup.h"

enum { PROBLEMS_SHOWN_MAX = 1000, EXIT_DAMAGED = 3 };

struct run {
    struct admin_history_source source;
    struct admin_history_check check;
    bool json;
    uint64_t problem_count;
    json_t *problems, *restorable;
};

/* A recorder may prune the oldest objects while they are being checked. */
static bool is_pruned(struct run *run, const struct admin_history_object *culprit)
{
    struct admin_history_reader *reader = admin_history_reader_new(run->source.objects, 0);
    struct admin_history_span *span = &run->source.span;
    /* Only the first problems cost requests, and so does each that pruning explains. */
    if (run->problem_count < PROBLEMS_SHOWN_MAX && !admin_history_is_pruned(span->kept, culprit) &&
        admin_history_read_span(reader, span) != TORC_OK)
        *span = run->check.span;
    admin_history_reader_free(reader);
    return admin_history_is_pruned(span->kept, culprit);
}

static void problem_take(void *context, const struct admin_history_object *culprit,
                         const char *text)
{
    struct run *run = context;
    if ((culprit != NULL && is_pruned(run, culprit)) || ++run->problem_count > PROBLEMS_SHOWN_MAX)
        return;
    if (!run->json) {
        printf("PROBLEM: %s.\n", text);
        fflush(stdout);
        return;
    }
    json_t *object =
        culprit == NULL
            ? json_null()
            : json_string(culprit->size == 0 ? admin_history_point_name(culprit->point).text
                                             : admin_history_object_name(culprit).text);
    ADMIN_JSON_APPEND(run->problems, "object", object, "text", text);
}

static int ranges_report(struct run *run)
{
    struct admin_ranges *ranges = &run->check.restorable;
    struct admin_history_head first, last;
    enum torc_status status = admin_history_read_span(run->source.reader, &run->source.span);
    admin_ranges_remove(ranges, (struct admin_range){0, run->source.span.kept.oldest - 1});
    if (!run->json)
        puts(ranges->count == 0 ? "No point can be restored." : "These times can be restored:");
    for (size_t i = 0; i < ranges->count && status == TORC_OK; i++) {
        status = admin_history_read_head(run->source.reader, ranges->at[i].first, &first);
        if (status == TORC_OK)
            status = admin_history_read_head(run->source.reader, ranges->at[i].last, &last);
        if (status == TORC_OK && run->json)
            ADMIN_JSON_APPEND(run->restorable, "from",
                              admin_history_point_json(first.number, first.time_ms), "to",
                              admin_history_point_json(last.number, last.time_ms));
        else if (status == TORC_OK)
            printf("  from %s to %s\n", admin_history_point_text(first.number, first.time_ms).text,
                   admin_history_point_text(last.number, last.time_ms).text);
    }
    return status == TORC_OK ? 0 : admin_history_source_fail(&run->source, status);
}

static int report(struct run *run)
{
    const struct admin_history_check *check = &run->check;
    if (!run->json) {
        printf("Read %s points and %s images, with %s of rows.\n", admin_count(check->points).text,
               admin_count(check->images).text, admin_bytes(check->bytes).text);
        if (check->space != NULL)
            printf("Images that were compared with the one before and its changes: %s.\n",
                   admin_count(check->compared_images).text);
        if (run->problem_count == 0)
            printf("%s is sound.\n", run->source.location);
        else
            printf("%s is DAMAGED. Problems: %s.\n", run->source.location,
                   admin_count(run->problem_count).text);
    }
    int code = ranges_report(run);
    if (code != 0)
        return code;
    if (run->json)
        admin_json_print(ADMIN_JSON("sound", json_boolean(run->problem_count == 0), "points",
                                    check->points, "images", check->images, "compared_images",
                                    check->compared_images, "bytes", check->bytes, "problem_count",
                                    run->problem_count, "problems", json_incref(run->problems),
                                    "restorable", json_incref(run->restorable)));
    return run->problem_count == 0 ? 0 : EXIT_DAMAGED;
}

/* Treats the points before the last complete one at that time as pruned. */
static int span_narrow(struct run *run, const struct admin_history_moment *since)
{
    struct admin_history_span *span = &run->check.span;
    struct admin_history_head head;
    uint64_t number;
    int code = admin_history_locate(&run->source, since, &number);
    if (code != 0 || number <= span->kept.oldest)
        return code;
    enum torc_status status = admin_history_read_head(
        run->source.reader, number < span->newest ? number : span->newest, &head);
    if (status == TORC_OK && head.last_complete <= span->kept.oldest)
        return 0;
    if (status == TORC_OK)
        status = admin_history_read_head(run->source.reader, head.last_complete, &head);
    if (status != TORC_OK)
        return admin_history_source_fail(&run->source, status);
    if (head.vnodes_missing == 0)
        span->kept = (struct admin_history_kept){head.number, head.oldest_image};
    return 0;
}

static void loss_take(void *context, const char *text)
{
    struct run *run = context;
    const struct admin_ranges *ranges = &run->check.restorable;
    struct admin_text problem =
        admin_text("at point %" PRIu64 ", %s. A restore brings back all other keys",
                   ranges->at[ranges->count - 1].last, text);
    problem_take(run, NULL, problem.text);
}

static bool has_room(const char *dir, const struct admin_history_head *head)
{
    struct statvfs disk;
    if (statvfs(dir, &disk) == 0 &&
        (uint64_t)disk.f_bavail * disk.f_frsize / 2 >= head->images_size)
        return true;
    fprintf(stderr,
            "warning: %s has no room to try a restore. --temp-dir names another directory.\n", dir);
    return false;
}

/* Sound objects may have rows that make no key. So the check restores the last good point, and writes no backup. */
static enum torc_status restore_try(struct run *run)
{
    const struct admin_history_check *check = &run->check;
    struct admin_history_losses losses = {.tell = loss_take, .context = run};
    struct admin_history_state state;
    if (check->space == NULL || check->restorable.count == 0)
        return TORC_OK;
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(
        check->reader, check->restorable.at[check->restorable.count - 1].last, &state);
    if (status == TORC_OK && state.head.vnodes_missing == 0 &&
        has_room(check->space->dir, &state.head))
        status = admin_history_backup_write(check->reader, &state, check->space, NULL /* salvage */,
                                            &losses, NULL /* backup */);
    if (losses.is_inconsistent) { /* The lost write may belong to any point since the images. */
        problem_take(run, NULL,
                     "the images and changes of the last points give a wrong number of rows");
        admin_ranges_remove(&run->check.restorable,
                            (struct admin_range){state.head.oldest_image, state.head.number});
        status = TORC_OK;
    }
    admin_history_state_fini(&state);
    if (!admin_history_is_damage(status))
        return status;
    const struct admin_history_object culprit = admin_history_reader_culprit(check->reader);
    problem_take(run, &culprit, admin_history_reader_failure(check->reader));
    return TORC_OK;
}

static int check(struct run *run, const struct admin_history_moment *since)
{
    run->check.reader = run->source.reader;
    run->check.span = run->source.span;
    run->check.problem = problem_take;
    run->check.context = run;
    int code = since != NULL ? span_narrow(run, since) : 0;
    if (code != 0)
        return code;
    run->problems = json_array();
    run->restorable = json_array();
    enum torc_status status = admin_history_check_run(&run->check);
    if (status == TORC_OK)
        status = restore_try(run);
    code = status == TORC_OK ? report(run) : admin_history_source_fail(&run->source, status);
    admin_ranges_free(&run->check.restorable);
    json_decref(run->problems);
    json_decref(run->restorable);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin history check ARCHIVE [OPTIONS]",
    "Reads every object of an archive, and names those that are missing or damaged. It also\n"
    "checks that each image of a vnode and the changes since give its next image, which takes\n"
    "up to 88 bytes of temporary files for each row. It tries a restore of the last good point,\n"
    "which takes twice the room of its collections. Then it lists the times that can be\n"
    "restored. It needs no cluster, and may run beside the recorder.\n"
    "\n"
    "Exit status:\n"
    "  0  the archive is sound\n"
    "  1  the check could not be finished\n"
    "  2  the command line is wrong, or there is no archive\n"
    "  3  the archive is damaged, or a restore would leave out a key\n"
    "\n"
    "Fields of --json: sound, points, images, compared_images, bytes, problem_count, and\n"
    "  problems    the first 1,000, each with text and object (null if no object is at fault)\n"
    "  restorable  ranges of points: from and to, each with point, time (UTC) and time_ms\n",
    "  torc-admin history check /archive\n"
    "  torc-admin history check s3://bucket/prod --since '1d ago'\n",
    1, 1};

int admin_history_check_main(int argc, char **argv)
{
    struct run run = {.json = false};
    struct admin_workspace space = {base_allocator_system(), admin_temp_dir(),
                                    ADMIN_HISTORY_SORT_MEMORY};
    const char *since_text = NULL, *cluster;
    bool is_quick = false;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--since", "TIME", "only what the times from then on need", &since_text),
        ADMIN_FLAG_OPTION("--quick", "only read every object", &is_quick),
        ADMIN_TEXT_OPTION("--temp-dir", "DIR", "for sorting ($TMPDIR, or /var/tmp)", &space.dir),
        ADMIN_FLAG_OPTION("--json", "for programs", &run.json),
        ADMIN_HISTORY_CLUSTER_OPTIONS(cluster),
    };
    struct admin_history_moment since;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (since_text != NULL && admin_history_option_read("--since", since_text, &since) != 0)
        return 2;
    if (!is_quick && access(space.dir, W_OK) != 0)
        return admin_refuse(
            "%s cannot take temporary files: %s. --temp-dir names another directory", space.dir,
            strerror(errno));
    run.check.space = is_quick ? NULL : &space;
    code = admin_history_source_open(&run.source, argv[1], false /* may_be_empty */);
    if (code == 0)
        code = check(&run, since_text != NULL ? &since : NULL);
    admin_history_source_close(&run.source);
    return code;
}
