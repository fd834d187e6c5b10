#include "admin/inspect/status/rebuilds.h"

#include <criterion/criterion.h>

/* A quarter of one shard took 10 s, and another shard waits. */
Test(admin_rebuilds, the_estimate_includes_replicas_that_wait)
{
    char text[ADMIN_REBUILDS_TEXT_SIZE];
    Torc__Wire__Rebuild running = {.bytes = 20 << 20, .per_mille = 250, .running_ms = 10000},
                        waiting = {.bytes = 0};
    Torc__Wire__ReplicaStatus first = {.group = 1, .rebuild = &waiting},
                              second = {.group = 2, .rebuild = &running},
                              *list[] = {&first, &second};
    struct admin_rebuilds one = {0}, both = {0};
    admin_rebuilds_add(&one, NULL);
    cr_assert_str_empty(admin_rebuilds_text(&one, text));
    admin_rebuilds_add(&one, &(Torc__Wire__StatusReply){.replicas = list, .n_replicas = 1});
    cr_assert_str_eq(admin_rebuilds_text(&one, text), "about to copy 1 replica");
    admin_rebuilds_add(&both, &(Torc__Wire__StatusReply){.replicas = list, .n_replicas = 2});
    cr_assert_str_eq(admin_rebuilds_text(&both, text),
                     "copying 2 replicas at 2.0 MiB/s, about 1 min 10 s left");
}

Test(admin_rebuilds, a_snapshot_that_stands_still_has_no_estimate)
{
    char text[ADMIN_REBUILDS_TEXT_SIZE];
    Torc__Wire__Rebuild stuck = {
        .bytes = 20 << 20, .per_mille = 500, .running_ms = 20000, .stalled_ms = 15000};
    Torc__Wire__ReplicaStatus replica = {.group = 1, .rebuild = &stuck}, *list[] = {&replica};
    struct admin_rebuilds rebuilds = {0};
    admin_rebuilds_add(&rebuilds, &(Torc__Wire__StatusReply){.replicas = list, .n_replicas = 1});
    cr_assert_eq(rebuilds.left_ms, 0);
    cr_assert_str_eq(admin_rebuilds_text(&rebuilds, text),
                     "copying 1 replica, but a snapshot has not advanced for 15 s");
}
