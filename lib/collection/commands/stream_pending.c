/*
 * lib/collection/commands/stream_pending -- commands on the entries that a group has delivered, and that no
 * consumer has acknowledged yet.
 */
#include <string.h>

#include "lib/collection/commands/streams_int.h"

void collection_xack(struct collection_run *run)
{
    struct collection *stream = collection_key(run, 1, BASE_TYPE_STREAM);
    struct collection_group group;
    struct collection_id id;
    uint64_t count = 0;
    bool exists = stream != NULL && collection_group_find(stream, run->args[2], &group);
    for (size_t i = 3; exists && i < run->arg_count && collection_id_read(run, i, &id); i++)
        count += collection_pending_remove(stream, group.number, id);
    collection_reply_count(run, count);
}

/* ---- XNACK ---- */

struct release {
    enum { RELEASE_SILENT, RELEASE_FAIL, RELEASE_FATAL } mode;
    size_t first_id, id_count;
    int64_t deliveries; /* Below 0: the mode decides. */
    bool forces;
};

static bool release_read(struct collection_run *run, struct release *release)
{
    int64_t count = 0;
    if (collection_word_is(run, 3, "FAIL"))
        release->mode = RELEASE_FAIL;
    else if (collection_word_is(run, 3, "FATAL"))
        release->mode = RELEASE_FATAL;
    else if (!collection_word_is(run, 3, "SILENT"))
        return collection_fail(run, "ERR mode must be SILENT, FAIL, or FATAL");
    for (size_t i = 4; i < run->arg_count && !run->has_failed; i++) {
        bool has_next = i + 1 < run->arg_count;
        if (has_next && collection_word_is(run, i, "IDS")) {
            if (!collection_at_least(run, ++i, 1, "ERR numids must be a positive integer", &count))
                return false;
            if ((uint64_t)count >= run->arg_count - i)
                return collection_fail(run, "ERR number of IDs doesn't match numids");
            release->first_id = i + 1;
            release->id_count = (size_t)count;
            i += release->id_count;
        } else if (collection_word_is(run, i, "FORCE")) {
            release->forces = true;
        } else if (!has_next || !collection_word_is(run, i, "RETRYCOUNT")) {
            (void)collection_fail_with(run, "ERR Unrecognized XNACK option '%'", run->args[i],
                                       base_bytes_of(NULL, 0));
        } else if (collection_integer(run, ++i, &release->deliveries) && release->deliveries < 0) {
            (void)collection_fail(run, "ERR Invalid RETRYCOUNT value, must be >= 0");
        }
    }
    if (release->first_id == 0)
        return collection_fail(run, "ERR syntax error, expected IDS keyword");
    return !run->has_failed;
}

static uint64_t release_deliveries(const struct release *release, uint64_t before)
{
    if (release->deliveries >= 0)
        return (uint64_t)release->deliveries;
    if (release->mode == RELEASE_FATAL)
        return INT64_MAX;
    return before - (release->mode == RELEASE_SILENT && before > 0);
}

void collection_xnack(struct collection_run *run)
{
    struct release release = {.mode = RELEASE_SILENT, .deliveries = -1};
    struct collection_group group;
    struct collection_entry entry;
    struct collection_id id;
    uint64_t count = 0;
    struct collection *stream = collection_group_key(run, &group);
    if (stream == NULL || !release_read(run, &release))
        return;
    struct collection_stream state = collection_stream_get(stream);
    for (size_t i = 0; i < release.id_count && collection_id_read(run, release.first_id + i, &id);
         i++) {
        struct collection_pending pending = {.id = id};
        if (!collection_pending_find(stream, group.number, id, &pending) &&
            !(release.forces && collection_entry_find(stream, id, &entry)))
            continue;
        pending.deliveries = release_deliveries(&release, pending.deliveries);
        pending.release = state.next_number++;
        collection_pending_release(stream, group.number, pending);
        count++;
    }
    if (count > 0)
        collection_stream_put(stream, state);
    collection_reply_count(run, count);
}

/* ---- XPENDING ---- */

/* A released entry counts as idle for any time. */
static bool is_idle(const struct collection *stream, const struct collection_pending *pending,
                    int64_t least_ms)
{
    return pending->release != 0 ||
           (int64_t)collection_idle_ms(stream, pending->delivered_ms) >= least_ms;
}

static void summary_reply(struct collection_run *run, struct collection *stream, uint64_t group)
{
    struct collection_span all =
        collection_pending_of_group(stream, group, COLLECTION_ID_MIN, COLLECTION_ID_MAX);
    struct collection_span consumers = collection_consumers(stream, group);
    struct collection_consumer consumer;
    struct collection_pending pending;
    char text[BASE_NUMBER_SIZE_MAX];
    uint64_t listed = 0;
    (void)collection_reply_list(run, COLLECTION_ARRAY, 4);
    collection_reply_count(run, all.count);
    for (uint64_t end = 0; end < 2; end++) {
        if (all.count > 0 &&
            collection_pending_at(stream, group, all.first + end * (all.count - 1), &pending))
            collection_reply_id(run, pending.id);
        else
            collection_reply(run, COLLECTION_NULL);
    }
    if (all.count == 0) {
        collection_reply(run, COLLECTION_NULL_ARRAY);
        return;
    }
    size_t place = collection_reply_list(run, COLLECTION_ARRAY, 0);
    if (!collection_tree_want(collection_second_tree(stream), consumers.first, consumers.count))
        return;
    for (uint64_t i = 0; i < consumers.count; i++) {
        if (!collection_consumer_at(stream, consumers.first + i, &consumer))
            continue;
        struct collection_span own = collection_pending_of_consumer(
            stream, consumer.number, COLLECTION_ID_MIN, COLLECTION_ID_MAX);
        if (own.count == 0)
            continue;
        (void)collection_reply_list(run, COLLECTION_ARRAY, 2);
        collection_reply_bulk(run, consumer.name);
        collection_reply_bulk(run,
                              base_bytes_of(text, base_number_write((int64_t)own.count, text)));
        listed++;
    }
    collection_reply_recount(run, place, listed);
}

struct listing {
    int64_t idle_ms, most;
    struct collection_id low, high;
    size_t consumer; /* Its word. 0: all. */
};

static bool listing_read(struct collection_run *run, struct listing *listing)
{
    size_t word = 3;
    if (run->arg_count < 6 || run->arg_count > 9)
        return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    if (collection_word_is(run, word, "IDLE")) {
        word += 2;
        if (!collection_integer(run, 4, &listing->idle_ms) || run->arg_count < 8)
            return collection_fail(run, COLLECTION_SYNTAX_ERROR);
    }
    listing->consumer = word + 3 < run->arg_count ? word + 3 : 0;
    return collection_integer(run, word + 2, &listing->most) &&
           collection_bound_read(run, word, false /* is_high */, &listing->low) &&
           collection_bound_read(run, word + 1, true /* is_high */, &listing->high);
}

static void listing_reply(struct collection_run *run, struct collection *stream, uint64_t group,
                          const struct listing *listing)
{
    enum { AHEAD_FACTOR = 8 };
    struct collection_tree tree = collection_second_tree(stream);
    struct collection_span span = {0, 0};
    struct collection_item item;
    struct collection_consumer consumer;
    struct collection_pending pending;
    int64_t listed = 0;
    if (listing->consumer == 0)
        span = collection_pending_of_group(stream, group, listing->low, listing->high);
    else if (collection_consumer_find(stream, group, run->args[listing->consumer], &consumer))
        span = collection_pending_of_consumer(stream, consumer.number, listing->low, listing->high);
    if (listing->idle_ms <= 0 && (uint64_t)listing->most < span.count)
        span.count = (uint64_t)listing->most;

    size_t place = collection_reply_list(run, COLLECTION_ARRAY, 0);
    for (uint64_t i = 0; i < span.count && listed < listing->most; i++) {
        /* At a missing page it asks for several times as much as it has passed, so few runs suffice. */
        uint64_t ahead = (uint64_t)listing->most + AHEAD_FACTOR * i;
        if (!collection_tree_get(tree, span.first + i, &item)) {
            (void)collection_tree_want(tree, span.first + i,
                                       ahead < span.count - i ? ahead : span.count - i);
            break;
        }
        if (!collection_pending_at(stream, group, span.first + i, &pending) ||
            !is_idle(stream, &pending, listing->idle_ms))
            continue;
        (void)collection_reply_list(run, COLLECTION_ARRAY, 4);
        collection_reply_id(run, pending.id);
        collection_reply_bulk(run, pending.consumer);
        collection_reply_integer(
            run,
            pending.release != 0 ? -1 : (int64_t)collection_idle_ms(stream, pending.delivered_ms));
        collection_reply_count(run, pending.deliveries);
        listed++;
    }
    collection_reply_recount(run, place, (uint64_t)listed);
}

void collection_xpending(struct collection_run *run)
{
    struct listing listing = {.idle_ms = 0};
    struct collection_group group;
    if (run->arg_count > 3 && !listing_read(run, &listing))
        return;
    struct collection *stream = collection_group_key(run, &group);
    if (stream != NULL && run->arg_count == 3)
        summary_reply(run, stream, group.number);
    else if (stream != NULL)
        listing_reply(run, stream, group.number, &listing);
}

/* ---- Claiming ---- */

struct claim {
    struct collection_run *run;
    struct collection *stream;
    struct collection_group group;
    struct collection_consumer consumer;       /* Its number is 0 until it has claimed an entry. */
    int64_t idle_ms, delivered_ms, deliveries; /* `deliveries` below 0: one more than before. */
    bool forces, has_only_ids;
};

enum claimed { CLAIM_LEFT, CLAIM_TAKEN, CLAIM_DELETED };

/* A pending entry that the stream no longer has is removed. */
static enum claimed entry_claim(struct claim *claim, struct collection_id id)
{
    struct collection *stream = claim->stream;
    struct collection_pending pending = {.id = id, .deliveries = 1};
    struct collection_entry entry;
    bool is_pending = collection_pending_find(stream, claim->group.number, id, &pending);
    if (!collection_entry_find(stream, id, &entry))
        return collection_pending_remove(stream, claim->group.number, id) ? CLAIM_DELETED
                                                                          : CLAIM_LEFT;
    if (is_pending ? !is_idle(stream, &pending, claim->idle_ms) : !claim->forces)
        return CLAIM_LEFT;

    if (claim->consumer.number == 0)
        claim->consumer = collection_consumer_greet(claim->run, stream, claim->group.number,
                                                    claim->run->args[3], true /* is_active */);
    pending.delivered_ms = (uint64_t)claim->delivered_ms;
    pending.deliveries = claim->deliveries >= 0 ? (uint64_t)claim->deliveries
                         : claim->has_only_ids  ? pending.deliveries
                                                : collection_deliveries_next(pending.deliveries);
    collection_pending_put(stream, &claim->consumer, pending);
    if (claim->has_only_ids)
        collection_reply_id(claim->run, id);
    else
        collection_reply_entry(claim->run, entry);
    return CLAIM_TAKEN;
}

static void option_number_read(struct collection_run *run, size_t word, const char *option,
                               int64_t *ret_number)
{
    if (!base_number_read(run->args[word], ret_number))
        (void)collection_fail_with(run, "ERR Invalid % option argument for XCLAIM",
                                   base_bytes_text(option), base_bytes_of(NULL, 0));
}

static bool claim_options_read(struct claim *claim, size_t word, struct collection_id *last)
{
    struct collection_run *run = claim->run;
    int64_t now_ms = (int64_t)claim->stream->config.now_ms, idle_ms = 0;
    for (; word < run->arg_count && !run->has_failed; word++) {
        bool has_next = word + 1 < run->arg_count;
        if (collection_word_is(run, word, "FORCE")) {
            claim->forces = true;
        } else if (collection_word_is(run, word, "JUSTID")) {
            claim->has_only_ids = true;
        } else if (has_next && collection_word_is(run, word, "IDLE")) {
            option_number_read(run, ++word, "IDLE", &idle_ms);
            claim->delivered_ms = idle_ms < 0 ? now_ms : now_ms - idle_ms;
        } else if (has_next && collection_word_is(run, word, "TIME")) {
            option_number_read(run, ++word, "TIME", &claim->delivered_ms);
        } else if (has_next && collection_word_is(run, word, "RETRYCOUNT")) {
            option_number_read(run, ++word, "RETRYCOUNT", &claim->deliveries);
        } else if (has_next && collection_word_is(run, word, "LASTID")) {
            (void)collection_id_read(run, ++word, last);
        } else {
            (void)collection_fail_with(run, "ERR Unrecognized XCLAIM option '%'", run->args[word],
                                       base_bytes_of(NULL, 0));
        }
    }
    if (claim->delivered_ms < 0 || claim->delivered_ms > now_ms)
        claim->delivered_ms = now_ms;
    return !run->has_failed;
}

void collection_xclaim(struct collection_run *run)
{
    enum { FIRST_ID = 5 };
    struct claim claim = {.run = run, .delivered_ms = -1, .deliveries = -1};
    struct collection_id id, last = COLLECTION_ID_MIN;
    size_t end = FIRST_ID;
    uint64_t count = 0;
    claim.stream = collection_group_key(run, &claim.group);
    while (end < run->arg_count && collection_id_parse(run->args[end], 0, &id))
        end++;
    if (claim.stream == NULL ||
        !collection_at_least(run, 4, INT64_MIN, "ERR Invalid min-idle-time argument for XCLAIM",
                             &claim.idle_ms) ||
        !claim_options_read(&claim, end, &last))
        return;
    if (collection_id_compare(last, claim.group.last) > 0) {
        claim.group.last = last;
        collection_group_put(claim.stream, &claim.group);
    }
    size_t place = collection_reply_list(run, COLLECTION_ARRAY, 0);
    for (size_t i = FIRST_ID; i < end && collection_id_read(run, i, &id); i++)
        count += entry_claim(&claim, id) == CLAIM_TAKEN;
    collection_reply_recount(run, place, count);
    (void)collection_consumer_poll(run, claim.stream, 1, claim.group.number, 3);
}

enum { LOOKS_FOR_EACH = 10 }; /* XAUTOCLAIM looks at so many entries for each that it may claim. */

static bool automatic_read(struct claim *claim, struct collection_id *low, int64_t *most)
{
    static const char bad_count[] = "ERR COUNT must be > 0";
    struct collection_run *run = claim->run;
    if (collection_at_least(run, 4, INT64_MIN, "ERR Invalid min-idle-time argument for XAUTOCLAIM",
                            &claim->idle_ms))
        (void)collection_bound_read(run, 5, false /* is_high */, low);
    for (size_t i = 6; i < run->arg_count && !run->has_failed; i++) {
        if (collection_word_is(run, i, "JUSTID"))
            claim->has_only_ids = true;
        else if (i + 1 == run->arg_count || !collection_word_is(run, i, "COUNT"))
            (void)collection_fail(run, COLLECTION_SYNTAX_ERROR);
        else if (collection_at_least(run, ++i, 1, bad_count, most) &&
                 *most > INT64_MAX / (int64_t)sizeof(*low))
            (void)collection_fail(run, bad_count);
    }
    return !run->has_failed;
}

/* Claims entries of the span, and appends the ids of deleted ones. Returns the id to go on with. */
static struct collection_id span_claim(struct claim *claim, struct collection_span span,
                                       uint64_t most, struct base_builder *deleted)
{
    struct collection_tree tree = collection_second_tree(claim->stream);
    struct collection_pending pending = {.id = COLLECTION_ID_MIN};
    uint64_t looks = span.count / LOOKS_FOR_EACH < most ? span.count : most * LOOKS_FOR_EACH,
             taken = 0;
    size_t place = collection_reply_list(claim->run, COLLECTION_ARRAY, 0);
    struct base_builder ids = base_builder_empty(claim->run->allocator);
    bool is_there = collection_tree_want(tree, span.first, looks + (looks < span.count));
    /* Claims shift the ranks, so all ids are read before. */
    for (uint64_t i = 0;
         is_there && i <= looks && i < span.count &&
         collection_pending_at(claim->stream, claim->group.number, span.first + i, &pending);
         i++)
        base_builder_append(&ids, base_bytes_of(&pending.id, sizeof(pending.id)));
    base_builder_append(&ids, base_bytes_of(&COLLECTION_ID_MIN, sizeof(pending.id)));

    for (size_t i = 0;; i++) {
        memcpy(&pending.id, ids.data + i * sizeof(pending.id), sizeof(pending.id));
        if (i == looks || most == 0 || (i + 1) * sizeof(pending.id) == ids.size)
            break;
        enum claimed claimed = entry_claim(claim, pending.id);
        if (claimed == CLAIM_DELETED)
            base_builder_append(deleted, base_bytes_of(&pending.id, sizeof(pending.id)));
        taken += claimed == CLAIM_TAKEN;
        most -= claimed != CLAIM_LEFT;
    }
    base_builder_fini(&ids);
    collection_reply_recount(claim->run, place, taken);
    return pending.id;
}

void collection_xautoclaim(struct collection_run *run)
{
    struct claim claim = {.run = run, .deliveries = -1};
    struct collection_id id = COLLECTION_ID_MIN;
    int64_t most = 100;
    claim.stream =
        automatic_read(&claim, &id, &most) ? collection_group_key(run, &claim.group) : NULL;
    if (claim.stream == NULL)
        return;
    claim.delivered_ms = (int64_t)claim.stream->config.now_ms;

    /* The reply begins with the next id, which is known last. So the entries wait in a buffer. */
    struct base_builder *reply = run->reply, entries = base_builder_empty(run->allocator);
    struct base_builder deleted = entries;
    run->reply = &entries;
    id = span_claim(
        &claim,
        collection_pending_of_group(claim.stream, claim.group.number, id, COLLECTION_ID_MAX),
        (uint64_t)most, &deleted);
    run->reply = reply;
    (void)collection_consumer_poll(run, claim.stream, 1, claim.group.number, 3);
    (void)collection_reply_list(run, COLLECTION_ARRAY, 3);
    collection_reply_id(run, id);
    collection_pace_append(run->pace, reply, base_builder_bytes(&entries));
    (void)collection_reply_list(run, COLLECTION_ARRAY, deleted.size / sizeof(id));
    for (size_t at = 0; at < deleted.size; at += sizeof(id)) {
        memcpy(&id, deleted.data + at, sizeof(id));
        collection_reply_id(run, id);
    }
    base_builder_fini(&entries);
    base_builder_fini(&deleted);
}
