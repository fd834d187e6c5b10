#include "lib/net/small_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/text.h"
#include "lib/base/whole_file.h"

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
    enum torc_status status = net_small_file_read(path, error, ret_file);
    if (status != TORC_OK)
        return status;
    const char *flaw = base_text_read(base_bytes_of(ret_file->bytes, ret_file->size),
                                      BASE_TEXT_WORDS, ret_file->bytes, &ret_file->size);
    if (flaw == NULL)
        return TORC_OK;
    snprintf(error, NET_KEY_ERROR_SIZE, "%.200s: %s", path, flaw);
    explicit_bzero(ret_file, sizeof(*ret_file)); /* It may be a secret key. */
    return TORC_INVALID;
}

static enum torc_status write_whole(const struct base_whole_file *file, struct base_bytes content,
                                    char error[NET_KEY_ERROR_SIZE])
{
    enum base_whole_file_result result = base_whole_file_write(file, &content, 1);
    if (result == BASE_WHOLE_FILE_WRITTEN)
        return TORC_OK;
    enum torc_status status =
        fail(result == BASE_WHOLE_FILE_FAILED ? "make" : "sync", file->path, error);
    return status == TORC_EXISTS ? status : TORC_IO;
}

enum torc_status net_small_file_make(const char *path, struct base_bytes content, mode_t mode,
                                     char error[NET_KEY_ERROR_SIZE])
{
    const struct base_whole_file file = {
        .path = path, .mode = mode, .ignores_umask = true, .must_be_new = true};
    return write_whole(&file, content, error);
}

enum torc_status net_small_file_replace(const char *path, struct base_bytes content, mode_t mode,
                                        const struct net_file_owner *owner,
                                        char error[NET_KEY_ERROR_SIZE])
{
    struct base_whole_file file = {.path = path, .mode = mode, .ignores_umask = true};
    if (owner != NULL) {
        file.has_owner = true;
        file.user = owner->user;
        file.group = owner->group;
    }
    return write_whole(&file, content, error);
}
