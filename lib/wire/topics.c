#include "lib/wire/topics.h"

#include "lib/base/assert.h"
#include "lib/base/glob.h"
#include "lib/base/hash.h"
#include "lib/base/search.h"

static uint64_t hash_of(const struct wire_topics *topics, enum wire_topic_kind kind,
                        struct base_bytes name)
{
    return base_hash_seeded(name, topics->seed + kind);
}

static size_t size_of(const struct wire_topic *topic)
{
    return WIRE_TOPIC_OVERHEAD + topic->name.size;
}

static struct wire_topic *topic_find(const struct wire_topics *topics, enum wire_topic_kind kind,
                                     struct base_bytes name)
{
    if (topics->by_name.count == 0)
        return NULL;
    struct base_hash_search search =
        base_hash_table_search(&topics->by_name, hash_of(topics, kind, name));
    while (base_hash_search_next(&search)) {
        struct wire_topic *topic = search.item.pointer;
        if (topic->kind == kind && base_bytes_equal(topic->name, name))
            return topic;
    }
    return NULL;
}

/* The topic counts as removed, and is not in the log. */
static struct wire_topic *topic_new(struct wire_topics *topics, enum wire_topic_kind kind,
                                    struct base_bytes name)
{
    struct wire_topic *topic = base_alloc(topics->by_name.allocator, sizeof(*topic) + name.size);
    *topic = (struct wire_topic){.kind = kind, .name = base_bytes_of(topic + 1, name.size)};
    if (name.size > 0)
        memcpy(topic + 1, name.data, name.size);
    base_hash_table_add(&topics->by_name, hash_of(topics, kind, name), base_hash_pointer(topic));
    topics->removed_size += size_of(topic);
    return topic;
}

static void topic_free(struct wire_topics *topics, struct wire_topic *topic)
{
    TORC_ASSERT(topic->count == 0);
    bool was_known = base_hash_table_remove(
        &topics->by_name, hash_of(topics, topic->kind, topic->name), base_hash_pointer(topic));
    TORC_ASSERT(was_known);
    topics->removed_size -= size_of(topic);
    base_free(topics->by_name.allocator, topic, sizeof(*topic) + topic->name.size);
}

void wire_topics_fini(struct wire_topics *topics)
{
    const struct base_allocator *allocator = topics->by_name.allocator;
    for (size_t i = 0; i < topics->log_count; i++) {
        struct wire_topic *topic = topics->log[i].topic;
        if (topic != NULL)
            base_free(allocator, topic, sizeof(*topic) + topic->name.size);
    }
    base_hash_table_fini(&topics->by_name);
    base_array_free(allocator, topics->log, &topics->log_capacity, sizeof(*topics->log));
    base_array_free(allocator, topics->patterns, &topics->pattern_capacity, sizeof(void *));
    *topics = wire_topics_empty(allocator, topics->seed, topics->keeps_removed);
}

/* ---- Changes ---- */

/* Closes the gaps in the log, and forgets the oldest removals until the others fit in this size. */
static void log_compact(struct wire_topics *topics, size_t removed_size_max)
{
    size_t count = 0;
    for (size_t i = 0; i < topics->log_count; i++) {
        struct wire_topic *topic = topics->log[i].topic;
        if (topic == NULL)
            continue;
        if (topic->count == 0 && topics->removed_size > removed_size_max) {
            topics->forgotten = topics->log[i].version;
            topic_free(topics, topic);
            continue;
        }
        topic->log_index = (uint32_t)count;
        topics->log[count++] = topics->log[i];
    }
    topics->log_count = count;
}

static void log_append(struct wire_topics *topics, struct wire_topic *topic)
{
    enum { GAPS_MIN = 16 };
    topics->log = base_array_reserve(topics->by_name.allocator, topics->log, &topics->log_capacity,
                                     topics->log_count + 1, sizeof(*topics->log));
    topic->log_index = (uint32_t)topics->log_count;
    topics->log[topics->log_count++] = (struct wire_topic_change){topics->version, topic};
    if (topics->removed_size > WIRE_TOPICS_REMOVED_SIZE && topics->removed_size > topics->size)
        log_compact(topics, topics->removed_size / 2);
    else if (topics->log_count > 2 * topics->by_name.count + GAPS_MIN)
        log_compact(topics, SIZE_MAX);
}

static void topic_begin(struct wire_topics *topics, struct wire_topic *topic)
{
    topics->removed_size -= size_of(topic);
    topics->size += size_of(topic);
    if (topic->kind != WIRE_TOPIC_PATTERN)
        return;
    topics->patterns =
        base_array_reserve(topics->by_name.allocator, topics->patterns, &topics->pattern_capacity,
                           topics->pattern_count + 1, sizeof(void *));
    topic->pattern_index = (uint32_t)topics->pattern_count;
    topics->patterns[topics->pattern_count++] = topic;
}

static void topic_end(struct wire_topics *topics, const struct wire_topic *topic)
{
    topics->size -= size_of(topic);
    topics->removed_size += size_of(topic);
    if (topic->kind != WIRE_TOPIC_PATTERN)
        return;
    struct wire_topic *last = topics->patterns[--topics->pattern_count];
    last->pattern_index = topic->pattern_index;
    topics->patterns[last->pattern_index] = last;
}

void wire_topics_set(struct wire_topics *topics, enum wire_topic_kind kind, struct base_bytes name,
                     uint64_t count)
{
    TORC_ASSERT(name.size <= WIRE_TOPIC_NAME_SIZE_MAX);
    struct wire_topic *topic = topic_find(topics, kind, name);
    if (count == 0 && (topic == NULL || topic->count == 0))
        return;
    if (topic == NULL)
        topic = topic_new(topics, kind, name);
    else
        topics->log[topic->log_index].topic = NULL;
    if (topic->count == 0)
        topic_begin(topics, topic);
    else if (count == 0)
        topic_end(topics, topic);
    topic->count = count;
    topics->version++;
    if (count > 0 || topics->keeps_removed)
        log_append(topics, topic);
    else
        topic_free(topics, topic);
}

void wire_topics_add(struct wire_topics *topics, enum wire_topic_kind kind, struct base_bytes name,
                     int64_t difference)
{
    if (name.size > WIRE_TOPIC_NAME_SIZE_MAX) {
        kind = WIRE_TOPIC_ALL;
        name = base_bytes_text("");
    }
    int64_t count = (int64_t)wire_topics_count(topics, kind, name) + difference;
    TORC_ASSERT(count >= 0);
    wire_topics_set(topics, kind, name, (uint64_t)count);
}

/* ---- Looking ---- */

uint64_t wire_topics_count(const struct wire_topics *topics, enum wire_topic_kind kind,
                           struct base_bytes name)
{
    const struct wire_topic *topic = topic_find(topics, kind, name);
    return topic == NULL ? 0 : topic->count;
}

size_t wire_topics_behind(const struct wire_topics *topics, uint64_t version)
{
    return BASE_LOWER_BOUND(i, topics->log_count, topics->log[i].version <= version);
}

uint64_t wire_topics_receivers(const struct wire_topics *topics,
                               const struct wire_published *message)
{
    enum wire_topic_kind kind = wire_topic_kind_of(message);
    uint64_t count = wire_topics_count(topics, kind, message->channel);
    for (size_t i = 0; kind == WIRE_TOPIC_CHANNEL && i < topics->pattern_count; i++) {
        if (base_glob_match(topics->patterns[i]->name, message->channel))
            count += topics->patterns[i]->count;
    }
    return count;
}

static bool work_spend(void *context, size_t size)
{
    size_t *work = context;
    *work -= size < *work ? size : *work;
    return *work > 0;
}

bool wire_topics_want(const struct wire_topics *topics, const struct wire_published *message,
                      size_t *work)
{
    enum { LOOKUP_WORK = 32 };
    enum wire_topic_kind kind = wire_topic_kind_of(message);
    if (message->kind == WIRE_LOST_ALL || !work_spend(work, LOOKUP_WORK + message->channel.size) ||
        wire_topics_count(topics, kind, message->channel) > 0 ||
        wire_topics_count(topics, WIRE_TOPIC_ALL, base_bytes_text("")) > 0)
        return true;
    for (size_t i = 0; kind == WIRE_TOPIC_CHANNEL && i < topics->pattern_count; i++) {
        struct base_bytes pattern = topics->patterns[i]->name;
        if (base_glob_match_with_progress(pattern, message->channel, work_spend, work) ||
            !work_spend(work, 1 + pattern.size))
            return true;
    }
    return false;
}
