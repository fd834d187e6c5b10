/*
 * router/rdb/stream -- streams in the RDB format. Brackets have what later versions add.
 *
 *     a stream     count, nodes, length, last id, [2: first id, highest deleted id, entries ever added],
 *                  count, groups, [4: duration, most messages, count, producers, added, duplicates]
 *     a node       a string with its base id, and a string with a listpack: the counts of live and of
 *                  deleted entries, count, the node's fields, 0, entries
 *     an entry     flags, both parts of the id minus those of the base id, values for the node's fields
 *                  or else a count and so many fields with values, the number of the entry's items so far
 *     a group      name, last delivered id, [2: entries read], count, pending entries, count, consumers,
 *                  [5: count, raw ids of the released entries in the order of their release]
 *     pending      raw id, time of the last delivery, number of deliveries
 *     a consumer   name, time when last seen, [3: time when last active], count, raw ids that are pending
 *     a producer   name, count, messages from the oldest on: each has a name and an id
 *
 * An id is two numbers. A raw id or a base id is two big-endian u64. A time is a little-endian u64.
 */
#include "lib/collection/producers.h"
#include "lib/collection/words.h"
#include "router/rdb/packed.h"
#include "router/rdb/value_int.h"

enum { ENTRY_DELETED = 1, ENTRY_HAS_NODE_FIELDS = 2 };
enum { NODE_COUNT_MAX = 100, NODE_SIZE_MAX = 4096 }; /* Redis's defaults. */

static struct collection_id id_read(struct rdb_input *input)
{
    uint64_t ms = rdb_number_read(input);
    return (struct collection_id){ms, rdb_number_read(input)};
}

static struct collection_id raw_id_read(struct rdb_input *input)
{
    uint64_t ms = rdb_big_endian_read(input, sizeof(ms));
    return (struct collection_id){ms, rdb_big_endian_read(input, sizeof(ms))};
}

static void id_write(struct base_builder *out, struct collection_id id)
{
    rdb_number_write(out, id.ms);
    rdb_number_write(out, id.sequence);
}

static void raw_id_write(struct base_builder *out, struct collection_id id)
{
    base_put_be64(base_builder_grow(out, sizeof(id.ms)), id.ms);
    base_put_be64(base_builder_grow(out, sizeof(id.ms)), id.sequence);
}

/* ---- Reading entries ---- */

struct node {
    struct rdb_packed items;
    struct rdb_packed fields; /* A walk that stands before the node's fields. */
    int64_t field_count;
    struct collection_id base;
    struct collection_id top; /* The last live id, from this node or an earlier one. */
    uint64_t live_count;      /* Live entries of all nodes so far. */
};

static void word_add(struct rdb_reader *reader, struct rdb_packed *from)
{
    struct rdb_item item = rdb_packed_take(from);
    struct base_bytes word = rdb_item_text(&item);
    if (rdb_input_expect(reader->input, rdb_input_is_ok(&from->input)) &&
        rdb_reader_has_room(reader, word.size) &&
        rdb_input_require(reader->input, reader->second.size <= reader->size_max, RDB_TOO_LARGE))
        collection_word_append(&reader->second, word);
}

/* Returns whether the entry is live. */
static bool entry_read(struct rdb_reader *reader, struct node *node)
{
    struct rdb_packed *items = &node->items, fields = node->fields;
    uint64_t first = items->count;
    int64_t flags = rdb_packed_take_integer(items);
    bool is_live = (flags & ENTRY_DELETED) == 0, shares = (flags & ENTRY_HAS_NODE_FIELDS) != 0;
    struct collection_id id = node->base;
    id.ms += (uint64_t)rdb_packed_take_integer(items);
    id.sequence += (uint64_t)rdb_packed_take_integer(items);
    int64_t count = shares ? node->field_count : rdb_packed_take_integer(items);

    reader->second.size = 0;
    for (int64_t i = 0;
         i < count && rdb_input_expect(reader->input, rdb_input_is_ok(&items->input)); i++) {
        if (is_live) {
            word_add(reader, shares ? &fields : items);
            word_add(reader, items);
            continue;
        }
        /* Copying a large shared field for each deleted entry would be work without a bound. */
        for (int k = shares ? 1 : 2; k > 0; k--)
            (void)rdb_packed_take(items);
    }
    uint64_t item_count = items->count - first;
    bool is_whole = (uint64_t)rdb_packed_take_integer(items) == item_count && count > 0;
    if (!rdb_input_expect(reader->input, is_whole && rdb_input_is_ok(&items->input)) || !is_live)
        return false;
    if (rdb_input_expect(reader->input, collection_id_compare(id, node->top) > 0))
        collection_entry_put(reader->collection,
                             (struct collection_entry){id, base_builder_bytes(&reader->second)});
    node->top = id;
    node->live_count++;
    return true;
}

static void node_read(struct rdb_reader *reader, struct node *node)
{
    struct rdb_input *input = reader->input;
    struct rdb_input key = {.rest = rdb_string_read(input, &reader->first)};
    (void)rdb_input_expect(input, key.rest.size == RDB_ID_SIZE);
    node->base = raw_id_read(&key);
    node->items = rdb_packed_open(RDB_LISTPACK, rdb_string_read(input, &reader->first));
    struct rdb_packed *items = &node->items;
    uint64_t live = (uint64_t)rdb_packed_take_integer(items);
    uint64_t deleted = (uint64_t)rdb_packed_take_integer(items);
    node->field_count = rdb_packed_take_integer(items);
    node->fields = *items;
    for (int64_t i = 0; i < node->field_count && rdb_input_is_ok(&items->input); i++)
        (void)rdb_packed_take(items);
    (void)rdb_input_expect(input, rdb_packed_take_integer(items) == 0);
    while ((live > 0 || deleted > 0) && rdb_input_is_ok(input)) {
        uint64_t *left = entry_read(reader, node) ? &live : &deleted;
        (void)rdb_input_expect(input, *left > 0);
        --*left;
    }
    bool has_more = rdb_packed_next(items, &(struct rdb_item){.is_integer = false});
    (void)rdb_input_expect(input, !has_more && rdb_input_is_ok(&items->input));
}

/* ---- Reading groups ---- */

/* A group's pending entries, in the order of their ids. They are stored once their consumers are known. */
struct backlog {
    struct collection_pending *entries; /* The spill has the first `spilled_count` ones. */
    size_t capacity;
    uint64_t count, spilled_count, taken_count;
    uint64_t found_end;            /* The index behind the entry that was found last. */
    struct collection_id found_id; /* The id of that entry. */
};

static void backlog_add(struct rdb_reader *reader, struct backlog *backlog,
                        struct collection_pending pending)
{
    const struct rdb_spill *spill = reader->spill;
    size_t held = (size_t)(backlog->count - backlog->spilled_count), size = sizeof(pending);
    bool fits = held <= reader->size_max / size;
    if (spill != NULL && held == spill->pending_max) {
        fits = spill->write(spill->context, backlog->spilled_count * size, backlog->entries,
                            held * size);
        backlog->spilled_count = backlog->count;
        held = 0;
    }
    (void)rdb_input_require(reader->input, fits, RDB_TOO_LARGE);
    backlog->entries = base_array_reserve(reader->first.allocator, backlog->entries,
                                          &backlog->capacity, held + 1, size);
    backlog->entries[held] = pending;
    backlog->count++;
}

static void backlog_read(struct rdb_reader *reader, struct backlog *backlog)
{
    struct rdb_input *input = reader->input;
    struct collection_id last = COLLECTION_ID_MIN;
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
        struct collection_pending pending = {.id = raw_id_read(input)};
        pending.delivered_ms = rdb_little_endian_read(input, RDB_TIME_SIZE);
        pending.deliveries = rdb_number_read(input);
        (void)rdb_input_expect(input,
                               backlog->count == 0 || collection_id_compare(pending.id, last) > 0);
        last = pending.id;
        backlog_add(reader, backlog, pending);
    }
}

static bool backlog_get(struct rdb_reader *reader, const struct backlog *backlog, uint64_t index,
                        struct collection_pending *pending)
{
    const struct rdb_spill *spill = reader->spill;
    if (index < backlog->spilled_count)
        return rdb_input_require(
            reader->input,
            spill->read(spill->context, index * sizeof(*pending), pending, sizeof(*pending)),
            RDB_TOO_LARGE);
    *pending = backlog->entries[index - backlog->spilled_count];
    return true;
}

/* A consumer's ids ascend, and a probe may cost a read. So the search goes on behind the last entry found,
 * in steps that double. False: the id is not pending. */
static bool backlog_find(struct rdb_reader *reader, struct backlog *backlog,
                         struct collection_id id, struct collection_pending *pending)
{
    uint64_t low = collection_id_compare(id, backlog->found_id) > 0 ? backlog->found_end : 0;
    for (uint64_t high = backlog->count, step = 0; low < high; step = 2 * step + 1) {
        step = step < (high - low) / 2 ? step : (high - low) / 2;
        if (!backlog_get(reader, backlog, low + step, pending))
            return false;
        int order = collection_id_compare(pending->id, id);
        if (order == 0) {
            backlog->found_end = low + step + 1;
            backlog->found_id = id;
            return true;
        }
        if (order < 0)
            low += step + 1;
        else
            high = low + step;
    }
    return false;
}

/* Reads the id of a pending entry that has no place yet. */
static bool backlog_take(struct rdb_reader *reader, struct backlog *backlog, uint64_t group,
                         struct collection_pending *pending)
{
    struct collection_pending twin;
    backlog->taken_count++;
    return rdb_input_expect(
        reader->input, backlog_find(reader, backlog, raw_id_read(reader->input), pending) &&
                           !collection_pending_find(reader->collection, group, pending->id, &twin));
}

static void consumer_read(struct rdb_reader *reader, unsigned version, uint64_t group,
                          struct backlog *backlog, struct collection_stream *state)
{
    struct rdb_input *input = reader->input;
    struct collection *stream = reader->collection;
    struct collection_consumer consumer = {.name = rdb_string_read(input, &reader->first),
                                           .group = group,
                                           .number = state->next_number++};
    struct collection_consumer twin;
    struct collection_pending pending;
    consumer.seen_ms = rdb_little_endian_read(input, RDB_TIME_SIZE);
    consumer.active_ms =
        version >= 3 ? rdb_signed_read(input, RDB_TIME_SIZE) : (int64_t)consumer.seen_ms;
    if (!rdb_reader_has_room(reader, consumer.name.size) ||
        !rdb_input_expect(input, !collection_consumer_find(stream, group, consumer.name, &twin)))
        return;
    collection_consumer_put(stream, &consumer);
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_reader_has_room(reader, 0);
         left--) {
        if (!backlog_take(reader, backlog, group, &pending))
            return;
        if (consumer.name.size == 0 && pending.delivered_ms > INT64_MAX)
            pending.delivered_ms = 0; /* It would look like a released entry. */
        collection_pending_put(stream, &consumer, pending);
    }
}

static void released_read(struct rdb_reader *reader, uint64_t group, struct backlog *backlog,
                          struct collection_stream *state)
{
    struct collection_pending pending;
    for (uint64_t left = rdb_number_read(reader->input);
         left > 0 && rdb_reader_has_room(reader, 0) &&
         backlog_take(reader, backlog, group, &pending);
         left--) {
        pending.release = state->next_number++;
        collection_pending_release(reader->collection, group, pending);
    }
}

static void group_read(struct rdb_reader *reader, unsigned version, struct collection_stream *state)
{
    struct rdb_input *input = reader->input;
    struct collection_group group = {.name = rdb_string_read(input, &reader->first)}, twin;
    struct backlog backlog = {.entries = NULL};
    group.number = state->next_number++;
    group.last = id_read(input);
    group.entries_read = version >= 2 ? (int64_t)rdb_number_read(input) : -1;
    if (!rdb_reader_has_room(reader, group.name.size) ||
        !rdb_input_expect(input, group.entries_read >= -1 &&
                                     !collection_group_find(reader->collection, group.name, &twin)))
        return;
    collection_group_put(reader->collection, &group);
    backlog_read(reader, &backlog);
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--)
        consumer_read(reader, version, group.number, &backlog, state);
    if (version >= 5)
        released_read(reader, group.number, &backlog, state);
    (void)rdb_input_expect(input, backlog.taken_count == backlog.count);
    base_array_free(reader->first.allocator, backlog.entries, &backlog.capacity,
                    sizeof(*backlog.entries));
}

/* ---- Reading producers ---- */

static bool name_has_room(struct rdb_reader *reader, struct base_bytes name)
{
    return rdb_input_require(reader->input, name.size <= COLLECTION_IDMP_NAME_SIZE_MAX,
                             RDB_TOO_LARGE) &&
           rdb_reader_has_room(reader, name.size);
}

/* A message is as old as its id says, but not from the future. */
static void producer_read(struct rdb_reader *reader, struct collection_producers *all)
{
    struct rdb_input *input = reader->input;
    struct collection *stream = reader->collection;
    struct collection_producer producer = {.name = rdb_string_read(input, &reader->first),
                                           .number = all->last_number + 1};
    uint64_t now_ms = stream->config.now_ms != 0 ? stream->config.now_ms : INT64_MAX;
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--) {
        struct collection_message message = {.name = rdb_string_read(input, &reader->second)};
        message.id = id_read(input);
        if (!name_has_room(reader, message.name))
            return;
        bool is_new = collection_message_append(stream, &producer, message,
                                                message.id.ms < now_ms ? message.id.ms : now_ms);
        (void)rdb_input_expect(input, is_new || stream->trouble != TORC_OK);
    }
    if (producer.count == 0 || !name_has_room(reader, producer.name))
        return;
    all->last_number++;
    (void)rdb_input_expect(input, collection_producer_put(stream, &producer) ||
                                      stream->trouble != TORC_OK);
}

static uint64_t setting_read(struct rdb_input *input, uint64_t usual, uint64_t most)
{
    uint64_t number = rdb_number_read(input);
    return number >= 1 && number <= most ? number : usual;
}

/* Counters alone do not extend a stream, so that every cluster and router can use it. */
static void producers_read(struct rdb_reader *reader)
{
    struct rdb_input *input = reader->input;
    struct collection_producers all = {.last_number = 0};
    all.duration_s =
        setting_read(input, COLLECTION_IDMP_DURATION_S, COLLECTION_IDMP_DURATION_S_MAX);
    all.message_count_max = setting_read(input, COLLECTION_IDMP_COUNT, COLLECTION_IDMP_COUNT_MAX);
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--)
        producer_read(reader, &all);
    all.added = rdb_number_read(input);
    all.duplicates = rdb_number_read(input);
    if (all.last_number > 0 || !collection_producers_have_defaults(&all) ||
        (reader->collection->head.is_extended && all.added > 0))
        collection_producers_put(reader->collection, all);
}

void rdb_stream_read(struct rdb_reader *reader, unsigned version)
{
    struct rdb_input *input = reader->input;
    struct collection_stream state = collection_stream_get(reader->collection);
    struct node node = {.top = COLLECTION_ID_MIN};
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--)
        node_read(reader, &node);
    uint64_t length = state.added = rdb_number_read(input);
    state.last = id_read(input);
    if (version >= 2) {
        (void)id_read(input); /* The entries say which id is the first. */
        state.deleted = id_read(input);
        state.added = rdb_number_read(input);
    }
    /* With a lower last id, XADD would overwrite an entry. */
    (void)rdb_input_expect(input, collection_id_compare(state.last, node.top) >= 0 &&
                                      length == node.live_count && state.added >= length);
    for (uint64_t left = rdb_number_read(input); left > 0 && rdb_input_is_ok(input); left--)
        group_read(reader, version, &state);
    /* It comes last and only once, since two portions of a spill must not have the same key. */
    collection_stream_put(reader->collection, state);
    if (version >= 4)
        producers_read(reader);
}

/* ---- Writing entries ---- */

static bool pair_next(struct base_bytes words, size_t *cursor, struct base_bytes ret_pair[2])
{
    return collection_word_next(words, cursor, &ret_pair[0]) &&
           collection_word_next(words, cursor, &ret_pair[1]);
}

static int64_t pair_count(struct base_bytes words)
{
    struct base_bytes pair[2];
    int64_t count = 0;
    for (size_t at = 0; pair_next(words, &at, pair);)
        count++;
    return count;
}

static bool fields_are_same(struct base_bytes a, struct base_bytes b)
{
    struct base_bytes of_a[2], of_b[2];
    size_t at_a = 0, at_b = 0;
    while (pair_next(a, &at_a, of_a)) {
        if (!pair_next(b, &at_b, of_b) || !base_bytes_equal(of_a[0], of_b[0]))
            return false;
    }
    return at_b == b.size;
}

static void entry_write(struct rdb_listpack *items, struct collection_entry base,
                        struct collection_entry entry)
{
    bool shares = fields_are_same(base.fields, entry.fields);
    uint64_t first = items->count;
    struct base_bytes pair[2];
    rdb_listpack_add_integer(items, shares ? ENTRY_HAS_NODE_FIELDS : 0);
    rdb_listpack_add_integer(items, (int64_t)(entry.id.ms - base.id.ms));
    rdb_listpack_add_integer(items, (int64_t)(entry.id.sequence - base.id.sequence));
    if (!shares)
        rdb_listpack_add_integer(items, pair_count(entry.fields));
    for (size_t at = 0; pair_next(entry.fields, &at, pair);) {
        if (!shares)
            rdb_listpack_add(items, pair[0]);
        rdb_listpack_add(items, pair[1]);
    }
    rdb_listpack_add_integer(items, (int64_t)(items->count - first));
}

/* The number of entries in the node that begins at this rank. 0: there is no such rank. */
static uint64_t node_length(struct collection *stream, uint64_t rank)
{
    struct collection_entry entry;
    uint64_t count = 0, size = 0;
    while (count < NODE_COUNT_MAX && collection_entry_at(stream, rank + count, &entry) &&
           ((size += entry.fields.size) <= NODE_SIZE_MAX || count == 0))
        count++;
    return count;
}

static void node_write(const struct rdb_writer *writer, struct collection_span span)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    struct collection_entry base, entry;
    struct base_bytes pair[2];
    if (!collection_entry_at(stream, span.first, &base))
        return;
    struct rdb_listpack items = {.bytes = base_builder_empty(out->allocator),
                                 .dialect = writer->dialect};
    rdb_listpack_begin(&items);
    rdb_listpack_add_integer(&items, (int64_t)span.count);
    rdb_listpack_add_integer(&items, 0 /* deleted entries */);
    rdb_listpack_add_integer(&items, pair_count(base.fields));
    for (size_t at = 0; pair_next(base.fields, &at, pair);)
        rdb_listpack_add(&items, pair[0]);
    rdb_listpack_add_integer(&items, 0);
    for (uint64_t i = 0; i < span.count && collection_entry_at(stream, span.first + i, &entry); i++)
        entry_write(&items, base, entry);
    rdb_number_write(out, RDB_ID_SIZE);
    raw_id_write(out, base.id);
    collection_spend(stream, rdb_string_work(items.bytes.size));
    rdb_string_write(out, rdb_listpack_end(&items));
    base_builder_fini(&items.bytes);
}

static void nodes_write(const struct rdb_writer *writer)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    struct collection_span span = {0, 0};
    uint64_t count = 0;
    for (; (span.count = node_length(stream, span.first)) > 0; span.first += span.count) {
        count++;
        rdb_writer_drain(writer);
    }
    rdb_number_write(out, count);
    for (span.first = 0; (span.count = node_length(stream, span.first)) > 0;
         span.first += span.count) {
        node_write(writer, span);
        rdb_writer_drain(writer);
    }
}

/* ---- Writing groups ---- */

static void pending_write(const struct rdb_writer *writer, uint64_t group,
                          struct collection_span span, bool has_deliveries)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    struct collection_pending pending;
    rdb_number_write(out, span.count);
    for (uint64_t i = 0; i < span.count; i++) {
        if (!collection_pending_at(stream, group, span.first + i, &pending)) {
            collection_trouble(stream, TORC_DAMAGED);
            return;
        }
        raw_id_write(out, pending.id);
        if (has_deliveries) {
            base_put_le64(base_builder_grow(out, RDB_TIME_SIZE), pending.delivered_ms);
            rdb_number_write(out, pending.deliveries);
        }
        rdb_writer_drain(writer);
    }
    rdb_writer_drain(writer); /* There may be many groups or consumers without pending entries. */
}

static void released_write(const struct rdb_writer *writer, uint64_t group)
{
    struct collection_span span = collection_queue_released(writer->collection, group, 0);
    struct collection_pending pending;
    rdb_number_write(writer->out, span.count);
    for (uint64_t i = 0;
         i < span.count && collection_queue_at(writer->collection, span.first + i, &pending); i++) {
        raw_id_write(writer->out, pending.id);
        rdb_writer_drain(writer);
    }
}

static void group_write(const struct rdb_writer *writer, unsigned version,
                        const struct collection_group *group)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    const struct collection_id low = COLLECTION_ID_MIN, high = COLLECTION_ID_MAX;
    struct collection_span consumers = collection_consumers(stream, group->number);
    struct collection_consumer consumer;
    rdb_string_write(out, group->name);
    id_write(out, group->last);
    rdb_number_write(out, (uint64_t)group->entries_read);
    pending_write(writer, group->number,
                  collection_pending_of_group(stream, group->number, low, high),
                  true /* has_deliveries */);
    rdb_number_write(out, consumers.count);
    for (uint64_t i = 0;
         i < consumers.count && collection_consumer_at(stream, consumers.first + i, &consumer);
         i++) {
        rdb_string_write(out, consumer.name);
        base_put_le64(base_builder_grow(out, RDB_TIME_SIZE), consumer.seen_ms);
        if (version >= 3)
            base_put_le64(base_builder_grow(out, RDB_TIME_SIZE), (uint64_t)consumer.active_ms);
        pending_write(writer, group->number,
                      collection_pending_of_consumer(stream, consumer.number, low, high),
                      false /* has_deliveries */);
    }
    if (version >= 5)
        released_write(writer, group->number);
}

/* ---- Writing producers ---- */

static void messages_write(const struct rdb_writer *writer, struct collection_span span)
{
    struct collection_message message;
    rdb_number_write(writer->out, span.count);
    for (uint64_t i = 0; i < span.count; i++) {
        if (!collection_message_at(writer->collection, span.first + i, &message)) {
            collection_trouble(writer->collection, TORC_DAMAGED);
            return;
        }
        rdb_string_write(writer->out, message.name);
        id_write(writer->out, message.id);
        rdb_writer_drain(writer);
    }
}

static void producers_write(const struct rdb_writer *writer)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    const struct collection_producers all = collection_producers_get(stream);
    struct collection_span live = collection_producers_live(stream, &all);
    struct collection_producer producer;
    rdb_number_write(out, all.duration_s);
    rdb_number_write(out, all.message_count_max);
    rdb_number_write(out, live.count);
    for (uint64_t i = 0;
         i < live.count && collection_producer_at(stream, live.first + i, &producer); i++) {
        rdb_string_write(out, producer.name);
        messages_write(writer, collection_messages_live(stream, &all, producer.number));
    }
    rdb_number_write(out, all.added);
    rdb_number_write(out, all.duplicates);
}

bool rdb_stream_has_extras(struct collection *stream)
{
    const struct collection_producers all = collection_producers_get(stream);
    return !collection_producers_have_defaults(&all) ||
           collection_producers_live(stream, &all).count > 0 ||
           collection_stream_has_released(stream);
}

void rdb_stream_write(const struct rdb_writer *writer, unsigned version)
{
    struct collection *stream = writer->collection;
    struct base_builder *out = writer->out;
    struct collection_stream state = collection_stream_get(stream);
    struct collection_span groups = collection_groups(stream);
    struct collection_entry first;
    struct collection_group group;
    nodes_write(writer);
    rdb_number_write(out, collection_count(stream));
    id_write(out, state.last);
    id_write(out, collection_entry_at(stream, 0, &first) ? first.id : COLLECTION_ID_MIN);
    id_write(out, state.deleted);
    rdb_number_write(out, state.added);
    rdb_number_write(out, groups.count);
    for (uint64_t i = 0; i < groups.count && collection_group_at(stream, groups.first + i, &group);
         i++)
        group_write(writer, version, &group);
    if (version >= 4)
        producers_write(writer);
}
