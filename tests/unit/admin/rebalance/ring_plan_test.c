#include "admin/rebalance/ring_plan.h"

#include <criterion/criterion.h>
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
    cr_assert_not_null(
        strstr(text, "32 of 64 vnodes move: about 32 keys, 3.3 KiB, in about 0.1 s.\n"), "%s",
        text);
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

static void forecast_check(struct move_load load, const char *expected)
{
    mock_start(&mock, &(struct mock_options){.shards = 2, .empty_shards = 1, .load = load});
    cr_assert_eq(mock_run(&mock, admin_ring_plan_main, text, sizeof(text), NULL), 0);
    cr_expect_not_null(strstr(text, expected), "%s", text);
    mock_stop(&mock);
}

/* The forecast follows the load that the leader reports. An older node reports none. */
Test(ring_plan, the_forecast_follows_the_load, .timeout = 60)
{
    forecast_check((struct move_load){{0, 0}, 0}, "in about 0.");
    forecast_check((struct move_load){{1, 90}, 0}, "in about 0.5 s");
    forecast_check((struct move_load){{1, 10}, 5}, "in about 1.0 s");
    forecast_check((struct move_load){{1, 90}, 5}, "in about 6.3 s");
}
