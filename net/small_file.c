#include "net/small_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static enum torc_status fail(const char *verb, const char *path, char error[NET_KEY_ERROR_SIZE])
{
    int number = errno;
    snprintf(error, NET_KEY_ERROR_SIZE, "cannot %s %.200s: %s", verb, path, strerror(number));
    return number == ENOENT ? TORC_NOT_FOUND : number == EEXIST ? TORC_EXISTS : TORC_IO;
}

static enum torc_status read_open(int fd, const char *path, char error[NET_KEY_ERROR_SIZE],
                                  struct net_small_file *file)
{
    struct stat facts;
    if (fstat(fd, &facts) != 0)
        return fail("read", path, error);
    if (!S_ISREG(facts.st_mode) || facts.st_size > (off_t)sizeof(file->bytes)) {
        snprintf(error, NET_KEY_ERROR_SIZE, "%.200s is not a regular file of at most 16KiB", path);
        return TORC_INVALID;
    }
    ssize_t size = read(fd, file->bytes, sizeof(file->bytes));
    if (size < 0)
        return fail("read", path, error);
    file->size = (size_t)size;
    file->mode = facts.st_mode & ACCESSPERMS;
    return TORC_OK;
}

enum torc_status net_small_file_read(const char *path, char error[NET_KEY_ERROR_SIZE],
                                     struct net_small_file *ret_file)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* A named pipe would block for ever. */
    if (fd < 0)
        return fail("read", path, error);
    enum torc_status status = read_open(fd, path, error, ret_file);
    close(fd);
    return status;
}

/* Changes `path`. */
static bool sync_directory_of(char *path)
{
    int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return false;
    bool synced = fsync(fd) == 0;
    close(fd);
    return synced;
}

enum torc_status net_small_file_make(const char *path, struct base_bytes content, mode_t mode,
                                     char error[NET_KEY_ERROR_SIZE])
{
    char temporary[PATH_MAX + sizeof(".XXXXXX")];
    snprintf(temporary, sizeof(temporary), "%s.XXXXXX", path);
    int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0) {
        (void)fail("make", path, error);
        return TORC_IO;
    }
    errno = ENOSPC; /* A short write sets none. */
    /* Unlike rename, link fails if the name is taken. */
    bool made = write(fd, content.data, content.size) == (ssize_t)content.size &&
                fchmod(fd, mode) == 0 && fsync(fd) == 0 && link(temporary, path) == 0;
    enum torc_status status = made ? TORC_OK : fail("make", path, error);
    close(fd);
    unlink(temporary);
    return status == TORC_OK && !sync_directory_of(temporary) ? fail("sync", path, error) : status;
}
