#include "admin/client/name_wait.h"

#include <criterion/criterion.h>

#include "admin/cli/frame.h"
#include "admin/client/call.h"

/* A wrong key stays wrong, and neither an IP address nor localhost leads elsewhere later. */
Test(name_wait, only_silence_behind_a_name_may_be_cured)
{
    cr_assert(admin_name_may_cure("tcp://db1:7401", ADMIN_FAILURE_SILENT));
    cr_assert_not(admin_name_may_cure("tcp://db1:7401", ADMIN_FAILURE_STRANGER));
    cr_assert_not(admin_name_may_cure("tcp://10.0.0.1:7401", ADMIN_FAILURE_SILENT));
    cr_assert_not(admin_name_may_cure("tcp://[::1]:7401", ADMIN_FAILURE_SILENT));
    cr_assert_not(admin_name_may_cure("tcp://localhost:7401", ADMIN_FAILURE_SILENT));
    cr_assert_not(admin_name_may_change(""));
}

/* A typing error must show at once, unless the operator has chosen a command that waits. */
Test(name_wait, only_a_real_run_with_a_timeout_waits)
{
    struct admin_wait wait = admin_name_wait_begin();
    cr_assert(admin_wait_is_over(&wait));
    admin_name_wait_allow(BASE_NEVER);
    wait = admin_name_wait_begin();
    cr_assert_not(admin_wait_is_over(&wait));
    admin_is_dry_run = true;
    wait = admin_name_wait_begin();
    cr_assert(admin_wait_is_over(&wait));
}
