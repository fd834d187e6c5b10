/*
 * admin/data/redis/libraries -- gathers the libraries of functions of RDB files, as the row in which a cluster
 * stores them. It loads each with the routers' interpreter, and takes only those that a router would.
 */
#ifndef TORC_ADMIN_DATA_REDIS_LIBRARIES_H
#define TORC_ADMIN_DATA_REDIS_LIBRARIES_H

#include "lib/base/builder.h"
#include "lib/base/hash_table.h"
#include "router/rdb/library.h"

struct admin_libraries {
    struct base_builder row;
    struct router_scripts *scripts;
    struct router_script *taken[RDB_LIBRARIES_MAX];
    size_t count, text_size;
    struct base_hash_table functions; /* The functions of `taken`, by name. */
    /* The last library that was refused: its name, which may be empty, and the reason. */
    struct base_builder refused_name, refusal;
};

void admin_libraries_init(struct admin_libraries *libraries,
                          const struct base_allocator *allocator);
void admin_libraries_fini(struct admin_libraries *libraries);

/* Each file of a Redis Cluster has all libraries, so the same text counts once. False: the library is refused. */
bool admin_libraries_add(struct admin_libraries *libraries, struct base_bytes text,
                         size_t row_size_max);

#endif /* TORC_ADMIN_DATA_REDIS_LIBRARIES_H */
