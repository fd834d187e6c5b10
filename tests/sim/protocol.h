/*
 * tests/sim/protocol -- what the checkers have to know of a consensus protocol.
 *
 * Most rules hold for every protocol, and their checkers look only at the traits of a message. The
 * rules of one protocol alone are in check_paxos.c and check_raft.c.
 */
#ifndef TORC_TESTS_SIM_PROTOCOL_H
#define TORC_TESTS_SIM_PROTOCOL_H

#include "tests/sim/ledger.h"

/* A trait is a claim that a type of message makes about its sender and its generation. */
enum sim_trait {
    SIM_STANDS = 1,   /* The generation is the sender's own, and it asks for votes. */
    SIM_LEADS = 2,    /* The generation is the sender's own, and a majority has voted for it. */
    SIM_VOUCHES = 4,  /* The sender's synced log binds it to the generation. */
    SIM_VOTES = 8,    /* The receiver counts the message towards a majority. */
    SIM_REPORTS = 16, /* The same, unless it has the flag REPLICA_AMNESIAC. */
};

struct sim_protocol {
    /* Bits of enum sim_trait, for the protocol's own types of message. */
    uint32_t (*traits)(uint8_t type);
    /* Compares generations as far as they bind a replica. */
    int (*compare)(struct base_generation a, struct base_generation b);
    /* A record is the first with its slot and generation. Checks it, and completes the proposal. */
    void (*proposed)(struct sim *sim, const struct sim_host *host,
                     const struct store_record *record, struct ledger_proposal *proposal);
    /* A node logs a record of this proposal. May be NULL. */
    void (*logged)(struct sim *sim, const struct sim_host *host, const struct store_record *record,
                   uint32_t proposal);
    void (*sent)(struct sim *sim, const struct sim_host *host, uint32_t group,
                 const struct consensus_message *message, const struct ledger_entry *entries);
    /* Returns the members among which the leader counts that sends this message: an index of
     * ledger_group.members. */
    uint32_t (*members)(struct ledger *ledger, uint32_t group,
                        const struct consensus_message *message);
    /* A replica has installed a snapshot. May be NULL. */
    void (*installed)(struct sim *sim, const struct sim_host *host, uint32_t group,
                      const struct consensus_info *info);
    /* A turn has ended, and its records are logged. May be NULL. */
    void (*turned)(struct sim *sim, const struct sim_host *host, uint32_t group,
                   const struct consensus_info *info);
};

extern const struct sim_protocol sim_paxos, sim_raft;

const struct sim_protocol *sim_protocol_of(const struct sim *sim, uint32_t group);
/* Returns the traits of any message of the group. */
uint32_t sim_protocol_traits(const struct sim *sim, uint32_t group, uint8_t type);
/* Returns the name of any message of the group. */
const char *sim_protocol_message_name(const struct sim *sim, uint32_t group, uint8_t type);

#endif /* TORC_TESTS_SIM_PROTOCOL_H */
