/*
 * admin/change/shards/shard -- `shard list`, `shard add` and `shard remove`. The shards of a cluster are all of
 * its groups except the placement group.
 */
#ifndef TORC_ADMIN_CHANGE_SHARDS_SHARD_H
#define TORC_ADMIN_CHANGE_SHARDS_SHARD_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "admin/change/shards/shard_nodes.h"
#include "ring/cluster/map.h"

/* Numbers of vnodes that the map gives a shard now, and as their target. */
struct admin_shard_vnodes {
    uint32_t owned, wanted;
};
struct admin_shard_vnodes admin_shard_vnodes_of(const struct cluster_map *map, uint32_t shard);

/* Returns what keeps a shard from serving: a replica does not run, or none leads. The text is
 * empty if the shard serves and all its replicas run. */
struct admin_text admin_shard_lack(const struct admin_status *status, uint32_t shard);

/* Returns why the map keeps a shard from being removed, with a remedy, or the empty text. Afterwards the
 * shard itself decides when it can go. */
struct admin_text admin_shard_needed(const struct admin_status *status, uint32_t shard);

/* The main functions of the commands. */
int admin_shard_list_main(int argc, char **argv);
int admin_shard_add_main(int argc, char **argv);
int admin_shard_remove_main(int argc, char **argv);

/* Prints why a new shard has such a high number, if it is the first after a recovery. */
void admin_shard_explain_number(uint32_t id, FILE *out);

#endif /* TORC_ADMIN_CHANGE_SHARDS_SHARD_H */
