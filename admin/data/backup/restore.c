/*
 * The command `restore`. It writes the keys of a backup as a client does, so the cluster may have any shape.
 */
#include <string.h>

#include "admin/data/backup/commands.h"
#include "admin/data/backup/missing.h"
#include "admin/data/backup/parts.h"
#include "admin/data/backup/rotation.h"
#include "admin/data/backup/settings.h"
#include "admin/data/backup/shift.h"
#include "admin/data/backup/users.h"
#include "lib/access/change.h"
#include "admin/data/backup/writer.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/mark.h"
#include "admin/client/view.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/key.h"
#include "lib/base/minmax.h"
#include "lib/collection/head.h"

struct restore {
    const char *dir;
    bool overwrite, keeps_users, shifts, is_in_place;
    struct admin_backup_users users;
    struct admin_missing_wish wish;
    struct admin_point_wish time;
    struct admin_point_id point; /* Number 0: the command line names a backup. */
    uint64_t shift_ms;
    struct admin_writer *writer;
    struct admin_manifest manifest;
    struct admin_view view;
    enum admin_settings_way way;
    char source[CLUSTER_SOURCE_SIZE]; /* Names the backup in the loading mark. */
    bool resumes;                     /* An earlier restore of this backup has left the mark. */
    uint64_t lasting;                 /* Keys of the backup without an expiry. */
    size_t key_size_max, string_size_max, page_size_max; /* The largest ones in the backup. */
};

static bool check_record(void *context, const struct admin_record *record)
{
    struct restore *restore = context;
    restore->lasting += record->expiry_ms == 0 && !record->continues &&
                        !base_key_is_code(record->key) &&
                        (!record->is_collection || admin_part_times(record->value).last_ms == 0);
    restore->key_size_max = base_max(restore->key_size_max, base_key_read(record->key).name.size);
    if (record->is_collection)
        restore->page_size_max =
            base_max(restore->page_size_max, admin_part_largest_page(record->value));
    else
        restore->string_size_max = base_max(restore->string_size_max, record->value.size);
    return true;
}

/* The advised command admits the whole backup, and lowers nothing. The source's limits alone may be too low: a
 * cluster keeps its large values when its limits are lowered. */
static int check_limits(const struct restore *restore)
{
    static struct admin_saved_settings planned;
    admin_settings_plan(&restore->manifest.settings, &restore->view.map, restore->way, &planned);
    const struct wire_limits *here = &planned.limits;
    const struct wire_limits *source = &restore->manifest.settings.limits;
    bool is_element = restore->page_size_max > restore->string_size_max + COLLECTION_PAGE_SLACK;
    size_t key_size = restore->key_size_max;
    size_t value_size =
        is_element ? restore->page_size_max - COLLECTION_PAGE_SLACK : restore->string_size_max;
    if (key_size <= here->key_size_max && value_size <= here->value_size_max)
        return 0;
    const uint64_t key_limit =
        base_max(key_size, base_max(here->key_size_max, source->key_size_max));
    const uint64_t value_limit =
        base_max(value_size, base_max(here->value_size_max, source->value_size_max));
    return admin_refuse(
        "the backup has a key of %zu bytes and %s %zu, and the cluster's limits are %u and %u, so "
        "nothing was restored. Run %s%s, and restore again",
        key_size, is_element ? "an element of about" : "a value of",
        is_element ? restore->page_size_max : value_size, here->key_size_max, here->value_size_max,
        restore->resumes ? admin_text("%s and ", ADMIN_COMMAND("loading end")).text : "",
        ADMIN_COMMAND("limits --key-size-max %s --value-size-max %s",
                      admin_size_word(key_limit).text, admin_size_word(value_limit).text));
}

static bool sets_users(const struct restore *restore)
{
    return restore->manifest.users > 0 && !restore->keeps_users;
}

/* Whether this cluster may be filled at all. `count` is the number of its keys. */
static int check_empty(const struct restore *restore, uint64_t count)
{
    const struct admin_manifest *manifest = &restore->manifest;
    const struct cluster_map *map = &restore->view.map;
    struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
    if (cluster_map_is_loading(map) && !restore->resumes)
        return admin_loading_refuse(map->settings.loading, "restored");
    bool must_be_empty = !restore->overwrite && !restore->resumes;
    if (count > 0 && must_be_empty && strcmp(cluster.text, manifest->cluster) == 0)
        return admin_fail("this cluster has keys, and the id of the one that the backup is from, "
                          "so nothing was restored. Name a new cluster with --profile or --nodes, "
                          "or add --overwrite. --missing brings back only the keys that it lacks, "
                          "and --replace chosen keys");
    if (count > 0 && must_be_empty)
        return admin_fail("the cluster has %s keys, so nothing was restored. Restore into a new "
                          "cluster, or add --overwrite to write the backup's keys over them",
                          admin_count(count).text);
    return 0;
}

/* The nodes would refuse the users only when the cluster is closed, and its keys are deleted. */
static bool refuses_first_user(const struct admin_status *status)
{
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->refuses_users && !at.report->has_unguarded_users)
            return true;
    }
    return false;
}

/* Whether it may take this backup. */
static int check_target(const struct restore *restore, uint64_t count)
{
    const struct admin_manifest *manifest = &restore->manifest;
    const struct cluster_map *map = &restore->view.map;
    struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
    if (check_empty(restore, count) != 0)
        return 1;
    if (sets_users(restore) && refuses_first_user(&restore->view.status))
        return admin_fail(
            "the backup has users, which --keep-users leaves out: " ACCESS_USERS_NEED_KEYS);
    FILE *out = admin_out();
    fprintf(out, "%s keys of cluster %s, as of %s, go into cluster %s, which has %s.\n",
            admin_count(manifest->keys).text, manifest->cluster, manifest->taken, cluster.text,
            count == 0 ? "none" : admin_count(count).text);

    int code = sets_users(restore)
                   ? admin_backup_users_describe(&restore->users, restore->view.status.map, out)
                   : 0;
    if (code != 0)
        return code;
    if (manifest->code_rows > 0)
        fputs("The backup has code too. Its functions, if any, replace those of the cluster.\n",
              out);
    admin_settings_print(json_object_get(restore->wish.fields, "settings"), out);
    if (count > 0 && !restore->resumes)
        admin_harm(ADMIN_DELETES_DATA, "Keys that the backup has too lose their present values.");
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Clients get the error LOADING until the restore has ended.");
    return 0;
}

static int mark(struct restore *restore, bool begins)
{
    return admin_loading_set(&restore->view, restore->source, begins);
}

static int verify(struct restore *restore)
{
    return admin_archive_read(restore->dir, &restore->manifest, "verifying", check_record, restore)
               ? check_limits(restore)
               : 2;
}

static void settings_plan(struct restore *restore, enum admin_settings_way way)
{
    restore->way = way;
    ADMIN_JSON_SET(
        restore->wish.fields, "settings",
        admin_settings_compare(&restore->manifest.settings, &restore->view.map, way, NULL));
}

/* Only a new cluster takes the source's place. Any other has clients of its own, or settings that are newer than the
 * backup. An earlier run has copied the settings before it has set the mark. */
static bool is_new_cluster(const struct restore *restore, uint64_t count)
{
    return count == 0 && !restore->resumes &&
           strcmp(admin_id_text(restore->view.map.cluster.bytes, WIRE_ID_SIZE).text,
                  restore->manifest.cluster) != 0;
}

/* Limits cannot change under the mark. The old writer would still know the old ones. */
static int settings_copy(struct restore *restore)
{
    struct admin_error error = {0};
    uint64_t version = restore->view.map.settings.version;
    if (!admin_settings_copy(&restore->manifest.settings, &restore->view, restore->way, &error))
        return admin_fail("the source's settings cannot be copied, so no key was restored: %s",
                          error.text);
    if (version == restore->view.map.settings.version)
        return 0;
    admin_writer_free(restore->writer);
    restore->writer = admin_writer_new(&restore->view);
    return restore->writer == NULL;
}

/* Verifies the backup, and keeps clients out. An empty cluster gets the mark first, so that it does
 * not look finished if the long verification is interrupted. A cluster with keys serves until the
 * backup is known to be good. */
static int prepare(struct restore *restore, uint64_t count)
{
    if (count > 0) {
        int code = verify(restore);
        return code != 0 ? code : mark(restore, true);
    }
    if (settings_copy(restore) != 0 || mark(restore, true) != 0 ||
        !admin_writer_count(restore->writer, &count))
        return 1;
    int code;
    if (count > 0 && !restore->overwrite && !restore->resumes)
        code = admin_fail("clients have written keys meanwhile, so nothing was restored. Restore "
                          "into a new cluster, or add --overwrite");
    else
        code = verify(restore);
    if (code != 0 && !restore->resumes)
        (void)mark(restore, false); /* If this fails, it says so. */
    return code;
}

static bool put_record(void *context, const struct admin_record *record)
{
    struct restore *restore = context;
    struct base_builder scratch = base_builder_empty(base_allocator_system());
    const struct admin_record shifted = admin_record_shift(record, restore->shift_ms, &scratch);
    bool good = admin_writer_put(restore->writer, &shifted);
    base_builder_fini(&scratch);
    return good;
}

static json_t *result_json(const struct restore *restore, uint64_t count)
{
    const struct admin_manifest *manifest = &restore->manifest;
    json_t *result =
        ADMIN_JSON("restored", manifest->keys, "keys", count, "taken", manifest->taken);
    json_object_update(result, restore->wish.fields);
    return result;
}

static int fill(struct restore *restore)
{
    const struct admin_manifest *manifest = &restore->manifest;
    uint64_t count;
    if (!admin_writer_count(restore->writer, &count))
        return 1;
    settings_plan(restore,
                  is_new_cluster(restore, count) ? ADMIN_SETTINGS_ADD : ADMIN_SETTINGS_KEEP);
    admin_json_plan(result_json(restore, count));
    int code = check_target(restore, count);
    if (code == 0 && admin_is_dry_run) /* The real run verifies after its question. */
        code = verify(restore);
    if (code == 0)
        code = admin_agree("Restore them?") ? prepare(restore, count) : 1;
    if (code != 0)
        return code;
    /* Users come before the keys, so that those are never open to all. */
    if ((sets_users(restore) &&
         admin_backup_users_restore(&restore->users, restore->view.status.map) != 0) ||
        !admin_archive_read(restore->dir, manifest, "restoring", put_record, restore) ||
        !admin_writer_count(restore->writer, &count))
        return admin_fail("the restore is not complete; run it again");
    if (count < restore->lasting)
        return admin_fail("all keys were acknowledged, but the cluster has only %s; stop its "
                          "clients, and run it again",
                          admin_count(count).text);
    if (mark(restore, false) != 0)
        return admin_fail(
            "all keys are restored, but clients may still get LOADING; %s opens the cluster",
            ADMIN_COMMAND("loading end"));
    if (admin_is_json)
        admin_json_print(result_json(restore, count));
    else
        printf("Restored. The cluster has %s keys%s.\n", admin_count(count).text,
               count < manifest->keys ? "; the others have expired" : "");
    return restore->wish.lacks_keys ? ADMIN_EXIT_PARTIAL : 0;
}

/* The mark names a point by its cut, since the checksum of its backup is not known before the copy is made. */
static void name_source(struct restore *restore)
{
    const uint64_t point = restore->point.number;
    const uint64_t checksum = point != 0 ? restore->point.cut : restore->manifest.checksum;
    const struct admin_mark named = {ADMIN_MARK_BACKUP, .point = point, .checksum = checksum,
                                     .name = restore->manifest.cluster,
                                     .taken = restore->manifest.taken};
    admin_mark_encode(named, restore->source);
    restore->resumes = strcmp(restore->view.map.settings.loading, restore->source) == 0;
}

static int restore_all(struct restore *restore)
{
    name_source(restore);
    restore->users.dir = restore->dir;
    restore->users.manifest = &restore->manifest;
    restore->writer = admin_writer_new(&restore->view);
    if (restore->writer == NULL)
        return 1;
    int code = fill(restore);
    if (restore->writer != NULL)
        admin_writer_free(restore->writer);
    return code;
}

/* A manifest has only whole seconds. */
static uint64_t find_taken_ms(const struct restore *restore)
{
    return restore->point.number != 0 ? restore->point.time_ms
                                      : admin_manifest_taken_ms(&restore->manifest);
}

static int restore_missing(struct restore *restore)
{
    struct admin_missing_wish *wish = &restore->wish;
    wish->dir = restore->dir;
    wish->manifest = &restore->manifest;
    wish->taken_ms = find_taken_ms(restore);
    wish->shift_ms = restore->shift_ms;
    settings_plan(restore, ADMIN_SETTINGS_KEEP);
    return admin_missing_restore(wish, &restore->view);
}

static int check_options(struct restore *restore)
{
    const struct admin_missing_wish *wish = &restore->wish;
    if (wish->replaces && (restore->is_in_place || restore->overwrite))
        return admin_refuse("give only one of --replace, --missing and --overwrite");
    if (wish->replaces && wish->patterns.count == 0 && wish->database == ADMIN_NO_DATABASE)
        return admin_refuse("--replace needs --match or --database, which choose its keys");
    restore->is_in_place |= wish->replaces;
    if (restore->is_in_place && restore->overwrite)
        return admin_refuse("--missing keeps the keys that the cluster has, and --overwrite "
                            "replaces them; give only one of them");
    if (restore->users.replaces && (restore->keeps_users || restore->is_in_place))
        return admin_refuse(
            "--keep-users, --missing and --replace keep the users; leave --replace-users out");
    if (wish->into != ADMIN_NO_DATABASE && wish->database == ADMIN_NO_DATABASE)
        return admin_refuse("--into needs --database, which names the database in the backup");
    if (!restore->is_in_place && (wish->patterns.count > 0 || wish->database != ADMIN_NO_DATABASE ||
                                  wish->log != NULL || wish->keys_per_second != 0))
        return admin_refuse("--match, --database, --log and --throttle need --missing or "
                            "--replace, which also work with an empty cluster");
    return 0;
}

static int find_shift(struct restore *restore)
{
    uint64_t taken_ms = find_taken_ms(restore), now_ms = admin_unix_ms();
    if (taken_ms == 0 || taken_ms > now_ms)
        return admin_refuse("the backup's time, %s, is not in the past by this machine's clock, so "
                            "--shift-expiries cannot tell its age; set the clock right",
                            restore->manifest.taken);
    restore->shift_ms = now_ms - taken_ms;
    return 0;
}

/* The copy may take hours, so the usual reasons to refuse come first. */
static int check_early(struct restore *restore)
{
    const struct cluster_map *map = &restore->view.map;
    uint64_t count;
    if (restore->is_in_place)
        return cluster_map_is_loading(map) ? admin_loading_refuse(map->settings.loading, "restored")
                                           : 0;
    name_source(restore);
    struct admin_writer *writer = admin_writer_new(&restore->view);
    if (writer == NULL)
        return 1;
    int code = admin_writer_count(writer, &count) ? check_empty(restore, count) : 1;
    admin_writer_free(writer);
    return code;
}

/* Makes the backup for --at. */
static int copy_point(struct restore *restore, const struct admin_point_source *points)
{
    const struct admin_mark left = admin_mark_decode(restore->view.map.settings.loading);
    const struct admin_point_id unfinished = {.number = left.point, .cut = left.checksum};
    int code = points->choose(unfinished, &restore->point, &restore->manifest);
    if (code == 0)
        code = check_early(restore);
    if (code != 0)
        return code;
    /* A script without --yes is refused before the copy, and an operator is asked after it. */
    if (admin_refuses_harm()) {
        admin_harm(ADMIN_DELETES_DATA, "The restore changes the cluster's keys.");
        return !admin_agree("Restore them?");
    }
    code = points->copy(restore->wish.fields, &restore->dir, &restore->manifest);
    restore->wish.lacks_keys = code == ADMIN_EXIT_PARTIAL;
    if (code != 0 && !restore->wish.lacks_keys)
        return code;
    restore->users.read_newest = points->read_newest_users;
    json_t *fields = restore->wish.fields;
    ADMIN_JSON_SET(fields, "point", restore->point.number, "time_ms", restore->point.time_ms);
    admin_view_refresh(&restore->view);
    return 0;
}

static int run(struct restore *restore, const struct admin_target_options *where,
               const struct admin_point_source *points)
{
    bool has_time = restore->time.at != NULL || restore->time.point != 0;
    int code = has_time ? points->open(&restore->time) : points->refuse_archive(restore->dir);
    if (code != 0)
        return code;
    if (!has_time && restore->time.is_partial)
        return admin_refuse("--partial needs --at or --point: it is for the archive of a history");
    if (!has_time && restore->time.temp_dir != NULL)
        return admin_refuse(
            "--temp-dir needs --at or --point: a backup is restored without a copy");
    if (!has_time && (!admin_rotation_named_backup(restore->dir, &restore->manifest) ||
                      (restore->shifts && find_shift(restore) != 0)))
        return 2;
    restore->wish.fields = json_object();
    code = admin_view_open(&restore->view, where);
    if (code == 0 && has_time)
        code = copy_point(restore, points);
    if (code == 0 && has_time && restore->shifts)
        code = find_shift(restore);
    if (code == 0)
        code = restore->is_in_place ? restore_missing(restore) : restore_all(restore);
    admin_view_close(&restore->view);
    json_decref(restore->wish.fields);
    return code;
}

static const struct admin_usage usage = {
    "torc-admin restore DIRECTORY | ARCHIVE --at TIME [OPTIONS]",
    "Verifies a backup, and fills an empty cluster with it. The cluster may have any number of\n"
    "nodes, shards and replicas: `torc-admin init` makes it. Clients get the error LOADING until\n"
    "the end. If the command is interrupted, run it again. Only a new cluster gets the\n"
    "backup's users; any other keeps its own, so that what it has revoked stays revoked.\n"
    "A new cluster also gets the source's higher limits, indexes, notifications and settings of\n"
    "routers, unless it has values of its own. The command shows what still differs.\n"
    "\n"
    "DIRECTORY may be s3://BUCKET/PREFIX (docs/run/backups.md).\n"
    "\n"
    "With --missing, the cluster keeps serving, and gets only the keys that it lacks. Each key\n"
    "appears whole. Keys that exist, and the users, stay as they are. The backup's functions\n"
    "come back only if the cluster has none, and not with --match or --database.\n"
    "\n"
    "--replace does the same for the keys of --match or --database, but also overwrites those "
    "that\n"
    "differ from the backup. It shows them before it asks. Keys that the backup lacks stay.\n"
    "\n"
    "With --at, the backup is first extracted from the archive of a history into a temporary\n"
    "directory. It is of the last complete point at or before TIME: 2026-01-12T14:02:59Z,\n"
    "'2026-01-12 14:02', 14:02:59, '10m ago' or latest. `history list` helps to choose.\n"
    "\n"
    "Exit status:\n"
    "  0  all keys are restored; with --missing, all others exist or have expired\n"
    "  1  something did not work, or the answer was not yes; it says what was done\n"
    "  2  the command line is wrong or the backup is damaged, and no key was written\n"
    "  3  with --missing or --at: the listed keys could not be restored; all others are as for 0\n"
    "\n"
    "Fields of --json: restored (keys of the backup), keys (of the cluster now), taken "
    "(UTC)\n" ADMIN_SETTINGS_FIELD_HELP
    "With --at or --point also: point, time_ms\n" ADMIN_LOST_FIELD_HELP
    "With --missing: taken, settings, dry_run, shifted_ms, error, exit_status, and\n"
    "  selected   the sum of restored, exists, expired, too_large, busy (its transaction was\n"
    "             aborted three times), earlier (skipped for --log) and not_reached\n"
    "  left       the first 1,000 keys that are too_large or busy, as in the file of --log\n"
    "  functions  none (in the backup), skipped, restored, same or differ\n"
    "With --replace also differences: the first 1,000 keys that it writes, with database, key, "
    "text\n",
    "  torc-admin restore /backups/monday --nodes tcp://10.0.1.1:7380\n"
    "  torc-admin restore /backups/monday --missing --match 'user:*' --dry-run\n"
    "  torc-admin restore /backups/monday --missing --shift-expiries --log undo.log\n"
    "  torc-admin restore /archive --at '10m ago' --missing\n"
    "  torc-admin restore /archive --at '10m ago' --replace --database 0 --match user:42\n",
    1, 1};

int admin_restore_run(int argc, char **argv, const struct admin_point_source *points)
{
    static struct restore restore;
    struct admin_missing_wish *wish = &restore.wish;
    struct admin_target_options where = {NULL, NULL};
    wish->database = wish->into = ADMIN_NO_DATABASE;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        ADMIN_TEXT_OPTION("--at", "TIME", "restore this time from the archive of a history",
                          &restore.time.at),
        {"--point", ADMIN_OPTION_NUMBER, "N", "the same for exactly this point",
         &restore.time.point, 1, INT64_MAX},
        ADMIN_TEXT_OPTION("--temp-dir", "DIR", "for the copy of that point ($TMPDIR, or /var/tmp)",
                          &restore.time.temp_dir),
        ADMIN_PARTIAL_OPTION(restore.time.is_partial),
        ADMIN_FLAG_OPTION("--overwrite",
                          "also if the cluster has keys; those not in the backup stay",
                          &restore.overwrite),
        ADMIN_FLAG_OPTION("--keep-users", "leave the backup's users out of a new cluster too",
                          &restore.keeps_users),
        ADMIN_FLAG_OPTION("--replace-users",
                          "take the backup's users and passwords, also those revoked since",
                          &restore.users.replaces),
        ADMIN_FLAG_OPTION("--shift-expiries",
                          "give each key the time to live that it had in the backup",
                          &restore.shifts),
        ADMIN_FLAG_OPTION("--missing", "only the keys that a running cluster lacks",
                          &restore.is_in_place),
        ADMIN_FLAG_OPTION("--replace", "chosen keys of a running cluster, even if they exist",
                          &wish->replaces),
        ADMIN_TEXTS_OPTION("--match", "PATTERN",
                           "only keys that match, as in KEYS; may be repeated", &wish->patterns),
        {"--database", ADMIN_OPTION_NUMBER, "N", "only this database of the backup",
         &wish->database, 0, BASE_DATABASES_MAX - 1},
        {"--into", ADMIN_OPTION_NUMBER, "M", "put that database's keys into this one", &wish->into,
         0, BASE_DATABASES_MAX - 1},
        ADMIN_TEXT_OPTION("--log", "FILE",
                          "note each key's outcome; a repeat skips the keys that are done",
                          &wish->log),
        {"--throttle", ADMIN_OPTION_COUNT_RATE, "KEYS",
         "at most so many keys per second (no limit)", &wish->keys_per_second, 1, 1000000000},
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;

    restore.dir = restore.time.location = argv[1];
    return check_options(&restore) != 0 ? 2 : run(&restore, &where, points);
}
