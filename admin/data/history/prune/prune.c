#include "admin/data/history/prune/prune.h"

#include "admin/data/history/read/reader.h"
#include "admin/data/objects/objects.h"

enum {
    STEP_MS_MAX = 60 * 60 * 1000,
    /* The limits for one call. */
    SUMMARIES_MAX = 50 * ADMIN_HISTORY_WHOLE_EVERY,
    REQUESTS_MAX = 200,
    /* A new pruner looks for leftovers among so many points. Older ones go when the floor passes them. */
    SWEPT_POINTS = 1000,
};

struct place { /* A point that a walk has reached. */
    uint64_t number;
    uint64_t time_ms; /* That of the last good point up to it. 0: there was none. */
};

struct admin_history_pruner {
    struct admin_objects *objects;
    struct admin_history_reader *reader;
    uint64_t keep_ms;
    bool has_span;
    struct admin_history_span span;
    bool lacks_marker; /* The store has refused the marker of `span.kept`. */
    /* Two walks go over the points. The one behind stays `keep_ms` away from the one ahead. */
    struct place ahead, behind;
    uint64_t distance_ms;
    uint64_t passed;     /* The last complete point that the walk behind has reached. */
    struct place oldest; /* The first complete point of the span. */
    uint64_t swept;      /* The points up to this one have no leftovers. */
    struct admin_history_head swept_head;
    /* These belong to one call. */
    struct admin_history_pruning result;
    unsigned requests;
};

struct admin_history_pruner *admin_history_pruner_new(struct admin_objects *objects,
                                                      uint64_t keep_ms)
{
    struct admin_history_pruner *pruner = base_alloc_zero(base_allocator_system(), sizeof(*pruner));
    pruner->objects = objects;
    pruner->reader = admin_history_reader_new(objects, 0 /* threads */);
    pruner->keep_ms = keep_ms;
    return pruner;
}

void admin_history_pruner_free(struct admin_history_pruner *pruner)
{
    if (pruner == NULL)
        return;
    admin_history_reader_free(pruner->reader);
    base_free(base_allocator_system(), pruner, sizeof(*pruner));
}

/* These two return false after they have noted a failure. */
static bool has_read(struct admin_history_pruner *pruner, enum torc_status status)
{
    if (status == TORC_OK)
        return true;
    pruner->result.status = status;
    pruner->result.failure = admin_history_reader_failure(pruner->reader);
    return false;
}

static bool has_worked(struct admin_history_pruner *pruner, enum admin_objects_status status)
{
    if (status != ADMIN_OBJECTS_OK) {
        pruner->result.status = TORC_IO;
        pruner->result.failure = pruner->objects->failure.text;
    }
    return pruner->result.status == TORC_OK;
}

/* ---- Choosing the oldest point ---- */

/* Returns the time that counts between two points. A clock that jumps ahead adds at most an hour. After it has
 * jumped back, the points all have the same time, and each counts as one interval. */
static uint64_t step_ms(struct place from, const struct admin_history_summary *to)
{
    if (to == NULL || from.time_ms == 0)
        return 0;
    uint64_t most_ms = to->interval_ms > STEP_MS_MAX ? to->interval_ms : STEP_MS_MAX;
    uint64_t step = to->time_ms > from.time_ms ? to->time_ms - from.time_ms : to->interval_ms;
    return step < most_ms ? step : most_ms;
}

static struct place place_after(struct place from, const struct admin_history_summary *summary)
{
    return (struct place){from.number + 1, summary != NULL ? summary->time_ms : from.time_ms};
}

static bool ahead_take(void *context, uint64_t number, const struct admin_history_summary *summary)
{
    struct admin_history_pruner *pruner = context;
    if (pruner->oldest.number == 0 && summary != NULL && summary->vnodes_missing == 0)
        pruner->oldest = (struct place){number, summary->time_ms};
    pruner->distance_ms += step_ms(pruner->ahead, summary);
    pruner->ahead = place_after(pruner->ahead, summary);
    return true;
}

static bool behind_take(void *context, uint64_t number, const struct admin_history_summary *summary)
{
    struct admin_history_pruner *pruner = context;
    uint64_t step = step_ms(pruner->behind, summary);
    if (step > pruner->distance_ms - pruner->keep_ms)
        return false;
    pruner->distance_ms -= step;
    pruner->behind = place_after(pruner->behind, summary);
    if (summary != NULL && summary->vnodes_missing == 0)
        pruner->passed = number;
    return true;
}

static bool walk(struct admin_history_pruner *pruner, uint64_t after, uint64_t last,
                 admin_history_summary_taker take)
{
    uint64_t end = last - after > SUMMARIES_MAX ? after + SUMMARIES_MAX : last;
    enum torc_status status =
        admin_history_read_summaries(pruner->reader, &pruner->span, after + 1, end, take, pruner);
    pruner->result.has_more |= status == TORC_OK && end < last;
    return status == TORC_CLOSED || has_read(pruner, status);
}

static bool walks_advance(struct admin_history_pruner *pruner)
{
    struct admin_history_span *span = &pruner->span;
    if (!has_read(pruner, pruner->has_span ? admin_history_read_newest(pruner->reader, span->newest,
                                                                       &span->newest)
                                           : admin_history_read_span(pruner->reader, span)))
        return false;
    if (!pruner->has_span) {
        pruner->ahead.number = pruner->behind.number = span->kept.oldest - 1;
        pruner->swept = span->newest > SWEPT_POINTS ? span->newest - SWEPT_POINTS : 0;
    }
    pruner->has_span = true;
    return walk(pruner, pruner->ahead.number, span->newest, ahead_take) &&
           (pruner->distance_ms < pruner->keep_ms ||
            walk(pruner, pruner->behind.number, pruner->ahead.number, behind_take));
}

static bool oldest_raise(struct admin_history_pruner *pruner)
{
    struct admin_history_head head;
    if (pruner->passed <= pruner->span.kept.oldest)
        return true;
    enum torc_status status = admin_history_read_head(pruner->reader, pruner->passed, &head);
    if (admin_history_is_damage(status) || (status == TORC_OK && head.vnodes_missing > 0))
        return true; /* A later point will do. */
    if (!has_read(pruner, status))
        return false;
    pruner->span.kept = (struct admin_history_kept){head.number, head.oldest_image};
    pruner->lacks_marker = true;
    pruner->oldest = (struct place){head.number, head.time_ms};
    return true;
}

/* The marker tells readers that the objects are pruned and not lost, so it comes first. But a full store takes the marker
 * only after some deletes, so a refusal does not stop the pruner. */
static void marker_store(struct admin_history_pruner *pruner)
{
    pruner->lacks_marker =
        pruner->lacks_marker &&
        admin_objects_put(pruner->objects, admin_history_kept_name(pruner->span.kept).text,
                          base_bytes_of(NULL, 0)) != ADMIN_OBJECTS_OK;
}

/* ---- Deleting ---- */

static bool may_ask(struct admin_history_pruner *pruner)
{
    pruner->result.has_more |= pruner->requests == REQUESTS_MAX;
    if (pruner->requests == REQUESTS_MAX)
        return false;
    pruner->requests++;
    return true;
}

static bool object_delete(struct admin_history_pruner *pruner, const char *name)
{
    if (!may_ask(pruner) || !has_worked(pruner, admin_objects_delete(pruner->objects, name)))
        return false;
    pruner->result.deleted++;
    return true;
}

/* The next three end their list at the first object that stays. They pass over names that no archive has. */
static bool old_marker_take(void *context, const char *name, uint64_t)
{
    struct admin_history_pruner *pruner = context;
    struct admin_history_kept kept;
    return !admin_history_kept_name_read(name, &kept) ||
           (!pruner->lacks_marker && kept.oldest < pruner->span.kept.oldest &&
            object_delete(pruner, name));
}

static bool old_rows_take(void *context, const char *name, uint64_t)
{
    struct admin_history_pruner *pruner = context;
    struct admin_history_object object;
    return !admin_history_object_name_read(name, &object) ||
           (object.point < pruner->span.kept.floor && object_delete(pruner, name));
}

static bool old_point_take(void *context, const char *name, uint64_t)
{
    struct admin_history_pruner *pruner = context;
    uint64_t number;
    return !admin_history_point_name_read(name, &number) ||
           (number < admin_history_first_point(pruner->span.kept) && object_delete(pruner, name));
}

/* Changes are a leftover if their point was made by another try. No point will ever list them. */
static bool leftover_take(void *context, const char *name, uint64_t)
{
    struct admin_history_pruner *pruner = context;
    struct admin_history_object object;
    if (!admin_history_object_name_read(name, &object) || object.stream != ADMIN_HISTORY_CHANGES)
        return true;
    if (object.point > pruner->span.newest)
        return false;
    pruner->swept = object.point - 1;
    if (pruner->swept_head.number != object.point) {
        if (!may_ask(pruner))
            return false;
        enum torc_status status =
            admin_history_read_head(pruner->reader, object.point, &pruner->swept_head);
        if (status != TORC_OK)
            return admin_history_is_damage(status) || has_read(pruner, status);
    }
    return object.cut == pruner->swept_head.cut || object_delete(pruner, name);
}

static bool list(struct admin_history_pruner *pruner, const char *prefix, const char *after,
                 admin_object_taker take)
{
    const struct admin_objects_query query = {.prefix = prefix, .after = after};
    return has_worked(pruner, admin_objects_list(pruner->objects, query, take, pruner));
}

static void delete_some(struct admin_history_pruner *pruner)
{
    const struct admin_history_object last_swept = {
        .point = pruner->swept, .cut = UINT64_MAX, .stream = UINT64_MAX, .offset = UINT64_MAX};
    if (pruner->span.kept.oldest > 1 && (!list(pruner, ADMIN_HISTORY_KEPT, NULL, old_marker_take) ||
                                         !list(pruner, ADMIN_HISTORY_ROWS, NULL, old_rows_take) ||
                                         !list(pruner, ADMIN_HISTORY_POINTS, NULL, old_point_take)))
        return;
    if (list(pruner, ADMIN_HISTORY_ROWS, admin_history_object_name(&last_swept).text,
             leftover_take) &&
        pruner->requests < REQUESTS_MAX)
        pruner->swept = pruner->span.newest;
}

struct admin_history_pruning admin_history_prune(struct admin_history_pruner *pruner)
{
    pruner->result = (struct admin_history_pruning){.status = TORC_OK, .failure = ""};
    pruner->requests = 0;
    if (walks_advance(pruner) && oldest_raise(pruner)) {
        marker_store(pruner);
        delete_some(pruner);
    }
    pruner->result.kept = pruner->span.kept;
    pruner->result.has_more &= pruner->result.status == TORC_OK;
    pruner->result.newest = pruner->span.newest;
    pruner->result.oldest = pruner->oldest.number;
    pruner->result.oldest_ms = pruner->oldest.time_ms;
    return pruner->result;
}

/* A longer time needs no new walks: the one behind waits until the distance has grown. */
struct admin_history_pruning admin_history_prune_by(struct admin_history_pruner *pruner,
                                                    struct admin_history_retention *retention)
{
    if (admin_history_retention_settle(pruner->objects, retention) == ADMIN_RETENTION_UNREAD) {
        (void)has_worked(pruner, ADMIN_OBJECTS_FAILED);
        pruner->result.has_more = false;
        pruner->result.deleted = 0;
        return pruner->result;
    }
    if (retention->keep_ms > pruner->keep_ms)
        pruner->passed = 0;
    pruner->keep_ms = retention->keep_ms;
    return admin_history_prune(pruner);
}
