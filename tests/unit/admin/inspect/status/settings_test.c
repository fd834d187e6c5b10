#include "admin/inspect/status/settings.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/configure/config/sample.h"

/* Returns the text of a problem of `node`, while node 2 has the setting. */
static const char *text_of(enum admin_code code, uint32_t node, const char *name, const char *value,
                           const char *source)
{
    static struct sample sample;
    static struct admin_health health;
    struct admin_setting_report row = sample_row(value, source);
    row.name = (char *)(uintptr_t)name;
    sample_init(&sample);
    sample_report(&sample, 2, 1, &row);
    admin_health_clear(&health);
    admin_health_add(&health, admin_about_node(node), admin_problem_quoted(code, false, "bad"));
    admin_settings_blame(&sample.status, &health);
    cr_assert_str_eq(health.kinds[0].first.text, health.problems[0].text);
    return health.problems[0].text;
}

Test(settings, a_copy_names_the_rate_of_its_sender)
{
    cr_assert_str_eq(text_of(ADMIN_NODE_COPYING, 3, "rebuild_rate_max", "100B", "cluster"),
                     "bad. The stored setting rebuild_rate_max=100B limits the rate of copies");
    cr_assert_str_eq(text_of(ADMIN_NODE_COPYING, 3, "rebuild_rate_max", "0B", "cluster"), "bad");
    cr_assert_str_eq(text_of(ADMIN_CLOCK_WRONG, 2, "rebuild_rate_max", "100B", "cluster"), "bad");
}

Test(settings, a_full_disk_names_only_the_value_of_its_own_node)
{
    cr_assert_str_eq(
        text_of(ADMIN_DISK_FULL, 2, "state.free_size_min", "1TiB", "file"),
        "bad. The setting state.free_size_min=1TiB of node 2 says how much must be free");
    cr_assert_str_eq(text_of(ADMIN_DISK_FULL, 3, "state.free_size_min", "1TiB", "file"), "bad");
    cr_assert_str_eq(text_of(ADMIN_DISK_FULL, 2, "state.free_size_min", "auto", "file"), "bad");
}

Test(settings, a_moderate_timeout_is_not_named)
{
    cr_assert_str_eq(text_of(ADMIN_GROUP_LEADERLESS, 0, "election_timeout_ms", "1m", "cluster"),
                     "bad. The stored setting election_timeout_ms=1m delays elections");
    cr_assert_str_eq(text_of(ADMIN_GROUP_LEADERLESS, 0, "election_timeout_ms", "1s", "cluster"),
                     "bad");
}
