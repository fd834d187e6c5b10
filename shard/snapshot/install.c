#include "shard/snapshot/install.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/flushed.h"
#include "shard/machine/format/pieces.h"
#include "shard/snapshot/rows.h"

enum {
    CLEAR_INTERVAL_MS = 1,
    STORE_RETRY_MS = 5,
    FLUSH_POLL_MS = 5,
    RESEND_MS_MAX = SNAPSHOT_SILENCE_MS / 4,
    WAITING_MAX = 64,
};

static_assert((int)SNAPSHOT_ROW_HEAD_SIZE == (int)STORE_ROW_HEAD_SIZE, "chunks are packed rows");

struct snapshot_install {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    struct snapshot_install_config config;
    struct snapshot_progress progress;
    struct snapshot_walk old_rows;
    struct snapshot_key last_key;
    struct store_batch *batch;
    struct store_load *load; /* NULL: rows are written in batches. */
    uint8_t *row;            /* The pieces of a large row that have arrived. */
    size_t row_size, row_capacity;
    struct shard_sum offered, written;
    /* Copies of chunks that came too early, or that the store was too busy to take. */
    struct snapshot_message waiting[WAITING_MAX];
    size_t waiting_count;
    bool store_is_busy;
    bool has_news; /* The sender has not been told of the newest rows that are written. */
    uint64_t heard_ms, asked_ms, resend_at_ms;
    uint32_t
        resend_ms; /* Doubles while nothing arrives, so that repeats do not fill a slow link. */
};

enum torc_status snapshot_install_new(const struct snapshot_install_config *config,
                                      const struct snapshot_message *offer, struct store_kv *kv,
                                      const struct base_allocator *allocator, uint64_t now_ms,
                                      struct snapshot_install **ret_install)
{
    struct snapshot_start start = {.installed = offer->slot};
    struct base_bytes bytes = offer->bytes;
    if (bytes.size < SHARD_STATE_SIZE ||
        shard_state_read(base_bytes_of(bytes.data, SHARD_STATE_SIZE), &start.state) != TORC_OK ||
        consensus_members_read(
            base_bytes_of(bytes.data + SHARD_STATE_SIZE, bytes.size - SHARD_STATE_SIZE),
            &start.members) != TORC_OK ||
        start.state.installing || start.state.slot != offer->slot || offer->slot > INT64_MAX ||
        !base_generation_is_valid(start.state.barrier))
        return TORC_MALFORMED;
    if (offer->slot <= config->applied)
        return TORC_STALE;
    struct snapshot_install *install = base_alloc(allocator, sizeof(*install));
    *install = (struct snapshot_install){
        .allocator = allocator,
        .kv = kv,
        .config = *config,
        .progress = {.stage = SNAPSHOT_MARKING,
                     .start = start,
                     .began_ms = now_ms,
                     .advanced_ms = now_ms},
        .offered = offer->sum,
        .old_rows = {.allocator = allocator, .kv = kv, .group = config->group},
        .batch = store_batch_new(allocator),
        .heard_ms = now_ms,
        .resend_ms = config->resend_ms,
    };
    *ret_install = install;
    return TORC_OK;
}

static void drop_waiting(struct snapshot_install *install, size_t i)
{
    struct base_bytes bytes = install->waiting[i].bytes;
    base_free(install->allocator, (void *)(uintptr_t)bytes.data, bytes.size + 1);
    install->waiting[i] = install->waiting[--install->waiting_count];
}

void snapshot_install_free(struct snapshot_install *install)
{
    if (install == NULL)
        return;
    while (install->waiting_count > 0)
        drop_waiting(install, 0);
    snapshot_walk_fini(&install->old_rows);
    snapshot_key_fini(&install->last_key, install->allocator);
    store_load_free(install->load);
    store_batch_free(install->batch);
    base_array_free(install->allocator, install->row, &install->row_capacity, 1);
    base_free(install->allocator, install, sizeof(*install));
}

/* ---- Chunks ---- */

/* Advances *last_key over the rows, and adds them to *sum. False: they are not ascending rows of the group
 * after that key. */
static bool check_rows(uint32_t group, struct base_bytes rows, struct base_bytes *last_key,
                       struct shard_sum *sum)
{
    struct base_bytes key, value;
    while (store_rows_next(&rows, &key, &value)) {
        if (!snapshot_key_is_of(key, group) || snapshot_key_is_start(key) ||
            base_bytes_compare(key, *last_key) <= 0)
            return false;
        *last_key = key;
        shard_sum_add(sum, shard_sum_of_row(key, value));
    }
    return rows.size == 0;
}

/* A load needs a range without other rows. Other groups lie between the key spaces, and the space 'g'
 * has the marker. */
static bool may_load(const struct snapshot_install *install, struct base_bytes last_key)
{
    const struct snapshot_progress *progress = &install->progress;
    return progress->bytes > install->config.load_after_bytes && progress->last_key.size > 0 &&
           last_key.data[0] == progress->last_key.data[0] && last_key.data[0] != 'g';
}

static enum torc_status load_rows(struct snapshot_install *install, struct base_bytes rows)
{
    if (install->load == NULL)
        install->load = store_kv_load(install->kv);
    return install->load == NULL ? TORC_BUSY : store_load_add(install->load, rows);
}

/* Writes the rows as one batch, once the store has all loaded ones. */
static enum torc_status write_rows(struct snapshot_install *install, struct base_bytes rows,
                                   bool is_last)
{
    enum torc_status status = install->load == NULL ? TORC_OK : store_load_finish(install->load);
    if (status != TORC_OK)
        return status;
    store_load_free(install->load);
    install->load = NULL;
    struct base_bytes key, value;
    store_batch_clear(install->batch);
    while (store_rows_next(&rows, &key, &value))
        store_batch_put(install->batch, key, value);
    if (is_last || TORC_MUTANT(SNAPSHOT_HALF_IS_WHOLE))
        snapshot_start_put(install->batch, install->config.group, &install->progress.start);
    return store_kv_write(install->kv, install->batch);
}

/* Writes the next whole rows of the stream. TORC_MALFORMED. TORC_BUSY: the store did not take them.
 * TORC_DAMAGED: the snapshot does not have the rows that were offered. */
static enum torc_status take_rows(struct snapshot_install *install, struct base_bytes rows,
                                  bool is_last)
{
    struct snapshot_progress *progress = &install->progress;
    struct base_bytes last_key = progress->last_key;
    struct shard_sum written = install->written;
    if (!check_rows(install->config.group, rows, &last_key, &written) ||
        (rows.size == 0 && !is_last))
        return TORC_MALFORMED;
    if (is_last && install->offered.rows != 0 && !shard_sum_equal(written, install->offered) &&
        !TORC_MUTANT(SNAPSHOT_GAP_TAKEN)) {
        progress->stage = SNAPSHOT_FAILED;
        return TORC_DAMAGED;
    }
    enum torc_status status = !is_last && may_load(install, last_key)
                                  ? load_rows(install, rows)
                                  : write_rows(install, rows, is_last);
    if (status == TORC_IO)
        progress->stage = SNAPSHOT_FAILED;
    install->store_is_busy = status != TORC_OK;
    if (install->store_is_busy)
        return TORC_BUSY;
    if (rows.size > 0 && progress->last_key.size == 0)
        progress->has_pieces = rows.data[STORE_ROW_HEAD_SIZE] == SHARD_PIECE_SPACE;
    if (rows.size > 0) {
        progress->has_pages |= last_key.data[0] == SHARD_PAGE_SPACE;
        snapshot_key_set(&install->last_key, install->allocator, last_key);
    }
    progress->last_key = base_bytes_of(install->last_key.data, install->last_key.size);
    install->written = written;
    if (is_last)
        progress->stage = SNAPSHOT_FLUSHING;
    return TORC_OK;
}

/* Keeps a piece of a large row, and writes the row with its last piece. Statuses of take_rows. */
static enum torc_status take_piece(struct snapshot_install *install,
                                   const struct snapshot_message *chunk)
{
    size_t size = install->row_size + chunk->bytes.size;
    if (chunk->type != SNAPSHOT_ROWS || chunk->bytes.size == 0 || size > chunk->row_size ||
        chunk->row_size > UINT32_MAX)
        return TORC_MALFORMED;
    install->row =
        base_array_reserve(install->allocator, install->row, &install->row_capacity, size, 1);
    memcpy(install->row + install->row_size, chunk->bytes.data, chunk->bytes.size);
    if (size < chunk->row_size) {
        install->row_size = size;
        return TORC_OK;
    }
    enum torc_status status = take_rows(install, base_bytes_of(install->row, size), false);
    if (status != TORC_OK)
        return status;
    base_array_free(install->allocator, install->row, &install->row_capacity, 1);
    install->row = NULL;
    install->row_size = 0;
    return TORC_OK;
}

/* Takes the next chunk of the stream. Statuses of take_rows. */
static enum torc_status take_chunk(struct snapshot_install *install,
                                   const struct snapshot_message *chunk)
{
    enum torc_status status = TORC_MALFORMED;
    if (chunk->row_size != 0)
        status = take_piece(install, chunk);
    else if (install->row_size == 0)
        status = take_rows(install, chunk->bytes, chunk->type == SNAPSHOT_LAST_ROWS);
    if (status != TORC_OK)
        return status;
    install->progress.bytes = chunk->offset + chunk->bytes.size;
    install->has_news = true;
    return TORC_OK;
}

static void keep_waiting(struct snapshot_install *install, const struct snapshot_message *chunk)
{
    for (size_t i = 0; i < install->waiting_count; i++) {
        if (install->waiting[i].offset == chunk->offset)
            return;
    }
    if (install->waiting_count == WAITING_MAX)
        return;
    uint8_t *copy = base_alloc(install->allocator, chunk->bytes.size + 1);
    if (chunk->bytes.size > 0)
        memcpy(copy, chunk->bytes.data, chunk->bytes.size);
    install->waiting[install->waiting_count] = *chunk;
    install->waiting[install->waiting_count++].bytes.data = copy;
}

static void write_waiting(struct snapshot_install *install)
{
    size_t i = 0;
    while (i < install->waiting_count && install->progress.stage == SNAPSHOT_RECEIVING) {
        const struct snapshot_message *chunk = &install->waiting[i];
        if (chunk->offset > install->progress.bytes) {
            i++;
            continue;
        }
        if (chunk->offset == install->progress.bytes && take_chunk(install, chunk) == TORC_BUSY)
            return;
        drop_waiting(install, i);
        i = 0;
    }
}

enum torc_status snapshot_install_receive(struct snapshot_install *install,
                                          const struct snapshot_message *message, uint64_t now_ms)
{
    struct snapshot_progress *progress = &install->progress;
    if (message->slot != progress->start.state.slot || progress->stage >= SNAPSHOT_FLUSHING ||
        progress->is_abandoned)
        return TORC_OK;
    install->heard_ms = progress->wake_at_ms = now_ms;
    if (message->type == SNAPSHOT_GONE)
        progress->stage = SNAPSHOT_FAILED;
    if (message->type == SNAPSHOT_OFFER || progress->stage != SNAPSHOT_RECEIVING ||
        message->offset < progress->bytes ||
        message->offset - progress->bytes >= install->config.window_bytes)
        return TORC_OK;
    bool is_next = message->offset == progress->bytes || TORC_MUTANT(SNAPSHOT_GAP_TAKEN);
    enum torc_status status = is_next ? take_chunk(install, message) : TORC_BUSY;
    if (status != TORC_BUSY)
        return status;
    keep_waiting(install, message);
    return TORC_OK;
}

/* ---- The turn ---- */

static void write_marker(struct snapshot_install *install)
{
    const struct snapshot_start marker = {.state = {.slot = install->config.applied,
                                                    .barrier = install->config.barrier,
                                                    .installing = true}};
    store_batch_clear(install->batch);
    snapshot_start_put(install->batch, install->config.group, &marker);
    install->store_is_busy =
        !TORC_MUTANT(SNAPSHOT_UNMARKED) && store_kv_write(install->kv, install->batch) != TORC_OK;
    if (!install->store_is_busy)
        install->progress.stage = SNAPSHOT_CLEARING;
}

static void clear(struct snapshot_install *install, uint64_t now_ms)
{
    enum torc_status status = snapshot_walk_delete(&install->old_rows, true /* keep_start */);
    install->store_is_busy = status == TORC_BUSY;
    install->progress.waits_for_rows = status == TORC_IO;
    if (!install->store_is_busy)
        install->progress.advanced_ms = now_ms;
    if (status == TORC_DAMAGED)
        install->progress.stage = SNAPSHOT_FAILED;
    if (status != TORC_NOT_FOUND)
        return;
    install->progress.stage = install->progress.is_abandoned ? SNAPSHOT_FAILED : SNAPSHOT_RECEIVING;
    install->resend_at_ms = 0;
    install->resend_ms = install->config.resend_ms;
}

/* Makes the message that is due, if any. A RESEND without room only keeps the sender waiting. */
static bool ask(struct snapshot_install *install, uint64_t now_ms,
                struct snapshot_message *ret_message)
{
    const struct snapshot_progress *progress = &install->progress;
    bool has_room = progress->stage == SNAPSHOT_RECEIVING && !install->store_is_busy;
    struct snapshot_message message = {.slot = progress->start.state.slot,
                                       .offset = progress->bytes,
                                       .limit = progress->bytes +
                                                (has_room ? install->config.window_bytes : 0)};
    if (install->has_news) {
        message.type = progress->stage == SNAPSHOT_RECEIVING ? SNAPSHOT_PULL : SNAPSHOT_DONE;
        install->resend_ms = install->config.resend_ms;
    } else if (progress->stage < SNAPSHOT_FLUSHING && !progress->is_abandoned &&
               now_ms >= install->resend_at_ms) {
        message.type = SNAPSHOT_RESEND;
        message.bytes = progress->last_key;
        message.row_offset = install->row_size;
    } else {
        return false;
    }
    if (install->resend_ms > RESEND_MS_MAX)
        install->resend_ms = RESEND_MS_MAX;
    install->asked_ms = now_ms;
    install->resend_at_ms = now_ms + install->resend_ms;
    install->resend_ms *= 2;
    install->has_news = false;
    *ret_message = message;
    return true;
}

void snapshot_install_abandon(struct snapshot_install *install)
{
    struct snapshot_progress *progress = &install->progress;
    TORC_ASSERT(progress->stage < SNAPSHOT_FLUSHING);
    if (progress->stage == SNAPSHOT_RECEIVING) {
        store_load_free(install->load);
        install->load = NULL;
        snapshot_walk_seek(&install->old_rows, base_bytes_of(NULL, 0));
        progress->stage = SNAPSHOT_CLEARING;
    }
    progress->is_abandoned = true;
    progress->wake_at_ms = 0;
    install->has_news = true; /* The next turn sends DONE. */
}

void snapshot_install_delayed(struct snapshot_install *install, struct base_delay delay)
{
    uint64_t start_ms = base_delay_start(delay, install->asked_ms, BASE_DELAY_ROUND_TRIP);
    bool waits = install->progress.stage == SNAPSHOT_RECEIVING && install->resend_at_ms != 0;
    if (waits && install->resend_at_ms < start_ms + install->config.resend_ms)
        install->resend_at_ms = start_ms + install->config.resend_ms;
}

bool snapshot_install_turn(struct snapshot_install *install, uint64_t now_ms,
                           struct snapshot_message *ret_message)
{
    struct snapshot_progress *progress = &install->progress;
    if (now_ms < progress->wake_at_ms &&
        (!progress->waits_for_rows || snapshot_walk_is_waiting(&install->old_rows)))
        return false;
    install->store_is_busy = progress->waits_for_rows = false;
    if (progress->stage == SNAPSHOT_MARKING)
        write_marker(install);
    else if (progress->stage == SNAPSHOT_CLEARING)
        clear(install, now_ms);
    else if (progress->stage == SNAPSHOT_RECEIVING)
        write_waiting(install);
    else if (progress->stage == SNAPSHOT_FLUSHING &&
             (shard_state_flushed_slot(install->kv, install->config.group) ==
                  progress->start.state.slot ||
              TORC_MUTANT(SNAPSHOT_UNFLUSHED)))
        progress->stage = SNAPSHOT_INSTALLED;
    if (progress->stage < SNAPSHOT_FLUSHING && !progress->is_abandoned &&
        now_ms - install->heard_ms >= SNAPSHOT_SILENCE_MS)
        progress->stage = SNAPSHOT_FAILED;

    if (install->has_news)
        progress->advanced_ms = now_ms;
    bool asks = ask(install, now_ms, ret_message);
    if (install->store_is_busy)
        progress->wake_at_ms = now_ms + STORE_RETRY_MS;
    else if (progress->stage == SNAPSHOT_RECEIVING ||
             (progress->waits_for_rows && !progress->is_abandoned))
        progress->wake_at_ms = install->resend_at_ms;
    else
        progress->wake_at_ms =
            now_ms + (progress->stage == SNAPSHOT_CLEARING ? CLEAR_INTERVAL_MS : FLUSH_POLL_MS);
    return asks;
}

const struct snapshot_progress *snapshot_install_progress(const struct snapshot_install *install)
{
    return &install->progress;
}
