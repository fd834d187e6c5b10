/*
 * paxos/multipaxos/paxos -- Multi-Paxos behind consensus.h. paxos/README.md has the table of
 * messages.
 */
#ifndef TORC_PAXOS_MULTIPAXOS_PAXOS_H
#define TORC_PAXOS_MULTIPAXOS_PAXOS_H

#include "paxos/consensus.h"
#include "paxos/shared/messages.h"

extern const struct consensus_type paxos_type;

/* Values of consensus_message.type, beside those of enum replica_message_type. */
enum paxos_message_type {
    /* Candidate to voters: promise this ballot and report entries from slot `first` on. With flag
     * REPLICA_HANDOVER, `other` is the ballot of the leader that gave up its lease. */
    PAXOS_PREPARE = 3,
    PAXOS_PROMISE = 4, /* Promised durably. Carries a part of the accepted entries. */
    PAXOS_ACCEPT = 5,  /* Leader to all members: accept these entries at this ballot. */
    /* The slots [first, last] are durably accepted at this ballot, or known to be chosen. */
    PAXOS_ACCEPTED = 6,
    PAXOS_LEARN = 10,   /* To the leader: send me the chosen entries in [first, last]. */
    PAXOS_LEARNED = 11, /* Entries that are chosen. */
};

/* Bits of consensus_message.flags. */
enum {
    PAXOS_END = 4,   /* PROMISE: the sender accepted nothing above `last`. */
    PAXOS_GONE = 32, /* LEARNED: the leader's log no longer has slot `first`. */
};

#endif /* TORC_PAXOS_MULTIPAXOS_PAXOS_H */
