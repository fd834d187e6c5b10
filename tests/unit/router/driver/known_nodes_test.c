#include "router/driver/known_nodes.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/scratch.h"
#include "tests/unit/router/courier/courier_world.h"

#define ID "ab000000000000000000000000000000\n"

static char dir[SCRATCH_PATH_SIZE], path[2 * SCRATCH_PATH_SIZE], seed[] = "tcp://seed:7401";
static char *seeds[] = {seed};
static struct router_driver_config config = {
    .cluster = {0xab}, .seeds = {seeds, 1}, .known_nodes_file = path};
static struct router_known_nodes known;

static void begin(void)
{
    snprintf(path, sizeof(path), "%s/known", scratch_make(dir));
    router_known_nodes_init(&known, &config);
}

static void end(void)
{
    router_known_nodes_fini(&known);
    scratch_remove(dir);
}

TestSuite(known_nodes, .init = begin, .fini = end);

/* Returns the number of seeds. NULL leaves the file as it is. */
static size_t restart(const char *text)
{
    if (text != NULL)
        scratch_write(dir, "known", text);
    router_known_nodes_fini(&known);
    router_known_nodes_init(&known, &config);
    cr_assert_str_eq(known.seeds[0], seed);
    return known.seed_count;
}

/* The file may be missing, damaged, or left from another cluster. */
Test(known_nodes, only_addresses_of_this_cluster_become_seeds)
{
    char many[8192] = ID;
    cr_assert_eq(restart(NULL), 1);
    cr_assert_eq(restart(""), 1);
    cr_assert_eq(restart("cd000000000000000000000000000000\ntcp://a:1\n"), 1);
    cr_assert_eq(restart(ID "\nnonsense\ntcp://a:1\n"), 2);
    cr_assert_str_eq(known.seeds[1], "tcp://a:1");
    for (size_t size = strlen(many); size < sizeof(many) - 20;)
        size += (size_t)snprintf(many + size, sizeof(many) - size, "tcp://a:%zu\n", size);
    cr_assert_eq(restart(many), 1 + ROUTER_KNOWN_NODES_MAX);
}

/* A router that has no map yet must not forget its nodes, and one with a map writes them only once. */
Test(known_nodes, the_file_follows_the_map)
{
    static struct world world;
    uv_loop_t loop;
    uv_loop_init(&loop);
    world_init(&world, 1);
    world.calm = true;
    router_known_nodes_follow(&known, &loop, world.courier);
    cr_assert_not(known.is_writing);
    for (; router_courier_map(world.courier) == NULL; world.now_us += 1000)
        world_turn(&world);
    router_known_nodes_follow(&known, &loop, world.courier);
    uv_run(&loop, UV_RUN_DEFAULT);
    router_known_nodes_follow(&known, &loop, world.courier);
    cr_assert_not(known.is_writing);
    cr_assert_eq(restart(NULL), 1 + router_courier_map(world.courier)->node_count);
    world_fini(&world);
    uv_loop_close(&loop);
}
