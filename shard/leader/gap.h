/*
 * shard/leader/gap -- leaves a gap between two long transactions, in which the short requests that have waited
 * get their keys (docs/understand/long-transactions.md).
 *
 * A request on several keys holds no lock while it waits, and a refused one has no place in any queue. Long
 * transactions that follow each other would never leave it a moment with all its keys free. So once a stage commits
 * while short requests starve, the leader opens no stage until those requests have stopped coming. A request that only
 * meets a brief stage does not starve. Otherwise each script that lists keys would wait for a gap.
 */
#ifndef TORC_SHARD_LEADER_GAP_H
#define TORC_SHARD_LEADER_GAP_H

#include "shard/machine/machine.h"

enum {
    SHARD_GAP_MS = 400, /* Longer than a coordinator or a router pauses after it has met a lock. */
    SHARD_GAP_NEXT_MS = 800, /* Longer than a long transaction pauses after it has given way. */
    SHARD_GAP_PATIENCE_MS =
        200, /* A request starves if it comes again after this time, or meets a stuck lock. */
    SHARD_GAP_WAITERS = 13,
};

struct shard_gap_waiter {
    uint64_t last_time;              /* A request keeps it in all its tries. */
    uint64_t last_ms, starves_at_ms; /* By the stamp. The first is the time of its latest try. */
};

/* All zero: no request waits. */
struct shard_gap {
    bool has_waiter; /* A starving request has come since the last turn. */
    bool has_begun;
    uint64_t until_ms;
    struct shard_gap_waiter waiters[SHARD_GAP_WAITERS];
    /* When the oldest long transaction began that has given way, and until when it comes first. */
    uint64_t next_unix_us, next_until_ms;
};

/* Call it for each try of a request, or of its part, that may have to wait for a lock here or in another shard. */
void shard_gap_note(struct shard_gap *gap, struct shard_machine *machine,
                    const struct wire_request *request, uint64_t stamp);

void shard_gap_turn(struct shard_gap *gap, const struct shard_machine *machine, uint64_t now_ms);

/* Whether the request would open a stage in a gap, or before an older transaction that has given way. Its transaction
 * must then begin again. It must not wait, since an older one may wait for its locks in other shards.
 * `stamp`: the clock that an entry would get now. */
bool shard_gap_refuses(struct shard_gap *gap, const struct shard_machine *machine,
                       const struct wire_request *request, uint64_t stamp, uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_GAP_H */
