/*
 * lib/net/caller -- what a ROUTER with keys knows of each connection, so that a rotation of the cluster key can tell
 * whom it would lock out.
 *
 * The handshake shows a dialer's own key, but not the cluster keys that it trusts. So a dialer sends them in a *notice*,
 * from the time when its cluster file first lists several. Outside a rotation, no notice is sent. A notice has two
 * parts, an empty one and the public halves, so that it is no message for the owner. Earlier versions drop it.
 */
#ifndef TORC_LIB_NET_CALLER_H
#define TORC_LIB_NET_CALLER_H

#include "lib/net/cluster_file.h"

enum {
    NET_CALLER_ADDRESS_SIZE = 48,
    /* A process that runs sends something within this time, at least a probe. */
    NET_CALLER_RECENT_MS = 5000,
};

struct net_caller {
    struct net_key key;
    char address[NET_CALLER_ADDRESS_SIZE]; /* Its IP address. */
    uint64_t heard_ms;                     /* 0: nothing is known yet. */
    bool is_listed;                        /* It is known to be no node's. */
    /* From its last notice. None: it trusts only the key with which this process listens, or is of an earlier version. */
    struct net_key trusted[NET_CLUSTER_KEYS_MAX];
    size_t trusted_count;
};

/* Sends a notice on a DEALER if one is due. *tells belongs to the dialer, and begins as false. */
void net_caller_tell(void *dealer, const struct net_cluster_file *file, bool *tells);
/* Takes the second part of a notice. False: it is malformed. */
bool net_caller_take_notice(struct net_caller *caller, struct base_bytes keys);

#endif /* TORC_LIB_NET_CALLER_H */
