#include "router/transaction/phase.h"

#include "lib/base/assert.h"
#include "router/transaction/commit/direct.h"
#include "router/transaction/commit/messages.h"
#include "router/transaction/commit/optimistic.h"
#include "router/transaction/commit/round.h"
#include "router/transaction/commit/staging.h"
#include "router/transaction/home/guests.h"
#include "router/transaction/home/homes.h"

#define TO(phase) (1U << ROUTER_PHASE_##phase)

/* The phases that may follow each phase. */
static const unsigned transitions[ROUTER_PHASE_COUNT] = {
    [ROUTER_PHASE_FORMING] =
        TO(ASKING) | TO(DIRECT) | TO(ROUND) | TO(RESERVING) | TO(LOCKING) | TO(RUNNING),
    [ROUTER_PHASE_ASKING] =
        TO(DIRECT) | TO(RESERVING) | TO(LOCKING) | TO(RUNNING) | TO(COMMITTING) | TO(STAGING),
    [ROUTER_PHASE_DIRECT] = 0,
    [ROUTER_PHASE_ROUND] = 0,
    [ROUTER_PHASE_RESERVING] = TO(RUNNING),
    [ROUTER_PHASE_LOCKING] = TO(RUNNING),
    [ROUTER_PHASE_RUNNING] = TO(ASKING) | TO(LOCKING) | TO(COMMITTING) | TO(STAGING),
    [ROUTER_PHASE_COMMITTING] = 0,
    [ROUTER_PHASE_STAGING] = TO(STAGED),
    [ROUTER_PHASE_STAGED] = 0,
};

bool router_phase_may_follow(enum router_phase from, enum router_phase to)
{
    return (transitions[from] >> to & 1) != 0;
}

static void enter(struct router_batch *batch, enum router_phase phase)
{
    TORC_ASSERT(router_phase_may_follow(batch->phase, phase));
    /* The phase says what an outcome means, so no request may be under way. */
    TORC_ASSERT(batch->first->call->pending == 1);
    batch->phase = phase;
}

static void work_begin(struct router_batch *batch)
{
    if (router_direct_runs(batch->traits, batch->count)) {
        enter(batch, ROUTER_PHASE_DIRECT);
        batch->parts_flag = router_round_could_take(batch) ? WIRE_REQUEST_AVOIDS_PARTS : 0;
        router_direct_send(batch);
    } else if (batch->locks_since_unix_us != 0 ||
               (router_batch_is_long(batch) && batch->first->conflicts > 0)) {
        enter(batch, ROUTER_PHASE_LOCKING);
        router_staging_begin(batch);
    } else if (batch->reserve_ms > 0 && !router_batch_is_long(batch)) {
        enter(batch, ROUTER_PHASE_RESERVING);
    } else {
        enter(batch, ROUTER_PHASE_RUNNING);
    }
}

/* True: the batch waits for a ticket. */
static bool asks(struct router_batch *batch, bool has_run)
{
    batch->publishing.probes = false;
    if (!(has_run ? router_messages_ask_after_run(batch) : router_messages_ask_first(batch)))
        return false;
    if (batch->phase != ROUTER_PHASE_ASKING)
        enter(batch, ROUTER_PHASE_ASKING);
    if (batch->publishing.probes)
        router_batch_send(batch, 1 /* operation */, 0 /* part */);
    return true;
}

void router_phase_begin(struct router_batch *batch)
{
    if (batch->is_round) {
        enter(batch, ROUTER_PHASE_ROUND);
        router_round_begin(batch);
        return;
    }
    if (!router_direct_runs(batch->traits, batch->count))
        router_optimistic_begin(batch);
    if (!asks(batch, false /* has_run */))
        work_begin(batch);
}

static enum router_progress commit_begin(struct router_batch *batch)
{
    if (router_optimistic_commits_in_parts(batch)) {
        enter(batch, ROUTER_PHASE_STAGING);
        router_staging_begin(batch);
        return ROUTER_WAITS;
    }
    enter(batch, ROUTER_PHASE_COMMITTING);
    router_optimistic_commit(batch);
    return ROUTER_DONE;
}

static enum router_progress running_advance(struct router_batch *batch)
{
    router_staging_note_reads(batch, false /* are_under_way */);
    if (batch->first->guests != NULL && batch->first->is_slow) /* It goes back to its router. */
        return router_batch_leave(batch, ROUTER_RETRY_SLOW);
    if (router_patterns_are_wanted(batch->patterns)) {
        enter(batch, ROUTER_PHASE_LOCKING);
        router_staging_begin_pattern(batch);
        return ROUTER_WAITS;
    }
    if (router_optimistic_makes_room(batch))
        return router_batch_leave(batch, ROUTER_RETRY_OTHERS_WAIT);
    enum router_progress progress = router_optimistic_run(batch);
    if (progress != ROUTER_DONE || (progress = router_guests_store(batch)) != ROUTER_DONE)
        return progress;
    TORC_ASSERT(batch->current == NULL);
    TORC_ASSERT(batch->prediction.guess_count == 0);
    router_homes_announce(batch);
    return asks(batch, true /* has_run */) ? ROUTER_WAITS : commit_begin(batch);
}

enum router_progress router_phase_advance(struct router_batch *batch)
{
    enum router_progress progress = ROUTER_DONE;
    if (batch->phase == ROUTER_PHASE_ASKING && !batch->publishing.waits &&
        batch->first->call->pending == 1) {
        bool has_run = batch->current == NULL && batch->space.count > 0;
        if (batch->publishing.probes && asks(batch, has_run))
            return ROUTER_WAITS;
        if (has_run)
            return commit_begin(batch);
        work_begin(batch);
    }
    switch (batch->phase) {
    case ROUTER_PHASE_RESERVING:
        if (router_optimistic_reserve_next(batch))
            return ROUTER_WAITS;
        enter(batch, ROUTER_PHASE_RUNNING);
        return running_advance(batch);
    case ROUTER_PHASE_LOCKING:
        if ((progress = router_staging_advance(batch)) != ROUTER_DONE)
            return progress;
        enter(batch, ROUTER_PHASE_RUNNING);
        return running_advance(batch);
    case ROUTER_PHASE_RUNNING:
        return running_advance(batch);
    case ROUTER_PHASE_STAGING:
        if ((progress = router_staging_advance(batch)) == ROUTER_DONE)
            router_phase_stop_waiting(batch);
        return progress;
    case ROUTER_PHASE_ASKING:
    case ROUTER_PHASE_ROUND:
        return ROUTER_WAITS;
    default:
        TORC_ASSERT(router_batch_is_in_last_phase(batch));
        return ROUTER_DONE;
    }
}

void router_phase_stop_waiting(struct router_batch *batch)
{
    TORC_ASSERT(router_staging_is_committed(batch));
    if (batch->phase != ROUTER_PHASE_STAGED)
        enter(batch, ROUTER_PHASE_STAGED);
}

void router_phase_take(struct router_batch *batch, uint32_t part,
                       const struct router_outcome *outcome)
{
    TORC_ASSERT(batch->phase != ROUTER_PHASE_FORMING && batch->phase != ROUTER_PHASE_STAGED);
    if (batch->phase == ROUTER_PHASE_LOCKING || batch->phase == ROUTER_PHASE_STAGING) {
        const struct router_row *changed = router_staging_done(batch, part, outcome);
        if (changed != NULL)
            router_optimistic_conflict(batch, changed);
        return;
    }
    if (outcome->type != ROUTER_ANSWERED) {
        router_batch_settle(batch, outcome);
        return;
    }
    if (outcome->no_time != NULL)
        batch->no_time = outcome->no_time;
    batch->meets_refusal_of_expiries |= outcome->refuses_expiries;
    if (batch->phase == ROUTER_PHASE_DIRECT)
        router_direct_answered(batch, outcome->answer);
    else if (batch->phase == ROUTER_PHASE_RUNNING)
        router_optimistic_read_answered(batch, part, outcome);
    else if (batch->phase == ROUTER_PHASE_COMMITTING)
        router_optimistic_commit_answered(batch, outcome->answer);
    router_batch_settle(batch, NULL);
}
