/* The single point of `standby switch`. */
#include "ring/cluster/settings.h"
#include "tests/unit/admin/services/record/rig.h"

TestSuite(recorder_switch, .init = rig_set_up, .fini = rig_tear_down);

static void point_record(void)
{
    rig_start_recorder();
    rig_next_point();
}

static void cluster_close(void)
{
    char source[] = CLUSTER_STANDBY_SOURCE;
    Torc__Wire__SetLoading change = TORC__WIRE__SET_LOADING__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.source = source;
    change.begins = true;
    change.mark = WIRE_MARK_STANDBY;
    change.settings_version = trio_newest_map(rig.trio)->settings.version;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LOADING;
    place.set_loading = &change;
    trio_change(rig.trio, &place);
}

static bool switch_has_point_within(uint64_t ms)
{
    rig_kill_recorder();
    rig.config.is_for_switch = true;
    rig_start_recorder();
    for (; ms > 0 && rig.status->points == 0; ms--)
        rig_run(1);
    return rig.status->points > 0;
}

/* In an open cluster, only a late cut may hold for 300 ms. A closed one lets the first try do that. */
Test(recorder_switch, a_closed_cluster_holds_for_a_slow_command)
{
    point_record();
    rig.stall_ms = 300;
    cr_assert(switch_has_point_within(6000) && rig.status->failed_tries > 0);
    cluster_close();
    cr_assert(switch_has_point_within(4000), "%s", rig.status->failure.text);
    cr_assert_eq(rig.status->failed_tries, 0);
}

static bool loses_one_hold(uint32_t node, const Torc__Wire__Backup *step)
{
    (void)node;
    if (step->step == TORC__WIRE__BACKUP__STEP__HOLD)
        rig.loses = NULL;
    return rig.loses == NULL;
}

Test(recorder_switch, a_failed_try_is_repeated_at_once_whatever_the_interval)
{
    point_record();
    cluster_close();
    rig.config.interval_ms = 3600000;
    rig.loses = loses_one_hold;
    cr_assert(switch_has_point_within(ADMIN_HOLD_MS_MAX + 200), "%s", rig.status->failure.text);
    cr_assert_eq(rig.status->failed_tries, 1);
}

/* Returns a recorder that has read the archive, and does nothing until `lose`. */
static struct admin_recorder *loser_start(void)
{
    rig_kill_recorder();
    rig_start_recorder();
    struct admin_recorder *loser = rig.recorder;
    rig.recorder = NULL;
    return loser;
}

/* Lets the recorder make its cut, and find that a rival has taken its number. */
static void lose(struct admin_recorder *loser, struct admin_history_state *unstored)
{
    rig_kill_recorder();
    trio_run(rig.trio, 500);
    rig.recorder = loser;
    rig.status = admin_recorder_status(loser);
    cr_assert_eq(rig_end(), ADMIN_RECORDER_OVERTAKEN);
    admin_recorder_note_unstored(loser, unstored);
    rig_kill_recorder();
}

/* The rival's first points lack the last write, although they have taken the number of the switch's point. */
Test(recorder_switch, only_a_point_with_all_writes_replaces_the_last_one)
{
    struct admin_history_state early, unstored;
    admin_history_state_init(&early, base_allocator_system());
    admin_history_state_init(&unstored, base_allocator_system());
    point_record();
    cr_assert_not(admin_recorder_point_replaces(rig.state, &unstored));
    struct admin_recorder *first = loser_start(), *second = loser_start();
    point_record();
    admin_history_state_copy(&early, rig.state);
    lose(first, &unstored);
    rig_put("last", 10);
    cluster_close();
    lose(second, &unstored);
    early.head.clock = UINT64_MAX; /* One shard's clock may be far ahead of the others. */
    cr_assert_not(admin_recorder_point_replaces(&early, &unstored));
    point_record();
    cr_assert(admin_recorder_point_replaces(rig.state, &unstored));
    admin_history_state_fini(&early);
    admin_history_state_fini(&unstored);
}

/* A refused write advances the clock of its shard. */
static void write_in_vain(void)
{
    const struct wire_op op = {.type = WIRE_OP_DELETE, .key = base_bytes_text("key")};
    struct trio_answer answer;
    rig_kill_recorder();
    uint32_t leader = trio_leader(rig.trio, trio_group_of(rig.trio, "key"));
    cr_assert(trio_request(rig.trio, leader, ++rig.request_number, &op, 500, &answer));
}

/* Each try waits a second for a dead node before its cut. So the rival's newest point is older than each try's cut. */
Test(recorder_switch, a_point_from_between_two_tries_replaces_the_last_one)
{
    struct admin_history_state between, unstored;
    admin_history_state_init(&between, base_allocator_system());
    admin_history_state_init(&unstored, base_allocator_system());
    point_record();
    cluster_close();
    struct admin_recorder *first = loser_start(), *second = loser_start();
    point_record();
    admin_history_state_copy(&between, rig.state);
    write_in_vain();
    lose(first, &unstored);
    cr_assert_not(admin_recorder_point_replaces(&between, &unstored));
    point_record();
    admin_history_state_copy(&between, rig.state);
    write_in_vain();
    lose(second, &unstored);
    cr_assert(admin_recorder_point_replaces(&between, &unstored));
    admin_history_state_fini(&between);
    admin_history_state_fini(&unstored);
}
