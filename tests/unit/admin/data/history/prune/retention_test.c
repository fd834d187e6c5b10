#include "admin/data/history/prune/retention.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_retention, .init = fixture_start, .fini = fixture_finish);

static uint64_t settled(struct admin_history_retention *retention)
{
    cr_assert_eq(admin_history_retention_settle(&spy.objects, retention), ADMIN_RETENTION_STORED);
    return retention->keep_ms;
}

#define WISH(...) settled(&(struct admin_history_retention){.wish_ms = __VA_ARGS__})

/* A running recorder follows later changes, and does not repeat its own wish. */
Test(admin_history_retention, only_an_order_shortens_the_retention)
{
    struct admin_history_retention running = {.wish_ms = UINT64_MAX};
    archive_begin(1, 0);
    cr_assert_eq(WISH(0), ADMIN_HISTORY_KEEP_MS);
    cr_assert_eq(settled(&running), UINT64_MAX);
    cr_assert(WISH(0) == UINT64_MAX && WISH(2000) == UINT64_MAX);
    cr_assert_eq(WISH(2000, .may_shorten = true), 2000);
    cr_assert(settled(&running) == 2000 && WISH(0) == 2000);
    cr_assert_eq(names_list("retention/"), 3);
}

/* Otherwise the earlier and shorter time would count again. */
Test(admin_history_retention, a_lost_retention_is_stored_again)
{
    struct admin_history_retention running = {.wish_ms = HOUR_MS};
    archive_begin(1, 0);
    cr_assert(WISH(2000) == 2000 && settled(&running) == HOUR_MS);
    object_delete(names.at[names_list("retention/") - 1].text);
    cr_assert(settled(&running) == HOUR_MS && WISH(0) == HOUR_MS);
}

/* That is how an operator makes room in a full store. */
Test(admin_history_retention, a_wish_counts_while_the_store_refuses_it)
{
    struct admin_history_retention running = {.wish_ms = 2000, .may_shorten = true};
    archive_begin(1, 0);
    cr_assert_eq(WISH(HOUR_MS), HOUR_MS);
    spy.refuses_puts = true;
    cr_assert_eq(admin_history_retention_settle(&spy.objects, &running), ADMIN_RETENTION_UNSTORED);
    cr_assert_eq(running.keep_ms, 2000);
    spy.refuses_puts = false;
    cr_assert(settled(&running) == 2000 && WISH(0) == 2000);
}
