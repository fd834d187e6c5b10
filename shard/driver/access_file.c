#include "shard/driver/access_file.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "shard/store/driver/note.h"

enum { RETRY_MS = 1000, REMINDER_MS = 60000 };

static const struct store_note note = {"access", UINT64_C(0x3130535345434341) /* "ACCESS01" */};

struct shard_access_file {
    uv_loop_t *loop;
    const struct shard_driver_config *config;
    struct shard_node *node;
    uint64_t stored_version;
    uint64_t retry_at_ms, log_at_ms; /* Only after a failed write. */
    bool is_writing;
    /* While is_writing, these belong to the thread. */
    uv_work_t work;
    struct base_builder bytes;
    uint64_t version;
    int error; /* errno. 0: the file is synced. */
};

void shard_access_file_read(const struct shard_driver_config *config, struct access_record *record)
{
    struct base_bytes contents;
    enum torc_status status = store_note_read(config->dir, &note, &contents);
    if (status == TORC_OK) {
        status = access_record_decode(contents, record);
        store_note_free(contents);
    }
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        base_log(BASE_LOG_WARN, "access_file_damaged",
                 "node=%" PRIu64
                 " dir=\"%s\" why=\"the file access does not read back, so the node "
                 "admits no access key until it has the record from its peers\" remedy=\"none if "
                 "access_stored follows; else check the disk\"",
                 config->node, config->dir);
}

struct shard_access_file *shard_access_file_open(uv_loop_t *loop,
                                                 const struct shard_driver_config *config,
                                                 struct shard_node *node)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct access_record record;
    access_record_init(&record, allocator);
    shard_access_file_read(config, &record);
    shard_node_take_access(node, &record);
    shard_node_access_stored(node, record.version);
    struct shard_access_file *file = base_alloc(allocator, sizeof(*file));
    *file = (struct shard_access_file){.loop = loop,
                                       .config = config,
                                       .node = node,
                                       .stored_version = record.version,
                                       .work.data = file,
                                       .bytes = base_builder_empty(allocator)};
    access_record_fini(&record);
    return file;
}

void shard_access_file_free(struct shard_access_file *file)
{
    if (file == NULL)
        return;
    TORC_ASSERT(!file->is_writing);
    base_free(base_allocator_system(), file, sizeof(*file));
}

static void write_file(uv_work_t *work)
{
    struct shard_access_file *file = work->data;
    errno = EIO;
    bool is_synced = store_note_write(file->config->dir, &note, base_builder_bytes(&file->bytes));
    file->error = is_synced ? 0 : errno == 0 ? EIO : errno;
}

static void log_failure(struct shard_access_file *file, uint64_t now_ms)
{
    if (now_ms < file->log_at_ms)
        return;
    file->log_at_ms = now_ms + REMINDER_MS;
    base_log(
        BASE_LOG_ERROR, "access_not_stored",
        "node=%" PRIu64 " dir=\"%s\" version=%" PRIu64 " stored_version=%" PRIu64
        " why=\"cannot write the file access: %s; after a restart the node would admit revoked "
        "keys until it hears from its peers\" remedy=\"free space, or see that this directory "
        "can be written to; the node tries again each second\"",
        file->config->node, file->config->dir, file->version, file->stored_version,
        strerror(file->error));
}

static void on_written(uv_work_t *work, int status)
{
    struct shard_access_file *file = work->data;
    TORC_ASSERT(status == 0); /* Nothing cancels the work. */
    file->is_writing = false;
    base_builder_fini(&file->bytes);
    if (file->error != 0) {
        file->retry_at_ms = uv_now(file->loop) + RETRY_MS;
        log_failure(file, uv_now(file->loop));
        return;
    }
    file->stored_version = file->version;
    file->log_at_ms = 0;
    shard_node_access_stored(file->node, file->version);
    base_log(BASE_LOG_INFO, "access_stored", "node=%" PRIu64 " version=%" PRIu64,
             file->config->node, file->version);
    shard_access_file_follow(file);
}

void shard_access_file_follow(struct shard_access_file *file)
{
    const struct access_record *record = shard_node_access(file->node);
    if (record->version == file->stored_version || file->is_writing ||
        uv_now(file->loop) < file->retry_at_ms)
        return;
    file->is_writing = true;
    file->version = record->version;
    access_record_encode(record, &file->bytes);
    int error = uv_queue_work(file->loop, &file->work, write_file, on_written);
    TORC_ASSERT(error == 0);
}
