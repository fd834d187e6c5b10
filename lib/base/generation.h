/*
 * lib/base/generation -- the name of one leadership of a group: (round, node, incarnation), compared in
 * this order.
 *
 * A process raises and syncs its incarnation before it sends anything, so a restarted process never
 * uses an old generation again (docs/understand/consensus.md, rule 2). Round 0 means "none", which
 * is below every real generation.
 */
#ifndef TORC_LIB_BASE_GENERATION_H
#define TORC_LIB_BASE_GENERATION_H

#include <stdint.h>

struct base_generation {
    uint64_t round;
    uint32_t node;
    uint32_t incarnation;
};

enum { BASE_GENERATION_ROUND_BITS = 48 };

/* No cluster elects leaders so often that a round needs more bits. A message with such a round is
 * malformed: the rounds after it could overflow. */
static inline bool base_generation_is_valid(struct base_generation generation)
{
    return generation.round >> BASE_GENERATION_ROUND_BITS == 0;
}

/* Negative, 0 or positive: a is below, equal to or above b. */
static inline int base_generation_compare(struct base_generation a, struct base_generation b)
{
    if (a.round != b.round)
        return a.round < b.round ? -1 : 1;
    if (a.node != b.node)
        return a.node < b.node ? -1 : 1;
    if (a.incarnation != b.incarnation)
        return a.incarnation < b.incarnation ? -1 : 1;
    return 0;
}

static inline bool base_generation_equal(struct base_generation a, struct base_generation b)
{
    return base_generation_compare(a, b) == 0;
}

static inline bool base_generation_is_none(struct base_generation generation)
{
    return generation.round == 0;
}

#endif /* TORC_LIB_BASE_GENERATION_H */
