/*
 * Takes vnodes from the shards that have too much. An *attempt* tries to bring all shards below the ceilings of one
 * level. If the goal is out of reach, a bisection finds the lowest level that is not.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

enum {
    PLACE_STEPS = 16,   /* The steps for lifting a vnode and finding its place. */
    CANDIDATES_MAX = 8, /* So many shards are compared, beside its own, if a vnode fits nowhere. */
};

struct attempt {
    struct ring_board *board;
    /* Only closed shards give vnodes away, and these go to the emptiest shards, whatever the ceilings are. */
    bool is_forced;
    uint64_t *limits;
    uint64_t *settled_amounts; /* The amount of each shard's fixed and settled vnodes. */
    bool *is_settled;          /* Vnodes are settled from the largest down. */
    const uint32_t *lists;     /* The movable vnodes of one shard after the other, each by price. */
    const uint32_t *list_ends;
};

static int64_t room_of(const struct attempt *attempt, uint32_t shard)
{
    return (int64_t)attempt->limits[shard] - (int64_t)attempt->board->now.held[shard];
}

static void rank(const struct attempt *attempt, uint32_t shard)
{
    bool is_closed = attempt->board->bounds[shard].is_closed;
    ring_board_rank(attempt->board, shard, is_closed ? RING_NO_KEY : room_of(attempt, shard));
}

/* ---- Which vnodes leave a shard ---- */

/* Vnodes that together have at least a needed amount: the one at `last` in the lists, and each one before it that
 * is smaller than what is still needed then. */
struct cover {
    uint64_t need, cost;
    uint32_t last;
};

static uint32_t list_begin(const struct attempt *attempt, uint32_t shard)
{
    return shard == 0 ? 0 : attempt->list_ends[shard - 1];
}

static bool may_leave(const struct attempt *attempt, uint32_t vnode)
{
    return !attempt->is_settled[vnode] && attempt->board->now.at[vnode] != RING_NOWHERE;
}

/* Finds cheap vnodes without which the shard has room for `amount`. Its unsettled vnodes must be enough. Taking
 * vnodes by price alone could end with a far too large one, so each vnode that would end the cover is compared. */
static struct cover cover_find(const struct attempt *attempt, uint32_t shard, uint64_t amount)
{
    struct ring_board *board = attempt->board;
    uint64_t need = base_excess(board->now.held[shard] + amount, attempt->limits[shard]), cost = 0;
    struct cover best = {.need = need, .cost = need == 0 ? 0 : UINT64_MAX};
    uint32_t i = list_begin(attempt, shard);
    for (; i < attempt->list_ends[shard] && cost < best.cost; i++) {
        uint32_t v = attempt->lists[i];
        if (!may_leave(attempt, v))
            continue;
        if (board->amounts[v] < need) {
            need -= board->amounts[v];
            cost += ring_board_cost(board, v);
        } else if (cost + ring_board_cost(board, v) <= best.cost) {
            best.cost = cost + ring_board_cost(board, v);
            best.last = i;
        }
    }
    TORC_ASSERT(best.cost != UINT64_MAX);
    (void)ring_board_spend(board, i - list_begin(attempt, shard));
    return best;
}

static void cover_lift(const struct attempt *attempt, uint32_t shard, struct cover cover)
{
    struct ring_board *board = attempt->board;
    if (cover.need == 0)
        return;
    for (uint32_t i = list_begin(attempt, shard); i < cover.last; i++) {
        uint32_t v = attempt->lists[i];
        if (may_leave(attempt, v) && board->amounts[v] < cover.need) {
            cover.need -= board->amounts[v];
            ring_board_lift(board, v);
        }
    }
    ring_board_lift(board, attempt->lists[cover.last]);
}

/* ---- Where they go ---- */

static bool has_room(const struct attempt *attempt, uint32_t vnode, uint32_t shard)
{
    return room_of(attempt, shard) >= (int64_t)attempt->board->amounts[vnode] &&
           ring_board_fits(attempt->board, vnode, shard);
}

/* Whether the shard has room for the vnode once smaller vnodes have left it. */
static bool can_make_room(const struct attempt *attempt, uint32_t vnode, uint32_t shard)
{
    uint64_t amount = attempt->settled_amounts[shard] + attempt->board->amounts[vnode];
    return (attempt->is_forced || amount <= attempt->limits[shard]) &&
           ring_board_fits(attempt->board, vnode, shard);
}

/* Returns a shard that has room as it is, or RING_NOWHERE. Going back to its shard costs a vnode nothing. */
static uint32_t free_place(const struct attempt *attempt, uint32_t vnode)
{
    struct ring_board *board = attempt->board;
    uint32_t home = board->base.at[vnode], owner = board->origin[vnode];
    if (has_room(attempt, vnode, home))
        return home;
    if (!board->bounds[owner].is_closed && has_room(attempt, vnode, owner))
        return owner;
    for (;;) {
        uint32_t shard = ring_board_first(board);
        if (shard == RING_NOWHERE ||
            (!attempt->is_forced && room_of(attempt, shard) < (int64_t)board->amounts[vnode]))
            return RING_NOWHERE;
        if (ring_board_fits(board, vnode, shard))
            return shard;
        ring_board_rank(board, shard, RING_NO_KEY); /* place_make still finds it. */
    }
}

/* Lists the other shards that can make room for the vnode, those with the most room first. Returns their number. */
static uint32_t candidates_find(const struct attempt *attempt, uint32_t vnode,
                                uint32_t ret_shards[CANDIDATES_MAX + 1])
{
    const struct ring_board *board = attempt->board;
    uint32_t count = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        int64_t room = room_of(attempt, s);
        if ((count == CANDIDATES_MAX && room <= room_of(attempt, ret_shards[count - 1])) ||
            s == board->base.at[vnode] || board->bounds[s].is_closed ||
            !can_make_room(attempt, vnode, s))
            continue;
        uint32_t at = count;
        for (; at > 0 && room_of(attempt, ret_shards[at - 1]) < room; at--)
            ret_shards[at] = ret_shards[at - 1];
        ret_shards[at] = s;
        count += count < CANDIDATES_MAX;
    }
    return count;
}

/* Lifts smaller vnodes from a shard until the vnode has room there. Returns that shard, or RING_NOWHERE. */
static uint32_t place_make(const struct attempt *attempt, uint32_t vnode)
{
    struct ring_board *board = attempt->board;
    uint32_t home = board->base.at[vnode], shards[CANDIDATES_MAX + 1], best = RING_NOWHERE;
    struct cover cheapest = {.cost = UINT64_MAX};
    if (!ring_board_spend(board, board->shard_count) && !attempt->is_forced)
        return RING_NOWHERE;
    uint32_t count = candidates_find(attempt, vnode, shards);
    if (attempt->is_forced)
        return count == 0 ? home : shards[0];
    if (can_make_room(attempt, vnode, home))
        shards[count++] = home;
    for (uint32_t i = 0; i < count; i++) {
        struct cover cover = cover_find(attempt, shards[i], board->amounts[vnode]);
        cover.cost += shards[i] == home ? 0 : ring_board_cost(board, vnode);
        if (cover.cost < cheapest.cost) {
            best = shards[i];
            cheapest = cover;
        }
    }
    if (best != RING_NOWHERE)
        cover_lift(attempt, best, cheapest);
    return best;
}

/* Starts from `base`. If it returns false, `now` is of no use. A forced attempt never fails. `caps` has the limits
 * of the closed shards. */
static bool attempt_run(struct ring_board *board, uint64_t level, bool is_forced,
                        const uint64_t *caps)
{
    const struct attempt attempt = {.board = board,
                                    .is_forced = is_forced,
                                    .limits = board->shard_numbers[0],
                                    .settled_amounts = board->shard_numbers[1],
                                    .is_settled = board->vnode_flags,
                                    .lists = board->vnode_list,
                                    .list_ends = board->shard_list};
    if (!is_forced && !ring_board_spend(board, board->vnode_count))
        return false;
    ring_board_copy(board, &board->now, &board->base);
    memset(attempt.is_settled, 0, board->vnode_count * sizeof(*attempt.is_settled));
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        attempt.limits[s] = bounds->is_closed
                                ? base_max(caps[s], bounds->fixed)
                                : ring_board_ceiling(board, s, level, board->now.held[s]);
        attempt.settled_amounts[s] = bounds->fixed;
        if (bounds->is_closed || !is_forced)
            cover_lift(&attempt, s, cover_find(&attempt, s, 0));
        rank(&attempt, s);
    }
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_amount[i];
        if (board->now.at[v] == RING_NOWHERE) {
            uint32_t shard = free_place(&attempt, v);
            if (shard == RING_NOWHERE)
                shard = place_make(&attempt, v);
            if (shard == RING_NOWHERE)
                return false;
            ring_board_put(board, v, shard);
            rank(&attempt, shard);
            (void)ring_board_spend(board, PLACE_STEPS);
        }
        attempt.is_settled[v] = true;
        attempt.settled_amounts[board->now.at[v]] += board->amounts[v];
    }
    return true;
}

/* ---- The level ---- */

/* Keeps the result of an attempt in `best`, if it has one. */
static bool level_try(struct ring_board *board, uint64_t level, const uint64_t *caps)
{
    if (!attempt_run(board, level, false /* is_forced */, caps))
        return false;
    ring_board_copy(board, &board->best, &board->now);
    return true;
}

/* Returns false if no level is in reach that is clearly below `peak`. */
static bool level_find(struct ring_board *board, uint64_t peak, const uint64_t *caps)
{
    uint64_t tolerance = board->tolerance_per_mille, goal = board->goal_per_mille;
    if (level_try(board, goal, caps))
        return true;
    /* A smaller gain than the tolerance may be noise, which would send vnodes back and forth. */
    uint64_t useful = base_excess((1000 + peak) * 1000 / (1000 + base_max(tolerance, 1)), 1000);
    if (useful <= goal || !level_try(board, useful, caps))
        return false;
    uint64_t failed = goal, reached = ring_board_peak(board);
    while (reached > failed + 1 + ring_part(1000 + failed, (tolerance - goal) / 2)) {
        uint64_t level = failed + (reached - failed) / 2;
        if (level_try(board, level, caps))
            reached = ring_board_peak(board);
        else
            failed = level;
    }
    /* The last thousandths cost the most bytes, so the goal also holds above the lowest level. */
    (void)level_try(board, base_min(reached + ring_part(1000 + reached, goal), useful), caps);
    return true;
}

bool ring_balancer_shed(struct ring_board *board)
{
    uint64_t *caps = board->shard_numbers[2];
    bool is_high = false;
    ring_board_copy(board, &board->base, &board->now);
    ring_board_group(board, board->by_price, board->vnode_list);
    for (uint32_t s = 0; s < board->shard_count; s++)
        caps[s] = board->bounds[s].cap;
    (void)attempt_run(board, board->goal_per_mille, true /* is_forced */, caps);
    for (uint32_t s = 0; s < board->shard_count; s++) {
        caps[s] = base_max(caps[s], board->now.held[s]); /* No disk has room for the rest. */
        is_high |= ring_board_is_high(board, s);
    }
    if (!is_high)
        return false;
    ring_board_copy(board, &board->best, &board->now);
    bool is_lower = level_find(board, ring_board_peak(board), caps);
    ring_board_copy(board, &board->now, &board->best);
    return is_lower;
}
