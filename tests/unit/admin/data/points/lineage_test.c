#include "admin/data/points/lineage.h"

#include <criterion/criterion.h>

#include "ring/cluster/map.h"

/* Version 0.19 stored only the recoveries, and its standbys stop at any higher number. */
Test(admin_history_lineage, a_rewind_outweighs_the_recoveries_that_it_undoes)
{
    cr_assert_eq(admin_history_lineage(3, 0), 3);
    cr_assert_gt(admin_history_lineage(0, 1), admin_history_lineage(CLUSTER_RECOVERIES_MAX, 0));
    cr_assert_eq(admin_history_recoveries(20003), 3);
    cr_assert_eq(admin_history_rewinds(20003), 2);
}

/* The two sites may run different versions. */
Test(admin_history_lineage, the_notice_keeps_its_text)
{
    const struct admin_history_notice notice = admin_history_notice_of(0x0123456789abcdef);
    cr_assert_str_eq(notice.text,
                     "A standby was promoted. Its source had history 0123456789abcdef");
}
