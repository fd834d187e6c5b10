/*
 * admin/services/follow/reporter -- tells the operator and the nodes how far a follower has come. It has a thread of its own,
 * since the follower may wait for minutes in one call.
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_REPORTER_H
#define TORC_ADMIN_SERVICES_FOLLOW_REPORTER_H

#include "admin/services/follow/position.h"
#include "ring/cluster/map.h"

enum admin_follow_phase {
    ADMIN_PHASE_WAITING,
    ADMIN_PHASE_RECEIVING, /* The reporter tells this one from WAITING by itself. */
    ADMIN_PHASE_CHECKING,
    ADMIN_PHASE_LOADING,
    ADMIN_PHASE_APPLYING,
    ADMIN_PHASE_STOPPED,
};

struct admin_follow_progress {
    enum admin_follow_phase phase;
    struct admin_follow_reach {
        uint64_t spool_id; /* The cluster has the whole snapshot of this spool, or 0, */
        uint64_t offset;   /* and its stream up to here. */
    } primaries[ADMIN_FOLLOW_PRIMARIES_MAX];
    uint64_t write_count; /* Commands that this process has applied. */
    uint64_t
        reached_unix_ms; /* Only without replicas: the cluster has all that the source had then. */
    const struct admin_error *trouble; /* Why the cluster takes no writes. NULL: it does. */
};

struct admin_reporter; /* Opaque. */

/* Borrows the replicas, one for each primary, or NULL without PSYNC. The cluster has all that the source had at `reached_unix_ms`. NULL: the system gives no
 * thread. */
struct admin_reporter *admin_reporter_start(struct admin_source_replica *const *replicas,
                                            size_t count, const struct cluster_map *map,
                                            uint64_t reached_unix_ms, bool json);
/* If the phase is STOPPED, the nodes get a last report. NULL is a no-op. */
void admin_reporter_stop(struct admin_reporter *reporter);

/* Both copy what they get. The first is cheap enough for each batch. */
void admin_reporter_tell(struct admin_reporter *reporter,
                         const struct admin_follow_progress *progress);
void admin_reporter_set_map(struct admin_reporter *reporter, const struct cluster_map *map);
/* Returns the present value of `reached_unix_ms`. */
uint64_t admin_reporter_reached_ms(struct admin_reporter *reporter);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_REPORTER_H */
