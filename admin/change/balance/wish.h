/*
 * admin/change/balance/wish -- what the command line of `balance` wants changed. Settings that it does not name stay.
 */
#ifndef TORC_ADMIN_CHANGE_BALANCE_WISH_H
#define TORC_ADMIN_CHANGE_BALANCE_WISH_H

#include "ring/cluster/balancing.h"

struct admin_balance_wish {
    /* As typed. NULL or 0: not given. */
    const char *action, *by, *throttle, *window;
    uint64_t tolerance_percent, after_ms;
    /* admin_balance_wish_read sets these. */
    bool sets_mode;
    enum cluster_measure measure;
    struct cluster_auto_balance values;
};

/* Returns 0, or 2 after it has printed what is wrong. */
int admin_balance_wish_read(struct admin_balance_wish *wish);
/* False: the command only shows. */
bool admin_balance_wish_changes(const struct admin_balance_wish *wish);
void admin_balance_wish_apply(const struct admin_balance_wish *wish,
                              struct cluster_balancing *balancing);

#endif /* TORC_ADMIN_CHANGE_BALANCE_WISH_H */
