#include "router/command/local/key_count.h"

#include "lib/base/assert.h"
#include "router/courier/covered.h"

/* A group that has deleted many keys lately ends a step early, at the start of a vnode. Then further
 * steps follow at once, up to this number. */
enum { PASS_STEPS_MAX = 64 };

/* Steps that follow each other at once, and together count as many keys as one step may. */
struct pass {
    bool from_start;
    uint32_t steps; /* 0: the next step begins a pass. */
    uint64_t keys_left;
};

/* How far a group has counted. */
struct progress {
    uint32_t group;
    uint64_t token;              /* The first token of the next step. 0: the count begins again. */
    uint32_t vnode;              /* The vnode of that token. */
    struct router_key_sum begun; /* The keys that earlier steps have counted in that vnode. */
    bool small;                  /* The last pass counted all keys of the group. */
    struct pass pass;
};

struct vnode {
    struct router_key_sum sum;
    bool known;
};

struct router_key_count {
    const struct base_allocator *allocator;
    struct vnode *vnodes; /* NULL: no group was asked yet. */
    uint32_t vnode_count;
    struct progress *groups; /* In the order of their first count. */
    size_t group_count, group_capacity;
};

struct router_key_count *router_key_count_new(const struct base_allocator *allocator)
{
    struct router_key_count *count = base_alloc_zero(allocator, sizeof(*count));
    count->allocator = allocator;
    return count;
}

void router_key_count_free(struct router_key_count *count)
{
    if (count == NULL)
        return;
    const struct base_allocator *allocator = count->allocator;
    base_free(allocator, count->vnodes, count->vnode_count * sizeof(*count->vnodes));
    base_array_free(allocator, count->groups, &count->group_capacity, sizeof(*count->groups));
    base_free(allocator, count, sizeof(*count));
}

static struct progress *progress_find(const struct router_key_count *count, uint32_t group)
{
    for (size_t i = 0; i < count->group_count; i++) {
        if (count->groups[i].group == group)
            return &count->groups[i];
    }
    return NULL;
}

static void sum_add(struct router_key_sum *to, const struct router_key_sum *sum)
{
    to->keys += sum->keys;
    to->expires += sum->expires;
    to->ttl_ms += sum->ttl_ms;
}

/* Forgets the groups that the map no longer has. */
static void progress_remove_stale(struct router_key_count *count, const struct router_map *map)
{
    size_t kept = 0;
    for (size_t i = 0; i < count->group_count; i++) {
        size_t row = 0;
        while (row < map->group_count && map->groups[row].id != count->groups[i].group)
            row++;
        if (row < map->group_count)
            count->groups[kept++] = count->groups[i];
    }
    count->group_count = kept;
}

static struct progress *progress_of(struct router_key_count *count, const struct ring *ring,
                                    uint32_t group)
{
    struct progress *progress = progress_find(count, group);
    if (count->vnodes == NULL) {
        count->vnode_count = ring->vnode_count;
        count->vnodes =
            base_alloc_zero(count->allocator, ring->vnode_count * sizeof(*count->vnodes));
    }
    if (progress != NULL)
        return progress;
    count->groups = base_array_reserve(count->allocator, count->groups, &count->group_capacity,
                                       count->group_count + 1, sizeof(*count->groups));
    progress = &count->groups[count->group_count++];
    *progress = (struct progress){.group = group};
    return progress;
}

/* The first vnode from `vnode` on that the group owns; vnode_count: none. */
static uint32_t next_owned(const struct ring *ring, uint32_t group, uint32_t vnode)
{
    while (vnode < ring->vnode_count && ring->groups[vnode] != group)
        vnode++;
    return vnode;
}

bool router_key_count_ask(struct router_key_count *count, const struct router_map *map,
                          uint32_t group, uint64_t step, struct wire_op *ret_op)
{
    const struct ring *ring = map->ring;
    if (count->group_count > map->group_count)
        progress_remove_stale(count, map);
    struct progress *progress = progress_of(count, ring, group);
    uint32_t begin = ring_vnode(progress->token, ring->vnode_bits);
    uint32_t vnode = next_owned(ring, group, begin);
    if (vnode == ring->vnode_count) { /* The group's later vnodes have moved away. */
        progress->token = 0;
        begin = 0;
        vnode = next_owned(ring, group, 0);
    }
    if (vnode == ring->vnode_count)
        return false;
    uint64_t first = vnode == begin ? progress->token : router_vnode_token(ring, vnode);
    if (progress->pass.steps == 0)
        progress->pass = (struct pass){.from_start = progress->token == 0, .keys_left = step};
    *ret_op = (struct wire_op){
        .type = WIRE_OP_COUNT, .flags = WIRE_OP_COVER, .a = first, .b = progress->pass.keys_left};
    return true;
}

/* Notes a step that has counted `keys`. True: another step follows at once. */
static bool pass_advance(struct router_key_count *count, const struct ring *ring,
                         struct progress *progress, uint64_t keys)
{
    struct pass *pass = &progress->pass;
    bool at_end = progress->token == 0;
    if (!at_end && progress->token == router_vnode_token(ring, progress->vnode) &&
        keys < pass->keys_left && ++pass->steps < PASS_STEPS_MAX) {
        pass->keys_left -= keys;
        return true;
    }
    /* The group has outgrown one pass, so the numbers of its other vnodes may be far too low. */
    for (uint32_t i = progress->vnode; progress->small && !at_end && i < ring->vnode_count; i++)
        count->vnodes[i].known &= ring->groups[i] != progress->group;
    pass->steps = 0;
    progress->small = pass->from_start && at_end;
    return !pass->from_start && at_end;
}

static uint64_t keys_total(struct router_covered covered)
{
    uint64_t keys = 0;
    while (router_covered_next(&covered))
        keys += covered.keys;
    return keys;
}

bool router_key_count_take(struct router_key_count *count, const struct router_map *map,
                           uint32_t group, const struct wire_result *result)
{
    const struct ring *ring = map->ring;
    struct progress *progress = progress_find(count, group);
    struct base_bytes rows;
    if (progress == NULL || ring->vnode_count != count->vnode_count)
        return false;
    struct router_covered covered = {.ring = ring, .type = WIRE_OP_COUNT};
    if (router_covered_begin(&covered, result, &rows) != TORC_OK)
        return false;
    const uint64_t next = result->number, counted = keys_total(covered);
    uint64_t keys = counted, expires = wire_expiring_count(result->version);
    const struct progress before = *progress;
    progress->begun = (struct router_key_sum){0};
    while (router_covered_next(&covered)) {
        uint64_t share = keys == 0 ? 0 : expires * covered.keys / keys; /* Keys that expire. */
        struct router_key_sum sum = {.keys = covered.keys,
                                     .expires = share,
                                     .ttl_ms =
                                         (double)(share * wire_expiring_ttl_ms(result->version))};
        keys -= covered.keys;
        expires -= share;
        if (before.token != 0 && covered.from == before.token)
            sum_add(&sum, &before.begun);
        if (covered.to == ROUTER_VNODE_END)
            count->vnodes[covered.vnode] = (struct vnode){.sum = sum, .known = true};
        else
            progress->begun = sum;
    }
    progress->token = next;
    progress->vnode = ring_vnode(next, ring->vnode_bits);
    return pass_advance(count, ring, progress, counted);
}

/* Estimates for all vnodes what was counted in `known` ones. */
static uint64_t extrapolate(uint64_t number, uint64_t known, uint64_t all)
{
    return number / known * all + number % known * all / known;
}

struct router_key_sum router_key_count_total(const struct router_key_count *count)
{
    struct router_key_sum found = {0}, total;
    uint64_t known = 0;
    for (uint32_t i = 0; i < count->vnode_count; i++) {
        if (count->vnodes[i].known)
            sum_add(&found, &count->vnodes[i].sum);
        known += count->vnodes[i].known;
    }
    total = found;
    if (known > 0 && known < count->vnode_count) {
        total.keys = extrapolate(found.keys, known, count->vnode_count);
        total.expires = extrapolate(found.expires, known, count->vnode_count);
        total.ttl_ms = found.ttl_ms * count->vnode_count / (double)known;
    }
    /* Keys with a common tag are in one vnode, which may have more keys than all others. */
    for (size_t i = 0; i < count->group_count; i++) {
        const struct progress *progress = &count->groups[i];
        if (progress->token != 0 && !count->vnodes[progress->vnode].known)
            sum_add(&found, &progress->begun);
    }
    return found.keys > total.keys ? found : total;
}
