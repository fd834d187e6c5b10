/*
 * shard/node/health/clock_watch -- notices that this machine's monotonic clock stood still for a while.
 *
 * A hypervisor that pauses a machine may stop its clocks too. The monotonic clock, which measures
 * leases, then goes on as if no time had passed, and a lease would outlive its end. Other clocks
 * show the gap: this machine's wall clock once it is set right, and the wall clocks of other nodes,
 * which come with every message. If one of them moves ahead by more than two clocks may drift
 * apart, the monotonic clock stood still. (Or the other clock was set forward: then leases end once
 * too early.)
 *
 * A message that travels longer makes its sender's clock look slower. So a clock is compared with
 * its highest lead of late, which belongs to the fastest message. This machine's own
 * wall clock does not travel, and is compared with its last reading.
 *
 * A lead must be forgotten in time, since the clock may be slow or set back. But the messages of a process
 * that was stopped may be of any age. So only the highest lead of some seconds of messages replaces an old
 * lead, and a silence does not count among those seconds.
 */
#ifndef TORC_SHARD_NODE_HEALTH_CLOCK_WATCH_H
#define TORC_SHARD_NODE_HEALTH_CLOCK_WATCH_H

#include <stdint.h>

enum {
    SHARD_CLOCK_WATCH_OWN = 0, /* In the place of a node: the wall clock of this machine. */
    SHARD_CLOCK_WATCH_NODES_MAX = 256,
    SHARD_CLOCK_WATCH_SLACK_MS = 10,     /* Clocks are read one after the other, rounded down. */
    SHARD_CLOCK_WATCH_DRIFT_PERCENT = 5, /* Leases allow for as much. */
    SHARD_CLOCK_WATCH_KEPT_MS = 10000, /* A lead that was not seen again for so long is replaced, */
    SHARD_CLOCK_WATCH_HEARD_MS = 3000, /* once lower ones have come for so long. */
    SHARD_CLOCK_WATCH_SILENCE_MS =
        1000, /* A pause between two messages counts for at most so long. */
};

struct shard_watched_lead {
    int64_t ms;       /* A wall clock less our monotonic clock. */
    uint64_t seen_ms; /* When that was. */
};

struct shard_watched_clock {
    uint32_t node;
    struct shard_watched_lead highest; /* The highest lead of late. */
    struct shard_watched_lead
        next;          /* The highest lead of the messages since that one was chosen. */
    uint64_t heard_ms; /* For how long those messages have come. */
    uint64_t last_ms;  /* When the last message came. */
};

struct shard_clock_watch {
    struct shard_watched_clock clocks[SHARD_CLOCK_WATCH_NODES_MAX];
    uint32_t count;
};

/* Takes the time `wall_ms` that a node's wall clock showed at `now_ms` of our monotonic clock;
 * `node` is a peer, or SHARD_CLOCK_WATCH_OWN. Returns how many milliseconds our monotonic clock has missed; 0: none.
 * Clocks past the table's bound are not watched. */
uint64_t shard_clock_watch(struct shard_clock_watch *watch, uint32_t node, uint64_t wall_ms,
                           uint64_t now_ms);

#endif /* TORC_SHARD_NODE_HEALTH_CLOCK_WATCH_H */
