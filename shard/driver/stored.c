#include "shard/driver/stored.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/builder.h"
#include "lib/base/log.h"
#include "lib/base/settings_stored.h"
#include "ring/cluster/config_codec.h"
#include "ring/cluster/driver/follower.h"
#include "shard/store/driver/note.h"

/* The file has the version of the map that brought the settings, and then a Config of lib/wire/map.proto. */
static const struct store_note note = {SHARD_STORED_FILE,
                                       UINT64_C(0x31304749464E4F43) /* "CONFIG01" */};
enum { VERSION_SIZE = 8, RETRY_MS = 1000 };

struct shard_stored {
    struct shard_driver_config *config;
    struct cluster_follower *follower;
    /* After a crash the node replays older maps, whose settings must not come back. */
    uint64_t map_version;
    struct base_bytes report;
    bool is_outdated, is_writing; /* The file. */
    uint64_t retry_at_ms;
    /* While is_writing, these belong to the thread. */
    uv_work_t work;
    struct base_builder bytes;
    int error; /* errno. 0: the file is synced. */
};

struct shard_stored *shard_stored_new(struct shard_driver_config *config)
{
    struct shard_stored *stored = base_alloc(base_allocator_system(), sizeof(*stored));
    *stored =
        (struct shard_stored){.config = config,
                              .follower = cluster_follower_new(config->table, CLUSTER_FOR_NODES),
                              .work.data = stored,
                              .bytes = base_builder_empty(base_allocator_system())};
    return stored;
}

void shard_stored_free(struct shard_stored *stored)
{
    TORC_ASSERT(!stored->is_writing);
    cluster_follower_free(stored->follower);
    base_builder_fini(&stored->bytes);
    base_free(base_allocator_system(), stored, sizeof(*stored));
}

static bool take(struct shard_stored *stored, const struct cluster_config *config, bool is_starting)
{
    if (!cluster_follower_take(stored->follower, config, is_starting))
        return false;
    base_log_change((enum base_log_level)stored->config->log_level,
                    (enum base_log_format)stored->config->log_format);
    return true;
}

/* ---- Reading the file ---- */

static bool decode(struct base_bytes contents, struct cluster_config *config,
                   uint64_t *ret_map_version)
{
    if (contents.size < VERSION_SIZE)
        return false;
    Torc__Wire__Config *message = torc__wire__config__unpack(NULL, contents.size - VERSION_SIZE,
                                                             contents.data + VERSION_SIZE);
    if (message == NULL)
        return false;
    bool is_good = cluster_config_read(message->version == 0 ? NULL : message, config,
                                       base_allocator_system());
    torc__wire__config__free_unpacked(message, NULL);
    if (is_good)
        *ret_map_version = base_get_le64(contents.data);
    return is_good;
}

void shard_stored_load(struct shard_stored *stored)
{
    struct cluster_config config = {0};
    struct base_bytes contents;
    char who[32];
    snprintf(who, sizeof(who), "node=%" PRIu64, stored->config->node);
    cluster_follower_name(stored->follower, who);
    stored->map_version = stored->retry_at_ms = 0;
    stored->is_outdated = false;
    stored->error = 0;
    enum torc_status status = store_note_read(stored->config->dir, &note, &contents);
    if (status == TORC_OK) {
        status = decode(contents, &config, &stored->map_version) ? TORC_OK : TORC_DAMAGED;
        store_note_free(contents);
    }
    if (status != TORC_OK && status != TORC_NOT_FOUND)
        base_log(
            BASE_LOG_WARN, "config_file_damaged",
            "%s dir=\"%s\" why=\"the file " SHARD_STORED_FILE " does not read back, so the node "
            "starts without the stored settings\" remedy=\"check the disk; `torc-admin status` "
            "says whether the node needs another restart\"",
            who, stored->config->dir);
    take(stored, &config, true /* is_starting */);
    cluster_config_fini(&config, base_allocator_system());
}

/* ---- Writing it ---- */

static void write_file(uv_work_t *work)
{
    struct shard_stored *stored = work->data;
    errno = EIO;
    bool is_synced =
        store_note_write(stored->config->dir, &note, base_builder_bytes(&stored->bytes));
    stored->error = is_synced ? 0 : errno == 0 ? EIO : errno;
}

/* Without the file, a restart would not bring the settings that wait for one. */
static void on_written(uv_work_t *work, int status)
{
    struct shard_stored *stored = work->data;
    const struct base_settings *table = stored->config->table;
    const struct cluster_config *config = cluster_follower_config(stored->follower);
    char why[BASE_SETTINGS_REFUSAL_SIZE] = "";
    TORC_ASSERT(status == 0); /* Nothing cancels the work. */
    stored->is_writing = false;
    if (stored->error != 0) {
        stored->is_outdated = true;
        stored->retry_at_ms = uv_now(work->loop) + RETRY_MS;
        snprintf(why, sizeof(why),
                 "cannot write the file " SHARD_STORED_FILE " in the data directory: %s",
                 strerror(stored->error));
    }
    for (size_t i = 0; i < base_settings_count(table); i++) {
        const struct base_settings_item *item = base_settings_item(table, i);
        bool is_stored = cluster_config_get(&config->lists[CLUSTER_FOR_NODES], item->name) != NULL;
        if (item->storage == BASE_SETTINGS_AT_RESTART)
            cluster_follower_fail(stored->follower, item->name, is_stored ? why : "");
    }
}

static void begin_write(struct shard_stored *stored, uv_loop_t *loop)
{
    struct cluster_config_message message;
    cluster_config_message_init(&message, cluster_follower_config(stored->follower),
                                base_allocator_system());
    stored->bytes.size = 0;
    uint8_t *at = base_builder_grow(
        &stored->bytes, VERSION_SIZE + torc__wire__config__get_packed_size(&message.config));
    base_put_le64(at, stored->map_version);
    torc__wire__config__pack(&message.config, at + VERSION_SIZE);
    cluster_config_message_fini(&message, base_allocator_system());
    stored->is_outdated = false;
    stored->is_writing = true;
    int error = uv_queue_work(loop, &stored->work, write_file, on_written);
    TORC_ASSERT(error == 0);
}

struct base_bytes shard_stored_follow(struct shard_stored *stored, uv_loop_t *loop,
                                      const struct cluster_map *map,
                                      struct monitor_endpoint *endpoint)
{
    if (map->version > stored->map_version && take(stored, &map->config, false /* is_starting */)) {
        stored->map_version = map->version;
        stored->is_outdated = true;
    }
    cluster_follower_fail(stored->follower, "metrics",
                          monitor_endpoint_publish(endpoint, stored->config->metrics));
    /* A write that has ended is reported before the next one begins, since that may fail for ever. */
    if (!stored->is_writing && (!stored->is_outdated || stored->error != 0))
        stored->report =
            cluster_follower_report(stored->follower, monitor_endpoint_target(endpoint));
    if (!stored->is_writing && stored->is_outdated && uv_now(loop) >= stored->retry_at_ms)
        begin_write(stored, loop);
    return stored->report;
}
