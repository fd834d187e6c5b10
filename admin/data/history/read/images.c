/*
 * Reads the images of a state.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "admin/data/history/read/reader_int.h"
#include "lib/base/assert.h"
#include "ring/token.h"

struct reading {
    struct admin_history_reader *reader;
    const struct admin_history_state *state;
    const struct admin_history_visitor *visitor;
    uint32_t *vnodes; /* The wanted ones, in the order of their images. */
    size_t vnode_count;
    bool *is_needed; /* For each of the state's objects. */
    /* The lane has the needed objects from `at` on, and before `ahead`. */
    struct admin_lane lane;
    size_t at, ahead;
    bool is_open; /* The first one in the lane was checked. */
    struct admin_history_unpacker unpacker;
};

static int images_compare(const void *first, const void *second, void *vnodes)
{
    const struct admin_history_vnode *all = vnodes;
    const struct admin_history_image *a = &all[*(const uint32_t *)first].image;
    const struct admin_history_image *b = &all[*(const uint32_t *)second].image;
    if (a->point != b->point)
        return a->point < b->point ? -1 : 1;
    if (a->stream != b->stream)
        return a->stream < b->stream ? -1 : 1;
    if (a->offset != b->offset)
        return a->offset < b->offset ? -1 : 1;
    return (a > b) - (a < b);
}

static void reading_begin(struct reading *run, const bool *wanted)
{
    const struct base_allocator *allocator = base_allocator_system();
    const struct admin_history_state *state = run->state;
    TORC_ASSERT(state->vnode_count > 0);
    run->vnodes = base_alloc(allocator, state->vnode_count * sizeof(*run->vnodes));
    run->is_needed = base_alloc_zero(allocator, state->objects.count + 1);
    run->lane.fetcher = run->reader->fetcher;
    admin_history_unpacker_init(&run->unpacker, allocator);
    for (uint32_t vnode = 0; vnode < state->vnode_count; vnode++) {
        size_t first, count;
        if ((wanted != NULL && !wanted[vnode]) || state->vnodes[vnode].image.point == 0)
            continue;
        run->vnodes[run->vnode_count++] = vnode;
        count = admin_history_image_objects(state, &state->vnodes[vnode].image, &first);
        memset(run->is_needed + first, true, count);
    }
    qsort_r(run->vnodes, run->vnode_count, sizeof(*run->vnodes), images_compare, state->vnodes);
}

static void reading_end(struct reading *run)
{
    const struct base_allocator *allocator = base_allocator_system();
    admin_lane_clear(&run->lane);
    admin_history_unpacker_fini(&run->unpacker);
    base_free(allocator, run->vnodes, run->state->vnode_count * sizeof(*run->vnodes));
    base_free(allocator, run->is_needed, run->state->objects.count + 1);
}

/* Gets the bytes of a needed object. `at` must not fall from call to call. */
static enum torc_status object_open(struct reading *run, size_t at, const uint8_t **ret_bytes)
{
    const struct admin_history_objects *objects = &run->state->objects;
    for (; run->at < at; run->at++) {
        if (run->at < run->ahead && run->is_needed[run->at])
            admin_lane_pop(&run->lane);
        run->is_open = false;
    }
    for (run->ahead = run->ahead < at ? at : run->ahead; run->ahead < objects->count;
         run->ahead++) {
        const struct admin_history_object *object = &objects->at[run->ahead];
        if (!run->is_needed[run->ahead])
            continue;
        if (!admin_lane_has_room(&run->lane, object->size))
            break;
        admin_lane_add(&run->lane, admin_history_object_name(object), object->size,
                       false /* is_front */);
    }
    const struct admin_fetched *fetched = admin_lane_wait(&run->lane, 0);
    enum torc_status status =
        run->is_open ? TORC_OK : admin_reader_open_object(run->reader, &objects->at[at], fetched);
    run->is_open = true;
    *ret_bytes = fetched->bytes.data;
    return status;
}

static enum torc_status blame_image(struct reading *run, size_t at, uint32_t vnode)
{
    return admin_reader_blame(
        run->reader, TORC_DAMAGED, run->state->objects.at[at],
        admin_text("does not have the rows of vnode %" PRIu32 " that its point lists", vnode).text);
}

/* Gives the rows that end in this object, and counts them. */
static enum torc_status rows_give(struct reading *run, size_t at, uint32_t vnode, uint64_t *rows)
{
    const struct admin_history_visitor *visitor = run->visitor;
    const struct admin_history_image *image = &run->state->vnodes[vnode].image;
    const struct admin_history_object *object = &run->state->objects.at[at];
    unsigned bits = run->state->head.vnode_bits;
    const uint8_t *bytes;
    struct move_row row;
    if (at < run->at) /* Images overlap. */
        return blame_image(run, at, vnode);
    enum torc_status status = object_open(run, at, &bytes);
    if (status != TORC_OK)
        return status;
    uint64_t first = image->offset > object->offset ? image->offset - object->offset : 0;
    uint64_t end = image->offset + image->size - object->offset;
    end = end < object->size ? end : object->size;
    admin_history_unpacker_feed(&run->unpacker,
                                base_bytes_of(bytes + first, (size_t)(end - first)));
    while ((status = admin_history_unpacker_next(&run->unpacker, &row)) == TORC_OK) {
        if (!row.present || ring_vnode(ring_token(row.key, bits), bits) != vnode)
            break;
        if (visitor->row != NULL && !visitor->row(visitor->context, vnode, &row))
            return TORC_CLOSED;
        ++*rows;
    }
    return status == TORC_NOT_FOUND ? TORC_OK : blame_image(run, at, vnode);
}

static enum torc_status image_give(struct reading *run, uint32_t vnode)
{
    const struct admin_history_visitor *visitor = run->visitor;
    const struct admin_history_image *image = &run->state->vnodes[vnode].image;
    size_t first, count = admin_history_image_objects(run->state, image, &first);
    uint64_t rows = 0;
    for (size_t i = 0; i < count; i++) {
        enum torc_status status = rows_give(run, first + i, vnode, &rows);
        if (status != TORC_OK)
            return status;
    }
    if (count > 0 &&
        (rows != image->rows || !admin_history_unpacker_is_between_rows(&run->unpacker)))
        return blame_image(run, first + count - 1, vnode);
    return admin_reader_goes_on(visitor->image_end == NULL ||
                                visitor->image_end(visitor->context, vnode));
}

enum torc_status admin_history_read_images(struct admin_history_reader *reader,
                                           const struct admin_history_state *state,
                                           const bool *wanted,
                                           const struct admin_history_visitor *visitor)
{
    struct reading run = {.reader = reader, .state = state, .visitor = visitor};
    enum torc_status status = TORC_OK;
    reading_begin(&run, wanted);
    for (size_t i = 0; i < run.vnode_count && status == TORC_OK; i++)
        status = image_give(&run, run.vnodes[i]);
    reading_end(&run);
    return status;
}

/* ---- Looking for the objects ---- */

struct finding {
    struct reading *run;
    uint64_t point;
    enum torc_status status;
};

static void skip_unneeded(struct reading *run)
{
    while (run->at < run->state->objects.count && !run->is_needed[run->at])
        run->at++;
}

/* The objects of one point have the same cut, so their names come in the order of the state. */
static bool take_name(void *context, const char *name, uint64_t size)
{
    struct finding *finding = context;
    struct reading *run = finding->run;
    const struct admin_history_objects *objects = &run->state->objects;
    int order = strcmp(name, admin_history_object_name(&objects->at[run->at]).text);
    if (order != 0)
        return order < 0;
    finding->status = admin_reader_check_size(run->reader, &objects->at[run->at++], size);
    skip_unneeded(run);
    return finding->status == TORC_OK && run->at < objects->count &&
           objects->at[run->at].point == finding->point;
}

/* Passes the next needed object, and perhaps more of its point. */
static enum torc_status objects_find(struct reading *run)
{
    size_t at = run->at;
    const struct admin_history_object *object = &run->state->objects.at[at];
    struct finding finding = {run, object->point, TORC_OK};
    struct admin_history_name prefix = admin_history_object_name(object);
    *strchr(prefix.text, '-') = '\0';
    if (admin_objects_list(run->reader->objects,
                           (struct admin_objects_query){.prefix = prefix.text}, take_name,
                           &finding) != ADMIN_OBJECTS_OK)
        return ADMIN_FAIL_AS(TORC_IO, &run->reader->failure, "%s",
                             run->reader->objects->failure.text);
    return run->at > at ? finding.status
                        : admin_reader_blame(run->reader, TORC_NOT_FOUND, *object, "is missing");
}

enum torc_status admin_history_find_images(struct admin_history_reader *reader,
                                           const struct admin_history_state *state,
                                           const bool *wanted)
{
    struct reading run = {.reader = reader, .state = state};
    enum torc_status status = TORC_OK;
    reading_begin(&run, wanted);
    skip_unneeded(&run);
    while (status == TORC_OK && run.at < state->objects.count)
        status = objects_find(&run);
    reading_end(&run);
    return status;
}
