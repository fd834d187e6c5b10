#include "shard/leader/transactions.h"

#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "tests/lib/machine_fixture.h"

/* Group A owns the lower half of the vnodes, B the upper half, and C none. Everything that a turn
 * proposes is applied at once, as one entry. */
enum { A = 1, B = 2, C = 3, GROUPS = 3, MESSAGES_MAX = 64, ENTRY_MAX = 4096, ASK_MS = 500 };

struct group {
    struct fixture fixture;
    struct shard_owners *owners;
    struct shard_moves *moves; /* Never leads, so it keeps no locks off. */
    struct shard_transactions *txns;
    struct shard_leadership leadership;
    bool deaf;         /* Loses all messages to it. */
    uint32_t answered; /* Number of answers to clients. */
    enum wire_answer_status status;
    uint8_t answer[2048]; /* The last answer. */
    size_t answer_size;
    bool log_full; /* The log refuses requests. */
    bool turns_parts_away, sees_failing_check;
};

struct message {
    struct txn_message message;
    uint8_t payload[1024];
};

struct world {
    struct group groups[GROUPS];
    struct message messages[MESSAGES_MAX];
    size_t message_count;
    struct cluster_map map;
    uint64_t now_ms, number;
};

struct at {
    struct world *world;
    struct group *group;
};

static struct group *group_of(struct world *world, uint32_t id)
{
    return &world->groups[id - 1];
}

static uint32_t owner_of(struct base_bytes key)
{
    uint32_t vnode = ring_vnode(ring_token(key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    return vnode < 1 << (FIXTURE_VNODE_BITS - 1) ? A : B;
}

/* Returns a key that belongs to the group. Each `which` gives another key. */
static struct base_bytes key_of(uint32_t group, unsigned which)
{
    static char keys[GROUPS][8][3];
    char *key = keys[group - 1][which];
    for (int c = 'a'; c <= 'z'; c++) {
        key[0] = (char)('0' + which);
        key[1] = (char)c;
        if (owner_of(base_bytes_of(key, 2)) == group)
            return base_bytes_of(key, 2);
    }
    cr_assert_fail("no key");
    return base_bytes_of(NULL, 0);
}

static struct wire_op put(uint32_t group, unsigned which, const char *value)
{
    return (struct wire_op){
        .type = WIRE_OP_PUT, .key = key_of(group, which), .value = base_bytes_text(value)};
}

static struct wire_op check_absent(uint32_t group, unsigned which)
{
    return (struct wire_op){
        .type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = key_of(group, which)};
}

/* ---- The world ---- */

static void note_answer(struct group *group, struct base_bytes answer)
{
    struct wire_answer read;
    cr_assert_eq(wire_answer_read(answer, &read), TORC_OK);
    group->answered++;
    group->status = read.status;
    memcpy(group->answer, answer.data, answer.size);
    group->answer_size = answer.size;
}

static bool propose(void *context, struct base_bytes request)
{
    struct at *at = context;
    if (!at->group->log_full)
        fixture_request_encoded(&at->group->fixture, request);
    return !at->group->log_full;
}

static void send(void *context, const struct shard_leader_message *sent)
{
    struct at *at = context;
    const struct txn_message *message = sent->transaction;
    cr_assert_lt(at->world->message_count, (size_t)MESSAGES_MAX);
    struct message *copy = &at->world->messages[at->world->message_count++];
    copy->message = *message;
    if (message->payload.size > 0)
        memcpy(copy->payload, message->payload.data, message->payload.size);
}

static void answer(void *context, struct wire_client_id client, uint64_t number,
                   struct base_bytes bytes)
{
    struct at *at = context;
    (void)client;
    (void)number;
    note_answer(at->group, bytes);
}

static bool may_lock(void *context, const struct wire_request *part, bool is_own)
{
    (void)part;
    (void)is_own;
    return !((struct at *)context)->group->turns_parts_away;
}

static bool has_failing_check(void *context, const struct wire_request *part)
{
    (void)part;
    return ((struct at *)context)->group->sees_failing_check;
}

static void lead(struct world *world, struct group *group)
{
    const struct base_generation generation = {group->leadership.generation.round + 1, 1, 1};
    shard_transactions_retire(group->txns);
    group->leadership = (struct shard_leadership){.stage = SHARD_ACTS, .generation = generation};
    shard_transactions_lead(group->txns, world->now_ms);
}

static void group_begin(struct world *world, uint32_t id)
{
    struct group *group = group_of(world, id);
    struct shard_vnode vnodes[1 << (FIXTURE_VNODE_BITS - 1)];
    uint32_t count = id == C ? 0 : 1 << (FIXTURE_VNODE_BITS - 1);
    uint8_t request[1024];
    fixture_init_bare(&group->fixture);
    group->fixture.config.group = id;
    fixture_reopen(&group->fixture);
    for (uint32_t i = 0; i < count; i++)
        vnodes[i] = (struct shard_vnode){(id - 1) * count + i, 1};
    size_t size = shard_genesis_write(vnodes, count, request, sizeof(request));
    fixture_request_encoded(&group->fixture, base_bytes_of(request, size));
    fixture_apply(&group->fixture);
    fixture_write(&group->fixture);
    struct shard_transactions_config config = {
        .group = id,
        .coordinator = {.group = id,
                        .transactions_max = 4,
                        .attempts_max = 100,
                        .asks_max = 10,
                        .resend_ms = 100,
                        .pause_ms = 10,
                        .pause_max_ms = 40},
        .seed = id,
        .voter = {.attempts_max = 10, .bytes_max = 10000, .ask_ms = ASK_MS},
        .bytes_max = 10000,
        .entry_bytes_max = ENTRY_MAX,
    };
    group->owners =
        shard_owners_new(id, group->fixture.machine, &world->map, group->fixture.allocator);
    group->moves = shard_moves_new(id, ENTRY_MAX, 0 /* usual chunks */, group->fixture.machine,
                                   &world->map, group->fixture.allocator);
    group->txns =
        shard_transactions_new(&config, group->fixture.machine, group->owners, group->moves,
                               &group->leadership, group->fixture.allocator);
    lead(world, group);
}

static void map_begin(struct cluster_map *map)
{
    cluster_map_init(map, base_allocator_system());
    cluster_map_reserve(map, 1, GROUPS + 1, FIXTURE_VNODE_BITS);
    map->version = 1;
    for (uint32_t id = 0; id <= GROUPS; id++)
        map->groups[id].id = id;
    for (uint32_t v = 0; v < 1 << FIXTURE_VNODE_BITS; v++) {
        map->owners[v] = v < 1 << (FIXTURE_VNODE_BITS - 1) ? A : B;
        map->epochs[v] = 1;
    }
}

static void world_begin(struct world *world)
{
    memset(world, 0, sizeof(*world));
    world->now_ms = 1000;
    map_begin(&world->map);
    for (uint32_t id = A; id <= C; id++)
        group_begin(world, id);
}

static size_t lock_count(struct world *world, uint32_t id)
{
    const struct txn_participant *participant =
        shard_machine_participant(group_of(world, id)->fixture.machine);
    return txn_locks_count(txn_participant_locks(participant));
}

static void world_end(struct world *world)
{
    for (uint32_t id = A; id <= C; id++) {
        struct group *group = group_of(world, id);
        cr_assert_eq(lock_count(world, id), 0);
        shard_transactions_free(group->txns);
        shard_moves_free(group->moves);
        shard_owners_free(group->owners);
        fixture_fini(&group->fixture);
    }
    cluster_map_fini(&world->map);
}

/* Applies all proposed requests as one entry. */
static void apply(struct group *group)
{
    struct shard_outcome outcome;
    size_t cursor = 0;
    if (group->fixture.request_count == 0)
        return;
    fixture_apply(&group->fixture);
    fixture_write(&group->fixture);
    while (shard_outcomes_next(group->fixture.outcomes, &cursor, &outcome)) {
        if (outcome.kind == SHARD_ANSWERED)
            note_answer(group, outcome.answer);
        else if (outcome.kind != SHARD_LOCKED)
            shard_transactions_applied(group->txns, &outcome);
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
        messages[i].message.payload.data = messages[i].payload;
        if (!group->deaf)
            cr_assert_eq(shard_transactions_receive(group->txns, &messages[i].message), TORC_OK);
    }
}

static void step(struct world *world)
{
    for (uint32_t id = A; id <= C; id++) {
        struct group *group = group_of(world, id);
        struct at at = {world, group};
        struct shard_leader_sink sink = {.propose = propose,
                                         .send = send,
                                         .answer = answer,
                                         .may_lock = may_lock,
                                         .has_failing_check = has_failing_check,
                                         .context = &at};
        shard_transactions_turn(group->txns, world->now_ms, &sink);
        shard_transactions_check(group->txns);
    }
    deliver(world);
    for (uint32_t id = A; id <= C; id++)
        apply(group_of(world, id));
}

static void run(struct world *world, uint64_t ms)
{
    for (uint64_t end = world->now_ms + ms; world->now_ms <= end; world->now_ms++)
        step(world);
}

/* A client sends a request to group A, which owns the first key. */
static enum torc_status ask_as(struct world *world, uint64_t number, const struct wire_op *ops,
                               uint16_t count, uint64_t left_ms)
{
    uint8_t bytes[8192];
    uint32_t groups[8];
    struct wire_request request;
    uint64_t last_time = group_of(world, A)->fixture.stamp + base_hlc_from_ms(60000);
    size_t size = wire_request_begin(bytes, sizeof(bytes), fixture_client(), number, last_time, 0);
    for (uint16_t i = 0; i < count; i++)
        size += wire_op_write(bytes + size, sizeof(bytes) - size, &ops[i]);
    wire_request_end(bytes, size, count);
    static const struct wire_limits limits = {64, 8000, 8192};
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &limits, &request), TORC_OK);
    cr_assert(shard_owners_find(group_of(world, A)->owners, &request, groups));
    return shard_transactions_begin(group_of(world, A)->txns, &request, groups,
                                    world->now_ms + left_ms);
}

static void ask(struct world *world, const struct wire_op *ops, uint16_t count)
{
    cr_assert_eq(ask_as(world, ++world->number, ops, count, 5000), TORC_OK);
}

static void expect(struct world *world, uint32_t group, unsigned which, const char *value)
{
    struct wire_op get = {.type = WIRE_OP_GET, .key = key_of(group, which)};
    struct wire_answer answer;
    cr_assert_eq(fixture_read(&group_of(world, group)->fixture, &get, 1, &answer), TORC_OK);
    struct wire_result result = fixture_result(&answer, 0);
    if (value == NULL)
        cr_assert_eq(result.kind, WIRE_RESULT_NIL);
    else
        cr_assert(bytes_are(result.bytes, value), "group %u lacks the value %s", group, value);
}

/* ---- Tests ---- */

/* Both groups execute their parts. The answer has the results in the order of the operations. */
Test(txns, a_request_of_two_groups)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2"), check_absent(B, 2), put(A, 2, "3")};
    run(&world, 1);
    cr_assert_eq(shard_transactions_wake_at(group_of(&world, A)->txns), BASE_NEVER);
    ask(&world, ops, 4);
    cr_assert_eq(shard_transactions_wake_at(group_of(&world, A)->txns), 0);
    run(&world, 20);
    struct group *home = group_of(&world, A);
    cr_assert_eq(home->answered, 1);
    cr_assert_eq(home->status, WIRE_DONE);
    struct wire_answer answer;
    cr_assert_eq(wire_answer_read(base_bytes_of(home->answer, home->answer_size), &answer),
                 TORC_OK);
    cr_assert_eq(answer.result_count, 4);
    cr_assert_eq(fixture_result(&answer, 2).kind, WIRE_RESULT_OK);
    cr_assert_neq(fixture_result(&answer, 0).version, fixture_result(&answer, 3).version);
    expect(&world, A, 1, "1");
    expect(&world, A, 2, "3");
    expect(&world, B, 1, "2");
    struct txn_attempt attempt;
    struct base_bytes groups;
    cr_assert_not(shard_machine_unfinished(home->fixture.machine, 0, &attempt, &groups));
    cr_assert_eq(shard_transactions_wake_at(home->txns), BASE_NEVER);
    world_end(&world);
}

/* Swaps the databases 0 and 1 in all vnodes of the group. */
static void swap_databases(struct world *world, uint32_t id)
{
    enum { VNODES = 1 << (FIXTURE_VNODE_BITS - 1) };
    uint8_t keys[VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op ops[VNODES];
    for (uint64_t i = 0; i < VNODES; i++) {
        uint64_t token = ((id - 1) * VNODES + i) << (64 - FIXTURE_VNODE_BITS);
        ops[i] = (struct wire_op){
            .type = WIRE_OP_SWAP, .b = 1, .key = base_key_table_write(keys[i], token)};
    }
    cr_assert_eq(fixture_do(&group_of(world, id)->fixture, ops, VNODES).status, WIRE_DONE);
}

/* B prepares its part before the swap. A runs its own part last, so after the swap if B's vote is
 * late. Both keys must end in the same database. */
Test(txns, a_swap_between_the_parts_splits_no_transaction)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    world.number = 100; /* Above the numbers that the fixtures give to the swaps. */
    group_of(&world, A)->deaf = true;
    ask(&world, ops, 2);
    run(&world, 5);
    cr_assert(lock_count(&world, A) == 0 && lock_count(&world, B) > 0);
    swap_databases(&world, A);
    swap_databases(&world, B);
    group_of(&world, A)->deaf = false;
    run(&world, ASK_MS);
    if (group_of(&world, A)->status == WIRE_BUSY) { /* The router sends the request again. */
        cr_assert_eq(ask_as(&world, world.number, ops, 2, 5000), TORC_OK);
        run(&world, 20);
    }
    expect(&world, B, 1, "2");
    expect(&world, A, 1, "1");
    world_end(&world);
}

/* A YES vote that lacks results is a fault of the other group. The transaction is aborted, and the
 * process lives. */
Test(txns, a_vote_with_too_few_results_aborts)
{
    static struct world world;
    world_begin(&world);
    struct group *home = group_of(&world, A);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2"), put(B, 2, "3")};
    const struct wire_result result = {.kind = WIRE_RESULT_OK};
    uint8_t bytes[256];
    group_of(&world, B)->deaf = true;
    ask(&world, ops, 3);
    run(&world, 5);
    size_t size = wire_answer_begin(bytes, sizeof(bytes), WIRE_DONE, world.number, 0, 0);
    size += wire_result_write(bytes + size, sizeof(bytes) - size, &result);
    wire_answer_end(bytes, size, 1);
    const struct txn_message vote = {.type = TXN_SAYS_VOTE,
                                     .from = B,
                                     .to = A,
                                     .attempt = {A, home->leadership.generation, 1},
                                     .vote = TXN_VOTE_YES,
                                     .payload = base_bytes_of(bytes, size)};
    cr_assert_eq(shard_transactions_receive(home->txns, &vote), TORC_OK);
    run(&world, 20);
    cr_assert_eq(home->answered, 1);
    cr_assert_eq(home->status, WIRE_REFUSED);
    expect(&world, A, 1, NULL);
    world_end(&world);
}

/* A request that found no room in the log is proposed as soon as there is room, without waiting for
 * a timer. */
Test(txns, room_in_the_log_wakes)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    struct group *home = group_of(&world, A);
    home->log_full = true;
    ask(&world, ops, 2);
    run(&world, 10);
    cr_assert(shard_transactions_wants_room(home->txns));
    cr_assert_gt(shard_transactions_wake_at(home->txns), world.now_ms);
    home->log_full = false;
    shard_transactions_room(home->txns);
    cr_assert_eq(shard_transactions_wake_at(home->txns), 0);
    run(&world, 10);
    cr_assert_not(shard_transactions_wants_room(home->txns));
    cr_assert_eq(home->answered, 1);
    cr_assert_eq(home->status, WIRE_DONE);
    shard_transactions_room(home->txns); /* No request waits for it. */
    cr_assert_eq(shard_transactions_wake_at(home->txns), BASE_NEVER);
    world_end(&world);
}

/* If a CHECK fails in another group, nothing changes, and the answer has the index of the CHECK in
 * the client's request. A retry gets the same answer. */
Test(txns, a_check_fails_elsewhere)
{
    static struct world world;
    world_begin(&world);
    struct wire_op first[] = {put(A, 1, "1"), put(B, 1, "2")};
    ask(&world, first, 2);
    run(&world, 20);
    struct wire_op ops[] = {put(A, 2, "3"), put(B, 2, "4"), check_absent(A, 3), check_absent(B, 1)};
    ask(&world, ops, 4);
    run(&world, 20);
    struct group *home = group_of(&world, A);
    cr_assert_eq(home->answered, 2);
    cr_assert_eq(home->status, WIRE_CHECK_FAILED);
    cr_assert_eq(base_get_le64(home->answer + 24), 3);
    expect(&world, A, 2, NULL);
    expect(&world, B, 2, NULL);
    cr_assert_eq(ask_as(&world, world.number, ops, 4, 5000), TORC_OK); /* A retry. */
    run(&world, 20);
    cr_assert_eq(home->answered, 3);
    cr_assert_eq(home->status, WIRE_CHECK_FAILED);
    world_end(&world);
}

/* The coordinator's part comes last. If its CHECK fails anyway, the client must not wait until the other group has locked
 * its keys. But only the log refuses a transaction, so one whose CHECK holds after all still commits. */
Test(txns, a_check_that_fails_at_the_coordinator_waits_for_no_other_group)
{
    static struct world world;
    world_begin(&world);
    struct group *home = group_of(&world, A);
    ask(&world, (struct wire_op[]){put(A, 1, "1"), put(B, 1, "1")}, 2);
    run(&world, 20);
    group_of(&world, B)->turns_parts_away = home->sees_failing_check = true;
    ask(&world, (struct wire_op[]){check_absent(A, 1), put(A, 1, "2"), put(B, 1, "2")}, 3);
    run(&world, 30);
    cr_assert_eq(home->answered, 2);
    cr_assert_eq(home->status, WIRE_CHECK_FAILED);

    ask(&world, (struct wire_op[]){check_absent(A, 2), put(A, 2, "3"), put(B, 2, "3")}, 3);
    run(&world, 100);
    group_of(&world, B)->turns_parts_away = false;
    run(&world, 100);
    cr_assert_eq(home->answered, 3);
    cr_assert_eq(home->status, WIRE_DONE);
    expect(&world, A, 2, "3");
    expect(&world, B, 2, "3");
    world_end(&world);
}

/* If the other group does not answer before the deadline, the client gets TOO_LATE and nothing
 * changes. The other group later asks how the attempt ended, and releases its locks. */
Test(txns, a_silent_group_costs_the_time_of_the_request)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    cr_assert_eq(ask_as(&world, 1, ops, 2, 200), TORC_OK);
    step(&world); /* B receives PREPARE, and then no more messages. */
    group_of(&world, A)->deaf = true;
    group_of(&world, B)->deaf = true;
    run(&world, 250);
    cr_assert_eq(group_of(&world, A)->answered, 1);
    cr_assert_eq(group_of(&world, A)->status, WIRE_TOO_LATE);
    const struct txn_participant *there =
        shard_machine_participant(group_of(&world, B)->fixture.machine);
    cr_assert_eq(txn_participant_prepared_count(there), 1);
    group_of(&world, A)->deaf = group_of(&world, B)->deaf = false;
    run(&world, ASK_MS);
    cr_assert_eq(txn_participant_prepared_count(there), 0);
    expect(&world, A, 1, NULL);
    expect(&world, B, 1, NULL);
    world_end(&world);
}

/* The next leader aborts transactions without a COMMIT entry, and finishes those that have one. */
Test(txns, the_next_leader_goes_on)
{
    static struct world world;
    world_begin(&world);
    struct group *home = group_of(&world, A), *away = group_of(&world, B);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    struct txn_attempt attempt;
    struct base_bytes groups;
    ask(&world, ops, 2);
    step(&world);
    lead(&world, home);
    run(&world, 2 * ASK_MS);
    expect(&world, A, 1, NULL);
    expect(&world, B, 1, NULL);
    cr_assert_eq(home->answered, 0); /* The client must try again with the new leader. */
    ask(&world, ops, 2);
    while (!shard_machine_unfinished(home->fixture.machine, 0, &attempt, &groups)) {
        away->deaf = home->answered > 0;
        step(&world);
    }
    world.message_count = 0; /* The last messages of the old leader are lost. */
    away->deaf = false;
    lead(&world, home);
    run(&world, 20);
    expect(&world, A, 1, "1");
    expect(&world, B, 1, "2");
    cr_assert_not(shard_machine_unfinished(home->fixture.machine, 0, &attempt, &groups));
    world_end(&world);
}

/* Transactions that need the same keys run one after the other, and all of them end. */
Test(txns, conflicts_end)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    for (unsigned i = 0; i < 4; i++)
        ask(&world, ops, 2);
    cr_assert_eq(ask_as(&world, 99, ops, 2, 5000), TORC_FULL);
    run(&world, 400);
    cr_assert_eq(group_of(&world, A)->answered, 4);
    cr_assert_eq(group_of(&world, A)->status, WIRE_DONE);
    world_end(&world);
}

/* If a group does not own a key and does not know the new owner, the client gets MOVED. */
Test(txns, a_key_that_has_moved)
{
    static struct world world;
    uint8_t bytes[512];
    uint32_t groups[] = {A, C};
    struct wire_request request;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 2, "2")};
    uint32_t vnode = ring_vnode(ring_token(ops[1].key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    world.map.owners[vnode] = C;
    uint64_t last_time = group_of(&world, A)->fixture.stamp + base_hlc_from_ms(60000);
    size_t size = wire_request_begin(bytes, sizeof(bytes), fixture_client(), 5, last_time, 0);
    for (size_t i = 0; i < 2; i++)
        size += wire_op_write(bytes + size, sizeof(bytes) - size, &ops[i]);
    wire_request_end(bytes, size, 2);
    static const struct wire_limits limits = {64, 4096, 8192};
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &limits, &request), TORC_OK);
    cr_assert_eq(shard_transactions_begin(group_of(&world, A)->txns, &request, groups, 5000),
                 TORC_OK);
    run(&world, 20);
    cr_assert_eq(group_of(&world, A)->status, WIRE_MOVED);
    expect(&world, A, 1, NULL);
    world_end(&world);
}

static void move_entry(struct group *group, struct move_entry entry)
{
    entry.copy = (struct move_copy){2, 1, {1, 1, 1}, 1};
    entry.sender = (struct base_generation){1, 1, 1};
    fixture_move(&group->fixture, &entry);
    fixture_apply(&group->fixture);
    fixture_write(&group->fixture);
}

/* Moves a vnode from B to another group, but leaves the cluster map as it was. */
static void give(struct world *world, uint32_t vnode, uint32_t group)
{
    struct group *to = group_of(world, group);
    move_entry(group_of(world, B),
               (struct move_entry){.kind = MOVE_ENTRY_SEAL, .vnode = vnode, .to = group});
    move_entry(to, (struct move_entry){.kind = MOVE_ENTRY_CHUNK, .vnode = vnode});
    move_entry(to, (struct move_entry){.kind = MOVE_ENTRY_FINAL, .vnode = vnode});
    move_entry(to, (struct move_entry){.kind = MOVE_ENTRY_ACTIVATE, .vnode = vnode, .number = 1});
}

/* The former owner of a key names the new one, and the transaction is tried there at once. The next
 * transaction does not ask the former owner any more. */
Test(txns, a_moved_key_is_followed)
{
    static struct world world;
    world_begin(&world);
    struct group *home = group_of(&world, A);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2"), put(B, 2, "3")};
    give(&world, ring_vnode(ring_token(ops[1].key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS), C);
    ask(&world, ops, 3);
    run(&world, 20);
    cr_assert_eq(home->answered, 1);
    cr_assert_eq(home->status, WIRE_DONE);
    expect(&world, A, 1, "1");
    struct wire_answer there;
    cr_assert_eq(fixture_read(&group_of(&world, C)->fixture,
                              &(struct wire_op){.type = WIRE_OP_GET, .key = ops[1].key}, 1, &there),
                 TORC_OK);
    cr_assert(bytes_are(fixture_result(&there, 0).bytes, "2"));
    group_of(&world, B)->deaf = true;
    ask(&world, ops, 2);
    run(&world, 20);
    cr_assert_eq(home->answered, 2);
    cr_assert_eq(home->status, WIRE_DONE);
    world_end(&world);
}

/* If all keys are in the leader's own group by now, there is nothing to coordinate. The client tries
 * again, and then it is an ordinary request. */
Test(txns, a_transaction_of_one_group_is_none)
{
    static struct world world;
    world_begin(&world);
    struct group *home = group_of(&world, A);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    uint32_t vnode = ring_vnode(ring_token(ops[1].key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    ask(&world, ops, 2);
    give(&world, vnode, A);
    run(&world, 20);
    cr_assert_eq(home->answered, 1);
    cr_assert_eq(home->status, WIRE_MOVED);
    struct shard_machine_info info;
    shard_machine_info(home->fixture.machine, &info);
    cr_assert_eq(info.txn_unfinished, 0);
    world_end(&world);
}

/* A request that does not fit into an entry is refused before anything is sent. So is one over the
 * limit for all requests together. */
Test(txns, large_requests_are_refused)
{
    static struct world world;
    static char value[ENTRY_MAX];
    world_begin(&world);
    memset(value, 'v', sizeof(value) - 1);
    struct wire_op ops[] = {put(A, 1, value), put(B, 1, "2")};
    cr_assert_eq(ask_as(&world, 1, ops, 2, 5000), TORC_TOO_LARGE);
    value[3000] = '\0';
    ops[0] = put(A, 1, value);
    for (unsigned i = 0; i < 3; i++)
        ask(&world, ops, 2);
    cr_assert_eq(ask_as(&world, 99, ops, 2, 5000), TORC_FULL); /* Over the limit of 10000 bytes. */
    run(&world, 200);
    cr_assert_eq(group_of(&world, A)->answered, 3);
    world_end(&world);
}

/* Gives group B a message of attempt 2 of a coordinator outside the world, whose answers are lost. */
static void hear(struct world *world, struct txn_message message, uint64_t mark)
{
    message.to = B;
    message.attempt = (struct txn_attempt){message.from, {1, 1, 1}, 2};
    message.mark = (struct txn_attempt){message.from, {1, 1, 1}, mark};
    cr_assert_eq(shard_transactions_receive(group_of(world, B)->txns, &message), TORC_OK);
}

static void step_alone(struct world *world, struct group *group)
{
    struct at at = {world, group};
    struct shard_leader_sink sink = {
        .propose = propose, .send = send, .answer = answer, .context = &at};
    shard_transactions_turn(group->txns, world->now_ms, &sink);
    apply(group);
    shard_transactions_turn(group->txns, world->now_ms, &sink);
    world->message_count = 0;
}

/* The marks of many coordinators reach the state, also if several come in one turn. The leader then keeps no copy of
 * them. */
Test(txns, the_leader_forgets_marks_that_the_state_has)
{
    enum { FIRST = 10, COORDINATORS = 1000, AT_ONCE = 10 };
    static struct world world;
    world_begin(&world);
    struct group *group = group_of(&world, B);
    const struct wire_op op = check_absent(B, 0);
    uint8_t part[256];
    for (uint32_t first = FIRST; first < FIRST + COORDINATORS; first += AT_ONCE) {
        for (uint32_t from = first; from < first + AT_ONCE; from++) {
            size_t size = wire_request_begin(part, sizeof(part), fixture_client(), from,
                                             group->fixture.stamp + base_hlc_from_ms(60000), 0);
            size += wire_op_write(part + size, sizeof(part) - size, &op);
            wire_request_end(part, size, 1);
            hear(&world,
                 (struct txn_message){
                     .type = TXN_SAYS_PREPARE, .from = from, .payload = base_bytes_of(part, size)},
                 1);
        }
        step_alone(&world, group);
        for (uint32_t from = first; from < first + AT_ONCE; from++)
            hear(&world, (struct txn_message){.type = TXN_SAYS_ABORT, .from = from}, 2);
        step_alone(&world, group);
    }
    const struct txn_participant *participant = shard_machine_participant(group->fixture.machine);
    for (uint32_t from = FIRST; from < FIRST + COORDINATORS; from++)
        cr_assert_eq(txn_participant_state(participant, &(struct txn_attempt){from, {1, 1, 1}, 1}),
                     TXN_FORGOTTEN);
    size_t before = group->fixture.counting.bytes;
    shard_transactions_free(group->txns);
    group->txns = NULL;
    cr_assert_lt(before - group->fixture.counting.bytes,
                 COORDINATORS * sizeof(struct txn_attempt) / 2);
    world_end(&world);
}

/* Malformed messages are refused and change nothing. A follower ignores messages. */
Test(txns, malformed_messages_are_refused)
{
    static struct world world;
    world_begin(&world);
    struct group *group = group_of(&world, B);
    struct txn_message message = {.type = TXN_SAYS_PREPARE,
                                  .from = A,
                                  .to = B,
                                  .attempt = {A, {1, 1, 1}, 1},
                                  .mark = {A, {1, 1, 1}, 1},
                                  .payload = base_bytes_text("no request")};
    cr_assert_eq(shard_transactions_receive(group->txns, &message), TORC_MALFORMED);
    message.to = A; /* A message to another group. */
    cr_assert_eq(shard_transactions_receive(group->txns, &message), TORC_MALFORMED);
    message = (struct txn_message){.type = TXN_SAYS_VOTE,
                                   .from = A,
                                   .to = B,
                                   .attempt = {B, {1, 1, 1}, 1},
                                   .vote = TXN_VOTE_YES,
                                   .payload = base_bytes_text("no answer")};
    cr_assert_eq(shard_transactions_receive(group->txns, &message), TORC_MALFORMED);
    group->leadership.stage = SHARD_FOLLOWS;
    shard_transactions_retire(group->txns);
    message = (struct txn_message){.type = TXN_SAYS_ABORT,
                                   .from = A,
                                   .to = B,
                                   .attempt = {A, {1, 1, 1}, 1},
                                   .mark = {A, {1, 1, 1}, 1}};
    cr_assert_eq(shard_transactions_receive(group->txns, &message), TORC_OK);
    cr_assert_eq(shard_transactions_wake_at(group->txns), BASE_NEVER);
    world_end(&world);
}

Test(txns, both_groups_notice_a_slow_transaction)
{
    static struct world world;
    world_begin(&world);
    struct wire_op ops[] = {put(A, 1, "1"), put(B, 1, "2")};
    ask(&world, ops, 2);
    run(&world, 1);
    for (uint32_t id = A; id <= B; id++) {
        const struct shard_transactions *txns = group_of(&world, id)->txns;
        cr_assert_not(shard_transactions_are_slow(txns, world.now_ms + 400));
        cr_assert(shard_transactions_are_slow(txns, world.now_ms + 500));
        cr_assert_not(shard_transactions_are_slow(txns, world.now_ms + 5000));
    }
    run(&world, 20);
    cr_assert_not(shard_transactions_are_slow(group_of(&world, A)->txns, world.now_ms + 500));
    world_end(&world);
}
