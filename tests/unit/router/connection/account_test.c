/* Clients 0 to 3 of both routers belong to the user `app`. Client 7 stays the user `default`. */
#include "router/connection/account.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/monitor/page.h"
#include "tests/unit/router/two_routers.h"

enum { CLIENTS = 4, OPERATOR = 7 };

static struct two_router *const first = &two_routers[0], *const second = &two_routers[1];

static void rules_set(const char *rules)
{
    char line[128];
    (void)snprintf(line, sizeof(line), "ACL SETUSER app on nopass ~* &* +@all %s", rules);
    cr_assert_str_eq(two_ask(first, OPERATOR, line), "+OK\r\n");
}

static void begin(void)
{
    two_begin();
    rules_set("");
    for (uint32_t i = 0; i < 2 * CLIENTS; i++)
        cr_assert_str_eq(two_ask(&two_routers[i % 2], i / 2, "AUTH app any"), "+OK\r\n");
}

TestSuite(router_account, .init = begin, .fini = two_end);

static void expect_about(uint64_t count, uint64_t wanted)
{
    cr_assert(count >= wanted * 9 / 10 && count <= wanted * 11 / 10, "%llu in place of %llu",
              (unsigned long long)count, (unsigned long long)wanted);
}

/* Lets one client send PING without a pause. Returns the number of replies. */
static uint64_t pings(struct two_router *at, uint32_t client, uint64_t ms)
{
    uint64_t count = 0;
    for (uint64_t until_ms = trio_now_ms(two_trio) + ms; trio_now_ms(two_trio) < until_ms; count++)
        cr_assert_str_eq(two_ask(at, client, "PING"), "+PONG\r\n");
    return count;
}

Test(router_account, a_rate_holds_for_all_routers_together)
{
    rules_set("commands/s=400");
    (void)two_load(CLIENTS, "PING", 600);
    expect_about(two_load(CLIENTS, "PING", 2000), 800);
    (void)pings(second, 0, 600);
    expect_about(pings(second, 0, 2000), 800);
}

Test(router_account, replies_count_as_bytes)
{
    cr_assert_str_eq(two_ask(first, OPERATOR, "SETRANGE k 979 x"), ":980\r\n");
    rules_set("bytes/s=100kB");
    (void)two_load(CLIENTS, "GET k", 600);
    expect_about(two_load(CLIENTS, "GET k", 3000), 300);
}

/* The wait is no overload, and a new limit ends it. */
Test(router_account, only_the_limited_user_waits)
{
    rules_set("bytes/s=1");
    cr_assert_str_eq(two_ask(second, 0, "PING"), "+PONG\r\n");
    two_send(second, 1, "SET k 1");
    cr_assert_eq(pings(second, OPERATOR, 3 * (uint64_t)TWO_TIMEOUT_MS),
                 3 * (uint64_t)TWO_TIMEOUT_MS);
    cr_assert_str_empty(second->outputs[1]);
    cr_assert_eq(router_load(second->router).throttled_clients, 0);
    rules_set("bytes/s=0");
    cr_assert_str_eq(two_await(second, 1), "+OK\r\n");
}

Test(router_account, a_deletion_closes_the_clients_that_wait)
{
    rules_set("bytes/s=1");
    two_send(second, 0, "PING\r\nSET k 1");
    two_run(10);
    cr_assert_str_eq(two_ask(first, OPERATOR, "ACL DELUSER app"), ":1\r\n");
    two_run(10);
    cr_assert(second->is_closed[0]);
    cr_assert_str_eq(two_ask(first, OPERATOR, "GET k"), "$-1\r\n");
}

Test(router_account, connections_count_in_all_routers)
{
    static const char full[] = "-ERR max number of clients reached for this user\r\n";
    rules_set("connections=9");
    two_run(600);
    cr_assert_str_eq(two_ask(first, 4, "AUTH app any"), "+OK\r\n");
    two_run(30);
    cr_assert_str_eq(two_ask(second, 4, "AUTH app any"), full);
    cr_assert_str_eq(two_ask(second, 0, "AUTH app any"), "+OK\r\n");
    cr_assert_str_eq(two_ask(first, 4, "RESET"), "+RESET\r\n");
    two_run(30);
    cr_assert_str_eq(two_ask(second, 4, "AUTH app any"), "+OK\r\n");

    cr_assert_str_eq(two_ask(first, OPERATOR, "ACL SETUSER default connections=1"), "+OK\r\n");
    cr_assert_str_eq(two_ask(first, 5, "PING"), full);
}

Test(router_account, metrics_name_the_user)
{
    struct base_builder text = base_builder_empty(base_allocator_system());
    struct monitor_page page;
    cr_assert_str_eq(two_ask(first, OPERATOR, "ACL SETUSER \xc3\xa9% on nopass +ping"), "+OK\r\n");
    cr_assert_str_eq(two_ask(first, 5, "AUTH \xc3\xa9% any"), "+OK\r\n");
    cr_assert_str_eq(two_ask(first, 0, "PING"), "+PONG\r\n");
    monitor_page_init(&page, base_allocator_system());
    router_metrics(first->router, &page);
    monitor_page_finish(&page, &text);
    *base_builder_grow(&text, 1) = 0;
    cr_assert(strstr((char *)text.data, "torc_user_clients{user=\"app\"} 4\n"));
    cr_assert(strstr((char *)text.data, "torc_user_commands_total{user=\"app\"} 5\n"));
    cr_assert(strstr((char *)text.data, "torc_user_clients{user=\"%C3%A9%25\"} 1\n"));
    base_builder_fini(&text);
}
