#include "shard/driver/lineage_files.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/entropy.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "shard/store/driver/note.h"

static const struct store_note lineage_note = {"lineage", UINT64_C(0x31454E494C) /* "LINE1" */};
static const struct store_note seen_note = {SHARD_SEEN_FILE, UINT64_C(0x314E454553) /* "SEEN1" */};

/* False: the file is missing or does not read back, and *ret_contents is empty. */
static bool read_file(const char *dir, const struct store_note *note,
                      struct base_builder *ret_contents)
{
    struct base_bytes stored;
    *ret_contents = base_builder_empty(base_allocator_system());
    if (store_note_read(dir, note, &stored) != TORC_OK)
        return false;
    base_builder_append(ret_contents, stored);
    store_note_free(stored);
    return true;
}

static void add_start(struct shard_lineage_files *files, uint64_t recovered_batch)
{
    const struct shard_driver_config *config = files->config;
    uint64_t id = base_entropy_number();
    shard_lineage_extend(&files->lineage, recovered_batch, id);
    if (store_note_write(config->dir, &lineage_note, base_builder_bytes(&files->lineage)))
        return;
    /* A node must start on a full disk, to delete keys. Peers must not remember an id that the next start lacks. */
    base_log(BASE_LOG_WARN, "lineage_not_stored", "node=%" PRIu64 " dir=\"%s\" why=\"%s\"",
             config->node, config->dir, strerror(errno));
    shard_lineage_extend(&files->lineage, recovered_batch, 0 /* not known */);
}

void shard_lineage_files_open(struct shard_lineage_files *files,
                              const struct shard_driver_config *config, uint64_t recovered_batch)
{
    files->config = config;
    (void)read_file(config->dir, &lineage_note, &files->lineage);
    add_start(files, recovered_batch);
    files->is_kept = read_file(config->dir, &seen_note, &files->seen) ||
                     store_note_write(config->dir, &seen_note, base_bytes_of(NULL, 0));
}

/* Even a write without a sync can wait for the disk, so the loop does not make it. */
static void *write_seen(void *context)
{
    struct shard_lineage_files *files = context;
    files->is_kept =
        store_note_overwrite(files->config->dir, &seen_note, base_builder_bytes(&files->seen));
    files->is_written = true;
    return NULL;
}

static void join(struct shard_lineage_files *files)
{
    if (files->has_thread)
        pthread_join(files->thread, NULL);
    files->has_thread = false;
}

void shard_lineage_files_follow(struct shard_lineage_files *files, const struct shard_node *node)
{
    if (files->has_thread && !files->is_written)
        return;
    join(files);
    struct base_builder seen = base_builder_empty(base_allocator_system());
    shard_node_encode_seen(node, &seen);
    bool is_stored = files->is_kept &&
                     base_bytes_equal(base_builder_bytes(&seen), base_builder_bytes(&files->seen));
    base_builder_fini(&files->seen);
    files->seen = seen;
    if (is_stored)
        return;
    files->is_written = files->is_kept = false;
    files->has_thread = base_thread_start(&files->thread, write_seen, files);
}

void shard_lineage_files_finish(struct shard_lineage_files *files, const struct shard_node *node)
{
    join(files);
    shard_lineage_files_follow(files, node);
}

void shard_lineage_files_close(struct shard_lineage_files *files)
{
    if (files->config == NULL)
        return;
    join(files);
    base_builder_fini(&files->lineage);
    base_builder_fini(&files->seen);
    files->config = NULL;
}
