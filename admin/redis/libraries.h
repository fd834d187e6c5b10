/*
 * admin/redis/libraries -- gathers the libraries of functions of RDB files, as the row in which a cluster
 * stores them. It runs no Lua, so routers are the first to know whether a library loads.
 */
#ifndef TORC_ADMIN_REDIS_LIBRARIES_H
#define TORC_ADMIN_REDIS_LIBRARIES_H

#include <stdbool.h>

#include "base/builder.h"

struct admin_libraries {
    struct base_builder row;
    struct base_builder hashes; /* For each library, those of its first line and of its text. */
    size_t count, text_size;
};

struct admin_libraries admin_libraries_empty(const struct base_allocator *allocator);
void admin_libraries_fini(struct admin_libraries *libraries);

/* Each file of a Redis Cluster has all libraries, so the same text counts once. False: the library passes
 * a limit, or another one has the same first line, and so the same name. */
bool admin_libraries_add(struct admin_libraries *libraries, struct base_bytes text,
                         size_t row_size_max);

#endif /* TORC_ADMIN_REDIS_LIBRARIES_H */
