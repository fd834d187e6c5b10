#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/wire/keyspace.h"
#include "ring/cluster/codec.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { MAP_RETRY_US = 400000 };

uint32_t map_consensus(const struct sim *sim, uint32_t group)
{
    enum sim_consensus wanted = sim->options.narrowing.consensus;
    /* Groups take turns, so that every run has both, whichever the placement group gets. Nothing is
     * drawn: a seed has the same options with each protocol. */
    bool raft =
        wanted == SIM_RAFT || (wanted == SIM_MIXED && (sim->options.seed / 2 + group) % 2 == 0);
    return raft ? CLUSTER_CONSENSUS_RAFT : CLUSTER_CONSENSUS_PAXOS;
}

static uint32_t node_of(const struct sim *sim, uint32_t group, uint32_t replica)
{
    if (sim->options.partial.kind == PARTIAL_ZONES_APART)
        return partial_plan_node_in(&sim->options, (group + replica) % PARTIAL_ZONES, group);
    if (sim->options.narrowing.orders)
        return resize_first_node_of(sim, group, replica);
    return 1 + (group + replica) % sim->map.node_count;
}

static void make_groups(struct sim *sim)
{
    const struct sim_options *options = &sim->options;
    struct cluster_map *map = &sim->map;
    TORC_ASSERT(map->node_count > 0);
    map->next_replica = 1;
    for (uint32_t g = 0; g <= options->groups; g++) {
        map->groups[g].id = g;
        map->groups[g].consensus = map->feature_level >= CLUSTER_LEVEL_PROTOCOLS
                                       ? map_consensus(sim, g)
                                       : CLUSTER_CONSENSUS_PAXOS;
        map->groups[g].replica_count = options->replicas;
        for (uint32_t i = 0; i < options->replicas; i++)
            map->groups[g].replicas[i] = (struct cluster_map_replica){.id = map->next_replica++,
                                                                      .node = node_of(sim, g, i),
                                                                      .voter = true,
                                                                      .used = g == 0};
    }
}

void map_make(struct sim *sim)
{
    const struct sim_options *options = &sim->options;
    struct cluster_map *map = &sim->map;
    cluster_map_init(map, sim->allocator);
    cluster_map_reserve(map, repairs_first_nodes(sim), options->groups + 1, options->vnode_bits);
    map->cluster = sim->cluster;
    map->version = 1;
    map->feature_level = upgrade_first_level(sim);
    map->read_mode = options->lease_ms > 0 ? CONSENSUS_READ_LEASE : CONSENSUS_READ_QUORUM;
    map->lease_ms = options->lease_ms;
    map->commit =
        options->narrowing.three_phase ? CLUSTER_COMMIT_THREE_PHASE : CLUSTER_COMMIT_TWO_PHASE;
    map->limits = options->limits;
    if (options->has_events)
        map->keyspace_events = WIRE_KEYSPACE_BY_KEY | WIRE_KEYSPACE_GENERIC | WIRE_KEYSPACE_STRING |
                               WIRE_KEYSPACE_EXPIRED;
    for (uint32_t i = 0; i < map->node_count; i++) {
        map->nodes[i].id = i + 1;
        memcpy(map->nodes[i].storage.bytes, sim->hosts[i].superblock.storage_id, WIRE_ID_SIZE);
        memcpy(map->nodes[i].address, sim->addresses[i], CLUSTER_ADDRESS_SIZE);
        if (options->narrowing.orders)
            zones_label(sim, i, map->nodes[i].host, map->nodes[i].zone);
    }
    make_groups(sim);
    for (uint32_t vnode = 0; vnode < 1u << options->vnode_bits; vnode++) {
        map->owners[vnode] = 1 + vnode % options->groups;
        map->epochs[vnode] = 1;
        map->targets[vnode] = map->owners[vnode];
    }
    map->next_group = options->groups + 1;
    const char *flaw = cluster_map_flaw(map);
    if (flaw != NULL)
        sim_fail(sim, "setup", "the first map is wrong: %s", flaw);
    memcpy(sim->groups, map->groups, map->group_count * sizeof(*map->groups));
    sim->group_last = options->groups;
}

void map_tool_send(struct sim *sim, uint32_t to, enum wire_type type, const ProtobufCMessage *body)
{
    map_tool_send_as(sim, MAP_TOOL_LIFE, to, type, body);
}

void map_tool_send_as(struct sim *sim, uint32_t life, uint32_t to, enum wire_type type,
                      const ProtobufCMessage *body)
{
    size_t size = protobuf_c_message_get_packed_size(body);
    uint8_t *packed = base_alloc(sim->allocator, size + 1); /* A body may be empty. */
    protobuf_c_message_pack(body, packed);
    struct wire_envelope envelope = {.type = type,
                                     .cluster = sim->cluster,
                                     .incarnation = 1,
                                     .number = ++sim->tool_number,
                                     .body = base_bytes_of(packed, size)};
    size_t whole = wire_envelope_size(&envelope);
    sim->message =
        base_array_reserve(sim->allocator, sim->message, &sim->message_capacity, whole, 1);
    wire_envelope_write(&envelope, sim->message);
    network_send(sim,
                 (struct sim_head){.from = SIM_TOOL, .to = to, .route = sim_route(SIM_TOOL, life)},
                 base_bytes_of(sim->message, whole));
    base_free(sim->allocator, packed, size + 1);
}

void map_change(struct sim *sim, Torc__Wire__Place *place)
{
    if (sim->old_logs.awaits_raise && place->change_case != TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL)
        return; /* The other commands refuse such a cluster. */
    place->id = ++sim->tool_number;
    for (uint32_t i = 0; i < sim->options.nodes; i++) {
        if (sim->hosts[i].node != NULL && sim->hosts[i].identity != SIM_LEFT_OUT)
            map_tool_send(sim, i, WIRE_TYPE_PLACE, &place->base);
    }
}

void map_send_first(struct sim *sim, uint32_t to, const struct cluster_map *map)
{
    struct base_bytes encoded;
    cluster_map_encode(map, sim->allocator, &encoded);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, encoded.size, encoded.data);
    TORC_ASSERT(message != NULL);
    Torc__Wire__Init init = TORC__WIRE__INIT__INIT;
    init.map = message;
    map_tool_send(sim, to, WIRE_TYPE_INIT, &init.base);
    torc__wire__map__free_unpacked(message, NULL);
    base_free(sim->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
}

/* `torc-admin init` sends the first map until every node has it. A node may get it only after the
 * cluster is born, since it starts late or has no replica, or died before the map was on its disk. */
static bool wants_map(const struct sim *sim, const struct sim_host *host)
{
    bool has = host->node != NULL && shard_node_map(host->node)->version > 0;
    return !has && (!sim->born || (host->identity == SIM_GENUINE && !host->lost));
}

void map_send(struct sim *sim)
{
    bool missing = false;
    for (uint32_t i = 0; i < sim->map.node_count; i++) {
        missing |= sim->hosts[i].starts_late;
        if (!wants_map(sim, &sim->hosts[i]))
            continue;
        missing = true;
        if (sim->hosts[i].node != NULL)
            map_send_first(sim, i, &sim->map);
    }
    if (missing)
        sim_push(sim, (struct sim_event){.at_us = sim->now_us + MAP_RETRY_US, .type = SIM_INIT});
}
