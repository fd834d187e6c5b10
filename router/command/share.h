/*
 * router/command/share -- the slots whose keys this router lists, counts and notifies of on its cluster port
 * (docs/understand/clients.md). Cluster clients ask all masters and add up the replies, so the shares of all routers have each key once.
 */
#ifndef TORC_ROUTER_COMMAND_SHARE_H
#define TORC_ROUTER_COMMAND_SHARE_H

#include "router/command/slots.h"

struct router_share {
    uint32_t block_count;
    uint8_t blocks[ROUTER_BLOCK_COUNT / 8]; /* A bit for each. */
};

/* All that follows from one version of the roster. All zero for a roster that was never filled. */
struct router_layout {
    uint64_t version;
    struct router_slots slots; /* Only valid if there is a member. */
    struct router_share share;
    uint32_t blocks_before; /* The shares of all older members together. */
    size_t self;            /* This router's index. The number of members if it is not listed. */
    uint64_t joined_us;     /* The latest listed_us of another member. */
};

/* Brings the layout up to date, and returns it. O(1) unless the roster has changed. */
const struct router_layout *router_layout_of(struct router_layout *layout,
                                             const struct router_roster *roster);
/* The share for a client that may not know the routers which were listed after `known_us`. It also has the slots that
 * those have taken from this router. */
struct router_share router_layout_share_at(const struct router_layout *layout,
                                           struct router_members members, uint64_t known_us);
/* This router's part of a total, by the size of its share. The parts of all routers add up to the total. */
uint64_t router_layout_part(const struct router_layout *layout, uint64_t total);

bool router_share_has(const struct router_share *share, struct base_bytes key);
uint64_t router_share_hash(const struct router_share *share);

#endif /* TORC_ROUTER_COMMAND_SHARE_H */
