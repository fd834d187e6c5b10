/*
 * shard/node/usage/databases -- tells the bytes of each database, and judges their quotas (docs/run/tenants.md#quotas).
 *
 * While a quota exists, the leader of the placement group asks all nodes twice per second, and writes into the map which
 * databases have reached theirs. Routers and libtorc then refuse the writes.
 */
#ifndef TORC_SHARD_NODE_USAGE_DATABASES_H
#define TORC_SHARD_NODE_USAGE_DATABASES_H

#include "shard/node/core/core.h"

/* One message for each shard that this node leads. */
struct node_databases {
    Torc__Wire__DatabaseBytes **list;
    size_t count, capacity;
};

struct node_databases node_databases_new(const struct node_core *node);
void node_databases_free(const struct node_core *node, struct node_databases *databases);

struct node_quotas { /* Starts as all zero. */
    uint64_t ask_at_ms;
    struct node_shard_bytes *shards; /* The last answer of each. */
    size_t count, capacity;
};

void node_quotas_fini(struct node_quotas *quotas, const struct node_core *node);
/* Returns when it is due again. */
uint64_t node_quotas_turn(struct node_quotas *quotas, struct node_core *node);
/* False: the message is neither that question nor its answer. */
bool node_quotas_receive(struct node_quotas *quotas, struct node_core *node, uint32_t from,
                         const Torc__Wire__Usage *message);

#endif /* TORC_SHARD_NODE_USAGE_DATABASES_H */
