#include "admin/data/points/state.h"

#include "lib/base/assert.h"
#include "lib/base/search.h"
#include "ring/token.h"

struct admin_history_summary admin_history_summary_of(const struct admin_history_head *head)
{
    return (struct admin_history_summary){.number = head->number,
                                          .time_ms = head->time_ms,
                                          .interval_ms = head->interval_ms,
                                          .keys = head->keys,
                                          .changed_keys = head->changed_keys,
                                          .deleted_keys = head->deleted_keys,
                                          .changes_size = head->changes_size,
                                          .vnodes_missing = head->vnodes_missing};
}

void admin_history_state_init(struct admin_history_state *state,
                              const struct base_allocator *allocator)
{
    memset(state, 0, sizeof(*state));
    state->allocator = allocator;
    state->users = state->notes = base_builder_empty(allocator);
}

void admin_history_state_fini(struct admin_history_state *state)
{
    const struct base_allocator *allocator = state->allocator;
    base_free(allocator, state->vnodes, state->vnode_count * sizeof(*state->vnodes));
    base_array_free(allocator, state->journals, &state->journal_capacity, sizeof(*state->journals));
    base_array_free(allocator, state->objects.at, &state->objects.capacity,
                    sizeof(*state->objects.at));
    base_builder_fini(&state->users);
    base_builder_fini(&state->notes);
    admin_history_state_init(state, allocator);
}

void admin_history_state_begin(struct admin_history_state *state, uint32_t vnode_bits)
{
    TORC_ASSERT(state->vnodes == NULL);
    TORC_ASSERT(vnode_bits <= RING_VNODE_BITS_MAX);
    state->head.vnode_bits = vnode_bits;
    state->vnode_count = (size_t)1 << vnode_bits;
    state->vnodes = base_alloc_zero(state->allocator, state->vnode_count * sizeof(*state->vnodes));
}

void admin_history_state_copy(struct admin_history_state *to,
                              const struct admin_history_state *from)
{
    TORC_ASSERT(to != from);
    admin_history_state_fini(to);
    if (from->vnodes != NULL) {
        admin_history_state_begin(to, from->head.vnode_bits);
        memcpy(to->vnodes, from->vnodes, to->vnode_count * sizeof(*to->vnodes));
    }
    to->head = from->head;
    to->checksum = from->checksum;
    admin_history_state_set_journals(to, from->journals, from->journal_count);
    base_builder_append(&to->users, base_builder_bytes(&from->users));
    base_builder_append(&to->notes, base_builder_bytes(&from->notes));
    to->objects.count = from->objects.count;
    if (from->objects.count > 0) {
        to->objects.at = base_array_reserve(to->allocator, NULL, &to->objects.capacity,
                                            from->objects.count, sizeof(*to->objects.at));
        memcpy(to->objects.at, from->objects.at, from->objects.count * sizeof(*to->objects.at));
    }
    memcpy(to->recent, from->recent, from->recent_count * sizeof(*to->recent));
    to->recent_count = from->recent_count;
}

void admin_history_state_set_journals(struct admin_history_state *state,
                                      const struct admin_history_journal *journals, size_t count)
{
    for (size_t i = 1; i < count; i++)
        TORC_ASSERT(journals[i - 1].shard < journals[i].shard);
    state->journal_count = count;
    if (count == 0)
        return;
    state->journals = base_array_reserve(state->allocator, state->journals,
                                         &state->journal_capacity, count, sizeof(*journals));
    memmove(state->journals, journals, count * sizeof(*journals));
}

/* ---- Objects of images ---- */

static int place_compare(const struct admin_history_object *a, const struct admin_history_object *b)
{
    if (a->point != b->point)
        return a->point < b->point ? -1 : 1;
    if (a->stream != b->stream)
        return a->stream < b->stream ? -1 : 1;
    return (a->offset > b->offset) - (a->offset < b->offset);
}

/* Returns the number of objects that begin at the place or before it. */
static size_t count_up_to(const struct admin_history_objects *objects,
                          const struct admin_history_object *place)
{
    return BASE_LOWER_BOUND(i, objects->count, place_compare(&objects->at[i], place) <= 0);
}

/* Returns 0 unless the objects have all bytes of the image. */
static size_t objects_of(const struct admin_history_objects *objects,
                         const struct admin_history_image *image, size_t *ret_first)
{
    const struct admin_history_object place = {
        .point = image->point, .stream = image->stream, .offset = image->offset};
    size_t first = count_up_to(objects, &place);
    *ret_first = 0;
    if (image->size == 0 || first == 0 || image->size > UINT64_MAX - image->offset)
        return 0;
    uint64_t next = objects->at[--first].offset;
    for (size_t at = first; at < objects->count; at++) {
        const struct admin_history_object *object = &objects->at[at];
        if (object->point != image->point || object->stream != image->stream ||
            object->offset != next || object->offset + object->size <= image->offset)
            break;
        next += object->size;
        if (next >= image->offset + image->size) {
            *ret_first = first;
            return at - first + 1;
        }
    }
    return 0;
}

size_t admin_history_image_objects(const struct admin_history_state *state,
                                   const struct admin_history_image *image, size_t *ret_first)
{
    return objects_of(&state->objects, image, ret_first);
}

bool admin_history_state_has_object(const struct admin_history_state *state,
                                    const struct admin_history_object *object)
{
    size_t at = count_up_to(&state->objects, object);
    return at > 0 && place_compare(&state->objects.at[at - 1], object) == 0;
}

void admin_history_state_add_object(struct admin_history_state *state,
                                    const struct admin_history_object *object)
{
    struct admin_history_objects *objects = &state->objects;
    if (admin_history_state_has_object(state, object))
        return;
    size_t at = count_up_to(objects, object);
    objects->at = base_array_reserve(state->allocator, objects->at, &objects->capacity,
                                     objects->count + 1, sizeof(*object));
    memmove(&objects->at[at + 1], &objects->at[at], (objects->count++ - at) * sizeof(*object));
    objects->at[at] = *object;
}

void admin_history_state_set_image(struct admin_history_state *state, uint32_t vnode,
                                   const struct admin_history_image *image,
                                   const struct admin_history_objects *stored)
{
    size_t first, count = objects_of(stored, image, &first);
    TORC_ASSERT(vnode < state->vnode_count);
    TORC_ASSERT(image->point > 0 && image->point >= state->vnodes[vnode].image.point);
    TORC_ASSERT(count > 0 || image->size == 0);
    TORC_ASSERT(image->stream != ADMIN_HISTORY_CHANGES || image->size == 0);
    for (size_t i = 0; i < count; i++)
        admin_history_state_add_object(state, &stored->at[first + i]);
    state->vnodes[vnode].image = *image;
}

bool admin_history_state_tidy(struct admin_history_state *state)
{
    struct admin_history_objects *objects = &state->objects;
    size_t all = objects->count;
    bool *is_used = base_alloc_zero(state->allocator, all + 1), good = true;
    for (size_t vnode = 0; vnode < state->vnode_count && good; vnode++) {
        const struct admin_history_image *image = &state->vnodes[vnode].image;
        size_t first, count = objects_of(objects, image, &first);
        good = count > 0 || image->size == 0;
        memset(is_used + first, true, count);
    }
    objects->count = 0;
    for (size_t i = 0; i < all; i++) {
        if (is_used[i])
            objects->at[objects->count++] = objects->at[i];
    }
    base_free(state->allocator, is_used, all + 1);
    return good;
}

void admin_history_state_derive(const struct admin_history_state *state,
                                struct admin_history_head *head)
{
    uint64_t oldest = UINT64_MAX;
    head->images_size = head->last_gap = 0;
    head->vnodes_missing = 0;
    for (size_t i = 0; i < state->vnode_count; i++) {
        const struct admin_history_vnode *vnode = &state->vnodes[i];
        head->images_size += vnode->image.size;
        head->vnodes_missing += !admin_history_vnode_is_complete(vnode);
        head->last_gap = vnode->gap > head->last_gap ? vnode->gap : head->last_gap;
        oldest = vnode->image.point < oldest ? vnode->image.point : oldest;
    }
    head->oldest_image = head->vnodes_missing == 0 ? oldest : 0;
}
