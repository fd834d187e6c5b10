/*
 * tests/unit/admin/site -- the status of a healthy cluster of machines, which a test then breaks.
 *
 * Machine M is called dbM, is in zone "abc"[(M - 1) % 3], and has one router. Node N is on machine (N - 1) % machines
 * + 1. Shard G has its replicas on the nodes from G + 1 on, and the first of them that runs leads.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_SITE_H
#define TORC_TESTS_UNIT_ADMIN_SITE_H

#include "admin/client/status.h"
#include "lib/wire/routers.h"

enum { SITE_MAX = 24, SITE_SHARDS = 4 /* With shard 0. */ };

struct site {
    struct admin_status status;
    struct cluster_map map;
    struct cluster_map_node nodes[SITE_MAX];
    struct cluster_map_group groups[SITE_SHARDS];
    struct admin_node_report reports[SITE_MAX];
    struct admin_router routers[SITE_MAX];
};
extern struct site site;

void site_make(uint32_t machines, uint32_t nodes_each, uint32_t replicas);
/* Adds a router with this address, on a machine that calls itself `host`. */
struct admin_router *site_add_router(const char *address, const char *host,
                                     uint64_t certificate_expiry_s);
struct admin_replica_report *site_replica(uint32_t node, uint32_t group);

void site_stop_node(uint32_t node);
void site_stop_router(uint32_t machine);
void site_stop_machine(uint32_t machine);

#endif /* TORC_TESTS_UNIT_ADMIN_SITE_H */
