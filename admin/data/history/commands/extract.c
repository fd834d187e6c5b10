/*
 * The command `history extract`.
 */
#include <inttypes.h>

#include "admin/cli/directory.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/text.h"
#include "admin/data/history/commands/commands.h"
#include "admin/data/history/commands/copy.h"
#include "admin/data/objects/open.h"

static const struct admin_usage usage = {
    "torc-admin history extract ARCHIVE --at TIME DIRECTORY [OPTIONS]",
    "Writes the keys, scripts, functions and users that the cluster had at TIME into a new\n"
    "directory, as an ordinary backup for `restore` and `export`. It takes the last complete\n"
    "point at or before TIME, and names it. It needs no cluster.\n"
    "\n"
    "TIME is one of these. Without a zone it is in this machine's zone.\n"
    "  2026-01-12T14:02:59Z   2026-01-12T15:02:59.250+01:00   '2026-01-12 14:02'   @1768226579\n"
    "  14:02   14:02:59   '10m ago'   '1h30m ago'   latest   81234 (a point's number)\n"
    "\n"
    "Exit status:\n"
    "  0  the backup is complete and verified\n"
    "  1  something did not work, and there is no backup\n"
    "  2  the command line is wrong, the archive has no such point, or it is damaged\n"
    "  3  the backup has all sound keys, and the command has named what it lacks\n"
    "\n"
    "Fields of --json: point, time (UTC), time_ms, and those of `backup`\n" ADMIN_LOST_FIELD_HELP,
    "  torc-admin history extract /archive --at '2026-01-12 14:02' /backups/before\n"
    "  torc-admin history extract s3://bucket/prod --point 81234 /backups/before\n",
    2, 2};

static void report(const char *dir, const struct admin_history_head *head,
                   const struct admin_manifest *manifest, json_t *fields, bool json)
{
    if (json) {
        json_t *result = admin_history_point_json(head->number, head->time_ms);
        json_t *backup = admin_manifest_json(manifest);
        json_object_update(result, backup);
        json_object_update(result, fields);
        json_decref(backup);
        admin_json_print(result);
        return;
    }
    printf("%s is verified: %s keys (%s) of cluster %s, as of %s.\n", dir,
           admin_count(manifest->keys).text, admin_bytes(manifest->bytes).text, manifest->cluster,
           admin_history_point_text(head->number, head->time_ms).text);
    if (manifest->code_rows > 0)
        puts("It has the cluster's scripts and functions too.");
    if (manifest->users > 0)
        printf("Users in it, with the hashes of their passwords: %" PRIu64 ".\n", manifest->users);
}

int admin_history_extract_main(int argc, char **argv)
{
    const char *at = NULL, *temp_dir = NULL, *cluster;
    uint64_t point = 0;
    bool json = false, is_partial = false;
    const struct admin_option options[] = {
        ADMIN_TEXT_OPTION("--at", "TIME", "the time to go back to", &at),
        {"--point", ADMIN_OPTION_NUMBER, "N", "exactly this point", &point, 1,
         ADMIN_HISTORY_NUMBER_MAX},
        ADMIN_TEXT_OPTION("--temp-dir", "DIR", "for sorting (DIRECTORY, or else /var/tmp)",
                          &temp_dir),
        ADMIN_PARTIAL_OPTION(is_partial),
        ADMIN_FLAG_OPTION("--json", "for programs", &json),
        ADMIN_HISTORY_CLUSTER_OPTIONS(cluster),
    };
    struct admin_history_moment moment;
    struct admin_history_source source;
    struct admin_history_head head;
    struct admin_manifest manifest;
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (admin_history_at_read(at, point, &moment) != 0)
        return 2;
    const char *dir = argv[2];
    if (temp_dir == NULL)
        temp_dir = admin_objects_is_remote(dir) ? admin_temp_dir() : dir;
    const struct admin_history_copying how = {dir, temp_dir, is_partial, json_object()};
    code = admin_history_source_open(&source, argv[1], false /* may_be_empty */);
    if (code == 0)
        code = admin_history_choose(&source, &moment, &head);
    if (code == 0) {
        fprintf(stderr, "Extracting %s.\n",
                admin_history_point_text(head.number, head.time_ms).text);
        code = admin_history_copy(&source, &head, &how, &manifest);
        if (code == 0 || code == ADMIN_EXIT_PARTIAL)
            report(dir, &head, &manifest, how.fields, json);
    }
    json_decref(how.fields);
    admin_history_source_close(&source);
    return code;
}
