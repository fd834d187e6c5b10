/*
 * router/driver/known_nodes -- keeps some addresses of the cluster map in the setting known_nodes_file, so that a router
 * can start after all its seeds have left the cluster. The file has the cluster's id, and then one address in each line.
 */
#ifndef TORC_ROUTER_DRIVER_KNOWN_NODES_H
#define TORC_ROUTER_DRIVER_KNOWN_NODES_H

#include <uv.h>

#include "router/courier/courier.h"
#include "router/driver/config.h"

/* A starting router connects to each of them, which takes descriptors. */
enum { ROUTER_KNOWN_NODES_MAX = 16 };

struct router_known_nodes { /* It must not be moved, and must outlive the loop. */
    const struct router_driver_config *config;
    const char **seeds; /* The setting, and then the addresses that the file had at the start. */
    size_t seed_count;
    char addresses[ROUTER_KNOWN_NODES_MAX][ROUTER_ADDRESS_SIZE_MAX];
    struct base_builder text; /* It belongs to the pool's thread while `is_writing`. */
    uv_work_t work;
    bool is_writing;
    int error; /* The errno of the last write, or 0. */
    uint64_t retry_ms;
};

/* A missing or damaged file, or that of another cluster, only adds no seeds. */
void router_known_nodes_init(struct router_known_nodes *known,
                             const struct router_driver_config *config);
void router_known_nodes_fini(struct router_known_nodes *known);
/* Writes the file in the background if the addresses have changed. */
void router_known_nodes_follow(struct router_known_nodes *known, uv_loop_t *loop,
                               const struct router_courier *courier);

#endif /* TORC_ROUTER_DRIVER_KNOWN_NODES_H */
