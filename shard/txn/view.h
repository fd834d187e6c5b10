/*
 * shard/txn/view -- how the transactions of a leader stand, for operators and for pacing. Views change nothing. Their
 * pointers are valid until the next event or turn; the names of states are static.
 */
#ifndef TORC_SHARD_TXN_VIEW_H
#define TORC_SHARD_TXN_VIEW_H

#include "shard/txn/coordinator.h"
#include "shard/txn/locks.h"
#include "shard/txn/voter.h"

struct txn_coordinated_view {
    struct txn_attempt attempt;
    struct txn_age age; /* All zero for a commit that an earlier leader left. */
    const char *state;  /* "voting", "aborting", "retrying", "committing" or "committed". */
    uint64_t since_ms;  /* Its first turn in this coordinator. 0: it has had none. */
    uint32_t retries, group_count;
};

/* Describes transaction `index`, which is below txn_coordinator_count. The oldest comes first. */
struct txn_coordinated_view txn_coordinator_view(const struct txn_coordinator *coordinator,
                                                 size_t index);
/* Returns one of its groups. *ret_awaited: the group's vote or acknowledgement is missing. */
uint32_t txn_coordinator_view_group(const struct txn_coordinator *coordinator, size_t index,
                                    uint32_t part, bool *ret_awaited);

struct txn_part_view {
    struct txn_attempt attempt;
    /* "waiting", "preparing", "prepared", "precommitted", "committing" or "aborting". */
    const char *state;
    uint64_t since_ms; /* Its first turn in this voter. 0: it has had none. */
    const struct txn_hold *hold;
    bool holds; /* False: the part only wants the locks of `hold`. */
    /* A transaction that has the lock `blocked`, or is ahead in its queue. NULL: there is none. */
    const struct txn_hold *blocker;
    struct txn_lock_want blocked;
};

/* Describes attempt `index`, which is below txn_voter_count. False: it is over in this group. */
bool txn_voter_view(const struct txn_voter *voter, size_t index, struct txn_part_view *ret_view);

#endif /* TORC_SHARD_TXN_VIEW_H */
