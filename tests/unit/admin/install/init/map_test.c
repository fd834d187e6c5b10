#include "admin/client/first_map.h"
#include "admin/install/init/map.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/client/map.h"
#include "lib/base/alloc.h"
#include "lib/base/version.h"
#include "ring/plan/nodes/replica_plan.h"
#include "ring/cluster/codec.h"

static struct admin_map_spec spec;

/* Reads the map as a node does. */
static enum torc_status resend(const struct cluster_map *map, struct cluster_map *read)
{
    Torc__Wire__Map *message = admin_map_message(map);
    enum torc_status status = cluster_map_read(message, read);
    torc__wire__map__free_unpacked(message, NULL);
    return status;
}

static void spec_fill(uint32_t node_count, uint32_t shard_count, uint32_t replica_count)
{
    memset(&spec, 0, sizeof(spec));
    memset(&spec.cluster, 7, sizeof(spec.cluster));
    spec.node_count = node_count;
    spec.shard_count = shard_count;
    spec.replica_count = replica_count;
    spec.vnode_count = 4096;
    for (uint32_t i = 0; i < node_count; i++) {
        spec.nodes[i].id = i + 1;
        snprintf(spec.nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7000 + i);
        spec.nodes[i].storage.bytes[0] = (uint8_t)(i + 1);
    }
}

/* The map keeps every rule that nodes check, for small and large clusters. */
Test(map, nodes_accept_it)
{
    static const uint32_t sizes[][3] = {{1, 1, 1}, {3, 3, 3}, {5, 17, 3}, {4, 64, 1}, {7, 9, 7}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        struct cluster_map *map;
        struct cluster_map read;
        spec_fill(sizes[i][0], sizes[i][1], sizes[i][2]);
        cr_assert_null(admin_map_make(&spec, &map));
        cluster_map_init(&read, base_allocator_system());
        cr_assert_eq(resend(map, &read), TORC_OK);
        cr_assert_eq(read.group_count, sizes[i][1] + 1);
        cr_assert_eq(read.next_replica, (uint64_t)(sizes[i][1] + 1) * sizes[i][2] + 1);
        cluster_map_fini(&read);
        admin_map_free(map);
    }
}

/* The map also has the target of each vnode, and nodes accept that. */
Test(map, every_vnode_is_at_its_target)
{
    struct cluster_map *map;
    struct cluster_map read;
    spec_fill(3, 5, 3);
    spec.feature_level = TORC_LEVEL_SERVED;
    cr_assert_null(admin_map_make(&spec, &map));
    cluster_map_init(&read, base_allocator_system());
    cr_assert_eq(resend(map, &read), TORC_OK);
    cr_assert(read.feature_level == TORC_LEVEL_SERVED && read.next_group == 6);
    for (uint32_t vnode = 0; vnode < 4096; vnode++)
        cr_assert(read.targets[vnode] == read.owners[vnode] && read.orders[vnode] == 0);
    cluster_map_fini(&read);
    admin_map_free(map);
}

/* Each shard begins one node after the previous one, so all nodes have equally many replicas. */
Test(map, replicas_go_round_the_nodes)
{
    struct cluster_map *map;
    uint32_t counts[6] = {0};
    spec_fill(5, 10, 3);
    cr_assert_null(admin_map_make(&spec, &map));
    for (size_t g = 1; g < map->group_count; g++) {
        for (size_t r = 0; r < map->groups[g].replica_count; r++)
            counts[map->groups[g].replicas[r].node]++;
    }
    for (uint32_t node = 1; node <= 5; node++)
        cr_assert_eq(counts[node], 6);
    admin_map_free(map);
}

/* The same spec gives the same bytes, so sending the map again changes nothing. */
Test(map, same_spec_same_bytes)
{
    uint8_t *bytes[2];
    size_t sizes[2];
    spec_fill(3, 3, 3);
    for (int i = 0; i < 2; i++) {
        struct cluster_map *map;
        cr_assert_null(admin_map_make(&spec, &map));
        Torc__Wire__Map *message = admin_map_message(map);
        sizes[i] = torc__wire__map__get_packed_size(message);
        bytes[i] = malloc(sizes[i]);
        torc__wire__map__pack(message, bytes[i]);
        torc__wire__map__free_unpacked(message, NULL);
        admin_map_free(map);
    }
    cr_assert_eq(sizes[0], sizes[1]);
    cr_assert_eq(memcmp(bytes[0], bytes[1], sizes[0]), 0);
    free(bytes[0]);
    free(bytes[1]);
}

/* A spec that describes no valid cluster is refused with the reason. */
Test(map, wrong_specs_are_refused)
{
    struct cluster_map *map;
    spec_fill(2, 3, 3);
    cr_assert_not_null(strstr(admin_map_make(&spec, &map), "fewer nodes than replicas"));
    spec_fill(3, 0, 3);
    cr_assert_not_null(strstr(admin_map_make(&spec, &map), "shards"));
    spec_fill(3, 3, 3);
    spec.vnode_count = 1000;
    cr_assert_not_null(strstr(admin_map_make(&spec, &map), "power of two"));
    spec_fill(3, 3, 3);
    spec.nodes[1].id = 1;
    cr_assert_not_null(strstr(admin_map_make(&spec, &map), "ascending order"));
    spec_fill(3, 3, 3);
    spec.nodes[2].storage = spec.nodes[0].storage;
    cr_assert_not_null(strstr(admin_map_make(&spec, &map), "same storage id"));
}

/* Each letter is the label of a node. */
static void read_labelled(const char *hosts, const char *zones, uint32_t shards,
                          struct cluster_map *ret_map)
{
    struct cluster_map *map;
    spec_fill((uint32_t)strlen(hosts), shards, 3);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        spec.nodes[i].host[0] = hosts[i];
        spec.nodes[i].zone[0] = (char)(zones == NULL ? '\0' : zones[i]);
    }
    cr_assert_null(admin_map_make(&spec, &map));
    cluster_map_init(ret_map, base_allocator_system());
    cr_assert_eq(resend(map, ret_map), TORC_OK);
    admin_map_free(map);
}

/* No group breaks the rule, and `replica balance` finds nothing to even out. */
Test(map, replicas_are_apart_and_even)
{
    static const char *const labels[][2] = {{"aaaabbbbcccc", NULL}, {"aaaabbc", NULL},
                                            {"aaabbb", NULL},       {"aabbccdd", NULL},
                                            {"aaaaaa", "xxyyzz"},   {"aabbccdd", "xxxxyyzz"},
                                            {"abcdef", "xxxyyy"},   {"aaabbcdde", NULL}};
    static const enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    static const struct cluster_shard_facts sizes[CLUSTER_GROUPS_MAX];
    static const struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    static struct cluster_replica_plan plan;
    for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
        for (uint32_t shards = 1; shards <= 24; shards++) {
            struct cluster_map map;
            read_labelled(labels[i][0], labels[i][1], shards, &map);
            cluster_replica_plan(&(struct cluster_facts){&map, liveness, sizes, disks},
                                 &(struct cluster_plan_options){.is_exact = true},
                                 CLUSTER_DRAINED_STAY, &plan);
            cr_assert_eq(plan.figures.count, 0, "%s, %u shards", labels[i][0], shards);
            cluster_map_fini(&map);
        }
    }
}

/* So it is with one host, and with a host for each node. */
Test(map, replicas_are_consecutive_where_the_rule_forbids_nothing)
{
    static const char *const hosts[] = {"aaaaaa", "abcdef"};
    for (uint32_t i = 0; i < 2; i++) {
        struct cluster_map map;
        read_labelled(hosts[i], NULL, 8, &map);
        for (uint32_t r = 0; r < 3 * map.group_count; r++)
            cr_assert_eq(map.groups[r / 3].replicas[r % 3].node,
                         1 + ((r < 3 ? 0 : r / 3 - 1) + r % 3) % 6);
        cluster_map_fini(&map);
    }
}

/* A node without a replica of a shard with keys would leave its CPUs idle. */
Test(map, a_shard_for_each_node_gives_all_nodes_of_large_machines_work)
{
    static const char *const labels[] = {"aaaaaaaabbbbbbbbcccccccc", "aaaaaaaabc",
                                         "aaaaaaaabbbbccd"};
    for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
        struct cluster_map map;
        uint32_t count = (uint32_t)strlen(labels[i]), working = 0;
        read_labelled(labels[i], NULL, count, &map);
        for (uint32_t r = 3; r < 3 * map.group_count; r++) {
            const struct cluster_map_replica *replicas = map.groups[r / 3].replicas;
            cr_assert_neq(labels[i][replicas[r % 3].node - 1],
                          labels[i][replicas[(r + 1) % 3].node - 1]);
            working |= 1U << (replicas[r % 3].node - 1);
        }
        cr_assert_eq(working, (1U << count) - 1, "%s", labels[i]);
        cluster_map_fini(&map);
    }
}
