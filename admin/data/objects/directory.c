/*
 * A store in a directory: each object is a file, and each folder a directory.
 *
 * A put writes a draft in the top directory, syncs it, and links or renames it. The writer holds a lock on its
 * draft, so a draft without a lock is that of a dead writer.
 *
 * The store keeps no descriptor of the directory. So it fails once the directory is moved or unmounted.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/directory.h"
#include "admin/cli/text.h"
#include "admin/data/objects/objects.h"
#include "lib/base/slice.h"
#include "lib/base/whole_file.h"

#define DRAFT ".draft-"

/* Other writers remove empty folders, and drafts that are not locked yet. A put then tries again. */
enum { RACES_MAX = 100 };

static_assert(ADMIN_OBJECTS_LOCATION_SIZE + ADMIN_OBJECT_NAME_SIZE <= PATH_MAX, "a path fits");

struct directory {
    struct admin_objects head;
    bool is_swept;
};

static struct admin_text path_of(const struct admin_objects *objects, const char *name)
{
    return admin_text("%s/%.*s", objects->location, ADMIN_OBJECT_NAME_SIZE, name);
}

/* Cuts the last part off a path. False: only the top directory is left. */
static bool go_up(const struct admin_objects *objects, char *path)
{
    *strrchr(path, '/') = '\0';
    return strlen(path) > strlen(objects->location);
}

/* Whether errno says that a name is missing, although the store is there. */
static bool is_missing(const struct admin_objects *objects)
{
    return (errno == ENOENT || errno == ENOTDIR) && admin_has_file(objects->location, "");
}

static enum admin_objects_status cannot_be(struct admin_objects *objects, const char *name,
                                           const char *verb)
{
    return ADMIN_FAIL_AS(ADMIN_OBJECTS_FAILED, &objects->failure, "%s cannot be %s: %s",
                         admin_object_path(objects, name).text, verb, strerror(errno));
}

/* ---- Writing ---- */

static void sweep_drafts(const struct admin_objects *objects)
{
    DIR *listing = opendir(objects->location);
    if (listing == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        if (!base_starts_with(entry->d_name, DRAFT))
            continue;
        int fd = openat(dirfd(listing), entry->d_name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
        if (fd < 0)
            continue;
        if (flock(fd, LOCK_EX | LOCK_NB) == 0)
            unlinkat(dirfd(listing), entry->d_name, 0);
        close(fd);
    }
    closedir(listing);
}

/* Only the owner can read a file or a folder. So root gives what it makes to the owner of the top directory, whose
 * services would otherwise be locked out. A file system without owners refuses that, and locks nobody out. */
static void give_to_owner(const struct admin_objects *objects, int fd, const char *path)
{
    struct stat top;
    if (geteuid() == 0 && stat(objects->location, &top) == 0 && top.st_uid != 0)
        (void)!fchownat(fd, path, top.st_uid, top.st_gid, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW);
}

/* Returns the descriptor of a new draft, or -1. Where locks do not work, no writer sweeps either. */
static int open_draft(const struct admin_objects *objects, struct admin_text *draft)
{
    for (int i = 0; i < RACES_MAX; i++) {
        *draft = path_of(objects, DRAFT "XXXXXX");
        int fd = mkostemp(draft->text, O_CLOEXEC);
        if (fd < 0)
            break;
        if (admin_lock(fd) && access(draft->text, F_OK) == 0)
            return fd;
        close(fd);
    }
    return -1;
}

static bool write_synced(int fd, struct base_bytes bytes)
{
    return base_write_all(fd, bytes) && fsync(fd) == 0;
}

static bool make_folders(const struct admin_objects *objects, char *path)
{
    bool good = true;
    for (char *at = path + strlen(objects->location); good && (at = strchr(at + 1, '/')) != NULL;) {
        *at = '\0';
        if (mkdir(path, 0700) == 0)
            give_to_owner(objects, AT_FDCWD, path);
        else
            good = errno == EEXIST;
        *at = '/';
    }
    return good;
}

static void remove_empty_folders(const struct admin_objects *objects, const char *name)
{
    struct admin_text path = path_of(objects, name);
    while (go_up(objects, path.text) && (rmdir(path.text) == 0 || errno == ENOENT))
        continue;
}

static bool publish(const struct admin_objects *objects, const char *draft, char *path,
                    bool must_be_new)
{
    for (int i = 0; i < RACES_MAX; i++) {
        if ((must_be_new ? link(draft, path) : rename(draft, path)) == 0)
            return true;
        if (errno != ENOENT || (!make_folders(objects, path) && errno != ENOENT))
            break;
    }
    return false;
}

/* Syncs old folders too, since the writer that made one may not have synced it yet. Consumes `path`. */
static bool sync_folders(const struct admin_objects *objects, char *path)
{
    for (bool is_below_top = true; is_below_top;) {
        is_below_top = go_up(objects, path);
        if (!base_directory_sync(path) && !is_missing(objects))
            return false;
    }
    return true;
}

/* Over NFS a link whose answer was lost is sent again, and then finds its own name. */
static bool is_same_file(int fd, const char *path)
{
    struct stat draft, file;
    return fstat(fd, &draft) == 0 && stat(path, &file) == 0 && draft.st_ino == file.st_ino &&
           draft.st_dev == file.st_dev;
}

static enum admin_objects_status put(struct admin_objects *objects, const char *name,
                                     struct base_bytes bytes, bool must_be_new)
{
    struct admin_text draft, path = path_of(objects, name);
    struct directory *directory = (struct directory *)objects;
    enum admin_objects_status status = ADMIN_OBJECTS_OK;
    if (!directory->is_swept)
        sweep_drafts(objects);
    directory->is_swept = true;
    int fd = open_draft(objects, &draft);
    if (fd < 0)
        return cannot_be(objects, name, "written");
    give_to_owner(objects, fd, "");
    if (!write_synced(fd, bytes) || !publish(objects, draft.text, path.text, must_be_new))
        status = !must_be_new || errno != EEXIST ? cannot_be(objects, name, "written")
                 : is_same_file(fd, path.text)   ? ADMIN_OBJECTS_OK
                                                 : ADMIN_OBJECTS_EXISTS;
    if (must_be_new || status != ADMIN_OBJECTS_OK)
        unlink(draft.text);
    close(fd);
    /* After EXISTS the caller may rely on an object whose writer died before it synced the folders. */
    if (status == ADMIN_OBJECTS_FAILED)
        remove_empty_folders(objects, name);
    else if (!sync_folders(objects, path.text))
        status = ADMIN_FAIL_AS(ADMIN_OBJECTS_UNKNOWN, &objects->failure, "%s cannot be synced: %s",
                               admin_object_path(objects, name).text, strerror(errno));
    return status;
}

static enum admin_objects_status remove_object(struct admin_objects *objects, const char *name)
{
    struct admin_text path = path_of(objects, name);
    if (unlink(path.text) != 0 && errno != EISDIR && !is_missing(objects))
        return cannot_be(objects, name, "deleted");
    go_up(objects, path.text);
    if (!base_directory_sync(path.text) && !is_missing(objects))
        return ADMIN_FAIL_AS(ADMIN_OBJECTS_UNKNOWN, &objects->failure,
                             "%s is deleted, but its directory cannot be synced: %s",
                             admin_object_path(objects, name).text, strerror(errno));
    remove_empty_folders(objects, name);
    return ADMIN_OBJECTS_OK;
}

/* ---- Reading ---- */

static enum admin_objects_status read_file(struct admin_objects *objects, const char *name, int fd,
                                           size_t size_max, struct base_builder *bytes)
{
    struct stat facts;
    if (fstat(fd, &facts) != 0)
        return cannot_be(objects, name, "read");
    if (!S_ISREG(facts.st_mode))
        return ADMIN_OBJECTS_NOT_FOUND;
    if (facts.st_size > ADMIN_OBJECT_SIZE_MAX)
        return ADMIN_FAIL_AS(ADMIN_OBJECTS_FAILED, &objects->failure,
                             "%s cannot be read: it is larger than any object",
                             admin_object_path(objects, name).text);
    size_t size = (size_t)facts.st_size < size_max ? (size_t)facts.st_size : size_max;
    base_builder_reserve(bytes, size);
    return base_read_all(fd, bytes->data, size, &bytes->size) ? ADMIN_OBJECTS_OK
                                                              : cannot_be(objects, name, "read");
}

static enum admin_objects_status get_front(struct admin_objects *objects, const char *name,
                                           size_t size, struct base_builder *bytes)
{
    int fd = open(path_of(objects, name).text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return is_missing(objects) ? ADMIN_OBJECTS_NOT_FOUND : cannot_be(objects, name, "read");
    enum admin_objects_status status = read_file(objects, name, fd, size, bytes);
    close(fd);
    return status;
}

static enum admin_objects_status get(struct admin_objects *objects, const char *name,
                                     struct base_builder *bytes)
{
    return get_front(objects, name, SIZE_MAX, bytes);
}

/* ---- Listing ---- */

struct walk {
    struct admin_objects *objects;
    const struct admin_objects_query *query;
    admin_object_taker take;
    void *context;
    bool is_over, has_failed;
};

/* The whole names of a folder's entries. A folder's name ends with a slash, so it sorts like its objects. */
struct entries {
    struct base_builder texts;
    char **sorted;
    size_t count, capacity;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void walk_fail(struct walk *walk, const char *name)
{
    cannot_be(walk->objects, name, "listed");
    walk->is_over = walk->has_failed = true;
}

/* Follows links to files, but none to folders, since these could form a loop. */
static bool is_folder_entry(DIR *listing, const struct dirent *entry)
{
    struct stat facts;
    if (entry->d_type != DT_UNKNOWN)
        return entry->d_type == DT_DIR;
    return fstatat(dirfd(listing), entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) == 0 &&
           S_ISDIR(facts.st_mode);
}

static void read_entries(struct walk *walk, const char *folder, struct entries *entries)
{
    char path[PATH_MAX];
    const struct admin_objects_query *query = walk->query;
    DIR *listing = opendir(path_of(walk->objects, folder).text);
    if (listing == NULL) {
        if (!is_missing(walk->objects))
            walk_fail(walk, folder);
        return;
    }
    for (const struct dirent *entry; (errno = 0, entry = readdir(listing)) != NULL;) {
        size_t size = (size_t)snprintf(path, sizeof(path), "%s%s", folder, entry->d_name);
        /* Only root may read the lost+found of a mount point. */
        if (!admin_object_name_is_valid(path) || strcmp(path, "lost+found") == 0)
            continue;
        bool is_folder = is_folder_entry(listing, entry);
        if (is_folder)
            path[size++] = '/';
        path[size] = '\0';
        if (base_starts_with(path, query->prefix) &&
            (strcmp(path, query->after) > 0 ||
             (is_folder && !query->folders && base_starts_with(query->after, path)))) {
            base_builder_append(&entries->texts, base_bytes_of(path, size + 1));
            entries->count++;
        }
    }
    if (errno != 0)
        walk_fail(walk, folder);
    closedir(listing);
}

static void walk_folder(struct walk *walk, const char *folder);

static bool take_none(void *, const char *, uint64_t)
{
    return false;
}

/* A killed writer may leave empty folders. Lists do not show them. */
static void show_folder(struct walk *walk, const char *name)
{
    const struct admin_objects_query all = {.prefix = name, .after = ""};
    struct walk inner = {.objects = walk->objects, .query = &all, .take = take_none};
    walk_folder(&inner, name);
    walk->has_failed = inner.has_failed;
    walk->is_over = inner.has_failed || (inner.is_over && !walk->take(walk->context, name, 0));
}

static void show_file(struct walk *walk, const char *name)
{
    struct stat facts;
    if (stat(path_of(walk->objects, name).text, &facts) != 0) {
        if (!is_missing(walk->objects))
            walk_fail(walk, name);
    } else if (S_ISREG(facts.st_mode)) {
        walk->is_over = !walk->take(walk->context, name, (uint64_t)facts.st_size);
    }
}

/* The limit on the size of a name bounds the recursion. */
static void walk_folder(struct walk *walk, const char *folder)
{
    const struct base_allocator *heap = base_allocator_system();
    struct entries entries = {.texts = base_builder_empty(heap)};
    read_entries(walk, folder, &entries);
    entries.sorted =
        base_array_reserve(heap, NULL, &entries.capacity, entries.count + 1, sizeof(char *));
    for (size_t i = 0, at = 0; i < entries.count; i++) {
        entries.sorted[i] = (char *)entries.texts.data + at;
        at += strlen(entries.sorted[i]) + 1;
    }
    qsort((void *)entries.sorted, entries.count, sizeof(char *), compare_names);
    for (size_t i = 0; i < entries.count && !walk->is_over; i++) {
        const char *name = entries.sorted[i];
        bool is_folder = name[strlen(name) - 1] == '/';
        if (is_folder && walk->query->folders)
            show_folder(walk, name);
        else if (is_folder)
            walk_folder(walk, name);
        else if (!walk->query->folders)
            show_file(walk, name);
    }
    base_array_free(heap, (void *)entries.sorted, &entries.capacity, sizeof(char *));
    base_builder_fini(&entries.texts);
}

static enum admin_objects_status list(struct admin_objects *objects,
                                      const struct admin_objects_query *query,
                                      admin_object_taker take, void *context)
{
    struct walk walk = {.objects = objects, .query = query, .take = take, .context = context};
    const char *slash = strrchr(query->prefix, '/');
    int folder_size = slash == NULL ? 0 : (int)(slash + 1 - query->prefix);
    walk_folder(&walk, admin_text("%.*s", folder_size, query->prefix).text);
    return walk.has_failed ? ADMIN_OBJECTS_FAILED : ADMIN_OBJECTS_OK;
}

/* ---- Handles ---- */

static struct admin_objects *handle_of(const char *path, size_t size);

static struct admin_objects *twin(struct admin_objects *objects)
{
    return handle_of(objects->location, strlen(objects->location));
}

static void close_handle(struct admin_objects *objects)
{
    base_free(base_allocator_system(), objects, sizeof(struct directory));
}

static struct admin_objects *handle_of(const char *path, size_t size)
{
    static const struct admin_objects_calls calls = {.put = put,
                                                     .get = get,
                                                     .list = list,
                                                     .remove = remove_object,
                                                     .twin = twin,
                                                     .close = close_handle,
                                                     .get_front = get_front};
    struct directory *directory = base_alloc_zero(base_allocator_system(), sizeof(*directory));
    directory->head.calls = &calls;
    memcpy(directory->head.location, path, size);
    return &directory->head;
}

struct admin_objects *admin_objects_directory(const char *path, bool may_create,
                                              struct admin_error *failure)
{
    size_t size = strlen(path);
    int fd = -1;
    errno = ENAMETOOLONG;
    if (size < ADMIN_OBJECTS_LOCATION_SIZE &&
        (!may_create || mkdir(path, 0700) == 0 || errno == EEXIST))
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        ADMIN_FAIL_INTO(failure, "%.512s cannot be %s: %s", path, may_create ? "written" : "read",
                        strerror(errno));
        return NULL;
    }
    close(fd);
    /* Above a mount point the sync may fail, and is not needed. */
    if (may_create)
        (void)!base_directory_sync(admin_path(path, "..").text);
    while (size > 1 && path[size - 1] == '/')
        size--;
    return handle_of(path, size);
}
