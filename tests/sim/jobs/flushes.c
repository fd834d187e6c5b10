/*
 * One database has several families of four keys, and FLUSHDB empties it. MSET gives all keys of a family a new stamp,
 * so every snapshot of a family has four equal values, also if a flush and a commit overlap.
 *
 * A stamp must be gone if a flush was sent after its write had ended, and has ended before the read was sent. A family
 * must have keys if no flush can have followed its last write. Further keys with expiries and pages give the purge work.
 */
#include "tests/sim/jobs/jobs_int.h"

enum { FLUSHES_RUSH_US = 50000 };

static void written(struct job *job)
{
    struct sim_flushes *flushes = &job->sim->jobs->flushes;
    if (job->outcome != HISTORY_OK)
        return;
    flushes->ended[job->flushes.stamp - 1] = ++flushes->tick;
    if (job->flushes.quiet_at != 0)
        flushes->filled_at[job->flushes.family] = job->flushes.quiet_at;
}

static void family_write(struct job *job, struct sim_flushes *flushes)
{
    flushes->ended = base_array_reserve(job->sim->allocator, flushes->ended, &flushes->capacity,
                                        flushes->count + 1, sizeof(*flushes->ended));
    flushes->ended[flushes->count++] = UINT64_MAX;
    uint32_t stamp = job->flushes.stamp = (uint32_t)flushes->count, family = job->flushes.family;
    job->flushes.quiet_at = flushes->open_count == 0 ? flushes->sent_count + 1 : 0;
    job_add(job, "MSET t:f%u.0 %u t:f%u.1 %u t:f%u.2 %u t:f%u.3 %u", family, stamp, family, stamp,
            family, stamp, family, stamp);
    job_send(job, 0, written);
}

static void family_seen(struct job *job)
{
    const struct sim_flushes *flushes = &job->sim->jobs->flushes;
    if (job->outcome != HISTORY_OK)
        return;
    uint64_t stamp = (uint64_t)job_number(job, 0);
    for (uint32_t i = 1; i < job->value_count; i++) {
        if ((uint64_t)job_number(job, i) != stamp)
            job_fail(job, "the keys of family %u differ", job->flushes.family);
    }
    if (stamp > flushes->count || (stamp != 0 && flushes->ended[stamp - 1] < job->flushes.tick))
        job_fail(job, "stamp %llu has outlived a flush", (unsigned long long)stamp);
    if (stamp == 0 && job->flushes.quiet_at == flushes->sent_count + 1)
        job_fail(job, "family %u is gone without a flush", job->flushes.family);
}

static void family_read(struct job *job, const struct sim_flushes *flushes)
{
    uint32_t family = job->flushes.family;
    job->flushes.tick = flushes->flushed_tick;
    job->flushes.quiet_at = flushes->filled_at[family];
    job_add(job, "MGET t:f%u.0 t:f%u.1 t:f%u.2 t:f%u.3", family, family, family, family);
    job_send(job, JOB_READS, family_seen);
}

/* A flush with an unknown outcome stays open, since it may take effect later. */
static void flushed(struct job *job)
{
    struct sim_flushes *flushes = &job->sim->jobs->flushes;
    flushes->open_count -= job->outcome != HISTORY_UNKNOWN;
    if (job->outcome != HISTORY_OK)
        return;
    job->sim->coverage->databases_flushed++;
    if (job->flushes.tick > flushes->flushed_tick)
        flushes->flushed_tick = job->flushes.tick;
    if (job->is_last)
        family_read(job, flushes);
}

static void flush(struct job *job, struct sim_flushes *flushes)
{
    job->flushes.tick = ++flushes->tick;
    flushes->sent_count++;
    flushes->open_count++;
    if (sim_chance(job->sim, 300))
        job_rush(job, FLUSHES_RUSH_US);
    job_add(job, "FLUSHDB");
    job_send(job, JOB_PLAIN, flushed);
}

static void other_write(struct job *job)
{
    uint32_t key = job_draw(job, 8);
    if (sim_chance(job->sim, 500))
        job_add(job, "SET t:fs%u 1 PX %u", key, 1 + job_draw(job, 2000));
    else
        job_add(job, "HSET t:fh%u %u 1 %u 1", key, job_draw(job, 50), job_draw(job, 50));
    job_send(job, JOB_PLAIN, NULL);
}

bool flushes_begin(struct job *job)
{
    struct sim_flushes *flushes = &job->sim->jobs->flushes;
    if (!job_is_served(job))
        return false;
    job->database = FLUSHES_DATABASE;
    job->flushes.family = job_draw(job, FLUSHES_FAMILIES);
    uint32_t choice = job_draw(job, 100);
    if (choice < (job_rushes(job) ? 5 : 20) && swaps_fit(&job->sim->options))
        flush(job, flushes);
    else if (choice < 55)
        family_write(job, flushes);
    else if (choice < 85)
        family_read(job, flushes);
    else
        other_write(job);
    return true;
}
