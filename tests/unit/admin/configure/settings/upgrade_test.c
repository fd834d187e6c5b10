#include "admin/configure/settings/upgrade.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/client/view.h"
#include "lib/base/version.h"
#include "lib/wire/routers.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/mock.h"

enum { NODES = 3, LOW = TORC_LEVEL_SERVED, HIGH = TORC_LEVEL_SERVED + 1 };

static struct admin_status status;
static struct admin_upgrade_options options;
static struct admin_node_report reports[NODES];
static struct cluster_map map;
static struct cluster_map_node nodes[NODES];
static char addresses[NODES][32];
static struct base_builder obstacles;

/* Three nodes that support HIGH, in a cluster of the level LOW. */
static void set_up(void)
{
    static char no_text[] = "", version[] = "0.1.0";
    memset(&status, 0, sizeof(status));
    memset(&options, 0, sizeof(options));
    map = (struct cluster_map){0};
    map.feature_level = LOW;
    map.node_count = NODES;
    map.nodes = nodes;
    status.map = &map;
    status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        snprintf(addresses[i], sizeof(addresses[i]), "tcp://127.0.0.1:%u", 7001 + i);
        nodes[i] = (struct cluster_map_node){0};
        nodes[i].id = i + 1;
        ADMIN_STORE(nodes[i].address, "%s", addresses[i]);
        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].trouble = no_text;
        reports[i].version = version;
        reports[i].level_min = TORC_LEVEL_MIN;
        reports[i].level = LOW;
        reports[i].level_max = HIGH;
        status.nodes[i] =
            (struct admin_status_node){.address = addresses[i], .report = &reports[i], .id = i + 1};
    }
}

static struct admin_upgrade_plan judge(void)
{
    obstacles.allocator = base_allocator_system();
    return admin_upgrade_judge(&status, &options, &obstacles);
}

Test(upgrade, all_nodes_can_run_the_next_level, .init = set_up)
{
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.from == LOW && plan.to == HIGH && !plan.held_up);
    cr_assert_str_eq(admin_long_text(&obstacles), "");
}

/* A cluster at the highest level has nothing to do. */
Test(upgrade, a_raised_cluster_stays_as_it_is, .init = set_up)
{
    map.feature_level = HIGH;
    status.nodes[2].report = NULL; /* Then it does not matter whether all nodes answer. */
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.from == HIGH && plan.to == HIGH && !plan.held_up);
    cr_assert_str_eq(admin_long_text(&obstacles), "");
}

/* A node that runs a version from before the levels has the lowest one. */
Test(upgrade, an_older_node_is_named, .init = set_up)
{
    reports[1].level_min = reports[1].level_max = reports[1].level = TORC_LEVEL_MIN;
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.from == LOW && plan.to == LOW && plan.held_up);
    cr_assert_not_null(strstr(admin_long_text(&obstacles),
                              "node 2 at tcp://127.0.0.1:7002 runs torc 0.1.0, which knows "
                              "feature levels up to 1, and not level"));
    cr_assert_null(strchr(admin_long_text(&obstacles), '\n'));
}

/* The cluster gets the highest level that all of its nodes support. */
Test(upgrade, the_level_that_all_run_is_chosen, .init = set_up)
{
    reports[0].level_max = HIGH + 2;
    reports[2].level_max = HIGH + 1;
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.from == LOW && plan.to == HIGH && plan.held_up);
    cr_assert_not_null(strstr(admin_long_text(&obstacles), "node 2"));
    cr_assert_not_null(strstr(admin_long_text(&obstacles), "\nnode 3"));
    cr_assert_null(strstr(admin_long_text(&obstacles), "node 1"));
}

/* Nodes of this version serve at no level in between, and the tools would keep asking for an upgrade. */
Test(upgrade, an_old_cluster_is_raised_only_to_a_level_that_serves, .init = set_up)
{
    map.feature_level = LOW - 3;
    cr_assert(judge().to == HIGH && !judge().held_up);
    reports[0].level_max = LOW;
    cr_assert(judge().to == LOW && judge().held_up);
    reports[0].level_max = LOW - 1;
    cr_assert(judge().to == LOW - 3 && judge().held_up);
    for (size_t i = 0; i < NODES; i++)
        reports[i].level_max = LOW - 3;
    cr_assert(judge().to == LOW - 3 && judge().held_up);
    cr_assert_not_null(strstr(admin_long_text(&obstacles), "install the newer torc"));
}

/* Nothing is known about a node that does not answer, and a damaged node cannot mark its data. Only
 * the operator can rule out that such a node comes back with an older version. */
Test(upgrade, silent_and_damaged_nodes_prevent_it, .init = set_up)
{
    static char damaged[] = "its state is damaged";
    status.nodes[2].report = NULL;
    status.nodes[2].reason = "does not answer";
    reports[0].trouble = damaged;
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.to == LOW && plan.held_up);
    cr_assert_not_null(strstr(admin_long_text(&obstacles),
                              "node 3 at tcp://127.0.0.1:7003 does not answer: start it"));
    cr_assert_not_null(strstr(admin_long_text(&obstacles), "--without 3"));
    cr_assert_not_null(strstr(admin_long_text(&obstacles),
                              "node 1 at tcp://127.0.0.1:7001 takes part in nothing: its "
                              "state is damaged"));
    options.without[0] = 3;
    options.without[1] = 1;
    options.without_count = 2;
    plan = judge();
    cr_assert(plan.to == HIGH && !plan.held_up);
    cr_assert_str_eq(admin_long_text(&obstacles), "");
}

/* An older router would go on serving without what the level promises. */
Test(upgrade, an_older_router_prevents_it_while_it_serves, .init = set_up)
{
    struct admin_router_report report = BLANK_ROUTER;
    struct admin_router row = {.peer = "", .key = "", .report = &report};
    struct admin_router_table table = BLANK_TABLE;
    char version[16], listen[] = "10.0.0.1:7379";
    snprintf(version, sizeof(version), "0.%d.2", LOW);
    report.version = version;
    report.listen = listen;
    row.state = WIRE_ROUTER_SERVING;
    table.count = 1;
    table.routers = &row;
    reports[0].routers = &table;
    struct admin_upgrade_plan plan = judge();
    cr_assert(plan.to == LOW && plan.held_up);
    cr_assert_not_null(
        strstr(admin_long_text(&obstacles), "the router at 10.0.0.1:7379 runs torc 0."));

    row.state = WIRE_ROUTER_STOPPED;
    cr_assert(judge().to == HIGH && admin_long_text(&obstacles)[0] == '\0');
    row.state = WIRE_ROUTER_SERVING;
    snprintf(version, sizeof(version), "0.%d.0", HIGH);
    cr_assert(judge().to == HIGH && admin_long_text(&obstacles)[0] == '\0');
}

/* A wrong command line is refused before any node is asked. */
Test(upgrade, a_wrong_command_line_is_refused)
{
    char *too_long[] = {"upgrade", "--nodes", "tcp://127.0.0.1:1", "--timeout", "0"};
    cr_assert_eq(admin_upgrade_main(5, too_long), 2);
}

/* The mock accepts the change, but its map keeps the level. */
Test(upgrade, a_map_that_stays_below_the_level_is_the_reason)
{
    static struct mock mock;
    static struct admin_view view;
    struct admin_error error = {0};
    mock_start(&mock, &(struct mock_options){.shards = 1, .feature_level = LOW});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    options.deadline_ms = admin_now_ms() + 2000;
    cr_assert_not(admin_upgrade_raise(&view.status, HIGH, &options, &error));
    admin_view_close(&view);
    mock_stop(&mock);
    cr_assert_not_null(strstr(error.text, "no node answers with a map"), "%s", error.text);
}

/* While vnodes move, no node's report is as new as the map that the command gets afterwards. */
Test(upgrade, later_maps_do_not_keep_it_waiting)
{
    static struct mock mock;
    static struct admin_view view;
    struct admin_error error = {0};
    mock_start(&mock, &(struct mock_options){.shards = 1, .outdates_reports = true});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){mock.address, NULL}), 0);
    options.deadline_ms = admin_now_ms() + 30000;
    cr_assert(admin_upgrade_raise(&view.status, TORC_LEVEL_MAX, &options, &error), "%s",
              error.text);
    admin_view_close(&view);
    mock_stop(&mock);
}
