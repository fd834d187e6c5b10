/*
 * The command `backup`: takes a cut, and copies its keys into an archive. If a node fails, it begins again.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "admin/cli/directory.h"
#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/progress.h"
#include "admin/cli/wait.h"
#include "admin/client/access.h"
#include "admin/data/backup/commands.h"
#include "admin/data/backup/extract_keys.h"
#include "admin/data/backup/metrics.h"
#include "admin/data/backup/rotation.h"
#include "admin/data/backup/spread.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "admin/client/cut/cut.h"
#include "admin/data/objects/open.h"
#include "ring/cluster/settings.h"

enum { TRIES_MAX = 8, BUSY_TRIES_MAX = 240, RETRY_PAUSE_MS = 500, TRY_AGAIN = -1, EXIT_UNTIDY = 3 };

struct backup {
    const char *dir;           /* The archive's directory, or its place in a bucket. */
    const char *temp_dir;      /* For the spool. NULL: `dir`. */
    const char *metrics_file;  /* NULL: none. */
    uint64_t bytes_per_second; /* 0: no limit. */
    uint64_t keep;             /* 0: the backup belongs to no rotation. */
    int64_t taken_s;
    struct admin_rotation rotation;
    json_t *deleted, *spared; /* Names of older backups. */
    struct admin_view view;
    struct admin_cut *cut; /* Only during a try. */
    /* These describe the last try. */
    struct admin_error failure;
    uint64_t held_ms; /* 0: it has taken no cut. */
    bool is_busy, lacks_sums;
    struct admin_archive archive;
    struct admin_spread spread; /* Only with --check. */
};

struct copying {
    struct admin_extracted_keys keys;
    struct admin_progress progress;
    uint32_t next_vnode, vnodes_done;
};

static void begin_shard(void *context)
{
    struct copying *copying = context;
    admin_extract_forget(&copying->keys);
    copying->next_vnode = 0;
}

static bool take_row(void *context, uint32_t vnode, const struct move_row *row)
{
    struct copying *copying = context;
    bool is_key, good = admin_extract_row(&copying->keys, vnode, row, &is_key);
    if (is_key && vnode >= copying->next_vnode) {
        copying->next_vnode = vnode + 1;
        admin_progress_show(&copying->progress, copying->vnodes_done++);
    }
    return good && (!is_key || admin_extract_key(&copying->keys, row));
}

/* The nodes would drop their views while an upload is slow, or while the parts of a large collection come from the spool. */
static bool is_cancelled(void *context)
{
    struct backup *backup = context;
    if (backup->cut != NULL)
        admin_cut_keep(backup->cut);
    return admin_is_interrupted();
}

static bool take_record(void *context, const struct admin_record *record)
{
    struct backup *backup = context;
    return !(record->is_collection && is_cancelled(backup)) &&
           admin_archive_add(&backup->archive, record);
}

/* Returns the exit status, or TRY_AGAIN with the reason in `failure`. */
static int copy_users(struct backup *backup)
{
    struct access_record record;
    int code = TRY_AGAIN;
    if (backup->view.map.access_version == 0)
        return 0;
    access_record_init(&record, base_allocator_system());
    const struct cluster_map *map = backup->view.status.map;
    if (map != NULL && admin_access_read_users(map, &record))
        code = admin_archive_set_users(&backup->archive, &record) ? 0 : 1;
    else
        ADMIN_FAIL_INTO(&backup->failure, "no node has sent the users");
    access_record_fini(&record);
    return code;
}

/* The same for the keys of a cut. */
static int copy_keys(struct backup *backup, const struct admin_cut_result *taken)
{
    unsigned vnode_bits = admin_cut_map(backup->cut)->vnode_bits;
    struct admin_error failure = {0};
    struct copying copying = {
        .keys = {.vnode_bits = vnode_bits,
                 .spool.dir = backup->temp_dir != NULL ? backup->temp_dir : backup->dir,
                 .marks.allocator = base_allocator_system(),
                 .take = take_record,
                 .context = backup}};
    backup->held_ms = taken->span_us / 1000 + 1;
    backup->lacks_sums = taken->lacks_sums;
    admin_progress_start(&copying.progress, stderr, "copying", "vnodes", UINT64_C(1) << vnode_bits);
    bool good = admin_cut_read(backup->cut, (struct cut_taker){take_row, begin_shard, &copying},
                               backup->bytes_per_second, &failure);
    admin_progress_end(&copying.progress, good ? copying.progress.total : copying.vnodes_done);
    admin_extract_forget(&copying.keys);
    if (good)
        return 0;
    ADMIN_FAIL_INTO(&backup->failure, "%s",
                    copying.keys.flaw != NULL ? copying.keys.flaw : failure.text);
    return backup->failure.text[0] != '\0' ? TRY_AGAIN : 1;
}

/* A cluster that a promotion has closed has all its keys, and nobody else has its last writes. */
static bool lacks_keys(const struct cluster_map *map)
{
    return cluster_map_is_loading(map) && !cluster_map_is_superseded(map);
}

/* Nodes allow a cut of any standby. So a loader may have taken a closed cluster since the last look, and deleted keys. */
static bool was_taken(struct backup *backup)
{
    if (!cluster_map_is_superseded(&backup->view.map))
        return false;
    admin_view_refresh(&backup->view);
    return lacks_keys(&backup->view.map);
}

/* A backup is rare and should not fail, so its cut may hold for as long as nodes allow. */
static int copy(struct backup *backup)
{
    struct admin_manifest *manifest = &backup->archive.manifest;
    uint64_t now_ms = admin_unix_ms();
    backup->taken_s = (int64_t)(now_ms / 1000);
    ADMIN_STORE(manifest->taken, "%s", admin_date(now_ms, "").text);
    ADMIN_STORE(manifest->cluster, "%s",
                admin_id_text(backup->view.map.cluster.bytes, WIRE_ID_SIZE).text);
    backup->cut = admin_cut_new(&backup->view.map);
    if (backup->cut == NULL)
        return 1;
    const struct admin_cut_result *result =
        admin_cut_take(backup->cut, (struct admin_cut_wish){.hold_ms = ADMIN_HOLD_MS_MAX});
    backup->is_busy = result->failure.kind == ADMIN_CUT_LONG_COMMIT;
    backup->failure = result->failure;
    int code = result->failure.kind == ADMIN_CUT_TAKEN    ? copy_keys(backup, result)
               : result->failure.kind == ADMIN_CUT_DENIED ? admin_fail("%s", result->failure.text)
                                                          : TRY_AGAIN;
    admin_cut_free(backup->cut);
    backup->cut = NULL;
    if (code == 0 && was_taken(backup))
        return admin_fail("no backup was made: %s",
                          admin_trouble(cluster_loading_trouble(&backup->view.map)).text);
    return code;
}

static int try_once(struct backup *backup)
{
    int code = 2;
    backup->is_busy = false;
    if (admin_archive_create(&backup->archive, backup->dir)) {
        admin_archive_set_cancel(&backup->archive, is_cancelled, backup);
        admin_saved_settings_of_map(&backup->view.map, &backup->archive.manifest.settings);
        code = copy_users(backup);
        if (code == 0)
            code = copy(backup);
    } else if (backup->archive.upload.is_unreadable) {
        code = 1; /* A service tries again after this status, but not after 2. */
    }
    if (code == 0 && !admin_archive_finish(&backup->archive))
        code = 1;
    admin_archive_close(&backup->archive);
    return code;
}

static int make(struct backup *backup)
{
    /* Lets the command release the nodes' views and delete its file. */
    admin_interrupt_catch(ADMIN_INTERRUPT_ONCE);
    for (int tries = 1, busy_tries = 0;; tries++) {
        if (lacks_keys(&backup->view.map))
            return admin_fail("no backup was made: %s",
                              admin_trouble(cluster_loading_trouble(&backup->view.map)).text);
        int code = try_once(backup);
        if (code != 0 && admin_is_interrupted())
            return admin_fail("interrupted: no backup was made");
        if (code != TRY_AGAIN)
            return code;
        busy_tries += backup->is_busy;
        if (tries - busy_tries == TRIES_MAX || busy_tries == BUSY_TRIES_MAX)
            return admin_fail("no backup was made in %d tries: %s. %s may say more", tries,
                              backup->failure.text, ADMIN_COMMAND("status"));
        if (!backup->is_busy || busy_tries == 1)
            fprintf(stderr, "beginning again: %s\n", backup->failure.text);
        admin_wait_delay(RETRY_PAUSE_MS);
        admin_view_refresh(&backup->view);
    }
}

/* Follows a good backup. `given` is the directory of the command line. Returns the exit status. */
static int finish(struct backup *backup, const char *given)
{
    const struct admin_manifest *manifest = &backup->archive.manifest;
    if (backup->keep > 0) {
        if (!admin_rotation_add(&backup->rotation, manifest))
            return 1;
        backup->dir = backup->rotation.newest;
    }
    bool noted = backup->metrics_file == NULL ||
                 admin_backup_metrics_write(backup->metrics_file, given, backup->taken_s);
    bool pruned =
        backup->keep == 0 || admin_rotation_prune(&backup->rotation, manifest, backup->keep,
                                                  backup->deleted, backup->spared);
    return noted && pruned ? 0 : EXIT_UNTIDY;
}

/* Refuses a bad location before any message or metric quotes it, since it may have a password. */
static bool check_places(struct backup *backup)
{
    if (admin_objects_is_remote(backup->dir)) {
        struct admin_objects *objects = admin_bucket_open(backup->dir);
        if (objects == NULL)
            return false;
        admin_objects_close(objects);
        if (backup->temp_dir == NULL)
            backup->temp_dir = admin_temp_dir();
    }
    if (backup->temp_dir == NULL)
        return true;
    FILE *file = admin_spool_file_make(backup->temp_dir);
    if (file == NULL)
        return admin_fail_false("%s cannot be written: %s. --temp-dir names another directory for "
                                "the pages of collections",
                                backup->temp_dir, strerror(errno));
    fclose(file);
    return true;
}

static int take(struct backup *backup, const struct admin_target_options *where)
{
    const char *given = backup->dir;
    int code = 2;
    if (!check_places(backup))
        return code;
    /* Trouble with this file must not cost a backup. */
    if (backup->metrics_file != NULL)
        (void)admin_backup_metrics_begin(backup->metrics_file, given);
    if (backup->keep == 0 || admin_rotation_open(&backup->rotation, given)) {
        backup->dir = backup->keep == 0 ? given : backup->rotation.unfinished;
        code = admin_view_open(&backup->view, where);
        if (code == 0)
            code = make(backup);
        admin_view_close(&backup->view);
    } else if (backup->rotation.is_in_bucket) {
        code = 1;
    }
    if (code == 0)
        code = finish(backup, given);
    if (backup->keep > 0)
        admin_rotation_close(&backup->rotation);
    return code;
}

/* Returns 0 if the backup may be taken. */
static int preview(struct backup *backup, const struct admin_target_options *where)
{
    FILE *out = admin_out();
    const struct cluster_map *map = &backup->view.map;
    if (!check_places(backup))
        return 2;
    if (!admin_objects_could_write(backup->dir))
        return admin_refuse("%s cannot be written: %s", backup->dir, strerror(errno));
    if (backup->keep == 0 && admin_archive_is_occupied(backup->dir))
        return admin_refuse("%s is not empty; give each backup a new directory", backup->dir);
    int code = admin_view_open(&backup->view, where);
    if (code == 0 && lacks_keys(map))
        code = admin_fail("no backup can be made: %s",
                          admin_trouble(cluster_loading_trouble(map)).text);
    if (code == 0) {
        struct admin_text cluster = admin_id_text(map->cluster.bytes, WIRE_ID_SIZE);
        fprintf(out, "A backup of cluster %s goes into %s.\n", cluster.text, backup->dir);
        json_t *deleted = json_array();
        code = backup->keep > 0 &&
               !admin_rotation_preview(backup->dir, backup->keep, cluster.text, deleted, out);
        admin_json_plan(ADMIN_JSON("cluster", cluster.text, "deleted", deleted));
    }
    admin_view_close(&backup->view);
    return code != 0 ? code : !admin_agree("Take the backup, and delete the older ones?");
}

static bool note_key(void *context, const struct admin_record *record)
{
    if (!record->continues)
        admin_spread_add(context, record->key);
    return true;
}

/* Goes to standard error also with --json, so that the journal or cron's mail has it. */
static void warn_of_spared(const struct backup *backup)
{
    for (size_t i = 0; i < json_array_size(backup->spared); i++)
        admin_warn("the older backup %s stays in spite of --keep: it is over twice as large as "
                   "every newer one. If the data was deleted on purpose, delete that directory.",
                   json_string_value(json_array_get(backup->spared, i)));
}

static void report(const struct backup *backup)
{
    const struct admin_manifest *manifest = &backup->archive.manifest;
    uint64_t missing = admin_spread_missing(&backup->spread);
    if (admin_is_json) {
        json_t *result = admin_manifest_json(manifest);
        ADMIN_JSON_SET(result, "held_ms", backup->held_ms);
        if (backup->held_ms > 0)
            ADMIN_JSON_SET(result, "summed", json_boolean(!backup->lacks_sums));
        if (missing > 0)
            ADMIN_JSON_SET(result, "missing", missing);
        if (backup->keep > 0) {
            ADMIN_JSON_SET(result, "name", strrchr(backup->dir, '/') + 1);
            json_object_set(result, "deleted", backup->deleted);
            json_object_set(result, "spared", backup->spared);
        }
        admin_json_print(result);
        return;
    }
    printf("%s is verified: %s keys (%s) of cluster %s, as of %s.\n", backup->dir,
           admin_count(manifest->keys).text, admin_bytes(manifest->bytes).text, manifest->cluster,
           manifest->taken);
    for (size_t i = 0; i < json_array_size(backup->deleted); i++)
        printf("Deleted the older backup %s.\n",
               json_string_value(json_array_get(backup->deleted, i)));
    if (manifest->code_rows > 0)
        puts("It has the cluster's scripts and functions too.");
    if (manifest->users > 0)
        printf("Users in it, with the hashes of their passwords: %" PRIu64 ".\n", manifest->users);
    if (missing > 0)
        printf("WARNING: its keys are spread unevenly over the ring, as if about %s were missing "
               "(docs/run/upgrading.md#missing-keys-from-earlier-versions).\n",
               admin_count(missing).text);
    if (backup->held_ms > 0)
        printf("Requests waited at most %" PRIu64 " ms for the cut.\n", backup->held_ms);
    if (backup->lacks_sums)
        printf("Not all shards keep checksums of their rows yet: they still count their rows after "
               "an upgrade. So a key that a leader has lost would be missing unnoticed.\n");
}

static const struct admin_usage usage = {
    "torc-admin backup DIRECTORY [OPTIONS]",
    "Copies all keys of a running cluster, as they were at one instant, into a new directory on\n"
    "this machine. Then it reads the copy back and verifies it. The backup has every write that\n"
    "was acknowledged before, and each transaction whole or not at all. It also has the users,\n"
    "the limits and the stored settings.\n"
    "\n"
    "With --keep, the backup gets a new numbered and dated directory in DIRECTORY. Once it is\n"
    "verified, the command deletes the oldest of this cluster's backups there, so that N stay.\n"
    "A script must give --yes for that. Without it, the older backups stay.\n"
    "A backup that is over twice as large as every newer one stays too, with a warning.\n"
    "\n"
    "DIRECTORY may be s3://BUCKET/PREFIX. Credentials, region and endpoint come from the AWS_*\n"
    "variables or from ~/.aws (docs/run/backups.md).\n"
    "\n"
    "Exit status:\n"
    "  0  the backup is complete and verified\n"
    "  1  there is no complete backup\n"
    "  2  the command line is wrong, or the directory cannot be used\n"
    "  3  as 0, but an old backup could not be deleted, or the metrics file not be written\n"
    "\n"
    "Fields of --json: format, cluster, taken (UTC), keys, bytes, checksum, and\n"
    "  users    only if the backup has users: so many. users_checksum is that of their file\n"
    "  collections  only if some keys are no strings: so many\n"
    "  folder   only in a bucket: the folder that has the keys and users\n"
    "  settings  limits, nodes, routers, keyspace_events, indexes. settings_checksum covers them\n"
    "  held_ms  requests waited at most so long for the cut\n"
    "  summed   all rows were compared with the checksums that the shards keep\n"
    "  missing  only with --check, if the backup seems to lack keys: about so many\n"
    "  name     only with --keep: the new directory. deleted lists the names of the deleted ones,\n"
    "           and spared those that stay because of their size\n",
    "  torc-admin backup /backups/monday --nodes tcp://10.0.0.1:7380\n"
    "  torc-admin backup /backups/monday --check\n"
    "  torc-admin backup /backups --keep 7 --yes --nodes tcp://10.0.0.1:7380\n"
    "  torc-admin backup s3://my-bucket/prod --keep 7 --yes --nodes tcp://10.0.0.1:7380\n",
    1, 1};

/* The suffix also keeps a mistyped path from replacing another file. */
static bool is_metrics_name(const char *path)
{
    const char *dot = strrchr(path, '.');
    return dot != NULL && strcmp(dot, ".prom") == 0;
}

int admin_backup_main(int argc, char **argv)
{
    static struct backup backup;
    struct admin_target_options where = {NULL, NULL};
    bool check = false;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--throttle", ADMIN_OPTION_RATE_OR_MIB, "RATE",
         "copy at most so much per second (no limit)", &backup.bytes_per_second, 1 << 20,
         UINT64_C(1) << 40},
        {"--keep", ADMIN_OPTION_NUMBER, "N", "add a backup to DIRECTORY, and keep the newest N",
         &backup.keep, 1, 100000},
        ADMIN_TEXT_OPTION("--metrics-file", "FILE",
                          "write the time of a good backup to FILE, for node_exporter",
                          &backup.metrics_file),
        ADMIN_TEXT_OPTION("--temp-dir", "DIR",
                          "for one shard's collections (DIRECTORY; for S3 TMPDIR or /var/tmp)",
                          &backup.temp_dir),
        ADMIN_FLAG_OPTION("--check", "only verify the backup that is there; needs no cluster",
                          &check),
    };
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    if (check && (backup.keep > 0 || backup.metrics_file != NULL))
        return admin_refuse("--check makes no backup, so it takes neither --keep nor "
                            "--metrics-file. Give it the directory of one backup");
    if (backup.metrics_file != NULL && !is_metrics_name(backup.metrics_file))
        return admin_refuse("the name of --metrics-file must end in .prom, such as "
                            "torc-backup.prom: node_exporter reads no other files");
    backup.dir = argv[1];
    backup.deleted = json_array();
    backup.spared = json_array();
    if (check) {
        struct admin_manifest *manifest = &backup.archive.manifest;
        code = !admin_rotation_named_backup(backup.dir, manifest) ||
               !admin_archive_read(backup.dir, manifest, "verifying", note_key, &backup.spread);
    } else {
        /* The plan reads all older manifests. Trouble with those must not cost a scheduled backup. */
        code =
            admin_is_dry_run || (backup.keep > 0 && admin_can_ask()) ? preview(&backup, &where) : 0;
        if (code == 0)
            code = take(&backup, &where);
    }
    if (code == 0 || code == EXIT_UNTIDY)
        report(&backup);
    warn_of_spared(&backup);
    json_decref(backup.spared);
    json_decref(backup.deleted);
    return code;
}
