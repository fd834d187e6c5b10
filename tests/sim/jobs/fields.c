/*
 * A field of a hash exists until it expires, and never comes back. types.c shows that one order explains
 * all replies; this workload shows that each expiry comes at the right time.
 *
 * Clients write *batches* of new fields with one time to live, and never change them. So a reader must see
 * a batch whole or not at all, and HLEN must be the sum of the batches. RESP replies have no clock. So the
 * clocks of the owner's states when a read was sent and answered are the limits of its time.
 */
#include <stdlib.h>

#include "lib/base/hlc.h"
#include "ring/token.h"
#include "tests/sim/checks.h"
#include "tests/sim/jobs/jobs_int.h"

enum {
    HASHES = FIELDS_HASHES,
    FIRST_OF_PAIR = 2, /* Transactions read the last two hashes together, and so lock them. */
    BATCH_FIELDS_MAX = 12,
    BATCHES_ALIVE_MAX = 12, /* In one hash. */
    SHORT_LIFE_MS_MAX = 300,
    LONG_LIFE_MS_MAX = 20000,
    RUSH_MS = 60, /* All clients may watch a batch with such a life, and for so long after it. */
};

static const char *const names[HASHES] = {"t:timed0", "t:timed1", "t:timed2", "t:timed3"};

struct fields_batch {
    uint32_t hash, count, life_ms;
    uint32_t seen; /* Its fields in the reply that is being judged. */
    bool has_failed;
    uint64_t asked_us;
    uint64_t written, gone; /* The ticks from which that is known. 0: it is not. */
    /* When it expires by the group's clock, at the earliest and at the latest. */
    uint64_t end_min_ms, end_max_ms;
};

/* By the true time it ends no earlier. */
static uint64_t end_us_of(const struct fields_batch *batch)
{
    return batch->asked_us + UINT64_C(1000) * batch->life_ms;
}

static uint64_t least_clock_ms(const struct job *job, uint32_t hash)
{
    return base_hlc_to_ms(check_moves_clock(job->sim, base_bytes_text(names[hash])));
}

static uint64_t most_clock_ms(const struct job *job, uint32_t hash)
{
    uint32_t group = check_moves_owner(job->sim, base_bytes_text(names[hash]));
    return base_hlc_to_ms(check_expiry_clock(job->sim, group));
}

/* ---- Judging a read ---- */

static bool is_written(const struct job *job, const struct fields_batch *batch)
{
    return batch->written != 0 && batch->written < job->fields.asked;
}

/* A router commits the scripts of several clients together. So a script on one hash alone may lock it too. */
void fields_note_locks(struct sim *sim, const struct shard_machine *machine)
{
    const struct txn_locks *locks = txn_participant_locks(shard_machine_participant(machine));
    unsigned vnode_bits = sim->options.vnode_bits;
    for (uint32_t hash = 0; hash < FIRST_OF_PAIR; hash++) {
        struct base_bytes key = base_bytes_text(names[hash]);
        uint64_t *locked = &sim->jobs->fields.locked[hash];
        if (txn_locks_holder(locks, key) != NULL)
            *locked = UINT64_MAX;
        else if (*locked == UINT64_MAX &&
                 shard_machine_owns(machine, ring_vnode(ring_token(key, vnode_bits), vnode_bits)))
            *locked = sim->tick;
    }
}

/* The manual promises no expiry under a lock: a locked key is judged by the time of its lock
 * (docs/understand/time.md#expiry), or a commit could fail after its shard has voted for it. Without long transactions,
 * a hash outside the pair counts as locked only if its leader really had a lock on it during the read. A lock excuses
 * only a field that is seen late, never one that goes early or comes back. */
static bool may_be_locked(const struct job *job, uint32_t hash)
{
    return job->workload != NULL &&
           (hash >= FIRST_OF_PAIR || job->sim->options.narrowing.long_transactions ||
            job->sim->jobs->fields.locked[hash] >= job->fields.asked);
}

/* These two return why the read cannot have seen the batch, or cannot have missed it. NULL: it can. */
static const char *why_unseen(const struct job *job, const struct fields_batch *batch)
{
    if (batch->has_failed)
        return "is there, though its write did nothing";
    if (batch->gone != 0 && batch->gone < job->fields.asked)
        return "comes back after a read had found it gone";
    if (!may_be_locked(job, batch->hash) && job->fields.clock_ms >= batch->end_max_ms)
        return "is still there after its expiry";
    return NULL;
}

static const char *why_seen(const struct job *job, const struct fields_batch *batch)
{
    return is_written(job, batch) && most_clock_ms(job, batch->hash) < batch->end_min_ms
               ? "is gone before the clock of its group has reached its expiry"
               : NULL;
}

static void batch_fail(const struct job *job, const struct fields_batch *batch, const char *why)
{
    job_fail(job, "batch %zu of key %s, which expires from %llu to %llu, %s",
             (size_t)(batch - job->sim->jobs->fields.batches), names[batch->hash],
             (unsigned long long)batch->end_min_ms, (unsigned long long)batch->end_max_ms, why);
}

static void batch_judge(struct job *job, struct fields_batch *batch, bool is_there)
{
    struct sim *sim = job->sim;
    const char *why = is_there ? why_unseen(job, batch) : why_seen(job, batch);
    if (why != NULL)
        batch_fail(job, batch, why);
    if (is_there && batch->written == 0)
        batch->written = ++sim->tick;
    if (is_there || !is_written(job, batch) || batch->gone != 0)
        return;
    check_clock_gone(sim, names[batch->hash], end_us_of(batch));
    batch->gone = ++sim->tick;
    sim->coverage->field_expiries_judged++;
}

/* Takes a reply of HPEXPIRETIME. A group that is ahead converts times, so only right clocks make it exact. */
static void end_take(struct job *job, struct fields_batch *batch, int64_t end_ms)
{
    if (!check_clock_is_judged(job->sim))
        return;
    if (end_ms < 0 || (uint64_t)end_ms < batch->end_min_ms || (uint64_t)end_ms > batch->end_max_ms)
        batch_fail(job, batch, "has another expiry");
    batch->end_min_ms = batch->end_max_ms = (uint64_t)end_ms;
}

/* Counts the names at the front of the words. Returns the words behind them. */
static const char *names_count(struct job *job, uint32_t hash, const char *words, int64_t *count)
{
    struct sim_fields *fields = &job->sim->jobs->fields;
    for (; *words == 'b'; words = strchr(words, ' ') + 1) {
        size_t batch = strtoul(words + 1, NULL, 10);
        if (batch >= fields->count || fields->batches[batch].hash != hash)
            job_fail(job, "key %s has a field that nobody has written", names[hash]);
        fields->batches[batch].seen++;
        ++*count;
    }
    return words;
}

/* Judges all fields of a hash, as they were at one instant. */
static void view_judge(struct job *job, uint32_t hash)
{
    struct sim_fields *fields = &job->sim->jobs->fields;
    const struct fields_batch *first_seen = NULL;
    uint64_t passed_ms = 0;
    for (struct fields_batch *at = fields->batches; at < fields->batches + fields->count; at++) {
        if (at->hash != hash)
            continue;
        if (at->seen != 0 && at->seen != at->count)
            batch_fail(job, at, "is there only in part");
        batch_judge(job, at, at->seen != 0);
        if (at->seen != 0 && (first_seen == NULL || at->end_max_ms < first_seen->end_max_ms))
            first_seen = at;
        if (at->seen == 0 && is_written(job, at) && at->end_min_ms > passed_ms)
            passed_ms = at->end_min_ms;
        at->seen = 0;
    }
    if (first_seen != NULL && first_seen->end_max_ms <= passed_ms)
        batch_fail(job, first_seen, "has outlived a batch that expires later");
}

/* ---- Reads ---- */

static void read_send(struct job *job);

static void read_end(struct job *job)
{
    if (job_rushes(job))
        read_send(job);
}

/* The replies of HLEN and HKEYS, for one hash or two. */
static void views_take(struct job *job, const char *words)
{
    for (uint32_t hash = job->fields.hash; *words != '\0'; hash++) {
        int64_t length = strtoll(words, NULL, 10), count = 0;
        if (hash == HASHES)
            job_fail(job, "the reply has too many values");
        words = names_count(job, hash, strchr(words, ' ') + 1, &count);
        if (count != length)
            job_fail(job, "HLEN of key %s is not the number of its fields", names[hash]);
        view_judge(job, hash);
    }
}

/* The reply of HEXISTS comes first. */
static void views_read(struct job *job)
{
    char name[JOB_VALUE_SIZE];
    if (job->outcome != HISTORY_OK)
        return;
    snprintf(name, sizeof(name), " b%u.0 ", job->fields.batch);
    if ((job_words(job)[0] == '1') != (strstr(job_words(job), name) != NULL))
        job_fail(job, "HEXISTS and HKEYS disagree");
    views_take(job, strchr(job_words(job), ' ') + 1);
    read_end(job);
}

static void names_read(struct job *job)
{
    if (job->outcome != HISTORY_OK)
        return;
    (void)names_count(job, job->fields.hash, job_words(job), &(int64_t){0});
    view_judge(job, job->fields.hash);
    read_end(job);
}

static void length_read(struct job *job)
{
    const struct sim_fields *fields = &job->sim->jobs->fields;
    uint32_t least = 0, most = 0;
    if (job->outcome != HISTORY_OK)
        return;
    for (size_t i = 0; i < fields->count; i++) {
        const struct fields_batch *batch = &fields->batches[i];
        if (batch->hash != job->fields.hash)
            continue;
        least += why_seen(job, batch) != NULL ? batch->count : 0;
        most += why_unseen(job, batch) == NULL ? batch->count : 0;
    }
    if (job_number(job, 0) < least || job_number(job, 0) > most)
        job_fail(job, "key %s has from %u to %u fields", names[job->fields.hash], least, most);
    read_end(job);
}

static void end_read(struct job *job)
{
    struct fields_batch *batch = &job->sim->jobs->fields.batches[job->fields.batch];
    if (job->outcome != HISTORY_OK)
        return;
    bool is_there = job_number(job, 0) != -2;
    if (is_there)
        end_take(job, batch, job_number(job, 0));
    batch_judge(job, batch, is_there);
    read_end(job);
}

/* A shard counts a time to live from its leader's stamp, and must not show a field that has expired by it. */
static void life_read(struct job *job)
{
    struct fields_batch *batch = &job->sim->jobs->fields.batches[job->fields.batch];
    if (job->outcome != HISTORY_OK)
        return;
    bool is_there = job_number(job, 0) != -2;
    if (is_there && job_number(job, 0) <= 0 && !may_be_locked(job, batch->hash))
        batch_fail(job, batch, "is there without a time to live");
    batch_judge(job, batch, is_there);
    read_end(job);
}

static void read_begin(struct job *job, uint32_t hash)
{
    job->fields.hash = hash;
    job->fields.asked = ++job->sim->tick;
    job->fields.clock_ms = least_clock_ms(job, hash);
}

static void view_add(struct job *job, uint32_t hash)
{
    job_add(job, "HLEN %s", names[hash]);
    job_add(job, "HKEYS %s", names[hash]);
}

/* An expired field is stored only for a moment. So most reads go to the batch that ends nearest to now. */
static uint32_t batch_draw(struct job *job)
{
    const struct sim *sim = job->sim;
    const struct sim_fields *fields = &sim->jobs->fields;
    uint32_t nearest = 0;
    int64_t least_us = INT64_MAX;
    if (!job_rushes(job) && sim_chance(job->sim, 300))
        return job_draw(job, (uint32_t)fields->count);
    for (uint32_t i = 0; i < fields->count; i++) {
        int64_t distance_us = llabs((int64_t)end_us_of(&fields->batches[i]) - (int64_t)sim->now_us);
        nearest = distance_us < least_us ? i : nearest;
        least_us = distance_us < least_us ? distance_us : least_us;
    }
    return nearest;
}

static void read_send(struct job *job)
{
    const struct sim_fields *fields = &job->sim->jobs->fields;
    uint32_t kind = job_draw(job, 5);
    unsigned flags = sim_chance(job->sim, 600) ? JOB_PLAIN : job_draw(job, 2) * JOB_READS;
    job->fields.batch = batch_draw(job);
    uint32_t hash = fields->batches[job->fields.batch].hash;
    read_begin(job, kind == 0 && hash >= FIRST_OF_PAIR ? FIRST_OF_PAIR : hash);
    if (kind == 0) {
        job_add(job, "HEXISTS %s b%u.0", names[hash], job->fields.batch);
        view_add(job, job->fields.hash);
        if (hash >= FIRST_OF_PAIR)
            view_add(job, FIRST_OF_PAIR + 1);
        job_send(job, (flags & JOB_READS) | JOB_WORDS, views_read);
    } else if (kind == 1) {
        job_add(job, "HKEYS %s", names[hash]);
        job_send(job, flags | JOB_WORDS, names_read);
    } else if (kind == 2) {
        job_add(job, "HLEN %s", names[hash]);
        job_send(job, flags, length_read);
    } else if (kind == 3) {
        job_add(job, "HPTTL %s FIELDS 1 b%u.0", names[hash], job->fields.batch);
        job_send(job, JOB_PLAIN, life_read);
    } else {
        job_add(job, "HPEXPIRETIME %s FIELDS 1 b%u.0", names[hash], job->fields.batch);
        job_send(job, flags, end_read);
    }
}

/* ---- Writes ---- */

static void written(struct job *job)
{
    struct fields_batch *batch = &job->sim->jobs->fields.batches[job->fields.batch];
    batch->has_failed = job->outcome == HISTORY_FAILED;
    if (batch->has_failed && batch->written != 0)
        batch_fail(job, batch, "was seen, though its write did nothing");
    if (job->outcome != HISTORY_OK)
        return;
    if (batch->written == 0)
        batch->written = ++job->sim->tick;
    uint64_t most_ms = most_clock_ms(job, batch->hash) + batch->life_ms;
    if (job->is_transaction)
        end_take(job, batch, job_number(job, job->value_count - 1));
    else if (most_ms < batch->end_max_ms)
        batch->end_max_ms = most_ms;
    read_end(job);
}

static void fields_format(const struct job *job, uint32_t count, const char *value,
                          char text[JOB_TEXT_SIZE])
{
    for (size_t i = 0, at = 0; i < count; i++)
        at += (size_t)snprintf(text + at, JOB_TEXT_SIZE - at, " b%u.%zu%s", job->fields.batch, i,
                               value);
}

static void write_send(struct job *job, uint32_t hash)
{
    struct sim *sim = job->sim;
    struct sim_fields *fields = &sim->jobs->fields;
    char pairs[JOB_TEXT_SIZE], only_names[JOB_TEXT_SIZE];
    bool is_plain = sim_chance(sim, 500), is_short = sim_chance(sim, 700);
    struct fields_batch batch = {.hash = hash, .asked_us = sim->now_us, .end_max_ms = UINT64_MAX};
    batch.count = 1 + job_draw(job, BATCH_FIELDS_MAX);
    batch.life_ms = 1 + job_draw(job, is_short ? SHORT_LIFE_MS_MAX : LONG_LIFE_MS_MAX);
    if (is_plain || check_clock_is_judged(sim))
        batch.end_min_ms = least_clock_ms(job, hash) + batch.life_ms;
    fields->batches = base_array_reserve(sim->allocator, fields->batches, &fields->capacity,
                                         fields->count + 1, sizeof(batch));
    job->fields.batch = (uint32_t)fields->count;
    fields->batches[fields->count++] = batch;
    job->writes_pages = true;
    fields_format(job, batch.count, " 0123456789", pairs);
    fields_format(job, batch.count, "", only_names);
    if (is_plain || sim_chance(sim, 500)) {
        job_add(job, "HSETEX %s PX %u FIELDS %u%s", names[hash], batch.life_ms, batch.count, pairs);
    } else {
        job_add(job, "HSET %s%s", names[hash], pairs);
        job_add(job, "HPEXPIRE %s %u FIELDS %u%s", names[hash], batch.life_ms, batch.count,
                only_names);
    }
    if (!is_plain)
        job_add(job, "HPEXPIRETIME %s FIELDS 1 b%u.0", names[hash], job->fields.batch);
    if (batch.life_ms <= RUSH_MS && sim_chance(sim, 500))
        job_rush(job, (batch.life_ms + RUSH_MS) * UINT64_C(1000));
    job_send(job, is_plain ? JOB_PLAIN : 0, written);
}

static bool has_room(const struct sim *sim, uint32_t hash)
{
    const struct sim_fields *fields = &sim->jobs->fields;
    uint32_t count = 0;
    for (size_t i = 0; i < fields->count; i++) {
        const struct fields_batch *batch = &fields->batches[i];
        count += batch->hash == hash && !batch->has_failed && end_us_of(batch) > sim->now_us;
    }
    return count < BATCHES_ALIVE_MAX;
}

bool fields_begin(struct job *job)
{
    if (!job_is_served(job))
        return false;
    uint32_t hash = job_draw(job, HASHES);
    if (job->sim->jobs->fields.count == 0 ||
        (!job_rushes(job) && sim_chance(job->sim, 350) && has_room(job->sim, hash)))
        write_send(job, hash);
    else
        read_send(job);
    return true;
}

/* ---- At rest ---- */

static void final_read(struct job *job)
{
    if (job->outcome == HISTORY_OK)
        views_take(job, job_words(job));
    job->fields.hash++;
    fields_final(job);
}

void fields_final(struct job *job)
{
    if (job->fields.hash == HASHES || job->sim->jobs->fields.count == 0)
        return;
    read_begin(job, job->fields.hash);
    view_add(job, job->fields.hash);
    job_send(job, JOB_READS | JOB_WORDS, final_read);
}

void fields_fini(struct sim *sim)
{
    struct sim_fields *fields = &sim->jobs->fields;
    base_array_free(sim->allocator, fields->batches, &fields->capacity, sizeof(*fields->batches));
}
