#include "admin/data/history/extract/salvage.h"

#include <criterion/criterion.h>

#include "admin/data/history/extract/merge.h"
#include "ring/token.h"
#include "tests/unit/admin/data/history/fixture.h"

TestSuite(admin_history_salvage, .init = fixture_start, .fini = fixture_finish);

static void loss_ignore(void *context, const char *text)
{
    (void)context, (void)text;
}

static bool row_take(void *versions, uint32_t vnode, const struct move_row *row)
{
    (void)vnode;
    ((uint64_t *)versions)[model_row_check(row)] = row->version;
    return true;
}

static bool row_doubt(void *context, uint32_t vnode, const struct move_row *row)
{
    (void)context, (void)vnode, (void)row;
    return true;
}

/* Each key must have its right value, or be absent from a vnode that is named. Returns how many are absent. */
static unsigned salvage_newest(void)
{
    const struct model_point *point = &model.points[model.state.head.last_complete];
    struct admin_history_losses losses = {.tell = loss_ignore};
    struct admin_history_salvage salvage = {
        .reader = reader, .span = span_get(), .losses = &losses};
    struct admin_history_state state;
    uint64_t versions[MODEL_KEYS] = {0};
    const struct admin_history_merging how = {.space = &space,
                                              .take = row_take,
                                              .context = versions,
                                              .salvage = &salvage,
                                              .doubt = row_doubt};
    unsigned absent = 0;
    admin_history_state_init(&state, base_allocator_system());
    REQUIRE(admin_history_salvage_state(&salvage, &point->head, &state) == TORC_OK &&
                admin_history_merge_with(reader, &state, &how) == TORC_OK,
            "%s", admin_history_reader_failure(reader));
    for (unsigned key = 0; key < MODEL_KEYS; key++) {
        struct model_row made;
        model_row_make(key, 1, &made);
        uint32_t vnode = ring_vnode(ring_token(made.row.key, MODEL_VNODE_BITS), MODEL_VNODE_BITS);
        absent += versions[key] != point->versions[key];
        REQUIRE(versions[key] == point->versions[key] ||
                    (versions[key] == 0 && salvage.vnodes[vnode].lacks_rows),
                "key %u is wrong", key);
    }
    admin_history_salvage_fini(&salvage);
    admin_history_state_fini(&state);
    return absent;
}

/* More and more of the newest objects get lost, before and after a whole point. */
Test(admin_history_salvage, no_key_is_wrong_or_silently_absent)
{
    unsigned partial = 0;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        archive_begin(seed, 0);
        steps(seed % 4 == 0 ? 203 : 30);
        while (model.state.head.vnodes_missing > 0)
            steps(1);
        REQUIRE(salvage_newest() == 0, "a sound point lacks keys");
        for (int i = 0; i < 8; i++) {
            size_t count = names_list(base_prng_chance(&model.prng, 1, 4) ? "points/" : "rows/");
            if (count > 0)
                object_delete(
                    names.at[count - 1 - base_prng_range(&model.prng, 0, 14) % count].text);
            unsigned absent = salvage_newest();
            partial += absent > 0 && absent < model.state.head.keys;
        }
    }
    cr_assert_gt(partial, 100);
}

Test(admin_history_salvage, an_older_image_replaces_a_lost_one)
{
    archive_begin(1, 0);
    for (int i = 0; i < 6; i++)
        model_step(&model, (struct model_wish){.writes = i < 3 ? 20 : 0,
                                               .reads = i % 4 == 0 ? ALL : 0,
                                               .lists = true});
    object_delete(admin_history_object_name(&model.state.objects.at[0]).text);
    cr_assert(restore(model.newest) == TORC_NOT_FOUND && salvage_newest() == 0);
}

/* Point 50 has changed nothing, and point 251 one key. */
Test(admin_history_salvage, a_lost_point_costs_only_the_vnodes_that_it_has_changed)
{
    archive_begin(1, 0);
    model_step(&model, (struct model_wish){.writes = 200, .reads = ALL, .lists = true});
    while (model.newest < 405)
        model_step(&model, (struct model_wish){.writes = model.newest == 250});
    object_delete(admin_history_point_name(50).text);
    cr_assert_eq(salvage_newest(), 0);
    object_delete(admin_history_point_name(251).text);
    unsigned absent = salvage_newest();
    cr_assert(absent > 0 && absent < MODEL_KEYS / 2, "%u", absent);
}
