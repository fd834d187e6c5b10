#include "router/courier/map.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"
#include "tests/lib/simple_map.h"

static const struct wire_id cluster = {{7}};

/* A map with 2 nodes and 2 shards, which own 4 vnodes in turn. Tests change it. */
static void sample_init(struct cluster_map *sample)
{
    simple_map_init(sample, 2 /* nodes */, 2 /* shards */, 2 /* vnode bits */);
    sample->version = 3;
}

static enum torc_status read(const struct cluster_map *sample, const struct router_map *known,
                             const struct base_allocator *allocator, struct router_map **ret_map)
{
    Torc__Wire__Map *message = simple_map_message(sample);
    enum torc_status status = router_map_read(allocator, message, &cluster, known, ret_map);
    torc__wire__map__free_unpacked(message, NULL);
    return status;
}

/* The tables leave out the placement group. */
Test(router_map, has_the_nodes_groups_and_owners_of_the_cluster)
{
    struct counting counting;
    struct cluster_map sample;
    struct router_map *map;
    sample_init(&sample);
    cr_assert_eq(read(&sample, NULL, counting_init(&counting), &map), TORC_OK);
    cr_assert_eq(map->version, 3);
    cr_assert_eq(map->feature_level, sample.feature_level);
    cr_assert_eq(map->limits.request_size_max, 1000);
    cr_assert_eq(map->group_count, 2);
    cr_assert_eq(map->groups[0].id, 1);
    cr_assert_eq(map->groups[1].voter_count, 2);
    cr_assert_str_eq(router_map_node_find(map, 2)->address, "tcp://127.0.0.1:2");
    cr_assert_null(router_map_node_find(map, 3));
    cr_assert_eq(ring_lookup(map->ring, UINT64_C(1) << 62), 2);
    router_map_free(map);
    cluster_map_fini(&sample);
    counting_fini(&counting);
}

/* A client may be older than the cluster: a way to read or to agree that it does not know is the nodes'
 * business. */
Test(router_map, serves_newer_clusters)
{
    struct counting counting;
    struct cluster_map sample;
    struct router_map *map;
    sample_init(&sample);
    sample.feature_level = 1000;
    sample.read_mode = 99;
    sample.lease_ms = UINT32_MAX;
    sample.groups[1].consensus = 99;
    sample.targets[0] = 77;
    cr_assert_eq(read(&sample, NULL, counting_init(&counting), &map), TORC_OK);
    cr_assert_eq(map->group_count, 2);
    router_map_free(map);
    cluster_map_fini(&sample);
    counting_fini(&counting);
}

/* A learner of the map may have become a voter since, and may lead. */
Test(router_map, has_the_voters_of_a_group_and_then_its_learners)
{
    struct counting counting;
    struct cluster_map sample;
    struct router_map *map;
    sample_init(&sample);
    sample.groups[1].replicas[0].voter = false;
    cr_assert_eq(read(&sample, NULL, counting_init(&counting), &map), TORC_OK);
    cr_assert_eq(map->groups[0].voter_count, 1);
    cr_assert_eq(map->groups[0].replica_count, 2);
    cr_assert(map->groups[0].nodes[0] == 2 && map->groups[0].nodes[1] == 1);
    router_map_free(map);
    cluster_map_fini(&sample);
    counting_fini(&counting);
}

/* A newer map may have an older owner of one vnode, if that vnode has moved since. */
Test(router_map, the_newest_owner_of_each_vnode_wins)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map sample;
    struct router_map *old, *map, *none;
    sample_init(&sample);
    sample.epochs[0] = 7;
    sample.owners[0] = 2;
    cr_assert_eq(read(&sample, NULL, allocator, &old), TORC_OK);
    sample.version = 4;
    sample.epochs[0] = 6;
    sample.owners[0] = 1;
    sample.epochs[1] = 8;
    sample.owners[1] = 1;
    cr_assert_eq(read(&sample, old, allocator, &map), TORC_OK);
    cr_assert_eq(map->ring->groups[0], 2);
    cr_assert_eq(map->ring->groups[1], 1);
    cr_assert_eq(read(&sample, map, allocator, &none), TORC_STALE);
    router_map_free(old);
    router_map_free(map);
    cluster_map_fini(&sample);
    counting_fini(&counting);
}

/* A group that no longer owns a vnode names the new owner. */
Test(router_map, takes_new_owners_from_answers)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map sample;
    struct router_map *map, *newer;
    sample_init(&sample);
    sample.epochs[0] = 4;
    cr_assert_eq(read(&sample, NULL, allocator, &map), TORC_OK);
    static const struct {
        uint32_t vnode;
        struct ring_owner owner;
        enum torc_status status;
    } cases[] = {
        {0, {2, 2}, TORC_STALE},     {0, {4, 1}, TORC_STALE},     {0, {4, 2}, TORC_MALFORMED},
        {4, {9, 1}, TORC_MALFORMED}, {0, {6, 3}, TORC_NOT_FOUND}, {0, {6, 0}, TORC_NOT_FOUND},
        {0, {0, 0}, TORC_STALE},     {0, {6, 2}, TORC_OK},        {0, {6, 2}, TORC_STALE},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        cr_assert_eq(router_map_take_owner(map, cases[i].vnode, cases[i].owner), cases[i].status,
                     "case %zu", i);
    cr_assert_eq(map->ring->groups[0], 2);

    /* Group 2 is removed, so the newer map wins, although its epoch is lower. */
    sample.version = 4;
    cluster_map_remove_group(&sample, 2);
    for (size_t i = 0; i < 4; i++)
        sample.owners[i] = sample.targets[i] = 1;
    sample.epochs[1] = sample.epochs[3] = 4;
    cr_assert_eq(read(&sample, map, allocator, &newer), TORC_OK);
    cr_assert_eq(newer->ring->groups[0], 1);
    router_map_free(map);
    router_map_free(newer);
    cluster_map_fini(&sample);
    counting_fini(&counting);
}

#define REFUSES(status, change)                                                                    \
    do {                                                                                           \
        struct counting counting;                                                                  \
        struct cluster_map sample;                                                                 \
        struct router_map *map = NULL;                                                             \
        sample_init(&sample);                                                                      \
        change;                                                                                    \
        cr_assert_eq(read(&sample, known, counting_init(&counting), &map), status, #change);       \
        cr_assert_null(map);                                                                       \
        cluster_map_fini(&sample);                                                                 \
        counting_fini(&counting);                                                                  \
    } while (0)

/* A refused map leaves no memory behind. tests/unit/ring/cluster has a test for each rule of a map. */
Test(router_map, refuses_wrong_maps)
{
    struct cluster_map first;
    struct router_map *known = NULL;
    REFUSES(TORC_FOREIGN, sample.cluster.bytes[0] = 8);
    REFUSES(TORC_MALFORMED, sample.owners[2] = 5);
    REFUSES(TORC_MALFORMED, sample.limits.key_size_max = 65536);

    sample_init(&first);
    cr_assert_eq(read(&first, NULL, base_allocator_system(), &known), TORC_OK);
    REFUSES(TORC_STALE, sample.version = 3);
    REFUSES(TORC_MALFORMED, sample.version = 4; sample.owners[0] = 2); /* Two owners at epoch 1. */
    router_map_free(known);
    cluster_map_fini(&first);
}
