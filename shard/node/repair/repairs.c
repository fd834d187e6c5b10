/*
 * Orders successors for replicas without an operator:
 *
 *   - The leader of the placement group does so for replicas on nodes that are drained or removed,
 *     or that no node has heard for replace_after (ring/plan/nodes/repair.h, health/links.h).
 *   - Every node does so for its own replicas that are lost, after a shorter wait.
 *
 * Every node also keeps its host and zone in the map up to date, since the plans depend on them.
 */
#include <string.h>

#include "lib/base/hash.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/health/links.h"
#include "shard/node/repair/repair_int.h"

enum { REPAIRS_INTERVAL_MS = 500, REPAIRS_MAX = 256, GRACE_MS_MAX = 60000 };

static bool is_overdue(const struct node_core *node, uint64_t since_ms, uint64_t wait_ms)
{
    return wait_ms != 0 && node->now_ms - since_ms >= wait_ms;
}

static enum cluster_liveness liveness_of(struct node_repair *repair, uint32_t id)
{
    struct node_core *node = repair->node;
    const struct node_peer *peer = node_find_peer(node, id);
    if (peer == NULL)
        return node_room(repair->health)->full ? CLUSTER_FULL : CLUSTER_ALIVE;
    const struct node_life life = node_life_of(repair->health, peer);
    if (life.silent_ms < NODE_SILENT_MS)
        return life.incarnation == 0 ? CLUSTER_SILENT : life.is_full ? CLUSTER_FULL : CLUSTER_ALIVE;
    /* A new leader may have been cut off itself until now. */
    bool has_listened = node->now_ms - repair->repairs.followed_ms >= NODE_SILENT_MS;
    return has_listened &&
                   is_overdue(node, node->now_ms - life.silent_ms, node->config.replace_after_ms)
               ? CLUSTER_DEAD
               : CLUSTER_SILENT;
}

const struct shard_replacement_facts *node_replacement_facts(const struct node_repair *repair)
{
    return &repair->repairs.facts;
}

static enum cluster_liveness liveness_at(const struct cluster_map *map,
                                         const enum cluster_liveness *liveness, uint32_t node)
{
    return liveness[cluster_spread_position(map, node)];
}

/* Counts the replicas on dead nodes that cannot get a successor. Returns true if the rule for hosts and zones
 * blocks one of them. */
static bool note_blocked(struct node_repair *repair, const enum cluster_liveness *liveness)
{
    const struct cluster_map *map = &repair->node->map;
    struct shard_replacement_facts *facts = &repair->repairs.facts;
    struct cluster_spread spread;
    bool lacks_place = false;
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            const struct cluster_map_replica *replica = &group->replicas[i];
            if (replica->fate == CLUSTER_LEAVES ||
                liveness_at(map, liveness, replica->node) != CLUSTER_DEAD)
                continue;
            enum cluster_obstacle obstacle =
                cluster_repair_obstacle(&spread, liveness, group, replica);
            lacks_place |= obstacle == CLUSTER_NO_PLACE;
            if (obstacle != CLUSTER_NO_OBSTACLE && facts->blocked_count++ == 0) {
                facts->blocked_node = replica->node;
                facts->lacks_majority = obstacle == CLUSTER_NO_MAJORITY;
            }
        }
    }
    return lacks_place;
}

/* The nodes of a host or zone come back one by one. Without a grace, the first of them would get the replicas
 * of all the others. Returns the number of nodes that count as dead. */
static uint32_t grant_grace(struct node_repair *repair, enum cluster_liveness *liveness)
{
    const struct node_core *node = repair->node;
    uint32_t dead = 0;
    for (uint32_t i = 0; i < node->map.node_count; i++)
        dead += liveness[i] == CLUSTER_DEAD;
    if (dead < repair->repairs.awaited_count)
        repair->repairs.grace_until_ms =
            node->now_ms + base_earlier(node->config.replace_after_ms, GRACE_MS_MAX);
    if (node->now_ms >= repair->repairs.grace_until_ms)
        return dead;
    for (uint32_t i = 0; i < node->map.node_count; i++)
        liveness[i] = liveness[i] == CLUSTER_DEAD ? CLUSTER_SILENT : liveness[i];
    return 0;
}

static void note_order(struct node_repair *repair, uint32_t of_node, size_t count, const char *why)
{
    struct shard_replacement_facts *facts = &repair->repairs.facts;
    facts->orders++;
    facts->ordered_node = of_node;
    facts->ordered_count = (uint32_t)count;
    facts->ordered_why = why;
}

static size_t plan_for_cluster(struct node_repair *repair, struct cluster_replacement *list)
{
    struct node_core *node = repair->node;
    struct consensus_info info;
    struct shard_replacement_facts *facts = &repair->repairs.facts;
    facts->is_planner = node_replica_info(node, CLUSTER_PLACEMENT_GROUP, &info) && info.serving;
    if (!facts->is_planner) {
        facts->blocked_count = 0;
        repair->repairs.idle_hash = 0;
        repair->repairs.followed_ms = node->now_ms;
        repair->repairs.awaited_count = 0;
        node_space_forget(repair);
        return 0;
    }
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    bool any = false;
    for (uint32_t i = 0; i < node->map.node_count; i++) {
        liveness[i] = liveness_of(repair, node->map.nodes[i].id);
        any |= liveness[i] == CLUSTER_DEAD || node->map.nodes[i].state != CLUSTER_NODE_ACTIVE;
    }
    if (!node_space_watch(repair, liveness))
        return 0;
    uint32_t dead = grant_grace(repair, liveness);
    if (node_detours_plan_stranded(repair, liveness, list, REPAIRS_MAX) > 0) {
        note_order(repair, cluster_map_find_replica(&node->map, list[0].replica)->node, 1,
                   "broken links have cut a new replica on that node off for replace_after, so "
                   "another node gets the replica");
        return 1;
    }
    /* A zone may be down for days, and each plan then tries all nodes for all groups in vain. */
    uint64_t hash = base_hash_seeded(
        base_bytes_of(liveness, node->map.node_count * sizeof(*liveness)), node->map.version);
    if (hash == repair->repairs.idle_hash)
        return 0;
    repair->repairs.idle_hash = hash;
    facts->blocked_count = 0;
    repair->repairs.awaited_count = any && note_blocked(repair, liveness) ? dead : 0;
    if (!any)
        return 0;
    size_t count = node_detours_plan(repair, liveness, list, REPAIRS_MAX);
    repair->repairs.waits_for_room = count == 0 && node_space_note_waits(repair, liveness, facts);
    if (count > 0) {
        repair->repairs.idle_hash = 0; /* The order may get lost. */
        uint32_t from = cluster_map_find_replica(&node->map, list[0].replica)->node;
        note_order(repair, from, count,
                   liveness_at(&node->map, liveness, from) == CLUSTER_DEAD
                       ? "that node has been unreachable for replace_after, so other nodes get its "
                         "replicas"
                       : "that node is drained or removed, so other nodes get its replicas");
    }
    return count;
}

/* Finds one lost replica, a different one each time: the map may refuse a successor for some. */
static size_t plan_for_lost(struct node_repair *repair, struct cluster_replacement *list)
{
    struct node_core *node = repair->node;
    for (uint32_t i = 1; i <= node->map.group_count; i++) {
        uint32_t at = (repair->repairs.last + i) % node->map.group_count;
        const struct cluster_map_group *group = &node->map.groups[at];
        const struct cluster_map_replica *here = cluster_map_replica_on(group, node->config.id);
        if (!node_replica_is_lost(node, group) || here->fate != CLUSTER_STAYS)
            continue;
        repair->repairs.last = at;
        list[0] = (struct cluster_replacement){here->id, here->node};
        uint64_t wait_ms = cluster_repair_lost_wait_ms(node->config.replace_after_ms);
        return is_overdue(node, repair->repairs.whole_ms, wait_ms) ? 1 : 0;
    }
    repair->repairs.whole_ms = node->now_ms;
    return 0;
}

static void order(struct node_core *node, uint32_t to, const struct cluster_replacement *list,
                  size_t count)
{
    uint64_t replicas[REPAIRS_MAX];
    uint32_t nodes[REPAIRS_MAX];
    for (size_t i = 0; i < count; i++) {
        replicas[i] = list[i].replica;
        nodes[i] = list[i].node;
    }
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = replicas;
    replace.nodes = nodes;
    replace.n_replicas = replace.n_nodes = count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    node_place(node, to, &place);
}

static bool differs(const char *setting, const char *label)
{
    return setting[0] != '\0' && strcmp(setting, label) != 0;
}

/* Asks again until the map has the settings. An empty setting leaves the label to `torc-admin node zone`. */
static void report_labels(struct node_core *node)
{
    const struct cluster_map_node *self = cluster_map_find_node(&node->map, node->config.id);
    if (self == NULL ||
        !(differs(node->config.host, self->host) || differs(node->config.zone, self->zone)))
        return;
    Torc__Wire__LabelNode label = TORC__WIRE__LABEL_NODE__INIT;
    label.node = self->id;
    label.host = node->config.host;
    label.sets_zone = node->config.zone[0] != '\0';
    label.zone = node->config.zone;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_LABEL_NODE;
    place.label_node = &label;
    node_place(node, node_place_target(node), &place);
}

uint64_t node_repairs_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    struct cluster_replacement list[REPAIRS_MAX];
    if (node->now_ms < repair->repairs.at_ms)
        return repair->repairs.at_ms;
    repair->repairs.at_ms = node_next_tick(node, REPAIRS_INTERVAL_MS);
    if (node_holds(node) || !node_serves(node)) {
        repair->repairs.followed_ms = repair->repairs.whole_ms = node->now_ms;
        repair->repairs.facts.is_planner = false;
        return repair->repairs.at_ms;
    }
    report_labels(node);
    node_detours_hand_over(repair);
    size_t count = plan_for_cluster(repair, list);
    if (count > 0)
        order(node, node->config.id, list, count);
    count = plan_for_lost(repair, list);
    if (count > 0) {
        note_order(repair, node->config.id, count,
                   "a replica on this node is lost or damaged, so it is rebuilt");
        order(node, node_place_target(node), list, count);
    }
    return repair->repairs.at_ms;
}
