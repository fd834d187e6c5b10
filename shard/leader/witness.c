#include "shard/leader/witness.h"

#include "lib/wire/owed.h"
#include "lib/wire/publisher.h"

/* The end of the log from before a restart only looks undecided, so a follower waits for a new entry. */
void shard_witness_follow(struct shard_witness *witness, const struct consensus_info *info)
{
    bool leads = info->role == CONSENSUS_LEADER;
    if (!witness->has_begun || (!leads && witness->undecided <= info->applied))
        witness->after = info->decided;
    if (leads || (witness->has_begun && info->last > info->decided && info->last != witness->last))
        witness->undecided = info->last;
    witness->last = info->last;
    witness->has_begun = true;
}

void shard_witness_applied(struct shard_witness *witness, uint64_t slot,
                           const struct shard_outcomes *outcomes)
{
    struct shard_outcome outcome;
    while (slot <= witness->after &&
           shard_outcomes_next(outcomes, &witness->after_cursor, &outcome))
        continue;
}

/* A leader's death closes the subscribers of keyspace notifications anyway, so followers leave those commits to it. */
void shard_witness_report(struct shard_witness *witness, const struct shard_outcomes *outcomes,
                          bool has_led, struct wire_publisher *publisher)
{
    const uint16_t wanted = has_led ? WIRE_OWES_EVENTS : WIRE_OWES_ANY_MESSAGE;
    struct shard_outcome outcome;
    while (publisher != NULL && shard_outcomes_next(outcomes, &witness->after_cursor, &outcome)) {
        if (outcome.kind == SHARD_ANSWERED && (wire_owed_tag(outcome.number) & wanted) != 0 &&
            wire_answer_status_of(outcome.answer) == WIRE_DONE)
            wire_publisher_note_commit(publisher, outcome.client, outcome.number);
    }
    witness->after_cursor = 0;
}
