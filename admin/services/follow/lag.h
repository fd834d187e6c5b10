/*
 * admin/services/follow/lag -- tells from the offsets of source and cluster how old the cluster's data is. Pure.
 *
 * The stream has no times, so this notes when the source was seen at which offset.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_LAG_H
#define TORC_ADMIN_SERVICES_FOLLOW_LAG_H

#include <stddef.h>
#include <stdint.h>

enum {
    ADMIN_LAG_NOTES_MAX = 512,
    ADMIN_LAG_CLOSE_MS = 2000, /* A cluster with a smaller lag has caught up. */
    ADMIN_LAG_TREND_MS = 5000,
};

/* All zero at first, except for `reached_ms`. */
struct admin_lag {
    uint64_t reached_ms; /* The cluster has all that the source had at this time. */
    struct {
        uint64_t at_ms, offset;
    } notes[ADMIN_LAG_NOTES_MAX]; /* Ascending, and all beyond the cluster's offset. */
    size_t count;
    uint64_t source_offset;
    uint64_t trend_from_ms, trend_from_bytes;

    /* The results of the last update. */
    uint64_t bytes, ms;
    bool
        catches_up; /* The lag is small, or had fewer bytes at the end of the last 5 s than before. */
};

struct admin_lag_sight {
    uint64_t now_ms;
    uint64_t applied_offset, source_offset;
    bool is_connected; /* Otherwise the source may be further. */
};

void admin_lag_update(struct admin_lag *lag, struct admin_lag_sight sight);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_LAG_H */
