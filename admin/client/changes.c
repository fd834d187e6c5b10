#include "admin/client/changes.h"

#include <stdlib.h>

#include "admin/cli/array.h"
#include "admin/cli/frame.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/leader.h"
#include "admin/client/map.h"
#include "admin/client/messages.h"
#include "lib/access/change.h"
#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "ring/cluster/balancing_codec.h"
#include "ring/cluster/codec.h"
#include "ring/cluster/order_change.h"
#include "ring/cluster/order_codec.h"
#include "ring/order/step.h"

enum { ASK_MS = 1000, PAUSE_MS = 50 };

/* ---- Sending ---- */

/* Sets *ret_leader to the node that the answer names as the leader, or to 0. */
static struct admin_outcome node_ask(struct admin_caller *caller, const char *address,
                                     uint32_t node, const Torc__Wire__Place *place,
                                     unsigned timeout_ms, uint32_t *ret_leader)
{
    const struct admin_question question = {address, node, WIRE_TYPE_PLACE, &place->base,
                                            .timeout_ms = timeout_ms};
    struct admin_outcome outcome = {.status = admin_caller_ask(caller, &question, NULL)};
    ADMIN_FAIL_INTO(&outcome.why, "%s", admin_caller_failure(caller, outcome.status));
    *ret_leader = 0;
    if (outcome.status == TORC_OK) {
        const Torc__Wire__Result *result = admin_caller_result(caller);
        outcome = (struct admin_outcome){(enum torc_status)result->status, .has_answer = true};
        if (outcome.status != TORC_OK && result->text[0] != '\0')
            admin_fail_because(&outcome.why, 0 /* kind */, WIRE_REASON_GET(result, text));
        else if (outcome.status != TORC_OK)
            ADMIN_FAIL_INTO(&outcome.why, "%s", torc_status_text(outcome.status));
        *ret_leader = result->leader_node;
    }
    return outcome;
}

struct admin_outcome admin_change_tell(struct admin_caller *caller, const char *address,
                                       uint32_t node, struct admin_change change,
                                       unsigned timeout_ms)
{
    const struct admin_outcome outcome =
        node_ask(caller, address, node, change.message, timeout_ms, &change.leader);
    torc__wire__place__free_unpacked(change.message, NULL);
    return outcome;
}

/* Returns true if another try, at this node or another one, may have a different outcome. */
static bool is_passing(enum torc_status status)
{
    return status == TORC_TIMEOUT || status == TORC_NOT_LEADER || status == TORC_BUSY ||
           status == TORC_UNKNOWN;
}

/* Lists the nodes with a replica of the placement group, and returns their count. */
static size_t placement_nodes(const struct cluster_map *map,
                              uint32_t ret_nodes[CLUSTER_REPLICAS_MAX])
{
    const struct cluster_map_group *group = admin_map_group(map, CLUSTER_PLACEMENT_GROUP);
    size_t count = 0;
    for (; group != NULL && count < group->replica_count; count++)
        ret_nodes[count] = group->replicas[count].node;
    return count;
}

/*
 * Sends the change to one node after another, until one answers with a final outcome. If a node
 * names the leader, asks that node next. During an election, two nodes may name each other. So
 * after a named node, always asks the next one in the list.
 */
static struct admin_outcome leader_ask(struct admin_caller *caller, const struct cluster_map *map,
                                       struct admin_change change)
{
    const unsigned timeout_ms = change.timeout_ms != 0 ? change.timeout_ms : ADMIN_PLACE_TIMEOUT_MS;
    struct admin_wait wait = admin_wait_for(timeout_ms, PAUSE_MS);
    struct admin_outcome outcome = {TORC_INVALID, .why.text = "the map has no shard 0"};
    uint32_t nodes[CLUSTER_REPLICAS_MAX] = {0}, named;
    const size_t count = placement_nodes(map, nodes);
    /* They differ while a named node is asked. */
    uint32_t listed = nodes[0],
             next = admin_map_node(map, change.leader) != NULL ? change.leader : listed;
    for (uint64_t now_ms = wait.began_ms; now_ms < wait.deadline_ms; now_ms = admin_now_ms()) {
        const struct cluster_map_node *node = count == 0 ? NULL : admin_map_node(map, next);
        if (node == NULL)
            break;
        struct admin_outcome answer =
            node_ask(caller, node->address, node->id, change.message,
                     (unsigned)base_earlier(wait.deadline_ms - now_ms, ASK_MS), &named);
        answer.is_repeated = outcome.is_repeated;
        if (answer.has_answer && !is_passing(answer.status))
            return answer;
        outcome.status = TORC_TIMEOUT;
        outcome.is_repeated |=
            !answer.has_answer || answer.status == TORC_TIMEOUT || answer.status == TORC_UNKNOWN;
        ADMIN_FAIL_INTO(&outcome.why,
                        "no leader of shard 0 (which keeps the cluster map) answered "
                        "within %u s (node %u at %s: %s); the "
                        "change may be made yet, and the same command again does no harm",
                        timeout_ms / 1000, node->id, node->address, answer.why.text);
        bool follows = next == listed && named != next && admin_map_node(map, named) != NULL;
        next = admin_leader_next(nodes, count, listed, follows ? named : 0);
        if (follows)
            continue;
        listed = next;
        if (!admin_wait_next(&wait))
            break;
    }
    return outcome;
}

struct admin_outcome admin_change_send(const struct cluster_map *map, struct admin_change change)
{
    struct admin_outcome outcome = {TORC_TIMEOUT,
                                    .why = admin_error_of(WIRE_REASON(NO_MORE_ANSWERS))};
    if (map != NULL) {
        TORC_ASSERT(!admin_is_dry_run); /* Each change of the map comes through here. */
        struct admin_caller *caller = admin_caller_new(&map->cluster);
        outcome = leader_ask(caller, map, change);
        admin_caller_free(caller);
    }
    torc__wire__place__free_unpacked(change.message, NULL);
    return outcome;
}

int admin_outcome_check(struct admin_outcome outcome)
{
    return outcome.status == TORC_OK ? 0 : admin_fail_for(ADMIN_REASON_OR(&outcome.why, QUOTED));
}

/* ---- Making ---- */

struct admin_change admin_change_of(const Torc__Wire__Place *place)
{
    uint8_t *bytes = admin_array(torc__wire__place__get_packed_size(place), 1);
    const size_t size = torc__wire__place__pack(place, bytes);
    const struct admin_change change = {.message = torc__wire__place__unpack(NULL, size, bytes)};
    TORC_ASSERT(change.message != NULL);
    free(bytes);
    return change;
}

#define CHANGE(CASE, field, message) admin_change_of(&ADMIN_PLACE(CASE, field, message))
/* For a change whose message has the name of its field. */
#define NAMED(CASE, Type, field, ...) CHANGE(CASE, field, &ADMIN_MESSAGE(Type, field, __VA_ARGS__))
#define DECISION(decision)                                                                         \
    ((decision) == NULL ? NULL : (Torc__Wire__Decision[]){cluster_decision_message(decision)})

struct admin_change admin_change_add_node(const struct cluster_map_node *node, uint32_t replaces)
{
    struct cluster_map_node copy = *node;
    return NAMED(ADD_NODE, AddNode, add_node, .replaces = replaces,
                 .node = &ADMIN_MESSAGE(Node, node, .id = copy.id, .address = copy.address,
                                        .storage = {WIRE_ID_SIZE, copy.storage.bytes},
                                        .host = copy.host, .zone = copy.zone));
}

struct admin_change admin_change_node_state(uint32_t node, enum cluster_node_state state)
{
    return NAMED(SET_NODE_STATE, SetNodeState, set_node_state, .node = node, .state = state);
}

struct admin_change admin_change_node_address(uint32_t node, const char *address)
{
    return NAMED(SET_NODE_ADDRESS, SetNodeAddress, set_node_address, .node = node,
                 .address = (char *)address);
}

struct admin_change admin_change_node_zone(uint32_t node, const char *zone)
{
    return NAMED(LABEL_NODE, LabelNode, label_node, .node = node, .sets_zone = true,
                 .zone = (char *)zone);
}

struct admin_change admin_change_prefer_zone(const char *zone)
{
    return NAMED(PREFER_ZONE, PreferZone, prefer_zone, .zone = (char *)zone);
}

struct admin_change admin_change_replicas(const struct cluster_replacement *steps, size_t count)
{
    uint64_t replicas[CLUSTER_GROUPS_MAX];
    uint32_t nodes[CLUSTER_GROUPS_MAX];
    for (size_t i = 0; i < count; i++) {
        replicas[i] = steps[i].replica;
        nodes[i] = steps[i].node;
    }
    return NAMED(REPLACE_REPLICAS, ReplaceReplicas, replace_replicas, .n_replicas = count,
                 .replicas = replicas, .n_nodes = count, .nodes = nodes);
}

struct admin_change admin_change_targets(uint32_t *vnodes, uint32_t *targets, size_t count,
                                         const struct cluster_decision *decision)
{
    return NAMED(SET_TARGETS, SetTargets, set_targets, .n_vnodes = count, .vnodes = vnodes,
                 .n_targets = count, .targets = targets, .decision = DECISION(decision));
}

struct admin_change admin_change_moves(bool paused, uint64_t bytes_max)
{
    return CHANGE(
        SET_MOVES, set_moves,
        &ADMIN_MESSAGE(MoveSettings, move_settings, .paused = paused, .bytes_max = bytes_max));
}

/* A choice replaces the weights too, so this sends those of the map again. */
struct admin_change admin_change_measure(const struct cluster_map *map, enum cluster_measure by)
{
    uint32_t groups[CLUSTER_GROUPS_MAX], weights[CLUSTER_GROUPS_MAX];
    Torc__Wire__BalanceChoice choice = ADMIN_MESSAGE(BalanceChoice, balance_choice, .by = by,
                                                     .groups = groups, .weights = weights);
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (!map->groups[g].has_weight)
            continue;
        groups[choice.n_groups++] = map->groups[g].id;
        weights[choice.n_weights++] = map->groups[g].weight;
    }
    return NAMED(SET_TARGETS, SetTargets, set_targets, .choice = &choice);
}

struct admin_change admin_change_balancer(const struct cluster_auto_balance *automatic)
{
    Torc__Wire__AutoBalance message = cluster_auto_balance_message(automatic);
    return CHANGE(SET_AUTO_BALANCE, set_auto_balance, &message);
}

struct admin_change admin_change_give_order(const struct cluster_order *wish)
{
    Torc__Wire__ShardWish part;
    Torc__Wire__Order message = cluster_order_message(wish, &part);
    return NAMED(CHANGE_ORDER, ChangeOrder, change_order, TORC__WIRE__CHANGE_ORDER__ACTION_GIVE,
                 .give = &message);
}

struct admin_change admin_change_end_order(uint32_t number, bool stops)
{
    if (stops)
        return NAMED(CHANGE_ORDER, ChangeOrder, change_order, TORC__WIRE__CHANGE_ORDER__ACTION_STOP,
                     .stop = number);
    return NAMED(CHANGE_ORDER, ChangeOrder, change_order, TORC__WIRE__CHANGE_ORDER__ACTION_CANCEL,
                 .cancel = number);
}

bool admin_change_next(struct order_changes *changes, struct cluster_order *order,
                       struct admin_change *ret_change, uint32_t *ret_added)
{
    for (const Torc__Wire__Place *place; (place = order_changes_next(changes, order)) != NULL;) {
        Torc__Wire__Place bare = *place;
        bare.id = 1;
        bare.order_step = NULL;
        const bool adds = bare.change_case == TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
        if (adds)
            bare.add_group->command = order->wish.command;
        *ret_added = adds ? bare.add_group->id : 0;
        cluster_order_advance(order, place);
        if (bare.change_case != TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER) {
            *ret_change = admin_change_of(&bare);
            return true;
        }
    }
    return false;
}

struct admin_change admin_change_level(uint32_t level, bool of_stored_data)
{
    return NAMED(RAISE_LEVEL, RaiseLevel, raise_level, .level = level,
                 .stored_data = of_stored_data);
}

struct admin_change admin_change_limits(const struct wire_limits *limits, uint32_t string_size_max)
{
    Torc__Wire__Limits message = cluster_limits_message(limits);
    message.string_size_max = string_size_max;
    return CHANGE(SET_LIMITS, set_limits, &message);
}

struct admin_change admin_change_loading(struct admin_loading loading)
{
    return NAMED(SET_LOADING, SetLoading, set_loading, .source = (char *)loading.source,
                 .begins = loading.begins, .renews = loading.renews, .mark = loading.mark,
                 .settings_version = loading.settings_version);
}

struct admin_change admin_change_index(const struct wire_index *index, bool removes)
{
    uint8_t bytes[WIRE_INDEX_SIZE_MAX];
    return NAMED(SET_INDEX, SetIndex, set_index, .index = {wire_index_write(bytes, index), bytes},
                 .removes = removes);
}

struct admin_change admin_change_quota(uint8_t database, uint64_t bytes)
{
    return NAMED(SET_QUOTA, SetQuota, set_quota, .database = database, .bytes = bytes);
}

struct admin_change admin_change_keyspace_events(uint32_t classes)
{
    return NAMED(SET_KEYSPACE_EVENTS, SetKeyspaceEvents, set_keyspace_events, .classes = classes);
}

struct admin_change admin_change_end_history(const struct cluster_map_settings *settings)
{
    return NAMED(SET_HISTORY, SetHistory, set_history, .id = settings->history.id, .ends = true,
                 .settings_version = settings->version);
}

struct admin_change admin_change_config(const struct admin_config_edit *edits, size_t count,
                                        uint64_t version)
{
    Torc__Wire__StoredSetting settings[count + 1], *nodes[count + 1], *routers[count + 1];
    Torc__Wire__Config config =
        ADMIN_MESSAGE(Config, config, .version = version, .nodes = nodes, .routers = routers);
    for (size_t i = 0; i < count; i++) {
        settings[i] =
            ADMIN_MESSAGE(StoredSetting, stored_setting, .name = (char *)edits[i].setting.name,
                          .value = (char *)edits[i].setting.value, .unset = edits[i].unsets);
        if (edits[i].program == CLUSTER_FOR_NODES)
            nodes[config.n_nodes++] = &settings[i];
        else
            routers[config.n_routers++] = &settings[i];
    }
    return CHANGE(SET_CONFIG, set_config, &config);
}

struct admin_change admin_change_access(const struct admin_access_edit *edit)
{
    struct {
        Torc__Wire__AccessKey key;
        Torc__Wire__AccessUser user;
    } *items = admin_array(base_max(edit->add_count, edit->set_count), sizeof(*items));
    Torc__Wire__ChangeAccess message = ADMIN_MESSAGE(
        ChangeAccess, change_access, .version = edit->version,
        .deletes_all_users = edit->deletes_all_users, .n_revoke_keys = edit->revoke_count,
        .revoke_keys = (char **)edit->revoke_names, .n_add_keys = edit->add_count,
        .add_keys = admin_array(edit->add_count, sizeof(void *)), .n_set_users = edit->set_count,
        .set_users = admin_array(edit->set_count, sizeof(void *)),
        .n_delete_users = edit->delete_count,
        .delete_users = admin_array(edit->delete_count, sizeof(ProtobufCBinaryData)));
    for (size_t i = 0; i < edit->add_count; i++)
        *(message.add_keys[i] = &items[i].key) = access_key_message(&edit->add_keys[i]);
    for (size_t i = 0; i < edit->set_count; i++)
        *(message.set_users[i] = &items[i].user) = access_user_message(&edit->set_users[i]);
    for (size_t i = 0; i < edit->delete_count; i++)
        message.delete_users[i] = (ProtobufCBinaryData){edit->delete_users[i].size,
                                                        (uint8_t *)edit->delete_users[i].data};
    const struct admin_change change = CHANGE(CHANGE_ACCESS, change_access, &message);
    free(message.add_keys);
    free(message.set_users);
    free(message.delete_users);
    free(items);
    return change;
}

enum torc_status admin_change_access_copy(struct access_record *record,
                                          const struct admin_access_edit *edit,
                                          const char **ret_text)
{
    Torc__Wire__Place *place = admin_change_access(edit).message;
    const enum torc_status status = access_change_apply(record, place->change_access, ret_text);
    torc__wire__place__free_unpacked(place, NULL);
    return status;
}

struct admin_change admin_change_transfer(const uint32_t *groups, const uint32_t *nodes,
                                          size_t count, bool unpins)
{
    return NAMED(TRANSFER_LEADERS, TransferLeaders, transfer_leaders, .n_groups = count,
                 .groups = (uint32_t *)(uintptr_t)groups, .n_nodes = count,
                 .nodes = (uint32_t *)(uintptr_t)nodes, .unpins = unpins);
}

struct admin_change admin_change_pin(uint32_t group)
{
    return NAMED(TRANSFER_LEADERS, TransferLeaders, transfer_leaders, .n_pins = 1, .pins = &group);
}

struct admin_change admin_change_known_addresses(const struct cluster_addresses *known)
{
    struct cluster_addresses_message memory;
    cluster_addresses_write(known, &memory);
    return NAMED(ANNOUNCE_ADDRESSES, AnnounceAddresses, announce_addresses, .n_known = memory.count,
                 .known = memory.pointers);
}

struct admin_change admin_change_own_address(const char *address, uint64_t map_version)
{
    return NAMED(ANNOUNCE_ADDRESSES, AnnounceAddresses, announce_addresses, .own = (char *)address,
                 .map_version = map_version);
}

struct admin_change admin_change_forget_routers(uint32_t *instances, size_t count,
                                                bool expects_none)
{
    return NAMED(FORGET_ROUTERS, ForgetRouters, forget_routers, .n_instances = count,
                 .instances = instances, .expects_none = expects_none);
}
