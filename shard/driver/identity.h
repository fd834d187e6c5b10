/*
 * shard/driver/identity -- which node this process is, and where it runs (docs/understand/node.md#ids).
 *
 * The node's number is in the superblock. A directory that was formatted without one has 0 there, until a
 * tool gives the node a number. Versions that need the setting `node` refuse such a directory, because
 * that setting is never 0.
 */
#ifndef TORC_SHARD_DRIVER_IDENTITY_H
#define TORC_SHARD_DRIVER_IDENTITY_H

#include <stdint.h>

#include "shard/driver/config.h"
#include "shard/node/core/types.h"
#include "shard/store/driver/directory.h"

/* Whether shard_identity_load would format the directory. */
bool shard_identity_will_format(const struct shard_driver_config *config);
/* Formats the directory if format_if_empty asks for that, and sets config->node to the directory's
 * number. False: a log line says why the node cannot start. */
bool shard_identity_load(struct shard_driver_config *config);
/* Syncs a new number to the superblock, and sets config->node. The storage thread must not run. False: a
 * log line says that the write failed, and the next start finds the old number or the new one. */
bool shard_identity_store(struct shard_driver_config *config, struct store_directory *directory,
                          uint32_t number);
/* Durably makes the next start take an incarnation above `taken`. False: a log line says why not. */
bool shard_identity_skip_incarnations(const struct shard_driver_config *config,
                                      struct store_directory *directory, uint32_t taken);

/* Reads host_ports again if it came from a settings file that has changed. So tools find the nodes that were added
 * to this machine, without a restart of this one. A file with an error changes nothing. */
void shard_identity_reload_ports(struct shard_driver_config *config);
/* Fills host, zone, advertise and host_ports from the settings. */
void shard_identity_place(const struct shard_driver_config *config, struct shard_node_config *node);
/* Makes a label of a machine's host name: each character that a label may not have becomes '-'. */
void shard_identity_label(const char *name, char ret_label[CLUSTER_HOST_SIZE]);

#endif /* TORC_SHARD_DRIVER_IDENTITY_H */
