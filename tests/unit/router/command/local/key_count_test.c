#include "router/command/local/key_count.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "lib/wire/cover.h"
#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { VNODE_BITS = 8, VNODES = 1 << VNODE_BITS, GROUPS = 3, KEYS_MAX = 50000, STEP = 100 };

/* A simulated cluster. Every third key expires in a second. */
struct world {
    struct counting counting;
    struct router_map map;
    struct router_map_group groups[GROUPS];
    struct router_key_count *key_count;
    uint64_t tokens[KEYS_MAX]; /* The tokens of all keys, sorted. */
    size_t count;
    uint64_t ttl_ms;
    uint32_t step_vnodes_max; /* As after many deletions. 0: no limit. */
};

static int token_compare(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return left < right ? -1 : left > right;
}

/* Makes random keys, in `tags` vnodes. 0: in all vnodes. */
static void world_fill(struct world *world, size_t count, unsigned tags, uint64_t seed)
{
    struct base_prng prng = base_prng_seeded(seed);
    world->count = count;
    for (size_t i = 0; i < count; i++) {
        world->tokens[i] = base_prng_next(&prng);
        if (tags > 0)
            world->tokens[i] =
                world->tokens[i] >> VNODE_BITS | base_prng_range(&prng, 0, tags - 1) * 37 % VNODES
                                                     << (64 - VNODE_BITS);
    }
    qsort(world->tokens, count, sizeof(*world->tokens), token_compare);
}

static void world_init(struct world *world)
{
    struct ring_owner owners[VNODES];
    const struct base_allocator *allocator = counting_init(&world->counting);
    for (uint32_t i = 0; i < VNODES; i++)
        owners[i] = (struct ring_owner){.epoch = 1, .group = 1 + i * 7 % GROUPS};
    for (uint32_t i = 0; i < GROUPS; i++)
        world->groups[i].id = i + 1;
    world->map = (struct router_map){.groups = world->groups, .group_count = GROUPS};
    cr_assert_eq(ring_new(allocator, 1, owners, VNODES, &world->map.ring), TORC_OK);
    world->ttl_ms = 1000;
    world->key_count = router_key_count_new(allocator);
}

static void world_fini(struct world *world)
{
    router_key_count_free(world->key_count);
    ring_free(world->map.ring);
    counting_fini(&world->counting);
}

/* Passes the answer of a group to the count. `keys` has a number for each vnode. */
static bool answer(struct world *world, uint32_t group, uint64_t first, uint64_t end,
                   const uint32_t keys[VNODES], uint64_t expires)
{
    uint8_t bytes[VNODES * 5 + 64];
    uint32_t begin = ring_vnode(first, VNODE_BITS);
    uint32_t count = (end == 0 ? VNODES : ring_vnode(end - 1, VNODE_BITS) + 1) - begin;
    size_t size = 0;
    for (uint32_t i = begin; i < begin + count; i++) {
        base_put_le32(bytes + size, keys[i]);
        size += world->map.ring->groups[i] == group ? sizeof(*keys) : 0;
    }
    wire_cover_write(bytes + size, first, count);
    for (uint32_t i = 0; i < count; i++) {
        if (world->map.ring->groups[begin + i] == group)
            wire_cover_add(bytes + size, i);
    }
    struct wire_result result = {.kind = WIRE_RESULT_KEYS,
                                 .number = end,
                                 .version = wire_expiring(expires, world->ttl_ms),
                                 .bytes = base_bytes_of(bytes, size + wire_cover_size(count))};
    return router_key_count_take(world->key_count, &world->map, group, &result);
}

/* Asks a group to count its next STEP keys. True: the count wants another step at once. */
static bool step(struct world *world, uint32_t group)
{
    struct wire_op op;
    uint64_t end = 0, keys = 0, expires = 0;
    uint32_t counts[VNODES] = {0};
    cr_assert(router_key_count_ask(world->key_count, &world->map, group, STEP, &op));
    uint64_t stop = (op.a >> (64 - VNODE_BITS)) + world->step_vnodes_max;
    if (world->step_vnodes_max > 0 && stop < VNODES)
        end = stop << (64 - VNODE_BITS);
    for (size_t i = 0; i < world->count && (end == 0 || world->tokens[i] < end); i++) {
        if (world->tokens[i] < op.a || ring_lookup(world->map.ring, world->tokens[i]) != group)
            continue;
        if (keys == op.b) {
            end = world->tokens[i];
            break;
        }
        keys++;
        counts[ring_vnode(world->tokens[i], VNODE_BITS)]++;
        expires += i % 3 == 0;
    }
    return answer(world, group, op.a, end, counts, expires);
}

static uint64_t keys_after(struct world *world, unsigned steps)
{
    for (unsigned i = 0; i < steps; i++) {
        for (uint32_t group = 1; group <= GROUPS; group++)
            step(world, group);
    }
    return router_key_count_total(world->key_count).keys;
}

/* One step counts all keys. */
Test(key_count, few_keys_are_counted_exactly)
{
    static struct world world;
    world_init(&world);
    cr_assert_eq(router_key_count_total(world.key_count).keys, 0);
    for (size_t count = 0; count <= STEP; count += 10) {
        world_fill(&world, count, 0, count);
        cr_assert_eq(keys_after(&world, 1), count);
        struct router_key_sum total = router_key_count_total(world.key_count);
        cr_assert_eq(total.expires, (count + 2) / 3);
        cr_assert_eq((uint64_t)total.ttl_ms, total.expires * 1000);
    }
    world_fini(&world);
}

Test(key_count, the_times_of_many_far_expiries_do_not_wrap)
{
    enum { STEPS = 40, KEYS = 60000 };
    static struct world world;
    world_init(&world);
    world.ttl_ms = UINT64_C(1) << 43;
    for (unsigned i = 0; i < STEPS; i++) {
        struct wire_op op;
        cr_assert(router_key_count_ask(world.key_count, &world.map, 1 /* group */, KEYS, &op));
        answer(&world, 1 /* group */, op.a, op.a + KEYS, (uint32_t[VNODES]){KEYS}, KEYS);
    }
    struct router_key_sum total = router_key_count_total(world.key_count);
    cr_assert_eq(total.expires, (uint64_t)STEPS * KEYS);
    cr_assert_eq((uint64_t)(total.ttl_ms / (double)total.expires), world.ttl_ms);
    world_fini(&world);
}

/* Groups that have deleted many keys end their steps early. One INFO still counts all of few keys,
 * and takes a bounded number of steps. */
Test(key_count, steps_that_end_early_are_continued)
{
    static struct world world;
    world_init(&world);
    world.step_vnodes_max = 10;
    for (size_t count = 0; count <= STEP; count += 10) {
        world_fill(&world, count, 0, count);
        for (uint32_t group = 1; group <= GROUPS; group++) {
            while (step(&world, group))
                continue;
        }
        cr_assert_eq(router_key_count_total(world.key_count).keys, count);
    }
    world.step_vnodes_max = 1;
    unsigned steps = 1;
    while (step(&world, 1))
        steps++;
    cr_assert_eq(steps, 64);
    world_fini(&world);
}

/* The first steps give an estimate. After the first whole walk the number stays near the right one,
 * however the keys are distributed. */
Test(key_count, many_keys_are_estimated)
{
    static struct world world;
    static const unsigned tags[] = {0, 5, 100};
    for (size_t i = 0; i < sizeof(tags) / sizeof(tags[0]); i++) {
        world_init(&world);
        cr_assert_eq(keys_after(&world, 1), 0); /* The keys are written after a first count. */
        world_fill(&world, KEYS_MAX, tags[i], i);
        uint64_t keys = keys_after(&world, 20);
        if (tags[i] == 0)
            cr_assert(keys > KEYS_MAX * 0.9 && keys < KEYS_MAX * 1.1, "%llu",
                      (unsigned long long)keys);
        keys_after(&world, KEYS_MAX / STEP);
        for (unsigned round = 0; round < 200; round++) {
            keys = keys_after(&world, 1);
            cr_assert(keys > KEYS_MAX * 0.97 && keys < KEYS_MAX * 1.03, "tags %u: %llu", tags[i],
                      (unsigned long long)keys);
        }
        /* All keys are deleted. The walk ends at once, and the next one finds nothing. */
        world.count = 0;
        cr_assert_eq(keys_after(&world, 2), 0);
        world_fini(&world);
    }
}

/* All keys of a group are in one vnode, so no step finishes the vnode for a long time. */
Test(key_count, keys_of_an_unfinished_vnode_count)
{
    static struct world world;
    world_init(&world);
    world_fill(&world, 10 * STEP, 1, 1);
    for (unsigned steps = 1; steps <= 10; steps++)
        cr_assert_eq(keys_after(&world, 1), steps * STEP);
    world_fini(&world);
}

/* An answer may be malformed, or come from a group that was not asked. */
Test(key_count, unexpected_answers_are_ignored)
{
    static struct world world;
    struct wire_op op;
    world_init(&world);
    world_fill(&world, 50, 0, 1);
    cr_assert_eq(keys_after(&world, 1), 50);
    cr_assert(router_key_count_ask(world.key_count, &world.map, 1, STEP, &op));
    cr_assert_not(router_key_count_ask(world.key_count, &world.map, 99, STEP, &op),
                  "the group has no vnodes");
    struct wire_result result = {.kind = WIRE_RESULT_KEYS};
    cr_assert_not(router_key_count_take(world.key_count, &world.map, 1, &result));
    answer(&world, 98 /* group */, 0, 0, (uint32_t[VNODES]){1000}, 0);
    cr_assert_eq(router_key_count_total(world.key_count).keys, 50);
    world_fini(&world);
}

/* The vnodes of one group move to another, and the group is removed. */
Test(key_count, moved_vnodes_are_counted_once)
{
    static struct world world;
    world_init(&world);
    world_fill(&world, 10 * STEP, 0, 1);
    keys_after(&world, 20);
    uint64_t before = router_key_count_total(world.key_count).keys;
    cr_assert(before > 9 * STEP && before < 11 * STEP);
    for (uint32_t i = 0; i < VNODES; i++) {
        if (world.map.ring->groups[i] == GROUPS)
            world.map.ring->groups[i] = 1;
    }
    world.map.group_count = GROUPS - 1;
    for (unsigned i = 0; i < 40; i++) {
        step(&world, 1);
        step(&world, 2);
    }
    uint64_t after = router_key_count_total(world.key_count).keys;
    cr_assert(after > 9 * STEP && after < 11 * STEP, "%lu", after);
    world_fini(&world);
}
