#include "lib/base/mutant.h"

#include <criterion/criterion.h>

/* The product has no planted bugs: every switch is the constant false. */
Test(mutant, product_has_no_planted_bugs)
{
#define NONE(name, text) cr_assert_not(TORC_MUTANT(name));
    TORC_MUTANT_LIST(NONE)
#undef NONE
}
