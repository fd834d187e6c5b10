/* Two nodes tell what they know of routers. */
#include "admin/inspect/status/routers.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 2, ROWS = 4, DAY_S = 24 * 60 * 60 };

static struct admin_status status;
static struct admin_health health;
static struct admin_routers routers;
static struct admin_node_report reports[NODES];
static struct admin_router_table tables[NODES];
static struct admin_router rows[NODES][ROWS];
static struct admin_router_report sent[NODES][ROWS];
static struct admin_router_report report;

static void set_up(void)
{
    status.count = NODES;
    for (size_t i = 0; i < NODES; i++) {
        status.nodes[i].report = blank_node(&reports[i]);
        status.nodes[i].address = "tcp://node:7401";
        tables[i] = (struct admin_router_table){rows[i], .refused_peer = ""};
        reports[i].routers = &tables[i];
        tables[i].is_complete = tables[i].expects_routers = true;
    }
    report = (struct admin_router_report)BLANK_ROUTER;
    report.listen = "0.0.0.0:7379";
    report.host = "a";
}

static void tear_down(void)
{
    admin_routers_free(&routers);
}

TestSuite(admin_routers, .init = set_up, .fini = tear_down);

/* The node knows a router with the present `report`. */
static struct admin_router *knows(size_t node, uint32_t instance, enum wire_router_state state,
                                  uint64_t silent_ms)
{
    size_t at = tables[node].count++;
    sent[node][at] = report;
    rows[node][at] = (struct admin_router){instance,    state, silent_ms,
                                           "127.0.0.1", "",    .report = &sent[node][at]};
    return &rows[node][at];
}

/* Returns the codes of the problems, each followed by a blank. */
static const char *judge(void)
{
    static char codes[256];
    codes[0] = '\0';
    admin_routers_free(&routers);
    admin_routers_join(&status, &routers);
    admin_health_clear(&health);
    admin_routers_judge(&status, &health);
    for (size_t i = 0; i < health.count; i++)
        admin_append(codes, sizeof(codes), "%s ", admin_code_row(health.problems[i].code)->code);
    return codes;
}

/* Neither a cluster of libtorc programs, nor nodes that have just started, lack one. */
Test(admin_routers, no_router_is_an_outage_only_where_one_was)
{
    cr_assert_str_eq(judge(), "no_router ");
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    reports[1].routers = NULL;
    tables[0].is_complete = false;
    cr_assert_str_eq(judge(), "");
    tables[0].is_complete = true;
    tables[0].expects_routers = false;
    cr_assert_str_eq(judge(), "");
}

/* A node that is cut off from a router, or has missed its last words, does not make it look crashed. */
Test(admin_routers, the_node_that_knows_most_is_right)
{
    knows(0, 1, WIRE_ROUTER_UNREACHABLE, 20000);
    knows(1, 1, WIRE_ROUTER_SERVING, 300);
    knows(0, 2, WIRE_ROUTER_UNREACHABLE, 20000);
    report.stopping = true;
    knows(1, 2, WIRE_ROUTER_STOPPED, 20500);
    cr_assert_str_eq(judge(), "");
    cr_assert(routers.counts[WIRE_ROUTER_SERVING] == 1 && routers.counts[WIRE_ROUTER_STOPPED] == 1);
}

/* Afterwards a crashed router stays listed, and a stopped one does not. */
Test(admin_routers, an_unreachable_router_is_a_problem_for_a_while)
{
    knows(0, 1, WIRE_ROUTER_SERVING, 0);
    knows(0, 2, WIRE_ROUTER_STOPPED, WIRE_ROUTER_MISSED_MS);
    struct admin_router *crashed = knows(0, 3, WIRE_ROUTER_UNREACHABLE, 20000);
    cr_assert_str_eq(judge(), "router_unreachable ");
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    crashed->silent_ms = WIRE_ROUTER_MISSED_MS;
    cr_assert_str_eq(judge(), "");
    cr_assert(routers.count == 2 && routers.counts[WIRE_ROUTER_UNREACHABLE] == 1);
}

/* Clients can connect neither to 0.0.0.0, nor to the loopback address that a node on the router's machine sees. */
Test(admin_routers, the_address_is_one_that_clients_can_use)
{
    static const char *const expected[] = {"10.0.0.1:7379", "[fd00::2]:7380", "a:7379", "kv:1"};
    knows(0, 1, WIRE_ROUTER_SERVING, 0);
    knows(1, 1, WIRE_ROUTER_SERVING, 900)->peer = "::ffff:10.0.0.1";
    knows(0, 2, WIRE_ROUTER_SERVING, 0);
    report.tls_listen = "[::]:7380";
    knows(0, 3, WIRE_ROUTER_SERVING, 0)->peer = "fd00::2";
    report.advertise = "kv:1";
    knows(0, 4, WIRE_ROUTER_SERVING, 0);
    judge();
    cr_assert_eq(routers.count, 4);
    for (size_t i = 0; i < routers.count; i++)
        cr_assert_str_eq(routers.list[i].address, expected[i]);
}

Test(admin_routers, a_router_has_the_zone_of_its_machine_unless_it_names_one)
{
    struct cluster_map_node node = {0};
    struct cluster_map map = {0};
    ADMIN_STORE(node.host, "%s", "a");
    ADMIN_STORE(node.zone, "%s", "east");
    map.nodes = &node;
    map.node_count = 1;
    status.map = &map;
    knows(0, 1, WIRE_ROUTER_SERVING, 0);
    report.host = "b";
    knows(0, 2, WIRE_ROUTER_SERVING, 0);
    report.zone = "west";
    knows(0, 3, WIRE_ROUTER_SERVING, 0);
    judge();
    cr_assert_str_eq(routers.list[0].zone, "east");
    cr_assert_str_eq(routers.list[1].zone, "");
    cr_assert_str_eq(routers.list[2].zone, "west");
}

/* The cluster is unavailable only when no router is left for clients. */
Test(admin_routers, a_certificate_is_a_problem_before_it_expires)
{
    static const struct {
        int days;
        enum admin_health_state state;
    } cases[] = {{15, ADMIN_HEALTHY}, {13, ADMIN_DEGRADED}, {-1, ADMIN_UNAVAILABLE}};
    report.tls_listen = report.listen;
    report.listen = "";
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        tables[0].count = 0;
        report.certificate_expiry_s =
            (uint64_t)((int64_t)(admin_unix_ms() / 1000) + (int64_t)cases[i].days * DAY_S);
        knows(0, 1, WIRE_ROUTER_SERVING, 0);
        cr_assert_str_eq(judge(), i == 0 ? "" : "certificate_expiring ");
        cr_assert_eq(health.state, cases[i].state);
    }
    report.certificate_expiry_s = UINT64_MAX;
    knows(0, 2, WIRE_ROUTER_SERVING, 0);
    cr_assert_str_eq(judge(), "certificate_expiring ");
    cr_assert_eq(health.state, ADMIN_DEGRADED);
}

Test(admin_routers, a_refused_key_is_named_by_a_remote_address)
{
    tables[0].refused_peer = "10.0.0.1";
    tables[1].refused_peer = "127.0.0.1";
    judge();
    cr_assert_str_eq(routers.refused_peer, "10.0.0.1");
}
