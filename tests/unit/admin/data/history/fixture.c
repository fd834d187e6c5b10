#include "tests/unit/admin/data/history/fixture.h"

#include <stdio.h>

#include "admin/data/history/extract/merge.h"
#include "tests/lib/memory_objects.h"
#include "tests/lib/scratch.h"

/* ---- The spy ---- */

struct spy spy;

static bool spy_passes(void)
{
    ADMIN_FAIL_INTO(&spy.objects.failure, "the store is down");
    return ++spy.requests < spy.fails_from;
}

static enum admin_objects_status spy_put(struct admin_objects *objects, const char *name,
                                         struct base_bytes bytes, bool must_be_new)
{
    (void)objects;
    return spy_passes() && !spy.refuses_puts
               ? spy.inner->calls->put(spy.inner, name, bytes, must_be_new)
               : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status spy_get(struct admin_objects *objects, const char *name,
                                         struct base_builder *bytes)
{
    (void)objects;
    return spy_passes() && (spy.unreadable == NULL || strcmp(name, spy.unreadable) != 0)
               ? admin_objects_get(spy.inner, name, bytes)
               : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status spy_list(struct admin_objects *objects,
                                          const struct admin_objects_query *query,
                                          admin_object_taker take, void *context)
{
    (void)objects;
    spy.lists++;
    return spy_passes() ? admin_objects_list(spy.inner, *query, take, context)
                        : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status spy_remove(struct admin_objects *objects, const char *name)
{
    (void)objects;
    return spy_passes() ? admin_objects_delete(spy.inner, name) : ADMIN_OBJECTS_FAILED;
}

static const struct admin_objects_calls spy_calls = {
    .put = spy_put, .get = spy_get, .list = spy_list, .remove = spy_remove};

/* ---- The archive ---- */

struct model model;
struct admin_history_reader *reader;
struct admin_workspace space;
static char dir[SCRATCH_PATH_SIZE];

static void archive_end(void)
{
    if (reader == NULL)
        return;
    admin_history_reader_free(reader);
    admin_objects_close(model.objects);
    model_fini(&model);
    reader = NULL;
}

void archive_begin(uint64_t seed, unsigned threads)
{
    archive_end();
    model_init(&model, admin_objects_memory(), seed);
    spy =
        (struct spy){.objects.calls = &spy_calls, .inner = model.objects, .fails_from = UINT64_MAX};
    reader = admin_history_reader_new(threads > 0 ? model.objects : &spy.objects, threads);
}

void steps(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        model_step(&model, model_random_wish(&model));
}

void fixture_start(void)
{
    space = (struct admin_workspace){base_allocator_system(), scratch_make(dir), 1 << 20};
    cr_assert_not_null(freopen("/dev/null", "w", stderr)); /* For the progress. */
}

void fixture_finish(void)
{
    archive_end();
    scratch_remove(dir);
}

bool is_complete(uint64_t number)
{
    return model.points[number].head.vnodes_missing == 0;
}

static bool row_take(void *context, uint32_t vnode, const struct move_row *row)
{
    uint64_t *version = (uint64_t *)context + model_row_check(row);
    REQUIRE(*version == 0 && vnode < MODEL_VNODES, "a key comes twice");
    *version = row->version;
    return true;
}

enum torc_status restore(uint64_t number)
{
    struct admin_history_state state;
    uint64_t versions[MODEL_KEYS] = {0};
    admin_history_state_init(&state, base_allocator_system());
    enum torc_status status = admin_history_read_state(reader, number, &state);
    if (status == TORC_OK)
        status = admin_history_merge(reader, &state, &space, row_take, versions);
    admin_history_state_fini(&state);
    REQUIRE(status != TORC_OK ||
                memcmp(versions, model.points[number].versions, sizeof(versions)) == 0,
            "point %d has other keys", (int)number);
    return status;
}

struct admin_history_span span_get(void)
{
    struct admin_history_span span;
    cr_assert_eq(admin_history_read_span(reader, &span), TORC_OK);
    return span;
}

struct problems problems;

static void problem_take(void *context, const struct admin_history_object *culprit,
                         const char *text)
{
    size_t size = strlen(problems.texts);
    (void)context, (void)culprit;
    snprintf(problems.texts + size, sizeof(problems.texts) - size, "%s\n", text);
    problems.count++;
}

struct admin_history_check check_run(void)
{
    struct admin_history_check check = {
        .reader = reader, .span = span_get(), .space = &space, .problem = problem_take};
    problems.count = 0;
    problems.texts[0] = '\0';
    cr_assert_eq(admin_history_check_run(&check), TORC_OK);
    return check;
}

bool has(const struct admin_history_check *check, uint64_t number)
{
    return admin_ranges_meet(&check->restorable, (struct admin_range){number, number});
}

void require_sound(void)
{
    struct admin_history_check check = check_run();
    cr_assert_eq(problems.count, 0, "%s", problems.texts);
    for (uint64_t number = 1; number <= model.newest; number++)
        REQUIRE(has(&check, number) == (number >= check.span.kept.oldest && is_complete(number)),
                "point %d", (int)number);
    admin_ranges_free(&check.restorable);
}

struct names names;

static bool name_take(void *context, const char *name, uint64_t size)
{
    (void)context, (void)size;
    REQUIRE(names.count < NAMES_MAX, "too many objects");
    snprintf(names.at[names.count++].text, sizeof(names.at[0].text), "%s", name);
    return true;
}

size_t names_list(const char *prefix)
{
    names.count = 0;
    cr_assert_eq(admin_objects_list(model.objects, (struct admin_objects_query){.prefix = prefix},
                                    name_take, NULL),
                 ADMIN_OBJECTS_OK);
    return names.count;
}

void object_delete(const char *name)
{
    cr_assert_eq(admin_objects_delete(model.objects, name), ADMIN_OBJECTS_OK);
}

unsigned damage_judge(const char *name)
{
    struct admin_history_check check = check_run();
    unsigned lost = 0;
    for (uint64_t number = 1; number <= model.newest; number++) {
        enum torc_status status = is_complete(number) ? restore(number) : TORC_UNSUPPORTED;
        REQUIRE(has(&check, number) == (status == TORC_OK), "%s: point %d", name, (int)number);
        if (status == TORC_OK || status == TORC_UNSUPPORTED)
            continue;
        lost++;
        REQUIRE(admin_history_is_damage(status) &&
                    strstr(admin_history_reader_failure(reader), name),
                "%s: %s", name, admin_history_reader_failure(reader));
    }
    cr_assert(problems.count == 1 && strstr(problems.texts, name), "%s: %s", name, problems.texts);
    admin_ranges_free(&check.restorable);
    return lost;
}
