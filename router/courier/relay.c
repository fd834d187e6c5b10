#include "router/courier/relay.h"

#include "lib/base/assert.h"
#include "router/courier/courier_int.h"

enum {
    RELAYS_MAX = 3,
    PUBLISHERS_MAX = 4096,
    BATCH_SIZE = 1 << 20, /* A larger message is sent alone. */
    QUEUE_SIZE_PAUSE = 1 << 20,
    QUEUE_SIZE_MAX = 64 << 20,
    CONFIRM_SIZE = 1 << 20, /* A relay gets an early LISTEN after it has sent so much. */
    /* A batch goes to the next relay after this time, plus the time that its bytes may take. */
    ANSWER_US = 250 * 1000,
    BYTES_PER_US = 8,
    BUSY_US = 10 * 1000, /* A busy relay gets the batch again after this time. */
    LISTEN_RETRY_US = 50 * 1000,
    LISTEN_GRACE_US = 500 * 1000, /* Time for the other relays, once the first has confirmed. */
    /* The router listens on for so long, so that short subscriptions do not each wait. */
    LINGER_US = 2000 * 1000,
};

struct link { /* One relay. */
    uint32_t node;
    bool confirmed;
    uint64_t listen_at_us;
    uint64_t position, told_position; /* As in the message Relay. */
};

struct publisher { /* Another router. */
    struct wire_client_id id;
    uint64_t number; /* Its newest batch. */
    uint64_t period; /* The period of listening in which that came. */
    uint64_t heard_us;
};

struct router_relay {
    struct router_courier *courier;
    struct link links[RELAYS_MAX]; /* In the order of the map's nodes. */
    size_t link_count;
    struct router_relay_counters counters;

    /* Publishing. */
    struct base_builder batch; /* Waits for its answer. Its bytes never change. */
    /* Later messages: [0] of PUBLISH, [1] of SPUBLISH. A batch has one kind, since older routers drop a
     * batch that has the second. With one queue, kinds that alternate would get a batch for each message. */
    struct base_builder queues[2];
    bool is_sharded; /* The kind of the last batch. */
    uint64_t number; /* The number of the batch. */
    uint64_t deadline_us;
    uint64_t resend_at_us;
    bool unanswered; /* The last copy of the batch has had no answer. */
    size_t target;   /* Modulo link_count: the relay that gets batches. */

    /* Listening. */
    uint64_t period;      /* How often the router has begun to listen. */
    uint64_t leave_at_us; /* When it stops listening. BASE_NEVER: it does not listen. */
    uint64_t ready_at_us; /* From then on subscriptions do not wait. */
    struct publisher *publishers;
    size_t publisher_count, publisher_capacity;
};

struct router_relay *router_relay_new(struct router_courier *courier)
{
    struct router_relay *relay = base_alloc_zero(courier->allocator, sizeof(*relay));
    relay->courier = courier;
    relay->leave_at_us = BASE_NEVER;
    relay->batch = base_builder_empty(courier->allocator);
    relay->queues[0] = relay->queues[1] = base_builder_empty(courier->allocator);
    return relay;
}

void router_relay_free(struct router_relay *relay)
{
    const struct base_allocator *allocator = relay->courier->allocator;
    base_builder_fini(&relay->batch);
    base_builder_fini(&relay->queues[0]);
    base_builder_fini(&relay->queues[1]);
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

static void links_update(struct router_relay *relay)
{
    const struct router_map *map = relay->courier->map;
    size_t count = router_courier_trouble(relay->courier) == NULL ? map->node_count : 0;
    relay->link_count = count < RELAYS_MAX ? count : RELAYS_MAX;
    for (size_t i = 0; i < relay->link_count; i++) {
        if (relay->links[i].node == map->nodes[i].id)
            continue;
        relay->links[i] = (struct link){.node = map->nodes[i].id};
        relay->target = 0; /* Routers with the former map may not listen at a new relay yet. */
    }
}

/* The courier's message borrows the payload. */
static void link_send(struct router_relay *relay, size_t index, Torc__Wire__Relay *body,
                      struct base_bytes payload)
{
    TORC_ASSERT(index < relay->link_count);
    struct router_courier *courier = relay->courier;
    const struct cluster_map_node *node = &courier->map->nodes[index];
    uint32_t peer = router_courier_node_peer(courier, node);
    body->knows_access = router_courier_knows_access(courier);
    router_courier_send(courier, peer, node->id, WIRE_TYPE_RELAY, &body->base)->payload = payload;
}

/* ---- Publishing ---- */

static size_t queued_size(const struct router_relay *relay)
{
    return relay->queues[0].size + relay->queues[1].size;
}

bool router_relay_takes_sharded(const struct router_relay *relay)
{
    const struct router_map *map = relay->courier->map;
    return map == NULL || map->feature_level >= CLUSTER_LEVEL_FIELDS;
}

bool router_relay_has_room(const struct router_relay *relay)
{
    return queued_size(relay) < QUEUE_SIZE_PAUSE;
}

bool router_relay_is_drained(const struct router_relay *relay)
{
    return relay->batch.size == 0 && queued_size(relay) == 0;
}

void router_relay_publish(struct router_relay *relay, const struct wire_published *message)
{
    size_t size = wire_published_size(message);
    if (queued_size(relay) + size > QUEUE_SIZE_MAX)
        relay->counters.messages_dropped++;
    else
        wire_published_write(message, base_builder_grow(&relay->queues[message->is_sharded], size));
}

static void messages_drop(struct router_relay *relay, struct base_builder *messages)
{
    struct wire_published message;
    struct base_bytes rest = base_builder_bytes(messages);
    while (wire_published_next(&rest, &message))
        relay->counters.messages_dropped++;
    base_builder_clear(messages);
}

/* The kinds take turns. */
static void batch_begin(struct router_relay *relay)
{
    struct wire_published message;
    if (relay->queues[!relay->is_sharded].size > 0)
        relay->is_sharded = !relay->is_sharded;
    struct base_builder *queue = &relay->queues[relay->is_sharded];
    struct base_bytes rest = base_builder_bytes(queue);
    size_t size = 0;
    while (wire_published_next(&rest, &message) &&
           (size == 0 || size + wire_published_size(&message) <= BATCH_SIZE))
        size += wire_published_size(&message);
    TORC_ASSERT(size > 0);
    base_builder_append(&relay->batch, base_bytes_of(queue->data, size));
    base_builder_consume(queue, size);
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
        messages_drop(relay, &relay->queues[0]);
        messages_drop(relay, &relay->queues[1]);
    }
    if (!router_relay_takes_sharded(relay)) { /* They came before the first map. */
        messages_drop(relay, &relay->queues[1]);
        if (relay->is_sharded)
            messages_drop(relay, &relay->batch);
    }
    if (router_relay_is_drained(relay))
        return BASE_NEVER;
    if (relay->batch.size == 0)
        batch_begin(relay);
    if (relay->link_count == 0)
        return relay->deadline_us;
    if (courier->now_us >= relay->resend_at_us) {
        Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
        body.step = TORC__WIRE__RELAY__STEP__PUBLISH;
        body.publisher_high = courier->config.client.high;
        body.publisher_low = courier->config.client.low;
        body.number = relay->number;
        if (relay->unanswered)
            relay->target++;
        relay->unanswered = true;
        link_send(relay, relay->target % relay->link_count, &body,
                  base_builder_bytes(&relay->batch));
        relay->resend_at_us = courier->now_us + ANSWER_US + relay->batch.size / BYTES_PER_US;
    }
    return base_earlier(relay->resend_at_us, relay->deadline_us);
}

/* ---- Listening ---- */

static bool listens(const struct router_relay *relay)
{
    return relay->leave_at_us != BASE_NEVER && relay->courier->now_us < relay->leave_at_us;
}

void router_relay_listen(struct router_relay *relay)
{
    if (!listens(relay)) {
        relay->period++;
        relay->ready_at_us = deadline_of(relay->courier);
        for (size_t i = 0; i < RELAYS_MAX; i++) {
            relay->links[i].confirmed = false;
            relay->links[i].listen_at_us = 0;
        }
    }
    relay->leave_at_us = relay->courier->now_us + LINGER_US;
}

bool router_relay_is_listening(const struct router_relay *relay)
{
    return listens(relay) && relay->courier->now_us >= relay->ready_at_us;
}

static void send_leaves(struct router_relay *relay)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__LEAVE;
    for (size_t i = 0; i < relay->link_count; i++)
        link_send(relay, i, &body, base_bytes_of(NULL, 0));
    relay->leave_at_us = BASE_NEVER;
}

static uint64_t send_listens(struct router_relay *relay)
{
    const uint64_t now_us = relay->courier->now_us, renew_us = WIRE_RELAY_RENEW_MS * UINT64_C(1000);
    bool ready = router_relay_is_listening(relay);
    uint64_t at_us = base_earlier(now_us + renew_us, ready ? BASE_NEVER : relay->ready_at_us);
    for (size_t i = 0; i < relay->link_count; i++) {
        struct link *link = &relay->links[i];
        if (now_us >= link->listen_at_us || link->position - link->told_position >= CONFIRM_SIZE) {
            Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
            body.step = TORC__WIRE__RELAY__STEP__LISTEN;
            body.number = relay->period;
            body.position = link->told_position = link->position;
            link_send(relay, i, &body, base_bytes_of(NULL, 0));
            link->listen_at_us = now_us + (ready || link->confirmed ? renew_us : LISTEN_RETRY_US);
        }
        at_us = base_earlier(at_us, link->listen_at_us);
    }
    return at_us;
}

uint64_t router_relay_send(struct router_relay *relay)
{
    if (relay->leave_at_us == BASE_NEVER && router_relay_is_drained(relay))
        return BASE_NEVER;
    links_update(relay);
    uint64_t at_us = BASE_NEVER;
    if (listens(relay))
        at_us = send_listens(relay);
    else if (relay->leave_at_us != BASE_NEVER)
        send_leaves(relay);
    return base_earlier(at_us, send_batch(relay));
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

static void link_confirm(struct router_relay *relay, struct link *link)
{
    bool all = true;
    link->confirmed = true;
    for (size_t i = 0; i < relay->link_count; i++)
        all = all && relay->links[i].confirmed;
    relay->ready_at_us =
        base_earlier(relay->ready_at_us, relay->courier->now_us + (all ? 0 : LISTEN_GRACE_US));
}

/* In a full table, a new publisher replaces the one that has been silent for longest. */
static struct publisher *publisher_of(struct router_relay *relay, struct wire_client_id id)
{
    size_t place = 0;
    for (size_t i = 0; i < relay->publisher_count; i++) {
        struct publisher *publisher = &relay->publishers[i];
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
    relay->publishers[place] = (struct publisher){.id = id};
    return &relay->publishers[place];
}

/* Records the number of a batch. False: the batch is this router's, repeated or overtaken. */
static bool batch_accept(struct router_relay *relay, const Torc__Wire__Relay *body)
{
    const struct wire_client_id id = {body->publisher_high, body->publisher_low};
    const struct wire_client_id own = relay->courier->config.client;
    if (id.high == own.high && id.low == own.low)
        return false;
    struct publisher *publisher = publisher_of(relay, id);
    if (body->number <= publisher->number)
        return false;
    if (publisher->number > 0 && publisher->period == relay->period)
        relay->counters.batches_missed += body->number - publisher->number - 1;
    *publisher = (struct publisher){id, body->number, relay->period, relay->courier->now_us};
    return true;
}

/* NULL: the message is not from a node of the map, or no node would send it. */
static const Torc__Wire__Relay *body_read(struct router_courier *courier,
                                          const struct wire_envelope *envelope)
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
    case TORC__WIRE__RELAY__STEP__PUBLISHED:
    case TORC__WIRE__RELAY__STEP__BUSY:
        return body;
    case TORC__WIRE__RELAY__STEP__DELIVER:
        return wire_relay_batch_is_valid(envelope->payload) ? body : NULL;
    default:
        return NULL;
    }
}

struct base_bytes router_relay_receive(struct router_relay *relay,
                                       const struct wire_envelope *envelope)
{
    TORC_ASSERT(envelope->type == WIRE_TYPE_RELAY);
    const struct base_bytes none = base_bytes_of(NULL, 0);
    const Torc__Wire__Relay *body = body_read(relay->courier, envelope);
    relay->courier->counters.messages_received++;
    if (body == NULL) {
        relay->courier->counters.messages_rejected++;
        return none;
    }
    router_paths_heard(relay->courier, envelope, body->step == TORC__WIRE__RELAY__STEP__DELIVER);
    if (body->step == TORC__WIRE__RELAY__STEP__PUBLISHED ||
        body->step == TORC__WIRE__RELAY__STEP__BUSY) {
        batch_answered(relay, body);
        return none;
    }
    bool delivers = body->step == TORC__WIRE__RELAY__STEP__DELIVER;
    /* After a change of the path, the node keeps the former listener for a while, with a position of its own. */
    bool is_on_path = envelope->proxy == wire_paths_proxy(&relay->courier->paths, envelope->node);
    for (size_t i = 0; i < relay->link_count && is_on_path; i++) {
        struct link *link = &relay->links[i];
        if (link->node != envelope->node)
            continue;
        link->position = body->position;
        if (!delivers && body->number == relay->period)
            link_confirm(relay, link);
    }
    return delivers && batch_accept(relay, body) ? envelope->payload : none;
}
