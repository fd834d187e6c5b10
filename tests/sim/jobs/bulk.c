/*
 * A script pushes many copies of a new stamp to a list, and trims the list to some of them. So its commit has
 * several parts, and garbage that owns pages of the same commit. Readers must see a whole list with one stamp.
 * The list is never empty again, so no blocking command may time out on it.
 */
#include "tests/sim/jobs/jobs_int.h"

enum { BULK_LENGTH = 12, BULK_RUSH_US = 100000 };

static const char refill[] = "for i = 1, 2 * ARGV[3] do redis.call('RPUSH', ARGV[1], ARGV[2]) end "
                             "return redis.call('LTRIM', ARGV[1], -ARGV[3], -1)";

static void refilled(struct job *job)
{
    job->sim->jobs->bulk.is_busy = false;
    job->sim->jobs->bulk.is_filled |= job->outcome == HISTORY_OK;
}

static void listed(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    if (job->value_count != BULK_LENGTH)
        job_fail(job, "the list has %d elements", BULK_LENGTH);
    for (uint32_t i = 1; i < BULK_LENGTH; i++) {
        if (job_number(job, i) != job_number(job, 0))
            job_fail(job, "the elements of the list differ");
    }
}

static void rotated(struct job *job)
{
    if (job->outcome == HISTORY_OK && job_words(job)[0] == '\0')
        job_fail(job, "the list is never empty");
}

bool bulk_begin(struct job *job)
{
    struct sim_bulk *bulk = &job->sim->jobs->bulk;
    if (!job_is_served(job) || (bulk->is_busy && !bulk->is_filled))
        return false;
    if (!bulk->is_filled || (!bulk->is_busy && !job_rushes(job) && sim_chance(job->sim, 400))) {
        bulk->is_busy = true;
        job->script = refill;
        job_add(job, "t:k %020u %d", ++bulk->stamp, BULK_LENGTH);
        job_rush(job, BULK_RUSH_US);
        job_send(job, JOB_WORDS, refilled);
    } else if (!job_rushes(job) && sim_chance(job->sim, 600)) {
        job_add(job, "BLMOVE t:k t:k LEFT RIGHT 0.05");
        job_send(job, JOB_WORDS | JOB_PLAIN, rotated);
    } else {
        job_add(job, "LRANGE t:k 0 -1");
        job_send(job, JOB_PLAIN, listed);
    }
    return true;
}
