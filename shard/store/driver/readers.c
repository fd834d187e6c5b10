#include "shard/store/driver/readers.h"

#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/thread.h"

/*
 * To wake a thread, and the loop again, costs more than a get from the page cache. So gets that are
 * quick share a thread, and the loop hears of them together. Slow ones get a thread each.
 */
enum {
    SHARE_NS = 300 * 1000,    /* A thread gets jobs that together take about so long. */
    JOB_NS_MAX = 1000 * 1000, /* A longer job counts as this, so that one outlier changes little. */
    STUCK_NS = 2 * 1000 * 1000, /* If no job has begun for so long, the disk has become slow. */
    AVERAGE_JOBS = 16,
    /* While so many woken threads wait for a processor, a further one would only wait too. Each of them wakes
     * the next ones when it runs. Meanwhile threads that end a job take the next one, and need no wake-up. */
    WAKING_MAX = 2,
    EARLY_JOBS_TOLD = 8, /* The loop hears of early jobs when so many have ended, or all. */
    /* So many patient gets share a thread, which then rarely sleeps without work. They fill the gaps that the
     * gets of waiting clients leave on the processors. */
    PATIENT_JOBS_SHARED = 8,
    PATIENT_JOBS_TOLD = 32,
};

struct jobs {
    struct store_read_job *first, *last;
    size_t count;
};

struct reader {
    struct crew *crew;
    pthread_t thread;
    sem_t wake;
    struct reader *next; /* Among those that sleep, or that are to be woken. */
};

/* The threads of one kind of job. */
struct crew {
    struct store_readers *readers;
    struct jobs unstarted; /* Gets that wait for store_readers_start. Only the loop uses it. */
    struct jobs waiting;
    size_t early_count; /* Early jobs that wait or run. */
    size_t early_told;  /* The loop hears of them when so many jobs have ended, or all. */
    size_t jobs_shared; /* So many jobs share a thread, however slow they are. */
    /* The thread that went to sleep last wakes first: the processor's cache still has its memory. */
    struct reader *sleeping;
    size_t awake_count, running_count; /* Threads that do not sleep, and those that run a job. */
    size_t waking_count;               /* Awake threads that have not got a processor yet. */
    bool shares;                       /* Quick jobs share a thread. */
    uint64_t job_ns;                   /* The moving average of a job's time, if they do. */
    uint64_t moved_ns;                 /* When a job last began, or came into the empty queue. */
    size_t thread_count, threads_max;
    struct reader threads[STORE_READERS_GET_THREADS_MAX];
};

struct store_readers {
    pthread_mutex_t mutex; /* Guards the members up to `stopping`. */
    struct crew crews[STORE_READ_KINDS];
    struct reader *to_wake; /* See unlock. */
    struct jobs finished;
    bool is_signalled; /* The loop was told of the finished jobs. */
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

/* ---- With the mutex held ---- */

/* Wakes threads only after the mutex is free. Otherwise each would run, find it locked, and sleep again. */
static void unlock(struct store_readers *readers)
{
    struct reader *next = readers->to_wake;
    readers->to_wake = NULL;
    pthread_mutex_unlock(&readers->mutex);
    for (struct reader *reader; (reader = next) != NULL;) {
        next = reader->next;
        sem_post(&reader->wake);
    }
}

/* Returns true if the caller must signal the loop. Otherwise a later job does, or one has done it. */
static bool finish(struct crew *crew, struct store_read_job *job)
{
    struct store_readers *readers = crew->readers;
    push(&readers->finished, job);
    crew->early_count -= job->is_early;
    if (readers->is_signalled ||
        (job->is_early && crew->early_count > 0 && readers->finished.count < crew->early_told) ||
        (crew->waiting.count > 0 && readers->finished.count * crew->job_ns < SHARE_NS))
        return false;
    readers->is_signalled = true;
    return true;
}

static void *work(void *context);

/* Wakes a thread, or starts one. False: there is no other. */
static bool add_thread(struct crew *crew)
{
    struct reader *reader = crew->sleeping;
    if (reader != NULL) {
        crew->sleeping = reader->next;
        reader->next = crew->readers->to_wake;
        crew->readers->to_wake = reader;
        return true;
    }
    if (crew->thread_count == crew->threads_max)
        return false;
    reader = &crew->threads[crew->thread_count];
    *reader = (struct reader){.crew = crew};
    sem_init(&reader->wake, 0 /* not shared */, 0);
    /* With the usual stacks of 8 MiB, the readers would take half a GiB of address space. */
    enum { STACK_SIZE = 512 << 10 };
    bool created = base_thread_start_sized(&reader->thread, STACK_SIZE, work, reader);
    crew->thread_count += created;
    return created;
}

/* Has as many threads awake as the jobs need. */
static void staff(struct crew *crew)
{
    size_t wanted = crew->waiting.count + crew->running_count;
    if (crew->job_ns < SHARE_NS)
        wanted = (wanted * crew->job_ns + SHARE_NS - 1) / SHARE_NS;
    wanted = (wanted + crew->jobs_shared - 1) / crew->jobs_shared;
    while (crew->awake_count < wanted && crew->waking_count < WAKING_MAX && add_thread(crew)) {
        crew->awake_count++;
        crew->waking_count++;
    }
}

/* Runs the first job that waits. Does not hold the mutex meanwhile. */
static void run_next(struct crew *crew)
{
    struct store_readers *readers = crew->readers;
    struct store_read_job *job = pop(&crew->waiting);
    uint64_t began_ns = crew->moved_ns = base_clock_ns(CLOCK_MONOTONIC);
    crew->running_count++;
    unlock(readers);
    job->run(job);
    uint64_t took_ns = base_clock_ns(CLOCK_MONOTONIC) - began_ns;
    pthread_mutex_lock(&readers->mutex);
    crew->running_count--;
    if (crew->shares) /* The average stays above 0, or no thread would be wanted. */
        crew->job_ns += (took_ns < JOB_NS_MAX ? took_ns : JOB_NS_MAX) / AVERAGE_JOBS -
                        crew->job_ns / AVERAGE_JOBS;
    if (!finish(crew, job))
        return;
    pthread_mutex_unlock(&readers->mutex); /* The loop needs it at once. */
    (void)eventfd_write(readers->event_fd, 1);
    pthread_mutex_lock(&readers->mutex);
}

static void *work(void *context)
{
    struct reader *reader = context;
    struct crew *crew = reader->crew;
    struct store_readers *readers = crew->readers;
    pthread_mutex_lock(&readers->mutex);
    crew->waking_count--;
    while (!readers->stopping) {
        if (crew->waiting.count > 0) {
            staff(crew);
            run_next(crew);
            continue;
        }
        crew->awake_count--;
        reader->next = crew->sleeping;
        crew->sleeping = reader;
        pthread_mutex_unlock(&readers->mutex);
        while (sem_wait(&reader->wake) != 0)
            continue;
        pthread_mutex_lock(&readers->mutex);
        crew->waking_count--;
    }
    pthread_mutex_unlock(&readers->mutex);
    return NULL;
}

/* ---- In the loop ---- */

static void hand_over(struct crew *crew)
{
    struct store_readers *readers = crew->readers;
    struct jobs *jobs = &crew->unstarted;
    uint64_t at_ns = base_clock_ns(CLOCK_MONOTONIC);
    pthread_mutex_lock(&readers->mutex);
    /* A read that hangs must hold up neither the jobs behind it nor the news of those before it. */
    bool is_stuck = at_ns > crew->moved_ns + STUCK_NS;
    if (is_stuck && crew->waiting.count > 0)
        crew->job_ns = JOB_NS_MAX;
    if (is_stuck && readers->finished.count > 0 && !readers->is_signalled)
        readers->is_signalled = eventfd_write(readers->event_fd, 1) == 0;
    if (crew->waiting.count == 0 && jobs->count > 0)
        crew->moved_ns = at_ns;
    while (jobs->count > 0) {
        crew->early_count += jobs->first->is_early;
        push(&crew->waiting, pop(jobs));
    }
    staff(crew);
    /* The system has no thread to spare. A slow node is better than none. */
    while (crew->thread_count == 0 && crew->waiting.count > 0)
        run_next(crew);
    unlock(readers);
}

struct store_readers *store_readers_new(void)
{
    struct store_readers *readers = calloc(1, sizeof(*readers));
    TORC_ASSERT(readers != NULL);
    readers->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    TORC_ASSERT(readers->event_fd >= 0);
    pthread_mutex_init(&readers->mutex, NULL);
    for (size_t kind = 0; kind < STORE_READ_KINDS; kind++) {
        struct crew *crew = &readers->crews[kind];
        bool is_patient = kind == STORE_READ_PATIENT_GET;
        crew->readers = readers;
        crew->job_ns = JOB_NS_MAX;
        crew->shares = kind != STORE_READ_WALK;
        crew->early_told = is_patient ? PATIENT_JOBS_TOLD : EARLY_JOBS_TOLD;
        crew->jobs_shared = is_patient ? PATIENT_JOBS_SHARED : 1;
    }
    readers->crews[STORE_READ_GET].threads_max = STORE_READERS_GET_THREADS_MAX;
    readers->crews[STORE_READ_PATIENT_GET].threads_max = STORE_READERS_PATIENT_THREADS_MAX;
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
        for (size_t i = 0; i < crew->thread_count; i++) {
            sem_post(&crew->threads[i].wake);
            pthread_join(crew->threads[i].thread, NULL);
            sem_destroy(&crew->threads[i].wake);
        }
    }
    pthread_mutex_destroy(&readers->mutex);
    close(readers->event_fd);
    free(readers);
}

void store_readers_submit(struct store_readers *readers, enum store_read_kind kind,
                          struct store_read_job *job)
{
    readers->in_flight++;
    push(&readers->crews[kind].unstarted, job);
    if (kind == STORE_READ_WALK)
        hand_over(&readers->crews[kind]);
}

void store_readers_start(struct store_readers *readers)
{
    if (readers->in_flight == 0)
        return;
    hand_over(&readers->crews[STORE_READ_GET]);
    hand_over(&readers->crews[STORE_READ_PATIENT_GET]);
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
    readers->is_signalled = false;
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
    store_readers_start(readers);
    struct pollfd finished = {.fd = readers->event_fd, .events = POLLIN};
    (void)poll(&finished, 1, -1);
    store_readers_collect(readers);
}
