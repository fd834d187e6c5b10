#include "router/transaction/state/workspace.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "lib/base/type.h"
#include "lib/collection/commands/call.h"
#include "lib/collection/head.h"
#include "router/courier/courier.h"
#include "router/transaction/state/pages.h"

enum {
    /* Ranges may take so much more memory than their string. Their commit then fits into a request as the string does. */
    RANGES_SLACK = 64 << 10,
    ASKED_SIZE_MAX = 512 << 10, /* Every request has room for so many bytes of positions. */
};

struct router_workspace router_workspace_empty(const struct base_allocator *allocator)
{
    return (struct router_workspace){.allocator = allocator,
                                     .by_key = base_hash_table_empty(allocator),
                                     .spare = base_builder_empty(allocator)};
}

static void pages_drop(struct router_workspace *space, struct router_row *row)
{
    space->size -= row->pages != NULL ? row->pages->size : 0;
    router_pages_free(row->pages);
    row->pages = NULL;
}

static void ranges_drop(struct router_row *row)
{
    if (row->extra == NULL)
        return;
    router_ranges_free(row->extra->ranges);
    row->extra->ranges = NULL;
}

/* The row has got its whole value at once. So it takes no more of transaction_size_max than if that had been asked for. */
static void ranges_forget(struct router_row *row)
{
    const struct router_row_extra *extra = row->extra;
    ranges_drop(row);
    if (extra == NULL || extra->watch.size > 0 || extra->has_gap || extra->heir != NULL ||
        memcmp(&extra->fields, &(struct router_fields){0}, sizeof(extra->fields)) != 0)
        return;
    base_free(row->space->allocator, row->extra, sizeof(*extra));
    row->space->size -= sizeof(*extra);
    row->extra = NULL;
}

void router_workspace_free_values(struct router_workspace *space)
{
    for (size_t i = 0; i < space->count; i++) {
        space->size -= space->rows[i]->value.capacity;
        base_builder_fini(&space->rows[i]->value);
        pages_drop(space, space->rows[i]);
        ranges_drop(space->rows[i]);
    }
    base_builder_fini(&space->spare);
}

void router_workspace_fini(struct router_workspace *space)
{
    router_workspace_free_values(space);
    for (size_t i = 0; i < space->count; i++) {
        struct router_row *row = space->rows[i];
        if (row->extra != NULL)
            base_free(space->allocator, row->extra, sizeof(*row->extra));
        base_free(space->allocator, row, sizeof(*row) + row->key.size);
    }
    base_array_free(space->allocator, space->rows, &space->capacity, sizeof(struct router_row *));
    base_hash_table_fini(&space->by_key);
}

/* ---- Rows ---- */

struct router_row *router_workspace_find(const struct router_workspace *space,
                                         struct base_bytes key)
{
    struct base_hash_search search = base_hash_table_search(&space->by_key, base_hash(key));
    while (base_hash_search_next(&search)) {
        struct router_row *row = search.item.pointer;
        if (base_bytes_equal(row->key, key))
            return row;
    }
    return NULL;
}

struct router_row *router_workspace_row(struct router_workspace *space, struct base_bytes key)
{
    struct router_row *row = router_workspace_find(space, key);
    if (row != NULL)
        return row;
    row = base_alloc(space->allocator, sizeof(*row) + key.size);
    *row = (struct router_row){.index = (uint32_t)space->count,
                               .value = base_builder_empty(space->allocator),
                               .key = base_bytes_of(row + 1, key.size),
                               .space = space};
    memcpy(row + 1, key.data, key.size);
    base_hash_table_add(&space->by_key, base_hash(key), base_hash_pointer(row));
    space->rows = base_array_reserve(space->allocator, space->rows, &space->capacity,
                                     space->count + 1, sizeof(struct router_row *));
    space->rows[space->count++] = row;
    space->size += sizeof(*row) + key.size;
    return row;
}

struct router_row_extra *router_row_edit_extra(struct router_row *row)
{
    if (row->extra == NULL) {
        row->extra = base_alloc_zero(row->space->allocator, sizeof(*row->extra));
        row->space->size += sizeof(*row->extra);
    }
    return row->extra;
}

void router_row_set_ahead(struct router_row *row, uint64_t ahead_ms)
{
    if (ahead_ms != router_row_extra(row)->fields.ahead_ms)
        router_row_edit_extra(row)->fields.ahead_ms = ahead_ms;
}

/* Call it before the row is written. */
static void write_note(struct router_row *row)
{
    struct router_workspace *space = row->space;
    if (row->is_noted)
        return;
    row->is_noted = true;
    row->lived = row->now.live;
    row->next_noted = NULL;
    *(space->noted != NULL ? &space->noted_last->next_noted : &space->noted) = row;
    space->noted_last = row;
}

void router_workspace_forget_writes(struct router_workspace *space)
{
    for (; space->noted != NULL; space->noted = space->noted->next_noted)
        space->noted->is_noted = false;
}

/* ---- The buffers of values ---- */

/* The whole buffer counts against transaction_size_max, so it must not double as other builders do. Eight steps
 * between two powers of two still keep the cost of many small appends linear. */
static size_t grown_capacity(size_t size)
{
    size_t step = 8;
    while (step <= size / 16)
        step *= 2;
    return (size + step - 1) / step * step;
}

/* Most values never grow, so the first buffer has no room to spare. */
static void buffer_reserve(struct base_builder *buffer, size_t size)
{
    if (size > buffer->capacity)
        base_builder_reserve(buffer, buffer->capacity == 0 ? size : grown_capacity(size));
}

/* A command may have doubled the buffer that it has borrowed. */
static void buffer_shrink(struct base_builder *buffer)
{
    const struct base_allocator *allocator = buffer->allocator;
    size_t capacity = grown_capacity(buffer->size);
    if (capacity == 0 || capacity >= buffer->capacity)
        return;
    buffer->data = allocator->resize(allocator->context, buffer->data, buffer->capacity, capacity);
    buffer->capacity = capacity;
}

static void value_set(struct router_workspace *space, struct router_row *row,
                      struct base_bytes bytes)
{
    space->size -= row->value.capacity;
    row->value.size = 0;
    buffer_reserve(&row->value, bytes.size);
    base_builder_append(&row->value, bytes);
    space->size += row->value.capacity;
    row->now.value = base_builder_bytes(&row->value);
}

/* ---- Collections ---- */

struct router_pages *router_workspace_pages(struct router_workspace *space, struct router_row *row)
{
    if (row->pages == NULL) {
        row->pages = router_pages_new(space->allocator);
        space->size += row->pages->size;
    }
    return row->pages;
}

enum torc_status router_workspace_page(struct router_workspace *space, struct router_row *row,
                                       uint64_t number, uint64_t size, struct base_bytes *ret_page)
{
    struct router_pages *pages = router_workspace_pages(space, row);
    space->size -= pages->size;
    enum torc_status status = router_pages_get(pages, number, size, ret_page);
    space->size += pages->size;
    if (status == TORC_IO)
        router_workspace_want(space, row, ROUTER_DEPTH_PAGES);
    return status;
}

static void head_set(struct router_workspace *space, struct router_row *row, struct base_bytes head)
{
    value_set(space, row, head);
    row->now.summary = collection_head_summary(head);
}

void router_workspace_change(struct router_workspace *space, struct router_row *row,
                             struct base_bytes changes, bool replaces, bool adds)
{
    struct collection_bundle bundle;
    bool is_read = collection_bundle_read(changes, &bundle);
    TORC_ASSERT(is_read);
    write_note(row);
    if (replaces) {
        pages_drop(space, row);
        row->now = (struct value_row){.live = true};
    }
    struct router_pages *pages = router_workspace_pages(space, row);
    pages->replaces |= replaces;
    pages->adds |= adds;
    space->size -= pages->size;
    router_pages_change(pages, &bundle);
    space->size += pages->size;
    space->copied += changes.size;
    head_set(space, row, bundle.head);
    row->written = row->was_put = true;
    row->keeps_value = false;
}

struct router_row *router_row_origin(const struct router_row *row)
{
    return row->now.summary != 0 && row->pages != NULL ? row->pages->origin : NULL;
}

bool router_row_has_heir(const struct router_row *row)
{
    const struct router_row *heir = router_row_extra(row)->heir;
    return heir != NULL && router_row_origin(heir) == row;
}

const struct router_row *router_row_to_read(const struct router_row *row)
{
    const struct router_row *origin = router_row_origin(row);
    return origin != NULL && row->wanted == ROUTER_DEPTH_PAGES ? origin : row;
}

void router_workspace_move_collection(struct router_row *from, struct router_row *to)
{
    struct router_workspace *space = from->space;
    struct router_pages *pages = router_workspace_pages(space, from);
    TORC_ASSERT(from != to && from->now.summary != 0 && !pages->replaces);
    if (pages->origin == NULL)
        pages->origin = from;
    TORC_ASSERT(
        pages->origin->observed); /* The commit must not take pages that have changed or gone. */
    router_row_edit_extra(pages->origin)->heir = to;
    write_note(to);
    pages_drop(space, to);
    to->pages = pages;
    from->pages = NULL;
    to->now = (struct value_row){.live = true, .expiry_ms = from->now.expiry_ms};
    head_set(space, to, from->now.value);
    to->written = to->was_put = true;
    to->keeps_value = false;
    to->has_timed_field = from->has_timed_field;
    router_workspace_erase(from);
}

/* Takes a FETCH's answer. If pages are still wanted, no command runs before they have come too. */
static bool collection_fill(struct router_workspace *space, struct router_row *row,
                            struct base_bytes bytes, bool has_head)
{
    struct collection_bundle bundle;
    if (!collection_bundle_read(bytes, &bundle))
        return false;
    if (!has_head)
        head_set(space, row, bundle.head);
    if (!has_head && bundle.garbage.size == COLLECTION_FETCH_TIME_SIZE) {
        struct router_fields *fields = &router_row_edit_extra(row)->fields;
        fields->first_ms = collection_head_times(bundle.head).first_ms;
        fields->judged_ms = base_get_le64(bundle.garbage.data);
    }
    if (bundle.pages.size == 0 && !has_head)
        return true;
    struct router_pages *pages = router_workspace_pages(space, row);
    space->size -= pages->size;
    router_pages_fill(pages, &bundle);
    space->size += pages->size;
    if (pages->wanted_count > 0)
        router_workspace_want(space, row, ROUTER_DEPTH_PAGES);
    return true;
}

/* ---- Large strings ---- */

static struct router_ranges *ranges_of(struct router_row *row)
{
    struct router_row_extra *extra = router_row_edit_extra(row);
    if (extra->ranges == NULL)
        extra->ranges = router_ranges_new(row->space->allocator, &row->space->size);
    return extra->ranges;
}

static bool ranges_fill(struct router_row *row, const struct wire_result *result)
{
    struct router_ranges *ranges = ranges_of(row);
    if (!router_row_is_partial(row)) {
        ranges->stored_size = base_get_le32(result->bytes.data);
        row->now =
            (struct value_row){.live = true,
                               .expiry_ms = row->keeps_value ? row->now.expiry_ms : result->number,
                               .value.size = ranges->stored_size};
    }
    return ranges->stored_size != 0 &&
           router_ranges_fill(ranges, base_bytes_of(result->bytes.data + WIRE_RANGES_TOTAL_SIZE,
                                                    result->bytes.size - WIRE_RANGES_TOTAL_SIZE));
}

/* The row was partial, and has got the stored string. From now on it is like any row that was read whole. */
static void ranges_merge(struct router_workspace *space, struct router_row *row)
{
    struct base_builder contents = base_builder_empty(space->allocator);
    router_ranges_changes(row->extra->ranges, &contents);
    uint64_t end = wire_contents_end(base_builder_bytes(&contents));
    const struct value_change change = {.kind = VALUE_CHANGE_RANGES,
                                        .size = end > row->value.size ? end : row->value.size,
                                        .patch = base_builder_bytes(&contents)};
    if (row->extra->ranges->is_written) {
        space->size -= row->value.capacity;
        buffer_reserve(&row->value, change.size);
        space->size += row->value.capacity;
        value_patch(&change, row->value.data, row->value.size);
        row->value.size = change.size;
        row->now.value = base_builder_bytes(&row->value);
        row->keeps_value = false;
        row->was_put = true;
    }
    base_builder_fini(&contents);
    ranges_drop(row);
}

void router_workspace_write_range(struct router_workspace *space, struct router_row *row,
                                  uint64_t offset, struct base_bytes bytes)
{
    TORC_ASSERT(router_row_is_partial(row) && row->observed && row->space == space);
    struct router_ranges *ranges = row->extra->ranges;
    size_t old_size = row->now.value.size;
    write_note(row);
    router_ranges_write(ranges, offset, bytes);
    row->written = row->keeps_value = true;
    if (offset + bytes.size > old_size)
        row->now.value.size = offset + bytes.size;
    /* The shard writes a piece around the bytes, and the zeros before them. But never more than the string. */
    size_t size = space->whole_size_max + bytes.size + (offset > old_size ? offset - old_size : 0);
    if (size > row->now.value.size - ranges->rewritten_size)
        size = row->now.value.size - ranges->rewritten_size;
    ranges->rewritten_size += size;
    space->rewritten_size += size;
}

/* Call it when a write of a whole row adds so many zeros. */
static void gap_note(struct router_row *row, size_t size)
{
    if (size > row->space->whole_size_max)
        router_row_edit_extra(row)->has_gap = true;
}

/* ---- Reading ---- */

void router_workspace_want(struct router_workspace *space, struct router_row *row,
                           enum router_depth depth)
{
    row->spares_string &= depth < ROUTER_DEPTH_VALUE;
    if (depth <= row->wanted)
        return;
    if (row->wanted == row->read) {
        row->next_wanted = NULL;
        *(space->wanted != NULL ? &space->wanted_last->next_wanted : &space->wanted) = row;
        space->wanted_last = row;
    }
    row->wanted = (uint8_t)depth;
}

/* If another command wants a range of the same row, it finds the row partial, and asks again. */
void router_workspace_want_head(struct router_workspace *space, struct router_row *row)
{
    if (row->wanted >= ROUTER_DEPTH_VALUE || router_row_is_replaced(row) ||
        router_row_is_partial(row))
        return;
    bool spares_string = router_row_extra(row)->ranges == NULL;
    router_workspace_want(space, row, ROUTER_DEPTH_VALUE);
    row->spares_string = spares_string;
}

/* Returns how much of a row must be read whose size is not known yet. */
static enum router_depth first_range_ask(struct router_row *row, struct wire_positions positions)
{
    if (positions.last < 0 || positions.first <= positions.last)
        router_ranges_ask(ranges_of(row), positions);
    return ROUTER_DEPTH_RANGES;
}

/* The same for a large string whose size is known. A block takes up to twice the memory of its bytes. */
static enum router_depth later_range_ask(struct router_row *row, struct wire_positions positions,
                                         size_t written_size)
{
    struct router_ranges *ranges = ranges_of(row);
    struct value_range range = value_range_clip(positions.first, positions.last,
                                                row->now.value.size, false /* in order */);
    if (ranges->stored_size == 0)
        ranges->stored_size = row->now.value.size;
    size_t added_size = written_size + (router_ranges_have(ranges, range) ? 0 : range.count);
    if (ranges->size + 2 * added_size > ranges->stored_size + RANGES_SLACK)
        return ROUTER_DEPTH_VALUE;
    return router_ranges_need(ranges, range) ? ROUTER_DEPTH_NONE : ROUTER_DEPTH_RANGES;
}

void router_workspace_want_range(struct router_workspace *space, struct router_row *row,
                                 struct wire_positions positions, size_t written_size)
{
    enum router_depth depth = ROUTER_DEPTH_VALUE;
    if (row->wanted >= ROUTER_DEPTH_VALUE || router_row_is_replaced(row))
        return;
    if (row->read == ROUTER_DEPTH_NONE)
        depth = first_range_ask(row, positions);
    else if (row->now.summary == 0 && row->now.value.size > space->whole_size_max)
        depth = later_range_ask(row, positions, written_size);
    const struct router_ranges *ranges = router_row_extra(row)->ranges;
    router_workspace_want(space, row,
                          ranges != NULL && ranges->asked.size > ASKED_SIZE_MAX ? ROUTER_DEPTH_VALUE
                                                                                : depth);
}

void router_row_recall(const struct router_row *row, enum router_depth depth,
                       struct base_builder *ops)
{
    const struct router_ranges *ranges = router_row_extra(row)->ranges;
    struct base_builder positions = base_builder_empty(row->space->allocator);
    struct wire_op op = {.type = depth >= ROUTER_DEPTH_VALUE ? WIRE_OP_GET : WIRE_OP_STAT,
                         .key = row->key};
    if (depth == ROUTER_DEPTH_RANGES || (depth == ROUTER_DEPTH_STAT && ranges != NULL)) {
        if (ranges != NULL)
            router_ranges_recall(ranges, &positions);
        op.type = WIRE_OP_FETCH_RANGES;
        op.value = base_builder_bytes(&positions);
    }
    router_ops_append(ops, &op);
    base_builder_fini(&positions);
}

void router_workspace_want_again(struct router_workspace *space, const struct wire_op *op)
{
    struct router_row *row = router_workspace_row(space, op->key);
    struct wire_positions positions;
    if (op->type != WIRE_OP_FETCH_RANGES) {
        router_workspace_want(space, row,
                              op->type == WIRE_OP_GET || op->type == WIRE_OP_PUT
                                  ? ROUTER_DEPTH_VALUE
                                  : ROUTER_DEPTH_STAT);
        return;
    }
    router_workspace_want(space, row, ROUTER_DEPTH_RANGES);
    for (size_t cursor = 0; wire_positions_next(op->value, &cursor, &positions);)
        router_workspace_want_range(space, row, positions, 0 /* bytes to write */);
}

static enum router_depth depth_for(const struct wire_op *op)
{
    bool sets_expiry = op->type == WIRE_OP_EXPIRE || op->type == WIRE_OP_PERSIST;
    return value_op_use(op) == VALUE_USE_HEAD || (sets_expiry && !wire_op_answers_value(op))
               ? ROUTER_DEPTH_STAT
               : ROUTER_DEPTH_VALUE;
}

/* For a row that is not replaced. */
static void stored_want(struct router_workspace *space, struct router_row *row,
                        const struct wire_op *op)
{
    struct wire_positions positions;
    if (row->wanted >= ROUTER_DEPTH_VALUE)
        return;
    if (value_op_positions(op, &positions))
        router_workspace_want_range(space, row, positions, op->value.size);
    else
        router_workspace_want(space, row, depth_for(op));
}

void router_workspace_want_for(struct router_workspace *space, const struct wire_op *op)
{
    struct router_row *row = router_workspace_row(space, op->key);
    /* Only a read brings the clock of the key's group. */
    if (row->clock == 0 && op->expiry_mode >= WIRE_EXPIRY_RELATIVE)
        router_workspace_want(space, row, ROUTER_DEPTH_STAT);
    if (!router_row_is_replaced(row) && !value_op_is_blind(&space->run, op))
        stored_want(space, row, op);
}

void router_row_renew(struct router_row *row, const struct wire_result *result)
{
    if (!router_row_is_partial(row) ||
        (result->kind != WIRE_RESULT_NIL && result->version == row->version) || row->written ||
        (row->observed && !TORC_MUTANT(RANGES_MIX_VERSIONS)))
        return;
    /* The result lacks the bytes of the earlier reads. A writer might outdate them again each time. */
    if (result->kind == WIRE_RESULT_RANGES && row->extra->ranges->has_bytes &&
        !TORC_MUTANT(RANGES_MIX_VERSIONS))
        return;
    ranges_drop(row);
    row->read = ROUTER_DEPTH_NONE;
}

bool router_workspace_fill(struct router_workspace *space, struct router_row *row,
                           const struct wire_result *result, uint64_t clock)
{
    bool live = result->kind != WIRE_RESULT_NIL, was_partial = router_row_is_partial(row);
    const struct router_row *read = router_row_to_read(row);
    /* The commit checks only the first version, and a SWAPDB may bring that one back. */
    if (read->read != ROUTER_DEPTH_NONE && (!live || result->version != read->version) &&
        !TORC_MUTANT(SECOND_READ_TRUSTED))
        return false;
    if (row->wanted == ROUTER_DEPTH_PAGES) {
        row->wanted = row->read;
        return result->kind == WIRE_RESULT_COLLECTION &&
               collection_fill(space, row, result->bytes, true /* has_head */);
    }
    if (row->read == ROUTER_DEPTH_NONE) {
        row->was_live = live;
        row->stored_expiry_ms = live ? result->number : 0;
        row->version = result->version;
        row->clock = row->written && row->clock != 0 ? row->clock : clock;
    }
    if (result->kind == WIRE_RESULT_RANGES)
        row->wanted = ROUTER_DEPTH_STAT;
    else if (row->wanted == ROUTER_DEPTH_RANGES)
        row->wanted = ROUTER_DEPTH_VALUE;
    row->spares_string = false;
    row->wanted = row->read = live ? row->wanted : ROUTER_DEPTH_VALUE;
    if (router_row_is_replaced(row))
        return true;
    if (result->kind == WIRE_RESULT_RANGES)
        return ranges_fill(row, result);
    row->now = (struct value_row){
        .live = live, .expiry_ms = row->keeps_value ? row->now.expiry_ms : result->number};
    if (result->kind == WIRE_RESULT_COLLECTION)
        return collection_fill(space, row, result->bytes, false /* has_head */);
    if (result->kind == WIRE_RESULT_STAT && row->read == ROUTER_DEPTH_STAT) {
        uint64_t summary = base_get_le64(result->bytes.data);
        if (base_summary_type(summary) == BASE_TYPE_STRING)
            row->now.value.size = (size_t)summary;
        else
            row->now.summary = summary;
        return true;
    }
    value_set(space, row, result->bytes);
    if (was_partial)
        ranges_merge(space, row);
    else
        ranges_forget(row);
    return true;
}

/* ---- WATCH ---- */

static struct wire_op check_of(struct base_bytes watch)
{
    struct wire_op check;
    bool more = wire_op_next(&(struct wire_request){.ops = watch}, &(size_t){0}, &check);
    TORC_ASSERT(more);
    return check;
}

bool router_workspace_is_as_watched(const struct router_workspace *space, struct base_bytes watch)
{
    struct wire_op check = check_of(watch);
    const struct router_row *row = router_workspace_find(space, check.key);
    /* Deleting an absent key is no change. A run reads the watched keys first, so was_live is known. */
    if (row->written && (row->was_live || row->was_put) && !TORC_MUTANT(WATCH_IGNORES_BATCH))
        return false;
    return check.condition == WIRE_IF_ABSENT ? !row->was_live : row->version == check.a;
}

/* Returns true if `a` cannot hold unless `b` does. The row must be as both want it. */
static bool implies(struct wire_op a, struct wire_op b)
{
    return a.b != b.b ? a.b < b.b : a.a <= b.a;
}

void router_workspace_watch(struct router_workspace *space, struct base_bytes watch)
{
    struct router_row *row = router_workspace_find(space, check_of(watch).key);
    struct router_row_extra *extra = router_row_edit_extra(row);
    row->observed = true;
    if (extra->watch.size == 0 || implies(check_of(watch), check_of(extra->watch)))
        extra->watch = watch;
}

/* ---- Writing ---- */

void router_workspace_erase(struct router_row *row)
{
    write_note(row);
    row->written = true;
    row->keeps_value = false;
    row->now = (struct value_row){.live = false};
}

struct base_builder router_workspace_lend(struct router_workspace *space, struct router_row *row)
{
    struct base_builder value = row->value;
    TORC_ASSERT(router_row_is_replaced(row) || row->read == ROUTER_DEPTH_VALUE);
    row->observed |= !row->written;
    space->size -= value.capacity;
    value.size = row->now.value.size; /* A deleted key keeps its buffer. */
    return value;
}

void router_workspace_take_back(struct router_workspace *space, struct router_row *row,
                                struct base_builder value, bool changed)
{
    if (changed)
        buffer_shrink(&value);
    space->size += value.capacity;
    if (!changed)
        return;
    write_note(row);
    space->copied += value.size - row->now.value.size;
    if (value.size > row->now.value.size)
        gap_note(row, value.size - row->now.value.size);
    row->value = value;
    row->written = row->was_put = true;
    row->keeps_value = false;
    row->now = (struct value_row){.live = true,
                                  .expiry_ms = row->now.live ? row->now.expiry_ms : 0,
                                  .value = base_builder_bytes(&value)};
}

void router_workspace_move(struct router_row *from, struct router_row *to)
{
    struct base_builder value = from->value;
    TORC_ASSERT(to->written);
    if (to->now.live) { /* If not, its expiry has passed. */
        from->value = to->value;
        to->value = value;
        to->now.value = from->now.value;
    }
    router_workspace_erase(from);
}

/* ---- The row interface ---- */

/* The context of one operation. */
struct row_run {
    struct router_workspace *space;
    const struct wire_op *op;
    struct router_row *row;
    size_t old_size;
};

/* Gives an operation on a range the bytes that it reads of a partial row. Such an operation asks for no room, so they
 * are copied to the spare buffer. False: it is another operation, or bytes are missing. */
static bool window_get(const struct row_run *at, struct value_row *ret_row)
{
    struct router_row *row = at->row;
    struct value_range range = value_op_reads(at->op, row->now.value.size);
    if (row->wanted != row->read || !value_op_positions(at->op, &(struct wire_positions){0, 0}))
        return false;
    base_builder_clear(&at->space->spare);
    uint8_t *window = base_builder_grow(&at->space->spare, range.count + 1);
    if (!router_ranges_read(row->extra->ranges, range, window))
        return false;
    row->observed = true;
    *ret_row = row->now;
    ret_row->value.data = window;
    ret_row->value_at = range.first;
    return true;
}

static enum value_status row_get(void *context, struct base_bytes, enum value_use use,
                                 struct value_row *ret_row)
{
    struct row_run *at = context;
    struct router_row *row = at->row;
    (void)use; /* A change of the expiry needs less here than in a shard. */
    if (router_row_is_partial(row) && window_get(at, ret_row))
        return VALUE_OK;
    if (!router_row_is_replaced(row))
        stored_want(at->space, row, at->op);
    if (row->wanted != row->read)
        return VALUE_MISSING;
    if (router_row_is_partial(row) && window_get(at, ret_row)) /* It has become partial only now. */
        return VALUE_OK;
    row->observed |= !row->written;
    *ret_row = row->now;
    at->old_size = ret_row->value.size;
    return VALUE_OK;
}

static uint8_t *row_room(void *context, size_t size)
{
    struct router_workspace *space = ((struct row_run *)context)->space;
    base_builder_clear(&space->spare);
    buffer_reserve(&space->spare, size + 1);
    return base_builder_grow(&space->spare, size + 1);
}

/* The result may point to the old value, so only a change of a range may move that. */
static void row_put(void *context, struct base_bytes, const struct value_change *change)
{
    const struct row_run *at = context;
    struct router_workspace *space = at->space;
    struct router_row *row = at->row;
    struct base_builder before = row->value;
    TORC_ASSERT(change->kind != VALUE_CHANGE_RANGES); /* No command has that operation. */
    if (change->kind == VALUE_CHANGE_RANGE && router_row_is_partial(row)) {
        router_workspace_write_range(space, row, change->patch_at, change->patch);
        return;
    }
    write_note(row);
    row->keeps_value = change->kind == VALUE_CHANGE_EXPIRY && !router_row_is_replaced(row);
    if (row->keeps_value) {
        row->written = true;
        row->now.expiry_ms = change->expiry_ms;
        return;
    }
    if (change->kind == VALUE_CHANGE_RANGE) {
        buffer_reserve(&row->value, change->size > 0 ? change->size : 1); /* Never NULL. */
        value_patch(change, row->value.data, at->old_size);
        if (change->patch_at > at->old_size)
            gap_note(row, change->patch_at - at->old_size);
    } else if (change->kind == VALUE_CHANGE_WHOLE) {
        row->value = space->spare;
        space->spare = before;
    }
    row->value.size = change->size;
    space->size = space->size - before.capacity + row->value.capacity;
    row->written = row->was_put = true;
    row->now =
        (struct value_row){.live = true,
                           .expiry_ms = change->expiry_ms,
                           .value = base_builder_bytes(&row->value),
                           .summary = change->kind == VALUE_CHANGE_EXPIRY ? row->now.summary : 0};
}

static void row_delete(void *context, struct base_bytes)
{
    router_workspace_erase(((struct row_run *)context)->row);
}

const struct wire_result *router_workspace_run(struct router_workspace *space,
                                               const struct wire_op *op, uint32_t value_size_max)
{
    static const struct value_rows rows = {row_get, row_room, row_put, row_delete};
    struct row_run at = {.space = space, .op = op, .row = router_workspace_row(space, op->key)};
    struct value_run *run = &space->run;
    *run = (struct value_run){.rows = &rows,
                              .context = &at,
                              .clock = at.row->clock,
                              .value_size_max = value_size_max,
                              .keeps_expired = space->keeps_expired,
                              .values_left = SIZE_MAX};
    enum value_status status = value_op_run(run, op);
    run->context = NULL;
    if (status == VALUE_MISSING)
        return NULL;
    space->copied += run->work;
    return &run->result;
}

bool router_workspace_holds(struct router_workspace *space, const struct wire_op *check)
{
    struct router_row *row = router_workspace_find(space, check->key);
    TORC_ASSERT(row->written || row->read != ROUTER_DEPTH_NONE);
    row->observed |= !row->written;
    return value_op_holds(check, &row->now);
}

void router_workspace_check(const struct router_workspace *space, bool has_all_answers)
{
    size_t unread_count = 0, wanted_count = 0;
    TORC_ASSERT(space->by_key.count == space->count);
    for (size_t i = 0; i < space->count; i++) {
        const struct router_row *row = space->rows[i];
        TORC_ASSERT(row->index == i && row->space == space);
        TORC_ASSERT(row->read <= row->wanted && row->read != ROUTER_DEPTH_PAGES);
        TORC_ASSERT(row->read != ROUTER_DEPTH_RANGES);
        TORC_ASSERT(!router_row_is_partial(row) || !row->extra->ranges->is_written ||
                    row->observed);
        TORC_ASSERT(row->written || (!row->keeps_value && !row->was_put));
        TORC_ASSERT(row->observed || router_row_extra(row)->watch.size == 0);
        unread_count += row->wanted != row->read;
    }
    for (const struct router_row *row = space->wanted; row != NULL; row = row->next_wanted) {
        wanted_count++;
        TORC_ASSERT(wanted_count <= unread_count);
        TORC_ASSERT(row->wanted != row->read);
        TORC_ASSERT((row->next_wanted == NULL) == (row == space->wanted_last));
    }
    /* A row that is neither in the list nor being read would never come. */
    TORC_ASSERT(wanted_count == unread_count || !has_all_answers);
}
