#include "shard/store/driver/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/advice.h"
#include "lib/base/hex.h"
#include "shard/store/driver/file_device.h"

enum { DIRECTORY_MODE = 0700, FILE_MODE = 0600, ID_TEXT_SIZE = 2 * STORE_ID_SIZE + 1 };

/* A node must find these under the path of its directory for as long as it runs. */
static const char *const watched[] = {".", "superblock.0", "superblock.1", "log", "state"};
enum { WATCHED_COUNT = sizeof watched / sizeof *watched };

struct store_directory {
    const struct base_allocator *allocator;
    int fd;
    int lock_fd;
    struct store_file_device *files;
    struct store_device device;
    struct store_superblock superblock;
    bool repaired;
    char *state_path;
    size_t state_path_size;
    struct stat opened[WATCHED_COUNT];
};

/* The directory, and the buffer for the operator's line. */
struct explainer {
    const char *path;
    char *text;
    size_t text_size;
};

/* Writes the line and returns `status`. */
static enum torc_status __attribute__((format(printf, 3, 4)))
explain(const struct explainer *explainer, enum torc_status status, const char *format, ...)
{
    int used =
        snprintf(explainer->text, explainer->text_size, "data directory \"%s\" ", explainer->path);
    if (used >= 0 && (size_t)used < explainer->text_size) {
        va_list arguments;
        va_start(arguments, format);
        vsnprintf(explainer->text + used, explainer->text_size - (size_t)used, format, arguments);
        va_end(arguments);
    }
    return status;
}

/* True for the names that the root of a new volume has. */
static bool is_of_file_system(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 || strcmp(name, "lost+found") == 0;
}

/* Copies the first name in the directory, or "" if it is empty. Returns false, with errno set, if
 * it cannot be read. */
static bool first_entry(int directory_fd, char *name, size_t name_size)
{
    int fd = openat(directory_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    if (list == NULL)
        return false;
    name[0] = '\0';
    const struct dirent *entry;
    while ((entry = readdir(list)) != NULL && name[0] == '\0')
        if (!is_of_file_system(entry->d_name))
            snprintf(name, name_size, "%s", entry->d_name);
    closedir(list);
    return true;
}

static bool file_exists(int directory_fd, const char *name)
{
    struct stat stat;
    return fstatat(directory_fd, name, &stat, AT_SYMLINK_NOFOLLOW) == 0;
}

/* --- Format --- */

static bool is_of_format(const char *name)
{
    return strcmp(name, "lock") == 0 || strcmp(name, "log") == 0 || strcmp(name, "state") == 0 ||
           strcmp(name, "superblock.0") == 0;
}

/* Returns the entries of a directory below `fd`. NULL: errno has the reason. */
static DIR *list_open(int fd, const char *name)
{
    int list_fd = openat(fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return list_fd < 0 ? NULL : fdopendir(list_fd);
}

/* Whether the directory has the remains of a format that did not end, and nothing else. A format makes an
 * empty lock first, and superblock.1 last. Each start writes into the lock and makes a file in log/, so no
 * node has ever used such a directory. */
static bool is_unfinished(int fd)
{
    struct stat lock;
    if (fstatat(fd, "lock", &lock, AT_SYMLINK_NOFOLLOW) != 0 || lock.st_size != 0)
        return false;
    const struct dirent *entry;
    DIR *top = list_open(fd, "."), *log = list_open(fd, "log");
    bool is_so = top != NULL && (log != NULL || !file_exists(fd, "log"));
    while (is_so && (entry = readdir(top)) != NULL)
        is_so = is_of_file_system(entry->d_name) || is_of_format(entry->d_name);
    while (is_so && log != NULL && (entry = readdir(log)) != NULL)
        is_so = is_of_file_system(entry->d_name);
    if (top != NULL)
        closedir(top);
    if (log != NULL)
        closedir(log);
    return is_so;
}

/* The lock goes last, so that a crash leaves the directory unfinished. What cannot be deleted stays, and
 * the format then finds the directory not empty. */
static void clear_unfinished(int fd)
{
    const struct dirent *entry;
    DIR *state = list_open(fd, "state");
    while (state != NULL && (entry = readdir(state)) != NULL)
        (void)unlinkat(dirfd(state), entry->d_name, 0);
    if (state != NULL)
        closedir(state);
    (void)unlinkat(fd, "superblock.0", 0);
    (void)unlinkat(fd, "state", AT_REMOVEDIR);
    (void)unlinkat(fd, "log", AT_REMOVEDIR);
    if (fsync(fd) == 0)
        (void)unlinkat(fd, "lock", 0);
}

static enum torc_status draw_storage_id(const struct explainer *explainer,
                                        struct store_superblock *superblock)
{
    if (getrandom(superblock->storage_id, STORE_ID_SIZE, 0) != STORE_ID_SIZE)
        return explain(explainer, TORC_IO, "cannot be formatted: no random numbers: %s",
                       strerror(errno));
    return TORC_OK;
}

/* Creates everything but the superblock, durably. */
static enum torc_status make_parts(const struct explainer *explainer, int fd,
                                   const struct store_directory_format_options *options)
{
    int lock_fd = openat(fd, "lock", O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
    bool made = lock_fd >= 0 && mkdirat(fd, "log", DIRECTORY_MODE) == 0 &&
                mkdirat(fd, "state", DIRECTORY_MODE) == 0;
    int error = errno;
    if (lock_fd >= 0)
        close(lock_fd);
    if (!made)
        return explain(explainer, TORC_IO, "cannot be formatted: %s", strerror(error));
    if (options->make_state != NULL) {
        char state_path[4096];
        snprintf(state_path, sizeof state_path, "%s/state", explainer->path);
        enum torc_status status = options->make_state(options->context, state_path);
        if (status != TORC_OK)
            return explain(explainer, status, "cannot be formatted: state/ could not be made: %s",
                           torc_status_text(status));
    }
    /* Sync the parent directory too, since it has a new name. */
    int parent_fd = openat(fd, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool synced = parent_fd >= 0 && fsync(fd) == 0 && fsync(parent_fd) == 0;
    error = errno;
    if (parent_fd >= 0)
        close(parent_fd);
    if (!synced)
        return explain(explainer, TORC_IO, "cannot be formatted: %s", strerror(error));
    return TORC_OK;
}

static enum torc_status make_superblock(const struct explainer *explainer, int fd,
                                        struct store_superblock *superblock)
{
    struct store_file_device *files;
    enum torc_status status = store_file_device_open(fd, base_allocator_system(), &files);
    if (status != TORC_OK)
        return explain(explainer, status, "cannot be formatted: %s", strerror(errno));
    struct store_device device = store_file_device_of(files);
    status = store_superblock_format(&device, superblock);
    store_file_device_close(files);
    if (status != TORC_OK)
        return explain(explainer, status, "cannot be formatted: %s", torc_status_text(status));
    return TORC_OK;
}

static enum torc_status format_at(const struct explainer *explainer, int fd,
                                  const struct store_directory_format_options *options,
                                  struct store_superblock *superblock)
{
    char found[256];
    /* A format that still runs looks like one that was killed. */
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return explain(explainer, TORC_EXISTS, "is being formatted by another process");
    if (is_unfinished(fd))
        clear_unfinished(fd);
    if (!first_entry(fd, found, sizeof found))
        return explain(explainer, TORC_IO, "cannot be read: %s", strerror(errno));
    if (found[0] != '\0')
        return explain(explainer, TORC_EXISTS,
                       "is not empty: found \"%s\"; only an empty directory is formatted", found);
    enum torc_status status = draw_storage_id(explainer, superblock);
    if (status == TORC_OK)
        status = make_parts(explainer, fd, options);
    if (status == TORC_OK)
        status = make_superblock(explainer, fd, superblock);
    return status;
}

enum torc_status store_directory_format(const char *path,
                                        const struct store_directory_format_options *options,
                                        struct store_superblock *ret_superblock, char *text,
                                        size_t text_size)
{
    const struct explainer explainer = {.path = path, .text = text, .text_size = text_size};
    struct store_superblock superblock = {.node = options->node,
                                          .feature_level = options->feature_level,
                                          .block_size = options->block_size,
                                          .segment_size = options->segment_size};
    memcpy(superblock.cluster_id, options->cluster_id, STORE_ID_SIZE);
    if (!store_superblock_geometry_valid(&superblock))
        return explain(
            &explainer, TORC_INVALID,
            "cannot be formatted: segments of %llu bytes do not hold whole blocks of %u; "
            "name a multiple of that",
            (unsigned long long)options->segment_size, options->block_size);
    if (mkdir(path, DIRECTORY_MODE) != 0 && errno != EEXIST)
        return explain(&explainer, TORC_IO, "cannot be made: %s", strerror(errno));
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return explain(&explainer, TORC_IO, "cannot be opened: %s", strerror(errno));
    enum torc_status status = format_at(&explainer, fd, options, &superblock);
    close(fd);
    if (status == TORC_OK)
        *ret_superblock = superblock;
    return status;
}

bool store_directory_is_empty(const char *path)
{
    char found[256];
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool is_empty = (first_entry(fd, found, sizeof found) && found[0] == '\0') || is_unfinished(fd);
    close(fd);
    return is_empty;
}

/* --- Open --- */

static const char *const parts[] = {"log", "state"};

/* Creates nothing, not even the lock, in a directory that is not a data directory. */
static enum torc_status check_parts(const struct explainer *explainer, int fd, bool may_lack_parts)
{
    char found[256];
    if (!first_entry(fd, found, sizeof found))
        return explain(explainer, TORC_IO, "cannot be read: %s", strerror(errno));
    if (found[0] == '\0')
        return explain(explainer, TORC_NOT_FOUND,
                       "is empty: expected superblock.0, superblock.1, log and state; mount the "
                       "disk that has them, or make a new node with `torc-shard format`");
    bool superblock = file_exists(fd, "superblock.0") || file_exists(fd, "superblock.1");
    bool known = file_exists(fd, "log") || file_exists(fd, "state");
    if (!superblock && !known)
        return explain(explainer, TORC_NOT_FOUND,
                       "was never formatted: expected superblock.0 and superblock.1, found \"%s\"; "
                       "name the node's own directory, or make one with `torc-shard format`",
                       found);
    if (!superblock)
        return explain(explainer, TORC_DAMAGED,
                       "is damaged: expected superblock.0 and superblock.1, found neither");
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (!may_lack_parts && !file_exists(fd, parts[i]))
            return explain(explainer, TORC_DAMAGED, "is damaged: expected %s/, found none",
                           parts[i]);
    return TORC_OK;
}

/* The kernel holds the lock until the process ends. The process id in the file is only for the
 * error message. */
static enum torc_status take_lock(const struct explainer *explainer, int fd, int *ret_lock_fd)
{
    char holder[32] = "";
    int lock_fd = openat(fd, "lock", O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
    if (lock_fd < 0)
        return explain(explainer, TORC_IO, "cannot be locked: %s", strerror(errno));
    if (flock(lock_fd, LOCK_EX | LOCK_NB) != 0) {
        int error = errno;
        ssize_t size = pread(lock_fd, holder, sizeof holder - 1, 0);
        close(lock_fd);
        if (error != EWOULDBLOCK)
            return explain(explainer, TORC_IO, "cannot be locked: %s", strerror(error));
        holder[size > 0 ? strcspn(holder, "\n") : 0] = '\0';
        return explain(explainer, TORC_LOCKED,
                       "is in use: expected it free, found it locked by process %s; stop that, or "
                       "give this node a directory of its own",
                       holder[0] != '\0' ? holder : "(unknown)");
    }
    int size = snprintf(holder, sizeof holder, "%ld\n", (long)getpid());
    if (ftruncate(lock_fd, 0) != 0 || pwrite(lock_fd, holder, (size_t)size, 0) != size) {
        close(lock_fd);
        return explain(explainer, TORC_IO, "cannot be locked: %s", strerror(errno));
    }
    *ret_lock_fd = lock_fd;
    return TORC_OK;
}

static enum torc_status check_expectation(const struct explainer *explainer,
                                          const struct store_superblock *superblock,
                                          const struct store_directory_expectation *expectation)
{
    if (expectation->cluster_id != NULL &&
        memcmp(superblock->cluster_id, expectation->cluster_id, STORE_ID_SIZE) != 0) {
        char expected[ID_TEXT_SIZE];
        char found[ID_TEXT_SIZE];
        base_hex_write(expectation->cluster_id, STORE_ID_SIZE, expected);
        base_hex_write(superblock->cluster_id, STORE_ID_SIZE, found);
        return explain(explainer, TORC_FOREIGN,
                       "belongs to another cluster: expected cluster %s, found %s; change the "
                       "setting cluster, or dir",
                       expected, found);
    }
    if (expectation->node != 0 && superblock->node == 0)
        return explain(explainer, TORC_FOREIGN,
                       "was formatted without a number: expected node %u, found none; remove the "
                       "setting node, and `torc-admin init` or `node add` gives the node a number",
                       expectation->node);
    if (expectation->node != 0 && superblock->node != expectation->node)
        return explain(explainer, TORC_FOREIGN,
                       "belongs to another node: expected node %u, found node %u; change the "
                       "setting node, or dir",
                       expectation->node, superblock->node);
    if (superblock->feature_level > expectation->feature_level_max)
        return explain(explainer, TORC_NEWER,
                       "is newer than this program: expected a feature level of at most %u, found "
                       "%u; start the newer torc-shard that wrote it",
                       expectation->feature_level_max, superblock->feature_level);
    return TORC_OK;
}

/* Explains why no superblock could be loaded. */
static enum torc_status explain_superblock(const struct explainer *explainer,
                                           enum torc_status status)
{
    switch (status) {
    case TORC_OK:
        return TORC_OK;
    case TORC_NEWER:
        return explain(explainer, status,
                       "is newer than this program: expected a superblock of version %d, found a "
                       "later one; start the newer torc-shard that wrote it",
                       STORE_SUPERBLOCK_VERSION);
    case TORC_DAMAGED:
        return explain(
            explainer, status,
            "is damaged: expected a whole superblock, found superblock.0 and "
            "superblock.1 both bad, so the node has lost what it promised: " BASE_ADVICE_LOST);
    default:
        return explain(explainer, status, "has no superblock that can be read: %s",
                       torc_status_text(status));
    }
}

static enum torc_status load_superblock(const struct explainer *explainer,
                                        struct store_directory *directory)
{
    return explain_superblock(
        explainer,
        store_superblock_load(&directory->device, &directory->superblock, &directory->repaired));
}

/* Changes nothing in the directory of another node. Loading the superblock makes the new names
 * durable. */
static enum torc_status make_missing_parts(const struct explainer *explainer, int fd,
                                           const struct store_directory_expectation *expectation)
{
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        struct store_superblock superblock;
        if (file_exists(fd, parts[i]))
            continue;
        enum torc_status status = store_directory_inspect(explainer->path, expectation, &superblock,
                                                          explainer->text, explainer->text_size);
        if (status != TORC_OK)
            return status;
        if (mkdirat(fd, parts[i], DIRECTORY_MODE) != 0)
            return explain(explainer, TORC_IO, "has no %s/, and none can be made: %s", parts[i],
                           strerror(errno));
    }
    return TORC_OK;
}

static enum torc_status open_at(const struct explainer *explainer,
                                struct store_directory *directory,
                                const struct store_directory_expectation *expectation)
{
    enum torc_status status = check_parts(explainer, directory->fd, expectation->may_lack_parts);
    if (status == TORC_OK)
        status = take_lock(explainer, directory->fd, &directory->lock_fd);
    if (status == TORC_OK)
        status = make_missing_parts(explainer, directory->fd, expectation);
    if (status != TORC_OK)
        return status;
    status = store_file_device_open(directory->fd, directory->allocator, &directory->files);
    if (status != TORC_OK)
        return explain(explainer, status, "has a log that cannot be read: %s", strerror(errno));
    directory->device = store_file_device_of(directory->files);
    status = load_superblock(explainer, directory);
    if (status != TORC_OK)
        return status;
    for (size_t i = 0; i < WATCHED_COUNT; i++)
        if (fstatat(directory->fd, watched[i], &directory->opened[i], 0) != 0)
            return explain(explainer, TORC_IO, "cannot be read: %s: %s", watched[i],
                           strerror(errno));
    return check_expectation(explainer, &directory->superblock, expectation);
}

/* Opens the directory. Returns a negative number and sets *ret_status if that fails. */
static int open_path(const struct explainer *explainer, enum torc_status *ret_status)
{
    int fd = open(explainer->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 && errno == ENOENT)
        *ret_status = explain(explainer, TORC_NOT_FOUND,
                              "does not exist: make it with `torc-shard format`, or mount the disk "
                              "that it is on");
    else if (fd < 0)
        *ret_status = explain(explainer, TORC_IO, "cannot be opened: %s", strerror(errno));
    return fd;
}

enum torc_status store_directory_open(const char *path,
                                      const struct store_directory_expectation *expectation,
                                      const struct base_allocator *allocator,
                                      struct store_directory **ret_directory, char *text,
                                      size_t text_size)
{
    const struct explainer explainer = {.path = path, .text = text, .text_size = text_size};
    enum torc_status status = TORC_OK;
    int fd = open_path(&explainer, &status);
    if (fd < 0)
        return status;
    struct store_directory *directory = base_alloc_zero(allocator, sizeof *directory);
    directory->allocator = allocator;
    directory->fd = fd;
    directory->lock_fd = -1;
    status = open_at(&explainer, directory, expectation);
    if (status != TORC_OK) {
        store_directory_close(directory);
        return status;
    }
    directory->state_path_size = strlen(path) + sizeof "/state";
    directory->state_path = base_alloc(allocator, directory->state_path_size);
    snprintf(directory->state_path, directory->state_path_size, "%s/state", path);
    *ret_directory = directory;
    return TORC_OK;
}

/* Reads the newer intact copy. A running server may be writing the other one. */
static enum torc_status read_superblock(int fd, struct store_superblock *ret_superblock)
{
    static const char *const names[] = {"superblock.0", "superblock.1"};
    enum torc_status result = TORC_DAMAGED;
    for (size_t i = 0; i < 2; i++) {
        uint8_t bytes[STORE_SUPERBLOCK_SIZE];
        struct store_superblock copy;
        int copy_fd = openat(fd, names[i], O_RDONLY | O_CLOEXEC);
        ssize_t size = copy_fd < 0 ? -1 : pread(copy_fd, bytes, sizeof bytes, 0);
        if (copy_fd >= 0)
            close(copy_fd);
        enum torc_status status =
            size == (ssize_t)sizeof bytes ? store_superblock_decode(bytes, &copy) : TORC_MALFORMED;
        if (status == TORC_OK && (result != TORC_OK || copy.sequence > ret_superblock->sequence)) {
            *ret_superblock = copy;
            result = TORC_OK;
        } else if (status == TORC_NEWER && result != TORC_OK) {
            result = TORC_NEWER;
        }
    }
    return result;
}

enum torc_status store_directory_inspect(const char *path,
                                         const struct store_directory_expectation *expectation,
                                         struct store_superblock *ret_superblock, char *text,
                                         size_t text_size)
{
    const struct explainer explainer = {.path = path, .text = text, .text_size = text_size};
    struct store_superblock superblock = {0};
    enum torc_status status = TORC_OK;
    int fd = open_path(&explainer, &status);
    if (fd < 0)
        return status;
    status = check_parts(&explainer, fd, expectation->may_lack_parts);
    if (status == TORC_OK)
        status = explain_superblock(&explainer, read_superblock(fd, &superblock));
    if (status == TORC_OK)
        status = check_expectation(&explainer, &superblock, expectation);
    close(fd);
    if (status == TORC_OK)
        *ret_superblock = superblock;
    return status;
}

enum torc_status store_directory_check_place(const struct store_directory *directory,
                                             const char *path, char *text, size_t text_size)
{
    const struct explainer explainer = {.path = path, .text = text, .text_size = text_size};
    for (size_t i = 0; i < WATCHED_COUNT; i++) {
        char name[PATH_MAX];
        struct stat now;
        snprintf(name, sizeof name, "%s/%s", path, watched[i]);
        const char *part = i == 0 ? "it" : watched[i];
        if (stat(name, &now) == 0) {
            if (now.st_dev != directory->opened[i].st_dev ||
                now.st_ino != directory->opened[i].st_ino)
                return explain(&explainer, TORC_NOT_FOUND,
                               "has changed while the node ran: %s was replaced or unmounted",
                               part);
        } else if (errno != EACCES && errno != ENOMEM) { /* These two say nothing about the data. */
            return explain(&explainer, TORC_NOT_FOUND,
                           "has changed while the node ran: %s was deleted, renamed or unmounted "
                           "(%s)",
                           part, strerror(errno));
        }
    }
    return TORC_OK;
}

void store_directory_close(struct store_directory *directory)
{
    if (directory == NULL)
        return;
    store_file_device_close(directory->files);
    if (directory->lock_fd >= 0)
        close(directory->lock_fd);
    close(directory->fd);
    base_free(directory->allocator, directory->state_path, directory->state_path_size);
    base_free(directory->allocator, directory, sizeof *directory);
}

const struct store_device *store_directory_device(const struct store_directory *directory)
{
    return &directory->device;
}

struct store_superblock *store_directory_superblock(struct store_directory *directory)
{
    return &directory->superblock;
}

const char *store_directory_state_path(const struct store_directory *directory)
{
    return directory->state_path;
}

bool store_directory_was_repaired(const struct store_directory *directory)
{
    return directory->repaired;
}
