/* Reports reach node 1 of three nodes, and its status shows them. */
#include <criterion/criterion.h>

#include "tests/lib/trio.h"

enum { SETTLED_MS = 5000 };

static struct trio *trio;

static void set_up(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
}

static void tear_down(void)
{
    trio_free(trio);
}

TestSuite(node_routers, .init = set_up, .fini = tear_down);

static void report(const char *id)
{
    static char listen[] = "127.0.0.1:7379";
    Torc__Wire__RouterReport body = TORC__WIRE__ROUTER_REPORT__INIT;
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    body.id = (char *)(uintptr_t)id;
    body.listen = listen;
    request.known_version = UINT64_MAX;
    request.report = &body;
    trio_send(trio, 1, WIRE_TYPE_MAP_REQUEST, &request.base);
    trio_run(trio, 100);
}

static const Torc__Wire__RouterTable *table(void)
{
    return trio_status(trio, 1)->routers;
}

static void restart(void)
{
    trio_kill(trio, 1);
    trio_start(trio, 1);
    cr_assert(trio_run_until_serving(trio, 5000));
}

/* So a power cut after which no router starts is still an outage, until the operator says otherwise. */
Test(node_routers, a_node_remembers_that_the_cluster_had_a_router)
{
    trio_run(trio, SETTLED_MS);
    cr_assert(table()->is_complete && !table()->expects_routers);
    report("r1");
    cr_assert(table()->n_routers == 1 && table()->expects_routers);
    cr_assert(trio_metric(trio, 1, "torc_routers{state=\"serving\"}") == 1);
    trio_run(trio, SETTLED_MS);
    restart();
    cr_assert(table()->n_routers == 0 && table()->expects_routers && !table()->is_complete);
    cr_assert(trio_metric(trio, 1, "torc_routers_expected") == 0);
    trio_run(trio, SETTLED_MS);
    cr_assert(trio_metric(trio, 1, "torc_routers_expected") == 1);

    Torc__Wire__ForgetRouters forget = TORC__WIRE__FORGET_ROUTERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    forget.expects_none = true;
    place.id = 7;
    place.change_case = TORC__WIRE__PLACE__CHANGE_FORGET_ROUTERS;
    place.forget_routers = &forget;
    trio_send(trio, 1, WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, SETTLED_MS);
    cr_assert(trio_result(trio)->id == 7 && trio_result(trio)->status == TORC_OK);
    restart();
    cr_assert_not(table()->expects_routers);
}

/* The id would reach terminals and logs. */
Test(node_routers, a_report_with_control_characters_is_refused)
{
    report("r1\033[2J");
    cr_assert(table()->n_routers == 0 && !table()->expects_routers);
    cr_assert_eq(shard_node_counters(trio_node(trio, 1))->refused_malformed, 1);
}

/* Every role may send the message that carries a report. */
Test(node_routers, only_a_role_that_can_route_is_listed)
{
    struct access_key keys[] = {{.key = {1}, .role = ACCESS_ROLE_VIEWER, .name = "viewer"},
                                {.key = {2}, .role = ACCESS_ROLE_ROUTER, .name = "router"}};
    shard_node_take_access(trio_node(trio, 1),
                           &(struct access_record){.version = 1, .key_count = 2, .keys = keys});
    for (uint8_t i = 0; i < 2; i++) {
        const struct access_caller caller = {ACCESS_PROOF_KEY, {keys[i].key[0]}, "10.0.0.7"};
        trio_call_as(trio, &caller);
        report("r1");
        trio_call_as(trio, NULL);
        cr_assert_eq(table()->n_routers, i);
    }
    const Torc__Wire__KnownRouter *router = table()->routers[0];
    cr_assert_str_eq(router->key, "router");
    cr_assert_str_eq(router->peer, "10.0.0.7");
}

static void calls_report(uint64_t count)
{
    Torc__Wire__ClientCounts calls = TORC__WIRE__CLIENT_COUNTS__INIT;
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    calls.commands = count;
    request.known_version = UINT64_MAX;
    request.calls = &calls;
    trio_send(trio, 1, WIRE_TYPE_MAP_REQUEST, &request.base);
    trio_run(trio, 100);
}

Test(node_routers, the_calls_of_programs_add_up_and_make_no_router)
{
    struct access_key keys[] = {{.key = {1}, .role = ACCESS_ROLE_VIEWER, .name = "viewer"},
                                {.key = {2}, .role = ACCESS_ROLE_READER, .name = "reader"}};
    cr_assert_null(trio_status(trio, 1)->libtorc);
    calls_report(5);
    shard_node_take_access(trio_node(trio, 1),
                           &(struct access_record){.version = 1, .key_count = 2, .keys = keys});
    for (uint8_t i = 0; i < 2; i++) {
        const struct access_caller caller = {ACCESS_PROOF_KEY, {keys[i].key[0]}, "10.0.0.7"};
        trio_call_as(trio, &caller);
        calls_report(i == 0 ? 1000 : 20);
        trio_call_as(trio, NULL);
    }
    cr_assert_eq(trio_status(trio, 1)->libtorc->recent->commands, 25);
    cr_assert(table()->n_routers == 0 && !table()->expects_routers);
}
