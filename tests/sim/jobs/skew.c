/* Write skew. A client creates one of three keys only if it has found all of them absent, so at most one
 * ever exists. Two such clients write different keys: only the checks of their reads keep them apart. The
 * key is also renamed, is deleted, and expires. */
#include "tests/sim/jobs/jobs_int.h"

#define SKEW_ALL "t:s0 t:s1 t:s2"
enum { SKEW_KEYS = 3, SKEW_LIFE_MS_MAX = 1000 };

static const char claim[] =
    "local count = redis.call('EXISTS', ARGV[1], ARGV[2], ARGV[3]) "
    "if count == 0 then redis.call('SET', ARGV[ARGV[4] + 1], 1, 'PX', ARGV[5]) end "
    "return count";

static void counted(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    if (job_number(job, 0) > 1)
        job_fail(job, "several keys exist that exclude each other");
    job->sim->coverage->skew_counts++;
    if (job->watches && job_number(job, 0) == 0) {
        job_add(job, "SET t:s%u 1", job_draw(job, SKEW_KEYS));
        job_send(job, JOB_EXEC, NULL);
    }
}

bool skew_begin(struct job *job)
{
    uint32_t key = job_draw(job, SKEW_KEYS);
    if (sim_chance(job->sim, 350)) {
        job->script = claim;
        job_add(job, SKEW_ALL " %u %u", key, 1 + job_draw(job, SKEW_LIFE_MS_MAX));
        job_send(job, 0, counted);
    } else if (sim_chance(job->sim, 400)) {
        if (job->is_last)
            job_watch(job, SKEW_ALL);
        job_add(job, "EXISTS " SKEW_ALL);
        job_send(job, JOB_READS, counted);
    } else if (sim_chance(job->sim, 600)) {
        job_add(job, "DEL " SKEW_ALL);
        job_send(job, 0, counted);
    } else {
        job_add(job, "RENAME t:s%u t:s%u", key, (key + 1) % SKEW_KEYS);
        job_send(job, 0, NULL);
    }
    return true;
}
