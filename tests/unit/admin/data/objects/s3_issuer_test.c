#include "admin/data/objects/s3_issuer.h"

#include <criterion/criterion.h>
#include <signal.h>

/* A service blocks and ignores signals. tests/cluster/data/objects/credentials.py has all other cases. */
Test(s3_issuer, a_command_inherits_no_ignored_signal)
{
    static const struct admin_objects owner;
    static const struct admin_s3_profile profile = {.issuer.command = "kill -PIPE $$"};
    struct admin_s3_grant grant;
    struct admin_s3_result result;
    signal(SIGPIPE, SIG_IGN);
    cr_assert_not(admin_s3_issuer_ask(&owner, &profile, &grant, &result));
    cr_assert_str_eq(result.reason.text, "credential_process has died of signal 13");
}
