/* A recorder starts with a state that is ahead of the cluster, which thus seems to have gone back in time. */
#include "admin/data/points/lineage.h"
#include "tests/unit/admin/services/record/rig.h"

static struct admin_history_state state;

static void set_up(void)
{
    rig_set_up();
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

Test(recorder_forks, only_the_notice_for_this_history_counts)
{
    for (uint64_t other = 0; other <= 1; other++) {
        const struct admin_history_notice notice =
            admin_history_notice_of(state.head.history + other);
        cr_assert_eq(
            admin_objects_put(rig.objects, ADMIN_HISTORY_PROMOTED, base_bytes_text(notice.text)),
            ADMIN_OBJECTS_OK);
        rig_run(5500);
        cr_assert_eq(trio_status(rig.trio, 1)->tools[0]->is_superseded, other == 0);
    }
}
