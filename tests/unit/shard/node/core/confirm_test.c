/* The claims of leaders, and the confirmations of voters. Node N leads group N. */
#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_txn.h"
#include "lib/wire/bundle.h"

enum { GROUP = 1, LEADER = 1, VOTER = 2, QUESTION = 7 };

static struct trio *trio;
static struct wire_arena *arena;
static struct trio_txn_keys keys;

static void start(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    arena = wire_arena_new(base_allocator_system(), 1 << 20);
    keys = trio_txn_keys(trio, "k");
}

static void end(void)
{
    wire_arena_free(arena);
    trio_free(trio);
}

TestSuite(node_confirm, .init = start, .fini = end);

/* Returns the body of the node's answer. NULL: none has come within a turn and a message's way. */
static const void *exchange(uint32_t id, enum wire_type type, const ProtobufCMessage *body,
                            struct base_bytes payload)
{
    uint8_t packed[64];
    const struct wire_envelope envelope = {
        .type = type,
        .incarnation = 1,
        .body = base_bytes_of(packed, protobuf_c_message_pack(body, packed)),
        .payload = payload};
    (void)trio_take_message(trio);
    cr_assert_eq(trio_receive(trio, id, false, envelope), TORC_OK);
    trio_run(trio, 2);
    const struct wire_envelope *answer = trio_take_message(trio);
    const ProtobufCMessage *message = NULL;
    cr_assert(answer == NULL || wire_body_read(arena, answer, &message) == TORC_OK);
    return message;
}

static struct wire_confirmation ask(uint32_t id, uint32_t group)
{
    Torc__Wire__Requests requests = TORC__WIRE__REQUESTS__INIT;
    requests.question = QUESTION;
    requests.asked_groups = &group;
    requests.n_asked_groups = 1;
    const Torc__Wire__Replies *replies =
        exchange(id, WIRE_TYPE_REQUESTS, &requests.base, base_bytes_of(NULL, 0));
    cr_assert_not_null(replies);
    struct base_bytes rest = base_bytes_of(replies->confirmations.data, replies->confirmations.len);
    struct wire_confirmation said;
    cr_assert(wire_confirmation_next(&rest, &said) && rest.size == 0);
    cr_assert(said.question == QUESTION && said.group == group);
    return said;
}

static const Torc__Wire__Reply *read_at_leader(struct wire_op op, uint8_t flags, uint64_t question)
{
    uint8_t bytes[128];
    size_t size = wire_request_begin(bytes, sizeof(bytes), (struct wire_client_id){1, 1}, 1,
                                     UINT64_MAX /* last time */, flags);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &op);
    wire_request_end(bytes, size, 1);
    Torc__Wire__Request request = TORC__WIRE__REQUEST__INIT;
    request.group = GROUP;
    request.request_count = 1;
    request.question = question;
    return exchange(LEADER, WIRE_TYPE_REQUEST, &request.base, base_bytes_of(bytes, size));
}

static struct wire_op get(void)
{
    return (struct wire_op){.type = WIRE_OP_GET, .key = base_bytes_text(keys.names[GROUP - 1])};
}

static struct wire_claim claim_of_leader(void)
{
    const Torc__Wire__Reply *reply = read_at_leader(get(), 0, QUESTION);
    struct wire_claim claim;
    cr_assert(reply != NULL && reply->answer_count == 1 && reply->question == QUESTION);
    cr_assert_eq(wire_claim_read(base_bytes_of(reply->claim.data, reply->claim.len), &claim),
                 TORC_OK);
    return claim;
}

Test(node_confirm, a_voter_confirms_the_claim_without_its_disk)
{
    struct wire_claim claim = claim_of_leader();
    struct trio_answer answer;
    const struct wire_op add = trio_txn_add(keys.names[GROUP - 1], 1);
    trio_disk_hold(trio, VOTER, true);
    cr_assert(trio_request(trio, LEADER, 2, &add, 100, &answer));
    struct wire_confirmation said = ask(VOTER, GROUP);
    cr_assert(claim.voter_count == TRIO_NODES && wire_claim_has_voter(&claim, claim.leader));
    cr_assert(wire_confirmation_supports(&said, &claim));
    trio_disk_hold(trio, VOTER, false);
}

Test(node_confirm, no_voter_confirms_a_deposed_leader)
{
    trio_isolate(trio, LEADER, true);
    struct wire_claim claim = claim_of_leader();
    trio_run(trio, 2000);
    for (uint32_t id = VOTER; id <= TRIO_NODES; id++) {
        struct wire_confirmation said = ask(id, GROUP);
        cr_assert(said.replica != 0 && !wire_confirmation_supports(&said, &claim));
    }
}

/* The leader is cut off, so a read that needs a round gets no answer. */
Test(node_confirm, other_reads_take_a_round)
{
    trio_isolate(trio, LEADER, true);
    cr_assert_null(read_at_leader(get(), 0, 0 /* as an older router */));
    cr_assert_null(read_at_leader(get(), WIRE_REQUEST_QUORUM, QUESTION));
    cr_assert_null(read_at_leader((struct wire_op){.type = WIRE_OP_COUNT, .b = 1}, 0, QUESTION));
}

Test(node_confirm, a_node_without_the_replica_confirms_nothing)
{
    cr_assert_eq(ask(VOTER, 99).replica, 0);
}

/* It may run on an old copy of its disk, and no peer can tell it so. */
Test(node_confirm, a_node_that_only_routers_reach_confirms_nothing)
{
    trio_kill(trio, VOTER);
    trio_isolate(trio, VOTER, true);
    trio_start(trio, VOTER);
    cr_assert_eq(ask(VOTER, GROUP).replica, 0);
    trio_run(trio, 5000);
    cr_assert_not(trio_node(trio, VOTER)->core.greeting);
    cr_assert_eq(ask(VOTER, GROUP).replica, 0);
    trio_isolate(trio, VOTER, false);
    trio_run(trio, 500);
    cr_assert_neq(ask(VOTER, GROUP).replica, 0);
}

Test(node_confirm, a_replica_with_a_damaged_log_confirms_nothing)
{
    struct consensus_info info;
    trio_kill(trio, VOTER);
    trio_disk_damage(trio, VOTER, GROUP);
    trio_start(trio, VOTER);
    trio_run(trio, 500);
    cr_assert(shard_node_replica_info(trio_node(trio, VOTER), GROUP, &info));
    cr_assert(info.amnesiac && info.leader != 0);
    cr_assert_eq(ask(VOTER, GROUP).replica, 0);
}

Test(node_confirm, nothing_is_claimed_or_confirmed_during_a_recovery)
{
    trio_isolate(trio, LEADER, true);
    trio_node(trio, LEADER)->core.fence.hold = trio_node(trio, VOTER)->core.fence.hold = 1;
    cr_assert_null(read_at_leader(get(), 0, QUESTION));
    cr_assert_eq(ask(VOTER, GROUP).replica, 0);
}
