/* The protocol of a cut against three real nodes. */
#include "admin/client/cut/instant.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/builder.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "lib/base/version.h"
#include "tests/lib/round_steps.h"
#include "tests/lib/trio_map.h"

enum { SHARDS = 3, HOLD_MS = 20, STEPS = TORC__WIRE__BACKUP__STEP__DRAIN + 1 };

static struct trio *trio;
static struct admin_instant *instant;
static const struct admin_cut_result *result;
static struct wire_arena *arena;
static struct base_builder answers;
static uint64_t now_us; /* It stands still while a test runs the nodes itself. */
static uint64_t cuts, sent[STEPS];
static bool is_dead[TRIO_NODES + 1];
static int lost_step = -1; /* The leader of shard 1 does not get it. */
static uint32_t first_leader;

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    (void)context;
    if (is_dead[node->id])
        return false;
    if (message.type == WIRE_TYPE_BACKUP) {
        Torc__Wire__Backup step = *(const Torc__Wire__Backup *)message.body;
        sent[step.step]++;
        if ((int)step.step != lost_step || node->id != first_leader)
            trio_send(trio, node->id, message.type, &step.base);
    } else {
        trio_send(trio, node->id, message.type, message.body);
    }
    return true;
}

static void on_message(void *context, struct base_bytes message)
{
    (void)context;
    base_put_le32(base_builder_grow(&answers, 4), (uint32_t)message.size);
    base_builder_append(&answers, message);
}

static void start(void)
{
    const struct base_allocator *allocator = base_allocator_system();
    trio = trio_new_at(SHARDS, TORC_LEVEL_SERVED);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    instant = admin_instant_new(
        &(struct admin_instant_config){allocator, trio_newest_map(trio), on_send, NULL});
    result = admin_instant_result(instant);
    trio_raise_level(trio, TORC_LEVEL_MAX); /* So each test begins with an old map. */
    first_leader = trio_leader(trio, 1);
    arena = wire_arena_new(allocator, 1 << 20);
    answers = base_builder_empty(allocator);
}

static void finish(void)
{
    admin_instant_free(instant);
    base_builder_fini(&answers);
    wire_arena_free(arena);
    trio_free(trio);
}

TestSuite(admin_instant, .init = start, .fini = finish);

/* False: the task is over. */
static bool step(void)
{
    trio_pass_messages(trio, on_message, NULL);
    trio_run(trio, 1);
    now_us += 1000;
    trio_pass_messages(trio, NULL, NULL);
    for (size_t at = 0; at < answers.size; at += 4 + base_get_le32(answers.data + at)) {
        struct wire_envelope envelope;
        const ProtobufCMessage *body;
        cr_assert_eq(
            wire_envelope_read(
                base_bytes_of(answers.data + at + 4, base_get_le32(answers.data + at)), &envelope),
            TORC_OK);
        cr_assert_eq(wire_body_read(arena, &envelope, &body), TORC_OK);
        admin_instant_receive(instant, &envelope, body, now_us);
    }
    answers.size = 0;
    return admin_instant_tick(instant, now_us) != BASE_NEVER;
}

static void begin(bool yields)
{
    memset(sent, 0, sizeof(sent));
    admin_instant_begin(instant, ++cuts,
                        (struct admin_cut_wish){.hold_ms = HOLD_MS, .yields = yields}, now_us);
}

static enum admin_cut_outcome conclude(void)
{
    while (step())
        continue;
    admin_instant_end(instant, now_us);
    while (step())
        continue;
    return result->failure.kind;
}

static enum admin_cut_outcome take(bool yields)
{
    begin(yields);
    return conclude();
}

static void begin_until_released(void)
{
    for (begin(true); sent[TORC__WIRE__BACKUP__STEP__RELEASE] == 0;)
        cr_assert(step(), "%s", result->failure.text);
}

/* A node keeps only four views, so each cut must leave nothing behind. */
Test(admin_instant, cuts_follow_each_other)
{
    for (int i = 0; i < 10; i++) {
        cr_assert_eq(take(true), ADMIN_CUT_TAKEN, "%s", result->failure.text);
        cr_assert_eq(result->shard_count, SHARDS);
        for (uint32_t at = 0; at < SHARDS; at++)
            cr_assert(result->leaders[at] == trio_leader(trio, result->shards[at]) &&
                      result->clocks[at].clock > 0);
    }
    cr_assert_eq(admin_instant_map(instant)->feature_level, TORC_LEVEL_MAX);
}

Test(admin_instant, a_late_node_fails_the_try_and_frees_the_others)
{
    lost_step = TORC__WIRE__BACKUP__STEP__HOLD;
    cr_assert_eq(take(true), ADMIN_CUT_LAPSED);
    cr_assert_eq(sent[TORC__WIRE__BACKUP__STEP__RELEASE], 0);
    cr_assert_leq(result->paused_us, (HOLD_MS + 3) * 1000);
    lost_step = -1;
    cr_assert_eq(take(true), ADMIN_CUT_TAKEN, "%s", result->failure.text);
}

/* The node has applied entries again before the tool knew that all others held. */
Test(admin_instant, a_hold_that_has_lapsed_does_not_count)
{
    lost_step = TORC__WIRE__BACKUP__STEP__RELEASE;
    begin_until_released();
    lost_step = -1;
    cr_assert_eq(conclude(), ADMIN_CUT_LAPSED);
}

/* Lets the test act between the RELEASE and the second statuses. */
static void begin_until_check(void)
{
    begin_until_released();
    memset(is_dead, true, sizeof(is_dead));
    for (int i = 0; i < 3; i++)
        cr_assert(step());
    memset(is_dead, false, sizeof(is_dead));
}

/* The successor may have taken writes that no view has. */
Test(admin_instant, a_replaced_leader_does_not_count)
{
    begin_until_check();
    trio_isolate(trio, first_leader, true);
    trio_run(trio, 3000);
    cr_assert_eq(conclude(), ADMIN_CUT_FAILED);
    cr_assert_not_null(strstr(result->failure.text, "changed its leader"), "%s",
                       result->failure.text);
}

/* The other voters may have elected another leader, of which this one knows nothing yet. */
Test(admin_instant, a_leader_needs_most_voters)
{
    begin_until_check();
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        is_dead[node] = node != first_leader;
    cr_assert_eq(conclude(), ADMIN_CUT_FAILED);
    cr_assert_str_eq(result->failure.text, "shard 1 has changed its leader");
}

/* It may have taken vnodes, and is in no view. */
Test(admin_instant, a_shard_that_was_added_fails_the_try)
{
    begin_until_check();
    trio_add_group(trio, SHARDS + 1);
    cr_assert_eq(conclude(), ADMIN_CUT_FAILED);
    cr_assert_str_eq(result->failure.text, "a shard was added");
    trio_run(trio, 3000);
    cr_assert(take(true) == ADMIN_CUT_TAKEN && result->shard_count == SHARDS + 1);
}

/* No node holds while a shard lacks a leader, and only the first try waits for the dead node. */
Test(admin_instant, a_dead_node_does_not_slow_later_cuts)
{
    trio_kill(trio, first_leader);
    is_dead[first_leader] = true;
    cr_assert(take(true) == ADMIN_CUT_FAILED && sent[TORC__WIRE__BACKUP__STEP__HOLD] == 0);
    cr_assert(trio_run_until_serving(trio, 5000));
    uint64_t began_us = now_us;
    cr_assert_eq(take(true), ADMIN_CUT_TAKEN, "%s", result->failure.text);
    cr_assert_leq(now_us - began_us, 20000);
}

/* A cut that yields sees the commit in the status, and stops nobody. Another one makes the nodes drain. */
Test(admin_instant, a_long_commit_skips_the_try)
{
    enum { PARTS = 100 };
    uint8_t key[BASE_KEY_STAGE_SIZE], name[16] = "{a}";
    struct trio_answer answer;
    unsigned bits = trio_map(trio)->vnode_bits;
    struct wire_op ops[] = {{.type = WIRE_OP_STAGE},
                            {.type = WIRE_OP_PUT, .key = base_bytes_of(name, sizeof(name))}};
    uint64_t token = ring_token(ops[1].key, bits) & ~(UINT64_MAX >> bits);
    uint32_t leader = trio_leader(trio, trio_map(trio)->owners[ring_vnode(token, bits)]);
    ops[0].key = base_key_stage_write(key, token, (struct base_stage_id){1, 1});
    for (; ops[0].a < PARTS; name[4] = (uint8_t)++ops[0].a)
        cr_assert(trio_request_ops(trio, leader, 1 + ops[0].a, ops, 2, 500, &answer));
    ops[0].type = WIRE_OP_STAGE_COMMIT;
    cr_assert(trio_request(trio, leader, 1 + PARTS, ops, 500, &answer));
    cr_assert(take(true) == ADMIN_CUT_LONG_COMMIT && sent[TORC__WIRE__BACKUP__STEP__HOLD] == 0);
    cr_assert(take(false) == ADMIN_CUT_LONG_COMMIT && sent[TORC__WIRE__BACKUP__STEP__HOLD] > 0);
    trio_run(trio, 3000);
    cr_assert_eq(take(true), ADMIN_CUT_TAKEN, "%s", result->failure.text);
}

/* The router is dead, so the part stays until its leader has asked about it. */
Test(admin_instant, no_node_holds_before_all_parts_of_rounds_have_gone)
{
    const struct wire_op put = {.type = WIRE_OP_PUT, .key = base_bytes_text("key")};
    uint32_t group = trio_group_of(trio, "key");
    const struct round_step prepare =
        round_step_prepare((struct round_name){1, 1, 1}, group, &put, 1);
    struct trio_answer answer;
    cr_assert(trio_request_ops(trio, trio_leader(trio, group), 1, prepare.ops, 2, 500, &answer));
    cr_assert(answer.status == WIRE_DONE && answer.size == 0);
    for (begin(true); now_us < (ROUND_STEP_PATIENCE_MS - 50) * 1000;)
        cr_assert(step() && sent[TORC__WIRE__BACKUP__STEP__HOLD] == 0);
    cr_assert_eq(conclude(), ADMIN_CUT_TAKEN, "%s", result->failure.text);
}

Test(admin_instant, a_node_that_does_not_drain_fails_the_try_before_any_hold)
{
    lost_step = TORC__WIRE__BACKUP__STEP__DRAIN;
    cr_assert(take(true) == ADMIN_CUT_FAILED && sent[TORC__WIRE__BACKUP__STEP__HOLD] == 0);
}
