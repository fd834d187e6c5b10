#include <criterion/criterion.h>

#include "tests/unit/router/command/plans.h"

/* Nodes count and search bits, so values are not sent. GETBIT counts the bits of a range of one. */
Test(bitmap, operations)
{
    plans_expect("getbit a 7", "BIT_COUNT a a=7 b=7 flags=bits");
    plans_expect("getbit a -1", "ERR bit offset is not an integer or out of range");
    plans_expect("getbit a 4294967296", "ERR bit offset is not an integer or out of range");
    plans_expect("setbit a 7 1", "SET_BIT a a=7 b=1");
    plans_expect("setbit a x 1", "ERR bit offset is not an integer or out of range");
    plans_expect("setbit a 1 2", "ERR bit is not an integer or out of range");
    plans_expect("setbit a 1 x", "ERR bit is not an integer or out of range");
    plans_expect("bitcount a", "BIT_COUNT a b=-1");
    plans_expect("bitcount a 1 -2", "BIT_COUNT a a=1 b=-2");
    plans_expect("bitcount a 1 2 byte", "BIT_COUNT a a=1 b=2");
    plans_expect("bitcount a 1 2 BIT", "BIT_COUNT a a=1 b=2 flags=bits");
    plans_expect("bitcount a 1", "BIT_COUNT a a=1 b=-1");
    plans_expect("bitcount a 1 2 FOO", "ERR syntax error");
    plans_expect("bitcount a -1 -2 FOO", "BIT_COUNT a a=-1 b=-2");
    plans_expect("bitcount a 1 2 BIT 3", "ERR syntax error");
    plans_expect("bitcount a x 2", "ERR value is not an integer or out of range");
    plans_expect("bitpos a 1", "BIT_POSITION a flags=one,no_end");
    plans_expect("bitpos a 0 3", "BIT_POSITION a a=3 flags=no_end");
    plans_expect("bitpos a 0 3 -1", "BIT_POSITION a a=3 b=-1");
    plans_expect("bitpos a 1 3 -1 BIT", "BIT_POSITION a a=3 b=-1 flags=bits,one");
    plans_expect("bitpos a 2", "ERR The bit argument must be 1 or 0.");
    plans_expect("bitpos a x", "ERR value is not an integer or out of range");
    plans_expect("bitpos a 1 x", "ERR value is not an integer or out of range");
    plans_expect("bitpos a 1 1 x", "ERR value is not an integer or out of range");
    plans_expect("bitpos a 1 1 2 FOO", "ERR syntax error");
    plans_expect("bitpos a 1 1 2 BIT 3", "ERR syntax error");
}
