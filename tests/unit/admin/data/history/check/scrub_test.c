#include "admin/data/history/check/scrub.h"

#include <criterion/criterion.h>

#include "admin/data/history/prune/prune.h"
#include "tests/unit/admin/data/history/fixture.h"

static struct admin_scrubber *scrubber;
static uint64_t now_ms;
static unsigned counts[ADMIN_FOUND_ALL + 1];
static struct admin_history_finding found[ADMIN_FOUND_ALL + 1];
static void (*meanwhile)(void); /* It runs once, when the clock has reached `meanwhile_ms`. */
static uint64_t meanwhile_ms, stop_ms = UINT64_MAX;
static struct admin_history_verdict verdict;

static uint64_t on_now(void *context)
{
    (void)context;
    return now_ms;
}

static bool on_wait(void *context, uint64_t ms)
{
    (void)context;
    if (now_ms < meanwhile_ms && now_ms + ms >= meanwhile_ms)
        meanwhile();
    now_ms += ms;
    return now_ms < stop_ms;
}

static struct admin_history_written on_look(void *context)
{
    (void)context;
    return (struct admin_history_written){
        .head = model.state.head, .image = model.state.objects.at[0], .verdict = verdict};
}

static void on_tell(void *context, const struct admin_history_finding *finding)
{
    (void)context;
    counts[finding->kind]++;
    found[finding->kind] = *finding;
}

static void restart(void)
{
    admin_scrubber_free(scrubber);
    scrubber = admin_scrubber_new(
        &(struct admin_scrub_config){.objects = &spy.objects,
                                     .bytes_per_second = ADMIN_SCRUB_REQUEST_SIZE,
                                     .pause_ms = ADMIN_SCRUB_PAUSE_MS,
                                     .now_ms = on_now,
                                     .wait = on_wait,
                                     .look = on_look,
                                     .tell = on_tell});
}

/* The points 1, 101, 201 and so on have images. The rate allows about one request per second. */
static void start(void)
{
    fixture_start();
    archive_begin(1, 0);
    for (int i = 0; i < 610; i++)
        model_step(&model, (struct model_wish){.step_ms = 1000,
                                               .writes = 1,
                                               .reads = i % 100 == 0 ? ALL : 0,
                                               .lists = true});
    restart();
}

static void finish(void)
{
    admin_scrubber_free(scrubber);
    fixture_finish();
}

TestSuite(admin_history_scrub, .init = start, .fini = finish);

/* Only the two probes and the bookmark of each minute are not paced. The newest point does not wait for the end of the long round. */
Test(admin_history_scrub, the_rate_bounds_the_requests)
{
    admin_scrubber_run(scrubber);
    uint64_t requests = spy.requests;
    cr_assert(requests > names_list("") && requests <= now_ms / 1000 + now_ms / 20000 + 4);
    cr_assert(counts[ADMIN_FOUND_ALL] == 1 && counts[ADMIN_FOUND_NEWEST] > 1);
    cr_assert(counts[ADMIN_FOUND_DAMAGE] == 0 && !found[ADMIN_FOUND_ALL].has_lost_points);
    admin_scrubber_run(scrubber);
    cr_assert_eq(spy.requests, requests);
}

Test(admin_history_scrub, an_unreadable_object_counts_as_lost)
{
    const struct admin_history_name name = admin_history_point_name(350);
    spy.unreadable = name.text;
    admin_scrubber_run(scrubber);
    cr_assert(found[ADMIN_FOUND_DAMAGE].culprit.point == 350 &&
              counts[ADMIN_FOUND_UNREADABLE] == 0);
    cr_assert(found[ADMIN_FOUND_ALL].has_lost_points && !found[ADMIN_FOUND_NEWEST].has_lost_points);
    cr_assert_eq(found[ADMIN_FOUND_ALL].sound_from_ms, model.points[401].head.time_ms);
}

static void store_returns(void)
{
    spy.fails_from = UINT64_MAX;
}

Test(admin_history_scrub, an_outage_is_no_damage)
{
    spy.fails_from = 100;
    meanwhile = store_returns;
    meanwhile_ms = 300000;
    admin_scrubber_run(scrubber);
    cr_assert(counts[ADMIN_FOUND_UNREADABLE] == 1 && counts[ADMIN_FOUND_READABLE] == 1);
    cr_assert(counts[ADMIN_FOUND_DAMAGE] == 0 && counts[ADMIN_FOUND_ALL] == 1);
}

static void prune(void)
{
    struct admin_history_pruner *pruner = admin_history_pruner_new(model.objects, 150000);
    while (admin_history_prune(pruner).has_more)
        continue;
    admin_history_pruner_free(pruner);
}

Test(admin_history_scrub, pruning_is_no_damage)
{
    meanwhile = prune;
    meanwhile_ms = 100000;
    admin_scrubber_run(scrubber);
    cr_assert(span_get().kept.oldest == 460 && counts[ADMIN_FOUND_DAMAGE] == 0);
    cr_assert(counts[ADMIN_FOUND_ALL] == 1 && !found[ADMIN_FOUND_ALL].has_lost_points);
}

Test(admin_history_scrub, a_lost_oldest_image_is_found_within_a_minute)
{
    admin_scrubber_run(scrubber);
    object_delete(admin_history_object_name(&model.state.objects.at[0]).text);
    now_ms += 60000;
    admin_scrubber_run(scrubber);
    cr_assert(found[ADMIN_FOUND_NEWEST].has_lost_points &&
              found[ADMIN_FOUND_NEWEST].sound_from_ms == 0);
}

/* A round takes over 610 s, and no scrubber lives that long. Only the first one passes the lost point. */
Test(admin_history_scrub, a_round_continues_after_restarts)
{
    object_delete(admin_history_point_name(50).text);
    for (int i = 0; i < 4 && counts[ADMIN_FOUND_ALL] == 0; i++) {
        restart();
        stop_ms = now_ms + 400000;
        admin_scrubber_run(scrubber);
    }
    cr_assert(counts[ADMIN_FOUND_ALL] == 1 && counts[ADMIN_FOUND_DAMAGE] == 1);
    cr_assert(found[ADMIN_FOUND_ALL].has_lost_points && found[ADMIN_FOUND_ALL].damaged_count == 1);
    cr_assert_eq(found[ADMIN_FOUND_ALL].sound_from_ms, model.points[200].head.time_ms);
    restart();
    stop_ms = now_ms + 400000;
    admin_scrubber_run(scrubber);
    cr_assert_eq(counts[ADMIN_FOUND_DAMAGE], 2, "the next round begins with the oldest point");
}

Test(admin_history_scrub, the_next_recorder_gets_the_verdict)
{
    admin_scrubber_run(scrubber);
    verdict = (struct admin_history_verdict){601, model.points[601].head.time_ms, 1};
    admin_scrubber_run(scrubber);
    restart();
    stop_ms = 0;
    admin_scrubber_run(scrubber);
    cr_assert_arr_eq(&found[ADMIN_FOUND_BOOKMARK].verdict, &verdict, sizeof(verdict));
}
