/*
 * An expiry is an event in the serial order of transactions, like any write.
 *
 * One transaction counts a generation and sets a key that soon expires. So the two go through phases:
 * generation 1 with the key, generation 1 without it, generation 2 with it, and so on. Other
 * transactions read the phase, and increment or read a counter. The counter orders them, and so does
 * real time. In neither order may the phase go back.
 *
 * With --collections a field of a hash expires in the place of the key. Every other generation leaves a
 * lasting field beside it, so that the hash stays.
 */
#include "tests/sim/jobs/jobs_int.h"

#include "tests/sim/operator.h"

enum {
    EXPIRING_LIFE_MS_MAX = 150,
    EXPIRING_RUSH_MS = 300, /* Clients go on reading for so long after the key should expire. */
    EXPIRING_OTHER_KEYS = 4,
    EXPIRING_GENERATIONS = 60,
};

static bool is_of_field(const struct job *job)
{
    return job->sim->options.narrowing.collections;
}

/* Adds the reads of the phase, and those of further keys behind them. */
static void phase_add(struct job *job, const char *keys)
{
    if (!is_of_field(job)) {
        job_add(job, "MGET t:{e}generation t:{e}key%s", keys);
        return;
    }
    job_add(job, "GET t:{e}generation");
    job_add(job, sim_chance(job->sim, 500) ? "HGET t:{e}hash f" : "HEXISTS t:{e}hash f");
    if (keys[0] != '\0')
        job_add(job, "MGET%s", keys);
}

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

/* Notes the step's place in the order of a counter, and checks it against the other phases. */
static void place_take(struct job *job, uint64_t phase, uint32_t counter, int64_t place)
{
    struct sim_expiring *expiring = &job->sim->jobs->expiring;
    for (size_t other = 0; other < expiring->count / EXPIRING_COUNTERS; other++) {
        struct expiring_span *span = &expiring->spans[other * EXPIRING_COUNTERS + counter];
        if ((other < phase && span->last > place) || (other > phase && span->first < place))
            job_fail(job, "counter %u puts phase %llu on the wrong side of phase %zu", counter,
                     (unsigned long long)phase, other);
        if (other == phase && place < span->first)
            span->first = place;
        if (other == phase && place > span->last)
            span->last = place;
    }
}

static void step_send(struct job *job);

static void renewed(struct job *job)
{
    if (job->outcome == HISTORY_OK && job_rushes(job))
        step_send(job);
}

static void renew(struct job *job)
{
    struct sim_expiring *expiring = &job->sim->jobs->expiring;
    uint32_t life_ms = 1 + job_draw(job, EXPIRING_LIFE_MS_MAX);
    expiring->renewals++;
    expiring->renewed_phase = expiring->phase;
    job_rush(job, (life_ms + EXPIRING_RUSH_MS) * UINT64_C(1000));
    job_add(job, "INCR t:{e}generation");
    if (is_of_field(job)) {
        job->writes_pages = true;
        job_add(job, expiring->renewals % 2 == 0 ? "HSET t:{e}hash g 1" : "HDEL t:{e}hash g");
        job_add(job, "HSETEX t:{e}hash PX %u FIELDS 1 f 1", life_ms);
    } else {
        job_add(job, "SET t:{e}key 1 PX %u", life_ms);
    }
    job_send(job, 0, renewed);
}

/* Only few expiries meet two readers and a third group at the right moment. So runs that have the groups
 * and clients for that keep their clients together for many generations. */
static bool wants_next_generation(struct job *job)
{
    const struct sim_options *options = &job->sim->options;
    const struct sim_expiring *expiring = &job->sim->jobs->expiring;
    /* Runs with --collections are short, and need their time for other workloads. */
    uint64_t generations = is_of_field(job) ? EXPIRING_GENERATIONS / 6 : EXPIRING_GENERATIONS;
    return options->groups >= 3 && options->clients >= 8 && options->seed % 2 == 1 &&
           expiring->renewals < generations && expiring->phase % 2 == 1 &&
           expiring->phase > expiring->renewed_phase && sim_chance(job->sim, 400);
}

/* An increment comes before the reads of its result. */
static void incremented(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    place_take(job, phase_take(job), job->expiring.counter, 2 * job_number(job, 2) - 1);
    if (job_rushes(job))
        step_send(job);
}

static void counters_read(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    uint64_t phase = phase_take(job);
    for (uint32_t counter = 0; counter < EXPIRING_COUNTERS; counter++)
        place_take(job, phase, counter, 2 * job_number(job, 2 + counter));
    if (job_rushes(job))
        step_send(job);
}

static void step_send(struct job *job)
{
    const struct sim_expiring *expiring = &job->sim->jobs->expiring;
    if (wants_next_generation(job)) {
        renew(job);
        return;
    }
    job->expiring.least_phase = expiring->phase;
    if (job->client->index % 3 == 0) {
        phase_add(job, " t:ec0 t:ec1 t:ec2");
        job_send(job, !is_of_field(job) && sim_chance(job->sim, 800) ? JOB_PLAIN : JOB_READS,
                 counters_read);
        return;
    }
    job->expiring.counter = job_draw(job, EXPIRING_COUNTERS);
    phase_add(job, "");
    job_add(job, "INCR t:ec%u", job->expiring.counter);
    /* Writers queue for this key. Meanwhile each has locked the phase, but not yet its counter. */
    job_add(job, "SET t:ex%u 1", (uint32_t)(expiring->renewals % EXPIRING_OTHER_KEYS));
    job_send(job, sim_chance(job->sim, 850) ? JOB_UNDECLARED : 0, incremented);
}

bool expiring_begin(struct job *job)
{
    if (is_of_field(job) && !job_has_level(job, CLUSTER_LEVEL_FIELDS))
        return false;
    if (job_rushes(job) || sim_chance(job->sim, 500)) {
        step_send(job);
        return true;
    }
    renew(job);
    return true;
}
