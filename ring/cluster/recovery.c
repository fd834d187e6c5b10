#include "ring/cluster/recovery.h"

#include <string.h>

#include "lib/base/levels.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/nodes.h"

static enum torc_status refuse(const char **ret_text, enum torc_status status, const char *text)
{
    *ret_text = text;
    return status;
}

static const char stale_text[] = "a later run of `torc-admin recover` has taken over";

/* Replaces the map by the changed copy, unless the copy breaks a rule. Frees the copy. */
static enum torc_status take_copy(struct cluster_map *map, struct cluster_map *copy,
                                  const char *flaw, const char **ret_text)
{
    if (flaw == NULL)
        flaw = cluster_map_flaw(copy);
    /* A survivor that left the map during the hold would get no newer map, and hold for ever. */
    if (flaw == NULL && copy->recovery.ended == copy->recovery.begun)
        cluster_nodes_drop_removed(copy);
    if (flaw == NULL)
        cluster_map_copy(map, copy);
    cluster_map_fini(copy);
    return flaw == NULL ? TORC_OK : refuse(ret_text, TORC_INVALID, flaw);
}

/* ---- Step 3: nodes ---- */

/* A lost node gives up its address. Otherwise routers would go on asking it, and lost nodes that
 * return together would answer from their old state. */
static void mark_lost_nodes(struct cluster_map *map, const Torc__Wire__RecoverMembers *change)
{
    for (struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        bool survives = false;
        for (size_t i = 0; i < change->n_survivors; i++)
            survives |= change->survivors[i] == node->id;
        if (survives)
            continue;
        node->lost = true;
        node->state = CLUSTER_NODE_REMOVED;
        cluster_node_drop_address(node);
    }
}

/* ---- Step 3: groups ---- */

static uint32_t staying_count(const struct cluster_map_group *group)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < group->replica_count; i++)
        count += group->replicas[i].fate != CLUSTER_LEAVES;
    return count;
}

/* Takes the members of the log. All count as used: the map may have lost the entry that marked a
 * replica, and a replica that has voted must never be built again. */
static void take_members(struct cluster_map *map, const struct cluster_map_group *log,
                         struct cluster_map_group *group)
{
    for (const struct cluster_map_replica *member = log->replicas;
         member < log->replicas + log->replica_count; member++) {
        /* Such a node joined in entries that are lost. No new node may get its number. */
        if (!cluster_map_had_node(map, member->node) &&
            map->node_count + map->former_node_count < CLUSTER_FORMER_NODES_MAX)
            cluster_map_add_former_nodes(map, &member->node, 1);
        const struct cluster_map_node *node = cluster_map_find_node(map, member->node);
        if (node == NULL || (node->lost && !member->voter))
            continue; /* The group's leader will remove this member. */
        const struct cluster_map_replica *known = cluster_map_find_replica(map, member->id);
        group->replicas[group->replica_count++] = (struct cluster_map_replica){
            .id = member->id,
            .node = member->node,
            .voter = member->voter,
            .used = true,
            .used_by = known != NULL && known->used ? known->used_by : member->used_by};
    }
}

/* The higher the result, the less the group loses when the member leaves. */
static int dispensability(const struct cluster_map *map, const struct cluster_map_group *model,
                          const struct cluster_map_replica *member)
{
    const struct cluster_map_replica *wanted = cluster_map_replica_on(model, member->node);
    if (cluster_map_find_node(map, member->node)->lost)
        return 3;
    if (wanted != NULL && wanted->fate == CLUSTER_LEAVES)
        return 2;
    return !member->voter;
}

/* The log has more members than the group should have if a replica was being replaced. */
static void let_surplus_leave(const struct cluster_map *map, const struct cluster_map_group *model,
                              struct cluster_map_group *group)
{
    for (int level = 3; level >= 0; level--) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (staying_count(group) > staying_count(model) &&
                dispensability(map, model, &group->replicas[i]) == level)
                group->replicas[i].fate = CLUSTER_LEAVES;
        }
    }
}

/* Adds replicas with new ids on those nodes of the model that are lost, or that are not. */
static void add_missing(struct cluster_map *map, const struct cluster_map_group *model,
                        bool on_lost_nodes, struct cluster_map_group *group)
{
    for (const struct cluster_map_replica *wanted = model->replicas;
         wanted < model->replicas + model->replica_count; wanted++) {
        if (group->replica_count < staying_count(model) && wanted->fate != CLUSTER_LEAVES &&
            cluster_map_find_node(map, wanted->node)->lost == on_lost_nodes &&
            cluster_map_replica_on(group, wanted->node) == NULL)
            group->replicas[group->replica_count++] =
                (struct cluster_map_replica){.id = map->next_replica++, .node = wanted->node};
    }
}

/* Gives the group the members of its log, and as many replicas as `model` wants. */
static void set_replicas(struct cluster_map *map, const struct cluster_map_group *log,
                         const struct cluster_map_group *model, struct cluster_map_group *group)
{
    group->replica_count = 0;
    take_members(map, log, group);
    if (model->id == group->id)
        let_surplus_leave(map, model, group);
    /* Only the log tells the size of a group that the map has lost, unless the log was forced. */
    if (model->id == group->id || log->replica_count == 1) {
        add_missing(map, model, false /* on lost nodes */, group);
        add_missing(map, model, true /* on lost nodes */, group);
    }
}

/* Returns NULL, or why the map cannot take the group. `before` is the map before the change. */
static const char *take_group(struct cluster_map *map, const struct cluster_map *before,
                              const Torc__Wire__Group *message)
{
    struct cluster_map_group log;
    if (!cluster_group_read(message, &log))
        return "a shard has too many members";
    if (cluster_map_has_closed(before, log.id))
        return NULL;
    const struct cluster_map_group *known = cluster_map_find_group(map, log.id);
    if (known == NULL && map->group_count == CLUSTER_GROUPS_MAX)
        return "the map has no room for more shards";
    const struct cluster_map_group *model = known != NULL ? known : &before->groups[1];
    struct cluster_map_group group =
        known != NULL ? *known
                      : (struct cluster_map_group){.id = log.id, .consensus = log.consensus};
    set_replicas(map, &log, model, &group);
    group.order = cluster_recovery_base(map->recovery.begun);
    group.reported_slot = log.reported_slot;
    group.closing |= log.closing; /* A closed log never owns a vnode again. */
    if (known != NULL) {
        map->groups[known - map->groups] = group;
    } else {
        cluster_map_add_group(map, &group);
        cluster_map_unlist_unasked(map, group.id);
    }
    return NULL;
}

/* The map may have lost the entries that took a group's vnodes away before the group closed. No vnode
 * moves before step 6, so any open group will do as the target. */
static void retarget_from_closing(struct cluster_map *map)
{
    const struct cluster_map_group *open = &map->groups[map->group_count - 1];
    while (open->closing && open > map->groups + 1)
        open--;
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        if (cluster_map_find_group(map, map->targets[vnode])->closing)
            map->targets[vnode] = open->id;
    }
}

/* ---- Step 3: counters ---- */

static bool counters_are_below(const struct cluster_map *map, uint32_t number)
{
    uint64_t base = cluster_recovery_base(number);
    bool are_below = map->version < base && map->settings.version < base &&
                     map->access_version < base && map->next_replica < base &&
                     map->next_group < cluster_recovery_group_base(number);
    for (uint32_t i = 0; i < map->group_count; i++)
        are_below &= map->groups[i].order < base;
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++)
        are_below &= map->epochs[vnode] < base && map->orders[vnode] < base;
    return are_below;
}

/* Routers and shards may know versions that the map has lost, and ignore all that are not higher.
 * That includes settings and users of which this map has never heard. */
static void raise_counters(struct cluster_map *map, uint32_t number)
{
    uint64_t base = cluster_recovery_base(number);
    map->recovery.begun = number;
    map->settings.first_limits = *cluster_map_first_limits(map);
    map->version = map->settings.version = map->access_version = base;
    map->next_replica = base + CLUSTER_GROUPS_MAX;
    map->next_group = cluster_recovery_group_base(number);
}

enum torc_status cluster_recovery_begin(struct cluster_map *map, struct access_record *record,
                                        const Torc__Wire__RecoverMembers *change,
                                        const char **ret_text)
{
    *ret_text = "";
    if (map->feature_level < CLUSTER_LEVEL_PLACES)
        return refuse(ret_text, TORC_UNSUPPORTED,
                      CLUSTER_LEVEL_TEXT("a recovery needs feature level ", PLACES, ""));
    if (change->number == 0 || change->number > CLUSTER_RECOVERIES_MAX)
        return refuse(ret_text, TORC_INVALID, "the number of a recovery is 1 to 4095");
    if (change->number <= map->recovery.begun)
        return change->number == map->recovery.begun ? TORC_OK
                                                     : refuse(ret_text, TORC_STALE, stale_text);
    if (!counters_are_below(map, change->number))
        return refuse(ret_text, TORC_INVALID,
                      "the map has a counter above the base of this recovery");
    if (change->n_survivors == 0 || change->n_survivors > CLUSTER_MAP_NODES_MAX ||
        change->n_groups > CLUSTER_GROUPS_MAX)
        return refuse(ret_text, TORC_INVALID,
                      "a recovery has 1 to 256 survivors, and at most 4096 shards");
    struct cluster_map copy;
    const char *flaw = NULL;
    cluster_map_init(&copy, map->allocator);
    cluster_map_copy(&copy, map);
    raise_counters(&copy, change->number);
    mark_lost_nodes(&copy, change);
    for (size_t i = 0; i < change->n_groups && flaw == NULL; i++)
        flaw = take_group(&copy, map, change->groups[i]);
    retarget_from_closing(&copy);
    /* The order was given for nodes that may be lost, and the map may have lost its cancel. */
    if (cluster_order_is_under_way(&copy.order))
        copy.order.state = CLUSTER_ORDER_STOPPED;
    enum torc_status status = take_copy(map, &copy, flaw, ret_text);
    record->version = map->access_version;
    return status;
}

/* ---- Step 6 ---- */

static const char *take_owners(struct cluster_map *map, const uint32_t *owners)
{
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        const struct cluster_map_group *owner = cluster_map_find_group(map, owners[vnode]);
        if (owner == NULL)
            return "a vnode's owner is not in the map";
        map->groups[owner - map->groups].closing = false;
        map->owners[vnode] = map->targets[vnode] = owner->id;
        map->epochs[vnode] = map->orders[vnode] = cluster_recovery_base(map->recovery.begun);
    }
    return NULL;
}

enum torc_status cluster_recovery_end(struct cluster_map *map,
                                      const Torc__Wire__RecoverOpen *change, const char **ret_text)
{
    *ret_text = "";
    if (change->number < map->recovery.begun)
        return refuse(ret_text, TORC_STALE, stale_text);
    if (change->number == 0 || change->number > map->recovery.begun)
        return refuse(ret_text, TORC_CONDITION, "the map has not begun this recovery");
    if (change->number == map->recovery.ended)
        return TORC_OK;
    if (change->n_owners != (size_t)1 << map->vnode_bits)
        return refuse(ret_text, TORC_INVALID, "there must be one owner for each vnode");
    struct cluster_map copy;
    cluster_map_init(&copy, map->allocator);
    cluster_map_copy(&copy, map);
    copy.version++;
    copy.recovery.ended = change->number;
    const char *flaw = cluster_report_read(change->report, &copy)
                           ? take_owners(&copy, change->owners)
                           : "the lists of the report have wrong sizes";
    return take_copy(map, &copy, flaw, ret_text);
}
