#include "admin/client/numbers.h"

#include <criterion/criterion.h>

static struct admin_discovery discovery;
static struct admin_node_report reports[8];

static void answers(uint8_t storage, uint32_t own, bool has_map)
{
    struct admin_node_report *report = &reports[discovery.count];
    report->node = own;
    report->initialised = has_map;
    discovery.found[discovery.count++] =
        (struct admin_found){.report = report, .node = {.id = own, .storage = {{storage}}}};
}

static void expect(const struct cluster_map *map, const uint32_t *numbers)
{
    admin_numbers_choose(&discovery, map);
    for (size_t i = 0; i < discovery.count; i++)
        cr_assert_eq(discovery.found[i].node.id, numbers[i], "node %zu has %u", i,
                     discovery.found[i].node.id);
}

/* An `init` was killed when only some nodes had their numbers. */
Test(numbers, new_nodes_fill_the_gaps)
{
    answers(1, 0, false);
    answers(2, 1, false);
    answers(3, 3, false);
    answers(4, 3, false);
    expect(&(struct cluster_map){0}, (const uint32_t[]){2, 1, 3, 4});
}

Test(numbers, the_map_comes_first_and_no_number_is_used_twice)
{
    struct cluster_map_node nodes[] = {{.id = 2, .storage = {{2}}}, {.id = 4, .storage = {{4}}}};
    uint32_t former[] = {1};
    const struct cluster_map map = {
        .nodes = nodes, .node_count = 2, .former_nodes = former, .former_node_count = 1};
    answers(4, 9, false); /* The map has it as node 4. */
    answers(5, 2, false); /* It was formatted again under a number of the map. */
    answers(6, 1, false);
    answers(7, 3, false);
    answers(2, 2, true);
    expect(&map, (const uint32_t[]){4, 5, 6, 3, 2});
}
