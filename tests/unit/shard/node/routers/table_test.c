#include "shard/node/routers/table.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/counting.h"

enum { GONE = -1 };

static struct counting counting;
static struct node_router_table table;
static Torc__Wire__RouterReport report;
static struct node_router_origin origin;
static const struct access_key key = {.key = {7}, .role = ACCESS_ROLE_ROUTER, .name = "router"};
static char listen_text[32];
static uint64_t now_ms = 1000;

static void set_up(void)
{
    table.allocator = counting_init(&counting);
    torc__wire__router_report__init(&report);
    report.listen = listen_text;
    origin = (struct node_router_origin){.peer = "10.0.0.1", .key = &key};
}

static void tear_down(void)
{
    node_router_table_fini(&table);
    counting_fini(&counting);
}

TestSuite(node_router_table, .init = set_up, .fini = tear_down);

static bool report_of(uint32_t instance, unsigned port, uint64_t uptime_ms)
{
    snprintf(listen_text, sizeof(listen_text), "0.0.0.0:%u", port);
    report.uptime_ms = uptime_ms;
    origin.instance = instance;
    return node_router_table_report(&table, origin, &report, now_ms);
}

static int state_of(uint32_t instance)
{
    node_router_table_prune(&table, now_ms);
    for (size_t i = 0; i < table.count; i++) {
        if (table.list[i].instance == instance)
            return (int)node_router_state(&table.list[i], now_ms);
    }
    return GONE;
}

/* Only a router that has said so counts as stopped. Both kinds leave the table after a day. */
Test(node_router_table, silence_is_no_stop)
{
    report_of(1, 7379, 0);
    report.stopping = true;
    report_of(2, 7380, 0);
    now_ms += WIRE_ROUTER_SILENT_MS - 1;
    cr_assert(state_of(1) == WIRE_ROUTER_SERVING && state_of(2) == WIRE_ROUTER_STOPPED);
    now_ms++;
    cr_assert(state_of(1) == WIRE_ROUTER_UNREACHABLE && state_of(2) == WIRE_ROUTER_STOPPED);
    now_ms += NODE_ROUTER_KEPT_MS;
    cr_assert(state_of(1) == GONE && state_of(2) == GONE);
}

/* A restart ends the entry of the crashed process. A router at another port or on another machine does not. */
Test(node_router_table, a_router_replaces_the_one_at_its_address)
{
    report_of(1, 7379, 60000);
    now_ms += 200;
    report_of(2, 7380, 10);
    origin.peer = "10.0.0.2";
    report_of(3, 7379, 10);
    cr_assert_eq(state_of(1), WIRE_ROUTER_SERVING);
    origin.peer = "10.0.0.1";
    report_of(4, 7379, 10);
    cr_assert(state_of(1) == GONE && table.count == 3);
}

/* torc-setup once wrote 0.0.0.0, and now writes [::]. So a machine that is set up anew has the other wildcard. */
Test(node_router_table, all_wildcards_are_one_address)
{
    char addresses[][16] = {"0.0.0.0:7379", "[::]:7379", "*:7379", "10.0.0.1:7379", "[::]:7380"};
    const size_t counts[] = {1, 1, 1, 2, 3};
    for (uint32_t i = 0; i < 5; i++) {
        now_ms += 200;
        report.listen = "";
        report.tls_listen = addresses[i];
        origin.instance = i + 1;
        cr_assert(node_router_table_report(&table, origin, &report, now_ms));
        cr_assert_eq(table.count, counts[i], "%s", addresses[i]);
    }
}

/* A sibling on a shared port must not hide a crash. Only a process that started afterwards is a replacement. */
Test(node_router_table, siblings_on_one_port_do_not_replace_each_other)
{
    report.shares_port = true;
    report_of(1, 7379, 60000);
    now_ms += 500;
    report_of(2, 7379, 10);
    now_ms += 500;
    report_of(1, 7379, 61000);
    now_ms += WIRE_ROUTER_SILENT_MS;
    report_of(2, 7379, 510 + WIRE_ROUTER_SILENT_MS);
    cr_assert_eq(state_of(1), WIRE_ROUTER_UNREACHABLE);
    report_of(3, 7379, 10);
    cr_assert(state_of(1) == GONE && state_of(2) == WIRE_ROUTER_SERVING);
}

/* Routers share a key, so the address tells which of them still runs. */
Test(node_router_table, a_refused_router_is_shown_while_it_runs)
{
    static const uint8_t other_key[ACCESS_KEY_SIZE] = {8};
    report_of(1, 7379, 0);
    node_router_table_refuse(&table, key.key, "10.0.0.2", now_ms);
    node_router_table_refuse(&table, other_key, "10.0.0.1", now_ms);
    cr_assert_eq(state_of(1), WIRE_ROUTER_SERVING);
    now_ms += WIRE_ROUTER_MISSED_MS;
    node_router_table_refuse(&table, key.key, "10.0.0.1", now_ms);
    cr_assert_eq(state_of(1), WIRE_ROUTER_REFUSED);
    now_ms += WIRE_ROUTER_SILENT_MS;
    cr_assert_eq(state_of(1), WIRE_ROUTER_STOPPED);
    report_of(1, 7379, 0); /* The key was admitted again. */
    cr_assert_eq(state_of(1), WIRE_ROUTER_SERVING);
}

/* Pods come and go with new addresses. They never push out a router that serves. */
Test(node_router_table, a_full_table_drops_the_longest_silent)
{
    for (uint32_t i = 1; i <= WIRE_ROUTERS_MAX; i++)
        cr_assert(report_of(i, i, 0));
    cr_assert_not(report_of(5000, 5000, 0));
    now_ms += WIRE_ROUTER_SILENT_MS;
    for (uint32_t i = 5000; i < 5000 + 2 * WIRE_ROUTERS_MAX; i++) {
        now_ms += WIRE_ROUTER_SILENT_MS;
        cr_assert(report_of(1, 1, now_ms) && report_of(i, i, 0));
    }
    cr_assert(table.count == WIRE_ROUTERS_MAX && table.list[0].instance == 1);
    cr_assert_eq(table.list[1].instance, 5000 + WIRE_ROUTERS_MAX + 1);
    cr_assert_lt(counting.bytes, 1 << 20);
}

/* Router 1 crashes, and router 2 reports from another IP address 5 seconds later. */
static bool moves(char *id, char *other_id, unsigned port, uint64_t uptime_ms)
{
    node_router_table_forget(&table, 2);
    report.host = "pod";
    report.id = id;
    origin.peer = "10.0.0.1";
    report_of(1, 7379, 60000);
    now_ms += 5000;
    report.id = other_id;
    origin.peer = "10.0.0.2";
    report_of(2, port, uptime_ms);
    return state_of(1) == GONE;
}

Test(node_router_table, a_pod_replaces_itself_at_another_address)
{
    cr_assert(moves("router-s2hft", "router-s2hft", 7379, 10));
    cr_assert_not(moves("router-s2hft", "router-x7k2p", 7379, 10));
    cr_assert_not(moves("router-s2hft", "router-s2hft", 7380, 10));
    cr_assert_not(moves("router-s2hft", "router-s2hft", 7379, 6000), "both have run at once");
    cr_assert_not(moves("r1", "r1", 7379, 10), "every machine has a router with this id");
}
