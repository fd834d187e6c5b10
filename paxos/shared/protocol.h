/*
 * paxos/shared/protocol -- everything in which Multi-Paxos and Raft differ, as the shared code sees
 * it. `member` and `from` are indexes of replica.peers. Functions that are marked optional may be
 * NULL.
 */
#ifndef TORC_PAXOS_SHARED_PROTOCOL_H
#define TORC_PAXOS_SHARED_PROTOCOL_H

#include "paxos/consensus.h"

struct replica;
struct replica_slot;

enum { REPLICA_MESSAGE_TYPES = 19 }; /* All message types are below this number. */

struct replica_message_kind {
    const char *name;
    enum torc_status (*handle)(struct replica *replica, uint32_t from,
                               const struct consensus_message *message);
    bool from_owner; /* Only the owner of the message's generation may send it. */
};

struct replica_protocol {
    const struct consensus_type *type;
    size_t size; /* Size of the protocol's struct, which begins with a struct replica. */
    struct replica_message_kind kinds[REPLICA_MESSAGE_TYPES]; /* Its own messages, by type. */

    /* ---- Life ---- */

    /* The window has all recovered entries, and the decided slot follows the mark. */
    void (*start)(struct replica *replica);
    void (*stop)(struct replica *replica); /* Optional. */
    /* A replica has got this index, which another one may have had before. */
    void (*peer_added)(struct replica *replica, uint32_t member);
    /* A message of any type has been handled, and was not malformed. */
    void (*received)(struct replica *replica, const struct consensus_message *message);
    void (*tick)(struct replica *replica);
    uint64_t (*wake_at)(const struct replica *replica); /* BASE_NEVER: no own timer runs. */
    /* Sends what the steps of this turn have made due, right before the ready. */
    void (*flush)(struct replica *replica);
    void (*check)(const struct replica *replica);

    /* ---- Electing ---- */

    /* Orders generations. A replica refuses those below its highest one. */
    int (*compare)(struct base_generation a, struct base_generation b);
    /* Adds to a canvass what is_behind needs. */
    void (*describe_log)(const struct replica *replica, struct consensus_message *canvass);
    /* True if the candidate's log rules out this replica's vote. */
    bool (*is_behind)(const struct replica *replica, const struct consensus_message *canvass);
    void (*election_begins)(struct replica *replica); /* Optional. The own vote is queued. */
    void (*request_vote)(struct replica *replica, uint32_t member);
    /* Optional. The entry that a candidate would keep in a slot, if that may not be its own. */
    const struct replica_slot *(*candidate_slot)(const struct replica *replica, uint64_t slot);
    bool (*has_won)(const struct replica *replica); /* Whether `yes_votes` end the stage. */
    void (*become_leader)(struct replica *replica);
    void (*stepped_down)(struct replica *replica); /* Optional. */

    /* ---- Leading ---- */

    /* More of the leader's own records are durable: counts them towards a majority. */
    void (*count_own)(struct replica *replica);
    /* Optional. A member has answered a heartbeat of this leadership. */
    void (*heartbeat_answered)(struct replica *replica, uint32_t from,
                               const struct consensus_message *reply);
    /* The result of replica_load, which asked for the slots from `first` on. */
    void (*loaded)(struct replica *replica, uint32_t member, uint64_t first,
                   const struct consensus_entry *entries, uint32_t count);

    /* ---- Following ---- */

    /* Optional. Adds to the answer to a heartbeat what heartbeat_answered needs. */
    void (*describe_match)(const struct replica *replica, struct consensus_message *reply);
    /* Raises the decided slot towards `leader_decided`. */
    void (*catch_up)(struct replica *replica);
    /* Optional. The leader changes or a snapshot begins: requests for entries are void. */
    void (*catch_up_cancel)(struct replica *replica);
    /* Optional. A snapshot is about to replace the entries up to `slot`. */
    void (*snapshot_arrives)(struct replica *replica, uint64_t slot,
                             struct base_generation barrier);
    /* The records for which a reply of replica_send_after has waited are durable. */
    void (*send_reply)(struct replica *replica, uint32_t member,
                       const struct consensus_message *reply);
    /* Extends a waiting reply so that it also says what `reply` says. False: it cannot. */
    bool (*merge_replies)(struct consensus_message *waiting, const struct consensus_message *reply);
};

#endif /* TORC_PAXOS_SHARED_PROTOCOL_H */
