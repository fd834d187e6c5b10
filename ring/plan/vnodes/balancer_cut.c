/*
 * Cuts a plan down to the request's limit of bytes. Some moves only make room for others, so no part of a plan is
 * safe as such. Each move that stays in must be harmless after those before it.
 */
#include "ring/plan/vnodes/balancer_int.h"

struct cut {
    struct ring_board *board;
    const struct ring_layout *whole; /* The plan before the cut. */
    uint32_t fullest;                /* The shard that was furthest above its share, */
    uint64_t fullest_held;           /* and what it had. */
    uint64_t bytes;                  /* The bytes of the moves that stay in. */
};

static uint64_t bytes_of(const struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    bool is_copied = shard != board->start[vnode] && shard != board->owner[vnode];
    return is_copied ? ring_board_bytes(board, vnode) : 0;
}

/* Takes all moves back, and lists them in `by_price`: each before those from shards that are less full by then. */
static void moves_list(struct ring_board *board)
{
    uint64_t *left = board->shard_numbers[0];
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->is_movable[v] = board->now.at[v] != board->start[v];
        if (board->is_movable[v])
            ring_board_move(board, v, board->start[v]);
    }
    ring_board_list(board);
    for (uint32_t s = 0; s < board->shard_count; s++)
        left[s] = board->now.held[s];
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_price[i], s = board->start[v];
        const struct ring_bounds *bounds = &board->bounds[s];
        board->sort_keys[v] = bounds->weight == 0 ? 0 : UINT64_MAX - left[s] * 1000 / bounds->share;
        left[s] -= board->amounts[v];
    }
    ring_board_sort(board, board->by_price, board->movable_count);
}

static bool is_harmless(const struct cut *cut, uint32_t vnode)
{
    const struct ring_board *board = cut->board;
    uint32_t from = board->start[vnode], to = cut->whole->at[vnode];
    uint64_t got = board->now.held[to] + board->amounts[vnode];
    if (board->amounts[vnode] == 0 || board->bounds[from].weight == 0 ||
        got <= cut->whole->held[to])
        return true;
    return ring_board_is_fuller(board, from, board->now.held[from], to, got) &&
           ring_board_is_fuller(board, cut->fullest, cut->fullest_held, to, got);
}

/* With `exceeds`, takes a single vnode of any size if no other has been taken. */
static void moves_take(struct cut *cut, bool exceeds)
{
    struct ring_board *board = cut->board;
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_price[i], to = cut->whole->at[v];
        uint64_t bytes = bytes_of(board, v, to);
        bool fits = bytes == 0 || cut->bytes + bytes <= board->request->bytes_max ||
                    (exceeds && cut->bytes == 0);
        if (board->now.at[v] != to && fits && is_harmless(cut, v) &&
            ring_board_fits(board, v, to)) {
            ring_board_move(board, v, to);
            cut->bytes += bytes;
        }
    }
}

bool ring_balancer_cut(struct ring_board *board)
{
    uint64_t bytes = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++)
        bytes += bytes_of(board, v, board->now.at[v]);
    if (board->request->bytes_max == 0 || bytes <= board->request->bytes_max)
        return false;
    ring_board_copy(board, &board->best, &board->now);
    moves_list(board);
    struct cut cut = {.board = board, .whole = &board->best};
    cut.fullest = ring_board_fullest(board, board->now.held);
    cut.fullest_held = board->now.held[cut.fullest];
    moves_take(&cut, false /* exceeds */);
    moves_take(&cut,
               true /* exceeds */); /* Also takes the moves for which the first have made room. */
    for (uint32_t i = 0; i < board->movable_count; i++) {
        if (board->now.at[board->by_price[i]] != cut.whole->at[board->by_price[i]])
            return true;
    }
    return false;
}
