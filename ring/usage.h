/*
 * ring/usage -- how much data a vnode has and how busy it is, and the one number that is its load. Sums over
 * the vnodes of a shard or node have the same form. docs/understand/balancing.md#the-size-and-load-of-a-vnode says how nodes count.
 */
#ifndef TORC_RING_USAGE_H
#define TORC_RING_USAGE_H

#include <stdint.h>

/* No field of one vnode's usage is larger. So the sum over all vnodes fits into 64 bits, and so does its load. */
#define RING_USAGE_MAX (UINT64_C(1) << 44)

/* Recent operations of clients. All rates are per MINUTE: among thousands of vnodes, many have less than one
 * operation per second. */
struct ring_traffic {
    uint64_t reads, writes;
    uint64_t read_bytes, written_bytes;
};

struct ring_usage {
    /* The size of keys and values, with the pages of collections. A move copies so much. It is the size in
     * one replica, before compression. */
    uint64_t bytes;
    uint64_t keys;
    struct ring_traffic traffic;
};

void ring_usage_add(struct ring_usage *sum, const struct ring_usage *other);

/* Loads are in small reads per minute: other work counts as the number of reads that cost as much CPU time. */

/* A shard with less load, which is that of 100 reads per second, counts as idle: evening it out gains nothing. */
enum { RING_USAGE_IDLE_LOAD = 100 * 60 };

/* Returns the load on a shard of three replicas, all of them together. Vnodes are balanced by this number. */
uint64_t ring_usage_load(const struct ring_usage *usage);
/* Return the load on one replica. Every replica applies the writes, and only the leader answers the reads. */
uint64_t ring_usage_follower_load(const struct ring_usage *usage);
uint64_t ring_usage_leader_load(const struct ring_usage *usage);

#endif /* TORC_RING_USAGE_H */
