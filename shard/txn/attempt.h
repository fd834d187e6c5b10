/*
 * shard/txn/attempt -- identifies transactions over several groups.
 *
 * A transaction is tried until it commits, is refused, or reaches its deadline. Each try is an
 * *attempt* with its own locks and its own end. The transaction keeps its *age* over all attempts.
 */
#ifndef TORC_SHARD_TXN_ATTEMPT_H
#define TORC_SHARD_TXN_ATTEMPT_H

#include <stdint.h>

#include "lib/base/generation.h"

/* Identifies an attempt. Never reused: a generation belongs to one run of one leader, which counts
 * its attempts. */
struct txn_attempt {
    uint32_t group;                    /* The coordinator's group. */
    struct base_generation generation; /* The generation of the leader that began the attempt. */
    uint64_t counter;                  /* From 1, for each generation. */
};

/* A router's round (docs/understand/transactions.md#rounds) is an attempt too. Its group is the one that orders it, and its generation
 * names the router. No leader reaches such a generation. */
static inline bool txn_attempt_is_round(const struct txn_attempt *attempt)
{
    return attempt->generation.round >> 63 != 0;
}

/* Orders transactions: the older one goes first. Unique, because transactions with the same time
 * still have different request ids. */
struct txn_age {
    uint64_t time; /* The deadline of the client's request: its first timestamp plus its timeout. */
    uint64_t client_high, client_low, number; /* The id of the request. */
};

/* Negative, 0 or positive, in the order in which a group began its attempts. */
static inline int txn_attempt_compare(const struct txn_attempt *a, const struct txn_attempt *b)
{
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    int order = base_generation_compare(a->generation, b->generation);
    if (order != 0)
        return order;
    return a->counter < b->counter ? -1 : a->counter > b->counter;
}

/* Negative if a is older. */
static inline int txn_age_compare(const struct txn_age *a, const struct txn_age *b)
{
    if (a->time != b->time)
        return a->time < b->time ? -1 : 1;
    if (a->client_high != b->client_high)
        return a->client_high < b->client_high ? -1 : 1;
    if (a->client_low != b->client_low)
        return a->client_low < b->client_low ? -1 : 1;
    return a->number < b->number ? -1 : a->number > b->number;
}

#endif /* TORC_SHARD_TXN_ATTEMPT_H */
