#include "admin/configure/config/processes.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/configure/config/sample.h"

static struct sample sample;

Test(processes, only_nodes_that_answer_are_listed)
{
    struct admin_config_processes all;
    struct admin_setting_report row = sample_row("debug", "file");
    sample_init(&sample);
    sample_report(&sample, 1, 1, &row);
    sample.reports[1].config = NULL;
    sample.status.nodes[2].report = NULL;
    admin_config_processes_find(&sample.status, &all);
    cr_assert_eq(all.count, 4);
    cr_assert_str_eq(admin_config_row(&all.list[0], "log.level")->value, "debug");
    cr_assert(all.list[1].report == NULL && !admin_config_is_current(&all, &all.list[1]));
    cr_assert_str_eq(all.list[2].name, "4");
    admin_config_processes_free(&all);
}
