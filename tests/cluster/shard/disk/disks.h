/*
 * tests/cluster/shard/disk/disks -- starts a cluster whose nodes see disks of 10 GiB, as full as a test wants.
 */
#ifndef TORC_TESTS_CLUSTER_SHARD_DISK_DISKS_H
#define TORC_TESTS_CLUSTER_SHARD_DISK_DISKS_H

#include "tests/cluster/lib/cluster.h"

/* `library` is the path of libsmall_disk.so. Returns the path of a script that runs torc-shard with it. */
const char *disks_cluster_start(struct cluster *cluster, uint32_t shards, const char *library);
/* Sets the free space that a node sees on its disk. */
void disks_set_free(const struct cluster *cluster, uint32_t node, unsigned mib);

#endif /* TORC_TESTS_CLUSTER_SHARD_DISK_DISKS_H */
