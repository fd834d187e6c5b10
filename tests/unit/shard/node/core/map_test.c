/* First maps, maps from peers, and replicas that the map wants: what is refused, and what waits. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/cluster/codec.h"
#include "shard/node/node.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/trio.h"

struct bench {
    struct trio *trio;
    struct counting counting;
    struct cluster_map map; /* A copy of the first map, to be changed. */
    struct base_buffer *taken[1 << 14];
    size_t taken_count;
};

static struct bench bench;

static void begin(void)
{
    bench.trio = trio_new(1);
    trio_run(bench.trio, 50);
    cluster_map_init(&bench.map, counting_init(&bench.counting));
    cluster_map_copy(&bench.map, trio_map(bench.trio));
}

static void pool_release(void)
{
    while (bench.taken_count > 0)
        base_buffer_unref(bench.taken[--bench.taken_count]);
}

static void end(void)
{
    pool_release();
    trio_free(bench.trio);
    cluster_map_fini(&bench.map);
    counting_fini(&bench.counting);
}

/* Leaves no room in a node's pool. */
static void pool_fill(uint32_t node)
{
    for (size_t size = 1 << 20; size > 0; size /= 16) {
        struct base_buffer *buffer;
        while ((buffer = base_buffer_new(trio_pool(bench.trio, node), size)) != NULL)
            bench.taken[bench.taken_count++] = buffer;
    }
}

/* Sends the map to all nodes; the status of the first answer. */
static enum torc_status init(void)
{
    uint64_t before = trio_result(bench.trio)->count;
    trio_init_with(bench.trio, &bench.map);
    for (int i = 0; i < 20 && trio_result(bench.trio)->count == before; i++)
        trio_run(bench.trio, 1);
    cr_assert_gt(trio_result(bench.trio)->count, before);
    return trio_result(bench.trio)->status;
}

/* A map that is not a first one, of another cluster, or too large for this node's log. */
Test(node_map, a_first_map_is_looked_at)
{
    begin();
    bench.map.version = 2;
    cr_assert_eq(init(), TORC_INVALID);
    bench.map.version = 1;
    bench.map.cluster.bytes[5] ^= 1;
    cr_assert_eq(init(), TORC_INVALID);
    bench.map.cluster.bytes[5] ^= 1;
    uint32_t size = (uint32_t)bench.map.limits.request_size_max;
    bench.map.limits.request_size_max = (uint32_t)trio_config(bench.trio)->entry_bytes_max;
    cr_assert_eq(init(), TORC_INVALID);
    bench.map.limits.request_size_max = size;
    Torc__Wire__Init nothing = TORC__WIRE__INIT__INIT;
    uint64_t before = trio_result(bench.trio)->count;
    trio_send(bench.trio, 1, WIRE_TYPE_INIT, &nothing.base);
    trio_run(bench.trio, 5);
    cr_assert_eq(trio_result(bench.trio)->count, before + 1);
    cr_assert_eq(trio_result(bench.trio)->status, TORC_INVALID);
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        cr_assert_eq(shard_node_map(trio_node(bench.trio, id))->version, 0);
    cr_assert_eq(init(), TORC_OK);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    end();
}

/* The others answer when they have stored it, so the first answer is the refusal. */
Test(node_map, a_first_map_names_this_storage)
{
    begin();
    bench.map.nodes[2].storage.bytes[7] ^= 1;
    cr_assert_eq(init(), TORC_INVALID);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 3))->version, 0);
    end();
}

Test(node_map, a_first_map_names_this_node)
{
    begin();
    bench.map.nodes[2].id = 9;
    for (uint32_t g = 0; g < bench.map.group_count; g++)
        bench.map.groups[g].replicas[2].node = 9;
    cr_assert_eq(init(), TORC_INVALID);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 3))->version, 0);
    end();
}

/* The first map is the first entry of the placement group. */
Test(node_map, a_first_map_fits_into_an_entry)
{
    begin();
    trio_config(bench.trio)->entry_bytes_max = 256;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        trio_kill(bench.trio, id);
        trio_start(bench.trio, id);
    }
    bench.map.limits =
        (struct wire_limits){.key_size_max = 16, .value_size_max = 64, .request_size_max = 128};
    cr_assert_eq(init(), TORC_TOO_LARGE);
    end();
}

/* Without memory for it the answer is "busy", and later it is taken. */
Test(node_map, a_first_map_waits_for_memory)
{
    begin();
    pool_fill(3);
    cr_assert_eq(init(), TORC_BUSY);
    trio_run(bench.trio, 100);
    struct consensus_info info;
    cr_assert_not(shard_node_replica_info(trio_node(bench.trio, 3), 0, &info));
    pool_release();
    cr_assert_eq(init(), TORC_OK);
    trio_run(bench.trio, 100);
    cr_assert(shard_node_replica_info(trio_node(bench.trio, 3), 0, &info));
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    end();
}

/* A MAP message from a peer. */
static void map_from_peer(uint32_t to, uint32_t from)
{
    static uint64_t number = 1 << 20;
    struct base_bytes encoded;
    const struct base_allocator *allocator = &bench.counting.allocator;
    cluster_map_encode(&bench.map, allocator, &encoded);
    Torc__Wire__MapReply reply = TORC__WIRE__MAP_REPLY__INIT;
    reply.version = bench.map.version;
    reply.first_entry_hash = bench.map.birth.hash;
    reply.map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    uint8_t body[4096];
    cr_assert_leq(torc__wire__map_reply__get_packed_size(&reply), sizeof(body));
    struct wire_envelope envelope = {
        .type = WIRE_TYPE_MAP, .node = from, .incarnation = 1, .number = ++number};
    envelope.storage = cluster_map_find_node(trio_map(bench.trio), from)->storage;
    envelope.body = base_bytes_of(body, torc__wire__map_reply__pack(&reply, body));
    torc__wire__map__free_unpacked(reply.map, NULL);
    cr_assert_eq(trio_receive(bench.trio, to, true, envelope), TORC_OK);
}

/* A newer map is taken from a peer, if it is one and of this cluster. */
Test(node_map, a_peers_map_is_looked_at)
{
    begin();
    trio_init(bench.trio);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    trio_run(bench.trio, 400);
    struct shard_node *node = trio_node(bench.trio, 1);
    uint64_t known = shard_node_map(node)->version;
    bench.map.version = known + 1;
    bench.map.cluster.bytes[5] ^= 1;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(node)->version, known);
    cr_assert_eq(shard_node_counters(node)->refused_malformed, 1);
    bench.map.cluster.bytes[5] ^= 1;
    bench.map.epochs[0] = 0;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(node)->version, known);
    cr_assert_eq(shard_node_counters(node)->refused_malformed, 2);
    bench.map.epochs[0] = 1;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(node)->version, known + 1);
    bench.map.version = known;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(node)->version, known + 1);
    bench.map.version = known + 2;
    bench.map.birth.hash = 99; /* The birth of another cluster. */
    uint64_t refused = shard_node_counters(node)->refused_foreign;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(node)->version, known + 1);
    cr_assert_eq(shard_node_counters(node)->refused_foreign, refused + 1);
    end();
}

/* A flush writes all state that is in memory, so only a map with other nodes is worth one. */
Test(node_map, only_new_addresses_are_flushed)
{
    begin();
    trio_init(bench.trio);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    trio_run(bench.trio, 400);
    struct store_kv *kv = trio_kv(bench.trio, 1);
    store_kv_flush(kv);
    bench.map.version = shard_node_map(trio_node(bench.trio, 1))->version + 1;
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 1))->version, bench.map.version);
    cr_assert_gt(store_sim_kv_unflushed_batches(kv), 0);
    bench.map.version++;
    snprintf(bench.map.nodes[2].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:9");
    map_from_peer(1, 2);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 1))->version, bench.map.version);
    cr_assert_eq(store_sim_kv_unflushed_batches(kv), 0);
    end();
}

/* Sends a first map to one node; its answer. */
static enum torc_status init_one(uint32_t id, const struct cluster_map *map)
{
    struct base_bytes encoded;
    const struct base_allocator *allocator = &bench.counting.allocator;
    cluster_map_encode(map, allocator, &encoded);
    Torc__Wire__Init message = TORC__WIRE__INIT__INIT;
    message.map = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    base_free(allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    uint64_t before = trio_result(bench.trio)->count;
    trio_send(bench.trio, id, WIRE_TYPE_INIT, &message.base);
    torc__wire__map__free_unpacked(message.map, NULL);
    for (int i = 0; i < 20 && trio_result(bench.trio)->count == before; i++)
        trio_run(bench.trio, 1);
    cr_assert_eq(trio_result(bench.trio)->count, before + 1);
    return trio_result(bench.trio)->status;
}

/* A map of node 2 alone, with the storage that it has now. */
static void map_of_node_2(struct cluster_map *ret_map)
{
    cluster_map_init(ret_map, &bench.counting.allocator);
    cluster_map_reserve(ret_map, 1, 2, 0);
    ret_map->cluster = bench.map.cluster;
    ret_map->version = 1;
    ret_map->feature_level = bench.map.feature_level;
    ret_map->next_group = 2;
    ret_map->read_mode = CONSENSUS_READ_QUORUM;
    ret_map->limits = bench.map.limits;
    ret_map->nodes[0] = bench.map.nodes[1];
    ret_map->nodes[0].storage.bytes[0] ^= 0x80; /* As trio_format has it. */
    for (uint32_t g = 0; g < 2; g++) {
        ret_map->groups[g] = (struct cluster_map_group){
            .id = g, .consensus = CLUSTER_CONSENSUS_PAXOS, .replica_count = 1};
        ret_map->groups[g].replicas[0] =
            (struct cluster_map_replica){.id = g + 1, .node = 2, .voter = true};
    }
    ret_map->next_replica = 3;
    ret_map->owners[0] = ret_map->targets[0] = 1;
    ret_map->epochs[0] = 1;
}

/* The data of node 2 is gone, and it was formatted anew. The others speak to it: a cluster exists,
 * and no first map may make a second one, neither of this node alone nor of all three. */
Test(node_map, a_lost_node_takes_no_first_map)
{
    struct cluster_map alone;
    begin();
    trio_init(bench.trio);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    trio_kill(bench.trio, 2);
    trio_start(bench.trio, 2); /* The others know its second life. */
    trio_run(bench.trio, 1000);
    trio_kill(bench.trio, 2);
    trio_format(bench.trio, 2);
    trio_start(bench.trio, 2);
    trio_run(bench.trio, 500);
    cr_assert_neq(shard_node_map(trio_node(bench.trio, 2))->witness.node, 0);
    map_of_node_2(&alone);
    cr_assert_eq(init_one(2, &alone), TORC_EXISTS);
    bench.map.nodes[1].storage = alone.nodes[0].storage;
    cr_assert_eq(init_one(2, &bench.map), TORC_EXISTS);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 2))->version, 0);
    cluster_map_fini(&alone);
    end();
}

/* During an `init` the nodes that have the map speak to the one that it reaches last. */
Test(node_map, a_late_node_takes_the_first_map)
{
    begin();
    cr_assert_eq(init_one(1, &bench.map), TORC_OK);
    cr_assert_eq(init_one(3, &bench.map), TORC_OK);
    trio_run(bench.trio, 1000);
    cr_assert_neq(shard_node_map(trio_node(bench.trio, 2))->witness.node, 0);
    cr_assert_eq(init_one(2, &bench.map), TORC_OK);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    end();
}

/* All nodes know the same birth, over restarts too, and it is that of the first map. */
Test(node_map, nodes_know_their_birth)
{
    begin();
    cr_assert_eq(init(), TORC_OK);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    struct cluster_map_birth birth = shard_node_map(trio_node(bench.trio, 1))->birth;
    cr_assert_neq(birth.hash, 0);
    cr_assert_neq(birth.made_ms, 0);
    trio_kill(bench.trio, 2);
    trio_start(bench.trio, 2);
    trio_run(bench.trio, 1000);
    for (uint32_t id = 2; id <= TRIO_NODES; id++)
        cr_assert_eq(shard_node_map(trio_node(bench.trio, id))->birth.hash, birth.hash);
    end();
}

/* A node without the placement group knows it as soon as it starts, before any peer speaks to it:
 * what it says must not pass for the word of a node that is too old to know. */
Test(node_map, a_birth_is_kept_with_the_map)
{
    begin();
    bench.map.groups[0].replica_count = 1;
    bench.map.groups[1].replica_count = 1;
    cr_assert_null(cluster_map_flaw(&bench.map));
    cr_assert_eq(init(), TORC_OK);
    struct cluster_map_birth birth = shard_node_map(trio_node(bench.trio, 3))->birth;
    cr_assert_neq(birth.hash, 0);
    trio_isolate(bench.trio, 3, true);
    trio_kill(bench.trio, 3);
    trio_start(bench.trio, 3);
    trio_run(bench.trio, 100);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 3))->birth.hash, birth.hash);
    cr_assert_eq(shard_node_map(trio_node(bench.trio, 3))->birth.made_ms, birth.made_ms);
    end();
}

/* A node without replicas is spoken to by nobody but those who ask for the map: in every second
 * each node asks one other, and each is asked. So a lost one learns that its cluster exists. */
Test(node_map, each_node_is_spoken_to)
{
    enum { SECONDS = 10 };
    begin();
    cr_assert_eq(init(), TORC_OK);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    uint64_t before = trio_sent(bench.trio, WIRE_TYPE_MAP_REQUEST);
    trio_run(bench.trio, SECONDS * 1000);
    uint64_t sent = trio_sent(bench.trio, WIRE_TYPE_MAP_REQUEST) - before;
    cr_assert_geq(sent, (SECONDS - 1) * TRIO_NODES);
    cr_assert_leq(sent, (SECONDS + 1) * TRIO_NODES);
    end();
}

/* Both sites are closed while a switch waits for such changes. Five in a row cannot all meet the nodes' own questions. */
Test(node_map, new_settings_reach_nodes_outside_the_placement_group_at_once)
{
    begin();
    bench.map.groups[0].replica_count = 1;
    bench.map.groups[1].replica_count = 1;
    cr_assert_eq(init(), TORC_OK);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    for (uint64_t id = 1; id <= 5; id++) {
        const uint64_t before = shard_node_map(trio_node(bench.trio, 1))->settings.version;
        Torc__Wire__SetLoading loading = TORC__WIRE__SET_LOADING__INIT;
        Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
        loading.source = "a test";
        loading.begins = id % 2 == 1;
        loading.settings_version = before;
        place.id = id;
        place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
        place.set_loading = &loading;
        trio_send(bench.trio, 1, WIRE_TYPE_PLACE, &place.base);
        trio_run(bench.trio, 50);
        cr_assert_eq(trio_result(bench.trio)->status, TORC_OK);
        cr_assert_eq(shard_node_map(trio_node(bench.trio, 3))->settings.version, before + 1);
    }
    end();
}

/* A replica that the map wants here gets its record when there is memory for that. */
Test(node_map, a_replica_waits_for_memory)
{
    begin();
    trio_init(bench.trio);
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    trio_run(bench.trio, 400);
    struct cluster_map_group group = bench.map.groups[1];
    group.id = bench.map.next_group++;
    for (uint32_t i = 0; i < TRIO_NODES; i++)
        group.replicas[i].id = bench.map.next_replica++;
    cluster_map_add_group(&bench.map, &group);
    bench.map.version = shard_node_map(trio_node(bench.trio, 3))->version + 1;
    pool_fill(3);
    map_from_peer(3, 1);
    trio_run(bench.trio, 300);
    cr_assert_eq(trio_disk_birth(bench.trio, 3, 2).size, 0);
    pool_release();
    trio_run(bench.trio, 1000);
    cr_assert_gt(trio_disk_birth(bench.trio, 3, 2).size, 0);
    end();
}

/* A node that stops while a replica is not born yet has nothing to hand over for it. */
Test(node_map, draining_does_not_wait_for_a_birth)
{
    begin();
    trio_init(bench.trio);
    trio_run(bench.trio, 1); /* It has the map, and has stored nothing of it. */
    trio_drain(bench.trio, 1);
    cr_assert(shard_node_is_drained(trio_node(bench.trio, 1)));
    cr_assert(trio_run_until_serving(bench.trio, 5000));
    end();
}
