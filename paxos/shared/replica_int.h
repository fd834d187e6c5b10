/*
 * The state that a replica has under both protocols, and the functions of this folder. A protocol
 * puts a struct replica first in its own struct, and fills in a struct replica_protocol.
 */
#ifndef TORC_PAXOS_SHARED_REPLICA_INT_H
#define TORC_PAXOS_SHARED_REPLICA_INT_H

#include "lib/base/assert.h"
#include "lib/base/delay.h"
#include "lib/base/prng.h"
#include "paxos/mutant.h"
#include "paxos/shared/messages.h"
#include "paxos/shared/protocol.h"
#include "paxos/shared/quorum.h"
#include "paxos/shared/window.h"

enum {
    REPLICA_ROUNDS_KEPT = 64, /* Rounds whose send times are kept. */
    /* Room for the members before and after a change, and for replicas that are neither. */
    REPLICA_PEERS_MAX = 2 * CONSENSUS_MEMBERS_MAX + 4,
    REPLICA_SPAN_MAX = 1 << 20, /* Upper bound on slots in memory, whatever their size. */
    REPLICA_SYNC_MS_MAX = 4000, /* A longer sync was a hang, and says nothing about the next one. */
};

/* Stages of a candidate. */
enum replica_stage {
    REPLICA_CANVASSING = 1,
    REPLICA_VOTING,     /* The candidate waits until its own vote is durable. */
    REPLICA_REQUESTING, /* It asks the others for their votes. */
};

/* This replica's knowledge of one replica of the group. Masks have one bit for each index of
 * `peers`. A change of members moves no index, so votes under way stay with their replica. */
struct replica_peer {
    uint64_t replica;
    uint32_t node;
    uint32_t incarnation;    /* The highest incarnation seen. Messages of lower ones are dropped. */
    bool amnesiac;           /* The member said that it lost its log. The leader never counts it. */
    struct base_delay delay; /* The delay on the link to its node. */
    /* Used by a leader, which starts with all of these at 0: */
    bool has_barrier; /* The member has decided this leader's barrier. */
    uint64_t heard_ms;
    uint64_t canvassed_ms; /* When its last canvass came. */
    uint64_t round;        /* The highest round that the member answered. */
    /* The member's own clock when it sent its newest answer. The next heartbeat returns it. */
    uint64_t answer_ms;
    uint64_t decided; /* As the member last reported. */
    uint64_t durable; /* As the member last reported. */
    bool installing;  /* As the member last reported. */
    uint64_t trip_ms; /* How long its answer to `round` took. */
    uint64_t echo_ms; /* When `round` was sent. If that is forgotten, when the answer came. */
};

/* A reply that vouches for records. It is sent when log batch `seq` is durable. */
struct replica_pending {
    uint64_t seq;
    struct consensus_message message;
};

/* The decided slot that the log batch `seq` stores. */
struct replica_mark {
    uint64_t seq, decided;
    uint64_t sealed_ms;
};

struct replica_read {
    uint64_t id;
    uint64_t slot; /* Highest slot that must be applied before the read runs. */
    /* Round that must be confirmed before the read runs. 0: no round was sent since the read
     * came. */
    uint64_t round;
    bool by_lease, needs_round;
};

/* A measurement of how old the applied state is, for stale reads (docs/understand/consensus.md,
 * "Reading"). Once `round` is confirmed and slot `decided` is applied, the state has every write
 * that was acknowledged before at_ms. */
struct replica_fresh {
    uint64_t round; /* 0: no measurement is running. */
    uint64_t at_ms;
    uint64_t decided;
    bool confirmed;
};

/* The contents of the next ready. The arrays keep their memory from one ready to the next. Each
 * entry in them holds one reference to its value. */
struct replica_output {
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

struct replica {
    /* First, so that a pointer to it is also a pointer to the struct replica. */
    struct consensus base;
    const struct replica_protocol *protocol;
    const struct base_allocator *allocator;
    struct base_prng prng;
    uint64_t now_ms;
    struct consensus_counters counters;

    /* Configuration. */
    struct consensus_config config;
    uint32_t self; /* Index of this replica in `peers`. */
    bool amnesiac;
    bool installing;

    /* Members, as of the slots `applied`, `decided` and `decided` + 1. The log has no change above
     * that. */
    struct consensus_members applied_members, decided_members, members;
    bool change_pending;          /* Slot `decided` + 1 has a change. */
    uint64_t change_slot;         /* The newest change that is decided. */
    uint32_t member_mask, voters; /* The peers in `members`, and the voters among them. */
    uint32_t decided_voters;
    struct replica_quorum quorum, decided_quorum; /* The same voters, as majorities count them. */
    struct base_buffer *kept_change; /* The leader proposes it when all its entries are decided. */

    /* Resting. */
    bool may_rest, resting;
    uint64_t rest_round; /* The leader has announced a rest since this round. 0: it has not. */
    uint64_t busy_ms;    /* When the leader last had something to do. */
    uint64_t woken_ms;   /* When its last rest ended. Silence before then means nothing. */

    /* The highest generation that this replica has voted for or followed: the promise of Paxos, the
     * term and vote of Raft. Invariant: no entry in the window has a higher generation. */
    struct base_generation highest;
    uint64_t highest_seq; /* The log batch that has the record of it. */
    uint64_t highest_ms;  /* When that record was queued. */
    /* The same, except that Raft may follow another leader of the term than it voted for. */
    struct base_generation followed;
    uint64_t round_max; /* The next own generation has a higher round. */
    struct replica_window window;
    /* The newest batch that was given to the driver. The next ready has the number after it. */
    uint64_t seq_last;
    uint64_t seq_persisted;      /* The newest batch that is durable. */
    uint64_t synced_ms, sync_ms; /* When it became durable, and how long that took. */
    size_t undecided_bytes;      /* Bytes of values above the decided slot. */
    size_t cached_bytes;         /* Bytes of slots up to `applied`, with overhead. */
    /* Until then this replica votes only for grant_to, which may hold a lease. */
    uint64_t grant_until_ms;
    /* 0: the lease was granted before a restart, so its holder is not known. */
    uint64_t grant_to;
    struct base_generation grant_generation;

    /* Invariant: compacted, window.first - 1 <= applied <= handed_out <= decided. */
    uint64_t decided;
    uint64_t handed_out; /* The highest slot that ready.apply has returned. */
    uint64_t announced;  /* The highest `decided` of any message that this replica has sent. */
    uint64_t applied;
    uint64_t durable;
    uint64_t marked; /* As `durable`, but only a synced batch of the log raises it. */
    uint64_t floor, majority_floor;
    uint64_t compacted;
    struct base_generation barrier;     /* The newest barrier up to `handed_out`. */
    struct consensus_barriers barriers; /* Up to `handed_out`. */
    uint32_t contradicting;             /* Bit mask of the peers that have decided other entries. */
    /* The decided slot that the leader of generation `followed` reported. */
    uint64_t leader_decided;
    bool behind_compaction;
    struct replica_mark *marks; /* Marks of batches that are not durable yet, oldest first. */
    size_t mark_capacity;
    uint32_t mark_count;

    /* Election. */
    enum consensus_role role;
    enum replica_stage stage;
    uint64_t leader; /* The leader of generation `followed`. 0: none heard yet. */
    /* The replica whose election for generation `followed` is under way. 0: none known. */
    uint64_t candidate;
    uint64_t missed;   /* The leader for whose silence this replica canvasses. 0: none. */
    uint64_t heard_ms; /* When the leader or the candidate was last heard. */
    /* How long this replica waits for a silent leader before it starts an election. Random, drawn
     * for each generation. */
    uint64_t silence_max_ms;
    uint64_t leaderless_count; /* Generations since this replica last knew a leader. */
    uint64_t election_at_ms;   /* A follower starts a canvass then. A candidate gives up then. */
    /* This replica's own generation, as a candidate or leader. */
    struct base_generation generation;
    uint64_t canvass; /* Number of the current canvass. Answers repeat it. */
    /* Bit mask of the members that agreed to the canvass, or gave their vote. */
    uint32_t yes_votes;
    uint32_t no_votes;     /* Bit mask of the members that have refused their vote. */
    bool is_called;        /* It stands once although it may be no voter (replica_election_call). */
    uint64_t asked_ms;     /* When the candidate's stage began, or last made progress. */
    uint64_t resend_at_ms; /* When a candidate repeats unanswered messages. */
    uint32_t
        stretch_ms; /* The part of the timeouts in `config` that CONSENSUS_STRETCH has added. */
    /* The generation of the leader that asked this replica to take over. */
    struct base_generation handover;

    /* Leader. */
    bool is_muted; /* It hears no majority, and sends nothing until it does (leader.c). */
    uint64_t barrier_slot;
    uint64_t heartbeat_at_ms;
    uint64_t round, confirmed;
    /* Members that were asked in the newest round, including this replica. */
    uint32_t round_asked;
    /* When the round is also sent to the members that were not asked. BASE_NEVER: all were. */
    uint64_t widen_at_ms;
    /* round_ms[r % REPLICA_ROUNDS_KEPT] is the send time of round r. */
    uint64_t round_ms[REPLICA_ROUNDS_KEPT];
    uint64_t lease_until_ms;
    bool lease_dropped; /* The leader gave up its lease for the rest of its generation. */
    /* Answers to rounds up to this one extend no lease, because the clock stood still after they
     * were sent. */
    uint64_t lease_round_void;
    uint64_t transfer_to;
    uint64_t transfer_until_ms; /* When the leader gives up the transfer. */
    uint64_t transfer_sent_ms;  /* When TRANSFER was sent. 0: not yet. */
    uint64_t
        transfer_seq; /* The first batch that was not durable when the transfer began. 0: none. */
    struct {
        uint64_t peer; /* The replica that needs the entries. 0: no load is running. */
        uint64_t first, last;
        bool asked; /* A ready has asked the driver for them. */
    } load;
    struct replica_read *reads;
    size_t read_capacity;
    uint32_t read_count;

    struct replica_fresh fresh;
    uint64_t fresh_at_ms;
    /* Clock readings up to this one say nothing about the age of the state: the clock stood
     * still. */
    uint64_t clock_stopped_ms;

    struct replica_peer peers[REPLICA_PEERS_MAX];
    uint32_t peer_count, peer_next;
    struct replica_pending *pending;
    size_t pending_capacity;
    uint32_t pending_count;
    struct replica_output output;
};

/* ---- replica.c ---- */

struct consensus *replica_create(const struct replica_protocol *protocol,
                                 const struct base_allocator *allocator,
                                 const struct consensus_config *config,
                                 const struct consensus_boot *boot, uint64_t now_ms);
void replica_destroy(struct consensus *machine);
enum torc_status replica_step(struct consensus *machine, const struct consensus_event *event);
void replica_info(const struct consensus *machine, struct consensus_info *ret_info);
uint32_t replica_progress(const struct consensus *machine, struct consensus_progress *ret_progress);
const struct consensus_members *replica_members(const struct consensus *machine, bool applied);
const struct consensus_counters *replica_counters(const struct consensus *machine);
const struct consensus_entry *replica_entry_at(const struct consensus *machine, uint64_t slot);

/* Defines the struct consensus_type `id`_type for a struct replica_protocol. */
#define REPLICA_TYPE_DEFINE(id, protocol, generation_record, decided_record)                       \
    static const char *message_name(uint8_t type)                                                  \
    {                                                                                              \
        return replica_message_name(&(protocol), type);                                            \
    }                                                                                              \
    static struct consensus *create(const struct base_allocator *allocator,                        \
                                    const struct consensus_config *config,                         \
                                    const struct consensus_boot *boot, uint64_t now_ms)            \
    {                                                                                              \
        return replica_create(&(protocol), allocator, config, boot, now_ms);                       \
    }                                                                                              \
    const struct consensus_type id##_type = {                                                      \
        .name = #id,                                                                               \
        .message_name = message_name,                                                              \
        .generation_record_name = (generation_record),                                             \
        .decided_record_name = (decided_record),                                                   \
        .create = create,                                                                          \
        .destroy = replica_destroy,                                                                \
        .step = replica_step,                                                                      \
        .ready = replica_ready,                                                                    \
        .lease_holds = replica_lease_holds,                                                        \
        .info = replica_info,                                                                      \
        .progress = replica_progress,                                                              \
        .counters = replica_counters,                                                              \
        .entry = replica_entry_at,                                                                 \
        .members = replica_members,                                                                \
        .check = replica_check,                                                                    \
    }

/* A random time between one and two times `wait_ms` from now. */
uint64_t replica_random_deadline(struct replica *replica, uint64_t wait_ms);

/* ---- peers.c ---- */

static inline uint32_t replica_mask_of(uint32_t member)
{
    TORC_ASSERT(member < REPLICA_PEERS_MAX);
    return UINT32_C(1) << member;
}

/* Index of a replica in `peers`, or REPLICA_PEERS_MAX if it is not there. */
uint32_t replica_member_of(const struct replica *replica, uint64_t id);
/* The same, but adds the replica if necessary. */
uint32_t replica_peer_add(struct replica *replica, uint64_t id, uint32_t node);
/* Whether the peer has answered this leader recently. */
bool replica_peer_answers(const struct replica *replica, uint32_t member);
/* The time from which a timeout counts, for a wait for the peer's answer that began at `since_ms`. */
uint64_t replica_wait_start(const struct replica *replica, uint32_t member, uint64_t since_ms);
/* When a message to the peer may be repeated. It was sent at `sent_ms`, and `size` bytes are unanswered. */
uint64_t replica_repeat_at(const struct replica *replica, uint32_t member, uint64_t sent_ms,
                           size_t size);
/* Notes the decided slot and the durable slot of a member's answer. */
void replica_peer_progress(struct replica_peer *peer, const struct consensus_message *answer);

/* ---- change.c ---- */

/* If the entry is a change, sets *members to its members and returns true. */
bool replica_entry_members(const struct consensus_entry *entry, struct consensus_members *members);
/* Sets `members` and the masks from `decided_members` and the entry after the decided ones. */
void replica_members_update(struct replica *replica);
/* Whether this replica stands for election. */
bool replica_stands(const struct replica *replica);
/* Whether this replica is a learner or a joining voter, and so still has to show that its log works. */
bool replica_is_new(const struct replica *replica);
enum torc_status replica_change(struct replica *replica, struct base_buffer *value);
/* Proposes the kept change if all earlier slots are decided. */
void replica_change_try(struct replica *replica);
void replica_change_drop(struct replica *replica);

/* ---- compare.c ---- */

void replica_barriers_recover(struct replica *replica, const struct consensus_boot *boot);
/* Adds this replica's summary to a message that is ready to leave, if the receiver needs it. */
void replica_summarize(const struct replica *replica, struct consensus_message *message);
/* Compares a received message with the decided entries here. False: the message must be ignored. */
bool replica_compare(struct replica *replica, uint32_t from,
                     const struct consensus_message *message);
/* See consensus_info.contradicted_by. */
uint32_t replica_contradicted_by(const struct replica *replica);

/* ---- install.c ---- */

enum torc_status replica_install(struct replica *replica);
void replica_installed(struct replica *replica, const struct consensus_event *event);
/* The slot up to which this replica has the decided entries durably. */
uint64_t replica_durable(const struct replica *replica);
/* The slot that this replica reports to its leader as durable. */
uint64_t replica_durable_reported(const struct replica *replica);

/* ---- rest.c ---- */

/* The leader has something to do, so it does not rest for a while. */
void replica_rest_end(struct replica *replica);
/* Decides whether the heartbeat that is being sent announces a rest, and when the next is due. */
void replica_rest_plan(struct replica *replica);
/* The leader has announced a rest to this follower. */
void replica_rest_follow(struct replica *replica);
void replica_rest_wake(struct replica *replica, uint64_t heard_ms);
/* How long the other side may be silent: an election timeout, or more during a rest. */
uint64_t replica_patience_ms(const struct replica *replica);

/* ---- output.c ---- */
/* Queues a message. The pointer is valid until the next call. */
struct consensus_message *replica_send(struct replica *replica, uint32_t member, uint8_t type);
/* Queues an entry for the next message and returns its index. */
uint32_t replica_send_entry(struct replica *replica, const struct consensus_entry *entry);
/* Queues the window's entries in [first, last], as many as fit into one message and at least one if
 * there is any. *ret_last is the last slot covered. Returns the index of the first entry. */
uint32_t replica_send_range(struct replica *replica, uint64_t first, uint64_t last,
                            uint64_t *ret_last);
/* Queues loaded entries from slot `first` on, as many as fit into one message and have no gap.
 * Returns their number. */
uint32_t replica_send_loaded(struct replica *replica, const struct consensus_entry *entries,
                             uint32_t count, uint64_t first);
/* Attaches the queued entries from index `first` on to the newest message. */
void replica_send_carries(struct replica *replica, uint32_t first);
/* Queues a reply that is sent when log batch `seq` is durable. */
void replica_send_after(struct replica *replica, uint64_t seq,
                        const struct consensus_message *message);
/* The number of the batch that will have the records queued now. */
uint64_t replica_seq_next(const struct replica *replica);
void replica_record(struct replica *replica, enum consensus_record_kind kind,
                    const struct consensus_entry *entry);
void replica_apply_out(struct replica *replica, const struct consensus_apply *apply);
void replica_read_out(struct replica *replica, const struct consensus_read *read);
/* Sends the replies whose records are durable by now. */
void replica_pending_release(struct replica *replica);
void replica_output_clear(struct replica *replica);
void replica_output_free(struct replica *replica);
void replica_ready(struct consensus *machine, struct consensus_ready *ret_ready);

/* ---- receive.c ---- */
enum torc_status replica_receive(struct replica *replica, const struct consensus_message *message);
const char *replica_message_name(const struct replica_protocol *protocol, uint8_t type);

/* ---- election.c ---- */
/* Raises `highest` and queues the record of it. */
void replica_generation_raise(struct replica *replica, struct base_generation generation);
/* True if this replica must refuse the leader or candidate of the generation. */
bool replica_is_outdated(const struct replica *replica, struct base_generation generation);
void replica_refuse(struct replica *replica, uint32_t member,
                    const struct consensus_message *message, uint32_t flags);
void replica_catch_up_cancel(struct replica *replica);
/* Makes this replica a follower. A leader's reads fail and its transfer ends. */
void replica_step_down(struct replica *replica);
/* Follows the leader that sent a valid message whose generation is not outdated. */
void replica_follow(struct replica *replica, uint32_t from, struct base_generation generation);
/* When this replica gives up an election that has made progress just now. */
uint64_t replica_vote_deadline(const struct replica *replica);
/* This replica has granted the request for its vote, and gives the candidate time to win. */
void replica_await_candidate(struct replica *replica, uint32_t from,
                             const struct consensus_message *request);
/* Whether this replica has no leader, and the record of its generation is not durable. It begins no canvass then. */
static inline bool replica_stores_generation(const struct replica *replica)
{
    return replica->leader == 0 && replica->highest_seq > replica->seq_persisted;
}

/* Whether this replica is a candidate whose own vote is not durable, so that it has asked for no votes yet. */
static inline bool replica_stores_own_vote(const struct replica *replica)
{
    return replica->role == CONSENSUS_CANDIDATE && replica->stage == REPLICA_VOTING;
}

/* Starts an election at the next tick, unless this replica hears another leader or candidate. */
void replica_election_now(struct replica *replica);
/* The same for one try, also if this replica's own log says that it is no voter. */
void replica_election_call(struct replica *replica);
/* Whether this replica stands for election as a voter, or because it has been called. */
bool replica_may_stand(const struct replica *replica);
/* Takes a new generation and votes for it. `handover`: see replica_lease_forbids. */
void replica_vote_begin(struct replica *replica, struct base_generation handover);
/* Counts a vote for this candidate, which leads if the votes are enough. */
void replica_count_vote(struct replica *replica, uint32_t from);
void replica_stretch(struct replica *replica, uint32_t stretch_ms);
/* See CONSENSUS_DELAYED. */
void replica_delayed(struct replica *replica, uint32_t node, uint32_t delay_ms);
void replica_election_tick(struct replica *replica);
/* The batches above `seq_before`, up to seq_persisted, have become durable. */
void replica_election_persisted(struct replica *replica, uint64_t seq_before);
enum torc_status replica_on_canvass(struct replica *replica, uint32_t from,
                                    const struct consensus_message *message);
enum torc_status replica_on_canvass_reply(struct replica *replica, uint32_t from,
                                          const struct consensus_message *message);
enum torc_status replica_on_refused(struct replica *replica, uint32_t from,
                                    const struct consensus_message *message);

/* ---- leader.c ---- */
/* Makes this candidate the leader. The protocol then proposes the barrier. */
void replica_lead(struct replica *replica);
/* A member has asked this leader for its vote. So the member can be reached, but misses the heartbeats. */
void replica_leader_canvassed(struct replica *replica, uint32_t member);
/* Whether this replica leads and is a voter. Raft can elect a voter whose removal is not decided
 * yet, or whose swap is being undone. Such a leader takes no requests. */
static inline bool replica_leads(const struct replica *replica)
{
    return replica->role == CONSENSUS_LEADER && (replica->voters >> replica->self & 1) != 0;
}

bool replica_serving(const struct replica *replica);
/* Stores the entry under the leader's generation. The protocol's flush sends it. */
void replica_propose_entry(struct replica *replica, struct consensus_entry entry);
enum torc_status replica_propose(struct replica *replica, struct base_buffer *value);
void replica_leader_tick(struct replica *replica);
void replica_leader_persisted(struct replica *replica);

/* ---- transfer.c ---- */
enum torc_status replica_transfer(struct replica *replica, uint64_t id);
void replica_transfer_try(struct replica *replica);
/* Call it at transfer_until_ms. */
void replica_transfer_expire(struct replica *replica);
/* Asks a voter to take over, and steps down without waiting for it. */
void replica_transfer_and_leave(struct replica *replica);
enum torc_status replica_on_transfer(struct replica *replica, uint32_t from,
                                     const struct consensus_message *message);

/* ---- round.c ---- */
/* Sends a heartbeat to all members. */
void replica_round_send(struct replica *replica);
/* Sends a round for waiting reads to just enough members for a majority. */
void replica_round_for_reads(struct replica *replica);
void replica_round_widen(struct replica *replica);
uint64_t replica_next_heartbeat(const struct replica *replica);
enum torc_status replica_on_heartbeat(struct replica *replica, uint32_t from,
                                      const struct consensus_message *message);
enum torc_status replica_on_heartbeat_reply(struct replica *replica, uint32_t from,
                                            const struct consensus_message *message);
/* Finishes the measurement of the state's age, if rounds up to `confirmed` were answered by a
 * majority and its slot is applied. */
void replica_fresh_update(struct replica *replica, uint64_t confirmed);

/* ---- log.c ---- */
/* Stores an entry in the window and queues its record. */
struct replica_slot *replica_entry_put(struct replica *replica, const struct consensus_entry *entry,
                                       enum consensus_record_kind kind);
/* The highest slot that this replica stores, which bounds its memory. */
uint64_t replica_slot_max(const struct replica *replica);
/* Whether the window has room for an entry from a leader. */
bool replica_has_room(const struct replica *replica, const struct consensus_entry *entry);
/* Raises the decided slot by one slot. */
void replica_decided_advance(struct replica *replica);
/* The log or the state now durably has the decided entries up to `slot`. */
void replica_durable_raise(struct replica *replica, uint64_t slot);
void replica_apply_ready(struct replica *replica);
void replica_applied(struct replica *replica, uint64_t slot);
/* Asks the driver for entries from the log, for a member. Does nothing while another load runs. */
void replica_load(struct replica *replica, uint32_t member, uint64_t first, uint64_t last);
void replica_loaded(struct replica *replica, const struct consensus_entry *entries, uint32_t count);
void replica_trimmed(struct replica *replica, uint64_t slot);

/* ---- read.c ---- */
/* Returns the decided slot that a leader tells its followers, and for which a new read waits. */
uint64_t replica_visible_slot(const struct replica *replica);
enum torc_status replica_read(struct replica *replica, uint64_t id, enum consensus_read_mode mode);
/* Sends a round for the reads that have none, unless an earlier round is still unconfirmed. */
void replica_reads_start_round(struct replica *replica);
/* Assigns the round that is being sent to all reads that have none. */
void replica_reads_join_round(struct replica *replica);
void replica_reads_answer(struct replica *replica);
void replica_reads_fail(struct replica *replica);
void replica_lease_renew(struct replica *replica, uint64_t sent_ms);
/* The clock stood still: ends the lease, and forgets how old the state is. */
void replica_clock_stopped(struct replica *replica);
bool replica_lease_holds(const struct consensus *machine, uint64_t now_ms);
/* True if this replica must not vote for `candidate`, because another replica may hold a lease.
 * `handover` is the generation whose leader gave up its lease for the candidate. */
bool replica_lease_forbids(const struct replica *replica, uint64_t candidate,
                           struct base_generation handover);
void replica_count_lease_wait(struct replica *replica);

/* ---- check.c ---- */
void replica_check(const struct consensus *machine);

#endif /* TORC_PAXOS_SHARED_REPLICA_INT_H */
