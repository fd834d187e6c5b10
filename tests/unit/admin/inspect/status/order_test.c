/* Machine d, whose nodes 4 and 5 do not answer, is being replaced with node 3 of machine b. */
#include "admin/inspect/status/order.h"

#include <criterion/criterion.h>

#include "ring/cluster/order_codec.h"
#include "tests/unit/admin/sent.h"
#include "tests/unit/admin/three_nodes.h"

static struct admin_order_status told = {.step = "", .wait = "", .text = ""};

static struct admin_health health;
static char said[4096];

static void start(void)
{
    static const struct cluster_order order = {
        .kind = CLUSTER_ORDER_REPLACE,
        .number = 2,
        .revision = 2,
        .state = CLUSTER_ORDER_RUNNING,
        .step = CLUSTER_STEP_NODES,
        .node_count = 3,
        .nodes = {4, 5, 3},
        .roles = {CLUSTER_ROLE_LEAVES, CLUSTER_ROLE_DEAD, CLUSTER_ROLE_GAINS}};
    struct cluster_map map;
    set_up();
    simple_map_init(&map, 5, 1, 1);
    for (uint32_t i = 0; i < 5; i++)
        map.nodes[i].host[0] = "abbdd"[i];
    status.map = sent_map(&map);
    cluster_map_fini(&map);
    status.map->order = order;
    reports[0].order = &told;
    told.number = 2;
    told.step = "early_replicas";
    told.wait = "replicas";
    told.text = "2 replicas left to move";
}

TestSuite(status_order, .init = start);

/* Returns the text for people, followed by the JSON. */
static const char *shown(void)
{
    FILE *out = fmemopen(said, sizeof(said), "w");
    json_t *json = admin_status_order_json(&status);
    admin_status_order_show(&status, &(struct admin_screen){.out = out, .columns = 1000});
    json_dumpf(json, out, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(json);
    cr_assert_eq(fclose(out), 0);
    return said;
}

#define SAYS(words) cr_assert_not_null(strstr(shown(), words), "%s", said)

Test(status_order, steps_that_do_nothing_for_the_order_are_not_named)
{
    lead(0, 0, 1);
    told.step = "add_shards";
    SAYS("preparing the nodes: 2 replicas left to move");
    told.step = "remove_shards";
    SAYS("placing replicas: 2 replicas left to move");
    told.step = "early_replicas";
    told.wait = "new_shard";
    SAYS("adding shards: ");
}

Test(status_order, the_leader_of_shard_0_tells_the_progress)
{
    SAYS("replace d with node 3; blocked while preparing the nodes: shard 0 has no leader");
    SAYS("\"joining\":[3],\"leaving\":[4,5],\"dead\":[5]");
    lead(0, 0, 1);
    told.bytes_left = 3 << 19;
    told.left_ms = 95000;
    SAYS("placing replicas: 2 replicas left to move; 1.5 MiB left, about 1 min 35 s");
    told.text = "\xff";
    SAYS("\"text\":null");
    told.number = 1;
    SAYS("has not reported yet");
}

Test(status_order, an_order_that_has_ended_is_only_in_the_json)
{
    status.map->order.state = CLUSTER_ORDER_STOPPED;
    cr_assert_eq(shown()[0], '{');
    SAYS("\"step\":null");
    status.map->order = (struct cluster_order){0};
    cr_assert_str_eq(shown(), "null");
}

static bool is_problem(char *wait, bool is_blocked, uint64_t waited_s)
{
    told.wait = wait;
    told.is_blocked = is_blocked;
    told.waited_ms = 1000 * waited_s;
    admin_health_clear(&health);
    admin_status_order_judge(&status, &health);
    return health.count > 0;
}

Test(status_order, a_long_wait_is_a_problem_and_a_long_copy_is_none)
{
    lead(0, 0, 1);
    told.subject = 4;
    cr_assert_not(is_problem("replicas", false, 86400));
    cr_assert(!is_problem("paused", true, 599) && is_problem("paused", true, 600));
    cr_assert(!is_problem("old_shard", false, 599) && is_problem("old_shard", false, 600));
    cr_assert(is_problem("of_a_later_version", true, 30));
    cr_assert(!is_problem("node", true, 29) && is_problem("node", true, 30));
    cr_assert_eq(health.problems[0].node, 4);
    cr_assert_not_null(strstr(health.problems[0].text, "`torc-admin shrink d --dead`"));
}

Test(status_order, a_copy_that_lacks_room_for_long_is_a_problem)
{
    reports[1].moves_missing_bytes = 3 << 19;
    lead(0, 0, 1);
    cr_assert(!is_problem("replicas", false, 600) && is_problem("vnodes", false, 600));
    SAYS("the disk of node 2 lacks 1.5 MiB");
}

Test(status_order, a_short_wait_for_a_node_gets_no_advice)
{
    lead(0, 0, 1);
    told.wait = "node";
    told.subject = 4;
    SAYS("\"text\":\"waiting for node 4\"");
}
