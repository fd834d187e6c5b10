/*
 * admin/client/size -- estimates how much data a shard has. The exact amount would take a walk over all
 * its keys. Instead, the shard's leader lists about a thousand keys, and tells the sizes of some of
 * them. Tokens are spread evenly, so the part of the ring that the thousand keys cover gives the
 * total.
 */
#ifndef TORC_ADMIN_CLIENT_SIZE_H
#define TORC_ADMIN_CLIENT_SIZE_H

#include <stdint.h>

#include "admin/client/status.h"
#include "ring/cluster/map.h"

struct admin_size {
    bool known; /* False: the shard has no leader, or its leader did not answer. */
    uint64_t keys;
    uint64_t bytes; /* Total size of keys and values. */
};

/* Estimates the number of keys of a group. `found` of them have tokens before `end`, and all others
 * from `end` on. `end` is 0 if there are no others. */
uint64_t admin_size_keys(const struct cluster_map *map, uint32_t group, uint64_t found,
                         uint64_t end);

/* Asks the leader of the group. `status` must have a map. */
struct admin_size admin_size_ask(const struct admin_status *status, uint32_t group);

#endif /* TORC_ADMIN_CLIENT_SIZE_H */
