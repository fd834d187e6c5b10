/*
 * ring/plan/vnodes/balancer -- decides which vnodes move, so that each shard has its share of the bytes or of the
 * load. Pure: it uses integers only, and the same request gives the same plan on every machine.
 * ring/plan/README.md says how it works, and ring/plan/vnodes/balancer_check.h checks its plans.
 *
 * A vnode's *amount* is its bytes or its load, whichever is balanced. A shard's *share* is the sum of all
 * amounts, divided by the weights. A vnode that is moving counts at its target.
 *
 * New keys hash evenly over the vnodes. So a plan also keeps each shard near its *quota*, which is its share of the
 * number of vnodes. A shard that isolates an oversized vnode has no quota.
 */
#ifndef TORC_RING_PLAN_VNODES_BALANCER_H
#define TORC_RING_PLAN_VNODES_BALANCER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/status.h"

enum {
    RING_BALANCE_SHARDS_MAX = 4096,
    RING_BALANCE_WEIGHT_MAX = 1000000,
    RING_BALANCE_TOLERANCE_MAX = 10000,
    RING_SHARD_DISKS_MAX = 9,
    RING_OVERSIZED_MAX = 16,
    /* A shard that is far below its quota may get so much of a share too much. */
    RING_BALANCE_ALLOWANCE_PER_MILLE = 75,
    /* By size, a shard is to have at most so much of its share after evenly hashed keys have doubled the data. */
    RING_BALANCE_OUTLOOK_PER_MILLE = 1200,
};
/* A vnode with more bytes or a larger amount counts as having so much. Sums of all vnodes then fit 63 bits. */
#define RING_BALANCE_AMOUNT_MAX (UINT64_C(1) << 43)

struct ring_balance_vnode {
    uint32_t owner;
    uint32_t target; /* The owner itself if the vnode is not moving. */
    uint64_t bytes;  /* The bytes that a move copies. */
    uint64_t
        amount; /* By load in any unit. By size it is `bytes`, or a mean of them over some time. */
    bool stays; /* It keeps its target, whatever that costs. */
};

struct ring_balance_shard {
    uint32_t id;     /* Not 0. */
    uint32_t weight; /* 0: it gives all its vnodes away, also the empty ones. */
    uint32_t disk_count;
    uint32_t disks[RING_SHARD_DISKS_MAX]; /* Its replicas' disks, as positions in `disk_rooms`. */
};

struct ring_balance_request {
    bool by_load; /* False: by size. */
    const struct ring_balance_vnode *vnodes;
    uint32_t vnode_count;
    const struct ring_balance_shard *shards; /* All owners and targets, ascending by id. */
    uint32_t shard_count;
    /* The bytes that each disk can still take. The balancer subtracts the vnodes that are moving to it, and
     * does not count on space that moves will free. 0: its shards get no vnode. UINT64_MAX: no limit. */
    const uint64_t *disk_rooms;
    uint32_t disk_count;
    /* A shard is balanced while it is within so many thousandths of its share, above or below. */
    uint32_t tolerance_per_mille;
    /* If a shard is not, the plan brings the shards so close to their shares. At most the tolerance. Half of
     * it is a good value: then small changes after one plan do not cause the next. */
    uint32_t goal_per_mille;
    /* An amount that is too small to matter. It is added to each shard's tolerance, and half of it to the goal. */
    uint64_t noise;
    /* The plan orders at most so many bytes, the most useful ones first. Only a single vnode may be larger.
     * 0: no limit. */
    uint64_t bytes_max;
    /* After so many steps the balancer stops searching, and returns the best plan that it has. A step takes a
     * few nanoseconds, and the first plan takes some dozen for each vnode in any case. 0: 60 million. */
    uint64_t steps_max;
};

struct ring_balance_result {
    uint32_t changes; /* Vnodes that get another target. */
    uint64_t bytes;   /* Their bytes, without those that now stay with their owners. */
    /* The shard that was furthest above its share, what it had, and the most that any shard has afterwards.
     * 1,000 is exactly the share. Shards with the weight 0 do not count. All are 0 if there is no amount. */
    uint32_t fullest;
    uint32_t before_per_mille, after_per_mille;
    /* The mean share is no more than the noise. So the plan only empties the shards with the weight 0, gives data
     * to shards that have none, and keeps the quotas. */
    bool is_faint;
    bool
        concedes; /* The amounts may be less even than they could be, so that new keys spread well. */
    bool is_cut;       /* `bytes_max` has left out some moves. */
    bool lacks_room;   /* A disk had no room for a vnode, so the plan may be less even. */
    uint32_t stranded; /* Vnodes whose target still has the weight 0. */
    /* Vnodes that alone exceed a share. Each gets a shard to itself. The list has the largest ones, descending. */
    uint32_t oversized_count;
    uint32_t oversized[RING_OVERSIZED_MAX];
};

/*
 * Writes ret_targets[0 .. vnode_count). A second plan for these targets changes nothing, unless the first was
 * cut or ran out of steps. TORC_INVALID: a count, weight or tolerance is out of range, the shards do not ascend, all have the weight
 * 0, a shard names a disk twice, or an owner, target or disk does not exist.
 */
enum torc_status ring_balance(const struct base_allocator *allocator,
                              const struct ring_balance_request *request, uint32_t *ret_targets,
                              struct ring_balance_result *ret_result) TORC_MUST_CHECK;

#endif /* TORC_RING_PLAN_VNODES_BALANCER_H */
