/*
 * Walks over points in their order: for their changes, or to build a state.
 */
#include <inttypes.h>

#include "admin/data/history/read/reader_int.h"
#include "ring/token.h"

struct walk {
    struct admin_history_reader *reader;
    const struct admin_history_visitor *visitor;
    uint64_t number, last; /* The first in `points`, and the last of the walk. */
    struct admin_lane points, rows;
    /* So many points from `number` on have all their objects in `rows`, or are through. The next one has those
     * before `cursor`. */
    size_t planned, cursor;
    struct admin_history_point next;
    bool has_next;
    struct admin_history_unpacker unpacker;
};

/* Asks for the objects of the coming points, as far as the lane has room. It stops at a bad point, which the walk
 * reports when it gets there. */
static void objects_plan(struct walk *walk)
{
    struct admin_history_object object;
    while (walk->planned < walk->points.count) {
        if (!walk->has_next) {
            /* Waiting for the newest request would leave all threads idle. */
            if (!admin_lane_is_ready(&walk->points, walk->planned))
                return;
            const struct admin_fetched *fetched = admin_lane_wait(&walk->points, walk->planned);
            if (admin_history_point_read(base_builder_bytes(&fetched->bytes), &walk->next) !=
                TORC_OK)
                return;
            walk->has_next = true;
            walk->cursor = 0;
        }
        for (size_t cursor = walk->cursor; admin_history_object_next(&walk->next, &cursor, &object);
             walk->cursor = cursor) {
            if (!admin_lane_has_room(&walk->rows, object.size))
                return;
            admin_lane_add(&walk->rows, admin_history_object_name(&object), object.size,
                           false /* is_front */);
        }
        walk->has_next = false;
        walk->planned++;
    }
}

static enum torc_status rows_give(struct walk *walk, struct base_bytes bytes, uint32_t vnode_bits,
                                  struct admin_history_object source)
{
    const struct admin_history_visitor *visitor = walk->visitor;
    struct move_row row;
    enum torc_status status;
    admin_history_unpacker_feed(&walk->unpacker, bytes);
    while ((status = admin_history_unpacker_next(&walk->unpacker, &row)) == TORC_OK) {
        uint32_t vnode = ring_vnode(ring_token(row.key, vnode_bits), vnode_bits);
        if (!visitor->row(visitor->context, vnode, &row))
            return TORC_CLOSED;
    }
    if (status == TORC_NOT_FOUND &&
        (source.size > 0 || admin_history_unpacker_is_between_rows(&walk->unpacker)))
        return TORC_OK;
    return admin_reader_blame(walk->reader, TORC_DAMAGED, source, "has a row that does not decode");
}

static enum torc_status changes_give(struct walk *walk, const struct admin_history_point *point)
{
    struct admin_history_object object;
    uint32_t bits = point->head.vnode_bits;
    objects_plan(walk);
    for (size_t cursor = 0; admin_history_object_next(point, &cursor, &object);) {
        objects_plan(walk);
        const struct admin_fetched *fetched = admin_lane_wait(&walk->rows, 0);
        enum torc_status status = admin_reader_open_object(walk->reader, &object, fetched);
        if (status == TORC_OK)
            status = rows_give(walk, base_builder_bytes(&fetched->bytes), bits, object);
        if (status != TORC_OK)
            return status;
        admin_lane_pop(&walk->rows);
    }
    return rows_give(walk, point->last_rows, bits, admin_reader_point(walk->number));
}

static enum torc_status point_visit(struct walk *walk, const struct admin_history_point *point)
{
    const struct admin_history_visitor *visitor = walk->visitor;
    enum torc_status status =
        admin_reader_goes_on(visitor->begin == NULL || visitor->begin(visitor->context, point));
    if (status == TORC_OK && visitor->row != NULL)
        status = changes_give(walk, point);
    if (status == TORC_OK && visitor->end != NULL)
        status = admin_reader_goes_on(visitor->end(visitor->context, point));
    return status;
}

static enum torc_status blame_order(struct admin_history_reader *reader, uint64_t number)
{
    return admin_reader_blame(reader, TORC_FOREIGN, admin_reader_point(number),
                              admin_text("does not follow point %" PRIu64
                                         ": one of the two is from another archive",
                                         number - 1)
                                  .text);
}

static enum torc_status walk_run(struct walk *walk)
{
    struct admin_history_point point;
    for (uint64_t checksum = 0; walk->number <= walk->last; walk->number++) {
        while (walk->number + walk->points.count <= walk->last &&
               admin_lane_has_room(&walk->points, ADMIN_HISTORY_INLINE_SIZE_MAX))
            admin_lane_add(&walk->points,
                           admin_history_point_name(walk->number + walk->points.count),
                           ADMIN_HISTORY_INLINE_SIZE_MAX, false /* is_front */);
        enum torc_status status =
            admin_reader_open_point(walk->reader, walk->number, admin_lane_wait(&walk->points, 0),
                                    false /* is_front */, &point);
        if (status != TORC_OK)
            return status;
        if (checksum != 0 && point.head.previous != 0 && point.head.previous != checksum)
            return blame_order(walk->reader, walk->number);
        checksum = point.checksum;
        status = point_visit(walk, &point);
        if (status != TORC_OK)
            return status;
        walk->has_next = walk->has_next && walk->planned > 0;
        walk->planned -= walk->planned > 0;
        admin_lane_pop(&walk->points);
    }
    return TORC_OK;
}

enum torc_status admin_history_read_changes(struct admin_history_reader *reader, uint64_t first,
                                            uint64_t last,
                                            const struct admin_history_visitor *visitor)
{
    struct walk walk = {.reader = reader,
                        .visitor = visitor,
                        .number = first,
                        .last = last,
                        .points.fetcher = reader->fetcher,
                        .rows.fetcher = reader->fetcher};
    admin_history_unpacker_init(&walk.unpacker, base_allocator_system());
    enum torc_status status = walk_run(&walk);
    admin_history_unpacker_fini(&walk.unpacker);
    admin_lane_clear(&walk.rows);
    admin_lane_clear(&walk.points);
    return status;
}

/* ---- States ---- */

enum torc_status admin_history_read_apply(struct admin_history_reader *reader,
                                          struct admin_history_state *state,
                                          const struct admin_history_point *point)
{
    enum torc_status status = admin_history_state_apply(state, point);
    if (status == TORC_FOREIGN)
        return blame_order(reader, point->head.number);
    return status == TORC_OK
               ? TORC_OK
               : admin_reader_blame(reader, status, admin_reader_point(point->head.number),
                                    "describes an impossible state");
}

struct building {
    struct admin_history_reader *reader;
    struct admin_history_state *state;
    enum torc_status status;
};

static bool point_apply(void *context, const struct admin_history_point *point)
{
    struct building *building = context;
    building->status = admin_history_read_apply(building->reader, building->state, point);
    return building->status == TORC_OK;
}

enum torc_status admin_history_read_state(struct admin_history_reader *reader, uint64_t number,
                                          struct admin_history_state *state)
{
    struct building building = {reader, state, TORC_OK};
    struct admin_history_head head = {.last_whole = 0};
    uint64_t first = state->head.number + 1;
    if (first == 1 || first > number + 1 || first < number) {
        enum torc_status status = admin_history_read_head(reader, number, &head);
        if (status != TORC_OK)
            return status;
    }
    if (first < head.last_whole || first > number + 1)
        first = head.last_whole;
    const struct admin_history_visitor visitor = {.begin = point_apply, .context = &building};
    enum torc_status status = admin_history_read_changes(reader, first, number, &visitor);
    return status == TORC_CLOSED ? building.status : status;
}
