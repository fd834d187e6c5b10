/*
 * admin/client/proxy_search -- finds out whether a silent node answers through another node
 * (docs/understand/messages.md#proxies).
 *
 * lib/wire/paths does that for processes that have a map and a connection to every node. A command may know only
 * addresses when its first question goes unanswered, and its key may lack the right to send a HELLO.
 */
#ifndef TORC_ADMIN_CLIENT_PROXY_SEARCH_H
#define TORC_ADMIN_CLIENT_PROXY_SEARCH_H

#include "lib/wire/body.h"
#include "ring/cluster/map.h"

struct admin_path { /* To a node. */
    uint32_t proxy; /* 0: the direct link. The other fields are unused then. */
    uint32_t node;
    struct wire_id cluster;
    char proxy_address[CLUSTER_ADDRESS_SIZE];
};

struct admin_probe {
    const char *address;
    struct admin_path path;
    enum wire_type type; /* MAP_REQUEST or STATUS_REQUEST. */
    unsigned timeout_ms;
};

struct admin_echo {
    const ProtobufCMessage *body; /* Valid until the next probe. NULL: no usable answer came. */
    /* Nothing came at all. False for a refused key or a name that does not resolve: the operator must hear of those. */
    bool is_silent;
    unsigned took_ms;
};

struct admin_proxy_search {
    const char *address;     /* The silent node. */
    const char *map_address; /* A node that has answered lately. */
    uint32_t present_proxy;  /* It is tried first. */
    uint64_t seed;           /* Orders the other nodes. */
    struct admin_echo (*probe)(void *context, const struct admin_probe *probe);
    bool (*is_silent)(const char *address); /* Such a node is not tried as a proxy. */
    void *context;
};

/* Returns whether the node answers on any path. If not, *ret_path is the direct link. */
bool admin_proxy_search(const struct admin_proxy_search *search, struct admin_path *ret_path);

#endif /* TORC_ADMIN_CLIENT_PROXY_SEARCH_H */
