#include "admin/change/rebalance/moves.h"
#include "tests/unit/admin/blank.h"

#include <criterion/criterion.h>
#include <string.h>

enum { VNODES = 8 };

static struct admin_status status;
static struct cluster_map map;

static struct cluster_map_group groups[3];
static uint32_t owners[VNODES], targets[VNODES];
static struct admin_node_report report;
static struct admin_replica_report replicas[3];
static struct admin_move_report rows[2];
static struct admin_moves moves;
static struct admin_reasons reasons;

/* One node leads groups 0 to 2. Vnodes 0 to 3 should move from group 1 to group 2. */
static void set_up(void)
{
    map = (struct cluster_map){0};

    blank_node(&report);
    for (uint32_t i = 0; i < 3; i++) {
        groups[i] = (struct cluster_map_group){0};
        replicas[i] = admin_unreported;
        groups[i].id = replicas[i].group = i;
        replicas[i].role = 3;
        replicas[i].serving = 1;
    }
    for (uint32_t i = 0; i < 2; i++) {
        rows[i] = (struct admin_move_report){.obstacle = ""};
        rows[i].from = 1;
        rows[i].to = 2;
        replicas[i + 1].moves = &rows[i];
    }
    for (uint32_t v = 0; v < VNODES; v++) {
        owners[v] = 1;
        targets[v] = v < 4 ? 2 : 1;
    }
    map.group_count = 3;
    map.groups = groups;
    static uint32_t decided_by[VNODES];
    map.decided_by = decided_by;
    map.vnode_bits = 3;
    map.owners = owners;
    map.targets = targets;
    report.node = 1;
    report.replica_count = 3;
    report.replicas = replicas;
    status = (struct admin_status){.count = 1, .map = &map};
    status.nodes[0].report = &report;
}

static void expect_reason(const char *text)
{
    admin_moves_read(&status, &moves);
    admin_moves_explain(&status, &moves, &reasons);
    cr_assert_eq(reasons.count, 1);
    cr_assert_not_null(strstr(reasons.items[0].text, text), "%s", reasons.items[0].text);
    admin_moves_free(&moves);
}

/* The map says which vnodes should move, and the leaders say how far each move is. */
Test(moves, map_and_leaders_are_read_together, .init = set_up)
{
    rows[0].vnode = 1;
    rows[0].state = 2; /* The source owns the vnode and copies it. */
    rows[0].since_ms = 5;
    rows[0].sent_bytes = 700;
    rows[1].vnode = 1;
    rows[1].state = 1; /* The destination receives the vnode. */
    replicas[1].move_count = replicas[2].move_count = 1;
    map.moves.bytes_max = 9;
    admin_moves_read(&status, &moves);
    cr_assert_eq(moves.left, 4);
    cr_assert_eq(moves.copied, 1);
    cr_assert_eq(moves.sent_bytes, 700);
    cr_assert_eq(moves.bytes_max, 9);
    cr_assert_eq(moves.items[0].step, ADMIN_MOVE_WAITS);
    cr_assert_eq(moves.items[1].step, ADMIN_MOVE_COPIED);
    cr_assert_eq(moves.items[1].since_ms, 5);
    cr_assert_eq(moves.items[4].step, ADMIN_MOVE_NONE);
    admin_moves_free(&moves);
}

/* If two leaders report different steps, the later one counts: the source has sealed the vnode, and
 * the destination still reports it as received. */
Test(moves, the_later_step_counts, .init = set_up)
{
    rows[0].vnode = rows[1].vnode = 2;
    rows[0].state = 3;
    rows[1].state = 1;
    replicas[1].move_count = replicas[2].move_count = 1;
    admin_moves_read(&status, &moves);
    cr_assert_eq(moves.items[2].step, ADMIN_MOVE_SEALED);
    cr_assert_eq(moves.sealed, 1);
    admin_moves_free(&moves);
}

/* Reports of followers, which may be late, do not count. Neither do vnodes that the map does not
 * have. */
Test(moves, only_leaders_count, .init = set_up)
{
    rows[0].state = 3;
    replicas[1].move_count = 1;
    replicas[1].role = 1;
    admin_moves_read(&status, &moves);
    cr_assert_eq(moves.sealed, 0);
    admin_moves_free(&moves);
    replicas[1].role = 3;
    rows[0].vnode = VNODES;
    admin_moves_read(&status, &moves);
    cr_assert_eq(moves.sealed, 0);
    admin_moves_free(&moves);
}

/* Each reason comes with a remedy. */
Test(moves, reasons_are_named, .init = set_up)
{
    static char full[] = "the disk of a replica is full";
    expect_reason("name no reason");
    map.moves.paused = 1;
    expect_reason("moves are paused; `torc-admin rebalance --resume`");
    /* The reason must not advise to resume: that would delete the old copy. */
    rows[0].obstacle = full;
    rows[0].differs = 1;
    replicas[1].move_count = 1;
    expect_reason("vnode 0 from shard 1 to 2: the disk");
    rows[0].differs = 0;
    replicas[1].move_count = 0;
    map.moves.paused = 0;
    replicas[2].serving = 0;
    expect_reason("shard 2 has no leader that serves");
    replicas[1].serving = 0;
    expect_reason("shards 1, 2 have no leader that serves");
    replicas[1].serving = replicas[2].serving = 1;
    replicas[0].serving = 0;
    expect_reason("shard 0 (which keeps the cluster map) has no leader");
    replicas[0].serving = 1;
    report.disk_full = 1;
    expect_reason("the disk of node 1 is full");
    report.disk_full = 0;
    rows[0].vnode = 3;
    rows[0].obstacle = full;
    replicas[1].move_count = 1;
    expect_reason("vnode 3 from shard 1 to 2: the disk of a replica is full");
}

/* A shard without a leader holds up the moves in which it has a part, and no others. */
Test(moves, faults_concern_the_moves_that_need_the_shard, .init = set_up)
{
    admin_moves_read(&status, &moves);
    admin_moves_faults(&status, &moves, NULL, &reasons);
    cr_assert_eq(reasons.count, 0);
    replicas[2].serving = 0;
    admin_moves_faults(&status, &moves, &moves.items[0], &reasons);
    cr_assert_eq(reasons.count, 1);
    admin_moves_faults(&status, &moves, &(struct admin_move){.from = 1, .to = 3}, &reasons);
    cr_assert_eq(reasons.count, 0);
    admin_moves_free(&moves);
}

/* A vnode that has not begun waits behind the copies of its shard, so their obstacle is its own. */
Test(moves, a_waiting_vnode_has_the_obstacle_of_those_before_it, .init = set_up)
{
    static char locked[] = "a key is locked";
    rows[0].since_ms = 1;
    replicas[1].move_count = 1;
    for (size_t count = 0; count < 2; count++) {
        admin_moves_read(&status, &moves);
        admin_moves_explain_one(&status, &moves, &moves.items[2], &reasons);
        cr_assert_eq(reasons.count, count);
        admin_moves_free(&moves);
        rows[0].obstacle = locked;
    }
    cr_assert_str_eq(reasons.items[0].text, "vnode 0 from shard 1 to 2: a key is locked");
}

/* A full disk holds moves up only if the node has a replica of their destination. */
Test(moves, full_disks_concern_destinations, .init = set_up)
{
    report.disk_full = 1;
    admin_moves_read(&status, &moves);
    admin_moves_explain_one(&status, &moves, &moves.items[2], &reasons);
    cr_assert_not_null(strstr(reasons.items[0].text, "the disk of node 1 is full"));
    report.replica_count = 2;
    admin_moves_faults(&status, &moves, NULL, &reasons);
    for (size_t i = 0; i < reasons.count; i++)
        cr_assert_null(strstr(reasons.items[i].text, "disk"));
    admin_moves_free(&moves);
}

/* Vnodes with the same obstacle give one reason. */
Test(moves, equal_obstacles_are_one_reason, .init = set_up)
{
    static char busy[] = "busy";
    rows[0].vnode = 1;
    rows[1].vnode = 3;
    rows[0].obstacle = rows[1].obstacle = busy;
    replicas[1].move_count = replicas[2].move_count = 1;
    expect_reason("vnode 1 from shard 1 to 2 (and 1 more): busy");
}
