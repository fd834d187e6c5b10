/*
 * Makes a plan cheaper, and no less even: no shard rises above the plan's peak or the goal, and none that is below
 * the goal sinks. Greedy choices are nearly the best for small vnodes, but can be far off for large ones. So all
 * places of the largest vnodes are searched: first of a few, and then of dozens, since several cheap vnodes may
 * stand in for a dear one.
 */
#include <stdckdint.h>
#include <string.h>

#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

enum {
    SEARCHED_FEW = 12,
    SEARCHED_MAX = 64,
    SEARCH_STEPS_MAX = 1 << 17,
    /* The wide search skips plans that save less than this part of the bytes. There are too many of them. */
    WIDE_GAIN_PART = 8,
};

/* The searched vnodes get their places from the largest down. Those without one are where they began. */
struct search {
    struct ring_board *board;
    const uint64_t *uppers, *lowers; /* The bounds of each shard. */
    uint64_t *unplaced;              /* The amount of each shard's vnodes that have no place yet. */
    const uint32_t *vnodes;
    uint32_t count;
    uint64_t cost;            /* The cost of the searched vnodes that have moved. */
    uint64_t excess, lacking; /* By so much the shards are above and below their bounds. */
    /* For the vnodes from each position on: their amount, their lowest price and their lowest cost. */
    struct rest {
        uint64_t amount, price, cost;
    } rests[SEARCHED_MAX + 1];
    uint64_t cost_limit; /* Only a plan that costs less is of interest. */
    uint32_t best[SEARCHED_MAX];
};

static uint64_t excess_of(const struct search *search, uint32_t shard)
{
    return base_excess(search->board->now.held[shard], search->uppers[shard]);
}

static uint64_t lack_of(const struct search *search, uint32_t shard)
{
    return base_excess(search->lowers[shard], search->board->now.held[shard]);
}

static void move(struct search *search, uint32_t vnode, uint32_t to)
{
    struct ring_board *board = search->board;
    uint32_t from = board->now.at[vnode];
    if (from == to)
        return;
    search->excess -= excess_of(search, from) + excess_of(search, to);
    search->lacking -= lack_of(search, from) + lack_of(search, to);
    ring_board_move(board, vnode, to);
    search->excess += excess_of(search, from) + excess_of(search, to);
    search->lacking += lack_of(search, from) + lack_of(search, to);
    search->cost += from == board->start[vnode] ? ring_board_cost(board, vnode) : 0;
    search->cost -= to == board->start[vnode] ? ring_board_cost(board, vnode) : 0;
}

static void unplace(struct search *search, uint32_t vnode)
{
    move(search, vnode, search->board->start[vnode]);
    search->unplaced[search->board->start[vnode]] += search->board->amounts[vnode];
}

/* Whether moves of the vnodes from this position on may bring all shards within their bounds cheaply enough. */
static bool has_hope(const struct search *search, uint32_t position)
{
    const struct rest *rest = &search->rests[position];
    uint64_t uneven = base_max(search->excess, search->lacking), product;
    if (uneven == 0 || uneven > rest->amount)
        return uneven == 0 && search->cost < search->cost_limit;
    if (ckd_mul(&product, uneven, rest->price))
        product = UINT64_MAX;
    return search->cost + base_max(product >> RING_PRICE_BITS, rest->cost) < search->cost_limit;
}

/* Gives the vnode at this position one of its places: 0 is where it began, and the others are the shards in turn.
 * Returns false, with the vnode still unplaced, if no better plan has it there. */
static bool place_try(struct search *search, uint32_t position, uint32_t place)
{
    struct ring_board *board = search->board;
    uint32_t vnode = search->vnodes[position], start = board->start[vnode];
    uint32_t shard = place == 0 ? start : place - 1;
    uint64_t placed = board->now.held[shard] - search->unplaced[shard];
    if ((place > 0 && (shard == start || board->bounds[shard].is_closed)) ||
        placed + board->amounts[vnode] > search->uppers[shard] ||
        !ring_board_fits(board, vnode, shard))
        return false;
    search->unplaced[start] -= board->amounts[vnode];
    move(search, vnode, shard);
    if (has_hope(search, position + 1))
        return true;
    unplace(search, vnode);
    return false;
}

static void best_keep(struct search *search)
{
    uint64_t gain = search->count > SEARCHED_FEW ? search->cost / WIDE_GAIN_PART : 0;
    search->cost_limit = search->cost - gain;
    for (uint32_t i = 0; i < search->count; i++)
        search->best[i] = search->board->now.at[search->vnodes[i]];
}

/* A depth-first search. Begins with all searched vnodes unplaced, and ends with any number of them so. */
static void search_run(struct search *search)
{
    struct ring_board *board = search->board;
    uint32_t places[SEARCHED_MAX + 1] = {0}, depth = 0;
    for (uint32_t step = 0; step < SEARCH_STEPS_MAX && ring_board_spend(board, 2); step++) {
        if (search->excess == 0 && search->lacking == 0) {
            best_keep(search);
        } else if (places[depth] <= board->shard_count && has_hope(search, depth)) {
            uint32_t place = places[depth]++;
            uint64_t cost = place == 0 ? 0 : ring_board_cost(board, search->vnodes[depth]);
            if (search->cost + cost >= search->cost_limit)
                places[depth] = board->shard_count + 1;
            else if (place_try(search, depth, place))
                places[++depth] = 0;
            continue;
        }
        if (depth == 0)
            return;
        unplace(search, search->vnodes[--depth]);
    }
}

static void largest_search(struct ring_board *board, const uint64_t *uppers, const uint64_t *lowers,
                           uint32_t count)
{
    struct search search = {.board = board,
                            .uppers = uppers,
                            .lowers = lowers,
                            .unplaced = board->shard_numbers[2],
                            .vnodes = board->by_amount,
                            .count = (uint32_t)base_min(board->movable_count, count)};
    memset(search.unplaced, 0, board->shard_count * sizeof(*search.unplaced));
    search.rests[search.count] = (struct rest){.price = UINT64_MAX, .cost = UINT64_MAX};
    for (uint32_t i = search.count; i-- > 0;) {
        const struct rest *next = &search.rests[i + 1];
        uint32_t v = search.vnodes[i];
        uint64_t price = ring_price(ring_board_bytes(board, v), board->amounts[v]);
        search.rests[i] = (struct rest){.amount = next->amount + board->amounts[v],
                                        .price = base_min(next->price, price),
                                        .cost = base_min(next->cost, ring_board_cost(board, v))};
        search.cost += board->now.at[v] == board->start[v] ? 0 : ring_board_cost(board, v);
    }
    best_keep(&search);
    for (uint32_t i = 0; i < search.count; i++)
        unplace(&search, search.vnodes[i]);
    search_run(&search);
    for (uint32_t i = 0; i < search.count; i++)
        ring_board_move(board, search.vnodes[i], search.best[i]);
}

/* Takes back each move that the plan can do without, the dearest first. */
static void needless_undo(struct ring_board *board, const uint64_t *uppers, const uint64_t *lowers)
{
    const uint64_t *held = board->now.held;
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v =
            board->has_prices ? board->by_price[board->movable_count - 1 - i] : board->by_amount[i];
        uint32_t at = board->now.at[v], start = board->start[v];
        if (at != start && held[start] + board->amounts[v] <= uppers[start] &&
            held[at] - board->amounts[v] >= lowers[at])
            ring_board_move(board, v, start);
    }
}

void ring_balancer_trim(struct ring_board *board)
{
    uint64_t *uppers = board->shard_numbers[0], *lowers = board->shard_numbers[1];
    uint64_t level = base_max(board->goal_per_mille, ring_board_peak(board));
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        uint64_t held = board->now.held[s];
        uppers[s] = bounds->is_closed ? base_max(bounds->cap, held)
                                      : ring_board_ceiling(board, s, level, held);
        lowers[s] = bounds->is_closed ? 0 : base_min(held, ring_board_floor(board, s));
    }
    needless_undo(board, uppers, lowers);
    largest_search(board, uppers, lowers, SEARCHED_FEW);
    if (board->movable_count > SEARCHED_FEW)
        largest_search(board, uppers, lowers, SEARCHED_MAX);
    needless_undo(board, uppers, lowers);
}
