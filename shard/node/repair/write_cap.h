/*
 * shard/node/repair/write_cap -- computes how fast clients may write to a shard so that the rebuild of one of its
 * replicas ends, and how long the catch-up takes then. Pure. All rates are bytes of entries per second.
 */
#ifndef TORC_SHARD_NODE_REPAIR_WRITE_CAP_H
#define TORC_SHARD_NODE_REPAIR_WRITE_CAP_H

#include <stdint.h>

enum { REBUILD_CAP_MIN = 64 << 10 }; /* A rebuild never stops the writes. */

struct rebuild_facts {            /* Any values are safe, since some come from a peer. */
    bool is_short;                /* The room for the log runs short. */
    uint64_t room_bytes;          /* The log may keep so much more for this rebuild. */
    uint64_t running_ms, left_ms; /* The copy's times. left_ms is 0 if there is no estimate. */
    uint64_t speed;               /* The catch-up's rate. 0: it is not measured yet. */
    uint64_t stalled_ms;          /* Time since the rebuild last advanced. */
};

/* Returns the cap, or 0 if the rebuild needs none. */
uint64_t rebuild_write_cap(const struct rebuild_facts *facts);

struct rebuild_catch_up {
    uint64_t behind_bytes, write_rate;
    uint64_t copy_left_ms; /* The replica falls further behind for so long. */
    uint64_t speed;        /* Above 0. */
};

/* Estimates the time from the end of the copy until the replica has caught up. Any values are safe. */
uint64_t rebuild_catch_up_ms(struct rebuild_catch_up facts);

struct rebuild_meter { /* Averages the growth of a counter over about the last two seconds. */
    uint64_t total, at_ms;
    uint64_t measured_ms;
    uint64_t rate;
};

/* Takes the counter's present value. A meter begins with `total` and `at_ms` set, and the rest zero. */
void rebuild_meter_note(struct rebuild_meter *meter, uint64_t total, uint64_t now_ms);

#endif /* TORC_SHARD_NODE_REPAIR_WRITE_CAP_H */
