/* A recorder starts with a state that is ahead of the cluster, which thus seems to have gone back in time. */
#include "admin/data/points/lineage.h"
#include "ring/cluster/settings.h"
#include "lib/base/version.h"
#include "tests/unit/admin/services/record/rig.h"

static struct admin_history_state state;

static void set_up(void)
{
    rig_set_up_at(TORC_LEVEL_SERVED);
    rig.config.watches_promotion = true;
    rig_fill("key", 20, 20);
    rig_start_recorder();
    rig_expect_model();
    admin_history_state_init(&state, base_allocator_system());
    admin_history_state_copy(&state, rig.state);
    rig.config.state = &state;
}

static void tear_down(void)
{
    admin_history_state_fini(&state);
    rig_tear_down();
}

TestSuite(recorder_forks, .init = set_up, .fini = tear_down);

static uint64_t rewinds_after_restart(void)
{
    rig_kill_recorder();
    rig_put("later", 10);
    rig_start_recorder();
    rig_next_point();
    rig_next_point();
    return admin_history_rewinds(rig.state->head.recovery);
}

Test(recorder_forks, a_restart_is_no_rewind)
{
    cr_assert_eq(rewinds_after_restart(), 0);
}

Test(recorder_forks, a_shorter_journal_is_a_rewind)
{
    state.journals[0].position += 1000;
    cr_assert_eq(rewinds_after_restart(), 1);
    cr_assert_eq(rig.status->gaps, rig.state->vnode_count);
}

Test(recorder_forks, a_journal_with_other_writes_is_a_rewind)
{
    state.journals[trio_group_of(rig.trio, "later") - 1].position += 3;
    cr_assert_eq(rewinds_after_restart(), 1);
}

Test(recorder_forks, other_keys_are_a_rewind)
{
    state.vnodes[0].key_hash++;
    cr_assert_eq(rewinds_after_restart(), 1);
}

Test(recorder_forks, a_history_that_nobody_has_stopped_is_a_rewind)
{
    state.head.history++;
    cr_assert_eq(rewinds_after_restart(), 1);
}

Test(recorder_forks, a_running_recorder_turns_a_forgotten_history_on_again)
{
    rig_go_back();
    rig_expect_model();
    cr_assert_eq(admin_history_rewinds(rig.state->head.recovery), 1);
}

Test(recorder_forks, the_count_and_the_time_outlast_a_lost_state)
{
    rig.config.last_head = state.head;
    rig.config.last_head.recovery = admin_history_lineage(0, 2);
    rig.config.last_head.time_ms += 30000;
    admin_history_state_fini(&state);
    cr_assert_eq(rewinds_after_restart(), 2);
    cr_assert_eq(rig.state->head.time_ms, rig.config.last_head.time_ms);
}

/* ---- The notice of a promotion ---- */

static void notice_put(struct admin_history_notice notice)
{
    struct base_builder bytes = base_builder_empty(base_allocator_system());
    admin_history_notice_write(&notice, &bytes);
    cr_assert_eq(admin_objects_put(rig.objects, ADMIN_HISTORY_PROMOTED, base_builder_bytes(&bytes)),
                 ADMIN_OBJECTS_OK);
    base_builder_fini(&bytes);
}

static bool is_closed(void)
{
    return cluster_map_is_superseded(trio_newest_map(rig.trio));
}

static bool is_reported(void)
{
    return trio_status(rig.trio, 1)->tools[0]->is_superseded;
}

static void cluster_open(void)
{
    char source[] = CLUSTER_STANDBY_SOURCE;
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = source;
    change.mark = WIRE_MARK_STANDBY;
    change.settings_version = trio_newest_map(rig.trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    trio_send(rig.trio, trio_leader(rig.trio, 0), WIRE_TYPE_PLACE, &place.base);
    trio_run(rig.trio, 50);
    cr_assert_not(cluster_map_is_loading(trio_newest_map(rig.trio)));
}

static void level_raise(void)
{
    trio_run(rig.trio, 100); /* An answer to the recorder would pass for that to the change. */
    trio_raise_level(rig.trio, CLUSTER_LEVEL_SAFE);
    rig_next_point();
}

Test(recorder_forks, a_notice_only_warns_at_a_low_level_or_if_an_old_tool_wrote_it)
{
    notice_put((struct admin_history_notice){.history = state.head.history, .standby = 1});
    rig_run(3500);
    cr_assert(is_reported() && !cluster_map_is_loading(trio_newest_map(rig.trio)));
    notice_put((struct admin_history_notice){.history = state.head.history});
    rig_run(1500);
    level_raise();
    rig_run(3500);
    cr_assert(is_reported() && !is_closed());
}

Test(recorder_forks, the_notice_of_another_history_does_not_count)
{
    level_raise();
    notice_put((struct admin_history_notice){.history = state.head.history + 1, .standby = 1});
    rig_run(3500);
    cr_assert(!is_reported() && !is_closed());
}

Test(recorder_forks, each_notice_closes_the_cluster_once)
{
    const struct admin_history_notice notice = {.history = state.head.history, .standby = 1};
    level_raise();
    notice_put(notice);
    rig_run(1200);
    cr_assert(is_closed());
    rig_expect_model(); /* The archive gets the last writes. */
    cluster_open();
    rig_kill_recorder();
    rig.config.state = NULL;
    rig_start_recorder();
    rig_run(3500);
    cr_assert(!is_reported() && !is_closed());

    /* This time the recorder never sees the map with the mark. */
    notice_put(notice);
    for (int ms = 0; ms < 1200 && !is_closed(); ms++)
        rig_run(1);
    cr_assert(is_closed());
    cluster_open();
    rig_run(3500);
    cr_assert(!is_reported() && !is_closed());
}

Test(recorder_forks, old_disks_do_not_undo_the_closing)
{
    level_raise();
    notice_put((struct admin_history_notice){state.head.history, 1, .closed_version = 99});
    rig_run(2500);
    cr_assert(is_closed());
    cluster_open();
    rig_run(3500);
    cr_assert_not(is_closed());
}
