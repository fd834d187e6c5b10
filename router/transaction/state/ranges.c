#include "router/transaction/state/ranges.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"

enum {
    BLOCK_SIZE = 64, /* Each byte has one bit in each mask. */
    DIGIT_BITS = 4,  /* Each level of the tree takes so many bits of a block's number. */
    FANOUT = 1 << DIGIT_BITS,
    LEVELS = 7,
};

static_assert((uint64_t)BLOCK_SIZE << (DIGIT_BITS * LEVELS) > UINT32_MAX,
              "the tree has a place for each byte of a value");

struct block {
    uint64_t offset;
    uint64_t needed;  /* Stored bytes that a command has needed, or that a read has brought. */
    uint64_t held;    /* Bytes that were read or written. The others are zeros in `bytes`. */
    uint64_t changed; /* The commit writes these. */
    uint8_t bytes[BLOCK_SIZE];
};

struct node {
    void *children[FANOUT]; /* Blocks at level 1, and nodes above it. */
};

static void size_add(struct router_ranges *ranges, size_t size)
{
    ranges->size += size;
    *ranges->total_size += size;
}

/* ---- The tree ---- */

static size_t digit_of(uint64_t offset, unsigned level)
{
    return offset / BLOCK_SIZE >> (DIGIT_BITS * (level - 1)) & (FANOUT - 1);
}

static size_t size_at(unsigned level)
{
    return level > 0 ? sizeof(struct node) : sizeof(struct block);
}

/* NULL: no byte of that block was needed or written. */
static struct block *block_find(const struct router_ranges *ranges, uint64_t offset)
{
    void *at = ranges->root;
    for (unsigned level = LEVELS; level > 0 && at != NULL; level--)
        at = ((struct node *)at)->children[digit_of(offset, level)];
    return at;
}

static struct block *block_get(struct router_ranges *ranges, uint64_t offset)
{
    void **place = &ranges->root;
    TORC_ASSERT(offset <= UINT32_MAX);
    for (unsigned level = LEVELS;; level--) {
        if (*place == NULL) {
            *place = base_alloc_zero(ranges->allocator, size_at(level));
            size_add(ranges, size_at(level));
        }
        if (level == 0)
            break;
        place = &((struct node *)*place)->children[digit_of(offset, level)];
    }
    struct block *block = *place;
    block->offset = offset - offset % BLOCK_SIZE;
    return block;
}

/* NOLINTNEXTLINE(misc-no-recursion): the tree has seven levels. */
static void tree_free(const struct base_allocator *allocator, void *at, unsigned level)
{
    if (at == NULL)
        return;
    for (size_t i = 0; i < FANOUT && level > 0; i++)
        tree_free(allocator, ((struct node *)at)->children[i], level - 1);
    base_free(allocator, at, size_at(level));
}

struct router_ranges *router_ranges_new(const struct base_allocator *allocator, size_t *total_size)
{
    struct router_ranges *ranges = base_alloc(allocator, sizeof(*ranges));
    *ranges =
        (struct router_ranges){.allocator = allocator, .asked = base_builder_empty(allocator)};
    ranges->total_size = total_size;
    size_add(ranges, sizeof(*ranges));
    return ranges;
}

void router_ranges_free(struct router_ranges *ranges)
{
    if (ranges == NULL)
        return;
    *ranges->total_size -= ranges->size;
    tree_free(ranges->allocator, ranges->root, LEVELS);
    base_builder_fini(&ranges->asked);
    base_free(ranges->allocator, ranges, sizeof(*ranges));
}

/* ---- Slices: the part of a range that lies in one block ---- */

struct slice {
    uint64_t offset, mask;
    size_t at, size; /* In the block. */
};

/* Takes the first slice off the range. False: the range is empty. */
static bool slice_take(struct value_range *range, struct slice *ret_slice)
{
    if (range->count == 0)
        return false;
    size_t at = range->first % BLOCK_SIZE, size = base_min(range->count, BLOCK_SIZE - at);
    *ret_slice = (struct slice){range->first, UINT64_MAX >> (BLOCK_SIZE - size) << at, at, size};
    range->first += size;
    range->count -= size;
    return true;
}

static struct value_range stored_part(const struct router_ranges *ranges, struct value_range range)
{
    uint64_t first = base_min(range.first, ranges->stored_size);
    return (struct value_range){first, base_min(range.count, ranges->stored_size - first)};
}

bool router_ranges_have(const struct router_ranges *ranges, struct value_range range)
{
    struct slice slice;
    for (range = stored_part(ranges, range); slice_take(&range, &slice);) {
        const struct block *block = block_find(ranges, slice.offset);
        if (block == NULL || (slice.mask & ~block->held) != 0)
            return false;
    }
    return true;
}

/* ---- Reading ---- */

void router_ranges_ask(struct router_ranges *ranges, struct wire_positions positions)
{
    size_t capacity = ranges->asked.capacity;
    wire_positions_append(&ranges->asked, positions);
    size_add(ranges, ranges->asked.capacity - capacity);
}

void router_ranges_clear_asked(struct router_ranges *ranges)
{
    ranges->asked.size = 0;
}

bool router_ranges_need(struct router_ranges *ranges, struct value_range range)
{
    const struct value_range stored = stored_part(ranges, range);
    struct slice slice;
    if (router_ranges_have(ranges, stored))
        return true;
    for (range = stored; slice_take(&range, &slice);)
        block_get(ranges, slice.offset)->needed |= slice.mask;
    router_ranges_ask(ranges, (struct wire_positions){(int64_t)stored.first,
                                                      (int64_t)(stored.first + stored.count - 1)});
    return false;
}

/* `from` has the bytes of the slice. */
static void slice_fill(struct router_ranges *ranges, struct slice slice, const uint8_t *from)
{
    struct block *block = block_get(ranges, slice.offset);
    for (size_t i = 0; i < slice.size; i++) {
        if ((block->held >> (slice.at + i) & 1) == 0 || TORC_MUTANT(RANGES_READ_OVER_CHANGES))
            block->bytes[slice.at + i] = from[i];
    }
    block->needed |= slice.mask;
    block->held |= slice.mask;
    ranges->has_bytes = true;
}

bool router_ranges_fill(struct router_ranges *ranges, struct base_bytes contents)
{
    struct wire_content content;
    struct slice slice;
    size_t cursor = 0;
    while (wire_content_next(contents, &cursor, &content)) {
        struct value_range range = {content.offset, content.bytes.size};
        if (range.first + range.count > ranges->stored_size)
            return false;
        while (slice_take(&range, &slice))
            slice_fill(ranges, slice, content.bytes.data + (slice.offset - content.offset));
    }
    return cursor == contents.size;
}

void router_ranges_guess(struct router_ranges *ranges, uint8_t byte)
{
    uint8_t bytes[BLOCK_SIZE];
    struct value_range range;
    struct slice slice;
    memset(bytes, byte, sizeof(bytes));
    for (size_t cursor = 0; value_range_next(base_builder_bytes(&ranges->asked), &cursor,
                                             ranges->stored_size, &range);) {
        while (slice_take(&range, &slice))
            slice_fill(ranges, slice, bytes);
    }
    router_ranges_clear_asked(ranges);
}

bool router_ranges_read(const struct router_ranges *ranges, struct value_range range, uint8_t *at)
{
    if (!router_ranges_have(ranges, range))
        return false;
    for (struct slice slice; slice_take(&range, &slice); at += slice.size) {
        const struct block *block = block_find(ranges, slice.offset);
        if (block != NULL)
            memcpy(at, block->bytes + slice.at, slice.size);
        else
            memset(at, 0, slice.size);
    }
    return true;
}

/* ---- Writing ---- */

void router_ranges_write(struct router_ranges *ranges, uint64_t offset, struct base_bytes bytes)
{
    struct value_range range = {offset, bytes.size};
    const uint8_t *from = bytes.data;
    ranges->is_written = true;
    for (struct slice slice; slice_take(&range, &slice); from += slice.size) {
        struct block *block = block_get(ranges, slice.offset);
        if ((slice.mask & ~block->held) == 0 &&
            memcmp(block->bytes + slice.at, from, slice.size) == 0)
            continue;
        if ((slice.mask & ~block->changed) != 0) /* The commit may have a further range. */
            size_add(ranges, WIRE_RANGE_HEAD_SIZE);
        memcpy(block->bytes + slice.at, from, slice.size);
        block->held |= slice.mask;
        block->changed |= slice.mask;
    }
}

/* ---- Lists of ranges ---- */

struct listing {
    struct base_builder *list;
    bool has_contents; /* It lists the changed bytes. If not, the positions of the needed ones. */
    size_t last_at;    /* The last range so far: its place in the list, and its bytes. */
    struct value_range last;
};

/* Lengthens the last range if the bytes follow it. */
static void bytes_list(struct listing *listing, uint64_t offset, struct base_bytes bytes)
{
    struct value_range *last = &listing->last;
    if (last->count == 0 || last->first + last->count != offset) {
        *last = (struct value_range){offset, 0};
        listing->last_at = listing->list->size;
        base_put_le32(base_builder_grow(listing->list, WIRE_RANGE_HEAD_SIZE), (uint32_t)offset);
    }
    last->count += bytes.size;
    base_put_le32(listing->list->data + listing->last_at + sizeof(uint32_t),
                  (uint32_t)(listing->has_contents ? last->count : last->first + last->count - 1));
    if (listing->has_contents)
        base_builder_append(listing->list, bytes);
}

static void block_list(struct listing *listing, const struct block *block)
{
    for (uint64_t mask = listing->has_contents ? block->changed : block->needed; mask != 0;) {
        size_t at = (size_t)__builtin_ctzll(mask);
        mask &= mask + (UINT64_C(1) << at); /* The carry clears the lowest run of ones. */
        uint64_t run = ((listing->has_contents ? block->changed : block->needed) & ~mask) >> at;
        bytes_list(listing, block->offset + at,
                   base_bytes_of(block->bytes + at, BLOCK_SIZE - (size_t)__builtin_clzll(run)));
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): the tree has seven levels. */
static void tree_list(struct listing *listing, const void *at, unsigned level)
{
    if (at != NULL && level == 0)
        block_list(listing, at);
    for (size_t i = 0; i < FANOUT && at != NULL && level > 0; i++)
        tree_list(listing, ((const struct node *)at)->children[i], level - 1);
}

void router_ranges_recall(const struct router_ranges *ranges, struct base_builder *positions)
{
    tree_list(&(struct listing){.list = positions}, ranges->root, LEVELS);
    if (ranges->stored_size == 0) /* Otherwise the blocks have all that was asked for. */
        base_builder_append(positions, base_builder_bytes(&ranges->asked));
}

void router_ranges_changes(const struct router_ranges *ranges, struct base_builder *contents)
{
    tree_list(&(struct listing){.list = contents, .has_contents = true}, ranges->root, LEVELS);
}
