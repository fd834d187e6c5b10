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

/* No script may fail at rest, so its deadline must allow for the waits that docs/use/transactions.md describes. Runs draw
 * deadlines down to 1 s, where the defaults are 5 s and 120 s, and the manual promises no commit in so short a time:
 * - A script has two conflicts before it reserves, and then waits for the reservations and locks of the others. Each of
 *   these steps takes rounds of consensus.
 * - Long scripts on one key commit one by one, and the plain writes get a gap after each. So a script may wait for one gap
 *   per other script, and for the next try of that script.
 * The deadlines rise only to these bounds, so a script that starves still fails the run. */
static void allow_for_waits(const struct job *job)
{
    const struct sim_options *options = &job->sim->options;
    struct router *router = job->sim->routers[job->client->router].whole;
    struct router_config config = *router_config_of(router);
    uint64_t round_us = options->sync_us_max + 2 * (options->delay_us_max + options->turn_us_max);
    uint64_t rounds = options->narrowing.long_transactions ? HOT_ROUNDS_BESIDE_LONG_MIN
                                                           : HOT_CONSENSUS_ROUNDS_MIN;
    uint32_t short_ms = (uint32_t)(rounds * round_us / 1000);
    uint32_t long_ms = short_ms + options->clients / 2 * (SHARD_GAP_MS + SHARD_GAP_NEXT_MS);
    if (config.courier.request_timeout_ms < short_ms)
        config.courier.request_timeout_ms = short_ms;
    if (config.long_timeout_ms != 0 && config.long_timeout_ms < long_ms)
        config.long_timeout_ms = long_ms;
    router_reconfigure(router, &config);
}

static void final_script_done(struct job *job)
{
    struct sim_hot *hot = &job->sim->jobs->hot;
    incremented(job);
    if (job->outcome != HISTORY_OK && hot->killed_router == 0)
        sim_fail(job->sim, "progress", "a script of client %u on a hot key fails without any fault",
                 job->client->index + 1);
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
    if (!job_is_served(job) || !has_room_for_all(&job->sim->options))
        return;
    if (job->value_count == 0) { /* The router may have to find the leaders first. */
        job_add(job, "EXISTS t:h0 t:h1 t:h2");
        job_send(job, JOB_PLAIN, hot_final);
    } else if (job->client->index % 2 == 0) {
        send_increment(job, false /* by script */, final_incr_done);
    } else {
        allow_for_waits(job);
        job->sim->jobs->hot.scripts_running++;
        send_increment(job, true /* by script */, final_script_done);
    }
}
