/*
 * router/command/local/client_filter -- the filters by which CLIENT KILL and CLIENT LIST choose connections.
 */
#ifndef TORC_ROUTER_COMMAND_LOCAL_CLIENT_FILTER_H
#define TORC_ROUTER_COMMAND_LOCAL_CLIENT_FILTER_H

#include "lib/base/hash_table.h"
#include "router/command/local/local.h"

enum router_filter_kind {
    ROUTER_FILTER_ID,
    ROUTER_FILTER_TYPE,
    ROUTER_FILTER_USER,
    ROUTER_FILTER_ADDR,
    ROUTER_FILTER_LADDR,
    ROUTER_FILTER_IP,
    ROUTER_FILTER_NAME,
    ROUTER_FILTER_LIB_NAME,
    ROUTER_FILTER_LIB_VER,
    ROUTER_FILTER_FLAGS,
    ROUTER_FILTER_CAPA,
    ROUTER_FILTER_DB,
    /* These have no form with NOT-. */
    ROUTER_FILTER_MAXAGE,
    ROUTER_FILTER_IDLE,
    ROUTER_FILTER_SKIPME,
    ROUTER_FILTER_KINDS,
};

struct router_filter {
    const struct base_bytes *word; /* Borrowed. NULL: the command does not have the filter. */
    int64_t number;                /* The word's meaning, unless it is compared as text. */
};

/* A connection must pass all filters. If a command repeats one, the last counts. */
struct router_filters {
    struct router_filter given[2][ROUTER_FILTER_KINDS]; /* [1]: those with NOT-. */
    /* For ID and NOT-ID: the open connections that have one of the ids. */
    struct base_hash_table named[2];
    bool skips_self;
};

/* Whether the word is the name of a filter. */
bool router_filters_have(struct base_bytes word);

/* Returns filters that all connections pass. */
struct router_filters router_filters_empty(const struct router *router);
void router_filters_fini(struct router_filters *filters);
/* Adds the filters of the command's words, from the third on. False: the error was replied. */
bool router_filters_read(struct router_local *local, struct router_filters *filters);

/* Returns the open connections that pass, by rising id unless the filters have ID. The caller frees the builder,
 * which holds pointers to them. With ID the cost does not depend on the number of other connections. */
struct base_builder router_filters_choose(const struct router_local *local,
                                          const struct router_filters *filters);

#endif /* TORC_ROUTER_COMMAND_LOCAL_CLIENT_FILTER_H */
