/* The option --by. */
#include "admin/change/nodes/facts.h"

#include <criterion/criterion.h>

Test(admin_facts, the_option_names_the_measure)
{
    enum cluster_measure by;
    cr_assert(admin_facts_read_by("vnodes", &by) == 0 && by == CLUSTER_BY_VNODES);
    cr_assert(admin_facts_read_by("load", &by) == 0 && by == CLUSTER_BY_LOAD);
    cr_assert(admin_facts_read_by("size", &by) == 0 && by == CLUSTER_BY_SIZE);
    cr_assert_eq(admin_facts_read_by("bytes", &by), 2);
}
