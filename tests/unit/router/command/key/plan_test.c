#include "router/command/key/plan.h"

#include <criterion/criterion.h>

#include "tests/unit/router/command/plans.h"

/* The error names the limit, whichever of the keys or values is too large. */
Test(plan, large_keys_and_values_are_refused)
{
    plans_expect("append 123456789 v",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("mset a 1 123456789 2",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("bitop or 123456789 a",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("bitfield 123456789 set u8 0 1",
                 "ERR key is too large: 9 bytes, the limit key_size_max is 8");
    plans_expect("set a 12345678901234567",
                 "ERR value is too large: 17 bytes, the limit value_size_max is 16");
    plans_expect("mset a 1 b 12345678901234567",
                 "ERR value is too large: 17 bytes, the limit value_size_max is 16");
}

Test(plan, too_long_keys_may_be_among_several)
{
    plans_expect("mget a 123456789", "GET a; GET 123456789");
    plans_expect("del 123456789 a", "DELETE 123456789; DELETE a");
    plans_expect("lcs a 123456789", "GET a; GET 123456789");
    plans_expect("bitop or a 123456789", "GET a; GET 123456789");
    plans_expect("bitfield 123456789 get u8 0", "GET 123456789");
}

/* The row of GETRANGE names the words for a and b, and that of GETSET the value and a flag. */
Test(plan, a_row_alone_describes_a_simple_command)
{
    plans_expect("getrange k -3 7", "GET_RANGE k a=-3 b=7");
    plans_expect("getrange k 0 x", "ERR value is not an integer or out of range");
    plans_expect("getset k v", "PUT k=v flags=old");
}
