/*
 * consensus -- one replica of one replicated log, as a deterministic state machine.
 *
 * A group uses consensus only through this header. protocols.h lists the implementations. The same
 * configuration and the same events give the same outputs, byte for byte: an implementation has no
 * clock, I/O, threads or logging, and its only randomness comes from config.seed.
 *
 * Words:
 *   slot          a position in the log, from 1
 *   generation    names one leadership. No two share one, and a later one has a higher one.
 *   decided       an entry is decided when it can never be lost or replaced
 *   decided slot  a replica knows that all entries up to this slot are decided
 *
 * The driver's loop, once per turn:
 *
 *     consensus_step() for every event of the turn: messages, proposals, reads, durability, time
 *     consensus_ready() once: it returns the outputs of all these steps together
 *       1. hand ready.records, then ready.mark, to the log as part of this turn's one batch
 *       2. send ready.messages
 *       3. when the batch that holds the records is synced, step CONSENSUS_PERSISTED with
 *          ready.persist_seq. Replies that vouch for records appear only in the ready after that
 *          step, so the driver cannot send one too early.
 *       4. apply ready.apply in order, atomically with the applied slot and the barrier, then step
 *          CONSENSUS_APPLIED
 *       5. answer ready.reads from a snapshot that is taken after this call of consensus_ready()
 *
 * Timers run only on CONSENSUS_TICK. Step received messages first and the tick last: a process that
 * was stopped for a while then sees its leader's heartbeats before its election timeout. Read the
 * clock for event.now_ms after the event's message has arrived: leases depend on this order.
 *
 * Ownership:
 *   IN   The machine borrows an event, and all it points to, for the call. It takes its own
 *        references to `struct base_buffer` values (reference-counted entry bytes).
 *   OUT  *ret_ready points to the machine's memory: read-only, and valid until the next call of
 *        step, ready or free. A driver that needs a buffer for longer (for a log batch or an
 *        encoded message) takes a reference.
 *   ERR  A step that does not return TORC_OK leaves the machine unchanged.
 */
#ifndef TORC_PAXOS_CONSENSUS_H
#define TORC_PAXOS_CONSENSUS_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/deadline.h"
#include "lib/base/buffer.h"
#include "lib/base/counters.h"
#include "lib/base/generation.h"
#include "lib/base/status.h"
#include "paxos/members.h"

struct consensus; /* Opaque. */

/* ---- Configuration and recovery ---- */

enum { CONSENSUS_WINDOW_MAX = 1 << 16 }; /* Upper bound of window_entries_max. */

struct consensus_config {
    uint64_t replica; /* Id of this replica. It need not be one of `members`. */
    uint32_t node;    /* Id of this node. */
    /* Number of this start of the process. The driver raises and syncs it before it sends
     * anything. */
    uint32_t incarnation;
    /* The members as of boot.applied (consensus_members_valid). The machine copies the array. */
    const struct consensus_member *members;
    uint32_t member_count; /* 0: a new replica, whose snapshot will bring them. */
    uint64_t members_order;
    struct consensus_swap members_swap; /* As consensus_members_read has returned it. */

    uint32_t heartbeat_interval_ms;
    /* A follower that hears no leader for one to two times this long starts an election. The exact
     * time is random. Invariant: at least 3 * heartbeat_interval_ms. */
    uint32_t election_timeout_ms;
    uint32_t retransmit_timeout_ms; /* Unacknowledged messages are sent again after this time. */
    uint32_t
        rest_interval_ms; /* Time between the heartbeats of a resting group. 0: it never rests. */
    uint32_t lease_ms;    /* 0: no leases. Otherwise below election_timeout_ms. */
    /* How far the rates of two clocks may differ. Only leases depend on it. */
    uint32_t clock_drift_per_mille;

    /* Entries that may be proposed and not yet decided. Also how many a replica keeps above its
     * decided slot. */
    uint32_t window_entries_max;
    size_t window_bytes_max; /* The same bound, in bytes of values. */
    /* Bytes of applied entries that stay in memory, for replicas that lag behind. */
    size_t cache_bytes_max;
    size_t message_bytes_max; /* Bytes of values in one message. */
    uint32_t reads_max;       /* Reads that may wait at the same time. */
    uint64_t seed;            /* Randomizes election timeouts, nothing else. */
};

enum consensus_entry_kind {
    CONSENSUS_VALUE = 1, /* A value that the driver proposed. */
    CONSENSUS_NOOP,      /* Fills a hole in the log. Has no effect. */
    /* A new leader's first entry. Entries of earlier leaders have no effect after it. */
    CONSENSUS_BARRIER,
    CONSENSUS_MEMBERS, /* Its value has the members from this slot on (paxos/members.h). */
};

static inline bool consensus_entry_has_value(enum consensus_entry_kind kind)
{
    return kind == CONSENSUS_VALUE || kind == CONSENSUS_MEMBERS;
}

struct consensus_entry {
    uint64_t slot; /* From 1. 0: no entry. */
    /* The leadership under which this replica stored the entry. */
    struct base_generation generation;
    /* The generation that first proposed the entry. It is the same on all replicas. */
    struct base_generation origin;
    enum consensus_entry_kind kind;
    struct base_buffer *value; /* NULL unless consensus_entry_has_value. */
};

/* Records that the driver must make durable, in the given order. */
enum consensus_record_kind {
    /* The replica is bound to entry.generation. No other field is set. */
    CONSENSUS_RECORD_GENERATION = 1,
    CONSENSUS_RECORD_ENTRY,   /* The replica stored the entry, and is bound to entry.generation. */
    CONSENSUS_RECORD_DECIDED, /* The replica stored an entry that it knows to be decided. */
};

struct consensus_record {
    enum consensus_record_kind kind;
    struct consensus_entry entry;
};

enum { CONSENSUS_BARRIERS_MAX = 32 };

struct consensus_barrier {
    uint64_t slot;
    struct base_generation origin;
};

/* The newest barriers of a log, by which replicas compare their decided entries (shared/compare.c). */
struct consensus_barriers {
    uint64_t after; /* The list has all barriers above this slot, and no others. */
    uint32_t count;
    struct consensus_barrier list[CONSENSUS_BARRIERS_MAX]; /* Ascending by slot. */
};

/* Notes the entry of a slot, in place of any earlier entry there. A full list drops its oldest barrier. */
void consensus_barriers_note(struct consensus_barriers *barriers,
                             const struct consensus_entry *entry);

/* The state that recovery found on disk. All zero for a new replica. */
struct consensus_boot {
    /* The highest generation to which a record binds the replica. */
    struct base_generation generation;
    /* The state machine's applied slot. Every slot up to it is decided. */
    uint64_t applied;
    /* Origin generation of the newest barrier up to `applied`, also if `installing` is set. */
    struct base_generation barrier;
    /* The barriers among the log's newest records up to `applied`. NULL: they are not known. */
    const struct consensus_barriers *barriers;
    uint64_t decided;   /* The highest decided mark in the log. May be below `applied`. */
    uint64_t compacted; /* The log no longer has the entries up to this slot. */
    /* The newest record of each slot above `applied`, ascending. Slots may be missing. */
    const struct consensus_entry *entries;
    uint32_t entry_count;
    /* The log lost records of this replica, so the replica must never vote again. */
    bool amnesiac;
    /* The longest lease that this replica may have granted before the restart. */
    uint32_t lease_wait_ms;
    bool installing;    /* The replica begins as after CONSENSUS_INSTALL. */
    uint64_t round_min; /* A predecessor on this node may have used generations up to this round. */
    bool stands_at_once; /* Its first tick starts an election, because no leader can exist. */
};

/* ---- Messages ---- */

/* Describes a replica's decided entries up to `slot`. */
struct consensus_summary {
    uint64_t slot;                    /* 0: there is no summary. */
    struct consensus_barrier barrier; /* The newest one. Its slot is 0 if that is not known. */
};

/* All implementations use this one message struct, so one codec serves them all. Each
 * implementation defines which fields its message types use; the others are zero. */
struct consensus_message {
    uint8_t type;         /* Defined by the implementation; never 0. */
    uint64_t from, to;    /* Replica ids. */
    uint32_t incarnation; /* Incarnation of the sender. */
    /* The other replica's node: where to send it, or where it came from. In a received message it may
     * be 0 if the sender is a member. */
    uint32_t node;
    /* The generation that the message is about. A reply repeats the generation of its request. */
    struct base_generation generation;
    /* A second generation, for example a higher one to which the sender is bound. */
    struct base_generation other;
    uint64_t first, last; /* Range of slots, both ends included. */
    uint64_t decided;     /* Decided slot of the sender. */
    uint64_t durable; /* The sender's synced log or state has the decided values up to this slot. */
    uint64_t floor;   /* The same, for every member. */
    uint64_t majority_floor; /* The same, for a majority of the voters. */
    /* Numbers of heartbeat rounds, and of rounds that were answered. */
    uint64_t round, echo, confirmed;
    uint32_t flags; /* Defined by the implementation. */
    struct consensus_summary summary;
    /* Received messages: validated, in ascending order of slots. */
    const struct consensus_entry *entries;
    uint32_t entry_count;
};

/* ---- Events ---- */

enum consensus_event_type {
    CONSENSUS_TICK = 1,  /* Time has passed. Due at ready.wake_at_ms at the latest. */
    CONSENSUS_RECEIVE,   /* A decoded message that is addressed to this replica. */
    CONSENSUS_PROPOSE,   /* Proposes a value. consensus_info().last is then its slot. */
    CONSENSUS_READ,      /* Asks when a linearizable read may run. */
    CONSENSUS_PERSISTED, /* All records up to a ready's persist_seq are synced. */
    CONSENSUS_APPLIED,   /* The state machine has applied all entries up to a slot. */
    /* The entries that ready.load asked for. Fewer, or none, if the log has dropped some since. */
    CONSENSUS_LOADED,
    CONSENSUS_TRIMMED,  /* The log has dropped the entries up to a slot. */
    CONSENSUS_TRANSFER, /* Hand leadership over to a voter that is up to date. */
    /* The driver's clock stood still for a while. Times measured before now no longer count for any
     * lease. */
    CONSENSUS_CLOCK_STOOD,
    /* u.propose has other members. The leader proposes them when all earlier slots are decided, and
     * takes no proposals until then. It drops them if too few voters answer by that time. */
    CONSENSUS_CHANGE,
    /* A snapshot is about to overwrite the state. The replica goes on voting, but applies nothing
     * and does not stand for election. */
    CONSENSUS_INSTALL,
    CONSENSUS_INSTALLED, /* The snapshot is durable. Its slot is above the applied one. */
    CONSENSUS_REST,      /* Allows or forbids the group to rest while this replica leads. */
    CONSENSUS_WAKE,      /* Ends a rest, because another replica's node fell silent or came back. */
    /* Messages may take long now. The timeouts for elections and for sending again become the configured
     * ones plus u.stretch_ms. Leases keep their length. */
    CONSENSUS_STRETCH,
    /* A node is alive now, but messages to and from it are queued for up to u.delayed.ms. Timeouts for its
     * replicas do not count that time (lib/base/delay.h). Leases and reads still need real answers. */
    CONSENSUS_DELAYED,
};

enum consensus_read_mode {
    /* The leader confirms its leadership with a round of messages sent after the read arrived. */
    CONSENSUS_READ_QUORUM = 1,
    /* Uses the lease. Without a valid lease, the read runs as a quorum read. */
    CONSENSUS_READ_LEASE,
    /* No round. The read is linearizable only once a majority of the voters has told its client that it follows this
     * generation (docs/understand/reads.md#reads-in-one-round-trip). No map names this mode. */
    CONSENSUS_READ_CLAIM,
};

struct consensus_event {
    enum consensus_event_type type;
    uint64_t now_ms; /* The driver's monotonic clock. A step asserts that it never goes back. */
    union {
        const struct consensus_message *receive;
        struct base_buffer *propose;
        struct {
            uint64_t id; /* The driver's own number. ready.reads returns it. */
            enum consensus_read_mode mode;
        } read;
        uint64_t persisted_seq;
        uint64_t applied_slot;
        struct {
            /* Ascending, without gaps, starting at ready.load_first. */
            const struct consensus_entry *entries;
            uint32_t entry_count;
        } loaded;
        uint64_t trimmed_slot;
        uint64_t transfer_to; /* Id of the replica that shall lead. 0: the most up-to-date voter. */
        struct {
            uint64_t slot;
            struct base_generation barrier;
            const struct consensus_members *members;
        } installed;
        bool may_rest;
        uint32_t stretch_ms;
        struct {
            uint32_t node, ms;
        } delayed;
        uint64_t heard_ms; /* CONSENSUS_WAKE: when that node was last heard. */
    } u;
};

/* ---- Results ---- */

struct consensus_apply {
    struct consensus_entry entry; /* A decided entry. */
    /* False: the entry must change nothing. That holds for no-ops, for barriers, and for values
     * whose origin is below the newest barrier applied before them (docs/understand/consensus.md,
     * rule 3). */
    bool effective;
    bool
        changes_members; /* The driver stores the value with the applied slot. Never `effective`. */
    /* The newest barrier up to and including this entry. The driver stores it with the applied
     * slot. */
    struct base_generation barrier;
};

struct consensus_read {
    uint64_t id;
    /* TORC_OK: the read may run now. TORC_NOT_LEADER: the client must ask the leader. For a read by
     * lease, the driver first takes its snapshot, then reads the clock, and then calls
     * consensus_lease_holds() with that time. */
    enum torc_status status;
    bool by_lease;
};

struct consensus_ready {
    /* 0: nothing to persist. Rises by one with each batch. A batch may have only a new mark. */
    uint64_t persist_seq;
    const struct consensus_record *records;
    uint32_t record_count;
    /* The decided slot. The driver stores it in the log batch that holds these records, or in a
     * later one. */
    uint64_t mark;

    const struct consensus_message *messages; /* To send now, in this order. */
    uint32_t message_count;

    const struct consensus_apply *apply; /* To apply, in slot order. Each slot appears once. */
    uint32_t apply_count;

    const struct consensus_read *reads;
    uint32_t read_count;

    /* Entries to load from the log, for a replica that lags behind. 0: none. */
    uint64_t load_first, load_last;

    /* Time of the next CONSENSUS_TICK. Replaces earlier requests. BASE_NEVER: no timer is
     * running. */
    uint64_t wake_at_ms;
};

enum consensus_role { CONSENSUS_FOLLOWER = 1, CONSENSUS_CANDIDATE, CONSENSUS_LEADER };

/* A copy of the state that drivers and operators need. */
struct consensus_info {
    uint64_t round_max; /* The next own generation has a higher round. */
    enum consensus_role role;
    bool serving; /* The replica leads and has applied its own barrier. */
    /* The replica leads and is handing leadership over, so it takes no proposals. */
    bool transferring;
    bool amnesiac; /* The replica lost log records. It never votes again. */
    /* The replica needs entries that its leader has dropped, so it needs a snapshot. */
    bool behind_compaction;
    bool installing;
    bool changing; /* A change of members is not applied yet. */
    bool resting;
    /* The leader's generation. Without a leader, the highest to which the replica is bound. */
    struct base_generation generation;
    uint64_t leader; /* The replica that leads, as far as this one knows. 0: unknown. */
    uint32_t leader_node;
    /* The node of a member that has decided other entries than this replica. 0: there is none. */
    uint32_t contradicted_by;
    uint64_t decided, applied;
    struct base_generation barrier; /* The newest one that ready.apply or a snapshot has brought. */
    uint64_t last;                  /* Highest slot with an entry. */
    uint64_t durable;               /* See consensus_message. */
    /* Every member holds the slots up to here durably. The log may drop them once the flushed state
     * has them. */
    uint64_t floor;
    uint64_t majority_floor; /* A majority of the voters does. Even a large log drops no more. */
    uint64_t compacted;
    /* The applied state has every write that was acknowledged before this time of the driver's
     * clock. 0: unknown. Serves stale reads. */
    uint64_t fresh_at_ms;
    uint32_t inflight; /* Entries that are proposed and not yet decided. */
};

/* The leader's knowledge of one member. */
struct consensus_progress {
    uint64_t replica;
    uint64_t durable;
    uint64_t heard_ms; /* Time of the member's last answer. 0: none yet. */
    uint64_t decided;
    bool answers; /* It has answered this leader recently. */
    bool amnesiac, installing;
    bool has_members; /* `durable` covers the newest decided change of members. */
};

/* Counters of rare events, for coverage tables and metrics. They never influence behaviour. */
/* clang-format off */
#define CONSENSUS_COUNTERS(X)                                                                      \
    X(elections_started, NULL, TOTAL, "elections", "Elections in which this replica stood.")       \
    X(elections_won, NULL, TOTAL, "elections", "Elections that it won.")                           \
    X(stepped_down, NULL, TOTAL, "times", "How often it ceased to lead.")                          \
    X(adopted, NULL, TOTAL, "entries",                                                             \
      "Undecided entries of earlier leaders that a new leader kept.")                              \
    X(holes_filled, NULL, TOTAL, "entries", "No-ops that a new leader proposed for empty slots.")  \
    X(generation_mismatch, NULL, TOTAL, "slots",                                                   \
      "Slots that the leader called decided while this replica had an entry of another leader "    \
      "there, which it could not take for the decided one.")                                       \
    X(truncated, NULL, TOTAL, "entries",                                                           \
      "Entries that a follower dropped because its leader had others.")                            \
    X(caught_up, NULL, TOTAL, "entries", "Entries that were already decided when they came.")      \
    X(loaded, NULL, TOTAL, "entries",                                                              \
      "Entries that were read from the log and sent to another replica.")                          \
    X(retransmitted, NULL, TOTAL, "entries", "Entries that the leader sent again.")                \
    X(canvass_refused, NULL, TOTAL, "messages",                                                    \
      "How often this replica told another one that it would not vote for it.")                    \
    X(lease_waits, NULL, TOTAL, "times",                                                           \
      "How often an election waited for a lease that this replica had granted.")                   \
    X(voided, NULL, TOTAL, "entries", "Decided entries that had no effect.")                       \
    X(restart_waits, NULL, TOTAL, "times",                                                         \
      "Part of lease_waits: waits for leases granted before a restart.")                           \
    X(stale_dropped, NULL, TOTAL, "messages",                                                      \
      "Ignored messages of older generations, rounds or incarnations.")
/* clang-format on */

struct consensus_counters {
    CONSENSUS_COUNTERS(BASE_COUNTER_FIELD)
};

/* ---- For implementations ---- */

struct consensus_type {
    const char *name;                          /* In lower case. */
    const char *(*message_name)(uint8_t type); /* "HEARTBEAT", for example. Never NULL. */
    const char *generation_record_name, *decided_record_name; /* For consensus_format_ready. */
    struct consensus *(*create)(const struct base_allocator *allocator,
                                const struct consensus_config *config,
                                const struct consensus_boot *boot, uint64_t now_ms);
    void (*destroy)(struct consensus *machine);
    enum torc_status (*step)(struct consensus *machine, const struct consensus_event *event);
    void (*ready)(struct consensus *machine, struct consensus_ready *ret_ready);
    bool (*lease_holds)(const struct consensus *machine, uint64_t now_ms);
    void (*info)(const struct consensus *machine, struct consensus_info *ret_info);
    uint32_t (*progress)(const struct consensus *machine, struct consensus_progress *ret_progress);
    const struct consensus_counters *(*counters)(const struct consensus *machine);
    const struct consensus_entry *(*entry)(const struct consensus *machine, uint64_t slot);
    const struct consensus_members *(*members)(const struct consensus *machine, bool applied);
    void (*check)(const struct consensus *machine);
};

/* The first member of every implementation's struct. */
struct consensus {
    const struct consensus_type *type;
};

/* ---- Operations ---- */

/* Checks the invariants of a configuration. TORC_INVALID: it breaks one. */
enum torc_status consensus_config_check(const struct consensus_config *config) TORC_MUST_CHECK;

/* Creates a replica in the state that recovery found. `config` must pass consensus_config_check.
 * The machine borrows `allocator` until consensus_free. */
struct consensus *consensus_new(const struct consensus_type *type,
                                const struct base_allocator *allocator,
                                const struct consensus_config *config,
                                const struct consensus_boot *boot, uint64_t now_ms);
/* Releases all memory and references. NULL is a no-op. */
void consensus_free(struct consensus *machine);

/*
 * Takes one event. Only this function changes the machine's state. Statuses besides TORC_OK:
 *
 *   TORC_NOT_LEADER  propose, read, transfer, change: this replica does not lead
 *   TORC_FULL        propose, read: a window is full; try again after the next ready
 *   TORC_STALE       receive: the message has an older generation, round or incarnation; ignored
 *   TORC_MALFORMED   receive: no correct peer sends such a message; ignored
 *   TORC_NOT_FOUND   transfer: there is no such voter, or none that has answered recently
 *   TORC_BUSY        change, install: not now; try again later
 *   TORC_INVALID     change: it is more than one step, or takes the leader's vote
 *   TORC_CONDITION   change: the voters that answer are no quorum before it, or after it
 */
enum torc_status consensus_step(struct consensus *machine,
                                const struct consensus_event *event) TORC_MUST_CHECK;

/* Returns everything that the steps since the last call have made due. */
void consensus_ready(struct consensus *machine, struct consensus_ready *ret_ready);

/* True if a lease is valid at `now_ms`. Read the clock after taking the snapshot. */
bool consensus_lease_holds(const struct consensus *machine, uint64_t now_ms);
void consensus_info(const struct consensus *machine, struct consensus_info *ret_info);
/* Writes one item per member, in order of replica ids, and returns their number, at most
 * CONSENSUS_MEMBERS_MAX. Only a leader's numbers are meaningful. */
uint32_t consensus_progress(const struct consensus *machine,
                            struct consensus_progress *ret_progress);
/* The members after the newest change in the log, and those of the applied state. Borrowed until
 * the next step. */
const struct consensus_members *consensus_members(const struct consensus *machine);
const struct consensus_members *consensus_applied_members(const struct consensus *machine);

/* Borrowed until consensus_free. */
const struct consensus_counters *consensus_counters(const struct consensus *machine);
/* The entry that this replica has in a slot. Slots above `applied` are always
 * in memory. NULL: there is no entry, or it is applied and was dropped from memory. Borrowed until
 * the next step. */
const struct consensus_entry *consensus_entry_at(const struct consensus *machine, uint64_t slot);

/* Aborts if an invariant is broken. The cost is proportional to the window. */
void consensus_check(const struct consensus *machine);
/* Formats a ready for golden tests and traces: one action per line, fields that are 0 left out. The
 * text is stable. Returns the length that the whole text needs, as snprintf does. */
size_t consensus_format_ready(const struct consensus_type *type,
                              const struct consensus_ready *ready, char *buffer,
                              size_t buffer_size);

#endif /* TORC_PAXOS_CONSENSUS_H */
