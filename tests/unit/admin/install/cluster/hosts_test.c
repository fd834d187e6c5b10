#include <criterion/criterion.h>

#include "admin/install/cluster/hosts.h"

Test(admin_hosts, a_host_comes_back_from_its_address)
{
    static const char *const pairs[][2] = {{"db-1.example.org", "tcp://db-1.example.org:7401"},
                                           {"10.0.0.1", "tcp://10.0.0.1:7401"},
                                           {"fd00::1", "tcp://[fd00::1]:7401"}};
    static struct net_cluster_file file = {.seed_count = 3};
    char host[NET_ADDRESS_HOST_SIZE];
    for (size_t i = 0; i < 3; i++) {
        cr_assert(admin_host_address(pairs[i][0], 7401, file.seeds[i]));
        cr_assert_str_eq(file.seeds[i], pairs[i][1]);
        net_address_host(file.seeds[i], host);
        cr_assert_eq(net_address_port(file.seeds[i]), 7401);
        cr_assert_str_eq(host, pairs[i][0]);
    }
    cr_assert_eq(admin_host_port(&file, "DB-1.example.org"), 7401);
    cr_assert_eq(admin_host_port(&file, "db-1"), 0);
}

Test(admin_hosts, other_texts_are_no_hosts)
{
    char address[NET_CLUSTER_SEED_SIZE], large[NET_CLUSTER_SEED_SIZE] = "";
    memset(large, 'a', sizeof(large) - 8);
    const char *const texts[] = {"",   "a:7401",     "root@a",     "a b", "*",
                                 "-a", "[::1]:7401", "fe80::1%lo", "a'",  large};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        cr_assert_not(admin_host_address(texts[i], 7401, address), "%s", texts[i]);
}
