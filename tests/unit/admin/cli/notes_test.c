#include "admin/cli/notes.h"

#include <criterion/criterion.h>

#include "admin/cli/command.h"

Test(notes, arguments_reach_the_text_and_the_commands)
{
    admin_cluster_option_add("--dir", "d");
    cr_assert_str_eq(
        ADMIN_ROW_TEXT(NODE_IDLE, 4, "h:1").text,
        "node 4 has no replicas; `torc-admin node add h:1 --dir d` gives it its share");
}

/* The command names the standby's profile, which may not be that of this run. */
Test(notes, a_command_keeps_its_own_profile)
{
    admin_cluster_option_add("--profile", "prod");
    cr_assert_str_eq(ADMIN_ROW_TEXT(LACKS_NAME, "db", "dr", "prod").text,
                     "clients of the source will not trust this standby: its certificate lacks the "
                     "name db. Run `torc-admin cluster cert --profile dr --standby-of prod`, and "
                     "then the commands that it prints");
}
