/*
 * router/transaction/code/libraries -- a set of loaded libraries, and their functions by name.
 */
#ifndef TORC_ROUTER_TRANSACTION_CODE_LIBRARIES_H
#define TORC_ROUTER_TRANSACTION_CODE_LIBRARIES_H

#include "lib/base/hash_table.h"
#include "router/script/script.h"

struct router_libraries {
    struct router_script **list; /* Sorted by name. It holds a reference to each. */
    size_t count, capacity;
    struct base_hash_table functions;
    size_t text_size; /* These two are sums over all libraries. */
    uint64_t work;
};

struct router_libraries router_libraries_empty(const struct base_allocator *allocator);
/* The set is empty afterwards, and may be used again. */
void router_libraries_clear(struct router_libraries *libraries);

/* Replaces the set by that of a stored row (router/rdb/library.h). `torc-admin import` stores libraries without
 * running them, so some may have a failure. */
void router_libraries_read(struct router_libraries *libraries, struct router_scripts *scripts,
                           struct base_bytes row);
void router_libraries_write(const struct router_libraries *libraries, struct base_builder *out);

/* Takes a reference of its own. Checks no name. */
void router_libraries_add(struct router_libraries *libraries, struct router_script *script);
/* False: no library has the name. */
bool router_libraries_remove(struct router_libraries *libraries, struct base_bytes name);
bool router_libraries_have(const struct router_libraries *libraries, struct base_bytes name);
/* NULL: there is none. Valid as long as its library. */
const struct router_function *router_libraries_function(const struct router_libraries *libraries,
                                                        struct base_bytes name);

#endif /* TORC_ROUTER_TRANSACTION_CODE_LIBRARIES_H */
