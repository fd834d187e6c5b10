/*
 * Gives vnodes to the shards that have too little. Shedding alone would not: beside a hundred shards, a new one leaves
 * each of them only a hundredth above its share.
 */
#include "ring/plan/vnodes/balancer_int.h"

#include "lib/base/minmax.h"

enum {
    /* Filling lowers no peak. So it is not worth vnodes with so many times the usual bytes for their load. */
    PRICE_FACTOR = 4,
    ASIDE_STEPS = 32, /* The steps for leaving a shard out for one vnode. */
};

/* The vnodes are offered up to three times, on ever looser terms. */
enum terms {
    FROM_SURPLUS, /* The giver stays at its center, and the taker stays below its floor. */
    WITHIN_GOAL,  /* The giver stays at its floor. */
    MORE_EVEN, /* For large vnodes: a taker that is still too low may rise as high as the giver. */
};

static void rank(struct ring_board *board, uint32_t shard, enum terms terms)
{
    const uint64_t *floors = board->shard_numbers[0], *takes = board->shard_numbers[1];
    uint64_t lack = base_excess(floors[shard], board->now.held[shard]);
    bool asks = takes[shard] && lack > 0 && (terms != MORE_EVEN || ring_board_is_low(board, shard));
    ring_board_rank(board, shard, asks ? (int64_t)lack : RING_NO_KEY);
}

static bool terms_allow(const struct ring_board *board, uint32_t vnode, uint32_t taker,
                        enum terms terms)
{
    const uint64_t *floors = board->shard_numbers[0];
    uint32_t giver = board->now.at[vnode];
    uint64_t left = board->now.held[giver] - board->amounts[vnode];
    uint64_t got = board->now.held[taker] + board->amounts[vnode];
    if (giver == taker || board->bounds[giver].is_closed || left == 0)
        return false;
    if (terms == MORE_EVEN)
        return got <= ring_board_ceiling(board, taker, board->goal_per_mille, 0) &&
               (left >= floors[giver] || !ring_board_is_fuller(board, taker, got, giver, left));
    return got <= floors[taker] &&
           left >= (terms == FROM_SURPLUS ? board->bounds[giver].center : floors[giver]);
}

/* Offers the vnode to the shard that lacks the most, of those whose disks have room for it. */
static void offer(struct ring_board *board, uint32_t vnode, enum terms terms)
{
    uint32_t *aside = board->shard_list, aside_count = 0;
    for (uint32_t taker = ring_board_first(board);
         taker != RING_NOWHERE && terms_allow(board, vnode, taker, terms);
         taker = ring_board_first(board)) {
        if (ring_board_fits(board, vnode, taker)) {
            uint32_t giver = board->now.at[vnode];
            ring_board_move(board, vnode, taker);
            rank(board, taker, terms);
            if (board->keys[giver] != RING_NO_KEY)
                rank(board, giver, terms);
            break;
        }
        ring_board_rank(board, taker, RING_NO_KEY);
        aside[aside_count++] = taker;
    }
    while (aside_count > 0 && ring_board_spend(board, ASIDE_STEPS))
        rank(board, aside[--aside_count], terms);
}

/* Returns how many vnodes of `by_price` are cheap enough. */
static uint32_t cheap_count(const struct ring_board *board)
{
    uint32_t count = board->movable_count;
    uint64_t bytes = 0, amount = 0;
    if (!board->has_prices || count == 0)
        return count;
    for (uint32_t i = 0; i < count; i++) {
        bytes += ring_board_bytes(board, board->by_price[i]);
        amount += board->amounts[board->by_price[i]];
    }
    uint64_t usual = ring_price(bytes / count, amount / count);
    for (; count > 0; count--) {
        uint32_t v = board->by_price[count - 1];
        if (ring_price(ring_board_bytes(board, v), board->amounts[v]) / PRICE_FACTOR <= usual)
            break;
    }
    return count;
}

void ring_balancer_fill(struct ring_board *board, bool all)
{
    uint64_t *floors = board->shard_numbers[0], *takes = board->shard_numbers[1];
    bool any_takes = false;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        floors[s] = ring_board_floor(board, s);
        takes[s] = all ? bounds->asks && !bounds->is_closed : ring_board_is_low(board, s);
        any_takes |= takes[s] != 0;
    }
    if (!any_takes)
        return;
    uint32_t count = cheap_count(board);
    /* With prices, the cheapest vnodes are worth more than sparing the givers. */
    for (enum terms terms = board->has_prices ? WITHIN_GOAL : FROM_SURPLUS; terms <= MORE_EVEN;
         terms++) {
        for (uint32_t s = 0; s < board->shard_count; s++)
            rank(board, s, terms);
        for (uint32_t i = 0; i < count && ring_board_first(board) != RING_NOWHERE; i++)
            offer(board, board->by_price[i], terms);
    }
}
