/*
 * Gives each oversized vnode a shard to itself. A vnode is oversized if it exceeds the largest share that the larger
 * vnodes have left. No plan can balance its shard, and any other vnode there would only raise the peak.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

struct isolation {
    struct ring_board *board;
    uint64_t noise;
    const uint32_t *vnodes; /* The oversized ones, descending. */
    uint32_t count;
    /* Each shard's amount without oversized vnodes, the fixed part of that, and the bytes of the rest. */
    uint64_t *rests, *fixed, *loose_bytes;
    uint32_t *claims; /* The oversized vnode that has each shard, or RING_NOWHERE. */
};

/* Lists the oversized vnodes in `vnode_list`, and returns their number. */
static uint32_t oversized_find(struct ring_board *board, uint64_t noise)
{
    uint32_t *shards = board->shard_list, *vnodes = board->vnode_list, open = 0, count = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        board->sort_keys[s] = UINT64_MAX - board->bounds[s].share;
        if (!board->bounds[s].is_closed)
            shards[open++] = s;
    }
    ring_board_sort(board, shards, open);
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->sort_keys[v] = UINT64_MAX - board->amounts[v];
        if (board->amounts[v] > board->bounds[shards[open - 1]].share)
            vnodes[count++] = v;
    }
    ring_board_sort(board, vnodes, count);
    uint32_t found = 0;
    while (found < count &&
           board->amounts[vnodes[found]] > board->bounds[shards[found]].share + noise) {
        found++;
        TORC_ASSERT(found < open); /* Together they would exceed the sum of all shares. */
    }
    return found;
}

/* If a shard has several oversized vnodes, the one stays that is hardest to move. */
static void claims_make(const struct isolation *isolation)
{
    const struct ring_board *board = isolation->board;
    const struct ring_balance_vnode *vnodes = board->request->vnodes;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        isolation->claims[s] = RING_NOWHERE;
        isolation->rests[s] = board->now.held[s];
        isolation->fixed[s] = isolation->loose_bytes[s] = 0;
    }
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        if (board->is_movable[v])
            isolation->loose_bytes[board->now.at[v]] += ring_board_bytes(board, v);
        else
            isolation->fixed[board->now.at[v]] += board->amounts[v];
    }
    for (uint32_t i = 0; i < isolation->count; i++) {
        uint32_t v = isolation->vnodes[i], s = board->now.at[v], other = isolation->claims[s];
        isolation->rests[s] -= board->amounts[v];
        if (board->is_movable[v])
            isolation->loose_bytes[s] -= ring_board_bytes(board, v);
        else
            isolation->fixed[s] -= board->amounts[v];
        bool is_harder = other == RING_NOWHERE || vnodes[v].stays ||
                         (!vnodes[other].stays && vnodes[v].bytes > vnodes[other].bytes);
        if (is_harder && !board->bounds[s].is_closed)
            isolation->claims[s] = v;
    }
}

/* Returns how much of `rest` a shard keeps beside oversized vnodes with the amount `big`. Its last bit of load may be
 * most of its bytes, so by load the goal is enough. */
static uint64_t rest_kept(const struct isolation *isolation, uint64_t big, uint64_t rest)
{
    const struct ring_board *board = isolation->board;
    if (!board->request->by_load)
        return 0;
    bool is_tolerable = rest <= ring_part(big, board->tolerance_per_mille) + isolation->noise;
    return is_tolerable ? rest : ring_part(big, board->goal_per_mille);
}

/* Estimates the bytes that move because the vnode gets this shard. */
static uint64_t cost_at(const struct isolation *isolation, uint32_t vnode, uint32_t shard)
{
    const struct ring_board *board = isolation->board;
    uint64_t rest = isolation->rests[shard];
    uint64_t leaving = base_excess(base_min(rest, board->bounds[shard].share),
                                   rest_kept(isolation, board->amounts[vnode], rest));
    uint64_t cost = shard == board->now.at[vnode] ? 0 : ring_board_cost(board, vnode);
    return leaving == 0 ? cost
                        : cost + ring_part(isolation->loose_bytes[shard], leaving * 1000 / rest);
}

static bool may_take(const struct isolation *isolation, uint32_t vnode, uint32_t shard)
{
    struct ring_board *board = isolation->board;
    uint32_t home = board->now.at[vnode];
    uint64_t amount = board->amounts[vnode], fixed = isolation->fixed[shard];
    return isolation->claims[shard] == RING_NOWHERE && !board->bounds[shard].is_closed &&
           shard != home && rest_kept(isolation, amount, fixed) == fixed &&
           !ring_board_is_fuller(board, shard, amount + fixed, home, board->now.held[home]) &&
           ring_board_fits(board, vnode, shard);
}

/* Chooses the cheapest of the free shards with the highest weight. A vnode that has a shard never takes that of
 * another, so two nearly equal vnodes do not change places when their order changes. */
static void shard_choose(const struct isolation *isolation, uint32_t vnode)
{
    struct ring_board *board = isolation->board;
    uint32_t home = board->now.at[vnode];
    bool has_home = isolation->claims[home] == vnode;
    uint32_t best = has_home ? home : RING_NOWHERE;
    uint32_t best_weight = has_home ? board->bounds[home].weight : 0;
    uint64_t best_cost = has_home ? cost_at(isolation, vnode, home) : UINT64_MAX;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        uint32_t weight = board->bounds[s].weight;
        if (weight < best_weight || (weight == best_weight && best_cost == 0) ||
            !may_take(isolation, vnode, s))
            continue;
        uint64_t cost = cost_at(isolation, vnode, s);
        if (weight > best_weight || cost < best_cost) {
            best = s;
            best_weight = weight;
            best_cost = cost;
        }
    }
    if (best == RING_NOWHERE || best == home)
        return;
    if (has_home)
        isolation->claims[home] = RING_NOWHERE;
    isolation->claims[best] = vnode;
    ring_board_move(board, vnode, best);
}

/* Closes the shards that have oversized vnodes, and divides the other vnodes' amount among the other shards. */
static void bounds_set(const struct isolation *isolation)
{
    struct ring_board *board = isolation->board;
    uint64_t total = 0, weights = 0;
    for (uint32_t i = 0; i < isolation->count; i++) {
        uint32_t v = isolation->vnodes[i], s = board->now.at[v];
        if (!board->bounds[s].is_closed) {
            board->is_isolated[s] = true;
            board->is_movable[v] = false;
        }
    }
    for (uint32_t s = 0; s < board->shard_count; s++) {
        struct ring_bounds *bounds = &board->bounds[s];
        uint64_t rest = isolation->rests[s], big = board->now.held[s] - rest;
        total += rest;
        if (board->is_isolated[s]) {
            bounds->is_closed = true;
            bounds->cap = big + rest_kept(isolation, big, rest);
        } else {
            weights += bounds->weight;
        }
    }
    TORC_ASSERT(weights > 0);
    for (uint32_t s = 0; s < board->shard_count; s++)
        board->bounds[s].center = total * board->bounds[s].weight / weights;
}

void ring_balancer_isolate(struct ring_board *board, uint64_t noise,
                           struct ring_balance_result *result)
{
    const struct isolation isolation = {.board = board,
                                        .noise = noise,
                                        .vnodes = board->vnode_list,
                                        .count = oversized_find(board, noise),
                                        .rests = board->shard_numbers[0],
                                        .fixed = board->shard_numbers[1],
                                        .loose_bytes = board->shard_numbers[2],
                                        .claims = board->shard_list};
    if (isolation.count == 0)
        return;
    claims_make(&isolation);
    for (uint32_t i = 0; i < isolation.count; i++) {
        if (board->is_movable[isolation.vnodes[i]])
            shard_choose(&isolation, isolation.vnodes[i]);
        if (i < RING_OVERSIZED_MAX)
            result->oversized[i] = isolation.vnodes[i];
    }
    result->oversized_count = isolation.count;
    bounds_set(&isolation);
}
