/* A node with data of an old feature level does nothing until the cluster is raised. tests/released has real data. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/version.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/trio_old.h"

enum { OLD = TORC_LEVEL_SERVED - 1, GROUPS = 2, KEYS = 50, LONE_GROUP = 2, LONE_NODE = 1 };

static struct trio *trio;

static void start_old_cluster(void)
{
    struct cluster_map map;
    trio = trio_new_at(GROUPS, OLD);
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.groups[LONE_GROUP].replica_count = 1;
    trio_old_init(trio, &map, KEYS);
    cluster_map_fini(&map);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_gates, .init = start_old_cluster, .fini = finish);

static enum torc_status ask(uint32_t node, const Torc__Wire__Place *place)
{
    uint64_t before = trio_result(trio)->count;
    trio_send(trio, node, WIRE_TYPE_PLACE, &place->base);
    trio_run(trio, 50);
    cr_assert_eq(trio_result(trio)->count, before + 1);
    return trio_result(trio)->status;
}

static void mark_up_to(uint32_t last_node)
{
    for (uint32_t node = 1; node <= last_node; node++)
        trio_old_mark(trio, node);
    trio_run(trio, 3000);
}

/* Whether the replica has never voted, not even for itself. */
static bool is_untouched(uint32_t node, uint32_t group)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, node), group, &info));
    return info.generation.node == 0 && info.leader == 0;
}

/* Whether a write finds the old value of its key. */
static bool takes_write(void)
{
    static uint64_t number;
    const struct wire_op op = {.type = WIRE_OP_APPEND, .key = base_bytes_text("key0000")};
    struct trio_answer answer;
    uint32_t leader = trio_leader(trio, trio_group_of(trio, "key0000"));
    return leader != 0 && trio_request(trio, leader, ++number, &op, 500, &answer) &&
           answer.status == WIRE_DONE && answer.value_number == strlen("value");
}

/* Not even the only voter of a shard elects itself. The node has its map from the log of shard 0. */
Test(node_gates, an_unmarked_node_logs_nothing_and_sends_no_message_of_a_replica)
{
    uint64_t syncs = trio_syncs(trio);
    trio_run(trio, 10000);
    cr_assert_eq(trio_syncs(trio), syncs);
    cr_assert_eq(trio_sent(trio, WIRE_TYPE_CONSENSUS), 0);
    cr_assert(is_untouched(LONE_NODE, LONE_GROUP));
    const Torc__Wire__StatusReply *status = trio_status(trio, LONE_NODE);
    cr_assert(status->level == OLD && status->map_version == 1);
    cr_assert_str_eq(status->trouble, "", "`torc-admin upgrade` refuses a node with trouble");
    cr_assert_str_eq(status->replicas[LONE_GROUP]->trouble,
                     wire_trouble_text(WIRE_TROUBLE_AWAITS_UPGRADE));
    cr_assert(strstr(shard_node_why_not_ready(trio_node(trio, LONE_NODE)), "`torc-admin upgrade`"));
}

Test(node_gates, an_unmarked_node_replays_its_log)
{
    uint64_t applied = 0;
    for (uint32_t group = 1; group <= GROUPS; group++) {
        struct shard_machine_info info;
        cr_assert(shard_node_machine_info(trio_node(trio, LONE_NODE), group, &info));
        applied += info.applied;
    }
    cr_assert_eq(applied, GROUPS + KEYS);
}

Test(node_gates, a_replica_of_an_old_cluster_serves_no_stale_read)
{
    const struct wire_op op = {.type = WIRE_OP_GET, .key = base_bytes_text("key")};
    struct trio_answer answer;
    (void)trio_request_stale(trio, LONE_NODE, 1, &op, 100000 /* age_ms */, 100, &answer);
    cr_assert_eq(shard_node_counters(trio_node(trio, LONE_NODE))->requests, 0);
}

Test(node_gates, a_marked_node_gets_no_vote_from_unmarked_ones)
{
    mark_up_to(1);
    cr_assert_gt(trio_sent(trio, WIRE_TYPE_CONSENSUS), 0);
    cr_assert_eq(trio_leader(trio, CLUSTER_PLACEMENT_GROUP), 0);
    cr_assert(is_untouched(2, CLUSTER_PLACEMENT_GROUP) && is_untouched(3, CLUSTER_PLACEMENT_GROUP));
}

Test(node_gates, marked_nodes_run_only_shard_0_which_takes_only_the_raise)
{
    Torc__Wire__MoveSettings settings = TORC__WIRE__MOVE_SETTINGS__INIT;
    Torc__Wire__Place pause = TORC__WIRE__PLACE__INIT;
    settings.paused = true;
    pause.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    pause.set_moves = &settings;
    mark_up_to(TRIO_NODES);
    cr_assert_eq(ask(trio_leader(trio, CLUSTER_PLACEMENT_GROUP), &pause), TORC_CONDITION);
    cr_assert(is_untouched(LONE_NODE, LONE_GROUP));
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        cr_assert(is_untouched(node, 1));
    trio_raise_level(trio, TORC_LEVEL_MAX);
    cr_assert(trio_run_until_serving(trio, 5000) && takes_write());
    cr_assert_eq(ask(trio_leader(trio, CLUSTER_PLACEMENT_GROUP), &pause), TORC_OK);
}

Test(node_gates, a_crash_between_the_marks_and_the_raise_does_no_harm)
{
    mark_up_to(TRIO_NODES);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_power_loss(trio, node);
        trio_start(trio, node);
    }
    trio_run(trio, 3000);
    cr_assert(is_untouched(LONE_NODE, LONE_GROUP));
    trio_raise_level(trio, TORC_LEVEL_MAX);
    cr_assert(trio_run_until_serving(trio, 5000) && takes_write());
}

Test(node_gates, a_node_that_returns_late_marks_itself_and_catches_up)
{
    trio_kill(trio, 3);
    trio_old_upgrade(trio);
    cr_assert(takes_write());
    trio_start(trio, 3);
    trio_run(trio, 3000);
    cr_assert_eq(trio_status(trio, 3)->level, TORC_LEVEL_MAX);
    cr_assert_str_eq(trio_status(trio, 3)->replicas[1]->trouble, "");
    cr_assert_null(shard_node_why_not_ready(trio_node(trio, 3)));
    trio_kill(trio, 2);
    cr_assert(trio_run_until_serving(trio, 5000) && takes_write());
}

/* The node must not need shard 0 or a peer to learn of the raise again. */
Test(node_gates, the_raised_map_survives_a_crash)
{
    trio_old_upgrade(trio);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        trio_power_loss(trio, node);
    trio_start(trio, LONE_NODE);
    cr_assert_eq(shard_node_map(trio_node(trio, LONE_NODE))->feature_level, TORC_LEVEL_MAX);
}

Test(node_gates, a_node_without_a_map_is_not_old)
{
    cr_assert(shard_node_awaits_upgrade(trio_node(trio, 1)));
    trio_kill(trio, 1);
    trio_format(trio, 1);
    trio_start(trio, 1);
    cr_assert_not(shard_node_awaits_upgrade(trio_node(trio, 1)));
    cr_assert(strstr(shard_node_why_not_ready(trio_node(trio, 1)), "no cluster map"));
}

static size_t expiry_rows(void)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    struct base_bytes key, value;
    size_t count = 0;
    shard_key_space_write(first, 'e', 1);
    shard_key_space_end_write(end, 'e', 1);
    struct store_iterator *rows =
        store_kv_iterate(trio_kv(trio, 1), NULL, base_bytes_of(first, sizeof(first)),
                         base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}

/* No client writes after the upgrade, and the outdated rows of the expiry index go all the same. */
Test(node_upgrade, an_idle_group_sweeps, .fini = finish)
{
    trio = trio_new_at(1, CLUSTER_LEVEL_STEADY - 1);
    trio_old_init_with(trio, trio_map(trio),
                       (struct trio_old_logs){trio_map(trio), KEYS, .has_expiries = true});
    cr_assert_eq(expiry_rows(), 2 * (size_t)KEYS);
    trio_old_upgrade(trio);
    trio_run(trio, 3000);
    cr_assert_eq(expiry_rows(), KEYS);
}
