#include "shard/driver/disk.h"

#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "shard/driver/refusal.h"

enum {
    DISK_LOAD_ENTRIES_MAX = 256,
    DISK_LOAD_BYTES_MAX = 1 << 20,
    DISK_LOADS_MAX = 4096,
    DISK_BUFFER_SIZE = SHARD_LOG_BATCH_SIZE_MAX, /* Any entry fits. */
    DISK_CHECK_INTERVAL_MS = 1000,
    DISK_CHECK_SIZE_MAX = 4 << 20, /* Writes of the log wait while the thread reads this. */
    DISK_EXTRA_SPARES = 5,
    DISK_SPARES_FREE_GIB = 8, /* Extra spares need this much free space above the node's minimum, */
    DISK_SPARES_CHECKS = 30,  /* and a log that has begun a segment within so many checks. */
};

/* A request to the storage thread. */
struct disk_request {
    struct store_request request;
    struct shard_log_batch *log; /* The batch of a write; else NULL. */
};

/* The load that is being read. There is one at a time, and one read gives as many of its entries as
 * the bounds allow; consensus asks again for the rest. */
struct disk_load {
    struct shard_load wanted;
    struct store_record records[DISK_LOAD_ENTRIES_MAX];
    struct consensus_entry entries[DISK_LOAD_ENTRIES_MAX];
    bool busy;
    bool large; /* The first entry alone is above DISK_LOAD_BYTES_MAX, and is read by itself. */
    struct disk_request request;
    uint8_t *buffer; /* DISK_BUFFER_SIZE. */
};

struct shard_disk {
    const struct base_allocator *allocator;
    struct store_thread *thread;
    struct base_pool *pool;
    struct disk_load load;
    struct shard_load *waiting; /* Loads not begun yet, in order. */
    size_t waiting_count, waiting_capacity;
    bool asking_facts;
    uint64_t log_bytes;
    uint64_t segment, segment_checks; /* The log's newest segment, and the checks since it began. */
    struct monitor_histogram sync_times;
    uint64_t timed_batch;                       /* The last batch of the log in sync_times. */
    const struct shard_driver_config *checking; /* NULL: no check is under way. */
    struct store_log_cursor cursor;             /* Where the next check reads. */
    bool full;                                  /* A write was refused. */
    bool damaged;                               /* A record does not read back. */
};

struct shard_disk *shard_disk_new(struct store_thread *thread, struct base_pool *pool,
                                  const struct base_allocator *allocator)
{
    struct shard_disk *disk = base_alloc_zero(allocator, sizeof(*disk));
    disk->allocator = allocator;
    disk->thread = thread;
    disk->pool = pool;
    return disk;
}

static void free_request(struct shard_disk *disk, struct disk_request *request)
{
    if (request != &disk->load.request)
        base_free(disk->allocator, request, sizeof(*request));
}

/* Frees a request without telling the node. */
static void drop_request(struct shard_disk *disk, struct disk_request *request)
{
    if (request->log != NULL) {
        shard_log_batch_free(request->log, disk->allocator);
        base_free(disk->allocator, request->log, sizeof(*request->log));
    }
    free_request(disk, request);
}

void shard_disk_free(struct shard_disk *disk, struct store_request *stopped)
{
    while (stopped != NULL) {
        struct store_request *next = stopped->next;
        drop_request(disk, (struct disk_request *)stopped);
        stopped = next;
    }
    base_free(disk->allocator, disk->load.buffer, DISK_BUFFER_SIZE);
    base_array_free(disk->allocator, disk->waiting, &disk->waiting_capacity,
                    sizeof(*disk->waiting));
    base_free(disk->allocator, disk, sizeof(*disk));
}

/* The thread takes more requests than the node's own bounds allow, so it never refuses one. */
static void submit(struct shard_disk *disk, struct disk_request *request)
{
    enum torc_status status = store_thread_submit(disk->thread, &request->request);
    TORC_ASSERT(status == TORC_OK);
}

static struct disk_request *new_request(struct shard_disk *disk, enum store_request_kind kind)
{
    struct disk_request *request = base_alloc_zero(disk->allocator, sizeof(*request));
    request->request.kind = kind;
    return request;
}

/* ---- Loads ---- */

static void read_entries(struct shard_disk *disk)
{
    struct disk_load *load = &disk->load;
    load->request = (struct disk_request){
        .request = {.kind = STORE_REQUEST_READ,
                    .u.read = {.group = load->wanted.group,
                               .slot = load->wanted.first,
                               .slot_last = load->wanted.last,
                               .buffer = load->buffer,
                               .buffer_size = load->large ? DISK_BUFFER_SIZE : DISK_LOAD_BYTES_MAX,
                               .records = load->records,
                               .records_max = load->large ? 1 : DISK_LOAD_ENTRIES_MAX}}};
    submit(disk, &load->request);
}

static void begin_load(struct shard_disk *disk)
{
    struct disk_load *load = &disk->load;
    if (load->busy || disk->waiting_count == 0)
        return;
    if (load->buffer == NULL)
        load->buffer = base_alloc(disk->allocator, DISK_BUFFER_SIZE);
    load->wanted = disk->waiting[0];
    disk->waiting_count--;
    memmove(&disk->waiting[0], &disk->waiting[1], disk->waiting_count * sizeof(*disk->waiting));
    load->busy = true;
    load->large = false;
    read_entries(disk);
}

/* Copies the entries that were read into buffers of the pool. Returns how many had room there. */
static uint32_t take_entries(struct shard_disk *disk)
{
    struct disk_load *load = &disk->load;
    size_t count = load->request.request.u.read.count;
    for (uint32_t i = 0; i < count; i++) {
        const struct store_record *record = &load->records[i];
        struct consensus_entry *entry = &load->entries[i];
        *entry = (struct consensus_entry){.slot = record->slot,
                                          .generation = record->generation,
                                          .origin = record->origin,
                                          .kind = (enum consensus_entry_kind)record->tag};
        if (!consensus_entry_has_value(entry->kind))
            continue;
        entry->value = base_buffer_copy(disk->pool, record->payload);
        if (entry->value == NULL)
            return i;
    }
    return (uint32_t)count;
}

/* Ends the node. A leader that cannot read its log would go on leading, and voters that lag would
 * never catch up. The next start finds out which records are lost. */
static void note_damaged(struct shard_disk *disk, enum torc_status status)
{
    disk->damaged = true;
    base_log(BASE_LOG_ERROR, "log_read_failed",
             "group=%u slot=%llu why=\"%s\" remedy=\"start the node again: it then logs what is "
             "damaged and runs without it\"",
             disk->load.wanted.group, (unsigned long long)disk->load.wanted.first,
             torc_status_text(status));
}

static void finish_load(struct shard_disk *disk, struct shard_node *node, uint64_t now_ms)
{
    struct disk_load *load = &disk->load;
    enum torc_status status = load->request.request.status;
    if (status == TORC_TOO_LARGE && !load->large) {
        load->large = true;
        read_entries(disk);
        return;
    }
    if (status != TORC_OK && status != TORC_NOT_FOUND) {
        note_damaged(disk, status);
        return;
    }
    uint32_t count = take_entries(disk);
    shard_node_loaded(node, load->wanted.group, load->entries, count, now_ms);
    for (uint32_t i = 0; i < count; i++)
        base_buffer_unref(load->entries[i].value);
    load->busy = false;
    begin_load(disk);
}

/* ---- Submitting and collecting ---- */

void shard_disk_submit(struct shard_disk *disk, const struct shard_node_ready *ready)
{
    if (ready->log != NULL) {
        struct disk_request *request = new_request(disk, STORE_REQUEST_WRITE);
        request->log = ready->log;
        request->request.u.write.records = ready->log->records;
        request->request.u.write.count = ready->log->record_count;
        submit(disk, request);
    }
    for (size_t i = 0; i < ready->trim_count; i++) {
        struct disk_request *request = new_request(disk, STORE_REQUEST_TRIM);
        request->request.u.trim.group = ready->trims[i].group;
        request->request.u.trim.slot = ready->trims[i].slot;
        request->request.u.trim.has_next = i + 1 < ready->trim_count;
        submit(disk, request);
    }
    if (ready->level != 0) {
        struct disk_request *request = new_request(disk, STORE_REQUEST_SUPERBLOCK);
        request->request.u.superblock.feature_level = ready->level;
        submit(disk, request);
    }
    for (size_t i = 0; i < ready->load_count; i++) {
        TORC_ASSERT(disk->waiting_count < DISK_LOADS_MAX);
        disk->waiting = base_array_reserve(disk->allocator, disk->waiting, &disk->waiting_capacity,
                                           disk->waiting_count + 1, sizeof(*disk->waiting));
        disk->waiting[disk->waiting_count++] = ready->loads[i];
    }
    begin_load(disk);
}

void shard_disk_ask_facts(struct shard_disk *disk)
{
    if (disk->asking_facts)
        return;
    disk->asking_facts = true;
    submit(disk, new_request(disk, STORE_REQUEST_STATS));
}

/* Spares count towards log_size_max, and must not make the node drop entries that a follower needs. */
static uint32_t extra_spares(const struct shard_disk *disk,
                             const struct shard_driver_config *config)
{
    struct statvfs space;
    if (disk->segment_checks > DISK_SPARES_CHECKS || disk->log_bytes > config->log_size_max / 2 ||
        statvfs(config->dir, &space) != 0)
        return 0;
    uint64_t needed =
        shard_driver_free_size_min(config, (uint64_t)space.f_blocks * space.f_frsize) +
        ((uint64_t)DISK_SPARES_FREE_GIB << 30);
    return (uint64_t)space.f_bavail * space.f_frsize >= needed ? DISK_EXTRA_SPARES : 0;
}

/* The cursor is not stored, because every start reads the whole log. */
void shard_disk_check_log(struct shard_disk *disk, const struct shard_driver_config *config)
{
    if (disk->checking != NULL)
        return;
    disk->checking = config;
    struct disk_request *request = new_request(disk, STORE_REQUEST_CHECK);
    request->request.u.check.cursor = disk->cursor;
    request->request.u.check.extra_spares = extra_spares(disk, config);
    disk->segment_checks++;
    if (config->scrub_interval_ms > 0) {
        /* Twice as fast as needed, since the size is rounded down to whole blocks. */
        uint64_t size =
            2 * disk->log_bytes * DISK_CHECK_INTERVAL_MS / config->scrub_interval_ms + 1;
        request->request.u.check.size_max = size < DISK_CHECK_SIZE_MAX ? size : DISK_CHECK_SIZE_MAX;
    }
    submit(disk, request);
}

static void finish_check(struct shard_disk *disk, const struct store_request *request)
{
    char text[256];
    disk->cursor = request->u.check.cursor;
    if (request->status != TORC_OK) {
        snprintf(text, sizeof(text),
                 "log/%016llx has a damaged block %u. Never put back a file of the log: without "
                 "this note, a start finds out what is lost",
                 (unsigned long long)disk->cursor.segment, disk->cursor.block);
        shard_refusal_begin(disk->checking, text);
    }
    disk->checking = NULL;
}

/* Writes that have shared a sync count once. */
static void time_sync(struct shard_disk *disk, const struct store_request *write)
{
    if (write->batch != disk->timed_batch)
        monitor_histogram_add(&disk->sync_times, write->took_us);
    disk->timed_batch = write->batch;
}

static void finish(struct shard_disk *disk, struct disk_request *request, struct shard_node *node,
                   uint64_t now_ms)
{
    switch (request->request.kind) {
    case STORE_REQUEST_WRITE:
        time_sync(disk, &request->request);
        shard_node_stored(node, request->log, request->request.batch, now_ms);
        break;
    case STORE_REQUEST_READ:
        finish_load(disk, node, now_ms);
        break;
    case STORE_REQUEST_STATS:
        disk->asking_facts = false;
        disk->log_bytes = request->request.u.stats.bytes;
        if (disk->segment != request->request.u.stats.position.segment)
            disk->segment_checks = 0;
        disk->segment = request->request.u.stats.position.segment;
        shard_node_log_facts(node, request->request.u.stats.bytes, request->request.u.stats.appends,
                             request->request.u.stats.syncs);
        break;
    case STORE_REQUEST_SUPERBLOCK: /* The device ends the process if this write fails. */
        shard_node_level_stored(node, request->request.u.superblock.feature_level, now_ms);
        break;
    case STORE_REQUEST_CHECK:
        finish_check(disk, &request->request);
        break;
    case STORE_REQUEST_TRIM:
        break;
    }
    free_request(disk, request);
}

/* Notes that the log refused a write because the disk is full. The log is whole. (After any other
 * failure of a write the device has ended the process.) */
static void note_full(struct shard_disk *disk, const struct store_request *request)
{
    if (disk->full || request->kind != STORE_REQUEST_WRITE || request->status == TORC_OK)
        return;
    disk->full = true;
    base_log(BASE_LOG_ERROR, "log_full",
             "why=\"the disk has no room for a new segment of the log\" remedy=\"free space, "
             "then start the node again: no acknowledged write is lost\"");
}

bool shard_disk_collect(struct shard_disk *disk, struct shard_node *node, uint64_t now_ms)
{
    struct store_request *done = store_thread_take(disk->thread);
    bool any = done != NULL;
    while (done != NULL) {
        struct store_request *next = done->next;
        note_full(disk, done);
        if (disk->full || disk->damaged)
            drop_request(disk, (struct disk_request *)done);
        else
            finish(disk, (struct disk_request *)done, node, now_ms);
        done = next;
    }
    return any;
}

bool shard_disk_is_full(const struct shard_disk *disk)
{
    return disk->full;
}

bool shard_disk_is_damaged(const struct shard_disk *disk)
{
    return disk->damaged;
}

const struct monitor_histogram *shard_disk_sync_times(const struct shard_disk *disk)
{
    return &disk->sync_times;
}
