/*
 * shard/leader/witness -- tells the sequencer about the applied commits whose senders owe messages, and then drops them
 * from the shard's list (shard/machine/state/owed.h). A new leader repeats what its predecessor has not dropped.
 */
#ifndef TORC_SHARD_LEADER_WITNESS_H
#define TORC_SHARD_LEADER_WITNESS_H

#include "shard/leader/leader.h"
#include "shard/machine/machine.h"

struct wire_publisher;

/* The owner sets the first two fields, and zeroes the others for each leadership. */
struct shard_witness {
    const struct shard_machine *machine;
    struct wire_publisher *publisher; /* NULL: nothing is reported. */
    bool has_reported;                /* The sealed part, */
    uint64_t mark;                    /* with this mark of the publisher. */
    uint64_t at_ms;
};

/* Call it only when its last entry is applied. Returns the slot of the entry that it has proposed, or 0. */
uint64_t shard_witness_turn(struct shard_witness *witness, uint64_t now_ms,
                            const struct shard_leader_sink *sink);
uint64_t shard_witness_wake_at(const struct shard_witness *witness);
/* Reports the whole list, for a roll call. */
void shard_witness_report_all(const struct shard_witness *witness);

#endif /* TORC_SHARD_LEADER_WITNESS_H */
