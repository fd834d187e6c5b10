/*
 * admin/change/shards/shard -- the state of a shard, and `shard list`. The shards of a cluster are all of
 * its groups except the placement group.
 */
#ifndef TORC_ADMIN_CHANGE_SHARDS_SHARD_H
#define TORC_ADMIN_CHANGE_SHARDS_SHARD_H

#include <stdint.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "ring/cluster/map.h"

/* Numbers of vnodes that the map gives a shard now, and as their target. */
struct admin_shard_vnodes {
    uint32_t owned, wanted;
};
struct admin_shard_vnodes admin_shard_vnodes_of(const struct cluster_map *map, uint32_t shard);

/* Returns what keeps a shard from serving: a replica does not run, or none leads. The text is
 * empty if the shard serves and all its replicas run. */
struct admin_text admin_shard_lack(const struct admin_status *status, uint32_t shard);

int admin_shard_list_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_SHARDS_SHARD_H */
