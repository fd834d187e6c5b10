#include "admin/cli/error.h"

#include <criterion/criterion.h>

#include "admin/cli/command.h"

/* A failure has nothing of the one before, except for the words that it quotes. */
Test(error, a_failure_replaces_the_one_before)
{
    struct admin_error error = {.reason.code = WIRE_TROUBLE_STANDBY_LOCKED};
    cr_assert_not(admin_fail_with(&error, 2, "node %d is down", 7));
    cr_assert(error.kind == 2 && error.reason.code == WIRE_TROUBLE_NONE);
    cr_assert_eq(ADMIN_FAIL_AS(5, &error, "no backup: %s", error.text), 5);
    cr_assert_str_eq(error.text, "no backup: node 7 is down");
    cr_assert_eq(error.kind, 0);
}

/* The first failure keeps its text and its kind. */
Test(error, the_first_failure_can_stay)
{
    struct admin_error error = {};
    cr_assert_not(admin_fail_with(admin_if_first(&error), 1, "first"));
    cr_assert_not(admin_fail_with(admin_if_first(&error), 2, "second"));
    cr_assert_str_eq(error.text, "first");
    cr_assert_eq(error.kind, 1);
    cr_assert_null(admin_if_first(NULL));
}

/* The text has the options of this run. Another program words the code with its own. */
Test(error, a_trouble_has_its_code)
{
    struct admin_error error;
    admin_cluster_option_add("--dir", "d");
    cr_assert_not(ADMIN_TROUBLE_WITH(&error, 3, STANDBY_LOCKED, 1));
    cr_assert(error.kind == 3 && error.reason.code == WIRE_TROUBLE_STANDBY_LOCKED);
    cr_assert_str_eq(error.text,
                     "shard 1 has locked keys; `torc-admin txn list --dir d` shows why");
    admin_cluster_option_add("--dir", "e");
    cr_assert_str_eq(admin_worded(error.reason).text,
                     "shard 1 has locked keys; `torc-admin txn list --dir e` shows why");
}

Test(error, a_text_without_a_code_becomes_an_argument)
{
    struct admin_error error = {.text = "No space left on device"};
    cr_assert_str_eq(ADMIN_REASON_OR(&error, ARCHIVE_FAILS).text,
                     "the archive cannot be used: No space left on device");
    ADMIN_TROUBLE_INTO(&error, OTHER_RECORDER);
    cr_assert_eq(ADMIN_REASON_OR(&error, ARCHIVE_FAILS).code, WIRE_TROUBLE_OTHER_RECORDER);
    error.text[0] = '\0';
    cr_assert_eq(ADMIN_REASON_OR(&error, ARCHIVE_FAILS).code, WIRE_TROUBLE_NONE);
}

Test(error, a_failure_keeps_the_code_of_its_cause)
{
    struct admin_error cause, error;
    ADMIN_TROUBLE_WITH(&cause, 2, STANDBY_LOCKED, 1);
    cr_assert_not(admin_fail_like(&error, 3, &cause));
    cr_assert_eq(error.kind, 3);
    ADMIN_TROUBLE_INTO(&error, USERS_UNRESTORED, WIRE_CAUSE(error.reason));
    admin_cluster_option_add("--dir", "d");
    cr_assert_str_eq(admin_worded(error.reason).text,
                     "the users are not restored: shard 1 has locked keys; `torc-admin txn list "
                     "--dir d` shows why");
}
