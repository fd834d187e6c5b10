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

/* Lists about `count` keys of all databases, from a token on, as a SCAN does. `address` is NULL if the shard has no
 * leader. Returns as admin_read_ask does. */
const char *admin_read_keys(struct admin_caller *caller, const char *address, uint32_t shard,
                            uint64_t token, uint64_t count, struct wire_result *ret_page);

#endif /* TORC_ADMIN_CLIENT_READ_H */
