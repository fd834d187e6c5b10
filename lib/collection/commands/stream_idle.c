/*
 * lib/collection/commands/stream_idle -- finds the pending entries that XREADGROUP CLAIM takes, at the fronts of their
 * group's queues (stream.h).
 *
 * An entry that the stream no longer has stays pending, as in Redis. But it is passed over only once, so that
 * millions of them do not stand in the way of every later command.
 */
#include <string.h>

#include "lib/base/minmax.h"
#include "lib/collection/commands/streams_int.h"

enum { AHEAD_FACTOR = 8, RETRY_MS_MAX = 3600 * 1000 };

struct search {
    struct collection *stream;
    uint64_t most, found, passed;
    struct base_builder *ids;
    struct base_builder deleted; /* Each is a struct collection_pending. */
};

/* While a page is missing, it looks the further ahead the more it has passed over. So few runs suffice. */
static void span_search(struct search *search, struct collection_span span)
{
    struct collection *stream = search->stream;
    struct collection_pending pending;
    struct collection_entry entry;
    for (uint64_t i = 0; i < span.count; i++) {
        uint64_t ahead = search->most + AHEAD_FACTOR * search->passed;
        if (search->found >= (stream->trouble == TORC_OK ? search->most : ahead))
            return;
        if (!collection_queue_at(stream, span.first + i, &pending)) {
            (void)collection_tree_want(collection_second_tree(stream), span.first + i,
                                       base_min(span.count - i, ahead));
            return;
        }
        if (collection_entry_find(stream, pending.id, &entry) || stream->trouble != TORC_OK) {
            base_builder_append(search->ids, base_bytes_of(&pending.id, sizeof(pending.id)));
            search->found++;
        } else {
            base_builder_append(&search->deleted, base_bytes_of(&pending, sizeof(pending)));
            search->passed++;
        }
    }
}

void collection_idle_find(struct collection *stream, uint64_t group, uint64_t idle_ms,
                          uint64_t most, struct base_builder *ids)
{
    struct collection_queues queues = collection_queues_build(stream, group);
    struct search search = {
        .stream = stream, .most = most, .ids = ids, .deleted = base_builder_empty(ids->allocator)};
    struct collection_pending pending;
    uint64_t now_ms = stream->config.now_ms, first_release = queues.first_release;
    if (idle_ms <= now_ms) /* A released entry counts as idle since the time 0. */
        span_search(&search, collection_queue_released(stream, group, first_release));
    if (idle_ms <= now_ms && search.found < most)
        span_search(&search, collection_queue_delivered(stream, group, now_ms - idle_ms + 1));
    for (size_t at = 0; at < search.deleted.size; at += sizeof(pending)) {
        memcpy(&pending, search.deleted.data + at, sizeof(pending));
        if (pending.release != 0)
            queues.first_release = pending.release + 1;
        else
            collection_queue_leave(stream, group, &pending);
    }
    if (queues.first_release != first_release)
        collection_queues_put(stream, group, queues);
    base_builder_fini(&search.deleted);
}

uint64_t collection_idle_next_ms(struct collection *stream, uint64_t group, uint64_t idle_ms)
{
    struct collection_span all = collection_queue_delivered(stream, group, INT64_MAX);
    struct collection_pending oldest;
    if (all.count == 0 || !collection_queue_at(stream, all.first, &oldest))
        return 0;
    uint64_t due_ms = oldest.delivered_ms + idle_ms, now_ms = stream->config.now_ms;
    return due_ms > now_ms ? base_min(due_ms - now_ms, RETRY_MS_MAX) : 1;
}
