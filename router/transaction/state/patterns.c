#include "router/transaction/state/patterns.h"

#include "lib/base/assert.h"
#include "lib/wire/cover.h"
#include "router/courier/covered.h"

struct kept_pattern {
    uint16_t database, glob_size;
    uint8_t glob[BASE_KEY_GLOB_MAX];
};

struct router_patterns {
    const struct base_allocator *allocator;
    struct kept_pattern list[ROUTER_PATTERNS_MAX + 1];
    size_t count;
    uint8_t key[BASE_KEY_PATTERN_SIZE_MAX]; /* That of the last operation. */

    /* The rest is about the last pattern of the list. All earlier ones are locked. */
    uint32_t vnode, vnode_count;
    uint32_t lacking_count;
    bool lacks[]; /* For each vnode. */
};

static size_t size_of(uint32_t vnode_count)
{
    return sizeof(struct router_patterns) + vnode_count * sizeof(bool);
}

static struct base_pattern pattern_of(const struct kept_pattern *kept)
{
    return (struct base_pattern){kept->database, base_bytes_of(kept->glob, kept->glob_size)};
}

static bool includes(struct base_pattern locked, struct base_pattern pattern)
{
    return (locked.database == BASE_ALL_DATABASES || locked.database == pattern.database) &&
           (base_bytes_equal(locked.glob, base_bytes_text("*")) ||
            base_bytes_equal(locked.glob, pattern.glob));
}

static void last_want(struct router_patterns *patterns)
{
    bool is_in_all = patterns->vnode == ROUTER_ALL_VNODES;
    for (uint32_t vnode = 0; vnode < patterns->vnode_count; vnode++)
        patterns->lacks[vnode] = is_in_all || vnode == patterns->vnode;
    patterns->lacking_count = is_in_all ? patterns->vnode_count : 1;
}

bool router_patterns_want(struct router_patterns **patterns, const struct base_allocator *allocator,
                          const struct ring *ring, struct base_pattern pattern, uint32_t vnode)
{
    struct router_patterns *all = *patterns;
    if (router_patterns_are_wanted(all))
        return false;
    if (all == NULL) {
        all = *patterns = base_alloc_zero(allocator, size_of(ring->vnode_count));
        all->allocator = allocator;
        all->vnode_count = ring->vnode_count;
    }
    for (size_t i = 0; i < all->count; i++) {
        if (includes(pattern_of(&all->list[i]), pattern))
            return true;
    }
    TORC_ASSERT(pattern.glob.size > 0 && pattern.glob.size <= BASE_KEY_GLOB_MAX);
    if (all->count == ROUTER_PATTERNS_MAX) {
        pattern = (struct base_pattern){BASE_ALL_DATABASES, base_bytes_text("*")};
        vnode = ROUTER_ALL_VNODES;
    }
    TORC_ASSERT(all->count <= ROUTER_PATTERNS_MAX);
    TORC_ASSERT(vnode == ROUTER_ALL_VNODES || vnode < all->vnode_count);
    struct kept_pattern *kept = &all->list[all->count++];
    kept->database = pattern.database;
    kept->glob_size = (uint16_t)pattern.glob.size;
    memcpy(kept->glob, pattern.glob.data, pattern.glob.size);
    all->vnode = vnode;
    last_want(all);
    return false;
}

void router_patterns_free(struct router_patterns *patterns)
{
    if (patterns != NULL)
        base_free(patterns->allocator, patterns, size_of(patterns->vnode_count));
}

bool router_patterns_are_wanted(const struct router_patterns *patterns)
{
    return patterns != NULL && patterns->lacking_count > 0;
}

bool router_patterns_ask(struct router_patterns *patterns, const struct ring *ring, uint32_t group,
                         struct wire_op *ret_op)
{
    uint32_t vnode = 0;
    TORC_ASSERT(ring->vnode_count == patterns->vnode_count);
    while (vnode < ring->vnode_count && (!patterns->lacks[vnode] || ring->groups[vnode] != group))
        vnode++;
    if (vnode == ring->vnode_count)
        return false;
    *ret_op = (struct wire_op){
        .type = WIRE_OP_LOCK_PATTERN,
        .a = patterns->vnode != ROUTER_ALL_VNODES,
        .key = base_key_pattern_write(patterns->key, router_vnode_token(ring, vnode),
                                      pattern_of(&patterns->list[patterns->count - 1]))};
    return true;
}

bool router_patterns_take(struct router_patterns *patterns, const struct wire_result *result)
{
    struct base_bytes bytes = result->bytes;
    struct wire_cover cover;
    if (result->kind != WIRE_RESULT_BYTES || wire_cover_read(&bytes, &cover) != TORC_OK ||
        cover.count != patterns->vnode_count)
        return false;
    for (uint32_t vnode = 0; vnode < cover.count; vnode++) {
        if (!patterns->lacks[vnode] || !wire_cover_has(&cover, vnode))
            continue;
        patterns->lacks[vnode] = false;
        patterns->lacking_count--;
    }
    return true;
}

void router_patterns_lose(struct router_patterns *patterns)
{
    if (patterns == NULL)
        return;
    patterns->list[0] = patterns->list[patterns->count - 1];
    patterns->count = 1;
    last_want(patterns);
}
