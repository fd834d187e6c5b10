#include "admin/data/history/commands/incidents.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

static struct admin_history_incidents incidents;
static struct admin_history_summary point;
static struct admin_history_deletion deletions[8];
static struct admin_history_gap gaps[8];
static size_t deletion_count, gap_count;

static void gap_take(void *context, const struct admin_history_gap *gap)
{
    (void)context;
    cr_assert_lt(gap_count, 8);
    gaps[gap_count++] = *gap;
}

static void deletion_take(void *context, const struct admin_history_deletion *deletion)
{
    (void)context;
    cr_assert_lt(deletion_count, 8);
    deletions[deletion_count++] = *deletion;
}

static void start(void)
{
    incidents =
        (struct admin_history_incidents){.take_gap = gap_take, .take_deletion = deletion_take};
    point = (struct admin_history_summary){.time_ms = 1768226400000, .interval_ms = 1000};
}

TestSuite(admin_history_incidents, .init = start);

static uint64_t step(uint64_t added, uint64_t deleted)
{
    point.number++;
    point.time_ms += 1000;
    point.keys += added - deleted;
    point.deleted_keys = deleted;
    admin_history_incidents_add(&incidents, &point);
    return point.number;
}

/* Clients add and delete about so many keys per point. */
static uint64_t traffic(unsigned count, uint64_t keys)
{
    struct base_prng prng = base_prng_seeded(point.number);
    for (unsigned i = 0; i < count; i++) {
        uint64_t added = base_prng_range(&prng, keys * 3 / 4, keys * 5 / 4);
        step(added, base_prng_range(&prng, keys * 3 / 4, keys * 5 / 4));
    }
    return point.number;
}

/* The first point has only a few of its keys, and an election interrupts it. */
Test(admin_history_incidents, a_flush_over_several_points_is_one_deletion)
{
    step(1000000, 0);
    uint64_t before = traffic(50, 0);
    step(0, 3);
    step(0, 400000);
    step(0, 0);
    uint64_t last = step(0, point.keys);
    traffic(9, 0);
    admin_history_incidents_end(&incidents);
    cr_assert_eq(deletion_count, 1);
    cr_assert(deletions[0].before.number == before && deletions[0].last.number == last);
    cr_assert_eq(admin_history_deletion_size(&deletions[0]), 1000000);
}

Test(admin_history_incidents, usual_traffic_is_no_deletion_and_hides_none)
{
    step(100000, 0);
    uint64_t before = traffic(5000, 500);
    cr_assert_eq(deletion_count, 0);
    step(500, 5500);
    traffic(100, 500);
    cr_assert(deletion_count == 1 && deletions[0].before.number == before);
    cr_assert_eq(deletions[0].earlier.number, before - 1);
}

/* Restoring the start of the decline would lose an hour of writes. */
Test(admin_history_incidents, a_flush_after_a_slow_decline_has_its_own_point)
{
    step(1000000, 0);
    for (int i = 0; i < 3600; i++)
        step(0, 1);
    uint64_t before = point.number;
    step(0, point.keys);
    admin_history_incidents_end(&incidents);
    cr_assert(deletion_count == 1 && deletions[0].before.number == before);
}

/* The journals overflow, so no point has the deletions. The number of keys shows them. */
Test(admin_history_incidents, a_flush_in_a_gap_names_the_last_complete_point)
{
    uint64_t before = step(5, 0);
    point.vnodes_missing = 9;
    step(0, 0);
    point.keys = 0;
    step(0, 0);
    admin_history_incidents_end(&incidents);
    cr_assert(deletion_count == 1 && deletions[0].before.number == before);
    cr_assert(gap_count == 1 && gaps[0].after.number == 0 && gaps[0].cause == ADMIN_GAP_INCOMPLETE);
}

/* The first images are no gap, and neither are a few failed tries. */
Test(admin_history_incidents, gaps_have_their_causes)
{
    point.vnodes_missing = 1;
    step(1, 0);
    point.vnodes_missing = 0;
    step(1, 0);
    point.time_ms += 4000;
    step(1, 0);
    point.time_ms += 60000;
    step(1, 0);
    admin_history_incidents_add(&incidents, NULL);
    point.number++;
    step(1, 0);
    admin_history_incidents_end(&incidents);
    cr_assert_eq(gap_count, 2);
    cr_assert(gaps[0].before.number == 3 && gaps[0].after.number == 4 &&
              gaps[0].cause == ADMIN_GAP_PAUSE);
    cr_assert(gaps[1].before.number == 4 && gaps[1].after.number == 6 &&
              gaps[1].cause == ADMIN_GAP_DAMAGE);
}
