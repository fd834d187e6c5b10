/*
 * admin/services/standby/position -- says which rows a shard of a standby has. The shard stores these bytes in the same log
 * as the rows, so the position is right after any crash. Pure.
 */
#ifndef TORC_ADMIN_SERVICES_STANDBY_POSITION_H
#define TORC_ADMIN_SERVICES_STANDBY_POSITION_H

#include "lib/base/builder.h"
#include "lib/base/status.h"
#include "lib/wire/envelope.h"

enum { ADMIN_POSITION_TEXT_SIZE = 1024 };

/* A point of the source's history. */
struct admin_standby_point {
    uint64_t number; /* 0: none. */
    uint64_t time_ms;
};

struct admin_position {
    struct wire_id source; /* The cluster whose rows these are. */
    /* The shard had exactly the rows of `base`, and is on its way to `target`. Base 0: it needs all its images. */
    struct admin_standby_point base, target;
    bool is_reached; /* The shard has exactly the rows of the target, which is also its base. */
    /* The checksum of the first target that was loaded from nothing. Positions with the same origin belong to one
     * chain of points, even if an archive was deleted and has begun again with the same numbers. */
    uint64_t origin;
    uint64_t last_image; /* 1 + the vnode whose image was last loaded for this target. 0: none. */
    uint64_t layout;     /* A hash of the vnodes that the shard owned. */

    /* Facts of the target, for a promotion without the archive: */
    uint64_t checksum, clock, recovery, interval_ms;
    uint64_t
        users; /* A hash of the users that were copied last, even of an empty list. 0: unknown. */

    /* How the loader was started, so that other commands need no options: */
    bool keeps_users;
    char archive[ADMIN_POSITION_TEXT_SIZE], spool[ADMIN_POSITION_TEXT_SIZE];
};

/* Appends the bytes. */
void admin_position_write(const struct admin_position *position, struct base_builder *out);
/* TORC_DAMAGED, TORC_NEWER. */
enum torc_status admin_position_read(struct base_bytes bytes,
                                     struct admin_position *ret_position) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_SERVICES_STANDBY_POSITION_H */
