/*
 * Finds points by their names and their fronts.
 */

#include "admin/data/history/read/reader_int.h"

enum { PAGE_NAMES = 1000, POLLED_POINTS_MAX = 4 };

/* ---- Names ---- */

struct listing {
    struct admin_history_kept kept;
    uint64_t number; /* The last point that was listed. */
    uint32_t count, count_max;
};

static bool take_kept(void *context, const char *name, uint64_t)
{
    struct listing *listing = context;
    (void)admin_history_kept_name_read(name, &listing->kept);
    return true;
}

static bool take_point(void *context, const char *name, uint64_t)
{
    struct listing *listing = context;
    listing->count += admin_history_point_name_read(name, &listing->number);
    return listing->count < listing->count_max;
}

/* Notes the number before the folder's first one, if that is higher. */
static bool take_folder(void *context, const char *name, uint64_t)
{
    struct listing *listing = context;
    uint64_t first;
    if (admin_history_folder_name_read(name, &first) && first > listing->number)
        listing->number = first - 1;
    return true;
}

static enum torc_status list(struct admin_history_reader *reader, struct admin_objects_query query,
                             admin_object_taker take, struct listing *listing)
{
    return admin_objects_list(reader->objects, query, take, listing) == ADMIN_OBJECTS_OK
               ? TORC_OK
               : ADMIN_FAIL_AS(TORC_IO, &reader->failure, "%s", reader->objects->failure.text);
}

/* Lists at most so many points behind listing->number. */
static enum torc_status list_points(struct admin_history_reader *reader, uint32_t count_max,
                                    struct listing *listing)
{
    const struct admin_history_name after = admin_history_point_name(listing->number);
    listing->count = 0;
    listing->count_max = count_max;
    return list(reader,
                (struct admin_objects_query){.prefix = ADMIN_HISTORY_POINTS, .after = after.text},
                take_point, listing);
}

enum torc_status admin_history_read_newest(struct admin_history_reader *reader, uint64_t known,
                                           uint64_t *ret_newest)
{
    struct listing listing = {.number = known};
    enum torc_status status = list_points(reader, PAGE_NAMES, &listing);
    if (status == TORC_OK && listing.count == PAGE_NAMES)
        status = list(reader,
                      (struct admin_objects_query){.prefix = ADMIN_HISTORY_POINTS, .folders = true},
                      take_folder, &listing);
    if (status == TORC_OK && listing.count == PAGE_NAMES)
        status = list_points(reader, UINT32_MAX, &listing);
    if (status == TORC_OK)
        *ret_newest = listing.number;
    return status;
}

enum torc_status admin_history_poll_newest(struct admin_history_reader *reader, uint64_t known,
                                           uint64_t *ret_newest)
{
    for (int i = 0; i < POLLED_POINTS_MAX && known < ADMIN_HISTORY_NUMBER_MAX; i++, known++) {
        struct base_builder bytes = base_builder_empty(base_allocator_system());
        enum admin_objects_status status = admin_objects_get_front(
            reader->objects, admin_history_point_name(known + 1).text, 1, &bytes);
        base_builder_fini(&bytes);
        if (status == ADMIN_OBJECTS_NOT_FOUND) {
            *ret_newest = known;
            return TORC_OK;
        }
        if (status != ADMIN_OBJECTS_OK)
            return ADMIN_FAIL_AS(TORC_IO, &reader->failure, "%s", reader->objects->failure.text);
    }
    return admin_history_read_newest(reader, known, ret_newest);
}

enum torc_status admin_history_read_next(struct admin_history_reader *reader, uint64_t number,
                                         uint64_t *ret_next)
{
    struct listing listing = {.number = number};
    enum torc_status status = list_points(reader, 1, &listing);
    if (status == TORC_OK)
        *ret_next = listing.count > 0 ? listing.number : 0;
    return status;
}

enum torc_status admin_history_read_kept(struct admin_history_reader *reader,
                                         struct admin_history_kept *ret_kept)
{
    struct listing listing = {.kept = {1, 1}};
    enum torc_status status = list(
        reader, (struct admin_objects_query){.prefix = ADMIN_HISTORY_KEPT}, take_kept, &listing);
    if (status == TORC_OK)
        *ret_kept = listing.kept;
    return status;
}

enum torc_status admin_history_read_span(struct admin_history_reader *reader,
                                         struct admin_history_span *ret_span)
{
    struct admin_history_kept kept;
    uint64_t newest;
    enum torc_status status = admin_history_read_kept(reader, &kept);
    if (status != TORC_OK)
        return status;
    /* Pruning names only points that exist. If that point is gone, reading it will say so. */
    status = admin_history_read_newest(reader, kept.oldest > 1 ? kept.oldest : 0, &newest);
    if (status == TORC_OK)
        *ret_span = (struct admin_history_span){kept, newest};
    return status;
}

/* ---- Heads ---- */

static void front_add(struct admin_lane *lane, uint64_t number)
{
    admin_lane_add(lane, admin_history_point_name(number), ADMIN_HISTORY_FRONT_SIZE_MAX,
                   true /* is_front */);
}

static enum torc_status front_wait(struct admin_history_reader *reader, struct admin_lane *lane,
                                   uint64_t number, struct admin_history_point *ret_point)
{
    return admin_reader_open_point(reader, number, admin_lane_wait(lane, 0), true /* is_front */,
                                   ret_point);
}

enum torc_status admin_history_read_head(struct admin_history_reader *reader, uint64_t number,
                                         struct admin_history_head *ret_head)
{
    struct admin_lane lane = {.fetcher = reader->fetcher};
    struct admin_history_point point;
    front_add(&lane, number);
    enum torc_status status = front_wait(reader, &lane, number, &point);
    if (status == TORC_OK)
        *ret_head = point.head;
    admin_lane_clear(&lane);
    return status;
}

/* Gets the first good head from `number` on, and before `end`. TORC_NOT_FOUND: there is none. */
static enum torc_status next_good_head(struct admin_history_reader *reader, uint64_t number,
                                       uint64_t end, struct admin_history_head *ret_head)
{
    while (number != 0 && number < end) {
        enum torc_status status = admin_history_read_head(reader, number, ret_head);
        if (!admin_history_is_damage(status))
            return status;
        status = admin_history_read_next(reader, number, &number);
        if (status != TORC_OK)
            return status;
    }
    return TORC_NOT_FOUND;
}

enum torc_status admin_history_find_time(struct admin_history_reader *reader,
                                         const struct admin_history_span *span, uint64_t time_ms,
                                         struct admin_history_head *ret_before,
                                         struct admin_history_head *ret_after)
{
    struct admin_history_head before = {.number = 0}, after = {.number = 0}, head;
    /* The good points before `first` are at or before the time, and those from `end` on are after it. */
    uint64_t first = span->kept.oldest, end = span->newest + 1;
    while (first < end) {
        uint64_t middle = first + (end - first) / 2;
        enum torc_status status = next_good_head(reader, middle, end, &head);
        if (status != TORC_OK && status != TORC_NOT_FOUND)
            return status;
        if (status == TORC_OK && head.time_ms <= time_ms) {
            before = head;
            first = head.number + 1;
        } else {
            after = status == TORC_OK ? head : after;
            end = middle;
        }
    }
    if (first <= span->newest && after.number != first) { /* This point may be the wanted one. */
        enum torc_status status = admin_history_read_head(reader, first, &after);
        if (status != TORC_OK)
            return status;
    }
    *ret_before = before;
    *ret_after = after;
    return TORC_OK;
}

/* ---- Summaries ---- */

struct summing {
    struct admin_history_reader *reader;
    uint64_t next, last; /* The points that are still to be given. */
    admin_history_summary_taker take;
    void *context;
};

static enum torc_status summary_give(struct summing *run,
                                     const struct admin_history_summary *summary)
{
    return admin_reader_goes_on(run->take(run->context, run->next++, summary));
}

/* Gives the points before `end`, each from its own front. */
static enum torc_status singles_give(struct summing *run, uint64_t end)
{
    struct admin_lane lane = {.fetcher = run->reader->fetcher};
    struct admin_history_point point;
    enum torc_status status = TORC_OK;
    end = end <= run->last ? end : run->last + 1;
    while (status == TORC_OK && run->next < end) {
        while (run->next + lane.count < end && admin_lane_has_room(&lane, 0))
            front_add(&lane, run->next + lane.count);
        status = front_wait(run->reader, &lane, run->next, &point);
        if (status == TORC_OK) {
            const struct admin_history_summary summary = admin_history_summary_of(&point.head);
            status = summary_give(run, &summary);
        } else if (admin_history_is_damage(status)) {
            status = summary_give(run, NULL);
        }
        admin_lane_pop(&lane);
    }
    admin_lane_clear(&lane);
    return status;
}

static enum torc_status carried_give(struct summing *run, const struct admin_history_point *whole)
{
    struct admin_history_summary summary;
    enum torc_status status = TORC_OK;
    for (size_t at = 0; status == TORC_OK && admin_history_summary_next(whole, &at, &summary);) {
        status = singles_give(run, summary.number);
        if (status == TORC_OK && summary.number == run->next && run->next <= run->last)
            status = summary_give(run, &summary);
    }
    return status;
}

enum torc_status admin_history_read_summaries(struct admin_history_reader *reader,
                                              const struct admin_history_span *span, uint64_t first,
                                              uint64_t last, admin_history_summary_taker take,
                                              void *context)
{
    enum { EVERY = ADMIN_HISTORY_WHOLE_EVERY };
    struct summing run = {reader, first, last, take, context};
    struct admin_lane lane = {.fetcher = reader->fetcher};
    struct admin_history_point point;
    enum torc_status status = TORC_OK;
    uint64_t whole = first - first % EVERY + EVERY, ahead = whole;
    for (; status == TORC_OK && run.next <= last && whole <= span->newest; whole += EVERY) {
        for (; ahead <= span->newest && ahead <= last + EVERY && admin_lane_has_room(&lane, 0);
             ahead += EVERY)
            front_add(&lane, ahead);
        status = front_wait(reader, &lane, whole, &point);
        if (status == TORC_OK)
            status = carried_give(&run, &point);
        if (status == TORC_OK || admin_history_is_damage(status))
            status = singles_give(&run, whole);
        admin_lane_pop(&lane);
    }
    admin_lane_clear(&lane);
    return status == TORC_OK ? singles_give(&run, last + 1) : status;
}
