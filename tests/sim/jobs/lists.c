/*
 * Transactions that read some lists and append to others must be strictly serializable, and keep the order
 * of their pipeline: all of it if the routers are strict, and otherwise on a common key.
 *
 * A list is a string, and gets each letter at most once. So its length is its version, and every read tells
 * which transaction made each version, also for unknown outcomes. tests/lib/history/cycles.h does the rest. A
 * new list replaces a list that has used all letters.
 */
#include "tests/sim/jobs/jobs_int.h"

#include "tests/lib/history/cycles.h"

enum { LISTS_LETTERS = 26 };

struct sim_list {
    struct sim_append {
        uint32_t transaction;
        uint32_t length; /* The list's length after it. 0: no reply has shown it. */
        bool failed;
    } appends[LISTS_LETTERS];
    uint32_t append_count;
    uint32_t last_of_client[SIM_CLIENTS_MAX]; /* The last acknowledged transaction, plus 1. */
};

static uint32_t list_new(struct sim *sim)
{
    struct sim_lists *lists = &sim->jobs->lists;
    lists->all = base_array_reserve(sim->allocator, lists->all, &lists->capacity, lists->count + 1,
                                    sizeof(*lists->all));
    lists->all[lists->count] = (struct sim_list){0};
    return (uint32_t)lists->count++;
}

void lists_init(struct sim *sim)
{
    sim->jobs->lists.graph = history_graph_new(sim->allocator);
    for (uint32_t i = 0; i < LISTS_OPEN; i++)
        sim->jobs->lists.open[i] = list_new(sim);
}

void lists_fini(struct sim *sim)
{
    struct sim_lists *lists = &sim->jobs->lists;
    history_graph_free(lists->graph);
    base_array_free(sim->allocator, lists->all, &lists->capacity, sizeof(*lists->all));
}

/* ---- Replies ---- */

static void letter_seen(struct job *job, uint32_t key, char letter, uint32_t length)
{
    struct sim_lists *lists = &job->sim->jobs->lists;
    if ((uint32_t)(letter - 'a') >= lists->all[key].append_count || length > LISTS_LETTERS)
        job_fail(job, "t:l%u has a letter that no client appended", key);
    struct sim_append *append = &lists->all[key].appends[letter - 'a'];
    if (append->length == length)
        return;
    if (append->length != 0)
        job_fail(job, "t:l%u has '%c' at places %u and %u", key, letter, append->length, length);
    append->length = length;
    history_graph_access(lists->graph,
                         (struct history_access){append->transaction, key, length, .writes = true});
}

static void results_take(struct job *job)
{
    for (uint32_t i = 0; job->lists.heard < job->lists.count; i++) {
        struct lists_access *access = &job->lists.accesses[job->lists.heard++];
        const char *text = job_text(job, i);
        if (access->letter != 0) {
            access->length = (uint32_t)job_number(job, i);
            letter_seen(job, access->list, access->letter, access->length);
        } else {
            for (; *text != '\0'; text++)
                letter_seen(job, access->list, *text, ++access->length);
        }
        for (struct lists_access *before = job->lists.accesses; before < access; before++) {
            if (before->list == access->list &&
                before->length + (access->letter != 0) > access->length)
                job_fail(job, "t:l%u shrinks within a transaction", access->list);
        }
    }
}

static void ended(struct job *job)
{
    struct sim_lists *lists = &job->sim->jobs->lists;
    uint32_t transaction = job->lists.transaction;
    if (job->outcome == HISTORY_OK) {
        results_take(job);
        history_graph_end(lists->graph, transaction);
        job->sim->coverage->list_transactions++;
        uint32_t *last = &lists->last_of_client[job->client->index];
        if (*last != 0 && sim_keeps_strict_order(job->sim))
            history_graph_order(lists->graph, *last - 1, transaction);
        *last = transaction + 1;
    }
    for (uint32_t i = 0; i < job->lists.count; i++) {
        const struct lists_access *access = &job->lists.accesses[i];
        struct sim_list *list = &lists->all[access->list];
        uint32_t *last = &list->last_of_client[job->client->index];
        if (access->letter != 0)
            list->appends[access->letter - 'a'].failed = job->outcome == HISTORY_FAILED;
        if (job->outcome != HISTORY_OK)
            continue;
        if (access->letter == 0)
            history_graph_access(lists->graph,
                                 (struct history_access){transaction, access->list, access->length,
                                                         .writes = false});
        if (*last != 0)
            history_graph_order(lists->graph, *last - 1, transaction);
        *last = transaction + 1;
    }
}

/* ---- Commands ---- */

static void transaction_begin(struct job *job)
{
    job->lists.transaction = history_graph_begin(job->sim->jobs->lists.graph);
    job->lists.count = job->lists.heard = 0;
    if (job->sim->trace)
        printf("%12llu c%-3u begins T%u\n", (unsigned long long)job->sim->now_us,
               job->client->index + 1, job->lists.transaction);
}

/* Notes a read of the open list at this place, and returns the list. */
static uint32_t read_note(struct job *job, uint32_t place)
{
    uint32_t list = job->sim->jobs->lists.open[place];
    job->lists.accesses[job->lists.count++] = (struct lists_access){.list = list};
    return list;
}

static uint32_t read_draw(struct job *job)
{
    return read_note(job, job_draw(job, LISTS_OPEN));
}

static void append_add(struct job *job, uint32_t place)
{
    struct sim_lists *lists = &job->sim->jobs->lists;
    uint32_t *open = &lists->open[place];
    if (lists->all[*open].append_count == LISTS_LETTERS)
        *open = list_new(job->sim);
    struct sim_list *list = &lists->all[*open];
    char letter = (char)('a' + list->append_count);
    list->appends[list->append_count++].transaction = job->lists.transaction;
    job->lists.accesses[job->lists.count++] =
        (struct lists_access){.list = *open, .letter = letter};
    job_add(job, "APPEND t:l%u %c", *open, letter);
}

static void accesses_add(struct job *job, uint32_t count)
{
    for (; count > 0; count--) {
        if (sim_chance(job->sim, 550))
            append_add(job, job_draw(job, LISTS_OPEN));
        else
            job_add(job, "GET t:l%u", read_draw(job));
    }
}

/* If EXEC succeeds, the read of the watched list counts as a part of its transaction. */
static void watched(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    results_take(job);
    accesses_add(job, 1 + job_draw(job, LISTS_ACCESSES_MAX - 1));
    job_send(job, JOB_EXEC, ended);
}

bool lists_begin(struct job *job)
{
    transaction_begin(job);
    if (job->is_last && sim_chance(job->sim, 250)) {
        uint32_t list = read_draw(job);
        job_watch(job, "t:l%u", list);
        job_add(job, "GET t:l%u", list);
        job_send(job, JOB_PLAIN, watched);
    } else if (sim_chance(job->sim, 200)) {
        uint32_t first = read_draw(job), second = read_draw(job), third = read_draw(job);
        job_add(job, "MGET t:l%u t:l%u t:l%u", first, second, third);
        job_send(job, JOB_READS, ended);
    } else if (sim_chance(job->sim, 300)) {
        accesses_add(job, 1);
        job_send(job, JOB_PLAIN, ended);
    } else {
        accesses_add(job, 2 + job_draw(job, LISTS_ACCESSES_MAX - 1));
        if (sim_chance(job->sim, 100)) /* EXEC does not wait for the reply to this WATCH. */
            job_watch(job, "t:l%u", job->lists.accesses[0].list);
        job_send(job, job->watches ? JOB_EXEC : 0, ended);
    }
    return true;
}

/* A program writes a record and then its index, and a reader looks at the index first. So writers go up the lists, and
 * readers go down. A reader that sees a later append without an earlier one closes a cycle. */
void lists_pipeline_add(struct job *job, uint32_t index, bool writes)
{
    static_assert(JOBS_PIPELINE_MAX <= LISTS_OPEN, "each command has a list of its own");
    transaction_begin(job);
    if (writes)
        append_add(job, index);
    else
        job_add(job, "GET t:l%u", read_note(job, JOBS_PIPELINE_MAX - 1 - index));
    job_send(job, JOB_PLAIN, ended);
}

/* Pipelines take the lists in any order, so two of them that cross each other close a cycle. Appends in MULTI are plain
 * writes too, and they show a torn transaction better than an MSET does. */
void lists_round_add(struct job *job, bool writes)
{
    const struct sim_options *options = &job->sim->options;
    uint32_t count = sim_chance(job->sim, options->several_keys_share) ? 2 + job_draw(job, 2) : 1;
    bool has_one_list =
        sim_chance(job->sim, 500); /* Then a request on that list alone could come between. */
    transaction_begin(job);
    for (uint32_t i = 0, place = 0; i < count && writes; i++) {
        place = i > 0 && has_one_list ? place : job_draw(job, LISTS_OPEN);
        append_add(job, place);
    }
    if (!writes && count == 1)
        job_add(job, "GET t:l%u", read_draw(job));
    if (!writes && count > 1) {
        uint32_t first = read_draw(job);
        job_add(job, "MGET t:l%u t:l%u", first, read_draw(job));
    }
    job_send(job, JOB_PLAIN | (writes && count > 1 ? JOB_EXEC : 0), ended);
}

/* ---- At rest ---- */

static void final_read(struct job *job)
{
    ended(job);
    job->lists.next_final += job->lists.heard;
    if (job->lists.next_final < job->sim->jobs->lists.count)
        lists_final(job);
}

void lists_final(struct job *job)
{
    transaction_begin(job);
    for (uint32_t list = job->lists.next_final;
         list < job->sim->jobs->lists.count && job->lists.count < LISTS_ACCESSES_MAX; list++) {
        job->lists.accesses[job->lists.count++] = (struct lists_access){.list = list};
        job_add(job, "GET t:l%u", list);
    }
    job_send(job, JOB_READS, final_read);
}

/* A transaction has appended all of its letters or none, and none if "nothing was done". */
static void outcomes_check(struct sim *sim)
{
    enum { PRESENT = 1, ABSENT = 2 };
    const struct sim_lists *lists = &sim->jobs->lists;
    uint32_t count = history_graph_begin(lists->graph);
    uint8_t *found = base_alloc_zero(sim->allocator, count);
    for (const struct sim_list *list = lists->all; list < lists->all + lists->count; list++) {
        for (const struct sim_append *at = list->appends; at < list->appends + list->append_count;
             at++) {
            found[at->transaction] |= at->length != 0 ? PRESENT : ABSENT;
            if (at->failed && at->length != 0)
                sim_fail(sim, "serial", "T%u has an effect, although nothing was done",
                         at->transaction);
            if (found[at->transaction] == (PRESENT | ABSENT))
                sim_fail(sim, "serial", "only a part of T%u has an effect", at->transaction);
        }
    }
    base_free(sim->allocator, found, count);
}

void lists_check(struct sim *sim)
{
    struct history_cycle cycle;
    char text[HISTORY_CYCLE_MAX * sizeof(" T4294967295")] = "";
    outcomes_check(sim);
    if (!history_graph_find_cycle(sim->jobs->lists.graph, &cycle))
        return;
    for (size_t i = 0, at = 0; i < cycle.count; i++)
        at += (size_t)snprintf(text + at, sizeof(text) - at, " T%u", cycle.transactions[i]);
    sim_fail(sim, "serial", "transactions must precede each other in a cycle:%s", text);
}
