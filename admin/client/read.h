/*
 * admin/client/read -- sends reads to the leader of a group, such as for a key's size, or for the keys
 * from a token on.
 */
#ifndef TORC_ADMIN_CLIENT_READ_H
#define TORC_ADMIN_CLIENT_READ_H

#include "admin/client/call.h"
#include "admin/client/status.h"
#include "lib/wire/op.h"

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
