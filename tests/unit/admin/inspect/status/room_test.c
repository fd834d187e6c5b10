/* Nodes 1 to 3 have a shard of 30 MiB and an empty one. Node 4 has 50 MiB free, and would need 80. */
#include "admin/inspect/status/room.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/version.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/sent.h"

enum { NODES = 4, GROUPS = 3 };

static struct cluster_map map;
static struct admin_status status = {.count = NODES};
static struct admin_health health;
static json_t *warnings;
static struct admin_node_report reports[NODES];
static struct admin_replica_report leaders[GROUPS];

static void start(void)
{
    simple_map_init(&map, NODES, GROUPS - 1, 4 /* vnode_bits */);
    map.version = 2;
    map.feature_level = TORC_LEVEL_MAX;
    warnings = json_array();
    for (uint32_t at = 0; at < NODES; at++) {
        status.nodes[at].report = blank_node(&reports[at]);
        reports[at].node = at + 1;
        reports[at].initialised = true;
        reports[at].disk_needed_bytes = 10 << 20;
        reports[at].disk_free_bytes = 50 << 20;
    }
    for (uint32_t g = 0; g < GROUPS; g++) {
        map.groups[g].replica_count = 3;
        for (uint32_t i = 0; i < 3; i++)
            map.groups[g].replicas[i].used = true;
        leaders[g] = admin_unreported;
        leaders[g].group = g;
        leaders[g].role = CONSENSUS_LEADER;
        leaders[g].serving = leaders[g].knows_keys = leaders[g].knows_bytes = true;
    }
    leaders[1].bytes = 30 << 20;
    reports[0].replicas = leaders;
    reports[0].replica_count = GROUPS;
}

static void finish(void)
{
    json_decref(warnings);
    cluster_map_fini(&map);
}

TestSuite(admin_room, .init = start, .fini = finish);

/* Returns the warning, or "". */
static const char *judge(void)
{
    status.map = sent_map(&map);
    admin_health_clear(&health);
    json_array_clear(warnings);
    admin_room_judge(&status, &health);
    admin_room_warn(&status, warnings);
    admin_map_free(status.map);
    return json_array_size(warnings) == 0 ? "" : json_string_value(json_array_get(warnings, 0));
}

/* The warning ends when the missing room is there. */
Test(admin_room, a_warning_leaves_the_cluster_healthy)
{
    cr_assert_not_null(strstr(judge(), "MiB of room are missing on the disk of node 4"));
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    reports[3].disk_free_bytes = 80 << 20;
    cr_assert_str_empty(judge());
}

/* The problem takes the place of the warning. */
Test(admin_room, a_drain_that_waits_is_a_problem)
{
    map.nodes[2].state = CLUSTER_NODE_DRAINING;
    cr_assert_str_empty(judge());
    cr_assert(health.count == 1 && health.problems[0].code == ADMIN_REPLACEMENT_BLOCKED);
    cr_assert_not_null(strstr(health.problems[0].text, "1 replica from node 3 to other nodes: 30"));
}
