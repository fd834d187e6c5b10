#include "ring/cluster/balancing.h"

#include <criterion/criterion.h>

Test(cluster_balancing, a_decision_is_found_by_its_number)
{
    struct cluster_balancing balancing = {0};
    cr_assert(cluster_balancing_is_unused(&balancing));
    cr_assert_null(cluster_balancing_find(&balancing, 0));
    balancing = (struct cluster_balancing){.decision_count = 2,
                                           .decisions = {{.number = 7}, {.number = 8}}};
    cr_assert_not(cluster_balancing_is_unused(&balancing));
    cr_assert_null(cluster_balancing_flaw(&balancing));
    for (uint32_t number = 0; number < 10; number++)
        cr_assert_eq(cluster_balancing_find(&balancing, number),
                     number == 7 || number == 8 ? &balancing.decisions[number - 7] : NULL);
    balancing.decisions[1].number = 9;
    cr_assert_not_null(cluster_balancing_flaw(&balancing));
}
