/*
 * admin/devcluster/start -- prepares a dev cluster before `dev up` starts any process:
 * checks the ports and --set, makes the data directories on the first start, and writes the
 * settings files.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_START_H
#define TORC_ADMIN_DEVCLUSTER_START_H

#include "admin/cli/options.h"
#include "admin/client/dev_file.h"
#include "admin/install/init/binaries.h"

/*
 * Gives each --set value to those programs that know the setting. Returns 0. Returns 2 after it has
 * printed the reason if neither program knows a setting, or if a program would not start with its
 * values.
 */
int admin_dev_sort_sets(const struct admin_dev *dev, const struct admin_binaries *binaries,
                        const struct admin_texts *sets, struct admin_texts *ret_shard,
                        struct admin_texts *ret_router);

/* Lets a node or the router check its settings, keys and certificate. Returns 0, or 2 after it has printed why the
 * process would not start. */
int admin_dev_check_settings(const struct admin_dev *dev, size_t index);

/* Checks that every port of the cluster can be bound. Returns 0, or 1 after it has printed the
 * first port that cannot be. */
int admin_dev_check_ports(const struct admin_dev *dev);
/* Does the same only for the nodes from the index `first` on. */
int admin_dev_check_node_ports(const struct admin_dev *dev, uint32_t first);

/* Prepares a first start: writes cluster.json, then makes each data directory with `torc-shard
 * format`. */
int admin_dev_format(struct admin_dev *dev, const struct admin_binaries *binaries);
/* Makes one data directory, and notes its storage id in *dev. */
int admin_dev_format_node(struct admin_dev *dev, const struct admin_binaries *binaries,
                          uint32_t index);
/* Whether the node's data directory has a superblock. torc-shard checks the rest of its content. */
bool admin_dev_has_data(const struct admin_dev *dev, size_t index);
/* Prints that the node's data is missing, and what the user can do. Returns 1. */
int admin_dev_lost_data_fail(const struct admin_dev *dev, uint32_t index);
/* Prepares a later start: checks that some node has its data. The others may have left the cluster, and only its map
 * tells (admin_dev_wait_all). Never formats a directory. */
int admin_dev_check_dirs(const struct admin_dev *dev);
/* Writes DIR/s1.yaml and so on. */
int admin_dev_write_settings(const struct admin_dev *dev);

#endif /* TORC_ADMIN_DEVCLUSTER_START_H */
