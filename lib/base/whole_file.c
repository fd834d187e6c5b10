#include "lib/base/whole_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns true if the work on the descriptor and its close have both succeeded. errno keeps the first error. */
static bool close_after(int fd, bool has_worked)
{
    int error = errno;
    bool is_closed = close(fd) == 0;
    if (!has_worked)
        errno = error;
    return has_worked && is_closed;
}

bool base_read_all(int fd, void *buffer, size_t capacity, size_t *ret_size)
{
    size_t size = 0;
    for (ssize_t got = 1; got != 0 && size < capacity;) {
        got = read(fd, (uint8_t *)buffer + size, capacity - size);
        if (got < 0 && errno != EINTR)
            return false;
        size += got > 0 ? (size_t)got : 0;
    }
    *ret_size = size;
    return true;
}

bool base_whole_file_read(const char *path, void *buffer, size_t capacity, size_t *ret_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && close_after(fd, base_read_all(fd, buffer, capacity, ret_size));
}

bool base_directory_sync(const char *directory)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd >= 0 && close_after(fd, fsync(fd) == 0);
}

/* Always makes a new file: an old draft may have more permissions, or be a link to another file. */
static int draft_create(const struct base_whole_file *file, char draft[PATH_MAX])
{
    uint64_t number = 0;
    const char *ending = file->draft_ending;
    if (ending == NULL && getrandom(&number, sizeof(number), 0) < 0)
        return -1;
    int size = ending != NULL ? snprintf(draft, PATH_MAX, "%s%s", file->path, ending)
                              : snprintf(draft, PATH_MAX, "%s.%016" PRIx64, file->path, number);
    if (size >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return -1;
    }
    if (ending != NULL && unlink(draft) != 0 && errno != ENOENT)
        return -1;
    return open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, file->mode);
}

bool base_write_all(int fd, struct base_bytes bytes)
{
    for (size_t written = 0; written < bytes.size;) {
        errno = ENOSPC; /* A write of no bytes sets none. */
        ssize_t size = write(fd, bytes.data + written, bytes.size - written);
        if (size > 0)
            written += (size_t)size;
        else if (errno != EINTR)
            return false;
    }
    return true;
}

static bool draft_fill(int fd, const struct base_whole_file *file, const struct base_bytes *parts,
                       size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!base_write_all(fd, parts[i]))
            return false;
    }
    return (!file->has_owner || fchown(fd, file->user, file->group) == 0) &&
           (!file->ignores_umask || fchmod(fd, file->mode) == 0) &&
           (file->is_volatile || fsync(fd) == 0);
}

enum base_whole_file_result base_whole_file_publish(const struct base_whole_file *file,
                                                    const char *draft)
{
    char copy[PATH_MAX];
    /* Unlike rename, link fails if the name is taken. */
    if ((file->must_be_new ? link : rename)(draft, file->path) != 0)
        return BASE_WHOLE_FILE_FAILED;
    if (file->must_be_new)
        (void)unlink(draft);
    (void)snprintf(copy, sizeof(copy), "%s", file->path); /* The system has accepted its length. */
    return file->is_volatile || base_directory_sync(dirname(copy)) ? BASE_WHOLE_FILE_WRITTEN
                                                                   : BASE_WHOLE_FILE_UNSYNCED;
}

enum base_whole_file_result base_whole_file_write(const struct base_whole_file *file,
                                                  const struct base_bytes *parts, size_t count)
{
    char draft[PATH_MAX];
    int fd = draft_create(file, draft);
    if (fd < 0)
        return BASE_WHOLE_FILE_FAILED;
    enum base_whole_file_result result = close_after(fd, draft_fill(fd, file, parts, count))
                                             ? base_whole_file_publish(file, draft)
                                             : BASE_WHOLE_FILE_FAILED;
    if (result == BASE_WHOLE_FILE_FAILED) {
        int error = errno;
        (void)unlink(draft);
        errno = error;
    }
    return result;
}
