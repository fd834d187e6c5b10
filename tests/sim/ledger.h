/*
 * tests/sim/ledger -- the facts about every group's log, as somebody sees them who sees all nodes:
 * what was proposed, what each node has synced, and what is therefore decided. Checkers compare
 * what nodes say with these facts.
 *
 * witness.c writes the ledger from what nodes hand to their logs and what recoveries find. It never
 * takes a node's word for something being decided: a value is decided once a majority of the
 * group's voters has accepted it at one generation in synced storage. In Raft that holds only for
 * the generation that made the entry, and decides the entries before it too.
 *
 * A value is stored as a hash of its kind, its first generation and its bytes. "Logged" means
 * handed to the log of a node in its present life; "synced" means that it survives a power loss.
 */
#ifndef TORC_TESTS_SIM_LEDGER_H
#define TORC_TESTS_SIM_LEDGER_H

#include "shard/group/codec.h"
#include "shard/txn/attempt.h"
#include "tests/sim/sim.h"

/* A value that was proposed for a slot at a generation. */
struct ledger_proposal {
    uint64_t slot;
    struct base_generation generation;
    uint64_t value;
    size_t size;        /* The bytes of the value. */
    uint32_t next;      /* The next proposal for the same slot. 0: none. */
    uint32_t acceptors; /* Bits of nodes that have accepted and synced it at some time. */
    uint32_t members;   /* Their majority decides it: an index of ledger_group.members. */
    uint32_t previous;  /* Raft: the entry before it in its leader's log. 0: none. */
    bool inherited;     /* Raft: an earlier leader made it, so no count of copies decides it. */
    enum consensus_entry_kind kind;
    struct base_generation origin; /* The first generation at which the value was proposed. */
    uint64_t counters;             /* Bits of keys: the counters that its requests add to. */
    uint64_t last_time;            /* The lowest last time of these requests. */
    bool moves;                    /* The entry changes the state of a vnode. */
    bool takes_records;            /* The entry also brings request records from another group. */
};

struct ledger_slot {
    uint64_t decided;               /* The value. 0: none yet. */
    uint32_t proposals;             /* The newest one. 0: none. */
    uint32_t logged[SIM_NODES_MAX]; /* The proposal in each node's newest logged record. 0: none. */
    uint32_t synced[SIM_NODES_MAX]; /* The proposal in each node's newest synced record. 0: none. */
    uint32_t found; /* The proposal in the newest record that the current recovery found. */
};

/* The replica of a group on a node. */
struct ledger_replica {
    uint64_t id;        /* 0: there is none. */
    uint64_t dropped;   /* The highest id of a replica that has run here and was deleted. */
    uint64_t installed; /* The slot of its last snapshot. */
    bool birth_logged, birth_synced; /* The record with which it begins. */
    uint32_t birth_incarnation;      /* The node's, when it wrote that record. */
    bool has_begun;                  /* It has written something after that record. */
    bool drop_logged, drop_synced;   /* The record that deletes it. */
    bool damaged;                    /* Its log lost records: it must never vote again. */
    struct base_generation promise_logged, promise_synced;
    uint64_t mark_logged, mark_synced; /* Slots up to here are marked as decided. */
    uint64_t last;                     /* The highest slot that was ever logged. */
    uint64_t applied;                  /* In this life, as far as check_applied has looked. */
    uint64_t trimmed;                  /* Its log may have dropped the slots up to here. */
    uint64_t decided_synced;           /* It had the decided values up to here in synced storage. */
    /* `vote`: the highest generation that it has voted for, in all its lives. `vote_us`: when it
     * first did. `vote_before`: the highest generation that it had voted for before that time. */
    struct base_generation vote, vote_before;
    uint64_t vote_us;
    /* The proposals of its newest records of entries, and of the one before its newest promise. In
     * Raft its log ends there. 0: unknown. */
    uint32_t tail_logged, tail_synced, tail_at_promise;
    bool tail_in_doubt; /* A snapshot has come since, which may have replaced the log. */
};

struct ledger_generation {
    struct base_generation generation;
    uint32_t promises; /* Bits of nodes that promised it and reported all that they had accepted. */
    uint64_t owner;    /* The replica that stands with it. */
    bool leads;        /* A majority had promised it when it first proposed. */
    /* Raft: */
    uint64_t voters[SIM_NODES_MAX]; /* The replica on each node that has voted for it. 0: none. */
    uint64_t last, last_term;       /* The candidate's last entry, by its requests for votes. */
    uint32_t newest;                /* The newest entry that its leader has made. 0: none. */
};

/* A change that was proposed, or the first members (slot 0). */
struct ledger_members {
    uint64_t slot, value;
    struct consensus_members members;
};

/* At `at_us`, writes up to `slot` had been answered. */
struct ledger_answered {
    uint64_t at_us, slot;
};

/* The time at which a first value was decided at a generation. */
struct ledger_reign {
    uint64_t at_us;
    uint64_t decided_before; /* ledger_group.decided until then. */
    struct base_generation generation;
};

struct ledger_group {
    struct ledger_slot *slots;
    size_t slots_capacity;
    uint64_t decided; /* Every slot up to here is decided. */
    struct ledger_replica replicas[SIM_NODES_MAX];
    struct ledger_members *members;
    size_t members_count, members_capacity;
    uint64_t floor, majority_floor; /* The highest that a leader has told. */
    uint64_t
        dropped_for_room; /* A log has dropped slots up to here because its disk was nearly full. */
    uint64_t unreadable;  /* The highest applied slot whose entry a start has found corrupt. */
    uint64_t effects;     /* check_effects.c has looked at the slots up to here. */
    struct base_generation barrier; /* The newest barrier in these slots. */
    uint64_t moved;                 /* The last of these slots that changed the state of a vnode. */
    /* In both arrays times and values rise. */
    struct ledger_answered *answered;
    size_t answered_count, answered_capacity;
    struct ledger_reign *reigns;
    size_t reign_count, reigns_capacity;
    struct ledger_generation *generations;
    size_t generation_count, generations_capacity;
};

/* A request that writes, and where it was executed. */
struct ledger_effect {
    struct wire_client_id client;
    uint64_t number;
    uint32_t group;
    uint64_t slot;     /* 0: not executed yet. */
    bool is_refused;   /* Its record says that it has changed nothing. */
    uint64_t counters; /* A bit for each counter that it adds to. */
    int64_t *deltas;   /* By the number of the key. NULL: it adds to no counter. */
    /* With three-phase commit: its last attempt that was proposed for PRECOMMIT, and its last time. */
    struct txn_attempt attempt;
    uint64_t last_time;
};

struct ledger_effects {
    struct ledger_effect *list;
    size_t count, capacity;
    uint32_t *table; /* A hash table of request ids: places in the list, counted from 1. */
    size_t table_size;
    uint64_t unsure; /* Bits of counters. Nobody saw whether some request has added to them. */
};

/* Scratch memory of check_codec.c. */
struct ledger_codec {
    uint64_t seen; /* Messages. */
    uint8_t *encoded;
    size_t encoded_capacity;
    struct shard_codec_outbox *outbox;
    struct base_pool pool;
    struct consensus_entry *entries;
    size_t entries_capacity;
};

/* An entry in a message. */
struct ledger_entry {
    uint64_t slot;
    struct base_generation generation;
    uint64_t value;
};

/* A record that the present recovery has found. */
struct ledger_found {
    uint32_t group, proposal;
    uint64_t slot;
    bool learned;
};

struct ledger {
    const struct base_allocator *allocator;
    const uint64_t *now_us;
    struct ledger_group groups[SIM_GROUPS_MAX];
    struct ledger_proposal *proposals; /* Counted from 1. */
    size_t proposal_count, proposals_capacity;
    uint64_t decided_size;                /* Bytes of all decided values. */
    uint32_t incarnations[SIM_NODES_MAX]; /* The newest of each node. */
    uint64_t batches[SIM_NODES_MAX];      /* The last synced batch of each node's log. */
    struct ledger_found *found;
    size_t found_count, found_capacity;
    struct ledger_effects effects;
    struct ledger_codec codec;
    uint64_t *maps;     /* The hash of each version of the cluster map. 0: not seen yet. */
    uint64_t maps_base; /* The version of maps[0]. See sim_base_of. */
    size_t maps_capacity;
    struct ledger_entry *entries; /* The entries of the message that witness.c looks at. */
    size_t entries_capacity;
};

void ledger_init(struct sim *sim);
void ledger_fini(struct sim *sim);
/* Adds the replicas of a group, as sim->groups names them. */
void ledger_add_group(struct sim *sim, uint32_t group);

/* Returns false once a recovery has named the group. Its log goes back then, and holds entries that no
 * majority has decided. */
bool ledger_follows(const struct sim *sim, uint32_t group);

/* Returns the hash that stands for a value. Never 0. */
uint64_t ledger_value(enum consensus_entry_kind kind, struct base_generation origin,
                      struct base_bytes bytes);
/* The pointer is valid until the next call with a higher slot. */
struct ledger_slot *ledger_slot(struct ledger *ledger, uint32_t group, uint64_t slot);
/* The pointer is valid until the next ledger_add. */
const struct ledger_proposal *ledger_proposal(const struct ledger *ledger, uint32_t number);
/* Returns the number of a slot's proposal at a generation, or 0. */
uint32_t ledger_find(const struct ledger *ledger, const struct ledger_slot *slot,
                     struct base_generation generation);
/* Returns the number of one of a slot's proposals with this value, or 0. */
uint32_t ledger_find_value(const struct ledger *ledger, const struct ledger_slot *slot,
                           uint64_t value);
uint32_t ledger_add(struct ledger *ledger, struct ledger_slot *slot,
                    const struct ledger_proposal *proposal);
/* Returns the replica of a group on a node, or NULL. */
struct ledger_replica *ledger_replica(struct ledger *ledger, uint32_t group, uint32_t node);
/* Forgets the node's last replica of the group, since it builds this one. */
void ledger_new_replica(struct ledger *ledger, uint32_t group, uint32_t node, uint64_t id);
/* Notes that the records of a replica no longer tell where its log ends. */
void ledger_forget_tail(struct ledger_replica *replica);
void ledger_add_members(struct ledger *ledger, uint32_t group,
                        const struct ledger_members *members);
/* Returns the index of the members after the newest change up to the slot that the generation has
 * proposed, or that is decided in a slot where it has proposed nothing. */
uint32_t ledger_members_at(const struct ledger *ledger, uint32_t group, uint64_t slot,
                           struct base_generation generation);
const struct consensus_members *ledger_decided_members(const struct ledger *ledger, uint32_t group,
                                                       uint64_t slot);
uint32_t ledger_voters(const struct consensus_members *members); /* Bits of nodes. */
/* Returns true if these nodes (bits) have a majority of the voters, and during a swap of both sets. */
bool ledger_quorum(const struct consensus_members *members, uint32_t nodes);
struct ledger_generation *ledger_generation(struct ledger *ledger, uint32_t group,
                                            struct base_generation generation);
/* Records that a node has accepted a proposal in synced storage. Returns false if that would decide
 * a second value for the slot. */
bool ledger_accepted(struct ledger *ledger, uint32_t group, uint64_t slot, uint32_t proposal,
                     uint32_t node);
/* Returns true if the synced log of a node had the decided value of every slot up to this one. */
bool ledger_has_synced(struct ledger *ledger, uint32_t group, uint32_t node, uint64_t slot);

#endif /* TORC_TESTS_SIM_LEDGER_H */
