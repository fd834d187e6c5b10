/*
 * Each vnode is placed in one of three passes: by its amount, or by its bytes if it has no amount, or by number if it
 * is empty. A pass repeats its steps until they change nothing. A fourth pass brings the shards near their quotas.
 */
#include "ring/plan/vnodes/balancer.h"

#include <string.h>

#include "lib/base/minmax.h"
#include "ring/plan/vnodes/balancer_int.h"
#include "ring/token.h"

enum {
    STEPS_DEFAULT = 60 * 1000 * 1000,
    ROUNDS_MAX = 32,
    PLANS_MAX = 8,
    TRIMMED_ROUNDS =
        4, /* Trimming can give the next round something to do, so it has to end first. */
    /* Empty vnodes cost nothing to move, so they keep a shard closer to its quota than trades do. */
    EMPTY_TOLERANCE_PER_MILLE = RING_QUOTA_TOLERANCE_PER_MILLE / 2,
    IDLE_TOLERANCE_PER_MILLE = 30, /* A trade of idle data may change a shard's bytes by so much. */
};

static bool shard_is_valid(const struct ring_balance_request *request, uint32_t at)
{
    const struct ring_balance_shard *shard = &request->shards[at];
    if (shard->id <= (at == 0 ? 0 : request->shards[at - 1].id) ||
        shard->weight > RING_BALANCE_WEIGHT_MAX || shard->disk_count > RING_SHARD_DISKS_MAX)
        return false;
    for (uint32_t i = 0; i < shard->disk_count; i++) {
        for (uint32_t earlier = 0; earlier < i; earlier++) {
            if (shard->disks[earlier] == shard->disks[i])
                return false;
        }
        if (shard->disks[i] >= request->disk_count)
            return false;
    }
    return true;
}

static bool request_is_valid(const struct ring_balance_request *request)
{
    bool has_weight = false;
    if (request->vnode_count == 0 || request->vnode_count > RING_VNODE_COUNT_MAX ||
        request->shard_count > RING_BALANCE_SHARDS_MAX ||
        request->tolerance_per_mille > RING_BALANCE_TOLERANCE_MAX ||
        request->goal_per_mille > request->tolerance_per_mille)
        return false;
    for (uint32_t s = 0; s < request->shard_count; s++) {
        if (!shard_is_valid(request, s))
            return false;
        has_weight |= request->shards[s].weight > 0;
    }
    return has_weight;
}

static uint64_t amount_of(const struct ring_board *board, uint32_t vnode)
{
    return base_min(board->request->vnodes[vnode].amount, RING_BALANCE_AMOUNT_MAX);
}

static uint64_t noise_of(const struct ring_board *board)
{
    return base_min(board->request->noise, RING_BALANCE_AMOUNT_MAX);
}

/* ---- What all passes do ---- */

/* Divides the shards' amounts by their weights. With `skips_isolated`, the shards of
 * oversized vnodes have the weight 0. */
static void bounds_set(struct ring_board *board, uint64_t noise, bool skips_isolated)
{
    uint64_t total = 0, weights = 0;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        bool is_skipped = skips_isolated && board->is_isolated[s];
        uint32_t weight = is_skipped ? 0 : board->request->shards[s].weight;
        board->bounds[s] = (struct ring_bounds){
            .weight = weight, .sheds = true, .asks = true, .is_closed = weight == 0};
        total += board->now.held[s];
        weights += weight;
    }
    TORC_ASSERT(weights > 0);
    for (uint32_t s = 0; s < board->shard_count; s++) {
        struct ring_bounds *bounds = &board->bounds[s];
        bounds->center = total * bounds->weight / weights;
        bounds->share = base_max((total * bounds->weight + weights - 1) / weights, 1);
        bounds->tolerance = ring_part(bounds->share, board->tolerance_per_mille) + noise;
    }
    board->slack = noise / 2;
}

static void steps_renew(struct ring_board *board)
{
    board->steps_left = board->request->steps_max == 0 ? STEPS_DEFAULT : board->request->steps_max;
}

static void moves_undo(struct ring_board *board)
{
    for (uint32_t v = 0; v < board->vnode_count; v++)
        ring_board_move(board, v, board->start[v]);
}

/* Returns true if a full disk has left a shard unbalanced. */
static bool rounds_run(struct ring_board *board)
{
    steps_renew(board);
    ring_board_list(board);
    for (unsigned round = 0; round < ROUNDS_MAX && board->movable_count > 0; round++) {
        ring_balancer_fill(board, ring_balancer_shed(board));
        if (memcmp(board->now.at, board->base.at, board->vnode_count * sizeof(uint32_t)) == 0)
            break;
        if (round < TRIMMED_ROUNDS)
            ring_balancer_trim(board);
        if (!ring_board_spend(board, 4 * (uint64_t)board->vnode_count))
            break;
    }
    bool is_unbalanced = false;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        is_unbalanced |= ring_board_is_high(board, s) || ring_board_is_low(board, s) ||
                         (bounds->is_closed && board->now.held[s] > bounds->cap);
    }
    bool lacks_room = is_unbalanced && board->was_blocked;
    board->was_blocked = false;
    return lacks_room;
}

/* ---- The first pass: vnodes with an amount ---- */

/* Gives the board the request's amounts and bounds. Returns the noise in the board's unit. */
static uint64_t amounts_take(struct ring_board *board)
{
    const struct ring_balance_request *request = board->request;
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->amounts[v] = amount_of(board, v);
        board->is_movable[v] = board->amounts[v] > 0 && !request->vnodes[v].stays;
    }
    uint64_t noise = noise_of(board) >> ring_board_weigh(board);
    board->tolerance_per_mille = request->tolerance_per_mille;
    board->goal_per_mille = request->goal_per_mille;
    board->has_prices = request->by_load;
    bounds_set(board, noise, false /* skips_isolated */);
    return noise;
}

/* Isolating can raise the peak, if full disks keep the other vnodes from leaving, or if only shards with small
 * weights can take them. Emptying a shard may raise it, since the operator has asked for that. */
static bool has_raised_peak(const struct ring_board *board)
{
    uint64_t *before = board->shard_numbers[0];
    ring_board_weigh_start(board, before);
    uint32_t fullest = ring_board_fullest(board, before);
    bool is_raised = false;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        const struct ring_bounds *bounds = &board->bounds[s];
        uint64_t held = board->now.held[s];
        if (bounds->weight == 0 && held < before[s])
            return false;
        is_raised |= held > before[s] && held > bounds->share + bounds->tolerance &&
                     ring_board_is_fuller(board, s, held, fullest, before[fullest]);
    }
    return is_raised;
}

static void amounts_balance(struct ring_board *board, struct ring_balance_result *result)
{
    ring_balancer_isolate(board, amounts_take(board), result);
    for (uint32_t s = 0; s < board->shard_count; s++)
        board->centers[s] = board->bounds[s].center;
    if (!board->request->by_load)
        ring_balancer_sample(board);
    result->lacks_room |= rounds_run(board);
    if (!has_raised_peak(board))
        return;
    moves_undo(board);
    memset(board->is_isolated, 0, board->shard_count * sizeof(*board->is_isolated));
}

/* ---- The second pass: data without load ---- */

static void idle_data_take(struct ring_board *board, const struct ring_balance_result *result)
{
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->amounts[v] = ring_board_bytes(board, v);
        board->is_movable[v] = board->amounts[v] > 0 && !board->request->vnodes[v].stays &&
                               (result->is_faint || amount_of(board, v) == 0);
    }
    (void)ring_board_weigh(board);
    board->tolerance_per_mille = board->goal_per_mille = 0;
    board->has_prices = false;
    bounds_set(board, 0 /* noise */, false /* skips_isolated */);
}

/* Such data leaves the shards that are emptied, and fills shards that have no data. Uneven sizes do not move it: a
 * plan at night must not undo the balance of the day. */
static void idle_data_balance(struct ring_board *board, struct ring_balance_result *result)
{
    uint64_t *before = board->shard_numbers[0];
    idle_data_take(board, result);
    if (board->request->by_load)
        ring_balancer_sample(board);
    ring_board_weigh_start(board, before);
    for (uint32_t s = 0; s < board->shard_count; s++) {
        board->bounds[s].sheds = false;
        board->bounds[s].asks = before[s] == 0 || board->now.held[s] == 0;
    }
    result->lacks_room |= rounds_run(board);
}

/* ---- The third pass: empty vnodes ---- */

/* Empty vnodes even out the numbers of all vnodes. The shard of a vnode that is too large gives them away, since new
 * data would go there. That of a hot vnode keeps them, since hot spots wander, and each move makes a new map. */
static void empties_balance(struct ring_board *board, struct ring_balance_result *result)
{
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        uint32_t s = board->now.at[v];
        bool has_quota = !board->is_isolated[s] && board->request->shards[s].weight > 0;
        board->is_movable[v] = ring_board_bytes(board, v) == 0 &&
                               !board->request->vnodes[v].stays &&
                               (result->is_faint || amount_of(board, v) == 0) &&
                               !(board->request->by_load && board->is_isolated[s]);
        board->amounts[v] = has_quota || board->is_movable[v];
    }
    (void)ring_board_weigh(board);
    board->tolerance_per_mille = EMPTY_TOLERANCE_PER_MILLE;
    board->goal_per_mille = 0;
    board->has_prices = false;
    bounds_set(board, 0 /* noise */, true /* skips_isolated */);
    result->lacks_room |= rounds_run(board);
}

/* ---- The fourth pass: quotas ---- */

/* Exchanges idle data for about equally many bytes, so that a plan by load leaves the sizes as they are. */
static void idle_data_trade(struct ring_board *board, const struct ring_balance_result *result)
{
    idle_data_take(board, result);
    board->tolerance_per_mille = board->goal_per_mille = IDLE_TOLERANCE_PER_MILLE;
    for (uint32_t s = 0; s < board->shard_count; s++) {
        struct ring_bounds *bounds = &board->bounds[s];
        bounds->center = base_min(bounds->center, board->now.held[s]);
        bounds->share = base_max(bounds->share, board->now.held[s]);
    }
    ring_quotas_list(board);
    ring_balancer_trade(board);
}

/* As amounts_take, with the centers of the first pass. Vnodes without an amount can move too. Faint amounts count as none. */
static void all_vnodes_take(struct ring_board *board, const struct ring_balance_result *result)
{
    (void)amounts_take(board);
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        board->is_movable[v] = !board->request->vnodes[v].stays;
        board->amounts[v] = result->is_faint ? 0 : board->amounts[v];
    }
    for (uint32_t s = 0; s < board->shard_count; s++) {
        board->now.held[s] = result->is_faint ? 0 : board->now.held[s];
        board->bounds[s].center = board->centers[s];
    }
    board->has_prices = false;
}

/* The first pass of the next plan takes back what this pass concedes, and this pass then concedes it again, perhaps
 * with other vnodes. So a plan with a concession counts only if it gains something as a whole. */
static void quotas_balance(struct ring_board *board, struct ring_balance_result *result)
{
    bool has_outlook = !board->request->by_load && !result->is_faint;
    ring_quotas_set(board);
    if (ring_quotas_are_met(board) && !has_outlook)
        return;
    steps_renew(board);
    if (board->request->by_load)
        idle_data_trade(board, result);
    all_vnodes_take(board, result);
    ring_quotas_list(board);
    ring_balancer_trade(board);
    bool concedes = !result->is_faint && ring_balancer_concede(board, has_outlook);
    result->concedes |= concedes;
    result->lacks_room |= board->was_blocked && !ring_quotas_are_met(board);
    board->was_blocked = false;
    if (concedes && !ring_balancer_has_gained(board, has_outlook))
        moves_undo(board);
}

/* ---- All passes ---- */

/* Returns false if the plan is empty. */
static bool plan_make(struct ring_board *board, struct ring_balance_result *result)
{
    result->lacks_room = false;
    if (!result->is_faint)
        amounts_balance(board, result);
    idle_data_balance(board, result);
    empties_balance(board, result);
    quotas_balance(board, result);
    return memcmp(board->now.at, board->start, board->vnode_count * sizeof(*board->start)) != 0;
}

/* A moving vnode that returns to its owner needs no copy. But whether a plan is empty must not depend on how far the
 * moves of the last one have got. So only a plan that is known to be needed looks at the owners. */
static void plan_remake_for_owners(struct ring_board *board, struct ring_balance_result *result)
{
    moves_undo(board);
    ring_board_start(board, board->now.at);
    board->origin = board->owner;
    (void)plan_make(board, result);
    board->origin = board->start;
}

/* A later pass can give an earlier one something new to do. So this also makes the second plan, and further ones,
 * until one is empty. */
static void passes_run(struct ring_board *board, struct ring_balance_result *result)
{
    size_t size = board->vnode_count * sizeof(*board->start);
    uint32_t *first_start = ring_board_array(board, board->vnode_count, sizeof(*first_start));
    memcpy(first_start, board->start, size);
    for (unsigned plan = 0; plan < PLANS_MAX && !board->ran_out && plan_make(board, result);
         plan++) {
        if (plan == 0 && memcmp(board->owner, board->start, size) != 0)
            plan_remake_for_owners(board, result);
        ring_board_start(board, board->now.at);
    }
    ring_board_start(board, first_start);
}

/* ---- The result ---- */

static bool is_faint(const struct ring_board *board)
{
    uint64_t total = 0, noise = 0;
    for (uint32_t v = 0; v < board->vnode_count; v++)
        total += amount_of(board, v);
    for (uint32_t s = 0; s < board->shard_count; s++)
        noise += board->request->shards[s].weight > 0 ? noise_of(board) : 0;
    return total <= noise;
}

static uint32_t per_mille_of(const struct ring_board *board, uint32_t shard, const uint64_t *held)
{
    return (uint32_t)base_min(held[shard] * 1000 / board->bounds[shard].share, UINT32_MAX - 1);
}

static void result_count(const struct ring_board *board, uint32_t *ret_targets,
                         struct ring_balance_result *result)
{
    const struct ring_balance_shard *shards = board->request->shards;
    uint64_t *before = board->shard_numbers[0];
    for (uint32_t v = 0; v < board->vnode_count; v++) {
        uint32_t at = board->now.at[v];
        ret_targets[v] = shards[at].id;
        result->stranded += shards[at].weight == 0;
        result->changes += at != board->start[v];
        if (at != board->start[v] && at != board->owner[v])
            result->bytes += ring_board_bytes(board, v);
    }
    ring_board_weigh_start(board, before);
    uint32_t fullest = ring_board_fullest(board, before);
    result->fullest = before[fullest] == 0 ? 0 : shards[fullest].id;
    result->before_per_mille = per_mille_of(board, fullest, before);
    result->after_per_mille =
        per_mille_of(board, ring_board_fullest(board, board->now.held), board->now.held);
}

enum torc_status ring_balance(const struct base_allocator *allocator,
                              const struct ring_balance_request *request, uint32_t *ret_targets,
                              struct ring_balance_result *ret_result)
{
    struct ring_board board;
    if (!request_is_valid(request))
        return TORC_INVALID;
    bool is_valid = ring_board_init(&board, allocator, request);
    if (is_valid) {
        struct ring_balance_result result = {.is_faint = is_faint(&board)};
        passes_run(&board, &result);
        (void)amounts_take(&board);
        result.is_cut = ring_balancer_cut(&board);
        result_count(&board, ret_targets, &result);
        *ret_result = result;
    }
    ring_board_fini(&board);
    return is_valid ? TORC_OK : TORC_INVALID;
}
