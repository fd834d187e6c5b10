#include "tests/unit/router/courier/courier_rig.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/hlc.h"
#include "tests/lib/simple_map.h"

enum { VNODE_BITS = 10, CLOCK_MS = 1000000, VALUE_SIZE_MAX = 1 << 20 };

static void done(void *context, void *call, uint32_t part, const struct router_outcome *outcome)
{
    struct rig *rig = context;
    (void)call;
    (void)part;
    cr_assert(outcome->type == ROUTER_ANSWERED || rig->allows_failures);
    rig->answered_count += outcome->type == ROUTER_ANSWERED;
    rig->outcome = outcome->type;
}

void rig_receive(struct rig *rig, uint32_t node, enum wire_type type, const ProtobufCMessage *body,
                 struct base_bytes payload)
{
    struct base_builder packed = base_builder_empty(base_allocator_system());
    wire_bundle_append(&packed, body);
    const struct wire_envelope envelope = {.type = type,
                                           .cluster = {{7}},
                                           .storage = {{(uint8_t)node}},
                                           .node = node,
                                           .incarnation = rig->incarnations[node],
                                           .body = base_builder_bytes(&packed),
                                           .payload = payload};
    router_courier_receive(rig->courier, &envelope);
    router_courier_check(rig->courier);
    base_builder_fini(&packed);
}

static void map_give(struct rig *rig, struct rig_setup setup)
{
    struct cluster_map map;
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    simple_map_init(&map, RIG_NODES, setup.shard_count, VNODE_BITS);
    map.read_mode = setup.has_leases ? CONSENSUS_READ_LEASE : CONSENSUS_READ_QUORUM;
    map.lease_ms = setup.has_leases ? 200 : 0;
    map.limits.value_size_max = VALUE_SIZE_MAX;
    map.limits.request_size_max = 2 * VALUE_SIZE_MAX;
    for (uint32_t g = 1; g < map.group_count && setup.leaders_are_learners; g++) {
        map.groups[g].order = 1;
        map.groups[g].replicas[rig_leader(g) - 1].voter = false;
    }
    reply.map = simple_map_message(&map);
    reply.version = map.version;
    rig_receive(rig, 1, WIRE_TYPE_MAP, &reply.base, base_bytes_of(NULL, 0));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cluster_map_fini(&map);
    cr_assert_not_null(router_courier_map(rig->courier));
}

void rig_welcome(struct rig *rig, uint32_t shard)
{
    Torc__Wire__Welcome welcome = TORC__WIRE__WELCOME__INIT;
    welcome.group = shard;
    welcome.clock = welcome.stamp = base_hlc_from_ms(CLOCK_MS);
    welcome.credit = RIG_CREDIT;
    welcome.leader_node = rig_leader(shard);
    rig_receive(rig, rig_leader(shard), WIRE_TYPE_WELCOME, &welcome.base, base_bytes_of(NULL, 0));
}

void rig_start(struct rig *rig, struct rig_setup setup)
{
    static const char *const seeds[] = {"tcp://127.0.0.1:1"};
    const struct router_courier_config config = {.cluster = {{7}},
                                                 .client = {1, 2},
                                                 .seeds = seeds,
                                                 .seed_count = 1,
                                                 .request_timeout_ms = 5000,
                                                 .silence_ms = 150,
                                                 .confirm_reads = (int)setup.confirm,
                                                 .read_linger_us = setup.linger_us,
                                                 .probe_ms = 50,
                                                 .probe_max_ms = 1000,
                                                 .resend_ms = 500,
                                                 .inflight_max = 4096,
                                                 .inflight_size_max = 4 * VALUE_SIZE_MAX,
                                                 .message_size_max = 1 << 20};
    *rig = (struct rig){.incarnations = {0, 1, 1, 1}, .allows_failures = setup.allows_failures};
    const struct base_allocator *allocator = counting_init(&rig->counting);
    rig->arena = wire_arena_new(allocator, 1 << 20);
    rig->courier = router_courier_new(
        allocator, &config,
        (struct router_courier_sink){
            .done = done, .context = rig, .has_hard_deadlines = setup.has_hard_deadlines});
    rig_turn(rig, 1000000);
    map_give(rig, setup);
    for (uint32_t shard = 1; shard <= setup.shard_count; shard++)
        rig_welcome(rig, shard);
    (void)rig_send(rig);
    rig_turn(rig, 0);
}

void rig_end(struct rig *rig)
{
    router_courier_free(rig->courier);
    wire_arena_free(rig->arena);
    counting_fini(&rig->counting);
}

uint64_t rig_add(struct rig *rig, uint32_t shard, struct wire_op op)
{
    char key[16];
    for (unsigned i = 0; i == 0 || router_courier_key_group(rig->courier, op.key) != shard; i++)
        op.key = base_bytes_of(key, (size_t)snprintf(key, sizeof(key), "k%u", i));
    router_courier_add(rig->courier, ++rig->number /* owner */, &op, rig, 0);
    return rig->number;
}

uint64_t rig_get(struct rig *rig, uint32_t shard)
{
    return rig_add(rig, shard, (struct wire_op){.type = WIRE_OP_GET});
}

void rig_turn(struct rig *rig, uint64_t after_us)
{
    rig->now_us += after_us;
    router_courier_turn(rig->courier, rig->now_us);
}

size_t rig_send(struct rig *rig)
{
    rig->sent_count = router_courier_messages(rig->courier, &rig->sent);
    router_courier_check(rig->courier);
    return rig->sent_count;
}

struct wire_bundle rig_parts(struct rig *rig, size_t index)
{
    cr_assert_lt(index, rig->sent_count);
    const struct router_message *message = &rig->sent[index];
    const struct wire_envelope envelope = {
        .type = message->type, .body = message->body, .payload = message->payload};
    const ProtobufCMessage *body;
    struct wire_bundle bundle;
    cr_assert_eq(wire_body_read(rig->arena, &envelope, &body), TORC_OK);
    cr_assert_eq(wire_bundle_read(&envelope, body, &bundle), TORC_OK);
    return bundle;
}

Torc__Wire__Reply rig_reply(uint32_t shard)
{
    Torc__Wire__Reply reply = TORC__WIRE__REPLY__INIT;
    reply.group = shard;
    reply.answer_count = 1;
    reply.clock = reply.stamp = base_hlc_from_ms(CLOCK_MS);
    reply.credit = RIG_CREDIT;
    reply.leader_node = rig_leader(shard);
    return reply;
}

void rig_answer(struct base_builder *payload, enum wire_answer_status status, uint64_t number)
{
    const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    uint8_t bytes[WIRE_ANSWER_HEADER_SIZE + WIRE_RESULT_HEADER_SIZE];
    size_t size =
        wire_answer_begin(bytes, sizeof(bytes), status, number, base_hlc_from_ms(CLOCK_MS), 0);
    if (status == WIRE_DONE)
        size += wire_result_write(bytes + size, sizeof(bytes) - size, &absent);
    wire_answer_end(bytes, size, status == WIRE_DONE);
    base_builder_append(payload, base_bytes_of(bytes, size));
}

/* ---- Confirmed reads ---- */

uint64_t rig_part_question(struct rig *rig, uint32_t shard)
{
    for (size_t i = 0; i < rig->sent_count; i++) {
        if (!wire_type_has_requests(rig->sent[i].type))
            continue;
        struct wire_bundle bundle = rig_parts(rig, i);
        struct base_bytes payload;
        for (const Torc__Wire__Request *part;
             (part = wire_bundle_next_request(&bundle, &payload));) {
            if (part->group == shard)
                return part->question;
        }
    }
    cr_assert_fail("no request has gone to shard %u", shard);
    return 0;
}

uint64_t rig_asked(struct rig *rig, uint32_t node, uint32_t shard)
{
    for (size_t i = 0; i < rig->sent_count; i++) {
        if (rig->sent[i].type != WIRE_TYPE_REQUESTS || rig->sent[i].node != node)
            continue;
        const Torc__Wire__Requests *body = (const Torc__Wire__Requests *)rig_parts(rig, i).body;
        for (size_t k = 0; k < body->n_asked_groups; k++) {
            if (body->asked_groups[k] == shard)
                return body->question;
        }
    }
    return 0;
}

struct wire_claim rig_claim(uint32_t shard)
{
    return (struct wire_claim){
        .generation = {.round = 5, .node = rig_leader(shard), .incarnation = 1},
        .leader = rig_replica(rig_leader(shard)),
        .voter_count = RIG_NODES,
        .voters = {rig_replica(1), rig_replica(2), rig_replica(3)}};
}

void rig_answer_claimed(struct rig *rig, uint32_t shard, const struct wire_claim *claim,
                        uint64_t question, struct base_bytes answer)
{
    uint8_t bytes[WIRE_CLAIM_SIZE_MAX];
    Torc__Wire__Reply reply = rig_reply(shard);
    reply.claim = (ProtobufCBinaryData){wire_claim_write(claim, bytes), bytes};
    reply.question = question;
    rig_receive(rig, rig_leader(shard), WIRE_TYPE_REPLY, &reply.base, answer);
}

void rig_say(struct rig *rig, uint32_t node, struct wire_confirmation confirmation)
{
    uint8_t bytes[WIRE_CONFIRMATION_SIZE];
    Torc__Wire__Replies replies = TORC__WIRE__REPLIES__INIT;
    wire_confirmation_write(&confirmation, bytes);
    replies.confirmations = (ProtobufCBinaryData){sizeof(bytes), bytes};
    rig_receive(rig, node, WIRE_TYPE_REPLIES, &replies.base, base_bytes_of(NULL, 0));
}

void rig_confirm(struct rig *rig, uint32_t node, uint32_t shard, uint64_t question)
{
    rig_say(rig, node,
            (struct wire_confirmation){.generation = rig_claim(shard).generation,
                                       .replica = rig_replica(node),
                                       .question = question,
                                       .group = shard});
}
