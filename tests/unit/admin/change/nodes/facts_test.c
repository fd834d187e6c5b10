/* The option --by. */
#include "admin/change/nodes/facts.h"

#include <criterion/criterion.h>

/* A cluster that never chose goes by numbers. */
Test(admin_facts, the_measure_is_the_option_or_the_choice)
{
    static struct cluster_map map;
    enum cluster_measure by;
    cr_assert(admin_facts_read_by(NULL, &map, &by) == 0 && by == CLUSTER_BY_VNODES);
    map.balancing.by = CLUSTER_BY_LOAD;
    cr_assert(admin_facts_read_by(NULL, &map, &by) == 0 && by == CLUSTER_BY_LOAD);
    cr_assert(admin_facts_read_by("size", &map, &by) == 0 && by == CLUSTER_BY_SIZE);
    cr_assert_eq(admin_facts_read_by("bytes", &map, &by), 2);
}
