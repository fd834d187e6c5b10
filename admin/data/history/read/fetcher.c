#include "admin/data/history/read/fetcher.h"

#include <stdatomic.h>
#include <time.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

enum {
    THREADS_MAX = ADMIN_LANE_COUNT_MAX,
    /* So many threads may start at first, and so many more whenever the caller has waited long for an object. */
    THREADS_STEP = 8,
    LONG_WAIT_US = 5000,
    STACK_SIZE = 512 << 10,
    CANCEL_POLL_MS = 100,
};

struct admin_fetch {
    struct admin_history_name name;
    uint64_t size;
    bool is_front;
    enum { FETCH_WAITS, FETCH_RUNS, FETCH_IS_DONE } step; /* Under the mutex. */
    atomic_bool is_cancelled;
    struct admin_fetch *next; /* Among those that wait. */
    struct admin_fetched result;
};

struct worker {
    struct admin_fetcher *fetcher;
    struct admin_objects *objects;
    pthread_t thread;
};

struct admin_fetcher {
    struct admin_objects *objects;
    struct worker workers[THREADS_MAX];
    unsigned worker_count, worker_count_wanted, worker_count_max;
    pthread_mutex_t mutex; /* It guards the rest. */
    pthread_cond_t has_work, has_result;
    struct admin_fetch *waiting;
    bool ends;
};

/* The caller holds the mutex. */
static struct admin_fetch **place_of(struct admin_fetcher *fetcher, const struct admin_fetch *fetch)
{
    struct admin_fetch **place = &fetcher->waiting;
    while (*place != fetch)
        place = &(*place)->next;
    return place;
}

/* The same. The mutex is released meanwhile. */
static void fetch_run(struct admin_fetcher *fetcher, struct admin_objects *objects,
                      struct admin_fetch *fetch)
{
    struct admin_fetched *result = &fetch->result;
    *place_of(fetcher, fetch) = fetch->next;
    fetch->step = FETCH_RUNS;
    pthread_mutex_unlock(&fetcher->mutex);
    result->status = fetch->is_front ? admin_objects_get_front(objects, fetch->name.text,
                                                               (size_t)fetch->size, &result->bytes)
                                     : admin_objects_get(objects, fetch->name.text, &result->bytes);
    if (result->status != ADMIN_OBJECTS_OK)
        result->failure = objects->failure;
    pthread_mutex_lock(&fetcher->mutex);
    fetch->step = FETCH_IS_DONE;
    pthread_cond_signal(&fetcher->has_result);
}

static bool is_cancelled(void *context)
{
    struct admin_fetch *fetch = context;
    return atomic_load(&fetch->is_cancelled);
}

static void *work(void *context)
{
    struct worker *worker = context;
    struct admin_fetcher *fetcher = worker->fetcher;
    worker->objects->is_cancelled = is_cancelled;
    pthread_mutex_lock(&fetcher->mutex);
    while (!fetcher->ends) {
        worker->objects->cancel_context = fetcher->waiting;
        if (fetcher->waiting != NULL)
            fetch_run(fetcher, worker->objects, fetcher->waiting);
        else
            pthread_cond_wait(&fetcher->has_work, &fetcher->mutex);
    }
    pthread_mutex_unlock(&fetcher->mutex);
    worker->objects->is_cancelled = NULL;
    return NULL;
}

/* Without a thread, the caller fetches each object when it needs it. */
static void worker_start(struct admin_fetcher *fetcher)
{
    struct worker *worker = &fetcher->workers[fetcher->worker_count];
    *worker = (struct worker){.fetcher = fetcher, .objects = admin_objects_twin(fetcher->objects)};
    if (base_thread_start_sized(&worker->thread, STACK_SIZE, work, worker)) {
        fetcher->worker_count++;
        return;
    }
    admin_objects_close(worker->objects);
    fetcher->worker_count_max = fetcher->worker_count;
}

struct admin_fetcher *admin_fetcher_new(struct admin_objects *objects, unsigned threads)
{
    struct admin_fetcher *fetcher = base_alloc_zero(base_allocator_system(), sizeof(*fetcher));
    TORC_ASSERT(threads <= THREADS_MAX);
    fetcher->objects = objects;
    fetcher->worker_count_max = threads;
    fetcher->worker_count_wanted = THREADS_STEP;
    pthread_mutex_init(&fetcher->mutex, NULL);
    pthread_cond_init(&fetcher->has_work, NULL);
    pthread_cond_init(&fetcher->has_result, NULL);
    return fetcher;
}

void admin_fetcher_free(struct admin_fetcher *fetcher)
{
    pthread_mutex_lock(&fetcher->mutex);
    TORC_ASSERT(fetcher->waiting == NULL);
    fetcher->ends = true;
    pthread_cond_broadcast(&fetcher->has_work);
    pthread_mutex_unlock(&fetcher->mutex);
    for (unsigned i = 0; i < fetcher->worker_count; i++) {
        pthread_join(fetcher->workers[i].thread, NULL);
        admin_objects_close(fetcher->workers[i].objects);
    }
    pthread_cond_destroy(&fetcher->has_work);
    pthread_cond_destroy(&fetcher->has_result);
    pthread_mutex_destroy(&fetcher->mutex);
    base_free(base_allocator_system(), fetcher, sizeof(*fetcher));
}

bool admin_lane_has_room(const struct admin_lane *lane, uint64_t size)
{
    return lane->count == 0 ||
           (lane->count < ADMIN_LANE_COUNT_MAX && lane->size + size <= ADMIN_LANE_SIZE_MAX);
}

void admin_lane_add(struct admin_lane *lane, struct admin_history_name name, uint64_t size,
                    bool is_front)
{
    struct admin_fetcher *fetcher = lane->fetcher;
    struct admin_fetch *fetch = base_alloc_zero(base_allocator_system(), sizeof(*fetch));
    TORC_ASSERT(admin_lane_has_room(lane, size));
    fetch->name = name;
    fetch->size = size;
    fetch->is_front = is_front;
    fetch->result.bytes = base_builder_empty(base_allocator_system());
    lane->fetches[lane->count++] = fetch;
    lane->size += size;
    if (fetcher->worker_count < fetcher->worker_count_max &&
        fetcher->worker_count < fetcher->worker_count_wanted &&
        fetcher->worker_count + 1 < lane->count)
        worker_start(fetcher);
    pthread_mutex_lock(&fetcher->mutex);
    *place_of(fetcher, NULL) = fetch;
    pthread_cond_signal(&fetcher->has_work);
    pthread_mutex_unlock(&fetcher->mutex);
}

/* The caller holds the mutex. */
static void await_result(struct admin_fetcher *fetcher, struct admin_fetch *fetch)
{
    const struct admin_objects *objects = fetcher->objects;
    while (fetch->step == FETCH_RUNS) {
        const struct timespec until = base_clock_after(CANCEL_POLL_MS);
        if (pthread_cond_clockwait(&fetcher->has_result, &fetcher->mutex, CLOCK_MONOTONIC,
                                   &until) != 0 &&
            objects->is_cancelled != NULL && objects->is_cancelled(objects->cancel_context))
            atomic_store(&fetch->is_cancelled, true);
    }
}

bool admin_lane_is_ready(struct admin_lane *lane, size_t at)
{
    TORC_ASSERT(at < lane->count);
    pthread_mutex_lock(&lane->fetcher->mutex);
    bool is_ready = lane->fetches[at]->step == FETCH_IS_DONE;
    pthread_mutex_unlock(&lane->fetcher->mutex);
    return is_ready;
}

const struct admin_fetched *admin_lane_wait(struct admin_lane *lane, size_t at)
{
    struct admin_fetcher *fetcher = lane->fetcher;
    TORC_ASSERT(at < lane->count);
    struct admin_fetch *fetch = lane->fetches[at];
    uint64_t began_us = base_clock_us(CLOCK_MONOTONIC);
    pthread_mutex_lock(&fetcher->mutex);
    if (fetch->step == FETCH_WAITS)
        fetch_run(fetcher, fetcher->objects, fetch);
    await_result(fetcher, fetch);
    pthread_mutex_unlock(&fetcher->mutex);
    if (base_clock_us(CLOCK_MONOTONIC) - began_us >= LONG_WAIT_US)
        fetcher->worker_count_wanted = fetcher->worker_count + THREADS_STEP;
    return &fetch->result;
}

/* Afterwards no thread begins the fetch, and one that has begun it gives up soon. */
static void fetch_cancel(struct admin_fetcher *fetcher, struct admin_fetch *fetch)
{
    atomic_store(&fetch->is_cancelled, true);
    if (fetch->step != FETCH_WAITS)
        return;
    *place_of(fetcher, fetch) = fetch->next;
    fetch->step = FETCH_IS_DONE;
}

void admin_lane_pop(struct admin_lane *lane)
{
    struct admin_fetcher *fetcher = lane->fetcher;
    TORC_ASSERT(lane->count > 0);
    struct admin_fetch *fetch = lane->fetches[0];
    pthread_mutex_lock(&fetcher->mutex);
    fetch_cancel(fetcher, fetch);
    await_result(fetcher, fetch);
    pthread_mutex_unlock(&fetcher->mutex);
    lane->size -= fetch->size;
    memmove(lane->fetches, lane->fetches + 1, --lane->count * sizeof(struct admin_fetch *));
    base_builder_fini(&fetch->result.bytes);
    base_free(base_allocator_system(), fetch, sizeof(*fetch));
}

void admin_lane_clear(struct admin_lane *lane)
{
    pthread_mutex_lock(&lane->fetcher->mutex);
    for (size_t i = 0; i < lane->count; i++)
        fetch_cancel(lane->fetcher, lane->fetches[i]);
    pthread_mutex_unlock(&lane->fetcher->mutex);
    while (lane->count > 0)
        admin_lane_pop(lane);
}
