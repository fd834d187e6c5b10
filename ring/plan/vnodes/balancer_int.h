/*
 * ring/plan/vnodes/balancer_int -- what the files of the balancer share. They all work on one *board*, which has the place of
 * each vnode. Shards are positions in the request here, and never ids.
 *
 * A plan is made in passes, each with its own amounts and its own movable vnodes (balancer.c). A *level* says how
 * far a shard is above its share, in thousandths of the share.
 */
#ifndef TORC_RING_PLAN_VNODES_BALANCER_INT_H
#define TORC_RING_PLAN_VNODES_BALANCER_INT_H

#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer.h"

#include <stdckdint.h>

#define RING_NOWHERE UINT32_MAX
#define RING_NO_KEY  INT64_MIN
/* The amounts of a pass are scaled down to about this sum, so that an amount times a weight fits 64 bits. */
#define RING_PASS_TOTAL_MAX (UINT64_C(1) << 40)

enum { RING_BOARD_ARRAYS_MAX = 48, RING_PRICE_BITS = 20, RING_QUOTA_TOLERANCE_PER_MILLE = 200 };

struct ring_layout {
    uint32_t *at;      /* The shard of each vnode. RING_NOWHERE: it is lifted. */
    uint64_t *held;    /* The amount of each shard. */
    uint64_t *charged; /* The bytes that each disk is to get. */
};

/* The bounds of one shard's amount in the present pass. */
struct ring_bounds {
    uint32_t weight;
    uint64_t share; /* Rounded up, and at least 1. */
    uint64_t
        center; /* Its amount if all were even. Oversized vnodes make that less than the share. */
    uint64_t tolerance; /* It is balanced up to so much above its share, and below its center. */
    bool sheds;         /* It gives vnodes away if it is too far above its share. */
    bool asks;          /* It gets vnodes if it is too far below its center. */
    bool is_closed;     /* It gets no vnode, and keeps no more than `cap`. */
    uint64_t cap;
    uint64_t fixed; /* The amount of its vnodes that cannot move. */
};

/* One shard's number of vnodes. */
struct ring_quota {
    uint32_t weight; /* 0: it has no quota, since it is emptied or isolated. */
    uint32_t count, count_before;
    uint32_t wanted, tolerance;
    bool is_trading;
};

struct ring_board {
    const struct base_allocator *allocator;
    const struct ring_balance_request *request;
    uint32_t vnode_count, shard_count;
    uint32_t *owner, *start; /* Each vnode's owner, and its target before the plan. */
    const uint32_t
        *origin; /* `owner` or `start`: the shard that a lifted vnode prefers to any third one. */
    struct ring_layout now, base, best;
    bool *is_isolated; /* Whether each shard has an oversized vnode. */
    uint64_t *centers; /* Each shard's center in the first pass. */

    /* The present pass. */
    uint64_t *amounts;
    bool *is_movable;
    struct ring_bounds *bounds;
    uint32_t tolerance_per_mille, goal_per_mille;
    uint64_t slack;   /* An amount that is added to the goal. */
    bool has_prices;  /* Amounts are not in proportion to bytes. */
    bool was_blocked; /* A disk had no room for a vnode. */
    uint64_t steps_left;
    bool ran_out; /* This pass, or an earlier one, has used its steps up. */
    uint32_t movable_count;
    uint32_t *by_amount; /* The movable vnodes, the largest first. */
    uint32_t *by_price;  /* The same, those with the fewest bytes for their amount first. */

    struct ring_quota
        *quotas; /* Valid from ring_quotas_set on, while only ring_quotas_move moves vnodes. */

    /* A tournament tree that finds the shard with the highest key. */
    int64_t *keys;
    uint32_t *winners;

    /* Room for one function at a time. */
    uint64_t *sort_keys;
    uint32_t *sort_spare, *vnode_list, *shard_list, *shard_order, *largest, *smallest;
    bool *vnode_flags;
    uint64_t *shard_numbers[3];

    struct {
        void *memory;
        size_t size;
    } arrays[RING_BOARD_ARRAYS_MAX];
    size_t array_count;
};

/* Returns so many thousandths of a number, and at most 2^62. */
static inline uint64_t ring_part(uint64_t number, uint64_t per_mille)
{
    uint64_t product;
    if (!ckd_mul(&product, number, per_mille))
        return product / 1000;
    bool overflows = ckd_mul(&product, number / 1000, per_mille);
    return overflows ? UINT64_C(1) << 62 : base_min(product, UINT64_C(1) << 62);
}

static inline uint64_t ring_board_bytes(const struct ring_board *board, uint32_t vnode)
{
    return base_min(board->request->vnodes[vnode].bytes, RING_BALANCE_AMOUNT_MAX);
}

/* Returns the cost of a move. With equal bytes, the plan with fewer moves is cheaper. */
static inline uint64_t ring_board_cost(const struct ring_board *board, uint32_t vnode)
{
    return ring_board_bytes(board, vnode) + 1;
}

/* Whether shard `a` with one amount is fuller, for its weight, than shard `b` with another. */
static inline bool ring_board_is_fuller(const struct ring_board *board, uint32_t a, uint64_t a_held,
                                        uint32_t b, uint64_t b_held)
{
    return a_held * board->bounds[b].weight > b_held * board->bounds[a].weight;
}

/* Visits the numbers below `span`, a power of two, so that any first part of them is spread over the ring. The stride
 * is odd, and near the golden section of 2^16. */
static inline uint32_t ring_stride(uint32_t step, uint32_t span)
{
    return (step * 40503) & (span - 1);
}

static inline uint64_t ring_quota_distance(const struct ring_quota *quota)
{
    return quota->weight == 0 ? 0
                              : base_excess(quota->count, quota->wanted) +
                                    base_excess(quota->wanted, quota->count);
}

/* Returns the distance that is near enough for a shard that trades. */
static inline uint64_t ring_quota_goal(const struct ring_quota *quota)
{
    return quota->tolerance / 2;
}

/* ---- balancer_board.c ---- */

/* Puts each vnode at its target. Returns false if an owner or target does not exist. Call ring_board_fini in both
 * cases. */
bool ring_board_init(struct ring_board *board, const struct base_allocator *allocator,
                     const struct ring_balance_request *request);
void ring_board_fini(struct ring_board *board);
/* From now on, the plan counts as having begun with the vnodes at these shards. */
void ring_board_start(struct ring_board *board, const uint32_t *start);
/* Returns a zeroed array that lives as long as the board. */
void *ring_board_array(struct ring_board *board, size_t count, size_t item_size);
void ring_board_copy(const struct ring_board *board, struct ring_layout *to,
                     const struct ring_layout *from);

/* Whether the disks of the shard have room for the vnode. Sets `was_blocked` if not. */
bool ring_board_fits(struct ring_board *board, uint32_t vnode, uint32_t shard);
void ring_board_lift(struct ring_board *board, uint32_t vnode);
void ring_board_put(struct ring_board *board, uint32_t vnode, uint32_t shard);
void ring_board_move(struct ring_board *board, uint32_t vnode, uint32_t shard);

/* Sorts the items by their `sort_keys`, ascending. Equal ones keep their order. */
void ring_board_sort(struct ring_board *board, uint32_t *items, uint32_t count);
/* Scales the amounts down if their sum is too large, and sums them up for each shard. Returns the number of bits
 * that each has lost. An amount that was not 0 stays so. */
unsigned ring_board_weigh(struct ring_board *board);
/* Makes `by_amount`, `by_price` and each shard's `fixed`, from `amounts` and `is_movable`. */
void ring_board_list(struct ring_board *board);
/* Copies a list of the movable vnodes, those of one shard after the other. `shard_list` gets where each shard's end. */
void ring_board_group(struct ring_board *board, const uint32_t *vnodes, uint32_t *ret_grouped);
/* Sums up what each shard had before the plan. */
void ring_board_weigh_start(const struct ring_board *board, uint64_t *ret_held);
/* Returns the number of vnodes, rounded up to a power of two. */
uint32_t ring_board_span(const struct ring_board *board);
/* Returns the bytes for one unit of the amount, times 2^RING_PRICE_BITS. */
uint64_t ring_price(uint64_t bytes, uint64_t amount);

/* Sets a shard's key. With RING_NO_KEY the shard is left out. */
void ring_board_rank(struct ring_board *board, uint32_t shard, int64_t key);
/* Returns the shard with the highest key, or RING_NOWHERE. */
uint32_t ring_board_first(const struct ring_board *board);
/* Returns false if the steps of the pass are used up. */
bool ring_board_spend(struct ring_board *board, uint64_t steps);

/* Returns the most that an open shard may have at a level, if it has `held` now. */
uint64_t ring_board_ceiling(const struct ring_board *board, uint32_t shard, uint64_t level,
                            uint64_t held);
/* Returns the least that an open shard has if it meets the goal. */
uint64_t ring_board_floor(const struct ring_board *board, uint32_t shard);
/* Returns the lowest level at which no open shard is above its ceiling. */
uint64_t ring_board_peak(const struct ring_board *board);
/* Returns the shard with a weight that has the most for it, by these amounts. */
uint32_t ring_board_fullest(const struct ring_board *board, const uint64_t *held);
/* Whether an open shard is outside its tolerance. */
bool ring_board_is_high(const struct ring_board *board, uint32_t shard);
bool ring_board_is_low(const struct ring_board *board, uint32_t shard);

/* ---- balancer_quota.c ---- */

void ring_quotas_set(struct ring_board *board);
void ring_quotas_move(struct ring_board *board, uint32_t vnode, uint32_t shard);
/* Whether all shards are within the tolerance of their quotas. */
bool ring_quotas_are_met(const struct ring_board *board);
/* As ring_board_list, but `by_price` begins with the vnodes that are smallest in amount and bytes together. */
void ring_quotas_list(struct ring_board *board);
/* Gives ordinary vnodes from all over the ring to the shards that had no vnode, up to their quotas and centers. */
void ring_balancer_sample(struct ring_board *board);

/* ---- The steps of a pass, each in the file of its name ---- */

/* Finds the oversized vnodes, gives each a shard, closes these shards, and lowers the centers of the others. */
void ring_balancer_isolate(struct ring_board *board, uint64_t noise,
                           struct ring_balance_result *result);
/* Takes vnodes from closed shards that are above their caps, and from the fullest shards if one is too high.
 * Returns true if it did the second. Leaves the layout from before in `base`. */
bool ring_balancer_shed(struct ring_board *board);
/* Gives vnodes to the shards that are too low. With `all`, also to those that only miss the goal. */
void ring_balancer_fill(struct ring_board *board, bool all);
/* Looks for a plan that is as even and moves fewer bytes. */
void ring_balancer_trim(struct ring_board *board);
/* Exchanges large vnodes for small ones. This step and the next need ring_quotas_set and ring_quotas_list. */
void ring_balancer_trade(struct ring_board *board);
/* Moves small vnodes to shards that are far below their quotas, and with `has_outlook` away from shards that new keys
 * would overfill. Returns false if it moved none. */
bool ring_balancer_concede(struct ring_board *board, bool has_outlook);
/* Whether the plan empties or isolates a shard, or is clearly better than its start in amounts and quotas together. */
bool ring_balancer_has_gained(struct ring_board *board, bool has_outlook);
/* Takes moves back until the rest keep to `bytes_max`. The board has the amounts and bounds of the first pass.
 * Returns false if it took none back. */
bool ring_balancer_cut(struct ring_board *board);

#endif /* TORC_RING_PLAN_VNODES_BALANCER_INT_H */
