#include "admin/data/history/prune/prune.h"

#include <criterion/criterion.h>

#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_prune, .init = fixture_start, .fini = fixture_finish);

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
Test(admin_history_prune, pruning_keeps_what_kept_points_need)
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
Test(admin_history_prune, pruning_keeps_the_newest_complete_point)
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
Test(admin_history_prune, clocks_that_jump_neither_empty_nor_fill_the_archive)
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
Test(admin_history_prune, pruning_sweeps_only_leftovers)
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

/* A full store takes no PUT until something is deleted. The next pruner adds the marker. */
Test(admin_history_prune, a_store_that_refuses_puts_is_pruned)
{
    archive_begin(1, 0);
    for (int i = 0; i < 450; i++)
        model_step(&model, (struct model_wish){.step_ms = 1000, .reads = ALL, .lists = true});
    cr_assert_eq(prune_once(400000).oldest, 50);
    spy.refuses_puts = true;
    struct admin_history_pruner *pruner = admin_history_pruner_new(&spy.objects, 10000);
    cr_assert_eq(prune_all(pruner).oldest, 440);
    admin_history_pruner_free(pruner);
    cr_assert(names_list("points/") == 51 && names_list("kept/") == 1);
    cr_assert_eq(restore(440), TORC_OK);
    spy.refuses_puts = false;
    cr_assert_eq(prune_once(10000).oldest, 440);
    require_sound();
}
