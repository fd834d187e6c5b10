#include "admin/services/record/upkeep.h"

#include <stdatomic.h>
#include <time.h>

#include "admin/cli/report.h"
#include "admin/client/cut/cut.h"
#include "admin/data/history/check/scrub.h"
#include "admin/data/history/prune/prune.h"
#include "admin/services/frame/log.h"
#include "admin/services/record/workers.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

enum { RUNS_PER_KEEP = 20, PAUSE_MS_MIN = 1000, PAUSE_MS_MAX = 60000 };

enum { PRUNER, SCRUBBER, THREADS };

struct recorder_upkeep {
    struct admin_lines *lines;
    struct admin_history_retention *retention;
    uint64_t verify_rate;
    struct admin_objects *objects[THREADS];
    pthread_t threads[THREADS];
    size_t thread_count;
    atomic_bool is_ending;
    pthread_mutex_t mutex; /* It guards the rest. */
    pthread_cond_t has_changed;
    struct admin_history_written written;
    uint64_t oldest_ms, keep_ms, newest;
    const struct admin_history_finding
        *finding; /* The scrubber waits until the recorder has taken it. */
};

static bool is_ending(void *context)
{
    return ((struct recorder_upkeep *)context)->is_ending;
}

static bool pause_for(void *context, uint64_t ms)
{
    struct recorder_upkeep *upkeep = context;
    const struct timespec until = base_clock_after(ms);
    pthread_mutex_lock(&upkeep->mutex);
    while (!upkeep->is_ending && pthread_cond_clockwait(&upkeep->has_changed, &upkeep->mutex,
                                                        CLOCK_MONOTONIC, &until) == 0)
        continue;
    pthread_mutex_unlock(&upkeep->mutex);
    return !upkeep->is_ending;
}

/* ---- The pruner ---- */

static void *prune(void *context)
{
    struct recorder_upkeep *upkeep = context;
    struct admin_history_pruner *pruner =
        admin_history_pruner_new(upkeep->objects[PRUNER], UINT64_MAX);
    for (uint64_t warned_ms = 0; !upkeep->is_ending;) {
        struct admin_history_pruning result = admin_history_prune_by(pruner, upkeep->retention);
        uint64_t keep_ms = upkeep->retention->keep_ms;
        pthread_mutex_lock(&upkeep->mutex);
        upkeep->keep_ms = keep_ms;
        upkeep->oldest_ms = result.oldest_ms;
        upkeep->newest = result.newest;
        upkeep->written.kept = result.kept;
        pthread_mutex_unlock(&upkeep->mutex);
        if (result.status != TORC_OK && !upkeep->is_ending &&
            admin_service_warning_is_due(&warned_ms))
            admin_service_log(BASE_LOG_WARN, "history_not_pruned", "old points are not deleted: %s",
                              result.failure);
        if (!result.has_more)
            (void)pause_for(upkeep,
                            base_earlier(keep_ms / RUNS_PER_KEEP + PAUSE_MS_MIN, PAUSE_MS_MAX));
    }
    admin_history_pruner_free(pruner);
    return NULL;
}

/* ---- The scrubber ---- */

static uint64_t on_now(void *)
{
    return admin_now_ms();
}

static struct admin_history_written on_look(void *context)
{
    struct recorder_upkeep *upkeep = context;
    pthread_mutex_lock(&upkeep->mutex);
    const struct admin_history_written written = upkeep->written;
    pthread_mutex_unlock(&upkeep->mutex);
    return written;
}

static void on_tell(void *context, const struct admin_history_finding *finding)
{
    struct recorder_upkeep *upkeep = context;
    pthread_mutex_lock(&upkeep->mutex);
    TORC_ASSERT(upkeep->finding == NULL);
    upkeep->finding = finding;
    admin_lines_wake(upkeep->lines);
    while (upkeep->finding != NULL && !upkeep->is_ending)
        pthread_cond_wait(&upkeep->has_changed, &upkeep->mutex);
    upkeep->finding = NULL;
    pthread_mutex_unlock(&upkeep->mutex);
}

static void *scrub(void *context)
{
    struct recorder_upkeep *upkeep = context;
    struct admin_scrubber *scrubber =
        admin_scrubber_new(&(struct admin_scrub_config){.objects = upkeep->objects[SCRUBBER],
                                                        .bytes_per_second = upkeep->verify_rate,
                                                        .pause_ms = ADMIN_SCRUB_PAUSE_MS,
                                                        .context = upkeep,
                                                        .now_ms = on_now,
                                                        .wait = pause_for,
                                                        .look = on_look,
                                                        .tell = on_tell});
    while (pause_for(upkeep, PAUSE_MS_MIN))
        admin_scrubber_run(scrubber);
    admin_scrubber_free(scrubber);
    return NULL;
}

/* ---- The recorder's thread ---- */

struct recorder_upkeep *recorder_upkeep_start(struct admin_objects *objects,
                                              struct admin_lines *lines,
                                              struct admin_history_retention *retention,
                                              uint64_t verify_rate)
{
    struct recorder_upkeep *upkeep = base_alloc_zero(base_allocator_system(), sizeof(*upkeep));
    upkeep->lines = lines;
    upkeep->retention = retention;
    upkeep->verify_rate = verify_rate;
    pthread_mutex_init(&upkeep->mutex, NULL);
    pthread_cond_init(&upkeep->has_changed, NULL);
    for (size_t i = 0; i < THREADS; i++, upkeep->thread_count++) {
        upkeep->objects[i] = admin_objects_twin(objects);
        upkeep->objects[i]->is_cancelled = is_ending;
        upkeep->objects[i]->cancel_context = upkeep;
        if (!base_thread_start(&upkeep->threads[i], i == PRUNER ? prune : scrub, upkeep)) {
            recorder_upkeep_stop(upkeep);
            return NULL;
        }
    }
    return upkeep;
}

void recorder_upkeep_stop(struct recorder_upkeep *upkeep)
{
    if (upkeep == NULL)
        return;
    pthread_mutex_lock(&upkeep->mutex);
    upkeep->is_ending = true;
    pthread_cond_broadcast(&upkeep->has_changed);
    pthread_mutex_unlock(&upkeep->mutex);
    for (size_t i = 0; i < THREADS; i++) {
        if (i < upkeep->thread_count)
            pthread_join(upkeep->threads[i], NULL);
        admin_objects_close(upkeep->objects[i]);
    }
    pthread_cond_destroy(&upkeep->has_changed);
    pthread_mutex_destroy(&upkeep->mutex);
    base_free(base_allocator_system(), upkeep, sizeof(*upkeep));
}

void recorder_upkeep_exchange(struct recorder_upkeep *upkeep, struct admin_recorder *recorder)
{
    TORC_ASSERT(!upkeep->is_ending);
    pthread_mutex_lock(&upkeep->mutex);
    admin_recorder_set_kept(recorder, upkeep->oldest_ms, upkeep->keep_ms);
    admin_recorder_saw_point(recorder, upkeep->newest);
    if (upkeep->finding != NULL) {
        admin_recorder_found(recorder, upkeep->finding, admin_cut_now_us());
        upkeep->finding = NULL;
        pthread_cond_broadcast(&upkeep->has_changed);
    }
    /* Last, since the scrubber stores the verdict that its finding has changed. */
    upkeep->written = admin_recorder_written(recorder, upkeep->written.kept);
    pthread_mutex_unlock(&upkeep->mutex);
}
