#include "admin/data/backup/rotation.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/data/points/names.h"
#include "admin/data/objects/open.h"
#include "lib/base/assert.h"

#define LOCK       ".torc-lock"
#define UNFINISHED ".torc-unfinished"

enum { DIGITS_MIN = 6, DIGITS_MAX = 18, TIME_SIZE = 16, NAME_SIZE = 64, LISTED_MAX = 20 };

/* In a bucket, an unfinished backup that began so long before the newest one counts as abandoned. */
enum { ABANDONED_S = 24 * 3600 };

/* ---- Names ---- */

static struct admin_text name_of(uint64_t number, const char *taken)
{
    struct admin_text name = admin_text("%0*" PRIu64 "-", DIGITS_MIN, number);
    for (const char *at = taken; *at != '\0'; at++) {
        if (isalnum((unsigned char)*at)) /* Some file systems take no colons. */
            admin_text_add(&name, "%c", *at);
    }
    return name;
}

/* Returns 0 unless the name looks like that of a backup. */
static uint64_t number_of(const char *name)
{
    size_t digits = strspn(name, "0123456789");
    bool fits = digits >= DIGITS_MIN && digits <= DIGITS_MAX && name[digits] == '-' &&
                strlen(name) == digits + 1 + TIME_SIZE && name[digits + TIME_SIZE] == 'Z';
    return fits ? strtoull(name, NULL, 10) : 0;
}

/* Returns the Unix time in such a name, or 0. */
static int64_t time_of(const char *name)
{
    struct tm utc = {0};
    return strptime(strchr(name, '-') + 1, "%Y%m%dT%H%M%SZ", &utc) != NULL ? timegm(&utc) : 0;
}

/* In a bucket, two commands may take the same number. */
static int newest_first(const void *a, const void *b)
{
    uint64_t first = number_of(a), second = number_of(b);
    return first != second ? (first < second) - (first > second) : strcmp(b, a);
}

static struct admin_text path_of(const char *parent, const char *name)
{
    return admin_text("%s%s%s", parent, parent[strlen(parent) - 1] == '/' ? "" : "/", name);
}

/* The names of a rotation's backups, the newest first. All zero at first. */
struct names {
    char (*items)[NAME_SIZE];
    size_t count, capacity;
};

static bool add_name(void *context, const char *entry, uint64_t size)
{
    (void)size;
    struct names *names = context;
    struct admin_text name = admin_text("%.*s", (int)strcspn(entry, "/"), entry);
    if (number_of(name.text) != 0) {
        names->items = base_array_reserve(base_allocator_system(), names->items, &names->capacity,
                                          names->count + 1, NAME_SIZE);
        memcpy(names->items[names->count++], name.text, NAME_SIZE);
    }
    return true;
}

static void names_fini(struct names *names)
{
    base_array_free(base_allocator_system(), names->items, &names->capacity, NAME_SIZE);
}

static bool list_directory(const char *parent, struct names *names)
{
    DIR *listing = opendir(parent);
    if (listing == NULL)
        return admin_cannot_be(parent, "read");
    for (const struct dirent *entry; (errno = 0, entry = readdir(listing)) != NULL;)
        add_name(names, entry->d_name, 0);
    bool good = errno == 0 || admin_cannot_be(parent, "read");
    closedir(listing);
    return good;
}

static bool list_bucket(const char *parent, struct names *names)
{
    struct admin_objects *objects = admin_bucket_open(parent);
    if (objects == NULL)
        return false;
    bool good = admin_objects_list(objects, (struct admin_objects_query){.folders = true}, add_name,
                                   names) == ADMIN_OBJECTS_OK;
    if (!good)
        admin_fail("%s", objects->failure.text);
    admin_objects_close(objects);
    return good;
}

static bool names_read(const char *parent, struct names *names)
{
    bool good = admin_objects_is_remote(parent) ? list_bucket(parent, names)
                                                : list_directory(parent, names);
    if (!good)
        names_fini(names);
    else if (names->count > 1)
        qsort(names->items, names->count, NAME_SIZE, newest_first);
    return good;
}

/* Makes the path of a backup that is newer than all others. */
static bool next_path(const char *parent, const char *taken, char path[PATH_MAX])
{
    struct names names = {0};
    if (!names_read(parent, &names))
        return false;
    uint64_t number = names.count == 0 ? 1 : number_of(names.items[0]) + 1;
    admin_store(path, PATH_MAX, "%s", path_of(parent, name_of(number, taken).text).text);
    names_fini(&names);
    return true;
}

/* ---- The rotation ---- */

bool admin_rotation_open(struct admin_rotation *rotation, const char *parent)
{
    *rotation = (struct admin_rotation){.parent = parent,
                                        .is_in_bucket = admin_objects_is_remote(parent),
                                        .parent_fd = -1,
                                        .lock_fd = -1};
    if (rotation->is_in_bucket)
        return next_path(parent, admin_date(admin_unix_ms(), "19700101T000000Z").text,
                         rotation->unfinished);
    errno = ENAMETOOLONG;
    if (strlen(parent) < PATH_MAX - 2 * NAME_SIZE && (mkdir(parent, 0700) == 0 || errno == EEXIST))
        rotation->parent_fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (rotation->parent_fd < 0)
        return admin_cannot_be(parent, "written");
    /* NFS shows other machines only the locks of files that are open for writing. */
    rotation->lock_fd =
        openat(rotation->parent_fd, LOCK, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (rotation->lock_fd < 0 || flock(rotation->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        if (errno == EWOULDBLOCK)
            admin_fail("%s is being written by another backup; wait until that has ended", parent);
        else
            admin_fail("%s/" LOCK " cannot be locked: %s", parent, strerror(errno));
        return false;
    }
    ADMIN_STORE(rotation->unfinished, "%s/" UNFINISHED, parent);
    return admin_archive_delete(rotation->unfinished);
}

/* A power cut must not undo a rename, and keep the deletions that follow it. */
static bool rename_synced(const struct admin_rotation *rotation, const char *from, const char *to)
{
    return rename(from, to) == 0 && fsync(rotation->parent_fd) == 0;
}

bool admin_rotation_add(struct admin_rotation *rotation, const struct admin_manifest *manifest)
{
    if (rotation->is_in_bucket) {
        memcpy(rotation->newest, rotation->unfinished, PATH_MAX);
        return true;
    }
    return next_path(rotation->parent, manifest->taken, rotation->newest) &&
           (rename_synced(rotation, rotation->unfinished, rotation->newest) ||
            admin_cannot_be(rotation->newest, "written"));
}

enum finding { FOUND_BACKUP, FOUND_NOTHING, FOUND_FOREIGN, FOUND_FAILURE };

static enum finding inspect_directory(const char *path, const char *name,
                                      struct admin_manifest *ret_manifest)
{
    return admin_archive_has_only_its_files(path) && admin_archive_manifest(path, ret_manifest) &&
                   strcmp(name, name_of(number_of(name), ret_manifest->taken).text) == 0
               ? FOUND_BACKUP
               : FOUND_FOREIGN;
}

/* Also deletes what killed commands have left. */
static enum finding inspect_bucket(const struct admin_rotation *rotation, const char *path,
                                   const char *name, struct admin_manifest *ret_manifest)
{
    const char *newest = strrchr(rotation->newest, '/') + 1;
    /* Otherwise two commands that run at once could delete each other's backups. */
    if (newest_first(name, newest) < 0)
        return FOUND_NOTHING;
    enum admin_bucket_state state = admin_bucket_state(path);
    if (state == ADMIN_BUCKET_FINISHED)
        return admin_archive_manifest(path, ret_manifest) ? FOUND_BACKUP : FOUND_FOREIGN;
    if (state == ADMIN_BUCKET_HALF_DELETED ||
        (state == ADMIN_BUCKET_UNFINISHED && time_of(newest) - time_of(name) > ABANDONED_S))
        return admin_bucket_delete(path, state) ? FOUND_NOTHING : FOUND_FAILURE;
    return state == ADMIN_BUCKET_UNREADABLE ? FOUND_FAILURE
           : state == ADMIN_BUCKET_FOREIGN  ? FOUND_FOREIGN
                                            : FOUND_NOTHING;
}

static bool delete_backup(const struct admin_rotation *rotation, const char *path)
{
    if (rotation->is_in_bucket)
        return admin_bucket_delete(path, ADMIN_BUCKET_FINISHED);
    return (rename_synced(rotation, path, rotation->unfinished) ||
            admin_cannot_be(path, "deleted")) &&
           admin_archive_delete(rotation->unfinished);
}

bool admin_rotation_prune(struct admin_rotation *rotation, const struct admin_manifest *newest,
                          uint64_t keep, json_t *deleted, json_t *spared)
{
    TORC_ASSERT(keep > 0);
    TORC_ASSERT(rotation->newest[0] != '\0');
    struct names names = {0};
    if (!names_read(rotation->parent, &names))
        return false;
    bool good = true;
    uint64_t found = 1; /* The new backup stays, whatever else has appeared meanwhile. */
    uint64_t keys = newest->keys, bytes = newest->bytes; /* The most of any backup that stays. */
    for (size_t i = 0; i < names.count; i++) {
        struct admin_manifest manifest;
        const char *name = names.items[i];
        const struct admin_text path = path_of(rotation->parent, name);
        if (strcmp(path.text, rotation->newest) == 0)
            continue;
        enum finding finding = rotation->is_in_bucket
                                   ? inspect_bucket(rotation, path.text, name, &manifest)
                                   : inspect_directory(path.text, name, &manifest);
        if (finding == FOUND_FOREIGN)
            fprintf(stderr, "%s stays, and does not count: it is not as `backup --keep` makes it\n",
                    path.text);
        good = good && finding != FOUND_FAILURE;
        if (finding != FOUND_BACKUP || strcmp(manifest.cluster, newest->cluster) != 0)
            continue;
        if (++found <= keep || manifest.keys > 2 * keys || manifest.bytes > 2 * bytes) {
            keys = manifest.keys > keys ? manifest.keys : keys;
            bytes = manifest.bytes > bytes ? manifest.bytes : bytes;
            if (found > keep)
                json_array_append_new(spared, json_string(name));
        } else if (admin_refuses_harm()) {
            admin_fail("%s stays in spite of --keep: a script must give --yes to delete it",
                       path.text);
            good = false;
        } else if (delete_backup(rotation, path.text)) {
            json_array_append_new(deleted, json_string(name));
        } else {
            good = false;
        }
    }
    names_fini(&names);
    return good;
}

void admin_rotation_close(struct admin_rotation *rotation)
{
    if (rotation->lock_fd >= 0)
        close(rotation->lock_fd);
    if (rotation->parent_fd >= 0)
        close(rotation->parent_fd);
}

bool admin_rotation_preview(const char *parent, uint64_t keep, const char *cluster, json_t *deleted,
                            FILE *out)
{
    TORC_ASSERT(keep > 0);
    struct names names = {0};
    bool is_in_bucket = admin_objects_is_remote(parent);
    bool is_new = !is_in_bucket && access(parent, F_OK) != 0 && errno == ENOENT;
    if (!is_new && !names_read(parent, &names))
        return false;
    uint64_t found = 1;
    for (size_t i = 0; i < names.count; i++) {
        struct admin_manifest manifest;
        const struct admin_text path = path_of(parent, names.items[i]);
        bool is_backup =
            is_in_bucket ? admin_bucket_state(path.text) == ADMIN_BUCKET_FINISHED &&
                               admin_archive_manifest(path.text, &manifest)
                         : inspect_directory(path.text, names.items[i], &manifest) == FOUND_BACKUP;
        if (is_backup && strcmp(manifest.cluster, cluster) == 0 && ++found > keep) {
            admin_harm(ADMIN_DELETES_DATA,
                       "%s is deleted, unless it is over twice as large as every newer backup.",
                       path.text);
            json_array_append_new(deleted, json_string(names.items[i]));
        }
    }
    if (found <= keep)
        fputs("No older backup is deleted.\n", out);
    names_fini(&names);
    return true;
}

/* ---- A rotation in the place of a backup ---- */

static void list_backups(const char *dir, const struct names *names)
{
    for (size_t i = 0; i < names->count && i < LISTED_MAX; i++) {
        struct admin_manifest manifest;
        const struct admin_text path = path_of(dir, names->items[i]);
        if (admin_archive_manifest(path.text, &manifest))
            fprintf(stderr, "%s  %s keys (%s) of cluster %s\n", path.text,
                    admin_count(manifest.keys).text, admin_bytes(manifest.bytes).text,
                    manifest.cluster);
    }
    if (names->count > LISTED_MAX)
        fprintf(stderr, "and %zu older ones\n", names->count - LISTED_MAX);
}

static void drop_unfinished(const char *location, struct names *names)
{
    size_t count = 0;
    for (size_t i = 0; i < names->count; i++) {
        if (admin_archive_exists(path_of(location, names->items[i]).text))
            memmove(names->items[count++], names->items[i], NAME_SIZE);
    }
    names->count = count;
}

static bool point_take(void *context, const char *name, uint64_t size)
{
    uint64_t number;
    (void)size;
    *(bool *)context = admin_history_point_name_read(name, &number);
    return false;
}

/* A history is easily taken for a backup. */
static void history_explain(const char *dir)
{
    const struct admin_objects_query query = {.prefix = ADMIN_HISTORY_POINTS};
    struct admin_objects *objects = admin_objects_try(dir);
    bool has_point = false;
    if (objects != NULL &&
        admin_objects_list(objects, query, point_take, &has_point) == ADMIN_OBJECTS_OK && has_point)
        admin_refuse("%s is the archive of a history. %s makes a backup from it, and %s checks it",
                     dir, ADMIN_COMMAND("history extract"), ADMIN_COMMAND("history check"));
    admin_objects_close(objects);
}

/* `backup DIR` and then `backup DIR --keep N` leave an old backup with newer ones inside. */
static void later_backups_warn(const char *dir, const struct admin_manifest *manifest,
                               const struct names *names)
{
    admin_harm(ADMIN_IS_DOUBTFUL,
               "The command takes the backup of %s, which is %s itself. That directory also holds "
               "%zu newer backup%s of `backup --keep`. To take the newest, name %s.",
               manifest->taken, dir, names->count, names->count == 1 ? "" : "s",
               path_of(dir, names->items[0]).text);
}

bool admin_rotation_named_backup(const char *dir, struct admin_manifest *ret_manifest)
{
    struct names names = {0};
    struct stat facts;
    bool is_in_bucket = admin_objects_is_remote(dir);
    bool is_directory = !is_in_bucket && stat(dir, &facts) == 0 && S_ISDIR(facts.st_mode);
    bool may_be_rotation = is_in_bucket || (is_directory && !admin_archive_exists(dir));
    /* A backup can be read without the right to list its directory. */
    if ((may_be_rotation || (is_directory && access(dir, R_OK) == 0)) && !names_read(dir, &names))
        return false;
    if (is_in_bucket)
        drop_unfinished(dir, &names);
    bool is_rotation = names.count > 0 && !admin_archive_exists(dir);
    if (is_rotation) {
        list_backups(dir, &names);
        admin_refuse("%s holds %zu backup%s of `backup --keep`. Name one of its directories; the "
                     "newest is %s",
                     dir, names.count, names.count == 1 ? "" : "s", names.items[0]);
    }
    bool is_backup = !is_rotation && admin_archive_manifest(dir, ret_manifest);
    if (is_backup && names.count > 0)
        later_backups_warn(dir, ret_manifest, &names);
    names_fini(&names);
    if (may_be_rotation && !is_rotation && !is_backup)
        history_explain(dir);
    return is_backup;
}
