#include "ring/cluster/nodes.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/mutant.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/balancing_change.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/spread.h"

/* A change works on a copy of the map, which replaces the map only if all of the change succeeds. */
struct change {
    struct cluster_map map;
    bool changed;
    struct wire_sentence why;
};

static struct cluster_map_node *node_of(struct cluster_map *map, uint32_t id)
{
    const struct cluster_map_node *node = cluster_map_find_node(map, id);
    return node == NULL ? NULL : &map->nodes[node - map->nodes];
}

/* ---- Replicas ---- */

static const char *replace_obstacle(const struct cluster_map_group *group, uint32_t at,
                                    uint32_t node)
{
    const struct cluster_map_replica *there = cluster_map_replica_on(group, node);
    uint32_t used = 0, others = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        used += group->replicas[i].used || group->id == CLUSTER_PLACEMENT_GROUP;
        others += i != at && group->replicas[i].fate == CLUSTER_STAYS;
    }
    /* Replicas that are built after the first order wait for a snapshot, so others must have begun. */
    if (group->order == 0 && used <= group->replica_count / 2)
        return "the shard has not begun yet: most of its replicas are still being built";
    if (there == &group->replicas[at])
        return others == 0 ? "the shard has no other replica from which to rebuild this one" : NULL;
    if (there != NULL)
        return there->fate == CLUSTER_LEAVES ? NULL : "the node has a replica of the shard already";
    return group->replica_count == CLUSTER_REPLICAS_MAX
               ? "the shard has 9 replicas; wait until some have left"
               : NULL;
}

const char *cluster_group_replace(struct cluster_map_group *group, uint32_t at, uint32_t node,
                                  uint64_t *next_replica)
{
    struct cluster_map_replica *old = &group->replicas[at];
    enum cluster_fate fate = old->node == node ? CLUSTER_REBUILDS : CLUSTER_LEAVES;
    if (old->fate == CLUSTER_LEAVES || old->fate == fate)
        return NULL; /* It has a successor already. */
    const char *obstacle = replace_obstacle(group, at, node);
    if (obstacle != NULL)
        return obstacle;
    /* `init` has built these without a mark. From now on nodes build every replica that has none. */
    for (uint32_t i = 0; i < group->replica_count; i++)
        group->replicas[i].used |= group->id == CLUSTER_PLACEMENT_GROUP && group->order == 0;
    const struct cluster_map_replica *there = cluster_map_replica_on(group, node);
    if (there == NULL)
        group->replicas[group->replica_count++] =
            (struct cluster_map_replica){.id = (*next_replica)++, .node = node};
    else
        group->replicas[there - group->replicas].fate = CLUSTER_STAYS; /* It still has its log. */
    old->fate = fate;
    group->order++;
    return NULL;
}

/* Orders a successor on `node` for replica number `at` of the group. */
static enum torc_status replace(struct change *change, struct cluster_map_group *group, uint32_t at,
                                uint32_t node)
{
    uint64_t order = group->order;
    const char *obstacle = cluster_group_replace(group, at, node, &change->map.next_replica);
    change->changed |= group->order != order;
    return obstacle == NULL ? TORC_OK : WIRE_REFUSE(&change->why, TORC_CONDITION, obstacle);
}

static enum torc_status replace_by_id(struct change *change, uint64_t replica, uint32_t node)
{
    struct cluster_map *map = &change->map;
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].id == replica)
                return replace(change, group, i, node);
        }
    }
    return TORC_OK; /* It has left already. */
}

/* Gives the heir successors of the old node's replicas. Those that would break the rule for hosts and zones
 * there are left to cluster_repair_plan. Below CLUSTER_LEVEL_PLACES no node has a label, so the heir gets all
 * of them, as it does in older versions. */
static enum torc_status bequeath(struct change *change, uint32_t old, uint32_t heir)
{
    struct cluster_map *map = &change->map;
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    uint32_t from = cluster_spread_position(map, old), to = cluster_spread_position(map, heir);
    enum torc_status status = TORC_OK;
    for (uint32_t g = 0; g < map->group_count && status == TORC_OK; g++) {
        struct cluster_map_group *group = &map->groups[g];
        const struct cluster_spread_set set = cluster_spread_set_of(map, group);
        if (cluster_spread_set_has(&set, from) &&
            (cluster_spread_judge(&spread, &set, from, to) != CLUSTER_SPREAD_BREAKS ||
             TORC_MUTANT(HEIR_TAKES_ALL)))
            status =
                replace(change, group,
                        (uint32_t)(cluster_map_replica_on(group, old) - group->replicas), heir);
    }
    return status;
}

static enum torc_status replace_replicas(struct change *change,
                                         const Torc__Wire__ReplaceReplicas *list)
{
    if (list->n_replicas != list->n_nodes || list->n_replicas > CLUSTER_GROUPS_MAX)
        return WIRE_REFUSE(&change->why, TORC_INVALID,
                           "there must be one node for each of at most 4096 replicas");
    /* The copy has the next version already. */
    if (change->map.feature_level >= CLUSTER_LEVEL_BALANCE && list->map_version != 0 &&
        list->map_version != change->map.version - 1)
        return WIRE_REFUSE(&change->why, TORC_STALE,
                           "the map has changed since the moves were planned; plan them again");
    uint32_t count = 0;
    enum torc_status status = TORC_OK;
    for (size_t i = 0; i < list->n_replicas && status == TORC_OK; i++) {
        const struct cluster_map_node *node = node_of(&change->map, list->nodes[i]);
        if (list->replicas[i] == 0 || list->replicas[i] >= change->map.next_replica)
            return WIRE_REFUSE(&change->why, TORC_NOT_FOUND,
                               "there was never a replica with this id");
        if (node == NULL)
            return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_NODE);
        if (node->state != CLUSTER_NODE_ACTIVE)
            return WIRE_REFUSE(&change->why, TORC_CONDITION,
                               "the node is being drained, and gets no replicas");
        change->changed = false;
        status = replace_by_id(change, list->replicas[i], node->id);
        count += change->changed;
    }
    change->changed = count > 0;
    (void)cluster_balancing_note(&change->map, list->decision, CLUSTER_MOVES_REPLICAS, count);
    return status;
}

/* Returns whether the group has changed. */
static bool take_report(struct cluster_map_group *group, const struct cluster_map_group *report,
                        uint64_t *next_replica)
{
    uint32_t kept = 0, successor_count = 0, successors[CLUSTER_REPLICAS_MAX];
    bool changed = false;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        struct cluster_map_replica replica = group->replicas[i];
        const struct cluster_map_replica *member = cluster_map_replica_on(report, replica.node);
        bool is_member = member != NULL && member->id == replica.id;
        /* Before the log has the newest order, a leader with an older map may still add the replica. */
        bool is_out = !is_member && replica.fate != CLUSTER_STAYS && report->order == group->order;
        replica.voter = is_member && member->voter;
        changed |= is_out || replica.voter != group->replicas[i].voter;
        if (!is_out)
            group->replicas[kept++] = replica;
        else if (replica.fate == CLUSTER_REBUILDS)
            successors[successor_count++] = replica.node;
    }
    for (uint32_t i = 0; i < successor_count; i++)
        group->replicas[kept++] =
            (struct cluster_map_replica){.id = (*next_replica)++, .node = successors[i]};
    group->replica_count = kept;
    group->order += successor_count;
    group->reported_slot = report->reported_slot;
    return changed;
}

static enum torc_status report_members(struct change *change, const Torc__Wire__ReportMembers *list)
{
    struct cluster_map *map = &change->map;
    for (size_t i = 0; i < list->n_groups; i++) {
        struct cluster_map_group report;
        if (!cluster_group_read(list->groups[i], &report))
            return WIRE_REFUSE(&change->why, TORC_INVALID, "a shard has too many members");
        const struct cluster_map_group *group = cluster_map_find_group(map, report.id);
        if (group != NULL && group->order > 0 && report.order <= group->order &&
            report.reported_slot >= group->reported_slot)
            change->changed |=
                take_report(&map->groups[group - map->groups], &report, &map->next_replica);
    }
    return TORC_OK;
}

/* ---- Nodes ---- */

void cluster_node_drop_address(struct cluster_map_node *node)
{
    snprintf(node->address, sizeof(node->address), CLUSTER_NO_ADDRESS "%" PRIu32, node->id);
}

/* Below CLUSTER_LEVEL_PLACES some replicas may run a version that does not see labels. All replicas must
 * get the same result, so this version does not look at the labels either. */
static bool new_node_read(const struct cluster_map *map, Torc__Wire__Node message,
                          struct cluster_map_node *ret_node)
{
    if (map->feature_level < CLUSTER_LEVEL_PLACES)
        message.host = message.zone = "";
    return cluster_node_read(&message, ret_node) && cluster_node_has_address(ret_node);
}

static enum torc_status add_node(struct change *change, const Torc__Wire__AddNode *add)
{
    struct cluster_map *map = &change->map;
    struct cluster_map_node node = {0};
    if (add->node == NULL || !new_node_read(map, *add->node, &node))
        return WIRE_REFUSE(&change->why, TORC_INVALID,
                           "a node needs a storage id, and an address of at most 255 bytes");
    const struct cluster_map_node *known = node_of(map, node.id);
    if (known != NULL && memcmp(&known->storage, &node.storage, sizeof(node.storage)) == 0)
        return TORC_OK; /* It was added before. */
    if (cluster_map_had_node(map, node.id))
        return WIRE_REFUSE(
            &change->why, TORC_EXISTS,
            "the cluster has had a node with this number; run the same command again");
    if (map->node_count == CLUSTER_MAP_NODES_MAX ||
        map->node_count + map->former_node_count >= CLUSTER_FORMER_NODES_MAX)
        return WIRE_REFUSE(&change->why, TORC_FULL,
                           "a cluster has at most 256 nodes at once, and 65536 in its life");
    struct cluster_map_node *old = node_of(map, add->replaces);
    if (old == NULL && add->replaces != 0)
        return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_NODE);
    if (old != NULL)
        old->state = CLUSTER_NODE_REMOVED;
    if (old != NULL && strcmp(old->address, node.address) == 0)
        cluster_node_drop_address(old);
    node.state = CLUSTER_NODE_ACTIVE;
    node.joined = true;
    node.lost = false;
    cluster_map_add_node(map, &node);
    change->changed = true;
    return add->replaces == 0 ? TORC_OK : bequeath(change, add->replaces, node.id);
}

static enum torc_status set_state(struct change *change, const Torc__Wire__SetNodeState *set)
{
    struct cluster_map_node *node = node_of(&change->map, set->node);
    if (node == NULL && set->state == CLUSTER_NODE_REMOVED &&
        cluster_map_had_node(&change->map, set->node))
        return TORC_OK;
    if (node == NULL)
        return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_NODE);
    change->changed = (uint32_t)node->state != set->state;
    if (change->changed && node->lost)
        return WIRE_REFUSE_FOR(&change->why, TORC_CONDITION, WIRE_TROUBLE_NODE_LEFT_OUT);
    if (change->changed && !cluster_node_has_address(node))
        return WIRE_REFUSE(&change->why, TORC_CONDITION,
                           "another node has replaced this one at its address");
    node->state = (enum cluster_node_state)set->state;
    return TORC_OK;
}

static enum torc_status set_address(struct change *change, const Torc__Wire__SetNodeAddress *set)
{
    struct cluster_map_node *node = node_of(&change->map, set->node);
    if (node == NULL)
        return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_NODE);
    if (node->lost)
        return WIRE_REFUSE_FOR(&change->why, TORC_CONDITION, WIRE_TROUBLE_NODE_LEFT_OUT);
    if (strlen(set->address) >= sizeof(node->address))
        return WIRE_REFUSE(&change->why, TORC_INVALID, "an address has at most 255 bytes");
    change->changed = strcmp(node->address, set->address) != 0;
    memcpy(node->address, set->address, strlen(set->address) + 1);
    return TORC_OK;
}

/* ---- Labels ---- */

#define LABEL_TEXT "may have only letters, digits, '.', '-' and '_', and at most "

static void set_label(struct change *change, char *label, const char *text)
{
    change->changed |= strcmp(label, text) != 0;
    memcpy(label, text, strlen(text) + 1);
}

static enum torc_status label_node(struct change *change, const Torc__Wire__LabelNode *label)
{
    struct cluster_map_node *node = node_of(&change->map, label->node);
    if (node == NULL)
        return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_NO_SUCH_NODE);
    if (!cluster_label_fits(label->host, CLUSTER_HOST_SIZE))
        return WIRE_REFUSE(&change->why, TORC_INVALID, "a host " LABEL_TEXT "255 of them");
    if (!cluster_label_fits(label->zone, CLUSTER_ZONE_SIZE))
        return WIRE_REFUSE(&change->why, TORC_INVALID, "a zone " LABEL_TEXT "63 of them");
    if (label->host[0] != '\0')
        set_label(change, node->host, label->host);
    if (label->sets_zone)
        set_label(change, node->zone, label->zone);
    return TORC_OK;
}

static enum torc_status prefer_zone(struct change *change, const Torc__Wire__PreferZone *prefer)
{
    struct cluster_map *map = &change->map;
    bool is_known = prefer->zone[0] == '\0';
    for (uint32_t i = 0; i < map->node_count; i++)
        is_known |= strcmp(map->nodes[i].zone, prefer->zone) == 0;
    if (!is_known)
        return WIRE_REFUSE_FOR(&change->why, TORC_NOT_FOUND, WIRE_TROUBLE_EMPTY_ZONE);
    set_label(change, map->preferred_zone, prefer->zone);
    return TORC_OK;
}

/* ---- Any of them ---- */

void cluster_nodes_drop_removed(struct cluster_map *map)
{
    for (uint32_t i = map->node_count; i-- > 0;) {
        bool stays = map->nodes[i].state != CLUSTER_NODE_REMOVED;
        for (uint32_t g = 0; g < map->group_count && !stays; g++)
            stays = cluster_map_replica_on(&map->groups[g], map->nodes[i].id) != NULL;
        if (!stays)
            cluster_map_remove_node(map, map->nodes[i].id);
    }
}

static enum torc_status apply(struct change *change, const Torc__Wire__Place *place)
{
    switch (place->change_case) {
    case TORC__WIRE__PLACE__CHANGE_ADD_NODE:
        return add_node(change, place->add_node);
    case TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE:
        return set_state(change, place->set_node_state);
    case TORC__WIRE__PLACE__CHANGE_SET_NODE_ADDRESS:
        return set_address(change, place->set_node_address);
    case TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS:
        return replace_replicas(change, place->replace_replicas);
    case TORC__WIRE__PLACE__CHANGE_REPORT_MEMBERS:
        return report_members(change, place->report_members);
    case TORC__WIRE__PLACE__CHANGE_LABEL_NODE:
        return label_node(change, place->label_node);
    case TORC__WIRE__PLACE__CHANGE_PREFER_ZONE:
        return prefer_zone(change, place->prefer_zone);
    default:
        return WIRE_REFUSE(&change->why, TORC_INVALID, "this is no change of the map");
    }
}

enum torc_status cluster_nodes_change(struct cluster_map *map, const Torc__Wire__Place *place,
                                      struct wire_sentence *ret_why)
{
    struct change change = {.why.text = ""};
    cluster_map_init(&change.map, map->allocator);
    cluster_map_copy(&change.map, map);
    change.map.version++;
    enum torc_status status = apply(&change, place);
    if (status == TORC_OK && change.changed) {
        const char *flaw = cluster_map_flaw(&change.map);
        if (flaw == NULL) {
            cluster_nodes_drop_removed(&change.map);
            cluster_map_copy(map, &change.map);
        } else {
            status = WIRE_REFUSE(&change.why, TORC_INVALID, flaw);
        }
    }
    cluster_map_fini(&change.map);
    *ret_why = change.why;
    return status;
}
