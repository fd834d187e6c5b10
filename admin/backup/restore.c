/*
 * The command `restore`. It writes the keys of a backup as a client does, so the cluster may have any shape.
 */
#include <inttypes.h>
#include <string.h>

#include "admin/backup/commands.h"
#include "admin/backup/parts.h"
#include "admin/backup/rotation.h"
#include "admin/backup/users.h"
#include "admin/backup/writer.h"
#include "admin/cli/agree.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/view.h"
#include "admin/settings/commands.h"
#include "base/key.h"
#include "collection/head.h"

struct restore {
    const char *dir;
    bool overwrite, keeps_users, agreed, json;
    struct admin_manifest manifest;
    struct admin_view view;
    char source[CLUSTER_SOURCE_SIZE]; /* Names the backup in the loading mark. */
    bool marks;                       /* The cluster's feature level has the mark. */
    bool resumes;                     /* An earlier restore of this backup has left the mark. */
    uint64_t lasting;                 /* Keys of the backup without an expiry. */
};

static bool check_record(void *context, const struct admin_record *record)
{
    struct restore *restore = context;
    const struct wire_limits *limits = &restore->view.map.limits;
    restore->lasting +=
        record->expiry_ms == 0 && !record->continues && !base_key_is_code(record->key);
    if (base_key_is_marked(record->key) &&
        restore->view.map.feature_level < CLUSTER_LEVEL_DATABASES) {
        admin_fail("the backup has several databases, and this cluster only one; run `torc-admin "
                   "upgrade` first");
        return false;
    }
    size_t size =
        record->is_collection ? admin_part_largest_page(record->value) : record->value.size;
    if (base_key_read(record->key).name.size <= limits->key_size_max &&
        size <=
            (size_t)limits->value_size_max + (record->is_collection ? COLLECTION_PAGE_SLACK : 0))
        return true;
    admin_fail("the backup has a key of %zu bytes with %s %zu, and the cluster's limits "
               "are %u and %u; `torc-admin limits` raises them",
               record->key.size, record->is_collection ? "an element of about" : "a value of", size,
               limits->key_size_max, limits->value_size_max);
    return false;
}

static bool sets_users(const struct restore *restore)
{
    return restore->manifest.users > 0 && !restore->keeps_users;
}

/* Whether this cluster may take the backup. `count` is the number of its keys. */
static int check_target(const struct restore *restore, uint64_t count)
{
    char keys[ADMIN_NUMBER_SIZE], number[ADMIN_NUMBER_SIZE], cluster[33];
    const struct admin_manifest *manifest = &restore->manifest;
    const struct cluster_map *map = &restore->view.map;
    admin_id_text(map->cluster.bytes, WIRE_ID_SIZE, cluster);
    if (cluster_map_is_loading(map) && !restore->resumes)
        return admin_loading_refuse(map->settings.loading, "restored");
    bool must_be_empty = !restore->overwrite && !restore->resumes;
    if (count > 0 && must_be_empty && strcmp(cluster, manifest->cluster) == 0)
        return admin_fail("this cluster has keys, and the id of the one that the backup is from, "
                          "so nothing was restored. Name a new cluster with --profile or --nodes, "
                          "or add --overwrite");
    if (count > 0 && must_be_empty)
        return admin_fail("the cluster has %s keys, so nothing was restored. Restore into a new "
                          "cluster, or add --overwrite to write the backup's keys over them",
                          admin_count(count, number));
    if (sets_users(restore) && map->feature_level < CLUSTER_LEVEL_ACCESS)
        return admin_fail("the backup has users, which need feature level %d, so nothing was "
                          "restored. Run `torc-admin upgrade` first, or add --keep-users",
                          CLUSTER_LEVEL_ACCESS);
    if (manifest->collections > 0 && map->feature_level < CLUSTER_LEVEL_COLLECTIONS)
        return admin_fail(
            "the backup has hashes, lists, sets, sorted sets or streams, which need "
            "feature level %d, so nothing was restored. Run `torc-admin upgrade` first",
            CLUSTER_LEVEL_COLLECTIONS);
    if (manifest->code_rows > 0 && map->feature_level < CLUSTER_LEVEL_CACHES)
        return admin_fail("the backup has scripts or functions, which need feature level %d, so "
                          "nothing was restored. Run `torc-admin upgrade` first",
                          CLUSTER_LEVEL_CACHES);
    FILE *out = restore->json ? stderr : stdout;
    fprintf(out, "%s keys of cluster %s, as of %s, go into cluster %s, which has %s.\n",
            admin_count(manifest->keys, keys), manifest->cluster, manifest->taken, cluster,
            count == 0 ? "none" : admin_count(count, number));
    if (count > 0 && !restore->resumes)
        fputs("Keys that the backup has too lose their present values.\n", out);
    int code = sets_users(restore) ? admin_backup_users_describe(restore->dir, manifest,
                                                                 restore->view.status.map, out)
                                   : 0;
    if (code != 0)
        return code;
    if (manifest->code_rows > 0)
        fputs("The backup has code too. Its functions, if any, replace those of the cluster.\n",
              out);
    if (restore->marks)
        fputs("Clients get the error LOADING until the restore has ended.\n", out);
    else
        admin_print(out,
                    "Keep clients away: below feature level %d the cluster serves, and looks "
                    "healthy, also if the restore does not end. `torc-admin upgrade` raises the "
                    "level.\n",
                    CLUSTER_LEVEL_GUARDS);
    return admin_agree(restore->agreed, "Restore them?") ? 0 : 1;
}

static int mark(struct restore *restore, bool begins)
{
    return restore->marks ? admin_loading_set(&restore->view, restore->source, begins) : 0;
}

static int verify(struct restore *restore)
{
    return admin_archive_read(restore->dir, &restore->manifest, "verifying", check_record, restore)
               ? 0
               : 2;
}

/* Verifies the backup, and keeps clients out. An empty cluster gets the mark first, so that it does
 * not look finished if the long verification is interrupted. A cluster with keys serves until the
 * backup is known to be good. */
static int prepare(struct restore *restore, struct admin_writer *writer, uint64_t count)
{
    if (count > 0) {
        int code = verify(restore);
        return code != 0 ? code : mark(restore, true);
    }
    if (mark(restore, true) != 0 || !admin_writer_count(writer, &count))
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

static int fill(struct restore *restore, struct admin_writer *writer)
{
    char number[ADMIN_NUMBER_SIZE];
    const struct admin_manifest *manifest = &restore->manifest;
    const char *again = restore->marks ? "run it again" : "run it again with --overwrite";
    uint64_t count;
    if (!admin_writer_count(writer, &count))
        return 1;
    int code = check_target(restore, count);
    if (code == 0)
        code = prepare(restore, writer, count);
    if (code != 0)
        return code;
    /* Users come before the keys, so that those are never open to all. */
    if ((sets_users(restore) &&
         admin_backup_users_restore(restore->dir, manifest, restore->view.status.map) != 0) ||
        !admin_archive_read(restore->dir, manifest, "restoring", admin_writer_put, writer) ||
        !admin_writer_count(writer, &count))
        return admin_fail("the restore is not complete; %s", again);
    if (count < restore->lasting)
        return admin_fail("all keys were acknowledged, but the cluster has only %s; stop its "
                          "clients, and %s",
                          admin_count(count, number), again);
    if (mark(restore, false) != 0)
        return admin_fail("all keys are restored, but clients may still get LOADING; `torc-admin "
                          "loading end` opens the cluster");
    if (restore->json)
        admin_json_print(json_pack("{s:I, s:I, s:s}", "restored", (json_int_t)manifest->keys,
                                   "keys", (json_int_t)count, "taken", manifest->taken));
    else
        printf("Restored. The cluster has %s keys%s.\n", admin_count(count, number),
               count < manifest->keys ? "; the others have expired" : "");
    return 0;
}

int admin_restore_main(int argc, char **argv)
{
    static struct restore restore;
    struct admin_target_options where = {NULL, NULL};
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(where),
        {"--overwrite", ADMIN_OPTION_FLAG, NULL,
         "also if the cluster has keys; those not in the backup stay", &restore.overwrite, 0, 0},
        {"--keep-users", ADMIN_OPTION_FLAG, NULL, "do not replace the users by those of the backup",
         &restore.keeps_users, 0, 0},
        ADMIN_YES_OPTION(restore.agreed),
        {"--json", ADMIN_OPTION_FLAG, NULL, "for programs", &restore.json, 0, 0},
    };
    static const struct admin_usage usage = {
        "torc-admin restore DIRECTORY [OPTIONS]",
        "Verifies a backup, and fills an empty cluster with it. The cluster may have any number "
        "of\n"
        "nodes, shards and replicas: `torc-admin init` makes it. Clients get the error LOADING "
        "until\n"
        "the end. If the command is interrupted, run it again. If the backup has users, they\n"
        "replace those of the cluster. The password of a --profile stays valid beside them.\n"
        "\n"
        "Exit status:\n"
        "  0  all keys are restored\n"
        "  1  something did not work, or the answer was not yes; it says what was done\n"
        "  2  the command line is wrong or the backup is damaged, and nothing was written\n"
        "\n"
        "Fields of --json: restored (keys of the backup), keys (of the cluster now), taken (UTC)\n",
        "  torc-admin restore /backups/monday --nodes tcp://10.0.1.1:7380\n", 1, 1};
    size_t count;
    int code = admin_options_read(&usage, options, sizeof(options) / sizeof(options[0]), argc, argv,
                                  &count);
    if (code >= 0)
        return code;
    restore.dir = argv[1];
    if (!admin_rotation_named_backup(restore.dir, &restore.manifest))
        return 2;
    code = admin_view_open(&restore.view, &where);
    if (code == 0) {
        snprintf(restore.source, sizeof(restore.source),
                 "backup %016" PRIx64 " of cluster %s (taken %s)", restore.manifest.checksum,
                 restore.manifest.cluster, restore.manifest.taken);
        restore.marks = restore.view.map.feature_level >= CLUSTER_LEVEL_GUARDS;
        restore.resumes = strcmp(restore.view.map.settings.loading, restore.source) == 0;
        struct admin_writer *writer = admin_writer_new(&restore.view.map);
        code = writer == NULL ? 1 : fill(&restore, writer);
        if (writer != NULL)
            admin_writer_free(writer);
    }
    admin_view_close(&restore.view);
    return code;
}
