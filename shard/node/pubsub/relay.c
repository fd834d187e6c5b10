#include "shard/node/pubsub/relay.h"

#include "shard/node/pubsub/relay_int.h"

/* Added to the size of each batch, so that the limits also bound the number of queued messages. */
enum { BATCH_OVERHEAD = 1024 };

static_assert(SHARD_RELAY_UNREAD_PAUSE + WIRE_RELAY_BATCH_SIZE_MAX + BATCH_OVERHEAD <=
                  SHARD_RELAY_UNREAD_MAX,
              "a router for which publishers wait misses nothing");

void shard_relay_init(struct shard_relay *relay, uint64_t seed, uint32_t incarnation)
{
    relay->sum = wire_topics_empty(relay->allocator, seed, true /* keeps_removed */);
    relay->sum.last_pass = (uint64_t)incarnation << 32;
    relay->payload = base_builder_empty(relay->allocator);
}

void shard_relay_fini(struct shard_relay *relay)
{
    for (size_t i = 0; i < relay->count; i++)
        wire_copy_clear(&relay->listeners[i].copy, NULL /* sum */);
    base_array_free(relay->allocator, relay->listeners, &relay->capacity,
                    sizeof(*relay->listeners));
    wire_topics_fini(&relay->sum);
    base_builder_fini(&relay->payload);
}

/* ---- Listeners ---- */

static void forget_silent_listeners(struct shard_relay *relay, uint64_t now_ms)
{
    for (size_t i = relay->count; i-- > 0;) {
        struct shard_relay_listener *listener = &relay->listeners[i];
        if (now_ms - listener->heard_ms >= SHARD_RELAY_COUNTED_MS)
            shard_relay_counts_forget(relay, listener);
        if (now_ms - listener->heard_ms >= WIRE_RELAY_LEASE_MS)
            *listener = relay->listeners[--relay->count];
    }
}

/* A router gets a new route with each connection or proxy. Its id keeps its subscribers from counting twice. */
static bool is_sender(const struct shard_relay_listener *listener, const Torc__Wire__Relay *body)
{
    return listener->id_high == body->publisher_high && listener->id_low == body->publisher_low;
}

/* Finds or adds the listener. NULL: the table is full. */
static struct shard_relay_listener *listener_of(struct shard_relay *relay, uint64_t route,
                                                const Torc__Wire__Relay *listen)
{
    for (size_t i = 0; i < relay->count; i++) {
        if (is_sender(&relay->listeners[i], listen))
            return &relay->listeners[i];
    }
    if (relay->count == SHARD_RELAY_LISTENERS_MAX)
        return NULL;
    relay->listeners = base_array_reserve(relay->allocator, relay->listeners, &relay->capacity,
                                          relay->count + 1, sizeof(*relay->listeners));
    relay->listeners[relay->count] = (struct shard_relay_listener){
        .route = route,
        .position = listen->position,
        .id_high = listen->publisher_high,
        .id_low = listen->publisher_low,
        .copy.topics =
            wire_topics_empty(relay->allocator, relay->sum.seed, false /* keeps_removed */)};
    return &relay->listeners[relay->count++];
}

/* The answer has the position too. So batches that a broken connection has lost stop counting as
 * unread with the next LISTEN. */
static void receive_listen(struct shard_relay *relay, uint64_t route,
                           const Torc__Wire__Relay *listen, const struct wire_sync *sync,
                           uint64_t now_ms)
{
    struct shard_relay_listener *listener = listener_of(relay, route, listen);
    if (listener == NULL)
        return;
    if (listener->route != route) {
        listener->former_route = listener->route;
        listener->former_until_ms = listener->heard_ms + WIRE_RELAY_LEASE_MS;
    }
    listener->route = route;
    listener->number_previous_release = listen->number;
    listener->heard_ms = now_ms;
    uint64_t unread = listener->position - listen->position;
    if (unread < listener->unread || unread == 0) {
        listener->unread = unread;
        listener->progress_ms = now_ms;
    }
    shard_relay_counts_take(relay, listener, sync, now_ms);
    shard_relay_counts_tell(relay, listener, now_ms);
}

static void receive_leave(struct shard_relay *relay, const Torc__Wire__Relay *leave,
                          uint64_t now_ms)
{
    for (size_t i = relay->count; i-- > 0;) {
        if (!is_sender(&relay->listeners[i], leave))
            continue;
        shard_relay_counts_forget(relay, &relay->listeners[i]);
        relay->listeners[i] = relay->listeners[--relay->count];
    }
    shard_relay_counts_tell(relay, NULL /* asker */, now_ms);
}

/* ---- Batches ---- */

struct base_bytes shard_relay_filter(struct shard_relay *relay,
                                     const struct shard_relay_listener *listener,
                                     struct base_bytes batch, size_t *work)
{
    struct wire_published message;
    struct base_bytes rest = batch;
    if (listener->copy.whole == 0 || listener->copy.is_cut || listener->wants_all || *work == 0)
        return batch;
    relay->payload.size = 0;
    for (const uint8_t *at = rest.data; wire_published_next(&rest, &message); at = rest.data) {
        if (!wire_topics_want(&listener->copy.topics, &message, work))
            continue;
        if (wire_published_size(&message) == batch.size)
            return batch; /* A large message is alone in its batch, and needs no copy. */
        base_builder_append(&relay->payload, base_bytes_of(at, wire_published_size(&message)));
    }
    return base_builder_bytes(&relay->payload);
}

static void deliver_batch(struct shard_relay *relay, const Torc__Wire__Relay *publish,
                          struct base_bytes batch, uint64_t now_ms)
{
    uint64_t all_unread = 0;
    size_t work = SHARD_RELAY_FILTER_WORK;
    for (size_t i = 0; i < relay->count; i++)
        all_unread += relay->listeners[i].unread;
    Torc__Wire__Relay deliver = TORC__WIRE__RELAY__INIT;
    deliver.step = TORC__WIRE__RELAY__STEP__DELIVER;
    deliver.publisher_high = publish->publisher_high;
    deliver.publisher_low = publish->publisher_low;
    deliver.number = publish->number;
    for (size_t i = 0; i < relay->count; i++) {
        struct shard_relay_listener *listener = &relay->listeners[i];
        if (is_sender(listener, publish))
            continue;
        struct base_bytes wanted = shard_relay_filter(relay, listener, batch, &work);
        uint64_t size = wanted.size + BATCH_OVERHEAD;
        listener->batches += wanted.size > 0;
        if (wanted.size == 0 || listener->unread + size > SHARD_RELAY_UNREAD_MAX ||
            all_unread + size > SHARD_RELAY_ALL_UNREAD_MAX)
            continue;
        all_unread += size;
        listener->unread += size;
        listener->position += size;
        deliver.position = listener->position;
        relay->send(relay->context, listener->route, &deliver, wanted);
        if (now_ms < listener->former_until_ms)
            relay->send(relay->context, listener->former_route, &deliver, wanted);
    }
}

static bool must_wait(const struct shard_relay *relay, uint64_t route, uint64_t now_ms)
{
    for (size_t i = 0; i < relay->count; i++) {
        const struct shard_relay_listener *listener = &relay->listeners[i];
        if (listener->route != route && listener->unread > SHARD_RELAY_UNREAD_PAUSE &&
            now_ms - listener->progress_ms < SHARD_RELAY_STALL_MS)
            return true;
    }
    return false;
}

static void receive_publish(struct shard_relay *relay, uint64_t route,
                            const Torc__Wire__Relay *publish, struct base_bytes batch,
                            uint64_t now_ms)
{
    bool busy = must_wait(relay, route, now_ms);
    if (!busy)
        deliver_batch(relay, publish, batch, now_ms);
    Torc__Wire__Relay answer = TORC__WIRE__RELAY__INIT;
    answer.step = busy ? TORC__WIRE__RELAY__STEP__BUSY : TORC__WIRE__RELAY__STEP__PUBLISHED;
    answer.number = publish->number;
    relay->send(relay->context, route, &answer, base_bytes_of(NULL, 0));
}

enum torc_status shard_relay_receive(struct shard_relay *relay, uint64_t route,
                                     const Torc__Wire__Relay *body, struct base_bytes payload,
                                     uint64_t now_ms)
{
    struct wire_sync sync;
    bool listens = body->step == TORC__WIRE__RELAY__STEP__LISTEN && wire_sync_read(payload, &sync);
    bool leaves = body->step == TORC__WIRE__RELAY__STEP__LEAVE;
    bool publishes =
        body->step == TORC__WIRE__RELAY__STEP__PUBLISH && wire_relay_batch_is_valid(payload);
    if (!listens && !leaves && !publishes)
        return TORC_MALFORMED;
    forget_silent_listeners(relay, now_ms);
    if (listens)
        receive_listen(relay, route, body, &sync, now_ms);
    else if (leaves)
        receive_leave(relay, body, now_ms);
    else if (now_ms >= relay->serves_at_ms)
        receive_publish(relay, route, body, payload, now_ms);
    return TORC_OK;
}
