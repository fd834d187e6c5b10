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

/* Another program can build the same text from the sender's own words and the code. */
Test(error, advice_has_its_code)
{
    struct admin_error error;
    ADMIN_FAIL_INTO(&error, "shard 1 ");
    cr_assert_not(admin_error_advise(&error, WIRE_TROUBLE_STANDBY_HAS_HISTORY));
    cr_assert_eq(error.reason.code, WIRE_TROUBLE_STANDBY_HAS_HISTORY);
    cr_assert_eq(error.reason.detail_size, sizeof("shard 1 ") - 1);
    const struct admin_text worded = admin_worded(error.text, error.reason);
    cr_assert_str_eq(worded.text, error.text);
}

Test(error, the_detail_has_no_advice)
{
    struct admin_error error = {.text = "too large"};
    cr_assert(base_bytes_equal(admin_error_detail(&error), base_bytes_text("too large")));
    admin_error_advise(&error, WIRE_TROUBLE_SEE_LIMITS);
    cr_assert(base_bytes_equal(admin_error_detail(&error), base_bytes_text("too large")));
}

Test(error, words_after_the_advice_reach_another_program)
{
    struct admin_error error = {.text = "too large"};
    admin_error_advise(&error, WIRE_TROUBLE_SEE_LIMITS);
    admin_error_add(&error, ". Try again");
    const struct admin_text worded = admin_worded(error.text, error.reason);
    cr_assert_str_eq(
        worded.text,
        "too large. For this cluster, `torc-admin limits` shows the limits. Try again");
}

Test(error, a_failure_keeps_the_code_of_its_cause)
{
    struct admin_error cause = {.text = "shard 1 "}, error;
    admin_error_advise(&cause, WIRE_TROUBLE_STANDBY_LOCKED);
    cr_assert_not(admin_fail_because(&error, 3, "no step: ", &cause));
    cr_assert_eq(error.kind, 3);
    admin_cluster_option_add("--dir", "d");
    cr_assert_str_eq(admin_worded(error.text, error.reason).text,
                     "no step: shard 1 has locked keys; `torc-admin txn list --dir d` shows why");
}
