/* Groups 0 and 1 are on nodes 1 to 3, and node 4 has no replicas. */
#include "admin/inspect/status/places.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/version.h"
#include "tests/unit/admin/sent.h"

static struct cluster_map map;
static char *said;

static void start(void)
{
    simple_map_init(&map, 4 /* nodes */, 1 /* shard */, 4 /* vnode_bits */);
    map.feature_level = TORC_LEVEL_MAX;
    map.groups[0].replica_count = map.groups[1].replica_count = 3;
}

static void finish(void)
{
    cluster_map_fini(&map);
    free(said);
}

TestSuite(places, .init = start, .fini = finish);

/* Each node gets one letter as its host, and one as its zone; a blank stands for none. Returns the number of
 * warnings, and writes all output to `said`. */
static size_t judge(const char *hosts, const char *zones)
{
    for (size_t i = 0; i < 4; i++) {
        map.nodes[i].host[0] = (char)(hosts[i] == ' ' ? '\0' : hosts[i]);
        map.nodes[i].zone[0] = (char)(zones[i] == ' ' ? '\0' : zones[i]);
    }
    struct cluster_map *message = sent_map(&map);
    json_t *warnings = json_array(), *places = admin_places_judge(message, warnings);
    size_t size, count = json_array_size(warnings);
    free(said);
    FILE *out = open_memstream(&said, &size);
    admin_places_print(places, out);
    json_dumpf(places, out, JSON_COMPACT);
    json_dumpf(warnings, out, JSON_COMPACT);
    cr_assert_eq(fclose(out), 0);
    json_decref(places);
    json_decref(warnings);
    admin_map_free(message);
    return count;
}

#define SAYS(text) cr_assert_not_null(strstr(said, text), "%s", said)

Test(places, a_good_placement_has_no_warning)
{
    cr_assert_eq(judge("    ", "    "), 0);
    cr_assert_str_eq(said,
                     "{\"hosts\":[],\"zones\":[],\"preferred_zone\":null,\"crowded_groups\":[]}[]");
    map.preferred_zone[0] = 'y';
    cr_assert_eq(judge("abca", "xyzx"), 0);
    SAYS("host a: nodes 1, 4\nhost b: node 2\n");
    SAYS("zone z: node 3\npreferred zone for leaders: y\n");
}

/* A cluster on loopback is not meant to survive its machine. */
Test(places, a_shared_host_is_a_warning_beyond_loopback)
{
    cr_assert_eq(judge("aaaa", "    "), 0);
    SAYS("{\"host\":\"a\",\"nodes\":[1,2,3,4],\"loss_stops\":[0,1]}");
    (void)snprintf(map.nodes[3].address, CLUSTER_ADDRESS_SIZE, "tcp://10.0.0.1:4");
    cr_assert_eq(judge("aaaa", "    "), 1);
    SAYS("would not survive the loss of host a (shards 0, 1 would stop)");
}

/* With two zones, one must have a majority. With three, that is a violation of the rule. */
Test(places, only_a_needless_crowd_breaks_the_rule)
{
    cr_assert_eq(judge("abcd", "xxyy"), 1);
    SAYS("the loss of zone x (shards 0, 1 would stop);");
    cr_assert_eq(judge("abcd", "xxyz"), 2);
    SAYS("\"crowded_groups\":[0,1]");
    SAYS("shards 0, 1 have more replicas on one host or in one zone than necessary");
}

Test(places, zones_that_do_not_count_are_a_warning)
{
    cr_assert_eq(judge("abcd", "x z "), 1);
    SAYS("because nodes 2, 4 have no zone");
    cr_assert_eq(judge("abca", "xyzy"), 1);
    SAYS("because the nodes on host a are in different zones");
}
