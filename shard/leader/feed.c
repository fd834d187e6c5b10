#include "shard/leader/feed.h"

#include "lib/base/hash.h"
#include "shard/machine/rows/changes.h"

struct subscriber {
    uint64_t route;
    uint64_t until_ms;
    size_t sent_size; /* Since its last SUBSCRIBE. */
    bool wants_all;   /* If not, it wants only expired keys. */
};

struct shard_feed {
    const struct base_allocator *allocator;
    struct shard_machine *machine;
    uint32_t group;
    struct subscriber *subscribers;
    size_t count, capacity;
    /* The rest counts only while there are subscribers. */
    uint64_t leadership;
    uint64_t reported; /* The entries after this slot have made no changes but `changes`. */
    struct shard_changes changes;
    struct base_builder expired, answer; /* Scratch memory. */
};

struct shard_feed *shard_feed_new(const struct base_allocator *allocator,
                                  struct shard_machine *machine, uint32_t group)
{
    struct shard_feed *feed = base_alloc(allocator, sizeof(*feed));
    const struct base_builder empty = base_builder_empty(allocator);
    *feed = (struct shard_feed){.allocator = allocator,
                                .machine = machine,
                                .group = group,
                                .changes.list = empty,
                                .expired = empty,
                                .answer = empty};
    return feed;
}

static void changes_clear(struct shard_feed *feed)
{
    base_builder_clear(&feed->changes.list);
    feed->changes = (struct shard_changes){.list = feed->changes.list};
    base_builder_clear(&feed->expired);
    base_builder_clear(&feed->answer);
}

void shard_feed_end(struct shard_feed *feed)
{
    shard_machine_note_changes(feed->machine, NULL);
    base_array_free(feed->allocator, feed->subscribers, &feed->capacity,
                    sizeof(*feed->subscribers));
    feed->subscribers = NULL;
    feed->count = 0;
    changes_clear(feed);
    base_builder_fini(&feed->changes.list);
    base_builder_fini(&feed->expired);
    base_builder_fini(&feed->answer);
}

void shard_feed_free(struct shard_feed *feed)
{
    shard_feed_end(feed);
    base_free(feed->allocator, feed, sizeof(*feed));
}

/* ---- Reports ---- */

/* Makes feed->answer a report that ends at the applied slot. */
static void report_make(struct shard_feed *feed, uint64_t number, uint64_t after,
                        struct base_bytes changes)
{
    struct shard_machine_info info;
    shard_machine_info(feed->machine, &info);
    const struct wire_report report = {feed->leadership, after, info.applied, changes, info.clock};
    wire_report_write(&report, number, &feed->answer);
}

static void report_send(struct shard_feed *feed, bool wants_all, struct shard_turn *turn)
{
    for (struct subscriber *at = feed->subscribers; at < feed->subscribers + feed->count; at++) {
        if (at->wants_all != wants_all)
            continue;
        at->sent_size += feed->answer.size;
        shard_replies_add(&turn->replies, turn->allocator, at->route, feed->group,
                          base_builder_bytes(&feed->answer));
    }
}

static void subscribers_expire(struct shard_feed *feed, uint64_t now_ms)
{
    for (size_t i = feed->count; i-- > 0;) {
        const struct subscriber *at = &feed->subscribers[i];
        if (at->until_ms <= now_ms || at->sent_size > SHARD_FEED_UNRENEWED_MAX)
            feed->subscribers[i] = feed->subscribers[--feed->count];
    }
    if (feed->count == 0)
        shard_feed_end(feed);
}

static uint64_t applied_slot(const struct shard_feed *feed)
{
    struct shard_machine_info info;
    shard_machine_info(feed->machine, &info);
    return info.applied;
}

void shard_feed_report(struct shard_feed *feed, struct shard_turn *turn)
{
    if (feed->count > 0)
        subscribers_expire(feed, turn->now_ms);
    struct base_bytes rest = base_builder_bytes(&feed->changes.list);
    if (rest.size == 0)
        return;
    report_make(feed, 0 /* number */, feed->reported, rest);
    report_send(feed, true /* wants_all */, turn);
    feed->reported = applied_slot(feed);

    for (struct wire_change change; wire_change_next(&rest, &change);) {
        if (wire_change_is_expiry(change.kind))
            wire_change_append(&feed->expired, &change);
    }
    if (feed->expired.size > 0) { /* This report lacks other changes, so it covers no slot. */
        report_make(feed, 0 /* number */, feed->reported, base_builder_bytes(&feed->expired));
        report_send(feed, false /* wants_all */, turn);
    }
    changes_clear(feed);
}

/* ---- Subscribers ---- */

static uint64_t leadership_number(struct base_generation generation)
{
    uint8_t bytes[16];
    base_put_le64(bytes, generation.round);
    base_put_le32(bytes + 8, generation.node);
    base_put_le32(bytes + 12, generation.incarnation);
    return base_hash(base_bytes_of(bytes, sizeof(bytes))) | 1;
}

/* A router that finds no place gets no reports. The answers to its SUBSCRIBEs show it what it has missed. */
static void subscriber_put(struct shard_feed *feed, struct subscriber subscriber)
{
    size_t at = 0;
    while (at < feed->count && feed->subscribers[at].route != subscriber.route)
        at++;
    if (at == SHARD_FEED_SUBSCRIBERS_MAX)
        return;
    feed->count += at == feed->count;
    feed->subscribers = base_array_reserve(feed->allocator, feed->subscribers, &feed->capacity,
                                           feed->count, sizeof(*feed->subscribers));
    feed->subscribers[at] = subscriber;
}

void shard_feed_subscribe(struct shard_feed *feed, const struct wire_request *request,
                          uint64_t route, struct base_generation leadership,
                          struct shard_turn *turn)
{
    struct wire_op op;
    (void)wire_op_next(request, &(size_t){0}, &op);
    shard_feed_report(feed, turn);
    if (feed->count == 0) {
        feed->leadership = leadership_number(leadership);
        feed->reported = applied_slot(feed);
        shard_machine_note_changes(feed->machine, &feed->changes);
    }
    subscriber_put(feed, (struct subscriber){.route = route,
                                             .until_ms = turn->now_ms + WIRE_CHANGES_LEASE_MS,
                                             .wants_all = op.b == 1});
    report_make(feed, request->number, feed->reported, base_bytes_of(NULL, 0));
    shard_replies_add(&turn->replies, turn->allocator, route, feed->group,
                      base_builder_bytes(&feed->answer));
}
