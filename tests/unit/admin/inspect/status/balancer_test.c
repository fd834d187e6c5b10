#include "admin/inspect/status/balancer.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "tests/unit/admin/three_nodes.h"

static struct cluster_map map;
static char said[2048];

/* Returns the line for people, followed by the JSON. */
static const char *shown(void)
{
    FILE *out = fmemopen(said, sizeof(said), "w");
    json_t *json = admin_balancer_json(&status);
    admin_balancer_print(&status, out);
    json_dumpf(json, out, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(json);
    cr_assert_eq(fclose(out), 0);
    return said;
}

#define SAYS(words) cr_assert_not_null(strstr(shown(), words), "%s", said)

static void set_mode(enum cluster_auto_mode mode)
{
    status.map = &map;
    map.balancing.automatic.mode = mode;
}

/* A cluster that has never heard of automatic balancing gets no line, and the defaults. */
Test(status_balancer, there_is_no_line_while_it_is_off, .init = set_up)
{
    cr_assert_str_eq(shown(), "null");
    status.map = &map;
    cr_assert_eq(shown()[0], '{');
    SAYS("{\"mode\":\"off\",\"by\":\"size\",\"tolerance_percent\":15,\"after_ms\":1800000,"
         "\"bytes_max\":0,\"window\":null,\"state\":\"off\"");
}

/* A replaced leader may still have a verdict. */
Test(status_balancer, only_the_leader_of_shard_0_tells_the_state, .init = set_up)
{
    static char state[] = "of_a_later_version", text[] = "it waits for the moon";
    struct admin_balancer_report told = {.state = "", .text = ""};
    told.state = state;
    told.text = text;
    told.left_ms = 5000;
    told.most_per_mille = 1500;
    reports[0].balancer = &told;
    set_mode(CLUSTER_AUTO_ON);
    map.balancing.automatic.window_from_minute = 22 * 60;
    map.balancing.automatic.window_to_minute = 5;
    SAYS("automatic balancing is on: it waits until shard 0 has a leader that answers\n");
    lead(0, 0, 1);
    SAYS("automatic balancing is on: it waits for the moon\n");
    SAYS("\"window\":\"22:00-00:05\",\"state\":\"of_a_later_version\",\"text\":\"it waits for the "
         "moon\",\"left_ms\":5000,\"most\":1.5,\"recommendation\":null}");
    text[0] = '\xff';
    SAYS("\"text\":null");
    lead(1, 0, 2);
    set_mode(CLUSTER_AUTO_RECOMMEND);
    SAYS("automatic balancing only recommends: it waits for the reports of the nodes\n");
}
