#include "router/courier/outbox.h"

#include "lib/base/assert.h"
#include "lib/wire/bundle.h"
#include "lib/wire/forward.h"
#include "router/courier/notifications.h"

bool router_courier_knows_access(const struct router_courier *courier)
{
    return courier->users.heard_version > 0 ||
           (courier->map != NULL && courier->map->access_version > 0);
}

void router_courier_wake(struct router_courier *courier, uint64_t at_us)
{
    if (at_us < courier->wake_at_us)
        courier->wake_at_us = at_us;
}

/* ---- Messages ---- */

BASE_COUNTER(router_courier_counters, messages_sent, "messages_sent", TOTAL, "messages",
             "Messages to nodes.");

static uint32_t peer_of(struct router_courier *courier, uint32_t node)
{
    return router_courier_node_peer(courier, router_map_node_find(courier->map, node));
}

/* Turns the newest message into a FORWARD to the proxy. This may move courier->peers. */
static void message_wrap(struct router_courier *courier, struct router_message *message,
                         uint32_t proxy)
{
    size_t body_at = courier->bodies.size - message->body.size;
    const struct wire_envelope inner = {
        .type = message->type,
        .to_node = message->node,
        .to_incarnation = message->incarnation,
        .body = base_bytes_of(courier->bodies.data + body_at, message->body.size)};
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_FROM_ORIGIN, &inner);
    struct base_builder packed = base_builder_empty(courier->allocator);
    wire_bundle_append(&packed, &body.base);
    courier->bodies.size = body_at;
    base_builder_append(&courier->bodies, base_builder_bytes(&packed));
    *message = (struct router_message){.peer = peer_of(courier, proxy),
                                       .node = proxy,
                                       .type = WIRE_TYPE_FORWARD,
                                       .body.size = packed.size,
                                       .payload = message->payload};
    base_builder_fini(&packed);
}

static void message_route(struct router_courier *courier, struct router_message *message)
{
    uint32_t proxy = wire_paths_send(&courier->paths, message->node, courier->now_us / 1000);
    if (proxy != 0)
        message_wrap(courier, message, proxy);
}

/* Adds a message whose body is what `bodies` has got since it had `body_at` bytes. */
static struct router_message *message_add(struct router_courier *courier, uint32_t peer,
                                          uint32_t node, enum wire_type type, size_t body_at)
{
    TORC_ASSERT(peer < courier->peer_count);
    courier->messages =
        base_array_reserve(courier->allocator, courier->messages, &courier->message_capacity,
                           courier->message_count + 1, sizeof(*courier->messages));
    struct router_message *message = &courier->messages[courier->message_count++];
    *message = (struct router_message){.peer = peer, .node = node, .type = type};
    message->body.size = courier->bodies.size - body_at;
    courier->counters.messages_sent++;
    return message;
}

static struct router_message *message_pack(struct router_courier *courier, uint32_t peer,
                                           uint32_t node, enum wire_type type,
                                           const ProtobufCMessage *body)
{
    size_t body_at = courier->bodies.size;
    wire_bundle_append(&courier->bodies, body);
    return message_add(courier, peer, node, type, body_at);
}

struct router_message *router_courier_send(struct router_courier *courier, uint32_t peer,
                                           uint32_t node, enum wire_type type,
                                           const ProtobufCMessage *body)
{
    struct router_message *message = message_pack(courier, peer, node, type, body);
    message_route(courier, message);
    return message;
}

void router_outbox_send_requests(struct router_courier *courier, const struct router_replica *to,
                                 const Torc__Wire__Request *head, size_t size)
{
    struct router_message *message =
        message_pack(courier, to->peer, to->node, WIRE_TYPE_REQUEST, &head->base);
    message->incarnation = to->incarnation;
    message->payload.size = size;
    message_route(courier, message);
}

struct router_message *router_outbox_send_directly(struct router_courier *courier, uint32_t node,
                                                   enum wire_type type,
                                                   const ProtobufCMessage *body)
{
    return message_pack(courier, peer_of(courier, node), node, type, body);
}

void router_outbox_send_probe(struct router_courier *courier, const struct wire_probe *probe,
                              const Torc__Wire__Hello *hello)
{
    struct router_message *message =
        router_outbox_send_directly(courier, probe->node, WIRE_TYPE_HELLO, &hello->base);
    message->payload = probe->padding;
    if (probe->proxy != 0)
        message_wrap(courier, message, probe->proxy);
}

/* Sets the pointers of the messages, now that the buffers do not grow any more. Bodies and payloads
 * are in the order of the messages. */
static void messages_set_pointers(struct router_courier *courier)
{
    size_t body = 0, payload = 0;
    for (size_t i = 0; i < courier->message_count; i++) {
        struct router_message *message = &courier->messages[i];
        message->body.data = courier->bodies.data + body;
        body += message->body.size;
        if (message->payload.size >= WIRE_BULK_SIZE_MIN)
            wire_bulk_note(&courier->bulk, message->payload.size, courier->now_us / 1000);
        if (message->payload.size == 0 || message->payload.data != NULL)
            continue; /* No payload, or the bytes of a large request. */
        message->payload.data = courier->payloads.data + payload;
        payload += message->payload.size;
    }
    TORC_ASSERT(body == courier->bodies.size);
    TORC_ASSERT(payload == courier->payloads.size);
}

/* ---- Requests ---- */

Torc__Wire__Request router_outbox_head(const struct router_courier *courier, uint32_t group,
                                       uint64_t sequence)
{
    Torc__Wire__Request head = TORC__WIRE__REQUEST__INIT;
    head.group = group;
    head.sequence = sequence;
    head.knows_access = router_courier_knows_access(courier);
    if (courier->users.has_denied_calls || router_users_lack_lease(courier))
        head.unknown_access_version = courier->users.obeyed_version + 1;
    head.takes_bundles = true;
    return head;
}

static void part_write(struct router_courier *courier, struct router_part *part, bool is_bundled)
{
    Torc__Wire__Request head = router_outbox_head(courier, part->group->id, part->sequence);
    head.request_count = part->count;
    head.question = part->question;
    part->takes_claim = false;
    const struct router_request *request = part->first;
    for (uint32_t i = 0; i < part->count; i++, request = request->next) {
        head.muted_events |=
            router_notifications_muted(courier, request->published_events, request->writes);
        if (!router_request_is_large(request))
            base_builder_append(&courier->payloads, base_builder_bytes(&request->bytes));
    }
    if (is_bundled) {
        head.takes_bundles = false; /* The bundle shows it. */
        head.payload_size = (uint32_t)part->size;
        wire_bundle_add_part(&courier->bodies, &head.base);
    } else {
        wire_bundle_append(&courier->bodies, &head.base);
    }
}

static void questions_write(struct router_courier *courier, const struct router_outbox *outbox)
{
    uint32_t groups[WIRE_BUNDLE_PARTS_MAX];
    for (size_t i = 0, at = outbox->last_asked; i < outbox->asked_count; i++) {
        groups[i] = courier->asked[at].group;
        at = courier->asked[at].earlier;
    }
    Torc__Wire__Requests questions = TORC__WIRE__REQUESTS__INIT;
    questions.question = courier->question;
    questions.asked_groups = groups;
    questions.n_asked_groups = outbox->asked_count;
    wire_bundle_append(&courier->bodies, &questions.base);
}

void router_outbox_flush(struct router_courier *courier, uint32_t peer)
{
    struct router_outbox *outbox = &courier->peers[peer].outbox;
    if (!router_outbox_is_open(courier, peer))
        return;
    bool is_bundle = outbox->part_count > 1 || outbox->asked_count > 0;
    size_t body_at = courier->bodies.size;
    for (size_t i = 0, at = outbox->first; i < outbox->part_count; i++) {
        part_write(courier, &courier->parts[at], is_bundle);
        at = courier->parts[at].next;
    }
    if (outbox->asked_count > 0)
        questions_write(courier, outbox);
    struct router_message *message = message_add(
        courier, peer, outbox->node, is_bundle ? WIRE_TYPE_REQUESTS : WIRE_TYPE_REQUEST, body_at);
    message->incarnation = outbox->incarnation;
    message->payload.size = outbox->size;
    if (outbox->part_count > 0 && router_request_is_large(courier->parts[outbox->first].first))
        message->payload = base_builder_bytes(&courier->parts[outbox->first].first->bytes);
    *outbox = (struct router_outbox){0};
    message_route(courier, message);
}

/* A message is for one start of one node. After a restart, the groups learn the new incarnation one by one. */
static bool may_join(const struct router_courier *courier, const struct router_outbox *outbox,
                     const struct router_replica *leader, size_t size)
{
    size_t all = outbox->size + size;
    return outbox->node == leader->node && outbox->incarnation == leader->incarnation &&
           outbox->part_count < WIRE_BUNDLE_PARTS_MAX && all <= WIRE_BUNDLE_SIZE_MAX &&
           all <= courier->config.message_size_max;
}

void router_outbox_add(struct router_courier *courier, struct router_part part)
{
    static_assert((int)WIRE_BUNDLE_SIZE_MAX <= (int)ROUTER_LARGE_MIN, "a large request is alone");
    const struct router_replica *leader = &part.group->replicas[part.group->leader];
    struct router_outbox *outbox = &courier->peers[leader->peer].outbox;
    if (!may_join(courier, outbox, leader, part.size)) {
        router_outbox_flush(courier, leader->peer);
        outbox = &courier->peers[leader->peer].outbox;
    }
    size_t at = courier->part_count++;
    courier->parts = base_array_reserve(courier->allocator, courier->parts, &courier->part_capacity,
                                        courier->part_count, sizeof(*courier->parts));
    courier->parts[at] = part;
    if (outbox->part_count++ == 0)
        outbox->first = at;
    else
        courier->parts[outbox->last].next = at;
    outbox->last = at;
    outbox->size += part.size;
    outbox->node = leader->node;
    outbox->incarnation = leader->incarnation;
    /* No question waits behind a large request in its message. */
    if (outbox->size > WIRE_BUNDLE_SIZE_MAX)
        router_outbox_flush(courier, leader->peer);
}

/* ---- Questions ---- */

bool router_outbox_takes_question(const struct router_courier *courier,
                                  const struct router_replica *replica)
{
    const struct router_outbox *outbox = &courier->peers[replica->peer].outbox;
    return !router_outbox_is_open(courier, replica->peer) ||
           (outbox->node == replica->node && outbox->asked_count < WIRE_BUNDLE_PARTS_MAX);
}

void router_outbox_ask(struct router_courier *courier, uint32_t group,
                       const struct router_replica *replica)
{
    TORC_ASSERT(router_outbox_takes_question(courier, replica));
    struct router_outbox *outbox = &courier->peers[replica->peer].outbox;
    courier->asked =
        base_array_reserve(courier->allocator, courier->asked, &courier->asked_capacity,
                           courier->asked_count + 1, sizeof(*courier->asked));
    courier->asked[courier->asked_count] =
        (struct router_asked){.peer = replica->peer, .group = group, .earlier = outbox->last_asked};
    outbox->last_asked = courier->asked_count++;
    outbox->asked_count++;
    outbox->node = replica->node;
}

void router_outbox_finish(struct router_courier *courier)
{
    for (size_t i = 0; i < courier->part_count; i++) {
        const struct router_group *group = courier->parts[i].group;
        router_outbox_flush(courier, group->replicas[group->leader].peer);
    }
    for (size_t i = 0; i < courier->asked_count; i++)
        router_outbox_flush(courier, courier->asked[i].peer);
    courier->part_count = courier->asked_count = 0;
    messages_set_pointers(courier);
}
