#include "store/driver/renewal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/hash.h"

/*
 * Layout of the file, little-endian: u64 magic, u64 checksum of the rest, u32 stage, u32 zero, u64
 * token, u64 birth, u64 creation time, the map.
 */
enum { FILE_MODE = 0600, HEAD_SIZE = 48, CHECKED_AT = 16, FILE_SIZE_MAX = 64 << 20 };

#define RENEWAL_MAGIC UINT64_C(0x314C4157454E4552) /* "RENEWAL1" */

static bool path_join(char path[PATH_MAX], const char *directory, const char *name)
{
    int size = snprintf(path, PATH_MAX, "%s/%s", directory, name);
    errno = ENAMETOOLONG;
    return size > 0 && size < PATH_MAX;
}

/* Makes new, replaced and removed names in the directory durable. */
static bool directory_sync(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool synced = fd >= 0 && fsync(fd) == 0;
    int error = errno;
    if (fd >= 0)
        close(fd);
    errno = error;
    return synced;
}

/* --- The file --- */

static bool file_write(const char *path, const uint8_t *bytes, size_t size)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, FILE_MODE);
    if (fd < 0)
        return false;
    size_t written = 0;
    ssize_t part = 0;
    while (written < size && (part = write(fd, bytes + written, size - written)) > 0)
        written += (size_t)part;
    bool good = written == size && fsync(fd) == 0;
    int error = errno;
    close(fd);
    errno = error;
    return good;
}

bool store_renewal_write(const char *path, const struct store_renewal *renewal)
{
    char final[PATH_MAX], draft[PATH_MAX];
    if (!path_join(final, path, STORE_RENEWAL_FILE) ||
        !path_join(draft, path, STORE_RENEWAL_FILE ".new"))
        return false;
    size_t size = HEAD_SIZE + renewal->map.size;
    uint8_t *bytes = calloc(1, size);
    TORC_ASSERT(bytes != NULL);
    base_put_le64(bytes, RENEWAL_MAGIC);
    base_put_le32(bytes + 16, (uint32_t)renewal->stage);
    base_put_le64(bytes + 24, renewal->token);
    base_put_le64(bytes + 32, renewal->birth);
    base_put_le64(bytes + 40, renewal->made_ms);
    if (renewal->map.size > 0)
        memcpy(bytes + HEAD_SIZE, renewal->map.data, renewal->map.size);
    base_put_le64(bytes + 8, base_hash(base_bytes_of(bytes + CHECKED_AT, size - CHECKED_AT)));
    bool good = file_write(draft, bytes, size) && rename(draft, final) == 0 && directory_sync(path);
    int error = errno;
    free(bytes);
    errno = error;
    return good;
}

static enum torc_status file_read(int fd, uint8_t **ret_bytes, size_t *ret_size)
{
    struct stat stat;
    if (fstat(fd, &stat) != 0)
        return TORC_IO;
    if (stat.st_size < HEAD_SIZE || stat.st_size > FILE_SIZE_MAX)
        return TORC_DAMAGED;
    size_t size = (size_t)stat.st_size;
    uint8_t *bytes = malloc(size);
    TORC_ASSERT(bytes != NULL);
    if (pread(fd, bytes, size, 0) != (ssize_t)size) {
        free(bytes);
        return TORC_IO;
    }
    *ret_bytes = bytes;
    *ret_size = size;
    return TORC_OK;
}

static bool note_decode(const uint8_t *bytes, size_t size, struct store_renewal *renewal)
{
    uint32_t stage = base_get_le32(bytes + 16);
    if (base_get_le64(bytes) != RENEWAL_MAGIC ||
        base_get_le64(bytes + 8) !=
            base_hash(base_bytes_of(bytes + CHECKED_AT, size - CHECKED_AT)) ||
        (stage != STORE_RENEWAL_RETIRED && stage != STORE_RENEWAL_RESETTING))
        return false;
    size_t map_size = size - HEAD_SIZE;
    uint8_t *map = malloc(map_size + 1);
    TORC_ASSERT(map != NULL);
    memcpy(map, bytes + HEAD_SIZE, map_size);
    *renewal = (struct store_renewal){.stage = (enum store_renewal_stage)stage,
                                      .token = base_get_le64(bytes + 24),
                                      .birth = base_get_le64(bytes + 32),
                                      .made_ms = base_get_le64(bytes + 40),
                                      .map = base_bytes_of(map, map_size)};
    return true;
}

enum torc_status store_renewal_read(const char *path, struct store_renewal *ret_renewal)
{
    char name[PATH_MAX];
    uint8_t *bytes;
    size_t size;
    if (!path_join(name, path, STORE_RENEWAL_FILE))
        return TORC_IO;
    int fd = open(name, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? TORC_NOT_FOUND : TORC_IO;
    enum torc_status status = file_read(fd, &bytes, &size);
    close(fd);
    if (status != TORC_OK)
        return status;
    status = note_decode(bytes, size, ret_renewal) ? TORC_OK : TORC_DAMAGED;
    free(bytes);
    return status;
}

void store_renewal_free(struct store_renewal *renewal)
{
    free((void *)(uintptr_t)renewal->map.data);
    renewal->map = (struct base_bytes){0};
}

bool store_renewal_remove(const char *path)
{
    char name[PATH_MAX];
    return path_join(name, path, STORE_RENEWAL_FILE) && (unlink(name) == 0 || errno == ENOENT) &&
           directory_sync(path);
}

/* --- The reset --- */

static enum torc_status log_empty(const struct store_device *device)
{
    uint64_t segment, size;
    enum torc_status status;
    while ((status = device->next(device->context, 0, &segment, &size)) == TORC_OK) {
        status = device->remove(device->context, segment);
        if (status != TORC_OK)
            return status;
    }
    return status == TORC_NOT_FOUND ? device->sync_directory(device->context) : status;
}

/* RocksDB has no subdirectories. If the state has a volume of its own, lost+found stays. */
static enum torc_status state_empty(const char *path)
{
    const struct dirent *entry;
    DIR *list = opendir(path);
    bool good = list != NULL;
    while (good && (entry = readdir(list)) != NULL)
        good = unlinkat(dirfd(list), entry->d_name, 0) == 0 || errno == EISDIR;
    int error = errno;
    if (list != NULL)
        closedir(list);
    errno = error;
    return good && directory_sync(path) ? TORC_OK : TORC_IO;
}

enum torc_status store_renewal_reset(struct store_directory *directory,
                                     enum torc_status (*make_state)(void *context,
                                                                    const char *state_path),
                                     void *context)
{
    const struct store_device *device = store_directory_device(directory);
    const char *state_path = store_directory_state_path(directory);
    enum torc_status status = log_empty(device);
    if (status == TORC_OK)
        status = state_empty(state_path);
    if (status == TORC_OK)
        status = make_state(context, state_path);
    if (status != TORC_OK)
        return status;
    struct store_superblock *superblock = store_directory_superblock(directory);
    superblock->incarnation++; /* So that no peer mistakes the node for the one with the old map. */
    superblock->oldest = 0;
    superblock->position = (struct store_position){0};
    return store_superblock_update(device, superblock);
}
