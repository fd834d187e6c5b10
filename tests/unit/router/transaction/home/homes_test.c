#include <criterion/criterion.h>
#include <stdlib.h>

#include "lib/base/hash.h"
#include "router/transaction/home/homes.h"
#include "tests/unit/router/two_routers.h"

TestSuite(router_homes, .init = two_begin, .fini = two_end);

#define SUM(counter) (two_routers[0].router->stats.counter + two_routers[1].router->stats.counter)

Test(router_homes, the_scripts_of_two_routers_meet_no_conflict)
{
    two_make_hot();
    uint64_t conflicts = SUM(conflicts);
    uint64_t count = two_load(TWO_CLIENTS, TWO_INCR, 3 * ROUTER_HOME_US / 1000);
    cr_assert_eq(SUM(conflicts), conflicts);
    cr_assert_eq(SUM(recalls), 0);
    cr_assert_eq(strtoull(two_ask(two_origin, 0, "INCRBY hot 0") + 1, NULL, 10), count);
}

/* As in a job queue, each script learns its further keys from the hot one. */
static const char *const script = "EVAL \"local n = redis.call('incr', KEYS[1]) for i = 1, 3 do "
                                  "redis.call('get', n .. ':' .. i) end return n\" 1 hot";

/* Each client comes while the batch of an earlier one runs. */
Test(router_homes, the_slow_scripts_of_one_router_need_no_home)
{
    struct two_router *at = &two_routers[0];
    two_slow_down(at, 150 /* ms */);
    for (uint32_t ms = 0; ms < 6000; ms += 10, two_run(10)) {
        for (uint32_t i = 0; i < 3; i++) {
            cr_assert_neq(at->outputs[i][0], '-', "%s", at->outputs[i]);
            if (at->outputs[i][0] != '\0' || ms == i * 130)
                two_send(at, i, script);
            at->outputs[i][0] = '\0';
        }
    }
    cr_assert_gt(SUM(batches), 3);
    cr_assert_eq(SUM(conflicts), 0);
}

/* A batch takes longer than an announcement holds. */
Test(router_homes, slow_scripts_get_a_home_and_keep_it)
{
    two_slow_down(&two_routers[0], 50 /* ms */);
    two_slow_down(&two_routers[1], 60 /* ms */);
    (void)two_load(4, script, 5000 /* ms */);
    uint64_t conflicts = SUM(conflicts), guests = SUM(guests);
    (void)two_load(4, script, 3000 /* ms */);
    cr_assert_gt(SUM(guests), guests);
    cr_assert_eq(SUM(recalls), 0);
    cr_assert_eq(SUM(conflicts), conflicts);
}

static bool knows_home(const struct two_router *at)
{
    return router_home_of_key(
               at->router, base_hash(router_key_in(at->router, 0, base_bytes_text("hot")))) != NULL;
}

/* A router that has just started knows no home either. */
Test(router_homes, a_slow_home_repeats_its_announcement)
{
    two_make_hot();
    two_slow_down(two_home, 100 /* ms */);
    two_slow_down(two_origin, 1 /* ms */);
    two_send(two_home, 0, script);
    two_send(two_home, 1, script);
    two_send(two_origin, 0, script);
    two_run(10);
    two_send(two_home, 2, script);
    router_homes_forget(two_origin->router, two_home->router->first_id);
    for (int i = 0; i < 3 * TWO_TIMEOUT_MS && !knows_home(two_origin); i++)
        two_run(1);
    cr_assert(knows_home(two_origin));
}

Test(router_homes, the_slow_scripts_of_one_router_do_not_keep_a_home)
{
    two_make_hot();
    two_slow_down(two_home, 100 /* ms */);
    for (uint64_t from_ms = trio_now_ms(two_trio); trio_now_ms(two_trio) < from_ms + 6000;)
        cr_assert_eq(two_ask(two_home, 0, script)[0], ':');
    cr_assert_not(knows_home(two_home));
}

Test(router_homes, a_key_that_one_router_uses_loses_its_home)
{
    two_make_hot();
    for (uint64_t from_ms = trio_now_ms(two_trio); trio_now_ms(two_trio) < from_ms + 1000;)
        (void)two_ask(two_origin, 0, TWO_INCR);
    uint64_t count = SUM(handed_over);
    cr_assert_gt(count, 0);
    (void)two_ask(two_origin, 0, TWO_INCR);
    cr_assert_eq(SUM(handed_over), count);
}

Test(router_homes, a_key_that_is_only_read_gets_no_home)
{
    (void)two_load(2, "EVAL \"return redis.call('incr', KEYS[2])\" 2 settings hot", 200);
    uint64_t count = SUM(handed_over);
    cr_assert_gt(count, 0);
    for (int i = 0; i < 2; i++)
        (void)two_ask(&two_routers[i], 0,
                      "EVAL \"return redis.call('incr', KEYS[2])\" 2 settings b");
    cr_assert_eq(SUM(handed_over), count);
}

Test(router_homes, a_home_that_stops_says_so)
{
    two_make_hot();
    router_drain(two_home->router, TWO_TIMEOUT_MS);
    uint64_t from_ms = trio_now_ms(two_trio);
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":1\r\n");
    cr_assert_str_eq(two_ask(two_origin, 0, TWO_INCR), ":2\r\n");
    cr_assert_lt(trio_now_ms(two_trio), from_ms + 50);
    cr_assert(router_drained(two_home->router));
}
