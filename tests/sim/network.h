/*
 * tests/sim/network -- messages between places, and the links that they take. A place is a node, a
 * router, or the operator's tool.
 *
 * A link keeps the order of its messages, except where a fault reorders them. Beacons have a
 * connection of their own. With --bandwidth, a message leaves only when those before it have. In some such
 * runs, large messages also fill a switch whose queue delays all links and the beacons. Messages are the
 * bytes that the product would send over ZeroMQ. (Connections of Redis clients are in stream.h;
 * link faults do not affect them.)
 */
#ifndef TORC_TESTS_SIM_NETWORK_H
#define TORC_TESTS_SIM_NETWORK_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "tests/sim/options.h"

struct sim;

/* Places: nodes from 0 on, then routers, then the tool. */
enum {
    SIM_TOOL = SIM_NODES_MAX + SIM_ROUTERS_MAX,
    SIM_PLACES_MAX = SIM_TOOL + 1,
};

enum { NETWORK_QUEUE_US_MAX = 8000000 }; /* A link with a longer queue drops messages. */

struct sim_head {
    uint32_t from, to; /* Places. */
    uint64_t route;    /* The sender in its present life (sim_route): where an answer goes. */
    uint64_t to_route; /* Only this life of the receiver gets the message. 0: any. */
    bool on_dealer;    /* An answer: it arrives at the socket from which the receiver asked. */
    bool damaged;
};

struct sim_packet {
    struct sim_head head;
    uint32_t copies;  /* Events that still refer to the packet; the last one frees it. */
    uint64_t taken;   /* The route of the receiver that accepted it. 0: none has. */
    uint64_t left_us; /* When its last byte leaves the sender. */
    bool is_dropped;  /* Its connection ended before that. */
    size_t size;
    uint8_t bytes[];
};

struct sim_link {     /* One direction. */
    uint32_t loss;    /* Per mille. */
    uint64_t slow_us; /* Added to every delay. */
    uint64_t last_us; /* When the latest message so far arrives. */
};

/* Identifies one life of a place. An answer to a life that has ended is dropped. */
uint64_t sim_route(uint32_t place, uint32_t life);
/* Copies the bytes, and schedules their arrival unless the network loses them. */
void network_send(struct sim *sim, struct sim_head head, struct base_bytes bytes);
void network_deliver(struct sim *sim, struct sim_packet *packet);
void network_unref(struct sim *sim, struct sim_packet *packet);
/* Returns true if a node's answer finds its connection closed, as net_answer does. */
bool network_route_has_ended(struct sim *sim, const struct sim_head *answer);
/* A process has died: messages from it and to it that are still queued are lost. */
void network_drop_queues(struct sim *sim, uint32_t place);
/* Restores all links. */
void network_heal(struct sim *sim);

#endif /* TORC_TESTS_SIM_NETWORK_H */
