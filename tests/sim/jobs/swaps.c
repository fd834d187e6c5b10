/*
 * Two databases have the same four keys, and SWAPDB exchanges them. MSET gives all four keys of one database
 * a new stamp, and DEL deletes all four, so every snapshot has four equal values.
 *
 * A side is the content that travels between the two databases. If no swap overlaps a step, the number of
 * swaps tells its side, and a stamp must be read on the side on which it was written. After a swap with an
 * unknown outcome, clients take the next pair of databases.
 *
 * Two swaps in a row bring all versions back. An EXEC must notice them all the same, and a script must not
 * keep what it has read between them.
 */
#include "lib/base/version.h"
#include "tests/sim/jobs/jobs_int.h"

#include "lib/base/key.h"
#include "tests/sim/operator.h"

#define SWAPS_ALL "t:d0 t:d1 t:d2 t:d3"
enum { SWAPS_KEYS = 4, SWAPS_REPEATS = 10, BOTH_SIDES = 3, SWAPS_RUSH_US = 100000 };

static void database_draw(struct job *job)
{
    job->database = 1 + 2 * job->swaps.pair + job_draw(job, 2);
    job->swaps.swaps_ended = job->sim->jobs->swaps.pairs[job->swaps.pair].ended;
}

/* Returns a bit for each side that the step may have used. */
static uint8_t sides_of(const struct job *job)
{
    const struct sim_swaps *swaps = &job->sim->jobs->swaps;
    if (swaps->pairs[job->swaps.pair].begun != job->swaps.swaps_ended)
        return BOTH_SIDES;
    return (uint8_t)(1 << (job->database + swaps->pairs[job->swaps.pair].done) % 2);
}

static void stamp_narrow(struct job *job, uint64_t stamp)
{
    struct sim_swaps *swaps = &job->sim->jobs->swaps;
    if (stamp > swaps->count || (swaps->sides[stamp - 1] &= sides_of(job)) == 0)
        job_fail(job, "stamp %llu cannot be in database %u", (unsigned long long)stamp,
                 job->database);
}

static void written(struct job *job)
{
    if (job->outcome == HISTORY_OK)
        stamp_narrow(job, job->swaps.stamp);
    else if (job->outcome == HISTORY_FAILED)
        job->sim->jobs->swaps.sides[job->swaps.stamp - 1] = 0;
}

static void deleted(struct job *job)
{
    if (job->outcome == HISTORY_OK && job_number(job, 0) % SWAPS_KEYS != 0)
        job_fail(job, "database %u has only some of its keys", job->database);
}

static void stamps_read(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    for (uint32_t i = 1; i < job->value_count; i++) {
        if (job_number(job, i) != job_number(job, 0))
            job_fail(job, "the keys of database %u differ", job->database);
    }
    if (job_number(job, 0) != 0)
        stamp_narrow(job, (uint64_t)job_number(job, 0));
}

static void read_stamps(struct job *job, bool all)
{
    database_draw(job);
    if (all)
        job_add(job, "MGET " SWAPS_ALL);
    else
        job_add(job, "GET t:d%u", job_draw(job, SWAPS_KEYS));
    job_send(job, all ? JOB_READS : JOB_PLAIN, stamps_read);
}

static void read_twice(struct job *job);

static void read_twice_ended(struct job *job)
{
    for (uint32_t i = 1; i <= SWAPS_KEYS && job->outcome == HISTORY_OK; i++) {
        if (job_number(job, i) != job_number(job, 1) ||
            job_number(job, 0) != (job_number(job, i) != 0 ? SWAPS_KEYS : 0))
            job_fail(job, "the keys of database %u differ", job->database);
    }
    if (job->outcome == HISTORY_OK && job_rushes(job))
        read_twice(job);
}

/* A script that does not declare the keys first reads their versions, and then each value by itself. */
static void read_twice(struct job *job)
{
    database_draw(job);
    job_add(job, "EXISTS " SWAPS_ALL);
    for (uint32_t i = 0; i < SWAPS_KEYS; i++)
        job_add(job, "GET t:d%u", i);
    job_send(job, JOB_READS | JOB_UNDECLARED, read_twice_ended);
}

static void write_stamps(struct job *job, struct sim_swaps *swaps)
{
    swaps->sides = base_array_reserve(job->sim->allocator, swaps->sides, &swaps->capacity,
                                      swaps->count + 1, sizeof(uint8_t));
    swaps->sides[swaps->count++] = BOTH_SIDES;
    uint32_t stamp = job->swaps.stamp = (uint32_t)swaps->count;
    database_draw(job);
    /* With its keys repeated, the command is larger than a request of many seeds. It must still not be torn. */
    char pairs[JOB_TEXT_SIZE];
    size_t size = 0;
    for (uint32_t i = 0; i < SWAPS_KEYS * (stamp % 3 == 0 ? SWAPS_REPEATS : 1); i++)
        size += (size_t)snprintf(pairs + size, sizeof(pairs) - size, " t:d%u %u", i % SWAPS_KEYS,
                                 stamp);
    job_add(job, "MSET%s", pairs);
    /* Only a script makes this transaction long. */
    job_send(job, job->sim->options.narrowing.long_transactions ? JOB_UNDECLARED : 0, written);
}

static void committed(struct job *job)
{
    if (job->swaps.must_fail && job->outcome == HISTORY_OK)
        job_fail(job, "EXEC succeeds although the database of a watched key was swapped");
    job->sim->coverage->swaps_judged += job->swaps.must_fail;
}

static void swapped(struct job *job);

static void swap(struct job *job)
{
    if (--job->swaps.swaps_left > 0)
        job_rush(job, SWAPS_RUSH_US);
    job->sim->jobs->swaps.pairs[job->swaps.pair].begun++;
    job_add(job, "SWAPDB %u %u", 1 + 2 * job->swaps.pair, 2 + 2 * job->swaps.pair);
    job_send(job, JOB_PLAIN, swapped);
}

static void swapped(struct job *job)
{
    struct sim_swaps *swaps = &job->sim->jobs->swaps;
    if (job->outcome == HISTORY_UNKNOWN) {
        swaps->pair += job->swaps.pair == swaps->pair && swaps->pair + 1 < SWAPS_PAIRS;
        return;
    }
    swaps->pairs[job->swaps.pair].ended++;
    swaps->pairs[job->swaps.pair].done += job->outcome == HISTORY_OK;
    job->sim->coverage->databases_swapped += job->outcome == HISTORY_OK;
    job->sim->coverage->old_swaps +=
        job->outcome == HISTORY_OK && !job_has_level(job, TORC_LEVEL_SERVED);
    job->swaps.must_fail |= job->swaps.saw_key && job->outcome == HISTORY_OK;
    if (job->swaps.swaps_left > 0) {
        swap(job);
    } else if (job->watches) {
        job_add(job, "GET t:d1");
        job_send(job, JOB_EXEC, committed);
    } else if (job->is_last) { /* Some groups may not have heard of the commit yet. */
        read_stamps(job, false /* all */);
    }
}

static void watched(struct job *job)
{
    /* Below that level, EXEC compares only versions. */
    job->swaps.saw_key = job->outcome == HISTORY_OK && job_number(job, 0) != 0 &&
                         job_has_level(job, CLUSTER_LEVEL_GUARDS);
    swap(job);
}

static void swaps_send(struct job *job)
{
    job->swaps.swaps_left = job->is_last ? 1 + job_draw(job, 2) : 1;
    if (job->swaps.swaps_left == 1 || sim_chance(job->sim, 500)) {
        swap(job);
        return;
    }
    database_draw(job);
    job_watch(job, "t:d0");
    job_add(job, "GET t:d0");
    job_send(job, JOB_PLAIN, watched);
}

/* A swap is one request with an operation for each vnode. */
bool swaps_fit(const struct sim_options *options)
{
    uint32_t size = (uint32_t)(WIRE_OP_HEADER_SIZE + BASE_KEY_TABLE_SIZE) << options->vnode_bits;
    return WIRE_REQUEST_HEADER_SIZE + size <= options->limits.request_size_max;
}

bool swaps_begin(struct job *job)
{
    struct sim_swaps *swaps = &job->sim->jobs->swaps;
    if (!job_is_served(job))
        return false;
    job->swaps.pair = swaps->pair;
    if (job_rushes(job) && sim_chance(job->sim, 800)) {
        read_twice(job);
    } else if (swaps_fit(&job->sim->options) && sim_chance(job->sim, 200)) {
        swaps_send(job);
    } else if (sim_chance(job->sim, 500)) {
        read_stamps(job, sim_chance(job->sim, 800));
    } else if (sim_chance(job->sim, 850)) {
        write_stamps(job, swaps);
    } else {
        database_draw(job);
        job_add(job, "DEL " SWAPS_ALL);
        job_send(job, 0, deleted);
    }
    return true;
}
