#include "admin/client/map.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/unit/admin/sent.h"

Test(map, an_id_is_no_position)
{
    struct cluster_map_node nodes[] = {{.id = 2}, {.id = 7}};
    struct cluster_map_group groups[] = {{.id = 0}, {.id = 5}};
    const struct cluster_map map = {
        .node_count = 2, .nodes = nodes, .group_count = 2, .groups = groups};
    cr_assert_eq(admin_map_node(&map, 7), &nodes[1]);
    cr_assert_eq(admin_map_group(&map, 5), &groups[1]);
    cr_assert(admin_map_node(&map, 1) == NULL && admin_map_group(&map, 1) == NULL);
    cr_assert(admin_map_node(NULL, 2) == NULL && admin_map_group(NULL, 0) == NULL);
}

Test(map, a_vnode_names_its_decision_while_the_map_keeps_that)
{
    struct cluster_map map = {.vnode_bits = 2, .decided_by = (uint32_t[]){0, 70, 69, 71}};
    cr_assert_null(admin_map_decision(&map, 0));
    map.balancing = (struct cluster_balancing){.decision_count = 1, .decisions = {{.number = 70}}};
    for (uint32_t vnode = 0; vnode < 4; vnode++)
        cr_assert_eq(admin_map_decision(&map, vnode), vnode == 1 ? map.balancing.decisions : NULL);
}

/* A map of the first release has no targets. One of a later release is read as far as this version can follow it. */
Test(map, maps_of_other_versions_are_read)
{
    struct cluster_map map;
    simple_map_init(&map, 3 /* nodes */, 2 /* shards */, 6 /* vnode_bits */);
    map.feature_level = TORC_LEVEL_MIN;
    struct cluster_map *read = sent_map(&map);
    cr_assert(admin_map_is_whole(read) && admin_map_moves_left(read) == 0);
    admin_map_free(read);

    map.feature_level = TORC_LEVEL_MAX + 1;
    map.moves.paused = true;
    read = sent_map(&map);
    cr_assert(admin_map_is_whole(read) && read->moves.paused &&
              read->feature_level == TORC_LEVEL_MAX + 1);
    admin_map_free(read);

    map.read_mode = 99;
    read = sent_map(&map);
    cr_assert(!admin_map_is_whole(read) && read->group_count == 3 &&
              admin_map_moves_left(read) == 0);
    admin_map_free(read);

    map.owners[0] = 9;
    cr_assert_null(sent_map(&map));
    cluster_map_fini(&map);
}
