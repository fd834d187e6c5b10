/*
 * paxos/shared/messages -- the messages that Multi-Paxos and Raft both send. paxos/README.md has
 * their fields.
 */
#ifndef TORC_PAXOS_SHARED_MESSAGES_H
#define TORC_PAXOS_SHARED_MESSAGES_H

/* Values of consensus_message.type. The protocols' own types have the other numbers. Nodes of
 * different versions send them to each other: never reuse a number. */
enum replica_message_type {
    REPLICA_CANVASS = 1,       /* Candidate to voters: would you vote for me? (A pre-vote.) */
    REPLICA_CANVASS_REPLY = 2, /* The answer; flag REPLICA_YES: yes. */
    /* To a candidate or leader: the sender refuses. `other` is its highest generation. */
    REPLICA_REFUSED = 7,
    /* Leader to all members: I lead, and this much is decided. Starts a round. */
    REPLICA_HEARTBEAT = 8,
    REPLICA_HEARTBEAT_REPLY = 9, /* The sender follows this leader. */
    REPLICA_TRANSFER = 12,       /* Leader to a voter: take over now. (Raft's TimeoutNow.) */
};

/* Bits of consensus_message.flags. The protocols' own flags have the other bits. */
enum {
    REPLICA_YES = 1, /* CANVASS_REPLY */
    /* CANVASS_REPLY, REFUSED: the candidate's log is too far behind the sender's. */
    REPLICA_BEHIND = 2,
    /* A request for votes: the last leader gave up its lease for this candidate. */
    REPLICA_HANDOVER = 8,
    REPLICA_AMNESIAC = 16,      /* An answer to a leader: do not count the sender as a voter. */
    REPLICA_INSTALLING = 64,    /* HEARTBEAT_REPLY: the sender has given up its state. */
    REPLICA_RESTS = 128,        /* HEARTBEAT: the next one may come only after rest_interval_ms. */
    REPLICA_CONTRADICTED = 512, /* REFUSED: sender and receiver have decided different entries. */
    REPLICA_LATE = 1024,        /* REFUSED: not yet, since the sender is still storing its vote. */
};

#endif /* TORC_PAXOS_SHARED_MESSAGES_H */
