/*
 * admin/data/source/topology -- checks for `import` that no other server than the source takes writes, and that
 * a pause will not make Sentinel promote one. It prints a warning about what it cannot check.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_TOPOLOGY_H
#define TORC_ADMIN_DATA_SOURCE_TOPOLOGY_H

#include "admin/cli/error.h"
#include "admin/data/source/sentinel.h"

enum { ADMIN_SOURCE_MEMBERS_MAX = 64 };

struct admin_source_member {
    struct admin_source_peer address;
    struct admin_source_peer
        primary;     /* As this replica names it. Port 0: it does not replicate the source. */
    bool is_skipped; /* It could not be checked, and is not tried again. */
};

struct admin_source_topology { /* The caller sets the first two fields, and zeroes the rest. */
    const struct admin_source *source;
    bool pauses;
    struct admin_error error;
    char id[ADMIN_SOURCE_SHOWN_SIZE]; /* The source's replication id. */
    struct admin_source_member replicas[ADMIN_SOURCE_MEMBERS_MAX]; /* Also those of replicas. */
    size_t replica_count;
    enum admin_source_sentinels sentinels;
    bool has_asked_sentinel;
};

/* Visits the source and each replica that this or an earlier check has found. False: `error` says why the cluster
 * must not open, and what to do. */
bool admin_source_topology_check(struct admin_source_topology *topology);

/* Pauses the writes of the checked replicas. A pause outlasts a promotion, so a later failover loses nothing. */
void admin_source_topology_pause(const struct admin_source_topology *topology, uint64_t pause_ms);

#endif /* TORC_ADMIN_DATA_SOURCE_TOPOLOGY_H */
