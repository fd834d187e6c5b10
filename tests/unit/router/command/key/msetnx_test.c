#include <criterion/criterion.h>

#include "tests/unit/router/command/plans.h"

/* The plan is that of MSET. The executor adds the checks. */
Test(msetnx, is_planned_like_mset)
{
    plans_expect("msetnx a 1 b 2", "PUT a=1; PUT b=2");
    plans_expect("msetnx a 1 b", "ERR wrong number of arguments for 'msetnx' command");
    plans_expect("mset a 1 b", "ERR wrong number of arguments for 'mset' command");
}
