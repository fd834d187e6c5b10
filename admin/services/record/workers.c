#include "admin/services/record/workers.h"

#include <stdatomic.h>

#include "lib/base/thread.h"

enum {
    THREADS = 8, /* As many as the recorder has puts under way, so that images delay no point. */
    STACK_SIZE = 1 << 20,
};

struct stack {
    struct admin_record_job **jobs;
    size_t count, capacity;
};

struct worker {
    struct recorder_workers *workers;
    struct admin_objects *objects;
    pthread_t thread;
};

struct recorder_workers {
    struct admin_lines *lines;
    atomic_bool is_ending;
    pthread_mutex_t mutex; /* Guards the two stacks. */
    pthread_cond_t has_work;
    /* The newest job runs first, so that a point does not wait for the deletes of a failed try. */
    struct stack waiting, done;
    struct worker list[THREADS];
    size_t count;
};

static void push(struct stack *stack, struct admin_record_job *job)
{
    stack->jobs = base_array_reserve(base_allocator_system(), stack->jobs, &stack->capacity,
                                     stack->count + 1, sizeof(struct admin_record_job *));
    stack->jobs[stack->count++] = job;
}

static bool is_ending(void *context)
{
    return ((struct recorder_workers *)context)->is_ending;
}

static void *work(void *context)
{
    struct worker *worker = context;
    struct recorder_workers *workers = worker->workers;
    pthread_mutex_lock(&workers->mutex);
    while (!workers->is_ending) {
        if (workers->waiting.count == 0) {
            pthread_cond_wait(&workers->has_work, &workers->mutex);
            continue;
        }
        struct admin_record_job *job = workers->waiting.jobs[--workers->waiting.count];
        pthread_mutex_unlock(&workers->mutex);
        admin_record_job_run(job, worker->objects);
        pthread_mutex_lock(&workers->mutex);
        push(&workers->done, job);
        admin_lines_wake(workers->lines);
    }
    pthread_mutex_unlock(&workers->mutex);
    return NULL;
}

struct recorder_workers *recorder_workers_new(struct admin_objects *objects,
                                              struct admin_lines *lines)
{
    struct recorder_workers *workers = base_alloc_zero(base_allocator_system(), sizeof(*workers));
    workers->lines = lines;
    pthread_mutex_init(&workers->mutex, NULL);
    pthread_cond_init(&workers->has_work, NULL);
    for (; workers->count < THREADS; workers->count++) {
        struct worker *worker = &workers->list[workers->count];
        *worker = (struct worker){.workers = workers, .objects = admin_objects_twin(objects)};
        worker->objects->is_cancelled = is_ending;
        worker->objects->cancel_context = workers;
        if (!base_thread_start_sized(&worker->thread, STACK_SIZE, work, worker)) {
            admin_objects_close(worker->objects);
            recorder_workers_free(workers);
            return NULL;
        }
    }
    return workers;
}

void recorder_workers_free(struct recorder_workers *workers)
{
    const struct base_allocator *allocator = base_allocator_system();
    pthread_mutex_lock(&workers->mutex);
    workers->is_ending = true;
    pthread_cond_broadcast(&workers->has_work);
    pthread_mutex_unlock(&workers->mutex);
    for (size_t i = 0; i < workers->count; i++) {
        pthread_join(workers->list[i].thread, NULL);
        admin_objects_close(workers->list[i].objects);
    }
    pthread_cond_destroy(&workers->has_work);
    pthread_mutex_destroy(&workers->mutex);
    base_array_free(allocator, workers->waiting.jobs, &workers->waiting.capacity,
                    sizeof(struct admin_record_job *));
    base_array_free(allocator, workers->done.jobs, &workers->done.capacity,
                    sizeof(struct admin_record_job *));
    base_free(allocator, workers, sizeof(*workers));
}

void recorder_workers_add(struct recorder_workers *workers, struct admin_record_job *job)
{
    pthread_mutex_lock(&workers->mutex);
    push(&workers->waiting, job);
    pthread_cond_signal(&workers->has_work);
    pthread_mutex_unlock(&workers->mutex);
}

struct admin_record_job *recorder_workers_take(struct recorder_workers *workers)
{
    pthread_mutex_lock(&workers->mutex);
    struct admin_record_job *job =
        workers->done.count == 0 ? NULL : workers->done.jobs[--workers->done.count];
    pthread_mutex_unlock(&workers->mutex);
    return job;
}
