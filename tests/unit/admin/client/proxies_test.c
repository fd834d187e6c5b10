/* The test decides when each search ends. Every search finds node 2 as the proxy. */
#include "admin/client/proxies.h"

#include <criterion/criterion.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "admin/cli/wait.h"

enum { LONG_MS = 1000, PATIENCE_MS = 30000 };

static const struct wire_id cluster = {{1}}, other_cluster = {{2}}, unknown;
static sem_t may_end;
static atomic_int searches, map_node;

static bool search(const struct admin_proxy_search *options, struct admin_path *ret_path)
{
    map_node = (unsigned char)options->map_address[0];
    searches++;
    sem_wait(&may_end);
    *ret_path = (struct admin_path){.proxy = 2, .node = 1, .cluster = cluster};
    return true;
}

static void wait_for_search(int number)
{
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, 1);
    while (searches < number) {
        cr_assert_eq(admin_proxies_path("1", &cluster, LONG_MS).proxy, 0);
        cr_assert(admin_wait_next(&wait));
    }
}

static void set_up(void)
{
    sem_init(&may_end, 0, 0);
    admin_proxies_search_with(search);
    admin_proxies_heard("3", &other_cluster);
    admin_proxies_heard("2", &cluster);
    wait_for_search(1);
}

TestSuite(admin_proxies, .init = set_up);

Test(admin_proxies, a_proxy_serves_only_its_cluster)
{
    cr_assert_eq(map_node, '2');
    sem_post(&may_end);
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, 1);
    while (admin_proxies_path("1", &cluster, 0).proxy == 0)
        cr_assert(admin_wait_next(&wait));
    cr_assert_eq(admin_proxies_path("1", &unknown, 0).proxy, 2);
    cr_assert_eq(admin_proxies_path("1", &other_cluster, 0).proxy, 0);
}

Test(admin_proxies, a_direct_answer_during_the_search_keeps_the_direct_link)
{
    admin_proxies_heard("1", &cluster);
    sem_post(&may_end);
    wait_for_search(2);
}
