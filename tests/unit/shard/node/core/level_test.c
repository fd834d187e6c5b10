/* A node marks its data with a feature level before it takes a map of that level. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "shard/node/node.h"
#include "tests/lib/trio.h"

enum { PREVIOUS = TORC_LEVEL_SERVED, NEWEST = TORC_LEVEL_MAX };

static struct trio *trio;

static void set_up(void)
{
    trio = trio_new_at(1, PREVIOUS);
    trio_run(trio, 50);
}

static void serve(void)
{
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 500);
}

/* Sends a first map of this level. */
static void send_first(uint32_t level)
{
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.feature_level = level;
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
}

/* Asks for a change of the level, and returns the status of the answer. */
static enum torc_status raise(uint32_t node, uint32_t level, bool stored_data)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    Torc__Wire__RaiseLevel change = TORC__WIRE__RAISE_LEVEL__INIT;
    uint64_t before = trio_result(trio)->count;
    change.level = level;
    change.stored_data = stored_data;
    place.id = before + 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL;
    place.raise_level = &change;
    trio_send(trio, node, WIRE_TYPE_PLACE, &place.base);
    for (int i = 0; i < 1000 && trio_result(trio)->count == before; i++)
        trio_run(trio, 1);
    cr_assert_eq(trio_result(trio)->count, before + 1);
    return trio_result(trio)->status;
}

/* Marks the data of all nodes, then raises the map. */
static void raise_all(uint32_t level)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        cr_assert_eq(raise(id, level, true), TORC_BUSY);
        cr_assert_eq(raise(id, level, true), TORC_OK);
    }
    cr_assert_eq(raise(trio_leader(trio, 0), level, false), TORC_OK);
}

static uint32_t map_level(uint32_t id)
{
    return shard_node_map(trio_node(trio, id))->feature_level;
}

/* A node refuses its first map until the mark is on disk. `init` asks again. */
Test(node_level, a_first_map_waits_for_the_mark, .init = set_up)
{
    trio_disk_hold(trio, 1, true);
    send_first(NEWEST);
    trio_run(trio, 20);
    cr_assert_eq(trio_result(trio)->status, TORC_BUSY);
    send_first(NEWEST);
    trio_run(trio, 20);
    cr_assert_eq(shard_node_map(trio_node(trio, 1))->version, 0);
    cr_assert_eq(trio_status(trio, 1)->level, PREVIOUS);
    trio_disk_hold(trio, 1, false);
    send_first(NEWEST);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 500);
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        cr_assert(map_level(id) == NEWEST && trio_status(trio, id)->level == NEWEST);
    trio_free(trio);
}

/* The mark of one node does not reach its disk, but the log does. So the node applies the change
 * and does not take the map. After a crash it marks its data first too. */
Test(node_level, a_map_waits_for_the_mark, .init = set_up)
{
    serve();
    uint32_t leader = trio_leader(trio, 0), other = leader % TRIO_NODES + 1;
    trio_mark_lose(trio, other, true);
    cr_assert_eq(raise(leader, NEWEST, false), TORC_BUSY);
    cr_assert_eq(raise(leader, NEWEST, false), TORC_OK);
    trio_run(trio, 2000);
    cr_assert(map_level(leader) == NEWEST && map_level(other) == PREVIOUS);
    cr_assert_eq(trio_status(trio, other)->level, PREVIOUS);
    trio_kill(trio, other);
    trio_start(trio, other);
    trio_run(trio, 2000);
    cr_assert_eq(map_level(other), PREVIOUS);
    trio_kill(trio, other);
    trio_mark_lose(trio, other, false);
    trio_start(trio, other);
    trio_run(trio, 2000);
    cr_assert(map_level(other) == NEWEST && trio_status(trio, other)->level == NEWEST);
    trio_free(trio);
}

/* A change of the level that stops half-way leaves a cluster that works, also after restarts. The
 * same change finishes it later. */
Test(node_level, marked_nodes_serve_at_the_lower_level, .init = set_up)
{
    serve();
    cr_assert_eq(raise(1, NEWEST, true), TORC_BUSY);
    trio_kill(trio, 1);
    trio_start(trio, 1);
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert(map_level(1) == PREVIOUS && trio_status(trio, 1)->level == NEWEST);
    cr_assert_eq(raise(1, NEWEST, true), TORC_OK);
    for (uint32_t id = 2; id <= TRIO_NODES; id++)
        cr_assert_eq(raise(id, NEWEST, true), TORC_BUSY);
    cr_assert_eq(raise(trio_leader(trio, 0), NEWEST, false), TORC_OK);
    trio_run(trio, 500);
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        cr_assert_eq(map_level(id), NEWEST);
    trio_free(trio);
}

/* All nodes know the level after a restart, and the same change does nothing. */
Test(node_level, a_level_stays, .init = set_up)
{
    serve();
    raise_all(NEWEST);
    trio_run(trio, 500);
    uint64_t version = shard_node_map(trio_node(trio, 1))->version;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        trio_kill(trio, id);
        trio_start(trio, id);
    }
    cr_assert(trio_run_until_serving(trio, 5000));
    cr_assert_eq(raise(1, NEWEST, true), TORC_OK);
    cr_assert_eq(raise(trio_leader(trio, 0), NEWEST, false), TORC_OK);
    trio_run(trio, 500);
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        cr_assert_eq(map_level(id), NEWEST);
        cr_assert_eq(shard_node_map(trio_node(trio, id))->version, version);
    }
    trio_free(trio);
}

/* A level that this version does not know is neither marked nor taken. */
Test(node_level, an_unknown_level_is_refused, .init = set_up)
{
    send_first(TORC_LEVEL_MAX + 1);
    trio_run(trio, 20);
    cr_assert_eq(trio_result(trio)->status, TORC_INVALID);
    serve();
    cr_assert_eq(raise(1, TORC_LEVEL_MAX + 1, true), TORC_UNSUPPORTED);
    cr_assert_eq(raise(1, TORC_LEVEL_MAX + 1, false), TORC_UNSUPPORTED);
    cr_assert_eq(trio_status(trio, 1)->level, PREVIOUS);
    trio_free(trio);
}

/* A node whose cluster has a higher level than this version runs ends, and names the levels. It
 * need not be able to decode the rest of the map. */
Test(node_level, a_newer_cluster_ends_the_node, .init = set_up)
{
    serve();
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    Torc__Wire__Map map = TORC__WIRE__MAP__INIT;
    uint8_t body[64];
    map.version = reply.version = 1000;
    map.feature_level = TORC_LEVEL_MAX + 1;
    reply.map = &map;
    struct wire_envelope envelope = {
        .type = WIRE_TYPE_MAP, .node = 2, .incarnation = 1, .number = 1u << 30};
    envelope.storage = trio_map(trio)->nodes[1].storage;
    envelope.body = base_bytes_of(body, torc__wire__map_reply__pack(&reply, body));
    cr_assert_eq(trio_receive(trio, 1, true, envelope), TORC_OK);
    trio_run(trio, 1);
    cr_assert_null(trio_node(trio, 1));
    char words[256];
    snprintf(words, sizeof(words),
             "the cluster has feature level %d, and this torc-shard (version " TORC_VERSION
             ") runs levels 1 to %d: start a newer torc-shard; the data here is good",
             TORC_LEVEL_MAX + 1, TORC_LEVEL_MAX);
    cr_assert_str_eq(trio_fatal(trio, 1), words);
    trio_free(trio);
}
