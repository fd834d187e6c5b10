/*
 * Transactions that list keys are isolated. One database has seats and pairs.
 *
 * A script takes a seat only if KEYS, SCAN or DBSIZE finds none, so at most one seat exists, although it is also renamed,
 * is deleted, and expires. Both keys of a pair come and go together: by MSET and DEL, by a script that deletes what KEYS
 * lists, and by a FLUSHDB in a transaction. All listings of one script agree, and each listed key has a value.
 */
#include "tests/sim/jobs/jobs_int.h"

#define ALL_SEATS "t:seat0 t:seat1 t:seat2"
enum { SEATS = 3, PAIRS = 3, SEAT_LIFE_MS_MAX = 200, LISTING_RUSH_US = 100000 };

#define TAKE_IF_NONE                                                                               \
    "if count == 0 then redis.call('SET', ARGV[1], 1, 'PX', ARGV[2]) end return count"
static const char *const takes[] = {
    "local count = #redis.call('KEYS', 't:seat*') " TAKE_IF_NONE,
    "local count = redis.call('DBSIZE') % 2 " TAKE_IF_NONE,
    "local count, cursor = 0, '0' "
    "repeat "
    "  local page = redis.call('SCAN', cursor, 'MATCH', '*seat?', 'COUNT', 2) "
    "  cursor, count = page[1], count + #page[2] "
    "until cursor == '0' " TAKE_IF_NONE,
};

static const char deletion[] = "local keys = redis.call('KEYS', 't:pair*') "
                               "for _, key in ipairs(keys) do redis.call('DEL', key) end "
                               "return #keys";

static const char audit[] =
    "local seats, paired = redis.call('KEYS', 't:seat*'), redis.call('KEYS', 't:pair*') "
    "local values = 0 "
    "for _, key in ipairs(seats) do values = values + redis.call('STRLEN', key) end "
    "return {#seats, #paired, redis.call('DBSIZE'), values}";

static void seats_counted(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    if (job_number(job, 0) > 1)
        job_fail(job, "several clients have a seat");
    job->sim->coverage->listings_judged++;
}

static void pairs_counted(struct job *job)
{
    if (job->outcome == HISTORY_OK && job_number(job, 0) % 2 != 0)
        job_fail(job, "only one key of a pair exists");
}

static void audited(struct job *job)
{
    seats_counted(job);
    if (job->outcome != HISTORY_OK)
        return;
    if (job_number(job, 1) % 2 != 0)
        job_fail(job, "KEYS lists only one key of a pair");
    if (job_number(job, 2) != job_number(job, 0) + job_number(job, 1))
        job_fail(job, "DBSIZE and KEYS disagree");
    if (job_number(job, 3) != job_number(job, 0))
        job_fail(job, "a seat that KEYS has listed has no value");
}

static void seat_step(struct job *job)
{
    uint32_t seat = job_draw(job, SEATS), choice = job_draw(job, 100);
    if (choice < 50) {
        job->script = takes[job_draw(job, sizeof(takes) / sizeof(takes[0]))];
        job_add(job, "t:seat%u %u", seat, 1 + job_draw(job, SEAT_LIFE_MS_MAX));
        job_send(job, 0, seats_counted);
    } else if (choice < 75) {
        job_add(job, choice < 65 ? "EXISTS " ALL_SEATS : "DEL " ALL_SEATS);
        job_send(job, 0, seats_counted);
    } else {
        job_add(job, "RENAME t:seat%u t:seat%u", seat, (seat + 1) % SEATS);
        job_send(job, 0, NULL);
    }
}

static void pair_step(struct job *job)
{
    uint32_t pair = job_draw(job, PAIRS), choice = job_draw(job, 100);
    if (choice < 50) {
        job_add(job, "MSET t:pair%u.a 1 t:pair%u.b 1", pair, pair);
        job_send(job, 0, NULL);
    } else if (choice < 80) {
        job_add(job, "%s t:pair%u.a t:pair%u.b", choice < 65 ? "EXISTS" : "DEL", pair, pair);
        job_send(job, 0, pairs_counted);
    } else if (choice < 90) {
        job->script = deletion;
        job_add(job, "t:pair%u.a", pair);
        job_send(job, 0, pairs_counted);
    } else {
        job_add(job, "FLUSHDB");
        job_send(job, JOB_EXEC, NULL);
    }
}

bool listing_begin(struct job *job)
{
    if (!job_has_level(job, CLUSTER_LEVEL_SAFE))
        return false;
    job->database = LISTING_DATABASE;
    if (!job_rushes(job) && sim_chance(job->sim, 100))
        job_rush(job, LISTING_RUSH_US);
    uint32_t choice = job_draw(job, 100);
    if (choice < 45) {
        seat_step(job);
    } else if (choice < 85) {
        pair_step(job);
    } else {
        job->script = audit;
        job_add(job, "t:seat0");
        job_send(job, JOB_READS, audited);
    }
    return true;
}
