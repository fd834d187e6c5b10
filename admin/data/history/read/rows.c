/*
 * Reads all that makes a point: images, and the changes since each of them.
 */
#include "admin/data/history/read/reader_int.h"
#include "lib/base/assert.h"

struct filter {
    const struct admin_history_state *state;
    const bool *wanted;
    const struct admin_history_visitor *visitor;
    uint64_t number; /* That of the present point. */
    bool is_foreign;
};

static bool point_begin(void *context, const struct admin_history_point *point)
{
    struct filter *filter = context;
    const struct admin_history_visitor *visitor = filter->visitor;
    const struct admin_history_state *state = filter->state;
    filter->number = point->head.number;
    filter->is_foreign =
        point->head.vnode_bits != state->head.vnode_bits ||
        (filter->number == state->head.number && point->checksum != state->checksum);
    return !filter->is_foreign &&
           (visitor->begin == NULL || visitor->begin(visitor->context, point));
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    const struct filter *filter = context;
    const struct admin_history_visitor *visitor = filter->visitor;
    return (filter->wanted != NULL && !filter->wanted[vnode]) ||
           filter->number < filter->state->vnodes[vnode].image.point || visitor->row == NULL ||
           visitor->row(visitor->context, vnode, row);
}

static bool point_end(void *context, const struct admin_history_point *point)
{
    const struct admin_history_visitor *visitor = ((const struct filter *)context)->visitor;
    return visitor->end == NULL || visitor->end(visitor->context, point);
}

enum torc_status admin_history_read_rows(struct admin_history_reader *reader,
                                         const struct admin_history_state *state,
                                         const bool *wanted,
                                         const struct admin_history_visitor *visitor)
{
    struct filter filter = {.state = state, .wanted = wanted, .visitor = visitor};
    uint64_t first = state->head.number + 1;
    for (size_t i = 0; i < state->vnode_count; i++) {
        const struct admin_history_vnode *vnode = &state->vnodes[i];
        if (wanted != NULL && !wanted[i])
            continue;
        TORC_ASSERT(admin_history_vnode_is_complete(vnode));
        first = vnode->image.point < first ? vnode->image.point : first;
    }
    const struct admin_history_visitor filtered = {
        .begin = point_begin, .row = row_take, .end = point_end, .context = &filter};
    enum torc_status status = admin_history_read_images(reader, state, wanted, visitor);
    if (status == TORC_OK)
        status = admin_history_read_changes(reader, first, state->head.number, &filtered);
    if (filter.is_foreign)
        return admin_reader_blame(reader, TORC_DAMAGED, admin_reader_point(filter.number),
                                  "is from another archive");
    return status;
}
