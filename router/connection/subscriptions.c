#include "router/connection/subscriptions.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"

enum { NO_SUBSCRIBER = 0 };

/* One hash table has both topics and subscriptions. Each begins with this. */
struct router_subscription_entry {
    uint64_t subscriber_id; /* NO_SUBSCRIBER: the entry is the topic itself. */
    struct topic_entry *topic;
};

struct topic_entry {
    struct router_subscription_entry entry;
    enum router_topic_kind kind;
    struct router_topic shown;
    struct router_link in_all;
    uint8_t name[];
};

struct subscription {
    struct router_subscription_entry entry;
    struct router_link in_topic, in_subscriber;
};

/* ---- Lists ---- */

void router_list_append(struct router_list *list, struct router_link *link, void *item)
{
    *link = (struct router_link){.previous = list->last, .item = item};
    *(list->last != NULL ? &list->last->next : &list->first) = link;
    list->last = link;
    list->count++;
}

void router_list_remove(struct router_list *list, const struct router_link *link)
{
    TORC_ASSERT(list->count > 0);
    *(link->previous != NULL ? &link->previous->next : &list->first) = link->next;
    *(link->next != NULL ? &link->next->previous : &list->last) = link->previous;
    list->count--;
}

/* ---- The table ---- */

static uint64_t hash_of(const struct router_subscriptions *all, uint64_t subscriber_id,
                        struct base_bytes name)
{
    return base_hash_seeded(name, all->seed + subscriber_id);
}

static struct router_subscription_entry *table_find(const struct router_subscriptions *all,
                                                    uint64_t subscriber_id,
                                                    enum router_topic_kind kind,
                                                    struct base_bytes name)
{
    if (all->entries.count == 0)
        return NULL;
    struct base_hash_search search =
        base_hash_table_search(&all->entries, hash_of(all, subscriber_id, name));
    while (base_hash_search_next(&search)) {
        struct router_subscription_entry *entry = search.item.pointer;
        if (entry->subscriber_id == subscriber_id && entry->topic->kind == kind &&
            base_bytes_equal(entry->topic->shown.name, name))
            return entry;
    }
    return NULL;
}

static void table_add(struct router_subscriptions *all, struct router_subscription_entry *entry,
                      uint64_t subscriber_id, struct topic_entry *topic)
{
    entry->subscriber_id = subscriber_id;
    entry->topic = topic;
    base_hash_table_add(&all->entries, hash_of(all, subscriber_id, topic->shown.name),
                        base_hash_pointer(entry));
}

static void table_remove(struct router_subscriptions *all, struct router_subscription_entry *entry)
{
    uint64_t hash = hash_of(all, entry->subscriber_id, entry->topic->shown.name);
    bool removed = base_hash_table_remove(&all->entries, hash, base_hash_pointer(entry));
    TORC_ASSERT(removed);
    if (all->entries.count == 0)
        base_hash_table_fini(&all->entries);
}

/* ---- Subscriptions ---- */

static struct topic_entry *topic_of(struct router_subscriptions *all, enum router_topic_kind kind,
                                    struct base_bytes name)
{
    struct router_subscription_entry *found = table_find(all, NO_SUBSCRIBER, kind, name);
    if (found != NULL)
        return found->topic;
    struct topic_entry *topic = base_alloc(all->allocator, sizeof(*topic) + name.size);
    topic->kind = kind;
    topic->shown = (struct router_topic){.name = base_bytes_of(topic->name, name.size)};
    if (name.size > 0)
        memcpy(topic->name, name.data, name.size);
    table_add(all, &topic->entry, NO_SUBSCRIBER, topic);
    router_list_append(&all->topics[kind], &topic->in_all, &topic->shown);
    return topic;
}

static size_t subscription_size(const struct router_subscriptions *all, struct base_bytes name)
{
    return sizeof(struct subscription) + sizeof(struct topic_entry) + name.size +
           2 * sizeof(struct base_hash_slot) +
           (all->shared != NULL ? WIRE_TOPIC_OVERHEAD + name.size : 0);
}

bool router_topic_may_begin_with(enum router_topic_kind kind, struct base_bytes name,
                                 struct base_bytes prefix)
{
    for (size_t i = 0; i < prefix.size; i++) {
        if (i < name.size && kind == ROUTER_PATTERN && memchr("*?[\\", name.data[i], 4) != NULL)
            return true;
        if (i == name.size || name.data[i] != prefix.data[i])
            return false;
    }
    return true;
}

void router_subscriptions_add(struct router_subscriptions *all,
                              struct router_subscriber *subscriber, enum router_topic_kind kind,
                              struct base_bytes name)
{
    TORC_ASSERT(subscriber->id != NO_SUBSCRIBER);
    if (table_find(all, subscriber->id, kind, name) != NULL)
        return;
    struct topic_entry *topic = topic_of(all, kind, name);
    struct subscription *subscription = base_alloc(all->allocator, sizeof(*subscription));
    table_add(all, &subscription->entry, subscriber->id, topic);
    router_list_append(&topic->shown.subscribers, &subscription->in_topic, subscriber);
    router_list_append(&subscriber->topics[kind], &subscription->in_subscriber, &topic->shown);
    subscriber->size += subscription_size(all, name);
    all->size += subscription_size(all, name);
    all->counts[kind]++;
    subscriber->event_count += router_topic_may_begin_with(kind, name, wire_lost_events().channel);
    if (all->shared != NULL)
        wire_topics_add(all->shared, (enum wire_topic_kind)kind, name, 1);
}

void router_subscriptions_remove(struct router_subscriptions *all,
                                 struct router_subscriber *subscriber, enum router_topic_kind kind,
                                 struct base_bytes name)
{
    TORC_ASSERT(subscriber->id != NO_SUBSCRIBER);
    struct subscription *subscription =
        (struct subscription *)table_find(all, subscriber->id, kind, name);
    if (subscription == NULL)
        return;
    struct topic_entry *topic = subscription->entry.topic;
    subscriber->size -= subscription_size(all, name);
    all->size -= subscription_size(all, name);
    all->counts[kind]--;
    subscriber->event_count -= router_topic_may_begin_with(kind, name, wire_lost_events().channel);
    if (all->shared != NULL)
        wire_topics_add(all->shared, (enum wire_topic_kind)kind, name, -1);
    router_list_remove(&subscriber->topics[kind], &subscription->in_subscriber);
    router_list_remove(&topic->shown.subscribers, &subscription->in_topic);
    table_remove(all, &subscription->entry);
    base_free(all->allocator, subscription, sizeof(*subscription));
    if (topic->shown.subscribers.count > 0)
        return;
    router_list_remove(&all->topics[kind], &topic->in_all);
    table_remove(all, &topic->entry);
    base_free(all->allocator, topic, sizeof(*topic) + name.size);
}

void router_subscriptions_end(struct router_subscriptions *all,
                              struct router_subscriber *subscriber)
{
    for (enum router_topic_kind kind = 0; kind < ROUTER_TOPIC_KINDS; kind++) {
        while (subscriber->topics[kind].first != NULL) {
            const struct router_topic *topic = subscriber->topics[kind].first->item;
            router_subscriptions_remove(all, subscriber, kind, topic->name);
        }
    }
    TORC_ASSERT(subscriber->size == 0);
}

const struct router_topic *router_subscriptions_find(const struct router_subscriptions *all,
                                                     enum router_topic_kind kind,
                                                     struct base_bytes name)
{
    const struct router_subscription_entry *found = table_find(all, NO_SUBSCRIBER, kind, name);
    return found == NULL ? NULL : &found->topic->shown;
}
