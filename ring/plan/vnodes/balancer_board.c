/* The balancer's board: where each vnode is, what that means for shards and disks, and the orders of vnodes. */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/search.h"
#include "ring/plan/vnodes/balancer_int.h"

/* ---- Memory ---- */

void *ring_board_array(struct ring_board *board, size_t count, size_t item_size)
{
    TORC_ASSERT(board->array_count < RING_BOARD_ARRAYS_MAX);
    size_t size = (count + 1) * item_size;
    void *memory = base_alloc_zero(board->allocator, size);
    board->arrays[board->array_count].memory = memory;
    board->arrays[board->array_count++].size = size;
    return memory;
}

static struct ring_layout layout_new(struct ring_board *board)
{
    struct ring_layout layout;
    layout.at = ring_board_array(board, board->vnode_count, sizeof(*layout.at));
    layout.held = ring_board_array(board, board->shard_count, sizeof(*layout.held));
    layout.charged = ring_board_array(board, board->request->disk_count, sizeof(*layout.charged));
    return layout;
}

static void arrays_new(struct ring_board *board)
{
    size_t vnodes = board->vnode_count, shards = board->shard_count;
    size_t either = base_max(vnodes, shards);
    board->owner = ring_board_array(board, vnodes, sizeof(*board->owner));
    board->start = ring_board_array(board, vnodes, sizeof(*board->start));
    board->now = layout_new(board);
    board->base = layout_new(board);
    board->best = layout_new(board);
    board->is_isolated = ring_board_array(board, shards, sizeof(*board->is_isolated));
    board->centers = ring_board_array(board, shards, sizeof(*board->centers));
    board->amounts = ring_board_array(board, vnodes, sizeof(*board->amounts));
    board->is_movable = ring_board_array(board, vnodes, sizeof(*board->is_movable));
    board->bounds = ring_board_array(board, shards, sizeof(*board->bounds));
    board->by_amount = ring_board_array(board, vnodes, sizeof(*board->by_amount));
    board->by_price = ring_board_array(board, vnodes, sizeof(*board->by_price));
    board->keys = ring_board_array(board, shards, sizeof(*board->keys));
    board->winners = ring_board_array(board, 2 * shards, sizeof(*board->winners));
    board->sort_keys = ring_board_array(board, either, sizeof(*board->sort_keys));
    board->sort_spare = ring_board_array(board, either, sizeof(*board->sort_spare));
    board->vnode_list = ring_board_array(board, vnodes, sizeof(*board->vnode_list));
    board->shard_list = ring_board_array(board, shards + 1, sizeof(*board->shard_list));
    board->quotas = ring_board_array(board, shards, sizeof(*board->quotas));
    board->shard_order = ring_board_array(board, shards, sizeof(*board->shard_order));
    board->largest = ring_board_array(board, vnodes, sizeof(*board->largest));
    board->smallest = ring_board_array(board, vnodes, sizeof(*board->smallest));
    board->vnode_flags = ring_board_array(board, vnodes, sizeof(*board->vnode_flags));
    for (size_t i = 0; i < sizeof(board->shard_numbers) / sizeof(board->shard_numbers[0]); i++)
        board->shard_numbers[i] = ring_board_array(board, shards, sizeof(uint64_t));
}

void ring_board_fini(struct ring_board *board)
{
    for (size_t i = 0; i < board->array_count; i++)
        base_free(board->allocator, board->arrays[i].memory, board->arrays[i].size);
}

void ring_board_copy(const struct ring_board *board, struct ring_layout *to,
                     const struct ring_layout *from)
{
    memcpy(to->at, from->at, board->vnode_count * sizeof(*to->at));
    memcpy(to->held, from->held, board->shard_count * sizeof(*to->held));
    memcpy(to->charged, from->charged, board->request->disk_count * sizeof(*to->charged));
}

/* ---- Places and disks ---- */

static bool owner_has_disk(const struct ring_board *board, uint32_t vnode, uint32_t disk)
{
    const struct ring_balance_shard *owner = &board->request->shards[board->owner[vnode]];
    for (uint32_t i = 0; i < owner->disk_count; i++) {
        if (owner->disks[i] == disk)
            return true;
    }
    return false;
}

/* A disk that also has the owner's copy needs room only until that copy is deleted. So it is not charged. */
static void charge(struct ring_board *board, uint32_t vnode, uint32_t shard, bool adds)
{
    const struct ring_balance_shard *to = &board->request->shards[shard];
    uint64_t bytes = ring_board_bytes(board, vnode);
    for (uint32_t i = 0; i < to->disk_count; i++) {
        uint64_t *charged = &board->now.charged[to->disks[i]];
        if (!owner_has_disk(board, vnode, to->disks[i]))
            *charged = adds ? *charged + bytes : *charged - bytes;
    }
}

bool ring_board_fits(struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    if (shard == board->start[vnode] || shard == board->owner[vnode])
        return true;
    const struct ring_balance_shard *to = &board->request->shards[shard];
    uint64_t bytes = ring_board_bytes(board, vnode);
    for (uint32_t i = 0; i < to->disk_count; i++) {
        uint32_t disk = to->disks[i];
        uint64_t room = board->request->disk_rooms[disk];
        if (room == 0 || bytes > room ||
            (board->now.charged[disk] + bytes > room && !owner_has_disk(board, vnode, disk))) {
            board->was_blocked = true;
            return false;
        }
    }
    return true;
}

/* A move that was ordered before the plan stays charged, so that its vnode can always go back there. */
void ring_board_lift(struct ring_board *board, uint32_t vnode)
{
    uint32_t shard = board->now.at[vnode];
    TORC_ASSERT(shard != RING_NOWHERE);
    board->now.held[shard] -= board->amounts[vnode];
    board->now.at[vnode] = RING_NOWHERE;
    if (shard != board->start[vnode])
        charge(board, vnode, shard, false /* adds */);
}

void ring_board_put(struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    TORC_ASSERT(board->now.at[vnode] == RING_NOWHERE);
    board->now.held[shard] += board->amounts[vnode];
    board->now.at[vnode] = shard;
    if (shard != board->start[vnode])
        charge(board, vnode, shard, true /* adds */);
}

void ring_board_move(struct ring_board *board, uint32_t vnode, uint32_t shard)
{
    ring_board_lift(board, vnode);
    ring_board_put(board, vnode, shard);
}

void ring_board_start(struct ring_board *board, const uint32_t *start)
{
    memcpy(board->start, start, board->vnode_count * sizeof(*start));
    memset(board->is_isolated, 0, board->shard_count * sizeof(*board->is_isolated));
    memset(board->now.charged, 0, board->request->disk_count * sizeof(*board->now.charged));
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        if (start[v] != board->owner[v])
            charge(board, v, start[v], true /* adds */);
        if (board->now.at[v] != start[v])
            charge(board, v, board->now.at[v], true /* adds */);
    }
}

static uint32_t position_of(const struct ring_balance_request *request, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, request->shard_count, request->shards[i].id < id);
    return at < request->shard_count && request->shards[at].id == id ? (uint32_t)at : RING_NOWHERE;
}

bool ring_board_init(struct ring_board *board, const struct base_allocator *allocator,
                     const struct ring_balance_request *request)
{
    *board = (struct ring_board){.allocator = allocator,
                                 .request = request,
                                 .vnode_count = request->vnode_count,
                                 .shard_count = request->shard_count};
    arrays_new(board);
    board->origin = board->start;
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        const struct ring_balance_vnode *vnode = &request->vnodes[v];
        uint32_t owner = position_of(request, vnode->owner);
        uint32_t start =
            vnode->target == vnode->owner ? owner : position_of(request, vnode->target);
        if (owner == RING_NOWHERE || start == RING_NOWHERE)
            return false;
        board->owner[v] = owner;
        board->now.at[v] = start;
    }
    ring_board_start(board, board->now.at);
    for (uint32_t s = 0; s < board->shard_count; s++)
        board->winners[board->shard_count + s] = s;
    for (uint32_t s = 0; s < board->shard_count; s++)
        ring_board_rank(board, s, RING_NO_KEY);
    return true;
}

/* ---- Orders of vnodes ---- */

/* A radix sort. qsort would take several times as long, and need not keep the order of equal items. */
void ring_board_sort(struct ring_board *board, uint32_t *items, uint32_t count)
{
    enum { DIGITS = 256 };
    const uint64_t *keys = board->sort_keys;
    uint64_t differing = 0;
    for (uint32_t i = 1; i < count; i++)
        differing |= keys[items[i]] ^ keys[items[0]];
    for (unsigned shift = 0; shift < 64; shift += 8) {
        if ((differing >> shift) % DIGITS == 0)
            continue;
        uint32_t next[DIGITS + 1] = {0};
        for (uint32_t i = 0; i < count; i++)
            next[(keys[items[i]] >> shift) % DIGITS + 1]++;
        for (unsigned digit = 0; digit < DIGITS; digit++)
            next[digit + 1] += next[digit];
        for (uint32_t i = 0; i < count; i++)
            board->sort_spare[next[(keys[items[i]] >> shift) % DIGITS]++] = items[i];
        memcpy(items, board->sort_spare, count * sizeof(*items));
    }
}

unsigned ring_board_weigh(struct ring_board *board)
{
    uint64_t total = 0;
    unsigned shift = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++)
        total += board->amounts[v];
    while (total >> shift > RING_PASS_TOTAL_MAX)
        shift++;
    memset(board->now.held, 0, board->shard_count * sizeof(*board->now.held));
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->amounts[v] = (board->amounts[v] + (UINT64_C(1) << shift) - 1) >> shift;
        board->now.held[board->now.at[v]] += board->amounts[v];
    }
    return shift;
}

void ring_board_weigh_start(const struct ring_board *board, uint64_t *ret_held)
{
    memset(ret_held, 0, board->shard_count * sizeof(*ret_held));
    for (uint32_t v = 0; v < board->vnode_count; v++)
        ret_held[board->start[v]] += board->amounts[v];
}

uint64_t ring_price(uint64_t bytes, uint64_t amount)
{
    return amount == 0 ? UINT64_MAX : ((bytes + 1) << RING_PRICE_BITS) / amount;
}

uint32_t ring_board_span(const struct ring_board *board)
{
    uint32_t span = 1;
    while (span < board->vnode_count)
        span *= 2;
    return span;
}

/* Equal vnodes are taken in strides, so that those of each shard stay spread over the ring. */
void ring_board_list(struct ring_board *board)
{
    uint32_t span = ring_board_span(board), count = 0;
    for (uint32_t s = 0; s < board->shard_count; s++)
        board->bounds[s].fixed = board->now.held[s];
    for (uint32_t i = 0; i < span; i++) {
        uint32_t v = ring_stride(i, span);
        if (v >= board->vnode_count || !board->is_movable[v])
            continue;
        board->by_amount[count++] = v;
        board->sort_keys[v] = UINT64_MAX - board->amounts[v];
        board->bounds[board->now.at[v]].fixed -= board->amounts[v];
    }
    board->movable_count = count;
    ring_board_sort(board, board->by_amount, count);
    memcpy(board->by_price, board->by_amount, count * sizeof(*board->by_price));
    if (!board->has_prices)
        return;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t v = board->by_price[i];
        board->sort_keys[v] = ring_price(ring_board_bytes(board, v), board->amounts[v]);
    }
    ring_board_sort(board, board->by_price, count);
}

void ring_board_group(struct ring_board *board, const uint32_t *vnodes, uint32_t *ret_grouped)
{
    uint32_t *next = board->shard_list;
    memset(next, 0, (board->shard_count + 1) * sizeof(*next));
    for (uint32_t i = 0; i < board->movable_count; i++)
        next[board->now.at[vnodes[i]] + 1]++;
    for (uint32_t s = 0; s < board->shard_count; s++)
        next[s + 1] += next[s];
    for (uint32_t i = 0; i < board->movable_count; i++)
        ret_grouped[next[board->now.at[vnodes[i]]]++] = vnodes[i];
}

/* ---- The order of shards ---- */

void ring_board_rank(struct ring_board *board, uint32_t shard, int64_t key)
{
    const int64_t *keys = board->keys;
    board->keys[shard] = key;
    for (size_t at = (board->shard_count + shard) / 2; at > 0; at /= 2) {
        uint32_t a = board->winners[2 * at], b = board->winners[2 * at + 1];
        board->winners[at] = keys[a] > keys[b] || (keys[a] == keys[b] && a < b) ? a : b;
    }
}

uint32_t ring_board_first(const struct ring_board *board)
{
    return board->keys[board->winners[1]] == RING_NO_KEY ? RING_NOWHERE : board->winners[1];
}

bool ring_board_spend(struct ring_board *board, uint64_t steps)
{
    board->steps_left = base_excess(board->steps_left, steps);
    board->ran_out |= board->steps_left == 0;
    return board->steps_left > 0;
}

/* ---- Bounds ---- */

/* A shard whose fixed vnodes exceed its share is measured from them, since giving all others away would gain
 * little. But such a shard gets nothing more. */
uint64_t ring_board_ceiling(const struct ring_board *board, uint32_t shard, uint64_t level,
                            uint64_t held)
{
    const struct ring_bounds *bounds = &board->bounds[shard];
    uint64_t extra = ring_part(bounds->share, level) + board->slack;
    return base_max(bounds->share + extra, base_min(held, bounds->fixed + extra));
}

uint64_t ring_board_floor(const struct ring_board *board, uint32_t shard)
{
    const struct ring_bounds *bounds = &board->bounds[shard];
    return base_excess(bounds->center,
                       ring_part(bounds->share, board->goal_per_mille) + board->slack);
}

uint64_t ring_board_peak(const struct ring_board *board)
{
    uint64_t peak = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        uint64_t extra =
            base_excess(board->now.held[s], base_max(bounds->share, bounds->fixed) + board->slack);
        if (!bounds->is_closed)
            peak = base_max(peak, (extra * 1000 + bounds->share - 1) / bounds->share);
    }
    return peak;
}

bool ring_board_is_high(const struct ring_board *board, uint32_t shard)
{
    const struct ring_bounds *bounds = &board->bounds[shard];
    return !bounds->is_closed && bounds->sheds &&
           board->now.held[shard] > base_max(bounds->share, bounds->fixed) + bounds->tolerance;
}

bool ring_board_is_low(const struct ring_board *board, uint32_t shard)
{
    const struct ring_bounds *bounds = &board->bounds[shard];
    return !bounds->is_closed && bounds->asks &&
           board->now.held[shard] + bounds->tolerance < bounds->center;
}

uint32_t ring_board_fullest(const struct ring_board *board, const uint64_t *held)
{
    uint32_t fullest = RING_NOWHERE;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        if (board->bounds[s].weight > 0 &&
            (fullest == RING_NOWHERE ||
             ring_board_is_fuller(board, s, held[s], fullest, held[fullest])))
            fullest = s;
    }
    TORC_ASSERT(fullest != RING_NOWHERE);
    return fullest;
}
