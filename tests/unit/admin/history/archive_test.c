/*
 * Reads, checks and prunes archives of the model.
 */
#include <criterion/criterion.h>
#include <stdio.h>

#include "admin/history/check/check.h"
#include "admin/history/extract/merge.h"
#include "admin/history/prune/prune.h"
#include "tests/lib/scratch.h"
#include "tests/unit/admin/history/model.h"

/* Fails at once, where cr_assert would send a message for each success. */
#define REQUIRE(condition, ...)                                                                    \
    do {                                                                                           \
        if (!(condition))                                                                          \
            cr_assert_fail(__VA_ARGS__);                                                           \
    } while (0)

enum { NAMES_MAX = 4000, ALL = 15, HOUR_MS = 3600 * 1000 };

/* ---- A store that counts requests, and fails when told to ---- */

static struct spy {
    struct admin_objects objects;
    struct admin_objects *inner;
    uint64_t requests, fails_from;
} spy;

static bool spy_passes(void)
{
    snprintf(spy.objects.failure, sizeof(spy.objects.failure), "the store is down");
    return ++spy.requests < spy.fails_from;
}

static enum admin_objects_status spy_put(struct admin_objects *objects, const char *name,
                                         struct base_bytes bytes, bool must_be_new)
{
    (void)objects;
    return spy_passes() ? spy.inner->calls->put(spy.inner, name, bytes, must_be_new)
                        : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status spy_get(struct admin_objects *objects, const char *name,
                                         struct base_builder *bytes)
{
    (void)objects;
    return spy_passes() ? admin_objects_get(spy.inner, name, bytes) : ADMIN_OBJECTS_FAILED;
}

static enum admin_objects_status spy_list(struct admin_objects *objects,
                                          const struct admin_objects_query *query,
                                          admin_object_taker take, void *context)
{
    (void)objects;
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

static struct model model;
static struct admin_history_reader *reader; /* It goes through the spy, unless it has threads. */
static struct admin_workspace space;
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

static void archive_begin(uint64_t seed, unsigned threads)
{
    archive_end();
    model_init(&model, admin_objects_memory(), seed);
    spy =
        (struct spy){.objects.calls = &spy_calls, .inner = model.objects, .fails_from = UINT64_MAX};
    reader = admin_history_reader_new(threads > 0 ? model.objects : &spy.objects, threads);
}

static void steps(unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        model_step(&model, model_random_wish(&model));
}

static void start(void)
{
    space = (struct admin_workspace){base_allocator_system(), scratch_make(dir), 1 << 20};
    cr_assert_not_null(freopen("/dev/null", "w", stderr)); /* For the progress. */
}

static void finish(void)
{
    archive_end();
    scratch_remove(dir);
}

TestSuite(admin_history, .init = start, .fini = finish);

static bool is_complete(uint64_t number)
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

/* If it succeeds, the keys must be those of the model. */
static enum torc_status restore(uint64_t number)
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

static struct admin_history_span span_get(void)
{
    struct admin_history_span span;
    cr_assert_eq(admin_history_read_span(reader, &span), TORC_OK);
    return span;
}

static struct {
    char texts[1 << 16];
    unsigned count;
} problems;

static void problem_take(void *context, const struct admin_history_object *culprit,
                         const char *text)
{
    size_t size = strlen(problems.texts);
    (void)context, (void)culprit;
    snprintf(problems.texts + size, sizeof(problems.texts) - size, "%s\n", text);
    problems.count++;
}

static struct admin_history_check check_run(void)
{
    struct admin_history_check check = {
        .reader = reader, .span = span_get(), .space = &space, .problem = problem_take};
    problems.count = 0;
    problems.texts[0] = '\0';
    cr_assert_eq(admin_history_check_run(&check), TORC_OK);
    return check;
}

static bool has(const struct admin_history_check *check, uint64_t number)
{
    return admin_ranges_meet(&check->restorable, (struct admin_range){number, number});
}

/* The check finds nothing, and lists the complete points from the oldest on. */
static void require_sound(void)
{
    struct admin_history_check check = check_run();
    cr_assert_eq(problems.count, 0, "%s", problems.texts);
    for (uint64_t number = 1; number <= model.newest; number++)
        REQUIRE(has(&check, number) == (number >= check.span.kept.oldest && is_complete(number)),
                "point %d", (int)number);
    admin_ranges_free(&check.restorable);
}

static struct {
    struct admin_history_name at[NAMES_MAX];
    size_t count;
} names;

static bool name_take(void *context, const char *name, uint64_t size)
{
    (void)context, (void)size;
    REQUIRE(names.count < NAMES_MAX, "too many objects");
    snprintf(names.at[names.count++].text, sizeof(names.at[0].text), "%s", name);
    return true;
}

static size_t names_list(const char *prefix)
{
    names.count = 0;
    cr_assert_eq(admin_objects_list(model.objects, (struct admin_objects_query){.prefix = prefix},
                                    name_take, NULL),
                 ADMIN_OBJECTS_OK);
    return names.count;
}

static void object_delete(const char *name)
{
    cr_assert_eq(admin_objects_delete(model.objects, name), ADMIN_OBJECTS_OK);
}

/* ---- Reading ---- */

/* With gaps, late images and failed tries; with and without threads; in memory and through the sorter's files. */
Test(admin_history, each_complete_point_has_the_keys_of_its_time)
{
    unsigned complete = 0, incomplete = 0;
    for (unsigned seed = 1; seed <= 12; seed++) {
        archive_begin(seed, seed % 3 == 0 ? 4 : 0);
        space.memory_max = seed % 4 == 0 ? 2000 : 1 << 20;
        steps(seed == 1 ? 430 : 60);
        for (uint64_t number = 1; number <= model.newest; number++) {
            complete += is_complete(number);
            incomplete += !is_complete(number);
            REQUIRE(!is_complete(number) || restore(number) == TORC_OK, "seed %u: %s", seed,
                    admin_history_reader_failure(reader));
        }
        require_sound();
    }
    cr_assert(complete > 500 && incomplete > 100, "%u, %u", complete, incomplete);
}

static bool summary_take(void *context, uint64_t number,
                         const struct admin_history_summary *summary)
{
    uint64_t *next = context;
    const struct admin_history_summary wanted =
        admin_history_summary_of(&model.points[number].head);
    REQUIRE(number == (*next)++, "point %d is out of order", (int)number);
    REQUIRE(summary != NULL ? memcmp(summary, &wanted, sizeof(wanted)) == 0 : number == 3401,
            "point %d", (int)number);
    return true;
}

/* Each request may take a tenth of a second. */
Test(admin_history, searches_and_lists_take_few_requests)
{
    struct admin_history_head before, after;
    uint64_t next = 7;
    archive_begin(1, 0);
    for (int i = 0; i < 3405; i++)
        model_step(&model,
                   (struct model_wish){.step_ms = i % 3 == 0 ? 0 : 1000, .writes = i % 50 == 0});
    const struct admin_history_span span = span_get();
    cr_assert(span.newest == 3405 && span.kept.oldest == 1 && spy.requests <= 4);
    for (uint64_t time_ms = MODEL_START_MS - 1; time_ms < MODEL_START_MS + 2300000;
         time_ms += 33500) {
        spy.requests = 0;
        cr_assert_eq(admin_history_find_time(reader, &span, time_ms, &before, &after), TORC_OK);
        cr_assert(before.time_ms <= time_ms && spy.requests <= 13);
        cr_assert(before.number == 3405
                      ? after.number == 0
                      : after.number == before.number + 1 && after.time_ms > time_ms);
    }
    spy.requests = 0;
    cr_assert_eq(admin_history_read_summaries(reader, &span, 7, 3405, summary_take, &next),
                 TORC_OK);
    cr_assert(next == 3406 && spy.requests == 17 + 6, "%d", (int)spy.requests);
    /* Later points stand in for a missing one, and single points for a missing whole one. */
    object_delete(admin_history_point_name(1703).text);
    object_delete(admin_history_point_name(3401).text);
    object_delete(admin_history_point_name(1000).text);
    next = 7;
    cr_assert_eq(admin_history_read_summaries(reader, &span, 7, 3403, summary_take, &next),
                 TORC_OK);
    cr_assert_eq(next, 3404);
    cr_assert_eq(admin_history_find_time(reader, &span, MODEL_START_MS + 5000, &before, &after),
                 TORC_OK);
    cr_assert_eq(
        admin_history_find_time(reader, &span, model.points[1703].head.time_ms, &before, &after),
        model.points[1704].head.time_ms == model.points[1703].head.time_ms ? TORC_OK
                                                                           : TORC_NOT_FOUND);
}

/* Whichever request fails, the failure is the store's, and the next call works. */
Test(admin_history, a_failing_store_is_no_damage)
{
    archive_begin(2, 0);
    steps(30);
    uint64_t number = model.state.head.last_complete;
    for (uint64_t request = 1;; request++) {
        spy.requests = 0;
        spy.fails_from = request;
        enum torc_status status = restore(number);
        if (status == TORC_OK && request > 30)
            break;
        cr_assert_eq(status, TORC_IO);
        cr_assert_str_eq(admin_history_reader_failure(reader), "the store is down");
    }
}

/* ---- Damage ---- */

/* Returns how many complete points are lost. */
static unsigned damage_judge(const char *name)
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

/* Each object is flipped, cut short and deleted in turn. A restore gives the right keys or names the object, and the
 * check lists exactly the points that can be restored. */
Test(admin_history, damage_is_always_named)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    unsigned lost = 0, cases = 0;
    archive_begin(5, 0);
    for (int i = 0; i < 30; i++) {
        struct model_wish wish = model_random_wish(&model);
        wish.fails_first = false;
        wish.lists |= i == 29;
        model_step(&model, wish);
    }
    for (size_t i = 0, count = names_list(""); i < count; i++) {
        const char *name = names.at[i].text;
        cr_assert_eq(admin_objects_get(model.objects, name, &bytes), ADMIN_OBJECTS_OK);
        for (int kind = 0; kind < 3; kind++, cases++) {
            size_t at = base_prng_range(&model.prng, 0, bytes.size - 1);
            bytes.data[at] ^= kind == 0;
            cr_assert_eq(admin_objects_put(model.objects, name,
                                           base_bytes_of(bytes.data, kind == 1 ? at : bytes.size)),
                         ADMIN_OBJECTS_OK);
            bytes.data[at] ^= kind == 0;
            if (kind == 2)
                object_delete(name);
            /* Without its newest point, an archive is just an earlier one. */
            if (kind != 2 || strcmp(name, admin_history_point_name(model.newest).text) != 0)
                lost += damage_judge(name);
        }
        cr_assert_eq(admin_objects_put(model.objects, name, base_builder_bytes(&bytes)),
                     ADMIN_OBJECTS_OK);
    }
    cr_assert(cases > 120 && lost > cases, "%u, %u", cases, lost);
    base_builder_fini(&bytes);
}

/* Damage to one object of an image or of a point's changes does not hide that to the next. */
Test(admin_history, the_check_names_every_missing_object)
{
    archive_begin(1, 0);
    for (int i = 0; i < 6; i++)
        model_step(&model, (struct model_wish){.writes = 200, .reads = ALL, .lists = true});
    size_t count = names_list("rows/");
    for (size_t i = 0; i < count; i++)
        object_delete(names.at[i].text);
    struct admin_history_check check = check_run();
    for (size_t i = 0; i < count; i++)
        cr_assert_not_null(strstr(problems.texts, names.at[i].text), "%s", names.at[i].text);
    cr_assert(count > 20 && problems.count == count && check.restorable.count == 0);
}

/* Its checksums are right, but the next point names another one. */
Test(admin_history, a_point_of_another_archive_is_refused)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    const struct admin_history_name name = admin_history_point_name(3);
    for (uint64_t seed = 1; seed <= 2; seed++) {
        archive_begin(seed, 0);
        for (int i = 0; i < 5; i++)
            model_step(&model,
                       (struct model_wish){.writes = 1, .reads = i == 0 ? ALL : 0, .lists = true});
        cr_assert_eq(seed == 1
                         ? admin_objects_get(model.objects, name.text, &bytes)
                         : admin_objects_put(model.objects, name.text, base_builder_bytes(&bytes)),
                     ADMIN_OBJECTS_OK);
    }
    cr_assert_eq(damage_judge(name.text), 3);
    base_builder_fini(&bytes);
}

/* A write or a deletion that the recorder has missed shows at the next image, unless the key has changed again. */
Test(admin_history, the_check_finds_lost_changes)
{
    const struct model_wish images = {.reads = ALL, .lists = true};
    const struct model_wish losses[] = {{.writes = 1, .loses_changes = true},
                                        {.deletes_all = true, .loses_changes = true}};
    for (int i = 0; i < 4; i++) {
        archive_begin(1, 0);
        model_step(&model, (struct model_wish){.writes = i < 2 ? 200 : 1});
        model_step(&model, images);
        model_step(&model, images);
        model_step(&model, losses[i % 2]);
        model_step(&model, images);
        struct admin_history_check check = check_run();
        cr_assert_not_null(
            strstr(problems.texts, "image of point 3 and the changes since do not give"));
        cr_assert(has(&check, 2) && !has(&check, 3) && !has(&check, 4) && has(&check, 5));
        cr_assert_eq(check.compared_images, 2 * MODEL_VNODES);
        cr_assert(i == 0 || restore(4) == TORC_CLOSED, "the number of rows is wrong");
        admin_ranges_free(&check.restorable);
    }
}

/* It begins with an empty state, and new images make later points complete. */
Test(admin_history, a_recorder_goes_on_behind_a_damaged_point)
{
    const struct model_wish wish = {.writes = 3, .reads = ALL, .lists = true};
    archive_begin(1, 0);
    for (int i = 0; i < 6; i++) {
        if (i == 3)
            admin_history_state_fini(&model.state);
        model_step(&model, wish);
    }
    object_delete(admin_history_point_name(3).text);
    cr_assert_eq(damage_judge(admin_history_point_name(3).text), 1);
}

/* ---- Pruning ---- */

static struct admin_history_pruning prune_all(struct admin_history_pruner *pruner)
{
    struct admin_history_pruning result;
    do {
        uint64_t requests = spy.requests;
        result = admin_history_prune(pruner);
        cr_assert_lt(spy.requests - requests, 800);
    } while (result.has_more);
    return result;
}

static struct admin_history_pruning prune_once(uint64_t keep_ms)
{
    struct admin_history_pruner *pruner = admin_history_pruner_new(&spy.objects, keep_ms);
    struct admin_history_pruning result = prune_all(pruner);
    cr_assert_eq(result.status, TORC_OK, "%s", result.failure);
    admin_history_pruner_free(pruner);
    return result;
}

/* The pruner dies at random requests, while the recorder goes on. The time `keep` before the newest point stays
 * restorable, and the archive stops growing. */
Test(admin_history, pruning_keeps_what_kept_points_need)
{
    enum { KEEP = 50 };
    for (uint64_t seed = 1; seed <= 3; seed++) {
        archive_begin(seed, 0);
        struct admin_history_pruner *pruner = NULL;
        while (model.newest < 700) {
            steps((unsigned)base_prng_range(&model.prng, 1, 40));
            pruner = pruner != NULL ? pruner : admin_history_pruner_new(&spy.objects, KEEP * 1000);
            if (base_prng_chance(&model.prng, 1, 2))
                spy.fails_from = spy.requests + base_prng_range(&model.prng, 1, 250);
            const struct admin_history_pruning result = prune_all(pruner);
            spy.fails_from = UINT64_MAX;
            uint64_t wanted =
                model.points[model.newest > KEEP ? model.newest - KEEP : 0].head.last_complete;
            uint64_t oldest = span_get().kept.oldest;
            cr_assert(oldest == 1 || oldest <= wanted);
            cr_assert(result.status != TORC_OK || wanted <= 1 ||
                      (oldest == wanted && result.oldest == wanted));
            cr_assert(oldest == 1 || restore(oldest) == TORC_OK);
            require_sound();
            if (result.status != TORC_OK && base_prng_chance(&model.prng, 1, 2)) {
                admin_history_pruner_free(pruner);
                pruner = NULL;
            }
        }
        admin_history_pruner_free(pruner);
        prune_once(KEEP * 1000);
        cr_assert(names_list("points/") < KEEP + 250 && names_list("rows/") < 200);
        cr_assert_eq(names_list("kept/"), 1);
    }
}

/* However long the gap behind it is. */
Test(admin_history, pruning_keeps_the_newest_complete_point)
{
    archive_begin(1, 0);
    for (int i = 0; i < 500; i++)
        model_step(&model, (struct model_wish){.step_ms = HOUR_MS,
                                               .writes = 9,
                                               .gaps = i >= 250,
                                               .reads = i < 240 ? ALL : 0,
                                               .lists = true});
    cr_assert_eq(prune_once(0).oldest, 250);
    cr_assert_eq(restore(250), TORC_OK);
    cr_assert_eq(names_list("points/"), 301);
}

/* A jump ahead counts as an hour. After the jump back, times stand still, and each point counts as its interval. */
Test(admin_history, clocks_that_jump_neither_empty_nor_fill_the_archive)
{
    struct model_wish wish = {.step_ms = 1000, .reads = ALL, .lists = true};
    archive_begin(1, 0);
    for (int i = 0; i < 100; i++)
        model_step(&model, wish);
    wish.step_ms = INT64_C(365) * 24 * HOUR_MS;
    model_step(&model, wish);
    cr_assert_eq(prune_once(HOUR_MS + 60000).oldest, 40);
    wish.step_ms = 0;
    for (int i = 0; i < 100; i++)
        model_step(&model, wish);
    cr_assert_eq(prune_once(30000).oldest, 171);
}

/* Changes of a failed try go. Images that no point lists yet stay, and so do files of others. */
Test(admin_history, pruning_sweeps_only_leftovers)
{
    archive_begin(1, 0);
    model_step(&model, (struct model_wish){.writes = 99, .reads = ALL, .lists = true});
    model_step(&model, (struct model_wish){.writes = 99, .reads = ALL});
    cr_assert_eq(prune_once(UINT64_MAX).deleted, 0);
    size_t count = names_list("rows/");
    model_step(&model, (struct model_wish){.deletions = 3, .fails_first = true});
    const struct admin_history_object running = {.point = 4, .cut = 1};
    cr_assert(admin_objects_put(model.objects, "rows/000000000/0", base_bytes_text("a")) ==
                  ADMIN_OBJECTS_OK &&
              admin_objects_put(model.objects, admin_history_object_name(&running).text,
                                base_bytes_text("a")) == ADMIN_OBJECTS_OK);
    cr_assert_eq(prune_once(UINT64_MAX).deleted, 1);
    cr_assert_eq(names_list("rows/"), count + 2);
    model_step(&model, (struct model_wish){.lists = true});
    require_sound();
}
