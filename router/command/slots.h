/*
 * router/command/slots -- Redis Cluster's slots, and how the live routers share them.
 *
 * Slots only spread the clients' commands over the routers. They say nothing of where a key is stored.
 */
#ifndef TORC_ROUTER_COMMAND_SLOTS_H
#define TORC_ROUTER_COMMAND_SLOTS_H

#include "router/courier/roster.h"

enum {
    ROUTER_SLOT_COUNT = 16384,
    /* Routers get whole blocks of slots, which bounds the replies that list them. */
    ROUTER_BLOCK_COUNT = 1024,
    ROUTER_BLOCK_SLOTS = ROUTER_SLOT_COUNT / ROUTER_BLOCK_COUNT,
    ROUTER_MEMBER_ID_SIZE = 41,
};

struct router_slots {
    uint16_t owners[ROUTER_BLOCK_COUNT]; /* Indexes of members. */
};

struct router_slot_range {
    uint32_t first, last;
    size_t owner;
};

uint32_t router_slot_of(struct base_bytes key);
/* The id of a node or Sentinel: 40 hexadecimal digits, which follow from the address. Returns `id`. */
const char *router_member_id(const struct router_member *member, char id[ROUTER_MEMBER_ID_SIZE]);

/* There must be a member. Each gets some slots. */
void router_slots_share(struct router_members members, struct router_slots *ret_slots);
/* Shares the slots among the members that were listed by this time. There must be one. Among hundreds some get none. */
void router_slots_share_at(struct router_members members, uint64_t at_us,
                           struct router_slots *ret_slots);
/* Returns the longest range of one owner that begins at *slot, and moves *slot behind it. Begin with 0. False: there
 * is none left. */
bool router_slots_next(const struct router_slots *slots, uint32_t *slot,
                       struct router_slot_range *ret_range);

#endif /* TORC_ROUTER_COMMAND_SLOTS_H */
