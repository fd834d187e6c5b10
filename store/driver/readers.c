#include "store/driver/readers.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/thread.h"
#include "store/driver/background.h"

struct jobs {
    struct store_read_job *first, *last;
    size_t count;
};

/* The threads of one kind of job. */
struct crew {
    struct store_readers *readers;
    pthread_cond_t wake;
    struct jobs waiting;
    size_t idle_count; /* Threads that run no job. */
    size_t thread_count, threads_max;
    pthread_t threads[STORE_READERS_GET_THREADS_MAX];
};

struct store_readers {
    pthread_mutex_t mutex; /* Guards the lists of jobs, idle_count and `stopping`. */
    struct crew crews[STORE_READ_KINDS];
    struct jobs finished;
    bool stopping;
    int event_fd;
    size_t in_flight; /* Submitted, and not collected yet. */
};

static void push(struct jobs *jobs, struct store_read_job *job)
{
    job->next = NULL;
    if (jobs->count++ == 0)
        jobs->first = job;
    else
        jobs->last->next = job;
    jobs->last = job;
}

static struct store_read_job *pop(struct jobs *jobs)
{
    struct store_read_job *job = jobs->first;
    jobs->first = job->next;
    jobs->count--;
    return job;
}

/* Only the first of the finished jobs wakes the loop, which then collects all of them. */
static void finish(struct store_readers *readers, struct store_read_job *job)
{
    push(&readers->finished, job);
    if (readers->finished.count == 1)
        (void)eventfd_write(readers->event_fd, 1);
}

static void *work(void *context)
{
    struct crew *crew = context;
    struct store_readers *readers = crew->readers;
    pthread_mutex_lock(&readers->mutex);
    while (!readers->stopping) {
        if (crew->waiting.count == 0) {
            pthread_cond_wait(&crew->wake, &readers->mutex);
            continue;
        }
        struct store_read_job *job = pop(&crew->waiting);
        crew->idle_count--;
        pthread_mutex_unlock(&readers->mutex);
        job->run(job);
        pthread_mutex_lock(&readers->mutex);
        crew->idle_count++;
        finish(readers, job);
    }
    pthread_mutex_unlock(&readers->mutex);
    return NULL;
}

struct store_readers *store_readers_new(void)
{
    struct store_readers *readers = calloc(1, sizeof(*readers));
    TORC_ASSERT(readers != NULL);
    readers->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    TORC_ASSERT(readers->event_fd >= 0);
    pthread_mutex_init(&readers->mutex, NULL);
    for (size_t kind = 0; kind < STORE_READ_KINDS; kind++) {
        readers->crews[kind].readers = readers;
        pthread_cond_init(&readers->crews[kind].wake, NULL);
    }
    readers->crews[STORE_READ_GET].threads_max = STORE_READERS_GET_THREADS_MAX;
    readers->crews[STORE_READ_WALK].threads_max = STORE_READERS_WALK_THREADS_MAX;
    return readers;
}

void store_readers_free(struct store_readers *readers)
{
    while (readers->in_flight > 0)
        store_readers_wait(readers);
    pthread_mutex_lock(&readers->mutex);
    readers->stopping = true;
    pthread_mutex_unlock(&readers->mutex);
    for (size_t kind = 0; kind < STORE_READ_KINDS; kind++) {
        struct crew *crew = &readers->crews[kind];
        pthread_cond_broadcast(&crew->wake);
        for (size_t i = 0; i < crew->thread_count; i++)
            pthread_join(crew->threads[i], NULL);
        pthread_cond_destroy(&crew->wake);
    }
    pthread_mutex_destroy(&readers->mutex);
    close(readers->event_fd);
    free(readers);
}

void store_readers_submit(struct store_readers *readers, enum store_read_kind kind,
                          struct store_read_job *job)
{
    struct crew *crew = &readers->crews[kind];
    readers->in_flight++;
    pthread_mutex_lock(&readers->mutex);
    if (crew->waiting.count >= crew->idle_count && crew->thread_count < crew->threads_max &&
        base_thread_start(&crew->threads[crew->thread_count], work, crew)) {
        crew->thread_count++;
        crew->idle_count++;
    }
    if (crew->thread_count > 0) {
        push(&crew->waiting, job);
    } else { /* The system has no thread to spare. A slow node is better than none. */
        job->run(job);
        finish(readers, job);
    }
    pthread_mutex_unlock(&readers->mutex);
    pthread_cond_signal(&crew->wake);
}

int store_readers_fd(const struct store_readers *readers)
{
    return readers->event_fd;
}

void store_readers_collect(struct store_readers *readers)
{
    /* The descriptor is reset first. Otherwise the signal for a later job could be lost. */
    eventfd_t signals;
    (void)eventfd_read(readers->event_fd, &signals);
    pthread_mutex_lock(&readers->mutex);
    struct jobs finished = readers->finished;
    readers->finished = (struct jobs){0};
    pthread_mutex_unlock(&readers->mutex);
    while (finished.count > 0) {
        struct store_read_job *job = pop(&finished);
        readers->in_flight--;
        job->done(job);
    }
}

void store_readers_wait(struct store_readers *readers)
{
    TORC_ASSERT(readers->in_flight > 0);
    struct pollfd finished = {.fd = readers->event_fd, .events = POLLIN};
    (void)poll(&finished, 1, -1);
    store_readers_collect(readers);
}
