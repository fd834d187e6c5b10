#include "router/driver/announced.h"

#include <criterion/criterion.h>
#include <string.h>

static void expect(struct router_announced_from from, const char *cluster, const char *master)
{
    struct router_announced announced;
    cr_assert(router_announced_choose(&from, &announced));
    cr_assert_str_eq(announced.cluster, cluster);
    cr_assert_str_eq(announced.master, master);
}

/* Clients never get a wildcard. */
Test(router_announced, settings_win_over_bound_addresses)
{
    expect((struct router_announced_from){"[::1]:1", "[::1]:2", "", ""}, "[::1]:2", "[::1]:1");
    expect((struct router_announced_from){"0.0.0.0:1", "10.0.0.1:2", "", ""}, "10.0.0.1:2",
           "10.0.0.1:1");
    expect((struct router_announced_from){"[::]:1", "[::]:2", "db:5", ""}, "db:2", "db:5");
    expect((struct router_announced_from){"10.0.0.1:1", "[::]:2", "", "db:6"}, "db:6", "db:1");
    expect((struct router_announced_from){"[::]:1", "[::]:2", "all:5", "db:6"}, "db:6", "all:5");
}

/* A cut address would name another port. */
Test(router_announced, a_host_that_is_too_long_is_refused)
{
    char advertise[WIRE_ROUTER_TEXT_SIZE];
    struct router_announced announced;
    memset(advertise, 'a', sizeof(advertise));
    memcpy(advertise + sizeof(advertise) - 3, ":1", 3);
    cr_assert_not(router_announced_choose(
        &(struct router_announced_from){"a:1", "a:7380", advertise, ""}, &announced));
}
