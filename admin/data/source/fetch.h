/*
 * admin/data/source/fetch -- fetches one snapshot of a server, or one of each primary of a Redis Cluster.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_FETCH_H
#define TORC_ADMIN_DATA_SOURCE_FETCH_H

#include <stddef.h>

#include "admin/data/source/layout.h"

/* The file has no name, so it goes with the process. */
struct admin_source_snapshot {
    char name[ADMIN_SOURCE_NAME_SIZE]; /* Names its server in messages. */
    int fd;                            /* The caller closes it. */
    uint64_t size;
};

/* Writes the files into `dir`, and shows the progress on standard error. Returns 0, or an exit status after it
 * has printed what is wrong. */
int admin_source_fetch(const struct admin_source *source, const char *dir,
                       struct admin_source_snapshot ret_snapshots[ADMIN_SOURCE_PRIMARIES_MAX],
                       size_t *ret_count);

#endif /* TORC_ADMIN_DATA_SOURCE_FETCH_H */
