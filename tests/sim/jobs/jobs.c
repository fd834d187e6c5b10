/* Decides which jobs clients begin. */
#include "tests/sim/jobs/jobs.h"

#include <string.h>

#include "lib/base/version.h"
#include "tests/sim/jobs/jobs_int.h"
#include "tests/sim/stream.h"

/* Below CLUSTER_LEVEL_STEADY, each such write leaves the former row of its key in the index of expiries. These rows
 * outlast the run, so only the sweep after the upgrade removes them. check_rows.c looks for them. */
static bool overwrite_begin(struct job *job)
{
    job_add(job, "SET t:far%u 1 EX %u", job_draw(job, 4), 100000 + job_draw(job, 100000));
    job_send(job, JOB_PLAIN, NULL);
    return true;
}

#define FROM(level) CLUSTER_LEVEL_##level
static const struct workload {
    const char *checker;
    bool (*begin)(struct job *job);
    uint32_t level; /* With --old-logs: the lowest one that has what the workload relies on. */
} workloads[] = {
    /* Lists prove most, so they are drawn twice as often. */
    {"serial", lists_begin, FROM(GUARDS)},      {"serial", lists_begin, FROM(GUARDS)},
    {"bank", bank_begin, FROM(DATABASES)},      {"skew", skew_begin, FROM(DATABASES)},
    {"hot", hot_begin, FROM(DATABASES)},        {"watch", flash_begin, FROM(GUARDS)},
    {"model", model_begin, FROM(DATABASES)},    {"swaps", swaps_begin, FROM(DATABASES)},
    {"expiring", expiring_begin, FROM(GUARDS)},
};
static const struct workload overwrite = {"agreement", overwrite_begin, FROM(FIRST)};
static const struct workload journal = {"journal", journal_begin, FROM(DATABASES)};
static const struct workload types = {"types", types_begin, FROM(COLLECTIONS)};
static const struct workload queues = {"queues", queues_begin, FROM(COLLECTIONS)};
static const struct workload fields = {"fields", fields_begin, FROM(FIELDS)};
static const struct workload ranges = {"ranges", ranges_begin, FROM(COSTS)};
static const struct workload flushes = {"flushes", flushes_begin, FROM(COSTS)};
static const struct workload listing = {"listing", listing_begin, FROM(SAFE)};
static const struct workload bitmaps = {"bitmaps", bitmaps_begin, FROM(COSTS)};
static const struct workload phases = {"expiring", expiring_begin, FROM(FIELDS)};
/* Each run with --long adds one of these. The last two need --collections. */
static const struct workload long_workloads[] = {{"walks", walks_begin, FROM(STAGES)},
                                                 {"swaps", swaps_begin, FROM(STAGES)},
                                                 {"bulk", bulk_begin, FROM(STAGES)},
                                                 {"cursors", cursors_begin, FROM(STAGES)}};
#undef FROM
enum { WORKLOAD_COUNT = sizeof(workloads) / sizeof(workloads[0]) };
enum { HOT_WORKLOAD_COUNT = 5 }; /* The first ones write a few common keys. */

/* Returns the workload of --workload, or NULL. */
static const struct workload *named_workload(const struct sim_narrowing *narrowing)
{
    const struct workload *others[] = {&flushes, &listing, &long_workloads[0]};
    uint32_t count = WORKLOAD_COUNT + (narrowing->long_transactions ? 3 : 2);
    for (uint32_t i = 0; i < count && narrowing->workload != NULL; i++) {
        const struct workload *workload =
            i < WORKLOAD_COUNT ? &workloads[i] : others[i - WORKLOAD_COUNT];
        if (strcmp(workload->checker, narrowing->workload) == 0)
            return workload;
    }
    return NULL;
}

bool jobs_has_workload(const struct sim_narrowing *narrowing)
{
    return named_workload(narrowing) != NULL;
}

void jobs_init(struct sim *sim)
{
    sim->jobs = base_alloc_zero(sim->allocator, sizeof(*sim->jobs));
    sim->jobs->share = (uint32_t)sim_draw(sim, 100, sim->options.groups == 1 ? 150 : 700);
    if (sim->options.narrowing.rounds)
        sim->jobs->share = 1000 - sim->options.other_jobs_share / 2;
    sim->jobs->favourite = (uint32_t)sim_draw(sim, 0, WORKLOAD_COUNT - 1);
    sim->coverage->hot_key_runs += sim->options.narrowing.hot_keys;
    if (sim->options.narrowing.hot_keys) {
        sim->jobs->share = 950;
        sim->jobs->favourite %= HOT_WORKLOAD_COUNT;
    }
    if (sim->options.narrowing.workload != NULL)
        sim->jobs->share = 900;
    sim->jobs->words = base_builder_empty(sim->allocator);
    lists_init(sim);
    sim->coverage->long_runs += sim->options.narrowing.long_transactions;
    if (sim->options.narrowing.long_transactions)
        sim->jobs->added =
            &long_workloads[sim_draw(sim, 0, sim->options.narrowing.collections ? 3 : 1)];
    if (!sim->options.narrowing.collections)
        return;
    sim->jobs->share = 800;
    types_init(sim);
    queues_init(sim);
}

void jobs_fini(struct sim *sim)
{
    struct sim_jobs *jobs = sim->jobs;
    lists_fini(sim);
    journal_fini(sim);
    fields_fini(sim);
    if (sim->options.narrowing.collections) {
        types_fini(sim);
        queues_fini(sim);
    }
    base_builder_fini(&jobs->words);
    base_array_free(sim->allocator, jobs->hot.returned, &jobs->hot.capacity, sizeof(bool));
    base_array_free(sim->allocator, jobs->swaps.sides, &jobs->swaps.capacity, sizeof(uint8_t));
    base_array_free(sim->allocator, jobs->flushes.ended, &jobs->flushes.capacity, sizeof(uint64_t));
    base_array_free(sim->allocator, jobs->expiring.spans, &jobs->expiring.capacity,
                    sizeof(struct expiring_span));
    base_free(sim->allocator, jobs, sizeof(*jobs));
}

uint32_t job_draw(struct job *job, uint32_t count)
{
    return (uint32_t)sim_draw(job->sim, 0, count - 1);
}

void job_rush(struct job *job, uint64_t us)
{
    const struct sim_options *options = &job->sim->options;
    if (options->narrowing.rounds && !sim_chance(job->sim, options->other_jobs_share))
        return; /* Rushes would fill these short runs. */
    job->sim->jobs->rush = job->workload;
    job->sim->jobs->rush_end_us = job->sim->now_us + us;
}

static bool is_rush(const struct sim *sim)
{
    return sim->now_us < sim->jobs->rush_end_us && !sim->healed;
}

bool job_rushes(const struct job *job)
{
    return is_rush(job->sim) && job->sim->jobs->rush == job->workload && job->is_last;
}

bool job_has_level(const struct job *job, uint32_t level)
{
    const struct router_map *map =
        router_courier_map(sim_router_courier(&job->sim->routers[job->client->router]));
    return job->client->stream->accepted && map != NULL && map->feature_level >= level &&
           job->sim->old_logs.level >= level;
}

bool job_is_served(const struct job *job)
{
    return job_has_level(job, TORC_LEVEL_MIN);
}

static const struct workload *collections_workload_draw(struct sim *sim)
{
    if (sim->options.narrowing.bitmaps && sim_chance(sim, 700))
        return &bitmaps;
    uint64_t share = sim_draw(sim, 1, 1000);
    return share <= 550 ? &types : share <= 830 ? &queues : share <= 996 ? &fields : &phases;
}

static struct job *job_new(struct sim *sim, struct sim_client *client, uint32_t place,
                           const char *checker)
{
    struct job *job = &sim->jobs->jobs[client->index][place];
    memset(job, 0, sizeof(*job));
    job->sim = sim;
    job->client = client;
    job->checker = checker;
    return job;
}

/* Mixed pipelines rarely have two plain commands in a row, and only those could overtake each other. */
static bool plain_pipeline_ask(struct sim *sim, struct sim_client *client)
{
    uint64_t most = sim->options.operations_max;
    if (workloads[sim->jobs->favourite].begin != lists_begin || !sim_keeps_strict_order(sim) ||
        !sim_chance(sim, 500))
        return false;
    bool writes = sim_chance(sim, 500);
    for (uint32_t i = 0; i < JOBS_PIPELINE_MAX && (most == 0 || sim->operations_asked < most);
         i++) {
        lists_pipeline_add(job_new(sim, client, i, "serial"), i, writes);
        sim->operations_asked++;
    }
    return true;
}

/* With --rounds, most pipelines begin with plain commands on the lists. Returns their number. Other jobs may follow,
 * and their plain writes then come into the same round. */
static uint32_t round_pipeline_ask(struct sim *sim, struct sim_client *client, bool *ret_goes_on)
{
    enum { WRITES, WRITE, READ, READS, BOTH };
    static const int kinds[] = {WRITES, WRITES, WRITES, WRITES, WRITES,
                                WRITE,  READ,   READ,   READS,  BOTH};
    uint64_t most = sim->options.operations_max, count = sim_draw(sim, 2, JOBS_PIPELINE_MAX);
    int kind = kinds[sim_draw(sim, 0, sizeof(kinds) / sizeof(kinds[0]) - 1)];
    *ret_goes_on = sim_chance(sim, sim->options.other_jobs_share);
    if (*ret_goes_on)
        count = sim_chance(sim, 600) ? 2 : 0;
    else if (kind == WRITE || kind == READ ||
             (kind == READS && !sim_chance(sim, 3 * sim->options.several_keys_share)))
        count = 1;
    uint32_t i = 0;
    for (; i < count && (most == 0 || sim->operations_asked < most); i++) {
        bool writes = *ret_goes_on || (kind == BOTH ? sim_chance(sim, 500) : kind <= WRITE);
        lists_round_add(job_new(sim, client, i, "serial"), writes);
        sim->operations_asked++;
    }
    return i;
}

bool jobs_ask(struct sim *sim, struct sim_client *client)
{
    uint64_t most = sim->options.operations_max;
    bool rushes = is_rush(sim), only_journal = recover_is_ahead(sim);
    if (!sim->routers[client->router].is_whole || sim->old_logs.level < CLUSTER_LEVEL_DATABASES ||
        (!rushes && !only_journal && !sim_chance(sim, sim->jobs->share)))
        return false;
    const struct workload *named = named_workload(&sim->options.narrowing);
    bool goes_on = true;
    uint32_t first = 0;
    if (!rushes && !only_journal && sim->options.narrowing.rounds)
        first = round_pipeline_ask(sim, client, &goes_on);
    else if (!rushes && !only_journal && named == NULL)
        goes_on = !plain_pipeline_ask(sim, client);
    if (!goes_on)
        return true;
    uint64_t count =
        rushes || sim_chance(sim, 700) ? first + 1 : sim_draw(sim, first + 2, JOBS_PIPELINE_MAX);
    for (uint32_t i = first; i < count && (most == 0 || sim->operations_asked < most);) {
        const struct workload *workload =
            &workloads[sim_chance(sim, 500) ? sim->jobs->favourite
                                            : sim_draw(sim, 0, WORKLOAD_COUNT - 1)];
        if (rushes)
            workload = sim->jobs->rush;
        else if (only_journal || (recover_is_wanted(sim) && sim_chance(sim, 200)))
            workload = &journal;
        else if (named != NULL && sim_chance(sim, 900)) /* It may have nothing to send. */
            workload = named;
        else if (sim->options.narrowing.hot_keys && sim_chance(sim, 600))
            workload = sim->options.narrowing.collections ? collections_workload_draw(sim)
                                                          : &workloads[sim->jobs->favourite];
        else if (sim->old_logs.level < CLUSTER_LEVEL_STEADY && sim_chance(sim, 150))
            workload = &overwrite;
        else if (sim->options.whole_size_max != 0 && sim_chance(sim, 300))
            workload = &ranges;
        else if (sim->options.narrowing.long_transactions && sim_chance(sim, 150))
            workload = sim->jobs->added;
        else if (named == NULL && sim->options.seed % 2 == 0 && sim_chance(sim, 250))
            workload = &flushes;
        else if (named == NULL && sim->options.seed % 4 == 1 && sim_chance(sim, 250))
            workload = &listing;
        else if (sim_chance(sim, sim->options.collections_share))
            workload = collections_workload_draw(sim);
        rushes = false; /* That workload may have nothing to send. */
        struct job *job = job_new(sim, client, i, workload->checker);
        job->workload = workload;
        job->is_last = i + 1 == count;
        if (workload->level > sim->old_logs.level || !workload->begin(job))
            continue;
        sim->operations_asked++;
        i++;
    }
    return true;
}

void jobs_await(struct sim *sim, const struct sim_client *client)
{
    enum { STEP_US = 10000, AWAIT_US_MAX = 300000000 };
    for (uint64_t until_us = sim->now_us + AWAIT_US_MAX; client->in_flight > 0;) {
        if (sim->now_us > until_us)
            sim_fail(sim, "liveness", "the jobs of client %u do not end at rest",
                     client->index + 1);
        sim_run_until(sim, sim->now_us + STEP_US);
    }
}

void jobs_run_collections(struct sim *sim)
{
    struct sim_client *first = &sim->clients[0]; /* It has a connection, as in jobs_ask_final. */
    struct job *jobs[SIM_CLIENTS_MAX];
    uint32_t count = 0;
    if (!job_is_served(job_new(sim, first, 0, "types")))
        return;
    types_final(job_new(sim, first, 0, "types"));
    jobs_await(sim, first);
    fields_final(job_new(sim, first, 0, "fields"));
    jobs_await(sim, first);
    queues_final(job_new(sim, first, 0, "queues"));
    jobs_await(sim, first);
    for (uint32_t i = 0; i < sim->options.clients; i++) {
        jobs[count] = job_new(sim, &sim->clients[i], 0, "wakes");
        count += sim->clients[i].stream->state == SIM_STREAM_OPEN && job_is_served(jobs[count]);
    }
    /* While the records of requests fill their memory, a group takes no pop. */
    if (sim->options.node.records_bytes_max >= 1 << 20)
        wakes_run(jobs, count);
}

void jobs_ask_final(struct sim *sim)
{
    /* The first client has just finished its SCAN, so it has a connection. */
    lists_final(job_new(sim, &sim->clients[0], 0, "serial"));
    bank_final(job_new(sim, &sim->clients[0], 1, "bank"));
    if (sim->options.narrowing.collections)
        return; /* The race for the hot key would take much of such a run's time. */
    for (uint32_t i = 1; i < sim->options.clients; i++) {
        if (sim->clients[i].stream->state == SIM_STREAM_OPEN)
            hot_final(job_new(sim, &sim->clients[i], 0, "hot"));
    }
}

void jobs_check(struct sim *sim)
{
    lists_check(sim);
    journal_check(sim);
    if (!sim->options.narrowing.collections)
        return;
    types_check(sim);
    queues_check(sim);
}
