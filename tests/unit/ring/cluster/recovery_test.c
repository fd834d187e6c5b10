#include "ring/cluster/recovery.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/change.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/nodes.h"
#include "ring/plan/nodes/repair.h"
#include "tests/lib/simple_map.h"

/* Groups 0, 1 and 2 have a voter on each of the nodes 1, 2 and 3. The shards share four vnodes. */
static struct cluster_map map;
static struct access_record record;

static void start(void)
{
    simple_map_init(&map, 3, 2, 2);
    map.feature_level = CLUSTER_LEVEL_PLACES;
    map.version = 5;
    access_record_init(&record, map.allocator);
}

static void finish(void)
{
    cluster_map_fini(&map);
    access_record_fini(&record);
}

TestSuite(cluster_recovery, .init = start, .fini = finish);

static void pass_through_encoding(void)
{
    Torc__Wire__Map *message = simple_map_message(&map);
    cr_assert_eq(cluster_map_read(message, &map), TORC_OK);
    torc__wire__map__free_unpacked(message, NULL);
}

/* Nodes 1 to `survivor_count` survive. */
static enum torc_status begin(uint32_t number, size_t survivor_count,
                              const struct cluster_map_group *logs, size_t count)
{
    Torc__Wire__Replica replicas[4][CONSENSUS_MEMBERS_MAX], *lists[4][CONSENSUS_MEMBERS_MAX];
    Torc__Wire__Group groups[4], *pointers[4];
    uint32_t survivors[] = {1, 2, 3, 4};
    const char *text;
    for (size_t i = 0; i < count; i++)
        cluster_group_message(&logs[i], pointers[i] = &groups[i], replicas[i], lists[i]);
    const Torc__Wire__RecoverMembers change = {.number = number,
                                               .n_survivors = survivor_count,
                                               .survivors = survivors,
                                               .n_groups = count,
                                               .groups = pointers};
    enum torc_status status = cluster_recovery_begin(&map, &record, &change, &text);
    cr_assert_eq(text[0] == '\0', status == TORC_OK);
    pass_through_encoding();
    return status;
}

/* The log of a group whose replica on node 1 was forced. */
static struct cluster_map_group forced(uint32_t group)
{
    struct cluster_map_group log = map.groups[group];
    log.replica_count = 1;
    return log;
}

static enum torc_status force_all(uint32_t number, size_t survivor_count)
{
    const struct cluster_map_group logs[] = {forced(0), forced(1), forced(2)};
    return begin(number, survivor_count, logs, 3);
}

static enum torc_status apply(const Torc__Wire__Place *place)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&map, place, &text);
    pass_through_encoding();
    return status;
}

static enum torc_status end_with(uint32_t number, uint32_t owner, uint32_t listed)
{
    uint32_t owners[] = {owner, owner, owner, owner}, group = 1, lost[] = {2, 3};
    uint64_t time_ms = 77;
    Torc__Wire__RecoveryReport report = {.ended_ms = 99,
                                         .n_groups = 1,
                                         .groups = &group,
                                         .n_times_ms = 1,
                                         .times_ms = &time_ms,
                                         .n_listed = 1,
                                         .listed = &listed,
                                         .n_lost = 2,
                                         .lost = lost};
    Torc__Wire__RecoverOpen change = {
        .number = number, .n_owners = 4, .owners = owners, .report = &report};
    return apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN,
                                      .recover_open = &change});
}

static void add_node(uint32_t id)
{
    struct cluster_map_node node = {.id = id, .storage.bytes = {(uint8_t)id}, .address = "tcp://x"};
    node.address[7] = (char)('0' + id);
    cluster_map_add_node(&map, &node);
}

/* The map's counters jump, also those of settings and users that it has never had. Owners stay. */
Test(cluster_recovery, step_3_raises_every_counter)
{
    const struct wire_limits limits = map.limits;
    uint64_t base = cluster_recovery_base(2);
    cr_assert_eq(force_all(2, 1), TORC_OK);
    cr_assert(map.version == base && map.settings.version == base && map.access_version == base);
    cr_assert_eq(record.version, base);
    cr_assert_gt(map.next_replica, base + CLUSTER_GROUPS_MAX);
    cr_assert_eq(map.next_group, 2 << 16);
    cr_assert_eq(memcmp(cluster_map_first_limits(&map), &limits, sizeof(limits)), 0);
    cr_assert(map.recovery.begun == 2 && map.recovery.ended == 0);
    for (uint32_t vnode = 0; vnode < 4; vnode++)
        cr_assert(map.owners[vnode] == 1 + vnode % 2 && map.epochs[vnode] == 1);
}

/* The stale replica of a survivor gets a new id, and the lost node keeps a place and no address. */
Test(cluster_recovery, a_forced_group_keeps_its_size)
{
    uint64_t kept = map.groups[1].replicas[0].id;
    cr_assert_eq(force_all(1, 2), TORC_OK);
    const struct cluster_map_group *group = &map.groups[1];
    cr_assert(group->replica_count == 3 && group->order == cluster_recovery_base(1));
    cr_assert(group->replicas[0].id == kept && group->replicas[0].voter && group->replicas[0].used);
    for (uint32_t i = 1; i < 3; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        cr_assert(replica->id > cluster_recovery_base(1) && !replica->voter && !replica->used);
        cr_assert_eq(cluster_map_is_place(&map, replica), replica->node == 3);
    }
    cr_assert(!map.nodes[1].lost && cluster_node_has_address(&map.nodes[1]));
    cr_assert(map.nodes[2].lost && !cluster_node_has_address(&map.nodes[2]));
}

/* Places are no work under way, until a node joins. Then the ordinary plan gives them successors. */
Test(cluster_recovery, the_ordinary_repair_fills_the_places)
{
    const enum cluster_liveness liveness[] = {CLUSTER_ALIVE, CLUSTER_SILENT, CLUSTER_SILENT,
                                              CLUSTER_ALIVE};
    struct cluster_replacement steps[3];
    cr_assert_eq(force_all(1, 1), TORC_OK);
    cr_assert_not(cluster_repair_is_under_way(&map, &map.groups[1]));
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, 3), 0);
    add_node(4);
    cr_assert_eq(cluster_repair_plan(&map, liveness, steps, 3), 3);
    Torc__Wire__ReplaceReplicas change = {
        .n_replicas = 1, .replicas = &steps[1].replica, .n_nodes = 1, .nodes = &steps[1].node};
    cr_assert_eq(
        apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS,
                                   .replace_replicas = &change}),
        TORC_OK);
    cr_assert(cluster_repair_is_under_way(&map, &map.groups[1]));
    cr_assert_not_null(cluster_map_replica_on(&map.groups[1], 4));
}

/* Node 2 was being removed, and the logs have let go of its last replica. It needs the map of step 6. */
Test(cluster_recovery, no_node_leaves_the_map_before_the_end)
{
    map.nodes[1].state = CLUSTER_NODE_REMOVED;
    for (uint32_t g = 0; g < map.group_count; g++)
        map.groups[g].replicas[1].fate = CLUSTER_LEAVES;
    cr_assert_eq(force_all(1, 2), TORC_OK);
    cr_assert_not_null(cluster_map_find_node(&map, 2));
    cr_assert_eq(end_with(1, 1, 0), TORC_OK);
    cr_assert_null(cluster_map_find_node(&map, 2));
}

Test(cluster_recovery, a_lost_node_never_returns)
{
    Torc__Wire__SetNodeState state = {.node = 2, .state = CLUSTER_NODE_ACTIVE};
    Torc__Wire__SetNodeAddress address = {.node = 2, .address = "tcp://127.0.0.1:9"};
    cr_assert_eq(force_all(1, 1), TORC_OK);
    cr_assert_eq(apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE,
                                            .set_node_state = &state}),
                 TORC_CONDITION);
    cr_assert_eq(
        apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_ADDRESS,
                                   .set_node_address = &address}),
        TORC_CONDITION);
}

/* The map has lost the order that added a fourth member. The member on the lost node leaves. */
Test(cluster_recovery, a_group_with_a_majority_keeps_the_members_of_its_log)
{
    struct cluster_map_group log = map.groups[1];
    add_node(4);
    log.replicas[log.replica_count++] = (struct cluster_map_replica){50, 4, true, 0, false, 0};
    log.replicas[log.replica_count++] = (struct cluster_map_replica){51, 9, true, 0, false, 0};
    cr_assert_eq(begin(1, 3, &log, 1), TORC_OK);
    const struct cluster_map_group *group = &map.groups[1];
    cr_assert_eq(group->replica_count, 4);
    for (uint32_t i = 0; i < 4; i++) {
        cr_assert(group->replicas[i].id == log.replicas[i].id && group->replicas[i].used);
        cr_assert_eq(group->replicas[i].fate, i == 3 ? CLUSTER_LEAVES : CLUSTER_STAYS);
    }
    cr_assert(cluster_map_had_node(&map, 9) && cluster_map_find_node(&map, 9) == NULL);
}

/* Group 4 was added in lost entries, and comes back. Group 3 has closed, and stays out. */
Test(cluster_recovery, groups_that_the_map_has_lost_come_back)
{
    struct cluster_map_group logs[] = {forced(1), forced(1)};
    map.next_group = 4;
    for (uint32_t i = 0; i < 2; i++) {
        logs[i].id = 3 + i;
        logs[i].replicas[0].id = 60 + i;
    }
    cr_assert_eq(begin(1, 1, logs, 2), TORC_OK);
    cr_assert(cluster_map_has_closed(&map, 3) && cluster_map_has_closed(&map, 5));
    cr_assert_eq(cluster_map_find_group(&map, 4)->replica_count, 3);
}

Test(cluster_recovery, a_closed_log_is_closing_and_a_winner_is_not)
{
    struct cluster_map_group log = forced(2);
    log.closing = true;
    cr_assert_eq(begin(1, 1, &log, 1), TORC_OK);
    cr_assert(map.groups[2].closing && map.targets[1] == 1 && map.owners[1] == 2);
    cr_assert_eq(end_with(1, 1, 0), TORC_OK);
    cr_assert(map.groups[2].closing);
    cr_assert_eq(force_all(2, 1), TORC_OK);
    cr_assert_eq(end_with(2, 2, 0), TORC_OK);
    cr_assert_not(map.groups[2].closing);
}

Test(cluster_recovery, step_6_sets_all_owners_and_keeps_the_report)
{
    uint64_t base = cluster_recovery_base(1);
    cr_assert_eq(force_all(1, 1), TORC_OK);
    cr_assert_eq(end_with(1, 2, 3), TORC_OK);
    cr_assert(map.version == base + 1 && map.recovery.ended == 1);
    for (uint32_t vnode = 0; vnode < 4; vnode++)
        cr_assert(map.owners[vnode] == 2 && map.targets[vnode] == 2 && map.epochs[vnode] == base &&
                  map.orders[vnode] == base);
    const struct cluster_map_report *report = &map.recovery.report;
    cr_assert(report->ended_ms == 99 && report->groups[0] == 1 && report->times_ms[0] == 77);
    cr_assert(report->listed_count == 1 && report->listed[0] == 3 && report->lost_count == 2);
}

Test(cluster_recovery, repeated_and_earlier_changes_do_nothing)
{
    cr_assert_eq(end_with(2, 1, 0), TORC_CONDITION);
    cr_assert_eq(force_all(2, 1), TORC_OK);
    uint64_t next_replica = map.next_replica;
    cr_assert_eq(force_all(2, 1), TORC_OK);
    cr_assert_eq(force_all(1, 1), TORC_STALE);
    cr_assert_eq(end_with(1, 1, 0), TORC_STALE);
    cr_assert_eq(end_with(2, 1, 0), TORC_OK);
    cr_assert_eq(end_with(2, 2, 0), TORC_OK);
    cr_assert(map.next_replica == next_replica && map.owners[0] == 1);
    cr_assert_eq(map.version, cluster_recovery_base(2) + 1);
}

Test(cluster_recovery, a_refused_change_leaves_no_trace)
{
    struct cluster_map_group voteless = forced(1);
    voteless.replicas[0].voter = false;
    cr_assert_eq(begin(1, 1, &voteless, 1), TORC_INVALID);
    cr_assert_eq(force_all(CLUSTER_RECOVERIES_MAX + 1, 1), TORC_INVALID);
    map.epochs[2] = cluster_recovery_base(1);
    cr_assert_eq(force_all(1, 1), TORC_INVALID);
    map.feature_level = CLUSTER_LEVEL_ACCESS;
    cr_assert_eq(force_all(2, 1), TORC_UNSUPPORTED);
    cr_assert(map.version == 5 && record.version == 0 && !map.nodes[2].lost);
    map.feature_level = CLUSTER_LEVEL_PLACES;
    cr_assert_eq(force_all(2, 1), TORC_OK);
    cr_assert_eq(end_with(2, 9, 0), TORC_INVALID);
    cr_assert_eq(end_with(2, CLUSTER_PLACEMENT_GROUP, 0), TORC_INVALID);
    cr_assert_eq(end_with(2, 1, 4 /* no such vnode */), TORC_INVALID);
    cr_assert_eq(map.recovery.ended, 0);
}
