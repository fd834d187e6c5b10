/* WATCH on keys that are written and deleted again, so that they look unchanged. EXEC must fail if any
 * client sent such a write after the reply to WATCH, and had its reply before EXEC was sent. */
#include "tests/sim/jobs/jobs_int.h"

static void committed(struct job *job)
{
    if (job->flash.must_fail && job->outcome == HISTORY_OK)
        job_fail(job, "EXEC succeeds although a watched key was written");
    job->sim->coverage->watches_judged += job->flash.must_fail;
}

static void commit(struct job *job)
{
    if (!job->watches)
        return;
    job->flash.must_fail = job->sim->jobs->flash_tick > job->flash.watched_tick;
    job_add(job, "%s t:f2", sim_chance(job->sim, 700) ? "INCR" : "GET");
    job_send(job, JOB_EXEC, committed);
}

static void note_write(struct job *job)
{
    if (job->outcome == HISTORY_OK && job->flash.asked_tick > job->sim->jobs->flash_tick)
        job->sim->jobs->flash_tick = job->flash.asked_tick;
}

static void flashed(struct job *job)
{
    note_write(job);
    commit(job);
}

static void written(struct job *job)
{
    note_write(job);
    if (job->outcome != HISTORY_OK)
        return;
    job_add(job, "DEL t:f0 t:f1");
    job_send(job, 0, commit);
}

/* Writes and deletes in one step, or in two. */
static void flash(struct job *job)
{
    job->flash.asked_tick = ++job->sim->tick;
    job_add(job, "SET t:f%u 1", job_draw(job, 2));
    if (job->is_last && sim_chance(job->sim, 500)) {
        job_send(job, JOB_PLAIN, written);
        return;
    }
    job_add(job, "DEL t:f0 t:f1");
    job_send(job, 0, flashed);
}

/* Gives other clients time to write, or writes itself. */
static void watched(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    job->flash.watched_tick = ++job->sim->tick;
    if (sim_chance(job->sim, 300)) {
        flash(job);
        return;
    }
    job_add(job, "MGET t:f0 t:f1 t:f2");
    job_send(job, JOB_READS, commit);
}

bool flash_begin(struct job *job)
{
    if (!job->is_last || sim_chance(job->sim, 400)) {
        flash(job);
        return true;
    }
    job_watch(job, "t:f0 t:f1");
    job_add(job, "PING");
    job_send(job, JOB_PLAIN, watched);
    return true;
}
