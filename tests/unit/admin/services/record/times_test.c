/* The recorder and the last node of three, whose wall clocks are off by some days. */
#include "admin/services/record/times.h"

#include <criterion/criterion.h>

#define START_MS INT64_C(1767323045000)
#define DAY_MS   INT64_C(86400000)

static struct recorder_times times;
static struct cluster_map_node members[] = {{.id = 1}, {.id = 2}, {.id = 3}};
static struct cluster_map map = {.nodes = members, .node_count = 3};
static struct recorder_context context = {.client.map = &map};
static uint64_t last_ms;

/* Takes a point a minute after the last one, and returns by how many days its time is off. */
static int64_t point(int own_days, int node_days)
{
    context.client.now_us += 60000000;
    int64_t true_ms = START_MS + (int64_t)context.client.now_us / 1000;
    times.ahead_us = (uint64_t)(START_MS + own_days * DAY_MS) * 1000;
    recorder_times_hear(
        &times, &context,
        &(struct wire_envelope){.node = 1, .wall_ms = (uint64_t)(true_ms + node_days * DAY_MS)});
    last_ms = recorder_times_unix_ms(&times, &context, context.client.now_us, last_ms);
    cr_assert_eq(((int64_t)last_ms - true_ms) % DAY_MS, 0);
    return ((int64_t)last_ms - true_ms) / DAY_MS;
}

/* That also holds for a recorder that starts during the slip, unless all clocks are ahead then. */
Test(recorder_times, no_short_slip_reaches_a_point)
{
    for (int own = -1; own <= 1; own++) {
        for (int nodes = -1; nodes <= 1; nodes++) {
            cr_assert_eq(point(0, 0), 0);
            cr_assert_eq(point(own, nodes), 0);
            if (own == 0 || nodes == 0)
                times = (struct recorder_times){0};
            cr_assert_eq(point(own, nodes), 0);
        }
    }
}

Test(recorder_times, the_clock_that_has_not_jumped_counts_for_ever)
{
    cr_assert_eq(point(0, 0), 0);
    for (int i = 0; i < 20; i++)
        cr_assert_eq(point(i >= 10, i < 10), 0);
}

Test(recorder_times, a_lasting_jump_of_all_clocks_is_a_correction)
{
    cr_assert_eq(point(-1, -1), -1);
    for (int i = 0; i < 7; i++)
        cr_assert_eq(point(0, 0), i < 5 ? -1 : 0);
}

Test(recorder_times, the_nodes_outlast_a_clock_that_was_never_right)
{
    for (int i = 0; i < 7; i++)
        cr_assert_eq(point(-1, 0), i < 5 ? -1 : 0);
}

Test(recorder_times, a_suspended_machine_has_no_slip)
{
    cr_assert_eq(point(0, 0), 0);
    times.suspended_ms = DAY_MS;
    cr_assert_eq(point(1, 1), 1);
}
