/* Addresses that nodes announce, and maps that nodes bring. The trio's network ignores addresses;
 * tests/cluster/shard/by_hand has nodes that really move. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "shard/node/node_int.h"
#include "tests/lib/trio_map.h"

static struct trio *trio;

static void begin(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 10000));
    trio_settle(trio);
}

static void end(void)
{
    trio_free(trio);
}

TestSuite(node_addresses, .init = begin, .fini = end);

/* Asks as torc-admin does, until the node has stored the address. */
static enum torc_status tell(uint32_t id, const char *address)
{
    Torc__Wire__AnnounceAddresses message = TORC__WIRE__ANNOUNCE_ADDRESSES__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    message.own = (char *)(uintptr_t)address;
    message.map_version = trio_newest_map(trio)->version;
    place.id = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ANNOUNCE_ADDRESSES;
    place.announce_addresses = &message;
    for (int i = 0; i == 0 || (i < 100 && trio_result(trio)->status == TORC_BUSY); i++) {
        trio_send(trio, id, WIRE_TYPE_PLACE, &place.base);
        trio_run(trio, 10);
    }
    return trio_result(trio)->status;
}

static const char *in_map(uint32_t id)
{
    return cluster_map_find_node(trio_newest_map(trio), id)->address;
}

static const char *dialed(uint32_t by, uint32_t id)
{
    const struct shard_node *node = trio_node(trio, by);
    return shard_node_address_of(node, cluster_map_find_node(shard_node_map(node), id));
}

/* Without a majority the address survives a crash and reaches the peers. With one, the map gets it. */
Test(node_addresses, an_address_changes_without_a_majority)
{
    trio_lose(trio, WIRE_TYPE_CONSENSUS);
    cr_assert_eq(tell(1, "tcp://new:1"), TORC_OK);
    trio_power_loss(trio, 1);
    trio_start(trio, 1);
    cr_assert_str_eq(dialed(1, 1), "tcp://new:1");
    trio_run(trio, 5000);
    cr_assert_str_eq(dialed(3, 1), "tcp://new:1");
    cr_assert_str_eq(in_map(1), "tcp://127.0.0.1:7001");
    trio_lose(trio, 0);
    trio_run(trio, 5000);
    cr_assert_str_eq(in_map(1), "tcp://new:1");
}

/* Each node wants the address that the next one has in the map. */
Test(node_addresses, nodes_exchange_addresses)
{
    static const char *const wanted[] = {"tcp://127.0.0.1:7002", "tcp://127.0.0.1:7003",
                                         "tcp://127.0.0.1:7001"};
    for (uint32_t id = 1; id <= 3; id++)
        cr_assert_eq(tell(id, wanted[id - 1]), TORC_OK);
    trio_run(trio, 10000);
    for (uint32_t id = 1; id <= 3; id++)
        cr_assert_str_eq(in_map(id), wanted[id - 1]);
}

/* An earlier torc-admin changes only the map. Neither the node nor a peer that was away undoes that. */
Test(node_addresses, an_old_announcement_does_not_return)
{
    Torc__Wire__SetNodeAddress set = TORC__WIRE__SET_NODE_ADDRESS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    trio_lose(trio, WIRE_TYPE_CONSENSUS);
    cr_assert_eq(tell(1, "tcp://new:1"), TORC_OK);
    trio_run(trio, 5000);
    trio_kill(trio, 3);
    trio_lose(trio, 0);
    trio_run(trio, 5000);
    set.node = 1;
    set.address = "tcp://newer:1";
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_ADDRESS;
    place.set_node_address = &set;
    trio_change(trio, &place);
    trio_start(trio, 3);
    cr_assert_str_eq(dialed(3, 1), "tcp://new:1");
    trio_run(trio, 5000);
    cr_assert_str_eq(in_map(1), "tcp://newer:1");
    cr_assert_str_eq(dialed(3, 1), "tcp://newer:1");
}

/* The map still has the first address when the node returns to it. But the log already has the second. */
Test(node_addresses, a_late_proposal_does_not_undo_a_return)
{
    for (uint32_t id = 1; id <= 3; id++)
        trio_disk_hold(trio, id, id != 1);
    cr_assert_eq(tell(1, "tcp://new:1"), TORC_OK);
    trio_run(trio, 2 * NODE_PLACE_INTERVAL_MS);
    cr_assert_eq(tell(1, "tcp://127.0.0.1:7001"), TORC_OK);
    trio_run(trio, 2 * NODE_PLACE_INTERVAL_MS);
    uint64_t version = trio_newest_map(trio)->version;
    for (uint32_t id = 2; id <= 3; id++)
        trio_disk_hold(trio, id, false);
    trio_run(trio, 10000);
    cr_assert_gt(trio_newest_map(trio)->version, version, "the proposal was lost");
    cr_assert_str_eq(in_map(1), "tcp://127.0.0.1:7001");
    cr_assert_str_eq(dialed(3, 1), "tcp://127.0.0.1:7001");
}

/* A text that is no address changes nothing. */
Test(node_addresses, a_bad_address_is_refused)
{
    cr_assert_eq(tell(1, "somewhere"), TORC_INVALID);
    cr_assert_str_eq(dialed(1, 1), "tcp://127.0.0.1:7001");
}

/* Sends node 1 a newer map, which also names node 9. Returns whether the node has taken it. */
static bool bring(uint32_t sender, uint8_t storage, uint64_t birth_error)
{
    const struct shard_node *node = trio_node(trio, 1);
    struct cluster_map map;
    struct base_bytes encoded;
    uint8_t body[8192];
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, &node->core.map);
    uint64_t version = ++map.version;
    cluster_map_add_node(&map,
                         &(struct cluster_map_node){
                             .id = 9, .storage = {{99}}, .address = "tcp://9:9", .joined = true});
    cluster_map_encode(&map, base_allocator_system(), &encoded);
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    init.running_hash = node->core.map.birth.hash + birth_error;
    cr_assert_leq(torc__wire__init__get_packed_size(&init), sizeof(body));
    (void)trio_receive(
        trio, 1, false,
        (struct wire_envelope){.type = WIRE_TYPE_INIT,
                               .node = sender,
                               .storage = {{storage}},
                               .incarnation = 1,
                               .to_node = 1,
                               .body = base_bytes_of(body, torc__wire__init__pack(&init, body))});
    torc__wire__map__free_unpacked(init.map, NULL);
    base_free(base_allocator_system(), (void *)(uintptr_t)encoded.data, encoded.size);
    cluster_map_fini(&map);
    return node->core.map.version == version;
}

/* Only a node of the cluster brings a map. It may have joined while the receiver was away. */
Test(node_addresses, only_a_node_of_the_cluster_brings_a_map)
{
    cr_assert_not(bring(0, 0, 0), "a router or a tool");
    cr_assert_not(bring(8, 99, 0), "a node that no map names");
    cr_assert_not(bring(9, 98, 0), "another data directory");
    cr_assert_not(bring(9, 99, 1), "another cluster with this id");
    cr_assert(bring(9, 99, 0));
}

/* A node counts as silent if it answers, but nothing comes on the connection that it opens. */
Test(node_addresses, a_peer_that_only_answers_is_silent)
{
    const struct cluster_map_node other = *cluster_map_find_node(trio_newest_map(trio), 2);
    trio_isolate(trio, 2, true);
    for (uint64_t i = 0; i < 4; i++) {
        trio_run(trio, 1000);
        cr_assert_eq(trio_receive(trio, 1, true,
                                  (struct wire_envelope){.type = WIRE_TYPE_MAP,
                                                         .node = 2,
                                                         .storage = other.storage,
                                                         .incarnation = 1,
                                                         .number = 1000000 + i}),
                     TORC_OK);
    }
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    cr_assert_eq(status->n_silent_peers, 1);
    cr_assert_eq(status->silent_peers[0]->node, 2);
}

Test(node_addresses, an_address_may_have_255_bytes)
{
    char name[CLUSTER_ADDRESS_SIZE];
    snprintf(name, sizeof(name), "tcp://%0247d:1", 0);
    cr_assert_eq(tell(1, name), TORC_OK);
    trio_run(trio, 5000);
    cr_assert_str_eq(in_map(1), name);
    cr_assert_str_eq(dialed(3, 1), name);
}
