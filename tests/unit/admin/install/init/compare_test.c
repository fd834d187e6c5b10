#include "admin/install/init/compare.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/install/init/map.h"

static struct admin_map_spec spec;

static struct cluster_map *map_of(uint32_t node_count, uint32_t shard_count)
{
    struct cluster_map *map;
    spec.node_count = node_count;
    spec.shard_count = shard_count;
    spec.replica_count = node_count;
    spec.vnode_count = 64;
    for (uint32_t i = 0; i < node_count; i++) {
        spec.nodes[i].id = i + 1;
        spec.nodes[i].storage.bytes[0] = (uint8_t)(i + 1);
        snprintf(spec.nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7000 + i);
    }
    cr_assert_null(admin_map_make(&spec, &map));
    return map;
}

Test(compare, names_the_options_that_differ)
{
    char text[512];
    struct cluster_map *existing = map_of(3, 3), *given = map_of(3, 3);
    ADMIN_STORE(text, "%s", admin_map_compare(existing, given).text);
    cr_assert_str_eq(text, "");
    admin_map_free(given);

    given = map_of(2, 5);
    ADMIN_STORE(text, "%s", admin_map_compare(existing, given).text);
    cr_assert_str_eq(text,
                     "it has 3 shards, given were 5; it has 3 replicas of each, given were 2; "
                     "it has a node 3 too");
    ADMIN_STORE(text, "%s", admin_map_compare(given, existing).text);
    cr_assert_not_null(strstr(text, "node 3 is not in it"));
    admin_map_free(given);

    given = map_of(3, 3);
    given->nodes[0].storage.bytes[5] ^= 1;
    given->nodes[1].address[strlen(given->nodes[1].address) - 1] = '9';
    given->lease_ms = 100;
    ADMIN_STORE(text, "%s", admin_map_compare(existing, given).text);
    cr_assert_str_eq(text, "its lease is 0 ms, given was 100 ms; in it node 1 has another storage "
                           "id; in it node 2 has the address tcp://127.0.0.1:7001");
    admin_map_free(given);
    admin_map_free(existing);
}
