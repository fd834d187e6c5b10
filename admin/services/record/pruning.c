#include "admin/services/record/pruning.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <time.h>

#include "admin/data/history/prune/prune.h"
#include "admin/services/frame/log.h"
#include "admin/services/record/needs.h"
#include "lib/base/thread.h"

enum { RUNS_PER_KEEP = 20, PAUSE_S_MAX = 60 };

struct recorder_pruning {
    struct admin_objects *objects;
    struct admin_history_pruner *pruner;
    time_t pause_s;
    pthread_t thread;
    sem_t wake;
    atomic_bool is_ending;
    _Atomic uint64_t oldest_ms;
    atomic_bool has_found_loss;
    pthread_mutex_t mutex; /* It guards `needs`. */
    struct recorder_needs needs;
};

static bool is_ending(void *context)
{
    return ((struct recorder_pruning *)context)->is_ending;
}

/* This thread does not prune meanwhile, and has kept all that the recorder's newest point needs. */
static void loss_seek(struct recorder_pruning *pruning)
{
    pthread_mutex_lock(&pruning->mutex);
    const struct recorder_needs needs = pruning->needs;
    pthread_mutex_unlock(&pruning->mutex);
    if (recorder_needs_are_lost(&needs, pruning->objects))
        pruning->has_found_loss = true;
}

static void *prune(void *context)
{
    struct recorder_pruning *pruning = context;
    uint64_t warned_ms = 0;
    while (!pruning->is_ending) {
        struct admin_history_pruning result = admin_history_prune(pruning->pruner);
        struct timespec until;
        if (result.oldest_ms != 0)
            pruning->oldest_ms = result.oldest_ms;
        if (result.status != TORC_OK && !pruning->is_ending &&
            admin_service_warning_is_due(&warned_ms))
            admin_service_log(BASE_LOG_WARN, "history_not_pruned", "old points are not deleted: %s",
                              result.failure);
        if (result.status == TORC_OK && result.has_more)
            continue;
        if (result.status == TORC_OK)
            loss_seek(pruning);
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += pruning->pause_s;
        (void)sem_clockwait(&pruning->wake, CLOCK_MONOTONIC, &until);
    }
    return NULL;
}

static void release(struct recorder_pruning *pruning)
{
    sem_destroy(&pruning->wake);
    pthread_mutex_destroy(&pruning->mutex);
    admin_history_pruner_free(pruning->pruner);
    admin_objects_close(pruning->objects);
    base_free(base_allocator_system(), pruning, sizeof(*pruning));
}

struct recorder_pruning *recorder_pruning_start(struct admin_objects *objects, uint64_t keep_ms)
{
    struct recorder_pruning *pruning = base_alloc_zero(base_allocator_system(), sizeof(*pruning));
    uint64_t pause_s = keep_ms / 1000 / RUNS_PER_KEEP + 1;
    pruning->objects = admin_objects_twin(objects);
    pruning->objects->is_cancelled = is_ending;
    pruning->objects->cancel_context = pruning;
    pruning->pruner = admin_history_pruner_new(pruning->objects, keep_ms);
    pruning->pause_s = pause_s < PAUSE_S_MAX ? (time_t)pause_s : PAUSE_S_MAX;
    pthread_mutex_init(&pruning->mutex, NULL);
    sem_init(&pruning->wake, 0 /* shared */, 0 /* value */);
    if (base_thread_start(&pruning->thread, prune, pruning))
        return pruning;
    release(pruning);
    return NULL;
}

void recorder_pruning_stop(struct recorder_pruning *pruning)
{
    if (pruning == NULL)
        return;
    pruning->is_ending = true;
    sem_post(&pruning->wake);
    pthread_join(pruning->thread, NULL);
    release(pruning);
}

uint64_t recorder_pruning_oldest_ms(const struct recorder_pruning *pruning)
{
    return pruning->oldest_ms;
}

bool recorder_pruning_watch(struct recorder_pruning *pruning,
                            const struct admin_history_state *state)
{
    pthread_mutex_lock(&pruning->mutex);
    pruning->needs = recorder_needs_of(state);
    pthread_mutex_unlock(&pruning->mutex);
    return !pruning->has_found_loss;
}
