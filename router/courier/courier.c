#include "router/courier/courier.h"

#include <string.h>

#include "lib/base/assert.h"
#include "router/courier/withdraw.h"
#include "router/courier/courier_int.h"
#include "router/courier/claims.h"
#include "router/courier/outbox.h"
#include "router/courier/voters.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"
#include "router/courier/waits.h"

enum {
    ARENA_SIZE_MAX = 64 << 20, /* For one decoded message. A map of 65,536 vnodes fits. */
};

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
    wire_arena_free(courier->forward_arena);
    wire_paths_fini(&courier->paths, allocator);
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

void router_courier_turn(struct router_courier *courier, uint64_t now_us)
{
    TORC_ASSERT(now_us >= courier->now_us);
    courier->now_us = now_us;
    courier->message_count = 0;
    courier->bodies.size = 0;
    base_builder_clear(&courier->payloads);
    courier->turn_large = 0;
    while (courier->request_count > 0 && router_courier_refuses_all(courier))
        router_request_fail(courier, courier->deadlines[0]);
    while (courier->request_count > 0 && courier->deadlines[0]->deadline_us <= now_us)
        router_request_expire(courier, courier->deadlines[0]);
    for (size_t i = 0; courier->has_full_lane && i < courier->group_count; i++) {
        if (courier->groups[i]->has_full_lane)
            router_lanes_turn(courier, courier->groups[i]);
    }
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

static void welcome_take(struct router_courier *courier, const struct wire_envelope *envelope,
                         const Torc__Wire__Welcome *welcome)
{
    router_courier_map_version(courier, envelope->node, welcome->map_version);
    struct router_group *group = router_courier_group(courier, welcome->group);
    wire_paths_greeted(&courier->paths, envelope, welcome->forwards);
    if (group != NULL)
        router_group_welcome(courier, group, envelope, welcome);
    else if (welcome->group == 0 && welcome->echo_us != 0)
        router_paths_take_echo(courier, envelope, welcome);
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
    uint64_t count = 0, unasked_before = courier->unasked_count;
    while ((reply = wire_bundle_next_reply(&bundle, &part.payload)) != NULL) {
        count += reply->answer_count;
        router_courier_map_version(courier, envelope->node, reply->map_version);
        struct router_group *group = router_courier_group(courier, reply->group);
        if (group != NULL)
            router_group_reply(courier, group, &part, reply);
        else
            courier->counters.messages_rejected++;
    }
    router_paths_heard(courier, envelope,
                       count > 0 && courier->unasked_count - unasked_before == count);
}

/* False: the message is not about users, or is malformed. */
static bool users_take(struct router_courier *courier, const struct wire_envelope *envelope,
                       const ProtobufCMessage *body)
{
    if (!router_users_accept_sender(courier, envelope))
        return false;
    bool is_taken = router_users_receive(courier, envelope, body);
    if (envelope->type == WIRE_TYPE_ACCESS) /* The first map may have waited for the users. */
        router_courier_adopt_first_map(courier);
    return is_taken;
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
    if (known && !wire_type_has_replies(envelope->type))
        router_paths_heard(courier, envelope,
                           envelope->type == WIRE_TYPE_MAP &&
                               ((const Torc__Wire__MapReply *)body)->map != NULL);
    if (users_take(courier, envelope, body))
        return;
    if (envelope->type == WIRE_TYPE_MAP) {
        router_map_exchange_receive(courier, envelope->node, (const Torc__Wire__MapReply *)body,
                                    known);
        router_courier_adopt_first_map(courier);
    } else if (envelope->type == WIRE_TYPE_WELCOME) {
        welcome_take(courier, envelope, (const Torc__Wire__Welcome *)body);
    } else if (wire_type_has_replies(envelope->type)) {
        replies_take(courier, envelope, body);
    } else {
        courier->counters.messages_rejected++;
    }
}

bool router_courier_unwrap(struct router_courier *courier, const struct wire_envelope *outer,
                           struct wire_envelope *ret_inner)
{
    struct wire_forwarded forwarded;
    if (courier->forward_arena == NULL)
        courier->forward_arena = wire_arena_new(courier->allocator, WIRE_FORWARD_ARENA_SIZE);
    /* The proxy speaks for another node, so it must be in the map. */
    if (courier->map == NULL || router_map_node_find(courier->map, outer->node) == NULL ||
        !is_of_cluster(courier, outer) || !has_known_storage(courier, outer) ||
        wire_forward_read(courier->forward_arena, outer, &forwarded) != TORC_OK ||
        forwarded.leg != WIRE_LEG_TO_ORIGIN) {
        courier->counters.messages_rejected++;
        return false;
    }
    wire_paths_heard(&courier->paths, outer);
    *ret_inner = forwarded.inner;
    return true;
}

/* ---- Sending ---- */

static void lanes_release(struct router_courier *courier)
{
    courier->has_full_lane = false;
    for (size_t i = 0; i < courier->group_count; i++) {
        if (courier->groups[i]->has_full_lane)
            router_lanes_release(courier, courier->groups[i]);
    }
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
    router_map_exchange_turn(courier);
    router_users_send(courier);
    if (courier->unrouted.count > 0 && courier->map != NULL) {
        if (courier->now_us >= courier->unrouted_at_us)
            router_requests_reroute(courier, false /* all */);
        router_courier_wake(courier, courier->unrouted_at_us);
    }
    if (courier->has_full_lane)
        lanes_release(courier);
    for (size_t i = 0; i < courier->group_count; i++)
        router_requests_withdraw(courier, courier->groups[i]);
    courier->lingers = router_linger(courier);
    for (size_t i = 0; i < courier->group_count; i++)
        router_group_turn(courier,
                          courier->groups[(courier->group_first + i) % courier->group_count]);
    /* In the next turn, another group may be the first to send a large request. */
    courier->group_first += courier->turn_large > 0;
    router_voters_ask(courier);
    if (wire_paths_wake_at(&courier->paths) <= courier->now_us / 1000)
        router_paths_probe(courier);
    router_outbox_finish(courier);
    if (wire_paths_wake_at(&courier->paths) != BASE_NEVER)
        router_courier_wake(courier, wire_paths_wake_at(&courier->paths) * 1000);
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

static size_t unsent_count(const struct router_group *group)
{
    size_t count = group->waiting.count;
    for (size_t kind = 0; kind < ROUTER_LANE_COUNT; kind++) {
        for (size_t queue = 0; queue < ROUTER_QUEUE_COUNT; queue++)
            count += group->lanes[kind].queues[queue].count;
    }
    return count;
}

/* Only a request shows whether a known leader answers again. So without requests a timeout counts only for
 * a while. */
static bool is_unreachable(const struct router_courier *courier, const struct router_group *group)
{
    const uint64_t remembered_us = UINT64_C(10) * 1000 * 1000;
    if (group->leader == ROUTER_NO_LEADER)
        return true;
    return group->given_up_us != 0 && (unsent_count(group) + group->sent.count > 0 ||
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
        .waiting = unsent_count(group),
        .sent = group->sent.count,
        .is_unreachable = is_unreachable(courier, group),
    };
    return true;
}
