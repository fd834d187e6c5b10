#include "ring/cluster/codec.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

enum { NODES = 2, GROUPS = 3, VNODE_BITS = 3 };

static void map_make(struct cluster_map *map, const struct base_allocator *allocator)
{
    cluster_map_init(map, allocator);
    cluster_map_reserve(map, NODES, GROUPS, VNODE_BITS);
    map->cluster.bytes[1] = 7;
    map->version = 12;
    map->feature_level = 3;
    map->read_mode = CONSENSUS_READ_LEASE;
    map->lease_ms = 150;
    map->limits = (struct wire_limits){64, 1024, 4096};
    map->next_replica = 1;
    for (uint32_t i = 0; i < NODES; i++) {
        map->nodes[i] = (struct cluster_map_node){.id = i + 1, .storage.bytes = {(uint8_t)(i + 1)}};
        snprintf(map->nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7001 + i);
    }
    for (uint32_t g = 0; g < GROUPS; g++) {
        map->groups[g] = (struct cluster_map_group){
            .id = g, .consensus = CLUSTER_CONSENSUS_PAXOS, .replica_count = NODES};
        for (uint32_t i = 0; i < NODES; i++)
            map->groups[g].replicas[i] = (struct cluster_map_replica){.id = map->next_replica++,
                                                                      .node = i + 1,
                                                                      .voter = i == 0,
                                                                      .used = g == 1,
                                                                      .used_by = g == 1 ? 4 : 0};
    }
    for (uint32_t vnode = 0; vnode < 1 << VNODE_BITS; vnode++) {
        map->owners[vnode] = 1 + vnode % 2;
        map->epochs[vnode] = vnode < 6 ? 1 : vnode; /* The others have moved. */
        map->targets[vnode] = 1 + vnode / 4;
        map->orders[vnode] = 2 * vnode;
    }
    map->next_group = 9;
    map->moves = (struct cluster_map_moves){.paused = true, .bytes_max = 5000};
    cr_assert_null(cluster_map_flaw(map));
}

static void give_back(const struct base_allocator *allocator, struct base_bytes bytes)
{
    base_free(allocator, (void *)(uintptr_t)bytes.data, bytes.size);
}

/* Decoding replaces any earlier map by one that is equal to the encoded one. */
Test(codec, a_decoded_map_equals_the_encoded_one)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map, read;
    map_make(&map, allocator);
    map_make(&read, allocator);
    read.version = 1;
    struct base_bytes bytes;
    cluster_map_encode(&map, allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &read), TORC_OK);
    cr_assert_arr_eq(&read.cluster, &map.cluster, sizeof(map.cluster));
    cr_assert_eq(read.version, 12);
    cr_assert_eq(read.feature_level, 3);
    cr_assert_eq(read.next_replica, map.next_replica);
    cr_assert_eq(read.limits.request_size_max, 4096);
    cr_assert_eq(read.read_mode, CONSENSUS_READ_LEASE);
    cr_assert_eq(read.lease_ms, 150);
    cr_assert_arr_eq(read.nodes, map.nodes, NODES * sizeof(*map.nodes));
    for (uint32_t g = 0; g < GROUPS; g++) {
        for (uint32_t i = 0; i < NODES; i++) {
            cr_assert_eq(read.groups[g].replicas[i].id, map.groups[g].replicas[i].id);
            cr_assert_eq(read.groups[g].replicas[i].voter, i == 0);
            cr_assert_eq(read.groups[g].replicas[i].used, g == 1);
            cr_assert_eq(read.groups[g].replicas[i].used_by, g == 1 ? 4 : 0);
        }
    }
    cr_assert_arr_eq(read.epochs, map.epochs, sizeof(*map.epochs) << VNODE_BITS);
    cr_assert_arr_eq(read.targets, map.targets, sizeof(*map.targets) << VNODE_BITS);
    cr_assert_arr_eq(read.orders, map.orders, sizeof(*map.orders) << VNODE_BITS);
    cr_assert_eq(read.next_group, 9);
    cr_assert(read.moves.paused);
    cr_assert_eq(read.moves.bytes_max, 5000);
    give_back(allocator, bytes);
    cluster_map_fini(&map);
    cluster_map_fini(&read);
    counting_fini(&counting);
}

/* Damaged bytes, or a map that breaks a rule, leave the map as it was. */
Test(codec, a_bad_map_changes_nothing)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map, read;
    map_make(&map, allocator);
    map_make(&read, allocator);
    read.version = 5;
    map.epochs[0] = 0;
    struct base_bytes bytes;
    cluster_map_encode(&map, allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &read), TORC_MALFORMED);
    struct base_prng prng = base_prng_seeded(1);
    uint8_t *damaged = base_alloc(allocator, bytes.size);
    for (int i = 0; i < 5000; i++) {
        memcpy(damaged, bytes.data, bytes.size);
        damaged[base_prng_range(&prng, 0, bytes.size - 1)] =
            (uint8_t)base_prng_range(&prng, 0, 255);
        size_t size = base_prng_range(&prng, 0, bytes.size);
        if (cluster_map_decode(base_bytes_of(damaged, size), &read) == TORC_OK)
            cr_assert_null(cluster_map_flaw(&read));
    }
    cr_assert_eq(read.version, 5);
    base_free(allocator, damaged, bytes.size);
    cr_assert_eq(cluster_map_read(NULL, &read), TORC_MALFORMED);
    give_back(allocator, bytes);
    cluster_map_fini(&map);
    cluster_map_fini(&read);
    counting_fini(&counting);
}

/* Messages can hold values that have no room in a map or a birth. */
Test(codec, messages_that_fit_no_map_are_refused)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map, read;
    map_make(&map, allocator);
    map_make(&read, allocator);
    struct base_bytes bytes;
    cluster_map_encode(&map, allocator, &bytes);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    give_back(allocator, bytes);
    Torc__Wire__Node *node = message->nodes[1];
    node->storage.len--;
    cr_assert_eq(cluster_map_read(message, &read), TORC_MALFORMED);
    node->storage.len++;
    char *address = node->address, long_one[CLUSTER_ADDRESS_SIZE + 1], *bad[] = {"", long_one};
    memset(long_one, 'a', CLUSTER_ADDRESS_SIZE);
    long_one[CLUSTER_ADDRESS_SIZE] = '\0';
    for (int i = 0; i < 2; i++) {
        node->address = bad[i];
        cr_assert_eq(cluster_map_read(message, &read), TORC_MALFORMED);
    }
    node->address = address;
    Torc__Wire__Group *group = message->groups[1];
    Torc__Wire__Replica **replicas = group->replicas, *many[CONSENSUS_MEMBERS_MAX + 1];
    size_t count = group->n_replicas;
    for (size_t i = 0; i < CONSENSUS_MEMBERS_MAX + 1; i++)
        many[i] = replicas[0];
    group->replicas = many;
    group->n_replicas = CONSENSUS_MEMBERS_MAX + 1;
    cr_assert_eq(cluster_map_read(message, &read), TORC_MALFORMED);
    group->replicas = replicas;
    group->n_replicas = count;
    cr_assert_eq(cluster_map_read(message, &read), TORC_OK);
    torc__wire__map__free_unpacked(message, NULL);

    for (unsigned bits = 0; bits <= CLUSTER_VNODE_BITS_MAX + 1;
         bits += CLUSTER_VNODE_BITS_MAX + 1) {
        /* 0 bits: it has more vnodes than there are. 17 bits: there are too many vnodes. */
        struct cluster_birth birth, none;
        cluster_birth_of(&map, 1, allocator, &birth);
        birth.vnode_bits = bits;
        cluster_birth_encode(&birth, allocator, &bytes);
        cr_assert_eq(cluster_birth_decode(bytes, allocator, &none), TORC_MALFORMED);
        give_back(allocator, bytes);
        cluster_birth_fini(&birth);
    }
    cluster_map_fini(&map);
    cluster_map_fini(&read);
    counting_fini(&counting);
}

/* A part is missing, or there are more or fewer parts than there should be. */
Test(codec, maps_with_a_part_missing_are_refused)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map, read;
    map_make(&map, allocator);
    map_make(&read, allocator);
    struct base_bytes bytes;
    cluster_map_encode(&map, allocator, &bytes);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    give_back(allocator, bytes);
    const Torc__Wire__Map right = *message;
#define REFUSED_WITH(change)                                                                       \
    message->change;                                                                               \
    cr_assert_eq(cluster_map_read(message, &read), TORC_MALFORMED, #change);                       \
    *message = right
    REFUSED_WITH(n_nodes = 0);
    REFUSED_WITH(n_nodes = CLUSTER_MAP_NODES_MAX + 1);
    REFUSED_WITH(n_groups = 0);
    REFUSED_WITH(n_groups = CLUSTER_GROUPS_MAX + 1);
    REFUSED_WITH(ring = NULL);
    REFUSED_WITH(limits = NULL);
    REFUSED_WITH(cluster.len--);
    REFUSED_WITH(ring->n_owners--);
    message->ring->n_owners++;
    REFUSED_WITH(ring->n_epochs--);
    message->ring->n_epochs++;
#undef REFUSED_WITH
    cr_assert_eq(cluster_map_read(message, &read), TORC_OK);
    torc__wire__map__free_unpacked(message, NULL);
    cluster_map_fini(&map);
    cluster_map_fini(&read);
    counting_fini(&counting);
}

/* A birth without its group or its limits. */
Test(codec, births_with_a_part_missing_are_refused)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map;
    map_make(&map, allocator);
    struct cluster_birth birth, read;
    cluster_birth_of(&map, 1, allocator, &birth);
    struct base_bytes bytes;
    cluster_birth_encode(&birth, allocator, &bytes);
    Torc__Wire__Birth *message = torc__wire__birth__unpack(NULL, bytes.size, bytes.data);
    const Torc__Wire__Birth right = *message;
    for (int missing = 0; missing < 2; missing++) {
        uint8_t packed[1024];
        if (missing == 0)
            message->group = NULL;
        else
            message->limits = NULL;
        size_t size = torc__wire__birth__pack(message, packed);
        cr_assert_leq(size, sizeof(packed));
        cr_assert_eq(cluster_birth_decode(base_bytes_of(packed, size), allocator, &read),
                     TORC_MALFORMED, "%d", missing);
        *message = right;
    }
    cr_assert_eq(cluster_birth_decode(bytes, allocator, &read), TORC_OK);
    cluster_birth_fini(&read);
    torc__wire__birth__free_unpacked(message, NULL);
    give_back(allocator, bytes);
    cluster_birth_fini(&birth);
    cluster_map_fini(&map);
    counting_fini(&counting);
}

/* A birth has the group, the vnodes that the first map gave it, and the limits of the map. Decoding
 * its bytes gives the same birth. */
Test(codec, a_decoded_birth_equals_the_encoded_one)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map;
    map_make(&map, allocator);
    for (uint32_t group = 0; group < GROUPS; group++) {
        struct cluster_birth birth, read;
        cluster_birth_of(&map, group, allocator, &birth);
        cr_assert_eq(birth.vnode_count, group == 0 ? 0 : 3);
        birth.first_entry_hash = 99;
        struct base_bytes bytes;
        cluster_birth_encode(&birth, allocator, &bytes);
        cr_assert_eq(cluster_birth_decode(bytes, allocator, &read), TORC_OK);
        cr_assert_eq(read.group.id, group);
        cr_assert_eq(read.group.replica_count, NODES);
        cr_assert_eq(read.vnode_bits, VNODE_BITS);
        cr_assert_eq(read.limits.key_size_max, 64);
        cr_assert_eq(read.first_entry_hash, 99);
        cr_assert_eq(read.lease_ms, 150);
        cr_assert_eq(read.vnode_count, birth.vnode_count);
        for (uint32_t i = 0; i < read.vnode_count; i++)
            cr_assert_eq(read.vnodes[i], 2 * i + group - 1);
        cr_assert_eq(
            cluster_birth_decode(base_bytes_of(bytes.data, bytes.size / 2), allocator, &read),
            TORC_MALFORMED);
        give_back(allocator, bytes);
        cluster_birth_fini(&birth);
        cluster_birth_fini(&read);
    }
    cluster_map_fini(&map);
    counting_fini(&counting);
}

/* A birth is refused if it has an unknown vnode, impossible limits, or too long a lease. */
Test(codec, a_bad_birth_is_refused)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map;
    map_make(&map, allocator);
    for (int i = 0; i < 4; i++) {
        struct cluster_birth birth, read;
        cluster_birth_of(&map, 1, allocator, &birth);
        if (i == 0)
            birth.vnodes[2] = 1 << VNODE_BITS;
        else if (i == 1)
            birth.limits.key_size_max = 0;
        else if (i == 2)
            birth.limits.request_size_max = 0;
        else
            birth.lease_ms = CLUSTER_LEASE_MS_MAX + 1;
        struct base_bytes bytes;
        cluster_birth_encode(&birth, allocator, &bytes);
        cr_assert_eq(cluster_birth_decode(bytes, allocator, &read), TORC_MALFORMED);
        give_back(allocator, bytes);
        cluster_birth_fini(&birth);
    }
    cluster_map_fini(&map);
    counting_fini(&counting);
}

/* A map and the births made from it keep the protocols. Unknown protocols are refused, but a client
 * does not mind them. */
Test(codec, maps_and_births_keep_their_protocols)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct cluster_map map, read;
    struct cluster_birth birth, decoded;
    struct base_bytes bytes;
    map_make(&map, allocator);
    map.feature_level = CLUSTER_LEVEL_PROTOCOLS;
    map.groups[2].consensus = CLUSTER_CONSENSUS_RAFT;
    map.commit = CLUSTER_COMMIT_THREE_PHASE;
    cluster_map_init(&read, allocator);
    cluster_map_encode(&map, allocator, &bytes);
    cr_assert_eq(cluster_map_decode(bytes, &read), TORC_OK);
    give_back(allocator, bytes);
    cluster_map_copy(&map, &read);

    cluster_birth_of(&map, 2, allocator, &birth);
    cluster_birth_encode(&birth, allocator, &bytes);
    cr_assert_eq(cluster_birth_decode(bytes, allocator, &decoded), TORC_OK);
    cr_assert_eq(decoded.group.consensus, CLUSTER_CONSENSUS_RAFT);
    cr_assert_eq(decoded.commit, CLUSTER_COMMIT_THREE_PHASE);
    give_back(allocator, bytes);
    cluster_birth_fini(&decoded);

    birth.group.consensus++;
    cluster_birth_encode(&birth, allocator, &bytes);
    cr_assert_eq(cluster_birth_decode(bytes, allocator, &decoded), TORC_MALFORMED);
    give_back(allocator, bytes);
    map.commit++;
    cr_assert_not_null(cluster_map_flaw(&map));
    cr_assert_null(cluster_map_route_flaw(&map));

    cluster_birth_fini(&birth);
    cluster_map_fini(&read);
    cluster_map_fini(&map);
    counting_fini(&counting);
}

/* A group that returns to the map must not get its weight from the stack. */
Test(codec, a_read_group_has_no_leftovers)
{
    const Torc__Wire__Group message = TORC__WIRE__GROUP__INIT;
    struct cluster_map_group group = {.has_weight = true, .weight = 7, .wanted_leader = 7};
    cr_assert(cluster_group_read(&message, &group));
    cr_assert(!group.has_weight && group.weight == 0 && group.wanted_leader == 0);
}
