/*
 * admin/data/cut/budget -- says when the next of a series of cuts is due, and for how long it may hold the nodes.
 * Pure. docs/adr/0070-a-budget-for-cuts.md gives the reasons.
 *
 * A hundredth of all time is saved up, and each try pays for its pause from the savings. So in the long run cuts
 * stop the cluster for at most 1 % of the time, however slow its nodes or its network are.
 */
#ifndef TORC_ADMIN_DATA_CUT_BUDGET_H
#define TORC_ADMIN_DATA_CUT_BUDGET_H

#include "admin/data/cut/instant.h"

enum {
    ADMIN_CUT_INTERVAL_MS = 1000, /* The default. */
    ADMIN_CUT_INTERVAL_MS_MIN = 100,
    ADMIN_CUT_PAUSE_MS_MAX = 200,
};

struct admin_budget {
    uint64_t interval_us;
    uint64_t saved_us;           /* At `began_us`, less the pause of that try. */
    uint64_t needed_us;          /* The next try waits until so much is saved. */
    uint64_t began_us, taken_us; /* The beginning of the last try, and of the last good one. */
    uint64_t due_us;             /* The caller begins the next try then, or later. */
    struct admin_cut_wish wish;  /* The last try had this wish. */
};

void admin_budget_init(struct admin_budget *budget, uint64_t interval_ms, uint64_t now_us);
struct admin_cut_wish admin_budget_begin(struct admin_budget *budget, uint64_t now_us);
/* Pays for the try, and sets `due_us`. */
void admin_budget_end(struct admin_budget *budget, enum admin_cut_outcome outcome,
                      uint64_t paused_us);
/* After a try that has brought nothing: makes the next one due sooner, as far as the savings allow. */
void admin_budget_hurry(struct admin_budget *budget);
/* Makes the next try due as soon as the savings allow. */
void admin_budget_skip_interval(struct admin_budget *budget);

#endif /* TORC_ADMIN_DATA_CUT_BUDGET_H */
