/*
 * Counts each shard's vnodes against its quota, and gives a new shard a sample of the ring. The other steps prefer
 * large vnodes, so they would fill a new shard with a few hash tags, and trades would then have to undo that.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"

enum {
    /* A shard with a small quota may always be off by so many vnodes. */
    TOLERANCE_VNODES_MIN = 2,
    /* A sample has no vnode with more than so many times the mean amount. */
    SAMPLE_MEANS_MAX = 4,
};

void ring_quotas_set(struct ring_board *board)
{
    uint64_t vnodes = 0, weights = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        uint32_t weight = board->is_isolated[s] ? 0 : board->request->shards[s].weight;
        board->quotas[s] = (struct ring_quota){.weight = weight};
        weights += weight;
    }
    TORC_ASSERT(weights > 0);
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        struct ring_quota *quota = &board->quotas[board->now.at[v]];
        quota->count++;
        vnodes += quota->weight > 0;
        board->quotas[board->start[v]].count_before++;
    }
    for (uint32_t s = 0; s < board->shard_count; s++) {
        struct ring_quota *quota = &board->quotas[s];
        quota->wanted = (uint32_t)((vnodes * quota->weight + weights / 2) / weights);
        quota->tolerance = (uint32_t)base_max(
            ring_part(quota->wanted, RING_QUOTA_TOLERANCE_PER_MILLE), TOLERANCE_VNODES_MIN);
    }
}

void ring_quotas_move(struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    board->quotas[board->now.at[vnode]].count--;
    board->quotas[shard].count++;
    ring_board_move(board, vnode, shard);
}

bool ring_quotas_are_met(const struct ring_board *board)
{
    for (uint32_t s = 0; s < board->shard_count; s++) {
        if (ring_quota_distance(&board->quotas[s]) > board->quotas[s].tolerance)
            return false;
    }
    return true;
}

void ring_quotas_list(struct ring_board *board)
{
    enum { MEAN = 1 << 12 };
    uint64_t amount = 0, bytes = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        amount += board->amounts[v];
        bytes += ring_board_bytes(board, v);
    }
    amount = amount / board->vnode_count + 1;
    bytes = bytes / board->vnode_count + 1;
    ring_board_list(board);
    for (uint32_t i = 0; i < board->movable_count; i++) {
        uint32_t v = board->by_price[i];
        board->sort_keys[v] =
            board->amounts[v] * MEAN / amount + ring_board_bytes(board, v) * MEAN / bytes;
    }
    ring_board_sort(board, board->by_price, board->movable_count);
}

static void rank(struct ring_board *board, uint32_t shard)
{
    const struct ring_quota *quota = &board->quotas[shard];
    bool takes = quota->count_before == 0 && quota->count < quota->wanted;
    ring_board_rank(board, shard, takes ? (int64_t)(quota->wanted - quota->count) : RING_NO_KEY);
}

void ring_balancer_sample(struct ring_board *board)
{
    uint64_t total = 0;
    bool are_equal = true;
    for (uint32_t v = 1; v < board->vnode_count; v++)
        are_equal &= board->amounts[v] == board->amounts[0];
    if (are_equal)
        return; /* Any vnodes that the other steps choose are a sample. */
    ring_quotas_set(board);
    for (uint32_t s = 0; s < board->shard_count; s++) {
        total += board->now.held[s];
        rank(board, s);
    }
    uint32_t span = ring_board_span(board);
    for (uint32_t i = 0; i < span && ring_board_first(board) != RING_NOWHERE; i++) {
        uint32_t v = ring_stride(i, span), taker = ring_board_first(board);
        if (v >= board->vnode_count)
            continue;
        const struct ring_balance_vnode *vnode = &board->request->vnodes[v];
        const struct ring_quota *giver = &board->quotas[board->now.at[v]];
        bool is_empty = vnode->bytes == 0 && vnode->amount == 0 && !vnode->stays;
        if (!(board->is_movable[v] || is_empty) || giver->weight == 0 ||
            giver->count <= giver->wanted ||
            board->amounts[v] * board->vnode_count > SAMPLE_MEANS_MAX * total)
            continue;
        if (board->now.held[taker] + board->amounts[v] <= board->bounds[taker].center &&
            ring_board_fits(board, v, taker)) {
            ring_quotas_move(board, v, taker);
            rank(board, taker);
        } else {
            ring_board_rank(board, taker, RING_NO_KEY);
        }
    }
}
