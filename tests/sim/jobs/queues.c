/*
 * Producers put numbered items into two lists, a sorted set and a stream, and workers take them, mostly with
 * blocking commands.
 *
 * `queues`: each item is delivered at most once. One that was acknowledged to its producer is delivered or
 * still stored, unless a pop with an unknown outcome has lost it. BLMOVE and consumer groups lose none. If a
 * producer describes an item in a hash before it pushes the item, the worker finds the description.
 *
 * `wakes`: at rest, no client waits for two seconds on a key with elements.
 * router/transaction/blocking/waiters.c keeps this rule.
 */
#include <stdlib.h>

#include "tests/sim/faults.h"
#include "tests/sim/checks.h"
#include "tests/sim/jobs/jobs_int.h"

/* A word of a reply that begins with # is an item. The dots fill pages sooner. */
#define ITEM "#%u................"

enum { WAKE_US_MAX = 2000000, WAKE_ROUNDS = 6, WAITERS_MAX = 3, WAKE_STEP_US = 10000 };

struct item {
    enum history_outcome pushed;
    bool is_described, lacked_description;
    bool is_safe; /* Its queue keeps it until its worker is done. */
    bool is_delivered, is_done, is_stored;
};

struct sim_queues {
    struct item *items;
    size_t count, capacity;
    uint32_t described[SIM_CLIENTS_MAX]; /* The item that the client pushes next, plus 1. */
    uint32_t unknown_pops;
    bool has_group;
    uint32_t reads_done; /* At rest. */
};

enum queue { FIRST_LIST, SECOND_LIST, SAFE_LIST, SORTED, STREAM, QUEUES };

void queues_init(struct sim *sim)
{
    sim->jobs->queues = base_alloc_zero(sim->allocator, sizeof(struct sim_queues));
}

void queues_fini(struct sim *sim)
{
    struct sim_queues *all = sim->jobs->queues;
    base_array_free(sim->allocator, all->items, &all->capacity, sizeof(*all->items));
    base_free(sim->allocator, all, sizeof(*all));
}

/* With the tag of its source, the shard runs the move. */
static const char *work_list_of(const struct job *job)
{
    return job->sim->options.seed % 2 == 0 ? "t:qw{t:q2}" : "t:qw";
}

static struct item *item_of(const struct job *job)
{
    return &job->sim->jobs->queues->items[job->queues.item];
}

/* Makes the next item in the words the job's item, and returns the rest. NULL: there is none. */
static const char *item_next(struct job *job, const char *words)
{
    const char *word = strchr(words, '#');
    if (word == NULL)
        return NULL;
    job->queues.item = (uint32_t)strtoul(word + 1, NULL, 10);
    if (job->queues.item >= job->sim->jobs->queues->count)
        job_fail(job, "no client has pushed item %u", job->queues.item);
    return word + 1;
}

/* ---- Producers ---- */

static uint32_t item_new(struct sim *sim)
{
    struct sim_queues *all = sim->jobs->queues;
    all->items = base_array_reserve(sim->allocator, all->items, &all->capacity, all->count + 1,
                                    sizeof(*all->items));
    all->items[all->count] = (struct item){.pushed = HISTORY_FAILED};
    return (uint32_t)all->count++;
}

static void described(struct job *job)
{
    item_of(job)->is_described = job->outcome == HISTORY_OK;
}

static void pushed(struct job *job)
{
    item_of(job)->pushed = job->outcome;
}

static void produce(struct job *job, enum queue queue)
{
    uint32_t *next = &job->sim->jobs->queues->described[job->client->index];
    uint32_t item = job->queues.item = *next != 0 ? *next - 1 : item_new(job->sim);
    unsigned flags = JOB_WORDS | (sim_chance(job->sim, 700) ? JOB_PLAIN : 0);
    if (*next == 0 && !job->is_last) {
        *next = item + 1;
        job_add(job, "HSET t:qh " ITEM " 1", item);
        job_send(job, flags, described);
        return;
    }
    *next = 0;
    item_of(job)->is_safe = queue == SAFE_LIST || queue == STREAM;
    if (queue == SORTED)
        job_add(job, "ZADD t:qz %u " ITEM, job_draw(job, 10), item);
    else if (queue == STREAM)
        job_add(job, "XADD t:qx 1-* f " ITEM, item);
    else
        job_add(job, "RPUSH t:q%u " ITEM, queue, item);
    job_send(job, flags, pushed);
}

/* ---- Workers ---- */

static void finished(struct job *job)
{
    const char *words = job_words(job);
    if (job->outcome != HISTORY_OK)
        return;
    item_of(job)->lacked_description = words[0] == '0';
    item_of(job)->is_done = true;
    if (strchr(words + 1, '0') != NULL)
        job_fail(job, "item %u was not kept for its worker", job->queues.item);
}

static void popped(struct job *job)
{
    enum queue queue = job->queues.queue;
    const char *words = job_words(job);
    job->sim->jobs->queues->unknown_pops +=
        job->outcome == HISTORY_UNKNOWN && queue != SAFE_LIST && queue != STREAM;
    if (job->outcome != HISTORY_OK || item_next(job, words) == NULL)
        return;
    if (item_of(job)->is_delivered)
        job_fail(job, "item %u is delivered twice", job->queues.item);
    item_of(job)->is_delivered = true;
    job->sim->coverage->items_delivered++;
    if (!job->is_last)
        return;
    job_add(job, "HDEL t:qh " ITEM, job->queues.item);
    if (queue == SAFE_LIST)
        job_add(job, "LREM %s 0 " ITEM, work_list_of(job), job->queues.item);
    if (queue == STREAM) {
        const char *id = strchr(words, ' ') + 1;
        job_add(job, "XACK t:qx g %.*s", (int)strcspn(id, " "), id);
        job_add(job, "XDEL t:qx %.*s", (int)strcspn(id, " "), id);
    }
    job_send(job, JOB_WORDS, finished);
}

static void group_created(struct job *job)
{
    job->sim->jobs->queues->has_group |= job->outcome == HISTORY_OK;
}

static void consume(struct job *job, enum queue queue)
{
    uint32_t wait_ms = 1 + job_draw(job, 200);
    job->queues.queue = queue;
    if (queue == STREAM && !job->sim->jobs->queues->has_group) {
        job_add(job, "XGROUP CREATE t:qx g 0 MKSTREAM");
        job_send(job, JOB_WORDS, group_created);
        return;
    }
    if (queue == STREAM)
        job_add(job, "XREADGROUP GROUP g %u COUNT 1 BLOCK %u STREAMS t:qx >", job->client->index,
                wait_ms);
    else if (queue == SORTED)
        job_add(job, "BZPOPMIN t:qz 0.%03u", wait_ms);
    else if (queue == SAFE_LIST)
        job_add(job, "BLMOVE t:q%u %s LEFT RIGHT 0.%03u", queue, work_list_of(job), wait_ms);
    else if (sim_chance(job->sim, 300))
        job_add(job, "LPOP t:q%u", queue);
    else
        job_add(job, "BLPOP t:q%u t:q%u 0.%03u", queue, FIRST_LIST + SECOND_LIST - queue, wait_ms);
    job_send(job, JOB_WORDS | JOB_BLOCKS | (sim_chance(job->sim, 700) ? JOB_PLAIN : 0), popped);
}

/* The queues grow and shrink in turn, so that they have pages at times and waiters at others. */
bool queues_begin(struct job *job)
{
    enum { PHASE_US = 3000000 };
    if (!job_is_served(job))
        return false;
    if (job->sim->jobs->queues->described[job->client->index] != 0 ||
        sim_chance(job->sim, job->sim->now_us / PHASE_US % 2 == 0 ? 750 : 250))
        produce(job, job_draw(job, QUEUES));
    else
        consume(job, job_draw(job, QUEUES));
    return true;
}

/* ---- At rest ---- */

static void final_read(struct job *job)
{
    for (const char *at = job->outcome == HISTORY_OK ? job_words(job) : "";
         (at = item_next(job, at)) != NULL;) {
        struct item *item = item_of(job);
        if (item->is_stored || item->is_done || (item->is_delivered && !item->is_safe))
            job_fail(job, "item %u is stored twice, or after its delivery", job->queues.item);
        item->is_stored = true;
    }
    job->sim->jobs->queues->reads_done += job->outcome == HISTORY_OK;
    queues_final(job);
}

void queues_final(struct job *job)
{
    static const char *const reads[] = {
        "LRANGE t:q0 0 -1",       "LRANGE t:q1 0 -1", "LRANGE t:q2 0 -1", "LRANGE t:qw 0 -1",
        "LRANGE t:qw{t:q2} 0 -1", "ZRANGE t:qz 0 -1", "XRANGE t:qx - +"};
    uint32_t done = job->sim->jobs->queues->reads_done;
    if (done == sizeof(reads) / sizeof(reads[0]))
        return;
    job_add(job, "%s", reads[done]);
    job_send(job, JOB_WORDS | JOB_PLAIN, final_read);
}

void queues_check(struct sim *sim)
{
    const struct sim_queues *all = sim->jobs->queues;
    uint32_t lost = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct item *item = &all->items[i];
        bool is_seen = item->is_delivered || item->is_stored;
        if (item->pushed == HISTORY_FAILED && is_seen)
            sim_fail(sim, "queues", "item %zu was pushed, although nothing was done", i);
        if (item->is_described && item->lacked_description)
            sim_fail(sim, "queues", "item %zu was delivered before its description", i);
        if (item->pushed == HISTORY_OK && !is_seen && (item->is_safe || ++lost > all->unknown_pops))
            sim_fail(sim, "queues", "item %zu is lost; %u pops had an unknown outcome", i,
                     all->unknown_pops);
    }
}

/* ---- Wakes ---- */

static void woken(struct job *job)
{
    job->sim->coverage->waiters_woken += job->outcome == HISTORY_OK;
}

static uint32_t busy_count(struct job *const *jobs, uint32_t count)
{
    uint32_t busy = 0;
    for (uint32_t i = 0; i < count; i++)
        busy += jobs[i]->client->in_flight > 0;
    return busy;
}

/* The push comes about when the waiters first look at the key, or later, or after a change of leader. */
static void wake_delay(struct sim *sim, struct base_bytes key)
{
    const struct sim_options *options = &sim->options;
    uint64_t trip_us = 2 * options->delay_us_max + options->turn_us_max;
    bool is_late = sim_chance(sim, 300);
    sim_run_until(sim, sim->now_us + sim_draw(sim, 0, is_late ? 20 * trip_us : trip_us));
    if (is_late && sim_chance(sim, 500))
        faults_hand_over(sim, check_moves_owner(sim, key));
}

static void wake_round(struct job *pusher, struct job *const *waiters, uint32_t count,
                       uint32_t round)
{
    struct sim *sim = pusher->sim;
    char key[JOB_VALUE_SIZE];
    snprintf(key, sizeof(key), "t:w%u", round);
    for (uint32_t i = 0; i < count; i++) {
        job_add(waiters[i], i == 1 ? "BLMOVE %s t:w LEFT LEFT 0" : "BLPOP %s 0", key);
        job_send(waiters[i], JOB_WORDS | JOB_PLAIN, woken);
    }
    wake_delay(sim, base_bytes_text(key));
    for (uint32_t tries = 0; tries == 0 || pusher->outcome != HISTORY_OK; tries++) {
        if (tries == WAKE_ROUNDS)
            job_fail(pusher, "no push succeeds at rest");
        job_add(pusher, "RPUSH %s a b c", key);
        job_send(pusher, JOB_WORDS | JOB_PLAIN, NULL);
        jobs_await(sim, pusher->client);
    }
    for (uint64_t until_us = sim->now_us + WAKE_US_MAX; busy_count(waiters, count) > 0;) {
        if (sim->now_us > until_us)
            sim_fail(sim, "wakes", "%u clients wait for %d us on key %s, which has elements",
                     busy_count(waiters, count), WAKE_US_MAX, key);
        sim_run_until(sim, sim->now_us + WAKE_STEP_US);
    }
}

void wakes_run(struct job *const *jobs, uint32_t count)
{
    /* Runs with --long are short, and would spend much of their time here. */
    uint32_t rounds = jobs[0]->sim->options.narrowing.long_transactions ? 1 : WAKE_ROUNDS;
    for (uint32_t round = 0; round < rounds && count > 1; round++) {
        uint32_t most = count - 1 < WAITERS_MAX ? count - 1 : WAITERS_MAX;
        wake_round(jobs[count - 1], jobs, 1 + job_draw(jobs[0], most), round);
    }
}
