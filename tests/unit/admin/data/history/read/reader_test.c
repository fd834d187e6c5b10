#include "admin/data/history/read/reader.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_reader, .init = fixture_start, .fini = fixture_finish);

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
Test(admin_history_reader, searches_and_lists_take_few_requests)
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
Test(admin_history_reader, a_failing_store_is_no_damage)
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

/* Its checksums are right, but the next point names another one. */
Test(admin_history_reader, a_point_of_another_archive_is_refused)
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

/* It begins with an empty state, and new images make later points complete. */
Test(admin_history_reader, a_recorder_goes_on_behind_a_damaged_point)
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

/* S3 charges over ten times as much for a LIST as for a GET. */
Test(admin_history_reader, polling_lists_only_a_backlog)
{
    uint64_t newest = 1;
    archive_begin(1, 0);
    steps(1);
    for (unsigned count = 0; count <= 20; count += count < 2 ? 1 : 18) {
        steps(count);
        cr_assert_eq(admin_history_poll_newest(reader, newest, &newest), TORC_OK);
        cr_assert(newest == model.newest && spy.lists == (count == 20));
    }
}
