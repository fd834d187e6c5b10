/*
 * lib/collection/commands/stream_references -- removes entries with regard to the groups that still need them: XDELEX,
 * XACKDEL, and trimming with DELREF or ACKED. The work grows with the number of groups, so routers do it.
 */
#include <string.h>

#include "lib/base/minmax.h"
#include "lib/collection/commands/streams_int.h"

enum {
    TRIAL_LOOKS_MAX =
        4096, /* A shard tries a command only if its words times its groups are fewer. */
    TRIM_LOOKS_MAX = 10000,   /* A trim that may stop looks at about so many pending entries, */
    TRIM_READ_MAX = 16 << 20, /* and reads about so many bytes to find acknowledged ones. */
    SINGLE_LOOKS_MAX = 128,   /* From then on a trim leaps over runs of pending entries. */
    AHEAD_FACTOR = 4,
    AHEAD_SIZE_MAX = 1 << 20,
};

enum outcome { OUTCOME_UNKNOWN = -1, OUTCOME_DELETED = 1, OUTCOME_NEEDED = 2 };

enum collection_policy collection_policy_of(struct base_bytes word)
{
    return base_word_is(word, "KEEPREF")  ? COLLECTION_KEEPREF
           : base_word_is(word, "DELREF") ? COLLECTION_DELREF
           : base_word_is(word, "ACKED")  ? COLLECTION_ACKED
                                          : COLLECTION_NO_POLICY;
}

/* ---- All groups of a stream ---- */

struct cursor {
    uint64_t group;
    struct collection_span rest; /* Its pending entries from some id on. */
    struct collection_id next;   /* The first of them. */
};

struct groups {
    struct collection *stream;
    struct cursor *cursors;
    size_t count, capacity;
    struct collection_id delivered; /* Every group has got the entries up to this id. */
};

/* False: a page is missing, or it is too much for a trial. Call groups_close in any case. */
static bool groups_open(struct collection_run *run, struct collection *stream,
                        struct groups *groups)
{
    struct collection_span all = collection_groups(stream);
    struct collection_group group;
    *groups = (struct groups){.stream = stream, .delivered = COLLECTION_ID_MAX};
    if ((run->is_trial && all.count * run->arg_count > TRIAL_LOOKS_MAX) ||
        !collection_tree_want(collection_second_tree(stream), all.first, all.count))
        return false;
    for (; groups->count < all.count &&
           collection_group_at(stream, all.first + groups->count, &group);
         groups->count++) {
        groups->cursors = base_array_reserve(run->allocator, groups->cursors, &groups->capacity,
                                             groups->count + 1, sizeof(struct cursor));
        groups->cursors[groups->count] = (struct cursor){.group = group.number};
        if (collection_id_compare(group.last, groups->delivered) < 0)
            groups->delivered = group.last;
    }
    return stream->trouble == TORC_OK;
}

static void groups_close(const struct collection_run *run, struct groups *groups)
{
    base_array_free(run->allocator, groups->cursors, &groups->capacity, sizeof(struct cursor));
}

static bool groups_need(const struct groups *groups, struct collection_id id)
{
    struct collection_pending pending;
    bool is_needed = collection_id_compare(id, groups->delivered) > 0;
    for (size_t i = 0; i < groups->count && !is_needed; i++)
        is_needed = collection_pending_find(groups->stream, groups->cursors[i].group, id, &pending);
    return is_needed;
}

/* ---- XDELEX and XACKDEL ---- */

struct deletion {
    enum collection_policy policy;
    size_t first_id, id_count;
};

static bool deletion_read(struct collection_run *run, size_t word, struct deletion *deletion)
{
    int64_t count;
    for (; word < run->arg_count; word++) {
        enum collection_policy policy = collection_policy_of(run->args[word]);
        if (policy != COLLECTION_NO_POLICY && deletion->policy == COLLECTION_NO_POLICY) {
            deletion->policy = policy;
            continue;
        }
        if (word + 1 == run->arg_count || !collection_word_is(run, word, "IDS"))
            return collection_fail(run, COLLECTION_SYNTAX_ERROR);
        if (!collection_at_least(run, ++word, 1, "ERR Number of IDs must be a positive integer",
                                 &count))
            return false;
        if ((uint64_t)count >= run->arg_count - word)
            return collection_fail(run,
                                   "ERR The `numids` parameter must match the number of arguments");
        deletion->first_id = word + 1;
        deletion->id_count = (size_t)count;
        word += deletion->id_count;
    }
    return true;
}

static enum outcome entry_delete(const struct groups *groups, enum collection_policy policy,
                                 struct collection_id id)
{
    if (policy == COLLECTION_ACKED && groups_need(groups, id))
        return OUTCOME_NEEDED;
    for (size_t i = 0; i < groups->count && policy == COLLECTION_DELREF; i++)
        (void)collection_pending_remove(groups->stream, groups->cursors[i].group, id);
    return collection_entry_remove(groups->stream, id) ? OUTCOME_DELETED : OUTCOME_UNKNOWN;
}

/* `group` NULL: it acknowledges nothing. */
static void entries_delete(struct collection_run *run, const struct groups *groups,
                           const struct collection_group *group, const struct deletion *deletion)
{
    struct collection *stream = groups->stream;
    struct collection_stream state = collection_stream_get(stream);
    struct collection_id id;
    for (size_t i = 0; i < deletion->id_count && !run->is_too_large &&
                       collection_id_read(run, deletion->first_id + i, &id);
         i++) {
        if (group != NULL && !collection_pending_remove(stream, group->number, id)) {
            collection_reply_integer(run, OUTCOME_UNKNOWN);
            continue;
        }
        enum outcome outcome = entry_delete(groups, deletion->policy, id);
        if (outcome == OUTCOME_DELETED) {
            state.deleted = collection_id_compare(id, state.deleted) > 0 ? id : state.deleted;
            run->is_quiet = false;
        }
        /* For XACKDEL it is enough that the entry was pending. */
        collection_reply_integer(run, group != NULL && outcome == OUTCOME_UNKNOWN ? OUTCOME_DELETED
                                                                                  : outcome);
    }
    if (!run->is_quiet)
        collection_stream_put(stream, state);
}

static void deletion_run(struct collection_run *run, bool acknowledges)
{
    struct collection *stream = collection_key(run, 1, BASE_TYPE_STREAM);
    struct deletion deletion = {.policy = COLLECTION_NO_POLICY};
    struct groups groups = {.stream = stream};
    struct collection_group group;
    if (stream == NULL || !deletion_read(run, acknowledges ? 3 : 2, &deletion))
        return;
    run->is_quiet = true;
    (void)collection_reply_list(run, COLLECTION_ARRAY, deletion.id_count);
    if (acknowledges ? !collection_group_find(stream, run->args[2], &group)
                     : !collection_exists(stream)) {
        for (size_t i = 0; i < deletion.id_count; i++)
            collection_reply_integer(run, OUTCOME_UNKNOWN);
        return;
    }
    if (deletion.policy <= COLLECTION_KEEPREF || groups_open(run, stream, &groups))
        entries_delete(run, &groups, acknowledges ? &group : NULL, &deletion);
    groups_close(run, &groups);
}

void collection_xdelex(struct collection_run *run)
{
    deletion_run(run, false /* acknowledges */);
}

void collection_xackdel(struct collection_run *run)
{
    deletion_run(run, true /* acknowledges */);
}

/* ---- Trimming with DELREF ---- */

/* Lowers *high until no group has more than its share of pending entries from `low` up to it. */
static void range_limit(const struct groups *groups, struct collection_id low,
                        struct collection_id *high)
{
    struct collection_pending last;
    const struct collection_id end = *high;
    uint64_t share = groups->count == 0 ? 0 : (TRIM_LOOKS_MAX + groups->count - 1) / groups->count;
    for (size_t i = 0; i < groups->count; i++) {
        uint64_t group = groups->cursors[i].group;
        struct collection_span span = collection_pending_of_group(groups->stream, group, low, end);
        if (span.count > share &&
            collection_pending_at(groups->stream, group, span.first + share - 1, &last) &&
            collection_id_compare(last.id, *high) < 0)
            *high = last.id;
    }
}

/* An entry that was deleted before is not trimmed now, so it stays pending, as in Redis. */
static void references_remove(struct collection_run *run, struct collection *stream,
                              const struct cursor *cursor, struct base_bytes ids)
{
    const struct collection_id deleted = collection_stream_get(stream).deleted;
    struct collection_entry entry;
    struct collection_id id;
    for (size_t at = 0; at < ids.size && collection_goes_on(run, 0); at += sizeof(id)) {
        memcpy(&id, ids.data + at, sizeof(id));
        if (collection_id_compare(id, deleted) > 0 || collection_entry_find(stream, id, &entry))
            (void)collection_pending_remove(stream, cursor->group, id);
    }
}

/* Removals shift the ranks, so the ids of all groups are read before. */
static void range_unreference(struct collection_run *run, const struct groups *groups,
                              struct collection_id low, struct collection_id high)
{
    struct collection *stream = groups->stream;
    struct base_builder ids = base_builder_empty(run->allocator);
    struct collection_pending pending;
    for (size_t i = 0; i < groups->count; i++)
        groups->cursors[i].rest =
            collection_pending_of_group(stream, groups->cursors[i].group, low, high);
    for (size_t i = 0; i < groups->count; i++) {
        const struct cursor *cursor = &groups->cursors[i];
        bool is_there = collection_tree_want(collection_second_tree(stream), cursor->rest.first,
                                             cursor->rest.count);
        for (uint64_t k = 0;
             is_there && k < cursor->rest.count &&
             collection_pending_at(stream, cursor->group, cursor->rest.first + k, &pending);
             k++)
            base_builder_append(&ids, base_bytes_of(&pending.id, sizeof(pending.id)));
    }
    bool is_whole = stream->trouble == TORC_OK;
    for (size_t i = 0, at = 0; i < groups->count && is_whole; i++) {
        size_t size = (size_t)groups->cursors[i].rest.count * sizeof(pending.id);
        if (size > 0 && at + size <= ids.size)
            references_remove(run, stream, &groups->cursors[i], base_bytes_of(ids.data + at, size));
        at += size;
    }
    base_builder_fini(&ids);
}

uint64_t collection_trim_with_references(struct collection_run *run, struct collection *stream,
                                         uint64_t most, bool may_stop)
{
    const struct collection_id low = collection_first_id(stream);
    struct collection_entry last;
    struct groups groups;
    uint64_t count = 0;
    bool has_last = collection_entry_at(stream, most - 1, &last);
    if (groups_open(run, stream, &groups) && has_last) {
        if (may_stop)
            range_limit(&groups, low, &last.id);
        count = collection_entries(stream, COLLECTION_ID_MIN, last.id).count;
        range_unreference(run, &groups, low, last.id);
        collection_tree_remove(collection_first_tree(stream), 0, count);
    }
    groups_close(run, &groups);
    return count;
}

/* ---- Trimming with ACKED ---- */

/* Goes through the entries and through the pending entries of all groups side by side. */
struct walk {
    struct groups groups;
    uint64_t rank, end; /* The ranks of the entries that are left to look at. */
    uint64_t looks;
    bool may_stop;
};

static void cursor_move(struct collection *stream, struct cursor *cursor, struct collection_id id)
{
    struct collection_pending pending;
    cursor->rest = collection_pending_of_group(stream, cursor->group, id, COLLECTION_ID_MAX);
    if (cursor->rest.count > 0 &&
        collection_pending_at(stream, cursor->group, cursor->rest.first, &pending))
        cursor->next = pending.id;
}

/* Returns the cursor with the lowest pending entry from this id on. NULL: no group has one. */
static const struct cursor *cursor_nearest(struct walk *walk, struct collection_id id)
{
    const struct cursor *nearest = NULL;
    bool is_first = walk->looks++ == 0;
    collection_spend(walk->groups.stream, walk->groups.count);
    for (size_t i = 0; i < walk->groups.count; i++) {
        struct cursor *cursor = &walk->groups.cursors[i];
        if (is_first || (cursor->rest.count > 0 && collection_id_compare(cursor->next, id) < 0)) {
            cursor_move(walk->groups.stream, cursor, id);
            walk->looks += !is_first;
        }
        if (cursor->rest.count > 0 &&
            (nearest == NULL || collection_id_compare(cursor->next, nearest->next) < 0))
            nearest = cursor;
    }
    return nearest;
}

static bool ids_agree_at(struct walk *walk, const struct cursor *cursor, uint64_t offset)
{
    struct collection *stream = walk->groups.stream;
    struct collection_entry entry;
    struct collection_pending pending;
    bool has_entry = collection_entry_at(stream, walk->rank + offset, &entry);
    walk->looks++;
    return collection_pending_at(stream, cursor->group, cursor->rest.first + offset, &pending) &&
           has_entry && collection_id_compare(entry.id, pending.id) == 0;
}

/* Returns how many entries in a row are pending in the cursor's group. It compares only the ids at a few
 * offsets. So a pending entry that was deleted can hide an acknowledged one, which would then stay. */
static uint64_t run_length(struct walk *walk, const struct cursor *cursor)
{
    uint64_t low = 1, high = base_min(cursor->rest.count, walk->end - walk->rank);
    for (uint64_t step = 0; low < high && walk->groups.stream->trouble == TORC_OK;
         step = 2 * step + 1) {
        step = base_min(step, (high - low) / 2);
        if (ids_agree_at(walk, cursor, low + step))
            low += step + 1;
        else
            high = low + step;
    }
    return low;
}

/* At a missing page it asks for several times as much as it has passed, so few runs suffice. */
static void walk_want_ahead(const struct walk *walk)
{
    struct collection *stream = walk->groups.stream;
    uint64_t ahead = AHEAD_FACTOR * walk->looks;
    uint64_t entry_size = stream->roots[0].page.total_size / collection_count(stream);
    uint64_t size_max = AHEAD_SIZE_MAX + (walk->may_stop ? 0 : stream->read_size);
    (void)collection_tree_want(
        collection_first_tree(stream), walk->rank,
        base_min(base_min(ahead, walk->end - walk->rank), size_max / (entry_size + 1)));
    for (size_t i = 0; i < walk->groups.count; i++)
        (void)collection_tree_want(collection_second_tree(stream),
                                   walk->groups.cursors[i].rest.first, ahead / walk->groups.count);
}

/* Appends the spans of up to `most` entries that no group needs, and returns the number of those entries. */
static uint64_t walk_run(struct walk *walk, uint64_t most, struct base_builder *spans)
{
    struct collection *stream = walk->groups.stream;
    struct collection_entry entry;
    uint64_t count = 0, read_size = stream->read_size;
    const struct collection_id deleted = collection_stream_get(stream).deleted;
    while (count < most && walk->rank < walk->end && stream->trouble == TORC_OK &&
           (!walk->may_stop ||
            (walk->looks < TRIM_LOOKS_MAX && stream->read_size - read_size < TRIM_READ_MAX)) &&
           collection_entry_at(stream, walk->rank, &entry)) {
        const struct cursor *nearest = cursor_nearest(walk, entry.id);
        if (nearest != NULL && collection_id_compare(nearest->next, entry.id) == 0) {
            bool leaps = walk->looks >= SINGLE_LOOKS_MAX &&
                         (walk->may_stop || collection_id_compare(entry.id, deleted) > 0);
            walk->rank += leaps ? run_length(walk, nearest) : 1;
            continue;
        }
        uint64_t end = nearest == NULL
                           ? walk->end
                           : collection_entries(stream, nearest->next, COLLECTION_ID_MAX).first;
        if (stream->trouble != TORC_OK || end <= walk->rank)
            break;
        const struct collection_span span = {
            walk->rank, base_min(base_min(end, walk->end) - walk->rank, most - count)};
        base_builder_append(spans, base_bytes_of(&span, sizeof(span)));
        walk->rank += span.count;
        count += span.count;
    }
    if (stream->trouble == TORC_IO)
        walk_want_ahead(walk);
    return count;
}

uint64_t collection_trim_acknowledged(struct collection_run *run, struct collection *stream,
                                      uint64_t most, uint64_t end, bool may_stop)
{
    struct base_builder spans = base_builder_empty(run->allocator);
    struct walk walk = {.may_stop = may_stop};
    struct collection_span span;
    uint64_t count = 0;
    if (groups_open(run, stream, &walk.groups)) {
        span = collection_entries(stream, COLLECTION_ID_MIN, walk.groups.delivered);
        walk.end = base_min(end, span.count);
        count = walk_run(&walk, most, &spans);
    }
    /* From the last span on, so that the others keep their ranks. */
    for (size_t at = stream->trouble == TORC_OK ? spans.size : 0; at > 0; at -= sizeof(span)) {
        memcpy(&span, spans.data + at - sizeof(span), sizeof(span));
        collection_tree_remove(collection_first_tree(stream), span.first, span.count);
    }
    groups_close(run, &walk.groups);
    base_builder_fini(&spans);
    return count;
}
