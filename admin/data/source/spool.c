#include "admin/data/source/spool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/cli/text.h"
#include "admin/data/source/disk.h"
#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/entropy.h"
#include "lib/base/hash.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"
#include "lib/base/whole_file.h"

#define HEAD_NAME      "spool-head"
#define SNAPSHOT_NAME  "spool-snapshot.rdb"
#define SEGMENT_PREFIX "spool-stream-"
#define MAGIC          "torcspl1"

enum {
    /* The magic, four numbers, the replication id and a checksum. */
    HEAD_ID_AT = 40,
    HEAD_CHECKSUM_AT = HEAD_ID_AT + ADMIN_SOURCE_ID_SIZE - 1,
    HEAD_SIZE = HEAD_CHECKSUM_AT + 8,
    RECORD_HEAD_SIZE = 12,     /* u32 size, u64 checksum. */
    RECORD_SIZE_MAX = 2 << 20, /* Each record costs one sync. */
    SEGMENT_SIZE_MAX = 16 << 20,
    SEGMENTS_MIN =
        16, /* A small limit makes the segments smaller, so that releases free room in time. */
    /* One long sync at the snapshot's end could outlast the source's repl-timeout. */
    SNAPSHOT_SYNC_SIZE = 32 << 20,
    NAME_SIZE = 64,
};

struct segment {
    uint64_t offset; /* Its part of the stream begins here. */
    uint64_t size;   /* Its file has so many bytes. */
};

/* A place in a segment where a record begins. */
struct cursor {
    int fd;
    uint64_t segment, at, offset;
};

struct admin_source_spool {
    char dir[PATH_MAX - NAME_SIZE], snapshot_path[PATH_MAX], head_path[PATH_MAX];
    int dir_fd; /* Holds the lock. */
    uint64_t size_max, segment_size;

    pthread_mutex_t mutex; /* For the facts and the segments. No I/O happens under it. */
    struct admin_source_spool_facts facts;
    struct segment *segments; /* In the order of their offsets. */
    size_t segment_count, segment_capacity;

    /* The writer's. */
    int fd; /* The snapshot, and then the newest segment. -1: the next record begins a segment. */
    uint64_t file_size;
    struct base_builder record;

    /* The reader's. */
    struct cursor cursor;
    uint8_t content[RECORD_SIZE_MAX];
};

static void fd_close(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

static struct admin_text segment_name(uint64_t offset)
{
    return admin_text(SEGMENT_PREFIX "%020" PRIu64, offset);
}

static bool errno_explain(const struct admin_source_spool *spool, const char *verb,
                          struct admin_error *error)
{
    if (errno == ENOSPC || errno == EDQUOT)
        ADMIN_TROUBLE_INTO(error, SPOOL_DISK_FULL, spool->dir, ADMIN_SOURCE_DISK_RESERVE >> 20);
    else
        ADMIN_TROUBLE_INTO(error, SPOOL_FAILS, verb, spool->dir, strerror(errno));
    return false;
}

static enum torc_status damaged(const struct admin_source_spool *spool, const char *name,
                                struct admin_error *error)
{
    return ADMIN_TROUBLE_AS(TORC_DAMAGED, error, SPOOL_DAMAGED, spool->dir, name);
}

struct admin_source_spool_facts admin_source_spool_facts(struct admin_source_spool *spool)
{
    pthread_mutex_lock(&spool->mutex);
    struct admin_source_spool_facts facts = spool->facts;
    facts.first_offset = spool->segment_count > 0 ? spool->segments[0].offset : facts.synced.offset;
    pthread_mutex_unlock(&spool->mutex);
    return facts;
}

const char *admin_source_spool_snapshot_path(const struct admin_source_spool *spool)
{
    return spool->snapshot_path;
}

static void segment_add(struct admin_source_spool *spool, struct segment segment)
{
    pthread_mutex_lock(&spool->mutex);
    spool->segments =
        base_array_reserve(base_allocator_system(), spool->segments, &spool->segment_capacity,
                           spool->segment_count + 1, sizeof(segment));
    spool->segments[spool->segment_count++] = segment;
    spool->facts.size += segment.size;
    pthread_mutex_unlock(&spool->mutex);
}

/* ---- Records ---- */

/* The checksum also covers the spool's id and the offset, so a record counts only in its own place. */
static uint64_t record_checksum(uint64_t id, uint64_t offset, struct base_bytes content)
{
    return base_hash_seeded(content, id + offset);
}

/* Reads a record into `content`, and moves the cursor behind it. Returns its size. 0: no whole record is
 * there, and errno is 0 unless the disk has failed. */
static size_t record_read(struct admin_source_spool *spool, uint64_t id, struct cursor *cursor)
{
    uint8_t head[RECORD_HEAD_SIZE];
    errno = 0;
    if (pread(cursor->fd, head, sizeof(head), (off_t)cursor->at) != (ssize_t)sizeof(head))
        return 0;
    size_t size = base_get_le32(head);
    if (size == 0 || size > RECORD_SIZE_MAX ||
        pread(cursor->fd, spool->content, size, (off_t)(cursor->at + sizeof(head))) !=
            (ssize_t)size ||
        base_get_le64(head + 4) !=
            record_checksum(id, cursor->offset, base_bytes_of(spool->content, size)))
        return 0;
    cursor->at += sizeof(head) + size;
    cursor->offset += size;
    return size;
}

/* ---- The head ---- */

static bool head_write(struct admin_source_spool *spool,
                       const struct admin_source_spool_facts *facts, struct admin_error *error)
{
    const struct base_whole_file file = {
        .path = spool->head_path, .mode = 0600, .draft_ending = ".new"};
    uint8_t head[HEAD_SIZE] = MAGIC;
    base_put_le64(head + 8, facts->id);
    base_put_le64(head + 16, facts->snapshot_offset);
    base_put_le64(head + 24, facts->snapshot_database);
    base_put_le64(head + 32, facts->snapshot_size);
    memcpy(head + HEAD_ID_AT, facts->synced.id, ADMIN_SOURCE_ID_SIZE - 1);
    base_put_le64(head + HEAD_CHECKSUM_AT, base_hash(base_bytes_of(head, HEAD_CHECKSUM_AT)));
    const struct base_bytes content = base_bytes_of(head, sizeof(head));
    return base_whole_file_write(&file, &content, 1) == BASE_WHOLE_FILE_WRITTEN ||
           errno_explain(spool, "write", error);
}

/* Leaves the id 0 if there is no head. */
static enum torc_status head_read(struct admin_source_spool *spool, struct admin_error *error)
{
    struct admin_source_spool_facts *facts = &spool->facts;
    uint8_t head[HEAD_SIZE + 1];
    int fd = openat(spool->dir_fd, HEAD_NAME, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT || errno_explain(spool, "read", error) ? TORC_OK : TORC_IO;
    ssize_t size = read(fd, head, sizeof(head));
    close(fd);
    if (size != HEAD_SIZE || memcmp(head, MAGIC, 8) != 0 || base_get_le64(head + 8) == 0 ||
        base_get_le64(head + HEAD_CHECKSUM_AT) !=
            base_hash(base_bytes_of(head, HEAD_CHECKSUM_AT)) ||
        !admin_source_id_read(base_bytes_of(head + HEAD_ID_AT, ADMIN_SOURCE_ID_SIZE - 1),
                              facts->synced.id))
        return damaged(spool, HEAD_NAME, error);
    facts->id = base_get_le64(head + 8);
    facts->snapshot_offset = facts->synced.offset = base_get_le64(head + 16);
    facts->snapshot_database = base_get_le64(head + 24);
    facts->snapshot_size = base_get_le64(head + 32);
    return TORC_OK;
}

/* ---- Opening and closing ---- */

static int segment_compare(const void *a, const void *b)
{
    const struct segment *first = a, *second = b;
    return first->offset < second->offset ? -1 : first->offset > second->offset;
}

static bool segments_list(struct admin_source_spool *spool, struct admin_error *error)
{
    DIR *dir = opendir(spool->dir);
    if (dir == NULL)
        return errno_explain(spool, "read", error);
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        struct base_bytes rest = base_bytes_text(entry->d_name);
        struct stat file;
        uint64_t offset;
        if (base_slice_skip(&rest, SEGMENT_PREFIX) && base_number_read_unsigned(rest, &offset) &&
            strcmp(segment_name(offset).text, entry->d_name) == 0 &&
            fstatat(spool->dir_fd, entry->d_name, &file, 0) == 0)
            segment_add(spool, (struct segment){offset, (uint64_t)file.st_size});
    }
    closedir(dir);
    if (spool->segment_count > 0)
        qsort(spool->segments, spool->segment_count, sizeof(*spool->segments), segment_compare);
    return true;
}

/* The head goes first. The other files mean nothing without it, and the next opening deletes them. */
void admin_source_spool_clear(struct admin_source_spool *spool)
{
    if (unlinkat(spool->dir_fd, HEAD_NAME, 0) == 0)
        (void)fsync(spool->dir_fd);
    (void)unlinkat(spool->dir_fd, HEAD_NAME ".new", 0);
    (void)unlinkat(spool->dir_fd, SNAPSHOT_NAME, 0);
    for (size_t i = 0; i < spool->segment_count; i++)
        (void)unlinkat(spool->dir_fd, segment_name(spool->segments[i].offset).text, 0);
    fd_close(&spool->fd);
    fd_close(&spool->cursor.fd);
    pthread_mutex_lock(&spool->mutex);
    spool->segment_count = 0;
    spool->facts = (struct admin_source_spool_facts){.id = 0};
    pthread_mutex_unlock(&spool->mutex);
}

/* Finds the end of the stream. A killed process may have left records that it had not synced, so they are
 * synced here, before anybody reads them. */
static bool newest_recover(struct admin_source_spool *spool, struct admin_error *error)
{
    struct segment *newest = &spool->segments[spool->segment_count - 1];
    spool->fd =
        openat(spool->dir_fd, segment_name(newest->offset).text, O_RDWR | O_APPEND | O_CLOEXEC);
    if (spool->fd < 0)
        return errno_explain(spool, "open", error);
    struct cursor cursor = {.fd = spool->fd, .offset = newest->offset};
    while (record_read(spool, spool->facts.id, &cursor) > 0)
        continue;
    if (errno != 0 || ftruncate(spool->fd, (off_t)cursor.at) != 0 || fsync(spool->fd) != 0)
        return errno_explain(spool, "recover", error);
    spool->facts.size -= newest->size - cursor.at;
    spool->file_size = newest->size = cursor.at;
    spool->facts.synced.offset = cursor.offset;
    return true;
}

static enum torc_status recover(struct admin_source_spool *spool, struct admin_error *error)
{
    struct admin_source_spool_facts *facts = &spool->facts;
    struct stat snapshot;
    enum torc_status status = head_read(spool, error);
    if (status != TORC_OK)
        return status;
    if (!segments_list(spool, error))
        return TORC_IO;
    if (facts->id == 0) {
        admin_source_spool_clear(spool);
        return TORC_OK;
    }
    facts->has_snapshot = fstatat(spool->dir_fd, SNAPSHOT_NAME, &snapshot, 0) == 0;
    if (facts->has_snapshot && (uint64_t)snapshot.st_size != facts->snapshot_size)
        return damaged(spool, SNAPSHOT_NAME, error);
    facts->size += facts->has_snapshot ? facts->snapshot_size : 0;
    if (spool->segment_count > 0 && !newest_recover(spool, error))
        return TORC_IO;
    return fsync(spool->dir_fd) == 0 || errno_explain(spool, "sync", error) ? TORC_OK : TORC_IO;
}

static enum torc_status lock(struct admin_source_spool *spool, struct admin_error *error)
{
    if (mkdir(spool->dir, 0700) == 0 ? !base_directory_sync(admin_path(spool->dir, "..").text)
                                     : errno != EEXIST) {
        (void)errno_explain(spool, "make", error);
        return TORC_IO;
    }
    spool->dir_fd = open(spool->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (spool->dir_fd >= 0 && flock(spool->dir_fd, LOCK_EX | LOCK_NB) == 0)
        return TORC_OK;
    if (errno != EWOULDBLOCK) {
        (void)errno_explain(spool, spool->dir_fd < 0 ? "open" : "lock", error);
        return TORC_IO;
    }
    return ADMIN_FAIL_AS(
        TORC_LOCKED, error,
        "another process is using the spool %.1000s. Let that import continue, or stop it first",
        spool->dir);
}

enum torc_status admin_source_spool_open(const char *dir, uint64_t size_max,
                                         struct admin_error *error,
                                         struct admin_source_spool **ret_spool)
{
    struct admin_source_spool *spool = base_alloc_zero(base_allocator_system(), sizeof(*spool));
    enum torc_status status = TORC_IO;
    spool->dir_fd = spool->fd = spool->cursor.fd = -1;
    spool->size_max = size_max != 0 ? size_max : UINT64_MAX;
    spool->segment_size = spool->size_max / SEGMENTS_MIN < SEGMENT_SIZE_MAX
                              ? spool->size_max / SEGMENTS_MIN
                              : SEGMENT_SIZE_MAX;
    spool->record = base_builder_empty(base_allocator_system());
    pthread_mutex_init(&spool->mutex, NULL);
    ADMIN_STORE(spool->dir, "%s", dir);
    ADMIN_STORE(spool->snapshot_path, "%s/" SNAPSHOT_NAME, spool->dir);
    ADMIN_STORE(spool->head_path, "%s/" HEAD_NAME, spool->dir);
    errno = ENAMETOOLONG;
    if (strlen(dir) < sizeof(spool->dir) || errno_explain(spool, "open", error))
        status = lock(spool, error);
    if (status == TORC_OK)
        status = recover(spool, error);
    if (status == TORC_OK)
        *ret_spool = spool;
    else
        admin_source_spool_close(spool, false /* removes */);
    return status;
}

void admin_source_spool_close(struct admin_source_spool *spool, bool removes)
{
    if (removes)
        admin_source_spool_clear(spool);
    fd_close(&spool->fd);
    fd_close(&spool->cursor.fd);
    fd_close(&spool->dir_fd);
    pthread_mutex_destroy(&spool->mutex);
    base_builder_fini(&spool->record);
    base_array_free(base_allocator_system(), spool->segments, &spool->segment_capacity,
                    sizeof(*spool->segments));
    base_free(base_allocator_system(), spool, sizeof(*spool));
}

/* ---- Writing ---- */

static bool file_begin(struct admin_source_spool *spool, const char *name,
                       struct admin_error *error)
{
    fd_close(&spool->fd);
    spool->file_size = 0;
    spool->fd =
        openat(spool->dir_fd, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    return (spool->fd >= 0 && fsync(spool->dir_fd) == 0) || errno_explain(spool, "write", error);
}

static bool file_write(struct admin_source_spool *spool, struct base_bytes bytes,
                       struct admin_error *error)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
    if (facts.size + bytes.size > spool->size_max && facts.id == 0)
        return ADMIN_TROUBLE_INTO(error, SPOOL_TOO_SMALL, spool->dir,
                                  admin_bytes(spool->size_max).text);
    if (facts.size + bytes.size > spool->size_max)
        return ADMIN_TROUBLE_INTO(error, SPOOL_FULL, spool->dir, admin_bytes(spool->size_max).text);
    if (!admin_source_disk_write(spool->fd, bytes))
        return errno_explain(spool, "write", error);
    spool->file_size += bytes.size;
    pthread_mutex_lock(&spool->mutex);
    spool->facts.size += bytes.size;
    if (facts.id != 0)
        spool->segments[spool->segment_count - 1].size = spool->file_size;
    pthread_mutex_unlock(&spool->mutex);
    return true;
}

static bool file_sync(struct admin_source_spool *spool, struct admin_error *error)
{
    return fdatasync(spool->fd) == 0 || errno_explain(spool, "sync", error);
}

bool admin_source_spool_begin(struct admin_source_spool *spool, struct admin_error *error)
{
    pthread_mutex_lock(&spool->mutex);
    TORC_ASSERT(spool->facts.id == 0);
    spool->facts.size = 0;
    pthread_mutex_unlock(&spool->mutex);
    return file_begin(spool, SNAPSHOT_NAME, error);
}

bool admin_source_spool_add_snapshot(struct admin_source_spool *spool, struct base_bytes piece,
                                     struct admin_error *error)
{
    uint64_t syncs = spool->file_size / SNAPSHOT_SYNC_SIZE;
    return file_write(spool, piece, error) &&
           (spool->file_size / SNAPSHOT_SYNC_SIZE == syncs || file_sync(spool, error));
}

bool admin_source_spool_commit(struct admin_source_spool *spool,
                               const struct admin_source_position *position, uint64_t database,
                               struct admin_error *error)
{
    struct admin_source_spool_facts facts = {.snapshot_offset = position->offset,
                                             .snapshot_database = database,
                                             .snapshot_size = spool->file_size,
                                             .has_snapshot = true,
                                             .synced = *position,
                                             .size = spool->file_size};
    while (facts.id == 0)
        facts.id = base_entropy_number();
    if (!file_sync(spool, error) || !head_write(spool, &facts, error))
        return false;
    fd_close(&spool->fd);
    pthread_mutex_lock(&spool->mutex);
    spool->facts = facts;
    pthread_mutex_unlock(&spool->mutex);
    return true;
}

/* Writes one record, in a new segment if the newest one is full. All earlier records are synced. */
static bool record_append(struct admin_source_spool *spool, struct base_bytes content,
                          struct admin_error *error)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
    uint64_t offset = facts.synced.offset;
    TORC_ASSERT(facts.id != 0);
    if (spool->fd < 0 || spool->file_size > spool->segment_size) {
        if (!file_begin(spool, segment_name(offset).text, error))
            return false;
        segment_add(spool, (struct segment){offset, 0});
    }
    uint8_t *head = base_builder_resize(&spool->record, RECORD_HEAD_SIZE);
    base_put_le32(head, (uint32_t)content.size);
    base_put_le64(head + 4, record_checksum(facts.id, offset, content));
    base_builder_append(&spool->record, content);
    return file_write(spool, base_builder_bytes(&spool->record), error);
}

bool admin_source_spool_append(struct admin_source_spool *spool, struct base_bytes bytes,
                               struct admin_error *error)
{
    while (bytes.size > 0) {
        size_t size = bytes.size < RECORD_SIZE_MAX ? bytes.size : RECORD_SIZE_MAX;
        if (!record_append(spool, base_bytes_of(bytes.data, size), error) ||
            !file_sync(spool, error))
            return false;
        pthread_mutex_lock(&spool->mutex);
        spool->facts.synced.offset += size;
        pthread_mutex_unlock(&spool->mutex);
        bytes = base_bytes_of(bytes.data + size, bytes.size - size);
    }
    return true;
}

bool admin_source_spool_set_id(struct admin_source_spool *spool,
                               const char id[ADMIN_SOURCE_ID_SIZE], struct admin_error *error)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
    if (strcmp(facts.synced.id, id) == 0)
        return true;
    memcpy(facts.synced.id, id, ADMIN_SOURCE_ID_SIZE);
    if (!head_write(spool, &facts, error))
        return false;
    pthread_mutex_lock(&spool->mutex);
    memcpy(spool->facts.synced.id, id, ADMIN_SOURCE_ID_SIZE);
    pthread_mutex_unlock(&spool->mutex);
    return true;
}

/* ---- Reading ---- */

/* Returns the first offset of the segment that has this one. */
static uint64_t segment_find(struct admin_source_spool *spool, uint64_t offset)
{
    size_t i = 0;
    pthread_mutex_lock(&spool->mutex);
    TORC_ASSERT(spool->segment_count > 0);
    while (i + 1 < spool->segment_count && spool->segments[i + 1].offset <= offset)
        i++;
    uint64_t first = spool->segments[i].offset;
    pthread_mutex_unlock(&spool->mutex);
    return first;
}

enum torc_status admin_source_spool_read(struct admin_source_spool *spool, uint64_t offset,
                                         struct admin_error *error, struct base_bytes *ret_bytes)
{
    struct admin_source_spool_facts facts = admin_source_spool_facts(spool);
    struct cursor *cursor = &spool->cursor;
    size_t size = 0;
    if (facts.id == 0 || offset < facts.first_offset || offset > facts.synced.offset)
        return ADMIN_TROUBLE_AS(TORC_NOT_FOUND, error, SPOOL_LACKS_WRITES, spool->dir,
                                facts.first_offset, facts.synced.offset, offset);
    if (offset == facts.synced.offset) {
        *ret_bytes = base_bytes_text("");
        return TORC_OK;
    }
    uint64_t segment = segment_find(spool, offset);
    const struct admin_text name = segment_name(segment);
    if (cursor->fd < 0 || cursor->segment != segment || cursor->offset > offset) {
        fd_close(&cursor->fd);
        *cursor = (struct cursor){openat(spool->dir_fd, name.text, O_RDONLY | O_CLOEXEC), segment,
                                  0, segment};
    }
    while (cursor->offset <= offset) {
        size = cursor->fd < 0 ? 0 : record_read(spool, facts.id, cursor);
        if (size == 0)
            return damaged(spool, name.text, error);
    }
    size_t wanted = (size_t)(cursor->offset - offset);
    *ret_bytes = base_bytes_of(spool->content + size - wanted, wanted);
    return TORC_OK;
}

void admin_source_spool_release(struct admin_source_spool *spool, uint64_t offset)
{
    pthread_mutex_lock(&spool->mutex);
    while (spool->segment_count > 1 && spool->segments[1].offset <= offset) {
        struct segment oldest = spool->segments[0];
        spool->segment_count--;
        memmove(spool->segments, spool->segments + 1, spool->segment_count * sizeof(oldest));
        spool->facts.size -= oldest.size;
        pthread_mutex_unlock(&spool->mutex);
        (void)unlinkat(spool->dir_fd, segment_name(oldest.offset).text, 0);
        pthread_mutex_lock(&spool->mutex);
    }
    pthread_mutex_unlock(&spool->mutex);
}

void admin_source_spool_drop_snapshot(struct admin_source_spool *spool)
{
    (void)unlinkat(spool->dir_fd, SNAPSHOT_NAME, 0);
    pthread_mutex_lock(&spool->mutex);
    TORC_ASSERT(spool->facts.id != 0);
    spool->facts.size -= spool->facts.has_snapshot ? spool->facts.snapshot_size : 0;
    spool->facts.has_snapshot = false;
    pthread_mutex_unlock(&spool->mutex);
}
