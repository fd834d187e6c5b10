/*
 * tests/sim/bandwidth -- runs with --bandwidth: links have a rate and a queue (network.c), and a program writes and
 * reads values that need most of a second for one link.
 *
 * Runs with an odd seed have their usual faults. The others are calm: either vnodes move, or one node is away for a
 * while and then catches up. In these the checker `bandwidth` bounds the bytes that arrive, and allows no failed
 * write and no needless election.
 */
#ifndef TORC_TESTS_SIM_BANDWIDTH_H
#define TORC_TESTS_SIM_BANDWIDTH_H

#include "router/courier/courier.h"
#include "tests/sim/network.h"

enum {
    SIM_BANDWIDTH_ROUTER = 1, /* The program. It uses its courier directly. */
    SIM_BANDWIDTH_VALUE_SIZE_MAX = 300 << 10,
    SIM_BANDWIDTH_CALLS = 2, /* Requests that it has under way. */
};

struct sim_bandwidth {
    struct sim_bandwidth_call {
        uint32_t life;  /* The router's, while the request is under way. Else 0. */
        uint64_t at_us; /* The next request follows then. */
    } calls[SIM_BANDWIDTH_CALLS];
    uint64_t value_number, answered;
    struct sim_host *absent; /* The node that is away. NULL: none is. */
    uint64_t leaves_us, returns_us;
    uint64_t switch_until_us; /* When the last large message has passed the switch. */

    /* For the checker. */
    uint64_t elections[SIM_NODES_MAX][SIM_GROUPS_MAX]; /* As last seen. */
    uint64_t elections_until_us;                       /* They have a reason until then. */
    uint64_t entries_size;                             /* Bytes of entries that have arrived. */
    uint64_t
        repeated_size[WIRE_TYPE_BEACON]; /* Bytes of large payloads that came again, by type. */
    uint64_t *payloads;                  /* A hash of each large payload with its link. */
    size_t payload_count, payloads_capacity;
};

bool bandwidth_is_calm(const struct sim_options *options);
/* Call it when the cluster is born, and then for each event SIM_BANDWIDTH. */
void bandwidth_step(struct sim *sim);
/* The sink of the program's courier. Passes the outcomes of other clients on to client_done. */
void bandwidth_done(void *context, void *call, uint32_t part, const struct router_outcome *outcome);

/* check_bandwidth.c */
void check_bandwidth_arrived(struct sim *sim, const struct sim_head *head,
                             const struct wire_envelope *envelope);
void check_bandwidth_elections(struct sim *sim);
void check_bandwidth(struct sim *sim);

#endif /* TORC_TESTS_SIM_BANDWIDTH_H */
