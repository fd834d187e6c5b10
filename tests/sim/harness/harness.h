/*
 * tests/sim/harness -- runs a few consensus cores over a simulated network and simulated disks. One
 * seed determines everything: the same seed gives the same run, to the byte.
 *
 *   options.c   what a seed draws                     network.c  packets and cut links
 *   world.c     the event queue and both phases       disk.c     a log that keeps whole batches
 *   node.c      a node's driver loop and restarts     oracle.c   checks the invariants
 *   faults.c    injects faults, sends client calls    main.c     seeds, coverage, replay
 *   oracle_paxos.c, oracle_raft.c  check what only one protocol guarantees
 *
 * Times in microseconds are true time. Each node has its own clock, which starts at any value and
 * runs fast or slow. A run has two phases. In the first, faults happen, and the oracle checks
 * safety after every step. In the second nothing fails, and within a bound the group must serve
 * requests and every replica must have applied everything.
 */
#ifndef TORC_TESTS_SIM_HARNESS_HARNESS_H
#define TORC_TESTS_SIM_HARNESS_HARNESS_H

#include <stdio.h>

#include "lib/base/hash.h"
#include "lib/base/prng.h"
#include "paxos/protocols.h"
#include "tests/sim/harness/disk.h"

enum {
    HARNESS_NODES_MAX = 6,
    /* Limit of queued events. A run that exceeds it has a message storm. */
    HARNESS_EVENTS_MAX = 4000,
};

struct harness_options {
    uint64_t seed;
    enum consensus_protocol protocol;
    uint32_t voters, learners;
    uint32_t loss, duplicates; /* Per mille of all messages. */
    uint64_t delay_us_min, delay_us_max;
    /* Per mille of the messages on a cut link that arrive late instead of never. */
    uint32_t delayed_by_cuts;
    uint32_t stragglers; /* Per mille of messages that take up to a hundred times as long. */
    uint64_t sync_us_min, sync_us_max;
    uint64_t turn_us_max; /* A node collects events for at most so long before it takes a ready. */
    uint64_t fault_us_mean; /* Mean time between two faults. */
    uint64_t client_us_mean;
    uint64_t chaos_us;           /* Length of the first phase. */
    uint32_t rate_min, rate_max; /* Speed of the clocks, per mille of true time. */
    bool partitions, crashes, power_losses, pauses, transfers, trims, damage;
    bool real_log; /* Use the product's log over a simulated device instead of a list of records. */
    bool same_incarnation; /* Restarts keep the incarnation. One mutant needs this. */
    uint32_t value_size_max;
    struct consensus_config config; /* The part that all nodes share. */
};

/* Counters of rare paths, added up over all seeds. A batch of seeds in which one stays zero proves
 * too little. */
#define HARNESS_COVERAGE_LIST(X)                                                                   \
    X(elections_started)                                                                           \
    X(elections_won)                                                                               \
    X(stepped_down)                                                                                \
    X(adopted)                                                                                     \
    X(generation_mismatch)                                                                         \
    X(caught_up)                                                                                   \
    X(loaded)                                                                                      \
    X(retransmitted)                                                                               \
    X(canvass_refused)                                                                             \
    X(lease_waits)                                                                                 \
    X(stale_dropped)                                                                               \
    X(process_crashes)                                                                             \
    X(power_losses)                                                                                \
    X(batches_lost)                                                                                \
    X(batches_torn)                                                                                \
    X(batches_kept)                                                                                \
    X(crashes_inside_a_turn)                                                                       \
    X(partitions)                                                                                  \
    X(ambushes)                                                                                    \
    X(pauses)                                                                                      \
    X(halts)                                                                                       \
    X(transfers)                                                                                   \
    X(handovers)                                                                                   \
    X(damaged_replicas)                                                                            \
    X(trims)                                                                                       \
    X(messages)                                                                                    \
    X(messages_lost)                                                                               \
    X(messages_duplicated)                                                                         \
    X(refused_behind)                                                                              \
    X(compacted_needed)                                                                            \
    X(proposals)                                                                                   \
    X(proposals_full)                                                                              \
    X(acknowledged)                                                                                \
    X(quorum_reads)                                                                                \
    X(lease_reads)                                                                                 \
    X(lease_reads_late)                                                                            \
    X(reads_failed)                                                                                \
    X(stale_reads_checked)                                                                         \
    X(single_voter_runs)                                                                           \
    X(learner_runs)

#define HARNESS_COVERAGE_OF_PAXOS(X) X(holes_filled) X(voided) X(promise_chunks)
#define HARNESS_COVERAGE_OF_RAFT(X)                                                                \
    X(truncated) X(mismatches) X(followers_full) X(stale_records_cut)

struct harness_coverage {
#define HARNESS_COVERAGE_FIELD(name) uint64_t name;
    HARNESS_COVERAGE_LIST(HARNESS_COVERAGE_FIELD)
    HARNESS_COVERAGE_OF_PAXOS(HARNESS_COVERAGE_FIELD)
    HARNESS_COVERAGE_OF_RAFT(HARNESS_COVERAGE_FIELD)
#undef HARNESS_COVERAGE_FIELD
};

/* ---- Events ---- */

enum harness_event_type {
    HARNESS_PACKET = 1,
    HARNESS_WAKE,   /* A node's timer fires. */
    HARNESS_TURN,   /* A node takes its ready. */
    HARNESS_SYNCED, /* A node's disk has finished a write. */
    HARNESS_LOADED,
    HARNESS_RESTART,
    HARNESS_RESUME,
    /* Second half of a lease read: the node checks the lease after it took the snapshot. */
    HARNESS_LEASE_READ,
    HARNESS_CLIENT,
    HARNESS_FAULT,
    /* Second half of the fault `ambush`: cuts off the leader `a` and restarts the node. */
    HARNESS_AMBUSH,
};

/* Shape of a broken network around one node. */
enum harness_shape {
    HARNESS_WHOLE,
    HARNESS_ALONE, /* The node and the others do not hear each other. */
    HARNESS_MUTE,  /* The node hears the others, and they do not hear it. */
    HARNESS_DEAF,  /* The others hear the node, and it does not hear them. */
    HARNESS_HUB,   /* Only the node has links, to all others. */
    HARNESS_CHAIN, /* Each node hears only its neighbours in the order of ids. */
};

struct harness_packet {
    struct consensus_message message;
    struct consensus_entry *entries; /* Each holds a reference to its value. */
};

struct harness_event {
    uint64_t at_us;
    uint64_t number; /* Order of creation; decides between events of the same time. */
    enum harness_event_type type;
    uint32_t node;
    uint32_t life; /* The event is dropped if the node has restarted since. 0: valid in any life. */
    struct harness_packet *packet;
    /* LOADED: first and last slot. LEASE_READ: slot of the snapshot, slot that it must include. */
    uint64_t a, b;
};

/* ---- Nodes ---- */

struct harness_read {
    uint64_t id;
    uint64_t must_hold; /* Highest slot whose effects any client had seen when the read began. */
    enum consensus_read_mode mode;
};

enum { HARNESS_READS_MAX = 64 };

struct harness_node {
    uint32_t index;
    uint64_t replica;
    struct consensus *machine; /* NULL while the node is down. */
    uint32_t life;             /* Counts restarts. Also the incarnation of the consensus core. */
    uint64_t started_us;
    int64_t clock_offset_us;
    uint32_t clock_rate;
    bool paused;
    /* Since when the clock has stood still, as under a stopped hypervisor. 0: it runs. */
    uint64_t halted_us;
    uint64_t wake_us; /* Time of the newest WAKE event; earlier ones are ignored. */
    bool turn_due;
    struct disk disk;
    uint64_t applied; /* Applied slot of the state. The content follows from the oracle's log. */
    uint64_t flushed; /* Applied slot that is certain to survive a crash. */
    bool amnesiac;
    struct harness_read reads[HARNESS_READS_MAX];
    uint32_t read_count;
    /* Highest generation of any promise or acknowledgement that the node sent. */
    struct base_generation highest_vote;
    /* Raft: the newest term in which the node acknowledged entries, and the last of them. */
    uint64_t acknowledged_term, acknowledged_slot;
    uint64_t checked_fresh_ms;
};

/* ---- The oracle ---- */

/* Identifies an entry, whichever replica holds it under whichever generation. */
struct oracle_identity {
    enum consensus_entry_kind kind;
    struct base_generation origin;
    uint64_t value; /* Number of the proposal; 0 for entries without a value. */
};

struct oracle_proposal {
    struct base_generation generation;
    struct oracle_identity identity;
    /* Raft: origin of the entry before it. None: not known. */
    struct base_generation origin_before;
    uint32_t holders; /* Bit set of the nodes that have durably accepted it at this generation. */
};

struct oracle_slot {
    bool decided;
    bool effective;
    struct oracle_identity identity;
    struct base_generation barrier; /* The barrier that holds after this slot. */
    struct oracle_proposal *proposals;
    uint32_t proposal_count;
    size_t proposal_capacity;
};

struct oracle_value {
    /* The node that proposed the value. Only this life of it answers the client. */
    uint32_t node, life;
    uint64_t slot;
};

/* From at_us on, clients had seen the effects of slots up to `slot`. */
struct oracle_seen {
    uint64_t at_us, slot;
};

struct oracle {
    struct oracle_slot *slots; /* Indexed by slot; element 0 is not used. */
    size_t slot_capacity;
    struct oracle_value *values;
    size_t value_capacity;
    uint64_t value_count;
    /* Highest decided slot that any node has applied. All slots below are decided too. */
    uint64_t last;
    struct oracle_seen *seen;
    size_t seen_capacity;
    size_t seen_count;
    struct base_generation *leaders; /* Raft: the leader of each term. */
    size_t leader_capacity;
    uint64_t last_term; /* Raft: slot `last` was committed in this term or before. */
};

struct harness;

/* The checks that differ between the protocols. */
struct oracle_protocol {
    /* Checks before a message leaves that everything it implies holds. */
    void (*send)(struct harness *harness, struct harness_node *node,
                 const struct consensus_message *message);
    /* Whether the durable records make this the decided entry of slot `s`. */
    bool (*is_decided)(struct harness *harness, uint64_t s, struct oracle_identity identity);
    /* Optional. The node has recovered. */
    void (*started)(struct harness *harness, const struct harness_node *node);
    /* Optional. The node has taken a step. */
    void (*stepped)(struct harness *harness, const struct harness_node *node,
                    const struct consensus_info *info);
};

extern const struct oracle_protocol oracle_paxos, oracle_raft;

struct harness {
    struct harness_options options;
    const struct consensus_type *type;
    const struct oracle_protocol *checks;
    struct base_prng prng;
    const struct base_allocator *allocator;
    struct base_pool pool;
    uint64_t now_us;
    uint64_t event_number;
    struct harness_event *heap;
    size_t heap_capacity;
    size_t heap_count;
    struct consensus_member members[HARNESS_NODES_MAX];
    uint32_t node_count;
    struct harness_node nodes[HARNESS_NODES_MAX];
    bool cut[HARNESS_NODES_MAX][HARNESS_NODES_MAX]; /* Indexed by [from][to]. */
    bool healed;
    bool scripted; /* No random faults: a test cuts the links itself. */
    uint64_t read_id;
    /* Slot of a value that was proposed and acknowledged in the second phase; 0: none yet. */
    uint64_t healed_slot;
    bool healed_read;
    uint64_t hash; /* Hash of all messages, records and applied slots. */
    bool trace;
    struct harness_coverage *coverage;
    struct oracle oracle;
};

/* Prints the seed and what went wrong, then ends the process with status 1. */
[[noreturn]] __attribute__((format(printf, 2, 3))) void harness_fail(const struct harness *harness,
                                                                     const char *format, ...);

/* options.c */
void harness_options_draw(struct harness_options *options, uint64_t seed);
void harness_options_print(const struct harness_options *options, FILE *out);

/* world.c */
void harness_init(struct harness *harness, const struct harness_options *options,
                  struct harness_coverage *coverage);
/* Runs both phases. Returns the hash. */
uint64_t harness_run(struct harness *harness);
/* Handles all events until `until_us`. */
void harness_run_until(struct harness *harness, uint64_t until_us);
void harness_fini(struct harness *harness);
void harness_push(struct harness *harness, struct harness_event event);
uint64_t harness_draw(struct harness *harness, uint64_t min, uint64_t max);
bool harness_chance(struct harness *harness, uint32_t per_mille);
void harness_hash_add(struct harness *harness, uint64_t number);
/* Begins the second phase: restarts or resumes every node, repairs every link and stops losing
 * messages. */
void harness_heal(struct harness *harness);
/* Returns true when a write and a read of the second phase have succeeded and all replicas have
 * applied the same slots. */
bool harness_converged(const struct harness *harness);

/* node.c */
uint64_t node_clock_ms(const struct harness *harness, const struct harness_node *node);
/* Returns the first true time at which the node's clock shows `ms`. */
uint64_t node_true_us(const struct harness_node *node, uint64_t ms);
void node_start(struct harness *harness, struct harness_node *node);
void node_crash(struct harness *harness, struct harness_node *node, bool power);
void node_info(const struct harness_node *node, struct consensus_info *ret_info);
/* Gives the core one event. Its ready follows in a later turn. */
enum torc_status node_step(struct harness *harness, struct harness_node *node,
                           struct consensus_event event);
void node_handle(struct harness *harness, struct harness_node *node,
                 const struct harness_event *event);
void node_propose(struct harness *harness, struct harness_node *node);
/* Ends a pause. */
void node_resume(struct harness *harness, struct harness_node *node);
void node_read(struct harness *harness, struct harness_node *node, enum consensus_read_mode mode);

/* network.c */
void network_send(struct harness *harness, const struct consensus_message *message);
void network_packet_free(struct harness *harness, struct harness_packet *packet);

/* faults.c */
void faults_inject(struct harness *harness);
void faults_client_call(struct harness *harness);
void faults_ambush(struct harness *harness, const struct harness_event *event);
void harness_cut(struct harness *harness, enum harness_shape shape, uint32_t center);

/* oracle.c */
void oracle_fini(struct oracle *oracle, const struct base_allocator *allocator);
struct oracle_slot *oracle_slot_at(struct harness *harness, uint64_t slot);
struct oracle_identity oracle_identity_of(const struct consensus_entry *entry);
bool oracle_same(struct oracle_identity a, struct oracle_identity b);
/* S6: a generation has one value per slot. Returns the proposal of this entry. */
struct oracle_proposal *oracle_proposal_of(struct harness *harness,
                                           const struct consensus_entry *entry);
/* Whether a bit set of nodes has a majority of the voters. */
bool oracle_is_majority(const struct harness *harness, uint32_t nodes);
/* S10: fails if the sender of a message that counts as a vote has lost its log. */
void oracle_check_voter(struct harness *harness, const struct harness_node *node,
                        const struct consensus_message *message);
uint64_t oracle_propose(struct harness *harness, const struct harness_node *node);
void oracle_proposed(struct harness *harness, uint64_t value, uint64_t slot);
/* Checks before a message leaves that everything it implies holds. */
void oracle_send(struct harness *harness, struct harness_node *node,
                 const struct consensus_message *message);
void oracle_apply(struct harness *harness, struct harness_node *node,
                  const struct consensus_apply *apply);
/* Notes that a client has seen the effects of slots up to `slot`. */
void oracle_seen(struct harness *harness, uint64_t slot);
uint64_t oracle_seen_now(const struct harness *harness);
/* Checks a read that is answered from a state at `applied`. When it began, clients had seen
 * `must_hold`. */
void oracle_read(struct harness *harness, const struct harness_node *node, uint64_t applied,
                 uint64_t must_hold);
/* Notes that the node has durably accepted an entry (slot 0: a promise). */
void oracle_durable(struct harness *harness, const struct harness_node *node,
                    const struct consensus_entry *entry);
void oracle_record(struct harness *harness, struct harness_node *node,
                   const struct consensus_record *record);
/* Checks the invariants after each step of a node. */
void oracle_check(struct harness *harness, struct harness_node *node);

#endif /* TORC_TESTS_SIM_HARNESS_HARNESS_H */
