#include "lib/net/dial.h"

#include <stdio.h>
#include <string.h>

#include <zmq.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/net/address.h"
#include "lib/net/handshakes.h"
#include "lib/net/lookup.h"
#include "lib/net/socket.h"

enum {
    DIAL_CHECK_MS = 1000, /* Time between two checks of a connection. */
    DIAL_NEXT_MS = 1000,  /* Without a connection, the next IP address is tried after this time. */
    /* After the last address, it takes this long until the first one is tried again. */
    DIAL_AGAIN_MS = 5000,
    /* Time between two checks of a lookup. Starts at 1 ms and doubles up to this. */
    DIAL_LOOKUP_MAX_MS = 50,
    /* After all ways have failed, the dialer pauses for this long, times the number of such rounds. */
    DIAL_PAUSE_MS = 20,
    DIAL_PAUSE_MAX_MS = 500,
    /* A handshake that fails later than this has met a node that stands still, not one that refuses. */
    DIAL_REFUSAL_MS = 2500,
    DIAL_STALL_MS = 900,
};

struct net_dial {
    void *socket, *events;
    const struct net_keys *keys;
    uint32_t message_size_max;
    char name[NET_ADDRESS_HOST_SIZE]; /* Host name. Empty: the address is numeric. */
    uint16_t port;
    char endpoints[NET_LOOKUP_IPS_MAX][NET_DIAL_ADDRESS_SIZE]; /* Numeric addresses. */
    size_t count, current;                 /* Index of the address that is being tried. */
    char connected[NET_DIAL_ADDRESS_SIZE]; /* The address that the socket has. Empty: none yet. */
    /* When the current address was first tried, or last seen connected. */
    uint64_t current_since_ms;
    /* After a lookup, so many addresses are left as soon as TCP fails there. A name may have an address of a family
     * that this machine or the node lacks, and a tool has no second to lose on it. If all fail, the node is down, and
     * the dialer is back at the address where it began. */
    size_t quick_tries;
    bool is_unreached;         /* TCP has failed at the current address. */
    struct net_lookup *lookup; /* The running lookup. NULL: none. */
    uint32_t lookup_wait_ms;
    bool shares_lookups;
    bool leaves;     /* After the lookup, the socket gives up its connection for another address. */
    bool unresolved; /* The last lookup found no address. */
    size_t way;      /* The index of a key in the cluster file, or behind the last one: plain. */
    struct net_key listener; /* The key that the socket expects, unless it is plain. */
    bool is_plain;
    bool shakes_hands; /* TCP has connected in this way, at the time below. */
    uint64_t shakes_since_ms;
    bool has_failed;       /* The last handshake has. */
    size_t failures;       /* Since the last connection. */
    enum net_refusal hint; /* The most that these failures have shown. */
    uint64_t resume_at_ms; /* The end of a pause. 0: there is none. */
};

static size_t way_count(const struct net_dial *dial)
{
    const struct net_keys *keys = dial->keys;
    return keys == NULL ? 1 : keys->file.key_count + (keys->rollout != NET_ROLLOUT_NONE);
}

static void take_way(struct net_dial *dial)
{
    const struct net_keys *keys = dial->keys;
    dial->way %= way_count(dial);
    dial->is_plain = keys == NULL || dial->way == keys->file.key_count;
    if (!dial->is_plain)
        dial->listener = keys->file.keys[dial->way];
    if (keys != NULL)
        net_socket_dial_with(dial->socket, &keys->own, dial->is_plain ? NULL : &dial->listener,
                             dial->message_size_max);
}

bool net_dial_is_connected(struct net_dial *dial)
{
    int events = 0;
    size_t size = sizeof(events);
    return zmq_getsockopt(dial->socket, ZMQ_EVENTS, &events, &size) == 0 &&
           (events & ZMQ_POLLOUT) != 0;
}

static void hang_up(struct net_dial *dial)
{
    if (dial->connected[0] != '\0')
        zmq_disconnect(dial->socket, dial->connected);
    dial->connected[0] = '\0';
    dial->shakes_hands = dial->has_failed = dial->is_unreached = false;
    dial->resume_at_ms = 0;
}

static void dial_current(struct net_dial *dial)
{
    hang_up(dial);
    take_way(dial);
    memcpy(dial->connected, dial->endpoints[dial->current], sizeof(dial->connected));
    if (net_socket_connect(dial->socket, dial->connected) != 0)
        dial->connected[0] = '\0';
}

/* Gives the socket another address. Even the same one again helps: libzmq gives up an address after
 * a protocol error. */
static void try_address(struct net_dial *dial, size_t index, uint64_t now_ms)
{
    dial->current = index;
    dial->current_since_ms = now_ms;
    dial_current(dial);
}

/* ---- Ways ---- */

static enum net_refusal refusal_of(const struct net_dial *dial, enum net_handshake event)
{
    if (event == NET_HANDSHAKE_DENIED)
        return NET_REFUSAL_STRANGER;
    /* Where both kinds are tried, one of them always meets a mismatch. */
    if (event == NET_HANDSHAKE_MISMATCH && dial->keys == NULL)
        return NET_REFUSAL_KEYED_NODE;
    if (event == NET_HANDSHAKE_MISMATCH && dial->keys->rollout == NET_ROLLOUT_NONE)
        return NET_REFUSAL_PLAIN_NODE;
    return dial->keys == NULL ? NET_REFUSAL_HANGS_UP : NET_REFUSAL_CLOSED;
}

/* Returns true if a connection has ended. One failure may cause several events, and those of the way before
 * may come late. So a failure counts only once after TCP has connected. */
static bool read_events(struct net_dial *dial, uint64_t now_ms)
{
    bool ended = false;
    for (enum net_handshake event; net_handshakes_next(dial->events, &event);) {
        if (event == NET_HANDSHAKE_UNREACHED) {
            dial->is_unreached = true;
        } else if (event == NET_HANDSHAKE_BEGUN) {
            dial->quick_tries = 0;
            dial->shakes_hands = true;
            dial->shakes_since_ms = now_ms;
        } else if (event == NET_HANDSHAKE_DONE) {
            ended = dial->shakes_hands = dial->has_failed = false;
            dial->failures = 0;
            dial->hint = NET_REFUSAL_NONE;
        } else if (event == NET_HANDSHAKE_DISCONNECTED) {
            ended = dial->failures == 0;
        } else if (dial->shakes_hands) {
            enum net_refusal refusal = refusal_of(dial, event);
            if (now_ms - dial->shakes_since_ms >= DIAL_REFUSAL_MS)
                dial->hint = NET_REFUSAL_NONE;
            else if (refusal > dial->hint)
                dial->hint = refusal;
            dial->shakes_hands = false;
            dial->has_failed = true;
        }
    }
    return ended;
}

static void try_next_way(struct net_dial *dial, uint64_t now_ms)
{
    dial->way++;
    if (++dial->failures % way_count(dial) != 0) {
        dial_current(dial);
        return;
    }
    uint64_t pause_ms = DIAL_PAUSE_MS * (dial->failures / way_count(dial));
    hang_up(dial);
    dial->resume_at_ms = now_ms + (pause_ms < DIAL_PAUSE_MAX_MS ? pause_ms : DIAL_PAUSE_MAX_MS);
}

static void step_ways(struct net_dial *dial, uint64_t now_ms)
{
    bool ended = read_events(dial, now_ms);
    if (dial->count == 0)
        return;
    if (dial->resume_at_ms != 0) {
        if (now_ms >= dial->resume_at_ms)
            dial_current(dial);
    } else if (dial->has_failed) {
        try_next_way(dial, now_ms);
    } else if (dial->keys != NULL &&
               (dial->is_plain ? ended
                               : !net_cluster_file_lists(&dial->keys->file, &dial->listener))) {
        /* A plain node may come back with keys. A key that is no longer listed may be a thief's. */
        dial->way = 0;
        dial_current(dial);
    }
}

enum net_refusal net_dial_refusal(const struct net_dial *dial, uint64_t now_ms)
{
    if (dial->keys != NULL && dial->shakes_hands && now_ms - dial->shakes_since_ms >= DIAL_STALL_MS)
        return NET_REFUSAL_STALLED;
    /* A node that ends in the middle of a handshake causes one failure too. */
    return dial->failures >= 2 * way_count(dial) ? dial->hint : NET_REFUSAL_NONE;
}

/* ---- Addresses ---- */

static void set_endpoint(struct net_dial *dial, size_t index, const char *ip)
{
    char text[NET_ADDRESS_TEXT_SIZE];
    snprintf(dial->endpoints[index], NET_DIAL_ADDRESS_SIZE, "tcp://%.*s", NET_LOOKUP_IP_SIZE + 8,
             net_address_join(ip, dial->port, text));
}

static void begin_lookup(struct net_dial *dial)
{
    dial->lookup =
        dial->shares_lookups ? net_lookup_new_shared(dial->name) : net_lookup_new(dial->name);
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
        set_endpoint(dial, i, ips[i]);
        if (connected && strcmp(dial->endpoints[i], dial->connected) == 0)
            next = (i + 1) % count;
    }
    dial->count = count;
    dial->quick_tries = count > 1 ? count : 0;
    dial->current = next;
    /* A node that is only paused keeps its connection, and the messages that wait in it. */
    if (!connected || strcmp(dial->endpoints[next], dial->connected) != 0)
        try_address(dial, next, now_ms);
}

struct net_dial *net_dial_new(const struct net_dial_config *config, const char *address,
                              uint64_t now_ms)
{
    TORC_ASSERT(config->keys == NULL || config->events != NULL);
    struct net_dial *dial = base_alloc_zero(base_allocator_system(), sizeof(*dial));
    dial->socket = config->socket;
    dial->events = config->events;
    dial->keys = config->keys;
    dial->message_size_max = config->message_size_max;
    dial->shares_lookups = config->shares_lookups;
    dial->current_since_ms = now_ms;
    struct net_address peer;
    bool is_address = net_address_read(address, &peer);
    TORC_ASSERT(is_address);
    dial->port = peer.port;
    if (peer.kind == NET_HOST_NAME) {
        memcpy(dial->name, peer.host, sizeof(dial->name));
        begin_lookup(dial);
    } else {
        set_endpoint(dial, 0, peer.host);
        dial->count = 1;
        try_address(dial, 0, now_ms);
    }
    return dial;
}

static uint64_t step_addresses(struct net_dial *dial, uint64_t now_ms)
{
    if (dial->lookup != NULL)
        end_lookup(dial, now_ms);
    if (net_dial_is_connected(dial)) {
        dial->current_since_ms = now_ms;
        return now_ms + (dial->lookup != NULL ? dial->lookup_wait_ms : DIAL_CHECK_MS);
    }
    if (dial->is_unreached && dial->quick_tries > 0) {
        dial->quick_tries--;
        try_address(dial, (dial->current + 1) % dial->count, now_ms);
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

uint64_t net_dial_step(struct net_dial *dial, uint64_t now_ms)
{
    if (dial->events != NULL)
        step_ways(dial, now_ms);
    uint64_t next_ms = step_addresses(dial, now_ms);
    return dial->resume_at_ms != 0 && dial->resume_at_ms < next_ms ? dial->resume_at_ms : next_ms;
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
