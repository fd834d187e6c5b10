#include "admin/inspect/status/causes.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/inspect/status/verdict.h"
#include "tests/unit/admin/site.h"

static struct admin_verdict verdict;
static char said[8192];

/* Returns the causes as JSON, and then the verdict as `status` prints it. */
static const char *shown(void)
{
    FILE *out = fmemopen(said, sizeof(said), "w");
    admin_verdict_init(&verdict, &site.status);
    json_t *json = admin_causes_json(&verdict.causes);
    json_dumpf(json, out, JSON_COMPACT);
    json_decref(json);
    admin_verdict_print(&verdict, ADMIN_SCREEN_ROWS,
                        &(struct admin_screen){.out = out, .columns = ADMIN_SCREEN_COLUMNS});
    admin_verdict_fini(&verdict);
    cr_assert_eq(fclose(out), 0);
    for (char *at = said; (at = strchr(at, '"')) != NULL;)
        *at = '\'';
    return said;
}

#define SAYS(words) cr_assert_not_null(strstr(shown(), words), "%s", said)

Test(causes, a_dead_machine_with_its_nodes_and_router_is_one_cause)
{
    site_make(3, 2, 3);
    SAYS("[]\nthe cluster is healthy\n");
    site_stop_machine(3);
    SAYS("[{'code':'node_silent','title':'Machine db3 in zone c is unreachable','health':"
         "'degraded','machines':['db3'],'problems':[0,1],'effects':[2]}]\n");
    SAYS("degraded\n  Machine db3 in zone c is unreachable.\n    2 nodes (3, 6), such as: node 3");
    SAYS("`torc-admin replace db3 --with MACHINE` [node_silent]\n    as a result: the router at "
         "db3:7379 has been unreachable for 10 s [router_unreachable]\n");
}

Test(causes, a_router_that_fails_elsewhere_is_a_cause_of_its_own)
{
    site_make(3, 1, 3);
    site_stop_machine(3);
    site_stop_router(1);
    SAYS("'problems':[0],'effects':[2]},{'code':'router_unreachable','title':'A router on db1 is "
         "unreachable','health':'degraded','machines':['db1'],'problems':[1],'effects':[]}]");
    SAYS("`torc-admin router forget db1:7379`");
}

Test(causes, an_outage_is_told_with_its_cause_and_comes_first)
{
    site_make(6, 1, 3);
    site.reports[5].clock_ahead_ms = 9000;
    site_stop_machine(2);
    site_stop_machine(3);
    SAYS(
        "unavailable\n  Machines db2 and db3 are unreachable, so shards 0 and 1 have no leader.\n");
    SAYS("\n  Machine db6 in zone c has a wrong clock.\n");
    cr_assert_eq(verdict.causes.count, 2);
    cr_assert_eq(verdict.causes.list[0].state, ADMIN_UNAVAILABLE);
}

Test(causes, a_shard_whose_nodes_all_answer_is_not_blamed_on_a_dead_one)
{
    site_make(6, 1, 3);
    site_stop_node(1);
    site_replica(4, 3)->serving = false;
    SAYS("unavailable\n  Shard 3 has no leader.\n");
    SAYS("\n  Node 1 on db1 in zone a is unreachable.\n");
}

Test(causes, an_effect_may_have_effects)
{
    site_make(3, 1, 3);
    site.routers[0].state = site.routers[1].state = WIRE_ROUTER_STOPPED;
    site_stop_machine(3);
    SAYS("\n  Machine db3 in zone c is unreachable, so no router serves.\n");
    cr_assert_eq(verdict.causes.count, 1);
}

/* The search for a cause ends, whatever applies, and the kinds have room for each code. */
Test(causes, each_problem_has_one_cause_even_if_all_codes_apply)
{
    static struct admin_health health;
    static struct admin_causes causes;
    struct admin_machines machines;
    site_make(3, 1, 3);
    admin_machines_find(&site.status, &machines);
    for (int round = 0; round < 4; round++) {
        for (enum admin_code code = 0; code < ADMIN_CODE_COUNT; code++) {
            const struct admin_about about = {
                .node = 1, .lacks_node = round < 2, .is_outage = round % 2 == 0};
            admin_health_add(&health, about, admin_problem_quoted(code, false, "text"));
        }
    }
    admin_causes_find(&health, &machines, &causes);
    json_t *json = admin_causes_json(&causes);
    size_t listed = 0;
    for (size_t i = 0; i < causes.count; i++)
        listed += json_array_size(json_object_get(json_array_get(json, i), "problems")) +
                  json_array_size(json_object_get(json_array_get(json, i), "effects"));
    cr_assert_eq(listed, health.count);
    json_decref(json);
    admin_machines_free(&machines);
}
