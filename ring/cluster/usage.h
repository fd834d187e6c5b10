/*
 * ring/cluster/usage -- reads the message in which the leader of a shard tells the usage of its vnodes (GroupUsage in
 * lib/wire/usage.proto).
 */
#ifndef TORC_RING_CLUSTER_USAGE_H
#define TORC_RING_CLUSTER_USAGE_H

#include <stddef.h>
#include <stdint.h>

#include "ring/usage.h"
#include "lib/wire/torc.pb-c.h"

struct cluster_vnode_usage { /* All zero: no leader has told anything. */
    struct ring_usage usage;
    uint32_t group;   /* The shard whose leader has told it. */
    bool knows_bytes; /* False: that leader still counts its data, and `bytes` is 0. */
    /* The traffic is the mean over about so long a time. It starts at 0 when the shard gets another leader or
     * the vnode another shard, and rises to half a minute. 0: the traffic is not known. */
    uint32_t load_span_ms;
};

/* Returns true if a message from outside has whole columns, ascending vnodes below `vnode_count`, and no number
 * above RING_USAGE_MAX. */
bool cluster_usage_is_valid(const Torc__Wire__GroupUsage *message, uint32_t vnode_count);

struct cluster_usage_cursor { /* Start with all zero. */
    size_t index;
    uint32_t vnode; /* The vnode that was returned last. */
};
/* Gets the next vnode of a valid message. Its number is then in cursor->vnode. False: the end. */
bool cluster_usage_next(const Torc__Wire__GroupUsage *message, struct cluster_usage_cursor *cursor,
                        struct cluster_vnode_usage *ret_vnode);

#endif /* TORC_RING_CLUSTER_USAGE_H */
