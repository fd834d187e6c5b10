#include "admin/change/grow/run.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#include "admin/client/keys.h"
#include "admin/install/cluster/files.h"

static struct admin_text dir;
static struct cluster_map_node nodes[] = {
    {.address = "tcp://a:7401"}, {.address = "tcp://b:7401"}, {.address = "tcp://b:7402"}};
static const struct cluster_map map = {.nodes = nodes, .node_count = 3};
static uint32_t before;

/* The machine `new` has got an invite, and has not joined yet. */
static void begin(void)
{
    static struct admin_cluster_files files = {
        .cluster = {{1}, {"tcp://a:7401", "tcp://b:7401", "tcp://new:7401"}, 3}};
    dir = admin_text("%s/seeds-XXXXXX", getenv("TEST_TMPDIR"));
    admin_key_options.profile = mkdtemp(dir.text);
    cr_assert_eq(admin_cluster_files_make(dir.text, &files), 0);
    cr_assert_eq(admin_keys_load(NULL), 0);
    before = admin_seeds_with_nodes(&map);
}

TestSuite(admin_seeds, .init = begin);

static struct admin_text renewed(void)
{
    struct admin_text seeds = {""};
    admin_seeds_renew(&map, before);
    cr_assert_eq(admin_keys_load(NULL), 0);
    for (size_t i = 0; i < admin_keys()->file.seed_count; i++)
        admin_text_add(&seeds, " %s", admin_keys()->file.seeds[i]);
    return seeds;
}

/* The routers' certificate names the hosts of the seeds, and this machine still has its router. */
Test(admin_seeds, a_machine_that_keeps_a_node_stays)
{
    ADMIN_STORE(nodes[1].address, "tcp://c:7401");
    const struct admin_text seeds = renewed();
    cr_assert_str_eq(seeds.text, " tcp://a:7401 tcp://b:7401 tcp://new:7401");
}

Test(admin_seeds, new_machines_take_the_place_of_those_that_have_left)
{
    ADMIN_STORE(nodes[0].address, "tcp://c:7401");
    ADMIN_STORE(nodes[1].address, "tcp://c:7402");
    ADMIN_STORE(nodes[2].address, "tcp://d:7401");
    const struct admin_text seeds = renewed();
    cr_assert_str_eq(seeds.text, " tcp://new:7401 tcp://c:7401 tcp://d:7401");
}
