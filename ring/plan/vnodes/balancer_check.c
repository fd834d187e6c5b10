#include "ring/plan/vnodes/balancer_check.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/search.h"

__extension__ typedef unsigned __int128 wide;

struct shard_sums {
    uint64_t before, after; /* Amounts. */
    uint64_t bytes_before;
    uint32_t vnodes_before, vnodes_after;
};

struct disk_sums {
    uint64_t
        coming; /* The bytes of all vnodes that are to arrive, and of which it has no copy yet. */
    bool gets_more; /* The plan adds one of these. */
};

struct check {
    const struct ring_balance_request *request;
    struct shard_sums *shards;
    struct disk_sums *disks;
    uint64_t total, total_bytes, weights;
    uint64_t bytes;  /* The bytes that the plan orders to be copied, */
    uint32_t copies; /* in so many vnodes. */
    uint32_t changes, stranded;
    bool strands_movable; /* A vnode that may move stays in a shard with the weight 0. */
    bool empties_shard;   /* An amount leaves such a shard. */
};

static uint64_t capped(uint64_t number)
{
    return number > RING_BALANCE_AMOUNT_MAX ? RING_BALANCE_AMOUNT_MAX : number;
}

/* Returns NULL if there is no such shard. */
static const struct ring_balance_shard *shard_find(const struct check *check, uint32_t id)
{
    const struct ring_balance_shard *shards = check->request->shards;
    size_t at = BASE_LOWER_BOUND(i, check->request->shard_count, shards[i].id < id);
    return at < check->request->shard_count && shards[at].id == id ? &shards[at] : NULL;
}

static const char *disks_add(struct check *check, const struct ring_balance_vnode *vnode,
                             const struct ring_balance_shard *to)
{
    const struct ring_balance_shard *owner = shard_find(check, vnode->owner);
    bool is_new = to->id != vnode->target;
    for (uint32_t i = 0; i < to->disk_count; i++) {
        uint64_t room = check->request->disk_rooms[to->disks[i]];
        if (is_new && (room == 0 || capped(vnode->bytes) > room))
            return "a vnode moves to a disk that has no room for it";
        bool has_copy = false;
        for (uint32_t o = 0; o < owner->disk_count; o++)
            has_copy |= owner->disks[o] == to->disks[i];
        if (!has_copy) {
            check->disks[to->disks[i]].coming += capped(vnode->bytes);
            check->disks[to->disks[i]].gets_more |= is_new;
        }
    }
    return NULL;
}

static const char *vnode_add(struct check *check, const struct ring_balance_vnode *vnode,
                             uint32_t target)
{
    const struct ring_balance_shard *from = shard_find(check, vnode->target);
    const struct ring_balance_shard *to = shard_find(check, target);
    uint64_t amount = capped(vnode->amount), bytes = capped(vnode->bytes);
    if (to == NULL)
        return "a vnode moves to a shard that does not exist";
    if (to != from && vnode->stays)
        return "a vnode moves that has to stay";
    if (to != from && to->weight == 0)
        return "a vnode moves to a shard with the weight 0";
    check->shards[from - check->request->shards].before += amount;
    check->shards[from - check->request->shards].bytes_before += bytes;
    check->shards[to - check->request->shards].after += amount;
    check->shards[from - check->request->shards].vnodes_before++;
    check->shards[to - check->request->shards].vnodes_after++;
    check->total += amount;
    check->total_bytes += bytes;
    check->changes += to != from;
    check->stranded += to->weight == 0;
    check->strands_movable |= to->weight == 0 && !vnode->stays;
    check->empties_shard |= from->weight == 0 && to != from && amount > 0;
    if (to != from && target != vnode->owner) {
        check->bytes += bytes;
        check->copies += bytes > 0;
    }
    return target == vnode->owner ? NULL : disks_add(check, vnode, to);
}

static const char *limits_flaw(const struct check *check, const struct ring_balance_result *result)
{
    const struct ring_balance_request *request = check->request;
    bool may_lack_room = false;
    for (uint32_t d = 0; d < request->disk_count; d++) {
        if (check->disks[d].gets_more && check->disks[d].coming > request->disk_rooms[d])
            return "a disk gets more than it has room for";
        /* A vnode that gets another target may be counted at both. */
        may_lack_room |= request->disk_rooms[d] <= 2 * check->total_bytes;
    }
    if (request->bytes_max != 0 && check->bytes > request->bytes_max && check->copies > 1)
        return "the plan moves more bytes than it may";
    if (check->strands_movable && !(result->lacks_room && may_lack_room) &&
        !(result->is_cut && request->bytes_max != 0))
        return "a shard with the weight 0 keeps a vnode that could leave";
    if (result->changes != check->changes || result->bytes != check->bytes ||
        result->stranded != check->stranded)
        return "the result does not count what the plan does";
    return NULL;
}

/* Compares an amount with so many thousandths of the share of a weight, without rounding. */
static bool exceeds(const struct check *check, uint64_t amount, uint32_t weight, uint32_t per_mille)
{
    return (wide)amount * check->weights * 1000 > (wide)check->total * weight * per_mille;
}

/* Whether a shard is above the bound after evenly hashed keys have doubled the data. Isolated shards get none of these
 * keys, so beside them the bound may be out of reach. */
static bool has_bad_outlook(const struct check *check, uint32_t shard, uint64_t margin,
                            const struct ring_balance_result *result)
{
    const struct shard_sums *sums = &check->shards[shard];
    uint64_t more = check->total / check->request->vnode_count * sums->vnodes_after;
    return result->oversized_count == 0 &&
           exceeds(check, base_excess(sums->after + more, margin),
                   check->request->shards[shard].weight, 2 * RING_BALANCE_OUTLOOK_PER_MILLE);
}

/* `blur` is how far the balancer's rounding can take an amount. */
static const char *peak_flaw(const struct check *check, uint64_t blur,
                             const struct ring_balance_result *result)
{
    const struct ring_balance_request *request = check->request;
    uint64_t peak = 0, peak_weight = 1;
    TORC_ASSERT(check->weights > 0);
    for (uint32_t s = 0; s < request->shard_count; s++) {
        uint64_t before = check->shards[s].before + blur, weight = request->shards[s].weight;
        if (weight > 0 && (wide)before * peak_weight > (wide)peak * weight) {
            peak = before;
            peak_weight = weight;
        }
    }
    for (uint32_t s = 0; s < request->shard_count && !check->empties_shard; s++) {
        uint64_t after = check->shards[s].after;
        uint32_t weight = request->shards[s].weight, allowed = 1000 + request->tolerance_per_mille;
        uint64_t margin = capped(request->noise) + blur * (allowed / 1000 + 1);
        if (result->concedes && !request->by_load && !has_bad_outlook(check, s, margin, result))
            continue;
        uint64_t share = (check->total / check->weights + 1) * weight; /* Rounded up. */
        if (result->concedes)
            after = base_excess(after, (share / 1000 + 1) * RING_BALANCE_ALLOWANCE_PER_MILLE);
        if (after > check->shards[s].before + blur &&
            exceeds(check, base_excess(after, margin), weight, allowed) &&
            (wide)after * peak_weight > (wide)peak * weight)
            return "a shard ends further above its share than any was before";
    }
    return NULL;
}

/* Whether a shard had its share of the vnodes, to within a tenth. */
static bool had_quota(const struct check *check, uint32_t shard)
{
    uint64_t had = check->shards[shard].vnodes_before * check->weights;
    uint64_t quota = (uint64_t)check->request->vnode_count * check->request->shards[shard].weight;
    return base_excess(had, quota) + base_excess(quota, had) <= quota / 10;
}

static bool was_balanced(const struct check *check, uint64_t blur)
{
    const struct ring_balance_request *request = check->request;
    uint32_t tolerance = request->tolerance_per_mille;
    for (uint32_t s = 0; s < request->shard_count; s++) {
        const struct shard_sums *sums = &check->shards[s];
        uint32_t weight = request->shards[s].weight;
        if (!had_quota(check, s))
            return false;
        if (weight == 0 ? sums->before + sums->bytes_before > 0
                        : sums->bytes_before == 0 ||
                              exceeds(check, sums->before + 2 * blur, weight, 1000 + tolerance) ||
                              !exceeds(check, base_excess(sums->before, 2 * blur), weight,
                                       (uint32_t)base_excess(1000, tolerance)))
            return false;
    }
    return true;
}

static const char *flaw_find(struct check *check, const uint32_t *targets,
                             const struct ring_balance_result *result)
{
    const struct ring_balance_request *request = check->request;
    const char *flaw = NULL;
    uint32_t weighted = 0;
    for (uint32_t s = 0; s < request->shard_count; s++) {
        check->weights += request->shards[s].weight;
        weighted += request->shards[s].weight > 0;
    }
    for (uint32_t v = 0; v < request->vnode_count && flaw == NULL; v++)
        flaw = vnode_add(check, &request->vnodes[v], targets[v]);
    uint64_t blur = 1 + (check->total >> 22);
    if (flaw == NULL)
        flaw = limits_flaw(check, result);
    if (flaw == NULL && check->total > capped(request->noise) * weighted)
        flaw = peak_flaw(check, blur, result);
    if (flaw == NULL && check->bytes > 0 && result->oversized_count == 0 &&
        was_balanced(check, blur))
        flaw = "data moves although every shard has its share";
    return flaw;
}

const char *ring_balance_flaw(const struct base_allocator *allocator,
                              const struct ring_balance_request *request, const uint32_t *targets,
                              const struct ring_balance_result *result)
{
    size_t shards_size = request->shard_count * sizeof(struct shard_sums);
    size_t disks_size = ((size_t)request->disk_count + 1) * sizeof(struct disk_sums);
    struct check check = {.request = request,
                          .shards = base_alloc_zero(allocator, shards_size),
                          .disks = base_alloc_zero(allocator, disks_size)};
    const char *flaw = flaw_find(&check, targets, result);
    base_free(allocator, check.shards, shards_size);
    base_free(allocator, check.disks, disks_size);
    return flaw;
}
