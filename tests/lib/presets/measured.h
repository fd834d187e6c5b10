/*
 * tests/lib/presets/measured -- sets up the clusters of tests/cost, whose counts must hold for the product.
 *
 * `memory_size` is the setting `memory`. Without it the limits would follow the machine.
 */
#ifndef TORC_TESTS_LIB_PRESETS_MEASURED_H
#define TORC_TESTS_LIB_PRESETS_MEASURED_H

#include "admin/install/init/map.h"
#include "lib/base/builder.h"
#include "router/router.h"
#include "shard/node/node.h"

/* The caller adds the ids of cluster and storage, and the pool of leaders. */
struct shard_node_config presets_measured_node(uint64_t memory_size, uint32_t id);

/* The caller adds the courier's cluster and client. The config borrows the address of a node at `seed`. */
struct router_config presets_measured_router(uint64_t memory_size, const char *const *seed);

/* Appends the body of the INIT with which `torc-admin init` makes this cluster. */
void presets_init_append(const struct admin_map_spec *spec, struct base_builder *body);

#endif /* TORC_TESTS_LIB_PRESETS_MEASURED_H */
