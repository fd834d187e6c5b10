/*
 * `restore ARCHIVE --at TIME`: gives admin/data/backup/restore.c a point as a temporary backup.
 */
#include <inttypes.h>

#include "admin/cli/directory.h"
#include "admin/data/backup/commands.h"
#include "admin/cli/report.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/history/commands/copy.h"
#include "admin/data/history/commands/scratch.h"
#include "admin/data/history/extract/backup.h"
#include "lib/access/codec.h"

static struct {
    struct admin_history_moment moment;
    struct admin_scratch scratch;
    struct admin_history_source source;
    struct admin_history_head head; /* Number 0: none was chosen. */
    bool is_partial;
} run;

static int archive_refuse(const char *location)
{
    if (admin_archive_exists(location) || !admin_history_source_exists(location))
        return 0;
    int code = admin_history_source_open(&run.source, location, false /* may_be_empty */);
    if (code == 0)
        code = admin_refuse(
            "%s is the archive of a history, so say which time you want: add --at '10m ago', --at "
            "14:02 or --at latest. %s shows the times, and when keys were deleted",
            location, ADMIN_COMMAND("history list %s", run.source.word));
    admin_history_source_close(&run.source);
    return code;
}

static int archive_open(const struct admin_point_wish *wish)
{
    run.is_partial = wish->is_partial;
    if (admin_history_at_read(wish->at, wish->point, &run.moment) != 0 ||
        !admin_scratch_make(&run.scratch,
                            wish->temp_dir != NULL ? wish->temp_dir : admin_temp_dir()))
        return 2;
    return admin_history_source_open(&run.source, wish->location, false /* may_be_empty */);
}

/* By now '10m ago' means another point than the one that is half restored. */
static bool resumes(struct admin_point_id unfinished)
{
    struct admin_history_head head;
    if (!run.moment.moves || unfinished.number < run.source.span.kept.oldest ||
        admin_history_read_head(run.source.reader, unfinished.number, &head) != TORC_OK ||
        head.cut != unfinished.cut)
        return false;
    run.head = head;
    fprintf(stderr, "The cluster has an unfinished restore from this archive, so the command "
                    "continues with the point of that restore.\n");
    return true;
}

static int point_choose(struct admin_point_id unfinished, struct admin_point_id *ret_point,
                        struct admin_manifest *manifest)
{
    struct admin_history_head head;
    if (!resumes(unfinished)) {
        int code = admin_history_choose(&run.source, &run.moment, &head);
        if (code != 0)
            return code;
        run.head = head;
    }
    *ret_point = (struct admin_point_id){run.head.number, run.head.cut, run.head.time_ms};
    admin_history_manifest_begin(&run.head, manifest);
    return 0;
}

static int point_copy(json_t *fields, const char **ret_dir, struct admin_manifest *ret_manifest)
{
    fprintf(stderr, "Extracting %s into %s, which is deleted afterwards.\n",
            admin_history_point_text(run.head.number, run.head.time_ms).text, run.scratch.dir);
    if (run.moment.moves)
        fprintf(stderr,
                "To repeat the command with the same point, replace --at by --point %" PRIu64 ".\n",
                run.head.number);
    *ret_dir = run.scratch.dir;
    const struct admin_history_copying how = {run.scratch.dir, run.scratch.dir, run.is_partial,
                                              fields};
    return admin_history_copy(&run.source, &run.head, &how, ret_manifest);
}

static bool newest_users_read(struct access_record *record)
{
    struct admin_history_state state;
    admin_history_state_init(&state, base_allocator_system());
    /* With --partial the point itself may be damaged, and its copy has the best users that there are. */
    bool good = run.head.number == run.source.span.newest;
    if (!good &&
        admin_history_read_state(run.source.reader, run.source.span.newest, &state) == TORC_OK) {
        access_record_set(record, &(struct access_record){0});
        good = state.users.size == 0 ||
               access_record_decode(base_builder_bytes(&state.users), record) == TORC_OK;
    }
    admin_history_state_fini(&state);
    return good;
}

int admin_history_restore_main(int argc, char **argv)
{
    static const struct admin_point_source source = {.refuse_archive = archive_refuse,
                                                     .open = archive_open,
                                                     .choose = point_choose,
                                                     .copy = point_copy,
                                                     .read_newest_users = newest_users_read};
    int code = admin_restore_run(argc, argv, &source);
    admin_history_source_close(&run.source);
    admin_scratch_delete(&run.scratch);
    return code;
}
