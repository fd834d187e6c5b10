/*
 * admin/devcluster/ready -- waits until a dev cluster, or one process of it, serves.
 */
#ifndef TORC_ADMIN_DEVCLUSTER_READY_H
#define TORC_ADMIN_DEVCLUSTER_READY_H

#include "admin/client/dev_file.h"

/* Sends the first map until all nodes have accepted it. Returns 0, or 1 after it has printed why it
 * gave up. */
int admin_dev_initialise(struct admin_dev *dev, uint64_t deadline_ms);

/*
 * Waits until every group has a leader that serves, and the router answers. The router of a secure cluster
 * is started in between (admin/devcluster/secure.h), and nodes that have left the cluster are stopped. Returns 0. Returns
 * 1 after it has printed the reason if a process ends, a node of the cluster lacks its data or has another storage id than the one
 * that was formatted for it, the deadline (admin_now_ms) passes, or Ctrl-C is caught.
 * A cluster below TORC_LEVEL_SERVED is raised first. With `keeps_level` it is refused instead.
 */
int admin_dev_wait_all(const struct admin_dev *dev, bool keeps_level, uint64_t deadline_ms);

/* Raises the feature level of a cluster that the previous release has made, and prints that it did. On one
 * machine, all nodes run the same version, so no older node needs the lower level. */
void admin_dev_raise_level(const struct admin_dev *dev, uint64_t deadline_ms);

/* Whether the map of the running cluster has a history. */
bool admin_dev_has_history(const struct admin_dev *dev);

/* Has the supervisor start the process at `index`, unless it runs. Returns 0, or 1 after it has printed why not. */
int admin_dev_ensure_process(const struct admin_dev *dev, size_t index);

/* Waits until the process at `index` answers, or the recorder has stored a point. Returns 0, or 1 after it has printed that the process
 * ended or the deadline passed. */
int admin_dev_wait_process(const struct admin_dev *dev, size_t index, uint64_t deadline_ms);

#endif /* TORC_ADMIN_DEVCLUSTER_READY_H */
