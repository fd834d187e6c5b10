#include "shard/leader/witness.h"

#include "lib/base/deadline.h"
#include "lib/wire/publisher.h"
#include "shard/machine/state/owed.h"

/* The list must stay fresh: the sequencer forgets a sender 4 s after its exit, and would then close the subscribers. */
enum { INTERVAL_MS = 100 };

/* Returns the mark of the report, or 0. */
static uint64_t report(const struct shard_witness *witness, struct base_bytes commits)
{
    if (witness->publisher == NULL || commits.size == 0)
        return 0;
    return wire_publisher_add(
        witness->publisher, (struct wire_published){.kind = WIRE_COMMITS_APPLIED, .text = commits});
}

void shard_witness_report_all(const struct shard_witness *witness)
{
    (void)report(witness, shard_owed_all(witness->machine));
}

uint64_t shard_witness_wake_at(const struct shard_witness *witness)
{
    return shard_owed_all(witness->machine).size > 0 ? witness->at_ms : BASE_NEVER;
}

uint64_t shard_witness_turn(struct shard_witness *witness, uint64_t now_ms,
                            const struct shard_leader_sink *sink)
{
    if (now_ms < shard_witness_wake_at(witness))
        return 0;
    if (!witness->has_reported) {
        witness->mark = report(witness, shard_owed_sealed(witness->machine));
        witness->has_reported = true;
    }
    if (witness->mark != 0 && !wire_publisher_is_taken(witness->publisher, witness->mark)) {
        witness->at_ms = now_ms + INTERVAL_MS;
        return 0;
    }
    uint8_t request[256];
    const uint64_t slot = sink->propose_entry(
        sink->context, base_bytes_of(request, shard_reported_write(request, sizeof(request))));
    witness->has_reported = slot == 0;
    return slot;
}
