#include "ring/cluster/map.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/levels.h"
#include "lib/base/search.h"
#include "lib/base/sift.h"
#include "lib/base/version.h"

void cluster_map_init(struct cluster_map *map, const struct base_allocator *allocator)
{
    *map = (struct cluster_map){.allocator = allocator};
}

static size_t vnode_count(const struct cluster_map *map)
{
    return map->owners == NULL ? 0 : (size_t)1 << map->vnode_bits;
}

void cluster_map_fini(struct cluster_map *map)
{
    const struct base_allocator *allocator = map->allocator;
    base_free(allocator, map->nodes, map->node_count * sizeof(*map->nodes));
    base_free(allocator, map->groups, map->group_count * sizeof(*map->groups));
    base_free(allocator, map->owners, vnode_count(map) * sizeof(*map->owners));
    base_free(allocator, map->epochs, vnode_count(map) * sizeof(*map->epochs));
    base_free(allocator, map->targets, vnode_count(map) * sizeof(*map->targets));
    base_free(allocator, map->orders, vnode_count(map) * sizeof(*map->orders));
    base_free(allocator, map->decided_by, vnode_count(map) * sizeof(*map->decided_by));
    base_free(allocator, map->unasked, map->unasked_count * sizeof(*map->unasked));
    base_free(allocator, map->former_nodes, map->former_node_count * sizeof(*map->former_nodes));
    cluster_map_set_report(map, &(struct cluster_map_report){0});
    cluster_config_fini(&map->config, allocator);
    cluster_map_init(map, allocator);
}

void cluster_map_reserve(struct cluster_map *map, uint32_t node_count, uint32_t group_count,
                         uint32_t vnode_bits)
{
    TORC_ASSERT(map->nodes == NULL && map->groups == NULL && map->owners == NULL);
    TORC_ASSERT(node_count > 0 && node_count <= CLUSTER_MAP_NODES_MAX);
    TORC_ASSERT(group_count > 0 && group_count <= CLUSTER_GROUPS_MAX);
    TORC_ASSERT(vnode_bits <= CLUSTER_VNODE_BITS_MAX);
    map->node_count = node_count;
    map->group_count = group_count;
    map->vnode_bits = vnode_bits;
    size_t vnodes = (size_t)1 << vnode_bits;
    map->nodes = base_alloc_zero(map->allocator, node_count * sizeof(*map->nodes));
    map->groups = base_alloc_zero(map->allocator, group_count * sizeof(*map->groups));
    map->owners = base_alloc_zero(map->allocator, vnodes * sizeof(*map->owners));
    map->epochs = base_alloc_zero(map->allocator, vnodes * sizeof(*map->epochs));
    map->targets = base_alloc_zero(map->allocator, vnodes * sizeof(*map->targets));
    map->orders = base_alloc_zero(map->allocator, vnodes * sizeof(*map->orders));
    map->decided_by = base_alloc_zero(map->allocator, vnodes * sizeof(*map->decided_by));
}

void cluster_map_copy(struct cluster_map *map, const struct cluster_map *from)
{
    TORC_ASSERT(map != from);
    cluster_map_fini(map);
    if (from->version == 0)
        return;
    cluster_map_reserve(map, from->node_count, from->group_count, from->vnode_bits);
    memcpy(map->nodes, from->nodes, from->node_count * sizeof(*map->nodes));
    memcpy(map->groups, from->groups, from->group_count * sizeof(*map->groups));
    memcpy(map->owners, from->owners, vnode_count(from) * sizeof(*map->owners));
    memcpy(map->epochs, from->epochs, vnode_count(from) * sizeof(*map->epochs));
    memcpy(map->targets, from->targets, vnode_count(from) * sizeof(*map->targets));
    memcpy(map->orders, from->orders, vnode_count(from) * sizeof(*map->orders));
    memcpy(map->decided_by, from->decided_by, vnode_count(from) * sizeof(*map->decided_by));
    map->cluster = from->cluster;
    map->version = from->version;
    map->feature_level = from->feature_level;
    map->limits = from->limits;
    map->settings = from->settings;
    map->access_version = from->access_version;
    map->keyspace_events = from->keyspace_events;
    map->quotas = from->quotas;
    map->indexes = from->indexes;
    map->indexes_version = from->indexes_version;
    map->next_replica = from->next_replica;
    map->next_group = from->next_group;
    cluster_map_set_unasked(map, from->unasked, from->unasked_count);
    cluster_map_add_former_nodes(map, from->former_nodes, from->former_node_count);
    map->moves = from->moves;
    map->balancing = from->balancing;
    map->order = from->order;
    cluster_config_copy(&map->config, &from->config, map->allocator);
    map->read_mode = from->read_mode;
    map->lease_ms = from->lease_ms;
    map->commit = from->commit;
    map->birth = from->birth;
    memcpy(map->preferred_zone, from->preferred_zone, sizeof(map->preferred_zone));
    map->recovery.begun = from->recovery.begun;
    map->recovery.ended = from->recovery.ended;
    cluster_map_set_report(map, &from->recovery.report);
}

/* Returns NULL for an empty list. */
static void *copy_list(const struct cluster_map *map, const void *items, size_t size)
{
    return size == 0 ? NULL : memcpy(base_alloc(map->allocator, size), items, size);
}

void cluster_map_set_report(struct cluster_map *map, const struct cluster_map_report *report)
{
    struct cluster_map_report *own = &map->recovery.report;
    TORC_ASSERT(report != own);
    base_free(map->allocator, own->groups, own->group_count * sizeof(*own->groups));
    base_free(map->allocator, own->times_ms, own->group_count * sizeof(*own->times_ms));
    base_free(map->allocator, own->listed, own->listed_count * sizeof(*own->listed));
    base_free(map->allocator, own->lost, own->lost_count * sizeof(*own->lost));
    *own = *report;
    own->groups = copy_list(map, own->groups, own->group_count * sizeof(*own->groups));
    own->times_ms = copy_list(map, own->times_ms, own->group_count * sizeof(*own->times_ms));
    own->listed = copy_list(map, own->listed, own->listed_count * sizeof(*own->listed));
    own->lost = copy_list(map, own->lost, own->lost_count * sizeof(*own->lost));
}

void cluster_map_set_unasked(struct cluster_map *map, const uint32_t *ids, uint32_t count)
{
    TORC_ASSERT(count <= CLUSTER_UNASKED_MAX);
    uint32_t *copy = copy_list(map, ids, count * sizeof(*ids));
    base_free(map->allocator, map->unasked, map->unasked_count * sizeof(*map->unasked));
    map->unasked = copy;
    map->unasked_count = count;
}

void cluster_map_unlist_unasked(struct cluster_map *map, uint32_t id)
{
    uint32_t ids[CLUSTER_UNASKED_MAX], count = 0;
    for (uint32_t i = 0; i < map->unasked_count; i++) {
        if (map->unasked[i] != id)
            ids[count++] = map->unasked[i];
    }
    cluster_map_set_unasked(map, ids, count);
}

/* Allocates uninitialised groups in place of the present ones, and returns those. The caller copies
 * and frees them. */
static struct cluster_map_group *exchange_groups(struct cluster_map *map, uint32_t count)
{
    struct cluster_map_group *old = map->groups;
    map->groups = base_alloc(map->allocator, count * sizeof(*map->groups));
    map->group_count = count;
    return old;
}

void cluster_map_add_group(struct cluster_map *map, const struct cluster_map_group *group)
{
    uint32_t count = map->group_count, at = count;
    TORC_ASSERT(count > 0 && count < CLUSTER_GROUPS_MAX);
    while (at > 0 && map->groups[at - 1].id > group->id)
        at--;
    TORC_ASSERT(at == 0 || map->groups[at - 1].id < group->id);
    struct cluster_map_group *old = exchange_groups(map, count + 1);
    memcpy(map->groups, old, at * sizeof(*old));
    map->groups[at] = *group;
    memcpy(map->groups + at + 1, old + at, (count - at) * sizeof(*old));
    base_free(map->allocator, old, count * sizeof(*old));
}

void cluster_map_remove_group(struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_group *removed = cluster_map_find_group(map, id);
    uint32_t count = map->group_count;
    TORC_ASSERT(removed != NULL && count > 1);
    size_t at = (size_t)(removed - map->groups);
    struct cluster_map_group *old = exchange_groups(map, count - 1);
    memcpy(map->groups, old, at * sizeof(*old));
    memcpy(map->groups + at, old + at + 1, (count - 1 - at) * sizeof(*old));
    base_free(map->allocator, old, count * sizeof(*old));
}

void cluster_map_add_node(struct cluster_map *map, const struct cluster_map_node *node)
{
    TORC_ASSERT(map->node_count < CLUSTER_MAP_NODES_MAX);
    struct cluster_map_node *old = map->nodes;
    uint32_t count = map->node_count++, at = count;
    map->nodes = base_alloc(map->allocator, map->node_count * sizeof(*old));
    memcpy(map->nodes, old, count * sizeof(*old));
    for (; at > 0 && old[at - 1].id > node->id; at--)
        map->nodes[at] = old[at - 1];
    map->nodes[at] = *node;
    base_free(map->allocator, old, count * sizeof(*old));
}

void cluster_map_remove_node(struct cluster_map *map, uint32_t id)
{
    TORC_ASSERT(cluster_map_find_node(map, id) != NULL && map->node_count > 1);
    struct cluster_map_node *old = map->nodes;
    uint32_t count = map->node_count--;
    map->nodes = base_alloc(map->allocator, map->node_count * sizeof(*old));
    for (uint32_t i = 0; i < map->node_count; i++)
        map->nodes[i] = old[old[i].id < id ? i : i + 1];
    base_free(map->allocator, old, count * sizeof(*old));
    cluster_map_add_former_nodes(map, &id, 1);
}

void cluster_map_add_former_nodes(struct cluster_map *map, const uint32_t *ids, uint32_t count)
{
    uint32_t *old = map->former_nodes, old_count = map->former_node_count;
    if (count == 0)
        return;
    map->former_node_count += count;
    map->former_nodes = base_alloc(map->allocator, map->former_node_count * sizeof(*old));
    for (uint32_t i = 0; i < map->former_node_count; i++)
        map->former_nodes[i] = i < old_count ? old[i] : ids[i - old_count];
    base_free(map->allocator, old, old_count * sizeof(*old));
}

/* ---- Rules ---- */

static const char *node_flaw(const struct cluster_map *map)
{
    static const struct wire_id none;
    for (uint32_t i = 0; i < map->node_count; i++) {
        const struct cluster_map_node *node = &map->nodes[i];
        if (node->id == 0)
            return "a node has id 0";
        if (i > 0 && node->id <= map->nodes[i - 1].id)
            return "nodes are not in ascending order of distinct ids";
        if (memcmp(&node->storage, &none, sizeof(none)) == 0)
            return "a node has no storage id";
        if (node->address[0] == '\0' || memchr(node->address, '\0', CLUSTER_ADDRESS_SIZE) == NULL)
            return "a node has no address";
        for (uint32_t j = 0; j < i; j++) {
            if (memcmp(&node->storage, &map->nodes[j].storage, sizeof(none)) == 0)
                return "two nodes have the same storage id";
            if (strcmp(node->address, map->nodes[j].address) == 0)
                return "two nodes have the same address";
        }
    }
    return NULL;
}

static const char *group_flaw(const struct cluster_map *map, const struct cluster_map_group *group)
{
    if (group->replica_count == 0 || group->replica_count > CONSENSUS_MEMBERS_MAX)
        return "a shard has no replica, or too many";
    bool voter = false;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        if (replica->id == 0 || replica->id >= map->next_replica)
            return "a replica id was never given out";
        if (i > 0 && replica->id <= group->replicas[i - 1].id)
            return "a shard's replicas are not in ascending order of distinct ids";
        if (cluster_map_find_node(map, replica->node) == NULL)
            return "a replica lies on a node that is not in the map";
        for (uint32_t j = 0; j < i; j++) {
            if (group->replicas[j].node == replica->node)
                return "two replicas of a shard lie on one node";
        }
        voter = voter || replica->voter;
    }
    return voter ? NULL : "a shard has no voter";
}

static bool is_greater(uint64_t a, uint64_t b)
{
    return a > b;
}

/* Takes ids from a heap, the greatest first, so that equal ones follow each other. Comparing all
 * pairs would take seconds for the largest map. */
static bool ids_distinct(uint64_t *ids, size_t count)
{
    for (size_t at = count / 2; at-- > 0;)
        BASE_SIFT_DOWN(ids, count, at, is_greater, BASE_SIFT_UNTRACKED);
    while (count > 1) {
        uint64_t greatest = ids[0];
        ids[0] = ids[--count];
        BASE_SIFT_DOWN(ids, count, 0, is_greater, BASE_SIFT_UNTRACKED);
        if (ids[0] == greatest)
            return false;
    }
    return true;
}

static bool replica_ids_distinct(const struct cluster_map *map)
{
    size_t capacity = (size_t)map->group_count * CONSENSUS_MEMBERS_MAX * sizeof(uint64_t);
    uint64_t *ids = base_alloc(map->allocator, capacity);
    size_t count = 0;
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t r = 0; r < map->groups[g].replica_count; r++)
            ids[count++] = map->groups[g].replicas[r].id;
    }
    bool distinct = ids_distinct(ids, count);
    base_free(map->allocator, ids, capacity);
    return distinct;
}

static const char *ring_flaw(const struct cluster_map *map)
{
    for (size_t vnode = 0; vnode < vnode_count(map); vnode++) {
        if (map->owners[vnode] == CLUSTER_PLACEMENT_GROUP)
            return "shard 0 owns a vnode";
        if (cluster_map_find_group(map, map->owners[vnode]) == NULL)
            return "a vnode's owner is not in the map";
        if (map->epochs[vnode] == 0)
            return "a vnode has epoch 0";
    }
    return NULL;
}

static const char *targets_flaw(const struct cluster_map *map)
{
    if (map->groups[map->group_count - 1].id >= map->next_group)
        return "a shard id was never given out";
    for (size_t vnode = 0; vnode < vnode_count(map); vnode++) {
        if (map->targets[vnode] == CLUSTER_PLACEMENT_GROUP)
            return "a vnode's target is shard 0";
        if (cluster_map_find_group(map, map->targets[vnode]) == NULL)
            return "a vnode's target is not in the map";
        if (map->orders[vnode] % 2 != 0)
            return "the number of an order is odd";
    }
    return NULL;
}

static const char *closing_flaw(const struct cluster_map *map)
{
    if (map->groups[0].closing)
        return "shard 0 is being removed";
    for (size_t vnode = 0; vnode < vnode_count(map); vnode++) {
        if (cluster_map_find_group(map, map->targets[vnode])->closing)
            return "a vnode is to move to a shard that is being removed";
    }
    for (uint32_t i = 0; i < map->unasked_count; i++) {
        uint32_t id = map->unasked[i];
        if (id <= (i == 0 ? 0 : map->unasked[i - 1]) || id >= map->next_group ||
            cluster_map_find_group(map, id) != NULL)
            return CLUSTER_LEVEL_TEXT("the list of shards removed below feature level ", CLOSES,
                                      " has an id that is out of order, unknown or in the map");
    }
    return NULL;
}

bool cluster_map_limits_fit(const struct wire_limits *limits)
{
    return limits->key_size_max > 0 && limits->key_size_max <= UINT16_MAX &&
           limits->value_size_max > 0 && limits->request_size_max > limits->value_size_max;
}

bool cluster_source_fits(const char *source)
{
    size_t size = 0;
    while (source[size] >= ' ' && source[size] <= '~')
        size++;
    return source[size] == '\0' && size < CLUSTER_SOURCE_SIZE;
}

bool cluster_label_fits(const char *label, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        char c = label[i];
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '.' || c == '-' || c == '_'))
            return c == '\0';
    }
    return false;
}

const char *cluster_map_route_flaw(const struct cluster_map *map)
{
    if (map->version == 0 || map->owners == NULL)
        return "the map is empty";
    if (!cluster_map_limits_fit(&map->limits))
        return "the limits allow keys of more than 65535 bytes, or requests that are smaller than "
               "a value";
    if (map->groups[0].id != CLUSTER_PLACEMENT_GROUP)
        return "shard 0 is missing";
    const char *flaw = node_flaw(map);
    for (uint32_t i = 0; i < map->group_count && flaw == NULL; i++) {
        if (i > 0 && map->groups[i].id <= map->groups[i - 1].id)
            return "shards are not in ascending order of distinct ids";
        flaw = group_flaw(map, &map->groups[i]);
    }
    return flaw == NULL ? ring_flaw(map) : flaw;
}

static const char *members_flaw(const struct cluster_map *map)
{
    for (uint32_t i = 0; i < map->node_count; i++) {
        if ((uint32_t)map->nodes[i].state > CLUSTER_NODE_REMOVED)
            return "a node's state is unknown";
    }
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        uint32_t staying = 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if ((uint32_t)group->replicas[i].fate > CLUSTER_REBUILDS)
                return "a replica's fate is unknown";
            staying += group->replicas[i].fate == CLUSTER_STAYS;
        }
        if (staying == 0)
            return "no replica of a shard stays";
        if (group->order > 0 && (map->feature_level < CLUSTER_LEVEL_MEMBERS || map->version == 1))
            return CLUSTER_LEVEL_TEXT("a shard's members have changed, in an initial configuration "
                                      "or below feature level ",
                                      MEMBERS, "");
    }
    return NULL;
}

uint32_t cluster_protocols_level(uint32_t consensus, uint32_t commit)
{
    if (consensus < CLUSTER_CONSENSUS_PAXOS || consensus > CLUSTER_CONSENSUS_RAFT ||
        commit > CLUSTER_COMMIT_THREE_PHASE)
        return 0;
    return consensus == CLUSTER_CONSENSUS_PAXOS && commit == CLUSTER_COMMIT_TWO_PHASE
               ? TORC_LEVEL_MIN
               : CLUSTER_LEVEL_PROTOCOLS;
}

static const char *protocols_flaw(const struct cluster_map *map)
{
    for (uint32_t i = 0; i < map->group_count; i++) {
        uint32_t level = cluster_protocols_level(map->groups[i].consensus, map->commit);
        if (level == 0)
            return "a shard's consensus or the cluster's commit protocol is unknown";
        if (level > TORC_LEVEL_MIN && level > map->feature_level)
            return CLUSTER_LEVEL_TEXT("Raft and three-phase commit need feature level ", PROTOCOLS,
                                      "");
    }
    return NULL;
}

static const char *places_flaw(const struct cluster_map *map)
{
    bool has_labels = map->preferred_zone[0] != '\0';
    bool labels_fit = cluster_label_fits(map->preferred_zone, CLUSTER_ZONE_SIZE);
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        has_labels |= node->host[0] != '\0' || node->zone[0] != '\0';
        labels_fit &= cluster_label_fits(node->host, CLUSTER_HOST_SIZE) &&
                      cluster_label_fits(node->zone, CLUSTER_ZONE_SIZE);
        if (map->feature_level < CLUSTER_LEVEL_PLACES &&
            strlen(node->address) >= CLUSTER_SHORT_ADDRESS_SIZE)
            return CLUSTER_LEVEL_TEXT("an address of more than 63 bytes needs feature level ",
                                      PLACES, "");
    }
    if (has_labels && map->feature_level < CLUSTER_LEVEL_PLACES)
        return CLUSTER_LEVEL_TEXT("hosts and zones need feature level ", PLACES, "");
    return labels_fit ? NULL : "a host or a zone may have only letters, digits, '.', '-' and '_'";
}

static bool is_ascending(const uint32_t *ids, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++) {
        if (ids[i] <= ids[i - 1])
            return false;
    }
    return true;
}

static const char *recovery_flaw(const struct cluster_map *map)
{
    const struct cluster_map_recovery *recovery = &map->recovery;
    const struct cluster_map_report *report = &recovery->report;
    if (recovery->begun > 0 && (map->feature_level < CLUSTER_LEVEL_PLACES || map->version == 1))
        return CLUSTER_LEVEL_TEXT(
            "a recovery has begun, in an initial configuration or below feature level ", PLACES,
            "");
    if (recovery->begun > CLUSTER_RECOVERIES_MAX || recovery->ended > recovery->begun)
        return "the number of a recovery is too high";
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (node->lost && (recovery->begun == 0 || node->state != CLUSTER_NODE_REMOVED))
            return "a node is lost without a recovery, or is lost and not removed";
    }
    if (!is_ascending(report->groups, report->group_count) ||
        !is_ascending(report->listed, report->listed_count) ||
        !is_ascending(report->lost, report->lost_count))
        return "a list in the report of a recovery is not in ascending order";
    if (report->listed_count > 0 && report->listed[report->listed_count - 1] >= vnode_count(map))
        return "the report of a recovery lists a vnode that the ring does not have";
    return NULL;
}

static const char *balancing_flaw(const struct cluster_map *map)
{
    const struct cluster_balancing *balancing = &map->balancing;
    bool is_used = !cluster_balancing_is_unused(balancing);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        if (group->has_weight && (g == 0 || group->weight > CLUSTER_WEIGHT_MAX))
            return "shard 0 has a weight, or a weight is above a million";
        is_used |= group->has_weight || group->wanted_leader != 0;
    }
    if (is_used && map->feature_level < CLUSTER_LEVEL_BALANCE)
        return CLUSTER_LEVEL_TEXT("the map says how the cluster is balanced, below feature level ",
                                  BALANCE, "");
    const char *flaw = cluster_balancing_flaw(balancing);
    for (size_t vnode = 0; flaw == NULL && vnode < vnode_count(map); vnode++) {
        if (map->decided_by[vnode] != 0 &&
            cluster_balancing_find(balancing, map->decided_by[vnode]) == NULL)
            flaw = "a vnode names a decision that the map does not have";
    }
    return flaw;
}

const char *cluster_map_flaw(const struct cluster_map *map)
{
    const char *flaw = cluster_map_route_flaw(map);
    if (flaw != NULL)
        return flaw;
    if (map->read_mode != CONSENSUS_READ_QUORUM && map->read_mode != CONSENSUS_READ_LEASE)
        return "the read mode is not one that this version serves (1: quorum, 2: lease)";
    if ((map->read_mode == CONSENSUS_READ_LEASE) != (map->lease_ms > 0))
        return "a lease is given without the read mode of leases, or the mode without a lease";
    if (map->lease_ms > CLUSTER_LEASE_MS_MAX)
        return "the lease is longer than a minute";
    if (!replica_ids_distinct(map))
        return "two replicas have the same id";
    if (map->settings.version > 0 && (map->feature_level < CLUSTER_LEVEL_GUARDS ||
                                      !cluster_map_limits_fit(&map->settings.first_limits)))
        return CLUSTER_LEVEL_TEXT("the settings have changed below feature level ", GUARDS,
                                  ", or the first limits fit nothing");
    /* Version 1 may name a record: a recovery stores the newest record with the newest map, however old that is. */
    if (map->access_version > 0 && map->feature_level < CLUSTER_LEVEL_ACCESS)
        return CLUSTER_LEVEL_TEXT("there is an access record below feature level ", ACCESS, "");
    if (map->keyspace_events != 0 && map->feature_level < CLUSTER_LEVEL_CACHES)
        return CLUSTER_LEVEL_TEXT("keyspace notifications are on below feature level ", CACHES, "");
    if (map->config.version > 0 && (map->feature_level < CLUSTER_LEVEL_CONFIG || map->version == 1))
        return CLUSTER_LEVEL_TEXT(
            "settings are stored, in an initial configuration or below feature level ", CONFIG, "");
    if (map->order.number > 0 && (map->feature_level < CLUSTER_LEVEL_ORDERS || map->version == 1))
        return CLUSTER_LEVEL_TEXT(
            "there is an order, in an initial configuration or below feature level ", ORDERS, "");
    if (map->indexes.count > 0 && map->feature_level < CLUSTER_LEVEL_COSTS)
        return CLUSTER_LEVEL_TEXT("there is an index of names below feature level ", COSTS, "");
    if (map->quotas.count > 0 && map->feature_level < CLUSTER_LEVEL_SAFE)
        return CLUSTER_LEVEL_TEXT("there is a quota below feature level ", SAFE, "");
    if (cluster_order_has_one_step(&map->order) && map->feature_level < CLUSTER_LEVEL_SAFE)
        return CLUSTER_LEVEL_TEXT("there is an order of one step below feature level ", SAFE, "");
    flaw = protocols_flaw(map);
    if (flaw == NULL)
        flaw = members_flaw(map);
    if (flaw == NULL)
        flaw = places_flaw(map);
    if (flaw == NULL)
        flaw = recovery_flaw(map);
    if (flaw == NULL)
        flaw = balancing_flaw(map);
    if (flaw == NULL && map->feature_level >= CLUSTER_LEVEL_MOVES)
        flaw = targets_flaw(map);
    return flaw == NULL && map->feature_level >= CLUSTER_LEVEL_CLOSES ? closing_flaw(map) : flaw;
}

/* ---- Looking ---- */

const struct cluster_map_node *cluster_map_find_node(const struct cluster_map *map, uint32_t id)
{
    for (uint32_t i = 0; i < map->node_count; i++) {
        if (map->nodes[i].id == id)
            return &map->nodes[i];
    }
    return NULL;
}

bool cluster_map_had_node(const struct cluster_map *map, uint32_t id)
{
    for (uint32_t i = 0; i < map->former_node_count; i++) {
        if (map->former_nodes[i] == id)
            return true;
    }
    return cluster_map_find_node(map, id) != NULL;
}

bool cluster_node_has_address(const struct cluster_map_node *node)
{
    return memcmp(node->address, CLUSTER_NO_ADDRESS, sizeof(CLUSTER_NO_ADDRESS) - 1) != 0;
}

const struct cluster_map_group *cluster_map_find_group(const struct cluster_map *map, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, map->group_count, map->groups[i].id < id);
    return at < map->group_count && map->groups[at].id == id ? &map->groups[at] : NULL;
}

bool cluster_map_has_closed(const struct cluster_map *map, uint32_t id)
{
    if (map->version == 0 || map->feature_level < CLUSTER_LEVEL_CLOSES || id == 0 ||
        id >= map->next_group || cluster_map_find_group(map, id) != NULL)
        return false;
    uint32_t i = 0;
    while (i < map->unasked_count && map->unasked[i] != id)
        i++;
    return i == map->unasked_count;
}

struct cluster_map_replica *cluster_map_find_replica(struct cluster_map *map, uint64_t id)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            if (map->groups[g].replicas[i].id == id)
                return &map->groups[g].replicas[i];
        }
    }
    return NULL;
}

const struct cluster_map_replica *cluster_map_replica_on(const struct cluster_map_group *group,
                                                         uint32_t node)
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].node == node)
            return &group->replicas[i];
    }
    return NULL;
}

bool cluster_map_has_replicas_on(const struct cluster_map *map, uint32_t node)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (cluster_map_replica_on(&map->groups[g], node) != NULL)
            return true;
    }
    return false;
}

bool cluster_map_is_place(const struct cluster_map *map, const struct cluster_map_replica *replica)
{
    return !replica->used && replica->fate == CLUSTER_STAYS &&
           cluster_map_find_node(map, replica->node)->lost;
}

uint32_t cluster_map_members(const struct cluster_map_group *group,
                             struct consensus_member ret_members[CONSENSUS_MEMBERS_MAX])
{
    for (uint32_t i = 0; i < group->replica_count; i++) {
        const struct cluster_map_replica *replica = &group->replicas[i];
        ret_members[i] = (struct consensus_member){
            .replica = replica->id, .node = replica->node, .voter = replica->voter};
    }
    return group->replica_count;
}
