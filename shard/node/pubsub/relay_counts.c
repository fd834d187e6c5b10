/*
 * shard/node/pubsub/relay_counts -- adds up the topics of the routers, and hands the sums to the routers that watch
 * this relay (docs/understand/pubsub.md#subscriptions).
 */
#include "lib/base/mutant.h"
#include "shard/node/pubsub/relay_int.h"

void shard_relay_counts_forget(struct shard_relay *relay, struct shard_relay_listener *listener)
{
    wire_copy_clear(&listener->copy, &relay->sum);
    listener->watches = false;
    listener->sender = (struct wire_topics_sender){0};
    listener->spread = listener->spreading = 0;
}

static size_t topics_size(const struct shard_relay *relay)
{
    size_t size = 0;
    for (size_t i = 0; i < relay->count; i++)
        size += relay->listeners[i].copy.topics.size;
    return size;
}

void shard_relay_counts_take(struct shard_relay *relay, struct shard_relay_listener *listener,
                             const struct wire_sync *sync, uint64_t now_ms)
{
    struct wire_topics_copy *copy = &listener->copy;
    size_t size = sync->pass != 0 || copy->is_cut ? topics_size(relay) : 0;
    size_t size_max =
        copy->topics.size + (size < WIRE_TOPICS_SIZE_MAX ? WIRE_TOPICS_SIZE_MAX - size : 0);
    if (copy->is_cut && size < WIRE_TOPICS_SIZE_MAX / 2)
        wire_copy_restart(copy);
    wire_copy_take(copy, sync,
                   size_max > SHARD_RELAY_TOPICS_SIZE_MIN ? size_max : SHARD_RELAY_TOPICS_SIZE_MIN,
                   &relay->sum);
    listener->wants_all = sync->wants_all;
    listener->watches = sync->watches && now_ms >= relay->serves_at_ms;
    if (listener->watches)
        wire_sender_take(&listener->sender, sync);
    else
        listener->sender = (struct wire_topics_sender){0};
}

/* ---- Telling ---- */

/* The two lowest versions of the sum among the routers that have a lease, or watch and answer. */
struct slowest {
    const struct shard_relay_listener *listener;
    uint64_t version, next_version;
};

static bool is_silent(const struct shard_relay_listener *listener, uint64_t now_ms)
{
    return now_ms - listener->heard_ms >= WIRE_RELAY_RENEW_MS + WIRE_SYNC_SILENT_MS ||
           (wire_sender_waits(&listener->sender) &&
            now_ms - listener->sender.asked_ms >= WIRE_SYNC_SILENT_MS);
}

bool shard_relay_counts_are_current(const struct shard_relay *relay,
                                    const struct shard_relay_listener *listener, uint64_t now_ms)
{
    return listener->watches && !is_silent(listener, now_ms) && listener->sender.whole != 0 &&
           listener->sender.whole >= relay->spread_sum;
}

static struct slowest slowest_of(const struct shard_relay *relay, uint64_t now_ms)
{
    struct slowest slowest = {NULL, UINT64_MAX, UINT64_MAX};
    for (size_t i = 0; i < relay->count; i++) {
        const struct shard_relay_listener *listener = &relay->listeners[i];
        uint64_t version = listener->sender.whole;
        bool has_lease =
            now_ms < listener->lease_until_ms && !TORC_MUTANT(SUBSCRIBE_IGNORES_LEASES);
        if (!has_lease && (!listener->watches || is_silent(listener, now_ms)))
            continue;
        if (version < slowest.version)
            slowest = (struct slowest){listener, version, slowest.version};
        else if (version < slowest.next_version)
            slowest.next_version = version;
    }
    return slowest;
}

/* All other routers have the sum's version `reached`. Returns whether `spread` has changed. */
static bool spread_advance(struct shard_relay *relay, struct shard_relay_listener *listener,
                           uint64_t reached)
{
    uint64_t before = listener->spread;
    if (reached >= listener->spreading_at)
        listener->spread = listener->spreading;
    if (listener->spread == listener->spreading && listener->copy.whole > listener->spread) {
        listener->spreading = listener->copy.whole;
        listener->spreading_at = relay->sum.version;
    }
    if (reached >= listener->spreading_at)
        listener->spread = listener->spreading;
    if (listener->spread != before)
        relay->spread_sum = relay->sum.version;
    return listener->spread != before;
}

static void listening_send(struct shard_relay *relay, struct shard_relay_listener *listener,
                           uint64_t now_ms)
{
    Torc__Wire__Relay body = TORC__WIRE__RELAY__INIT;
    body.step = TORC__WIRE__RELAY__STEP__LISTENING;
    body.number = listener->number_previous_release;
    body.position = listener->position;
    struct wire_sync sync = wire_copy_report(&listener->copy);
    sync.spread = listener->spread;
    sync.batches = listener->batches;
    sync.is_warming = now_ms < relay->serves_at_ms;
    wire_sync_write(sync,
                    (struct wire_sync_source){listener->watches ? &listener->sender : NULL,
                                              &relay->sum, &listener->copy.topics, now_ms},
                    &relay->payload);
    relay->send(relay->context, listener->route, &body, base_builder_bytes(&relay->payload));
}

void shard_relay_counts_tell(struct shard_relay *relay, const struct shard_relay_listener *asker,
                             uint64_t now_ms)
{
    const struct slowest slowest = slowest_of(relay, now_ms);
    for (size_t i = 0; i < relay->count; i++) {
        struct shard_relay_listener *listener = &relay->listeners[i];
        uint64_t reached = listener == slowest.listener ? slowest.next_version : slowest.version;
        if (spread_advance(relay, listener, reached) || listener == asker ||
            (listener->watches && wire_sender_has_news(&listener->sender, &relay->sum)))
            listening_send(relay, listener, now_ms);
    }
}
