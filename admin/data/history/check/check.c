#include "admin/data/history/check/check.h"

#include <inttypes.h>

#include "admin/cli/progress.h"
#include "admin/cli/text.h"
#include "admin/data/history/check/compare.h"

struct seen { /* The last image that was found for a vnode. */
    struct admin_history_image image;
    bool is_bad;
    uint64_t sorted; /* The point of the last image whose rows went to the sorter. */
    uint64_t previous;
};

struct walk {
    struct admin_history_check *check;
    struct admin_history_state state; /* Empty from a bad point to the next whole one. */
    struct seen *seen;
    bool *is_new; /* The vnode's image is still to be read. */
    size_t vnode_count, bad_images;
    struct admin_ranges bad_points; /* Their changes cannot be read. */
    struct admin_history_object last_culprit;
    uint64_t number;             /* The last point that was begun. */
    struct base_builder objects; /* Its list of objects. */
    struct admin_sorter sorter;
    struct admin_progress progress;
    enum torc_status failure; /* Why a visitor has ended the walk. */
};

static uint64_t points_shown(const struct admin_history_check *check)
{
    return check->is_quiet ? 0 : check->points;
}

/* Images that several points list may share an object. */
static void damage_report(struct walk *walk)
{
    struct admin_history_check *check = walk->check;
    const struct admin_history_object culprit = admin_history_reader_culprit(check->reader);
    if (memcmp(&culprit, &walk->last_culprit, sizeof(culprit)) == 0)
        return;
    walk->last_culprit = culprit;
    admin_progress_break(&walk->progress);
    check->problem(check->context, &culprit, admin_history_reader_failure(check->reader));
}

/* Reads an object that the walk has left out because of damage before it. */
static enum torc_status object_check(struct walk *walk, const struct admin_history_object *object)
{
    enum torc_status status = admin_history_read_object(walk->check->reader, object);
    if (!admin_history_is_damage(status))
        return status;
    damage_report(walk);
    return TORC_OK;
}

/* ---- Images ---- */

static void seen_free(struct walk *walk)
{
    base_free(base_allocator_system(), walk->seen, walk->vnode_count * sizeof(*walk->seen));
    base_free(base_allocator_system(), walk->is_new, walk->vnode_count);
}

static bool images_note(struct walk *walk)
{
    const struct admin_history_state *state = &walk->state;
    bool has_new = false;
    bool are_checked = walk->check->resumes && walk->number == walk->check->span.kept.oldest;
    if (walk->vnode_count != state->vnode_count) {
        seen_free(walk);
        walk->vnode_count = state->vnode_count;
        walk->bad_images = 0;
        walk->seen =
            base_alloc_zero(base_allocator_system(), walk->vnode_count * sizeof(*walk->seen));
        walk->is_new = base_alloc_zero(base_allocator_system(), walk->vnode_count);
    }
    for (size_t i = 0; i < walk->vnode_count; i++) {
        const struct admin_history_vnode *vnode = &state->vnodes[i];
        struct seen *seen = &walk->seen[i];
        if (memcmp(&seen->image, &vnode->image, sizeof(seen->image)) == 0)
            continue;
        seen->previous = !seen->is_bad && vnode->gap <= seen->sorted ? seen->sorted : 0;
        seen->image = vnode->image;
        walk->bad_images -= seen->is_bad;
        seen->is_bad = false;
        walk->is_new[i] = vnode->image.point != 0 && !are_checked;
        has_new |= walk->is_new[i];
    }
    return has_new;
}

static bool sorts(const struct walk *walk, const struct seen *seen)
{
    return walk->check->space != NULL && seen->image.point > seen->sorted;
}

static bool image_row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct walk *walk = context;
    const struct seen *seen = &walk->seen[vnode];
    admin_progress_show(&walk->progress, points_shown(walk->check));
    return !sorts(walk, seen) ||
           admin_compare_row(&walk->sorter, vnode, seen->image.point, false /* is_change */, row);
}

static bool image_end(void *context, uint32_t vnode)
{
    struct walk *walk = context;
    struct seen *seen = &walk->seen[vnode];
    const struct admin_compared_image image = {
        .point = seen->image.point, .listed = walk->number, .previous = seen->previous};
    walk->is_new[vnode] = false;
    walk->check->images++;
    walk->check->bytes += seen->image.size;
    if (!sorts(walk, seen))
        return true;
    seen->sorted = image.point;
    return admin_compare_image(&walk->sorter, vnode, &image);
}

/* Gives up the new images that have bytes of the culprit, and checks their later objects. */
static enum torc_status images_give_up(struct walk *walk, struct admin_history_object culprit)
{
    const struct admin_history_state *state = &walk->state;
    enum torc_status status = TORC_OK;
    for (size_t vnode = 0; vnode < walk->vnode_count && status == TORC_OK; vnode++) {
        size_t first, count = admin_history_image_objects(state, &walk->seen[vnode].image, &first);
        bool is_hit = false;
        for (size_t i = first; walk->is_new[vnode] && i < first + count && status == TORC_OK; i++) {
            if (is_hit)
                status = object_check(walk, &state->objects.at[i]);
            is_hit |= memcmp(&state->objects.at[i], &culprit, sizeof(culprit)) == 0;
        }
        walk->is_new[vnode] &= !is_hit;
        walk->seen[vnode].is_bad |= is_hit;
        walk->bad_images += is_hit;
    }
    return status;
}

static enum torc_status images_check(struct walk *walk)
{
    struct admin_history_reader *reader = walk->check->reader;
    const struct admin_history_visitor visitor = {
        .row = image_row_take, .image_end = image_end, .context = walk};
    for (;;) {
        enum torc_status status =
            admin_history_read_images(reader, &walk->state, walk->is_new, &visitor);
        if (!admin_history_is_damage(status))
            return status;
        damage_report(walk);
        status = images_give_up(walk, admin_history_reader_culprit(reader));
        if (status != TORC_OK)
            return status;
    }
}

/* ---- Points ---- */

static bool point_begin(void *context, const struct admin_history_point *point)
{
    struct walk *walk = context;
    struct admin_history_check *check = walk->check;
    walk->number = point->head.number;
    walk->objects.size = 0;
    base_builder_append(&walk->objects, point->objects);
    admin_progress_show(&walk->progress, points_shown(check));
    check->points++;
    if (walk->state.head.number == 0 && point->head.last_whole != walk->number)
        return true;
    if (admin_history_read_apply(check->reader, &walk->state, point) != TORC_OK) {
        damage_report(walk);
        admin_history_state_fini(&walk->state);
        admin_ranges_add(&walk->bad_points, (struct admin_range){walk->number, walk->number});
    } else if (walk->number >= check->span.kept.oldest && images_note(walk)) {
        walk->failure = images_check(walk);
    }
    return walk->failure == TORC_OK;
}

static bool change_take(void *context, uint32_t vnode, const struct move_row *row)
{
    struct walk *walk = context;
    return walk->check->space == NULL ||
           admin_compare_row(&walk->sorter, vnode, walk->number, true /* is_change */, row);
}

static void point_lose(struct admin_history_check *check, uint64_t number)
{
    if (number < check->span.kept.oldest)
        return;
    check->last_lost = number;
    check->sound_from_ms = 0;
}

static bool point_end(void *context, const struct admin_history_point *point)
{
    struct walk *walk = context;
    const struct admin_history_head *head = &point->head;
    walk->check->bytes += head->number >= walk->check->span.kept.floor ? head->changes_size : 0;
    if (head->number < walk->check->span.kept.oldest || head->vnodes_missing > 0)
        return true;
    if (walk->state.head.number == 0 || walk->bad_images > 0 ||
        admin_ranges_meet(&walk->bad_points,
                          (struct admin_range){head->oldest_image, head->number})) {
        point_lose(walk->check, head->number);
        return true;
    }
    admin_ranges_add(&walk->check->restorable, (struct admin_range){head->number, head->number});
    if (walk->check->sound_from_ms == 0)
        walk->check->sound_from_ms = head->time_ms;
    if (walk->check->reach != NULL)
        walk->check->reach(walk->check->context, head->number);
    return true;
}

/* Notes the damage that has ended a walk, and gets the point to go on with. */
static enum torc_status damage_pass(struct walk *walk, enum torc_status damage, uint64_t *ret_next)
{
    struct admin_history_check *check = walk->check;
    const struct admin_history_object culprit = admin_history_reader_culprit(check->reader);
    const struct admin_history_point point = {.head.number = culprit.point,
                                              .objects = base_builder_bytes(&walk->objects)};
    struct admin_history_object object;
    enum torc_status status = TORC_OK;
    uint64_t next = culprit.point + 1;
    damage_report(walk);
    if (culprit.point != walk->number)
        admin_history_state_fini(&walk->state);
    for (size_t at = 0;
         culprit.size > 0 && status == TORC_OK && admin_history_object_next(&point, &at, &object);)
        status = object.offset > culprit.offset ? object_check(walk, &object) : TORC_OK;
    if (culprit.size == 0 && damage == TORC_NOT_FOUND)
        status = admin_history_read_next(check->reader, culprit.point, &next);
    next = next == 0 || next > check->span.newest ? check->span.newest + 1 : next;
    if (next > culprit.point + 1) {
        struct admin_text text =
            admin_text("the points after it, up to %" PRIu64 ", are missing too", next - 1);
        check->problem(check->context, &(struct admin_history_object){.point = next - 1},
                       text.text);
    }
    admin_ranges_add(&walk->bad_points, (struct admin_range){culprit.point, next - 1});
    point_lose(check, next - 1);
    *ret_next = next;
    return status;
}

/* The points before the floor stay only for the state, so their rows may be gone. */
static enum torc_status points_check(struct walk *walk)
{
    const struct admin_history_span *span = &walk->check->span;
    enum torc_status status = TORC_OK;
    for (uint64_t next = admin_history_first_point(span->kept);
         status == TORC_OK && next <= span->newest;) {
        bool has_rows = next >= span->kept.floor;
        uint64_t last = has_rows ? span->newest : span->kept.floor - 1;
        const struct admin_history_visitor visitor = {.begin = point_begin,
                                                      .row = has_rows ? change_take : NULL,
                                                      .end = point_end,
                                                      .context = walk};
        status = admin_history_read_changes(walk->check->reader, next, last, &visitor);
        next = last + 1;
        if (walk->failure != TORC_OK)
            return walk->failure;
        if (admin_history_is_damage(status))
            status = damage_pass(walk, status, &next);
    }
    return status;
}

/* The lost write may belong to any point between the images, so all points that use the older image are in doubt. */
static void comparison_take(void *context, uint32_t vnode, const struct admin_compared_image *image)
{
    struct walk *walk = context;
    struct admin_history_check *check = walk->check;
    admin_progress_show(&walk->progress, vnode);
    if (admin_ranges_meet(&walk->bad_points, (struct admin_range){image->previous, image->point}))
        return;
    check->compared_images++;
    if (image->differing_rows == 0)
        return;
    struct admin_text text = admin_text(
        "vnode %" PRIu32 ": its image of point %" PRIu64 " and the changes since do not give "
        "its image of point %" PRIu64 ". Rows that differ: %" PRIu64,
        vnode, image->previous, image->point, image->differing_rows);
    admin_progress_break(&walk->progress);
    check->problem(check->context, NULL, text.text);
    admin_ranges_remove(&check->restorable,
                        (struct admin_range){image->previous, image->listed - 1});
}

enum torc_status admin_history_check_run(struct admin_history_check *check)
{
    struct walk walk = {.check = check,
                        .objects = base_builder_empty(base_allocator_system()),
                        .sorter.space = check->space};
    admin_history_state_init(&walk.state, base_allocator_system());
    admin_progress_start(
        &walk.progress, stderr, "reading", "points",
        check->is_quiet ? 0 : check->span.newest + 1 - admin_history_first_point(check->span.kept));
    enum torc_status status = points_check(&walk);
    admin_progress_end(&walk.progress, points_shown(check));
    if (status == TORC_OK && check->space != NULL) {
        admin_progress_start(&walk.progress, stderr, "comparing", "vnodes", walk.vnode_count);
        status = admin_compare_run(&walk.sorter, comparison_take, &walk) ? TORC_OK : TORC_CLOSED;
        admin_progress_end(&walk.progress, walk.vnode_count);
    }
    admin_sorter_clear(&walk.sorter);
    seen_free(&walk);
    admin_ranges_free(&walk.bad_points);
    base_builder_fini(&walk.objects);
    admin_history_state_fini(&walk.state);
    return status;
}
