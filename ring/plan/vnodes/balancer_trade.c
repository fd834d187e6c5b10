/*
 * Brings shards near their quotas, and leaves their amounts balanced. In a *trade*, the *taker* gets many small vnodes
 * from the *giver*, and pays with a few large ones. Each trade brings the two numbers of vnodes closer together, so
 * the trading ends.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

enum {
    SWEEPS_MAX = 64,
    REFUSALS_MAX = 8, /* In one sweep, a shard gives up after so many partners without a trade. */
    OPENINGS_MAX = 4, /* So many of the taker's largest vnodes are tried as its first payment. */
    /* A trade must bring this part of the vnodes that are wanted. Noise in the amounts would always allow a smaller one. */
    GAIN_PART = 4,
};

struct pair {
    struct ring_board *board;
    uint32_t taker, giver;
    int64_t flow_min, flow_max; /* Bounds of the net amount that the taker gets. */
    int64_t even;               /* The net number of vnodes that would make the two shards equal. */
};

/* A trade on paper. Its vnodes are the first of `vnode_list`, and have their `vnode_flags` set. */
struct trade {
    uint32_t size;
    int64_t flow, count; /* The net amount and number of vnodes that the taker gets. */
    int64_t cost;        /* The bytes that it adds to the plan. */
};

struct terms {
    int64_t count;    /* The net number of vnodes to aim at. */
    uint32_t opening; /* A vnode that the taker pays in any case, or RING_NOWHERE. */
};

/* ---- One trade ---- */

/* Walks over one shard's part of a list. The list is as old as the sweep, so some vnodes have left. */
struct cursor {
    const uint32_t *list;
    uint32_t shard, at;
};

static struct cursor cursor_of(const struct ring_board *board, const uint32_t *list, uint32_t shard)
{
    return (struct cursor){list, shard, shard == 0 ? 0 : board->shard_list[shard - 1]};
}

/* Returns the first vnode from the cursor on that is not yet traded, or RING_NOWHERE. */
static uint32_t peek(struct ring_board *board, struct cursor *cursor)
{
    for (; cursor->at < board->shard_list[cursor->shard]; cursor->at++) {
        uint32_t v = cursor->list[cursor->at];
        if (board->now.at[v] == cursor->shard && !board->vnode_flags[v])
            return v;
    }
    return RING_NOWHERE;
}

static uint32_t other_side(const struct pair *pair, uint32_t vnode)
{
    return pair->board->now.at[vnode] == pair->giver ? pair->taker : pair->giver;
}

static void add(const struct pair *pair, struct trade *trade, uint32_t vnode)
{
    struct ring_board *board = pair->board;
    uint32_t to = other_side(pair, vnode), start = board->start[vnode];
    int64_t sign = to == pair->taker ? 1 : -1;
    board->vnode_flags[vnode] = true;
    board->vnode_list[trade->size++] = vnode;
    trade->flow += sign * (int64_t)board->amounts[vnode];
    trade->count += sign;
    trade->cost +=
        ((board->now.at[vnode] == start) - (to == start)) * (int64_t)ring_board_cost(board, vnode);
}

/* The result may be outside the pair's bounds. */
static struct trade trade_draft(const struct pair *pair, struct terms terms)
{
    struct ring_board *board = pair->board;
    struct cursor small = cursor_of(board, board->smallest, pair->giver);
    struct cursor payment = cursor_of(board, board->largest, pair->taker);
    struct cursor change = cursor_of(board, board->largest, pair->giver);
    uint64_t first = (uint64_t)small.at + payment.at + change.at;
    struct trade trade = {0};
    if (terms.opening != RING_NOWHERE)
        add(pair, &trade, terms.opening);
    while (trade.count < terms.count && peek(board, &small) != RING_NOWHERE)
        add(pair, &trade, peek(board, &small));
    /* Each vnode of the payment needs one more small vnode in its place. */
    for (; trade.flow > pair->flow_max; payment.at++) {
        uint32_t paid = peek(board, &payment), got = peek(board, &small);
        if (paid == RING_NOWHERE || got == RING_NOWHERE ||
            board->amounts[paid] <= board->amounts[got])
            break;
        if (trade.flow - (int64_t)(board->amounts[paid] - board->amounts[got]) >= pair->flow_min) {
            add(pair, &trade, paid);
            add(pair, &trade, got);
        }
    }
    /* If the opening was too much, the giver returns the difference in as few vnodes as it can. */
    for (; trade.flow < pair->flow_min && peek(board, &change) != RING_NOWHERE; change.at++) {
        uint32_t v = peek(board, &change);
        if (trade.flow + (int64_t)board->amounts[v] <= pair->flow_max)
            add(pair, &trade, v);
    }
    for (uint32_t i = 0; i < trade.size; i++)
        board->vnode_flags[board->vnode_list[i]] = false;
    (void)ring_board_spend(board, 2 * (1 + (uint64_t)small.at + payment.at + change.at - first));
    return trade;
}

/* Returns false, and moves nothing, if a disk has no room. */
static bool trade_make(const struct pair *pair, struct terms terms)
{
    struct ring_board *board = pair->board;
    const uint32_t *vnodes = board->vnode_list;
    uint32_t size = trade_draft(pair, terms).size, done = 0;
    for (; done < size && ring_board_fits(board, vnodes[done], other_side(pair, vnodes[done]));
         done++)
        ring_quotas_move(board, vnodes[done], other_side(pair, vnodes[done]));
    for (uint32_t i = 0; done < size && i < done; i++)
        ring_quotas_move(board, vnodes[i], other_side(pair, vnodes[i]));
    return done == size;
}

/* Makes the trade for about `count` vnodes that costs the fewest bytes for each of them, if there is one. */
static bool cheapest_make(const struct pair *pair, int64_t count)
{
    struct ring_board *board = pair->board;
    struct cursor openings = cursor_of(board, board->largest, pair->taker);
    struct terms terms = {count, RING_NOWHERE}, best = terms;
    int64_t best_price = INT64_MAX;
    for (unsigned i = 0; i <= OPENINGS_MAX; i++, openings.at++) {
        struct trade trade = trade_draft(pair, terms);
        int64_t gain = trade.count <= pair->even ? trade.count : 2 * pair->even - trade.count;
        if (trade.flow >= pair->flow_min && trade.flow <= pair->flow_max && 2 * gain > count &&
            trade.cost / gain < best_price) {
            best = terms;
            best_price = trade.cost / gain;
        }
        terms.opening = peek(board, &openings);
        if (terms.opening == RING_NOWHERE)
            break;
    }
    return best_price != INT64_MAX && trade_make(pair, best);
}

/* ---- Two shards ---- */

/* Earlier steps leave shards right at the goal, where only a trade of exactly equal amounts would fit. So a trade may
 * use half of the way from the goal to the tolerance. */
static uint64_t margin_of(const struct ring_board *board, uint32_t shard)
{
    uint64_t per_mille = (board->goal_per_mille + board->tolerance_per_mille) / 2;
    return ring_part(board->bounds[shard].share, per_mille) + board->slack;
}

/* Returns the largest amount that can go from one shard to the other. */
static int64_t flow_limit(const struct ring_board *board, uint32_t from, uint32_t to)
{
    uint64_t lower = base_excess(board->bounds[from].center, margin_of(board, from));
    uint64_t upper = board->bounds[to].share + margin_of(board, to);
    return (int64_t)base_min(base_excess(board->now.held[from], lower),
                             base_excess(upper, board->now.held[to]));
}

static bool pair_trade(struct ring_board *board, uint32_t taker, uint32_t giver)
{
    const struct ring_quota *takes = &board->quotas[taker], *gives = &board->quotas[giver];
    TORC_ASSERT(takes->weight > 0 && gives->weight > 0);
    uint64_t even = base_excess((uint64_t)gives->count * takes->weight,
                                (uint64_t)takes->count * gives->weight) /
                    (takes->weight + gives->weight);
    if (even == 0 || even < base_min(ring_quota_goal(takes), ring_quota_goal(gives)) / 2)
        return false;
    const struct pair pair = {.board = board,
                              .taker = taker,
                              .giver = giver,
                              .flow_min = -flow_limit(board, taker, giver),
                              .flow_max = flow_limit(board, giver, taker),
                              .even = (int64_t)even};
    /* A shard that ends far beyond its quota would have to trade again. */
    uint64_t wanted = even;
    if (takes->count <= takes->wanted && gives->count >= gives->wanted)
        wanted = base_min(even, base_min(ring_quota_distance(takes) + ring_quota_goal(takes),
                                         ring_quota_distance(gives) + ring_quota_goal(gives)));
    for (uint64_t part = 1; part <= GAIN_PART && part <= wanted; part *= 2) {
        if (cheapest_make(&pair, (int64_t)(wanted / part)))
            return true;
    }
    return false;
}

/* ---- All shards ---- */

/* Lists the shards that have a quota in `shard_order`, from the fewest vnodes for their weight to the most. Returns
 * their number. */
static uint32_t shards_order(struct ring_board *board)
{
    uint32_t count = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_quota *quota = &board->quotas[s];
        if (quota->weight == 0)
            continue;
        board->sort_keys[s] = (uint64_t)quota->count * RING_BALANCE_WEIGHT_MAX / quota->weight;
        board->shard_order[count++] = s;
    }
    ring_board_sort(board, board->shard_order, count);
    return count;
}

/* A shard that has been outside its tolerance trades until it meets the goal. Its partners come from the other end of
 * the order. Each is a partner once in a sweep, since its place in the order is wrong afterwards. */
static bool sweep(struct ring_board *board)
{
    uint64_t *has_traded = board->shard_numbers[0];
    uint32_t count = shards_order(board);
    bool any_traded = false;
    ring_board_group(board, board->by_amount, board->largest);
    ring_board_group(board, board->by_price, board->smallest);
    for (uint32_t s = 0; s < board->shard_count; s++)
        has_traded[s] = false;
    for (uint32_t i = 0; i < count && board->steps_left > 0; i++) {
        uint32_t shard = board->shard_order[i], refusals = 0;
        struct ring_quota *quota = &board->quotas[shard];
        bool takes = quota->count < quota->wanted;
        quota->is_trading |= ring_quota_distance(quota) > quota->tolerance;
        for (uint32_t j = 0; j < count && refusals < REFUSALS_MAX && quota->is_trading &&
                             ring_quota_distance(quota) > ring_quota_goal(quota);
             j++) {
            uint32_t partner = board->shard_order[takes ? count - 1 - j : j];
            if (has_traded[partner])
                continue;
            if (pair_trade(board, takes ? shard : partner, takes ? partner : shard))
                has_traded[shard] = has_traded[partner] = any_traded = true;
            else
                refusals++;
        }
    }
    return any_traded;
}

void ring_balancer_trade(struct ring_board *board)
{
    for (uint32_t v = 0; v < board->vnode_count; v++)
        board->vnode_flags[v] = false;
    for (unsigned i = 0; i < SWEEPS_MAX; i++) {
        if (!ring_board_spend(board, 4 * (uint64_t)board->vnode_count) || !sweep(board))
            break;
    }
}
