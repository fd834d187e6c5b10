#include "lib/base/levels.h"

#include <criterion/criterion.h>

Test(base_levels, a_constant_message_has_the_number_of_its_level)
{
    cr_assert_str_eq(CLUSTER_LEVEL_TEXT("needs level ", FIELDS, "."), "needs level 18.");
}
