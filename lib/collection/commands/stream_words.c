/*
 * lib/collection/commands/stream_words -- ids in words and replies, and how far a group has read.
 */
#include <string.h>

#include "lib/base/hash.h"
#include "lib/collection/commands/streams_int.h"

/* ---- Ids ---- */

/* Redis reads with strtoull, which takes blanks and a plus sign before the digits. */
static bool half_parse(struct base_bytes text, uint64_t *ret_number)
{
    while (text.size > 0 && text.data[0] == ' ')
        text = base_bytes_of(text.data + 1, text.size - 1);
    size_t sign = text.size > 1 && text.data[0] == '+';
    return text.size > 0 &&
           base_number_read_unsigned(base_bytes_of(text.data + sign, text.size - sign), ret_number);
}

bool collection_id_parse(struct base_bytes text, uint64_t sequence, struct collection_id *ret_id)
{
    const uint8_t *dash = text.size == 0 ? NULL : memchr(text.data, '-', text.size);
    size_t size = dash == NULL ? text.size : (size_t)(dash - text.data);
    *ret_id = (struct collection_id){.sequence = sequence};
    return half_parse(base_bytes_of(text.data, size), &ret_id->ms) &&
           (dash == NULL ||
            half_parse(base_bytes_of(dash + 1, text.size - size - 1), &ret_id->sequence));
}

bool collection_id_read(struct collection_run *run, size_t word, struct collection_id *ret_id)
{
    return collection_id_parse(run->args[word], 0, ret_id) ||
           collection_fail(run, COLLECTION_BAD_ID);
}

bool collection_id_step(struct collection_id *id)
{
    if (collection_id_compare(*id, COLLECTION_ID_MAX) == 0)
        return false;
    id->ms += ++id->sequence == 0;
    return true;
}

bool collection_bound_read(struct collection_run *run, size_t word, bool is_high,
                           struct collection_id *ret_id)
{
    struct base_bytes text = run->args[word];
    bool is_open = text.size > 1 && text.data[0] == '(';
    if (collection_word_is(run, word, "-") || collection_word_is(run, word, "+")) {
        *ret_id = text.data[0] == '-' ? COLLECTION_ID_MIN : COLLECTION_ID_MAX;
        return true;
    }
    if (is_open)
        text = base_bytes_of(text.data + 1, text.size - 1);
    if (!collection_id_parse(text, is_high ? UINT64_MAX : 0, ret_id))
        return collection_fail(run, COLLECTION_BAD_ID);
    if (!is_open)
        return true;
    if (!is_high)
        return collection_id_step(ret_id) ||
               collection_fail(run, "ERR invalid start ID for the interval");
    if (collection_id_compare(*ret_id, COLLECTION_ID_MIN) == 0)
        return collection_fail(run, "ERR invalid end ID for the interval");
    ret_id->ms -= ret_id->sequence-- == 0;
    return true;
}

/* ---- Replies ---- */

static char *digits_write_back(char *end, uint64_t number)
{
    do {
        *--end = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    return end;
}

void collection_reply_id(struct collection_run *run, struct collection_id id)
{
    char text[2 * BASE_NUMBER_SIZE_MAX + 1], *end = text + sizeof(text);
    char *at = digits_write_back(end, id.sequence);
    *--at = '-';
    at = digits_write_back(at, id.ms);
    collection_reply_bulk(run, base_bytes_of(at, (size_t)(end - at)));
}

static void entry_reply(struct collection_run *run, struct collection_entry entry, uint64_t length)
{
    struct base_bytes word;
    uint64_t count = 0;
    (void)collection_reply_list(run, COLLECTION_ARRAY, length);
    collection_reply_id(run, entry.id);
    size_t place = collection_reply_list(run, COLLECTION_ARRAY, 0);
    for (size_t at = 0; collection_word_next(entry.fields, &at, &word); count++)
        collection_reply_bulk(run, word);
    collection_reply_recount(run, place, count);
}

void collection_reply_entry(struct collection_run *run, struct collection_entry entry)
{
    entry_reply(run, entry, 2);
}

void collection_reply_claimed(struct collection_run *run, struct collection_entry entry,
                              uint64_t idle_ms, uint64_t deliveries)
{
    entry_reply(run, entry, 4);
    collection_reply_count(run, idle_ms);
    collection_reply_count(run, deliveries);
}

void collection_reply_entries(struct collection_run *run, struct collection *stream,
                              struct collection_span span, uint64_t most, bool is_reverse)
{
    struct collection_entry entry;
    struct collection_range range = {span.first, most == 0 || most > span.count ? span.count : most,
                                     is_reverse};
    range.first += is_reverse ? span.count - range.count : 0;
    (void)collection_reply_list(run, COLLECTION_ARRAY, range.count);
    if (!collection_tree_want(collection_first_tree(stream), range.first, range.count))
        return;
    for (uint64_t i = 0; i < range.count && !run->is_too_large && !run->is_trial &&
                         collection_entry_at(stream, collection_range_rank(range, i), &entry);
         i++)
        collection_reply_entry(run, entry);
}

/* ---- Groups ---- */

struct collection *collection_group_key(struct collection_run *run,
                                        struct collection_group *ret_group)
{
    struct collection *stream = collection_key(run, 1, BASE_TYPE_STREAM);
    if (stream != NULL && collection_group_find(stream, run->args[2], ret_group))
        return stream;
    (void)collection_fail_with(run, "NOGROUP No such key '%' or consumer group '%'", run->args[1],
                               run->args[2]);
    return NULL;
}

struct collection_consumer collection_consumer_greet(struct collection_run *run,
                                                     struct collection *stream, uint64_t group,
                                                     struct base_bytes name, bool is_active)
{
    struct collection_consumer consumer = {.name = name, .group = group, .active_ms = -1};
    run->has_made_consumer |= !collection_consumer_find(stream, group, name, &consumer);
    consumer.seen_ms = stream->config.now_ms;
    if (is_active)
        consumer.active_ms = (int64_t)consumer.seen_ms;
    collection_consumer_put(stream, &consumer);
    return consumer;
}

uint64_t collection_consumer_poll(struct collection_run *run, struct collection *stream, size_t key,
                                  uint64_t group, size_t name)
{
    enum { PERIOD_MS = 5000 };
    struct collection_consumer consumer;
    /* A trial must bring this page too. */
    bool exists = collection_consumer_find(stream, group, run->args[name], &consumer);
    if (!run->follows_redis_8 || collection_follows_redis(stream))
        return 0;
    /* Each stream has periods of its own, so that the consumers of all streams do not write at once. */
    uint64_t now_ms = stream->config.now_ms, shift_ms = base_hash(run->args[key]) % PERIOD_MS;
    uint64_t end_ms = now_ms + PERIOD_MS - (now_ms + shift_ms) % PERIOD_MS;
    if (!exists || consumer.seen_ms + PERIOD_MS < end_ms)
        (void)collection_consumer_greet(run, stream, group, run->args[name], false /* is_active */);
    return end_ms;
}

struct collection_id collection_first_id(struct collection *stream)
{
    struct collection_entry first;
    return collection_entry_at(stream, 0, &first) ? first.id : COLLECTION_ID_MIN;
}

static bool has_gap(struct collection *stream, struct collection_id deleted)
{
    return collection_count(stream) > 0 && collection_id_compare(deleted, COLLECTION_ID_MIN) > 0 &&
           collection_id_compare(deleted, collection_first_id(stream)) >= 0;
}

bool collection_has_gap_from(const struct collection_run *run, struct collection *stream,
                             struct collection_id id)
{
    struct collection_id deleted = collection_stream_get(stream).deleted;
    if (collection_id_compare(id, deleted) > 0)
        return false;
    /* Redis 7.0 overlooks a deleted entry before the first one, so the lag counts that entry for ever. */
    return run->follows_redis_8 ? collection_id_compare(deleted, COLLECTION_ID_MIN) > 0
                                : has_gap(stream, deleted);
}

int64_t collection_added_up_to(const struct collection_run *run, struct collection *stream,
                               struct collection_id id)
{
    struct collection_stream state = collection_stream_get(stream);
    int to_last = collection_id_compare(id, state.last);
    if (state.added == 0 || to_last == 0 || (to_last < 0 && collection_count(stream) == 0))
        return (int64_t)state.added;
    if (run->follows_redis_8 && collection_id_compare(id, COLLECTION_ID_MIN) > 0 &&
        collection_id_compare(id, state.deleted) < 0)
        return -1;
    int to_first = collection_id_compare(id, collection_first_id(stream));
    if (to_last > 0 || to_first > 0 || has_gap(stream, state.deleted))
        return -1;
    return (int64_t)(state.added - collection_count(stream) + (to_first == 0));
}
