/*
 * shard/node/hot/hot -- estimates which keys and groups get the most operations on this node.
 *
 * It samples operations, not requests: a router joins pipelined commands into one request, and a
 * sampled MSET would make all its keys look hot. Keys share a fixed number of counters by the
 * Space-Saving algorithm (Metwally, Agrawal and El Abbadi 2005). Each group has a counter of its own.
 *
 * It has its own random numbers and no timer, so it changes nothing that the node does.
 */
#ifndef TORC_SHARD_NODE_HOT_HOT_H
#define TORC_SHARD_NODE_HOT_HOT_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "ring/cluster/map.h"
#include "lib/wire/torc.pb-c.h"

enum {
    NODE_HOT_ONE_IN = 64, /* Operations for each sample, on average. */
    NODE_HOT_KEYS_MAX = 128,
    NODE_HOT_NAME_SIZE_MAX = 128, /* A counter keeps so much of a key's name. */
    NODE_HOT_HALF_LIFE_MS = 10000,
};

struct node_hot;

/* Borrows `map` until node_hot_free, and always uses its present contents. */
struct node_hot *node_hot_new(const struct base_allocator *allocator, const struct cluster_map *map,
                              uint64_t seed, uint64_t now_ms);
void node_hot_free(struct node_hot *hot);

/* Takes the payload of a REQUEST that the leader of `group` has got. It may have any bytes. Here and
 * below, now_ms must never go back. */
void node_hot_sample(struct node_hot *hot, uint32_t group, struct base_bytes requests,
                     uint64_t now_ms);

/* The result borrows names from `hot`, so send it before the next sample. */
Torc__Wire__Hot *node_hot_report_new(const struct node_hot *hot, uint64_t now_ms);
void node_hot_report_free(const struct node_hot *hot, Torc__Wire__Hot *message); /* Takes NULL. */

#endif /* TORC_SHARD_NODE_HOT_HOT_H */
