/*
 * tests/sim/lockstep -- runs one operation on real nodes, with a router's real courier as the client,
 * and records what they send, store and apply. ./dev demo prints such runs, and costs_test.c counts
 * them.
 *
 * Each shard has three nodes of its own. A message takes one millisecond, and so does a sync.
 * Timeouts are the presets of torc-shard and torc-router. Nothing is random: two runs are the same
 * up to the step at which their plans differ.
 */
#ifndef TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_H
#define TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_H

#include <stddef.h>
#include <stdint.h>

enum {
    LOCKSTEP_SHARDS_MAX = 2,
    LOCKSTEP_REPLICAS = 3,
    /* Places are the client and the nodes. Shard A has the nodes 1 to 3, and shard B 4 to 6. */
    LOCKSTEP_CLIENT = 0,
    LOCKSTEP_PLACES = 1 + LOCKSTEP_SHARDS_MAX * LOCKSTEP_REPLICAS,
    LOCKSTEP_BALANCE = 100,       /* The value of each shard's key before the operation. */
    LOCKSTEP_AMOUNT = 30,         /* The operation takes this from A's key, and adds it to B's. */
    LOCKSTEP_PARTITION_MS = 5000, /* Longer than the timeouts of three-phase commit. */
    LOCKSTEP_TEXT_SIZE = 160,
};

/* ---- The plan ---- */

enum lockstep_consensus { LOCKSTEP_PAXOS, LOCKSTEP_RAFT };
enum lockstep_commit { LOCKSTEP_ONE_SHARD, LOCKSTEP_TWO_PHASE, LOCKSTEP_THREE_PHASE };

enum lockstep_fault {
    LOCKSTEP_NO_FAULT,
    /* After step `at`, the leader of shard `victim` dies, or its candidate if it has no leader. The
     * node's unsynced records are lost, and so are its messages that are under way. */
    LOCKSTEP_KILL,
    /* After step `at`, the shards cannot reach each other for LOCKSTEP_PARTITION_MS. */
    LOCKSTEP_PARTITION,
    LOCKSTEP_LOSS, /* Message number `at` of the operation is lost, counted from 1. */
};

struct lockstep_plan {
    enum lockstep_consensus consensus;
    enum lockstep_commit commit;
    bool elects_first; /* Shard A has no leader when the run begins. */
    /* Messages and syncs inside a shard, and what followers apply, make no events. */
    bool hides_consensus;
    enum lockstep_fault fault;
    uint32_t at;
    uint32_t victim; /* 0: shard A. 1: shard B. */
};

/* ---- The run ---- */

enum lockstep_kind {
    LOCKSTEP_SENDS = 1, /* A message to or from the client, or inside a shard. */
    LOCKSTEP_TELLS,     /* A message of the commit protocol, from shard to shard. */
    LOCKSTEP_SYNCS,     /* A record is durable. */
    LOCKSTEP_APPLIES,   /* A leader applies an entry. */
    LOCKSTEP_FOLLOWS,   /* A follower applies an entry. */
    LOCKSTEP_LEADS,     /* A node has won an election. */
    LOCKSTEP_HAS_REPLY, /* The client has the outcome of its request. */
    LOCKSTEP_DIES,      /* The faults of the plan. */
    LOCKSTEP_NETWORK_CUT,
    LOCKSTEP_NETWORK_HEALS,
};

struct lockstep_event {
    enum lockstep_kind kind;
    uint32_t step;     /* From 1. The events of a step happen at the same time. */
    uint64_t ms;       /* Since the first event. */
    uint32_t from, to; /* Sets of places, a bit for each. Only messages have `to`. */
    /* The type of the message or record, or the last operation of the entry. Static memory. */
    const char *name;
    const char *variant; /* Tells events of one name apart, such as votes. "": none. */
    char text[LOCKSTEP_TEXT_SIZE];
    bool is_lost;
};

struct lockstep_costs { /* Heartbeats and their answers do not count. */
    uint32_t messages, syncs, entries;
    uint32_t between_shards; /* Part of `messages`. */
};

struct lockstep_key {
    const char *name;
    int64_t value; /* The same on all living replicas. */
    /* How often the operation has changed the key. -1: no number of times explains the value. */
    int changes;
};

struct lockstep_run {
    /* Leaves out a message that repeats one since the last event of another kind, and messages to
     * dead nodes. */
    struct lockstep_event *events;
    size_t event_count, event_capacity;
    uint32_t step_count;
    struct lockstep_costs costs;
    const char *lost; /* LOCKSTEP_LOSS: the name of the lost message. */

    /* False: the run reached its time limit with a request, a lock or an entry still open. */
    bool has_ended;
    bool is_acknowledged;
    /* The first try took effect: the entry that the first leader proposed, or the first attempt of
     * the transaction. */
    bool first_try_counts;
    /* Times as in events: the client's request, its reply, and the last change of a value on any
     * replica. */
    uint64_t request_ms, reply_ms, changed_ms;
    uint32_t key_count;
    struct lockstep_key keys[LOCKSTEP_SHARDS_MAX];
};

/* Runs the plan to its end. Release the run with lockstep_run_fini. */
void lockstep_run(const struct lockstep_plan *plan, struct lockstep_run *ret_run);
void lockstep_run_fini(struct lockstep_run *run);

/* Returns the promise that the run has broken, as a sentence, or NULL. */
const char *lockstep_flaw(const struct lockstep_run *run);
/* Returns the first event of a kind, or NULL. `name` NULL: with any name. */
const struct lockstep_event *lockstep_find(const struct lockstep_run *run, enum lockstep_kind kind,
                                           const char *name);
/* Returns the names of a set of places, such as "A1 A3", in `text`. */
const char *lockstep_names(uint32_t places, char text[LOCKSTEP_TEXT_SIZE]);
/* Appends to a text of LOCKSTEP_TEXT_SIZE bytes, and cuts off what does not fit. */
void lockstep_append(char *text, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif /* TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_H */
