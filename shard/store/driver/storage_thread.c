#include "shard/store/driver/storage_thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/deadline.h"
#include "lib/base/thread.h"

enum {
    US_PER_MS = 1000,
    /* After a full disk, the thread tries again to make a spare segment after this time. */
    FULL_PAUSE_US = 1000 * US_PER_MS,
    /* After this time without a write, the thread makes spare segments at full speed. */
    QUIET_US = 100 * US_PER_MS,
    APPEND_US = 500 * US_PER_MS,
    APPEND_SIZE_MIN = 1 << 20,
    APPEND_SIZE_MAX = 16 << 20,
};

/* A queue of requests. */
struct chain {
    struct store_request *head;
    struct store_request *tail;
};

struct store_thread {
    /* Used by the loop thread only: */
    size_t requests_max;
    size_t submitted_count; /* Requests that were submitted and not taken back. */
    pthread_t thread;

    /* Set before the thread starts, and constant afterwards: */
    int event_fd;
    uint32_t payload_max;

    /* Shared, protected by the mutex: */
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    struct chain submitted;
    struct chain finished;
    bool stopping;

    /* Used by the storage thread only: */
    struct store_log *log;
    const struct store_device *device;
    struct store_superblock *superblock;
    struct store_record *records; /* The records of one append. */
    size_t record_capacity;
    uint64_t append_size; /* See store_thread_append_size. 0 before the first append. */
    uint64_t batch;
    uint64_t written_at_us; /* When the last append ended. */
    uint64_t prepare_at_us; /* No spare segment is made before this time. */
    bool prepared;          /* There are enough spare segments. */
    bool has_made_piece;    /* Since the last append. */
};

static void chain_add(struct chain *chain, struct store_request *request)
{
    request->next = NULL;
    if (chain->tail == NULL)
        chain->head = request;
    else
        chain->tail->next = request;
    chain->tail = request;
}

static struct chain chain_take(struct chain *chain)
{
    struct chain taken = *chain;
    *chain = (struct chain){0};
    return taken;
}

/* --- Requests --- */

uint64_t store_thread_append_size(uint64_t limit, uint64_t size, uint64_t took_us)
{
    uint64_t fitting = size * APPEND_US / (took_us + 1);
    if (took_us > APPEND_US || fitting > limit)
        limit = fitting;
    return limit < APPEND_SIZE_MIN   ? APPEND_SIZE_MIN
           : limit > APPEND_SIZE_MAX ? APPEND_SIZE_MAX
                                     : limit;
}

static uint64_t write_size(const struct store_request *request)
{
    uint64_t size = 0;
    for (size_t i = 0; request->kind == STORE_REQUEST_WRITE && i < request->u.write.count; i++)
        size += request->u.write.records[i].payload.size;
    return size;
}

/* Takes the requests before the first write for which the append has no room. */
static struct chain take_one_append(struct store_thread *thread)
{
    struct chain taken = {0}, *waiting = &thread->submitted;
    uint64_t size = 0, limit = thread->append_size != 0 ? thread->append_size : APPEND_SIZE_MIN;
    while (waiting->head != NULL && (size < limit || waiting->head->kind != STORE_REQUEST_WRITE)) {
        struct store_request *request = waiting->head;
        waiting->head = request->next;
        size += write_size(request);
        chain_add(&taken, request);
    }
    if (waiting->head == NULL)
        waiting->tail = NULL;
    return taken;
}

/* Combines the writes into one append, in the order of submission. */
static void do_writes(struct store_thread *thread, const struct chain *taken)
{
    size_t count = 0;
    uint64_t size = 0;
    for (struct store_request *request = taken->head; request != NULL; request = request->next) {
        if (request->kind != STORE_REQUEST_WRITE)
            continue;
        size += write_size(request);
        thread->records =
            base_array_reserve(base_allocator_system(), thread->records, &thread->record_capacity,
                               count + request->u.write.count, sizeof *thread->records);
        for (size_t i = 0; i < request->u.write.count; i++)
            thread->records[count++] = request->u.write.records[i];
    }
    if (count == 0)
        return;
    uint64_t began_us = base_clock_us(CLOCK_MONOTONIC);
    enum torc_status status = store_log_append(thread->log, thread->records, count, &thread->batch);
    thread->written_at_us = base_clock_us(CLOCK_MONOTONIC);
    thread->append_size =
        store_thread_append_size(thread->append_size, size, thread->written_at_us - began_us);
    thread->prepared = false; /* The append may have used a spare segment. */
    thread->has_made_piece = false;
    for (struct store_request *request = taken->head; request != NULL; request = request->next) {
        if (request->kind != STORE_REQUEST_WRITE)
            continue;
        request->status = status;
        request->took_us = thread->written_at_us - began_us;
    }
}

static enum torc_status read_range(struct store_log *log, struct store_request *request)
{
    uint8_t *buffer = request->u.read.buffer;
    size_t room = request->u.read.buffer_size, count = 0;
    uint64_t slot = request->u.read.slot;
    enum torc_status status = TORC_NOT_FOUND;
    for (; slot <= request->u.read.slot_last && count < request->u.read.records_max; slot++) {
        struct store_record *record = &request->u.read.records[count];
        status = store_log_read(log, request->u.read.group, slot, buffer, room, record);
        if (status != TORC_OK)
            break;
        buffer += record->payload.size;
        room -= record->payload.size;
        count++;
    }
    request->u.read.count = count;
    return count > 0 ? TORC_OK : status;
}

static enum torc_status raise_superblock(struct store_thread *thread,
                                         const struct store_request *request)
{
    struct store_superblock *superblock = thread->superblock;
    bool longer = request->u.superblock.lease_max_ms > superblock->lease_max_ms;
    bool higher = request->u.superblock.feature_level > superblock->feature_level;
    if (longer)
        superblock->lease_max_ms = request->u.superblock.lease_max_ms;
    if (higher)
        superblock->feature_level = request->u.superblock.feature_level;
    return longer || higher ? store_superblock_update(thread->device, superblock) : TORC_OK;
}

static enum torc_status check(struct store_thread *thread, struct store_request *request)
{
    const struct store_device *device = thread->device;
    enum torc_status status =
        device->check_names == NULL ? TORC_OK : device->check_names(device->context);
    if (status == TORC_OK)
        status = store_log_keep_spares(thread->log, request->u.check.extra_spares);
    if (status != TORC_OK || request->u.check.size_max == 0)
        return status;
    return store_log_verify(thread->log, &request->u.check.cursor, request->u.check.size_max);
}

static enum torc_status trim(struct store_thread *thread, const struct store_request *request)
{
    if (request->u.trim.has_next) {
        store_log_drop(thread->log, request->u.trim.group, request->u.trim.slot);
        return TORC_OK;
    }
    thread->prepared = false;
    return store_log_trim(thread->log, request->u.trim.group, request->u.trim.slot);
}

static void do_request(struct store_thread *thread, struct store_request *request)
{
    switch (request->kind) {
    case STORE_REQUEST_WRITE:
        return; /* do_writes handled it. */
    case STORE_REQUEST_READ:
        request->status = read_range(thread->log, request);
        return;
    case STORE_REQUEST_TRIM:
        request->status = trim(thread, request);
        return;
    case STORE_REQUEST_SUPERBLOCK:
        request->status = raise_superblock(thread, request);
        return;
    case STORE_REQUEST_STATS:
        store_log_stats(thread->log, &request->u.stats);
        request->status = TORC_OK;
        return;
    case STORE_REQUEST_CHECK:
        request->status = check(thread, request);
        return;
    }
}

/* Zeroes in every gap between writes would take a slow disk from the state's flushes, for a segment
 * that the next trim may make needless. */
static uint64_t next_piece_us(const struct store_thread *thread)
{
    if (thread->prepared)
        return BASE_NEVER;
    uint64_t quiet_us = thread->has_made_piece ? thread->written_at_us + QUIET_US : 0;
    return quiet_us > thread->prepare_at_us ? quiet_us : thread->prepare_at_us;
}

/* Does one step only, so that a new write waits no longer than that. */
static void do_prepare(struct store_thread *thread)
{
    if (thread->prepared || base_clock_us(CLOCK_MONOTONIC) < next_piece_us(thread))
        return;
    thread->has_made_piece = true;
    enum torc_status status = store_log_prepare(thread->log, &thread->prepared);
    if (status != TORC_OK)
        thread->prepare_at_us = base_clock_us(CLOCK_MONOTONIC) + FULL_PAUSE_US;
}

static void finish(struct store_thread *thread, struct chain *done)
{
    struct store_log_stats stats;
    store_log_stats(thread->log, &stats);
    pthread_mutex_lock(&thread->mutex);
    for (struct store_request *request = done->head; request != NULL;) {
        struct store_request *next = request->next;
        request->batch = stats.position.batch;
        chain_add(&thread->finished, request);
        request = next;
    }
    pthread_mutex_unlock(&thread->mutex);
    const uint64_t one = 1;
    ssize_t written = write(thread->event_fd, &one, sizeof one);
    TORC_ASSERT(written == sizeof one);
}

/* --- Waiting --- */

static struct timespec timespec_of(uint64_t us)
{
    return (struct timespec){.tv_sec = (time_t)(us / 1000000),
                             .tv_nsec = (long)(us % 1000000) * 1000};
}

/* When the thread has work to do even without a request. BASE_NEVER: it has none. */
static uint64_t next_work_us(const struct store_thread *thread)
{
    uint64_t due = BASE_NEVER;
    if (!store_log_position_is_saved(thread->log))
        due = thread->written_at_us + STORE_THREAD_IDLE_MS * US_PER_MS;
    uint64_t piece_us = next_piece_us(thread);
    return piece_us < due ? piece_us : due;
}

/* Waits until there are requests, the time is over, or the thread should stop. Takes the next requests.
 * Returns false when the thread should end. */
static bool wait_for_work(struct store_thread *thread, uint64_t until_us, struct chain *ret_taken)
{
    const struct timespec until = timespec_of(until_us);
    int waited = 0;
    pthread_mutex_lock(&thread->mutex);
    while (thread->submitted.head == NULL && !thread->stopping && waited != ETIMEDOUT) {
        if (until_us == BASE_NEVER)
            pthread_cond_wait(&thread->wake, &thread->mutex);
        else
            waited = pthread_cond_clockwait(&thread->wake, &thread->mutex, CLOCK_MONOTONIC, &until);
    }
    *ret_taken = take_one_append(thread);
    bool go_on = !thread->stopping || ret_taken->head != NULL;
    pthread_mutex_unlock(&thread->mutex);
    return go_on;
}

/* If this fails, the log stays failed, and the next append reports the error. */
static void save_position(struct store_thread *thread)
{
    enum torc_status status = store_log_save_position(thread->log);
    if (status != TORC_OK)
        thread->written_at_us = base_clock_us(CLOCK_MONOTONIC);
}

static void *run(void *context)
{
    struct store_thread *thread = context;
    struct chain taken;
    while (wait_for_work(thread, next_work_us(thread), &taken)) {
        if (taken.head != NULL) {
            do_writes(thread, &taken);
            for (struct store_request *request = taken.head; request != NULL;
                 request = request->next)
                do_request(thread, request);
            finish(thread, &taken);
        } else if (base_clock_us(CLOCK_MONOTONIC) >=
                   thread->written_at_us + STORE_THREAD_IDLE_MS * US_PER_MS) {
            save_position(thread);
        }
        do_prepare(thread);
    }
    save_position(thread);
    return NULL;
}

/* --- Functions for the loop thread --- */

enum torc_status store_thread_start(struct store_log *log, const struct store_device *device,
                                    struct store_superblock *superblock, size_t requests_max,
                                    struct store_thread **ret_thread)
{
    TORC_ASSERT(requests_max > 0);
    const struct base_allocator *allocator = base_allocator_system();
    struct store_thread *thread = base_alloc_zero(allocator, sizeof *thread);
    thread->requests_max = requests_max;
    thread->payload_max = store_log_payload_max(store_log_config_of(log));
    thread->log = log;
    thread->device = device;
    thread->superblock = superblock;
    pthread_cond_init(&thread->wake, NULL);
    pthread_mutex_init(&thread->mutex, NULL);
    thread->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int error = errno;
    if (thread->event_fd >= 0) {
        if (base_thread_start(&thread->thread, run, thread)) {
            *ret_thread = thread;
            return TORC_OK;
        }
        error = errno;
        close(thread->event_fd);
    }
    pthread_mutex_destroy(&thread->mutex);
    pthread_cond_destroy(&thread->wake);
    base_free(allocator, thread, sizeof *thread);
    errno = error;
    return TORC_IO;
}

enum torc_status store_thread_submit(struct store_thread *thread, struct store_request *request)
{
    if (thread->submitted_count == thread->requests_max)
        return TORC_FULL;
    TORC_ASSERT(request->kind != STORE_REQUEST_WRITE || request->u.write.count > 0);
    if (request->kind == STORE_REQUEST_WRITE)
        for (size_t i = 0; i < request->u.write.count; i++)
            if (request->u.write.records[i].payload.size > thread->payload_max)
                return TORC_TOO_LARGE;
    thread->submitted_count++;
    pthread_mutex_lock(&thread->mutex);
    TORC_ASSERT(!thread->stopping);
    chain_add(&thread->submitted, request);
    pthread_mutex_unlock(&thread->mutex);
    pthread_cond_signal(
        &thread->wake); /* Earlier, the thread would wake only to wait for the mutex. */
    return TORC_OK;
}

int store_thread_fd(const struct store_thread *thread)
{
    return thread->event_fd;
}

struct store_request *store_thread_take(struct store_thread *thread)
{
    /* Reset the event before taking the requests. A request that finishes in between then sets it
     * again. */
    uint64_t events;
    ssize_t size = read(thread->event_fd, &events, sizeof events);
    TORC_ASSERT(size == sizeof events || errno == EAGAIN);
    pthread_mutex_lock(&thread->mutex);
    struct chain taken = chain_take(&thread->finished);
    pthread_mutex_unlock(&thread->mutex);
    for (struct store_request *request = taken.head; request != NULL; request = request->next)
        thread->submitted_count--;
    return taken.head;
}

struct store_request *store_thread_stop(struct store_thread *thread)
{
    pthread_mutex_lock(&thread->mutex);
    thread->stopping = true;
    pthread_cond_signal(&thread->wake);
    pthread_mutex_unlock(&thread->mutex);
    int joined = pthread_join(thread->thread, NULL);
    TORC_ASSERT(joined == 0);
    struct store_request *finished = store_thread_take(thread);
    TORC_ASSERT(thread->submitted_count == 0);
    close(thread->event_fd);
    pthread_mutex_destroy(&thread->mutex);
    pthread_cond_destroy(&thread->wake);
    base_array_free(base_allocator_system(), thread->records, &thread->record_capacity,
                    sizeof *thread->records);
    base_free(base_allocator_system(), thread, sizeof *thread);
    return finished;
}
