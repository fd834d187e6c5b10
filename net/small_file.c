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

#include "base/text.h"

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

enum torc_status net_small_file_read_text(const char *path, char error[NET_KEY_ERROR_SIZE],
                                          struct net_small_file *ret_file)
{
    uint8_t text[BASE_TEXT_ROOM(sizeof(ret_file->bytes))];
    size_t size = 0;
    enum torc_status status = net_small_file_read(path, error, ret_file);
    if (status != TORC_OK)
        return status;
    const char *flaw = base_text_read(base_bytes_of(ret_file->bytes, ret_file->size),
                                      BASE_TEXT_WORDS, text, &size);
    if (flaw == NULL && size > sizeof(ret_file->bytes))
        flaw = "its text has more than 16KiB";
    if (flaw == NULL) {
        memcpy(ret_file->bytes, text, size);
        ret_file->size = size;
    } else {
        snprintf(error, NET_KEY_ERROR_SIZE, "%.200s: %s", path, flaw);
        explicit_bzero(ret_file, sizeof(*ret_file));
    }
    explicit_bzero(text, sizeof(text)); /* It may be a secret key. */
    return flaw == NULL ? TORC_OK : TORC_INVALID;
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

/* `publish` gives the finished file its name: rename, or link, which fails if the name is taken. */
static enum torc_status write_whole(const char *path, struct base_bytes content, mode_t mode,
                                    const struct net_file_owner *owner,
                                    int (*publish)(const char *from, const char *to),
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
    bool made = write(fd, content.data, content.size) == (ssize_t)content.size &&
                (owner == NULL || fchown(fd, owner->user, owner->group) == 0) &&
                fchmod(fd, mode) == 0 && fsync(fd) == 0 && publish(temporary, path) == 0;
    enum torc_status status = made ? TORC_OK : fail("make", path, error);
    close(fd);
    unlink(temporary);
    return status == TORC_OK && !sync_directory_of(temporary) ? fail("sync", path, error) : status;
}

enum torc_status net_small_file_make(const char *path, struct base_bytes content, mode_t mode,
                                     char error[NET_KEY_ERROR_SIZE])
{
    return write_whole(path, content, mode, NULL /* owner */, link, error);
}

enum torc_status net_small_file_replace(const char *path, struct base_bytes content, mode_t mode,
                                        const struct net_file_owner *owner,
                                        char error[NET_KEY_ERROR_SIZE])
{
    return write_whole(path, content, mode, owner, rename, error);
}
