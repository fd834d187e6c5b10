#include "shard/txn/participant.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/search.h"

struct end {
    struct txn_attempt attempt;
    enum txn_state state; /* TXN_COMMITTED or TXN_ABORTED. */
};

/* How the attempts of one coordinating group ended. Only that group's next transaction raises the mark, so its last end
 * may stay for ever. A node with N groups can have N * N sources. So `ends` begins with room for one end, and is freed
 * when it becomes empty. */
struct source {
    struct txn_attempt mark; /* Always has the group. counter 0: no mark yet. */
    struct end *ends;        /* In the order of attempts. Those before `first` were removed. */
    size_t first, count, capacity;
};

/* Invariants: `prepared` and `sources` are sorted. No attempt is both prepared and ended. Unless a prepared attempt is
 * a round, no other transaction has an exclusive lock on any of its keys. */
struct txn_participant {
    const struct base_allocator *allocator;
    struct txn_locks *locks;
    size_t staged_lock_count;
    struct txn_prepared **prepared;
    size_t prepared_count, prepared_capacity;
    struct source *sources;
    size_t source_count, source_capacity;
};

struct txn_participant *txn_participant_new(const struct base_allocator *allocator)
{
    struct txn_participant *participant = base_alloc_zero(allocator, sizeof(*participant));
    participant->allocator = allocator;
    participant->locks = txn_locks_new(allocator);
    return participant;
}

static void prepared_free(const struct base_allocator *allocator, struct txn_prepared *prepared)
{
    base_free(allocator, (void *)prepared->groups.data, prepared->groups.size);
    base_free(allocator, prepared, sizeof(*prepared));
}

void txn_participant_free(struct txn_participant *participant)
{
    if (participant == NULL)
        return;
    const struct base_allocator *allocator = participant->allocator;
    txn_locks_free(participant->locks);
    for (size_t i = 0; i < participant->prepared_count; i++)
        prepared_free(allocator, participant->prepared[i]);
    base_array_free(allocator, participant->prepared, &participant->prepared_capacity,
                    sizeof(*participant->prepared));
    for (size_t i = 0; i < participant->source_count; i++)
        base_array_free(allocator, participant->sources[i].ends, &participant->sources[i].capacity,
                        sizeof(struct end));
    base_array_free(allocator, participant->sources, &participant->source_capacity,
                    sizeof(*participant->sources));
    base_free(allocator, participant, sizeof(*participant));
}

const struct txn_locks *txn_participant_locks(const struct txn_participant *participant)
{
    return participant->locks;
}

/* ---- Searching ---- */

static size_t prepared_place(const struct txn_participant *participant,
                             const struct txn_attempt *attempt)
{
    return BASE_LOWER_BOUND(i, participant->prepared_count,
                            txn_attempt_compare(&participant->prepared[i]->attempt, attempt) < 0);
}

static struct txn_prepared *prepared_find(const struct txn_participant *participant,
                                          const struct txn_attempt *attempt)
{
    size_t at = prepared_place(participant, attempt);
    if (at == participant->prepared_count ||
        txn_attempt_compare(&participant->prepared[at]->attempt, attempt) != 0)
        return NULL;
    return participant->prepared[at];
}

static size_t source_place(const struct txn_participant *participant, uint32_t group)
{
    return BASE_LOWER_BOUND(i, participant->source_count,
                            participant->sources[i].mark.group < group);
}

static struct source *source_find(const struct txn_participant *participant, uint32_t group)
{
    size_t at = source_place(participant, group);
    if (at == participant->source_count || participant->sources[at].mark.group != group)
        return NULL;
    return &participant->sources[at];
}

static struct source *source_of(struct txn_participant *participant, uint32_t group)
{
    struct source *source = source_find(participant, group);
    if (source != NULL)
        return source;
    size_t at = source_place(participant, group);
    participant->sources = base_array_reserve(
        participant->allocator, participant->sources, &participant->source_capacity,
        participant->source_count + 1, sizeof(*participant->sources));
    memmove(&participant->sources[at + 1], &participant->sources[at],
            (participant->source_count - at) * sizeof(*participant->sources));
    participant->sources[at] = (struct source){.mark = {.group = group}};
    participant->source_count++;
    return &participant->sources[at];
}

static size_t end_place(const struct source *source, const struct txn_attempt *attempt)
{
    return source->first +
           BASE_LOWER_BOUND(i, source->count,
                            txn_attempt_compare(&source->ends[source->first + i].attempt, attempt) <
                                0);
}

enum txn_state txn_participant_state(const struct txn_participant *participant,
                                     const struct txn_attempt *attempt)
{
    if (prepared_find(participant, attempt) != NULL)
        return TXN_PREPARED;
    const struct source *source = source_find(participant, attempt->group);
    if (source == NULL)
        return TXN_UNSEEN;
    if (txn_attempt_compare(attempt, &source->mark) < 0)
        return TXN_FORGOTTEN;
    size_t at = end_place(source, attempt);
    if (at < source->first + source->count &&
        txn_attempt_compare(&source->ends[at].attempt, attempt) == 0)
        return source->ends[at].state;
    return TXN_UNSEEN;
}

/* ---- Changes ---- */

void txn_participant_prepare(struct txn_participant *participant, const struct txn_attempt *attempt,
                             const struct txn_age *age, uint64_t since,
                             const struct txn_lock_want *wants, size_t count)
{
    enum txn_state state = txn_participant_state(participant, attempt);
    TORC_ASSERT(state == TXN_UNSEEN || state == TXN_FORGOTTEN);
    uint32_t orderer = txn_attempt_is_round(attempt) ? attempt->group : 0;
    TORC_ASSERT(orderer != 0 ||
                txn_locks_decide(participant->locks, NULL, wants, count) == TXN_LOCK_FREE);
    struct txn_prepared *prepared = base_alloc(participant->allocator, sizeof(*prepared));
    *prepared = (struct txn_prepared){.attempt = *attempt,
                                      .hold = {.age = *age, .since = since, .orderer = orderer}};
    txn_locks_take(participant->locks, &prepared->hold, wants, count);
    size_t at = prepared_place(participant, attempt);
    participant->prepared = base_array_reserve(
        participant->allocator, participant->prepared, &participant->prepared_capacity,
        participant->prepared_count + 1, sizeof(*participant->prepared));
    memmove(&participant->prepared[at + 1], &participant->prepared[at],
            (participant->prepared_count - at) * sizeof(*participant->prepared));
    participant->prepared[at] = prepared;
    participant->prepared_count++;
}

void txn_participant_precommit(struct txn_participant *participant,
                               const struct txn_attempt *attempt, struct base_bytes groups)
{
    struct txn_prepared *prepared = prepared_find(participant, attempt);
    TORC_ASSERT(prepared != NULL && prepared->groups.size == 0 && groups.size > 0);
    uint8_t *copy = base_alloc(participant->allocator, groups.size);
    memcpy(copy, groups.data, groups.size);
    prepared->groups = base_bytes_of(copy, groups.size);
}

static void prepared_remove(struct txn_participant *participant, struct txn_prepared *prepared)
{
    size_t at = prepared_place(participant, &prepared->attempt);
    txn_locks_release(participant->locks, &prepared->hold);
    participant->prepared_count--;
    memmove(&participant->prepared[at], &participant->prepared[at + 1],
            (participant->prepared_count - at) * sizeof(*participant->prepared));
    prepared_free(participant->allocator, prepared);
}

static void end_add(struct txn_participant *participant, const struct end *end)
{
    struct source *source = source_of(participant, end->attempt.group);
    size_t at = end_place(source, &end->attempt), last = source->first + source->count;
    if (source->capacity == 0) {
        source->ends = base_alloc(participant->allocator, sizeof(struct end));
        source->capacity = 1;
    }
    source->ends = base_array_reserve(participant->allocator, source->ends, &source->capacity,
                                      last + 1, sizeof(struct end));
    memmove(&source->ends[at + 1], &source->ends[at], (last - at) * sizeof(struct end));
    source->ends[at] = *end;
    source->count++;
}

void txn_participant_finish(struct txn_participant *participant, const struct txn_attempt *attempt,
                            enum txn_state end)
{
    struct txn_prepared *prepared = prepared_find(participant, attempt);
    struct end ended = {*attempt, end};
    TORC_ASSERT(end == TXN_COMMITTED || end == TXN_ABORTED);
    TORC_ASSERT(prepared != NULL || end == TXN_ABORTED);
    if (prepared != NULL)
        prepared_remove(participant, prepared);
    if (txn_attempt_is_round(&ended.attempt))
        return;
    enum txn_state state = txn_participant_state(participant, &ended.attempt);
    TORC_ASSERT(state == TXN_UNSEEN || (state == TXN_FORGOTTEN && prepared != NULL));
    if (state == TXN_UNSEEN)
        end_add(participant, &ended);
}

void txn_participant_restore(struct txn_participant *participant, const struct txn_attempt *attempt,
                             enum txn_state end)
{
    struct end ended = {*attempt, end};
    TORC_ASSERT(end == TXN_COMMITTED || end == TXN_ABORTED);
    TORC_ASSERT(txn_participant_state(participant, attempt) == TXN_UNSEEN);
    end_add(participant, &ended);
}

void txn_participant_stage(struct txn_participant *participant, struct txn_hold *hold,
                           const struct txn_lock_want *wants, size_t count)
{
    hold->is_staged = true;
    txn_locks_take(participant->locks, hold, wants, count);
    participant->staged_lock_count += hold->count;
}

void txn_participant_unstage(struct txn_participant *participant, struct txn_hold *hold)
{
    TORC_ASSERT(hold->is_staged);
    participant->staged_lock_count -= hold->count;
    txn_locks_release(participant->locks, hold);
}

/* ---- Marks ---- */

/* True if the group still remembers an attempt before the mark. */
static bool has_forgotten(const struct source *source)
{
    return source->count > 0 &&
           txn_attempt_compare(&source->ends[source->first].attempt, &source->mark) < 0;
}

bool txn_participant_raise_mark(struct txn_participant *participant, const struct txn_attempt *mark)
{
    TORC_ASSERT(mark->counter > 0);
    struct source *source = source_of(participant, mark->group);
    TORC_ASSERT(!has_forgotten(source));
    if (txn_attempt_compare(mark, &source->mark) <= 0)
        return false;
    source->mark = *mark;
    return true;
}

bool txn_participant_take_forgotten(struct txn_participant *participant, uint32_t group,
                                    struct txn_attempt *ret_attempt)
{
    struct source *source = source_find(participant, group);
    if (source == NULL || !has_forgotten(source))
        return false;
    *ret_attempt = source->ends[source->first++].attempt;
    if (--source->count == 0) {
        base_array_free(participant->allocator, source->ends, &source->capacity,
                        sizeof(struct end));
        *source = (struct source){.mark = source->mark};
    } else if (source->first > source->capacity / 2) {
        memmove(source->ends, source->ends + source->first, source->count * sizeof(struct end));
        source->first = 0;
    }
    return true;
}

bool txn_participant_has_mark(const struct txn_participant *participant,
                              const struct txn_attempt *mark)
{
    const struct source *source = source_find(participant, mark->group);
    return source != NULL && txn_attempt_compare(mark, &source->mark) <= 0;
}

/* ---- Queries ---- */

const struct txn_hold *txn_participant_hold(const struct txn_participant *participant,
                                            const struct txn_attempt *attempt)
{
    const struct txn_prepared *prepared = prepared_find(participant, attempt);
    return prepared == NULL ? NULL : &prepared->hold;
}

bool txn_participant_precommitted(const struct txn_participant *participant,
                                  const struct txn_attempt *attempt)
{
    const struct txn_prepared *prepared = prepared_find(participant, attempt);
    return prepared != NULL && prepared->groups.size > 0;
}

bool txn_participant_holds(const struct txn_participant *participant, const struct txn_age *age)
{
    for (size_t i = 0; i < participant->prepared_count; i++) {
        if (txn_age_compare(&participant->prepared[i]->hold.age, age) == 0)
            return true;
    }
    return false;
}

const struct txn_prepared *txn_participant_prepared(const struct txn_participant *participant,
                                                    size_t i)
{
    return i < participant->prepared_count ? participant->prepared[i] : NULL;
}

size_t txn_participant_prepared_count(const struct txn_participant *participant)
{
    return participant->prepared_count;
}

size_t txn_participant_ends_count(const struct txn_participant *participant)
{
    size_t count = 0;
    for (size_t i = 0; i < participant->source_count; i++)
        count += participant->sources[i].count;
    return count;
}

static void check_source(const struct txn_participant *participant, const struct source *source)
{
    for (size_t i = 0; i < source->count; i++) {
        const struct end *end = &source->ends[source->first + i];
        TORC_ASSERT(end->attempt.group == source->mark.group);
        TORC_ASSERT(end->state == TXN_COMMITTED || end->state == TXN_ABORTED);
        TORC_ASSERT(i == 0 || txn_attempt_compare(&end[-1].attempt, &end->attempt) < 0);
        TORC_ASSERT(prepared_find(participant, &end->attempt) == NULL);
    }
}

void txn_participant_check(const struct txn_participant *participant)
{
    size_t locks = participant->staged_lock_count;
    txn_locks_check(participant->locks);
    for (size_t i = 0; i < participant->prepared_count; i++) {
        const struct txn_prepared *prepared = participant->prepared[i];
        TORC_ASSERT(i == 0 || txn_attempt_compare(&participant->prepared[i - 1]->attempt,
                                                  &prepared->attempt) < 0);
        locks += prepared->hold.count;
        struct txn_lock_want lock;
        for (const struct txn_lock *at = NULL;
             prepared->hold.orderer == 0 && txn_hold_next(&prepared->hold, &at, &lock);) {
            const struct txn_hold *writer = txn_locks_blocker(
                participant->locks, &(struct txn_lock_want){lock.key, TXN_LOCK_SHARED});
            TORC_ASSERT(writer == (lock.mode == TXN_LOCK_EXCLUSIVE ? &prepared->hold : NULL));
        }
    }
    TORC_ASSERT(locks == txn_locks_count(participant->locks));
    for (size_t i = 0; i < participant->source_count; i++) {
        const struct source *source = &participant->sources[i];
        TORC_ASSERT(i == 0 || source[-1].mark.group < source->mark.group);
        check_source(participant, source);
    }
}
