/*
 * tests/unit/paxos/rig -- runs one replica; the test plays the other members.
 *
 * There are three voters: replicas 1, 2 and 3 on nodes 11, 12 and 13. The replica under test is
 * replica 1, in incarnation 1. rig_turn() takes the ready, copies its contents, and applies the
 * entries.
 */
#ifndef TORC_TESTS_UNIT_PAXOS_RIG_H
#define TORC_TESTS_UNIT_PAXOS_RIG_H

#include "paxos/multipaxos/paxos.h"
#include "paxos/protocols.h"
#include "paxos/raft/raft.h"
#include "tests/lib/counting.h"

enum {
    RIG_ITEMS_MAX = 256,
    RIG_HEARTBEAT_MS = 20,
    RIG_ELECTION_MS = 100,
    RIG_GRACE_MS = 3 * RIG_ELECTION_MS, /* For so long a leader without a majority is only muted. */
    RIG_GRACE_MS_MAX = 1000,            /* The same with longer timeouts. */
};

struct rig {
    enum consensus_protocol protocol;
    struct counting counting;
    struct base_pool pool;
    struct consensus_config config;
    struct consensus_member members[CONSENSUS_MEMBERS_MAX];
    struct consensus *machine;
    uint64_t now_ms;
    uint64_t seq; /* The newest batch that the replica asked to persist. */
    uint64_t mark;
    /* All outputs so far. Only the entries of messages hold references to their values: tests just
     * compare the others. */
    struct consensus_message messages[RIG_ITEMS_MAX];
    struct consensus_entry sent_entries[4 * RIG_ITEMS_MAX];
    uint32_t sent_entry_count;
    uint32_t message_count;
    struct consensus_record records[RIG_ITEMS_MAX];
    uint32_t record_count;
    struct consensus_apply applies[RIG_ITEMS_MAX];
    uint32_t apply_count;
    struct consensus_read reads[RIG_ITEMS_MAX];
    uint32_t read_count;
    uint64_t load_first, load_last;
    uint64_t wake_at_ms;
    struct base_buffer *kept[RIG_ITEMS_MAX]; /* Buffers made by rig_entry. */
    uint32_t kept_count;
};

/* rig_start starts the replica; `boot` NULL makes it a new one. A test may change the protocol and the configuration
 * between rig_init and rig_start. */
void rig_init(struct rig *rig);
void rig_start(struct rig *rig, const struct consensus_boot *boot);
/* Ends the process of the replica. The test can start it again. */
void rig_stop(struct rig *rig);
/* Asserts that all memory was freed. */
void rig_fini(struct rig *rig);

enum torc_status rig_step(struct rig *rig, struct consensus_event event);
void rig_turn(struct rig *rig);
/* Reports the newest batch as durable, then runs a turn. */
void rig_sync(struct rig *rig);
/* Delivers a message from replica `from`, then runs a turn. */
enum torc_status rig_receive(struct rig *rig, uint64_t from, struct consensus_message message);
/* Advances the clock, steps a tick, then runs a turn. */
void rig_tick(struct rig *rig, uint64_t ms);
enum torc_status rig_propose(struct rig *rig, const char *text);
enum torc_status rig_read(struct rig *rig, uint64_t id, enum consensus_read_mode mode);
struct consensus_info rig_info(const struct rig *rig);

/* The newest message of a type to replica `to`, or to any replica if `to` is 0. NULL: none was
 * sent. */
const struct consensus_message *rig_sent(const struct rig *rig, uint8_t type, uint64_t to);
/* The first entry of that message. NULL: there is none. */
const struct consensus_entry *rig_sent_entry(const struct rig *rig, uint8_t type, uint64_t to);
/* Clears the recorded outputs. */
void rig_forget(struct rig *rig);
void rig_forget_messages(struct rig *rig);

/* A generation that belongs to `replica` in its incarnation 1. */
struct base_generation rig_generation(uint64_t round, uint64_t replica);
/* An entry with the value `text`, proposed and accepted at `generation`. NULL: a no-op. The value
 * lives until rig_fini. */
struct consensus_entry rig_entry(struct rig *rig, uint64_t slot, struct base_generation generation,
                                 const char *text);
/* A change of members, proposed and accepted at `generation`. */
struct consensus_entry rig_change_entry(struct rig *rig, uint64_t slot,
                                        struct base_generation generation,
                                        const struct consensus_members *members);
/* Asks the replica to change the members, then runs a turn. */
enum torc_status rig_change(struct rig *rig, const struct consensus_members *members);
struct consensus_message rig_heartbeat(struct base_generation generation, uint64_t round,
                                       uint64_t decided);
/* A PREPARE or REQUEST_VOTE of a candidate with an empty log. */
struct consensus_message rig_vote_request(const struct rig *rig, struct base_generation generation);
/* The newest PREPARE or REQUEST_VOTE, and the newest PROMISE or VOTE, as rig_sent returns them. */
const struct consensus_message *rig_sent_vote_request(const struct rig *rig, uint64_t to);
const struct consensus_message *rig_sent_vote(const struct rig *rig, uint64_t to);
/* Lets the election timeout pass, and has replica 2 say yes to the canvass. */
void rig_canvass(struct rig *rig);
/* Goes on until the own vote is synced and the others are asked. Returns the generation. */
struct base_generation rig_stand(struct rig *rig);
/* Makes the replica a leader. Its barrier follows the decided slot. It is sent and synced, but
 * not decided. */
struct base_generation rig_lead(struct rig *rig);
/* Makes the replica a leader and has its barrier decided and applied. */
struct base_generation rig_serve(struct rig *rig);
/* Replica `from` acknowledges the slots [first, last] at `generation`; under Raft, all up to
 * `last`. */
enum torc_status rig_accepted(struct rig *rig, uint64_t from, struct base_generation generation,
                              uint64_t first, uint64_t last);
/* Replica `from` answers heartbeat round `round`. */
enum torc_status rig_confirm(struct rig *rig, uint64_t from, struct base_generation generation,
                             uint64_t round);

#endif /* TORC_TESTS_UNIT_PAXOS_RIG_H */
