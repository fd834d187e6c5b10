/*
 * Clients scan a set while others change it. Each step must advance the cursor, and a whole scan must return
 * each member that was there all the time, once. lib/collection/elements.c keeps these rules.
 */
#include <stdlib.h>

#include "tests/sim/jobs/jobs_int.h"

/* These members always stay. The first two have the same hash in the set's tree, and the last one is too
 * long for a flat set. */
static const char *const lasting[] = {
    "s2935628", "s471974",
    "a",        "b",
    "c",        "d",
    "e",        "f................................................................"};
enum {
    LASTING_COUNT = sizeof(lasting) / sizeof(lasting[0]),
    PASSING_COUNT = 12,
    STEP_COUNT_MAX = 4
};

static void filled(struct job *job)
{
    job->sim->jobs->cursors.is_filled |= job->outcome == HISTORY_OK;
}

static void scan_end(struct job *job, struct sim_cursors *scan)
{
    for (uint32_t i = 0; i < LASTING_COUNT; i++) {
        if ((scan->seen >> i & 1) == 0)
            job_fail(job, "a scan has missed the member %s", lasting[i]);
    }
    scan->seen = 0;
    job->sim->coverage->sets_scanned++;
}

static void stepped(struct job *job);

static void step_send(struct job *job)
{
    struct sim_cursors *scan = &job->sim->jobs->cursors;
    scan->is_busy = true;
    job_add(job, "SSCAN t:u %llu COUNT %u", (unsigned long long)scan->cursor,
            1 + job_draw(job, STEP_COUNT_MAX));
    job_send(job, JOB_WORDS | JOB_READS, stepped);
}

static void stepped(struct job *job)
{
    struct sim_cursors *scan = &job->sim->jobs->cursors;
    scan->is_busy = false;
    if (job->outcome != HISTORY_OK)
        return;
    for (uint32_t i = 0; i < LASTING_COUNT; i++) {
        char word[JOB_TEXT_SIZE];
        snprintf(word, sizeof(word), " %s ", lasting[i]);
        uint32_t bit = (uint32_t)(strstr(job_words(job), word) != NULL) << i;
        if ((scan->seen & bit) != 0)
            job_fail(job, "a scan returns the member %s twice", lasting[i]);
        scan->seen |= bit;
    }
    uint64_t cursor = strtoull(job_words(job), NULL, 10);
    if (cursor == 0)
        scan_end(job, scan);
    else if (cursor <= scan->cursor)
        job_fail(job, "the cursor does not advance");
    scan->cursor = cursor;
    /* A run has few of these jobs. With one step in each, hardly any scan would reach its end. */
    if (cursor != 0 && sim_chance(job->sim, 700))
        step_send(job);
}

bool cursors_begin(struct job *job)
{
    struct sim_cursors *scan = &job->sim->jobs->cursors;
    if (!job_is_served(job))
        return false;
    if (!scan->is_filled) {
        for (uint32_t i = 0; i < LASTING_COUNT; i++)
            job_add(job, "SADD t:u %s", lasting[i]);
        job_send(job, JOB_WORDS, filled);
    } else if (scan->is_busy || sim_chance(job->sim, 300)) {
        const char *command = sim_chance(job->sim, 500) ? "SADD" : "SREM";
        job_add(job, "%s t:u p%u................", command, job_draw(job, PASSING_COUNT));
        job_send(job, JOB_WORDS, NULL);
    } else {
        step_send(job);
    }
    return true;
}
