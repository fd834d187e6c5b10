/*
 * lib/collection/commands/stream_reads -- XREAD and XREADGROUP.
 */
#include <string.h>

#include "lib/base/hash.h"
#include "lib/base/minmax.h"
#include "lib/collection/commands/streams_int.h"

enum {
    WOKEN_COUNT_MAX = 1000
}; /* As in Redis 7.0, for a client that has waited and gave no COUNT. */

struct reading {
    struct collection_run *run;
    bool is_grouped, blocks, needs_no_ack, claims;
    uint64_t idle_ms;                   /* The argument of CLAIM. */
    size_t group, first_key, key_count; /* `group` is its word, and the consumer's is the next. */
    uint64_t most;                      /* 0: all. */
    uint64_t periods; /* The sum of the ends of the streams' periods (collection_consumer_poll). */
};

/* One of the streams. */
struct source {
    struct collection *stream;
    struct collection_group group;
    struct collection_id after;
    bool is_history; /* The consumer asks for its own pending entries. */
};

static bool has_waited(const struct collection_run *run)
{
    return run->wait != NULL && run->wait->has_waited;
}

/* ---- The words ---- */

static void timeout_read(struct reading *reading, size_t word)
{
    struct collection_run *run = reading->run;
    int64_t ms;
    reading->blocks = true;
    if (!collection_at_least(run, word, INT64_MIN, "ERR timeout is not an integer or out of range",
                             &ms))
        return;
    if (ms < 0)
        (void)collection_fail(run, "ERR timeout is negative");
    else if (run->wait != NULL)
        run->wait->timeout_ms = (uint64_t)ms;
}

static void option_check(const struct reading *reading, const char *option)
{
    if (!reading->is_grouped)
        (void)collection_fail_with(
            reading->run,
            "ERR The % option is only supported by XREADGROUP. You called XREAD instead.",
            base_bytes_text(option), base_bytes_of(NULL, 0));
}

static void claim_read(struct reading *reading, size_t word)
{
    int64_t ms;
    option_check(reading, "CLAIM");
    reading->claims = true;
    if (!collection_at_least(reading->run, word, INT64_MIN,
                             "ERR min-idle-time is not an integer or out of range", &ms))
        return;
    if (ms < 0)
        (void)collection_fail(reading->run, "ERR min-idle-time must be a positive integer");
    reading->idle_ms = (uint64_t)ms;
}

static bool options_read(struct reading *reading)
{
    struct collection_run *run = reading->run;
    int64_t count = 0;
    for (size_t i = 1; i < run->arg_count && reading->first_key == 0 && !run->has_failed; i++) {
        size_t rest = run->arg_count - i - 1;
        if (rest > 0 && collection_word_is(run, i, "BLOCK")) {
            timeout_read(reading, ++i);
        } else if (rest > 0 && collection_word_is(run, i, "COUNT")) {
            (void)collection_integer(run, ++i, &count);
        } else if (rest > 0 && collection_word_is(run, i, "CLAIM")) {
            claim_read(reading, ++i);
        } else if (rest > 0 && collection_word_is(run, i, "STREAMS")) {
            reading->first_key = i + 1;
            reading->key_count = rest / 2;
            if (rest % 2 != 0)
                (void)collection_fail(run, "ERR Unbalanced XREAD list of streams: for each stream "
                                           "key an ID or '$' must be specified.");
        } else if (rest > 1 && collection_word_is(run, i, "GROUP")) {
            option_check(reading, "GROUP");
            reading->group = i + 1;
            i += 2;
        } else if (collection_word_is(run, i, "NOACK")) {
            option_check(reading, "NOACK");
            reading->needs_no_ack = true;
        } else {
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        }
    }
    reading->most = count > 0                                  ? (uint64_t)count
                    : has_waited(run) && !run->follows_redis_8 ? WOKEN_COUNT_MAX
                                                               : 0;
    if (reading->first_key == 0)
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if (reading->is_grouped && reading->group == 0)
        return collection_fail(run, "ERR Missing GROUP option for XREADGROUP");
    return !run->has_failed;
}

static bool group_find(const struct reading *reading, size_t key, struct source *source)
{
    struct collection_run *run = reading->run;
    if (has_waited(run) && (source->stream == NULL || !collection_exists(source->stream)))
        return collection_fail(run, "UNBLOCKED the stream key no longer exists");
    if (collection_group_find(source->stream, run->args[reading->group], &source->group))
        return true;
    return collection_fail_with(
        run,
        has_waited(run) ? "NOGROUP the consumer group this client was blocked on no longer exists"
                        : "NOGROUP No such key '%' or consumer group '%' in XREADGROUP with GROUP "
                          "option",
        run->args[key], run->args[reading->group]);
}

/* "$" stands for the last id at the first try. wait->ids has a place for each stream. */
static struct collection_id last_id_of(struct collection_run *run, size_t index,
                                       struct collection *stream)
{
    struct collection_id id = COLLECTION_ID_MIN;
    uint8_t *kept = run->wait == NULL ? NULL : run->wait->ids.data + index * sizeof(id);
    if (has_waited(run))
        memcpy(&id, kept, sizeof(id));
    else
        id = collection_stream_get(stream).last;
    if (kept != NULL)
        memcpy(kept, &id, sizeof(id));
    return id;
}

/* "+" stands for the id right before the last entry, at each try anew. */
static struct collection_id id_before_last(struct collection *stream)
{
    struct collection_entry last = {.id = COLLECTION_ID_MIN};
    if (stream == NULL || !collection_entry_at(stream, collection_count(stream) - 1, &last))
        return COLLECTION_ID_MIN;
    last.id.ms -= last.id.sequence-- == 0;
    return last.id;
}

static bool fail_meaningless(struct collection_run *run, struct base_bytes id)
{
    return collection_fail_with(run,
                                "ERR The % ID is meaningless in the context of XREADGROUP: you "
                                "want to read the history of this consumer by specifying a "
                                "proper ID, or use the > ID to get new messages. The % ID would "
                                "just return an empty result set.",
                                id, id);
}

static bool source_open(const struct reading *reading, size_t index, struct source *source)
{
    struct collection_run *run = reading->run;
    size_t key = reading->first_key + index, word = key + reading->key_count;
    *source = (struct source){.stream = collection_awaited_key(run, key, BASE_TYPE_STREAM)};
    if (run->has_failed || (reading->is_grouped && !group_find(reading, key, source)))
        return false;
    if (collection_word_is(run, word, "$")) {
        source->after = last_id_of(run, index, source->stream);
        return !reading->is_grouped || fail_meaningless(run, run->args[word]);
    }
    if (collection_word_is(run, word, "+")) {
        source->after = id_before_last(source->stream);
        return !reading->is_grouped || fail_meaningless(run, run->args[word]);
    }
    if (collection_word_is(run, word, ">")) {
        source->after = source->group.last;
        return reading->is_grouped ||
               collection_fail(run, "ERR The > ID can be specified only when calling XREADGROUP "
                                    "using the GROUP <group> <consumer> option.");
    }
    source->is_history = reading->is_grouped;
    return collection_id_read(run, word, &source->after);
}

/* ---- Delivering ---- */

static struct collection_consumer consumer_greet(const struct reading *reading,
                                                 const struct source *source, bool is_active)
{
    return collection_consumer_greet(reading->run, source->stream, source->group.number,
                                     reading->run->args[reading->group + 1], is_active);
}

static void history_reply(const struct reading *reading, const struct source *source)
{
    struct collection_run *run = reading->run;
    struct collection *stream = source->stream;
    struct collection_consumer consumer = consumer_greet(reading, source, false /* is_active */);
    struct collection_id low = source->after;
    struct collection_span span = {0, 0};
    struct collection_pending pending;
    struct collection_entry entry;
    if (collection_id_step(&low))
        span = collection_pending_of_consumer(stream, consumer.number, low, COLLECTION_ID_MAX);
    span.count = reading->most != 0 && reading->most < span.count ? reading->most : span.count;
    (void)collection_reply_list(run, COLLECTION_ARRAY, span.count);
    if (!collection_tree_want(collection_second_tree(stream), span.first, span.count))
        return;
    for (uint64_t i = 0; i < span.count && !run->is_too_large; i++) {
        if (!collection_pending_at(stream, consumer.group, span.first + i, &pending))
            continue;
        if (!collection_entry_find(stream, pending.id, &entry)) {
            (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
            collection_reply_id(run, pending.id);
            collection_reply(run, COLLECTION_NULL_ARRAY);
            continue;
        }
        collection_reply_entry(run, entry);
        pending.delivered_ms = stream->config.now_ms;
        pending.deliveries = collection_deliveries_next(pending.deliveries);
        if (stream->trouble == TORC_OK) /* A change that half fails would shift the ranks. */
            collection_pending_put(stream, &consumer, pending);
    }
}

static void entries_deliver(const struct reading *reading, struct source *source,
                            struct collection_span span)
{
    struct collection *stream = source->stream;
    struct collection_group *group = &source->group;
    const struct collection_run *run = reading->run;
    struct collection_consumer consumer = consumer_greet(reading, source, !reading->needs_no_ack);
    struct collection_entry entry;
    for (uint64_t i = 0; i < span.count && (reading->most == 0 || i < reading->most) &&
                         collection_entry_at(stream, span.first + i, &entry);
         i++) {
        /* Before the stream's first entry, a trim may have removed entries that the group has not read. */
        bool may_skip = run->follows_redis_8 ? span.first + i == 0 ||
                                                   collection_has_gap_from(run, stream, group->last)
                                             : collection_has_gap_from(run, stream, entry.id);
        if (group->entries_read >= 0 && !may_skip)
            group->entries_read += group->entries_read < INT64_MAX;
        else
            group->entries_read = collection_added_up_to(run, stream, entry.id);
        group->last = entry.id;
        if (!reading->needs_no_ack)
            collection_pending_put(
                stream, &consumer,
                (struct collection_pending){entry.id, stream->config.now_ms, .deliveries = 1});
    }
    collection_group_put(stream, group);
}

/* Gives the consumer the pending entries with these ids, and replies them. */
static void entries_claim(const struct reading *reading, const struct source *source,
                          struct base_bytes ids)
{
    struct collection *stream = source->stream;
    struct collection_consumer consumer = consumer_greet(reading, source, true /* is_active */);
    struct collection_pending pending;
    struct collection_entry entry;
    struct collection_id id;
    for (size_t at = 0; at < ids.size && !reading->run->is_too_large; at += sizeof(id)) {
        memcpy(&id, ids.data + at, sizeof(id));
        if (!collection_pending_find(stream, consumer.group, id, &pending))
            continue;
        if (collection_entry_find(stream, id, &entry))
            collection_reply_claimed(reading->run, entry,
                                     collection_idle_ms(stream, pending.delivered_ms),
                                     pending.deliveries);
        pending.delivered_ms = stream->config.now_ms;
        pending.deliveries = collection_deliveries_next(pending.deliveries);
        collection_pending_put(stream, &consumer, pending);
    }
}

static void retry_note(struct collection_wait *wait, uint64_t ms)
{
    if (ms != 0 && (wait->retry_ms == 0 || ms < wait->retry_ms))
        wait->retry_ms = ms;
}

/* The stream has nothing for the consumer. If it waits, it tries again in the next period, and so stays seen. */
static void consumer_poll(struct reading *reading, size_t index, const struct source *source)
{
    struct collection_run *run = reading->run;
    struct collection *stream = source->stream;
    uint64_t end_ms = collection_consumer_poll(run, stream, reading->first_key + index,
                                               source->group.number, reading->group + 1);
    if (run->wait == NULL || !reading->blocks)
        return;
    reading->periods += end_ms;
    if (end_ms != 0)
        retry_note(run->wait, end_ms - stream->config.now_ms);
    if (reading->claims)
        retry_note(run->wait,
                   collection_idle_next_ms(stream, source->group.number, reading->idle_ms));
}

/* Serves idle entries, and then the new ones of the span. Returns true if there were any. */
static bool claim_serve(const struct reading *reading, size_t index, struct source *source,
                        struct collection_span span)
{
    struct collection_run *run = reading->run;
    struct collection *stream = source->stream;
    struct base_builder ids = base_builder_empty(run->allocator);
    struct collection_entry entry;
    uint64_t most = reading->most != 0 ? reading->most : INT64_MAX;
    collection_idle_find(stream, source->group.number, reading->idle_ms, most, &ids);
    uint64_t count = base_min(ids.size / sizeof(entry.id), most);
    span.count = base_min(span.count, most - count);
    if (count + span.count == 0)
        return false;
    collection_reply(run, COLLECTION_STREAM);
    collection_reply_bulk(run, run->args[reading->first_key + index]);
    (void)collection_reply_list(run, COLLECTION_ARRAY, count + span.count);
    if (count > 0)
        entries_claim(reading, source, base_builder_bytes(&ids));
    base_builder_fini(&ids);
    if (span.count == 0 ||
        !collection_tree_want(collection_first_tree(stream), span.first, span.count))
        return true;
    for (uint64_t i = 0; i < span.count && !run->is_too_large &&
                         collection_entry_at(stream, span.first + i, &entry);
         i++)
        collection_reply_claimed(run, entry, 0 /* idle_ms */, 0 /* deliveries */);
    entries_deliver(reading, source, span);
    return true;
}

/* The consumers of a group wait for the same entries if they claim alike. But a try marks only its own consumer as seen,
 * so it must not speak for those that have last tried in an earlier period. Other readers wait for the same entries if
 * their streams and ids are the same. */
static void demand_note(const struct reading *reading, size_t index, const struct source *source)
{
    struct collection_run *run = reading->run;
    if (run->wait == NULL)
        return;
    const uint64_t parts[] = {run->wait->demand, base_hash(run->args[reading->first_key + index]),
                              source->after.ms, source->after.sequence};
    const uint64_t grouped[] = {base_hash(run->args[reading->group]), reading->periods,
                                reading->claims ? reading->idle_ms + 1 : 0};
    run->wait->demand = base_hash(reading->is_grouped ? base_bytes_of(grouped, sizeof(grouped))
                                                      : base_bytes_of(parts, sizeof(parts)));
}

/* Returns true if the reply has got a part for this stream. */
static bool source_serve(const struct reading *reading, size_t index, struct source *source)
{
    struct collection_run *run = reading->run;
    struct collection_id low = source->after;
    struct collection_span span = {0, 0};
    if (source->stream != NULL && !source->is_history && collection_id_step(&low))
        span = collection_entries(source->stream, low, COLLECTION_ID_MAX);
    if (reading->claims && !source->is_history)
        return claim_serve(reading, index, source, span);
    if (span.count == 0 && !source->is_history)
        return false;
    collection_reply(run, COLLECTION_STREAM);
    collection_reply_bulk(run, run->args[reading->first_key + index]);
    if (source->is_history) {
        history_reply(reading, source);
        return true;
    }
    collection_reply_entries(run, source->stream, span, reading->most, false /* is_reverse */);
    if (reading->is_grouped)
        entries_deliver(reading, source, span);
    return true;
}

static void read_run(struct collection_run *run, bool is_grouped)
{
    struct reading reading = {.run = run, .is_grouped = is_grouped};
    struct source source;
    uint64_t served = 0;
    if (!options_read(&reading))
        return;
    if (run->wait != NULL) {
        (void)base_builder_resize(&run->wait->ids, reading.key_count * sizeof(source.after));
        run->wait->is_shared = !is_grouped;
    }
    size_t place = collection_reply_list(run, COLLECTION_STREAMS, 0);
    for (size_t i = 0; i < reading.key_count && source_open(&reading, i, &source); i++) {
        if (source_serve(&reading, i, &source))
            served++;
        else if (is_grouped)
            consumer_poll(&reading, i, &source);
        demand_note(&reading, i, &source);
    }
    collection_reply_recount(run, place, served);
    if (served > 0 || run->has_failed)
        return;
    run->reply->size = place;
    if (reading.blocks)
        collection_block(run);
    else
        collection_reply(run, COLLECTION_NULL_ARRAY);
}

void collection_xread(struct collection_run *run)
{
    read_run(run, false /* is_grouped */);
}

void collection_xreadgroup(struct collection_run *run)
{
    read_run(run, true /* is_grouped */);
}
