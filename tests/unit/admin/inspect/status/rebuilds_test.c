#include "admin/inspect/status/rebuilds.h"

#include <criterion/criterion.h>

/* A quarter of one shard took 10 s, and another shard waits. */
Test(admin_rebuilds, the_estimate_includes_replicas_that_wait)
{
    struct admin_rebuild running = {.bytes = 20 << 20, .per_mille = 250, .running_ms = 10000},
                         waiting = {.bytes = 0};
    struct admin_replica_report list[] = {{.group = 1, .rebuild = &waiting},
                                          {.group = 2, .rebuild = &running}};
    struct admin_rebuilds one = {0}, both = {0};
    admin_rebuilds_add(&one, NULL);
    cr_assert_str_empty(admin_rebuilds_text(&one).text);
    admin_rebuilds_add(&one, &(struct admin_node_report){.replicas = list, .replica_count = 1});
    cr_assert_str_eq(admin_rebuilds_text(&one).text, "about to copy 1 replica");
    admin_rebuilds_add(&both, &(struct admin_node_report){.replicas = list, .replica_count = 2});
    cr_assert_str_eq(admin_rebuilds_text(&both).text,
                     "copying 2 replicas at 2.0 MiB/s, about 1 min 10 s left");
}

Test(admin_rebuilds, a_snapshot_that_stands_still_has_no_estimate)
{
    struct admin_rebuild stuck = {
        .bytes = 20 << 20, .per_mille = 500, .running_ms = 20000, .stalled_ms = 15000};
    struct admin_replica_report list[] = {{.group = 1, .rebuild = &stuck}};
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds,
                       &(struct admin_node_report){.replicas = list, .replica_count = 1});
    cr_assert_eq(rebuilds.left_ms, 0);
    cr_assert_str_eq(admin_rebuilds_text(&rebuilds).text,
                     "copying 1 replica, but a snapshot has not advanced for 15 s");
}

static const char *text_of(struct admin_rebuild rebuild)
{
    static struct admin_text text;
    struct admin_replica_report list[] = {{.group = 7, .rebuild = &rebuild}};
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds,
                       &(struct admin_node_report){.replicas = list, .replica_count = 1});
    text = admin_rebuilds_text(&rebuilds);
    return text.text;
}

/* The copy has 10 s left, and the catch-up takes 30 s more. */
Test(admin_rebuilds, the_estimate_includes_the_catch_up)
{
    struct admin_rebuild rebuild = {.bytes = 20 << 20,
                                    .per_mille = 500,
                                    .running_ms = 10000,
                                    .copies = 1,
                                    .behind_bytes = 90 << 20,
                                    .catch_up_ms = 30000};
    cr_assert_str_eq(text_of(rebuild), "copying 1 replica at 2.0 MiB/s, about 40 s left");
    rebuild.catches_up = true;
    cr_assert_str_eq(text_of(rebuild),
                     "replaying 90.0 MiB of log for 1 copied replica, about 30 s left");
    rebuild.stalled_ms = 15000;
    cr_assert_str_eq(
        text_of(rebuild),
        "replaying 90.0 MiB of log for 1 copied replica, but has not advanced for 15 s");
}

Test(admin_rebuilds, a_repeated_copy_is_named)
{
    cr_assert_str_eq(text_of((struct admin_rebuild){.copies = 2}),
                     "about to copy 1 replica; the copy of shard 7 began again (attempt 2)");
}

Test(admin_rebuilds, a_large_shard_gets_a_note_and_is_no_problem)
{
    static struct admin_status status;
    static struct admin_health health;
    struct admin_replica_report replicas[] = {
        {.group = 7, .knows_keys = true, .knows_bytes = true, .bytes = 50000000000}};
    struct cluster_map_group group = {.id = 7};
    status.map = &(struct cluster_map){.groups = &group, .group_count = 1};
    status.nodes[status.count++].report =
        &(struct admin_node_report){.replicas = replicas, .replica_count = 1};
    admin_rebuilds_note_large(&status, &health);
    cr_assert_eq(health.note_count, 0);
    replicas[0].bytes++;
    admin_rebuilds_note_large(&status, &health);
    cr_assert_eq(health.note_count, 1);
    cr_assert_eq(health.count, 0);
}
