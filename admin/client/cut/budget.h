/*
 * admin/client/cut/budget -- says when the next of a series of cuts is due, and for how long it may hold the nodes.
 * Pure. docs/understand/history.md#cuts gives the reasons.
 *
 * A cut yields to clients until it is 2 s late: its holds are short, take a hundredth of the time, and leave long
 * transactions alone. A late cut is taken like that of a backup, and its holds may take a tenth of the time.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_BUDGET_H
#define TORC_ADMIN_CLIENT_CUT_BUDGET_H

#include "admin/client/cut/instant.h"

enum {
    ADMIN_CUT_INTERVAL_MS = 1000, /* The default. */
    ADMIN_CUT_INTERVAL_MS_MIN = 100,
    ADMIN_CUT_LATE_MS = 2000,
};

struct admin_budget {
    uint64_t interval_us;
    uint64_t late_us; /* The next cut is late from then on. */
    /* By these times, all pauses so far are paid for: with a hundredth of the time, and with a tenth. */
    uint64_t yielding_paid_us, paid_us;
    uint64_t began_us;          /* The beginning of the last try. */
    uint64_t due_us;            /* The caller begins the next try then, or later. */
    bool has_met_long_commit;   /* Since the last cut. */
    struct admin_cut_wish wish; /* The last try had this wish. */
};

void admin_budget_init(struct admin_budget *budget, uint64_t interval_ms, uint64_t now_us);
struct admin_cut_wish admin_budget_begin(struct admin_budget *budget, uint64_t now_us);
/* Pays for the try, and sets `due_us`. */
void admin_budget_end(struct admin_budget *budget, enum admin_cut_outcome outcome,
                      uint64_t paused_us);
/* After a try that has brought nothing: makes the next one due sooner, as far as the budget allows. */
void admin_budget_hurry(struct admin_budget *budget);
/* Makes the next try due as soon as the budget allows. */
void admin_budget_skip_interval(struct admin_budget *budget);

#endif /* TORC_ADMIN_CLIENT_CUT_BUDGET_H */
