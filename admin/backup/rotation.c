#include "admin/backup/rotation.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/report.h"
#include "base/assert.h"

#define LOCK       ".torc-lock"
#define UNFINISHED ".torc-unfinished"

enum { DIGITS_MIN = 6, DIGITS_MAX = 18, TIME_SIZE = 16, NAME_SIZE = 64, LISTED_MAX = 20 };

/* ---- Names ---- */

static const char *name_of(uint64_t number, const struct admin_manifest *manifest,
                           char name[NAME_SIZE])
{
    size_t size = (size_t)snprintf(name, NAME_SIZE, "%0*" PRIu64 "-", DIGITS_MIN, number);
    for (const char *at = manifest->taken; *at != '\0'; at++) {
        if (isalnum((unsigned char)*at)) /* Some file systems take no colons. */
            name[size++] = *at;
    }
    name[size] = '\0';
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

static int is_numbered(const struct dirent *entry)
{
    return number_of(entry->d_name) != 0;
}

static int newest_first(const struct dirent **a, const struct dirent **b)
{
    uint64_t first = number_of((*a)->d_name), second = number_of((*b)->d_name);
    return (first < second) - (first > second);
}

static void free_entries(struct dirent **entries, int count)
{
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free((void *)entries);
}

/* ---- The directory ---- */

static bool fail(const char *path, const char *verb)
{
    admin_fail("%s cannot be %s: %s", path, verb, strerror(errno));
    return false;
}

bool admin_rotation_open(struct admin_rotation *rotation, const char *parent)
{
    *rotation = (struct admin_rotation){.parent = parent, .parent_fd = -1, .lock_fd = -1};
    errno = ENAMETOOLONG;
    if (strlen(parent) < PATH_MAX - 2 * NAME_SIZE && (mkdir(parent, 0700) == 0 || errno == EEXIST))
        rotation->parent_fd = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (rotation->parent_fd < 0)
        return fail(parent, "written");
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
    snprintf(rotation->unfinished, sizeof(rotation->unfinished), "%s/" UNFINISHED, parent);
    return admin_archive_delete(rotation->unfinished);
}

/* A power cut must not undo a rename, and keep the deletions that follow it. */
static bool rename_synced(const struct admin_rotation *rotation, const char *from, const char *to)
{
    return rename(from, to) == 0 && fsync(rotation->parent_fd) == 0;
}

bool admin_rotation_add(struct admin_rotation *rotation, const struct admin_manifest *manifest)
{
    char name[NAME_SIZE];
    struct dirent **entries;
    int count = scandir(rotation->parent, &entries, is_numbered, newest_first);
    if (count < 0)
        return fail(rotation->parent, "read");
    name_of(count == 0 ? 1 : number_of(entries[0]->d_name) + 1, manifest, name);
    free_entries(entries, count);
    snprintf(rotation->newest, sizeof(rotation->newest), "%s/%s", rotation->parent, name);
    return rename_synced(rotation, rotation->unfinished, rotation->newest) ||
           fail(rotation->newest, "written");
}

static bool is_of_rotation(const char *path, const char *name, const char *cluster,
                           struct admin_manifest *ret_manifest)
{
    char expected[NAME_SIZE];
    if (admin_archive_has_only_its_files(path) && admin_archive_manifest(path, ret_manifest) &&
        strcmp(name, name_of(number_of(name), ret_manifest, expected)) == 0)
        return strcmp(ret_manifest->cluster, cluster) == 0;
    fprintf(stderr, "%s stays, and does not count: it is not as `backup --keep` makes it\n", path);
    return false;
}

bool admin_rotation_prune(struct admin_rotation *rotation, const struct admin_manifest *newest,
                          uint64_t keep, json_t *deleted, json_t *spared)
{
    TORC_ASSERT(keep > 0);
    TORC_ASSERT(rotation->newest[0] != '\0');
    struct dirent **entries;
    int count = scandir(rotation->parent, &entries, is_numbered, newest_first);
    if (count < 0)
        return fail(rotation->parent, "read");
    bool good = true;
    uint64_t found = 1; /* The new backup stays, whatever else has appeared meanwhile. */
    uint64_t keys = newest->keys, bytes = newest->bytes; /* The most of any backup that stays. */
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        struct admin_manifest manifest;
        const char *name = entries[i]->d_name;
        snprintf(path, sizeof(path), "%s/%s", rotation->parent, name);
        if (strcmp(path, rotation->newest) == 0 ||
            !is_of_rotation(path, name, newest->cluster, &manifest))
            continue;
        if (++found <= keep || manifest.keys > 2 * keys || manifest.bytes > 2 * bytes) {
            keys = manifest.keys > keys ? manifest.keys : keys;
            bytes = manifest.bytes > bytes ? manifest.bytes : bytes;
            if (found > keep)
                json_array_append_new(spared, json_string(name));
            continue;
        }
        if (!rename_synced(rotation, path, rotation->unfinished))
            good = fail(path, "deleted");
        else if (!admin_archive_delete(rotation->unfinished))
            good = false;
        else
            json_array_append_new(deleted, json_string(name));
    }
    free_entries(entries, count);
    return good;
}

void admin_rotation_close(struct admin_rotation *rotation)
{
    if (rotation->lock_fd >= 0)
        close(rotation->lock_fd);
    if (rotation->parent_fd >= 0)
        close(rotation->parent_fd);
}

/* ---- A rotation in the place of a backup ---- */

static void list_backups(const char *dir, struct dirent **entries, int count)
{
    for (int i = 0; i < count && i < LISTED_MAX; i++) {
        char path[PATH_MAX], keys[ADMIN_NUMBER_SIZE], bytes[ADMIN_NUMBER_SIZE];
        struct admin_manifest manifest;
        snprintf(path, sizeof(path), "%s%s%s", dir, dir[strlen(dir) - 1] == '/' ? "" : "/",
                 entries[i]->d_name);
        if (admin_archive_manifest(path, &manifest))
            fprintf(stderr, "%s  %s keys (%s) of cluster %s\n", path,
                    admin_count(manifest.keys, keys), admin_bytes(manifest.bytes, bytes),
                    manifest.cluster);
    }
    if (count > LISTED_MAX)
        fprintf(stderr, "and %d older ones\n", count - LISTED_MAX);
}

bool admin_rotation_named_backup(const char *dir, struct admin_manifest *ret_manifest)
{
    struct dirent **entries;
    int count = admin_archive_exists(dir) ? -1 : scandir(dir, &entries, is_numbered, newest_first);
    if (count > 0) {
        list_backups(dir, entries, count);
        admin_refuse("%s holds %d backup%s of `backup --keep`. Name one of its directories; the "
                     "newest is %s",
                     dir, count, count == 1 ? "" : "s", entries[0]->d_name);
    }
    if (count >= 0)
        free_entries(entries, count);
    return count <= 0 && admin_archive_manifest(dir, ret_manifest);
}
