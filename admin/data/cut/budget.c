#include "admin/data/cut/budget.h"

#include "lib/base/assert.h"

enum {
    TIME_PER_PAUSE = 100,
    SAVED_INTERVALS_MAX = 5,
    TRIES_PER_INTERVAL = 4,
    PAUSE_US_MAX = ADMIN_CUT_PAUSE_MS_MAX * 1000,
    YIELD_US_MAX = 60000000,
    INSIST_US = 500000, /* Nodes keep new long transactions waiting for twice as long. */
};

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Returns the savings of one interval. */
static uint64_t share_us(const struct admin_budget *budget)
{
    return smaller(budget->interval_us / TIME_PER_PAUSE, PAUSE_US_MAX);
}

static uint64_t saved_us_max(const struct admin_budget *budget)
{
    return smaller(larger(SAVED_INTERVALS_MAX * share_us(budget), budget->needed_us), PAUSE_US_MAX);
}

void admin_budget_init(struct admin_budget *budget, uint64_t interval_ms, uint64_t now_us)
{
    TORC_ASSERT(interval_ms >= ADMIN_CUT_INTERVAL_MS_MIN);
    *budget = (struct admin_budget){.interval_us = interval_ms * 1000,
                                    .began_us = now_us,
                                    .taken_us = now_us,
                                    .due_us = now_us};
    budget->needed_us = share_us(budget);
    budget->saved_us = saved_us_max(budget);
}

struct admin_cut_wish admin_budget_begin(struct admin_budget *budget, uint64_t now_us)
{
    TORC_ASSERT(now_us >= budget->due_us);
    budget->saved_us = smaller(budget->saved_us + (now_us - budget->began_us) / TIME_PER_PAUSE,
                               saved_us_max(budget));
    budget->began_us = now_us;
    budget->wish = (struct admin_cut_wish){.hold_ms = (uint32_t)(budget->saved_us / 1000),
                                           .yields = now_us - budget->taken_us < YIELD_US_MAX};
    TORC_ASSERT(budget->wish.hold_ms > 0);
    return budget->wish;
}

static void due_set(struct admin_budget *budget, uint64_t wait_us)
{
    if (budget->needed_us > budget->saved_us)
        wait_us = larger(wait_us, (budget->needed_us - budget->saved_us) * TIME_PER_PAUSE);
    budget->due_us = budget->began_us + wait_us;
}

void admin_budget_end(struct admin_budget *budget, enum admin_cut_outcome outcome,
                      uint64_t paused_us)
{
    uint64_t limit_us = (uint64_t)budget->wish.hold_ms * 1000, wait_us = budget->interval_us;
    /* A late answer makes the pause look longer, but the node has not held beyond its limit. */
    budget->saved_us -= smaller(paused_us, limit_us);
    /* A lapse with full savings is mostly a hiccup of one node, so the next try comes as usual. */
    if (outcome == ADMIN_CUT_LAPSED && limit_us < 2 * budget->needed_us)
        budget->needed_us = smaller(2 * budget->needed_us, PAUSE_US_MAX);
    if (outcome == ADMIN_CUT_TAKEN) {
        budget->taken_us = budget->began_us;
        budget->needed_us =
            larger(share_us(budget), smaller(budget->needed_us, paused_us + paused_us / 2));
    }
    if (outcome == ADMIN_CUT_LONG_COMMIT && !budget->wish.yields)
        wait_us = smaller(wait_us, INSIST_US);
    due_set(budget, wait_us);
}

void admin_budget_hurry(struct admin_budget *budget)
{
    due_set(budget,
            smaller(budget->interval_us / TRIES_PER_INTERVAL, budget->due_us - budget->began_us));
}

void admin_budget_skip_interval(struct admin_budget *budget)
{
    due_set(budget, 0 /* wait_us */);
}
