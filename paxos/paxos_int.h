/*
 * The state of one Multi-Paxos replica, and the functions that its source files share. Rule numbers
 * are those of docs/consensus.md.
 *
 *   paxos.c     life, events        acceptor.c  promises, accepts      election.c  canvass, phase 1
 *   receive.c   checks messages     leader.c    phase 2, transfer      round.c     heartbeat rounds
 *   output.c    builds the ready    learner.c   chosen, catch-up       read.c      reads, leases
 *   peers.c     other replicas      change.c    changes of members     rest.c      idle groups
 *   install.c   snapshots
 */
#ifndef TORC_PAXOS_PAXOS_INT_H
#define TORC_PAXOS_PAXOS_INT_H

#include "base/assert.h"
#include "base/prng.h"
#include "paxos/mutant.h"
#include "paxos/multipaxos/paxos.h"
#include "paxos/quorum.h"
#include "paxos/window.h"

enum {
    PAXOS_ROUNDS_KEPT = 64, /* Rounds whose send times are kept. */
    /* Messages with a ballot round of more bits are malformed: no cluster elects leaders that
     * often. */
    PAXOS_ROUND_BITS = 48,
    /* Room for the members before and after a change, and for replicas that are neither. */
    PAXOS_PEERS_MAX = 2 * CONSENSUS_MEMBERS_MAX + 4,
    PAXOS_SPAN_MAX = 1 << 20, /* Upper bound on slots in memory, whatever their size. */
};

/* Stages of a candidate. */
enum paxos_stage {
    PAXOS_CANVASSING = 1,
    PAXOS_PROMISING, /* The candidate waits until its own promise is durable. */
    PAXOS_PREPARING,
};

/* This replica's knowledge of one replica of the group. Masks have one bit for each index of
 * `peers`. A change of members moves no index, so votes under way stay with their replica. */
struct paxos_peer {
    uint64_t replica;
    uint32_t node;
    uint32_t incarnation; /* The highest incarnation seen. Messages of lower ones are dropped. */
    bool amnesiac;        /* The member said that it lost its log. The leader never counts it. */
    /* Used by a candidate: */
    uint64_t promise_next; /* The first slot that the member has not reported yet. */
    /* Used by a leader, which starts with all of these at 0: */
    uint64_t heard_ms;
    uint64_t round; /* The highest round that the member answered. */
    /* The member's own clock when it sent its newest answer. The next heartbeat returns it. */
    uint64_t answer_ms;
    uint64_t chosen;  /* As the member last reported. */
    uint64_t durable; /* As the member last reported. */
    bool installing;  /* As the member last reported. */
    uint64_t trip_ms; /* How long its answer to `round` took. */
};

/* A reply that promises durability. It is sent when log batch `seq` is durable. */
struct paxos_pending {
    uint64_t seq;
    struct consensus_message message;
};

/* The chosen index that the log batch `seq` stores. */
struct paxos_mark {
    uint64_t seq, chosen;
};

struct paxos_read {
    uint64_t id;
    uint64_t slot; /* Highest slot that must be applied before the read runs. */
    /* Round that must be confirmed before the read runs. 0: no round was sent since the read
     * came. */
    uint64_t round;
    bool by_lease;
};

/* A measurement of how old the applied state is, for stale reads (docs/consensus.md, "Reading").
 * Once `round` is confirmed and slot `chosen` is applied, the state has every write that was
 * acknowledged before at_ms. */
struct paxos_fresh {
    uint64_t round; /* 0: no measurement is running. */
    uint64_t at_ms;
    uint64_t chosen;
    bool confirmed;
};

/* The contents of the next ready. The arrays keep their memory from one ready to the next. Each
 * entry in them holds one reference to its value. */
struct paxos_output {
    bool borrowed; /* The driver still reads these arrays. The next step clears them. */
    struct consensus_record *records;
    size_t record_capacity;
    uint32_t record_count;
    struct consensus_message *messages;
    size_t message_capacity;
    uint32_t message_count;
    uint32_t *first_entry; /* For each message, the index of its first entry in `entries`. */
    size_t first_entry_capacity;
    struct consensus_entry *entries;
    size_t entry_capacity;
    uint32_t entry_count;
    struct consensus_apply *applies;
    size_t apply_capacity;
    uint32_t apply_count;
    struct consensus_read *reads;
    size_t read_capacity;
    uint32_t read_count;
};

struct paxos {
    /* First, so that a pointer to it is also a pointer to the struct paxos. */
    struct consensus base;
    const struct base_allocator *allocator;
    struct base_prng prng;
    uint64_t now_ms;
    struct consensus_counters counters;

    /* Configuration. */
    struct consensus_config config;
    uint32_t self; /* Index of this replica in `peers`. */
    bool amnesiac;
    bool installing;

    /* Members, as of the slots `applied`, `chosen` and `chosen` + 1. The log has no change above that. */
    struct consensus_members applied_members, chosen_members, members;
    bool change_pending;          /* Slot `chosen` + 1 has a change. */
    uint64_t change_slot;         /* The newest change that is chosen. */
    uint32_t member_mask, voters; /* The peers in `members`, and the voters among them. */
    uint32_t chosen_voters;
    struct base_buffer *kept_change; /* The leader proposes it when all its entries are chosen. */

    /* Resting. */
    bool may_rest, resting;
    uint64_t rest_round; /* The leader has announced a rest since this round. 0: it has not. */
    uint64_t busy_ms;    /* When the leader last had something to do. */
    uint64_t woken_ms;   /* When its last rest ended. Silence before then means nothing. */

    /* Acceptor. Invariant: `promised` is at least the ballot of every entry in the window. */
    struct base_ballot promised;
    uint64_t promised_seq; /* The log batch that has the record of this promise. */
    uint64_t round_max;    /* The highest round seen in any ballot. */
    struct paxos_window window;
    /* The newest batch that was given to the driver. The next ready has the number after it. */
    uint64_t seq_last;
    uint64_t seq_persisted; /* The newest batch that is durable. */
    size_t unchosen_bytes;  /* Bytes of values above the chosen index. */
    size_t cached_bytes;    /* Bytes of slots up to `applied`, with overhead. */
    /* Until then this replica promises only to grant_to, which may hold a lease. */
    uint64_t grant_until_ms;
    /* 0: the lease was granted before a restart, so its holder is not known. */
    uint64_t grant_to;
    struct base_ballot grant_ballot;

    /* Learner. Invariant: compacted, window.first - 1 <= applied <= handed_out <= chosen. */
    uint64_t chosen;
    uint64_t handed_out; /* The highest slot that ready.apply has returned. */
    uint64_t applied;
    uint64_t durable;
    uint64_t floor, majority_floor;
    uint64_t compacted;
    struct base_ballot barrier; /* The newest barrier up to `handed_out`. */
    /* The chosen index that the leader of ballot `promised` reported. */
    uint64_t leader_chosen;
    uint64_t learn_at_ms; /* When to send LEARN again. 0: no answer is expected. */
    uint64_t learn_first; /* The first slot of the last LEARN. */
    /* Highest slot counted in counters.ballot_mismatch, so that each slot counts once. */
    uint64_t mismatch_counted;
    bool behind_compaction;
    struct paxos_mark *marks; /* Marks of batches that are not durable yet, oldest first. */
    size_t mark_capacity;
    uint32_t mark_count;

    /* Election. */
    enum consensus_role role;
    enum paxos_stage stage;
    uint64_t leader; /* The leader of ballot `promised`. 0: none heard yet. */
    /* The replica whose phase 1 for ballot `promised` is under way. 0: none known. */
    uint64_t candidate;
    uint64_t heard_ms; /* When the leader or the candidate was last heard. */
    /* How long this replica waits for a silent leader before it starts an election. Random, drawn
     * for each ballot. */
    uint64_t silence_max_ms;
    uint64_t election_at_ms;   /* A follower starts a canvass then. A candidate gives up then. */
    struct base_ballot ballot; /* This replica's own ballot, as a candidate or leader. */
    uint64_t canvass;          /* Number of the current canvass. Answers repeat it. */
    /* Bit mask of the members that agreed to the canvass, or sent a complete promise. */
    uint32_t yes_votes;
    /* Phase 1: the best entry that any promise reported for each slot. */
    struct paxos_window reported;
    bool change_reported;  /* A promise had a change of members. */
    uint64_t resend_at_ms; /* When a candidate or leader repeats unanswered messages. */
    /* The ballot of the leader that asked this replica to take over. */
    struct base_ballot handover;

    /* Leader. */
    uint64_t barrier_slot;
    uint64_t sent;      /* The highest slot that was sent at this ballot. */
    uint64_t own_acked; /* The highest slot whose own record is known to be durable. */
    uint64_t heartbeat_at_ms;
    uint64_t round, confirmed;
    /* Members that were asked in the newest round, including this replica. */
    uint32_t round_asked;
    /* When the round is also sent to the members that were not asked. 0: all were. */
    uint64_t widen_at_ms;
    /* round_ms[r % PAXOS_ROUNDS_KEPT] is the send time of round r. */
    uint64_t round_ms[PAXOS_ROUNDS_KEPT];
    uint64_t lease_until_ms;
    bool lease_dropped; /* The leader gave up its lease for the rest of its ballot. */
    /* Answers to rounds up to this one extend no lease, because the clock stood still after they
     * were sent. */
    uint64_t lease_round_void;
    uint64_t transfer_to;
    uint64_t transfer_until_ms; /* When the leader gives up the transfer. */
    uint64_t transfer_sent_ms;  /* When TRANSFER was sent. 0: not yet. */
    struct {
        uint64_t peer; /* The replica that needs the entries. 0: no load is running. */
        uint64_t first, last;
        bool asked; /* A ready has asked the driver for them. */
    } load;
    struct paxos_read *reads;
    size_t read_capacity;
    uint32_t read_count;

    struct paxos_fresh fresh;
    uint64_t fresh_at_ms;
    /* Clock readings up to this one say nothing about the age of the state: the clock stood
     * still. */
    uint64_t clock_stopped_ms;

    struct paxos_peer peers[PAXOS_PEERS_MAX];
    uint32_t peer_count, peer_next;
    struct paxos_pending *pending;
    size_t pending_capacity;
    uint32_t pending_count;
    struct paxos_output output;
};

/* ---- paxos.c ---- */
/* A random time between one and two times `wait_ms` from now. */
uint64_t paxos_random_deadline(struct paxos *paxos, uint64_t wait_ms);

/* ---- peers.c ---- */

uint32_t paxos_mask_of(uint32_t member);
/* Index of a replica in `peers`, or PAXOS_PEERS_MAX if it is not there. */
uint32_t paxos_member_of(const struct paxos *paxos, uint64_t replica);
/* The same, but adds the replica if necessary. */
uint32_t paxos_peer_add(struct paxos *paxos, uint64_t replica, uint32_t node);
/* Whether the peer has answered this leader recently. */
bool paxos_peer_answers(const struct paxos *paxos, uint32_t member);

/* ---- change.c ---- */

/* If the entry is a change, sets *members to its members and returns true. */
bool paxos_entry_members(const struct consensus_entry *entry, struct consensus_members *members);
/* Sets `members` and the masks from `chosen_members` and the entry after the chosen ones. */
void paxos_members_update(struct paxos *paxos);
/* Whether this replica stands for election. */
bool paxos_stands(const struct paxos *paxos);
enum torc_status paxos_change(struct paxos *paxos, struct base_buffer *value);
/* Proposes the kept change if all earlier slots are chosen. */
void paxos_change_try(struct paxos *paxos);
void paxos_change_drop(struct paxos *paxos);

/* ---- install.c ---- */

enum torc_status paxos_install(struct paxos *paxos);
void paxos_installed(struct paxos *paxos, const struct consensus_event *event);
/* The slot that this replica may report as durable. */
uint64_t paxos_durable(const struct paxos *paxos);

/* ---- rest.c ---- */

/* The leader has something to do, so it does not rest for a while. */
void paxos_rest_end(struct paxos *paxos);
/* Decides whether the heartbeat that is being sent announces a rest, and when the next is due. */
void paxos_rest_plan(struct paxos *paxos);
/* The leader has announced a rest to this follower. */
void paxos_rest_follow(struct paxos *paxos);
void paxos_rest_wake(struct paxos *paxos, uint64_t heard_ms);
/* How long the other side may be silent: an election timeout, or more during a rest. */
uint64_t paxos_patience_ms(const struct paxos *paxos);

/* ---- output.c ---- */
/* Queues a message. The pointer is valid until the next call. */
struct consensus_message *paxos_send(struct paxos *paxos, uint32_t member, uint8_t type);
/* Queues an entry for the next message and returns its index. */
uint32_t paxos_send_entry(struct paxos *paxos, const struct consensus_entry *entry);
/* Queues the window's entries in [first, last], as many as fit into one message and at least one if
 * there is any. *ret_last is the last slot covered. Returns the index of the first entry. */
uint32_t paxos_send_range(struct paxos *paxos, uint64_t first, uint64_t last, uint64_t *ret_last);
/* Attaches the queued entries from index `first` on to the newest message. */
void paxos_send_carries(struct paxos *paxos, uint32_t first);
/* Queues a reply that is sent when log batch `seq` is durable. */
void paxos_send_after(struct paxos *paxos, uint64_t seq, const struct consensus_message *message);
/* The number of the batch that will have the records queued now. */
uint64_t paxos_seq_next(const struct paxos *paxos);
void paxos_record(struct paxos *paxos, enum consensus_record_kind kind,
                  const struct consensus_entry *entry);
void paxos_apply_out(struct paxos *paxos, const struct consensus_apply *apply);
void paxos_read_out(struct paxos *paxos, const struct consensus_read *read);
/* Sends the replies whose records are durable by now. */
void paxos_pending_release(struct paxos *paxos);
void paxos_output_clear(struct paxos *paxos);
void paxos_output_free(struct paxos *paxos);
void paxos_ready(struct consensus *machine, struct consensus_ready *ret_ready);

/* ---- receive.c ---- */
enum torc_status paxos_receive(struct paxos *paxos, const struct consensus_message *message);
const char *paxos_message_name(uint8_t type);

/* ---- acceptor.c ---- */
/* Raises the promised ballot and queues the record of it. */
void paxos_promise_raise(struct paxos *paxos, struct base_ballot ballot);
/* Stores an entry in the window and queues its record. */
struct paxos_slot *paxos_entry_put(struct paxos *paxos, const struct consensus_entry *entry,
                                   enum consensus_record_kind kind);
/* The highest slot that this replica accepts, which bounds its memory. */
uint64_t paxos_slot_max(const struct paxos *paxos);
/* True if this replica must not promise to `candidate`, because another replica may hold a lease.
 * `handover` is the ballot whose leader gave up its lease for the candidate. */
bool paxos_lease_forbids(const struct paxos *paxos, uint64_t candidate,
                         struct base_ballot handover);
void paxos_count_lease_wait(struct paxos *paxos);
void paxos_refuse(struct paxos *paxos, uint32_t member, const struct consensus_message *message,
                  uint32_t flags);
/* Sends a PROMISE with the accepted entries, once the promise itself is durable. */
void paxos_promise_report(struct paxos *paxos, const struct consensus_message *reply);
enum torc_status paxos_on_prepare(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status paxos_on_accept(struct paxos *paxos, uint32_t from,
                                 const struct consensus_message *message);

/* ---- election.c ---- */
/* Makes this replica a follower. A leader's reads fail and its transfer ends. */
void paxos_step_down(struct paxos *paxos);
/* Follows the leader that sent a valid message with a ballot of at least `promised`. */
void paxos_follow(struct paxos *paxos, uint32_t from, struct base_ballot ballot);
/* Starts an election at the next tick, unless this replica hears another leader or candidate. */
void paxos_election_now(struct paxos *paxos);
void paxos_election_tick(struct paxos *paxos);
void paxos_election_persisted(struct paxos *paxos);
enum torc_status paxos_on_canvass(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status paxos_on_canvass_reply(struct paxos *paxos, uint32_t from,
                                        const struct consensus_message *message);
enum torc_status paxos_on_promise(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status paxos_on_refused(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message);
enum torc_status paxos_on_transfer(struct paxos *paxos, uint32_t from,
                                   const struct consensus_message *message);

/* ---- leader.c ---- */
/* Phase 1 is complete: proposes the reported entries again, no-ops for empty slots, then the
 * barrier. */
void paxos_become_leader(struct paxos *paxos);
/* Returns the better of the own and the reported entry of a slot: a chosen one, else the one with the
 * higher ballot. NULL: there is neither. */
const struct paxos_slot *paxos_best_slot(const struct paxos *paxos, uint64_t s);
/* Proposes the entry at the leader's ballot. */
void paxos_propose_entry(struct paxos *paxos, struct consensus_entry entry);
enum torc_status paxos_propose(struct paxos *paxos, struct base_buffer *value);
enum torc_status paxos_transfer(struct paxos *paxos, uint64_t replica);
void paxos_transfer_try(struct paxos *paxos);
void paxos_leader_tick(struct paxos *paxos);
void paxos_leader_persisted(struct paxos *paxos);
/* Sends the entries that were proposed since the last call. */
void paxos_leader_flush(struct paxos *paxos);
bool paxos_serving(const struct paxos *paxos);
enum torc_status paxos_on_accepted(struct paxos *paxos, uint32_t from,
                                   const struct consensus_message *message);

/* ---- round.c ---- */
/* Sends a heartbeat to all members. */
void paxos_round_send(struct paxos *paxos);
/* Sends a round for waiting reads to just enough members for a majority. */
void paxos_round_for_reads(struct paxos *paxos);
void paxos_round_widen(struct paxos *paxos);
uint64_t paxos_next_heartbeat(const struct paxos *paxos);
enum torc_status paxos_on_heartbeat(struct paxos *paxos, uint32_t from,
                                    const struct consensus_message *message);
enum torc_status paxos_on_heartbeat_reply(struct paxos *paxos, uint32_t from,
                                          const struct consensus_message *message);
/* Finishes the measurement of the state's age, if rounds up to `confirmed` were answered by a
 * majority and its slot is applied. */
void paxos_fresh_update(struct paxos *paxos, uint64_t confirmed);

/* ---- learner.c ---- */
/* Raises the chosen index by one slot. */
void paxos_chosen_advance(struct paxos *paxos);
/* Raises the chosen index as far as the leader's chosen index and the accepted entries allow. */
void paxos_mark_chosen(struct paxos *paxos);
/* Does the same, and asks the leader for missing entries. */
void paxos_learn(struct paxos *paxos);
/* The log or the state now durably has the chosen entries up to `slot`. */
void paxos_durable_raise(struct paxos *paxos, uint64_t slot);
void paxos_apply_ready(struct paxos *paxos);
void paxos_applied(struct paxos *paxos, uint64_t slot);
void paxos_loaded(struct paxos *paxos, const struct consensus_entry *entries, uint32_t count);
void paxos_trimmed(struct paxos *paxos, uint64_t slot);
enum torc_status paxos_on_learn(struct paxos *paxos, uint32_t from,
                                const struct consensus_message *message);
enum torc_status paxos_on_learned(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message);

/* ---- read.c ---- */
enum torc_status paxos_read(struct paxos *paxos, uint64_t id, enum consensus_read_mode mode);
/* Sends a round for the reads that have none, unless an earlier round is still unconfirmed. */
void paxos_reads_start_round(struct paxos *paxos);
/* Assigns the round that is being sent to all reads that have none. */
void paxos_reads_join_round(struct paxos *paxos);
void paxos_reads_answer(struct paxos *paxos);
void paxos_reads_fail(struct paxos *paxos);
void paxos_lease_renew(struct paxos *paxos, uint64_t sent_ms);
/* The clock stood still: ends the lease, and forgets how old the state is. */
void paxos_clock_stopped(struct paxos *paxos);
bool paxos_lease_holds(const struct consensus *machine, uint64_t now_ms);

/* ---- check.c ---- */
void paxos_check(const struct consensus *machine);

#endif /* TORC_PAXOS_PAXOS_INT_H */
