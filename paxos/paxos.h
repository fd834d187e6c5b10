/*
 * paxos/paxos -- Multi-Paxos behind consensus.h. README.md in this folder has the table of
 * messages.
 */
#ifndef TORC_PAXOS_PAXOS_H
#define TORC_PAXOS_PAXOS_H

#include "paxos/consensus.h"

extern const struct consensus_type paxos_type;

/* Values of consensus_message.type. They are sent between nodes of different versions: never reuse
 * a number. */
enum paxos_message_type {
    PAXOS_CANVASS = 1,   /* Candidate to voters: would you promise? (A pre-vote.) */
    PAXOS_CANVASS_REPLY, /* The answer; flag PAXOS_YES: yes. */
    /* Candidate to voters: promise this ballot and report entries from slot `first` on. */
    PAXOS_PREPARE,
    PAXOS_PROMISE, /* Promised durably. Carries a part of the accepted entries. */
    PAXOS_ACCEPT,  /* Leader to all members: accept these entries at this ballot. */
    /* The slots [first, last] are durably accepted at this ballot, or known to be chosen. */
    PAXOS_ACCEPTED,
    /* To a candidate or leader: the sender has promised the higher ballot `other`. */
    PAXOS_REFUSED,
    /* Leader to all members: I lead, and this much is chosen. Starts a round. */
    PAXOS_HEARTBEAT,
    PAXOS_HEARTBEAT_REPLY, /* The sender has promised no ballot above the leader's. */
    PAXOS_LEARN,           /* To the leader: send me the chosen entries in [first, last]. */
    PAXOS_LEARNED,         /* Entries that are chosen. */
    PAXOS_TRANSFER,        /* Leader to a voter: take over the leadership now. */
};

/* Bits of consensus_message.flags. */
enum {
    PAXOS_YES = 1, /* CANVASS_REPLY */
    /* CANVASS_REPLY, REFUSED: the candidate lacks slots that the sender no longer has in memory. */
    PAXOS_BEHIND = 2,
    PAXOS_END = 4, /* PROMISE: the sender accepted nothing above `last`. */
    /* PREPARE: the leader of ballot `other` gave up its lease for this candidate. */
    PAXOS_HANDOVER = 8,
    PAXOS_AMNESIAC = 16,   /* HEARTBEAT_REPLY: do not count the sender as a voter. */
    PAXOS_GONE = 32,       /* LEARNED: the leader's log no longer has slot `first`. */
    PAXOS_INSTALLING = 64, /* HEARTBEAT_REPLY: the sender has given up its state. */
    PAXOS_RESTS = 128,     /* HEARTBEAT: the next one may come only after rest_interval_ms. */
};

#endif /* TORC_PAXOS_PAXOS_H */
