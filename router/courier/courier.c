#include "router/courier/courier.h"

#include <string.h>

#include "lib/base/assert.h"
#include "router/courier/withdraw.h"
#include "lib/base/search.h"
#include "router/courier/courier_int.h"
#include "router/courier/roster.h"
#include "router/courier/claims.h"
#include "router/courier/notifications.h"
#include "router/courier/outbox.h"
#include "router/courier/voters.h"
#include "lib/wire/bundle.h"
#include "router/courier/waits.h"

enum {
    ARENA_SIZE_MAX = 64 << 20, /* For one decoded message. A map of 65,536 vnodes fits. */
    MAP_RETRY_US = 200 * 1000, /* Between two requests for the first map. */
    /* Between two subscriptions to new maps. Each goes to the next node. */
    MAP_REFRESH_US = 2 * 1000 * 1000,
    /* Between two requests for a newer map of which a node has told. */
    MAP_ASK_PAUSE_US = 50 * 1000,
};

/* The first request to a seed may be lost, because there is no connection yet. */
_Static_assert((int)ROUTER_SEED_ANSWERS_WAIT_US > (int)MAP_RETRY_US, "each seed is asked again");

struct router_courier *router_courier_new(const struct base_allocator *allocator,
                                          const struct router_courier_config *config,
                                          struct router_courier_sink sink)
{
    TORC_ASSERT(config->request_timeout_ms > 0 && config->inflight_max > 0);
    TORC_ASSERT(config->request_timeout_ms <= ROUTER_TIMEOUT_MS_MAX);
    TORC_ASSERT(config->probe_ms > 0 && config->resend_ms > 0 && config->silence_ms > 0);
    struct router_courier *courier = base_alloc_zero(allocator, sizeof(*courier));
    courier->allocator = allocator;
    courier->config = *config;
    courier->addresses.allocator = allocator;
    courier->sink = sink;
    courier->waits.slow_us = BASE_NEVER;
    access_record_init(&courier->users.record, allocator);
    courier->prng = base_prng_seeded(config->seed);
    router_cluster_choice_init(&courier->choice, &config->cluster);
    courier->by_number = base_hash_table_empty(allocator);
    courier->by_key = base_hash_table_empty(allocator);
    courier->arena = wire_arena_new(allocator, ARENA_SIZE_MAX);
    courier->bodies = base_builder_empty(allocator);
    courier->payloads = base_builder_empty(allocator);
    for (size_t i = 0; i < config->seed_count; i++)
        router_courier_peer(courier, config->seeds[i]);
    courier->seed_peers = courier->peer_count; /* Fewer than seed_count if addresses repeat. */
    router_seed_answers_init(&courier->seed_answers, courier->seed_peers);
    return courier;
}

void router_courier_reconfigure(struct router_courier *courier,
                                const struct router_courier_config *from)
{
    struct router_courier_config *to = &courier->config;
    TORC_ASSERT(from->request_timeout_ms > 0 && from->request_timeout_ms <= ROUTER_TIMEOUT_MS_MAX);
    TORC_ASSERT(from->silence_ms > 0);
    ROUTER_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_SKIP, BASE_SETTING_COPY)
}

void router_courier_free(struct router_courier *courier)
{
    if (courier == NULL)
        return;
    const struct base_allocator *allocator = courier->allocator;
    for (size_t i = 0; i < courier->request_count; i++)
        router_request_destroy(courier, courier->deadlines[i]);
    base_array_free(allocator, courier->deadlines, &courier->deadline_capacity,
                    sizeof(struct router_request *));
    while (courier->split_reads != NULL)
        router_split_read_free(courier, courier->split_reads);
    while (courier->spare != NULL) {
        struct router_request *request = courier->spare;
        courier->spare = request->next;
        router_request_destroy(courier, request);
    }
    for (size_t i = 0; i < courier->group_count; i++) {
        router_claims_drop(courier, courier->groups[i]);
        base_free(allocator, courier->groups[i], sizeof(*courier->groups[i]));
    }
    while (courier->removed != NULL) {
        struct router_group *group = courier->removed;
        courier->removed = group->removed_next;
        base_free(allocator, group, sizeof(*group));
    }
    base_free(allocator, courier->groups, courier->group_count * sizeof(*courier->groups));
    base_array_free(allocator, courier->peers, &courier->peer_capacity, sizeof(*courier->peers));
    base_array_free(allocator, courier->messages, &courier->message_capacity,
                    sizeof(*courier->messages));
    base_array_free(allocator, courier->parts, &courier->part_capacity, sizeof(*courier->parts));
    base_array_free(allocator, courier->asked, &courier->asked_capacity, sizeof(*courier->asked));
    base_hash_table_fini(&courier->by_number);
    base_hash_table_fini(&courier->by_key);
    base_builder_fini(&courier->bodies);
    base_builder_fini(&courier->payloads);
    router_waits_fini(courier);
    wire_arena_free(courier->arena);
    access_record_fini(&courier->users.record);
    cluster_addresses_fini(&courier->addresses);
    router_map_free(courier->first_map);
    router_map_free(courier->map);
    base_free(allocator, courier, sizeof(*courier));
}

const char *router_courier_warning(struct router_courier *courier)
{
    /* The warning names the cluster that is served. Until there is a map that may change. */
    if (!courier->choice.warned || (courier->map == NULL && !courier->choice.stopped))
        return NULL;
    courier->choice.warned = false;
    return courier->choice.warning;
}

const char *router_courier_trouble(const struct router_courier *courier)
{
    if (courier->map != NULL && !courier->choice.stopped)
        return NULL;
    const char *trouble = courier->choice.stopped ? NULL : router_users_trouble(courier);
    return trouble != NULL ? trouble : router_cluster_choice_text(&courier->choice);
}

void router_courier_turn(struct router_courier *courier, uint64_t now_us)
{
    TORC_ASSERT(now_us >= courier->now_us);
    courier->now_us = now_us;
    courier->message_count = 0;
    courier->bodies.size = 0;
    base_builder_clear(&courier->payloads);
    courier->turn_large = 0;
    while (courier->request_count > 0 && (courier->deadlines[0]->deadline_us <= now_us ||
                                          courier->choice.stopped || courier->users.holds_map))
        router_request_fail(courier, courier->deadlines[0]);
    router_courier_adopt_first_map(courier);
}

uint64_t router_courier_now_us(const struct router_courier *courier)
{
    return courier->now_us;
}

void router_courier_abandon(struct router_courier *courier)
{
    while (courier->request_count > 0)
        router_request_fail(courier, courier->deadlines[0]);
}

bool router_courier_has_room(const struct router_courier *courier, size_t count, size_t size)
{
    return router_courier_could_fit(courier, courier->recipient_count + count,
                                    courier->bytes_size + size);
}

bool router_courier_could_fit(const struct router_courier *courier, size_t count, size_t size)
{
    size_t heads = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    return count <= courier->config.inflight_max &&
           size + count * heads <= courier->config.inflight_size_max;
}

/* ---- Peers, groups, map ---- */

/* Returns peer_count if no peer has the address. */
static uint32_t peer_at(const struct router_courier *courier, const char *address)
{
    uint32_t i = 0;
    while (i < courier->peer_count && strcmp(courier->peers[i].address, address) != 0)
        i++;
    return i;
}

uint32_t router_courier_peer(struct router_courier *courier, const char *address)
{
    uint32_t known = peer_at(courier, address);
    if (known < courier->peer_count)
        return known;
    size_t size = strlen(address) + 1;
    TORC_ASSERT(size <= ROUTER_ADDRESS_SIZE_MAX);
    courier->peers = base_array_reserve(courier->allocator, courier->peers, &courier->peer_capacity,
                                        courier->peer_count + 1, sizeof(*courier->peers));
    courier->peers[courier->peer_count] = (struct router_peer){0};
    memcpy(courier->peers[courier->peer_count].address, address, size);
    return (uint32_t)courier->peer_count++;
}

static const char *address_of(const struct router_courier *courier,
                              const struct cluster_map_node *node)
{
    return cluster_addresses_of(&courier->addresses, node, courier->map->version);
}

uint32_t router_courier_node_peer(struct router_courier *courier,
                                  const struct cluster_map_node *node)
{
    return router_courier_peer(courier, address_of(courier, node));
}

bool router_courier_find_peer(const struct router_courier *courier,
                              const struct cluster_map_node *node, uint32_t *ret_peer)
{
    *ret_peer = peer_at(courier, address_of(courier, node));
    return *ret_peer < courier->peer_count;
}

size_t router_courier_peer_count(const struct router_courier *courier)
{
    return courier->peer_count;
}

const char *router_courier_peer_address(const struct router_courier *courier, uint32_t peer)
{
    TORC_ASSERT(peer < courier->peer_count);
    return courier->peers[peer].address;
}

struct router_group *router_courier_group(const struct router_courier *courier, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, courier->group_count, courier->groups[i]->id < id);
    return at < courier->group_count && courier->groups[at]->id == id ? courier->groups[at] : NULL;
}

const struct router_map *router_courier_map(const struct router_courier *courier)
{
    return courier->map;
}

void router_courier_map_version(struct router_courier *courier, uint32_t node, uint64_t version)
{
    if (courier->map == NULL || version > courier->map->version)
        courier->map_ask_node = node;
}

bool router_courier_seeks_leader(const struct router_courier *courier, uint32_t id)
{
    const struct router_group *group = router_courier_group(courier, id);
    return group != NULL && group->leader == ROUTER_NO_LEADER;
}

void router_courier_reroute(struct router_courier *courier, struct router_group *group)
{
    for (size_t left = group->waiting.count; left > 0; left--) {
        struct router_request *request = group->waiting.first;
        router_request_list_remove(&group->waiting, request);
        router_request_route(courier, request);
    }
}

/* Retires the groups of the former map that the present one does not have. */
static void groups_retire(struct router_courier *courier, struct router_group **former,
                          size_t former_count)
{
    for (size_t i = 0; i < former_count; i++) {
        struct router_group *group = former[i];
        if (router_courier_group(courier, group->id) == group)
            continue;
        router_group_retire(courier, group);
        group->removed_next = courier->removed;
        courier->removed = group;
    }
}

static void map_adopt(struct router_courier *courier, struct router_map *map)
{
    struct router_map *old = courier->map;
    struct router_group **former = courier->groups;
    size_t former_count = courier->group_count;
    courier->map = map;
    struct router_group **groups =
        base_alloc(courier->allocator, map->group_count * sizeof(*groups));
    for (size_t i = 0; i < map->group_count; i++) {
        groups[i] = router_courier_group(courier, map->groups[i].id);
        if (groups[i] == NULL)
            groups[i] = router_group_new(courier, map->groups[i].id);
        /* A recovery may have set the group's clock back. Its leader would then look deposed. */
        if (old != NULL && old->recovery != map->recovery)
            groups[i]->clock = 0;
        router_group_update(courier, groups[i], &map->groups[i]);
    }
    courier->groups = groups;
    courier->group_count = map->group_count;
    groups_retire(courier, former, former_count);
    base_free(courier->allocator, former, former_count * sizeof(*former));
    router_map_free(old);
    for (size_t i = 0; i < courier->group_count; i++)
        router_courier_reroute(courier, courier->groups[i]);
    for (struct router_group *group = courier->removed; group != NULL; group = group->removed_next)
        router_courier_reroute(courier, group);
    router_requests_reroute(courier, true /* all */);
}

/* Takes the waiting requests back from a group whose map is forgotten. Operations on keys wait for
 * the next map. Steps of a walk fail, because they were planned with the ring of this map. */
static void requests_withdraw(struct router_courier *courier, struct router_group *group)
{
    for (size_t left = group->waiting.count; left > 0; left--) {
        struct router_request *request = group->waiting.first;
        if (!request->ordered && !request->whole) {
            router_request_fail(courier, request);
            continue;
        }
        router_request_list_remove(&group->waiting, request);
        request->group = NULL;
        request->reason = NULL;
        router_request_route(courier, request);
    }
}

/* Forgets the map of a younger cluster, to which no request has gone. */
static void map_forget(struct router_courier *courier)
{
    struct router_group **former = courier->groups;
    size_t former_count = courier->group_count;
    router_map_free(courier->first_map);
    router_map_free(courier->map);
    cluster_addresses_fini(&courier->addresses);
    router_users_forget(courier);
    courier->first_map = NULL;
    courier->map = NULL;
    courier->groups = NULL;
    courier->group_count = 0;
    courier->map_ask_node = 0;
    courier->map_at_us = courier->now_us;
    groups_retire(courier, former, former_count);
    for (size_t i = 0; i < former_count; i++)
        requests_withdraw(courier, former[i]);
    base_free(courier->allocator, former, former_count * sizeof(*former));
}

/* Begins to use the first map, once all seeds have answered or had time to. One of them may know an
 * older cluster with the same id. */
void router_courier_adopt_first_map(struct router_courier *courier)
{
    struct router_map *map = courier->first_map;
    if (map == NULL || !router_seed_answers_suffice(&courier->seed_answers, courier->now_us) ||
        !router_users_admit_first_map(courier))
        return;
    courier->first_map = NULL;
    map_adopt(courier, map);
}

static void map_take(struct router_courier *courier, const Torc__Wire__Map *message)
{
    struct router_map *map;
    const struct router_map *known = courier->map != NULL ? courier->map : courier->first_map;
    enum torc_status status =
        router_map_read(courier->allocator, message, &courier->config.cluster, known, &map);
    if (status == TORC_STALE)
        return;
    if (status != TORC_OK) {
        courier->counters.messages_rejected++;
        return;
    }
    router_notifications_restrict(map, courier->config.notifies);
    if (courier->map != NULL) {
        map_adopt(courier, map);
        return;
    }
    router_map_free(courier->first_map);
    courier->first_map = map;
    router_seed_answers_map_arrived(&courier->seed_answers, courier->now_us);
}

static void addresses_take(struct router_courier *courier, const Torc__Wire__MapReply *reply)
{
    const struct router_map *map = courier->map != NULL ? courier->map : courier->first_map;
    if (map == NULL)
        return;
    const struct cluster_nodes nodes = {map->nodes, map->node_count};
    cluster_addresses_prune(&courier->addresses, &nodes);
    if (!cluster_addresses_merge(&courier->addresses, reply->addresses, reply->n_addresses, &nodes))
        return;
    for (size_t i = 0; i < courier->group_count; i++)
        router_group_update(courier, courier->groups[i], &map->groups[i]);
}

static void map_reply_take(struct router_courier *courier, uint32_t node,
                           const Torc__Wire__MapReply *reply, bool known_storage)
{
    struct router_birth birth = {.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    enum router_cluster_verdict verdict = router_cluster_choice_judge(
        &courier->choice, &birth, courier->counters.copies > 0 /* used */);
    if (verdict == ROUTER_CLUSTER_OLDER)
        map_forget(courier);
    /* The map of another cluster is not read: it may have the same nodes and another ring. */
    if (verdict == ROUTER_CLUSTER_OTHER || (verdict == ROUTER_CLUSTER_SERVED && !known_storage)) {
        courier->counters.messages_rejected++;
        return;
    }
    router_users_hear(courier, reply->access_version);
    if (reply->map != NULL) /* NULL: the node has no newer map. */
        map_take(courier, reply->map);
    addresses_take(courier, reply);
    if (reply->roster != NULL && courier->roster != NULL &&
        !router_roster_take(courier->roster, node, reply->roster))
        courier->counters.messages_rejected++;
}

/* ---- Receiving ---- */

static bool is_of_cluster(struct router_courier *courier, const struct wire_envelope *envelope)
{
    if (envelope->node == 0)
        return false;
    if (memcmp(&envelope->cluster, &courier->config.cluster, sizeof(envelope->cluster)) != 0) {
        if (courier->map == NULL)
            router_cluster_choice_foreign(&courier->choice, &envelope->cluster);
        return false;
    }
    return true;
}

/* Whether the message comes from the storage that the map has for this node. Any storage will do
 * for a node that the map does not have: the node may be newer than the map. */
static bool has_known_storage(const struct router_courier *courier,
                              const struct wire_envelope *envelope)
{
    if (courier->map == NULL)
        return true;
    const struct cluster_map_node *node = router_map_node_find(courier->map, envelope->node);
    return node == NULL || memcmp(&node->storage, &envelope->storage, sizeof(node->storage)) == 0;
}

bool router_courier_admits(const struct router_courier *courier, uint32_t peer,
                           const struct wire_envelope *envelope)
{
    TORC_ASSERT(peer < courier->peer_count);
    if (courier->map == NULL || envelope->type == WIRE_TYPE_MAP)
        return true;
    const struct cluster_map_node *node = router_map_node_find(courier->map, envelope->node);
    /* A node that has left the map may still answer what it was asked before. */
    return node == NULL || strcmp(address_of(courier, node), courier->peers[peer].address) == 0;
}

void router_courier_large(struct router_courier *courier, size_t size)
{
    if (size > ROUTER_LARGE_MIN && !courier->large_delayed)
        courier->turn_large += size;
}

static void welcome_take(struct router_courier *courier, const struct wire_envelope *envelope,
                         const Torc__Wire__Welcome *welcome)
{
    router_courier_map_version(courier, envelope->node, welcome->map_version);
    struct router_group *group = router_courier_group(courier, welcome->group);
    if (group != NULL)
        router_group_welcome(courier, group, envelope, welcome);
    else
        courier->counters.messages_rejected++;
}

static void confirmations_take(struct router_courier *courier, uint32_t node,
                               ProtobufCBinaryData confirmations)
{
    struct base_bytes rest = base_bytes_of(confirmations.data, confirmations.len);
    struct wire_confirmation confirmation;
    while (wire_confirmation_next(&rest, &confirmation)) {
        struct router_group *group = router_courier_group(courier, confirmation.group);
        if (group != NULL)
            router_group_confirmation(courier, group, node, &confirmation);
    }
    courier->counters.messages_rejected += rest.size > 0;
}

static void replies_take(struct router_courier *courier, const struct wire_envelope *envelope,
                         const ProtobufCMessage *body)
{
    struct wire_bundle bundle;
    if (wire_bundle_read(envelope, body, &bundle) != TORC_OK) {
        courier->counters.messages_rejected++;
        return;
    }
    if (envelope->type == WIRE_TYPE_REPLIES)
        confirmations_take(courier, envelope->node,
                           ((const Torc__Wire__Replies *)body)->confirmations);
    struct wire_envelope part = *envelope;
    const Torc__Wire__Reply *reply;
    while ((reply = wire_bundle_next_reply(&bundle, &part.payload)) != NULL) {
        router_courier_map_version(courier, envelope->node, reply->map_version);
        struct router_group *group = router_courier_group(courier, reply->group);
        if (group != NULL)
            router_group_reply(courier, group, &part, reply);
        else
            courier->counters.messages_rejected++;
    }
}

void router_courier_receive(struct router_courier *courier, const struct wire_envelope *envelope)
{
    const ProtobufCMessage *body;
    courier->counters.messages_received++;
    router_courier_large(courier, envelope->payload.size);
    /* A node with another storage id may belong to another cluster with the same id. So of its MAP
     * only the birth is read. */
    bool known = has_known_storage(courier, envelope);
    if (envelope->type == WIRE_TYPE_MAP)
        router_seed_answers_add(&courier->seed_answers, envelope->node, &envelope->storage);
    if (!is_of_cluster(courier, envelope) || (!known && envelope->type != WIRE_TYPE_MAP) ||
        wire_body_read(courier->arena, envelope, &body) != TORC_OK) {
        courier->counters.messages_rejected++;
        return;
    }
    if (router_users_receive(courier, envelope, body))
        return;
    if (envelope->type == WIRE_TYPE_MAP) {
        map_reply_take(courier, envelope->node, (const Torc__Wire__MapReply *)body, known);
        router_courier_adopt_first_map(courier);
    } else if (envelope->type == WIRE_TYPE_WELCOME) {
        welcome_take(courier, envelope, (const Torc__Wire__Welcome *)body);
    } else if (wire_type_has_replies(envelope->type)) {
        replies_take(courier, envelope, body);
    } else {
        courier->counters.messages_rejected++;
    }
}

void router_courier_peer_lost(struct router_courier *courier, uint32_t peer)
{
    for (size_t i = 0; i < courier->group_count; i++)
        router_group_peer_lost(courier, courier->groups[i], peer);
}

/* ---- Sending ---- */

static void map_request_send(struct router_courier *courier, uint32_t peer, uint32_t node)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = courier->map == NULL ? 0 : courier->map->version;
    request.subscribe = true;
    request.key = router_courier_public_key(&courier->config);
    router_courier_send(courier, peer, node, WIRE_TYPE_MAP_REQUEST, &request.base);
}

static void map_request_node(struct router_courier *courier, const struct cluster_map_node *node)
{
    map_request_send(courier, router_courier_node_peer(courier, node), node->id);
}

/* Asks the seeds that are not in the map. They may be nodes of another cluster with the same id.
 * The router has to notice that, above all when it serves the younger one. */
static void unknown_seeds_ask(struct router_courier *courier)
{
    for (uint32_t i = 0; i < courier->seed_peers; i++) {
        size_t at = 0;
        while (at < courier->map->node_count &&
               strcmp(address_of(courier, &courier->map->nodes[at]), courier->peers[i].address) !=
                   0)
            at++;
        if (at == courier->map->node_count)
            map_request_send(courier, i, 0);
    }
}

/* Asks all seeds for the first map, and later any node that is known to have a newer one. Also
 * subscribes to new maps at one node after another, again and again, because a node that restarts
 * forgets its subscribers. */
static void map_turn(struct router_courier *courier)
{
    uint64_t now_us = courier->now_us;
    if (courier->map == NULL) {
        if (now_us >= courier->map_at_us) {
            for (uint32_t i = 0; i < courier->seed_peers; i++)
                map_request_send(courier, i, 0);
            courier->map_at_us = now_us + MAP_RETRY_US;
        }
        router_courier_wake(courier, courier->map_at_us);
        if (courier->first_map != NULL && now_us < courier->seed_answers.end_us)
            router_courier_wake(courier, courier->seed_answers.end_us);
        return;
    }
    const struct cluster_map_node *asked =
        router_map_node_find(courier->map, courier->map_ask_node);
    if (asked != NULL && now_us >= courier->map_ask_at_us) {
        map_request_node(courier, asked);
        courier->map_ask_node = 0;
        courier->map_ask_at_us = now_us + MAP_ASK_PAUSE_US;
    } else if (asked != NULL) {
        router_courier_wake(courier, courier->map_ask_at_us);
    }
    if (now_us >= courier->map_at_us) {
        size_t index = courier->map_refreshed++ % courier->map->node_count;
        map_request_node(courier, &courier->map->nodes[index]);
        unknown_seeds_ask(courier);
        courier->map_at_us = now_us + MAP_REFRESH_US;
    }
    router_courier_wake(courier, courier->map_at_us);
}

size_t router_courier_messages(struct router_courier *courier,
                               const struct router_message **ret_messages)
{
    courier->wake_at_us =
        courier->request_count == 0 ? BASE_NEVER : courier->deadlines[0]->deadline_us;
    if (courier->choice.stopped) { /* It never starts again. The next turn refuses all requests. */
        if (courier->request_count > 0)
            courier->wake_at_us = courier->now_us;
        *ret_messages = courier->messages;
        return 0;
    }
    map_turn(courier);
    router_users_send(courier);
    if (courier->unrouted.count > 0 && courier->map != NULL) {
        if (courier->now_us >= courier->unrouted_at_us)
            router_requests_reroute(courier, false /* all */);
        router_courier_wake(courier, courier->unrouted_at_us);
    }
    for (size_t i = 0; i < courier->group_count; i++)
        router_requests_withdraw(courier, courier->groups[i]);
    courier->lingers = router_linger(courier);
    for (size_t i = 0; i < courier->group_count; i++)
        router_group_turn(courier,
                          courier->groups[(courier->group_first + i) % courier->group_count]);
    /* In the next turn, another group may be the first to send a large request. */
    courier->group_first += courier->turn_large > 0;
    router_voters_ask(courier);
    router_outbox_finish(courier);
    *ret_messages = courier->messages;
    return courier->message_count;
}

uint64_t router_courier_wake_at_us(const struct router_courier *courier)
{
    return courier->wake_at_us;
}

/* ---- Looking ---- */

const struct router_courier_counters *router_courier_counters(const struct router_courier *courier)
{
    return &courier->counters;
}

size_t router_courier_inflight(const struct router_courier *courier)
{
    return courier->recipient_count;
}

size_t router_courier_inflight_size(const struct router_courier *courier)
{
    return courier->bytes_size;
}

/* Only a request shows whether a known leader answers again. So without requests a timeout counts only for
 * a while. */
static bool is_unreachable(const struct router_courier *courier, const struct router_group *group)
{
    const uint64_t remembered_us = UINT64_C(10) * 1000 * 1000;
    if (group->leader == ROUTER_NO_LEADER)
        return true;
    return group->given_up_us != 0 && (group->waiting.count + group->sent.count > 0 ||
                                       courier->now_us - group->given_up_us < remembered_us);
}

bool router_courier_group_info(const struct router_courier *courier, size_t index,
                               struct router_group_info *ret_info)
{
    if (index >= courier->group_count)
        return false;
    const struct router_group *group = courier->groups[index];
    *ret_info = (struct router_group_info){
        .group = group->id,
        .leader_node = group->leader == ROUTER_NO_LEADER ? 0 : group->replicas[group->leader].node,
        .timeouts = group->timeouts,
        .waiting = group->waiting.count,
        .sent = group->sent.count,
        .is_unreachable = is_unreachable(courier, group),
    };
    return true;
}

static size_t check_list(const struct router_request_list *list, enum router_request_state state)
{
    size_t count = 0;
    const struct router_request *previous = NULL;
    for (const struct router_request *at = list->first; at != NULL; at = at->next) {
        TORC_ASSERT(at->state == state);
        TORC_ASSERT(at->previous == previous);
        previous = at;
        count++;
    }
    TORC_ASSERT(list->last == previous);
    TORC_ASSERT(list->count == count);
    return count;
}

static void check_request(const struct router_courier *courier,
                          const struct router_request *request)
{
    TORC_ASSERT(request->recipient_count > 0);
    TORC_ASSERT(request->stamped || !request->in_doubt);
    TORC_ASSERT(request->stamped || request->state != ROUTER_REQUEST_SENT);
    TORC_ASSERT(!request->stamped || request->state != ROUTER_REQUEST_HELD);
    TORC_ASSERT(request->ordered || request->held == NULL);
    TORC_ASSERT(request->keyed || !request->ordered);
    TORC_ASSERT(!request->whole || request->recipient_count == 1);
    TORC_ASSERT(!request->whole || !request->ordered || request->has_questions);
    TORC_ASSERT(request->held == NULL || request->held->state == ROUTER_REQUEST_HELD);
    TORC_ASSERT(request->held == NULL || (request->held->owner == request->owner &&
                                          request->held->key_hash == request->key_hash));
    TORC_ASSERT(router_request_by_number(courier, request->number) == request);
}

void router_courier_check(const struct router_courier *courier)
{
    size_t listed = check_list(&courier->unrouted, ROUTER_REQUEST_UNROUTED);
    for (size_t i = 0; i < courier->group_count; i++) {
        const struct router_group *group = courier->groups[i];
        listed += check_list(&group->waiting, ROUTER_REQUEST_WAITING);
        listed += check_list(&group->sent, ROUTER_REQUEST_SENT);
        TORC_ASSERT(group->leader != ROUTER_NO_LEADER || group->sent.count == 0);
        TORC_ASSERT(group->leader == ROUTER_NO_LEADER || group->leader < group->replica_count);
    }
    size_t requests = 0, recipients = 0, bytes = 0, stale = 0;
    router_deadlines_check(courier);
    for (; requests < courier->request_count; requests++) {
        const struct router_request *at = courier->deadlines[requests];
        check_request(courier, at);
        listed += at->state == ROUTER_REQUEST_HELD;
        recipients += at->recipient_count;
        bytes += at->bytes.size;
        stale += at->stale;
    }
    TORC_ASSERT(requests == listed);
    TORC_ASSERT(stale == courier->stale_count);
    TORC_ASSERT(recipients == courier->recipient_count);
    TORC_ASSERT(bytes == courier->bytes_size);
}
