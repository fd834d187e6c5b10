/* Transfers between accounts. An absent account has 0 and debts are allowed, so the total is 0 in every
 * snapshot. Half a transfer, a lost update or a read of two instants changes it. */
#include "tests/sim/jobs/jobs_int.h"

enum { BANK_ACCOUNTS = 5, BANK_AMOUNT_MAX = 100 };

static const char pay[] =
    "local from, to = redis.call('GET', ARGV[1]) or 0, redis.call('GET', ARGV[2]) or 0 "
    "return redis.call('MSET', ARGV[1], from - ARGV[3], ARGV[2], to + ARGV[3])";
static const char close_account[] =
    "return redis.call('INCRBY', ARGV[2], redis.call('GETDEL', ARGV[1]) or 0)";

static void audited(struct job *job)
{
    int64_t total = 0;
    if (job->outcome != HISTORY_OK)
        return;
    for (uint32_t i = 0; i < BANK_ACCOUNTS; i++)
        total += job_number(job, i);
    if (total != 0)
        job_fail(job, "the total is %lld", (long long)total);
    job->sim->coverage->bank_audits++;
}

static void audit(struct job *job, void (*then)(struct job *job))
{
    if (sim_chance(job->sim, 700)) {
        job_add(job, "MGET t:b0 t:b1 t:b2 t:b3 t:b4");
    } else {
        for (uint32_t i = 0; i < BANK_ACCOUNTS; i++)
            job_add(job, "GET t:b%u", i);
    }
    job_send(job, JOB_READS, then);
}

static void balances_read(struct job *job)
{
    long long amount = 1 + job_draw(job, BANK_AMOUNT_MAX);
    if (job->outcome != HISTORY_OK)
        return;
    job_add(job, "SET t:b%u %lld", job->bank.from, job_number(job, 0) - amount);
    job_add(job, "SET t:b%u %lld", job->bank.to, job_number(job, 1) + amount);
    job_send(job, JOB_EXEC, NULL);
}

bool bank_begin(struct job *job)
{
    uint32_t from = job->bank.from = job_draw(job, BANK_ACCOUNTS);
    uint32_t to = job->bank.to = (from + 1 + job_draw(job, BANK_ACCOUNTS - 1)) % BANK_ACCOUNTS;
    uint32_t amount = 1 + job_draw(job, BANK_AMOUNT_MAX);
    if (sim_chance(job->sim, 400)) {
        audit(job, audited);
    } else if (job->is_last && sim_chance(job->sim, 400)) {
        job_watch(job, "t:b%u t:b%u", from, to);
        job_add(job, "MGET t:b%u t:b%u", from, to);
        job_send(job, JOB_READS, balances_read);
    } else if (sim_chance(job->sim, 400)) {
        job->script = sim_chance(job->sim, 600) ? pay : close_account;
        job_add(job, "t:b%u t:b%u %u", from, to, amount);
        job_send(job, 0, NULL);
    } else {
        job_add(job, "DECRBY t:b%u %u", from, amount);
        job_add(job, "INCRBY t:b%u %u", to, amount);
        job_send(job, 0, NULL);
    }
    return true;
}

void bank_final(struct job *job)
{
    if (job->value_count > 0)
        audited(job);
    else
        audit(job, bank_final);
}
