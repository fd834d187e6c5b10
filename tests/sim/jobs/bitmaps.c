/*
 * Two strings begin short, and become long. One step sets the same new bit in both, so readers must count the same
 * number in both, also in a copy. Other steps move amounts between fields of the first string, whose sum stays 0.
 */
#include "tests/sim/jobs/jobs_int.h"

/* Offsets in bits. Pieces have at most 4 KiB, and blocks 256 KiB. */
enum {
    BITS_FROM = 8 * (WIRE_VALUE_SIZE_DEFAULT + (1 << 20)) - 4000,
    BITS_SPAN = 1 << 14,
    BITS_STRIDE = 3571, /* It is odd, so no bit comes twice. */
    BITS_MAX = 400,
    FIELD_COUNT = 6,
};

/* Two are in a short string. The others cross the edge of a piece, and none lies among the bits. */
static const unsigned fields[FIELD_COUNT] = {0,
                                             100,
                                             8 * 4096 - 5,
                                             8 * (256 << 10) - 9,
                                             8 * WIRE_VALUE_SIZE_DEFAULT - 3,
                                             8 * WIRE_VALUE_SIZE_DEFAULT + 8 * 4096 - 1};

static void bit_set(struct job *job)
{
    struct sim_bitmaps *bitmaps = &job->sim->jobs->bitmaps;
    bitmaps->done += job->outcome == HISTORY_OK;
    bitmaps->failed += job->outcome == HISTORY_FAILED;
    if (job->outcome == HISTORY_OK && (job_number(job, 0) != 0 || job_number(job, 1) != 0))
        job_fail(job, "no other step sets this bit");
}

/* The last two values are counts. */
static void counted(struct job *job)
{
    const struct sim_bitmaps *bitmaps = &job->sim->jobs->bitmaps;
    if (job->outcome != HISTORY_OK)
        return;
    int64_t count = job_number(job, job->value_count - 1);
    if (count != job_number(job, job->value_count - 2))
        job_fail(job, "both strings have the same bits");
    if (count < job->bitmaps.least || count > bitmaps->sent - bitmaps->failed)
        job_fail(job, "from %u to %u bits are set", job->bitmaps.least,
                 bitmaps->sent - bitmaps->failed);
}

static void summed(struct job *job)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < FIELD_COUNT && job->outcome == HISTORY_OK; i++)
        sum += job_number(job, i);
    if (sum % (1 << 16) != 0)
        job_fail(job, "the sum of the fields is 0");
}

static void count_send(struct job *job, const char *first, const char *second, unsigned flags)
{
    job->bitmaps.least = job->sim->jobs->bitmaps.done;
    job_add(job, "BITCOUNT %s %d %d BIT", first, BITS_FROM, BITS_FROM + BITS_SPAN);
    job_add(job, "BITCOUNT %s %d %d BIT", second, BITS_FROM, BITS_FROM + BITS_SPAN);
    job_send(job, flags, counted);
}

bool bitmaps_begin(struct job *job)
{
    struct sim_bitmaps *bitmaps = &job->sim->jobs->bitmaps;
    uint32_t kind = job_draw(job, 10);
    if (!job_is_served(job))
        return false;
    job->writes_pages = true;
    if (kind < 3 && bitmaps->sent < BITS_MAX) {
        unsigned bit = BITS_FROM + bitmaps->sent++ * BITS_STRIDE % BITS_SPAN;
        job_add(job, "SETBIT t:bits1 %u 1", bit);
        job_add(job, "SETBIT t:bits2 %u 1", bit);
        job_send(job, 0 /* flags */, bit_set);
    } else if (kind < 6) {
        uint32_t amount = 1 + job_draw(job, 999), count = bitmaps->done > 0 ? FIELD_COUNT : 2;
        uint32_t from = job_draw(job, count), to = job_draw(job, count);
        job_add(job, "BITFIELD t:bits1 INCRBY i16 %u -%u INCRBY i16 %u %u", fields[from], amount,
                fields[to], amount);
        job_send(job, 0 /* flags */, NULL);
    } else if (kind == 6) {
        for (uint32_t i = 0; i < FIELD_COUNT; i += 2)
            job_add(job, "BITFIELD_RO t:bits1 GET i16 %u GET i16 %u", fields[i], fields[i + 1]);
        job_send(job, JOB_READS, summed);
    } else if (kind == 7 && bitmaps->done > 0) {
        job_add(job, job_draw(job, 2) == 0 ? "BITOP AND t:bits3 t:bits1 t:bits2"
                                           : "COPY t:bits1 t:bits3 REPLACE");
        count_send(job, "t:bits2", "t:bits3", 0 /* flags */);
    } else {
        count_send(job, "t:bits1", "t:bits2", JOB_READS);
    }
    return true;
}
