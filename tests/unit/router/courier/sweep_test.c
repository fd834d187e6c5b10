#include "router/courier/sweep.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "router/courier/covered.h"
#include "tests/lib/counting.h"
#include "lib/wire/cover.h"

/*
 * A simulated cluster whose vnodes always move between groups. The map stays as it was in the
 * beginning. Requests still reach the present owner, since the courier follows moves.
 */
enum { VNODE_BITS = 4, VNODES = 1 << VNODE_BITS, GROUPS = 3, KEYS = 200, BYTES_MAX = 8192 };

struct request {
    struct wire_op op;
    uint32_t group; /* The owner in the map. */
    bool answered;
    uint64_t next;
    size_t size;
    uint8_t bytes[BYTES_MAX];
};

struct world {
    struct counting counting;
    struct base_prng prng;
    struct router_map map;
    struct router_map_group groups[GROUPS];
    uint32_t owners[VNODES]; /* The present owners. */
    uint64_t tokens[KEYS];   /* Sorted. */
    struct request requests[GROUPS * 2];
    size_t request_count;
    unsigned moves_one_in; /* One step in so many moves a vnode; 0: none does. */
    struct router_sweep sweep;
    struct base_builder rows;
    uint64_t count;
    unsigned answers;
};

static void world_init(struct world *world, uint64_t seed)
{
    memset(world, 0, sizeof(*world));
    const struct base_allocator *allocator = counting_init(&world->counting);
    struct ring_owner owners[VNODES];
    world->prng = base_prng_seeded(seed);
    for (uint32_t i = 0; i < VNODES; i++) {
        world->owners[i] = (uint32_t)base_prng_range(&world->prng, 1, GROUPS);
        owners[i] = (struct ring_owner){.epoch = 1, .group = world->owners[i]};
    }
    for (uint32_t i = 0; i < GROUPS; i++)
        world->groups[i].id = i + 1;
    world->map = (struct router_map){.groups = world->groups, .group_count = GROUPS};
    cr_assert_eq(ring_new(allocator, 1, owners, VNODES, &world->map.ring), TORC_OK);
    /* Some vnodes have many keys and some none. Some keys are next to each other. */
    uint64_t token = 0;
    for (size_t i = 0; i < KEYS; i++) {
        uint64_t most = base_prng_chance(&world->prng, 1, 4) ? UINT64_MAX / KEYS * 3 : 9;
        token += 2 * base_prng_range(&world->prng, 1, most / 2);
        world->tokens[i] = token;
    }
    world->rows = base_builder_empty(allocator);
}

static void world_fini(struct world *world)
{
    router_sweep_fini(&world->sweep);
    base_builder_fini(&world->rows);
    ring_free(world->map.ring);
    counting_fini(&world->counting);
}

static void ask(struct world *world, uint32_t group)
{
    struct request *request = &world->requests[world->request_count];
    if (!router_sweep_ask(&world->sweep, &world->map, group, &request->op))
        return;
    cr_assert_lt(++world->request_count, GROUPS * 2);
    request->group = group;
    request->answered = false;
}

/* Answers like the present owner of the request's first token. */
static void answer(struct world *world, struct request *request)
{
    const struct wire_op *op = &request->op;
    uint32_t counts[VNODES] = {0}, first = ring_vnode(op->a, VNODE_BITS);
    uint32_t owner = world->owners[first];
    /* A shard whose counts are not filled yet answers a COUNT in pages too. */
    uint64_t count = 0, most = op->type == WIRE_OP_COUNT ? world->sweep.count : op->b;
    request->answered = true;
    request->next = 0;
    request->size = 0;
    for (size_t i = 0; i < KEYS && request->next == 0; i++) {
        uint32_t vnode = ring_vnode(world->tokens[i], VNODE_BITS);
        if (world->tokens[i] < op->a || world->owners[vnode] != owner)
            continue;
        if (count == most) {
            request->next = world->tokens[i];
            continue;
        }
        count++;
        counts[vnode]++;
        if (op->type == WIRE_OP_SCAN)
            request->size +=
                wire_key_write(request->bytes + request->size, BYTES_MAX - request->size,
                               world->tokens[i], base_bytes_of(&i, sizeof(i)));
    }
    cr_assert_eq(op->flags, WIRE_OP_COVER);
    uint32_t end = request->next == 0 ? VNODES : ring_vnode(request->next - 1, VNODE_BITS) + 1;
    for (uint32_t i = first; i < end && op->type != WIRE_OP_SCAN; i++) {
        if (world->owners[i] != owner)
            continue;
        base_put_le32(request->bytes + request->size, counts[i]);
        request->size += 4;
    }
    wire_cover_write(request->bytes + request->size, op->a, end - first);
    for (uint32_t i = first; i < end; i++) {
        if (world->owners[i] == owner)
            wire_cover_add(request->bytes + request->size, i - first);
    }
    request->size += wire_cover_size(end - first);
}

/* Moves a vnode, answers a request, or delivers an answer. */
static void step(struct world *world)
{
    struct base_prng *prng = &world->prng;
    if (world->moves_one_in > 0 && base_prng_chance(prng, 1, world->moves_one_in))
        world->owners[base_prng_range(prng, 0, VNODES - 1)] =
            (uint32_t)base_prng_range(prng, 1, GROUPS);
    size_t index = base_prng_range(prng, 0, world->request_count - 1);
    struct request *request = &world->requests[index];
    if (!request->answered) {
        answer(world, request);
        return;
    }
    struct wire_result result = {.kind = WIRE_RESULT_KEYS,
                                 .number = request->next,
                                 .bytes = base_bytes_of(request->bytes, request->size)};
    uint32_t group = request->group;
    cr_assert_eq(
        router_sweep_take(&world->sweep, &world->map, &result, &world->rows, &world->count),
        TORC_OK);
    world->answers++;
    *request = world->requests[--world->request_count];
    if (world->sweep.type != WIRE_OP_SCAN)
        ask(world, group);
}

static void ask_all(struct world *world)
{
    for (uint32_t group = 1; group <= GROUPS; group++)
        ask(world, group);
    while (world->request_count > 0)
        step(world);
}

static uint64_t count_all(struct world *world, uint64_t page)
{
    uint64_t open;
    world->count = 0;
    router_sweep_begin(&world->sweep, &world->counting.allocator, &world->map, WIRE_OP_COUNT, 0,
                       page, page);
    for (unsigned rounds = 0; router_sweep_open(&world->sweep, &world->map, &open); rounds++) {
        cr_assert_lt(rounds, 1000, "it does not end");
        ask_all(world);
    }
    return world->count;
}

/* Vnodes move meanwhile. */
Test(sweep, a_count_counts_each_key_once)
{
    static struct world world;
    static const unsigned moves_one_in[] = {0, 20, 3};
    for (uint64_t seed = 0; seed < 300; seed++) {
        world_init(&world, seed);
        world.moves_one_in = moves_one_in[seed % 3];
        uint64_t page = base_prng_range(&world.prng, 1, KEYS);
        cr_assert_eq(count_all(&world, page), KEYS, "seed %lu", seed);
        world_fini(&world);
    }
}

/* Counts the keys of a page that are below `bound`. */
static void page_take(struct world *world, uint64_t first, uint64_t bound, unsigned seen[KEYS])
{
    uint64_t token;
    struct base_bytes key;
    enum torc_status status;
    for (size_t cursor = 0; (status = wire_key_next(base_builder_bytes(&world->rows), &cursor,
                                                    &token, &key)) == TORC_OK;) {
        size_t index;
        cr_assert_geq(token, first);
        cr_assert_eq(key.size, sizeof(index));
        memcpy(&index, key.data, sizeof(index));
        seen[index] += token < bound;
    }
    cr_assert_eq(status, TORC_NOT_FOUND);
}

/* Each page begins at the first token that the last one did not cover. Some pages take several steps. Vnodes move meanwhile. */
Test(sweep, a_scan_returns_each_key_once)
{
    static struct world world;
    static const unsigned moves_one_in[] = {0, 20, 3};
    for (uint64_t seed = 0; seed < 300; seed++) {
        unsigned seen[KEYS] = {0};
        uint64_t first = 0, bound;
        bool more;
        world_init(&world, seed);
        world.moves_one_in = moves_one_in[seed % 3];
        do {
            base_builder_clear(&world.rows);
            router_sweep_begin(&world.sweep, &world.counting.allocator, &world.map, WIRE_OP_SCAN,
                               first, base_prng_range(&world.prng, 1, 20),
                               base_prng_range(&world.prng, 1, 20));
            ask_all(&world);
            uint64_t wanted = base_prng_range(&world.prng, 0, KEYS);
            while ((more = router_sweep_open(&world.sweep, &world.map, &bound)) &&
                   router_sweep_go_on(&world.sweep, bound, world.sweep.listed, wanted))
                ask_all(&world);
            cr_assert(!more || bound > first, "the scan does not go on");
            page_take(&world, first, more ? bound : UINT64_MAX, seen);
            first = bound;
        } while (more);
        for (size_t i = 0; i < KEYS; i++)
            cr_assert_eq(seen[i], 1, "seed %lu: key %zu was returned %u times", seed, i, seen[i]);
        world_fini(&world);
    }
}

/* The page has come one vnode far. So the next step asks the owners of the next two, and the last step is the 16th. */
Test(sweep, a_page_asks_only_the_groups_that_it_may_reach)
{
    static struct world world;
    struct wire_op op;
    uint64_t bound = UINT64_C(1) << (64 - VNODE_BITS);
    unsigned steps = 1, spared = 0;
    for (uint64_t seed = 0; seed < 20; seed++) {
        world_init(&world, seed);
        router_sweep_begin(&world.sweep, &world.counting.allocator, &world.map, WIRE_OP_SCAN, 0, 10,
                           4);
        cr_assert_not(router_sweep_go_on(&world.sweep, bound, 3 /* found */, 10));
        for (steps = 1; router_sweep_go_on(&world.sweep, bound, 2 /* found */, 10);)
            steps++;
        cr_assert_eq(steps, 16);
        for (uint32_t group = 1; group <= GROUPS; group++) {
            bool is_near =
                world.owners[0] == group || world.owners[1] == group || world.owners[2] == group;
            cr_assert_eq(router_sweep_ask(&world.sweep, &world.map, group, &op), is_near);
            cr_assert_eq(op.b, 2048);
            spared += !is_near;
        }
        world_fini(&world);
    }
    cr_assert_gt(spared, 0);
}
