/*
 * If a few large vnodes fill some shards, no plan has both even amounts and even numbers of vnodes. This step then
 * gives up some balance of today for that of tomorrow, by moving small vnodes.
 *
 * A shard's *outlook* is what it has after evenly hashed keys have doubled the data, in thousandths of its share then.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

enum {
    SMALL_PART = 16, /* A small vnode has at most this part of a share. */
    /* An outlook above the limit is lowered by the margin. Keys hash by chance, so the limit is below the bound. */
    OUTLOOK_LIMIT = RING_BALANCE_OUTLOOK_PER_MILLE - 20,
    OUTLOOK_MARGIN = 10,
    /* The penalties of a thousandth beyond a tolerance. That of a quota is 1. */
    AMOUNT_PENALTY = 4,
    OUTLOOK_PENALTY = 128,
    /* A plan must lower the penalty by this much, and by the second figure for each quota of vnodes that it moves. */
    PENALTY_GAIN_MIN = 80,
    PENALTY_GAIN_PER_QUOTA = 125,
};

enum reason { FOR_QUOTA, FOR_OUTLOOK };

struct concession {
    struct ring_board *board;
    uint64_t weights;       /* The sum of all shards. */
    uint64_t outlook_limit; /* UINT64_MAX: there is none. */
    enum reason reason;
    uint64_t *uppers; /* For the quota: the most that each shard may have. 0: it takes nothing. */
    uint64_t *gives;  /* For the outlook: whether each shard was above the limit. */
    bool has_moved;
};

static uint64_t outlook_at(const struct concession *concession, uint32_t shard, uint64_t held,
                           uint64_t count)
{
    const struct ring_board *board = concession->board;
    const struct ring_bounds *bounds = &board->bounds[shard];
    TORC_ASSERT(bounds->weight > 0);
    return base_excess(held, board->slack) * 500 / bounds->share +
           count * 500 * concession->weights / bounds->weight / board->vnode_count;
}

static uint64_t outlook_of(const struct concession *concession, uint32_t shard)
{
    const struct ring_board *board = concession->board;
    return outlook_at(concession, shard, board->now.held[shard], board->quotas[shard].count);
}

/* Isolated shards get no new keys. If only few others share them, even their mean outlook can exceed the limit. */
static struct concession concession_of(struct ring_board *board, bool has_outlook)
{
    struct concession concession = {.board = board,
                                    .outlook_limit = UINT64_MAX,
                                    .uppers = board->shard_numbers[0],
                                    .gives = board->shard_numbers[1]};
    uint64_t sum = 0, weights = 0;
    for (uint32_t s = 0; s < board->shard_count; s++)
        concession.weights += board->bounds[s].weight;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        uint32_t weight = board->quotas[s].weight;
        sum += weight == 0 ? 0 : outlook_of(&concession, s) * weight;
        weights += weight;
    }
    TORC_ASSERT(weights > 0);
    if (has_outlook)
        concession.outlook_limit =
            base_max(OUTLOOK_LIMIT, sum / weights + OUTLOOK_MARGIN + OUTLOOK_MARGIN);
    return concession;
}

/* ---- Moving ---- */

static bool is_small(const struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    return board->amounts[vnode] <= board->bounds[shard].share / SMALL_PART;
}

static bool may_give(const struct concession *concession, uint32_t shard)
{
    const struct ring_quota *quota = &concession->board->quotas[shard];
    if (concession->reason == FOR_QUOTA)
        return quota->weight > 0 && quota->count > quota->wanted;
    return concession->gives[shard] &&
           outlook_of(concession, shard) > concession->outlook_limit - OUTLOOK_MARGIN;
}

static bool may_take(const struct concession *concession, uint32_t vnode, uint32_t shard)
{
    struct ring_board *board = concession->board;
    const struct ring_quota *quota = &board->quotas[shard];
    uint64_t got = board->now.held[shard] + board->amounts[vnode];
    if (quota->weight == 0 || !is_small(board, vnode, shard) ||
        (concession->reason == FOR_QUOTA &&
         (got >= concession->uppers[shard] || quota->count >= quota->wanted)))
        return false;
    return outlook_at(concession, shard, got, quota->count + 1) <=
               concession->outlook_limit - OUTLOOK_MARGIN &&
           ring_board_fits(board, vnode, shard);
}

static void rank(const struct concession *concession, uint32_t shard)
{
    bool takes = concession->board->quotas[shard].weight > 0;
    ring_board_rank(concession->board, shard,
                    takes ? -(int64_t)outlook_of(concession, shard) : RING_NO_KEY);
}

/* Vnodes first return to where they began, since that saves their moves. Then the smallest go to the shards with the
 * lowest outlook. A shard that refuses one vnode is not offered the larger ones. */
static void smallest_move(struct concession *concession)
{
    struct ring_board *board = concession->board;
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_price[i], start = board->start[v];
        if (board->now.at[v] != start && may_give(concession, board->now.at[v]) &&
            may_take(concession, v, start)) {
            ring_quotas_move(board, v, start);
            concession->has_moved = true;
        }
    }
    for (uint32_t s = 0; s < board->shard_count; s++)
        rank(concession, s);
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_price[i], taker = ring_board_first(board);
        if (!may_give(concession, board->now.at[v]))
            continue;
        for (; taker != RING_NOWHERE && !may_take(concession, v, taker);
             taker = ring_board_first(board))
            ring_board_rank(board, taker, RING_NO_KEY);
        if (taker == RING_NOWHERE)
            break;
        ring_quotas_move(board, v, taker);
        rank(concession, taker);
        concession->has_moved = true;
    }
}

/* The allowance counts from a shard's large vnodes and not from all that it has, or each plan would add it again. */
static void uppers_set(const struct concession *concession)
{
    const struct ring_board *board = concession->board;
    uint64_t *uppers = concession->uppers;
    for (uint32_t s = 0; s < board->shard_count; s++)
        uppers[s] = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++)
        uppers[board->now.at[v]] += is_small(board, v, board->now.at[v]) ? 0 : board->amounts[v];
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_quota *quota = &board->quotas[s];
        uint64_t share = board->bounds[s].share;
        uint64_t allowance = ring_part(share, RING_BALANCE_ALLOWANCE_PER_MILLE);
        bool takes = quota->count + quota->tolerance < quota->wanted;
        uppers[s] = takes ? base_max(uppers[s], share) + allowance : 0;
    }
}

bool ring_balancer_concede(struct ring_board *board, bool has_outlook)
{
    struct concession concession = concession_of(board, has_outlook);
    uppers_set(&concession);
    concession.reason = FOR_QUOTA;
    smallest_move(&concession);
    for (uint32_t s = 0; s < board->shard_count; s++)
        concession.gives[s] =
            board->quotas[s].weight > 0 && outlook_of(&concession, s) > concession.outlook_limit;
    concession.reason = FOR_OUTLOOK;
    smallest_move(&concession);
    return concession.has_moved;
}

/* ---- Whether the plan is worth its moves ---- */

static uint64_t penalty_of(const struct concession *concession, uint32_t shard, uint64_t held,
                           uint32_t count)
{
    const struct ring_bounds *bounds = &concession->board->bounds[shard];
    struct ring_quota quota = concession->board->quotas[shard];
    quota.count = count;
    uint64_t amount = base_excess(held, bounds->share + bounds->tolerance) +
                      base_excess(bounds->center, held + bounds->tolerance);
    uint64_t vnodes = base_excess(ring_quota_distance(&quota), quota.tolerance);
    uint64_t outlook = outlook_at(concession, shard, held, count);
    return AMOUNT_PENALTY * (amount * 1000 / bounds->share) +
           vnodes * 1000 / base_max(quota.wanted, 1) +
           OUTLOOK_PENALTY * base_excess(outlook, concession->outlook_limit);
}

bool ring_balancer_has_gained(struct ring_board *board, bool has_outlook)
{
    const struct concession concession = concession_of(board, has_outlook);
    uint64_t *held_before = board->shard_numbers[0], before = 0, after = 0, moves = 0, shards = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        uint32_t from = board->start[v], to = board->now.at[v];
        if (from != to && (board->quotas[from].weight == 0 || board->quotas[to].weight == 0))
            return true;
        moves += from != to;
    }
    ring_board_weigh_start(board, held_before);
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_quota *quota = &board->quotas[s];
        if (quota->weight == 0)
            continue;
        shards++;
        before += penalty_of(&concession, s, held_before[s], quota->count_before);
        after += penalty_of(&concession, s, board->now.held[s], quota->count);
    }
    return after + PENALTY_GAIN_MIN +
               PENALTY_GAIN_PER_QUOTA * moves * shards / board->vnode_count <=
           before;
}
