#include "ring/cluster/change.h"

#include <string.h>

#include "lib/access/change.h"
#include "lib/base/mutant.h"
#include "lib/base/version.h"
#include "ring/cluster/balancing_change.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/config_codec.h"
#include "ring/cluster/nodes.h"
#include "ring/cluster/order_change.h"
#include "ring/cluster/recovery.h"
#include "ring/cluster/settings.h"

/* Epochs and orders from outside must be lower, so that the next ones never overflow. */
#define CHANGE_EPOCH_MAX (UINT64_C(1) << 62)

static const char full_text[] = "the map has no room for more shards";

/* ---- Replicas ---- */

/* A node builds a replica only after this change. So a replica whose data is lost is never built a
 * second time: it would have forgotten what it promised. */
static enum torc_status mark_used(struct cluster_map *map, const Torc__Wire__MarkUsed *change,
                                  struct wire_sentence *ret_why)
{
    struct cluster_map_replica *replica = cluster_map_find_replica(map, change->replica);
    const struct cluster_map_node *node = cluster_map_find_node(map, change->node);
    if (replica == NULL || node == NULL || replica->node != change->node)
        return WIRE_REFUSE(ret_why, TORC_NOT_FOUND, "the map has no such replica on that node");
    if (change->storage.len != WIRE_ID_SIZE ||
        memcmp(change->storage.data, node->storage.bytes, WIRE_ID_SIZE) != 0)
        return WIRE_REFUSE(ret_why, TORC_FOREIGN,
                           "the node's storage id is not the one in the map");
    if (replica->used) {
        /* The same incarnation asks again, because it missed the answer. It has built nothing
         * yet. */
        if (replica->used_by != 0 && replica->used_by == change->incarnation)
            return TORC_OK;
        return WIRE_REFUSE(
            ret_why, TORC_EXISTS,
            "the replica was built before, and is never built again under the same id");
    }
    replica->used = true;
    replica->used_by = change->incarnation;
    map->version++;
    return TORC_OK;
}

static enum torc_status mark_all_used(struct cluster_map *map,
                                      const Torc__Wire__MarkAllUsed *change)
{
    uint64_t version = map->version;
    struct wire_sentence
        ignored; /* The node learns from the next map which of its marks were taken. */
    for (size_t i = 0; i < change->n_marks; i++)
        mark_used(map, change->marks[i], &ignored);
    map->version = version + (map->version != version);
    return TORC_OK;
}

/* ---- The feature level ---- */

static uint32_t next_group(const struct cluster_map *map)
{
    return map->feature_level >= CLUSTER_LEVEL_MOVES ? map->next_group
                                                     : map->groups[map->group_count - 1].id + 1;
}

/* Sets the fields that a map has from CLUSTER_LEVEL_MOVES on, so that nothing moves. */
static void begin_moves(struct cluster_map *map)
{
    size_t vnodes = (size_t)1 << map->vnode_bits;
    memcpy(map->targets, map->owners, vnodes * sizeof(*map->targets));
    memset(map->orders, 0, vnodes * sizeof(*map->orders));
    map->next_group = next_group(map);
    map->moves = (struct cluster_map_moves){0};
}

/* Lists the groups that were removed below CLUSTER_LEVEL_CLOSES. The map may have been old, so any
 * of them may still own a vnode. Their leaders ask for their return (return_group). */
static enum torc_status begin_closing(struct cluster_map *map, struct wire_sentence *ret_why)
{
    uint32_t ids[CLUSTER_UNASKED_MAX], count = 0;
    for (uint32_t id = 1; id < next_group(map); id++) {
        if (cluster_map_find_group(map, id) != NULL)
            continue;
        if (count == CLUSTER_UNASKED_MAX)
            return WIRE_REFUSE(
                ret_why, TORC_FULL,
                "more than 4096 shards were removed below this feature level: the map "
                "cannot list them");
        ids[count++] = id;
    }
    cluster_map_set_unasked(map, ids, count);
    return TORC_OK;
}

static enum torc_status raise_level(struct cluster_map *map, const Torc__Wire__RaiseLevel *change,
                                    struct wire_sentence *ret_why)
{
    if (change->level > TORC_LEVEL_MAX)
        return WIRE_REFUSE(ret_why, TORC_NEWER,
                           "this feature level needs a newer version than torc " TORC_VERSION);
    if (change->level < map->feature_level)
        return WIRE_REFUSE(ret_why, TORC_STALE,
                           "the cluster's feature level is higher already, and never goes down");
    if (change->level == map->feature_level)
        return TORC_OK;
    if (map->feature_level < CLUSTER_LEVEL_CLOSES && change->level >= CLUSTER_LEVEL_CLOSES) {
        enum torc_status status = begin_closing(map, ret_why);
        if (status != TORC_OK)
            return status;
    }
    if (map->feature_level < CLUSTER_LEVEL_MOVES && change->level >= CLUSTER_LEVEL_MOVES)
        begin_moves(map);
    map->feature_level = change->level;
    map->version++;
    return TORC_OK;
}

/* ---- Groups ---- */

/* Whether the nodes can have one voter each of a new group. */
static enum torc_status check_nodes(const struct cluster_map *map,
                                    const Torc__Wire__AddGroup *change,
                                    struct wire_sentence *ret_why)
{
    if (change->n_nodes == 0 || change->n_nodes > CLUSTER_NEW_REPLICAS_MAX)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "a shard has 1 to 7 replicas");
    for (size_t i = 0; i < change->n_nodes; i++) {
        if (cluster_map_find_node(map, change->nodes[i]) == NULL)
            return WIRE_REFUSE_FOR(ret_why, TORC_NOT_FOUND, WIRE_TROUBLE_UNKNOWN_NODES);
        if (cluster_map_find_node(map, change->nodes[i])->state != CLUSTER_NODE_ACTIVE)
            return WIRE_REFUSE(ret_why, TORC_CONDITION,
                               "one of the nodes is being drained, and gets no replicas");
        for (size_t j = 0; j < i; j++) {
            if (change->nodes[j] == change->nodes[i])
                return WIRE_REFUSE(ret_why, TORC_INVALID,
                                   "the replicas of a shard lie on distinct nodes");
        }
    }
    return TORC_OK;
}

static enum torc_status check_new_id(const struct cluster_map *map, uint32_t id,
                                     struct wire_sentence *ret_why)
{
    if (id < map->next_group)
        return WIRE_REFUSE(ret_why, TORC_EXISTS, "the shard's id was given out before");
    if (id > map->next_group)
        return WIRE_REFUSE(ret_why, TORC_STALE, "the shard's id is not the next one of the map");
    if (map->group_count == CLUSTER_GROUPS_MAX || id == UINT32_MAX)
        return WIRE_REFUSE(ret_why, TORC_FULL, full_text);
    return TORC_OK;
}

static enum torc_status check_consensus(const struct cluster_map *map, uint32_t consensus,
                                        struct wire_sentence *ret_why)
{
    uint32_t level = cluster_protocols_level(consensus, map->commit);
    if (level == 0)
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "torc " TORC_VERSION
                           " knows only Multi-Paxos (1) and Raft (2) as a shard's consensus");
    if (level > map->feature_level)
        return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    return TORC_OK;
}

static enum torc_status add_group(struct cluster_map *map, const Torc__Wire__AddGroup *change,
                                  struct wire_sentence *ret_why)
{
    struct cluster_map_group group = {.id = change->id,
                                      .consensus = change->consensus == 0 ? map->groups[0].consensus
                                                                          : change->consensus,
                                      .replica_count = (uint32_t)change->n_nodes};
    enum torc_status status = check_consensus(map, group.consensus, ret_why);
    if (status == TORC_OK)
        status = check_nodes(map, change, ret_why);
    if (status == TORC_OK)
        status = check_new_id(map, change->id, ret_why);
    if (status != TORC_OK)
        return status;
    for (uint32_t i = 0; i < group.replica_count; i++)
        group.replicas[i] = (struct cluster_map_replica){
            .id = map->next_replica++, .node = change->nodes[i], .voter = true};
    if (map->feature_level >= CLUSTER_LEVEL_GUARDS)
        group.added_by = change->command;
    cluster_map_add_group(map, &group);
    map->next_group++;
    map->version++;
    return TORC_OK;
}

/* Whether no vnode has the group as its owner or target in the map. */
static enum torc_status check_unneeded(const struct cluster_map *map, uint32_t group,
                                       struct wire_sentence *ret_why)
{
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++) {
        if (map->owners[vnode] == group)
            return WIRE_REFUSE(ret_why, TORC_CONDITION, "the shard still owns vnodes");
        if (map->targets[vnode] == group)
            return WIRE_REFUSE(ret_why, TORC_CONDITION, "vnodes are to move to the shard");
    }
    return TORC_OK;
}

/* Marks the group as closing. The map may lag behind the groups' logs, so the group leaves the map
 * only after its leader has closed its log (close_group). */
static enum torc_status remove_group(struct cluster_map *map, const Torc__Wire__RemoveGroup *change,
                                     struct wire_sentence *ret_why)
{
    if (change->id == CLUSTER_PLACEMENT_GROUP)
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "shard 0 holds the cluster map and is never removed");
    if (change->id >= map->next_group)
        return WIRE_REFUSE(ret_why, TORC_NOT_FOUND, "there was never a shard with this id");
    const struct cluster_map_group *group = cluster_map_find_group(map, change->id);
    if (group == NULL || group->closing)
        return TORC_OK; /* It was removed before. */
    enum torc_status status = check_unneeded(map, change->id, ret_why);
    if (status != TORC_OK)
        return status;
    if (map->feature_level < CLUSTER_LEVEL_CLOSES)
        cluster_map_remove_group(map, change->id);
    else
        map->groups[group - map->groups].closing = true;
    map->version++;
    return TORC_OK;
}

static enum torc_status close_group(struct cluster_map *map, const Torc__Wire__CloseGroup *change,
                                    struct wire_sentence *ret_why)
{
    const struct cluster_map_group *group = cluster_map_find_group(map, change->id);
    if (group == NULL)
        return TORC_OK; /* It was removed before. */
    if (!group->closing)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "the removal of the shard was not asked for");
    enum torc_status status = check_unneeded(map, change->id, ret_why);
    if (status != TORC_OK)
        return status;
    cluster_map_remove_group(map, change->id);
    cluster_nodes_drop_removed(map);
    map->version++;
    return TORC_OK;
}

static bool is_unasked(const struct cluster_map *map, uint32_t id)
{
    return id > 0 && id < map->next_group && cluster_map_find_group(map, id) == NULL &&
           !cluster_map_has_closed(map, id);
}

/* Takes back a group that was removed below CLUSTER_LEVEL_CLOSES, as a closing one. So its log is
 * closed before it goes for good. */
static enum torc_status return_group(struct cluster_map *map, const Torc__Wire__ReturnGroup *change,
                                     struct wire_sentence *ret_why)
{
    struct cluster_map_group group;
    if (change->group == NULL || !cluster_group_read(change->group, &group))
        return WIRE_REFUSE(ret_why, TORC_INVALID, "the change does not say which shard comes back");
    if (!is_unasked(map, group.id))
        return TORC_OK; /* It came back before, or its log is closed. */
    if (map->group_count == CLUSTER_GROUPS_MAX)
        return WIRE_REFUSE(ret_why, TORC_FULL, full_text);
    uint32_t unasked[CLUSTER_UNASKED_MAX], unasked_count = map->unasked_count;
    memcpy(unasked, map->unasked, unasked_count * sizeof(*unasked));
    group.closing = true;
    for (uint32_t i = 0; i < group.replica_count; i++)
        group.replicas[i].used = true;
    cluster_map_add_group(map, &group);
    cluster_map_unlist_unasked(map, group.id);
    if (cluster_map_flaw(map) != NULL) {
        cluster_map_remove_group(map, group.id);
        cluster_map_set_unasked(map, unasked, unasked_count);
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "the shard that comes back does not fit into the map");
    }
    map->version++;
    return TORC_OK;
}

/* ---- Vnodes ---- */

/* Whether there is such a vnode, and the group can own it. */
static enum torc_status check_owner(const struct cluster_map *map, uint32_t vnode, uint32_t group,
                                    struct wire_sentence *ret_why)
{
    if (vnode >> map->vnode_bits != 0)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "the ring does not have one of the vnodes");
    if (group == CLUSTER_PLACEMENT_GROUP)
        return WIRE_REFUSE(ret_why, TORC_INVALID,
                           "shard 0 holds the cluster map and never owns vnodes");
    if (cluster_map_find_group(map, group) == NULL)
        return WIRE_REFUSE(ret_why, TORC_NOT_FOUND, "the map does not have one of the shards");
    return TORC_OK;
}

/* Numbers a new target: the lowest even number above the vnode's earlier orders and epochs. */
static void give_order(struct cluster_map *map, uint32_t vnode)
{
    uint64_t order = map->orders[vnode], epoch = map->epochs[vnode];
    map->orders[vnode] = ((order > epoch ? order : epoch) + 2) & ~UINT64_C(1);
}

static enum torc_status set_targets(struct cluster_map *map, const Torc__Wire__SetTargets *change,
                                    struct wire_sentence *ret_why)
{
    if (change->map_version != 0 && change->map_version != map->version)
        return WIRE_REFUSE(ret_why, TORC_STALE,
                           "the map has changed since the targets were planned; plan them again");
    if (change->n_vnodes != change->n_targets)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "there must be one target for each vnode");
    for (size_t i = 0; i < change->n_vnodes; i++) {
        enum torc_status status = check_owner(map, change->vnodes[i], change->targets[i], ret_why);
        if (status != TORC_OK)
            return status;
        if (cluster_map_find_group(map, change->targets[i])->closing)
            return WIRE_REFUSE(ret_why, TORC_CONDITION, "one of the shards is being removed");
    }
    bool remembers = map->feature_level >= CLUSTER_LEVEL_BALANCE, chose = false;
    if (remembers && change->choice != NULL) {
        enum torc_status status = cluster_balancing_choose(map, change->choice, &chose, ret_why);
        if (status != TORC_OK)
            return status;
    }
    uint32_t count = 0;
    for (size_t i = 0; i < change->n_vnodes; i++)
        count += map->targets[change->vnodes[i]] != change->targets[i];
    uint32_t decision = cluster_balancing_note(map, change->decision, CLUSTER_MOVES_VNODES, count);
    for (size_t i = 0; i < change->n_vnodes; i++) {
        uint32_t vnode = change->vnodes[i];
        if (map->targets[vnode] == change->targets[i])
            continue;
        map->targets[vnode] = change->targets[i];
        map->decided_by[vnode] = decision;
        give_order(map, vnode);
    }
    map->version += count > 0 || chose;
    return TORC_OK;
}

/* Whether the map knows this owner or a later one. Such a row may name a group that was removed
 * since. */
static bool is_known(const struct cluster_map *map, const Torc__Wire__VnodeOwner *row)
{
    return row->vnode >> map->vnode_bits == 0 && row->epoch <= map->epochs[row->vnode];
}

/* Whether the row is skipped because its group is no longer in the map. Below CLUSTER_LEVEL_CLOSES
 * such a row has all rows refused. */
static bool names_missing_group(const struct cluster_map *map, const Torc__Wire__VnodeOwner *row)
{
    return map->feature_level >= CLUSTER_LEVEL_CLOSES &&
           cluster_map_find_group(map, row->group) == NULL;
}

static enum torc_status publish(struct cluster_map *map, const Torc__Wire__Publish *change,
                                struct wire_sentence *ret_why)
{
    for (size_t i = 0; i < change->n_owners; i++) {
        const Torc__Wire__VnodeOwner *row = change->owners[i];
        if (row->epoch >= CHANGE_EPOCH_MAX)
            return WIRE_REFUSE(ret_why, TORC_INVALID, "no vnode has so high an epoch");
        if (is_known(map, row) || names_missing_group(map, row))
            continue;
        enum torc_status status = check_owner(map, row->vnode, row->group, ret_why);
        if (status != TORC_OK)
            return status;
    }
    bool changed = false;
    for (size_t i = 0; i < change->n_owners; i++) {
        const Torc__Wire__VnodeOwner *row = change->owners[i];
        uint32_t vnode = row->vnode;
        if (names_missing_group(map, row) || row->epoch <= map->epochs[vnode])
            continue;
        map->owners[vnode] = row->group;
        map->epochs[vnode] = row->epoch;
        /* The vnode is not at its target, and its owner ignores orders that are not above its
         * epoch. Without a new order it would stay there for ever. */
        if (row->epoch >= map->orders[vnode] && row->group != map->targets[vnode])
            give_order(map, vnode);
        changed = true;
    }
    map->version += changed;
    return TORC_OK;
}

static enum torc_status set_moves(struct cluster_map *map, const Torc__Wire__MoveSettings *change)
{
    if (map->moves.paused == (change->paused != 0) && map->moves.bytes_max == change->bytes_max)
        return TORC_OK;
    map->moves =
        (struct cluster_map_moves){.paused = change->paused != 0, .bytes_max = change->bytes_max};
    map->version++;
    return TORC_OK;
}

static enum torc_status set_keyspace_events(struct cluster_map *map, uint32_t classes)
{
    map->version += map->keyspace_events != classes;
    map->keyspace_events = classes;
    return TORC_OK;
}

/* A higher quota opens the database at once. A lower one must not. */
static enum torc_status set_quota(struct cluster_map *map, const Torc__Wire__SetQuota *change,
                                  struct wire_sentence *ret_why)
{
    struct cluster_quotas *quotas = &map->quotas;
    if (change->database >= BASE_DATABASES_MAX)
        return WIRE_REFUSE(ret_why, TORC_INVALID, "the databases have the numbers 0 to 255");
    uint8_t database = (uint8_t)change->database;
    map->version += quotas->bytes[database] != change->bytes;
    cluster_quotas_set(quotas, database, change->bytes,
                       change->bytes > quotas->bytes[database] ? CLUSTER_QUOTA_HAS_ROOM
                                                               : quotas->states[database]);
    return TORC_OK;
}

static enum torc_status judge_quotas(struct cluster_map *map, const Torc__Wire__Quotas *change,
                                     struct wire_sentence *ret_why)
{
    struct cluster_quotas judged;
    if (!cluster_quotas_read(change, &judged) ||
        memcmp(judged.bytes, map->quotas.bytes, sizeof(judged.bytes)) != 0)
        return WIRE_REFUSE(ret_why, TORC_STALE, "the quotas have changed meanwhile");
    map->version += memcmp(judged.states, map->quotas.states, sizeof(judged.states)) != 0;
    map->quotas = judged;
    return TORC_OK;
}

static enum torc_status set_config(struct cluster_map *map, const Torc__Wire__Config *change,
                                   struct wire_sentence *ret_why)
{
    uint64_t version = map->config.version;
    enum torc_status status =
        cluster_config_change(&map->config, change, map->allocator, &ret_why->text);
    map->version += map->config.version != version;
    return status;
}

/* ---- Any change ---- */

const char *cluster_change_unknown(const Torc__Wire__Place *place)
{
    if (place->change_case == TORC__WIRE__PLACE__CHANGE__NOT_SET)
        return "torc " TORC_VERSION " does not know this change of the cluster map; a newer "
               "version may";
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS &&
        access_change_is_unknown(place->change_access))
        return "torc " TORC_VERSION " does not know this change of keys or users; a newer version "
               "may";
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL &&
        place->raise_level->level > TORC_LEVEL_MAX)
        return "this feature level needs a newer version than torc " TORC_VERSION
               ", which leads shard 0; replace the program on all nodes first";
    return NULL;
}

/* The lowest feature level at which a change does something. */
static uint32_t level_of(Torc__Wire__Place__ChangeCase change)
{
    if (change == TORC__WIRE__PLACE__CHANGE_SET_QUOTA ||
        change == TORC__WIRE__PLACE__CHANGE_JUDGE_QUOTAS)
        return CLUSTER_LEVEL_SAFE;
    if (change == TORC__WIRE__PLACE__CHANGE_SET_INDEX)
        return CLUSTER_LEVEL_COSTS;
    if (change == TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER)
        return CLUSTER_LEVEL_ORDERS;
    if (change == TORC__WIRE__PLACE__CHANGE_SET_HISTORY)
        return CLUSTER_LEVEL_HISTORY;
    if (change >= TORC__WIRE__PLACE__CHANGE_SET_CONFIG)
        return CLUSTER_LEVEL_CONFIG;
    if (change >= TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE)
        return CLUSTER_LEVEL_BALANCE;
    if (change == TORC__WIRE__PLACE__CHANGE_SET_KEYSPACE_EVENTS)
        return CLUSTER_LEVEL_CACHES;
    if (change >= TORC__WIRE__PLACE__CHANGE_LABEL_NODE)
        return CLUSTER_LEVEL_PLACES;
    if (change == TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS)
        return CLUSTER_LEVEL_ACCESS;
    if (change >= TORC__WIRE__PLACE__CHANGE_SET_LIMITS)
        return CLUSTER_LEVEL_GUARDS;
    if (change >= TORC__WIRE__PLACE__CHANGE_ADD_NODE)
        return CLUSTER_LEVEL_MEMBERS;
    return change == TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP ||
                   change == TORC__WIRE__PLACE__CHANGE_RETURN_GROUP
               ? CLUSTER_LEVEL_CLOSES
               : CLUSTER_LEVEL_MOVES;
}

/* Whether an operator orders other shards, or other owners of vnodes. Orders that were given before
 * the loading mark still end: all groups have the mark. */
static bool reshapes(Torc__Wire__Place__ChangeCase change)
{
    return change == TORC__WIRE__PLACE__CHANGE_ADD_GROUP ||
           change == TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP ||
           change == TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
}

static enum torc_status apply(struct cluster_map *map, const Torc__Wire__Place *place,
                              struct wire_sentence *ret_why)
{
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_MARK_USED)
        return mark_used(map, place->mark_used, ret_why);
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL)
        return raise_level(map, place->raise_level, ret_why);
    if (place->change_case != TORC__WIRE__PLACE__CHANGE__NOT_SET &&
        map->feature_level < level_of(place->change_case))
        return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    if (cluster_map_is_loading(map) && reshapes(place->change_case))
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, cluster_loading_trouble(map));
    switch (place->change_case) {
    case TORC__WIRE__PLACE__CHANGE_SET_LIMITS:
        return cluster_settings_set_limits(map, place->set_limits, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_LOADING:
        return cluster_settings_set_loading(map, place->set_loading, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_HISTORY:
        return cluster_settings_set_history(map, place->set_history, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_INDEX:
        return cluster_settings_set_index(map, place->set_index, ret_why);
    case TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER:
        return cluster_order_change(map, place->change_order, ret_why);
    case TORC__WIRE__PLACE__CHANGE_ADD_GROUP:
        return add_group(map, place->add_group, ret_why);
    case TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP:
        return remove_group(map, place->remove_group, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_TARGETS:
        return set_targets(map, place->set_targets, ret_why);
    case TORC__WIRE__PLACE__CHANGE_PUBLISH:
        return publish(map, place->publish, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_MOVES:
        return set_moves(map, place->set_moves);
    case TORC__WIRE__PLACE__CHANGE_SET_KEYSPACE_EVENTS:
        return set_keyspace_events(map, place->set_keyspace_events->classes);
    case TORC__WIRE__PLACE__CHANGE_SET_QUOTA:
        return set_quota(map, place->set_quota, ret_why);
    case TORC__WIRE__PLACE__CHANGE_JUDGE_QUOTAS:
        return judge_quotas(map, place->judge_quotas, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_AUTO_BALANCE:
        return cluster_balancing_set_auto(map, place->set_auto_balance, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_LEADERS:
        return cluster_balancing_set_leaders(map, place->set_leaders, ret_why);
    case TORC__WIRE__PLACE__CHANGE_SET_CONFIG:
        return set_config(map, place->set_config, ret_why);
    case TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP:
        return close_group(map, place->close_group, ret_why);
    case TORC__WIRE__PLACE__CHANGE_RETURN_GROUP:
        return return_group(map, place->return_group, ret_why);
    case TORC__WIRE__PLACE__CHANGE_MARK_ALL_USED:
        return mark_all_used(map, place->mark_all_used);
    case TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN:
        return cluster_recovery_end(map, place->recover_open, &ret_why->text);
    case TORC__WIRE__PLACE__CHANGE__NOT_SET:
        return WIRE_REFUSE(ret_why, TORC_UNSUPPORTED, cluster_change_unknown(place));
    default:
        return cluster_nodes_change(map, place, ret_why);
    }
}

/* The change and the order's progress are one version of the map, so no later leader plans that change again. */
static enum torc_status apply_step(struct cluster_map *map, const Torc__Wire__Place *place,
                                   struct wire_sentence *ret_why)
{
    uint64_t version = map->version;
    enum torc_status status = cluster_order_check_step(&map->order, place, ret_why);
    if (status == TORC_OK)
        status = apply(map, place, ret_why);
    if (status != TORC_OK)
        return status;
    cluster_order_advance(&map->order, place);
    map->version = version + 1;
    return TORC_OK;
}

static enum torc_status change_map(struct cluster_map *map, const Torc__Wire__Place *place,
                                   struct wire_sentence *ret_why)
{
    if (place->order_step != NULL && map->feature_level >= CLUSTER_LEVEL_ORDERS)
        return apply_step(map, place, ret_why);
    if (cluster_order_is_exclusive(&map->order) && reshapes(place->change_case) &&
        !TORC_MUTANT(ORDER_NOT_EXCLUSIVE))
        return WIRE_REFUSE_FOR(ret_why, TORC_CONDITION, cluster_order_busy_trouble(&map->order));
    return apply(map, place, ret_why);
}

static enum torc_status change_access(struct cluster_map *map, struct access_record *record,
                                      const Torc__Wire__ChangeAccess *change,
                                      struct wire_sentence *ret_why)
{
    if (map->feature_level < CLUSTER_LEVEL_ACCESS)
        return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    for (size_t i = 0; i < change->n_add_keys; i++) {
        /* An older node could not read a record that has this role. */
        if (change->add_keys[i]->role == ACCESS_ROLE_BACKUP &&
            map->feature_level < CLUSTER_LEVEL_HISTORY)
            return WIRE_REFUSE_FOR(ret_why, TORC_UNSUPPORTED, WIRE_TROUBLE_LEVEL_TOO_LOW);
    }
    enum torc_status status = access_change_apply(record, change, &ret_why->text);
    map->version += record->version != map->access_version;
    map->access_version = record->version;
    return status;
}

enum torc_status cluster_change_decide(struct cluster_map *map, struct access_record *record,
                                       const Torc__Wire__Place *place,
                                       struct wire_sentence *ret_why)
{
    *ret_why = WIRE_PLAIN("");
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS)
        return change_access(map, record, place->change_access, ret_why);
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS)
        return cluster_recovery_begin(map, record, place->recover_members, &ret_why->text);
    return change_map(map, place, ret_why);
}

enum torc_status cluster_change_apply(struct cluster_map *map, const Torc__Wire__Place *place,
                                      const char **ret_text)
{
    struct wire_sentence why = WIRE_PLAIN("");
    const enum torc_status status = change_map(map, place, &why);
    *ret_text = why.text;
    return status;
}
