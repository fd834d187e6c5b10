#include "shard/node/relay.h"

/* Added to the size of each batch, so that the limits also bound the number of queued messages. */
enum { BATCH_OVERHEAD = 1024 };

_Static_assert(SHARD_RELAY_UNREAD_PAUSE + WIRE_RELAY_BATCH_SIZE_MAX + BATCH_OVERHEAD <=
                   SHARD_RELAY_UNREAD_MAX,
               "a router for which publishers wait misses nothing");

struct shard_relay_listener {
    uint64_t route;
    uint64_t heard_ms;
    uint64_t progress_ms; /* When it last confirmed bytes, or had none to confirm. */
    uint64_t position;    /* As in the message Relay. It may wrap around. */
    uint64_t unread;      /* The bytes before `position` that the router has not confirmed. */
};

void shard_relay_fini(struct shard_relay *relay)
{
    base_array_free(relay->allocator, relay->listeners, &relay->capacity,
                    sizeof(*relay->listeners));
}

static void forget_silent_listeners(struct shard_relay *relay, uint64_t now_ms)
{
    size_t count = 0;
    for (size_t i = 0; i < relay->count; i++) {
        if (now_ms - relay->listeners[i].heard_ms < WIRE_RELAY_LEASE_MS)
            relay->listeners[count++] = relay->listeners[i];
    }
    relay->count = count;
}

/* Finds or adds the listener. NULL: the table is full. */
static struct shard_relay_listener *listener_of(struct shard_relay *relay, uint64_t route,
                                                const Torc__Wire__Relay *listen)
{
    for (size_t i = 0; i < relay->count; i++) {
        if (relay->listeners[i].route == route)
            return &relay->listeners[i];
    }
    if (relay->count == SHARD_RELAY_LISTENERS_MAX)
        return NULL;
    relay->listeners = base_array_reserve(relay->allocator, relay->listeners, &relay->capacity,
                                          relay->count + 1, sizeof(*relay->listeners));
    relay->listeners[relay->count] =
        (struct shard_relay_listener){.route = route, .position = listen->position};
    return &relay->listeners[relay->count++];
}

/* The answer has the position too. So batches that a broken connection has lost stop counting as
 * unread with the next LISTEN. */
static void receive_listen(struct shard_relay *relay, uint64_t route,
                           const Torc__Wire__Relay *listen, uint64_t now_ms)
{
    struct shard_relay_listener *listener = listener_of(relay, route, listen);
    if (listener == NULL)
        return;
    listener->heard_ms = now_ms;
    uint64_t unread = listener->position - listen->position;
    if (unread < listener->unread || unread == 0) {
        listener->unread = unread;
        listener->progress_ms = now_ms;
    }
    Torc__Wire__Relay answer = TORC__WIRE__RELAY__INIT;
    answer.step = TORC__WIRE__RELAY__STEP__LISTENING;
    answer.number = listen->number;
    answer.position = listener->position;
    relay->send(relay->context, route, &answer, base_bytes_of(NULL, 0));
}

static void receive_leave(struct shard_relay *relay, uint64_t route)
{
    for (size_t i = 0; i < relay->count; i++) {
        if (relay->listeners[i].route == route)
            relay->listeners[i] = relay->listeners[--relay->count];
    }
}

static void deliver_batch(struct shard_relay *relay, uint64_t route,
                          const Torc__Wire__Relay *publish, struct base_bytes batch)
{
    uint64_t size = batch.size + BATCH_OVERHEAD, all_unread = 0;
    for (size_t i = 0; i < relay->count; i++)
        all_unread += relay->listeners[i].unread;
    Torc__Wire__Relay deliver = TORC__WIRE__RELAY__INIT;
    deliver.step = TORC__WIRE__RELAY__STEP__DELIVER;
    deliver.publisher_high = publish->publisher_high;
    deliver.publisher_low = publish->publisher_low;
    deliver.number = publish->number;
    for (size_t i = 0; i < relay->count && all_unread + size <= SHARD_RELAY_ALL_UNREAD_MAX; i++) {
        struct shard_relay_listener *listener = &relay->listeners[i];
        if (listener->route == route || listener->unread + size > SHARD_RELAY_UNREAD_MAX)
            continue;
        all_unread += size;
        listener->unread += size;
        listener->position += size;
        deliver.position = listener->position;
        relay->send(relay->context, listener->route, &deliver, batch);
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
        deliver_batch(relay, route, publish, batch);
    Torc__Wire__Relay answer = TORC__WIRE__RELAY__INIT;
    answer.step = busy ? TORC__WIRE__RELAY__STEP__BUSY : TORC__WIRE__RELAY__STEP__PUBLISHED;
    answer.number = publish->number;
    relay->send(relay->context, route, &answer, base_bytes_of(NULL, 0));
}

enum torc_status shard_relay_receive(struct shard_relay *relay, uint64_t route,
                                     const Torc__Wire__Relay *body, struct base_bytes payload,
                                     uint64_t now_ms)
{
    bool listens = body->step == TORC__WIRE__RELAY__STEP__LISTEN;
    bool leaves = body->step == TORC__WIRE__RELAY__STEP__LEAVE;
    bool publishes =
        body->step == TORC__WIRE__RELAY__STEP__PUBLISH && wire_relay_batch_is_valid(payload);
    if (!listens && !leaves && !publishes)
        return TORC_MALFORMED;
    forget_silent_listeners(relay, now_ms);
    if (listens)
        receive_listen(relay, route, body, now_ms);
    else if (leaves)
        receive_leave(relay, route);
    else if (now_ms >= relay->serves_at_ms)
        receive_publish(relay, route, body, payload, now_ms);
    return TORC_OK;
}
