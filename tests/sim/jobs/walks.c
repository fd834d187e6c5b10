/*
 * A script creates a generation of keys, and deletes the one before. A client that has seen one of the new keys
 * must get all of them from KEYS, although a shard makes the writes of a long transaction part by part.
 * shard/leader/service_reads.c keeps this rule.
 */
#include "tests/sim/jobs/jobs_int.h"

enum { WALKS_KEYS = 5, WALKS_RUSH_US = 100000 };

static void listed(struct job *job)
{
    if (job->outcome != HISTORY_OK || job->walks.generation != job->sim->jobs->walks.generation)
        return;
    if (job->value_count != WALKS_KEYS)
        job_fail(job, "a transaction has created %d keys", WALKS_KEYS);
    job->sim->coverage->walks_judged++;
}

static void looked(struct job *job)
{
    if (job->outcome != HISTORY_OK || job_number(job, 0) == 0 || !job->is_last)
        return;
    job_add(job, "KEYS t:v%u.*", job->walks.generation);
    job_send(job, JOB_PLAIN, listed);
}

static void created(struct job *job)
{
    job->sim->jobs->walks.is_busy = false;
}

bool walks_begin(struct job *job)
{
    struct sim_walks *walks = &job->sim->jobs->walks;
    if (walks->is_busy) {
        job->walks.generation = walks->generation;
        job_add(job, "GET t:v%u.0", walks->generation);
        job_send(job, JOB_PLAIN, looked);
        return true;
    }
    if (job_rushes(job))
        return false;
    walks->is_busy = true;
    walks->generation++;
    for (uint32_t i = 0; i < WALKS_KEYS; i++) {
        job_add(job, "SET t:v%u.%u 1", walks->generation, i);
        job_add(job, "DEL t:v%u.%u", walks->generation - 1, i);
    }
    job_rush(job, WALKS_RUSH_US);
    job_send(job, JOB_WORDS | JOB_UNDECLARED, created);
    return true;
}
