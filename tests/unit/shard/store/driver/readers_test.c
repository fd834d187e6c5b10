#include "shard/store/driver/readers.h"

#include <criterion/criterion.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>

enum { JOBS = 1000 };

static struct store_read_job jobs[JOBS];
static pthread_barrier_t all_running;
static sem_t go_on;
static pthread_t loop;
static size_t done_count;

static void do_nothing(struct store_read_job *job)
{
    (void)job;
}

static void meet_the_others(struct store_read_job *job)
{
    (void)job;
    pthread_barrier_wait(&all_running);
}

static void wait_to_go_on(struct store_read_job *job)
{
    (void)job;
    sem_wait(&go_on);
}

static void count(struct store_read_job *job)
{
    (void)job;
    cr_assert(pthread_equal(pthread_self(), loop));
    done_count++;
}

static void submit(struct store_readers *readers, enum store_read_kind kind, size_t first,
                   size_t end, void (*run)(struct store_read_job *job))
{
    loop = pthread_self();
    for (size_t i = first; i < end; i++) {
        jobs[i] = (struct store_read_job){.run = run, .done = count};
        store_readers_submit(readers, kind, &jobs[i]);
    }
    store_readers_start(readers);
}

Test(store_readers, many_gets_are_in_flight_at_once, .timeout = 60)
{
    struct store_readers *readers = store_readers_new();
    pthread_barrier_init(&all_running, NULL, STORE_READERS_GET_THREADS_MAX);
    submit(readers, STORE_READ_GET, 0, STORE_READERS_GET_THREADS_MAX, meet_the_others);
    store_readers_free(readers);
    cr_assert_eq(done_count, STORE_READERS_GET_THREADS_MAX);
}

/* Quick gets share a thread. If that thread hangs in a read, later turns of the loop wake others. */
Test(store_readers, a_get_that_hangs_holds_up_no_other, .timeout = 60)
{
    enum { QUICK = JOBS - STORE_READERS_GET_THREADS_MAX };
    struct store_readers *readers = store_readers_new();
    struct pollfd finished = {.fd = store_readers_fd(readers), .events = POLLIN};
    submit(readers, STORE_READ_GET, 0, QUICK, do_nothing);
    while (done_count < QUICK)
        store_readers_wait(readers);
    pthread_barrier_init(&all_running, NULL, STORE_READERS_GET_THREADS_MAX);
    submit(readers, STORE_READ_GET, QUICK, JOBS, meet_the_others);
    while (poll(&finished, 1, 1 /* ms */) == 0)
        store_readers_start(readers);
    store_readers_free(readers);
    cr_assert_eq(done_count, JOBS);
}

static sem_t started;

/* A job that ended within store_readers_start would be reported by that very call. */
static void wait_for_start(struct store_read_job *job)
{
    (void)job;
    sem_wait(&started);
}

/* One early job hangs. The loop hears of the other one only once it has looked for a stuck read. */
Test(store_readers, early_gets_share_a_wake_up, .timeout = 60)
{
    struct store_readers *readers = store_readers_new();
    struct pollfd finished = {.fd = store_readers_fd(readers), .events = POLLIN};
    sem_init(&go_on, 0, 0);
    sem_init(&started, 0, 0);
    loop = pthread_self();
    for (size_t i = 0; i < 2; i++) {
        jobs[i] = (struct store_read_job){
            .run = i == 0 ? wait_to_go_on : wait_for_start, .done = count, .is_early = true};
        store_readers_submit(readers, STORE_READ_GET, &jobs[i]);
    }
    store_readers_start(readers);
    sem_post(&started);
    cr_assert_eq(poll(&finished, 1, 100 /* ms */), 0);
    while (poll(&finished, 1, 1 /* ms */) == 0)
        store_readers_start(readers);
    store_readers_collect(readers);
    cr_assert_eq(done_count, 1);
    sem_post(&go_on);
    cr_assert_eq(poll(&finished, 1, -1), 1);
    store_readers_free(readers);
    cr_assert_eq(done_count, 2);
}

/* Both patient gets have one thread, so the second cannot run while the first hangs. Other gets can. */
Test(store_readers, patient_gets_share_a_thread_and_hold_up_no_other, .timeout = 60)
{
    struct store_readers *readers = store_readers_new();
    sem_init(&go_on, 0, 0);
    submit(readers, STORE_READ_PATIENT_GET, 0, 1, wait_to_go_on);
    submit(readers, STORE_READ_PATIENT_GET, 1, 2, do_nothing);
    submit(readers, STORE_READ_GET, 2, JOBS, do_nothing);
    while (done_count < JOBS - 2)
        store_readers_wait(readers);
    (void)poll(NULL, 0, 50 /* ms */);
    store_readers_collect(readers);
    cr_assert_eq(done_count, JOBS - 2);
    sem_post(&go_on);
    store_readers_free(readers);
    cr_assert_eq(done_count, JOBS);
}

Test(store_readers, gets_pass_walks_and_wake_the_loop, .timeout = 60)
{
    enum { WALKS = 2 * STORE_READERS_WALK_THREADS_MAX };
    struct store_readers *readers = store_readers_new();
    struct pollfd finished = {.fd = store_readers_fd(readers), .events = POLLIN};
    sem_init(&go_on, 0, 0);
    submit(readers, STORE_READ_WALK, 0, WALKS, wait_to_go_on);
    cr_assert_eq(poll(&finished, 1, 0), 0);
    submit(readers, STORE_READ_GET, WALKS, JOBS, do_nothing);
    while (done_count < JOBS - WALKS) {
        cr_assert_eq(poll(&finished, 1, -1), 1);
        store_readers_collect(readers);
    }
    for (size_t i = 0; i < WALKS; i++)
        sem_post(&go_on);
    store_readers_free(readers);
    cr_assert_eq(done_count, JOBS);
}
