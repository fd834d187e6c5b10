#include "admin/data/points/lineage.h"

#include <criterion/criterion.h>
#include <string.h>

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
Test(admin_history_lineage, the_notice_keeps_its_first_sentence)
{
    static const char first[] = "A standby was promoted. Its source had history 0123456789abcdef";
    const struct admin_history_notice notice = {0x0123456789abcdef, 7, 9};
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    admin_history_notice_write(&notice, &bytes);
    cr_assert_arr_eq(bytes.data, first, strlen(first));
    for (size_t size = 0; size <= bytes.size; size++) {
        const struct admin_history_notice read =
            admin_history_notice_read(base_bytes_of(bytes.data, size));
        cr_assert_eq(read.history, size >= strlen(first) ? notice.history : 0);
        cr_assert(size > strlen(first) || read.standby == 0);
        cr_assert_eq(read.closed_version, size == bytes.size ? 9 : 0);
    }
    base_builder_fini(&bytes);
}
