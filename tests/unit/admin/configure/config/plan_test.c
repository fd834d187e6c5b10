#include "admin/configure/config/plan.h"

#include <criterion/criterion.h>

#include "admin/configure/config/catalog.h"

static struct admin_config_plan plan;
static struct admin_config_processes processes;

Test(plan, a_setting_goes_to_each_program_that_has_it)
{
    cr_assert_eq(admin_config_plan_set(&plan, ADMIN_CONFIG_BOTH, "metrics", "ON"), 0);
    cr_assert_eq(admin_config_plan_set(&plan, ADMIN_CONFIG_BOTH, "timeout", "5"), 0);
    cr_assert(plan.count == 3 && plan.edits[2].program == CLUSTER_FOR_ROUTERS);
    cr_assert_str_eq(plan.edits[0].setting.value, "true");
}

Test(plan, settings_of_a_later_version_block_nothing_and_can_be_unset)
{
    struct cluster_config *stored = &processes.stored;
    struct cluster_stored_list *list = &stored->lists[CLUSTER_FOR_NODES];
    cr_assert(cluster_config_put(list, "later", "1", base_allocator_system()));
    cr_assert(cluster_config_put(list, "log.level", "trace", base_allocator_system()));
    cr_assert_eq(admin_config_plan_unset(&plan, ADMIN_CONFIG_BOTH, "later", stored), 0);
    cr_assert_eq(admin_config_plan_check(&plan, stored), 0);
    cr_assert_eq(admin_config_plan_unset(&plan, ADMIN_CONFIG_BOTH, "never", stored), 2);
    cluster_config_fini(stored, base_allocator_system());
}

Test(plan, amounts_are_stored_in_one_spelling)
{
    static const char *const cases[][3] = {
        {"replace_after", "1d", "24h"},
        {"replace_after", "1h30m", "90m"},
        {"rebuild_rate_max", "20MB/s", "20000000B"},
        {"state.free_size_min", "auto", "auto"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        plan.count = 0;
        cr_assert_eq(admin_config_plan_set(&plan, ADMIN_CONFIG_BOTH, cases[i][0], cases[i][1]), 0);
        cr_assert_str_eq(plan.edits[0].setting.value, cases[i][2]);
    }
}
