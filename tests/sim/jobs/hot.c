/*
 * One counter that scripts read and write, beside plain INCR. Each increment must return a value of its
 * own, above all that were known before, and not above the number of increments that may have happened.
 *
 * At rest, half of the clients send INCR without a pause, and the scripts of the others must still succeed.
 * shard/leader/reservations.c keeps that rule.
 */
#include "shard/leader/gap.h"
#include "tests/sim/jobs/jobs_int.h"

enum { HOT_FINAL_ROUNDS = 2, HOT_CONSENSUS_ROUNDS_MIN = 64, HOT_ROUNDS_BESIDE_LONG_MIN = 128 };

static const char increment[] = "local value = (redis.call('GET', ARGV[1]) or 0) + 1 "
                                "for i = 1, #ARGV - 1 do redis.call('SET', ARGV[i], value) end "
                                "return value";

static void incremented(struct job *job)
{
    struct sim_hot *hot = &job->sim->jobs->hot;
    hot->possible -= job->outcome == HISTORY_FAILED;
    if (job->outcome != HISTORY_OK)
        return;
    int64_t value = job_number(job, 0);
    if (value < job->hot.least || value > hot->possible)
        job_fail(job, "the counter must be from %lld to %lld", (long long)job->hot.least,
                 (long long)hot->possible);
    if (hot->returned[value - 1])
        job_fail(job, "two increments return the same value");
    hot->returned[value - 1] = true;
    hot->highest = value > hot->highest ? value : hot->highest;
    job->sim->coverage->hot_increments++;
}

static void send_increment(struct job *job, bool by_script, void (*then)(struct job *job))
{
    struct sim_hot *hot = &job->sim->jobs->hot;
    hot->returned = base_array_reserve(job->sim->allocator, hot->returned, &hot->capacity,
                                       hot->count + 1, sizeof(bool));
    hot->returned[hot->count++] = false;
    hot->possible++;
    job->hot.least = hot->highest + 1;
    job->hot.commits_seen = hot->commits;
    job->script = by_script ? increment : NULL;
    if (!by_script)
        job_add(job, "INCR t:h0");
    else if (sim_chance(job->sim, 400))
        job_add(job, "t:h0");
    else
        job_add(job, "t:h0 t:h1 t:h2"); /* With copies, which other groups may have. */
    job_send(job, by_script ? 0 : JOB_PLAIN, then);
}

bool hot_begin(struct job *job)
{
    send_increment(job, sim_chance(job->sim, 500), incremented);
    return true;
}

/* ---- At rest ---- */

static bool has_lost_router(const struct job *job)
{
    return job->sim->jobs->hot.killed_router == job->client->router + 1;
}

/* The first client's router stays for the final reads. */
void jobs_reservation_sent(struct sim *sim, uint32_t router)
{
    struct sim_hot *hot = &sim->jobs->hot;
    if (hot->scripts_running == 0 || hot->killed_router != 0 || router == sim->clients[0].router ||
        !sim_has(sim, SIM_FAULT_routers))
        return;
    hot->killed_router = router + 1;
    sim->coverage->reservations_orphaned++;
    sim_push(sim,
             (struct sim_event){.at_us = sim->now_us, .type = SIM_ROUTER_DIES, .place = router});
}

static void final_incr_done(struct job *job)
{
    struct sim_hot *hot = &job->sim->jobs->hot;
    incremented(job);
    if (!has_lost_router(job) && (hot->scripts_running > 0 || job->outcome != HISTORY_OK))
        send_increment(job, false /* by script */, final_incr_done);
}

/* A reservation may run out while its commit waits for locks. The script then reserves for twice as
 * long, but on slow disks and links a short deadline can come first. That may happen once to a client.
 * A commit also waits while long transactions follow each other on its keys, which takes more rounds. */
static bool may_time_out(const struct job *job)
{
    const struct sim_options *options = &job->sim->options;
    uint64_t round_us = options->sync_us_max + 2 * (options->delay_us_max + options->turn_us_max);
    uint64_t rounds = options->narrowing.long_transactions ? HOT_ROUNDS_BESIDE_LONG_MIN
                                                           : HOT_CONSENSUS_ROUNDS_MIN;
    return !job->hot.timed_out && options->request_timeout_ms * UINT64_C(1000) < rounds * round_us;
}

/* After each commit of a long transaction, the leader leaves a gap for short requests, and then waits for the oldest
 * long one (shard/leader/gap.h). The simulator's deadlines may be shorter than the gaps of the other clients' scripts. */
static bool has_waited_for_gaps(const struct job *job)
{
    const struct sim_options *options = &job->sim->options;
    uint32_t commits = job->sim->jobs->hot.commits - job->hot.commits_seen;
    return options->narrowing.long_transactions && commits > 0 &&
           options->long_timeout_ms < (commits + 1) * (SHARD_GAP_MS + SHARD_GAP_NEXT_MS);
}

static void final_script_done(struct job *job)
{
    struct sim_hot *hot = &job->sim->jobs->hot;
    incremented(job);
    bool has_failed = job->outcome != HISTORY_OK && !has_waited_for_gaps(job);
    if (has_failed && hot->killed_router == 0 && !may_time_out(job))
        sim_fail(job->sim, "progress", "a script of client %u on a hot key fails without any fault",
                 job->client->index + 1);
    job->hot.timed_out |= has_failed;
    hot->commits += job->outcome == HISTORY_OK;
    job->sim->coverage->hot_scripts_at_rest += job->outcome == HISTORY_OK;
    job->hot.rounds += job->outcome == HISTORY_OK;
    if (!has_lost_router(job) && job->hot.rounds < HOT_FINAL_ROUNDS)
        send_increment(job, true /* by script */, final_script_done);
    else
        hot->scripts_running--;
}

/* Writes that a reservation holds back keep their credit and their room in queues. If they can use up
 * either, the script cannot commit before its reservation ends. And if their records fill the memory,
 * the group takes no write at all. */
static bool has_room_for_all(const struct sim_options *options)
{
    return options->node.credit > options->clients &&
           options->inflight_max > options->clients + 2 && options->node.waiting_bytes_max == 0 &&
           options->node.records_bytes_max >= 1 << 20;
}

void hot_final(struct job *job)
{
    if (!job_has_databases(job) || !has_room_for_all(&job->sim->options))
        return;
    if (job->value_count == 0) { /* The router may have to find the leaders first. */
        job_add(job, "EXISTS t:h0 t:h1 t:h2");
        job_send(job, JOB_PLAIN, hot_final);
    } else if (job->client->index % 2 == 0) {
        send_increment(job, false /* by script */, final_incr_done);
    } else {
        job->sim->jobs->hot.scripts_running++;
        send_increment(job, true /* by script */, final_script_done);
    }
}
