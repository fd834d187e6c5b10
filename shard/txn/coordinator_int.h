/*
 * shard/txn/coordinator_int -- the state of the coordinator. coordinator.c changes it, and
 * coordinator_query.c only reads it.
 */
#ifndef TORC_SHARD_TXN_COORDINATOR_INT_H
#define TORC_SHARD_TXN_COORDINATOR_INT_H

#include "shard/txn/coordinator.h"

enum { SILENT_PLACES = 32 };

enum coordination_state {
    TXN_VOTING = 1,
    TXN_REFUSED, /* A vote was not YES. The next turn aborts the attempt. */
    TXN_PAUSED,  /* Waits for the next attempt. */
    TXN_DECIDED,
    TXN_PROPOSED,
    TXN_FINISHING,
    TXN_FORGETTING,
    TXN_LEAVING, /* FORGET was proposed. */
};

struct part {
    uint32_t group;
    bool asked; /* PREPARE was sent in this attempt. */
    /* In VOTING: the group voted YES. In FINISHING: it has acknowledged the commit. */
    bool settled;
    uint64_t asked_ms; /* When PREPARE was last sent. */
    uint64_t send_at_ms;
    uint8_t *request, *answer;
    size_t request_size, answer_size;
};

struct txn {
    enum coordination_state state;
    struct txn_attempt attempt; /* In PAUSED: the last attempt, which is over. */
    struct txn_age age;
    uint64_t deadline_ms, resume_at_ms;
    uint64_t since_ms; /* Its first turn. Only for shard/txn/view.h. */
    uint32_t tries;
    bool locks_all;    /* False again once its locks have gone. */
    uint64_t began_ms; /* With locks_all: when its first attempt began, or BASE_NEVER. */
    bool own_part_last, own_part_first; /* At most one of them. */
    bool may_decide;                    /* See txn_coordinator_may_decide. */
    uint64_t vote_ms;
    uint64_t voted_ms;   /* When the first group voted YES in this attempt, or BASE_NEVER. */
    uint32_t refused_by; /* In REFUSED: the group that voted NO. 0: a group voted AGAIN. */
    struct part *parts;
    uint32_t part_count;
    struct txn_request request; /* Owns its memory. Empty after the commit. */
    struct txn *removed_next;
};

struct question {
    struct txn_attempt attempt;
    uint32_t group;
};

/* Invariant: the running attempts of `generation` have different counters, which are at most
 * `counter`. */
struct txn_coordinator {
    const struct base_allocator *allocator;
    struct txn_coordinator_config config;
    struct base_generation generation;
    uint64_t counter;  /* Counter of the newest attempt at this generation. */
    struct txn **txns; /* In order of arrival. */
    size_t txn_count, txn_capacity;
    size_t open_count;    /* Transactions that are not committed. */
    size_t requests_size; /* The size of their requests. */
    struct txn *removed;  /* Freed in the next turn, because actions still point to them. */
    struct txn_action *actions;
    size_t action_count, action_capacity;
    struct question *asks;
    size_t ask_count, ask_capacity;
    uint32_t silent[SILENT_PLACES]; /* Groups whose vote was overdue, each at its id's remainder. */
    struct base_delay delay;
    uint64_t rest_until_ms; /* Until then no transaction that locks all keys begins an attempt. */
    struct base_prng *prng;
};

static inline bool is_live(const struct txn *txn)
{
    return txn->state != TXN_PAUSED;
}

static inline bool is_open(const struct txn *txn)
{
    return txn->state <= TXN_DECIDED;
}

/* Index of the transaction in the list, or txn_count. */
static inline size_t find_txn_place(const struct txn_coordinator *coordinator,
                                    const struct txn_attempt *attempt)
{
    size_t i = 0;
    while (i < coordinator->txn_count &&
           (!is_live(coordinator->txns[i]) ||
            txn_attempt_compare(&coordinator->txns[i]->attempt, attempt) != 0))
        i++;
    return i;
}

static inline struct txn *find_txn(const struct txn_coordinator *coordinator,
                                   const struct txn_attempt *attempt)
{
    size_t i = find_txn_place(coordinator, attempt);
    return i < coordinator->txn_count ? coordinator->txns[i] : NULL;
}

static inline struct part *find_part(const struct txn *txn, uint32_t group)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (txn->parts[i].group == group)
            return &txn->parts[i];
    }
    return NULL;
}

static inline bool all_parts_settled(const struct txn *txn)
{
    for (uint32_t i = 0; i < txn->part_count; i++) {
        if (!txn->parts[i].settled)
            return false;
    }
    return true;
}

#endif /* TORC_SHARD_TXN_COORDINATOR_INT_H */
