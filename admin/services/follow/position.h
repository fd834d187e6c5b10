/*
 * admin/services/follow/position -- the row in which a cluster records how far it has followed a Redis. Pure.
 *
 *     u8 format, u8 stage, u8 whether the source has TLS, u16 its port, u32 database, u64 spool, u64 offset,
 *     u64 swaps, u64 other rows, u64 time, u32 recovery, then replication id, host and user, each with a NUL
 */
#ifndef TORC_ADMIN_SERVICES_FOLLOW_POSITION_H
#define TORC_ADMIN_SERVICES_FOLLOW_POSITION_H

#include "admin/data/source/replica.h"
#include "lib/base/builder.h"

enum admin_follow_stage {
    ADMIN_FOLLOW_NO_ROW,   /* No follower has changed the cluster yet. */
    ADMIN_FOLLOW_CLAIMED,  /* The cluster may have keys of an earlier snapshot, which must go. */
    ADMIN_FOLLOW_LOADING,  /* It has a part of the spool's snapshot. */
    ADMIN_FOLLOW_APPLYING, /* It has the source's data as of `offset`. */
};

struct admin_follow_position {
    enum admin_follow_stage stage;
    /* These are known from LOADING on. */
    uint64_t spool_id;
    uint32_t recovery; /* The number of the cluster's last recovery before the snapshot. */

    /* These are known in APPLYING. */
    uint64_t offset;
    uint32_t database; /* The stream has selected it at that offset. */
    uint64_t swaps;    /* The number of SWAPDBs that the cluster has had at that offset. */
    uint64_t
        other_rows;   /* Shards count so many rows as keys that are none, beside the functions. */
    uint64_t unix_ms; /* The source had not passed the offset at this time. */

    /* For `import --finish`. The row has no secret. */
    char replication_id[ADMIN_SOURCE_ID_SIZE];
    char host[ADMIN_SOURCE_HOST_SIZE], user[ADMIN_SOURCE_USER_SIZE];
    uint16_t port;
    bool has_tls;
};

/* Appends the row's value. The stage must not be NO_ROW. */
void admin_follow_position_write(const struct admin_follow_position *position,
                                 struct base_builder *out);
/* False: the bytes are damaged, or of a later format. Accepts only what the function above writes. */
bool admin_follow_position_read(struct base_bytes bytes,
                                struct admin_follow_position *ret_position);

#endif /* TORC_ADMIN_SERVICES_FOLLOW_POSITION_H */
