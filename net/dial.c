#include "net/dial.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <zmq.h>

#include "base/alloc.h"
#include "base/assert.h"
#include "net/address.h"
#include "net/lookup.h"
#include "net/socket.h"

enum {
    DIAL_CHECK_MS = 1000, /* Time between two checks of a connection. */
    DIAL_NEXT_MS = 1000,  /* Without a connection, the next IP address is tried after this time. */
    /* After the last address, it takes this long until the first one is tried again. */
    DIAL_AGAIN_MS = 5000,
    /* Time between two checks of a lookup. Starts at 1 ms and doubles up to this. */
    DIAL_LOOKUP_MAX_MS = 50,
};

struct net_dial {
    void *socket;
    char name[NET_ADDRESS_HOST_SIZE]; /* Host name. Empty: the address is numeric. */
    char port[NET_ADDRESS_PORT_SIZE];
    char endpoints[NET_LOOKUP_IPS_MAX][NET_DIAL_ADDRESS_SIZE]; /* Numeric addresses. */
    size_t count, current;                 /* Index of the address that is being tried. */
    char connected[NET_DIAL_ADDRESS_SIZE]; /* The address that the socket has. Empty: none yet. */
    /* When the current address was first tried, or last seen connected. */
    uint64_t current_since_ms;
    struct net_lookup *lookup; /* The running lookup. NULL: none. */
    uint32_t lookup_wait_ms;
    bool leaves;     /* After the lookup, the socket gives up its connection for another address. */
    bool unresolved; /* The last lookup found no address. */
};

bool net_dial_is_connected(struct net_dial *dial)
{
    int events = 0;
    size_t size = sizeof(events);
    return zmq_getsockopt(dial->socket, ZMQ_EVENTS, &events, &size) == 0 &&
           (events & ZMQ_POLLOUT) != 0;
}

/* Gives the socket another address. Even the same one again helps: libzmq gives up an address after
 * a protocol error. */
static void try_address(struct net_dial *dial, size_t index, uint64_t now_ms)
{
    if (dial->connected[0] != '\0')
        zmq_disconnect(dial->socket, dial->connected);
    dial->current = index;
    dial->current_since_ms = now_ms;
    memcpy(dial->connected, dial->endpoints[index], sizeof(dial->connected));
    if (net_socket_connect(dial->socket, dial->connected) != 0)
        dial->connected[0] = '\0';
}

static void begin_lookup(struct net_dial *dial)
{
    dial->lookup = net_lookup_new(dial->name);
    dial->lookup_wait_ms = 1;
}

static void end_lookup(struct net_dial *dial, uint64_t now_ms)
{
    char ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
    size_t count = 0;
    if (!net_lookup_is_done(dial->lookup, ips, &count)) {
        dial->lookup_wait_ms = 2 * dial->lookup_wait_ms < DIAL_LOOKUP_MAX_MS
                                   ? 2 * dial->lookup_wait_ms
                                   : DIAL_LOOKUP_MAX_MS;
        return;
    }
    net_lookup_free(dial->lookup);
    dial->lookup = NULL;
    dial->current_since_ms = now_ms;
    bool leaves = dial->leaves, connected = net_dial_is_connected(dial);
    dial->leaves = false;
    dial->unresolved = count == 0;
    if (count == 0 || (connected && !leaves))
        return; /* If the name was not found, the known addresses may still be right. */
    size_t next = 0;
    for (size_t i = 0; i < count; i++) {
        snprintf(dial->endpoints[i], NET_DIAL_ADDRESS_SIZE,
                 strchr(ips[i], ':') != NULL ? "tcp://[%s]:%s" : "tcp://%s:%s", ips[i], dial->port);
        if (connected && strcmp(dial->endpoints[i], dial->connected) == 0)
            next = (i + 1) % count;
    }
    dial->count = count;
    dial->current = next;
    /* A node that is only paused keeps its connection, and the messages that wait in it. */
    if (!connected || strcmp(dial->endpoints[next], dial->connected) != 0)
        try_address(dial, next, now_ms);
}

struct net_dial *net_dial_new(void *socket, const char *address, uint64_t now_ms)
{
    struct net_dial *dial = base_alloc_zero(base_allocator_system(), sizeof(*dial));
    dial->socket = socket;
    dial->current_since_ms = now_ms;
    if (net_address_name(address, dial->name, dial->port)) {
        begin_lookup(dial);
    } else {
        snprintf(dial->endpoints[0], NET_DIAL_ADDRESS_SIZE, "%s", address);
        dial->count = 1;
        try_address(dial, 0, now_ms);
    }
    return dial;
}

uint64_t net_dial_step(struct net_dial *dial, uint64_t now_ms)
{
    if (dial->lookup != NULL)
        end_lookup(dial, now_ms);
    if (net_dial_is_connected(dial)) {
        dial->current_since_ms = now_ms;
        return now_ms + (dial->lookup != NULL ? dial->lookup_wait_ms : DIAL_CHECK_MS);
    }
    bool last = dial->current + 1 >= dial->count;
    uint64_t patience_ms = last && dial->count > 0 ? DIAL_AGAIN_MS : DIAL_NEXT_MS;
    if (now_ms >= dial->current_since_ms + patience_ms && dial->lookup == NULL) {
        if (!last || dial->name[0] == '\0')
            try_address(dial, last ? 0 : dial->current + 1, now_ms);
        else
            begin_lookup(dial);
    }
    return now_ms + (dial->lookup != NULL ? dial->lookup_wait_ms : DIAL_NEXT_MS);
}

void net_dial_move_on(struct net_dial *dial)
{
    if (dial->name[0] == '\0')
        return;
    dial->leaves = true;
    if (dial->lookup == NULL)
        begin_lookup(dial);
}

size_t net_dial_address_count(const struct net_dial *dial)
{
    return dial->count;
}

bool net_dial_is_unresolved(const struct net_dial *dial)
{
    return dial->unresolved;
}

void net_dial_free(struct net_dial *dial)
{
    if (dial == NULL)
        return;
    net_lookup_free(dial->lookup);
    base_free(base_allocator_system(), dial, sizeof(*dial));
}
