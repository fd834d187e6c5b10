/*
 * router/connection/subscriptions -- which connections have subscribed to which channels and
 * patterns. A topic is a channel, a pattern or a shard channel with at least one subscriber.
 *
 * Adding, removing and finding take constant time. All lists are in the order of arrival. The
 * structs are open so that callers can walk the lists; only subscriptions.c changes them.
 */
#ifndef TORC_ROUTER_CONNECTION_SUBSCRIPTIONS_H
#define TORC_ROUTER_CONNECTION_SUBSCRIPTIONS_H

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"
#include "lib/base/hash_table.h"
#include "lib/wire/topics.h"

struct router_connection;

enum router_topic_kind {
    ROUTER_CHANNEL = WIRE_TOPIC_CHANNEL,
    ROUTER_PATTERN = WIRE_TOPIC_PATTERN,
    ROUTER_SHARD_CHANNEL = WIRE_TOPIC_SHARD_CHANNEL,
    ROUTER_TOPIC_KINDS,
};

struct router_link {
    struct router_link *previous, *next;
    void *item;
};

struct router_list {
    struct router_link *first, *last;
    size_t count;
};

void router_list_append(struct router_list *list, struct router_link *link, void *item);
void router_list_remove(struct router_list *list, const struct router_link *link);

/* The part of a connection. With all but `connection` and `id` zero, it has no subscriptions. */
struct router_subscriber {
    struct router_connection *connection;
    uint64_t id;                                   /* Unique, and not 0. */
    struct router_list topics[ROUTER_TOPIC_KINDS]; /* Items: struct router_topic. */
    size_t size;        /* Bytes of its subscriptions, as if it shared no topic. */
    size_t event_count; /* Its subscriptions that may get keyspace notifications. */
};

struct router_topic {
    struct base_bytes name;
    struct router_list subscribers; /* Items: struct router_subscriber. */
};

/* An empty one holds no memory. */
struct router_subscriptions {
    const struct base_allocator *allocator;
    uint64_t seed; /* Seeds the hash, so that clients cannot choose names that collide. */
    struct router_list topics[ROUTER_TOPIC_KINDS]; /* Items: struct router_topic. */
    struct base_hash_table entries;
    size_t size;                       /* The sum of the subscribers' sizes. */
    size_t counts[ROUTER_TOPIC_KINDS]; /* The number of subscriptions of each kind. */
    struct wire_topics *shared;        /* Gets the counts, for other routers. It may be NULL. */
};

static inline struct router_subscriptions
router_subscriptions_empty(const struct base_allocator *allocator, uint64_t seed)
{
    return (struct router_subscriptions){
        .allocator = allocator, .seed = seed, .entries = base_hash_table_empty(allocator)};
}

static inline size_t router_subscriber_count(const struct router_subscriber *subscriber)
{
    return subscriber->topics[ROUTER_CHANNEL].count + subscriber->topics[ROUTER_PATTERN].count +
           subscriber->topics[ROUTER_SHARD_CHANNEL].count;
}

/* Whether the topic may have a channel with this beginning. */
bool router_topic_may_begin_with(enum router_topic_kind kind, struct base_bytes name,
                                 struct base_bytes prefix);

/* Copies the name. A no-op if the subscription exists. */
void router_subscriptions_add(struct router_subscriptions *all,
                              struct router_subscriber *subscriber, enum router_topic_kind kind,
                              struct base_bytes name);
/* A no-op if the subscription does not exist. `name` may be the topic's own. */
void router_subscriptions_remove(struct router_subscriptions *all,
                                 struct router_subscriber *subscriber, enum router_topic_kind kind,
                                 struct base_bytes name);
/* Removes all subscriptions of the subscriber. */
void router_subscriptions_end(struct router_subscriptions *all,
                              struct router_subscriber *subscriber);
/* NULL: the name has no subscriber. Valid until the next removal. */
const struct router_topic *router_subscriptions_find(const struct router_subscriptions *all,
                                                     enum router_topic_kind kind,
                                                     struct base_bytes name);

#endif /* TORC_ROUTER_CONNECTION_SUBSCRIPTIONS_H */
