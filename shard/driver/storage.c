#include "shard/driver/storage.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <uv.h>

#include "lib/base/advice.h"
#include "lib/base/descriptors.h"
#include "lib/base/entropy.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "shard/driver/processors.h"
#include "shard/driver/rebuild.h"
#include "shard/driver/refusal.h"
#include "shard/machine/format/keys.h"
#include "shard/node/state_facts.h"
#include "shard/store/state/cache.h"
#include "shard/store/driver/file_device.h"
#include "shard/store/driver/full_disk.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/state/fetcher.h"
#include "shard/store/state/filter.h"
#include "shard/store/state/gather.h"
#include "shard/store/log/log.h"

enum {
    STORAGE_REQUESTS_MAX = 65536,
    STORAGE_SPARE_SEGMENTS = 1,
    STORAGE_SLACK_SEGMENTS = 2,
    STORAGE_GATHERED_MAX = 512 << 10, /* Bytes of changes that RocksDB gets as one batch. */
    STORAGE_STAGGER_PARTS = 16,
    STORAGE_STAGGER_NODES = 8,
    /* File descriptors for peers, routers, programs with libtorc and tools, and for files that
     * every process has open. */
    STORAGE_CONNECTIONS = 4096,
    STORAGE_OTHER_DESCRIPTORS = 64,
    STORAGE_STATE_FILES_MIN = 20,      /* RocksDB raises lower values to this. */
    STORAGE_STATE_FILES_MAX = 1 << 18, /* 16 TiB. */
};

static_assert((int)STORE_CACHE_PREFIX_SIZE == (int)SHARD_KEY_SPACE_SIZE,
              "the row cache tells groups apart");

static bool open_directory(struct host_storage *storage, const struct shard_driver_config *config)
{
    const struct store_directory_expectation expectation = shard_rebuild_expectation(config);
    char text[STORE_DIRECTORY_TEXT_SIZE];
    enum torc_status status =
        store_directory_open(config->dir, &expectation, base_allocator_system(),
                             &storage->directory, text, sizeof(text));
    if (status != TORC_OK) {
        shard_driver_refuse(config, text);
        return false;
    }
    storage->superblock = store_directory_superblock(storage->directory);
    if (store_directory_was_repaired(storage->directory))
        base_log(BASE_LOG_WARN, "superblock_repaired",
                 "node=%" PRIu64
                 " dir=\"%s\" why=\"one of the two superblocks was damaged, and was written again "
                 "from the other\"",
                 config->node, config->dir);
    return true;
}

/* Refuses a log_size_max with which the log would drop entries that healthy voters still need. */
static bool check_log_size(const struct host_storage *storage,
                           const struct shard_driver_config *config)
{
    uint64_t least =
        shard_driver_log_size_min(storage->superblock->segment_size, config->flush_bytes);
    if (config->log_size_max >= least)
        return true;
    char text[STORE_DIRECTORY_TEXT_SIZE];
    snprintf(text, sizeof(text),
             "log_size_max is %" PRIu64 " and must be at least %" PRIu64 ": %d segments of %" PRIu64
             " bytes and %d times flush_bytes",
             config->log_size_max, least, SHARD_LOG_SEGMENTS_MIN, storage->superblock->segment_size,
             SHARD_LOG_FLUSHES_MIN);
    shard_driver_refuse(config, text);
    return false;
}

/* Returns a write buffer size that is up to 7/16 larger than configured, by the node's number.
 * Replicas hold the same data. With equal buffers they would flush and compact it at the same
 * moments, and a majority would be slow at once. */
static uint64_t staggered(uint64_t size, uint32_t node)
{
    return size + size / STORAGE_STAGGER_PARTS * (node % STORAGE_STAGGER_NODES);
}

/* A seed that clients cannot guess, or they could choose keys that collide in the cache. */
static uint64_t random_seed(void)
{
    return base_entropy_number();
}

bool host_storage_free_size(const struct shard_driver_config *config, uint64_t *ret_free_bytes,
                            uint64_t *ret_disk_bytes)
{
    struct statvfs disk;
    if (statvfs(config->dir, &disk) != 0)
        return false;
    *ret_free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    *ret_disk_bytes = (uint64_t)disk.f_blocks * disk.f_frsize;
    return true;
}

/* Ends the process without closing anything, because RocksDB would write into whatever directory
 * has the path now. */
static void end_if_misplaced(const struct host_storage *storage)
{
    char text[STORE_DIRECTORY_TEXT_SIZE], quoted[2 * STORE_DIRECTORY_TEXT_SIZE];
    if (store_directory_check_place(storage->directory, storage->config->dir, text, sizeof(text)) ==
        TORC_OK)
        return;
    base_log(BASE_LOG_ERROR, "data_gone",
             "node=%" PRIu64 " why=%s remedy=\"put the directory back and start the node again; if "
             "it is lost, " BASE_ADVICE_LOST "\"",
             storage->config->node, base_log_quote(quoted, sizeof(quoted), text, strlen(text)));
    base_log_flush();
    _exit(STORE_ROCKS_FAILED_EXIT);
}

static void on_damage(void *context, const char *text)
{
    const struct host_storage *storage = context;
    end_if_misplaced(storage); /* RocksDB misses its files then, too. */
    shard_refusal_begin(storage->config, text);
}

/* Returns how many files of the state RocksDB may keep open: as many as the budget has memory for, and
 * as the other users leave descriptors. If not even `usual` are left, a quarter of all descriptors.
 * RocksDB opens the other files when it needs them, which costs a few small reads. */
static int state_files_max(const struct host_storage *storage,
                           const struct shard_driver_config *config, uint64_t usual)
{
    /* The log opens each segment twice: for access through the page cache, and past it. */
    uint64_t segments = config->log_size_max / storage->superblock->segment_size;
    uint64_t others = 2 * segments + STORAGE_CONNECTIONS;
    uint64_t room = base_descriptors_fit(STORAGE_OTHER_DESCRIPTORS,
                                         "room for files and connections", others + usual);
    if (room < others + usual) {
        uint64_t files = room / 4 < usual ? room / 4 : usual;
        return files > STORAGE_STATE_FILES_MIN ? (int)files : STORAGE_STATE_FILES_MIN;
    }
    others += STORAGE_OTHER_DESCRIPTORS;
    uint64_t wanted = config->split.memory_files / SHARD_MEMORY_FILE_SIZE;
    if (wanted > STORAGE_STATE_FILES_MAX)
        wanted = STORAGE_STATE_FILES_MAX;
    uint64_t left = base_descriptors_raise(others + wanted) - others;
    return (int)(left < wanted ? left : wanted);
}

static int compaction_threads(const struct shard_driver_config *config)
{
    struct shard_processors processors = {0};
    shard_processors_measure(&processors);
    return store_rocks_compaction_threads(processors.measured.count, config->split.memory_budget);
}

static bool open_state(struct host_storage *storage, const struct shard_driver_config *config)
{
    struct store_rocks_config rocks =
        store_rocks_config_default(store_directory_state_path(storage->directory));
    rocks.write_buffer_size =
        staggered(config->state_write_buffer_bytes, storage->superblock->node);
    rocks.flush_size = config->flush_bytes;
    rocks.compaction_threads = compaction_threads(config);
    rocks.unflushed_size_max = config->split.memory_unflushed;
    rocks.block_cache_size = config->state_cache_bytes;
    rocks.block_size = config->state_block_bytes;
    rocks.free_size_min = STORE_ROCKS_FREE_SIZE; /* The node refuses writes long before. */
    rocks.damaged = on_damage;
    rocks.damaged_context = storage;
    rocks.scrub_interval_ms = config->scrub_interval_ms;
    rocks.open_files_max = state_files_max(storage, config, (uint64_t)rocks.open_files_max);
    char text[STORE_DIRECTORY_TEXT_SIZE];
    enum torc_status status = store_rocks_open(&rocks, text, sizeof(text), &storage->rocks);
    if (status == TORC_DAMAGED)
        shard_refusal_begin(config, text);
    if (status == TORC_NOT_FOUND && shard_rebuild_is_possible(config))
        shard_refusal_begin(config, "state/CURRENT is missing");
    storage->full = status == TORC_FULL;
    if (status != TORC_OK) {
        shard_driver_refuse(config, text);
        return false;
    }
    /* The rest of this part is for rows that walks read ahead. */
    size_t fetch_size = config->split.memory_readers / 4 * 3;
    storage->fetcher =
        store_fetcher_new(base_allocator_system(), storage->rocks, fetch_size, random_seed());
    const struct store_filter_config filter =
        store_filter_config_for(config->split.memory_filter, random_seed());
    storage->filter = store_filter_new(base_allocator_system(), storage->fetcher, &filter);
    storage->cache = store_cache_new(base_allocator_system(), storage->filter,
                                     config->state_row_cache_bytes, random_seed());
    storage->kv = store_gather_new(base_allocator_system(), storage->cache, STORAGE_GATHERED_MAX);
    return true;
}

static void visit_record(void *context, const struct store_record *record)
{
    const struct host_storage *storage = context;
    shard_recovery_record(storage->recovery, record);
}

static void visit_damage(void *context, uint32_t group, uint64_t replica, uint64_t slot)
{
    const struct host_storage *storage = context;
    base_log(BASE_LOG_ERROR, "log_damaged",
             "group=%u replica=%" PRIu64 " slot=%" PRIu64
             " why=\"a record of this replica's log is damaged: the replica never votes again\" "
             "remedy=\"" BASE_ADVICE_REPLICA "\"",
             group, replica, slot, group, storage->superblock->node);
    shard_recovery_damaged(storage->recovery, group, replica, slot);
}

static uint64_t visit_flushed(void *context, uint32_t group)
{
    const struct host_storage *storage = context;
    return shard_recovery_flushed(storage->recovery, group);
}

static void note_loadable(struct host_storage *storage)
{
    for (size_t i = 0; i < shard_recovery_count(storage->recovery); i++) {
        const struct shard_recovered *replica = shard_recovery_at(storage->recovery, i);
        shard_recovery_loadable(
            storage->recovery, replica->group,
            store_log_unbroken_from(storage->log, replica->group, replica->flushed));
    }
}

static void log_recovered(const struct host_storage *storage,
                          const struct shard_driver_config *config)
{
    size_t replicas = shard_recovery_count(storage->recovery), entries = 0;
    for (size_t i = 0; i < replicas; i++)
        entries += shard_recovery_at(storage->recovery, i)->entry_count;
    base_log(BASE_LOG_INFO, "recovered",
             "node=%" PRIu64 " replicas=%zu entries=%zu bytes=%zu batch=%" PRIu64, config->node,
             replicas, entries, storage->pool.bytes_used, storage->recovered_batch);
}

/* Returns only if no rebuild is possible. */
static void refuse_damaged_log(const struct shard_driver_config *config,
                               const struct store_log_damage *damage)
{
    char text[STORE_DIRECTORY_TEXT_SIZE];
    snprintf(text, sizeof(text),
             "the log is damaged: %s (log/%016" PRIx64 ", block %u, batch %" PRIu64
             "). Never put back an older copy of a file of the log",
             store_log_flaw_text(damage->flaw), damage->segment, damage->block, damage->batch);
    if (shard_rebuild_is_possible(config))
        shard_refusal_begin(config, text);
    base_log(BASE_LOG_ERROR, "refused",
             "node=%" PRIu64 " dir=\"%s\" why=\"the log is damaged: %s\" segment=%" PRIu64
             " block=%u batch=%" PRIu64
             " remedy=\"a damaged log never votes again: " BASE_ADVICE_LOST "\"",
             config->node, config->dir, store_log_flaw_text(damage->flaw), damage->segment,
             damage->block, damage->batch);
}

static bool open_log(struct host_storage *storage, const struct shard_driver_config *config)
{
    struct store_log_config log = {.batch_size_max = SHARD_LOG_BATCH_SIZE_MAX,
                                   .spare_segments = STORAGE_SPARE_SEGMENTS,
                                   .slack_segments = STORAGE_SLACK_SEGMENTS,
                                   .piece_size = STORE_FILE_PIECE_SIZE};
    storage->recovery = shard_recovery_new(storage->kv, &storage->pool, base_allocator_system());
    struct store_log_visitor visitor = {.context = storage,
                                        .record = visit_record,
                                        .damaged = visit_damage,
                                        .flushed = visit_flushed};
    struct store_log_damage damage;
    enum torc_status status =
        store_log_open(&log, store_directory_device(storage->directory), base_allocator_system(),
                       storage->superblock, &visitor, &damage, &storage->log);
    if (status == TORC_DAMAGED) {
        refuse_damaged_log(config, &damage);
        return false;
    }
    storage->full = status == TORC_FULL;
    if (storage->full) {
        shard_driver_refuse(
            config, "the disk has no room for a new segment of the log: free the size of one, "
                    "and a thirty-second of the disk");
        return false;
    }
    if (status != TORC_OK) {
        shard_driver_refuse(config, torc_status_text(status));
        return false;
    }
    struct store_log_stats stats;
    store_log_stats(storage->log, &stats);
    storage->recovered_batch = stats.position.batch;
    shard_lineage_files_open(&storage->lineage, config, storage->recovered_batch);
    note_loadable(storage);
    log_recovered(storage, config);
    return true;
}

/* Stores the next incarnation before anything is sent. Generations and message numbers contain it,
 * so no two processes of this node ever use the same ones. */
static bool raise_incarnation(struct host_storage *storage,
                              const struct shard_driver_config *config)
{
    storage->superblock->incarnation++;
    enum torc_status status =
        store_superblock_update(store_directory_device(storage->directory), storage->superblock);
    if (status != TORC_OK)
        shard_driver_refuse(config, "the superblock cannot be written");
    return status == TORC_OK;
}

static bool start_thread(struct host_storage *storage, const struct shard_driver_config *config)
{
    enum torc_status status =
        store_thread_start(storage->log, store_directory_device(storage->directory),
                           storage->superblock, STORAGE_REQUESTS_MAX, &storage->thread);
    if (status != TORC_OK)
        shard_driver_refuse(config, "the storage thread could not be started");
    return status == TORC_OK;
}

/* Returns 0 if the operating system does not say. */
static uint64_t disk_id_of(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 ? (uint64_t)facts.st_dev + 1 : 0;
}

bool host_storage_open(struct host_storage *storage, const struct shard_driver_config *config)
{
    storage->config = config;
    storage->disk_id = disk_id_of(config->dir);
    base_pool_init(&storage->pool, base_allocator_system(), config->pool_bytes / 2);
    base_pool_init(&storage->leader_pool, base_allocator_system(), config->pool_bytes / 2);
    return open_directory(storage, config) && check_log_size(storage, config) &&
           open_state(storage, config) && open_log(storage, config) &&
           raise_incarnation(storage, config) && start_thread(storage, config);
}

/* Returns 0 if the kernel does not say, or if the process has no descriptor left to ask it. */
static uint64_t resident_bytes(void)
{
    size_t size;
    return uv_resident_set_memory(&size) == 0 ? size : 0;
}

/* ---- The file of peers. A thread writes it, so that the loop does not wait for the sync. ---- */

static void *peers_write(void *context)
{
    struct host_storage *storage = context;
    struct host_peers *peers = &storage->peers;
    peers->is_kept =
        shard_rebuild_keep_peers(storage->config, base_builder_bytes(&peers->contents));
    peers->is_written = true;
    return NULL;
}

static void peers_join(struct host_peers *peers)
{
    if (!peers->has_thread)
        return;
    pthread_join(peers->thread, NULL);
    peers->has_thread = false;
    base_builder_fini(&peers->contents);
}

static void peers_follow(struct host_storage *storage, const struct cluster_map *map)
{
    struct host_peers *peers = &storage->peers;
    if (peers->has_thread && !peers->is_written)
        return;
    peers_join(peers);
    if (map->version == 0 ||
        (peers->is_kept && map->version == peers->version && map->birth.hash == peers->birth))
        return;
    peers->version = map->version;
    peers->birth = map->birth.hash;
    peers->is_written = peers->is_kept = false;
    peers->contents = base_builder_empty(base_allocator_system());
    shard_rebuild_encode_peers(storage->config, map, &peers->contents);
    peers->has_thread = base_thread_start(&peers->thread, peers_write, storage);
    if (!peers->has_thread)
        base_builder_fini(&peers->contents);
}

/* ---- While the node runs ---- */

void host_storage_watch(struct host_storage *storage, struct shard_node *node)
{
    const struct shard_driver_config *config = storage->config;
    end_if_misplaced(storage);
    store_cache_shrink(storage->cache);
    struct store_scrub_progress progress = store_rocks_check(storage->rocks);
    shard_node_scrub_facts(node,
                           (struct shard_scrub_facts){.interval_ms = config->scrub_interval_ms,
                                                      .ended_ms = progress.ended_ms,
                                                      .left_bytes = progress.left_bytes});
    /* The compactor sees only deletes that have reached RocksDB, and no more writes may come to push
     * them there. If RocksDB is busy, the next call tries again. */
    enum torc_status status = store_gather_drain(storage->kv);
    (void)status;
    shard_node_memory_facts(node, resident_bytes());
    shard_node_state_facts(node, store_rocks_get_count(storage->rocks),
                           store_filter_stats(storage->filter));
    peers_follow(storage, shard_node_map(node));
    shard_lineage_files_follow(&storage->lineage, node);
}

void host_storage_recovered(struct host_storage *storage)
{
    shard_recovery_free(storage->recovery);
    storage->recovery = NULL;
}

struct store_request *host_storage_stop(struct host_storage *storage)
{
    store_full_disk_allow_waiting(false);
    peers_join(&storage->peers);
    if (storage->thread == NULL)
        return NULL;
    struct store_request *left = store_thread_stop(storage->thread);
    storage->thread = NULL;
    return left;
}

void host_storage_close(struct host_storage *storage)
{
    host_storage_recovered(storage);
    shard_lineage_files_close(&storage->lineage);
    store_log_close(storage->log);
    store_kv_close(storage->kv);
    store_kv_close(storage->cache);
    store_kv_close(storage->filter);
    store_kv_close(storage->fetcher);
    store_kv_close(storage->rocks);
    store_directory_close(storage->directory);
    base_pool_fini(&storage->leader_pool);
    base_pool_fini(&storage->pool);
}
