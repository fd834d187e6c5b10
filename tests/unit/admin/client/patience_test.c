#include "admin/client/patience.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/three_nodes.h"

Test(patience, only_pacing_with_leaders_explains_a_wait, .init = set_up)
{
    struct admin_pacing pacing = {0};
    reports[2].pacing = &pacing;
    cr_assert_not(admin_patience_is_explained(&status));
    lead(0 /* node */, 1 /* group */, 2 /* round */);
    cr_assert(admin_patience_is_explained(&status));
    status.nodes[2].report = NULL;
    cr_assert_not(admin_patience_is_explained(&status));
}

Test(patience, it_ends_after_a_minute_if_no_node_answers)
{
    static const struct admin_target no_nodes;
    struct admin_patience patience = {&no_nodes, 5000};
    cr_assert(admin_patience_lasts(&patience, 65000));
    cr_assert_not(admin_patience_lasts(&patience, 65001));
}

Test(patience, timeouts_grow_up_to_a_limit)
{
    cr_assert_eq(admin_patience_timeout_ms(0), 10000);
    cr_assert_eq(admin_patience_timeout_ms(1), 20000);
    cr_assert_eq(admin_patience_timeout_ms(UINT32_MAX), 50000);
}
