#include "admin/client/txns.h"

#include <criterion/criterion.h>

#include "admin/client/view.h"
#include "tests/unit/admin/mock.h"

/* The mock lists no transactions, as a leader that has just handed over does. */
Test(txns, a_missing_answer_has_a_reason)
{
    static struct mock mock;
    static struct admin_view view;
    mock_start(&mock, &(struct mock_options){.shards = 1});
    cr_assert_eq(
        admin_view_open_to_read(&view, &(struct admin_target_options){.nodes = mock.address}), 0);
    struct admin_caller *caller = admin_caller_new(&view.target.cluster);
    struct admin_txn_answer former = {.shard = 1}, unknown = {.shard = 9};
    cr_assert(strstr(admin_txn_ask(caller, &view.status, 0, &former), "has just changed"));
    cr_assert_str_eq(admin_txn_ask(caller, &view.status, 0, &unknown), "it has no leader");
    cr_assert(former.txns == NULL && unknown.txns == NULL);
    admin_caller_free(caller);
    admin_view_close(&view);
    mock_stop(&mock);
}
