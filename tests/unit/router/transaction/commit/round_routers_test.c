/* Two routers with a single connection each, which is no crowd. */
#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

TestSuite(round_routers, .init = two_begin, .fini = two_end);

#define MSET "MSET a 1 b 1 c 1 d 1 e 1 f 1"

Test(round_routers, commits_of_two_routers_that_meet_become_rounds)
{
    for (int i = 0; i < 20; i++)
        cr_assert_str_eq(two_ask(&two_routers[0], 0, MSET), "+OK\r\n");
    cr_assert_eq(two_routers[0].router->stats.rounds, 0, "its own locks do not count");
    uint64_t count = two_load(1 /* client */, MSET, 300 /* ms */);
    cr_assert_gt(two_routers[0].router->stats.rounds + two_routers[1].router->stats.rounds,
                 count / 2);
}
