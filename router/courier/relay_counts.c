/*
 * router/courier/relay_counts -- tells all relays the router's topics, and gets the sums of the other routers from
 * one of them (docs/understand/pubsub.md#subscriptions).
 */
#include "router/courier/relay_int.h"

struct wire_topics *router_relay_join(struct router_relay *relay)
{
    wire_publisher_receive_messages(relay->publisher, true);
    relay->has_joined = true;
    relay->due_us = 0;
    return &relay->own;
}

void router_relay_leave(struct router_relay *relay)
{
    relay->owes_leave |= relay_shares(relay);
    wire_publisher_receive_messages(relay->publisher, false);
    relay->has_left = true;
    relay->knows_others = false;
    relay->due_us = 0;
}

/* ---- Relays that do not answer ---- */

/* While no relay answers, the network may only be slow. */
bool router_relay_is_silent(const struct router_relay *relay, const struct relay_link *link)
{
    const struct router_courier *courier = relay->courier;
    uint64_t wait_us = relay->answered_us > link->asked_us
                           ? RELAY_GRACE_US
                           : (uint64_t)courier->config.request_timeout_ms * 1000;
    return link->asked_us != BASE_NEVER && courier->now_us - link->asked_us >= wait_us;
}

bool router_relay_serves(const struct router_relay *relay, const struct relay_link *link)
{
    return link->has_answered && !link->is_warming && !router_relay_is_silent(relay, link);
}

bool router_relay_counts_wait(const struct router_relay *relay, const struct relay_link *link)
{
    return relay_shares(relay) && link->spread < relay->own.version &&
           !router_relay_is_silent(relay, link);
}

uint64_t router_relay_settled(const struct router_relay *relay)
{
    uint64_t version = relay->own.version;
    for (size_t i = 0; i < relay->link_count; i++) {
        if (router_relay_counts_wait(relay, &relay->links[i]) && relay->links[i].spread < version)
            version = relay->links[i].spread;
    }
    return version;
}

/* ---- The sums of the other routers ---- */

const struct wire_topics *router_relay_others(const struct router_relay *relay)
{
    return &relay->others.topics;
}

bool router_relay_knows_others(const struct router_relay *relay)
{
    return relay->knows_others;
}

bool router_relay_knows_all(const struct router_relay *relay)
{
    const struct wire_session *session = wire_publisher_session(relay->publisher);
    return relay->courier->now_us < session->lease_until_us && relay->source == session->node &&
           relay->others.whole != 0 && !relay->others.is_cut && !relay->has_left;
}

bool router_relay_awaits_others(const struct router_relay *relay)
{
    return !relay->knows_others && relay_shares(relay) &&
           (relay->first_sums_us == 0 || relay->courier->now_us < relay->first_sums_us);
}

/* The old sums stay until the new relay has sent all of its own. They go when no relay answers, since no message
 * would reach those subscribers. Only the sequencer's sums come with a lease, so its relay comes first. */
static void source_choose(struct router_relay *relay)
{
    struct relay_link *source =
        relay_link_find(relay, wire_publisher_session(relay->publisher)->node);
    if (source != NULL && source->node != relay->source && router_relay_serves(relay, source)) {
        wire_copy_restart(&relay->others);
        relay->source = source->node;
        source->listen_at_us = 0;
    }
    source = relay_link_find(relay, relay->source);
    if (source != NULL && router_relay_serves(relay, source))
        return;
    bool hears_any = false;
    relay->source = 0;
    wire_copy_restart(&relay->others);
    for (size_t i = 0; i < relay->link_count && relay->source == 0; i++) {
        struct relay_link *link = &relay->links[i];
        hears_any |= !router_relay_is_silent(relay, link);
        if (router_relay_serves(relay, link)) {
            relay->source = link->node;
            link->listen_at_us = 0;
        }
    }
    if (!hears_any) {
        wire_copy_clear(&relay->others, NULL /* sum */);
        relay->knows_others = false;
    }
}

/* The relay may only be late with its answers. It must not go on filtering by topics that lack a confirmed one. */
static bool wants_all(const struct relay_link *link)
{
    return link->sender.whole < link->skipped;
}

uint64_t router_relay_counts_turn(struct router_relay *relay)
{
    if (relay->first_sums_us == 0)
        relay->first_sums_us = relay->courier->now_us + RELAY_GRACE_US;
    source_choose(relay);
    for (size_t i = 0; i < relay->link_count; i++) {
        struct relay_link *link = &relay->links[i];
        bool is_silent = router_relay_is_silent(relay, link), wanted_all = wants_all(link);
        if (is_silent)
            link->skipped = relay->own.version;
        if (is_silent ? wants_all(link) && !wanted_all
                      : wire_sender_has_news(&link->sender, &relay->own))
            link->listen_at_us = 0;
    }
    return router_relay_awaits_others(relay) ? relay->first_sums_us : BASE_NEVER;
}

/* ---- Messages ---- */

/* A silent relay gets no chunks, which would only pile up in its queue. */
struct base_bytes router_relay_counts_write(struct router_relay *relay, struct relay_link *link,
                                            struct base_builder *out)
{
    const uint64_t now_us = relay->courier->now_us;
    struct wire_sync sync = wire_copy_report(&relay->others);
    sync.wants_all = wants_all(link);
    sync.watches = link->node == relay->source;
    wire_sync_write(sync,
                    (struct wire_sync_source){
                        .sender = router_relay_is_silent(relay, link) ? NULL : &link->sender,
                        .topics = &relay->own,
                        .now_ms = now_us / 1000},
                    out);
    link->asked_us = base_earlier(link->asked_us, now_us);
    return base_builder_bytes(out);
}

void router_relay_counts_take(struct router_relay *relay, struct relay_link *link,
                              const struct wire_sync *sync)
{
    if (link->has_answered && sync->batches > link->batches)
        relay->counters.batches_missed += sync->batches - link->batches;
    link->batches = sync->batches;
    link->has_answered = true;
    link->asked_us = BASE_NEVER;
    relay->answered_us = relay->courier->now_us;
    link->is_warming = sync->is_warming;
    link->spread = sync->spread;
    wire_sender_take(&link->sender, sync);
    if (link->node != relay->source || sync->pass == 0)
        return;
    /* During a pass, the copy has the topics of the former pass too. */
    wire_copy_take(&relay->others, sync, (size_t)3 * WIRE_TOPICS_SIZE_MAX, NULL /* sum */);
    relay->knows_others |= relay->others.whole != 0;
    link->listen_at_us = 0;
}
