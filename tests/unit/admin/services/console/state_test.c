#include "admin/services/console/state.h"

#include <criterion/criterion.h>

#include "admin/services/console/fields.h"
#include "tests/unit/admin/mock.h"

Test(state, it_has_the_ring_the_leaders_and_the_problems)
{
    static struct mock mock;
    static struct admin_view view;
    mock_start(&mock, &(struct mock_options){.shards = 2, .no_placement_leader = true});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){.nodes = mock.address}), 0);
    json_t *state = admin_console_state(&view, 5000);
    cr_assert_eq(json_array_size(json_object_get(json_object_get(state, "ring"), "owners")),
                 MOCK_VNODES);
    cr_assert(json_is_null(json_object_get(field_find(state, "shards", "shard", 0), "leader")));
    cr_assert_eq(admin_json_get_number(field_find(state, "shards", "shard", 2), "leader"), 1);
    /* The mock has no counters. */
    cr_assert(json_is_null(json_object_get(field_find(state, "nodes", "node", 1), "requests")));
    const json_t *problem = json_array_get(json_object_get(state, "problems"), 0);
    cr_assert_str_eq(field_text(problem, "code"), "group_leaderless");
    cr_assert(strstr(field_text(problem, "text"), "shard 0 has no leader"));
    cr_assert(strstr(field_text(problem, "advice"), "Bring them back"));
    json_decref(state);
    admin_view_close(&view);
    mock_stop(&mock);
}

Test(state, it_tells_a_forgotten_decision_from_none)
{
    static struct mock mock;
    static struct admin_view view;
    mock_start(&mock, &(struct mock_options){.shards = 2});
    cr_assert_eq(admin_view_open(&view, &(struct admin_target_options){.nodes = mock.address}), 0);
    view.map.balancing.decision_count = 1;
    view.map.balancing.decisions[0].number = view.map.decided_by[2] = 70;
    view.map.orders[1] = view.map.orders[2] = 2;
    json_t *state = admin_console_state(&view, 5000), *wanted = json_pack("[i, n, i]", 0, 70);
    cr_assert(json_equal(json_object_get(json_object_get(state, "ring"), "decided_by"), wanted));
    cr_assert_not_null(field_find(state, "decisions", "number", 70));
    json_decref(wanted);
    json_decref(state);
    admin_view_close(&view);
    mock_stop(&mock);
}

Test(state, a_text_that_is_not_utf8_stays_readable)
{
    json_t *odd = admin_console_text("shard 3 at /d\xff%s"),
           *fine = admin_console_text("caf\xc3\xa9");
    cr_assert_str_eq(json_string_value(odd), "shard 3 at /d\\xff%s");
    cr_assert_str_eq(json_string_value(fine), "caf\xc3\xa9");
    json_decref(odd);
    json_decref(fine);
}

static bool is_excused(bool has_order, const char *code)
{
    json_t *state = json_pack("{s:s, s:{s:b}, s:[], s:[{s:s, s:s}, {s:s, s:s}]}", "health",
                              "degraded", "order", "is_under_way", has_order, "notes", "problems",
                              "code", "node_copying", "text", "a", "code", code, "text", "b");
    admin_console_excuse_order(state);
    bool is_healthy = strcmp(field_text(state, "health"), "healthy") == 0;
    cr_assert_eq(json_array_size(json_object_get(state, "notes")), is_healthy ? 2 : 0);
    cr_assert_eq(json_array_size(json_object_get(state, "problems")), is_healthy ? 0 : 2);
    json_decref(state);
    return is_healthy;
}

/* A repair without an order, and a replacement of a dead node, are incidents. */
Test(state, the_copies_of_an_order_are_no_incident)
{
    cr_assert(is_excused(true, "group_misplaced"));
    cr_assert_not(is_excused(false, "group_misplaced"));
    cr_assert_not(is_excused(true, "group_degraded"));
}
