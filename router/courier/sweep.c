#include "router/courier/sweep.h"

#include "lib/base/assert.h"
#include "lib/base/key.h"
#include "lib/wire/scan.h"
#include "ring/token.h"
#include "router/courier/covered.h"

enum {
    /* The work for a page that stays nearly empty: so many steps, which ask a group for more and more keys, up to so
     * many. A shard passes as many keys of other prefixes or databases for one answer. */
    PAGE_STEPS_MAX = 16,
    STEP_KEYS_MAX = 2048,
    /* A page is nearly empty with less than this part of the wanted keys. So a step that is larger by the same factor
     * is unlikely to overfill it. */
    PAGE_PARTS = 4,
};

/* ---- Beginning ---- */

/* The first tag of a name counts. So if the prefix has a whole tag, all its names are in the vnode of that tag. */
bool router_sweep_has_one_vnode(const struct router_sweep *sweep,
                                const struct base_allocator *allocator, const struct ring *ring,
                                uint64_t *ret_token)
{
    if (sweep->prefix.size == 0 ||
        (!sweep->is_whole && ring_tag(sweep->prefix).size == sweep->prefix.size))
        return false;
    size_t size = BASE_KEY_HEAD_SIZE + sweep->prefix.size;
    uint8_t *key = base_alloc(allocator, size);
    *ret_token = ring_token(base_key_write(key, 0, sweep->prefix), ring->vnode_bits);
    base_free(allocator, key, size);
    return true;
}

static void range_narrow(struct router_sweep *sweep, const struct ring *ring)
{
    uint64_t token;
    if (!router_sweep_has_one_vnode(sweep, sweep->allocator, ring, &token))
        return;
    uint64_t others = sweep->is_whole ? 1 : UINT64_MAX >> ring->vnode_bits;
    if (sweep->first < (token & ~others))
        sweep->first = token & ~others;
    /* A pass that begins behind the names has one pair of tokens. At the end of the ring the sum is 0. */
    sweep->end = (sweep->first > (token | others) ? sweep->first | 1 : token | others) + 1;
    sweep->share = sweep->count = sweep->is_whole ? 1 : sweep->count;
}

static void value_write(struct router_sweep *sweep, const struct router_map *map)
{
    const struct wire_scan scan = {.database = sweep->database,
                                   .type = sweep->has_type ? sweep->value_type : WIRE_SCAN_ANY_TYPE,
                                   .end = sweep->end};
    size_t size_max = WIRE_SCAN_HEAD_SIZE + WIRE_SCAN_PREFIX_MAX;
    if (size_max > map->limits.value_size_max)
        size_max = map->limits.value_size_max;
    sweep->value.allocator = sweep->allocator;
    sweep->value.size = 0;
    if (sweep->prefix.size == 0 || size_max < WIRE_SCAN_HEAD_SIZE)
        return;
    wire_scan_head_write(base_builder_grow(&sweep->value, WIRE_SCAN_HEAD_SIZE), &scan);
    size_t size = sweep->is_whole ? 0 : sweep->prefix.size, room = size_max - WIRE_SCAN_HEAD_SIZE;
    base_builder_append(&sweep->value,
                        base_bytes_of(sweep->prefix.data, size < room ? size : room));
}

void router_sweep_begin(struct router_sweep *sweep, const struct base_allocator *allocator,
                        const struct router_map *map, enum wire_op_type type, uint64_t first,
                        uint64_t count, uint64_t share)
{
    sweep->allocator = allocator;
    sweep->type = type;
    sweep->count = count;
    sweep->share = share;
    sweep->first = first;
    sweep->end = sweep->listed = sweep->passed = 0;
    sweep->horizon = UINT64_MAX;
    sweep->steps = 1;
    range_narrow(sweep, map->ring);
    value_write(sweep, map);
    sweep->vnode = ring_vnode(sweep->first, map->ring->vnode_bits);
    sweep->reached_count = 0;
}

void router_sweep_fini(struct router_sweep *sweep)
{
    if (sweep->allocator != NULL) {
        base_array_free(sweep->allocator, sweep->reached, &sweep->reached_capacity,
                        sizeof(*sweep->reached));
        base_builder_fini(&sweep->value);
    }
    *sweep = (struct router_sweep){0};
}

/* ---- Asking ---- */

/* The token up to which a vnode is covered. Tokens before the beginning of the pass count as
 * covered. */
static uint64_t reached(const struct router_sweep *sweep, const struct ring *ring, uint32_t vnode)
{
    TORC_ASSERT(vnode >= sweep->vnode);
    if (vnode - sweep->vnode < sweep->reached_count)
        return sweep->reached[vnode - sweep->vnode];
    return vnode == sweep->vnode ? sweep->first : router_vnode_token(ring, vnode);
}

static void reached_set(struct router_sweep *sweep, const struct ring *ring, uint32_t vnode,
                        uint64_t token)
{
    size_t index = vnode - sweep->vnode;
    sweep->reached = base_array_reserve(sweep->allocator, sweep->reached, &sweep->reached_capacity,
                                        index + 1, sizeof(*sweep->reached));
    while (sweep->reached_count <= index) {
        sweep->reached[sweep->reached_count] =
            reached(sweep, ring, sweep->vnode + (uint32_t)sweep->reached_count);
        sweep->reached_count++;
    }
    sweep->reached[index] = token;
}

/* Finds the first token that is not covered, in the vnodes of a group (0: of any group). */
static bool find_open(const struct router_sweep *sweep, const struct ring *ring, uint32_t group,
                      uint64_t *ret_token)
{
    for (uint32_t vnode = sweep->vnode; vnode < ring->vnode_count; vnode++) {
        uint64_t token = reached(sweep, ring, vnode);
        if (token != ROUTER_VNODE_END && sweep->end != 0 && token >= sweep->end)
            return false;
        if (token == ROUTER_VNODE_END || (group != 0 && ring->groups[vnode] != group))
            continue;
        *ret_token = token;
        return true;
    }
    return false;
}

bool router_sweep_open(const struct router_sweep *sweep, const struct router_map *map,
                       uint64_t *ret_token)
{
    return find_open(sweep, map->ring, 0 /* any group */, ret_token);
}

static_assert(offsetof(struct router_sweep, database) == 0 &&
                  offsetof(struct router_sweep, value_type) == 1,
              "these two are the value of an operation");

bool router_sweep_ask(const struct router_sweep *sweep, const struct router_map *map,
                      uint32_t group, struct wire_op *ret_op)
{
    bool owns_first = map->ring->groups[sweep->vnode] == group;
    *ret_op = (struct wire_op){
        .type = sweep->type, .flags = WIRE_OP_COVER, .b = owns_first ? sweep->count : sweep->share};
    if (sweep->type == WIRE_OP_COUNT)
        ret_op->b = WIRE_COUNT_KEPT;
    if (sweep->value.size > 0)
        ret_op->value = base_builder_bytes(&sweep->value);
    else if (!sweep->all_databases)
        ret_op->value = base_bytes_of(sweep, sweep->has_type ? 2 : sweep->database != 0);
    else
        ret_op->flags |= WIRE_OP_ALL_DATABASES;
    return find_open(sweep, map->ring, group, &ret_op->a) && ret_op->a <= sweep->horizon;
}

static uint64_t grown(uint64_t count)
{
    return count >= STEP_KEYS_MAX               ? count
           : count < STEP_KEYS_MAX / PAGE_PARTS ? count * PAGE_PARTS
                                                : STEP_KEYS_MAX;
}

/* The page will probably get as far again as it has come. Answers for tokens beyond that would be dropped. */
bool router_sweep_go_on(struct router_sweep *sweep, uint64_t bound, uint64_t found, uint64_t wanted)
{
    if (found * PAGE_PARTS >= wanted || sweep->steps >= PAGE_STEPS_MAX)
        return false;
    uint64_t distance = bound - sweep->first;
    sweep->horizon = distance < UINT64_MAX - bound ? bound + distance : UINT64_MAX;
    sweep->steps++;
    sweep->count = sweep->share = grown(sweep->share);
    return true;
}

/* ---- Answers ---- */

/* Moves `cursor` behind the keys of a vnode. Appends the keys if they are new. */
static enum torc_status take_rows(struct router_sweep *sweep, const struct router_covered *covered,
                                  struct base_bytes rows, size_t *cursor, bool is_new,
                                  struct base_builder *ret_rows)
{
    for (;;) {
        size_t at = *cursor;
        uint64_t token;
        struct base_bytes key;
        enum torc_status status = wire_key_next(rows, cursor, &token, &key);
        if (status != TORC_OK)
            return status == TORC_NOT_FOUND ? TORC_OK : status;
        uint32_t vnode = ring_vnode(token, covered->ring->vnode_bits);
        if (vnode > covered->vnode) {
            *cursor = at;
            return TORC_OK;
        }
        if (!is_new || vnode != covered->vnode)
            continue;
        base_builder_append(ret_rows, base_bytes_of(rows.data + at, *cursor - at));
        sweep->listed++;
    }
}

enum torc_status router_sweep_take(struct router_sweep *sweep, const struct router_map *map,
                                   const struct wire_result *result, struct base_builder *rows,
                                   uint64_t *count)
{
    const struct ring *ring = map->ring;
    struct router_covered covered = {.ring = ring, .type = sweep->type};
    struct base_bytes found = {NULL, 0};
    size_t cursor = 0;
    enum torc_status status = router_covered_begin(&covered, result, &found);
    if (sweep->value.size > 0 && !wire_scan_is_indexed(result->version))
        sweep->passed += wire_scan_passed(result->version);
    while (status == TORC_OK && router_covered_next(&covered)) {
        bool is_new =
            covered.vnode >= sweep->vnode && reached(sweep, ring, covered.vnode) == covered.from;
        if (is_new)
            reached_set(sweep, ring, covered.vnode, covered.to);
        if (sweep->type == WIRE_OP_SCAN)
            status = take_rows(sweep, &covered, found, &cursor, is_new, rows);
        else if (is_new)
            *count += covered.keys;
    }
    return status;
}
