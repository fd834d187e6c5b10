#include "admin/inspect/txn/ask.h"

#include <criterion/criterion.h>

#include "admin/client/look.h"
#include "tests/unit/admin/mock.h"

/* The mock lists no transactions, as a leader that has just handed over does. */
Test(ask, a_missing_answer_has_a_reason)
{
    static struct mock mock;
    static struct admin_target target;
    static struct admin_status status;
    mock_start(&mock, &(struct mock_options){.shards = 1});
    cr_assert_eq(
        admin_look(&(struct admin_target_options){.nodes = mock.address}, &target, &status), 0);
    struct admin_caller *caller = admin_caller_new(&target.cluster);
    struct admin_txn_answer former = {.shard = 1}, unknown = {.shard = 9};
    cr_assert(strstr(admin_txn_ask(caller, &status, 0, &former), "has just changed"));
    cr_assert_str_eq(admin_txn_ask(caller, &status, 0, &unknown), "it has no leader");
    cr_assert(former.txns == NULL && unknown.txns == NULL);
    admin_caller_free(caller);
    admin_status_free(&status);
    mock_stop(&mock);
}
