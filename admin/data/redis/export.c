/*
 * The command `export`. It needs no cluster. The file gets its name only when it is whole and synced.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/data/backup/rotation.h"
#include "admin/data/backup/shift.h"
#include "admin/cli/frame.h"
#include "admin/cli/json.h"
#include "admin/cli/options.h"
#include "admin/cli/report.h"
#include "admin/data/redis/commands.h"
#include "admin/data/redis/dump.h"
#include "lib/base/whole_file.h"

enum { DATABASES_DEFAULT = 16, EXIT_ELEMENTS_LEFT = 3 };

/* A value of --for. */
static const struct server {
    const char *name;
    bool is_newer;          /* See struct rdb_dialect. */
    unsigned timed_version; /* A file with expiring fields has it. 0: the server has none. */
    bool has_producers;     /* It has all that extended streams have. */
} servers[] = {{"7.0", false, 0, false},
               {"8.8", true, RDB_VERSION_TIMED, true},
               {"valkey", true, RDB_VERSION_VALKEY_MIN, false}};

struct exporting {
    const char *backup, *path, *server_name;
    const struct server *server; /* NULL: none was named. */
    bool overwrite;
    struct admin_manifest manifest;
    struct admin_workspace space;
    char unfinished[PATH_MAX], dir[PATH_MAX];
};

#define NOT_WRITTEN "%s cannot be written: %s"

/* Another export may have renamed the file between open and flock. */
static bool is_ours(int fd, const char *path)
{
    struct stat opened, named;
    return admin_lock(fd) && fstat(fd, &opened) == 0 && lstat(path, &named) == 0 &&
           opened.st_ino == named.st_ino;
}

/* Takes over the file of an export that was killed. The lock keeps a running one from losing its own. */
static FILE *unfinished_open(const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool is_taken = fd >= 0 && !is_ours(fd, path);
    FILE *file = fd >= 0 && !is_taken && fchmod(fd, 0600) == 0 && ftruncate(fd, 0) == 0
                     ? fdopen(fd, "w")
                     : NULL;
    if (is_taken)
        admin_fail("another export is writing %s", path);
    else if (file == NULL)
        admin_fail(NOT_WRITTEN, path, strerror(errno));
    if (file == NULL && fd >= 0)
        close(fd);
    return file;
}

/* A directory may be writable without being readable, so a failed sync of it is no error. */
static int publish(const struct exporting *export, FILE *file)
{
    const struct base_whole_file whole = {.path = export->path};
    if (fsync(fileno(file)) != 0 ||
        base_whole_file_publish(&whole, export->unfinished) == BASE_WHOLE_FILE_FAILED)
        return admin_fail(NOT_WRITTEN, export->path, strerror(errno));
    return 0;
}

static void result_print(const struct exporting *export, const struct admin_dump *dump)
{
    const struct admin_manifest *manifest = &export->manifest;
    FILE *out = admin_out();
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("keys", manifest->keys, "bytes", dump->size, "rdb_version",
                                    dump->version, "taken", manifest->taken));
    else
        printf("%s has %s keys (%s), as of %s. %s.\n", export->path,
               admin_count(manifest->keys).text, admin_bytes(dump->size).text, manifest->taken,
               dump->version == RDB_VERSION_WRITTEN   ? "Redis 7.0 or later, and Valkey, load it"
               : dump->version == RDB_VERSION_TIMED   ? "Redis 7.4 or later loads it"
               : dump->version == RDB_VERSION_STREAMS ? "Redis 8.8 or later loads it"
                                                      : "Valkey 9 or later loads it");
    if (manifest->extended_streams > 0 && dump->version != RDB_VERSION_STREAMS)
        fputs("note: only Redis 8.8 has idempotent producers, so streams are without theirs\n",
              out);
    if (dump->database_count > DATABASES_DEFAULT)
        fprintf(out, "note: the server needs the setting `databases %u`\n", dump->database_count);
    if (manifest->users > 0)
        fputs("note: an RDB file has no users, so those of the backup are left out\n", out);
}

static int export_run(struct exporting *export)
{
    struct admin_dump dump;
    FILE *file = unfinished_open(export->unfinished);
    if (file == NULL)
        return 1;
    unsigned version =
        export->manifest.timed_hashes > 0 ? export->server->timed_version : RDB_VERSION_WRITTEN;
    if (export->manifest.extended_streams > 0 && export->server->has_producers)
        version = RDB_VERSION_STREAMS;
    admin_dump_init(&dump, &export->space, file, export->path, version,
                    admin_manifest_taken_ms(&export->manifest));
    dump.is_dialect_chosen = export->server != NULL;
    dump.dialect.is_newer = export->server != NULL && export->server->is_newer;
    int code = 1;
    if (!admin_archive_read(export->backup, &export->manifest, "exporting", admin_dump_put, &dump))
        code = dump.has_failed ? 1 : 2;
    else if (admin_dump_finish(&dump))
        code = publish(export, file);
    if (code == 0)
        result_print(export, &dump);
    else
        unlink(export->unfinished);
    if (code == 0 && admin_receipts_report(&dump.receipts))
        code = EXIT_ELEMENTS_LEFT;
    fclose(file);
    admin_dump_fini(&dump);
    return code;
}

/* The real run verifies the backup while it writes the file. False: the backup is damaged. */
static bool plan_show(const struct exporting *export, bool replaces)
{
    const struct admin_manifest *manifest = &export->manifest;
    fprintf(admin_out(), "%s keys, as of %s, go into %s.\n", admin_count(manifest->keys).text,
            manifest->taken, export->path);
    admin_json_plan(
        ADMIN_JSON("keys", manifest->keys, "taken", manifest->taken, "replaces", replaces));
    return admin_archive_read(export->backup, manifest, "verifying", NULL, NULL);
}

/* Reads the manifest, and makes sure that FILE may be written. Returns 0, or the exit status. */
static int check_files(struct exporting *export)
{
    struct stat facts;
    bool exists = lstat(export->path, &facts) == 0;
    if (exists && !S_ISREG(facts.st_mode))
        return admin_refuse("%s is no regular file; name a new file, such as dump.rdb",
                            export->path);
    if (exists && !export->overwrite)
        return admin_refuse("%s exists; name a new file, or add --overwrite", export->path);
    if (!admin_rotation_named_backup(export->backup, &export->manifest))
        return 2;
    if (export->manifest.timed_hashes > 0 &&
        (export->server == NULL || export->server->timed_version == 0))
        return admin_refuse("the backup has hashes whose fields expire (%s), which Redis 7.0 "
                            "lacks, and which Redis and Valkey store differently. Use --for 8.8 "
                            "for Redis 7.4 or later, or --for valkey for Valkey 9. For older "
                            "servers, remove the expiries with HPERSIST and take a new backup",
                            admin_count(export->manifest.timed_hashes).text);
    if (export->manifest.extended_streams > 0 && export->server == NULL)
        return admin_refuse("the backup has streams that have used idempotent producers, XNACK or "
                            "CLAIM (%s). Add --for 8.8 to keep all of that for Redis 8.8. With "
                            "--for 7.0 or --for valkey the producers are left out",
                            admin_count(export->manifest.extended_streams).text);
    if (exists && admin_archive_owns(export->path))
        return admin_refuse("%s is a part of a backup; name a new file, such as dump.rdb",
                            export->path);
    if (admin_is_dry_run && access(export->dir, W_OK) != 0)
        return admin_fail(NOT_WRITTEN, export->unfinished, strerror(errno));
    if (admin_is_dry_run && !plan_show(export, exists))
        return 2;
    /* Timers replace the file with --yes, and cron would mail each warning. */
    if (exists && (!admin_has_yes || admin_is_dry_run))
        admin_harm(ADMIN_DELETES_DATA, "%s (%s, written %s) will be lost.", export->path,
                   admin_bytes((uint64_t)facts.st_size).text,
                   admin_date((uint64_t)facts.st_mtime * 1000, "once").text);
    return admin_agree("Replace it?") ? 0 : 1;
}

static const struct server *server_find(const char *name)
{
    for (size_t i = 0; name != NULL && i < sizeof(servers) / sizeof(servers[0]); i++) {
        if (strcmp(name, servers[i].name) == 0)
            return &servers[i];
    }
    return NULL;
}

int admin_export_main(int argc, char **argv)
{
    static struct exporting export;
    export.space = (struct admin_workspace){base_allocator_system(), NULL, ADMIN_WORKSPACE_MEMORY};
    const struct admin_option options[] = {
        ADMIN_FLAG_OPTION("--overwrite", "replace FILE if it exists", &export.overwrite),
        ADMIN_TEXT_OPTION("--for", "SERVER",
                          "7.0, 8.8 or valkey; the command says when the data needs it",
                          &export.server_name),
        ADMIN_TEXT_OPTION("--temp-dir", "DIR", "for large collections (the directory of FILE)",
                          &export.space.dir),
    };
    static const struct admin_usage usage = {
        "torc-admin export BACKUP FILE [OPTIONS]",
        "Writes a backup as an RDB file, with all types, databases, expiries and functions.\n"
        "Redis 7.0 or later, and Valkey, load it. Hash fields with an expiry need Redis 7.4\n"
        "(--for 8.8) or Valkey 9 (--for valkey). Idempotent producers of streams need\n"
        "Redis 8.8. The command needs no cluster:\n"
        "`torc-admin backup` makes the backup. Only its owner may read the file.\n"
        "BACKUP may be s3://BUCKET/PREFIX (docs/run/backups.md).\n"
        "\n"
        "Exit status:\n"
        "  0  the file is written and synced\n"
        "  1  something did not work or the answer was not yes, and FILE is as before\n"
        "  2  the command line is wrong or the backup is damaged, and FILE is as before\n"
        "  3  the file is written, but lacks popped elements that the backup has as receipts\n"
        "\n"
        "Fields of --json: keys, bytes, rdb_version, taken (UTC)\n",
        "  torc-admin export /backups/monday dump.rdb\n", 2, 2};
    int code = admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, NULL);
    if (code >= 0)
        return code;
    export.server = server_find(export.server_name);
    if (export.server_name != NULL && export.server == NULL)
        return admin_refuse(
            "--for must be 7.0 (Redis 7.0), 8.8 (Redis 8.8) or valkey (Valkey 9.1)");
    export.backup = argv[1];
    export.path = argv[2];
    if (snprintf(export.unfinished, PATH_MAX, "%s.unfinished", export.path) >= PATH_MAX)
        return admin_refuse("the name of FILE is too long");
    struct admin_text path = admin_text("%s", export.path); /* dirname writes into it. */
    ADMIN_STORE(export.dir, "%s", dirname(path.text));
    if (export.space.dir == NULL)
        export.space.dir = export.dir;
    code = check_files(&export);
    return code != 0 ? code : export_run(&export);
}
