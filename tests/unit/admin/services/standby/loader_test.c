/* Tests the loader with damaged, pruned and foreign archives. faults_test.c has the faults of nodes and network. */
#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "tests/unit/admin/services/standby/world.h"

static struct world *world;
static struct source *source;

static uint64_t record(unsigned commands, uint32_t gaps, uint32_t images)
{
    source_work(source, commands, trio_wall_ms(world->trio));
    return source_record(source, gaps, images);
}

/* Steps until the loader stops, and returns why. */
static enum admin_loader_status follow(void)
{
    enum admin_loader_status status;
    do {
        if (!admin_loader_has_taken(world->loader))
            cr_assert_eq(admin_loader_take(world->loader), ADMIN_LOADER_OK);
        status = admin_loader_step(world->loader, &world->input, UINT64_MAX);
    } while (status == ADMIN_LOADER_OK);
    return status;
}

static void expect_point(uint64_t number)
{
    cr_assert_eq(admin_loader_look(world->loader), ADMIN_LOADER_OK);
    cr_assert(world->standby->is_whole);
    cr_assert_eq(world->standby->position.target.number, number);
    world_check_rows(world);
}

static void expect_newest(void)
{
    cr_assert_eq(follow(), ADMIN_LOADER_IDLE, "%s", admin_loader_failure(world->loader));
    expect_point(source->state.head.number);
}

static void expect_failure(enum admin_loader_status status, const char *words)
{
    cr_assert_eq(follow(), status, "%s", admin_loader_failure(world->loader));
    cr_assert_not_null(strstr(admin_loader_failure(world->loader), words), "%s",
                       admin_loader_failure(world->loader));
}

static void object_delete(struct admin_history_name name)
{
    cr_assert_eq(admin_objects_delete(source->archive, name.text), ADMIN_OBJECTS_OK);
}

/* The standby has point 2. */
static void start(void)
{
    world = world_new(1 /* seed */, 3 /* shards */);
    source = &world->source;
    source->never_flushes = true;
    (void)record(200, 0, SOURCE_ALL_VNODES);
    (void)record(20, 0, 0);
    expect_newest();
}

static void finish(void)
{
    world_free(world);
}

TestSuite(standby_loader, .init = start, .fini = finish);

Test(standby_loader, a_gap_reloads_only_its_vnodes_and_waits_for_their_images)
{
    uint64_t before = record(10, 0, 0);
    (void)record(10, 1 << 5, 0);
    cr_assert_eq(follow(), ADMIN_LOADER_IDLE);
    cr_assert_eq(world->standby->images_awaited, 1);
    expect_point(before);
    world->rows_sent = 0;
    uint64_t last = record(0, 0, SOURCE_ALL_VNODES);
    expect_newest();
    cr_assert_lt(world->rows_sent, store_batch_count(source->dumps[last]) / 2);
}

Test(standby_loader, a_new_loader_keeps_the_images_that_are_loaded)
{
    size_t rows =
        store_batch_count(source->dumps[record(100, SOURCE_ALL_VNODES, SOURCE_ALL_VNODES)]);
    unsigned kills = 0;
    /* No single loader has the time for all images. */
    for (enum admin_loader_status status = ADMIN_LOADER_FAILED; status != ADMIN_LOADER_OK;
         kills++) {
        cr_assert_lt(kills, 100);
        world_restart_loader(world);
        cr_assert_eq(admin_loader_take(world->loader), ADMIN_LOADER_OK);
        world->kill_at_ms = trio_now_ms(world->trio) + 10 * kills;
        world->rows_sent = 0;
        status = admin_loader_step(world->loader, &world->input, UINT64_MAX);
    }
    cr_assert_lt(world->rows_sent, rows, "the last of %u loaders sent all rows", kills);
    world_restart_loader(world);
    expect_newest();
}

Test(standby_loader, a_missing_point_is_named_and_passed_once_all_images_are_later)
{
    uint64_t last_good = record(10, 0, 0), missing = record(10, 0, 0);
    (void)record(10, 0, 0);
    object_delete(admin_history_point_name(missing));
    world_restart_loader(world);
    expect_failure(ADMIN_LOADER_FAILED, admin_history_point_name(missing).text);
    expect_point(last_good);
    while (record(1, 0, 0) < ADMIN_HISTORY_WHOLE_EVERY)
        continue;
    expect_failure(ADMIN_LOADER_FAILED, "later images");
    expect_point(last_good);
    (void)record(1, 0, SOURCE_ALL_VNODES);
    expect_newest();
}

Test(standby_loader, a_standby_that_pruning_has_overtaken_loads_images)
{
    while (record(1, 0, 0) < ADMIN_HISTORY_WHOLE_EVERY)
        continue;
    uint64_t oldest = record(1, 0, SOURCE_ALL_VNODES);
    const struct admin_history_kept kept = {oldest, ADMIN_HISTORY_WHOLE_EVERY};
    cr_assert_eq(admin_objects_put(source->archive, admin_history_kept_name(kept).text,
                                   base_bytes_of("", 0)),
                 ADMIN_OBJECTS_OK);
    for (uint64_t number = 1; number < kept.floor; number++)
        object_delete(admin_history_point_name(number));
    world_restart_loader(world);
    expect_newest();
}

Test(standby_loader, a_missing_image_leaves_the_standby_as_it_is)
{
    (void)record(10, SOURCE_ALL_VNODES, SOURCE_ALL_VNODES);
    object_delete(
        admin_history_object_name(&source->state.objects.at[source->state.objects.count - 1]));
    expect_failure(ADMIN_LOADER_FAILED, "is missing");
    expect_point(2);
}

#define EXPECT_PROMOTION(verdict)                                                                  \
    cr_assert_eq(admin_loader_promotion(world->loader), ADMIN_PROMOTION_##verdict)

static bool object_flip(void *archive, const char *name, uint64_t size)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    cr_assert_eq(admin_objects_get(archive, name, &bytes), ADMIN_OBJECTS_OK);
    bytes.data[size / 2] ^= 1;
    cr_assert_eq(admin_objects_put(archive, name, base_builder_bytes(&bytes)), ADMIN_OBJECTS_OK);
    base_builder_fini(&bytes);
    return false;
}

static enum admin_loader_status rehearse(void)
{
    cr_assert_eq(admin_loader_look(world->loader), ADMIN_LOADER_OK);
    return admin_loader_rehearse(world->loader, &world->input, &source->state.head);
}

/* A dry run finds the damage too, and the standby continues when the object is repaired. */
static void expect_harmless_damage(const char *prefix)
{
    const struct admin_objects_query query = {.prefix = prefix};
    cr_assert_eq(rehearse(), ADMIN_LOADER_OK);
    cr_assert_eq(admin_objects_list(source->archive, query, object_flip, source->archive),
                 ADMIN_OBJECTS_OK);
    cr_assert_eq(rehearse(), ADMIN_LOADER_FAILED);
    world_restart_loader(world);
    for (int i = 0; i < 2; i++)
        expect_failure(ADMIN_LOADER_FAILED, "is damaged");
    expect_point(2);
    EXPECT_PROMOTION(POSSIBLE);
    cr_assert_eq(admin_objects_list(source->archive, query, object_flip, source->archive),
                 ADMIN_OBJECTS_OK);
    expect_newest();
}

Test(standby_loader, a_damaged_image_leaves_the_standby_as_it_is)
{
    (void)record(10, SOURCE_ALL_VNODES, SOURCE_ALL_VNODES);
    const struct admin_history_name name =
        admin_history_object_name(&source->state.objects.at[source->state.objects.count - 1]);
    expect_harmless_damage(name.text);
}

Test(standby_loader, damaged_changes_behind_an_image_leave_the_standby_as_it_is)
{
    (void)record(10, SOURCE_ALL_VNODES, SOURCE_ALL_VNODES);
    (void)record(200, 0, 0);
    expect_harmless_damage("rows/000000000/000000000004");
}

/* After a switch, the position does not say which users the cluster has. */
Test(standby_loader, a_source_without_users_replaces_unknown_ones)
{
    struct admin_position position = world->standby->position;
    position.users = world->user_copies = 0;
    cr_assert_eq(admin_loader_declare(world->loader, &position), ADMIN_LOADER_OK);
    for (int i = 0; i < 2; i++) {
        (void)record(1, 0, 0);
        expect_newest();
        cr_assert_eq(world->user_copies, 1);
    }
}

/* S3 charges as much for a listing as for a dozen gets. */
Test(standby_loader, polling_lists_nothing)
{
    const struct admin_objects_calls *calls = source->archive->calls;
    struct admin_objects_calls without_list = *calls;
    without_list.list = NULL;
    source->archive->calls = &without_list;
    (void)record(1, 0, 0);
    expect_newest();
    source->archive->calls = calls;
}

Test(standby_loader, an_archive_that_has_begun_again_is_not_continued)
{
    source_begin_again(source);
    for (int i = 0; i < 4; i++)
        (void)record(30, 0, SOURCE_ALL_VNODES);
    expect_failure(ADMIN_LOADER_FAILED, "does not follow");
    expect_newest();
}

Test(standby_loader, an_older_copy_of_the_archive_does_not_take_the_standby_back)
{
    world_run(world, 10);
    uint64_t newest = record(10, 0, 0);
    expect_newest();
    object_delete(admin_history_point_name(newest));
    world_restart_loader(world);
    expect_failure(ADMIN_LOADER_FAILED, "ends before");
    expect_point(newest);
    /* A recorder continues that copy with a gap, so the last complete point is still the older one. */
    admin_history_state_fini(&source->state);
    cr_assert_eq(admin_history_read_state(world->input.reader, newest - 1, &source->state),
                 TORC_OK);
    store_batch_free(source->dumps[newest]);
    world_run(world, 10);
    (void)record(0, SOURCE_ALL_VNODES, 0);
    expect_failure(ADMIN_LOADER_IDLE, "still to store");
    expect_point(newest);
    (void)record(10, 0, SOURCE_ALL_VNODES);
    expect_newest();
}

Test(standby_loader, the_operator_must_accept_a_recovery_of_the_source)
{
    uint64_t before = record(10, 0, 0);
    source->head.recovery = 3;
    (void)record(10, SOURCE_ALL_VNODES, SOURCE_ALL_VNODES);
    world->input.accepted_recovery = 2;
    expect_failure(ADMIN_LOADER_FAILED, "--accept-recovery 3");
    expect_point(before);
    world->input.accepted_recovery = 3;
    expect_newest();
}

Test(standby_loader, the_loader_raises_limits_and_stops_before_a_higher_level)
{
    uint64_t before = record(10, 0, 0);
    source->head.limits.key_size_max++;
    (void)record(10, 0, 0);
    cr_assert_eq(follow(), ADMIN_LOADER_REPLACED, "%s", admin_loader_failure(world->loader));
    expect_newest();
    cr_assert_eq(world->map.limits.key_size_max, source->head.limits.key_size_max);
    source->head.feature_level = world->map.feature_level + 1;
    (void)record(10, 0, 0);
    expect_failure(ADMIN_LOADER_FAILED, "feature level");
    expect_point(before + 1);
}

Test(standby_loader, another_source_needs_permission_and_the_own_cluster_gets_none)
{
    source_begin_again(source);
    source->head.cluster[1]++;
    (void)record(30, 0, SOURCE_ALL_VNODES);
    world_restart_loader(world);
    expect_failure(ADMIN_LOADER_FOREIGN, "another cluster");
    world->input.may_replace = true;
    expect_newest();
    source_begin_again(source);
    memcpy(source->head.cluster, world->map.cluster.bytes, WIRE_ID_SIZE);
    (void)record(30, 0, SOURCE_ALL_VNODES);
    world_restart_loader(world);
    expect_failure(ADMIN_LOADER_UNFIT, "this very cluster");
}

/* A wrong declaration stands for rows that the standby has lost. */
Test(standby_loader, a_shard_with_a_wrong_count_gets_its_images_again)
{
    const struct admin_position position = world->standby->position;
    cr_assert_eq(admin_loader_empty(world->loader), ADMIN_LOADER_OK);
    expect_point(0);
    cr_assert_eq(admin_loader_declare(world->loader, &position), ADMIN_LOADER_OK);
    world_restart_loader(world);
    (void)record(0, 0, 0);
    expect_failure(ADMIN_LOADER_FAILED, "another number of rows");
    for (uint32_t group = 1; group < world->map.group_count && follow() != ADMIN_LOADER_IDLE;
         group++)
        continue;
    expect_newest();
}

Test(standby_loader, a_damaged_spool_gives_way_to_the_archive)
{
    (void)record(100, 0, 0);
    world->kill_at_ms = trio_now_ms(world->trio) + 1;
    cr_assert_eq(admin_loader_step(world->loader, &world->input, UINT64_MAX), ADMIN_LOADER_FAILED);
    world_run(world, 100);
    world_restart_loader(world);
    cr_assert_eq(admin_objects_put(world->input.spool, "target", base_bytes_text("something else")),
                 ADMIN_OBJECTS_OK);
    cr_assert_eq(admin_loader_take(world->loader), ADMIN_LOADER_OK);
    EXPECT_PROMOTION(BETWEEN_POINTS);
    const struct admin_loader_input without_archive = {.spool = world->input.spool};
    cr_assert_eq(admin_loader_step(world->loader, &without_archive, 0), ADMIN_LOADER_FAILED);
    cr_assert_eq(admin_loader_open(world->loader), ADMIN_LOADER_FAILED);
    expect_newest();
}

Test(standby_loader, promotion_refuses_a_source_whose_clock_is_far_ahead)
{
    source_work(source, 10, trio_wall_ms(world->trio) + 2 * ADMIN_LOADER_CLOCK_WAIT_MAX_MS);
    (void)source_record(source, 0, 0);
    expect_newest();
    cr_assert_eq(admin_loader_open(world->loader), ADMIN_LOADER_FAILED);
    cr_assert_not_null(strstr(admin_loader_failure(world->loader), "ahead"));
    EXPECT_PROMOTION(CLOCKS_BEHIND);
    cr_assert_eq(world->map.settings.mark, WIRE_MARK_STANDBY);
}

/* A new collection takes its id from the shard's clock, and the loaded ones have theirs from the source's. */
Test(standby_loader, promotion_waits_until_the_clocks_have_passed_the_source)
{
    source_work(source, 10, trio_wall_ms(world->trio) + 5000);
    (void)source_record(source, 0, 0);
    expect_newest();
    cr_assert_eq(admin_loader_open(world->loader), ADMIN_LOADER_OK);
    cr_assert_gt(world->standby->clock, fixture_info(&source->fixture).clock,
                 "the standby can reuse an id of the source");
    world_check_use(world);
}

Test(standby_loader, a_cluster_that_was_open_has_no_position)
{
    cr_assert_eq(admin_loader_open(world->loader), ADMIN_LOADER_OK);
    world_check_use(world);
    world_mark(world);
    cr_assert_eq(admin_loader_take(world->loader), ADMIN_LOADER_OK);
    cr_assert(world->standby->is_blank && !world->standby->is_whole);
    expect_newest();
}
