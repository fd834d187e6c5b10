/*
 * tests/sim/partial/fault -- the one lasting fault of a run with --partial.
 *
 * Lost packets act on messages as they do with TCP. The connection stalls until a retransmission passes, and later
 * messages wait behind it. If none passes for 5 s, the connection ends with all its messages, and a new one begins.
 */
#ifndef TORC_TESTS_SIM_PARTIAL_FAULT_H
#define TORC_TESTS_SIM_PARTIAL_FAULT_H

#include "tests/sim/network.h"
#include "tests/sim/partial/repair.h"

struct sim_host;

enum partial_channel { PARTIAL_MESSAGES, PARTIAL_ANSWERS, PARTIAL_BEACONS, PARTIAL_CHANNEL_COUNT };

struct partial_stall {
    uint64_t until_us;
    bool ends_connection;
};

struct partial_fault { /* All zero: none. */
    uint64_t from_us, until_us;
    uint32_t victim, other;                             /* Indexes of nodes. */
    bool loses_packets[SIM_PLACES_MAX][SIM_PLACES_MAX]; /* [from][to] */
    struct partial_stall stalls[SIM_PLACES_MAX][SIM_PLACES_MAX][PARTIAL_CHANNEL_COUNT];
    struct partial_repair repair;
};

void partial_fault_begin(struct sim *sim);
/* Call it at until_us. */
void partial_fault_end(struct sim *sim);
/* Whether the cluster can still serve the group to the router's clients. */
bool partial_fault_spares(const struct sim *sim, uint32_t router, uint32_t group);

/* The next three change nothing and draw nothing while there is no such fault. */
/* May postpone the packet's left_us. Returns false if the message is lost. */
bool partial_fault_carries(struct sim *sim, struct sim_packet *packet, uint8_t type);
/* How much longer a job of the log, or a read of the state's files, takes if it begins now. */
uint64_t partial_fault_sync_us(const struct sim *sim, const struct sim_host *host);
uint64_t partial_fault_read_us(const struct sim *sim, const struct sim_host *host);

#endif /* TORC_TESTS_SIM_PARTIAL_FAULT_H */
