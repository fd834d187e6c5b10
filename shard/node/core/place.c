/*
 * Asks the placement group for changes of the map, and hands such requests to its replica here.
 */
#include "lib/access/change.h"
#include "shard/node/core/core.h"

enum { PLACE_SELF = 0 }; /* The route of changes that this node itself asks for. */

void node_ask_for_map_now(struct node_core *node)
{
    node->map_at_ms = node->now_ms;
}

void node_handle_result(struct node_core *node, const Torc__Wire__Result *result)
{
    if (result->status == TORC_NOT_LEADER)
        node->place_node = result->leader_node;
    else if (result->status == TORC_OK)
        node_ask_for_map_now(node); /* There is a newer map. */
    /* After other errors the node asks again later. The status shows changes that are impossible. */
}

void node_send_sentence(struct node_core *node, uint64_t route, uint64_t id,
                        enum torc_status status, struct wire_sentence why, uint32_t leader_node)
{
    Torc__Wire__Result result = TORC__WIRE__RESULT__INIT;
    result.id = id;
    result.status = (uint32_t)status;
    result.text = (char *)(uintptr_t)why.text;
    result.text_code = why.code;
    result.leader_node = leader_node;
    if (route == PLACE_SELF)
        node_handle_result(node, &result);
    else
        node_send(node, 0, route, WIRE_TYPE_RESULT, &result.base, base_bytes_of(NULL, 0));
}

void node_send_result(struct node_core *node, uint64_t route, uint64_t id, enum torc_status status,
                      const char *text, uint32_t leader_node)
{
    node_send_sentence(node, route, id, status, WIRE_PLAIN(text), leader_node);
}

/* Returns why the change may not be proposed here, or the text NULL. Only the noted run changes the map during its
 * recovery. It may repeat its changes after the end. */
static struct wire_sentence recovery_refusal(const struct node_core *node,
                                             const Torc__Wire__Place *place)
{
    uint32_t number;
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_RECOVER_MEMBERS)
        number = place->recover_members->number;
    else if (place->change_case == TORC__WIRE__PLACE__CHANGE_RECOVER_OPEN)
        number = place->recover_open->number;
    else
        return node_holds(node) ? WIRE_SENTENCE(WIRE_TROUBLE_RECOVERING) : WIRE_PLAIN(NULL);
    return WIRE_PLAIN(number != 0 && number == node->fence.note.number
                          ? NULL
                          : "the leader of shard 0 obeys another run of `torc-admin recover`");
}

/* A password would only seem to protect the data. Users can still be deleted. */
static const char *users_refusal(const struct node_core *node, const Torc__Wire__Place *place)
{
    if (!node->config.refuses_users ||
        place->change_case != TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS ||
        !access_change_stores_user(&node->access.record, place->change_access))
        return NULL;
    return ACCESS_USERS_NEED_KEYS;
}

void node_change_map(struct node_core *node, uint64_t route, const Torc__Wire__Place *place)
{
    struct node_replica *replica = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (replica == NULL || replica->state != NODE_REPLICA_RUNNING || replica->is_stopped) {
        node_send_result(node, route, place->id, TORC_NOT_LEADER,
                         "this node has no replica of shard 0", 0);
        return;
    }
    struct wire_sentence refusal = recovery_refusal(node, place);
    if (!node_serves(node) && place->change_case != TORC__WIRE__PLACE__CHANGE_RAISE_LEVEL)
        refusal = WIRE_SENTENCE(WIRE_TROUBLE_AWAITS_UPGRADE);
    if (refusal.text == NULL)
        refusal.text = users_refusal(node, place);
    if (refusal.text != NULL &&
        shard_placement_leader_node(replica->placement) == node->config.id) {
        node_send_sentence(node, route, place->id, TORC_CONDITION, refusal, 0);
        return;
    }
    size_t size = torc__wire__place__get_packed_size(place);
    uint8_t *packed = base_alloc(node->allocator, size + 1);
    torc__wire__place__pack(place, packed);
    enum torc_status status = shard_placement_change(replica->placement, route, place->id,
                                                     base_bytes_of(packed, size), node->now_ms);
    base_free(node->allocator, packed, size + 1);
    node_wake_replica(replica);
    if (status != TORC_OK)
        node_send_result(node, route, place->id, status, torc_status_text(status),
                         shard_placement_leader_node(replica->placement));
}

uint32_t node_place_leader(const struct node_core *node)
{
    const struct node_replica *placement = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (placement != NULL && placement->state == NODE_REPLICA_RUNNING)
        return shard_placement_leader_node(placement->placement);
    return node->place_node;
}

uint32_t node_place_target(struct node_core *node)
{
    uint32_t to = node_place_leader(node);
    const struct cluster_map_group *group = &node->map.groups[0];
    uint32_t round = node->place_rounds++;
    return to != 0 && round % 2 == 0 ? to : group->replicas[round / 2 % group->replica_count].node;
}

void node_place(struct node_core *node, uint32_t to, const Torc__Wire__Place *place)
{
    if (node_holds(node))
        return;
    if (to == node->config.id)
        node_change_map(node, PLACE_SELF, place);
    else
        node_send(node, to, 0, WIRE_TYPE_PLACE, &place->base, base_bytes_of(NULL, 0));
}
