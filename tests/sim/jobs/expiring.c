/*
 * An expiry is an event in the serial order of transactions, like any write.
 *
 * One transaction counts a generation and sets a key that soon expires. So the two go through phases:
 * generation 1 with the key, generation 1 without it, generation 2 with it, and so on. Other
 * transactions read the phase, and increment or read a counter. The counter orders them, and so does
 * real time. In neither order may the phase go back.
 */
#include "tests/sim/jobs/jobs_int.h"

#include "tests/sim/operator.h"

enum { EXPIRING_LIFE_MS_MAX = 100 };

/* Returns the phase in the first two values, and checks it against real time. */
static uint64_t phase_take(struct job *job)
{
    struct sim_expiring *expiring = &job->sim->jobs->expiring;
    uint64_t phase = 2 * (uint64_t)job_number(job, 0) + (job_number(job, 1) == 0);
    if (job_number(job, 0) < 0 || job_number(job, 0) > (int64_t)expiring->renewals)
        job_fail(job, "there were only %llu generations", (unsigned long long)expiring->renewals);
    if (phase < job->expiring.least_phase)
        job_fail(job, "an earlier reply had the later phase %llu",
                 (unsigned long long)job->expiring.least_phase);
    if (phase > expiring->phase) {
        expiring->phase = phase;
        job->sim->coverage->expiries_judged += phase % 2;
    }
    expiring->spans = base_array_reserve(job->sim->allocator, expiring->spans, &expiring->capacity,
                                         (phase + 1) * EXPIRING_COUNTERS, sizeof(*expiring->spans));
    while (expiring->count < (phase + 1) * EXPIRING_COUNTERS)
        expiring->spans[expiring->count++] = (struct expiring_span){INT64_MAX, INT64_MIN};
    return phase;
}

static void counted(struct job *job)
{
    struct sim_expiring *expiring = &job->sim->jobs->expiring;
    if (job->outcome != HISTORY_OK)
        return;
    uint64_t phase = phase_take(job);
    /* An increment comes before the reads of its result. */
    int64_t place = 2 * job_number(job, 2) - job->expiring.increments;
    for (size_t other = 0; other < expiring->count / EXPIRING_COUNTERS; other++) {
        struct expiring_span *span =
            &expiring->spans[other * EXPIRING_COUNTERS + job->expiring.counter];
        if ((other < phase && span->last > place) || (other > phase && span->first < place))
            job_fail(job, "the counter puts phase %llu on the wrong side of phase %zu",
                     (unsigned long long)phase, other);
        if (other == phase && place < span->first)
            span->first = place;
        if (other == phase && place > span->last)
            span->last = place;
    }
}

bool expiring_begin(struct job *job)
{
    struct sim_expiring *expiring = &job->sim->jobs->expiring;
    /* Below that level, a key may expire under the second of two transactions that read it. */
    if (upgrade_first_level(job->sim) < CLUSTER_LEVEL_GUARDS)
        return false;
    bool is_gone = expiring->phase == 0 || expiring->phase % 2 == 1;
    if (sim_chance(job->sim, is_gone ? 300 : 20)) {
        expiring->renewals++;
        job_add(job, "INCR t:eg");
        job_add(job, "SET t:ek 1 PX %u", 1 + job_draw(job, EXPIRING_LIFE_MS_MAX));
        job_send(job, 0, NULL);
        return true;
    }
    job->expiring.least_phase = expiring->phase;
    job->expiring.counter = job_draw(job, EXPIRING_COUNTERS);
    job->expiring.increments = sim_chance(job->sim, 650);
    job_add(job, "MGET t:eg t:ek");
    job_add(job, "%s t:ec%u", job->expiring.increments ? "INCR" : "GET", job->expiring.counter);
    job_send(job, job->expiring.increments ? 0 : JOB_READS, counted);
    return true;
}
