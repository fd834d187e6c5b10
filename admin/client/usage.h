/*
 * admin/client/usage -- asks the leaders of all shards for the bytes and the load of their vnodes, and makes one
 * table for the whole ring.
 */
#ifndef TORC_ADMIN_CLIENT_USAGE_H
#define TORC_ADMIN_CLIENT_USAGE_H

#include <stdint.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "lib/wire/torc.pb-c.h"
#include "ring/cluster/map.h"
#include "ring/cluster/usage.h"

enum {
    /* Traffic that was seen for a shorter time says too little to plan with. */
    ADMIN_USAGE_SPAN_MIN_MS = 2000,
};

struct admin_ring_usage {
    uint32_t vnode_count;
    /* One for each vnode. What is not known is 0. While a vnode moves, its `group` may not be the map's yet. */
    struct cluster_vnode_usage *vnodes;
    bool knows_bytes;      /* The bytes of all vnodes are known. */
    bool knows_load;       /* Each load was seen for ADMIN_USAGE_SPAN_MIN_MS or more. */
    uint32_t load_span_ms; /* The shortest of any vnode. */
    /* Why bytes or load are not known, such as "shard 3 has no leader". Empty: they are known. */
    struct admin_text why_no_bytes, why_no_load;
};

/* Asks the nodes that have answered for `status`, which must have a map. Always gives a table. */
void admin_usage_ask(const struct admin_status *status, struct admin_ring_usage *ret_usage);
/* Asks again and again until the bytes are known, and with `needs_load` also the load. Returns false, with the
 * last table, if that takes longer than `timeout_ms`. */
bool admin_usage_wait(const struct admin_status *status, bool needs_load, unsigned timeout_ms,
                      struct admin_ring_usage *ret_usage);
void admin_usage_free(struct admin_ring_usage *usage); /* All zero is a no-op. */

/* Returns the sum over the vnodes that `ring` gives to the shard. */
struct ring_usage admin_usage_of_shard(const struct admin_ring_usage *usage,
                                       const struct cluster_map *map, uint32_t group);

/* Makes the table from `replies`, one for each node of `status` and NULL where a node did not answer. A load
 * that was seen for too short a time comes from the `earlier` table, which may be NULL. */
void admin_usage_from_replies(const struct admin_status *status,
                              Torc__Wire__StatusReply *const *replies,
                              const struct admin_ring_usage *earlier,
                              struct admin_ring_usage *ret_usage);

#endif /* TORC_ADMIN_CLIENT_USAGE_H */
