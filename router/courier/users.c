#include "router/courier/users.h"

#include "lib/access/codec.h"
#include "lib/base/assert.h"
#include "router/courier/courier_int.h"

enum {
    HOLD_PAUSE_US = 1000,
    FETCH_PAUSE_US = 100 * 1000,  /* Then the next node is asked. */
    SILENCE_US = 300 * 1000,      /* Then the next voter gets the change. */
    REFUSAL_PAUSE_US = 20 * 1000, /* After an answer that does not name the leader. */
};

const struct access_record *router_courier_users(const struct router_courier *courier)
{
    return courier->map != NULL || !courier->config.fetches_users ? &courier->users.record : NULL;
}

uint64_t router_courier_users_serial(const struct router_courier *courier)
{
    return courier->users.serial;
}

void router_users_hear(struct router_courier *courier, uint64_t version)
{
    if (version <= courier->users.heard_version)
        return;
    courier->users.heard_version = version;
    /* A router that was cut off gets the messages for its subscribers before the record. */
    if (version > courier->users.record.version)
        router_users_lease_doubt(courier);
}

bool router_courier_users_are_denied(const struct router_courier *courier)
{
    return courier->users.is_denied;
}

static void set_denied(struct router_users_copy *users, bool is_denied)
{
    users->serial += users->is_denied != is_denied;
    users->is_denied = is_denied;
}

/* ---- The first map ---- */

bool router_users_admit_first_map(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    if (!courier->config.fetches_users)
        return true;
    bool is_current = !router_users_are_behind(users, courier->first_map);
    users->holds_map = is_current && users->record.user_count > 0 && !users->is_released;
    if (!is_current || users->holds_map)
        return false;
    users->serial++;
    return true;
}

bool router_courier_holds_map(const struct router_courier *courier)
{
    return courier->users.holds_map;
}

void router_users_forget(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    access_record_fini(&users->record);
    access_record_init(&users->record, courier->allocator);
    users->serial += courier->config.fetches_users;
    users->holds_map = users->is_denied = false;
    users->heard_version = users->lease_until_us = users->asked_us = 0;
    memset(users->grants, 0, sizeof(users->grants));
    users->change.deadline_us = 0;
}

/* ---- Fetching ---- */

static const struct router_map *newest_map(const struct router_courier *courier)
{
    return courier->map != NULL ? courier->map : courier->first_map;
}

static void fetch_from(struct router_courier *courier, uint32_t peer, uint32_t node)
{
    Torc__Wire__AccessRequest request = TORC__WIRE__ACCESS_REQUEST__INIT;
    request.known_version = courier->users.record.version;
    router_courier_send(courier, peer, node, WIRE_TYPE_ACCESS_REQUEST, &request.base);
}

static void fetch(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    const struct router_map *map = courier->map;
    if (map == NULL) {
        for (uint32_t peer = 0; peer < courier->seed_peers; peer++)
            fetch_from(courier, peer, 0);
        return;
    }
    const struct cluster_map_node *node = router_map_node_find(map, users->fetch_node);
    if (node == NULL)
        node = &map->nodes[users->fetch_count++ % map->node_count];
    users->fetch_node = 0;
    fetch_from(courier, router_courier_node_peer(courier, node), node->id);
}

static void fetch_turn(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    const struct router_map *map = newest_map(courier);
    if (users->holds_map) /* The next turn refuses what was added in this one. */
        router_courier_wake(courier, courier->now_us + HOLD_PAUSE_US);
    if (map == NULL ||
        (!router_users_are_behind(users, map) && users->phase != ROUTER_USERS_FETCHING)) {
        users->fetch_at_us = 0;
        return;
    }
    if (courier->now_us >= users->fetch_at_us) {
        fetch(courier);
        users->fetch_at_us = courier->now_us + FETCH_PAUSE_US;
    }
    router_courier_wake(courier, users->fetch_at_us);
}

/* A seed may belong to another cluster with the same id. */
static bool is_from_map(const struct router_courier *courier, const struct wire_envelope *envelope)
{
    const struct router_map *map = newest_map(courier);
    const struct cluster_map_node *node =
        map != NULL ? router_map_node_find(map, envelope->node) : NULL;
    return node != NULL && memcmp(&node->storage, &envelope->storage, sizeof(node->storage)) == 0;
}

static bool record_take(struct router_courier *courier, const struct wire_envelope *envelope,
                        const Torc__Wire__AccessReply *reply)
{
    struct router_users_copy *users = &courier->users;
    if (reply->version > users->record.version && envelope->payload.size > 0) {
        struct access_record record;
        access_record_init(&record, courier->allocator);
        bool fits = access_record_decode(envelope->payload, &record) == TORC_OK &&
                    record.version == reply->version;
        if (fits)
            access_record_set(&users->record, &record);
        access_record_fini(&record);
        if (!fits)
            return false;
        users->serial++;
    } else if (reply->version > users->record.version && reply->version > users->heard_version) {
        router_users_hear(courier, reply->version); /* The node recalls its lease. */
        users->fetch_node = envelope->node;
        users->fetch_at_us = 0;
    }
    router_users_lease_take(courier, envelope->node, reply->granted_us);
    /* A change that has changed nothing makes no new version. But the answers of a node come in order, so
     * this one is at least as new as its RESULT. */
    bool is_current = users->result.status == TORC_OK && envelope->node == users->leader_node &&
                      reply->version <= users->record.version;
    if (users->phase == ROUTER_USERS_FETCHING && users->change.keyspace_events == NULL &&
        (is_current || users->record.version > users->base_version))
        users->phase = ROUTER_USERS_ENDED;
    return true;
}

/* ---- Changes ---- */

void router_courier_change_users(struct router_courier *courier,
                                 const struct router_users_change *change)
{
    struct router_users_copy *users = &courier->users;
    TORC_ASSERT(users->phase == ROUTER_USERS_IDLE && courier->map != NULL);
    users->phase = ROUTER_USERS_SENDING;
    users->change = *change;
    users->base_version = users->record.version;
    users->first_id = users->last_id + 1;
    users->unanswered_count = 0;
    users->send_at_us = 0;
    users->text[0] = '\0';
    users->result = (struct router_users_result){.status = TORC_TIMEOUT, .text = users->text};
}

bool router_courier_take_users_result(struct router_courier *courier,
                                      struct router_users_result *ret_result)
{
    struct router_users_copy *users = &courier->users;
    TORC_ASSERT(users->phase != ROUTER_USERS_IDLE);
    if (users->phase == ROUTER_USERS_FETCHING && users->change.keyspace_events != NULL &&
        courier->map != NULL && courier->map->keyspace_events == *users->change.keyspace_events)
        users->phase = ROUTER_USERS_ENDED;
    if (users->phase != ROUTER_USERS_ENDED && courier->now_us < users->change.deadline_us)
        return false;
    *ret_result = users->result;
    if (users->phase == ROUTER_USERS_FETCHING && users->result.status == TORC_STALE)
        ret_result->status = TORC_TIMEOUT;
    ret_result->is_in_doubt = users->unanswered_count > 0;
    users->phase = ROUTER_USERS_IDLE;
    return true;
}

/* The supposed leader once, and then the voters in turn. */
static const struct cluster_map_node *next_receiver(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    const struct router_map_group *group = &courier->map->placement;
    const struct cluster_map_node *node = router_map_node_find(courier->map, users->leader_node);
    users->leader_node = 0;
    if (node != NULL || group->voter_count == 0)
        return node;
    return router_map_node_find(courier->map,
                                group->nodes[users->voter_count++ % group->voter_count]);
}

static void change_send(struct router_courier *courier, const struct cluster_map_node *node)
{
    struct router_users_copy *users = &courier->users;
    const struct router_users_change *change = &users->change;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    Torc__Wire__ChangeAccess access = TORC__WIRE__CHANGE_ACCESS__INIT;
    Torc__Wire__AccessUser user, *set = &user;
    size_t names_size = (change->deleted_count + 1) * sizeof(*access.delete_users);
    access.version = users->base_version;
    access.n_delete_users = change->deleted_count;
    access.delete_users = base_alloc(courier->allocator, names_size);
    for (size_t i = 0; i < change->deleted_count; i++)
        access.delete_users[i] = (ProtobufCBinaryData){.len = change->deleted[i].size,
                                                       .data = (uint8_t *)change->deleted[i].data};
    if (change->set != NULL) {
        user = access_user_message(change->set);
        access.n_set_users = 1;
        access.set_users = &set;
    }
    place.id = ++users->last_id;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ACCESS;
    place.change_access = &access;
    Torc__Wire__SetKeyspaceEvents events = TORC__WIRE__SET_KEYSPACE_EVENTS__INIT;
    if (change->keyspace_events != NULL) {
        events.classes = *change->keyspace_events;
        place.change_case = TORC__WIRE__PLACE__CHANGE_SET_KEYSPACE_EVENTS;
        place.set_keyspace_events = &events;
    }
    router_courier_send(courier, router_courier_node_peer(courier, node), node->id, WIRE_TYPE_PLACE,
                        &place.base);
    base_free(courier->allocator, access.delete_users, names_size);
    users->unanswered_count++;
}

static void change_turn(struct router_courier *courier)
{
    struct router_users_copy *users = &courier->users;
    if (users->phase == ROUTER_USERS_IDLE)
        return;
    router_courier_wake(courier, users->change.deadline_us);
    if (users->phase != ROUTER_USERS_SENDING || courier->now_us >= users->change.deadline_us)
        return;
    if (courier->now_us >= users->send_at_us) {
        const struct cluster_map_node *node = next_receiver(courier);
        if (node != NULL)
            change_send(courier, node);
        users->send_at_us = courier->now_us + SILENCE_US;
    }
    router_courier_wake(courier, users->send_at_us);
}

/* False: it is no answer to the change under way. */
static bool result_take(struct router_courier *courier, const struct wire_envelope *envelope,
                        const Torc__Wire__Result *result)
{
    struct router_users_copy *users = &courier->users;
    if (users->phase != ROUTER_USERS_SENDING || result->id < users->first_id ||
        result->id > users->last_id)
        return false;
    enum torc_status status = (enum torc_status)result->status;
    if (status != TORC_UNKNOWN && status != TORC_TIMEOUT && users->unanswered_count > 0)
        users->unanswered_count--;
    if (status == TORC_NOT_LEADER || status == TORC_BUSY || status == TORC_UNKNOWN ||
        status == TORC_TIMEOUT || status == TORC_NOT_FOUND || status == TORC_FULL) {
        users->leader_node = result->leader_node;
        if (result->id == users->last_id)
            users->send_at_us = courier->now_us + REFUSAL_PAUSE_US;
        return true;
    }
    size_t size = strlen(result->text);
    size = size < sizeof(users->text) ? size : sizeof(users->text) - 1;
    memcpy(users->text, result->text, size);
    users->text[size] = '\0';
    users->result.status = status;
    users->leader_node = users->fetch_node = envelope->node;
    users->fetch_at_us = 0;
    if (users->change.keyspace_events != NULL)
        courier->map_ask_node = envelope->node;
    users->phase =
        status == TORC_OK || status == TORC_STALE ? ROUTER_USERS_FETCHING : ROUTER_USERS_ENDED;
    return true;
}

/* ---- For the courier ---- */

bool router_users_accept_sender(const struct router_courier *courier,
                                const struct wire_envelope *envelope)
{
    return courier->config.fetches_users && is_from_map(courier, envelope);
}

bool router_users_receive(struct router_courier *courier, const struct wire_envelope *envelope,
                          const ProtobufCMessage *body)
{
    struct router_users_copy *users = &courier->users;
    TORC_ASSERT(courier->config.fetches_users);
    if (envelope->type == WIRE_TYPE_RESULT)
        return result_take(courier, envelope, (const Torc__Wire__Result *)body);
    /* A denial does not name its question. But a key with the role router gets none at all. */
    if (envelope->type == WIRE_TYPE_DENIED) {
        set_denied(users, courier->map != NULL && router_users_are_behind(users, courier->map));
        return true;
    }
    if (envelope->type != WIRE_TYPE_ACCESS)
        return false;
    bool fits = record_take(courier, envelope, (const Torc__Wire__AccessReply *)body);
    if (!router_users_are_behind(users, newest_map(courier)))
        set_denied(users, false);
    return fits;
}

void router_users_send(struct router_courier *courier)
{
    if (!courier->config.fetches_users)
        return;
    fetch_turn(courier);
    router_users_lease_send(courier);
    change_turn(courier);
}
