#include "shard/store/driver/file_device.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/hex.h"
#include "lib/base/log.h"
#include "shard/store/driver/full_disk.h"

enum {
    NAME_SIZE = 17, /* 16 hexadecimal digits and the NUL. */
    FILE_MODE = 0600,
    DIRECT_UNIT = 512, /* No disk accepts smaller direct writes. */
    /* New segments leave 1/LEFT_SHARE of the disk free, but not more than LEFT_MAX bytes. */
    LEFT_SHARE = 32,
    LEFT_MAX = 160 << 20,
};

#define FILLING "filling"

struct segment_file {
    uint64_t segment;
    uint64_t size;
    int fd;        /* Uses the page cache. -1: not open yet. */
    int direct_fd; /* Bypasses the page cache, for writes. -1: not open yet. */
    uint64_t used; /* The device's `uses` at the last access. */
    ino_t inode;   /* Noted when the file is first closed. 0: it never was. */
};

struct store_file_device {
    const struct base_allocator *allocator;
    int directory_fd; /* Borrowed. */
    int log_fd;
    int superblock_fd[STORE_SUPERBLOCK_COPIES]; /* -1: the copy does not exist. */
    struct segment_file *segments;              /* Ascending by number. */
    size_t segment_count;
    size_t segment_capacity;
    uint64_t uses;
    bool direct;    /* Direct writes have worked so far. */
    bool dsync;     /* RWF_DSYNC has worked so far. */
    int filling_fd; /* -1: no segment is being made. */
    uint64_t filling_at;
    uint8_t zeroes[STORE_FILE_PIECE_SIZE];
};

/* Ends the process: the contents of the disk are unknown, so nothing that the process says about
 * them can be trusted. */
[[noreturn]] static void die(const char *operation, const char *name)
{
    int error = errno;
    char text[128];
    if (store_full_disk_is_cause(error))
        store_full_disk_exit(name);
    base_log_quote(text, sizeof text, strerror(error), strlen(strerror(error)));
    base_log(BASE_LOG_ERROR, "disk_failed",
             "operation=%s file=%s errno=%d text=%s "
             "remedy=\"check the disk, then start the node again: it checks what is stored\"",
             operation, name, error, text);
    base_log_flush();
    _exit(STORE_EXIT_IO);
}

/* For a failed call that the caller can repeat. A file system that copies on write, such as btrfs, needs
 * room even to overwrite, rename or delete a file. */
static void wait_or_die(const char *operation, const char *name)
{
    if (!store_full_disk_is_cause(errno))
        die(operation, name);
    store_full_disk_wait(name);
}

static void segment_name(char *name, uint64_t segment)
{
    snprintf(name, NAME_SIZE, "%016" PRIx64, segment);
}

static const char *superblock_name(unsigned copy)
{
    return copy == 0 ? "superblock.0" : "superblock.1";
}

/* --- Complete reads and writes --- */

static void write_all(int fd, uint64_t offset, const void *data, size_t size, const char *name)
{
    const uint8_t *from = data;
    while (size > 0) {
        ssize_t part = pwrite(fd, from, size, (off_t)offset);
        if (part < 0 && errno == EINTR)
            continue;
        if (part <= 0) {
            wait_or_die("write", name);
            continue;
        }
        from += part;
        offset += (uint64_t)part;
        size -= (size_t)part;
    }
}

/* Returns the number of bytes read, which is less than `size` at the end of the file. -1, with
 * errno set, after an error. */
static ssize_t read_some(int fd, uint64_t offset, void *buffer, size_t size)
{
    uint8_t *to = buffer;
    size_t have = 0;
    while (have < size) {
        ssize_t part = pread(fd, to + have, size - have, (off_t)(offset + have));
        if (part < 0 && errno == EINTR)
            continue;
        if (part < 0)
            return -1;
        if (part == 0)
            break;
        have += (size_t)part;
    }
    return (ssize_t)have;
}

/* --- The list of segments --- */

/* Index of the first segment whose number is at least `segment`. */
static size_t segment_place(const struct store_file_device *device, uint64_t segment)
{
    size_t place = 0;
    while (place < device->segment_count && device->segments[place].segment < segment)
        place++;
    return place;
}

static struct segment_file *segment_find(struct store_file_device *device, uint64_t segment)
{
    size_t place = segment_place(device, segment);
    if (place == device->segment_count || device->segments[place].segment != segment)
        return NULL;
    return &device->segments[place];
}

static void segment_add(struct store_file_device *device, const struct segment_file *file)
{
    size_t place = segment_place(device, file->segment);
    device->segments =
        base_array_reserve(device->allocator, device->segments, &device->segment_capacity,
                           device->segment_count + 1, sizeof *device->segments);
    memmove(device->segments + place + 1, device->segments + place,
            (device->segment_count - place) * sizeof *device->segments);
    device->segments[place] = *file;
    device->segment_count++;
}

static struct segment_file segment_take(struct store_file_device *device, uint64_t segment)
{
    struct segment_file *file = segment_find(device, segment);
    TORC_ASSERT(file != NULL);
    struct segment_file taken = *file;
    size_t place = (size_t)(file - device->segments);
    device->segment_count--;
    memmove(device->segments + place, device->segments + place + 1,
            (device->segment_count - place) * sizeof *device->segments);
    return taken;
}

static void segment_close(const struct segment_file *file)
{
    if (file->fd >= 0)
        close(file->fd);
    if (file->direct_fd >= 0)
        close(file->direct_fd);
}

/* Returns the inode of the file that the device has used as this segment, or 0 if that is not known. */
static ino_t segment_inode(const struct segment_file *file)
{
    struct stat open;
    return file->inode == 0 && file->fd >= 0 && fstat(file->fd, &open) == 0 ? open.st_ino
                                                                            : file->inode;
}

/* Closes the least recently used file if no further one may be open. A log that is kept for a rebuild can have
 * more segments than the process has descriptors. Every write is durable when it returns, so no error gets lost. */
static void segments_make_room(struct store_file_device *device)
{
    struct segment_file *oldest = NULL;
    size_t open_count = 0;
    for (size_t i = 0; i < device->segment_count; i++) {
        struct segment_file *file = &device->segments[i];
        open_count += file->fd >= 0;
        if (file->fd >= 0 && (oldest == NULL || file->used < oldest->used))
            oldest = file;
    }
    if (oldest == NULL || open_count < STORE_FILE_OPEN_MAX)
        return;
    oldest->inode = segment_inode(oldest);
    segment_close(oldest);
    oldest->fd = oldest->direct_fd = -1;
}

/* Opens the segment's file if necessary. -1, with errno set, after an error. */
static int segment_fd(struct store_file_device *device, struct segment_file *file)
{
    file->used = ++device->uses;
    if (file->fd < 0) {
        segments_make_room(device);
        char name[NAME_SIZE];
        segment_name(name, file->segment);
        file->fd = openat(device->log_fd, name, O_RDWR | O_CLOEXEC);
    }
    return file->fd;
}

/* --- The interface --- */

static enum torc_status file_next(void *context, uint64_t after, uint64_t *ret_segment,
                                  uint64_t *ret_size)
{
    struct store_file_device *device = context;
    if (after == UINT64_MAX)
        return TORC_NOT_FOUND;
    size_t place = segment_place(device, after + 1);
    if (place == device->segment_count)
        return TORC_NOT_FOUND;
    *ret_segment = device->segments[place].segment;
    *ret_size = device->segments[place].size;
    return TORC_OK;
}

static enum torc_status filling_full(struct store_file_device *device)
{
    close(device->filling_fd);
    device->filling_fd = -1;
    while (unlinkat(device->log_fd, FILLING, 0) != 0)
        wait_or_die("unlink", FILLING);
    return TORC_FULL;
}

/* The last free space belongs to the state. The log can free a segment only after the state has
 * written the segment's entries to disk. If the log filled the disk, neither could continue, not
 * even after a restart. */
static bool has_room(const struct store_file_device *device)
{
    struct statvfs disk;
    if (fstatvfs(device->log_fd, &disk) != 0)
        return true;
    uint64_t left = (uint64_t)disk.f_blocks * disk.f_frsize / LEFT_SHARE;
    return (uint64_t)disk.f_bavail * disk.f_frsize >=
           (left < LEFT_MAX ? left : LEFT_MAX) + STORE_FILE_PIECE_SIZE;
}

/* Writes the next piece of a new segment. A full disk is noticed here, before the log depends on
 * the file. */
static enum torc_status filling_step(struct store_file_device *device, uint64_t size)
{
    if (device->filling_fd < 0) {
        device->filling_fd =
            openat(device->log_fd, FILLING, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, FILE_MODE);
        device->filling_at = 0;
        if (device->filling_fd < 0 && store_full_disk_is_cause(errno))
            return TORC_FULL;
        if (device->filling_fd < 0)
            die("create", FILLING);
    }
    if (!has_room(device))
        return filling_full(device);
    uint64_t left = size - device->filling_at;
    size_t piece = left < sizeof device->zeroes ? (size_t)left : sizeof device->zeroes;
    while (piece > 0) {
        ssize_t part = pwrite(device->filling_fd, device->zeroes, piece, (off_t)device->filling_at);
        if (part < 0 && errno == EINTR)
            continue;
        if (part < 0 && store_full_disk_is_cause(errno))
            return filling_full(device);
        if (part <= 0)
            die("write", FILLING);
        device->filling_at += (uint64_t)part;
        piece -= (size_t)part;
    }
    if (fdatasync(device->filling_fd) != 0) {
        if (store_full_disk_is_cause(errno))
            return filling_full(device);
        die("fdatasync", FILLING);
    }
    return TORC_OK;
}

static enum torc_status file_prepare(void *context, uint64_t segment, uint64_t size, bool *ret_done)
{
    struct store_file_device *device = context;
    TORC_ASSERT(segment_find(device, segment) == NULL);
    enum torc_status status = filling_step(device, size);
    if (status != TORC_OK)
        return status;
    *ret_done = device->filling_at == size;
    if (!*ret_done)
        return TORC_OK;
    char name[NAME_SIZE];
    segment_name(name, segment);
    while (renameat(device->log_fd, FILLING, device->log_fd, name) != 0)
        wait_or_die("rename", name);
    if (fsync(device->log_fd) != 0)
        die("fsync", "log");
    segments_make_room(device);
    segment_add(device, &(struct segment_file){.segment = segment,
                                               .size = size,
                                               .used = ++device->uses,
                                               .fd = device->filling_fd,
                                               .direct_fd = -1});
    device->filling_fd = -1;
    return TORC_OK;
}

static enum torc_status file_read(void *context, uint64_t segment, uint64_t offset, void *buffer,
                                  size_t size)
{
    struct store_file_device *device = context;
    struct segment_file *file = segment_find(device, segment);
    if (file == NULL)
        return TORC_NOT_FOUND;
    int fd = segment_fd(device, file);
    if (fd < 0)
        return TORC_IO;
    return read_some(fd, offset, buffer, size) == (ssize_t)size ? TORC_OK : TORC_IO;
}

/* Opens the file of an existing segment. `name` gets its name, for error messages. */
static int segment_fd_or_die(struct store_file_device *device, uint64_t segment, char *name)
{
    struct segment_file *file = segment_find(device, segment);
    TORC_ASSERT(file != NULL);
    segment_name(name, segment);
    int fd = segment_fd(device, file);
    if (fd < 0)
        die("open", name);
    return fd;
}

/* The descriptor for direct writes. -1 if they are not supported or this write is not aligned. */
static int direct_fd(struct store_file_device *device, struct segment_file *file, const char *name,
                     const struct iovec *bytes, uint64_t offset)
{
    if (!device->direct ||
        ((uintptr_t)bytes->iov_base | bytes->iov_len | offset) % DIRECT_UNIT != 0)
        return -1;
    if (file->direct_fd < 0) {
        file->direct_fd = openat(device->log_fd, name, O_WRONLY | O_DIRECT | O_CLOEXEC);
        if (file->direct_fd < 0 && errno != EINVAL)
            die("open", name);
        device->direct = file->direct_fd >= 0;
    }
    return file->direct_fd;
}

/* Writes like pwrite. The write is durable on return if device->dsync is still true. */
static ssize_t write_some(struct store_file_device *device, int fd, const struct iovec *bytes,
                          uint64_t offset)
{
    if (device->dsync) {
        ssize_t part = pwritev2(fd, bytes, 1, (off_t)offset, RWF_DSYNC);
        if (part >= 0 || (errno != EOPNOTSUPP && errno != ENOSYS))
            return part;
        device->dsync = false;
    }
    return pwrite(fd, bytes->iov_base, bytes->iov_len, (off_t)offset);
}

/* Writes directly to the disk if the file system supports it. Otherwise the first open or write
 * fails with EINVAL (so does a write to a disk with larger blocks), and the write is repeated
 * through the page cache. */
static enum torc_status file_write(void *context, uint64_t segment, uint64_t offset,
                                   const void *data, size_t size)
{
    struct store_file_device *device = context;
    char name[NAME_SIZE];
    int cached_fd = segment_fd_or_die(device, segment, name);
    struct segment_file *file = segment_find(device, segment);
    struct iovec left = {.iov_base = (void *)data, .iov_len = size};
    while (left.iov_len > 0) {
        int fd = direct_fd(device, file, name, &left, offset);
        ssize_t part = write_some(device, fd >= 0 ? fd : cached_fd, &left, offset);
        if (part < 0 && errno == EINTR)
            continue;
        if (part < 0 && errno == EINVAL && fd >= 0) {
            device->direct = false;
            continue;
        }
        if (part <= 0) {
            wait_or_die("write", name);
            continue;
        }
        left.iov_base = (uint8_t *)left.iov_base + part;
        left.iov_len -= (size_t)part;
        offset += (uint64_t)part;
    }
    if (!device->dsync && fdatasync(cached_fd) != 0)
        die("fdatasync", name);
    return TORC_OK;
}

static enum torc_status file_rename(void *context, uint64_t from, uint64_t to)
{
    struct store_file_device *device = context;
    char from_name[NAME_SIZE];
    char to_name[NAME_SIZE];
    segment_name(from_name, from);
    segment_name(to_name, to);
    TORC_ASSERT(segment_find(device, to) == NULL);
    while (renameat(device->log_fd, from_name, device->log_fd, to_name) != 0)
        wait_or_die("rename", from_name);
    struct segment_file file = segment_take(device, from);
    file.segment = to;
    segment_add(device, &file);
    return TORC_OK;
}

static enum torc_status file_remove(void *context, uint64_t segment)
{
    struct store_file_device *device = context;
    char name[NAME_SIZE];
    segment_name(name, segment);
    struct segment_file file = segment_take(device, segment);
    segment_close(&file);
    while (unlinkat(device->log_fd, name, 0) != 0)
        wait_or_die("unlink", name);
    return TORC_OK;
}

/* Makes the names of segments durable, and those of new superblock copies. */
static enum torc_status file_sync_directory(void *context)
{
    struct store_file_device *device = context;
    if (fsync(device->log_fd) != 0)
        die("fsync", "log");
    if (fsync(device->directory_fd) != 0)
        die("fsync", ".");
    return TORC_OK;
}

/* Writes to an open file succeed even when it has no name any more, and no start would find them. */
static enum torc_status file_check_names(void *context)
{
    const struct store_file_device *device = context;
    for (size_t i = 0; i < device->segment_count; i++) {
        const struct segment_file *file = &device->segments[i];
        char name[NAME_SIZE];
        struct stat named;
        ino_t inode = segment_inode(file);
        segment_name(name, file->segment);
        if (fstatat(device->log_fd, name, &named, 0) != 0
                ? errno != ENOENT
                : (uint64_t)named.st_size == file->size && (inode == 0 || inode == named.st_ino))
            continue;
        base_log(BASE_LOG_ERROR, "data_gone",
                 "file=log/%s why=\"this file was deleted, replaced or cut while the node ran\" "
                 "remedy=\"start the node again: it checks what is stored\"",
                 name);
        base_log_flush();
        _exit(STORE_EXIT_IO);
    }
    return TORC_OK;
}

/* Unreadable bytes count as zeroes. That makes the copy invalid, and the other copy repairs it. */
static enum torc_status file_superblock_read(void *context, unsigned copy, void *buffer)
{
    struct store_file_device *device = context;
    TORC_ASSERT(copy < STORE_SUPERBLOCK_COPIES);
    if (device->superblock_fd[copy] < 0)
        return TORC_NOT_FOUND;
    memset(buffer, 0, STORE_SUPERBLOCK_SIZE);
    (void)read_some(device->superblock_fd[copy], 0, buffer, STORE_SUPERBLOCK_SIZE);
    return TORC_OK;
}

static enum torc_status file_superblock_write(void *context, unsigned copy, const void *data)
{
    struct store_file_device *device = context;
    const char *name = superblock_name(copy);
    TORC_ASSERT(copy < STORE_SUPERBLOCK_COPIES);
    if (device->superblock_fd[copy] < 0)
        device->superblock_fd[copy] =
            openat(device->directory_fd, name, O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
    if (device->superblock_fd[copy] < 0)
        die("create", name);
    write_all(device->superblock_fd[copy], 0, data, STORE_SUPERBLOCK_SIZE, name);
    return TORC_OK;
}

static enum torc_status file_superblock_sync(void *context, unsigned copy)
{
    struct store_file_device *device = context;
    TORC_ASSERT(copy < STORE_SUPERBLOCK_COPIES && device->superblock_fd[copy] >= 0);
    if (fdatasync(device->superblock_fd[copy]) != 0)
        die("fdatasync", superblock_name(copy));
    return TORC_OK;
}

struct store_device store_file_device_of(struct store_file_device *device)
{
    return (struct store_device){
        .context = device,
        .next = file_next,
        .prepare = file_prepare,
        .read = file_read,
        .write = file_write,
        .rename = file_rename,
        .remove = file_remove,
        .sync_directory = file_sync_directory,
        .check_names = file_check_names,
        .superblock_read = file_superblock_read,
        .superblock_write = file_superblock_write,
        .superblock_sync = file_superblock_sync,
    };
}

/* --- Opening --- */

/* Number of the segment with this file name. 0: it is not a segment. */
static uint64_t segment_of_name(const char *name)
{
    if (!base_hex_is_lower(base_bytes_text(name), NAME_SIZE - 1))
        return 0;
    return strtoull(name, NULL, 16);
}

/* Returns false, with errno set, after an error. */
static bool list_segments(struct store_file_device *device)
{
    int fd = openat(device->log_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = fd < 0 ? NULL : fdopendir(fd);
    if (list == NULL)
        return false;
    const struct dirent *entry;
    while ((entry = readdir(list)) != NULL) {
        struct stat stat;
        uint64_t segment = segment_of_name(entry->d_name);
        if (segment == 0)
            continue;
        if (fstatat(device->log_fd, entry->d_name, &stat, 0) != 0)
            break;
        segment_add(device, &(struct segment_file){.segment = segment,
                                                   .size = (uint64_t)stat.st_size,
                                                   .fd = -1,
                                                   .direct_fd = -1});
    }
    closedir(list);
    return entry == NULL;
}

enum torc_status store_file_device_open(int directory_fd, const struct base_allocator *allocator,
                                        struct store_file_device **ret_device)
{
    struct store_file_device *device = base_alloc_zero(allocator, sizeof *device);
    device->allocator = allocator;
    device->directory_fd = directory_fd;
    device->direct = true;
    device->dsync = true;
    device->filling_fd = -1;
    for (unsigned copy = 0; copy < STORE_SUPERBLOCK_COPIES; copy++)
        device->superblock_fd[copy] =
            openat(directory_fd, superblock_name(copy), O_RDWR | O_CLOEXEC);
    device->log_fd = openat(directory_fd, "log", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (device->log_fd < 0 || !list_segments(device) ||
        (unlinkat(device->log_fd, FILLING, 0) != 0 && errno != ENOENT)) {
        int error = errno;
        store_file_device_close(device);
        errno = error;
        return TORC_IO;
    }
    *ret_device = device;
    return TORC_OK;
}

void store_file_device_close(struct store_file_device *device)
{
    if (device == NULL)
        return;
    for (size_t i = 0; i < device->segment_count; i++)
        segment_close(&device->segments[i]);
    for (unsigned copy = 0; copy < STORE_SUPERBLOCK_COPIES; copy++)
        if (device->superblock_fd[copy] >= 0)
            close(device->superblock_fd[copy]);
    if (device->filling_fd >= 0)
        close(device->filling_fd);
    if (device->log_fd >= 0)
        close(device->log_fd);
    base_array_free(device->allocator, device->segments, &device->segment_capacity,
                    sizeof *device->segments);
    base_free(device->allocator, device, sizeof *device);
}
