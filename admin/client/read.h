/*
 * admin/client/read -- sends reads to the leader of a group, such as for a key's size, or for the keys
 * from a token on.
 */
#ifndef TORC_ADMIN_CLIENT_READ_H
#define TORC_ADMIN_CLIENT_READ_H

#include "admin/client/call.h"
#include "admin/client/status.h"
#include "lib/wire/op.h"

/*
 * Returns the address of the node that leads the group, according to the statuses and the map.
 * *ret_node is the node's id. Returns NULL if no node leads the group (*ret_node is 0), or if the
 * map does not have the node.
 */
const char *admin_read_leader(const struct admin_status *status, const Torc__Wire__Map *map,
                              uint32_t group, uint32_t *ret_node);

struct admin_reading {
    const char *address; /* Address of the leader's node. */
    uint32_t group;
    const struct wire_op *ops;
    uint16_t op_count;
};

/* Returns NULL if the leader has answered. *ret_answer then borrows from `caller` until the next
 * question. Otherwise returns the reason (static memory). */
const char *admin_read_ask(struct admin_caller *caller, const struct admin_reading *reading,
                           struct wire_answer *ret_answer);

#endif /* TORC_ADMIN_CLIENT_READ_H */
