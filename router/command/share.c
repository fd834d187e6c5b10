#include "router/command/share.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"

static bool has_block(const struct router_share *share, size_t block)
{
    return (share->blocks[block / 8] >> block % 8 & 1) != 0;
}

static void add_block(struct router_share *share, size_t block)
{
    share->block_count += !has_block(share, block);
    share->blocks[block / 8] |= (uint8_t)(1U << block % 8);
}

const struct router_layout *router_layout_of(struct router_layout *layout,
                                             const struct router_roster *roster)
{
    struct router_members members = router_roster_members(roster);
    if (layout->version == members.version)
        return layout;
    *layout = (struct router_layout){.version = members.version, .self = members.count};
    if (members.count == 0)
        return layout;
    for (size_t i = 0; i < members.count; i++) {
        if (strcmp(members.list[i].address, router_roster_self(roster)->address) == 0)
            layout->self = i;
        else if (members.list[i].listed_us > layout->joined_us)
            layout->joined_us = members.list[i].listed_us;
    }
    router_slots_share(members, &layout->slots);
    for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++) {
        size_t lister = layout->slots.owners[block];
        layout->blocks_before += lister < layout->self;
        if (lister == layout->self)
            add_block(&layout->share, block);
    }
    return layout;
}

struct router_share router_layout_share_at(const struct router_layout *layout,
                                           struct router_members members, uint64_t known_us)
{
    TORC_ASSERT(layout->version == members.version);
    struct router_share share = layout->share;
    if (layout->joined_us <= known_us || share.block_count == 0)
        return share;
    struct router_slots earlier;
    router_slots_share_at(members, known_us, &earlier);
    for (size_t block = 0; block < ROUTER_BLOCK_COUNT; block++) {
        if (earlier.owners[block] == layout->self)
            add_block(&share, block);
    }
    return share;
}

uint64_t router_layout_part(const struct router_layout *layout, uint64_t total)
{
    uint64_t first = layout->blocks_before, end = first + layout->share.block_count;
    return total * end / ROUTER_BLOCK_COUNT - total * first / ROUTER_BLOCK_COUNT;
}

bool router_share_has(const struct router_share *share, struct base_bytes key)
{
    return has_block(share, router_slot_of(key) / ROUTER_BLOCK_SLOTS);
}

uint64_t router_share_hash(const struct router_share *share)
{
    return base_hash(base_bytes_of(share->blocks, sizeof(share->blocks)));
}
