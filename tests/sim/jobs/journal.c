/*
 * The only workload until a recovery has ended (tests/sim/recover.h). Each key is written once, alone or
 * with others in a transaction, and perhaps deleted once. So its presence at rest tells which of the two
 * writes have lasted.
 *
 * A recovery may undo a write only if its report says so: the write ended after the time of a forced shard
 * in which it took part or to which its vnode went back, or its vnode is listed. Nothing excuses a write that began after
 * the last loss of a node. Such a write also takes effect for all its keys or for none, and later reads agree on it.
 */
#include "tests/sim/jobs/jobs_int.h"

#include "ring/token.h"
#include "shard/machine/format/keys.h"

#define JOURNAL_KEY "t:j%u"

enum {
    JOURNAL_TOGETHER_MAX = 3,
    JOURNAL_RECENT = 64,   /* Half of the reads and deletions take one of so many newest keys. */
    JOURNAL_SHORT_MS = 800 /* The longest time to live that ends during the run. */
};

struct journal_write {
    uint64_t asked_us; /* 0: there was no such write. */
    uint64_t ended_us, ended_ms;
    enum history_outcome outcome;
    uint32_t groups;   /* Bits of the shards that may have taken part. */
    bool is_pipelined; /* Its connection had other commands under way. */
    uint64_t epoch;    /* The epoch of the key's vnode when the client asked. */
};

struct journal_key {
    struct journal_write put, deletion;
    uint32_t first; /* The first key of its transaction. */
    bool expires;   /* During the run, so nothing is known of it. */
    /* When the latest read was asked for that found the key; and the latest that did not find it,
     * between an acknowledged put and any deletion. */
    uint64_t present_us, absent_us;
};

static uint64_t token_of(const struct sim *sim, uint32_t number, char ret_name[JOB_VALUE_SIZE])
{
    snprintf(ret_name, JOB_VALUE_SIZE, JOURNAL_KEY, number);
    return ring_token(base_bytes_text(ret_name), sim->options.vnode_bits);
}

static uint32_t vnode_of(const struct sim *sim, uint32_t number)
{
    char name[JOB_VALUE_SIZE];
    return ring_vnode(token_of(sim, number, name), sim->options.vnode_bits);
}

/* ---- Writes ---- */

static void write_begin(struct job *job, struct journal_write *write, uint32_t number)
{
    struct sim *sim = job->sim;
    uint32_t vnode = vnode_of(sim, number);
    *write = (struct journal_write){.asked_us = sim->now_us,
                                    .outcome = HISTORY_UNKNOWN,
                                    .groups = 1u << sim->moves.owners[vnode],
                                    .is_pipelined = job->client->in_flight > 0,
                                    .epoch = sim->moves.epochs[vnode]};
}

/* A router may commit a transaction together with others, so any shard may take part in it. In the strict order, each
 * command of a pipeline is a transaction. The same is assumed if the vnode has moved meanwhile, or a recovery has
 * made its owner unclear. */
static void write_end(struct job *job, struct journal_write *write, uint32_t number)
{
    struct sim *sim = job->sim;
    uint32_t vnode = vnode_of(sim, number);
    write->outcome = job->outcome;
    write->ended_us = sim->now_us;
    write->ended_ms = host_true_ms(sim);
    write->groups |= 1u << sim->moves.owners[vnode];
    write->is_pipelined |= job->client->in_flight > 0;
    if (job->is_transaction || (write->is_pipelined && sim_keeps_strict_order(sim)) ||
        write->epoch != sim->moves.epochs[vnode] || recover_is_under_way(sim))
        write->groups = UINT32_MAX;
}

static void put_ended(struct job *job)
{
    for (uint32_t i = job->journal.key; i < job->journal.key + job->journal.count; i++)
        write_end(job, &job->sim->jobs->journal.keys[i].put, i);
}

static void put(struct job *job, uint32_t count)
{
    struct sim_journal *journal = &job->sim->jobs->journal;
    uint32_t first = job->journal.key = (uint32_t)journal->count;
    job->journal.count = count;
    journal->keys = base_array_reserve(job->sim->allocator, journal->keys, &journal->capacity,
                                       journal->count += count, sizeof(*journal->keys));
    for (uint32_t i = first; i < first + count; i++) {
        uint32_t kind = job_draw(job, 8);
        journal->keys[i] = (struct journal_key){.first = first, .expires = kind == 0};
        write_begin(job, &journal->keys[i].put, i);
        if (kind < 2)
            job_add(job, "SET " JOURNAL_KEY " %u PX %u", i, i,
                    kind == 0 ? 1 + job_draw(job, JOURNAL_SHORT_MS) : UINT32_MAX);
        else
            job_add(job, "SET " JOURNAL_KEY " %u", i, i);
    }
    unsigned several =
        job->sim->options.narrowing.rounds ? JOB_PLAIN | JOB_EXEC : 0; /* No round has a script. */
    job_send(job, count == 1 ? JOB_PLAIN : several, put_ended);
}

static void deletion_ended(struct job *job)
{
    write_end(job, &job->sim->jobs->journal.keys[job->journal.key].deletion, job->journal.key);
}

/* ---- Reads ---- */

static void read_ended(struct job *job)
{
    struct journal_key *key = &job->sim->jobs->journal.keys[job->journal.key];
    uint64_t asked_us = job->journal.asked_us;
    if (job->outcome != HISTORY_OK)
        return;
    bool is_present = job_text(job, 0)[0] != '\0';
    if (is_present && job_number(job, 0) != job->journal.key)
        job_fail(job, "the key has the value of another");
    if (is_present && asked_us > key->present_us)
        key->present_us = asked_us;
    if (!is_present && key->deletion.asked_us == 0 && asked_us > key->absent_us)
        key->absent_us = asked_us;
}

/* Reads or deletes a key whose put was acknowledged. */
static bool revisit(struct job *job, bool deletes)
{
    struct sim_journal *journal = &job->sim->jobs->journal;
    uint32_t count = (uint32_t)journal->count;
    uint32_t range = count > JOURNAL_RECENT && sim_chance(job->sim, 500) ? JOURNAL_RECENT : count;
    uint32_t number = job->journal.key = count - 1 - job_draw(job, range);
    struct journal_key *key = &journal->keys[number];
    if (key->put.outcome != HISTORY_OK || (deletes && key->deletion.asked_us != 0))
        return false;
    job->journal.asked_us = job->sim->now_us;
    if (deletes)
        write_begin(job, &key->deletion, number);
    job_add(job, "%s " JOURNAL_KEY, deletes ? "DEL" : "GET", number);
    job_send(job, JOB_PLAIN, deletes ? deletion_ended : read_ended);
    return true;
}

bool journal_begin(struct job *job)
{
    uint32_t kind = job->sim->jobs->journal.count == 0 ? 0 : job_draw(job, 20);
    if (kind < 9) {
        put(job, kind < 5 ? 1 : 2 + job_draw(job, JOURNAL_TOGETHER_MAX - 1));
        return true;
    }
    if (kind < 19)
        return revisit(job, kind < 14);
    if (!job_is_served(job) || !swaps_fit(&job->sim->options))
        return false;
    /* No key is in these databases. check_recover.c compares the tables. */
    job_add(job, "SWAPDB %u %u", 2 * SWAPS_PAIRS - 1, 2 * SWAPS_PAIRS);
    job_send(job, JOB_PLAIN, NULL);
    return true;
}

/* ---- At rest ---- */

static bool is_stored(struct sim *sim, uint32_t number)
{
    char name[JOB_VALUE_SIZE];
    uint8_t at[SHARD_KEY_DATA_SIZE + JOB_VALUE_SIZE];
    uint64_t token = token_of(sim, number, name);
    uint32_t group = sim->moves.owners[vnode_of(sim, number)];
    struct store_value row;
    shard_key_data_write(at, group, token, base_bytes_text(name));
    if (store_kv_get(host_leader(sim, group)->gather, NULL,
                     base_bytes_of(at, SHARD_KEY_DATA_SIZE + strlen(name)), &row) != TORC_OK)
        return false;
    store_value_release(&row);
    return true;
}

/* The state contradicts the outcome of the write. Fails the run unless the reports allow that. */
static void check_excused(struct sim *sim, const struct journal_write *write, uint32_t number,
                          const char *what)
{
    const struct sim_recovery *recovery = &sim->recovery;
    uint32_t groups = write->groups | recovery->owners[vnode_of(sim, number)];
    bool is_late = false, is_listed = recovery->listed[vnode_of(sim, number)];
    for (uint32_t g = 1; g <= sim->group_last; g++)
        is_late |=
            ((recovery->timed & groups) >> g & 1) != 0 && write->ended_ms >= recovery->times_ms[g];
    if (write->asked_us > recovery->lost_us || (!is_late && !is_listed))
        sim_fail(sim, "journal",
                 "key " JOURNAL_KEY " of vnode %u %s, which no report allows; the write lasted "
                 "from %llu to %llu us",
                 number, vnode_of(sim, number), what, (unsigned long long)write->asked_us,
                 (unsigned long long)write->ended_us);
    sim->coverage->writes_lost_late += is_late;
    sim->coverage->writes_lost_listed += !is_late;
}

static bool may_be_gone(const struct journal_key *key)
{
    return key->expires || (key->deletion.asked_us != 0 && key->deletion.outcome != HISTORY_FAILED);
}

static void check_key(struct sim *sim, uint32_t number)
{
    const struct journal_key *keys = sim->jobs->journal.keys, *key = &keys[number];
    uint64_t lost_us = sim->recovery.lost_us;
    bool stored = is_stored(sim, number), is_deleted = key->deletion.asked_us != 0;
    bool was_missed = !stored && !may_be_gone(key);
    if (stored && key->put.outcome == HISTORY_FAILED)
        check_excused(sim, &key->put, number, "exists although nothing was done");
    if (stored && is_deleted && key->deletion.outcome == HISTORY_OK)
        check_excused(sim, &key->deletion, number, "is back after its deletion");
    /* A deletion that failed shortly before the loss may have taken effect. */
    if (was_missed && is_deleted && key->deletion.asked_us <= lost_us)
        return;
    if (key->put.outcome == HISTORY_OK && (was_missed || (key->absent_us != 0 && !key->expires)))
        check_excused(sim, &key->put, number, "is lost");
    if (stored ? key->absent_us > lost_us : was_missed && key->present_us > lost_us)
        sim_fail(sim, "journal",
                 "key " JOURNAL_KEY " of vnode %u is %s, and a read at %llu us "
                 "said otherwise",
                 number, vnode_of(sim, number), stored ? "there" : "gone",
                 (unsigned long long)(stored ? key->absent_us : key->present_us));
    if (key->put.asked_us > lost_us && !may_be_gone(key) && !may_be_gone(&keys[key->first]) &&
        stored != is_stored(sim, key->first))
        sim_fail(sim, "journal", "the transaction that wrote key " JOURNAL_KEY " is half applied",
                 number);
    sim->coverage->writes_in_recovery += key->put.outcome == HISTORY_OK &&
                                         key->put.asked_us > lost_us &&
                                         key->put.ended_us < sim->recovery.opened_us;
}

void journal_check(struct sim *sim)
{
    for (uint32_t i = 0; i < sim->jobs->journal.count; i++)
        check_key(sim, i);
}

void journal_fini(struct sim *sim)
{
    struct sim_journal *journal = &sim->jobs->journal;
    base_array_free(sim->allocator, journal->keys, &journal->capacity, sizeof(*journal->keys));
}
