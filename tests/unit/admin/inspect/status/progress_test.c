#include "admin/inspect/status/progress.h"

#include <criterion/criterion.h>

#include "ring/cluster/order_codec.h"
#include "tests/unit/admin/site.h"

Test(progress, the_bar_needs_a_running_order_and_a_leader_that_counts)
{
    const struct cluster_order order = {.kind = CLUSTER_ORDER_GROW,
                                        .number = 2,
                                        .revision = 2,
                                        .state = CLUSTER_ORDER_RUNNING,
                                        .node_count = 1,
                                        .nodes = {3},
                                        .roles = {CLUSTER_ROLE_JOINS}};

    struct admin_order_status told = {.step = "", .wait = "", .text = ""};
    site_make(3, 1, 3);
    site.map.order = order;
    site.reports[0].order = &told;
    told.number = 2;
    cr_assert_str_empty(admin_status_progress_bar(&site.status).text,
                        "the leader tells no progress");
    told.left_percent = 69;
    cr_assert_str_eq(admin_status_progress_bar(&site.status).text, "[######--------------] 31 %");
    struct admin_order_progress progress = {.wait = ORDER_WAIT_NEW_SHARD, .bytes_left = 3 << 19};
    char line[ADMIN_ORDER_LINE_SIZE] = "a wait";
    admin_status_progress_redraw(&site.status, &progress, line);
    cr_assert_str_eq(line, "a wait");
    progress.wait = ORDER_WAIT_VNODES;
    admin_status_progress_redraw(&site.status, &progress, line);
    cr_assert_str_eq(line, "[######--------------] 31 %; 1.5 MiB left");
    json_t *json = json_object();
    admin_status_progress_json_add(json, &site.status);
    cr_assert_eq(json_integer_value(json_object_get(json, "percent")), 31);
    site.map.order.state = CLUSTER_ORDER_DONE;
    admin_status_progress_json_add(json, &site.status);
    cr_assert(json_is_null(json_object_get(json, "percent")));
    json_decref(json);
}
