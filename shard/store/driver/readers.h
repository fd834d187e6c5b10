/*
 * shard/store/driver/readers -- threads that read the state's files, so that the loop never waits for the
 * disk.
 *
 * The loop submits a job, a thread runs it, and the loop collects it again. Jobs of one kind start in
 * the order in which they were submitted. Each kind has threads of its own, so a long walk never
 * delays the get of a client. A thread starts when a job would otherwise have to wait, so a node
 * whose data is cached has none.
 *
 * Only the loop's thread calls these functions. Callers bound the number of their jobs.
 */
#ifndef TORC_SHARD_STORE_DRIVER_READERS_H
#define TORC_SHARD_STORE_DRIVER_READERS_H

enum store_read_kind {
    STORE_READ_GET,
    STORE_READ_PATIENT_GET, /* No client waits for it, so several share a thread even on a slow disk. */
    STORE_READ_WALK,
    STORE_READ_KINDS,
};

enum {
    /* A thread has one read in flight. At 1 ms for a read, these make 64,000 reads a second. */
    STORE_READERS_GET_THREADS_MAX = 64,
    STORE_READERS_PATIENT_THREADS_MAX = 8,
    STORE_READERS_WALK_THREADS_MAX = 4,
};

/* A member of the caller's own struct, which must live until `done` is called. */
struct store_read_job {
    void (*run)(struct store_read_job *job);  /* Called in a reader thread. */
    void (*done)(struct store_read_job *job); /* Called in the loop. It may submit or free jobs. */
    /* The loop needs its result only together with those of other early jobs, so they share a wake-up. */
    bool is_early;
    struct store_read_job *next; /* For this module's use. */
};

struct store_readers;

struct store_readers *store_readers_new(void);
/* Waits for all jobs, also for those that a `done` submits meanwhile, and calls their `done`. */
void store_readers_free(struct store_readers *readers);

/* A walk starts at once. A get starts at the next store_readers_start or store_readers_wait. */
void store_readers_submit(struct store_readers *readers, enum store_read_kind kind,
                          struct store_read_job *job);
/* Hands the submitted gets to the threads. The loop calls it each time before it sleeps, so that the
 * gets of a turn share their wake-ups. */
void store_readers_start(struct store_readers *readers);
/* A descriptor that becomes readable when jobs should be collected. */
int store_readers_fd(const struct store_readers *readers);
/* Calls `done` for each job that has run. Never waits. */
void store_readers_collect(struct store_readers *readers);
/* The same, but first waits until a job has run. At least one job must be in flight. */
void store_readers_wait(struct store_readers *readers);

#endif /* TORC_SHARD_STORE_DRIVER_READERS_H */
