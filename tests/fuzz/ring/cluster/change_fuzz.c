/*
 * Applies changes to a cluster map, as any peer may request them. The input chooses each change and
 * its numbers, most of which are right or nearly right. After each change the map must be valid.
 * Epochs and orders must never fall, and a refused change must leave the map as it was.
 */
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "tests/fuzz/input.h"

enum { NODES = 4, GROUPS = 3, VNODE_BITS = 2, VNODES = 1 << VNODE_BITS, ITEMS_MAX = 10 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void map_make(struct cluster_map *map, uint32_t feature_level)
{
    cluster_map_init(map, base_allocator_system());
    cluster_map_reserve(map, NODES, GROUPS, VNODE_BITS);
    map->version = 1;
    map->feature_level = feature_level;
    map->read_mode = CONSENSUS_READ_QUORUM;
    map->limits = (struct wire_limits){64, 1024, 4096};
    map->next_replica = 1;
    map->next_group = GROUPS;
    for (uint32_t i = 0; i < NODES; i++) {
        map->nodes[i] = (struct cluster_map_node){.id = i + 1, .storage.bytes = {(uint8_t)(i + 1)}};
        snprintf(map->nodes[i].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.0.1:%u", 7001 + i);
    }
    for (uint32_t g = 0; g < GROUPS; g++)
        map->groups[g] = (struct cluster_map_group){
            .id = g,
            .consensus = CLUSTER_CONSENSUS_PAXOS,
            .replica_count = 1,
            .replicas = {{.id = map->next_replica++, .node = g + 1, .voter = true}}};
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        map->owners[vnode] = map->targets[vnode] = 1 + vnode % 2;
        map->epochs[vnode] = 1;
    }
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

/* Memory for all parts of a change. */
struct change {
    Torc__Wire__Place place;
    Torc__Wire__MarkUsed mark;
    Torc__Wire__RaiseLevel level;
    Torc__Wire__AddGroup add;
    Torc__Wire__RemoveGroup remove;
    Torc__Wire__SetTargets targets;
    Torc__Wire__Publish publish;
    Torc__Wire__MoveSettings moves;
    Torc__Wire__CloseGroup close;
    Torc__Wire__ReturnGroup back;
    Torc__Wire__LabelNode label;
    Torc__Wire__PreferZone prefer;
    Torc__Wire__AddNode join;
    Torc__Wire__Node node;
    Torc__Wire__BalanceChoice choice;
    Torc__Wire__Decision decision;
    Torc__Wire__AutoBalance automatic;
    Torc__Wire__WantedLeaders wanted;
    Torc__Wire__SetLeaders leaders;
    Torc__Wire__Config config;
    Torc__Wire__StoredSetting settings[ITEMS_MAX], *setting_list[ITEMS_MAX];
    uint32_t shards[ITEMS_MAX], values[ITEMS_MAX];
    char texts[3][CLUSTER_HOST_SIZE + 2];
    Torc__Wire__Group group;
    Torc__Wire__Replica replica, *replica_list;
    Torc__Wire__VnodeOwner rows[ITEMS_MAX], *row_list[ITEMS_MAX];
    uint32_t numbers[2][ITEMS_MAX];
    uint8_t storage[WIRE_ID_SIZE];
};

static uint32_t take_id(struct input *input, uint32_t count)
{
    return (uint32_t)take_near(input, take(input) % count);
}

static void take_mark(struct input *input, struct change *change)
{
    torc__wire__mark_used__init(&change->mark);
    change->mark.replica = take_near(input, 1 + take(input) % 8);
    change->mark.node = take_id(input, NODES + 1);
    change->mark.incarnation = take(input) % 3;
    change->storage[0] = (uint8_t)change->mark.node;
    change->mark.storage =
        (ProtobufCBinaryData){take_near(input, WIRE_ID_SIZE) % (WIRE_ID_SIZE + 1), change->storage};
    change->place.mark_used = &change->mark;
}

static void take_add(struct input *input, const struct cluster_map *map, struct change *change)
{
    torc__wire__add_group__init(&change->add);
    change->add.id = (uint32_t)take_near(input, map->next_group);
    change->add.consensus = (uint32_t)take_near(input, 0);
    change->add.n_nodes = take(input) % (ITEMS_MAX + 1);
    change->add.nodes = change->numbers[0];
    for (size_t i = 0; i < change->add.n_nodes; i++)
        change->numbers[0][i] = (uint32_t)take_near(input, i + 1);
    change->place.add_group = &change->add;
}

static void take_targets(struct input *input, const struct cluster_map *map, struct change *change)
{
    torc__wire__set_targets__init(&change->targets);
    change->targets.map_version = take(input) % 2 == 0 ? 0 : take_near(input, map->version);
    change->targets.n_vnodes = take(input) % (ITEMS_MAX + 1);
    change->targets.n_targets = take_near(input, change->targets.n_vnodes) % (ITEMS_MAX + 1);
    change->targets.vnodes = change->numbers[0];
    change->targets.targets = change->numbers[1];
    for (size_t i = 0; i < ITEMS_MAX; i++) {
        change->numbers[0][i] = take_id(input, VNODES);
        change->numbers[1][i] = take_id(input, map->next_group);
    }
    change->place.set_targets = &change->targets;
}

static void take_publish(struct input *input, const struct cluster_map *map, struct change *change)
{
    torc__wire__publish__init(&change->publish);
    change->publish.n_owners = take(input) % (ITEMS_MAX + 1);
    change->publish.owners = change->row_list;
    for (size_t i = 0; i < change->publish.n_owners; i++) {
        Torc__Wire__VnodeOwner *row = change->row_list[i] = &change->rows[i];
        torc__wire__vnode_owner__init(row);
        row->vnode = take_id(input, VNODES);
        row->group = take_id(input, map->next_group);
        row->epoch = take_near(input, map->orders[row->vnode % VNODES]);
    }
    change->place.publish = &change->publish;
}

static void take_return(struct input *input, const struct cluster_map *map, struct change *change)
{
    torc__wire__replica__init(&change->replica);
    change->replica.id = take_near(input, map->next_replica);
    change->replica.node = take_id(input, NODES);
    change->replica.voter = take(input) % 2;
    change->replica_list = &change->replica;
    torc__wire__group__init(&change->group);
    change->group.id = take_id(input, map->next_group);
    change->group.consensus = (uint32_t)take_near(input, CLUSTER_CONSENSUS_PAXOS);
    change->group.replicas = &change->replica_list;
    change->group.n_replicas = take(input) % 2;
    torc__wire__return_group__init(&change->back);
    change->back.group = take(input) % 8 == 0 ? NULL : &change->group;
    change->place.return_group = &change->back;
}

/* Most labels are empty or one of three letters, so that nodes share them. */
static char *take_label(struct input *input, char *text)
{
    static const size_t sizes[] = {0, 1, 1, 1, 1, 1, CLUSTER_ZONE_SIZE - 1, CLUSTER_HOST_SIZE - 1};
    size_t size = take_near(input, sizes[take(input) % 8]) % (CLUSTER_HOST_SIZE + 2);
    memset(text, (int)(take_near(input, 'a' + take(input) % 3) % 256), size);
    text[size] = '\0';
    return text;
}

/* The changes that carry labels. */
static void take_labelled(struct input *input, const struct cluster_map *map, struct change *change)
{
    char *host = take_label(input, change->texts[0]), *zone = take_label(input, change->texts[1]);
    uint32_t known = map->nodes[take(input) % map->node_count].id;
    uint32_t unused = map->node_count + map->former_node_count + 1;
    switch (take(input) % 3) {
    case 0:
        change->label = (Torc__Wire__LabelNode){.node = (uint32_t)take_near(input, known),
                                                .host = host,
                                                .sets_zone = take(input) % 2,
                                                .zone = zone};
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_LABEL_NODE;
        change->place.label_node = &change->label;
        return;
    case 1:
        change->prefer = (Torc__Wire__PreferZone){.zone = zone};
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_PREFER_ZONE;
        change->place.prefer_zone = &change->prefer;
        return;
    default:
        snprintf(change->texts[2], sizeof(change->texts[2]), "tcp://127.0.0.1:%u", 7000 + unused);
        change->storage[0] = (uint8_t)unused;
        change->node = (Torc__Wire__Node){.id = (uint32_t)take_near(input, unused),
                                          .storage = {WIRE_ID_SIZE, change->storage},
                                          .address = change->texts[2],
                                          .host = host,
                                          .zone = zone};
        change->join =
            (Torc__Wire__AddNode){.node = &change->node, .replaces = take(input) % 2 * known};
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE;
        change->place.add_node = &change->join;
    }
}

/* The changes that say how the cluster is balanced. */
static void take_balancing(struct input *input, const struct cluster_map *map,
                           struct change *change)
{
    size_t count = take(input) % 3, value_count = take_near(input, count) % (ITEMS_MAX + 1);
    for (size_t i = 0; i < count; i++) {
        change->shards[i] = take_id(input, map->next_group);
        change->values[i] = take_id(input, NODES);
    }
    change->decision = (Torc__Wire__Decision){.cause = take(input), .number = take(input)};
    switch (take(input) % 3) {
    case 0:
        take_targets(input, map, change);
        change->choice = (Torc__Wire__BalanceChoice){.by = take_id(input, 3),
                                                     .n_groups = count,
                                                     .groups = change->shards,
                                                     .n_weights = value_count,
                                                     .weights = change->values};
        change->targets.choice = take(input) % 2 == 0 ? NULL : &change->choice;
        change->targets.decision = &change->decision;
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
        return;
    case 1:
        change->automatic = (Torc__Wire__AutoBalance){
            .mode = take_id(input, 3),
            .tolerance_percent = (uint32_t)take_near(input, CLUSTER_TOLERANCE_PERCENT_MAX),
            .window_to_minute = (uint32_t)take_near(input, CLUSTER_MINUTES_PER_DAY - 1)};
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE;
        change->place.set_auto_balance = &change->automatic;
        return;
    default:
        change->wanted = (Torc__Wire__WantedLeaders){.n_groups = count,
                                                     .groups = change->shards,
                                                     .n_nodes = value_count,
                                                     .nodes = change->values};
        change->leaders = (Torc__Wire__SetLeaders){.leaders = count == 0 ? NULL : &change->wanted,
                                                   .decision = &change->decision};
        change->place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LEADERS;
        change->place.set_leaders = &change->leaders;
    }
}

/* Edits of the stored settings. Names repeat, and some texts are invalid. */
static void take_config(struct input *input, const struct cluster_map *map, struct change *change)
{
    static char texts[][8] = {"a", "b.c", "d_1", "e", "", "a b", "\n"};
    size_t count = take(input) % (ITEMS_MAX + 1), node_count = take(input) % (count + 1);
    for (size_t i = 0; i < count; i++) {
        change->settings[i] = (Torc__Wire__StoredSetting){0};
        change->settings[i].name = texts[take(input) % 7];
        change->settings[i].value = texts[take(input) % 7];
        change->settings[i].unset = take(input) % 3 == 0;
        change->setting_list[i] = &change->settings[i];
    }
    change->config = (Torc__Wire__Config){.version = take_near(input, map->config.version),
                                          .n_nodes = node_count,
                                          .nodes = change->setting_list,
                                          .n_routers = count - node_count,
                                          .routers = change->setting_list + node_count};
    change->place.change_case = TORC__WIRE__PLACE__CHANGE_SET_CONFIG;
    change->place.set_config = &change->config;
}

static void take_change(struct input *input, const struct cluster_map *map, struct change *change)
{
    torc__wire__place__init(&change->place);
    if (map->feature_level >= CLUSTER_LEVEL_BALANCE && take(input) % 4 == 1) {
        take_config(input, map, change);
        return;
    }
    if (map->feature_level >= CLUSTER_LEVEL_SPEED && take(input) % 2 == 0) {
        take_balancing(input, map, change);
        return;
    }
    if (map->feature_level >= CLUSTER_LEVEL_ACCESS && take(input) % 2 == 0) {
        take_labelled(input, map, change);
        return;
    }
    change->place.change_case = (Torc__Wire__Place__ChangeCase)(take(input) % 11);
    switch (change->place.change_case) {
    case TORC__WIRE__PLACE__CHANGE_MARK_USED:
        take_mark(input, change);
        return;
    case TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL:
        torc__wire__raise_level__init(&change->level);
        change->level.level = (uint32_t)take_near(input, map->feature_level);
        change->place.raise_level = &change->level;
        return;
    case TORC__WIRE__PLACE__CHANGE_ADD_GROUP:
        take_add(input, map, change);
        return;
    case TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP:
        torc__wire__remove_group__init(&change->remove);
        change->remove.id = take_id(input, map->next_group);
        change->place.remove_group = &change->remove;
        return;
    case TORC__WIRE__PLACE__CHANGE_SET_TARGETS:
        take_targets(input, map, change);
        return;
    case TORC__WIRE__PLACE__CHANGE_PUBLISH:
        take_publish(input, map, change);
        return;
    case TORC__WIRE__PLACE__CHANGE_SET_MOVES:
        torc__wire__move_settings__init(&change->moves);
        change->moves.paused = take(input) % 2;
        change->moves.bytes_max = take(input);
        change->place.set_moves = &change->moves;
        return;
    case TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP:
        torc__wire__close_group__init(&change->close);
        change->close.id = take_id(input, map->next_group);
        change->place.close_group = &change->close;
        return;
    case TORC__WIRE__PLACE__CHANGE_RETURN_GROUP:
        take_return(input, map, change);
        return;
    default:
        change->place.change_case = TORC__WIRE__PLACE__CHANGE__NOT_SET;
    }
}

static void compare(const struct cluster_map *before, const struct cluster_map *map,
                    enum torc_status status)
{
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
    TORC_ASSERT(map->version == before->version ||
                (status == TORC_OK && map->version == before->version + 1));
    TORC_ASSERT(map->feature_level >= before->feature_level);
    TORC_ASSERT(map->next_group >= before->next_group && map->next_replica >= before->next_replica);
    bool same = map->version == before->version;
    TORC_ASSERT(cluster_config_equal(&map->config, &before->config) ||
                (!same && map->config.version == before->config.version + 1));
    TORC_ASSERT(!same || (map->group_count == before->group_count &&
                          map->next_replica == before->next_replica &&
                          map->balancing.by == before->balancing.by &&
                          map->balancing.decision_count == before->balancing.decision_count));
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        TORC_ASSERT(map->epochs[vnode] >= before->epochs[vnode]);
        TORC_ASSERT(map->orders[vnode] >= before->orders[vnode]);
        TORC_ASSERT(!same || (map->owners[vnode] == before->owners[vnode] &&
                              map->targets[vnode] == before->targets[vnode] &&
                              map->epochs[vnode] == before->epochs[vnode] &&
                              map->orders[vnode] == before->orders[vnode]));
        /* A vnode that should move needs an order above its epoch. Otherwise it would never
         * move. */
        TORC_ASSERT(map->feature_level < CLUSTER_LEVEL_MOVES ||
                    map->owners[vnode] == map->targets[vnode] ||
                    map->orders[vnode] > map->epochs[vnode]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct change change;
    struct input input = {data, size};
    struct cluster_map map, before;
    static const uint32_t levels[] = {1,
                                      CLUSTER_LEVEL_MOVES,
                                      CLUSTER_LEVEL_CLOSES,
                                      CLUSTER_LEVEL_PLACES,
                                      CLUSTER_LEVEL_PLACES - 1,
                                      CLUSTER_LEVEL_PLACES,
                                      CLUSTER_LEVEL_SPEED,
                                      CLUSTER_LEVEL_BALANCE,
                                      CLUSTER_LEVEL_CONFIG};
    map_make(&map, levels[take(&input) % 9]);
    cluster_map_init(&before, base_allocator_system());
    while (input.size > 0) {
        const char *text = NULL;
        cluster_map_copy(&before, &map);
        take_change(&input, &map, &change);
        enum torc_status status = cluster_change_apply(&map, &change.place, &text);
        TORC_ASSERT((text[0] == '\0') == (status == TORC_OK));
        compare(&before, &map, status);
    }
    cluster_map_fini(&before);
    cluster_map_fini(&map);
    return 0;
}
