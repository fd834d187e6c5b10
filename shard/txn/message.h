/*
 * shard/txn/message -- messages about a transaction between the leaders of its groups.
 */
#ifndef TORC_SHARD_TXN_MESSAGE_H
#define TORC_SHARD_TXN_MESSAGE_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "shard/txn/attempt.h"
#include "shard/txn/coordinator.h"

/* The sender leads the group `from`, and the receiver leads `to`, which may be the same. Messages
 * may arrive late and in any order. */
enum txn_message_type {
    TXN_SAYS_PREPARE = 1, /* payload: the group's part of the request. */
    TXN_SAYS_COMMIT,      /* For a round, payload: its attempt, then the list up to its place. */
    TXN_SAYS_ABORT,
    TXN_SAYS_VOTE,        /* payload: the part's answer. Empty if the vote is AGAIN. */
    TXN_SAYS_ACKNOWLEDGE, /* The group has applied the commit. */
    TXN_SAYS_ASK,         /* Asks the coordinator how the attempt has ended. */
    /* Only with three-phase commit (shard/txn/three_phase.h): */
    TXN_SAYS_PRECOMMIT,    /* payload: the groups of the attempt, as in shard/txn/entry.h. */
    TXN_SAYS_PRECOMMITTED, /* The group has applied its PRECOMMIT entry. */
    TXN_SAYS_ABORTED,      /* The group cannot pre-commit, because it has applied an abort. */
};

/* The new owner of a vnode that has moved. */
struct txn_moved {
    uint32_t vnode, group; /* group 0: the owner is not known. */
    uint64_t epoch;        /* The report with the higher epoch is right. */
};

struct txn_message {
    enum txn_message_type type;
    uint32_t from, to; /* Groups. */
    struct txn_attempt attempt;
    struct txn_attempt mark; /* All attempts of that group before this one are over. */
    struct txn_age age;      /* For PREPARE, and for ASK about a round. */
    enum txn_vote vote;      /* For VOTE. */
    struct txn_moved moved;  /* For VOTE, if it is NO because a key has moved. */
    struct base_bytes payload;
    bool is_first_copy; /* As in struct txn_action. Only the sender's node sees it. */
};

/* True for the messages that two-phase commit never sends: those above, and COMMIT and ACKNOWLEDGE
 * if a participant has taken the coordinator's place. */
static inline bool txn_message_is_three_phase(const struct txn_message *message)
{
    return message->type >= TXN_SAYS_PRECOMMIT ||
           (message->type == TXN_SAYS_COMMIT && message->from != message->attempt.group) ||
           (message->type == TXN_SAYS_ACKNOWLEDGE && message->to != message->attempt.group);
}

#endif /* TORC_SHARD_TXN_MESSAGE_H */
