#include <criterion/criterion.h>

#include "tests/unit/router/command/plans.h"

Test(generic, operations)
{
    plans_expect("del a b", "DELETE a; DELETE b");
    plans_expect("unlink a", "DELETE a");
    plans_expect("exists a a", "STAT a; STAT a");
    plans_expect("type a", "STAT a");
    plans_expect("touch a b", "STAT a; STAT b");
}

Test(generic, replies)
{
    struct wire_result absent = {.kind = WIRE_RESULT_NIL}, present = {.kind = WIRE_RESULT_STAT};
    struct wire_result deleted = {.kind = WIRE_RESULT_INTEGER, .number = 1};
    plans_expect_reply("exists a", present, ":1\r\n");
    plans_expect_reply("exists a", absent, ":0\r\n");
    plans_expect_reply("del a", deleted, ":1\r\n");
    plans_expect_reply("type a", present, "+string\r\n");
    plans_expect_reply("type a", absent, "+none\r\n");
}
