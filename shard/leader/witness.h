/*
 * shard/leader/witness -- tells the sequencer about the applied commits whose senders owe messages
 * (docs/understand/pubsub.md#late-commits).
 *
 * A leader may die between such a commit and its report. So a follower reports too, if it had the entry before that was
 * decided. A majority did. Entries that a replica only replays or catches up with are left out: the sequencer may have
 * forgotten their senders, and would close the subscribers.
 */
#ifndef TORC_SHARD_LEADER_WITNESS_H
#define TORC_SHARD_LEADER_WITNESS_H

#include "paxos/consensus.h"
#include "shard/machine/machine.h"

struct wire_publisher;

/* All zero at first. */
struct shard_witness {
    bool has_begun;
    uint64_t last;       /* The last slot of the log in the turn before. */
    uint64_t undecided;  /* The last slot that it has seen undecided. */
    uint64_t after;      /* It reports the entries behind this slot, */
    size_t after_cursor; /* whose outcomes begin here. */
};

/* Call it in each turn, before the replica applies entries. */
void shard_witness_follow(struct shard_witness *witness, const struct consensus_info *info);
/* Call it when an entry has added its outcomes. */
void shard_witness_applied(struct shard_witness *witness, uint64_t slot,
                           const struct shard_outcomes *outcomes);
/* Call it when the applied changes are written, and then clear the outcomes. `has_led`: the replica was the leader while it
 * had these entries. `publisher` NULL: nothing is reported. */
void shard_witness_report(struct shard_witness *witness, const struct shard_outcomes *outcomes,
                          bool has_led, struct wire_publisher *publisher);

#endif /* TORC_SHARD_LEADER_WITNESS_H */
