/*
 * router/rdb/library -- libraries of functions, as RDB files and the payload of FUNCTION DUMP have them.
 * Each is the byte RDB_LIBRARY_CODE and its source text as a string. The cluster stores them so too.
 */
#ifndef TORC_ROUTER_RDB_LIBRARY_H
#define TORC_ROUTER_RDB_LIBRARY_H

#include "router/rdb/encoding.h"

enum {
    RDB_LIBRARY_CODE = 245,
    /* The limits for all libraries of a cluster: their number, and the bytes of their texts. */
    RDB_LIBRARIES_MAX = 1024,
    RDB_LIBRARIES_SIZE_MAX = 8 << 20,
};

static inline struct rdb_input rdb_libraries_input(struct base_bytes libraries)
{
    return (struct rdb_input){.rest = libraries, .room = RDB_LIBRARIES_SIZE_MAX};
}

/* Replaces `text` by the next library. False: there is none, or the input has a failure. */
bool rdb_library_next(struct rdb_input *input, struct base_builder *text);
void rdb_library_write(struct base_builder *out, struct base_bytes text);

#endif /* TORC_ROUTER_RDB_LIBRARY_H */
