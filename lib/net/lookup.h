/*
 * lib/net/lookup -- looks up a host name in a separate thread, because getaddrinfo may block for many
 * seconds if the name server is slow.
 */
#ifndef TORC_LIB_NET_LOOKUP_H
#define TORC_LIB_NET_LOOKUP_H

#include <stddef.h>

struct net_lookup; /* Opaque. */

enum {
    NET_LOOKUP_IPS_MAX = 8,  /* Further addresses are ignored. */
    NET_LOOKUP_IP_SIZE = 64, /* "127.0.0.1", "fe80::1%eth0". */
};

struct net_lookup *net_lookup_new(const char *host);
/*
 * A lookup for a tool, which dials anew for each request, and so would lose all nodes together with the name server.
 * If this lookup finds nothing, or takes longer than 100 ms, its result is what the last successful shared lookup of the
 * name has found. A slow lookup continues, and later callers join it. So a name never has more than one thread.
 */
struct net_lookup *net_lookup_new_shared(const char *host);
/* Returns true when the lookup has finished. The result has IPv4 addresses first, since most nodes
 * listen on those. No addresses: the name does not exist, or no name server answered. */
bool net_lookup_is_done(struct net_lookup *lookup,
                        char ret_ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE], size_t *ret_count);
/* May be called at any time, and never waits: a running thread ends on its own later. NULL is a
 * no-op. */
void net_lookup_free(struct net_lookup *lookup);

#endif /* TORC_LIB_NET_LOOKUP_H */
