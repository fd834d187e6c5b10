#include "ring/plan/vnodes/checker.h"

#include <stdio.h>

#include "ring/token.h"

/* An existing group, and what the plan does with it. */
struct row {
    uint64_t weight; /* 0: the group should own nothing. */
    uint32_t owned, planned;
    uint32_t given, got;         /* Vnodes that the plan takes from the group and gives to it. */
    uint32_t new_given, new_got; /* Only the moves that this plan orders anew. */
};

struct check {
    const struct ring_plan_request *request;
    const uint32_t *targets;
    struct row *rows; /* In the order of request->existing. */
    uint64_t weight_sum;
    struct ring_flaw flaw;
};

static bool flaw_found(struct check *check, struct ring_flaw flaw)
{
    check->flaw = flaw;
    return false;
}

/* NULL if there is no such group. */
static struct row *row_of(const struct check *check, uint32_t group)
{
    const uint32_t *existing = check->request->existing;
    size_t first = 0;
    for (size_t count = check->request->existing_count; count > 0;) {
        size_t half = count / 2;
        if (existing[first + half] == group)
            return &check->rows[first + half];
        if (existing[first + half] < group) {
            first += half + 1;
            count -= half + 1;
        } else {
            count = half;
        }
    }
    return NULL;
}

/* Stores the weights. Fails if a list does not ascend, or if a group that should own vnodes does
 * not exist or has no weight. */
static bool weights_take(struct check *check)
{
    const struct ring_plan_request *request = check->request;
    bool good = request->group_count > 0 && request->group_count <= request->vnode_count;
    for (size_t i = 0; i < request->existing_count; i++)
        good = good && request->existing[i] > (i == 0 ? 0 : request->existing[i - 1]);
    for (size_t i = 0; good && i < request->group_count; i++) {
        struct row *row = row_of(check, request->groups[i].group);
        good = row != NULL && row->weight == 0 && request->groups[i].weight > 0 &&
               (i == 0 || request->groups[i].group > request->groups[i - 1].group);
        if (good) {
            row->weight = request->groups[i].weight;
            check->weight_sum += row->weight;
        }
    }
    return good || flaw_found(check, (struct ring_flaw){.kind = RING_FLAW_REQUEST});
}

static bool vnode_take(struct check *check, uint32_t vnode)
{
    const struct ring_vnode_place *place = &check->request->places[vnode];
    uint32_t target = check->targets[vnode];
    struct row *from = row_of(check, place->owner), *to = row_of(check, target);
    struct ring_flaw flaw = {.vnode = vnode, .group = from == NULL ? place->owner : target};
    if (from == NULL || to == NULL || to->weight == 0) {
        flaw.kind = from == NULL ? RING_FLAW_OWNER
                    : to == NULL ? RING_FLAW_TARGET
                                 : RING_FLAW_LEAVING;
        return flaw_found(check, flaw);
    }
    from->owned++;
    to->planned++;
    if (from == to)
        return true;
    from->given++;
    to->got++;
    if (target != place->target) {
        from->new_given++;
        to->new_got++;
    }
    return true;
}

/* By how much the weight asks for more than planned, in vnodes times the sum of all weights.
 * Positive if the share was rounded down, negative if it was rounded up. After shares_right, the
 * result is smaller than that sum, so it fits. */
static int64_t shortfall(const struct check *check, const struct row *row)
{
    return (int64_t)(check->request->vnode_count * row->weight - row->planned * check->weight_sum);
}

/* Compares products instead of quotients, so nothing is rounded. The products fit into 64 bits: at
 * most 2^16 vnodes times 2^16 weights below 2^32. */
static bool shares_right(struct check *check)
{
    for (size_t i = 0; i < check->request->existing_count; i++) {
        const struct row *row = &check->rows[i];
        uint64_t wanted = check->request->vnode_count * row->weight;
        uint64_t planned = row->planned * check->weight_sum;
        uint64_t apart = wanted > planned ? wanted - planned : planned - wanted;
        if (apart >= check->weight_sum)
            return flaw_found(check, (struct ring_flaw){
                                         .kind = RING_FLAW_SHARE,
                                         .group = check->request->existing[i],
                                         .count = row->planned,
                                         .least = (uint32_t)(wanted / check->weight_sum),
                                         .exact = wanted % check->weight_sum == 0,
                                     });
    }
    return true;
}

/*
 * For given shares, a plan has the fewest moves if no group both gives vnodes away and gets others.
 * The choice of which shares to round up matters too. It can be improved only if a group that gets
 * vnodes was rounded up while a group that gives vnodes away was rounded down. Swapping any other
 * two roundings saves no move.
 */
static bool moves_fewest(struct check *check)
{
    uint32_t getting = 0, giving = 0;
    for (size_t i = 0; i < check->request->existing_count; i++) {
        const struct row *row = &check->rows[i];
        uint32_t group = check->request->existing[i];
        if (row->given > 0 && row->got > 0)
            return flaw_found(check,
                              (struct ring_flaw){.kind = RING_FLAW_EXCHANGE, .group = group});
        if (row->got > 0 && shortfall(check, row) < 0)
            getting = group;
        if (row->given > 0 && shortfall(check, row) > 0)
            giving = group;
    }
    if (getting == 0 || giving == 0)
        return true;
    return flaw_found(
        check, (struct ring_flaw){.kind = RING_FLAW_ROUNDING, .group = getting, .other = giving});
}

/* Fails if the plan stops a running move although the same owner starts to give another vnode away
 * and the same target starts to get one. The old move could have continued, and its copied data
 * would not be lost. */
static bool moves_kept(struct check *check)
{
    for (uint32_t v = 0; v < check->request->vnode_count; v++) {
        const struct ring_vnode_place *place = &check->request->places[v];
        const struct row *to = row_of(check, place->target);
        if (place->target == place->owner || place->target == check->targets[v] || to == NULL)
            continue;
        if (row_of(check, place->owner)->new_given > 0 && to->new_got > 0)
            return flaw_found(check, (struct ring_flaw){.kind = RING_FLAW_REDIRECTED,
                                                        .vnode = v,
                                                        .group = place->target});
    }
    return true;
}

static bool check_run(struct check *check)
{
    if (!weights_take(check))
        return false;
    for (uint32_t v = 0; v < check->request->vnode_count; v++) {
        if (!vnode_take(check, v))
            return false;
    }
    return shares_right(check) && moves_fewest(check) && moves_kept(check);
}

bool ring_plan_right(const struct base_allocator *allocator,
                     const struct ring_plan_request *request, const uint32_t *targets,
                     struct ring_flaw *ret_flaw)
{
    struct check check = {.request = request, .targets = targets};
    if (request->existing_count == 0 || request->vnode_count > RING_VNODE_COUNT_MAX) {
        *ret_flaw = (struct ring_flaw){.kind = RING_FLAW_REQUEST};
        return false;
    }
    size_t rows_size = request->existing_count * sizeof(struct row);
    check.rows = base_alloc_zero(allocator, rows_size);
    bool right = check_run(&check);
    base_free(allocator, check.rows, rows_size);
    if (!right)
        *ret_flaw = check.flaw;
    return right;
}

const char *ring_format_flaw(const struct ring_flaw *flaw, char *buffer, size_t buffer_size)
{
    switch (flaw->kind) {
    case RING_FLAW_NONE:
        snprintf(buffer, buffer_size, "nothing is wrong");
        break;
    case RING_FLAW_REQUEST:
        snprintf(buffer, buffer_size,
                 "there is no plan for these shards: each must exist, be named once and have a "
                 "weight of at least 1, and there must be no more shards than vnodes");
        break;
    case RING_FLAW_OWNER:
        snprintf(buffer, buffer_size, "vnode %u belongs to shard %u, which does not exist",
                 flaw->vnode, flaw->group);
        break;
    case RING_FLAW_TARGET:
        snprintf(buffer, buffer_size, "vnode %u would go to shard %u, which does not exist",
                 flaw->vnode, flaw->group);
        break;
    case RING_FLAW_LEAVING:
        snprintf(buffer, buffer_size, "vnode %u would be in shard %u, which should own nothing",
                 flaw->vnode, flaw->group);
        break;
    case RING_FLAW_SHARE:
        snprintf(buffer, buffer_size,
                 "shard %u would own %u vnodes; by its weight it should own %u%s", flaw->group,
                 flaw->count, flaw->least, flaw->exact ? "" : " or one more");
        break;
    case RING_FLAW_EXCHANGE:
        snprintf(buffer, buffer_size,
                 "shard %u would give vnodes away and get others, which is more moves than needed",
                 flaw->group);
        break;
    case RING_FLAW_ROUNDING:
        snprintf(buffer, buffer_size,
                 "shard %u would get a vnode that shard %u could keep, which is a move more than "
                 "needed",
                 flaw->group, flaw->other);
        break;
    case RING_FLAW_REDIRECTED:
        snprintf(buffer, buffer_size,
                 "vnode %u is on its way to shard %u and would be stopped, while another one would "
                 "begin to go there",
                 flaw->vnode, flaw->group);
        break;
    }
    return buffer;
}
