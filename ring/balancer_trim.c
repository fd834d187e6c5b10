/*
 * Makes a plan cheaper, and no less even: no shard rises above the plan's peak or the goal, and none that is below
 * the goal sinks. Greedy choices are nearly the best for small vnodes, but can be far off for large ones. So all
 * places of the largest vnodes are searched.
 */
#include "ring/balancer_int.h"

enum { SEARCHED_MAX = 12, SEARCH_STEPS_MAX = 1 << 18 };

struct search {
    struct ring_board *board;
    const uint64_t *uppers, *lowers; /* The bounds of each shard. */
    const uint32_t *vnodes;
    uint32_t count;
    uint64_t cost;    /* The cost of the searched vnodes that have a place. */
    uint64_t lifted;  /* The amount of the others. */
    uint64_t lacking; /* The amount that the shards lack of their lower bounds. */
    uint64_t best_cost;
    uint32_t best[SEARCHED_MAX];
};

static uint64_t cost_at(const struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    return shard == board->start[vnode] ? 0 : ring_board_cost(board, vnode);
}

static uint64_t lack_of(const struct search *search, uint32_t shard)
{
    return ring_above(search->lowers[shard], search->board->now.held[shard]);
}

static void lift(struct search *search, uint32_t vnode)
{
    uint32_t shard = search->board->now.at[vnode];
    search->lacking -= lack_of(search, shard);
    ring_board_lift(search->board, vnode);
    search->lacking += lack_of(search, shard);
    search->cost -= cost_at(search->board, vnode, shard);
    search->lifted += search->board->amounts[vnode];
}

static void put(struct search *search, uint32_t vnode, uint32_t shard)
{
    search->lacking -= lack_of(search, shard);
    ring_board_put(search->board, vnode, shard);
    search->lacking += lack_of(search, shard);
    search->cost += cost_at(search->board, vnode, shard);
    search->lifted -= search->board->amounts[vnode];
}

/* Puts the vnode at one of its places: 0 is where it began, and the others are the shards in turn. Returns false,
 * with the vnode still lifted, if no better plan has it there. */
static bool place_try(struct search *search, uint32_t vnode, uint32_t place)
{
    struct ring_board *board = search->board;
    uint32_t shard = place == 0 ? board->start[vnode] : place - 1;
    if ((place > 0 && (shard == board->start[vnode] || board->bounds[shard].is_closed)) ||
        board->now.held[shard] + board->amounts[vnode] > search->uppers[shard] ||
        !ring_board_fits(board, vnode, shard))
        return false;
    put(search, vnode, shard);
    if (search->lacking <= search->lifted)
        return true;
    lift(search, vnode);
    return false;
}

/* A depth-first search. Begins with all searched vnodes lifted, and ends with any number of them so. */
static void search_run(struct search *search)
{
    struct ring_board *board = search->board;
    uint32_t places[SEARCHED_MAX + 1] = {0}, depth = 0;
    for (uint32_t step = 0; step < SEARCH_STEPS_MAX && ring_board_spend(board, 2); step++) {
        if (depth == search->count) {
            search->best_cost = search->cost;
            for (uint32_t i = 0; i < depth; i++)
                search->best[i] = board->now.at[search->vnodes[i]];
        } else {
            uint32_t vnode = search->vnodes[depth], place = places[depth]++;
            uint64_t cost = search->cost + (place == 0 ? 0 : ring_board_cost(board, vnode));
            if (place <= board->shard_count && cost < search->best_cost) {
                if (place_try(search, vnode, place))
                    places[++depth] = 0;
                continue;
            }
        }
        if (depth == 0)
            return;
        lift(search, search->vnodes[--depth]);
    }
}

static void largest_search(struct ring_board *board, const uint64_t *uppers, const uint64_t *lowers)
{
    struct search search = {.board = board,
                            .uppers = uppers,
                            .lowers = lowers,
                            .vnodes = board->by_amount,
                            .count = (uint32_t)ring_min(board->movable_count, SEARCHED_MAX)};
    for (uint32_t i = 0; i < search.count; i++) {
        search.best[i] = board->now.at[search.vnodes[i]];
        search.cost += cost_at(board, search.vnodes[i], search.best[i]);
    }
    search.best_cost = search.cost;
    for (uint32_t i = 0; i < search.count; i++)
        lift(&search, search.vnodes[i]);
    search_run(&search);
    for (uint32_t i = 0; i < search.count; i++) {
        if (board->now.at[search.vnodes[i]] != RING_NOWHERE)
            ring_board_lift(board, search.vnodes[i]);
        ring_board_put(board, search.vnodes[i], search.best[i]);
    }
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
    uint64_t level = ring_max(board->goal_per_mille, ring_board_peak(board));
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        uint64_t held = board->now.held[s];
        uppers[s] = bounds->is_closed ? ring_max(bounds->cap, held)
                                      : ring_board_ceiling(board, s, level, held);
        lowers[s] = bounds->is_closed ? 0 : ring_min(held, ring_board_floor(board, s));
    }
    needless_undo(board, uppers, lowers);
    largest_search(board, uppers, lowers);
    needless_undo(board, uppers, lowers);
}
