#include "lib/base/heap.h"

#include <criterion/criterion.h>
#include <sys/prctl.h>

Test(heap, only_a_small_budget_forbids_huge_pages)
{
    cr_assert_eq(prctl(PR_SET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL), 0);
    base_heap_fit(BASE_HEAP_HUGE_BUDGET_MIN);
    cr_assert_eq(prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL), 0);
    base_heap_fit(BASE_HEAP_HUGE_BUDGET_MIN - 1);
    cr_assert_eq(prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL), 1);
}
