#include "shard/leader/moves.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/version.h"
#include "ring/token.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"

/* Group A owns all vnodes, and group B none. Everything that a turn proposes is applied at once, as
 * one entry. Messages arrive in the same step, unless the receiver is deaf. */
enum { A = 1, B = 2, GROUPS = 2, MESSAGES_MAX = 64, ENTRY_MAX = 1 << 20, VNODES = 16 };
static_assert((int)VNODES == 1 << FIXTURE_VNODE_BITS, "the fixture has as many vnodes");

struct group {
    struct fixture fixture;
    struct shard_moves *moves;
    uint64_t round;
    bool deaf;        /* Loses all messages to it. */
    bool full;        /* Its disk is nearly full. */
    bool ahead;       /* Its clock is ahead. */
    bool slow;        /* Applies entries only every 5 ms. */
    uint32_t entries; /* Number of entries from propose_entry. */
};

struct message {
    struct move_message message;
    uint8_t *entry;
};

struct world {
    struct group groups[GROUPS];
    struct message messages[MESSAGES_MAX];
    size_t message_count;
    uint32_t chunks; /* Number of messages with rows. */
    struct cluster_map map;
    uint64_t now_ms;
};

struct at {
    struct world *world;
    struct group *group;
};

static struct group *group_of(struct world *world, uint32_t id)
{
    return &world->groups[id - 1];
}

static const struct move_vnode *log_of(struct world *world, uint32_t id, uint32_t vnode)
{
    return shard_vnode_at(group_of(world, id)->fixture.machine, vnode);
}

/* ---- The world ---- */

static bool propose(void *context, struct base_bytes request)
{
    const struct at *at = context;
    fixture_request_encoded(&at->group->fixture, request);
    return true;
}

static uint64_t propose_entry(void *context, struct base_bytes request)
{
    const struct at *at = context;
    cr_assert_eq(at->group->fixture.request_count, 0);
    at->group->entries++;
    return propose(context, request);
}

static void send(void *context, const struct shard_leader_message *sent)
{
    const struct at *at = context;
    cr_assert_null(sent->transaction);
    at->world->chunks += sent->move->entry.size > 0;
    cr_assert_lt(at->world->message_count, (size_t)MESSAGES_MAX);
    struct message *copy = &at->world->messages[at->world->message_count++];
    copy->message = *sent->move;
    copy->entry = malloc(sent->move->entry.size + 1);
    if (sent->move->entry.size > 0)
        memcpy(copy->entry, sent->move->entry.data, sent->move->entry.size);
    copy->message.entry.data = copy->entry;
}

static void lead(struct world *world, struct group *group)
{
    shard_moves_retire(group->moves);
    shard_moves_lead(group->moves, (struct base_generation){++group->round, 1, 1}, world->now_ms);
}

static void moves_begin(struct world *world, uint32_t id, size_t chunk_bytes)
{
    struct group *group = group_of(world, id);
    shard_moves_free(group->moves);
    group->moves = shard_moves_new(id, ENTRY_MAX, chunk_bytes, group->fixture.machine, &world->map,
                                   group->fixture.allocator);
    lead(world, group);
}

static void group_begin(struct world *world, uint32_t id)
{
    struct group *group = group_of(world, id);
    struct shard_vnode vnodes[VNODES];
    uint8_t request[1024];
    fixture_init_bare(&group->fixture);
    group->fixture.config.group = id;
    group->fixture.level = TORC_LEVEL_MAX;
    fixture_reopen(&group->fixture);
    for (uint32_t i = 0; i < VNODES; i++)
        vnodes[i] = (struct shard_vnode){i, 1};
    size_t size = shard_genesis_write(vnodes, id == A ? VNODES : 0, request, sizeof(request));
    fixture_request_encoded(&group->fixture, base_bytes_of(request, size));
    fixture_apply(&group->fixture);
    fixture_write(&group->fixture);
    fixture_count_rows(&group->fixture);
    moves_begin(world, id, 0 /* usual chunks */);
}

static void world_begin(struct world *world)
{
    memset(world, 0, sizeof(*world));
    world->now_ms = 1000;
    cluster_map_init(&world->map, base_allocator_system());
    cluster_map_reserve(&world->map, 1, GROUPS + 1, FIXTURE_VNODE_BITS);
    world->map.version = 1;
    for (uint32_t i = 0; i < VNODES; i++) {
        world->map.owners[i] = world->map.targets[i] = A;
        world->map.epochs[i] = 1;
    }
    group_begin(world, A);
    group_begin(world, B);
}

static void world_end(struct world *world)
{
    for (uint32_t id = A; id <= B; id++) {
        struct group *group = group_of(world, id);
        shard_moves_free(group->moves);
        fixture_fini(&group->fixture);
    }
    for (size_t i = 0; i < world->message_count; i++)
        free(world->messages[i].entry);
    cluster_map_fini(&world->map);
}

static void order(struct world *world, uint32_t vnode, uint32_t target, uint64_t number)
{
    world->map.targets[vnode] = target;
    world->map.orders[vnode] = number;
    world->map.version++;
}

static void apply(struct group *group, uint64_t now_ms)
{
    struct shard_outcome outcome;
    size_t cursor = 0;
    if (group->fixture.request_count == 0 || (group->slow && now_ms % 5 != 0))
        return;
    fixture_apply(&group->fixture);
    fixture_write(&group->fixture);
    while (shard_outcomes_next(group->fixture.outcomes, &cursor, &outcome)) {
        if (outcome.kind == SHARD_VNODE_MOVES)
            shard_moves_applied(group->moves, (uint32_t)outcome.number);
    }
}

static void deliver(struct world *world)
{
    static struct message messages[MESSAGES_MAX];
    size_t count = world->message_count;
    memcpy(messages, world->messages, count * sizeof(*messages));
    world->message_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct group *group = group_of(world, messages[i].message.to);
        if (!group->deaf)
            cr_assert_eq(shard_moves_receive(group->moves, &messages[i].message), TORC_OK);
        free(messages[i].entry);
    }
}

static void step(struct world *world)
{
    for (uint32_t id = A; id <= B; id++) {
        struct group *group = group_of(world, id);
        struct at at = {world, group};
        const struct shard_leader_sink sink = {
            .propose = propose, .propose_entry = propose_entry, .send = send, .context = &at};
        const struct shard_moves_turn turn = {.now_ms = world->now_ms,
                                              .quiet = group->fixture.request_count == 0,
                                              .disk_full = group->full,
                                              .clock_is_ahead = group->ahead};
        if (shard_moves_wake_at(group->moves) <= world->now_ms)
            shard_moves_turn(group->moves, &turn, &sink);
        shard_moves_check(group->moves);
    }
    deliver(world);
    apply(group_of(world, A), world->now_ms);
    apply(group_of(world, B), world->now_ms);
}

static void run(struct world *world, uint64_t ms)
{
    for (uint64_t end = world->now_ms + ms; world->now_ms < end; world->now_ms++)
        step(world);
}

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

/* ---- Tests ---- */

/* All keys of a vnode move to the other group and keep their versions. Writes during the move are
 * not lost. */
Test(moves, a_vnode_moves)
{
    static struct world world;
    world_begin(&world);
    struct fixture *from = &group_of(&world, A)->fixture, *to = &group_of(&world, B)->fixture;
    char key[16], value[16], moved[16] = "";
    uint64_t version = 0;
    for (unsigned i = 0; i < 500; i++) {
        snprintf(key, sizeof(key), "k%u", i);
        struct wire_result result = fixture_do_op(from, op_put(key, key));
        if (vnode_of(key) == 3 && moved[0] == '\0') {
            snprintf(moved, sizeof(moved), "%s", key);
            version = result.version;
        }
    }
    order(&world, 3, B, 2);
    for (unsigned i = 0; i < 30; i++) {
        run(&world, 1);
        snprintf(key, sizeof(key), "k%u", i);
        struct wire_op put = op_put(key, "new");
        if (vnode_of(key) == 3 && log_of(&world, A, 3)->state == MOVE_OWNED &&
            strcmp(key, moved) != 0)
            (void)fixture_request(from, &put, 1);
    }
    run(&world, 500);
    cr_assert_eq(log_of(&world, A, 3)->state, MOVE_AWAY);
    cr_assert_eq(log_of(&world, B, 3)->state, MOVE_OWNED);
    cr_assert_eq(log_of(&world, B, 3)->epoch, 2);
    cr_assert_eq(group_of(&world, A)->entries, 1);
    for (unsigned i = 0; i < 500; i++) {
        struct wire_answer answer;
        snprintf(key, sizeof(key), "k%u", i);
        struct wire_op get = op_get(key);
        bool went = vnode_of(key) == 3;
        cr_assert_eq(fixture_read(went ? to : from, &get, 1, &answer), TORC_OK);
        cr_assert_eq(answer.status, WIRE_DONE);
        struct wire_result result = fixture_result(&answer, 0);
        cr_assert_eq(result.kind, WIRE_RESULT_BYTES);
        snprintf(value, sizeof(value), "%.*s", (int)result.bytes.size,
                 (const char *)result.bytes.data);
        cr_assert(strcmp(value, key) == 0 || strcmp(value, "new") == 0);
        if (strcmp(key, moved) == 0)
            cr_assert_eq(result.version, version);
        cr_assert_eq(fixture_read(went ? from : to, &get, 1, &answer), TORC_OK);
        cr_assert_eq(answer.status, WIRE_MOVED);
    }
    world_end(&world);
}

static void run_until(struct world *world, uint32_t id, uint32_t vnode, enum move_state state)
{
    for (int ms = 0; log_of(world, id, vnode)->state != state; ms++) {
        cr_assert_lt(ms, 5000, "the move does not continue");
        run(world, 1);
    }
}

/* A client writes the key in every step up to the seal, so only a final chunk can bring the last value. */
Test(moves, the_last_write_before_the_seal_arrives)
{
    static struct world world;
    uint32_t vnode = vnode_of("k");
    char value[16] = "";
    world_begin(&world);
    order(&world, vnode, B, 2);
    for (int i = 0; log_of(&world, A, vnode)->state == MOVE_OWNED; i++) {
        cr_assert_lt(i, 5000);
        snprintf(value, sizeof(value), "%d", i);
        fixture_do_op(&group_of(&world, A)->fixture, op_put("k", value));
        run(&world, 1);
    }
    run_until(&world, B, vnode, MOVE_OWNED);
    cr_assert(bytes_are(fixture_do_op(&group_of(&world, B)->fixture, op_get("k")).bytes, value),
              "a write is lost");
    world_end(&world);
}

/* B applies the final chunk and ACTIVATE in one batch, and in the second run also a write after them. Only
 * that write prevents the comparison. */
Test(moves, a_write_in_the_batch_of_activate_pauses_no_moves)
{
    static struct world world;
    for (unsigned writes = 0; writes <= 1; writes++) {
        world_begin(&world);
        struct group *from = group_of(&world, A), *to = group_of(&world, B);
        uint32_t vnode = vnode_of("k");
        order(&world, vnode, B, 2);
        for (int i = 0; log_of(&world, A, vnode)->state == MOVE_OWNED; i++) {
            cr_assert_lt(i, 5000);
            fixture_do_op(&from->fixture, op_put("k", "old"));
            run(&world, 1);
        }
        to->slow = true;
        world.now_ms += 6 - world.now_ms % 5;
        run(&world, 3);
        cr_assert_eq(to->fixture.request_count, 2);
        struct wire_op put = op_put("k", "new");
        to->fixture.number = from->fixture.number; /* B gets the records of the lower numbers. */
        if (writes > 0)
            (void)fixture_request(&to->fixture, &put, 1);
        run(&world, 500);
        cr_assert_not(shard_moves_want_pause(from->moves));
        cr_assert_eq(log_of(&world, A, vnode)->state, MOVE_AWAY);
        cr_assert_eq(shard_moves_counters(from->moves)->uncompared, writes);
        world_end(&world);
    }
}

/* B has activated the copy of A's second leader when its refusal of the first leader's copy arrives. */
Test(moves, a_late_refusal_of_an_earlier_copy_makes_no_second_owner)
{
    static struct world world;
    struct group *from = group_of(&world, A);
    world_begin(&world);
    order(&world, 3, B, 2);
    run_until(&world, B, 3, MOVE_RECEIVING);
    const struct move_message refusal = {.from = B,
                                         .to = A,
                                         .vnode = 3,
                                         .copy = log_of(&world, B, 3)->copy,
                                         .is_answer = true,
                                         .answer = MOVE_ANSWER_REFUSED};
    from->deaf = true;
    run(&world, 5);
    lead(&world, from);
    from->deaf = false;
    run_until(&world, B, 3, MOVE_OWNED);
    cr_assert_eq(shard_moves_receive(from->moves, &refusal), TORC_OK);
    run(&world, 5);
    cr_assert_neq(log_of(&world, A, 3)->state, MOVE_OWNED, "the vnode has two owners");
    world_end(&world);
}

/* The second copy does not name the key, so B must first delete the rows of the first copy. */
Test(moves, a_key_that_is_deleted_between_two_copies_stays_deleted)
{
    static struct world world;
    struct group *from = group_of(&world, A), *to = group_of(&world, B);
    uint32_t vnode = vnode_of("k");
    world_begin(&world);
    fixture_do_op(&from->fixture, op_put("k", "deleted"));
    order(&world, vnode, B, 2);
    for (int ms = 0; fixture_space_count(&to->fixture, 'd') == 0; ms++) {
        cr_assert_lt(ms, 5000);
        run(&world, 1);
    }
    lead(&world, from);
    fixture_do_op(&from->fixture,
                  (struct wire_op){.type = WIRE_OP_DELETE, .key = base_bytes_text("k")});
    run_until(&world, B, vnode, MOVE_OWNED);
    cr_assert_eq(fixture_do_op(&to->fixture, op_get("k")).kind, WIRE_RESULT_NIL,
                 "the deleted key is back");
    world_end(&world);
}

/* The mover splits rows into chunks of the configured size. */
Test(moves, small_chunks)
{
    enum { CHUNK = 128, KEYS = 500 };
    static struct world world;
    char key[16];
    size_t moved = 0;
    world_begin(&world);
    moves_begin(&world, A, CHUNK);
    for (unsigned i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "k%u", i);
        fixture_do_op(&group_of(&world, A)->fixture, op_put(key, key));
        moved += vnode_of(key) == 3;
    }
    order(&world, 3, B, 2);
    run(&world, 2000);
    cr_assert_eq(log_of(&world, B, 3)->state, MOVE_OWNED);
    cr_assert_gt(moved, 10);
    cr_assert_geq(world.chunks, moved / 4);
    world_end(&world);
}

/* If either leader is lost at any time, the move still ends. The next leader continues a sealed
 * vnode and restarts an earlier copy. */
Test(moves, leaders_are_lost_on_both_sides)
{
    static struct world world;
    world_begin(&world);
    for (uint32_t lost = A; lost <= B; lost++) {
        for (uint64_t after = 0; after < 12; after++) {
            struct group *group = group_of(&world, lost);
            uint32_t vnode = (uint32_t)after, target = lost == A ? B : A;
            order(&world, vnode, target, 2 * lost);
            run(&world, after);
            lead(&world, group);
            run(&world, 1000);
            cr_assert_eq(log_of(&world, target, vnode)->state, MOVE_OWNED);
            cr_assert_eq(log_of(&world, 3 - target, vnode)->state, MOVE_AWAY);
        }
    }
    world_end(&world);
}

/* A group whose disk is nearly full takes no new vnode. The status of the source names the reason.
 */
Test(moves, a_full_disk_takes_nothing)
{
    static struct world world;
    struct move_status status;
    world_begin(&world);
    group_of(&world, B)->full = true;
    order(&world, 5, B, 2);
    run(&world, 100);
    cr_assert(shard_moves_status(group_of(&world, A)->moves, &(struct move_cursor){0}, &status));
    cr_assert_eq(status.vnode, 5);
    cr_assert_eq(status.state, MOVE_OWNED);
    cr_assert_eq(status.from, A);
    cr_assert_eq(status.to, B);
    cr_assert_neq(status.obstacle, WIRE_TROUBLE_NONE);
    cr_assert_eq(log_of(&world, B, 5)->state, MOVE_AWAY);
    group_of(&world, B)->full = false;
    run(&world, 2000);
    cr_assert_eq(log_of(&world, B, 5)->state, MOVE_OWNED);
    cr_assert_not(
        shard_moves_status(group_of(&world, A)->moves, &(struct move_cursor){0}, &status));
    world_end(&world);
}

/* The clock of either group goes ahead before the offer (vnode 0), or during the copy (vnode 1). */
Test(moves, a_group_that_is_ahead_gives_and_takes_nothing)
{
    static struct world world;
    for (uint32_t ahead = A; ahead <= B; ahead++) {
        world_begin(&world);
        for (uint32_t vnode = 0; vnode < 2; vnode++) {
            order(&world, vnode, B, 2);
            for (int i = 0; vnode == 1 && log_of(&world, B, vnode)->state != MOVE_RECEIVING; i++) {
                cr_assert_lt(i, 1000);
                run(&world, 1);
            }
            group_of(&world, ahead)->ahead = true;
            bool is_named = false;
            for (int i = 0; i < 5000; i++) {
                struct move_status status;
                run(&world, 1);
                is_named |= shard_moves_status(group_of(&world, A)->moves, &(struct move_cursor){0},
                                               &status) &&
                            strstr(wire_trouble_text(status.obstacle), "is ahead") != NULL;
            }
            cr_assert(is_named, "group %u, vnode %u", ahead, vnode);
            cr_assert_eq(log_of(&world, A, vnode)->state, MOVE_OWNED);
            group_of(&world, ahead)->ahead = false;
            run(&world, 5000);
            cr_assert_eq(log_of(&world, B, vnode)->state, MOVE_OWNED);
        }
        world_end(&world);
    }
}

/* After the seal, requests for the vnode wait at the destination. The destination finishes the move
 * even if its disk is nearly full. */
Test(moves, requests_wait_for_a_vnode_that_comes)
{
    static struct world world;
    world_begin(&world);
    struct group *from = group_of(&world, A), *to = group_of(&world, B);
    uint8_t bytes[256];
    struct wire_request request;
    static const struct wire_limits limits = {64, 8000, 8192};
    struct wire_op get = op_get("k1");
    uint32_t vnode = vnode_of("k1");
    size_t size = wire_request_begin(bytes, sizeof(bytes), fixture_client(), 1, UINT64_MAX, 0);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &get);
    wire_request_end(bytes, size, 1);
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &limits, &request), TORC_OK);
    fixture_do_op(&from->fixture, op_put("k1", "1"));
    to->slow = true;
    order(&world, vnode, B, 2);
    bool waited = false;
    for (int i = 0; i < 1000 && log_of(&world, B, vnode)->state != MOVE_OWNED; i++) {
        run(&world, 1);
        to->full |= log_of(&world, A, vnode)->state == MOVE_SEALED;
        waited |= shard_moves_await(to->moves, &request);
        cr_assert_not(shard_moves_await(from->moves, &request));
    }
    cr_assert(waited);
    cr_assert_eq(log_of(&world, B, vnode)->state, MOVE_OWNED);
    cr_assert_not(shard_moves_await(to->moves, &request));
    world_end(&world);
}

/* While moves are paused, no copy begins. */
Test(moves, a_pause_holds_moves_back)
{
    static struct world world;
    world_begin(&world);
    world.map.moves.paused = true;
    order(&world, 5, B, 2);
    run(&world, 1000);
    cr_assert_eq(log_of(&world, B, 5)->state, MOVE_AWAY);
    world.map.moves.paused = false;
    world.map.version++;
    run(&world, 1000);
    cr_assert_eq(log_of(&world, B, 5)->state, MOVE_OWNED);
    world_end(&world);
}
