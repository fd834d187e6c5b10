#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "ring/token.h"
#include "router/courier/courier_int.h"
#include "tests/lib/forget_leader.h"
#include "tests/unit/router/courier/courier_world.h"

enum { BATCHES = 200 };

static void add_random(struct world *world)
{
    uint32_t owner = (uint32_t)base_prng_range(&world->prng, 0, OWNERS - 1);
    uint32_t key = (uint32_t)base_prng_range(&world->prng, 0, KEYS - 1);
    uint8_t name = (uint8_t)('a' + key);
    struct wire_op op = {.type = WIRE_OP_ADD, .a = 1, .key = base_bytes_of(&name, 1)};
    if (!router_courier_has_room(world->courier, 1, 1))
        return;
    world->added++;
    router_courier_add(world->courier, owner + 1, &op, world, owner * KEYS + key);
}

enum { STEP_US_MAX = 5000 };

static void add_random_batch(struct world *world, struct batch *batch)
{
    *batch = (struct batch){
        .keys = (unsigned)base_prng_range(&world->prng, 1, (1 << KEYS) - 1),
        .fails = base_prng_chance(&world->prng, 1, 4),
        .deadline_us = world->now_us + base_prng_range(&world->prng, 0, 3000 * 1000),
    };
    batch->latest_us =
        batch->deadline_us +
        ROUTER_OUTCOME_WAIT_S * ((batch->deadline_us - world->now_us) / 4 + STEP_US_MAX);
    if (router_courier_has_room(world->courier, 1, 0))
        world_add_batch(world, batch);
    else
        batch->deadline_us = batch->latest_us = BASE_NEVER; /* The batch was not added. */
}

static void move_random_vnode(struct world *world)
{
    uint32_t vnode = (uint32_t)base_prng_range(&world->prng, 0, 1);
    if (world->vnodes[vnode].owner == 0)
        world_vnode_arrive(world, vnode);
    else if (base_prng_chance(&world->prng, 1, 10))
        world_vnode_leave(world, vnode);
}

/* Sends random requests while there are faults. Then waits without faults until all have an
 * outcome. */
static void run_with_faults(struct world *world, uint64_t seed, bool moving)
{
    static struct batch batches[BATCHES];
    size_t batch_count = 0;
    world_init(world, seed);
    world->moving = moving;
    for (unsigned step = 0; step < 1500; step++) {
        if (moving)
            move_random_vnode(world);
        world->now_us += base_prng_range(&world->prng, 1, STEP_US_MAX);
        if (base_prng_chance(&world->prng, 1, 60))
            world->leader = (uint32_t)base_prng_range(&world->prng, 0, NODES);
        if (base_prng_chance(&world->prng, 1, 100))
            forget_leader(world->courier, (uint32_t)base_prng_range(&world->prng, 0, 2));
        if (base_prng_chance(&world->prng, 2, 3))
            add_random(world);
        if (batch_count < BATCHES && base_prng_chance(&world->prng, 1, 6))
            add_random_batch(world, &batches[batch_count++]);
        world_turn(world);
        for (size_t i = 0; i < batch_count; i++)
            cr_assert(batches[i].outcome != 0 || batches[i].latest_us > world->now_us,
                      "it ends at its deadline, or after the wait for its outcome");
    }
    world->calm = true;
    world->leader = world->leader == 0 ? 2 : world->leader;
    for (uint32_t i = 0; i < 2; i++)
        world_vnode_arrive(world, i);
    add_random(world);
    uint64_t end_us = world->now_us + (5 + ROUTER_OUTCOME_WAIT_S) * 1000 * 1000;
    while (router_courier_inflight(world->courier) > 0) {
        cr_assert_lt(world->now_us, end_us, "seed %lu: requests without an outcome", seed);
        world->now_us += 1000;
        world_turn(world);
    }
}

/*
 * The network loses, delays and repeats messages, and leaders change. Still every request has one
 * outcome before its deadline, and the outcome is true: acknowledged increments have happened once,
 * and those with "nothing done" never. An owner sees its own increments of a key in order.
 */
static void expect_true_outcomes(bool moving)
{
    static struct world world;
    uint64_t acknowledged = 0, unknown = 0, moved = 0;
    for (uint64_t seed = 1; seed <= 150; seed++) {
        run_with_faults(&world, seed, moving);
        cr_assert_eq(world.ended, world.added, "seed %lu", seed);
        for (uint32_t key = 0; key < KEYS; key++) {
            cr_assert_geq(world.counters[key], world.acknowledged[key], "seed %lu", seed);
            cr_assert_leq(world.counters[key], world.acknowledged[key] + world.unknown[key],
                          "seed %lu: an increment happened against its outcome", seed);
            acknowledged += (uint64_t)world.acknowledged[key];
            unknown += (uint64_t)world.unknown[key];
        }
        moved += router_courier_counters(world.courier)->moved;
        world_fini(&world);
    }
    cr_assert_gt(acknowledged, 10000); /* Otherwise hardly anything was tested. */
    cr_assert_gt(unknown, 100);
    cr_assert(moving ? moved > 1000 : moved == 0);
}

Test(router_courier, outcomes_are_true_over_faults, .timeout = 120)
{
    expect_true_outcomes(false);
}

/* No map shows the moves. The records of requests move with the keys. */
Test(router_courier, outcomes_are_true_while_vnodes_move, .timeout = 120)
{
    expect_true_outcomes(true);
}

/* A reply counts only from the address of the node that it names. A map counts from any address. */
Test(router_courier, a_node_answers_only_at_its_address)
{
    static struct world world;
    world_init(&world, 3);
    world.calm = true;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    const struct cluster_map_node *node = &router_courier_map(world.courier)->nodes[0];
    const struct wire_envelope reply = {.type = WIRE_TYPE_REPLY, .node = node->id};
    const struct wire_envelope map = {.type = WIRE_TYPE_MAP, .node = node->id};
    cr_assert_eq(router_courier_peer_count(world.courier), NODES);
    for (uint32_t peer = 0; peer < NODES; peer++) {
        bool is_own = strcmp(router_courier_peer_address(world.courier, peer), node->address) == 0;
        cr_assert_eq(router_courier_admits(world.courier, peer, &reply), is_own);
        cr_assert(router_courier_admits(world.courier, peer, &map));
    }
    world_fini(&world);
}

/* While no group owns the key, the courier sends the request again after pauses, which grow. */
Test(router_courier, requests_follow_moved_vnodes_at_once)
{
    enum { AWAY_US = 20000, ROUND_TRIP_US = 1000 };
    static struct world world;
    world_init(&world, 3);
    world.calm = world.moving = true;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    const struct router_courier_counters *counters = router_courier_counters(world.courier);
    uint32_t vnode = ring_vnode(ring_token(base_bytes_text("a"), 1), 1);
    world_vnode_leave(&world, vnode);
    world_vnode_arrive(&world, vnode);
    uint64_t begun_us = world.now_us, copies = counters->copies;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    cr_assert_leq(world.now_us, begun_us + 2 * ROUND_TRIP_US);
    cr_assert_eq(counters->copies, copies + 2);

    world_vnode_leave(&world, vnode);
    begun_us = world.now_us;
    copies = counters->copies;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    for (; world.now_us < begun_us + AWAY_US; world.now_us += 100)
        world_turn(&world);
    world_vnode_arrive(&world, vnode);
    world_turn_until(&world, 0);
    cr_assert_leq(world.now_us, begun_us + 2 * AWAY_US);
    cr_assert_leq(counters->copies, copies + 8);
    cr_assert_eq(world.acknowledged[0], 3);
    world_fini(&world);
}

Test(router_courier, the_same_seed_gives_the_same_messages, .timeout = 60)
{
    static struct world world;
    run_with_faults(&world, 99, true);
    uint64_t hash = world.hash;
    world_fini(&world);
    run_with_faults(&world, 99, true);
    cr_assert_eq(world.hash, hash);
    world_fini(&world);
    run_with_faults(&world, 98, true);
    cr_assert_neq(world.hash, hash);
    world_fini(&world);
}

/* The courier counts every rejected message. */
Test(router_courier, unexpected_messages_are_rejected)
{
    static struct world world;
    world_init(&world, 1);
    struct wire_envelope good = {
        .type = WIRE_TYPE_REPLY, .cluster = {{7}}, .storage = {{1}}, .node = 1, .incarnation = 1};
    struct wire_envelope envelopes[5] = {good, good, good, good, good};
    envelopes[0].cluster.bytes[0] = 8;               /* Another cluster. */
    envelopes[1].node = 0;                           /* Not from a node. */
    envelopes[2].body = base_bytes_text("\xff\xff"); /* Not protobuf. */
    envelopes[3].type = WIRE_TYPE_CONSENSUS;         /* Not for a router. */
    /* 4: from an unknown group. */
    for (size_t i = 0; i < 5; i++) {
        router_courier_receive(world.courier, &envelopes[i]);
        cr_assert_eq(router_courier_counters(world.courier)->messages_rejected, i + 1);
    }
    router_courier_check(world.courier);
    world_fini(&world);
}

/* After the first requests their memory is used again. */
Test(router_courier, later_requests_allocate_nothing)
{
    static struct world world;
    world_init(&world, 5);
    world.calm = true;
    uint64_t calls = 0;
    for (unsigned step = 0; step < 3000; step++) {
        world.now_us += 500;
        router_courier_turn(world.courier, world.now_us);
        uint64_t before = world.counting.call_count;
        if (step > 500)
            add_random(&world);
        calls += step > 2000 ? world.counting.call_count - before : 0;
        world_turn(&world);
    }
    cr_assert_eq(calls, 0);
    world_fini(&world);
}

/* Both requests have the same place in the table by number. Many others come and go meanwhile. */
Test(router_courier, two_requests_may_share_a_place_in_the_table)
{
    enum { APART = 128 /* The size of that table. */ };
    static struct world world;
    const struct wire_op add = {.type = WIRE_OP_ADD, .a = 1};
    world_init(&world, 3);
    world.calm = true;
    world.unanswered[0] = 1;
    world.unanswered[1] = 1 + APART;
    world_add(&world, 0, 0, add);
    for (uint64_t number = 2; number <= APART; number++) {
        world_add(&world, 1, 1, add);
        world_turn_until(&world, 1);
    }
    world_add(&world, 2, 2, add);
    for (int i = 0; i < 5; i++) {
        world.now_us += 100;
        world_turn(&world);
    }
    cr_assert_eq(router_courier_inflight(world.courier), 2);
    world.unanswered[0] = 0; /* The next copy of the older one gets an answer. */
    world_turn_until(&world, 1);
    cr_assert_eq(world.acknowledged[0], 1);
    world.unanswered[1] = 0;
    world_turn_until(&world, 0);
    cr_assert_eq(world.acknowledged[2], 1);
    cr_assert_eq(world.acknowledged[1], APART - 1);
    world_fini(&world);
}

Test(router_courier, memory_of_large_requests_is_freed)
{
    enum { LARGE = 10000 };
    static struct world world;
    static uint8_t value[LARGE];
    const struct wire_op put = {.type = WIRE_OP_PUT, .value = {value, LARGE}};
    world_init(&world, 3);
    world.calm = world.large = true;
    for (int i = 0; i < 2; i++) {
        world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        world_turn_until(&world, 0);
    }
    size_t before = world.counting.bytes;
    counting_peak_reset(&world.counting);
    for (int i = 0; i < 10; i++) {
        for (uint32_t owner = 0; owner < OWNERS; owner++)
            world_add(&world, owner, 0, put);
        world_turn_until(&world, 0);
    }
    cr_assert_gt(world.counting.bytes_peak, before + 3 * LARGE);
    /* The buffer for messages stays, and requests are freed. */
    cr_assert_lt(world.counting.bytes, before + 3 * LARGE + LARGE);
    world_fini(&world);
}

Test(router_courier, shows_its_peers_and_groups)
{
    static struct world world;
    struct router_group_info info;
    world_init(&world, 3);
    world.calm = true;
    cr_assert_eq(router_courier_peer_count(world.courier), 1);
    cr_assert_not(router_courier_group_info(world.courier, 0, &info));
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    size_t count = router_courier_peer_count(world.courier);
    cr_assert_eq(count, NODES); /* The seed is one of them. */
    cr_assert_str_eq(router_courier_peer_address(world.courier, 2), "tcp://127.0.0.1:3");
    cr_assert(router_courier_group_info(world.courier, 0, &info));
    cr_assert_eq(info.group, 1);
    cr_assert_eq(info.leader_node, world.leader);
    cr_assert_eq(info.waiting + info.sent, 0);
    cr_assert_not(router_courier_group_info(world.courier, 1, &info));
    world.unanswered[0] = 2;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn(&world);
    cr_assert(router_courier_group_info(world.courier, 0, &info));
    cr_assert_eq(info.sent, 1);
    world_fini(&world);
}

Test(router_courier, the_same_seed_may_be_given_twice)
{
    static const char *const doubled[] = {"tcp://127.0.0.1:1", "tcp://127.0.0.1:1",
                                          "tcp://127.0.0.1:2", "tcp://127.0.0.1:1"};
    static struct world world;
    const struct router_message *messages;
    world_init_seeds(&world, 3, doubled, 4);
    router_courier_turn(world.courier, world.now_us);
    cr_assert_eq(router_courier_messages(world.courier, &messages), 2);
    cr_assert_eq(router_courier_peer_count(world.courier), 2);
    for (uint32_t i = 0; i < 2; i++)
        cr_assert(messages[i].peer == i && messages[i].type == WIRE_TYPE_MAP_REQUEST);
    world_fini(&world);
}

/* Whether the courier accepts a message from this node with this storage id. The message says that
 * there is no newer map. */
static bool is_accepted(struct world *world, uint32_t node, uint8_t storage)
{
    struct wire_envelope envelope = {.type = WIRE_TYPE_MAP,
                                     .cluster = {{7}},
                                     .storage = {{storage}},
                                     .node = node,
                                     .incarnation = 1};
    uint64_t before = router_courier_counters(world->courier)->messages_rejected;
    router_courier_receive(world->courier, &envelope);
    return router_courier_counters(world->courier)->messages_rejected == before;
}

/* A node's storage id must be that in the map. A node that the map does not have is accepted, since
 * it may be newer than the map. */
Test(router_courier, messages_of_replaced_nodes_are_rejected)
{
    static struct world world;
    world_init(&world, 3);
    world.calm = true;
    cr_assert(is_accepted(&world, 2, 77), "there is no map yet");
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    cr_assert(is_accepted(&world, 2, 2));
    cr_assert_not(is_accepted(&world, 2, 77));
    cr_assert(is_accepted(&world, NODES + 1, 77));
    cr_assert_not(is_accepted(&world, 0, 0), "there is no node 0");
    world_fini(&world);
}

/* If a check fails, no increment of the request happens. */
Test(router_courier, a_check_ends_all_of_a_request)
{
    static struct world world;
    struct batch batches[2] = {{.keys = 3, .fails = true, .deadline_us = UINT64_C(1) << 40},
                               {.keys = 7, .deadline_us = UINT64_C(1) << 40}};
    world_init(&world, 3);
    world.calm = true;
    world_add_batch(&world, &batches[0]);
    world_add_batch(&world, &batches[1]);
    cr_assert_eq(router_courier_inflight(world.courier), 2, "one request each");
    world_turn_until(&world, 0);
    cr_assert(batches[0].outcome == ROUTER_ANSWERED && batches[1].outcome == ROUTER_ANSWERED);
    cr_assert(world.counters[0] == 1 && world.counters[2] == 1);
    world_fini(&world);
}

/* A copy of the request may have run before, so the courier does not refuse it, but asks the group
 * that would have its record. */
Test(router_courier, a_request_that_may_have_run_goes_on_when_its_keys_are_separated)
{
    static struct world world;
    struct batch batch = {.keys = (1 << KEYS) - 1, .deadline_us = 1500000};
    world_init(&world, 3);
    world.calm = world.has_group_2 = true;
    world.unanswered[0] = 1;
    world_add_batch(&world, &batch);
    for (int i = 0; i < 100; i++) {
        world.now_us += 100;
        world_turn(&world);
    }
    cr_assert_eq(router_courier_counters(world.courier)->copies, 1);
    world.unanswered[0] = 0;
    world.group_2_owns = true;
    world.leader = 0;
    forget_leader(world.courier, 0);
    for (int i = 0; i < 3000; i++) {
        world.now_us += 100;
        world_turn(&world);
    }
    cr_assert_eq(router_courier_map(world.courier)->version, 2);
    cr_assert_eq(batch.outcome, 0, "it may have run");
    world.leader = 1;
    world_turn_until(&world, 0);
    cr_assert_eq(batch.outcome, ROUTER_ANSWERED);
    world_fini(&world);
}

/* Requests that were sent have an unknown outcome, and for the others nothing was done. */
Test(router_courier, router_courier_abandon_ends_all_requests)
{
    static struct world world;
    struct batch batches[WINDOW + 2];
    world_init(&world, 3);
    world.calm = true;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    for (size_t i = 0; i < WINDOW + 2; i++) {
        batches[i] = (struct batch){.keys = 1, .deadline_us = UINT64_C(1) << 40};
        world_add_batch(&world, &batches[i]);
    }
    world_turn(&world);
    world_add(&world, 0, 1, (struct wire_op){.type = WIRE_OP_GET});
    router_courier_abandon(world.courier);
    cr_assert_eq(router_courier_inflight(world.courier), 0);
    for (size_t i = 0; i < WINDOW + 2; i++)
        cr_assert_eq(batches[i].outcome, i < WINDOW ? ROUTER_UNKNOWN : ROUTER_NOTHING_DONE);
    router_courier_check(world.courier);
    world_fini(&world);
}

Test(router_courier, each_request_ends_at_its_own_deadline)
{
    enum { COUNT = 60 };
    static struct world world;
    struct batch batches[COUNT];
    world_init(&world, 3);
    world.calm = true;
    world.leader = 0;
    for (size_t i = 0; i < COUNT; i++) {
        uint64_t deadline_us = 1000 + 1000 * base_prng_range(&world.prng, 1, 30);
        batches[i] = (struct batch){.keys = 1, .deadline_us = deadline_us};
        world_add_batch(&world, &batches[i]);
        router_courier_check(world.courier);
    }
    for (; world.now_us < 40000; world.now_us += 500) {
        world_turn(&world);
        for (size_t i = 0; i < COUNT; i++)
            cr_assert_eq(batches[i].outcome != 0, batches[i].deadline_us <= world.now_us);
    }
    for (size_t i = 0; i < COUNT; i++)
        cr_assert_eq(batches[i].outcome, ROUTER_NOTHING_DONE);
    world_fini(&world);
}

/* With the default of the nodes a request has its whole timeout. If nodes allow less, the courier
 * leaves an eighth of it for the difference between clocks. */
Test(router_courier, request_time_max_ms_limits_the_last_time)
{
    static const uint64_t most_ms[] = {60000, 8000}, kept_ms[] = {ROUTER_TIMEOUT_MS_MAX, 7000};
    for (size_t i = 0; i < 2; i++) {
        static struct world world;
        world_init(&world, 3);
        world.calm = true;
        world.request_time_max_ms = most_ms[i];
        world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        world_turn_until(&world, 0);
        struct batch batch = {.keys = 1,
                              .deadline_us = world.now_us + ROUTER_TIMEOUT_MS_MAX * 1000ull};
        uint64_t now_ms = 1000000 + world.now_us / 1000;
        world_add_batch(&world, &batch);
        world_turn_until(&world, 0);
        int64_t late_ms = (int64_t)(base_hlc_to_ms(world.last_time) - now_ms - kept_ms[i]);
        cr_assert(late_ms >= -1 && late_ms <= 1, "%ld", (long)late_ms);
        world_fini(&world);
    }
}

/* The outcome of such a request is "nothing done". */
Test(router_courier, requests_after_their_deadline_are_not_sent)
{
    static struct world world;
    world_init(&world, 3);
    world.calm = true;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    router_courier_turn(world.courier, world.now_us);
    for (uint64_t late_us = 0; late_us < 2; late_us++) {
        struct batch batch = {.keys = 1, .deadline_us = world.now_us - late_us};
        world_add_batch(&world, &batch);
        cr_assert_eq(batch.outcome, ROUTER_NOTHING_DONE);
        cr_assert_eq(router_courier_inflight(world.courier), 0);
    }
    world_turn(&world);
    const struct router_courier_counters *counters = router_courier_counters(world.courier);
    cr_assert(counters->copies == 1 && counters->requests == 3 && counters->nothing_done == 2);
    world_fini(&world);
}

/* The other replicas answer when there is no leader, or when it is silent. If none of them is
 * fresh, the read ends at its deadline. */
Test(router_courier, stale_reads_need_no_leader)
{
    static struct world world;
    struct batch batch = {.deadline_us = 2000000};
    world_init(&world, 3);
    world.calm = world.replicas_fresh = true;
    world.leader = 0;
    world_add_stale(&world, &batch);
    world_turn_until(&world, 0);
    cr_assert_eq(batch.outcome, ROUTER_ANSWERED);
    cr_assert_lt(world.now_us, 100000, "one round of HELLO finds replicas that take requests");

    world.leader = 1;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    world.unreachable = 1;
    uint64_t before_us = world.now_us;
    batch = (struct batch){.deadline_us = before_us + 2000000};
    world_add_stale(&world, &batch);
    world_turn_until(&world, 0);
    cr_assert_eq(batch.outcome, ROUTER_ANSWERED);
    cr_assert_lt(world.now_us, before_us + 300000, "silence_ms and one round");

    world.replicas_fresh = false;
    batch = (struct batch){.deadline_us = world.now_us + 900000};
    world_add_stale(&world, &batch);
    world_turn_until(&world, 0);
    cr_assert_eq(batch.outcome, ROUTER_NOTHING_DONE, "no replica is fresh");
    world_fini(&world);
}

/* The silent leader has no credit left, so the read could not even be sent to it. */
Test(router_courier, stale_reads_need_no_credit)
{
    enum { READ_LATER_US = 450000 /* By then the courier has given up the copies that it sent. */ };
    for (uint64_t late_us = 0; late_us <= READ_LATER_US; late_us += READ_LATER_US) {
        static struct world world;
        world_init(&world, 3);
        world.calm = world.replicas_fresh = true;
        world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        world_turn_until(&world, 0);
        world.unreachable = world.leader;
        for (uint32_t i = 0; i < WINDOW; i++)
            world_add(&world, i % OWNERS, i, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
        for (uint64_t until_us = world.now_us + late_us; world.now_us <= until_us;
             world.now_us += 100)
            world_turn(&world);
        uint64_t before_us = world.now_us;
        struct batch batch = {.deadline_us = before_us + 1000000};
        world_add_stale(&world, &batch);
        world_turn_until(&world, WINDOW);
        cr_assert_eq(batch.outcome, ROUTER_ANSWERED);
        cr_assert_lt(world.now_us, before_us + 300000, "silence_ms and one round");
        world_fini(&world);
    }
}

/* Only one large request is sent in each turn, and the next turn comes at once. */
Test(router_courier, large_requests_are_sent_without_a_copy)
{
    enum { LARGE = 400000, COUNT = 3 };
    static struct world world;
    static uint8_t value[LARGE];
    const struct router_message *messages;
    world_init(&world, 3);
    world.calm = true;
    world_add(&world, 0, 0, (struct wire_op){.type = WIRE_OP_ADD, .a = 1});
    world_turn_until(&world, 0);
    for (size_t i = 0; i < world.courier->group_count; i++) {
        struct router_window *window = &world.courier->groups[i]->lanes[ROUTER_LANE_WRITES].window;
        window->limit = window->allowed = ROUTER_WINDOW_MAX;
        world.courier->groups[i]->lanes[ROUTER_LANE_WRITES].decay_at_us = BASE_NEVER;
    }
    router_courier_turn(world.courier, world.now_us);
    for (uint32_t i = 0; i < COUNT; i++)
        world_add(&world, i, i, (struct wire_op){.type = WIRE_OP_PUT, .value = {value, LARGE}});
    size_t before = world.counting.bytes, sent = 0;
    counting_peak_reset(&world.counting);
    for (size_t turns = 0; sent < COUNT; turns++) {
        cr_assert_leq(turns, COUNT + 1);
        router_courier_turn(world.courier, world.now_us);
        size_t count = router_courier_messages(world.courier, &messages), larges = 0;
        for (size_t i = 0; i < count; i++)
            larges += messages[i].payload.size > LARGE;
        cr_assert_leq(larges, 1);
        sent += larges;
        cr_assert_eq(router_courier_wake_at_us(world.courier) <= world.now_us, sent < COUNT);
    }
    cr_assert_lt(world.counting.bytes_peak, before + LARGE / 4);
    world_fini(&world);
}
