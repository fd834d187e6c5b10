#include "lib/base/level_refusal.h"

#include <criterion/criterion.h>

#include "lib/base/levels.h"

Test(base_level_refusal, names_both_levels)
{
    struct base_level_refusal refusal = base_level_refusal(3, CLUSTER_LEVEL_MEMBERS, "backups");
    cr_assert_str_eq(refusal.text, "the cluster has feature level 3, and needs level 4 for "
                                   "backups");
}

Test(base_level_refusal, a_constant_message_has_the_number_of_its_level)
{
    cr_assert_str_eq(CLUSTER_LEVEL_TEXT("needs level ", FIELDS, "."), "needs level 18.");
}
