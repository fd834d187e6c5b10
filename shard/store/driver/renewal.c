#include "shard/store/driver/renewal.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/whole_file.h"
#include "shard/store/driver/note.h"
#include "shard/store/log/log.h"

/* Contents of the file, little-endian: u32 stage, u32 zero, u64 token, u64 birth, u64 creation
 * time, the map. */
enum { HEAD_SIZE = 32 };

static const struct store_note note = {STORE_RENEWAL_FILE,
                                       UINT64_C(0x314C4157454E4552) /* "RENEWAL1" */};

/* --- The file --- */

bool store_renewal_write(const char *path, const struct store_renewal *renewal)
{
    size_t size = HEAD_SIZE + renewal->map.size;
    uint8_t *bytes = calloc(1, size);
    TORC_ASSERT(bytes != NULL);
    base_put_le32(bytes, (uint32_t)renewal->stage);
    base_put_le64(bytes + 8, renewal->token);
    base_put_le64(bytes + 16, renewal->birth);
    base_put_le64(bytes + 24, renewal->made_ms);
    if (renewal->map.size > 0)
        memcpy(bytes + HEAD_SIZE, renewal->map.data, renewal->map.size);
    bool good = store_note_write(path, &note, base_bytes_of(bytes, size));
    int error = errno;
    free(bytes);
    errno = error;
    return good;
}

static bool note_decode(const uint8_t *bytes, size_t size, struct store_renewal *renewal)
{
    uint32_t stage = size < HEAD_SIZE ? 0 : base_get_le32(bytes);
    if (stage != STORE_RENEWAL_RETIRED && stage != STORE_RENEWAL_RESETTING)
        return false;
    size_t map_size = size - HEAD_SIZE;
    uint8_t *map = malloc(map_size + 1);
    TORC_ASSERT(map != NULL);
    memcpy(map, bytes + HEAD_SIZE, map_size);
    *renewal = (struct store_renewal){.stage = (enum store_renewal_stage)stage,
                                      .token = base_get_le64(bytes + 8),
                                      .birth = base_get_le64(bytes + 16),
                                      .made_ms = base_get_le64(bytes + 24),
                                      .map = base_bytes_of(map, map_size)};
    return true;
}

enum torc_status store_renewal_read(const char *path, struct store_renewal *ret_renewal)
{
    struct base_bytes contents;
    enum torc_status status = store_note_read(path, &note, &contents);
    if (status != TORC_OK)
        return status;
    status = note_decode(contents.data, contents.size, ret_renewal) ? TORC_OK : TORC_DAMAGED;
    store_note_free(contents);
    return status;
}

void store_renewal_free(struct store_renewal *renewal)
{
    free((void *)(uintptr_t)renewal->map.data);
    renewal->map = (struct base_bytes){0};
}

bool store_renewal_remove(const char *path)
{
    return store_note_remove(path, STORE_RENEWAL_FILE);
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
    return good && base_directory_sync(path) ? TORC_OK : TORC_IO;
}

static enum torc_status
both_empty(struct store_directory *directory,
           enum torc_status (*make_state)(void *context, const char *state_path), void *context)
{
    const struct store_device *device = store_directory_device(directory);
    const char *state_path = store_directory_state_path(directory);
    enum torc_status status = log_empty(device);
    if (status == TORC_OK)
        status = state_empty(state_path);
    return status == TORC_OK ? make_state(context, state_path) : status;
}

enum torc_status store_renewal_reset(struct store_directory *directory,
                                     enum torc_status (*make_state)(void *context,
                                                                    const char *state_path),
                                     void *context)
{
    enum torc_status status = both_empty(directory, make_state, context);
    if (status != TORC_OK)
        return status;
    struct store_superblock *superblock = store_directory_superblock(directory);
    superblock->incarnation++; /* So that no peer mistakes the node for the one with the old map. */
    superblock->oldest = 0;
    superblock->position = (struct store_position){0};
    return store_superblock_update(store_directory_device(directory), superblock);
}

enum torc_status store_renewal_empty(struct store_directory *directory,
                                     enum torc_status (*make_state)(void *context,
                                                                    const char *state_path),
                                     void *context)
{
    enum torc_status status = both_empty(directory, make_state, context);
    if (status != TORC_OK)
        return status;
    return store_log_begin_anew(store_directory_device(directory), base_allocator_system(),
                                store_directory_superblock(directory));
}
