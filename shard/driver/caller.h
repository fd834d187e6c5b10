/*
 * shard/driver/caller -- tells the node's core what net knows about the sender of a message.
 */
#ifndef TORC_SHARD_DRIVER_CALLER_H
#define TORC_SHARD_DRIVER_CALLER_H

#include <string.h>

#include "lib/access/roles.h"
#include "lib/net/net.h"
#include "lib/wire/bundle.h"

static_assert((int)ACCESS_KEY_SIZE == (int)NET_KEY_SIZE, "both are public halves of CURVE");

/* Only during on_request. Just the audit needs the address, and finding it takes time. So the frequent
 * messages of nodes and of plain callers go without. */
static inline struct access_caller shard_caller_of(const struct net *net,
                                                   const struct wire_envelope *envelope)
{
    const struct net_sender *sender = net_sender(net);
    struct access_caller caller = {.proof = ACCESS_PROOF_NONE};
    if (sender->kind == NET_SENDER_CLUSTER)
        caller.proof = ACCESS_PROOF_CLUSTER_KEY;
    if (sender->kind == NET_SENDER_ACCESS) {
        caller.proof = ACCESS_PROOF_KEY;
        memcpy(caller.key, sender->key.bytes, NET_KEY_SIZE);
    }
    if (sender->kind == NET_SENDER_ACCESS ||
        (envelope->node == 0 && !wire_type_has_requests(envelope->type)))
        caller.address = net_sender_address(net);
    return caller;
}

#endif /* TORC_SHARD_DRIVER_CALLER_H */
