#include "admin/change/rebalance/ring_plan.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/admin/mock.h"

enum { TEXT_SIZE = 8192 };

static struct mock mock;
static char text[TEXT_SIZE];

/* The command shows the plan with the sizes that the leaders report, and orders no move. */
Test(ring_plan, shows_and_changes_nothing, .timeout = 60)
{
    static const struct mock_options options = {
        .shards = 4, .empty_shards = 2, .load.processors.count = 2};
    mock_start(&mock, &options);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), NULL), 0);
    cr_assert_not_null(strstr(text, "32 of 64 vnodes move: about 32 keys, 3.3 KiB, in about "),
                       "%s", text);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "4=0",
                          "--json", NULL),
                 0);
    cr_assert_not_null(strstr(text, "\"moves\":21,"), "%s", text);
    cr_assert_eq(mock.orders + mock.settings, 0);
    mock_stop(&mock);
}

/* A weight for an unknown shard, or one that is not a number, is refused with exit status 2. */
Test(ring_plan, wrong_weights_are_refused, .timeout = 60)
{
    static const struct mock_options options = {.shards = 2};
    mock_start(&mock, &options);
    cr_assert_eq(
        mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "two=1", NULL), 2);
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--weight", "7=1", NULL),
                 2);
    cr_assert_str_eq(text, "torc-admin: there is no shard 7; the cluster has 1, 2\n");
    mock_stop(&mock);
}

/* Returns the time that the forecast has for a throttle. */
static long time_of(const char *throttle)
{
    const char *times = strstr(text, "\"ms_by_throttle\":");
    cr_assert_not_null(times, "%s", text);
    return strtol(strchr(strstr(times, throttle), ':') + 1, NULL, 10);
}

/* The forecast reads vnodes at the leader, and follows the load that the leader reports. */
Test(ring_plan, the_forecast_follows_the_load, .timeout = 60)
{
    for (uint32_t percent = 10; percent <= 90; percent += 80) {
        const struct move_load load = {{1, percent}, .writing_percent = 5};
        mock_start(&mock, &(struct mock_options){.shards = 2, .empty_shards = 1, .load = load});
        cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), "--json", NULL), 0);
        cr_expect_gt(time_of("off"), 0, "%s", text);
        cr_expect_eq(time_of("auto") > time_of("off"), percent == 90, "%s", text);
        cr_expect(percent == 10 || time_of("gentle") > 6000, "%s", text);
        mock_stop(&mock);
    }
}
