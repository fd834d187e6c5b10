#include "admin/data/points/point.h"

#include <stddef.h>

#include "admin/data/points/difference.h"
#include "admin/data/points/names.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "ring/token.h"

#define MAGIC "torchist"

/* Every format begins with the magic, its number and the size of the front, which ends with its checksum. */
enum { FORMAT_AT = 8, FRONT_SIZE_AT = 12, FIXED_SIZE = 16, CHECKSUM_SIZE = 8 };

#define FIELD(name)                                                                                \
    {                                                                                              \
        offsetof(struct admin_history_head, name), sizeof(((struct admin_history_head *)0)->name)  \
    }

/* The numbers of a head, in their stored order. */
static const struct {
    uint16_t at, size;
} fields[] = {
    FIELD(number),
    FIELD(cut),
    FIELD(history),
    FIELD(time_ms),
    FIELD(interval_ms),
    FIELD(clock),
    FIELD(recovery),
    FIELD(feature_level),
    FIELD(vnode_bits),
    FIELD(limits.key_size_max),
    FIELD(limits.value_size_max),
    FIELD(limits.request_size_max),
    FIELD(changed_keys),
    FIELD(deleted_keys),
    FIELD(keys),
    FIELD(changes_size),
    FIELD(images_size),
    FIELD(vnodes_missing),
    FIELD(last_gap),
    FIELD(oldest_image),
    FIELD(last_whole),
    FIELD(last_complete),
    FIELD(last_complete_ms),
    FIELD(previous),
};
enum {
    HEAD_FIELDS = sizeof(fields) / sizeof(fields[0]),
    SUMMARY_FIELDS = sizeof(struct admin_history_summary) / sizeof(uint64_t)
};
static_assert(SUMMARY_FIELDS == 8, "the fields of a summary are part of the format");
static_assert(FIXED_SIZE + 16 + CHECKSUM_SIZE +
                      (HEAD_FIELDS + ADMIN_HISTORY_WHOLE_EVERY * SUMMARY_FIELDS) *
                          ADMIN_HISTORY_NUMBER_SIZE_MAX <=
                  ADMIN_HISTORY_FRONT_SIZE_MAX,
              "every front fits");

static void recent_add(struct admin_history_state *state)
{
    if (state->head.last_whole == state->head.number)
        state->recent_count = 0;
    TORC_ASSERT(state->recent_count < ADMIN_HISTORY_WHOLE_EVERY);
    state->recent[state->recent_count++] = admin_history_summary_of(&state->head);
}

/* The relations between the fields that readers rely on. */
static bool head_is_valid(const struct admin_history_head *head)
{
    uint64_t number = head->number;
    bool is_complete = head->vnodes_missing == 0;
    return number > 0 && number <= ADMIN_HISTORY_NUMBER_MAX && head->time_ms <= BASE_HLC_MS_MAX &&
           head->vnode_bits <= RING_VNODE_BITS_MAX && head->last_whole > 0 &&
           head->last_whole <= number &&
           head->last_whole >= number - number % ADMIN_HISTORY_WHOLE_EVERY &&
           head->last_complete <= number && (head->last_complete == number) == is_complete &&
           head->oldest_image <= number && (head->oldest_image > 0) == is_complete;
}

/* ---- Writing ---- */

static void head_complete(const struct admin_history_state *before,
                          struct admin_history_state *after, uint64_t changes_size)
{
    struct admin_history_head *head = &after->head;
    bool is_first = before->head.number == 0;
    TORC_ASSERT(after->vnode_count == (size_t)1 << head->vnode_bits);
    TORC_ASSERT(is_first || head->number == before->head.number + 1);
    TORC_ASSERT(is_first || head->vnode_bits == before->head.vnode_bits);
    TORC_ASSERT(head->time_ms >= before->head.time_ms);
    admin_history_state_derive(after, head);
    TORC_ASSERT(head->last_gap <= head->number);
    bool is_whole = is_first || head->number % ADMIN_HISTORY_WHOLE_EVERY == 0 ||
                    head->last_whole == head->number;
    bool is_complete = head->vnodes_missing == 0;
    head->changes_size = changes_size;
    head->last_whole = is_whole ? head->number : before->head.last_whole;
    head->last_complete = is_complete ? head->number : before->head.last_complete;
    head->last_complete_ms = is_complete ? head->time_ms : before->head.last_complete_ms;
    head->previous = before->checksum;
    TORC_ASSERT(head_is_valid(head));
}

static uint64_t checksum_append(struct base_builder *out)
{
    uint64_t checksum = base_hash(base_builder_bytes(out));
    base_put_le64(base_builder_grow(out, CHECKSUM_SIZE), checksum);
    return checksum;
}

static void front_write(const struct admin_history_state *before,
                        const struct admin_history_head *head, struct base_builder *out)
{
    memcpy(base_builder_resize(out, FIXED_SIZE), MAGIC, FORMAT_AT);
    base_put_le32(out->data + FORMAT_AT, ADMIN_HISTORY_FORMAT);
    base_builder_append(out, base_bytes_of(head->cluster, sizeof(head->cluster)));
    for (size_t i = 0; i < HEAD_FIELDS; i++) {
        const void *field = (const uint8_t *)head + fields[i].at;
        admin_history_number_put(out, fields[i].size == sizeof(uint32_t)
                                          ? *(const uint32_t *)field
                                          : *(const uint64_t *)field);
    }
    if (head->last_whole == head->number)
        admin_history_fields_put(out, before->recent,
                                 before->recent_count * sizeof(*before->recent));
    base_put_le32(out->data + FRONT_SIZE_AT, (uint32_t)(out->size + CHECKSUM_SIZE));
    checksum_append(out);
}

static void section_append(struct base_builder *out, struct base_builder *section)
{
    admin_history_number_put(out, section->size);
    base_builder_append(out, base_builder_bytes(section));
    section->size = 0;
}

void admin_history_point_write(const struct admin_history_state *before,
                               struct admin_history_state *after,
                               const struct admin_history_packer *changes, struct base_builder *out)
{
    static const struct admin_history_state empty;
    struct base_builder section = base_builder_empty(after->allocator);
    bool has_objects = admin_history_state_tidy(after);
    TORC_ASSERT(has_objects);
    TORC_ASSERT(changes == NULL ||
                (changes->point == after->head.number && changes->cut == after->head.cut &&
                 changes->stream == ADMIN_HISTORY_CHANGES));
    head_complete(before, after, changes == NULL ? 0 : changes->size);
    front_write(before, &after->head, out);
    if (changes != NULL)
        admin_history_fields_put(&section, changes->objects.at,
                                 changes->objects.count * sizeof(*changes->objects.at));
    section_append(out, &section);
    admin_history_difference_write(after->head.last_whole == after->head.number ? &empty : before,
                                   after, &section);
    section_append(out, &section);
    base_builder_fini(&section);
    size_t held_size = changes == NULL ? 0 : changes->held.size - changes->held_at;
    TORC_ASSERT(held_size <= ADMIN_HISTORY_INLINE_SIZE_MAX);
    if (held_size > 0)
        base_builder_append(out, base_bytes_of(changes->held.data + changes->held_at, held_size));
    after->checksum = checksum_append(out);
    memcpy(after->recent, before->recent, before->recent_count * sizeof(*before->recent));
    after->recent_count = before->recent_count;
    recent_add(after);
}

/* ---- Reading ---- */

static bool ends_with_checksum(const uint8_t *data, size_t size)
{
    return base_get_le64(data + size - CHECKSUM_SIZE) ==
           base_hash(base_bytes_of(data, size - CHECKSUM_SIZE));
}

static bool head_read(struct admin_history_input *input, struct admin_history_head *head)
{
    struct base_bytes cluster = admin_history_bytes_get(input, sizeof(head->cluster));
    if (cluster.size > 0)
        memcpy(head->cluster, cluster.data, cluster.size);
    for (size_t i = 0; i < HEAD_FIELDS; i++) {
        void *field = (uint8_t *)head + fields[i].at;
        uint64_t number = admin_history_number_get(input);
        if (fields[i].size == sizeof(uint64_t))
            *(uint64_t *)field = number;
        else if (number <= UINT32_MAX)
            *(uint32_t *)field = (uint32_t)number;
        else
            return false;
    }
    return !input->has_failed && head_is_valid(head);
}

bool admin_history_summary_next(const struct admin_history_point *point, size_t *cursor,
                                struct admin_history_summary *ret_summary)
{
    struct admin_history_input input = {.bytes = point->summaries, .at = *cursor};
    admin_history_fields_get(&input, ret_summary, sizeof(*ret_summary));
    if (!input.has_failed)
        *cursor = input.at;
    return !input.has_failed;
}

/* The summaries are those of the points just before. */
static bool summaries_are_valid(const struct admin_history_point *point)
{
    struct admin_history_summary summary;
    uint64_t number = point->head.number, last = 0;
    size_t cursor = 0;
    while (admin_history_summary_next(point, &cursor, &summary)) {
        if (summary.number == 0 || summary.number >= number ||
            number - summary.number > ADMIN_HISTORY_WHOLE_EVERY ||
            (last != 0 && summary.number != last + 1) || summary.time_ms > point->head.time_ms)
            return false;
        last = summary.number;
    }
    return cursor == point->summaries.size && (last == 0 || last == number - 1);
}

enum torc_status admin_history_front_read(struct base_bytes bytes,
                                          struct admin_history_point *ret_point)
{
    struct admin_history_point point = {.checksum = 0};
    if (bytes.size < FIXED_SIZE || memcmp(bytes.data, MAGIC, FORMAT_AT) != 0)
        return TORC_DAMAGED;
    size_t size = base_get_le32(bytes.data + FRONT_SIZE_AT);
    if (size < FIXED_SIZE + CHECKSUM_SIZE || size > bytes.size ||
        size > ADMIN_HISTORY_FRONT_SIZE_MAX || !ends_with_checksum(bytes.data, size))
        return TORC_DAMAGED;
    uint32_t format = base_get_le32(bytes.data + FORMAT_AT);
    if (format != ADMIN_HISTORY_FORMAT)
        return format > ADMIN_HISTORY_FORMAT ? TORC_NEWER : TORC_DAMAGED;
    struct admin_history_input input = {.bytes = base_bytes_of(bytes.data, size - CHECKSUM_SIZE),
                                        .at = FIXED_SIZE};
    if (!head_read(&input, &point.head))
        return TORC_DAMAGED;
    point.summaries = admin_history_bytes_get(&input, input.bytes.size - input.at);
    if (!summaries_are_valid(&point))
        return TORC_DAMAGED;
    *ret_point = point;
    return TORC_OK;
}

bool admin_history_object_next(const struct admin_history_point *point, size_t *cursor,
                               struct admin_history_object *ret_object)
{
    struct admin_history_input input = {.bytes = point->objects, .at = *cursor};
    if (!admin_history_object_get(&input, point->head.number, ret_object))
        return false;
    *cursor = input.at;
    return true;
}

/* The objects and the last rows make up the stream of this point's changes. */
static bool objects_are_valid(const struct admin_history_point *point)
{
    struct admin_history_object object;
    uint64_t size = 0;
    size_t cursor = 0;
    while (admin_history_object_next(point, &cursor, &object)) {
        if (object.point != point->head.number || object.cut != point->head.cut ||
            object.stream != ADMIN_HISTORY_CHANGES || object.offset != size)
            return false;
        size += object.size;
    }
    return cursor == point->objects.size &&
           size + point->last_rows.size == point->head.changes_size;
}

enum torc_status admin_history_point_read(struct base_bytes bytes,
                                          struct admin_history_point *ret_point)
{
    struct admin_history_point point;
    enum torc_status status = admin_history_front_read(bytes, &point);
    if (status != TORC_OK)
        return status;
    size_t front_size = base_get_le32(bytes.data + FRONT_SIZE_AT);
    if (bytes.size - front_size < CHECKSUM_SIZE || !ends_with_checksum(bytes.data, bytes.size))
        return TORC_DAMAGED;
    struct admin_history_input input = {
        .bytes = base_bytes_of(bytes.data, bytes.size - CHECKSUM_SIZE), .at = front_size};
    point.checksum = base_get_le64(bytes.data + input.bytes.size);
    point.objects = admin_history_bytes_get(&input, admin_history_number_get(&input));
    point.difference = admin_history_bytes_get(&input, admin_history_number_get(&input));
    point.last_rows = admin_history_bytes_get(&input, input.bytes.size - input.at);
    if (input.has_failed || !objects_are_valid(&point))
        return TORC_DAMAGED;
    *ret_point = point;
    return TORC_OK;
}

static bool head_fits_vnodes(const struct admin_history_state *state)
{
    const struct admin_history_head *head = &state->head;
    struct admin_history_head derived;
    admin_history_state_derive(state, &derived);
    return derived.images_size == head->images_size &&
           derived.vnodes_missing == head->vnodes_missing && derived.last_gap == head->last_gap &&
           derived.oldest_image == head->oldest_image;
}

enum torc_status admin_history_state_apply(struct admin_history_state *state,
                                           const struct admin_history_point *point)
{
    const struct admin_history_head *head = &point->head;
    if (head->last_whole == head->number) {
        admin_history_state_fini(state);
        admin_history_state_begin(state, head->vnode_bits);
    } else if (head->number != state->head.number + 1 || head->previous != state->checksum ||
               head->last_whole != state->head.last_whole ||
               head->vnode_bits != state->head.vnode_bits) {
        return TORC_FOREIGN;
    }
    state->head = *head;
    state->checksum = point->checksum;
    if (!admin_history_difference_apply(state, point->difference) || !head_fits_vnodes(state)) {
        admin_history_state_fini(state);
        return TORC_DAMAGED;
    }
    recent_add(state);
    return TORC_OK;
}
