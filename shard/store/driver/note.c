#include "shard/store/driver/note.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/whole_file.h"

/* Layout of the file, little-endian: u64 magic, u64 checksum of the contents, the contents. */
enum { FILE_MODE = 0600, HEAD_SIZE = 16, CHECKSUM_AT = 8, FILE_SIZE_MAX = 64 << 20 };

static bool path_join(char path[PATH_MAX], const char *directory, const char *name)
{
    int size = snprintf(path, PATH_MAX, "%s/%s", directory, name);
    errno = ENAMETOOLONG;
    return size > 0 && size < PATH_MAX;
}

static void head_write(uint8_t head[HEAD_SIZE], const struct store_note *note,
                       struct base_bytes contents)
{
    base_put_le64(head, note->magic);
    base_put_le64(head + CHECKSUM_AT, base_hash(contents));
}

bool store_note_write(const char *directory, const struct store_note *note,
                      struct base_bytes contents)
{
    char path[PATH_MAX];
    uint8_t head[HEAD_SIZE];
    if (!path_join(path, directory, note->name))
        return false;
    head_write(head, note, contents);
    const struct base_whole_file file = {.path = path, .mode = FILE_MODE, .draft_ending = ".new"};
    const struct base_bytes parts[] = {base_bytes_of(head, sizeof(head)), contents};
    return base_whole_file_write(&file, parts, 2) == BASE_WHOLE_FILE_WRITTEN;
}

bool store_note_overwrite(const char *directory, const struct store_note *note,
                          struct base_bytes contents)
{
    char path[PATH_MAX];
    uint8_t head[HEAD_SIZE];
    int fd = path_join(path, directory, note->name) ? open(path, O_WRONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return false;
    head_write(head, note, contents);
    const struct iovec parts[] = {{head, sizeof(head)},
                                  {(void *)(uintptr_t)contents.data, contents.size}};
    ssize_t size = (ssize_t)(sizeof(head) + contents.size);
    bool is_written = writev(fd, parts, 2) == size &&
                      (lseek(fd, 0, SEEK_END) == size || ftruncate(fd, size) == 0);
    close(fd);
    return is_written;
}

static enum torc_status read_open_file(int fd, uint64_t magic, struct base_bytes *ret_contents)
{
    struct stat file;
    uint8_t head[HEAD_SIZE];
    if (fstat(fd, &file) != 0)
        return TORC_IO;
    if (file.st_size < HEAD_SIZE || file.st_size > FILE_SIZE_MAX)
        return TORC_DAMAGED;
    size_t size = (size_t)file.st_size - HEAD_SIZE;
    uint8_t *bytes = malloc(size + 1);
    TORC_ASSERT(bytes != NULL);
    enum torc_status status = TORC_OK;
    if (pread(fd, head, HEAD_SIZE, 0) != HEAD_SIZE ||
        pread(fd, bytes, size, HEAD_SIZE) != (ssize_t)size)
        status = TORC_IO;
    else if (base_get_le64(head) != magic ||
             base_get_le64(head + CHECKSUM_AT) != base_hash(base_bytes_of(bytes, size)))
        status = TORC_DAMAGED;
    if (status == TORC_OK)
        *ret_contents = base_bytes_of(bytes, size);
    else
        free(bytes);
    return status;
}

enum torc_status store_note_read(const char *directory, const struct store_note *note,
                                 struct base_bytes *ret_contents)
{
    char path[PATH_MAX];
    if (!path_join(path, directory, note->name))
        return TORC_IO;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? TORC_NOT_FOUND : TORC_IO;
    enum torc_status status = read_open_file(fd, note->magic, ret_contents);
    close(fd);
    return status;
}

void store_note_free(struct base_bytes contents)
{
    free((void *)(uintptr_t)contents.data);
}

bool store_note_remove(const char *directory, const char *name)
{
    char path[PATH_MAX];
    return path_join(path, directory, name) && (unlink(path) == 0 || errno == ENOENT) &&
           base_directory_sync(directory);
}
