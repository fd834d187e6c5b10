#include "ring/cluster/codec.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/balancing_codec.h"
#include "ring/cluster/config_codec.h"
#include "ring/cluster/order_codec.h"

/* ---- The map ---- */

/* A map's message and all that it points to. map_message_free frees it. */
struct map_message {
    Torc__Wire__Map map;
    Torc__Wire__Ring ring;
    Torc__Wire__Limits limits, first_limits;
    Torc__Wire__MapSettings settings;
    Torc__Wire__MoveSettings moves;
    Torc__Wire__MapRecovery recovery;
    Torc__Wire__RecoveryReport report;
    struct cluster_balancing_message balancing;
    struct cluster_config_message config;
    Torc__Wire__Order order;
    Torc__Wire__ShardWish shard_wish;
    Torc__Wire__Quotas quotas;
    uint8_t indexes[WIRE_INDEXES_SIZE_MAX];
    Torc__Wire__Node *nodes, **node_list;
    Torc__Wire__Group *groups, **group_list;
    Torc__Wire__Replica *replicas, **replica_list;
};

static ProtobufCBinaryData id_bytes(const struct wire_id *id)
{
    return (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = (uint8_t *)(uintptr_t)id->bytes};
}

Torc__Wire__Limits cluster_limits_message(const struct wire_limits *limits)
{
    Torc__Wire__Limits message = TORC__WIRE__LIMITS__INIT;
    message.key_size_max = limits->key_size_max;
    message.value_size_max = limits->value_size_max;
    message.request_size_max = limits->request_size_max;
    return message;
}

void cluster_group_message(const struct cluster_map_group *from, Torc__Wire__Group *group,
                           Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX],
                           Torc__Wire__Replica *list[CONSENSUS_MEMBERS_MAX])
{
    torc__wire__group__init(group);
    group->id = from->id;
    group->consensus = from->consensus;
    group->closing = from->closing;
    group->added_by = from->added_by;
    group->order = from->order;
    group->reported_slot = from->reported_slot;
    group->n_replicas = from->replica_count;
    group->replicas = list;
    for (uint32_t i = 0; i < from->replica_count; i++) {
        torc__wire__replica__init(&replicas[i]);
        replicas[i].id = from->replicas[i].id;
        replicas[i].node = from->replicas[i].node;
        replicas[i].voter = from->replicas[i].voter;
        replicas[i].used = from->replicas[i].used;
        replicas[i].used_by = from->replicas[i].used_by;
        replicas[i].fate = from->replicas[i].fate;
        list[i] = &replicas[i];
    }
}

/* Adds the fields that maps have from CLUSTER_LEVEL_MOVES on. */
static void map_message_moves(const struct cluster_map *map, struct map_message *message)
{
    torc__wire__move_settings__init(&message->moves);
    message->moves.paused = map->moves.paused;
    message->moves.bytes_max = map->moves.bytes_max;
    message->map.moves = &message->moves;
    message->map.next_group = map->next_group;
    message->ring.n_targets = message->ring.n_orders = message->ring.n_owners;
    message->ring.targets = map->targets;
    message->ring.orders = map->orders;
    message->map.unasked = map->unasked;
    message->map.n_unasked = map->unasked_count;
    message->map.former_nodes = map->former_nodes;
    message->map.n_former_nodes = map->former_node_count;
}

static void map_message_settings(const struct cluster_map *map, struct map_message *message)
{
    torc__wire__map_settings__init(&message->settings);
    message->first_limits = cluster_limits_message(&map->settings.first_limits);
    message->settings.version = map->settings.version;
    message->settings.first_limits = &message->first_limits;
    message->settings.loading = (char *)(uintptr_t)map->settings.loading;
    message->settings.string_size_max = map->settings.string_size_max;
    message->settings.mark = map->settings.mark;
    message->settings.history = map->settings.history.id;
    message->settings.journal_size_max = map->settings.history.journal_size_max;
    message->settings.archive = (char *)(uintptr_t)map->settings.archive;
    message->map.settings = &message->settings;
}

static void map_message_recovery(const struct cluster_map *map, struct map_message *message)
{
    const struct cluster_map_report *report = &map->recovery.report;
    torc__wire__map_recovery__init(&message->recovery);
    torc__wire__recovery_report__init(&message->report);
    message->report.ended_ms = report->ended_ms;
    message->report.n_groups = message->report.n_times_ms = report->group_count;
    message->report.groups = report->groups;
    message->report.times_ms = report->times_ms;
    message->report.n_listed = report->listed_count;
    message->report.listed = report->listed;
    message->report.n_lost = report->lost_count;
    message->report.lost = report->lost;
    message->recovery.begun = map->recovery.begun;
    message->recovery.ended = map->recovery.ended;
    message->recovery.report = &message->report;
    message->map.recovery = &message->recovery;
}

static void map_message_build(const struct cluster_map *map, const struct base_allocator *allocator,
                              struct map_message *message)
{
    torc__wire__map__init(&message->map);
    torc__wire__ring__init(&message->ring);
    message->limits = cluster_limits_message(&map->limits);
    message->nodes = base_alloc(allocator, map->node_count * sizeof(*message->nodes));
    message->node_list = base_alloc(allocator, map->node_count * sizeof(*message->node_list));
    for (uint32_t i = 0; i < map->node_count; i++) {
        Torc__Wire__Node *node = message->node_list[i] = &message->nodes[i];
        torc__wire__node__init(node);
        node->id = map->nodes[i].id;
        node->storage = id_bytes(&map->nodes[i].storage);
        node->address = map->nodes[i].address;
        node->state = map->nodes[i].state;
        node->joined = map->nodes[i].joined;
        node->lost = map->nodes[i].lost;
        node->host = map->nodes[i].host;
        node->zone = map->nodes[i].zone;
    }
    message->groups = base_alloc(allocator, map->group_count * sizeof(*message->groups));
    message->group_list = base_alloc(allocator, map->group_count * sizeof(*message->group_list));
    size_t replicas_max = (size_t)map->group_count * CONSENSUS_MEMBERS_MAX;
    message->replicas = base_alloc(allocator, replicas_max * sizeof(*message->replicas));
    message->replica_list = base_alloc(allocator, replicas_max * sizeof(*message->replica_list));
    for (uint32_t i = 0; i < map->group_count; i++) {
        message->group_list[i] = &message->groups[i];
        cluster_group_message(&map->groups[i], &message->groups[i],
                              &message->replicas[i * CONSENSUS_MEMBERS_MAX],
                              &message->replica_list[i * CONSENSUS_MEMBERS_MAX]);
    }
    message->ring.vnode_bits = map->vnode_bits;
    message->ring.n_owners = message->ring.n_epochs = (size_t)1 << map->vnode_bits;
    message->ring.owners = map->owners;
    message->ring.epochs = map->epochs;
    message->map.cluster = id_bytes(&map->cluster);
    message->map.version = map->version;
    message->map.feature_level = map->feature_level;
    message->map.n_nodes = map->node_count;
    message->map.nodes = message->node_list;
    message->map.n_groups = map->group_count;
    message->map.groups = message->group_list;
    message->map.ring = &message->ring;
    message->map.limits = &message->limits;
    message->map.next_replica = map->next_replica;
    message->map.read_mode = map->read_mode;
    message->map.lease_ms = map->lease_ms;
    message->map.commit = map->commit;
    message->map.access_version = map->access_version;
    message->map.keyspace_events = map->keyspace_events;
    message->map.indexes = (ProtobufCBinaryData){
        .len = wire_indexes_write(message->indexes, &map->indexes), .data = message->indexes};
    message->map.indexes_version = map->indexes_version;
    message->quotas = cluster_quotas_message(&map->quotas);
    message->map.quotas = map->quotas.count > 0 ? &message->quotas : NULL;
    message->map.preferred_zone = (char *)(uintptr_t)map->preferred_zone;
    if (map->feature_level >= CLUSTER_LEVEL_MOVES)
        map_message_moves(map, message);
    if (map->settings.version > 0)
        map_message_settings(map, message);
    if (map->recovery.begun > 0)
        map_message_recovery(map, message);
    message->order = cluster_order_message(&map->order, &message->shard_wish);
    message->map.order = map->order.number > 0 ? &message->order : NULL;
    message->map.balancing = cluster_balancing_message_init(&message->balancing, map, allocator);
    message->map.config = cluster_config_message_init(&message->config, &map->config, allocator);
}

static void map_message_free(const struct cluster_map *map, const struct base_allocator *allocator,
                             struct map_message *message)
{
    size_t replicas_max = (size_t)map->group_count * CONSENSUS_MEMBERS_MAX;
    cluster_balancing_message_fini(&message->balancing, allocator);
    cluster_config_message_fini(&message->config, allocator);
    base_free(allocator, message->nodes, map->node_count * sizeof(*message->nodes));
    base_free(allocator, message->node_list, map->node_count * sizeof(*message->node_list));
    base_free(allocator, message->groups, map->group_count * sizeof(*message->groups));
    base_free(allocator, message->group_list, map->group_count * sizeof(*message->group_list));
    base_free(allocator, message->replicas, replicas_max * sizeof(*message->replicas));
    base_free(allocator, message->replica_list, replicas_max * sizeof(*message->replica_list));
}

void cluster_map_encode(const struct cluster_map *map, const struct base_allocator *allocator,
                        struct base_bytes *ret_bytes)
{
    TORC_ASSERT(map->version > 0);
    struct map_message message;
    map_message_build(map, allocator, &message);
    size_t size = torc__wire__map__get_packed_size(&message.map);
    uint8_t *bytes = base_alloc(allocator, size);
    torc__wire__map__pack(&message.map, bytes);
    map_message_free(map, allocator, &message);
    *ret_bytes = base_bytes_of(bytes, size);
}

static bool id_read(ProtobufCBinaryData bytes, struct wire_id *ret_id)
{
    if (bytes.len != WIRE_ID_SIZE)
        return false;
    memcpy(ret_id->bytes, bytes.data, WIRE_ID_SIZE);
    return true;
}

static bool text_read(const char *text, char *ret_text, size_t size)
{
    size_t length = strlen(text);
    if (length >= size)
        return false;
    memcpy(ret_text, text, length + 1);
    return true;
}

bool cluster_node_read(const Torc__Wire__Node *message, struct cluster_map_node *ret_node)
{
    if (message->address[0] == '\0' ||
        !text_read(message->address, ret_node->address, CLUSTER_ADDRESS_SIZE) ||
        !text_read(message->host, ret_node->host, CLUSTER_HOST_SIZE) ||
        !text_read(message->zone, ret_node->zone, CLUSTER_ZONE_SIZE))
        return false;
    ret_node->id = message->id;
    ret_node->state = (enum cluster_node_state)message->state;
    ret_node->joined = message->joined != 0;
    ret_node->lost = message->lost != 0;
    return id_read(message->storage, &ret_node->storage);
}

bool cluster_group_read(const Torc__Wire__Group *message, struct cluster_map_group *ret_group)
{
    if (message->n_replicas > CONSENSUS_MEMBERS_MAX)
        return false;
    /* The weight and the wanted leader are not in this message. */
    *ret_group = (struct cluster_map_group){.id = message->id};
    ret_group->consensus = message->consensus;
    ret_group->closing = message->closing != 0;
    ret_group->added_by = message->added_by;
    ret_group->order = message->order;
    ret_group->reported_slot = message->reported_slot;
    ret_group->replica_count = (uint32_t)message->n_replicas;
    for (uint32_t i = 0; i < ret_group->replica_count; i++) {
        const Torc__Wire__Replica *replica = message->replicas[i];
        ret_group->replicas[i] =
            (struct cluster_map_replica){.id = replica->id,
                                         .node = replica->node,
                                         .voter = replica->voter,
                                         .fate = (enum cluster_fate)replica->fate,
                                         .used = replica->used,
                                         .used_by = replica->used_by};
    }
    return true;
}

bool cluster_members_read(Torc__Wire__Replica *const *list, size_t count,
                          struct consensus_members *ret_members)
{
    if (count == 0 || count > CONSENSUS_MEMBERS_MAX)
        return false;
    *ret_members = (struct consensus_members){.count = (uint32_t)count};
    for (size_t i = 0; i < count; i++) {
        ret_members->list[i] = (struct consensus_member){
            .replica = list[i]->id, .node = list[i]->node, .voter = list[i]->voter != 0};
        if (list[i]->joining)
            ret_members->swap.joining = list[i]->id;
        if (list[i]->leaving)
            ret_members->swap.leaving = list[i]->id;
    }
    return true;
}

struct wire_limits cluster_limits_read(const Torc__Wire__Limits *message)
{
    return (struct wire_limits){.key_size_max = message->key_size_max,
                                .value_size_max = message->value_size_max,
                                .request_size_max = message->request_size_max};
}

static bool map_sizes_fit(const Torc__Wire__Map *message)
{
    const Torc__Wire__Ring *ring = message->ring;
    return message->n_nodes > 0 && message->n_nodes <= CLUSTER_MAP_NODES_MAX &&
           message->n_groups > 0 && message->n_groups <= CLUSTER_GROUPS_MAX && ring != NULL &&
           message->limits != NULL && ring->vnode_bits <= CLUSTER_VNODE_BITS_MAX &&
           ring->n_owners == (size_t)1 << ring->vnode_bits && ring->n_epochs == ring->n_owners &&
           (ring->n_targets == 0 || ring->n_targets == ring->n_owners) &&
           message->n_unasked <= CLUSTER_UNASKED_MAX &&
           message->n_former_nodes <= CLUSTER_FORMER_NODES_MAX;
}

/* Reads the fields that maps have from CLUSTER_LEVEL_MOVES on. For an earlier map it sets them so
 * that nothing moves. */
static bool map_read_moves(const Torc__Wire__Map *message, struct cluster_map *ret_map)
{
    const Torc__Wire__Ring *ring = message->ring;
    bool moves = message->feature_level >= CLUSTER_LEVEL_MOVES;
    const uint32_t *targets = moves ? ring->targets : ring->owners;
    if (moves && (ring->n_targets != ring->n_owners || ring->n_orders != ring->n_owners))
        return false;
    memcpy(ret_map->targets, targets, ring->n_owners * sizeof(*ret_map->targets));
    if (!moves) {
        ret_map->next_group = ret_map->groups[ret_map->group_count - 1].id + 1;
        return true;
    }
    memcpy(ret_map->orders, ring->orders, ring->n_owners * sizeof(*ret_map->orders));
    ret_map->next_group = message->next_group;
    cluster_map_set_unasked(ret_map, message->unasked, (uint32_t)message->n_unasked);
    cluster_map_add_former_nodes(ret_map, message->former_nodes, (uint32_t)message->n_former_nodes);
    if (message->moves != NULL)
        ret_map->moves = (struct cluster_map_moves){.paused = message->moves->paused,
                                                    .bytes_max = message->moves->bytes_max};
    return true;
}

static bool settings_read(const Torc__Wire__MapSettings *message,
                          struct cluster_map_settings *ret_settings)
{
    if (message == NULL)
        return true;
    if (message->version == 0 || message->first_limits == NULL ||
        message->string_size_max > WIRE_STRING_SIZE_MAX || !cluster_source_fits(message->loading) ||
        !cluster_source_fits(message->archive) || message->mark >= WIRE_MARK_COUNT ||
        (message->mark != 0 && message->loading[0] == '\0') ||
        (message->history == 0) != (message->journal_size_max == 0) ||
        (message->history == 0) != (message->archive[0] == '\0'))
        return false;
    ret_settings->mark = (enum wire_mark)message->mark;
    ret_settings->history = (struct wire_history){message->history, message->journal_size_max};
    memcpy(ret_settings->archive, message->archive, strlen(message->archive) + 1);
    ret_settings->version = message->version;
    ret_settings->string_size_max = message->string_size_max;
    ret_settings->first_limits = cluster_limits_read(message->first_limits);
    memcpy(ret_settings->loading, message->loading, strlen(message->loading) + 1);
    return true;
}

bool cluster_report_read(const Torc__Wire__RecoveryReport *message, struct cluster_map *map)
{
    if (message == NULL || message->n_groups > CLUSTER_GROUPS_MAX ||
        message->n_times_ms != message->n_groups || message->n_lost > CLUSTER_MAP_NODES_MAX ||
        message->n_listed > (size_t)1 << map->vnode_bits)
        return false;
    cluster_map_set_report(map, &(struct cluster_map_report){
                                    .ended_ms = message->ended_ms,
                                    .group_count = (uint32_t)message->n_groups,
                                    .listed_count = (uint32_t)message->n_listed,
                                    .lost_count = (uint32_t)message->n_lost,
                                    .groups = message->groups,
                                    .times_ms = message->times_ms,
                                    .listed = message->listed,
                                    .lost = message->lost,
                                });
    return true;
}

static bool recovery_read(const Torc__Wire__MapRecovery *message, struct cluster_map *ret_map)
{
    if (message == NULL)
        return true;
    ret_map->recovery.begun = message->begun;
    ret_map->recovery.ended = message->ended;
    return message->begun > 0 && cluster_report_read(message->report, ret_map);
}

static bool indexes_read(const Torc__Wire__Map *message, struct cluster_map *ret_map)
{
    ret_map->indexes_version = message->indexes_version;
    return wire_indexes_read(base_bytes_of(message->indexes.data, message->indexes.len),
                             &ret_map->indexes);
}

/* Reads everything but the fields of map_read_moves, recovery_read and indexes_read. */
static bool map_read_routes(const Torc__Wire__Map *message, struct cluster_map *ret_map)
{
    if (!map_sizes_fit(message) || !id_read(message->cluster, &ret_map->cluster))
        return false;
    cluster_map_reserve(ret_map, (uint32_t)message->n_nodes, (uint32_t)message->n_groups,
                        message->ring->vnode_bits);
    ret_map->version = message->version;
    ret_map->feature_level = message->feature_level;
    ret_map->limits = cluster_limits_read(message->limits);
    ret_map->next_replica = message->next_replica;
    ret_map->read_mode = message->read_mode;
    ret_map->lease_ms = message->lease_ms;
    ret_map->commit = message->commit;
    ret_map->access_version = message->access_version;
    ret_map->keyspace_events = message->keyspace_events;
    for (uint32_t i = 0; i < ret_map->node_count; i++) {
        if (!cluster_node_read(message->nodes[i], &ret_map->nodes[i]))
            return false;
    }
    for (uint32_t i = 0; i < ret_map->group_count; i++) {
        if (!cluster_group_read(message->groups[i], &ret_map->groups[i]))
            return false;
    }
    size_t vnodes = message->ring->n_owners;
    memcpy(ret_map->owners, message->ring->owners, vnodes * sizeof(*ret_map->owners));
    memcpy(ret_map->epochs, message->ring->epochs, vnodes * sizeof(*ret_map->epochs));
    return text_read(message->preferred_zone, ret_map->preferred_zone, CLUSTER_ZONE_SIZE) &&
           settings_read(message->settings, &ret_map->settings) &&
           cluster_quotas_read(message->quotas, &ret_map->quotas);
}

/* Replaces the map by the new one if that is good. */
static enum torc_status replace(struct cluster_map *map, struct cluster_map *read, bool good)
{
    if (!good) {
        cluster_map_fini(read);
        return TORC_MALFORMED;
    }
    cluster_map_fini(map);
    *map = *read;
    return TORC_OK;
}

enum torc_status cluster_map_read(const Torc__Wire__Map *message, struct cluster_map *map)
{
    struct cluster_map read;
    cluster_map_init(&read, map->allocator);
    bool good = message != NULL && map_read_routes(message, &read) &&
                recovery_read(message->recovery, &read) && map_read_moves(message, &read) &&
                indexes_read(message, &read) && cluster_balancing_read(message->balancing, &read) &&
                cluster_config_read(message->config, &read.config, read.allocator) &&
                (message->order == NULL || cluster_order_read(message->order, &read.order)) &&
                cluster_map_flaw(&read) == NULL;
    return replace(map, &read, good);
}

enum torc_status cluster_map_read_routes(const Torc__Wire__Map *message, struct cluster_map *map)
{
    struct cluster_map read;
    cluster_map_init(&read, map->allocator);
    bool good =
        message != NULL && map_read_routes(message, &read) && cluster_map_route_flaw(&read) == NULL;
    return replace(map, &read, good);
}

enum torc_status cluster_map_decode(struct base_bytes bytes, struct cluster_map *map)
{
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    if (message == NULL)
        return TORC_MALFORMED;
    enum torc_status status = cluster_map_read(message, map);
    torc__wire__map__free_unpacked(message, NULL);
    return status;
}

/* ---- The birth of a replica ---- */

/* Whether the first map gave the vnode to the group. A vnode that moved to the group later has a
 * higher epoch, and a new replica learns of it from the log. */
static bool is_born_with(const struct cluster_map *map, size_t vnode, uint32_t group)
{
    return map->owners[vnode] == group && map->epochs[vnode] == 1;
}

void cluster_birth_of(const struct cluster_map *map, uint32_t group,
                      const struct base_allocator *allocator, struct cluster_birth *ret_birth)
{
    const struct cluster_map_group *found = cluster_map_find_group(map, group);
    TORC_ASSERT(found != NULL);
    *ret_birth = (struct cluster_birth){.group = *found,
                                        .vnode_bits = map->vnode_bits,
                                        .limits = *cluster_map_first_limits(map),
                                        .lease_ms = map->lease_ms,
                                        .commit = map->commit,
                                        .allocator = allocator};
    size_t vnodes = (size_t)1 << map->vnode_bits;
    for (size_t vnode = 0; vnode < vnodes; vnode++)
        ret_birth->vnode_count += is_born_with(map, vnode, group);
    if (ret_birth->vnode_count == 0)
        return;
    ret_birth->vnodes = base_alloc(allocator, ret_birth->vnode_count * sizeof(uint32_t));
    uint32_t count = 0;
    for (size_t vnode = 0; vnode < vnodes; vnode++) {
        if (is_born_with(map, vnode, group))
            ret_birth->vnodes[count++] = (uint32_t)vnode;
    }
}

void cluster_birth_fini(struct cluster_birth *birth)
{
    base_free(birth->allocator, birth->vnodes, birth->vnode_count * sizeof(uint32_t));
    *birth = (struct cluster_birth){.allocator = birth->allocator};
}

void cluster_birth_encode(const struct cluster_birth *birth, const struct base_allocator *allocator,
                          struct base_bytes *ret_bytes)
{
    Torc__Wire__Replica replicas[CONSENSUS_MEMBERS_MAX], *list[CONSENSUS_MEMBERS_MAX];
    Torc__Wire__Group group;
    cluster_group_message(&birth->group, &group, replicas, list);
    Torc__Wire__Limits limits = cluster_limits_message(&birth->limits);
    Torc__Wire__Birth message = TORC__WIRE__BIRTH__INIT;
    message.group = &group;
    message.vnode_bits = birth->vnode_bits;
    message.n_vnodes = birth->vnode_count;
    message.vnodes = birth->vnodes;
    message.limits = &limits;
    message.first_entry_hash = birth->first_entry_hash;
    message.lease_ms = birth->lease_ms;
    message.commit = birth->commit;
    message.made_ms = birth->made_ms;
    size_t size = torc__wire__birth__get_packed_size(&message);
    uint8_t *bytes = base_alloc(allocator, size);
    torc__wire__birth__pack(&message, bytes);
    *ret_bytes = base_bytes_of(bytes, size);
}

static bool birth_read(const Torc__Wire__Birth *message, struct cluster_birth *birth)
{
    if (message->group == NULL || message->limits == NULL ||
        message->vnode_bits > CLUSTER_VNODE_BITS_MAX ||
        !cluster_group_read(message->group, &birth->group))
        return false;
    size_t vnodes = (size_t)1 << message->vnode_bits;
    if (message->n_vnodes > vnodes)
        return false;
    birth->vnode_bits = message->vnode_bits;
    birth->limits = cluster_limits_read(message->limits);
    if (!cluster_map_limits_fit(&birth->limits))
        return false;
    birth->first_entry_hash = message->first_entry_hash;
    birth->made_ms = message->made_ms;
    birth->lease_ms = message->lease_ms;
    birth->commit = message->commit;
    if (birth->lease_ms > CLUSTER_LEASE_MS_MAX ||
        cluster_protocols_level(birth->group.consensus, birth->commit) == 0)
        return false;
    if (message->n_vnodes == 0)
        return true;
    birth->vnode_count = (uint32_t)message->n_vnodes;
    birth->vnodes = base_alloc(birth->allocator, birth->vnode_count * sizeof(uint32_t));
    memcpy(birth->vnodes, message->vnodes, birth->vnode_count * sizeof(uint32_t));
    for (uint32_t i = 0; i < birth->vnode_count; i++) {
        if (birth->vnodes[i] >= vnodes)
            return false;
    }
    return true;
}

enum torc_status cluster_birth_decode(struct base_bytes bytes,
                                      const struct base_allocator *allocator,
                                      struct cluster_birth *ret_birth)
{
    Torc__Wire__Birth *message = torc__wire__birth__unpack(NULL, bytes.size, bytes.data);
    if (message == NULL)
        return TORC_MALFORMED;
    struct cluster_birth birth = {.allocator = allocator};
    bool whole = birth_read(message, &birth);
    torc__wire__birth__free_unpacked(message, NULL);
    if (!whole) {
        cluster_birth_fini(&birth);
        return TORC_MALFORMED;
    }
    *ret_birth = birth;
    return TORC_OK;
}
