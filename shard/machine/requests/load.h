/*
 * shard/machine/requests/load -- runs LOAD, by which a standby gets the rows of another cluster
 * (shard/machine/format/load_items.h, admin/services/standby/README.md).
 */
#ifndef TORC_SHARD_MACHINE_REQUESTS_LOAD_H
#define TORC_SHARD_MACHINE_REQUESTS_LOAD_H

#include "shard/machine/state/state_int.h"

shard_run_function shard_load_run;
/* Names the rows that a LOAD will read. */
void shard_load_name(struct shard_needs *needs, const struct wire_op *op);
/* Call it after each SETTINGS. */
void shard_load_settings_changed(struct shard_run *run, const struct shard_settings *before);

#endif /* TORC_SHARD_MACHINE_REQUESTS_LOAD_H */
