/*
 * admin/client/mark -- the source in a loading mark, which tells which command has set the mark, and from which data.
 * People read that text too. But maps keep it across upgrades, so it is a format, and its words must stay.
 */
#ifndef TORC_ADMIN_CLIENT_MARK_H
#define TORC_ADMIN_CLIENT_MARK_H

#include "ring/cluster/map.h"

enum admin_mark_kind {
    ADMIN_MARK_BACKUP, /* Any source of no other kind counts as that of a restore. */
    ADMIN_MARK_FILES,
    /* A server's snapshot goes into a cluster that was empty. So the next try may delete all keys. */
    ADMIN_MARK_SNAPSHOT,
    /* These are not encoded: the source of `import --follow` is an address, and the others are constants. */
    ADMIN_MARK_FOLLOWER,
    ADMIN_MARK_STANDBY,
    ADMIN_MARK_SUPERSEDED,
};

struct admin_mark {
    enum admin_mark_kind kind;
    uint64_t point;    /* The point of a history. 0: none. */
    uint64_t checksum; /* A point has its cut here, and only that is decoded. */
    /* Only for encoding. `name` is that of the server, or the id of the backup's cluster. */
    const char *name, *taken;
    size_t file_count;
    const char *command, *input; /* Only decoded: what finishes the load, and from what. */
};

void admin_mark_encode(struct admin_mark mark, char ret_source[CLUSTER_SOURCE_SIZE]);
struct admin_mark admin_mark_decode(const char *source);

#endif /* TORC_ADMIN_CLIENT_MARK_H */
