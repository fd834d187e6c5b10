#include "admin/data/points/point.h"

#include <criterion/criterion.h>

#include "lib/base/hash.h"
#include "tests/lib/counting.h"
#include "tests/lib/memory_objects.h"
#include "tests/unit/admin/data/history/model.h"

static struct model model;
static struct base_builder bytes;

static void start(void)
{
    model_init(&model, admin_objects_memory(), 1);
    bytes = base_builder_empty(base_allocator_system());
}

static void finish(void)
{
    base_builder_fini(&bytes);
    admin_objects_close(model.objects);
    model_fini(&model);
}

TestSuite(admin_history_point, .init = start, .fini = finish);

static struct admin_history_point point_get(uint64_t number)
{
    struct admin_history_point point;
    cr_assert_eq(admin_objects_get(model.objects, admin_history_point_name(number).text, &bytes),
                 ADMIN_OBJECTS_OK);
    cr_assert_eq(admin_history_point_read(base_builder_bytes(&bytes), &point), TORC_OK);
    return point;
}

static bool are_same(const void *a, const void *b, size_t count, size_t size)
{
    return base_bytes_equal(base_bytes_of(a, count * size), base_bytes_of(b, count * size));
}

static bool is_models(const struct admin_history_state *a)
{
    const struct admin_history_state *b = &model.state;
    return a->checksum == b->checksum && a->head.time_ms == b->head.time_ms &&
           a->head.cut == b->head.cut && a->head.limits.value_size_max == 8 << 20 &&
           a->journal_count == b->journal_count && a->objects.count == b->objects.count &&
           a->recent_count == b->recent_count &&
           are_same(a->vnodes, b->vnodes, MODEL_VNODES, sizeof(*a->vnodes)) &&
           are_same(a->journals, b->journals, a->journal_count, sizeof(*a->journals)) &&
           are_same(a->objects.at, b->objects.at, a->objects.count, sizeof(*a->objects.at)) &&
           are_same(a->recent, b->recent, a->recent_count, sizeof(*a->recent)) &&
           base_bytes_equal(base_builder_bytes(&a->notes), base_builder_bytes(&b->notes));
}

/* One reader begins at the first point, and another at a whole one. Neither keeps objects that no image uses. */
Test(admin_history_point, points_give_the_state_of_the_recorder)
{
    struct counting counting;
    struct admin_history_state early, late;
    admin_history_state_init(&early, counting_init(&counting));
    admin_history_state_init(&late, early.allocator);
    for (uint64_t number = 1; number <= 450; number++) {
        model_step(&model, model_random_wish(&model));
        const struct admin_history_point point = point_get(number);
        cr_assert_eq(admin_history_state_apply(&early, &point), TORC_OK);
        cr_assert(is_models(&early) && early.objects.count < 20, "point %d", (int)number);
        if (number == 1)
            continue;
        cr_assert_eq(admin_history_state_apply(&late, &point),
                     number < 200 ? TORC_FOREIGN : TORC_OK);
        cr_assert(number < 200 || is_models(&late));
    }
    admin_history_state_fini(&early);
    admin_history_state_fini(&late);
    counting_fini(&counting);
}

/* An idle cluster makes 600,000 such points in a week. */
Test(admin_history_point, a_point_without_changes_is_small)
{
    struct admin_history_state before, after;
    admin_history_state_init(&before, base_allocator_system());
    admin_history_state_init(&after, base_allocator_system());
    admin_history_state_begin(&after, 16);
    for (size_t i = 0; i < after.vnode_count; i++)
        after.vnodes[i] =
            (struct admin_history_vnode){.key_hash = i * 0x9E3779B97F4A7C15, .gap = 1};
    base_builder_text(&after.users, "users");
    for (after.head.number = 1; after.head.number <= 2; after.head.number++) {
        admin_history_point_write(&before, &after, NULL, &bytes);
        admin_history_state_copy(&before, &after);
    }
    cr_assert_lt(bytes.size, 100);
    admin_history_state_fini(&before);
    admin_history_state_fini(&after);
}

/* That holds for each bit of a whole point, and for each shorter size. */
Test(admin_history_point, every_byte_is_under_a_checksum)
{
    struct admin_history_point point;
    for (int i = 0; i < 200; i++)
        model_step(&model,
                   (struct model_wish){.step_ms = 1, .writes = 3, .reads = 15, .lists = true});
    point_get(200);
    for (size_t at = 0; at < bytes.size; at++) {
        bool is_refused =
            admin_history_point_read(base_bytes_of(bytes.data, at), &point) == TORC_DAMAGED;
        for (unsigned bit = 0; bit < 8; bit++) {
            bytes.data[at] ^= (uint8_t)(1U << bit);
            is_refused &=
                admin_history_point_read(base_builder_bytes(&bytes), &point) == TORC_DAMAGED;
            bytes.data[at] ^= (uint8_t)(1U << bit);
        }
        if (!is_refused)
            cr_assert_fail("byte %zu", at);
    }
}

/* A later format keeps the first 16 bytes and the checksum of the front. */
Test(admin_history_point, a_later_format_is_no_damage)
{
    model_step(&model, (struct model_wish){.writes = 3});
    struct admin_history_point point = point_get(1);
    size_t size = base_get_le32(bytes.data + 12) - 8;
    bytes.data[8]++;
    base_put_le64(bytes.data + size, base_hash(base_bytes_of(bytes.data, size)));
    cr_assert_eq(admin_history_point_read(base_builder_bytes(&bytes), &point), TORC_NEWER);
}

static bool object_hash(void *context, const char *name, uint64_t size)
{
    uint64_t *hash = context;
    (void)size;
    cr_assert_eq(admin_objects_get(model.objects, name, &bytes), ADMIN_OBJECTS_OK);
    *hash = base_hash_seeded(base_builder_bytes(&bytes),
                             base_hash_seeded(base_bytes_text(name), *hash));
    return true;
}

/* Stored archives have these names and bytes. Other ones need a new number of the format. */
Test(admin_history_point, the_bytes_of_format_1_stay)
{
    uint64_t hash = 0;
    for (int i = 0; i < 210; i++)
        model_step(&model, model_random_wish(&model));
    cr_assert_eq(admin_objects_list(model.objects, (struct admin_objects_query){.prefix = ""},
                                    object_hash, &hash),
                 ADMIN_OBJECTS_OK);
    cr_assert_eq(hash, UINT64_C(0x0db6f9b3fff18a41), "%llx", (unsigned long long)hash);
}
