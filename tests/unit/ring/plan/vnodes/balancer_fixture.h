/*
 * tests/unit/ring/plan/vnodes/balancer_fixture -- one request for the balancer, and its plan. Shard i has the id i, and a disk
 * of its own at position i - 1.
 */
#ifndef TORC_TESTS_UNIT_RING_PLAN_VNODES_BALANCER_FIXTURE_H
#define TORC_TESTS_UNIT_RING_PLAN_VNODES_BALANCER_FIXTURE_H

#include <criterion/criterion.h>
#include <string.h>

#include "ring/plan/vnodes/balancer_check.h"
#include "ring/token.h"
#include "tests/lib/counting.h"

enum { SHARDS_MAX = 1024 };

static struct ring_balance_vnode vnodes[RING_VNODE_COUNT_MAX];
static struct ring_balance_shard shards[SHARDS_MAX];
static uint64_t rooms[SHARDS_MAX];
static struct ring_balance_request request;
static uint32_t targets[RING_VNODE_COUNT_MAX];
static struct ring_balance_result result;
static uint64_t seed; /* For messages. */

/* Makes empty vnodes, which belong in turn to the first `owning` shards. */
static inline void ring_make(uint32_t vnode_count, uint32_t shard_count, uint32_t owning)
{
    request = (struct ring_balance_request){.vnodes = vnodes,
                                            .vnode_count = vnode_count,
                                            .shards = shards,
                                            .shard_count = shard_count,
                                            .disk_rooms = rooms,
                                            .disk_count = shard_count,
                                            .tolerance_per_mille = 40,
                                            .goal_per_mille = 20};
    for (uint32_t s = 0; s < shard_count; s++) {
        shards[s] =
            (struct ring_balance_shard){.id = s + 1, .weight = 1, .disk_count = 1, .disks = {s}};
        rooms[s] = UINT64_MAX;
    }
    for (uint32_t v = 0; v < vnode_count; v++)
        vnodes[v] = (struct ring_balance_vnode){.owner = 1 + v % owning, .target = 1 + v % owning};
}

static inline void size_set(uint32_t vnode, uint64_t bytes)
{
    vnodes[vnode].bytes = vnodes[vnode].amount = bytes;
}

/* Makes the plan, and lets the checker confirm it. */
static inline void plan(void)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    if (ring_balance(allocator, &request, targets, &result) != TORC_OK)
        cr_assert_fail("seed %lu: the request is refused", seed);
    const char *flaw = ring_balance_flaw(allocator, &request, targets, &result);
    if (flaw != NULL)
        cr_assert_fail("seed %lu: %s", seed, flaw);
    counting_fini(&counting);
}

/* Orders the plan. With `arrive`, its moves also end. */
static inline void order(bool arrive)
{
    for (uint32_t v = 0; v < request.vnode_count; v++) {
        vnodes[v].target = targets[v];
        vnodes[v].owner = arrive ? targets[v] : vnodes[v].owner;
    }
}

struct holding {
    uint64_t vnodes, bytes, amount;
};

/* Returns what a shard has after the plan. */
static inline struct holding holding_of(uint32_t shard)
{
    struct holding holding = {0};
    for (uint32_t v = 0; v < request.vnode_count; v++) {
        if (targets[v] == shard) {
            holding.vnodes++;
            holding.bytes += vnodes[v].bytes;
            holding.amount += vnodes[v].amount;
        }
    }
    return holding;
}

#endif /* TORC_TESTS_UNIT_RING_PLAN_VNODES_BALANCER_FIXTURE_H */
