#include "admin/client/lag.h"

#include <criterion/criterion.h>

/* Nothing makes a node send as many lags as members. */
Test(admin_lag, is_known_only_for_the_members_that_have_one)
{
    struct admin_replica_report leader = {
        .members = {.count = 2, .list = {{.replica = 7, .voter = true}, {.replica = 8}}},
        .catch_up_ms = {5000, 9000}};
    cr_assert(!admin_lag_of(NULL, 7).is_known && !admin_lag_of(&leader, 7).is_known);
    leader.catch_up_count = 1;
    cr_assert(admin_lag_of(&leader, 7).is_behind && !admin_lag_of(&leader, 8).is_known);
    leader.catch_up_count = 2;
    cr_assert(admin_lag_of(&leader, 8).catch_up_ms == 9000 && !admin_lag_of(&leader, 8).is_behind);
    cr_assert_not(admin_lag_of(&leader, 9).is_known);
}
