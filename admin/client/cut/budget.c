#include "admin/client/cut/budget.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    YIELDING_TIME_PER_PAUSE = 100,
    TIME_PER_PAUSE = 10,
    /* Yielding cuts may owe the pauses of so many intervals, so that a slow moment delays no other cut. */
    OWED_INTERVALS = 5,
    YIELDING_HOLD_US_MAX = 200000,
    /* Any cuts may owe so much. Clients then get 2 s between a hold of a whole second and the next one. */
    OWED_US = 7000000,
    TRIES_PER_INTERVAL = 4,
    /* A late cut is tried so often, whatever the interval. Nodes keep new long transactions waiting for longer. */
    LATE_RETRY_US = 250000,
    LATE_US = ADMIN_CUT_LATE_MS * 1000,
};

static uint64_t yielding_owed_us(const struct admin_budget *budget)
{
    return base_earlier(OWED_INTERVALS * budget->interval_us,
                        (uint64_t)YIELDING_HOLD_US_MAX * YIELDING_TIME_PER_PAUSE);
}

/* Returns when no more than `owed_us` is left to pay. */
static uint64_t affordable_us(uint64_t paid_us, uint64_t owed_us)
{
    return paid_us > owed_us ? paid_us - owed_us : 0;
}

void admin_budget_init(struct admin_budget *budget, uint64_t interval_ms, uint64_t now_us)
{
    TORC_ASSERT(interval_ms >= ADMIN_CUT_INTERVAL_MS_MIN);
    *budget = (struct admin_budget){.interval_us = interval_ms * 1000,
                                    .late_us = now_us + LATE_US,
                                    .began_us = now_us,
                                    .due_us = now_us};
}

struct admin_cut_wish admin_budget_begin(struct admin_budget *budget, uint64_t now_us)
{
    TORC_ASSERT(now_us >= budget->due_us);
    bool is_late = now_us >= budget->late_us;
    uint64_t hold_ms =
        is_late ? ADMIN_HOLD_MS_MAX : yielding_owed_us(budget) / YIELDING_TIME_PER_PAUSE / 1000;
    budget->began_us = now_us;
    /* A cut that keeps long transactions waiting also ends the wait of a backup or a flush. So it needs a reason. */
    budget->wish = (struct admin_cut_wish){.hold_ms = (uint32_t)hold_ms,
                                           .yields = !is_late || !budget->has_met_long_commit};
    TORC_ASSERT(budget->wish.hold_ms > 0);
    return budget->wish;
}

static void due_set(struct admin_budget *budget, uint64_t wait_us)
{
    uint64_t yielding_us =
        base_max(budget->began_us + wait_us,
                 affordable_us(budget->yielding_paid_us, yielding_owed_us(budget)));
    uint64_t late_us = base_max(budget->late_us, budget->began_us + LATE_RETRY_US);
    budget->due_us =
        base_max(base_earlier(yielding_us, late_us), affordable_us(budget->paid_us, OWED_US));
}

void admin_budget_end(struct admin_budget *budget, enum admin_cut_outcome outcome,
                      uint64_t paused_us)
{
    uint64_t began_us = budget->began_us;
    /* A late answer makes the pause look longer, but the node has not held beyond its limit. */
    paused_us = base_earlier(paused_us, (uint64_t)budget->wish.hold_ms * 1000);
    /* A late cut begins without waiting for these debts. It drops them, so that cuts come on time again as soon as
     * the nodes are quick. */
    budget->yielding_paid_us = base_earlier(base_max(budget->yielding_paid_us, began_us),
                                            began_us + yielding_owed_us(budget)) +
                               paused_us * YIELDING_TIME_PER_PAUSE;
    budget->paid_us = base_max(budget->paid_us, began_us) + paused_us * TIME_PER_PAUSE;
    budget->has_met_long_commit |= outcome == ADMIN_CUT_LONG_COMMIT;
    if (outcome == ADMIN_CUT_TAKEN) {
        budget->late_us = began_us + budget->interval_us + LATE_US;
        budget->has_met_long_commit = false;
    }
    due_set(budget, budget->interval_us);
}

void admin_budget_hurry(struct admin_budget *budget)
{
    due_set(budget, base_earlier(budget->interval_us / TRIES_PER_INTERVAL,
                                 budget->due_us - budget->began_us));
}

void admin_budget_skip_interval(struct admin_budget *budget)
{
    due_set(budget, 0 /* wait_us */);
}
