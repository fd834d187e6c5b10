/* REPORT and SETTLE on whole nodes, and what follows a recovery. Node 1 has forced both groups. */
#include <criterion/criterion.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_recover.h"

enum { SHARD = 1, SURVIVORS = 3 /* nodes 1 and 2 */ };

static struct trio *trio;

static void start(void)
{
    trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0 /* no leases */);
    cr_assert(trio_put_key(trio, trio_leader(trio, SHARD), "old"));
    trio_run(trio, 200);
    trio_kill(trio, 3);
    for (uint32_t id = 1; id <= 2; id++)
        cr_assert_eq(trio_finish(trio, id, trio_fence(trio, 1, SURVIVORS))->status, TORC_OK);
    cr_assert_eq(trio_finish(trio, 1, trio_step(TORC__WIRE__RECOVER__STEP__FORCE, 1))->status,
                 TORC_OK);
    trio_run(trio, 100);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_settle, .init = start, .fini = finish);

static const struct cluster_map_group *shard(void)
{
    return &trio_newest_map(trio)->groups[SHARD];
}

Test(node_settle, the_leader_reports_its_vnodes_and_its_loss_after_step_3)
{
    const Torc__Wire__Recover request = trio_step(TORC__WIRE__RECOVER__STEP__REPORT, 1);
    cr_assert_eq(trio_ask(trio, 1, request)->status, TORC_BUSY);
    trio_change_members(trio, 1, 1, SURVIVORS);
    cr_assert_eq(trio_ask(trio, 2, request)->status, TORC_NOT_LEADER);
    const Torc__Wire__ShardReport *report = trio_finish(trio, 1, request)->report;
    uint64_t rows = 0;
    cr_assert_eq(report->n_vnodes, (size_t)1 << trio_map(trio)->vnode_bits);
    for (size_t i = 0; i < report->n_vnodes; i++) {
        cr_assert(report->vnodes[i]->state == MOVE_OWNED && report->vnodes[i]->epoch == 1);
        rows += report->vnodes[i]->rows;
    }
    cr_assert(rows == 1 && report->was_forced && report->time_ms > 0 && report->table.len == 0);
}

Test(node_settle, a_wrong_verdict_is_refused)
{
    uint32_t vnodes[] = {0, 1, UINT32_C(1) << trio_map(trio)->vnode_bits};
    const Torc__Wire__Recover good = trio_step(TORC__WIRE__RECOVER__STEP__SETTLE, 1);
    Torc__Wire__Recover wrong[] = {good, good, good};
    wrong[0].won = vnodes;
    wrong[0].n_won = 3;
    wrong[1].listed = vnodes;
    wrong[1].n_listed = 1;
    wrong[2].table = (ProtobufCBinaryData){3, (uint8_t *)vnodes};
    trio_change_members(trio, 1, 1, SURVIVORS);
    for (size_t i = 0; i < 3; i++)
        cr_assert_eq(trio_finish(trio, 1, wrong[i])->status, TORC_INVALID, "case %zu", i);
    cr_assert_not(trio_has_key(trio, 1, "old"));
    trio_open(trio, 1, 1, SURVIVORS);
    cr_assert(trio_has_key(trio, 1, "old"));
}

Test(node_settle, messages_from_before_the_recovery_are_dropped)
{
    const struct txn_attempt attempt = {9, {1, 1, 1}, 1};
    const struct txn_message message = {
        .type = TXN_SAYS_ABORT, .from = 9, .to = SHARD, .attempt = attempt, .mark = attempt};
    struct shard_codec_transaction encoded;
    shard_codec_transaction_init(&encoded, &message);
    trio_open(trio, 1, 1, SURVIVORS);
    struct node_core *node = &trio_node(trio, 1)->core;
    uint64_t refused = node->counters.refused_replica;
    for (encoded.body.recovery = 0; encoded.body.recovery <= 1; encoded.body.recovery++) {
        node_receive_transaction(trio_node(trio, 1)->groups, &node->peers[0], &encoded.body,
                                 base_bytes_of(NULL, 0));
        cr_assert_eq(node->counters.refused_replica, refused + 1);
    }
}

/* The place on node 3 waits for a new node, but keeps no other change of members from ending. */
Test(node_settle, a_place_does_not_block_a_rebuild)
{
    trio_open(trio, 1, 1, SURVIVORS);
    trio_run(trio, 5000);
    const struct cluster_map_replica old = *cluster_map_replica_on(shard(), 2);
    cr_assert(old.voter);
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    replace.n_replicas = replace.n_nodes = 1;
    replace.replicas = (uint64_t[]){old.id};
    replace.nodes = (uint32_t[]){2};
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    trio_change(trio, &place);
    trio_run(trio, 8000);
    cr_assert_gt(cluster_map_replica_on(shard(), 2)->id, old.id);
    cr_assert(cluster_map_replica_on(shard(), 2)->voter);
    cr_assert(cluster_map_is_place(trio_newest_map(trio), cluster_map_replica_on(shard(), 3)));
}
