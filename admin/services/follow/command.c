#include "admin/services/follow/command.h"

#include "admin/cli/directory.h"
#include "admin/cli/report.h"
#include "admin/client/name_wait.h"
#include "admin/data/backup/spool.h"
#include "admin/data/source/fetch.h"
#include "admin/services/follow/quiet.h"
#include "admin/services/follow/wish.h"

enum {
    FILES_MAX = ADMIN_SOURCE_PRIMARIES_MAX,
    SPOOL_SIZE_MIN = 1 << 20,
    PAUSE_MIN_MS = 10000,
    THROTTLE_MIN = 64 << 10,
    THROTTLE_DEFAULT = 32 << 20,
    NAME_WAIT_MS = 60000, /* A follower may start with its machine, before the name server. */
};

struct command {
    struct admin_follow_wish wish;
    struct admin_target_options where;
    struct admin_view view;
    bool follows, finishes;
    struct admin_texts patterns, databases;
    struct admin_rdb files[FILES_MAX];
    struct admin_source_snapshot snapshots[FILES_MAX];
    struct admin_quiet quiet;
};

static const struct admin_usage usage = {
    "torc-admin import ADDRESS --follow --spool DIR [OPTIONS]\n"
    "       torc-admin import [ADDRESS] --finish [OPTIONS]\n"
    "       torc-admin import ADDRESS|FILE... [OPTIONS]",
    "Fills an empty cluster from Redis or Valkey, with all types, databases, expiries and\n"
    "functions. ADDRESS is redis://[USER@]HOST[:PORT], or rediss://... for TLS. The command first\n"
    "says what torc cannot take. Clients of the cluster then get the error LOADING until the end.\n"
    "If the command is interrupted, run it again.\n"
    "\n"
    "--follow loads a snapshot, and then applies the source's writes while its clients work. Once\n"
    "it has caught up, stop the writers, and run --finish beside it. That waits for the last\n"
    "write, compares the two sides, and opens the cluster. It knows the address, but needs the\n"
    "same password and TLS options.\n"
    "\n"
    "Without --follow, it imports one snapshot of the address, or RDB files. For a Redis Cluster,\n"
    "name any node, or one file of each primary. --follow stops if a slot migrates.\n"
    "If the address is written after its snapshot, the cluster stays closed, except with --trial.\n"
    "\n"
    "If the source forbids PSYNC, or with --scan, it copies the keys with SCAN, and compares the\n"
    "two sides at the end. --follow then copies the keys that keyspace notifications name again.\n"
    "\n"
    "Exit status:\n"
    "  0  all keys are imported, except those that options leave out\n"
    "  1  something did not work, or the answer was not yes; it says what was done\n"
    "  2  the command line is wrong, or the data is damaged or has what torc cannot take, and\n"
    "     no key was written\n"
    "  3  the cluster has opened, but the source was written or failed over just then\n"
    "\n"
    "Fields of --json: files (path, bytes, rdb_version, server, server_version, saved,\n"
    "has_checksum), importable (keys), types, databases, expiring, expired, libraries,\n"
    "hashes_with_expiring_fields, long_strings, module_notes, unsupported (kind, count, "
    "examples),\n"
    "keys (of the cluster now), excluded (count, examples), error\n"
    "With --follow, a line for the checks (findings, ...), and then one each second: phase,\n"
    "lag_bytes, lag_ms, catches_up, caught_up, writes, snapshot_bytes, spool_bytes, trouble,\n"
    "primaries\n"
    "With --finish, or after a scan: keys, sampled, fetched, excluded, took_ms, paused_until_ms,\n"
    "error\n",
    "  torc-admin import redis://old-redis:6379 --follow --spool /var/tmp/spool\n"
    "  torc-admin import --finish\n"
    "  torc-admin import rediss://mover@old-redis:6380 --follow --spool spool --source-ca ca.crt "
    "\\\n"
    "      --source-password-file password\n"
    "  torc-admin import dump.rdb --nodes tcp://10.0.1.1:7380\n"
    "  torc-admin import primary1.rdb primary2.rdb primary3.rdb --check\n",
    0, FILES_MAX};

/* Only the second reading may need a temporary file, and a failure would then leave the mark. */
static bool workspace_check(const struct admin_workspace *space)
{
    FILE *file = admin_spool_file_make(space->dir);
    if (file == NULL)
        return admin_workspace_fail(space);
    fclose(file);
    return true;
}

static int options_check(struct command *command, size_t count, size_t address_count)
{
    struct admin_follow_wish *wish = &command->wish;
    const struct admin_import_wish *import = &wish->import;
    if (address_count > 0 && count > 1)
        return admin_refuse("name either one address or files");
    if (command->follows && command->finishes)
        return admin_refuse("run --follow first, and --finish as another command beside it");
    if (count == 0 && !command->finishes)
        return admin_refuse(
            "name an address such as redis://HOST:6379, or RDB files; %s has examples",
            ADMIN_COMMAND("import --help"));
    if ((command->follows || command->finishes) && count > address_count)
        return admin_refuse("--follow and --finish take an address such as redis://HOST:6379, and "
                            "no file");
    if ((wish->scans || wish->throttle != 0) && (command->finishes || address_count == 0))
        return admin_refuse("--scan and --throttle take an address, and do not belong to --finish");
    if (wish->import.is_trial && (command->follows || command->finishes))
        return admin_refuse("--trial belongs to neither --follow nor --finish");
    if (command->follows && wish->spool == NULL && !wish->scans)
        return admin_refuse("--follow needs --spool DIR, a directory on a local disk for the "
                            "snapshot and for the writes that the cluster does not have yet. With "
                            "--scan it needs none");
    if (!command->follows &&
        (wish->spool != NULL || wish->spool_size_max != 0 || (wish->restarts && !wish->scans)))
        return admin_refuse("--spool, --spool-size-max and --restart belong to --follow");
    if ((command->follows || command->finishes) && (import->overwrite || import->skips))
        return admin_refuse("a cluster that follows must have exactly the source's keys, so "
                            "--overwrite and --skip-unsupported are only for one snapshot. "
                            "--exclude leaves keys out by their names");
    if (command->finishes && import->only_checks)
        return admin_refuse(
            "--finish has no --check; --dry-run compares the two sides, and opens nothing");
    if ((wish->pause_ms != 0 || (wish->sample_keys != 0 && (!wish->scans || command->follows))) &&
        !command->finishes)
        return admin_refuse("--pause-writers and --sample belong to --finish");
    if (command->finishes && command->patterns.count + command->databases.count > 0)
        return admin_refuse("--finish knows the follower's exclusions, and takes none itself");
    return 0;
}

static int exclusions_read(struct command *command)
{
    struct admin_exclusions *exclusions = &command->wish.import.exclusions;
    for (size_t i = 0; i < command->databases.count; i++) {
        if (!admin_exclusions_add(exclusions, ADMIN_EXCLUDE_DATABASE, command->databases.items[i]))
            return admin_refuse(
                "--exclude-database takes one number; repeat the option for more databases");
    }
    for (size_t i = 0; i < command->patterns.count; i++) {
        if (!admin_exclusions_add(exclusions, ADMIN_EXCLUDE_KEYS, command->patterns.items[i]))
            return admin_refuse("all exclusions together may have %d bytes",
                                ADMIN_EXCLUSIONS_SIZE_MAX);
    }
    return 0;
}

static int snapshots_fetch(void *context, struct admin_import_wish *import)
{
    struct command *command = context;
    if (!import->only_checks && !command->wish.import.is_trial &&
        !admin_quiet_begin(&command->quiet, &command->wish.source))
        return admin_fail("%s. Nothing was imported; --trial accepts a copy that may lack writes",
                          command->quiet.error.text);
    int code = admin_source_fetch(&command->wish.source, import->space.dir, command->snapshots,
                                  &import->file_count);
    for (size_t i = 0; i < import->file_count; i++) {
        const struct admin_source_snapshot *snapshot = &command->snapshots[i];
        command->files[i] =
            (struct admin_rdb){.path = snapshot->name, .fd = snapshot->fd, .size = snapshot->size};
    }
    return code;
}

static const char *snapshots_doubt(void *context, enum admin_import_stage stage)
{
    struct command *command = context;
    struct admin_quiet *quiet = &command->quiet;
    if (command->wish.import.is_trial ||
        (stage == ADMIN_IMPORT_AFTER_KEYS ? admin_quiet_confirm(quiet) : admin_quiet_holds(quiet)))
        return NULL;
    /* Once the cluster is open, the operator may shut the source down. */
    return stage != ADMIN_IMPORT_OPENED || quiet->is_written ? quiet->error.text : NULL;
}

static int address_import(struct command *command)
{
    struct admin_follow_wish *wish = &command->wish;
    const struct admin_import_server server = {wish->source.name, snapshots_fetch, snapshots_doubt,
                                               command};
    int code = admin_follow_way_choose(wish);
    if (code != 0 || !wish->scans)
        return code != 0 ? code : admin_import_files(&wish->import, &server);
    if (wish->import.overwrite || wish->import.skips)
        return admin_refuse(
            "a scan must give the cluster exactly the source's keys, so it takes "
            "neither --overwrite nor --skip-unsupported. --exclude leaves keys out");
    wish->is_alone = true;
    return admin_follow_run(wish);
}

static int run(struct command *command, char **words, size_t count, bool has_address)
{
    struct admin_follow_wish *wish = &command->wish;
    struct admin_import_wish *import = &wish->import;
    if (has_address && admin_source_open(&wish->source, words[0], &wish->login) != 0)
        return 2;
    for (; !has_address && import->file_count < count; import->file_count++) {
        if (!admin_rdb_open(&command->files[import->file_count], words[import->file_count]))
            return 2;
    }
    if (!command->finishes && !workspace_check(&import->space))
        return 2;
    wish->throttle = wish->throttle != 0 ? wish->throttle : THROTTLE_DEFAULT;
    admin_name_wait_allow(command->follows && !import->only_checks ? NAME_WAIT_MS : 0);
    int code = admin_view_open_patiently(&command->view, &command->where);
    if (code == 0)
        code = command->finishes  ? admin_follow_finish(wish)
               : command->follows ? admin_follow_run(wish)
               : has_address      ? address_import(command)
                                  : admin_import_files(import, NULL /* server */);
    admin_view_close(&command->view);
    return code;
}

static int options_read(struct command *command, int argc, char **argv, size_t *ret_count)
{
    struct admin_follow_wish *wish = &command->wish;
    struct admin_import_wish *import = &wish->import;
    const struct admin_option options[] = {
        ADMIN_TARGET_OPTIONS(command->where),
        ADMIN_FLAG_OPTION("--follow", "apply the source's writes until --finish",
                          &command->follows),
        ADMIN_TEXT_OPTION("--spool", "DIR", "--follow: for the snapshot, and for waiting writes",
                          &wish->spool),
        {"--spool-size-max", ADMIN_OPTION_SIZE, "SIZE", "--follow: stop if the spool needs more",
         &wish->spool_size_max, SPOOL_SIZE_MIN, INT64_MAX},
        ADMIN_FLAG_OPTION("--restart", "--follow: drop what was imported, and take a new snapshot",
                          &wish->restarts),
        ADMIN_FLAG_OPTION("--scan", "copy with SCAN even if the source allows PSYNC", &wish->scans),
        {"--throttle", ADMIN_OPTION_RATE, "RATE", "a scan reads at most so much (32MiB/s)",
         &wish->throttle, THROTTLE_MIN, INT64_MAX},
        ADMIN_FLAG_OPTION("--trial", "accept a copy that lacks the source's later writes",
                          &wish->import.is_trial),
        ADMIN_FLAG_OPTION("--finish", "wait for the last write, and open the cluster",
                          &command->finishes),
        {"--pause-writers", ADMIN_OPTION_DURATION, "DURATION",
         "--finish: make the source's writers wait for so long, such as 1h", &wish->pause_ms,
         PAUSE_MIN_MS, ADMIN_DURATION_MS_MAX},
        {"--sample", ADMIN_OPTION_NUMBER, "KEYS",
         "--finish: compare so many keys (as many as half a second allows)", &wish->sample_keys, 1,
         UINT32_MAX},
        ADMIN_SOURCE_OPTIONS(wish->login),
        ADMIN_FLAG_OPTION(
            "--check",
            "only check the data; with --follow, only the source's commands and settings",
            &import->only_checks),
        ADMIN_FLAG_OPTION("--skip-unsupported", "leave out what torc cannot take", &import->skips),
        ADMIN_TEXTS_OPTION("--exclude", "PATTERN",
                           "leave out keys that match, as for KEYS; may be repeated",
                           &command->patterns),
        ADMIN_TEXTS_OPTION("--exclude-database", "NUMBER",
                           "leave out this database; may be repeated", &command->databases),
        ADMIN_FLAG_OPTION("--overwrite",
                          "also if the cluster has keys; those not in the files stay",
                          &import->overwrite),
        ADMIN_TEXT_OPTION("--temp-dir", "DIR",
                          "for the names of keys, and for large collections ($TMPDIR, or /var/tmp)",
                          &import->space.dir),
    };
    return admin_options_read(&usage, ADMIN_OPTIONS(options), argc, argv, ret_count);
}

int admin_import_main(int argc, char **argv)
{
    static struct command command;
    struct admin_import_wish *import = &command.wish.import;
    size_t count, address_count = 0;
    import->space =
        (struct admin_workspace){base_allocator_system(), admin_temp_dir(), ADMIN_WORKSPACE_MEMORY};
    import->view = &command.view;
    import->files = command.files;
    int code = options_read(&command, argc, argv, &count);
    if (code >= 0)
        return code;
    for (size_t i = 0; i < count; i++)
        address_count += admin_source_is_address(argv[1 + i]);
    code = options_check(&command, count, address_count);
    if (code == 0)
        code = exclusions_read(&command);
    if (code == 0)
        code = run(&command, argv + 1, count, address_count > 0);
    for (size_t i = 0; i < import->file_count; i++)
        admin_rdb_close(&command.files[i]);
    admin_quiet_close(&command.quiet);
    admin_source_close(&command.wish.source);
    return code;
}
