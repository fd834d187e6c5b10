/*
 * tests/unit/admin/client/figures_fixture -- a map with the shards 1, 2 and 5, and the usage of its four vnodes.
 */
#ifndef TORC_TESTS_UNIT_ADMIN_CLIENT_FIGURES_FIXTURE_H
#define TORC_TESTS_UNIT_ADMIN_CLIENT_FIGURES_FIXTURE_H

#include "admin/client/figures.h"

static struct cluster_map_group groups[] = {{.id = 0}, {.id = 1}, {.id = 2}, {.id = 5}};
static uint32_t owners[] = {1, 2, 1, 2};

static struct cluster_map map = {
    .group_count = 4, .groups = groups, .vnode_bits = 2, .owners = owners};

#define TOLD(shard, ...)                                                                           \
    {                                                                                              \
        .usage = {__VA_ARGS__}, .group = (shard), .knows_bytes = true, .load_span_ms = 30000       \
    }

static struct cluster_vnode_usage told[] = {
    TOLD(1, .bytes = 1024, .keys = 1, .traffic.reads = 6000),
    TOLD(2, .bytes = 2048, .keys = 2, .traffic.reads = 30),
    TOLD(1, .bytes = 5120, .keys = 5),
    TOLD(2, .bytes = 0),
};
static struct admin_ring_usage usage = {.vnode_count = 4, .vnodes = told};

#endif /* TORC_TESTS_UNIT_ADMIN_CLIENT_FIGURES_FIXTURE_H */
