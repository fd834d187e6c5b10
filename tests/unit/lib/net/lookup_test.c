#include "lib/net/lookup.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "tests/unit/lib/net/name_server.h"

TestSuite(net_lookup, .timeout = 60);

static size_t look_up(const char *host, char ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE])
{
    struct net_lookup *lookup = net_lookup_new(host);
    size_t count;
    while (!net_lookup_is_done(lookup, ips, &count))
        sched_yield();
    net_lookup_free(lookup);
    return count;
}

/* If a name has several addresses, IPv4 addresses come first. */
Test(net_lookup, lookup_finds_all_addresses)
{
    char ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
    name_server_set("::1", "127.0.0.1");
    cr_assert_eq(look_up("node.test", ips), 2);
    cr_assert_str_eq(ips[0], "127.0.0.1");
    cr_assert_str_eq(ips[1], "::1");
    name_server_set(NULL, NULL);
    cr_assert_eq(look_up("node.test", ips), 0);
}

/* Freeing a running lookup does not wait for it. */
Test(net_lookup, free_does_not_wait)
{
    char ips[NET_LOOKUP_IPS_MAX][NET_LOOKUP_IP_SIZE];
    size_t count;
    name_server_hold();
    struct net_lookup *lookup = net_lookup_new("node.test");
    while (name_server_waiting() == 0)
        sched_yield();
    cr_assert_not(net_lookup_is_done(lookup, ips, &count));
    net_lookup_free(lookup);
    cr_assert_eq(name_server_waiting(), 1);
    name_server_release();
    while (name_server_waiting() > 0)
        sched_yield();
}
