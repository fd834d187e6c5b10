#include "router/courier/relay.h"

#include "lib/base/assert.h"
#include "router/courier/courier_int.h"
#include "router/courier/notifications.h"
#include "router/courier/outbox.h"
#include "router/courier/relay_int.h"

enum {
    PUBLISHERS_MAX = 4096,
    QUEUE_SIZE_PAUSE = 1 << 20,
    QUEUE_SIZE_MAX = 64 << 20,
    CONFIRM_SIZE = 1 << 20, /* A relay gets an early LISTEN after it has sent so much. */
    /* A batch goes to the next relay after this time, plus the time that its bytes may take. */
    ANSWER_US = 250 * 1000,
    BYTES_PER_US = 8,
    BUSY_US = 10 * 1000, /* A busy relay gets the batch again after this time. */
    LISTEN_RETRY_US = 50 * 1000,
};

struct relay_publisher { /* Another router. */
    struct wire_client_id id;
    uint64_t number; /* Its newest batch. */
    uint64_t heard_us;
};

struct router_relay *router_relay_new(struct router_courier *courier)
{
    struct router_relay *relay = base_alloc_zero(courier->allocator, sizeof(*relay));
    relay->courier = courier;
    relay->publisher = wire_publisher_new(courier->allocator, courier->config.client);
    courier->session = wire_publisher_session(relay->publisher);
    relay->ready_at_us = BASE_NEVER;
    relay->batch = relay->queue = base_builder_empty(courier->allocator);
    for (size_t i = 0; i < RELAYS_MAX; i++)
        relay->payloads[i] = base_builder_empty(courier->allocator);
    relay->own =
        wire_topics_empty(courier->allocator, courier->config.seed, true /* keeps_removed */);
    relay->others.topics =
        wire_topics_empty(courier->allocator, courier->config.seed, false /* keeps_removed */);
    return relay;
}

void router_relay_free(struct router_relay *relay)
{
    const struct base_allocator *allocator = relay->batch.allocator;
    wire_publisher_free(relay->publisher);
    base_builder_fini(&relay->batch);
    base_builder_fini(&relay->queue);
    for (size_t i = 0; i < RELAYS_MAX; i++)
        base_builder_fini(&relay->payloads[i]);
    wire_topics_fini(&relay->own);
    wire_copy_clear(&relay->others, NULL /* sum */);
    base_array_free(allocator, relay->publishers, &relay->publisher_capacity,
                    sizeof(*relay->publishers));
    base_free(allocator, relay, sizeof(*relay));
}

const struct router_relay_counters *router_relay_counters(const struct router_relay *relay)
{
    return &relay->counters;
}

static uint64_t deadline_of(const struct router_courier *courier)
{
    return courier->now_us + (uint64_t)courier->config.request_timeout_ms * 1000;
}

/* ---- The relays ---- */

/* Appends the link to a node, with its state among the `former` ones. */
static void link_add(struct router_relay *relay, uint32_t id, const struct relay_link *former,
                     size_t former_count)
{
    const struct cluster_map_node *node = router_map_node_find(relay->courier->map, id);
    if (node == NULL || node->lost || relay_link_find(relay, id) != NULL)
        return;
    struct relay_link *link = &relay->links[relay->link_count++];
    *link = (struct relay_link){.node = id, .asked_us = BASE_NEVER};
    for (size_t i = 0; i < former_count; i++) {
        if (former[i].node == id)
            *link = former[i];
    }
}

/* While the first shard has a majority, some of its nodes run, wherever the first nodes of the map stand. */
static void links_update(struct router_relay *relay)
{
    const struct router_map *map = relay->courier->map;
    uint64_t version = router_courier_trouble(relay->courier) == NULL ? map->version : 0;
    if (version == relay->links_version)
        return;
    struct relay_link former[RELAYS_MAX];
    size_t former_count = relay->link_count;
    uint32_t target = former_count > 0 ? relay->links[relay->target].node : 0;
    memcpy(former, relay->links, sizeof(former));
    relay->links_version = version;
    relay->link_count = 0;
    for (size_t i = 0; version != 0 && i < map->node_count && i < RELAYS_FIRST; i++)
        link_add(relay, map->nodes[i].id, former, former_count);
    if (version != 0 && map->group_count > 0) {
        for (uint32_t i = 0; i < map->groups[0].replica_count; i++)
            link_add(relay, map->groups[0].nodes[i], former, former_count);
    }
    for (uint32_t i = 0; router_relay_is_sequenced(relay) && i < map->placement.replica_count; i++)
        link_add(relay, map->placement.nodes[i], former, former_count);
    /* Routers with the former map may not listen at a new relay yet, and another relay would change the order. */
    const struct relay_link *kept = relay_link_find(relay, target);
    relay->target = kept != NULL ? (size_t)(kept - relay->links) : 0;
}

/* The courier's message borrows the payload. */
static void node_send(struct router_relay *relay, uint32_t id, Torc__Wire__Relay *body,
                      struct base_bytes payload)
{
    struct router_courier *courier = relay->courier;
    const struct cluster_map_node *node = router_map_node_find(courier->map, id);
    if (node == NULL) /* A node has named a leader that is not in this map yet. */
        return;
    uint32_t peer = router_courier_node_peer(courier, node);
    body->knows_access = router_courier_knows_access(courier);
    body->publisher_high = courier->config.client.high;
    body->publisher_low = courier->config.client.low;
    router_courier_send(courier, peer, node->id, WIRE_TYPE_RELAY, &body->base)->payload = payload;
}

/* Turns to the next relay, and passes over those that do not answer LISTEN either. */
static void target_advance(struct router_relay *relay)
{
    size_t step = 1;
    while (step < relay->link_count &&
           router_relay_is_silent(relay, &relay->links[(relay->target + step) % relay->link_count]))
        step++;
    relay->target = (relay->target + (step < relay->link_count ? step : 1)) % relay->link_count;
}

/* ---- Publishing ---- */

bool router_relay_has_room(const struct router_relay *relay)
{
    return relay->queue.size < QUEUE_SIZE_PAUSE;
}

static bool has_batch(const struct router_relay *relay)
{
    return relay->batch.size > 0 || relay->queue.size > 0;
}

bool router_relay_is_drained(const struct router_relay *relay)
{
    return !has_batch(relay) && wire_publisher_is_drained(relay->publisher);
}

void router_relay_publish(struct router_relay *relay, const struct wire_published *message)
{
    size_t size = wire_published_size(message);
    relay->due_us = 0;
    if (relay->queue.size + size > QUEUE_SIZE_MAX)
        relay->counters.messages_dropped++;
    else
        wire_published_append(&relay->queue, message);
}

static void messages_drop(struct router_relay *relay, struct base_builder *messages)
{
    struct wire_published message;
    struct base_bytes rest = base_builder_bytes(messages);
    while (wire_published_next(&rest, &message))
        relay->counters.messages_dropped++;
    base_builder_clear(messages);
}

static void batch_begin(struct router_relay *relay)
{
    wire_batch_take(&relay->queue, &relay->batch);
    relay->number++;
    relay->deadline_us = deadline_of(relay->courier);
    relay->resend_at_us = 0;
    relay->unanswered = false;
}

static uint64_t send_batch(struct router_relay *relay)
{
    const struct router_courier *courier = relay->courier;
    if (relay->batch.size > 0 && courier->now_us >= relay->deadline_us) {
        messages_drop(relay, &relay->batch);
        messages_drop(relay, &relay->queue);
    }
    if (!has_batch(relay))
        return BASE_NEVER;
    if (relay->batch.size == 0)
        batch_begin(relay);
    if (relay->link_count == 0)
        return relay->deadline_us;
    if (courier->now_us >= relay->resend_at_us) {
        Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
        body.step = TORC__WIRE__RELAY__STEP__PUBLISH;
        body.number = relay->number;
        if (relay->unanswered)
            target_advance(relay);
        relay->unanswered = true;
        node_send(relay, relay->links[relay->target].node, &body,
                  base_builder_bytes(&relay->batch));
        relay->resend_at_us = courier->now_us + ANSWER_US + relay->batch.size / BYTES_PER_US;
    }
    return base_earlier(relay->resend_at_us, relay->deadline_us);
}

/* ---- Listening ---- */

void router_relay_await(struct router_relay *relay)
{
    if (relay->ready_at_us != BASE_NEVER)
        return;
    relay->ready_at_us = deadline_of(relay->courier);
    relay->due_us = 0;
}

bool router_relay_is_listening(const struct router_relay *relay)
{
    return relay->has_left || relay->courier->now_us >= relay->ready_at_us;
}

static void send_leaves(struct router_relay *relay)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__LEAVE;
    for (size_t i = 0; i < relay->link_count; i++)
        node_send(relay, relay->links[i].node, &body, base_bytes_of(NULL, 0));
    relay->owes_leave = false;
}

/* Another node may connect to a restarted relay before the router does, and so become its proxy for a second or two.
 * In a rolling restart that node stops next. A relay sends batches on the last two routes of a router. */
static bool needs_second_route(const struct router_relay *relay, const struct relay_link *link)
{
    return !router_relay_serves(relay, link) &&
           wire_paths_proxy(&relay->courier->paths, link->node) != 0;
}

static void send_listen(struct router_relay *relay, size_t index)
{
    struct relay_link *link = &relay->links[index];
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__LISTEN;
    body.position = link->told_position = link->position;
    struct base_bytes payload = router_relay_counts_write(relay, link, &relay->payloads[index]);
    node_send(relay, link->node, &body, payload);
    if (needs_second_route(relay, link))
        router_outbox_send_directly(relay->courier, link->node, WIRE_TYPE_RELAY, &body.base)
            ->payload = payload;
    /* A relay has no timer. It notices a router that holds up a subscription only when it is asked again. */
    bool waits = (!router_relay_is_listening(relay) && !link->confirmed) ||
                 router_relay_counts_wait(relay, link);
    link->listen_at_us = relay->courier->now_us + (waits ? LISTEN_RETRY_US : RELAY_RENEW_US);
}

static uint64_t send_listens(struct router_relay *relay)
{
    const uint64_t now_us = relay->courier->now_us;
    router_relay_await(relay);
    uint64_t at_us = base_earlier(now_us + RELAY_RENEW_US, router_relay_counts_turn(relay));
    for (size_t i = 0; i < relay->link_count; i++) {
        const struct relay_link *link = &relay->links[i];
        if (now_us >= link->listen_at_us || link->position - link->told_position >= CONFIRM_SIZE)
            send_listen(relay, i);
        at_us = base_earlier(at_us, link->listen_at_us);
    }
    return at_us;
}

static uint64_t send_all(struct router_relay *relay)
{
    links_update(relay);
    uint64_t at_us = relay_shares(relay) ? send_listens(relay) : BASE_NEVER;
    if (relay->owes_leave)
        send_leaves(relay);
    if (!router_relay_is_listening(relay))
        at_us = base_earlier(at_us, relay->ready_at_us);
    return base_earlier(at_us, send_batch(relay));
}

/* Most turns have nothing to do here. */
static uint64_t send_to_relays(struct router_relay *relay)
{
    const struct router_courier *courier = relay->courier;
    uint64_t map_version = courier->map != NULL ? courier->map->version : 0;
    if (courier->now_us < relay->due_us && relay->own.version == relay->seen_version &&
        map_version == relay->seen_map_version)
        return relay->due_us;
    uint64_t at_us = send_all(relay);
    relay->seen_version = relay->own.version;
    relay->seen_map_version = map_version;
    bool rests = !has_batch(relay) && router_relay_settled(relay) == relay->own.version;
    relay->due_us = rests ? at_us : 0;
    return at_us;
}

/* ---- The sequencer ---- */

bool router_relay_is_sequenced(const struct router_relay *relay)
{
    return relay->courier->map != NULL && relay->courier->map->feature_level >= CLUSTER_LEVEL_SAFE;
}

bool router_relay_cannot_publish(const struct router_relay *relay)
{
    return relay->courier->map == NULL || wire_publisher_session(relay->publisher)->is_down;
}

struct wire_publisher *router_relay_publisher(const struct router_relay *relay)
{
    return relay->publisher;
}

void router_relay_note_write(struct router_relay *relay)
{
    relay->has_blind_write |= relay->courier->map == NULL;
}

uint64_t router_relay_send(struct router_relay *relay)
{
    const struct router_courier *courier = relay->courier;
    if (relay->has_blind_write && router_relay_is_sequenced(relay) &&
        router_notifications_are_on(courier->map, WIRE_KEYSPACE_OF_COMMAND))
        wire_publisher_lose_events(relay->publisher);
    wire_publisher_doubt(relay->publisher, courier->doubted);
    relay->has_blind_write &= courier->map == NULL;
    uint64_t at_us = send_to_relays(relay);
    struct wire_submission submission;
    if (!router_relay_is_sequenced(relay))
        return at_us;
    if (wire_publisher_turn(relay->publisher, courier->map->placement.nodes,
                            courier->map->placement.replica_count, courier->now_us, &submission))
        node_send(relay, submission.node, &submission.body, submission.payload);
    uint64_t losses = wire_publisher_session(relay->publisher)->lost_count;
    relay->counters.messages_dropped += losses - relay->counted_losses;
    relay->counted_losses = losses;
    return base_earlier(at_us, wire_publisher_wake_at_us(relay->publisher));
}

/* ---- Receiving ---- */

/* After BUSY the router stays with its relay. By way of another one the batch would overtake those that the slow router has not read yet. */
static void batch_answered(struct router_relay *relay, const Torc__Wire__Relay *answer)
{
    if (answer->number != relay->number)
        return;
    if (answer->step == TORC__WIRE__RELAY__STEP__PUBLISHED) {
        base_builder_clear(&relay->batch);
        return;
    }
    relay->unanswered = false;
    relay->resend_at_us = relay->courier->now_us + BUSY_US;
    relay->deadline_us = deadline_of(relay->courier);
}

static void link_confirm(struct router_relay *relay, struct relay_link *link)
{
    bool all = true;
    link->confirmed = true;
    for (size_t i = 0; i < relay->link_count; i++)
        all = all && relay->links[i].confirmed;
    relay->ready_at_us =
        base_earlier(relay->ready_at_us, relay->courier->now_us + (all ? 0 : RELAY_GRACE_US));
}

/* In a full table, a new publisher replaces the one that has been silent for longest. */
static struct relay_publisher *publisher_of(struct router_relay *relay, struct wire_client_id id)
{
    size_t place = 0;
    for (size_t i = 0; i < relay->publisher_count; i++) {
        struct relay_publisher *publisher = &relay->publishers[i];
        if (publisher->id.high == id.high && publisher->id.low == id.low)
            return publisher;
        if (publisher->heard_us < relay->publishers[place].heard_us)
            place = i;
    }
    if (relay->publisher_count < PUBLISHERS_MAX) {
        place = relay->publisher_count++;
        relay->publishers = base_array_reserve(relay->courier->allocator, relay->publishers,
                                               &relay->publisher_capacity, relay->publisher_count,
                                               sizeof(*relay->publishers));
    }
    relay->publishers[place] = (struct relay_publisher){.id = id};
    return &relay->publishers[place];
}

/* Records the number of a batch. False: the batch is this router's, repeated or overtaken. */
static bool batch_accept(struct router_relay *relay, const Torc__Wire__Relay *body)
{
    const struct wire_client_id id = {body->publisher_high, body->publisher_low};
    const struct wire_client_id own = relay->courier->config.client;
    if (id.high == own.high && id.low == own.low)
        return false;
    struct relay_publisher *publisher = publisher_of(relay, id);
    if (body->number <= publisher->number)
        return false;
    *publisher = (struct relay_publisher){id, body->number, relay->courier->now_us};
    return true;
}

/* NULL: the message is not from a node of the map, or no node would send it. */
static const Torc__Wire__Relay *body_read(struct router_courier *courier,
                                          const struct wire_envelope *envelope,
                                          struct wire_sync *ret_sync)
{
    const ProtobufCMessage *message;
    const struct cluster_map_node *node =
        courier->map == NULL ? NULL : router_map_node_find(courier->map, envelope->node);
    if (node == NULL || memcmp(&node->storage, &envelope->storage, WIRE_ID_SIZE) != 0 ||
        memcmp(&courier->config.cluster, &envelope->cluster, WIRE_ID_SIZE) != 0 ||
        wire_body_read(courier->arena, envelope, &message) != TORC_OK)
        return NULL;
    const Torc__Wire__Relay *body = (const Torc__Wire__Relay *)message;
    switch (body->step) {
    case TORC__WIRE__RELAY__STEP__LISTENING:
        return wire_sync_read(envelope->payload, ret_sync) ? body : NULL;
    case TORC__WIRE__RELAY__STEP__PUBLISHED:
    case TORC__WIRE__RELAY__STEP__BUSY:
        return body;
    case TORC__WIRE__RELAY__STEP__DELIVER:
        return wire_relay_batch_is_valid(envelope->payload) ? body : NULL;
    case TORC__WIRE__RELAY__STEP__SEQUENCED:
        return body->sequenced != NULL && wire_published_are_whole(envelope->payload) ? body : NULL;
    default:
        return NULL;
    }
}

/* Returns whether the payload is to be delivered. */
static bool sequenced_take(struct router_relay *relay, const struct wire_envelope *envelope,
                           const Torc__Wire__Sequenced *answer)
{
    const struct wire_session *session = wire_publisher_session(relay->publisher);
    uint32_t sequencer = session->node;
    router_paths_heard(relay->courier, envelope, answer->asked_us <= relay->echoed_us);
    relay->echoed_us = answer->asked_us;
    bool delivers =
        wire_publisher_take(relay->publisher, envelope->node, answer, relay->courier->now_us);
    if (session->node != sequencer) /* The router must watch the new one. */
        relay->due_us = 0;
    return delivers;
}

struct base_bytes router_relay_receive(struct router_relay *relay,
                                       const struct wire_envelope *envelope)
{
    TORC_ASSERT(envelope->type == WIRE_TYPE_RELAY);
    const struct base_bytes none = base_bytes_of(NULL, 0);
    struct wire_sync sync;
    const Torc__Wire__Relay *body = body_read(relay->courier, envelope, &sync);
    relay->courier->counters.messages_received++;
    if (body == NULL) {
        relay->courier->counters.messages_rejected++;
        return none;
    }
    if (body->step == TORC__WIRE__RELAY__STEP__SEQUENCED)
        return sequenced_take(relay, envelope, body->sequenced) ? envelope->payload : none;
    relay->due_us = 0;
    router_paths_heard(relay->courier, envelope, body->step == TORC__WIRE__RELAY__STEP__DELIVER);
    if (body->step == TORC__WIRE__RELAY__STEP__PUBLISHED ||
        body->step == TORC__WIRE__RELAY__STEP__BUSY) {
        batch_answered(relay, body);
        return none;
    }
    bool delivers = body->step == TORC__WIRE__RELAY__STEP__DELIVER;
    struct relay_link *link = relay_shares(relay) ? relay_link_find(relay, envelope->node) : NULL;
    if (link != NULL) {
        link->position = body->position;
        link->batches += delivers;
    }
    if (link != NULL && !delivers) {
        link_confirm(relay, link);
        router_relay_counts_take(relay, link, &sync);
    }
    return delivers && batch_accept(relay, body) ? envelope->payload : none;
}
