/* The test decides when each search ends. Every search finds node 2 as the proxy. */
#include "admin/client/proxies.h"

#include <criterion/criterion.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

#include "admin/cli/wait.h"
#include "admin/client/keys.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/mock.h"

enum { LONG_MS = 1000, PATIENCE_MS = 30000 };

static const struct wire_id cluster = {{1}}, other_cluster = {{2}}, unknown;
static sem_t may_end;
static atomic_int searches, map_node;
static const struct admin_proxy_search *running;

static bool search(const struct admin_proxy_search *options, struct admin_path *ret_path)
{
    map_node = (unsigned char)options->map_address[0];
    running = options;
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

/* `standby switch` loads the keys of its other cluster while a search runs. The mock takes only calls without keys. */
Test(admin_proxies, a_search_keeps_the_keys_of_its_start)
{
    static struct mock mock;
    const struct net_key_pair pair = net_key_pair_new();
    const struct net_cluster_file file = {
        .seeds = {"tcp://a:1"}, .seed_count = 1, .keys = {pair.public_half}, .key_count = 1};
    char dir[SCRATCH_PATH_SIZE], error[NET_KEY_ERROR_SIZE];
    cr_assert_eq(chdir(scratch_make(dir)), 0);
    cr_assert_eq(net_cluster_file_write("cluster.yaml", &file, error), TORC_OK);
    cr_assert_eq(net_key_file_write("cluster.key", &pair, error), TORC_OK);
    admin_key_options.profile = ".";
    cr_assert_eq(admin_keys_load(NULL), 0);
    static const struct mock_options options = {.shards = 1};
    mock_start(&mock, &options);
    const struct admin_probe probe = {
        .address = mock.address, .type = WIRE_TYPE_MAP_REQUEST, .timeout_ms = PATIENCE_MS};
    cr_assert_not_null(running->probe(running->context, &probe).body);
    sem_post(&may_end);
    struct admin_wait wait = admin_wait_for(PATIENCE_MS, 1);
    while (admin_proxies_path("1", &cluster, 0).proxy == 0)
        cr_assert(admin_wait_next(&wait));
    mock_stop(&mock);
    scratch_remove(dir);
}
