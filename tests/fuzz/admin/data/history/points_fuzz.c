/*
 * Reads an archive whose newest point has any content. The input is the number of that point, and then edits of it:
 * two bytes for a place, and a byte for that place. The test corrects the checksums, so that the edits get past them.
 * The input is also read as a point, as names and as a time.
 */
#include <stdio.h>
#include <unistd.h>

#include "admin/data/history/check/check.h"
#include "admin/data/history/extract/merge.h"
#include "admin/data/history/time/times.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "tests/fuzz/input.h"
#include "tests/lib/memory_objects.h"
#include "tests/unit/admin/data/history/model.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { POINTS = 6 };

static struct model model;

/* Drops the progress and the complaints. */
static ssize_t print_assertions(void *cookie, const char *line, size_t size)
{
    (void)cookie;
    bool is_assertion = memmem(line, size, "assertion", strlen("assertion")) != NULL;
    return is_assertion ? write(STDERR_FILENO, line, size) : (ssize_t)size;
}

static void model_make(void)
{
    model_init(&model, admin_objects_memory(), 1);
    for (unsigned i = 0; i < POINTS; i++)
        model_step(&model, (struct model_wish){.step_ms = 1000,
                                               .writes = i % 2 == 0 ? 30 : 2,
                                               .deletions = 1,
                                               .reads = i == 0 ? 15 : i,
                                               .lists = i != 2});
    stderr = fopencookie(NULL, "w", (cookie_io_functions_t){.write = print_assertions});
    TORC_ASSERT(stderr != NULL);
    setlinebuf(stderr);
}

static void texts_read(const uint8_t *data, size_t size)
{
    char text[128] = "";
    struct admin_history_moment moment;
    struct admin_history_object object;
    struct admin_history_point point;
    memcpy(text, data, size < sizeof(text) ? size : sizeof(text) - 1);
    if (admin_history_moment_read(text, MODEL_START_MS, &moment) == NULL)
        TORC_ASSERT(admin_history_time_text(moment.time_ms).text[0] != '\0');
    if (admin_history_object_name_read(text, &object))
        TORC_ASSERT(strcmp(admin_history_object_name(&object).text, text) == 0);
    if (admin_history_point_read(base_bytes_of(data, size), &point) == TORC_OK)
        TORC_ASSERT(point.head.number > 0);
}

static void seal(uint8_t *data, size_t size)
{
    base_put_le64(data + size - 8, base_hash(base_bytes_of(data, size - 8)));
}

static void point_put(uint64_t number, const struct base_builder *bytes)
{
    enum admin_objects_status status = admin_objects_put(
        model.objects, admin_history_point_name(number).text, base_builder_bytes(bytes));
    TORC_ASSERT(status == ADMIN_OBJECTS_OK);
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    (void)vnode;
    *(uint64_t *)context += base_hash(row->key) + base_hash(row->value); /* Reads every byte. */
    return true;
}

static void problem_take(void *context, const struct admin_history_object *culprit,
                         const char *text)
{
    (void)context, (void)culprit;
    TORC_ASSERT(text[0] != '\0');
}

static void archive_read(uint64_t number, bool is_edited)
{
    const struct admin_workspace space = {base_allocator_system(), "/nonexistent", 1 << 20};
    struct admin_history_reader *reader = admin_history_reader_new(model.objects, 0);
    struct admin_history_check check = {
        .reader = reader, .span = {{1, 1}, number}, .space = &space, .problem = problem_take};
    struct admin_history_state state;
    uint64_t hash = 0;
    admin_history_state_init(&state, space.allocator);
    enum torc_status status = admin_history_read_state(reader, number, &state);
    if (status == TORC_OK && state.head.vnodes_missing == 0)
        status = admin_history_merge(reader, &state, &space, row_take, &hash);
    TORC_ASSERT(status == TORC_OK || is_edited);
    status = admin_history_check_run(&check);
    TORC_ASSERT(status == TORC_OK || status == TORC_NEWER);
    admin_ranges_free(&check.restorable);
    admin_history_state_fini(&state);
    admin_history_reader_free(reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_builder good = base_builder_empty(base_allocator_system()), bad = good;
    struct input input = {data, size};
    if (size == 0)
        return 0;
    if (model.objects == NULL)
        model_make();
    texts_read(data, size);
    uint64_t number = 1 + take(&input) % POINTS;
    enum admin_objects_status status =
        admin_objects_get(model.objects, admin_history_point_name(number).text, &good);
    TORC_ASSERT(status == ADMIN_OBJECTS_OK);
    base_builder_append(&bad, base_builder_bytes(&good));
    while (input.size >= 3) {
        size_t at = take_many(&input, 2) % bad.size;
        bad.data[at] = take(&input);
    }
    size_t front_size = base_get_le32(bad.data + 12);
    if (front_size >= 8 && front_size <= bad.size)
        seal(bad.data, front_size);
    seal(bad.data, bad.size);
    point_put(number, &bad);
    archive_read(number, size >= 4);
    point_put(number, &good);
    base_builder_fini(&good);
    base_builder_fini(&bad);
    return 0;
}
