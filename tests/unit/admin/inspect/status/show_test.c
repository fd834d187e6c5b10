#include "admin/inspect/status/show.h"

#include <criterion/criterion.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "admin/inspect/status/problems.h"
#include "lib/base/version.h"
#include "tests/unit/admin/three_nodes.h"

/* Programs find groups with their leaders and replicas, and nodes that do not answer. */
Test(show, json_has_nodes_and_groups, .init = set_up)
{
    char *text;
    size_t size;
    lead(2, 1, 2);
    status.nodes[0].report = NULL;
    status.nodes[0].reason = "does not answer";
    FILE *out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    fclose(out);
    json_t *json = json_loads(text, 0, NULL), *groups = json_object_get(json, "groups");
    cr_assert_eq(json_array_size(json_object_get(json, "nodes")), 3);
    cr_assert(json_is_null(json_object_get(json, "cluster")));
    cr_assert(json_is_false(
        json_object_get(json_array_get(json_object_get(json, "nodes"), 0), "answers")));
    cr_assert_eq(json_array_size(groups), 2);
    cr_assert(json_is_null(json_object_get(json_array_get(groups, 0), "leader")));
    cr_assert_eq(json_integer_value(json_object_get(json_array_get(groups, 1), "leader")), 3);
    cr_assert_eq(json_array_size(json_object_get(json_array_get(groups, 1), "replicas")), 2);
    json_decref(json);
    free(text);
}

/* The map has the id and the replicas of a node that does not answer. */
Test(show, silent_nodes_keep_id_and_replicas, .init = set_up)
{

    static struct cluster_map_group group;
    static struct cluster_map map;
    char *text;
    size_t size;

    group.id = 1;
    group.replica_count = 1;
    group.replicas[0] = (struct cluster_map_replica){.id = 6, .node = 3};
    map.feature_level = TORC_LEVEL_MAX;
    map.group_count = 1;
    map.groups = &group;
    map.owners = map.targets = &group.id; /* One vnode. */
    status.map = &map;
    status.nodes[2] = (struct admin_status_node){
        .address = "tcp://127.0.0.1:7382", .reason = "does not answer", .id = 3};
    FILE *out = open_memstream(&text, &size);
    admin_status_print(&status, out);
    fclose(out);
    cr_assert_not_null(strstr(text, "\n   3  tcp://127.0.0.1:7382  does not answer\n"), "%s", text);
    cr_assert_not_null(strstr(text, "its node does not answer"), "%s", text);
    free(text);
    out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    fclose(out);
    json_t *json = json_loads(text, 0, NULL);
    json_t *node = json_array_get(json_object_get(json, "nodes"), 2);
    json_t *missing =
        json_object_get(json_array_get(json_object_get(json, "groups"), 1), "missing");
    cr_assert_eq(json_integer_value(json_object_get(node, "node")), 3);
    cr_assert_eq(json_array_size(missing), 1);
    cr_assert_eq(json_integer_value(json_object_get(json_array_get(missing, 0), "replica")), 6);
    cr_assert_str_eq(json_string_value(json_object_get(json, "health")), "unavailable");
    json_decref(json);
    free(text);
}

/* People see how far a replica is behind the leader, and its trouble. */
Test(show, text_shows_lag_and_trouble, .init = set_up)
{
    static char trouble[] = "fell behind";
    char *text;
    size_t size;
    lead(0, 1, 2);
    replicas[0][1].decided = replicas[0][1].applied = 107;
    replicas[1][1].decided = replicas[1][1].applied = 65;
    replicas[1][1].trouble = trouble;
    FILE *out = open_memstream(&text, &size);
    admin_status_print(&status, out);
    fclose(out);
    cr_assert_not_null(strstr(text, "65   42  fell behind"), "%s", text);
    cr_assert_not_null(strstr(text, "0  no leader serves it"), "%s", text);
    free(text);
}

/* Each node has its free and needed disk space, or "-" if it does not report them. */
Test(show, disks_are_shown, .init = set_up)
{
    char *text;
    size_t size;
    reports[0].disk_free_bytes = UINT64_C(5) << 30;
    reports[0].disk_needed_bytes = UINT64_C(2) << 30;
    FILE *out = open_memstream(&text, &size);
    admin_status_print(&status, out);
    fclose(out);
    cr_assert_not_null(strstr(text, "  5.0 GiB  2.0 GiB\n"), "%s", text);
    cr_assert_not_null(strstr(text, "  -        -\n"), "%s", text);
    free(text);
    out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    fclose(out);
    json_t *json = json_loads(text, 0, NULL),
           *node = json_array_get(json_object_get(json, "nodes"), 0);
    cr_assert_eq(json_integer_value(json_object_get(node, "disk_free_bytes")), INT64_C(5) << 30);
    cr_assert_eq(json_integer_value(json_object_get(node, "disk_needed_bytes")), INT64_C(2) << 30);
    cr_assert(json_is_false(json_object_get(node, "disk_full")));
    json_decref(json);
    free(text);
}

/* Text and JSON both begin with the id of the cluster. */
Test(show, the_cluster_is_named, .init = set_up)
{
    char *text;
    size_t size;
    for (size_t i = 0; i < WIRE_ID_SIZE; i++)
        status.cluster.bytes[i] = (uint8_t)(i * 17);
    FILE *out = open_memstream(&text, &size);
    admin_status_print(&status, out);
    fclose(out);
    static const char first[] = "cluster 00112233445566778899aabbccddeeff\n\nnode  address";
    cr_assert_eq(strncmp(text, first, strlen(first)), 0, "%s", text);
    free(text);
    out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    fclose(out);
    json_t *json = json_loads(text, 0, NULL);
    cr_assert_str_eq(json_string_value(json_object_get(json, "cluster")),
                     "00112233445566778899aabbccddeeff");
    json_decref(json);
    free(text);
}

static void expect_number(const json_t *object, const char *name, json_int_t value)
{
    cr_expect(json_is_integer(json_object_get(object, name)), "%s", name);
    cr_expect_eq(json_integer_value(json_object_get(object, name)), value, "%s", name);
}

/* Scripts rely on these names, and earlier nodes send the values only in fields. */
Test(show, json_has_the_released_counters, .init = set_up)
{
    char *text;
    size_t size;
    struct admin_node_report *report = &reports[0];
    struct admin_replica_report *replica = &replicas[0][0];
    report->log_bytes = 1, report->log_batches = 2, report->log_syncs = 3, report->uptime_ms = 4;
    report->scrub_left_bytes = 5, report->disk_ms = 6, report->link_ms = 7,
    report->clock_ahead_ms = -8;
    replica->decided = 9, replica->applied = 10, replica->durable = 11, replica->floor = 12;
    replica->records_bytes = 13, replica->inflight = 14;
    FILE *out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    cr_assert_eq(fclose(out), 0);
    json_t *json = json_loads(text, 0, NULL);
    const json_t *node = json_array_get(json_object_get(json, "nodes"), 0);
    expect_number(node, "log_bytes", 1);
    expect_number(node, "log_batches", 2);
    expect_number(node, "log_syncs", 3);
    expect_number(node, "uptime_ms", 4);
    expect_number(node, "scrub_left_bytes", 5);
    expect_number(node, "disk_ms", 6);
    expect_number(node, "link_ms", 7);
    expect_number(node, "clock_ahead_ms", -8);
    expect_number(node, "rebuilds", 0);
    expect_number(node, "rebuilds_left_ms", 0);
    const json_t *group = json_array_get(json_object_get(json, "groups"), 0);
    const json_t *first = json_array_get(json_object_get(group, "replicas"), 0);
    expect_number(first, "chosen", 9);
    expect_number(first, "applied", 10);
    expect_number(first, "durable", 11);
    expect_number(first, "floor", 12);
    expect_number(first, "records_bytes", 13);
    expect_number(first, "inflight", 14);
    json_decref(json);
    free(text);
}

/* A counter of a newer node appears. It replaces no field, and a bad name does not spoil the output. */
Test(show, json_has_counters_that_the_program_does_not_know, .init = set_up)
{
    char *names[] = {"new_things", "address", "\xff"}, *text = NULL;
    struct admin_counter counters[3];
    size_t size;
    for (size_t i = 0; i < 3; i++) {
        counters[i].name = names[i];
        counters[i].value = 7;
    }
    reports[0].counters = counters;
    reports[0].counter_count = 3;
    FILE *out = open_memstream(&text, &size);
    admin_status_print_json(&status, out);
    cr_assert_eq(fclose(out), 0);
    json_t *json = json_loads(text, 0, NULL), *nodes = json_object_get(json, "nodes");
    json_t *first = json_array_get(nodes, 0), *second = json_array_get(nodes, 1);
    cr_assert_eq(json_integer_value(json_object_get(first, "new_things")), 7);
    cr_assert(json_is_string(json_object_get(first, "address")));
    cr_assert_eq(json_object_size(first), json_object_size(second) + 1);
    json_decref(json);
    free(text);
}

/* The caller frees the text. */
static char *printed(void (*print)(const struct admin_status *, FILE *))
{
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    print(&status, out);
    cr_assert_eq(fclose(out), 0);
    return text;
}

static json_t *printed_json(void)
{
    char *text = printed(admin_status_print_json);
    json_t *json = json_loads(text, 0, NULL);
    free(text);
    return json;
}

static void expect_printed(const char *part, bool is_there)
{
    char *text = printed(admin_status_print);
    cr_assert_eq(strstr(text, part) != NULL, is_there, "%s in:\n%s", part, text);
    free(text);
}

/* Each problem has its details at the same index. Group 0 is a group, and not null. */
Test(show, json_has_the_details_of_problems, .init = set_up)
{
    const char *texts[2];
    lead(0, 1, 2);
    reports[2].slow = 1;
    json_t *json = printed_json(), *details = json_object_get(json, "problem_details");
    cr_assert_eq(json_unpack(json, "{s:[ss!]}", "problems", &texts[0], &texts[1]), 0);
    json_t *expected = json_pack(
        "[{s:s, s:n, s:i, s:s, s:s, s:s, s:s}, {s:s, s:i, s:n, s:s, s:s, s:s, s:s}]", "code",
        "group_leaderless", "node", "group", 0, "health", "unavailable", "text", texts[0], "advice",
        admin_text("%s.", admin_code_advice(ADMIN_GROUP_LEADERLESS).text).text, "manual",
        "docs/reference/problems.md#group_leaderless", "code", "node_slow", "node", 3, "group",
        "health", "degraded", "text", texts[1], "advice",
        admin_text("%s.", admin_code_advice(ADMIN_NODE_SLOW).text).text, "manual",
        "docs/reference/problems.md#node_slow");
    json_object_update_new(json_array_get(expected, 0),
                           json_pack("{s:s, s:n}", "cause", "group_leaderless", "machine"));
    json_object_update_new(json_array_get(expected, 1),
                           json_pack("{s:s, s:s}", "cause", "node_slow", "machine", "127.0.0.1"));
    cr_assert(json_equal(details, expected));
    expect_number(json, "problems_left_out", 0);
    json_decref(expected);
    json_decref(json);
}

/* Nodes may send no sizes. These are null then, and not 0. */
Test(show, unknown_sizes_are_null, .init = set_up)
{
    json_t *json = printed_json();
    cr_assert_eq(json_unpack(json, "{s:n, s:[{s:n, s:n}], s:[{}, {s:n, s:n}]}", "feature_level",
                             "nodes", "memory_resident", "memory_budget", "groups", "keys",
                             "estimated_bytes"),
                 0);
    json_decref(json);
    expect_printed("memory", false);
    expect_printed("estimate", false);
}

/* The leader does not know its size yet, so the follower that has applied the most tells the size. */
Test(show, sizes_and_the_level_are_shown, .init = set_up)
{
    static struct cluster_map_group group;
    static struct cluster_map map;
    group.id = 1;
    map.groups = &group;
    map.owners = map.targets = &group.id; /* One vnode. */
    map.group_count = 1;
    map.feature_level = 8;
    status.map = &map;
    reports[1].memory_resident = 80 << 20;
    reports[1].memory_budget = 1 << 30;
    reports[1].counters = &(struct admin_counter){"memory_resident", 80 << 20};
    reports[1].counter_count = 1;
    lead(0, 1, 2);
    replicas[0][1].applied = replicas[1][1].applied = 9;
    replicas[1][1].knows_keys = replicas[2][1].knows_keys = 1;
    replicas[1][1].keys = 1234;
    expect_printed("    1  1,234                ?\n", true);
    replicas[1][1].knows_bytes = 1;
    replicas[1][1].bytes = 3 << 20;
    expect_printed("    1  1,234          3.0 MiB\n", true);
    expect_printed("memory of node 2: 80.0 MiB resident, of a budget of 1.0 GiB\n", true);
    expect_printed("\nfeature level: 8\n", true);
    json_t *json = printed_json(), *shard = json_array_get(json_object_get(json, "groups"), 1);
    expect_number(json, "feature_level", 8);
    expect_number(shard, "keys", 1234);
    expect_number(shard, "estimated_bytes", 3 << 20);
    expect_number(json_array_get(json_object_get(json, "nodes"), 1), "memory_resident", 80 << 20);
    json_decref(json);
}

static struct admin_node_report *said(char *version, uint32_t level_max)
{
    Torc__Wire__StatusReply reply = TORC__WIRE__STATUS_REPLY__INIT;
    reply.version = version;
    reply.level_max = level_max;
    return decoded(&reply);
}

/* Releases before 0.14.0 report 0.1.0 or nothing, and the first one reports no level either. */
Test(show, versions_of_older_nodes_follow_from_their_levels, .init = set_up)
{
    static char old[] = "0.1.0", none[] = "", patched[] = "0.14.2";
    for (size_t i = 0; i < 3; i++) {
        reports[i].version = patched;
        reports[i].level_max = 14;
    }
    expect_printed("\nversion: 0.14.2\n", true);
    struct admin_node_report *older = said(old, 13), *first = said(none, 0);
    reports[1].version = older->version;
    expect_printed("\nversion: 0.14.2 on nodes 1, 3\nversion: 0.13.0 on node 2\n\n", true);
    reports[2].version = first->version;
    json_t *json = printed_json();
    static const char *const wanted[] = {"0.14.2", "0.13.0", "0.1.0"};
    for (size_t i = 0; i < 3; i++) {
        json_t *node = json_array_get(json_object_get(json, "nodes"), i);
        cr_assert_str_eq(json_string_value(json_object_get(node, "version")), wanted[i]);
    }
    json_decref(json);
    status.nodes[0].report = status.nodes[2].report = NULL;
    status.nodes[0].reason = status.nodes[2].reason = "does not answer";
    expect_printed("\nversion: 0.13.0\n", true);
    admin_report_free(older);
    admin_report_free(first);
}
