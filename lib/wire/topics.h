/*
 * lib/wire/topics -- a table of subscriber counts that knows the order of its changes (docs/understand/pubsub.md#subscriptions).
 *
 * A topic is a name that routers want messages for. Each change gives the table a new version, and moves the topic
 * to the end of the log. So the topics behind a version are all that a copy of that version lacks (topic_sync.h).
 * All operations take amortised constant time.
 */
#ifndef TORC_LIB_WIRE_TOPICS_H
#define TORC_LIB_WIRE_TOPICS_H

#include "lib/base/hash_table.h"
#include "lib/wire/relay.h"

/* These numbers travel in messages. */
enum wire_topic_kind {
    WIRE_TOPIC_CHANNEL,
    WIRE_TOPIC_PATTERN,
    WIRE_TOPIC_SHARD_CHANNEL,
    WIRE_TOPIC_CLIENTS, /* A block of client ids. */
    WIRE_TOPIC_ALL,     /* Stands for names that are too long. Its own name is empty. */
    WIRE_TOPIC_KINDS,
};

enum {
    WIRE_TOPIC_NAME_SIZE_MAX = 32 << 10,
    WIRE_TOPIC_OVERHEAD = 128,       /* A topic's memory beside its name. */
    WIRE_TOPICS_SIZE_MAX = 64 << 20, /* For all routers together, on one relay. */
    /* Removed topics may take so much, or as much as the others. Then the table forgets the older half. */
    WIRE_TOPICS_REMOVED_SIZE = 1 << 20,
};

struct wire_topic {
    enum wire_topic_kind kind;
    struct base_bytes name;
    uint64_t count; /* 0: it was removed. */
    uint32_t log_index, pattern_index;
};

struct wire_topic_change {
    uint64_t version;
    struct wire_topic *topic; /* NULL: it has changed again, or has gone. */
};

/* Open, so that callers can read it. Only topics.c changes the fields, except `last_pass`. */
struct wire_topics {
    uint64_t seed;      /* Seeds the hash, so that clients cannot choose names that collide. */
    bool keeps_removed; /* The table has copies, which must learn of removals. */
    struct base_hash_table by_name;
    struct wire_topic_change *log; /* By rising version. */
    size_t log_count, log_capacity;
    struct wire_topic **patterns; /* The patterns that have subscribers. */
    size_t pattern_count, pattern_capacity;
    uint64_t version;
    uint64_t forgotten; /* The version of the last removal that is no longer in the log. */
    size_t size, removed_size;
    uint64_t last_pass; /* topic_sync.h */
};

static inline struct wire_topics wire_topics_empty(const struct base_allocator *allocator,
                                                   uint64_t seed, bool keeps_removed)
{
    return (struct wire_topics){.seed = seed,
                                .keeps_removed = keeps_removed,
                                .by_name = base_hash_table_empty(allocator),
                                .version = 1};
}

/* Frees the memory, and leaves an empty table. */
void wire_topics_fini(struct wire_topics *topics);

uint64_t wire_topics_count(const struct wire_topics *topics, enum wire_topic_kind kind,
                           struct base_bytes name);
/* Copies the name, which may be the topic's own. Without keeps_removed, a count of 0 moves no other topic in the log. */
void wire_topics_set(struct wire_topics *topics, enum wire_topic_kind kind, struct base_bytes name,
                     uint64_t count);
/* The count must not fall below 0. A name that is too long changes WIRE_TOPIC_ALL. */
void wire_topics_add(struct wire_topics *topics, enum wire_topic_kind kind, struct base_bytes name,
                     int64_t difference);
/* The index in the log of the first change behind this version. */
size_t wire_topics_behind(const struct wire_topics *topics, uint64_t version);

static inline enum wire_topic_kind wire_topic_kind_of(const struct wire_published *message)
{
    return message->is_for_clients ? WIRE_TOPIC_CLIENTS
           : message->is_sharded   ? WIRE_TOPIC_SHARD_CHANNEL
                                   : WIRE_TOPIC_CHANNEL;
}

/* The number of subscriptions that match the message. */
uint64_t wire_topics_receivers(const struct wire_topics *topics,
                               const struct wire_published *message);
/* Whether a router with these topics wants the message. Lowers *work by about the bytes that it has looked at.
 * Once no work is left, the answer is true. */
bool wire_topics_want(const struct wire_topics *topics, const struct wire_published *message,
                      size_t *work);

#endif /* TORC_LIB_WIRE_TOPICS_H */
