#include "lib/wire/topic_sync.h"

#include "lib/base/assert.h"

enum { NUMBERS = 8, HEAD_SIZE = 1 + 8 * NUMBERS, ENTRY_HEAD_SIZE = 9 };
enum { REACHES_END = 1, WATCHES = 2, IS_WARMING = 4, WANTS_ALL = 16 };

static_assert(ENTRY_HEAD_SIZE + WIRE_TOPIC_NAME_SIZE_MAX <= WIRE_SYNC_CHUNK_SIZE,
              "every topic fits in a chunk");

/* ---- The format ---- */

static bool entry_next(struct base_bytes *rest, struct wire_topic *ret_topic)
{
    if (rest->size < ENTRY_HEAD_SIZE || rest->data[0] >= WIRE_TOPIC_KINDS)
        return false;
    size_t size = base_get_le32(rest->data + 5);
    if (size > WIRE_TOPIC_NAME_SIZE_MAX || size > rest->size - ENTRY_HEAD_SIZE)
        return false;
    *ret_topic = (struct wire_topic){.kind = (enum wire_topic_kind)rest->data[0],
                                     .count = base_get_le32(rest->data + 1),
                                     .name = base_bytes_of(rest->data + ENTRY_HEAD_SIZE, size)};
    size += ENTRY_HEAD_SIZE;
    *rest = base_bytes_of(rest->data + size, rest->size - size);
    return true;
}

static void entry_write(const struct wire_topic *topic, uint64_t count, struct base_builder *out)
{
    uint8_t *at = base_builder_grow(out, ENTRY_HEAD_SIZE);
    at[0] = (uint8_t)topic->kind;
    base_put_le32(at + 1, count < UINT32_MAX ? (uint32_t)count : UINT32_MAX);
    base_put_le32(at + 5, (uint32_t)topic->name.size);
    base_builder_append(out, topic->name);
}

static void head_write(const struct wire_sync *sync, uint8_t *at)
{
    const uint64_t numbers[NUMBERS] = {sync->pass, sync->after, sync->through, sync->got_pass,
                                       sync->got,  sync->whole, sync->spread,  sync->batches};
    at[0] = (uint8_t)((sync->reaches_end ? REACHES_END : 0) | (sync->watches ? WATCHES : 0) |
                      (sync->wants_all ? WANTS_ALL : 0) | (sync->is_warming ? IS_WARMING : 0));
    for (size_t i = 0; i < NUMBERS; i++)
        base_put_le64(at + 1 + 8 * i, numbers[i]);
}

bool wire_sync_read(struct base_bytes payload, struct wire_sync *ret_sync)
{
    if (payload.size < HEAD_SIZE || payload.size > HEAD_SIZE + WIRE_SYNC_CHUNK_SIZE)
        return false;
    uint8_t flags = payload.data[0];
    struct wire_sync sync = {.reaches_end = (flags & REACHES_END) != 0,
                             .watches = (flags & WATCHES) != 0,
                             .wants_all = (flags & WANTS_ALL) != 0,
                             .is_warming = (flags & IS_WARMING) != 0,
                             .entries =
                                 base_bytes_of(payload.data + HEAD_SIZE, payload.size - HEAD_SIZE)};
    uint64_t *const numbers[NUMBERS] = {&sync.pass, &sync.after, &sync.through, &sync.got_pass,
                                        &sync.got,  &sync.whole, &sync.spread,  &sync.batches};
    for (size_t i = 0; i < NUMBERS; i++)
        *numbers[i] = base_get_le64(payload.data + 1 + 8 * i);
    struct base_bytes rest = sync.entries;
    for (struct wire_topic topic; entry_next(&rest, &topic);)
        continue;
    if (rest.size > 0)
        return false;
    *ret_sync = sync;
    return true;
}

/* ---- The side that has the table ---- */

/* Before the first chunk of a pass has arrived, the copy still reports the pass before. A copy that has gone back
 * within a pass was cleared, and has then got a late first chunk. */
void wire_sender_take(struct wire_topics_sender *sender, const struct wire_sync *sync)
{
    if (sync->got_pass != sender->pass || sync->got < sender->got) {
        if (sender->got > 0)
            *sender = (struct wire_topics_sender){0};
    } else if (sync->got > sender->got && sync->got <= sender->sent) {
        sender->got = sync->got;
        sender->whole = sync->whole;
    }
}

static bool chunk_is_due(struct wire_sync_source source)
{
    const struct wire_topics_sender *sender = source.sender;
    return wire_sender_waits(sender) ? source.now_ms - sender->sent_ms >= WIRE_RELAY_RENEW_MS
                                     : sender->got < source.topics->version;
}

static void chunk_write(struct wire_sync_source source, struct wire_sync *sync,
                        struct base_builder *out)
{
    struct wire_topics_sender *sender = source.sender;
    struct wire_topics *topics = source.topics;
    uint64_t asked_ms = wire_sender_waits(sender) ? sender->asked_ms : source.now_ms;
    /* A pass has sent no topic that was removed before it began. */
    if (sender->pass == 0 || (sender->got < topics->forgotten && sender->began < topics->forgotten))
        *sender =
            (struct wire_topics_sender){.pass = ++topics->last_pass, .began = topics->version};
    size_t at = wire_topics_behind(topics, sender->got);
    for (; at < topics->log_count; at++) {
        const struct wire_topic *topic = topics->log[at].topic;
        if (topic == NULL)
            continue;
        if (out->size + ENTRY_HEAD_SIZE + topic->name.size > HEAD_SIZE + WIRE_SYNC_CHUNK_SIZE)
            break;
        uint64_t minus =
            source.minus == NULL ? 0 : wire_topics_count(source.minus, topic->kind, topic->name);
        TORC_ASSERT(minus <= topic->count);
        entry_write(topic, topic->count - minus, out);
    }
    sync->pass = sender->pass;
    sync->after = sender->got;
    sync->reaches_end = at == topics->log_count;
    sync->through = sync->reaches_end ? topics->version : topics->log[at].version - 1;
    sender->sent = sync->through > sender->sent ? sync->through : sender->sent;
    sender->asked_ms = asked_ms;
    sender->sent_ms = source.now_ms;
}

void wire_sync_write(struct wire_sync sync, struct wire_sync_source source,
                     struct base_builder *out)
{
    base_builder_clear(out);
    base_builder_grow(out, HEAD_SIZE);
    if (source.sender != NULL && chunk_is_due(source))
        chunk_write(source, &sync, out);
    head_write(&sync, out->data);
}

/* ---- The side that has the copy ---- */

static void copy_set(struct wire_topics_copy *copy, struct wire_topic topic, uint64_t before,
                     struct wire_topics *sum)
{
    if (sum != NULL && topic.count != before)
        wire_topics_add(sum, topic.kind, topic.name, (int64_t)topic.count - (int64_t)before);
    wire_topics_set(&copy->topics, topic.kind, topic.name, topic.count);
}

/* Removes the topics that have not changed behind this version of the copy's own table. */
static void copy_sweep(struct wire_topics_copy *copy, uint64_t version, struct wire_topics *sum)
{
    for (size_t at = 0, end = wire_topics_behind(&copy->topics, version); at < end; at++) {
        const struct wire_topic *topic = copy->topics.log[at].topic;
        if (topic != NULL)
            copy_set(copy, (struct wire_topic){.kind = topic->kind, .name = topic->name},
                     topic->count, sum);
    }
}

void wire_copy_take(struct wire_topics_copy *copy, const struct wire_sync *sync, size_t size_max,
                    struct wire_topics *sum)
{
    TORC_ASSERT(!copy->topics.keeps_removed);
    if (sync->pass != 0 && sync->pass != copy->pass && sync->after == 0)
        *copy = (struct wire_topics_copy){
            .topics = copy->topics, .pass = sync->pass, .began = copy->topics.version};
    if (sync->pass == 0 || sync->pass != copy->pass || sync->after > copy->got ||
        sync->through <= copy->got)
        return;
    struct base_bytes rest = sync->entries;
    for (struct wire_topic topic; entry_next(&rest, &topic);) {
        uint64_t before = wire_topics_count(&copy->topics, topic.kind, topic.name);
        if (before == 0 && topic.count > 0 &&
            copy->topics.size + WIRE_TOPIC_OVERHEAD + topic.name.size > size_max)
            copy->is_cut = true;
        else
            copy_set(copy, topic, before, sum);
    }
    copy->got = sync->through;
    if (sync->reaches_end && copy->whole == 0)
        copy_sweep(copy, copy->began, sum);
    if (sync->reaches_end)
        copy->whole = copy->got;
}

void wire_copy_restart(struct wire_topics_copy *copy)
{
    *copy = (struct wire_topics_copy){.topics = copy->topics};
}

void wire_copy_clear(struct wire_topics_copy *copy, struct wire_topics *sum)
{
    if (sum != NULL)
        copy_sweep(copy, copy->topics.version, sum);
    wire_topics_fini(&copy->topics);
    wire_copy_restart(copy);
}
