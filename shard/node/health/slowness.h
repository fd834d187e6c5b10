/*
 * shard/node/health/slowness -- decides whether this node is much slower than a peer.
 *
 * The cost of a node is what it adds to a write that it leads: a sync of its log, and a round trip
 * to its peers. Only the ratio between two nodes counts, so nothing happens when all are slow.
 */
#ifndef TORC_SHARD_NODE_HEALTH_SLOWNESS_H
#define TORC_SHARD_NODE_HEALTH_SLOWNESS_H

#include <stdbool.h>
#include <stdint.h>

enum {
    SHARD_DELAYS_KEPT = 5,
    /* A node is slower if its cost exceeds FACTOR times the other's plus MARGIN, for HOLD. */
    SHARD_SLOW_FACTOR = 3,
    SHARD_SLOW_MARGIN_MS = 20,
    SHARD_SLOW_HOLD_MS = 2000,
    /* A peer that was the slow one gets no groups back for so long. If leading is what makes a node
     * slow, the groups would otherwise go round and round. */
    SHARD_SLOW_MEMORY_MS = 60000,
};

struct shard_delays { /* The newest measurements of one delay. Starts as all zero. */
    uint32_t ms[SHARD_DELAYS_KEPT];
    uint32_t next;
};
void shard_delays_add(struct shard_delays *delays, uint64_t ms);
/* The lower median of `count` numbers. 0 if there are none. */
uint32_t shard_median(const uint32_t *numbers, uint32_t count);

/* A node that costs this much more hardly serves at all, so even a peer that was slow is better. */
enum { SHARD_STALLED_MARGIN_MS = 1000 };

/* A large batch takes long on any disk, and a leader has it before its followers. So a batch's time counts only
 * beyond what a disk of 50 MiB per second needs for its bytes. */
uint64_t shard_disk_delay_ms(uint64_t ms, uint64_t size);

struct shard_slowness { /* This node beside one peer. Starts as all zero. */
    int slower;         /* At the last comparison: 1 this node, -1 the peer, 0 neither. */
    uint64_t since_ms;
    uint64_t peer_slow_until_ms;
};
/* Compares the costs. Returns whether the peer should lead instead of this node. */
bool shard_slowness_compare(struct shard_slowness *slowness, uint64_t own_ms, uint64_t peer_ms,
                            uint64_t now_ms);

#endif /* TORC_SHARD_NODE_HEALTH_SLOWNESS_H */
